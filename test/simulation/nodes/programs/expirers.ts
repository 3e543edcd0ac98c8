import { RaftMeshError } from '../../../../src/errors.js'
import { byteString } from '../../../../src/base/bytes.js'
import { Program } from './program.js'
import type { Handle, Place } from './program.js'
import type { NamespacePlan } from '../plan.js'
import type { LogReplay } from '../replay.js'

/** A key that was written with a ttl. */
interface Expiring {
  readonly group: string
  readonly key: string
  /** No member may delete it before this time of the scheduler. */
  readonly notBefore: number
  /** Undefined until the write is acknowledged. */
  revision?: number
  /** Whether a later write without a ttl was sent, and whether it was acknowledged. */
  permanent?: 'perhaps' | 'yes'
  /** Whether a linearizable read has missed it after the acknowledgement. */
  isGone?: boolean
}

/** The increments of one group. `open`: those that are not known to be done or refused. */
interface Counted { readonly values: number[], open: number }

const COUNTER = 'x-count'

/**
 * Writes keys with a ttl, and increments a counter. No key may be deleted early, be seen again after it was gone, or stay for good. A key
 * that was made permanent must stay. Each increment of a session must count once.
 */
export class Expirers extends Program {
  readonly name = 'keys expire on time, and increments count once'
  private readonly keys: Expiring[] = []
  private readonly counted = new Map<string, Counted>()

  start (): void {
    for (const namespace of this.world.plan.namespaces) {
      this.counted.set(namespace.group, { values: [], open: 0 })
      for (let i = 0; i < 2; i++) {
        this.run(this.somewhere(namespace), namespace, async place => { await this.write(place) })
        this.run(this.somewhere(namespace), namespace, async place => { await this.read(place) })
      }
      this.run(this.somewhere(namespace), namespace, async place => { await this.count(place) })
    }
  }

  /** Ends only when all keys with a ttl have expired. */
  override async prove (kv: Handle, { group }: NamespacePlan): Promise<void> {
    const expiring = new Set(this.keys.filter(one => one.group === group && one.permanent === undefined).map(({ key }) => key))
    while ((await kv.keys({ prefix: 'x/' })).some(key => expiring.has(key))) await this.world.sleep(100)
  }

  override judge (replay: LogReplay, { group }: NamespacePlan): void {
    for (const { key, notBefore, permanent } of this.keys.filter(one => one.group === group)) {
      const changes = replay.changesOf(key, 0, Infinity)
      const deleted = changes.find(({ row }) => row === undefined)?.revision ?? Infinity
      if (deleted <= replay.applied.before(notBefore)) this.fail(`${key} of ${group} was deleted at ${deleted}, before ${notBefore} ms`)
      if (permanent === 'yes' && changes.at(-1)?.row === undefined) this.fail(`${key} of ${group} was made permanent, and is gone`)
    }
    const { values, open } = this.counted.get(group) as Counted
    const total = Number(byteString(replay.rowAt(COUNTER, Infinity)?.value ?? new Uint8Array(0)))
    if (new Set(values).size < values.length) this.fail(`two increments in ${group} have the same result`)
    if (total < values.length || total > values.length + open) {
      this.fail(`the counter of ${group} is ${total} after ${values.length} increments that were done and ${open} that may be`)
    }
  }

  private async write ({ kv, life, namespace: { group } }: Place): Promise<void> {
    const { scheduler, plan } = this.world
    const ttl = this.random.pick([5, 50, 300, 1_500])
    // The clock of a leader can run fast by the drift.
    const one: Expiring = { group, key: `x/${this.keys.length}`, notBefore: scheduler.now + ttl / (1 + plan.drift) }
    this.keys.push(one)
    const { revision } = await kv.set(one.key, `${one.key} for a while`, { ttl })
    if (!life.alive) return
    one.revision = revision
    if (this.random.chance(0.8)) return
    one.permanent = 'perhaps'
    await kv.set(one.key, `${one.key} for good`)
    if (life.alive) one.permanent = 'yes'
  }

  private async read ({ kv, life, node, namespace: { group } }: Place): Promise<void> {
    const written = this.keys.filter(one => one.group === group && one.revision !== undefined).slice(-10)
    if (written.length === 0) return
    const one = this.random.pick(written)
    const wasGone = one.isGone === true
    const { row } = await kv.read(one.key)
    if (!life.alive) return
    if (row === undefined) one.isGone = true
    else if (wasGone && row.modRevision === one.revision) this.fail(`${node.name} read ${one.key} of ${group} after it was gone`)
  }

  private async count ({ kv, life, namespace: { group } }: Place): Promise<void> {
    const counted = this.counted.get(group) as Counted
    await using session = await kv.session({ ttl: 1_000 })
    for (let rounds = this.random.int(1, 8); rounds > 0 && !this.stopped && life.alive; rounds--) {
      counted.open++
      try {
        const { value } = await session.increment(COUNTER)
        if (!life.alive) return
        counted.values.push(value)
        counted.open--
      } catch (error) {
        if (life.alive && error instanceof RaftMeshError && error.outcome === 'refused') counted.open--
        throw error
      }
    }
  }
}
