/** Random histories of one name in one place. The oracle knows which group is production, and reads no marker. */
import { afterEach, expect, it, vi } from 'vitest'
import { BackupStore } from '../../../src/backup/store/index.js'
import { rivalryOf } from '../../../src/backup/store/rivalry.js'
import { newOrigin } from '../../../src/recovery/lineage/origin.js'
import { ConflictError } from '../../../src/errors.js'
import { Random } from '../../simulation/random.js'
import { sampleBackup } from './sample-backups.js'
import type { StoredBackup } from '../../../src/backup/store/index.js'
import type { Target } from '../../../src/backup/store/target.js'
import type { GroupOrigin } from '../../../src/recovery/lineage/origin.js'

const NS = '/raft/app'
const DAY = 86_400_000
const KEEP = 10 * DAY
const SEEDS = Number(process.env.HISTORY_SEEDS ?? 20)

class Crash extends Error {}

interface Made extends StoredBackup { readonly at: number, readonly isManual: boolean }
interface Group { readonly id: string, readonly origin?: GroupOrigin | undefined, readonly made: Made[], index: number }

class History {
  readonly steps: string[] = []
  readonly #groups: Group[] = []
  #files = new Map<string, { pieces: Uint8Array[], modifiedAt: number }>()
  #now = Date.UTC(2027, 0, 1)
  #changesUntilCrash = Infinity
  #store = this.#open()
  #production = this.#found()
  #drills: Group[] = []
  /** Whether a stranger has used the place since the last decision, and whether production has looked since then. */
  #hasRival = false
  #hasLooked = true

  constructor (private readonly random: Random, private readonly hasDrills: boolean) {}

