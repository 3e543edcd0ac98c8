import { QUEUE_SETTINGS } from '../../src/kv/commands/queue-options.js'
import type { KvCommand, KvResult, QueueItem, TakeClaim } from '../../src/kv/commands/kv-types.js'

interface ModelItem { state: 'ready' | 'taken' | 'dead', attempts: number, lease: number, readonly id?: Uint8Array, readonly value: Uint8Array }

const toItem = ([sequence, { attempts, value, id }]: [number, ModelItem]): QueueItem => ({ sequence, attempts, value, ...(id === undefined ? {} : { id }) })

/** A simple model of a queue, with one map of items that is searched from the start. */
export class QueueModel {
  readonly items = new Map<number, ModelItem>()
  /** The ids. Those of finished items are in the order of their ends. */
  readonly ids = new Map<string, number>()
  /** The takes with a claim whose leases live, by their leases. */
  readonly claims = new Map<number, { readonly claim: string, repeated: boolean }>()
  settings = QUEUE_SETTINGS.defaults
  next = 1

  run (command: KvCommand, revision: number): KvResult {
    switch (command.type) {
      case 'queue-push': return this.push(command.id, command.value, revision)
      case 'queue-take': return command.taker === undefined ? this.take(command.limit, revision) : this.takeOnce(command.taker, command.limit, revision)
      case 'queue-ack': {
        const result = this.end(command.lease, command.items, revision, sequence => { this.finish(sequence) })
        if (result.ok) this.forget()
        return result
      }
      case 'queue-release': return this.end(command.lease, command.items, revision, sequence => { this.back(sequence, command.untried) })
      case 'queue-redrive': {
        const dead = this.where(item => item.state === 'dead').slice(0, command.limit)
        for (const [, item] of dead) Object.assign(item, { state: 'ready', attempts: 0 })
        return { ok: true, type: 'counted', revision, count: dead.length }
      }
      case 'queue-discard': {
        const dead = this.where((item, sequence) => item.state === 'dead' && command.items.includes(sequence))
        for (const [sequence] of dead) this.finish(sequence, false)
        this.forget()
        return { ok: true, type: 'counted', revision, count: dead.length }
      }
      case 'queue-configure':
        for (const name of ['maxAttempts', 'maxLength', 'dedupe'] as const) if (command[name] !== undefined) this.settings = { ...this.settings, [name]: command[name] }
        return { ok: true, type: 'written', revision }
      case 'revoke': {
        const there = this.leases().includes(command.leases[0])
        for (const [sequence] of this.where(item => item.state === 'taken' && item.lease === command.leases[0])) this.back(sequence)
        this.claims.delete(command.leases[0])
        return { ok: true, type: 'counted', revision, count: there ? 1 : 0 }
      }
      default: throw new Error(`no command of queues: ${command.type}`)
    }
  }

  all (): Record<ModelItem['state'], number[]> {
    const of = (state: ModelItem['state']): number[] => this.where(item => item.state === state).map(([sequence]) => sequence)
    return { ready: of('ready'), taken: of('taken'), dead: of('dead') }
  }

  leases (): number[] {
    return [...new Set([...this.claims.keys(), ...this.where(item => item.state === 'taken').map(([, item]) => item.lease)])].sort((a, b) => a - b)
  }

  private push (id: Uint8Array | undefined, value: Uint8Array, revision: number): KvResult {
    const name = id === undefined ? undefined : String(id)
    const known = name === undefined ? undefined : this.ids.get(name)
    if (known !== undefined && (this.settings.dedupe > 0 || this.items.has(known))) {
      this.forget()
      return { ok: true, type: 'pushed', revision, sequence: known, fresh: false }
    }
    if (this.items.size >= this.settings.maxLength) return { ok: false, reason: 'queue-full' }
    const sequence = this.next++
    this.items.set(sequence, { state: 'ready', attempts: 0, lease: 0, value, ...(id === undefined ? {} : { id }) })
    if (name !== undefined) this.ids.set(name, sequence)
    this.forget()
    return { ok: true, type: 'pushed', revision, sequence, fresh: true }
  }

  private finish (sequence: number, isDone = true): void {
    const { id } = this.items.get(sequence) ?? {}
    this.items.delete(sequence)
    if (id !== undefined && this.ids.delete(String(id)) && isDone && this.settings.dedupe > 0) this.ids.set(String(id), sequence)
  }

  /** Keeps the ids of all items, and at least `dedupe` others. */
  private forget (): void {
    const finished = [...this.ids].filter(([, sequence]) => !this.items.has(sequence))
    for (const [oldest] of finished.slice(0, Math.max(0, this.ids.size - this.items.size - this.settings.dedupe))) this.ids.delete(oldest)
  }

  private take (limit: number, revision: number): KvResult {
    const ready = this.where(item => item.state === 'ready').slice(0, limit)
    for (const [, item] of ready) Object.assign(item, { state: 'taken', attempts: item.attempts + 1, lease: revision })
    return { ok: true, type: 'taken', revision, items: ready.map(toItem) }
  }

  private takeOnce ({ claim, repeated }: TakeClaim, limit: number, revision: number): KvResult {
    const [lease, known] = [...this.claims].find(([, take]) => take.claim === String(claim)) ?? []
    if (known === undefined) {
      if (repeated || this.all().ready.length > 0) this.claims.set(revision, { claim: String(claim), repeated })
      return this.take(limit, revision)
    }
    known.repeated ||= repeated
    return { ok: true, type: 'taken', revision, lease, items: this.where(item => item.state === 'taken' && item.lease === lease).map(toItem) }
  }

  private end (lease: number, wanted: readonly number[], revision: number, how: (sequence: number) => void): KvResult {
    const held = this.where((item, sequence) => item.state === 'taken' && item.lease === lease && (wanted.length === 0 || wanted.includes(sequence)))
    if (held.length === 0) return { ok: false, reason: 'not-held' }
    for (const [sequence] of held) how(sequence)
    const isEmpty = this.where(item => item.state === 'taken' && item.lease === lease).length === 0
    if (isEmpty && this.claims.get(lease)?.repeated === false) this.claims.delete(lease)
    return { ok: true, type: 'counted', revision, count: held.length }
  }

  private back (sequence: number, untried = false): void {
    const item = this.items.get(sequence)
    if (item === undefined) throw new Error(`no item ${sequence}`)
    const { maxAttempts } = this.settings
    if (untried) item.attempts--
    Object.assign(item, { state: maxAttempts > 0 && item.attempts >= maxAttempts ? 'dead' : 'ready', lease: 0 })
  }

  private where (matches: (item: ModelItem, sequence: number) => boolean): Array<[number, ModelItem]> {
    return [...this.items].filter(([sequence, item]) => matches(item, sequence)).sort(([a], [b]) => a - b)
  }
}