  async run (): Promise<void> {
    await this.#backUp(this.#production)
    const ordinary = {
      write: async () => { this.#production.index++ },
      rest: async () => { this.#now += this.random.pick([DAY, 4 * DAY, 3 * KEEP]) },
      backup: async () => { await this.#serve(async () => { await this.#backUp(this.#production) }) },
      manual: async () => { await this.#serve(async () => { await this.#backUp(this.#production, true) }) },
      look: async () => { await this.#serve(async () => { await this.#look(this.#production) }) },
      copy: async () => { this.#files = new Map([...this.#files].map(([path, file]) => [path, { ...file, modifiedAt: this.#now }])) },
      succeed: async () => { await this.#succeed() },
      recreate: async () => { await this.#recreate() },
      choose: async () => { await this.#choose() }
    }
    const drill = async (): Promise<void> => { await this.#drill() }
    const actions = Object.entries(this.hasDrills ? { ...ordinary, drill, drillAgain: drill } : ordinary)
    for (let step = 0; step < 40; step++) {
      const [name, action] = this.random.pick(actions)
      this.steps.push(name)
      this.#now += 1_000
      vi.setSystemTime(this.#now + this.random.pick([0, 0, 0, 400 * DAY, -400 * DAY]))
      await action()
      await this.#check()
    }
  }

  describe (): string { return [...this.steps, ...[...this.#files.keys()].filter(path => !path.includes('.backup'))].join(' ') }

  #open (): BackupStore {
    const change = (): void => { if (this.#changesUntilCrash-- <= 0) throw new Crash() }
    const stream = async function * (pieces: Uint8Array[] = []): AsyncGenerator<Uint8Array> { yield * pieces }
    const target: Target = {
      locate: path => path,
      list: async prefix => [...this.#files].flatMap(([path, { modifiedAt }]) => path.startsWith(prefix) ? { path, bytes: 1, modifiedAt } : []),
      read: path => stream(this.#files.get(path)?.pieces),
      write: async (path, source, { check }) => {
        const pieces = []
        for await (const piece of source) pieces.push(piece)
        await check?.(stream(pieces))
        change()
        if (!this.#files.has(path)) this.#files.set(path, { pieces, modifiedAt: this.#now })
      },
      remove: async path => {
        change()
        this.#files.delete(path)
      },
      removeLeftovers: async () => {}
    }
    return new BackupStore(target)
  }

  /** Lets a process crash between any two changes, which leaves what a copy of the place would have then. Returns whether it has finished. */
  async #mayCrash (work: () => Promise<unknown>): Promise<boolean> {
    this.#changesUntilCrash = this.random.pick([0, 1, 2, 3, Infinity, Infinity, Infinity, Infinity])
    try {
      await work()
      return true
    } catch (error) {
      if (!(error instanceof Crash)) throw error
      this.steps.push('crash')
      this.#store = this.#open()
      return false
    } finally {
      this.#changesUntilCrash = Infinity
    }
  }

  async #serve (work: () => Promise<void>): Promise<void> { if (await this.#mayCrash(work)) this.#hasLooked = true }

  #found (kind?: GroupOrigin['kind'], source?: Group, ended?: string[]): Group {
    const index = kind === 'restore' ? this.random.pick(source?.made ?? []).index : source?.index ?? 1
    const origin = kind && source && newOrigin(kind, { clusterId: source.id, index, origin: source.origin }, Date.now(), ended)
    const jump = kind === 'restore' || kind === 'copy' ? this.random.pick([2e13, 3e13]) : 1
    const group = { id: (this.#groups.length + 16).toString(16), origin, made: [], index: index + jump }
    this.#groups.push(group)
    this.steps.push(`(${group.id}: ${kind} of ${source?.id})`)
    return group
  }

  async #look ({ id }: Group): Promise<void> { await this.#store.markAlive(NS, await this.#store.groups(NS), id) }

  async #backUp (group: Group, isManual = false): Promise<void> {
    const stored = await this.#store.add(sampleBackup({ clusterId: group.id, index: ++group.index, origin: group.origin }), { isManual })
    group.made.push({ ...stored, at: this.#now, isManual })
    if (isManual) return
    await this.#look(group)
    await this.#store.prune(NS, group.id, { age: KEEP }, { sparesManual: true })
  }

  /** Production ends, and is restored or recovered, offline or by its pool. */
  async #succeed (): Promise<void> {
    const old = this.#production
    const kind = this.random.pick(['restore', 'recovery'] as const)
    const source = kind === 'restore' && !this.hasDrills ? this.random.pick(this.#groups) : old
    const next = this.#found(kind, source, this.random.pick([[old.id], []]))
    while (!await this.#mayCrash(async () => { await this.#backUp(next) }) && next.made.length === 0) await this.#check()
    this.#production = next
  }

  async #recreate (): Promise<void> {
    await this.#delete(this.#production)
    if (!this.#hasRival) expect(await this.#store.isDeleted(NS)).toBe(true)
    await this.#backUp(this.#production = this.#found())
  }

  /** A pool also marks the group that the name was restored from. */
  async #delete ({ id, origin }: Group): Promise<void> {
    await this.#store.markDeleted(NS, id)
    if (origin?.kind === 'restore' && this.random.chance(0.5)) await this.#store.markDeleted(NS, origin.from)
  }

  async #drill (): Promise<void> {
    [this.#hasRival, this.#hasLooked] = [true, false]
    const old = this.random.pick([undefined, ...this.#drills])
    const step = old === undefined ? 'start' : this.random.pick(['backup', 'delete', 'recover'] as const)
    this.steps.push(`(${step} ${old?.id})`)
    let drill = old
    if (step !== 'backup') this.#drills = this.#drills.filter(other => other !== old)
    if (step === 'start' || step === 'recover') {
      const kind = old === undefined ? this.random.pick(['restore', 'restore', 'recovery', 'copy', undefined] as const) : 'recovery'
      this.#drills.push(drill = this.#found(kind, kind && (old ?? this.#production)))
    }
    await this.#mayCrash(async () => { await (step === 'delete' ? this.#delete(drill as Group) : this.#backUp(drill as Group)) })
  }

  async #choose (): Promise<void> {
    await this.#look(this.#production)
    this.#hasLooked = true
    const [stored] = await this.#store.namespaces({ namespace: NS })
    if (!await this.#mayCrash(async () => await this.#store.markChosen(stored, this.#production.id))) return
    // A drill that merely goes on does not undo the decision.
    for (const drill of this.#drills) if (drill.made.length > 0) await this.#backUp(drill)
    this.#hasRival = false
  }

  async #check (): Promise<void> {
    const { id, made } = this.#production
    const taken = await this.#store.newest(NS).catch((error: unknown) => { if (!(error instanceof ConflictError)) throw error })
    if (!this.#hasRival || (this.#hasLooked && taken !== undefined)) expect(taken).toMatchObject({ path: made.at(-1)?.path, standing: 'current' })
    if (this.#hasLooked) {
      const alarm = rivalryOf(await this.#store.groups(NS), id, { namespace: NS, from: 'place', isInPool: false })
      expect([alarm !== undefined, await this.#store.isDeleted(NS)]).toEqual([taken === undefined, false])
    }
    const needed = this.#groups.flatMap(group => group.made.filter(({ isManual }, at) => isManual || this.#now - (group.made.at(at + 1)?.at ?? this.#now) <= KEEP))
    expect(needed.filter(({ path }) => !this.#files.has(path))).toEqual([])
  }
}

afterEach(() => { vi.useRealTimers() })

it.each([false, true])('a restore takes production, or refuses because of a rival (drills: %s)', async hasDrills => {
  vi.useFakeTimers({ toFake: ['Date'] })
  for (let seed = 1; seed <= SEEDS; seed++) {
    const history = new History(new Random(seed), hasDrills)
    const explain = (cause: unknown): never => { throw new Error(`seed ${seed}: ${history.describe()}`, { cause }) }
    await expect(history.run().catch(explain)).resolves.toBeUndefined()
  }
})
