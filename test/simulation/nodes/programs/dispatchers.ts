import { byteString } from '../../../../src/base/bytes.js'
import { RaftMeshError } from '../../../../src/errors.js'
import { decodeItem, queueKeys, sequenceOf } from '../../../../src/kv/rules/queue-rows.js'
import { FinalError } from '../../../../src/recipes/queue/queue-failures.js'
import { Program } from './program.js'
import type { Handle, Place } from './program.js'
import type { NamespacePlan } from '../plan.js'
import type { LogReplay } from '../replay.js'
import type { ItemOptions, QueueItem } from '../../../../src/recipes/queue/queue.js'

/** One call that pushes items. `order` is the key that is written in the same transaction. */
interface Push { readonly values: readonly string[], readonly order?: string, isConfirmed: boolean }
/** No take with a token above `token` may have the item before the time `until`. */
interface Wait { readonly value: string, readonly token: number, readonly until: number }
/** The group handed out an item between the times `sent` and `received`. */
interface Take { readonly value: string, readonly token: number, readonly sent: number, readonly received: number }

/** Records the pushes, waits and takes in one group. Its times come from the scheduler, whose clock no node can read. */
class Ledger {
  readonly pushes: Push[] = []
  readonly waits: Wait[] = []
  readonly takes: Take[] = []
  /** The token under which a consumer was told that it has finished a job, by value. */
  readonly finished = new Map<string, number>()
  /** The sequences whose waits an operator may have ended. */
  readonly promoted = new Set<number>()
  /** The takes that may have been given back untried, as `token value`. Before set 16, they do not count towards the rate. */
  readonly untried = new Set<string>()
  /** Since when the rate limit certainly holds. */
  limitedSince = Infinity

  constructor (readonly rate: number, readonly period: number) {}
}

export const JOBS = 'jobs'
const keys = queueKeys(JOBS)
const VISIBILITIES = [120, 400]
const DELAYS = [30, 150, 600]
const KEPT_DEAD = 2
const PATIENCE_MS = 2_000
/** Clocks are rounded to whole ms. */
const ROUNDING_MS = 2
/** For this long, a leader continues the time of day of another voter by its own clock, which may run fast. */
const TRUSTED_WALL_MS = 1_000

const text = new TextDecoder()

/**
 * Uses a queue with delays, priorities, keys, pending ids, retries, limits, pauses and transactions. Some producers and consumers use only the commands of
 * earlier versions. This class checks times and effects, and `../oracles/queue-order.ts` checks the rows.
 */
export class Dispatchers extends Program {
  readonly name = 'a job is done once, and not before its time'
  private readonly ledgers = new Map<string, Ledger>()
  private values = 0
  /** Makes each write differ from its repetition, which other oracles would take for a write that was applied twice. */
  private tries = 0

  start (): void {
    const bodies = [this.produce, this.produce, this.work, this.work, this.consume, this.workAsBefore, this.operate]
    for (const namespace of this.world.plan.namespaces) {
      this.ledgers.set(namespace.group, new Ledger(this.random.pick([0, 2, 5]), this.random.pick([100, 300])))
      for (const body of bodies) this.run(this.somewhere(namespace), namespace, body.bind(this))
    }
  }

  /** Does all remaining jobs, and deletes the queue. Its next item must not get the sequence of an earlier one. */
  override async prove (kv: Handle, namespace: NamespacePlan): Promise<void> {
    const queue = kv.queue(JOBS)
    const ledger = this.ledgerOf(namespace)
    await queue.resume()
    await queue.setLimits({ concurrency: 0, rate: 0 })
    for (;;) {
      const { ready, delayed, taken, dead } = await queue.counts()
      if (ready + delayed + taken + dead === 0) break
      if (dead > 0) await queue.deadLetters.redrive()
      const items = await queue.pop({ visibility: 10 * PATIENCE_MS, wait: PATIENCE_MS, limit: 100 })
      // The rate limit does not hold for these takes.
      for (const item of items) this.note(ledger, item, -Infinity)
      await Promise.all(items.map(async item => { await this.finish(kv, ledger, item) }))
    }
    await queue.delete()
    // The holder of a take that was repeated stays until its lease ends.
    const rows = (await kv.scan({ prefix: keys.prefix })).rows.filter(({ key, lease }) => byteString(key) !== byteString(keys.holder(lease)))
    if (rows.length > 0) this.fail(`the deleted queue of ${namespace.group} still has the row ${JSON.stringify(byteString(rows[0].key))}`)
    const replay = this.world.watch.replayOf(namespace.group)
    const used = Math.max(0, ...[...sequencesByValue(replay).values()].flatMap(sequences => [...sequences].map(Number)))
    const { sequence } = await queue.push('after the deletion')
    if (sequence <= used) this.fail(`the deleted queue of ${namespace.group} has had item ${used}, and its next item is ${sequence}`)
  }

  override judge (replay: LogReplay, namespace: NamespacePlan): void {
    const ledger = this.ledgerOf(namespace)
    const fail = (detail: string): void => { this.fail(`${namespace.group}: ${detail}`) }
    const writesOf = (key: string): string[] => replay.changesOf(key, 0, Infinity).flatMap(({ row }) => row === undefined ? [] : [text.decode(row.value)])
    const stored = sequencesByValue(replay)
    for (const { values, order, isConfirmed } of ledger.pushes) {
      const counts = [...values.map(value => stored.get(value)?.size ?? 0), ...order === undefined ? [] : [writesOf(order).length]]
      const expected = isConfirmed ? 1 : Math.min(1, counts[0])
      if (counts.some(count => count !== expected)) fail(`the parts of the push of ${values.join(', ')} were stored ${counts.join(', ')} times`)
      for (const value of values) {
        const [effects, token] = [writesOf(`effects/${value}`).map(effect => parseInt(effect)), ledger.finished.get(value)]
        if (effects.length > 1) fail(`${value} had its effect under the tokens ${effects.join(', ')}`)
        if (token !== undefined && effects[0] !== token) fail(`${value} was finished under token ${token}, and its effect is ${effects[0]}`)
        const late = ledger.takes.find(take => take.value === value && take.token > effects[0])
        if (late !== undefined) fail(`${value} had its effect under token ${effects[0]}, and was taken again under ${late.token}`)
      }
    }
    for (const { value, token, until } of ledger.waits) {
      if ([...stored.get(value) ?? []].some(sequence => ledger.promoted.has(Number(sequence)))) continue
      const early = ledger.takes.find(take => take.value === value && take.token > token && take.received < until)
      if (early !== undefined) fail(`${value} was taken under token ${early.token} at ${early.received}, and had to wait until ${until}`)
    }
    // Tokens are in the order of the log, so a take also happened after the requests of all earlier takes were sent.
    const limited = ledger.takes.filter(({ sent, token, value }) => sent >= ledger.limitedSince && !ledger.untried.has(`${token} ${value}`))
      .sort((a, b) => a.token - b.token)
    let from = 0
    for (const [i, { sent }] of limited.entries()) {
      from = Math.max(from, sent)
      const next = limited.at(i + ledger.rate)
      if (next !== undefined && next.received < from + this.atLeast(ledger.period)) {
        fail(`${ledger.rate + 1} items were taken from ${from} to ${next.received}, and the limit is ${ledger.rate} in ${ledger.period} ms`)
      }
    }
  }

  private get now (): number { return this.world.scheduler.now }

  private ledgerOf ({ group }: NamespacePlan): Ledger { return this.ledgers.get(group) as Ledger }

  /** Returns the shortest time in which the fastest clock counts `ms`. */
  private atLeast (ms: number): number { return ms / (1 + this.world.plan.drift) - ROUNDING_MS }

  private newJob (ledger: Ledger, { life }: Place): ItemOptions & { value: string } {
    const { random } = this
    const value = `j${++this.values}`
    const key = this.values % 5 < 2 ? `k${this.values % 2}` : undefined
    const job = { value, id: value, key, priority: random.pick([0, 0, 1, 200]) }
    if (random.chance(0.5)) return job
    const delay = random.pick(DELAYS)
    const { every, programs, drift } = this.world.plan
    // A date follows the time of day. With clocks that jump back, it could be minutes away.
    const hasDate = !random.chance(0.7) && every.clockJump === Infinity
    const until = this.now + this.atLeast(delay) - (hasDate ? drift * TRUSTED_WALL_MS : 0)
    // Timekeepers move all clocks forward.
    if (!hasDate || !programs.includes('timekeepers')) ledger.waits.push({ value, token: 0, until })
    return hasDate ? { ...job, at: life.clock.wall() + delay } : { ...job, delay }
  }

  private async produce (place: Place): Promise<void> {
    const { kv, life, namespace } = place
    const ledger = this.ledgerOf(namespace)
    const dice = this.random.next()
    if (dice < 0.5) {
      const job = this.newJob(ledger, place)
      const order = `orders/${job.value}`
      // It has no id, so only the comparison makes it safe to repeat.
      await this.push(ledger, { values: [job.value], order, isConfirmed: false }, async () => await kv.txn({
        compare: [{ key: order, exists: false }], then: [{ type: 'set', key: order, value: `try ${++this.tries}` }, { type: 'push', queue: JOBS, ...job, id: undefined }]
      }))
    } else if (dice < 0.8) {
      const jobs = Array.from({ length: this.random.int(1, 4) }, () => this.newJob(ledger, place))
      await this.push(ledger, { values: jobs.map(({ value }) => value), isConfirmed: false }, async () => await kv.queue(JOBS).pushMany(jobs), 1)
    } else if (dice < 0.9) {
      // Such a push may add nothing, so the ledger does not have it. The delay keeps the id in use for later pushes.
      const options = [{ key: dice < 0.85 ? 'k0' : undefined, delay: DELAYS[1] }, {}]
      await kv.queue(JOBS).pushMany(options.map(more => ({ value: `j${++this.values}`, pendingId: 'p', ...more })))
    } else {
      const value = `j${++this.values}`
      await this.push(ledger, { values: [value], isConfirmed: false }, async () => await kv.queue(JOBS).push(value), 1)
    }
    await life.sleep(this.random.exponential(100))
  }

  private async push (ledger: Ledger, push: Push, send: () => Promise<unknown>, tries = 3): Promise<void> {
    ledger.pushes.push(push)
    for (let left = tries; !push.isConfirmed; left--) {
      try {
        await send()
        push.isConfirmed = true
      } catch (error) {
        if (left === 1 || !(error instanceof RaftMeshError)) throw error
      }
    }
    this.trace(() => `pushed ${push.values.join(', ')}`)
  }

  private note (ledger: Ledger, { value, token }: QueueItem, sent: number): void {
    ledger.takes.push({ value: text.decode(value), token, sent, received: this.now })
    this.trace(() => `took ${text.decode(value)} under token ${token}`)
  }

  private async take ({ kv, namespace }: Place): Promise<QueueItem[]> {
    const { random, now } = this
    const items = await kv.queue(JOBS).pop({ visibility: random.pick(VISIBILITIES), wait: random.pick([0, 0, 200]), limit: random.pick([1, 3]) })
    for (const item of items) this.note(this.ledgerOf(namespace), item, now)
    return items
  }

  /** Writes the effect without a comparison: only the acknowledgement keeps it from happening twice. */
  private async finish (kv: Handle, ledger: Ledger, item: QueueItem): Promise<void> {
    const value = text.decode(item.value)
    const { token } = item
    await kv.txn({ then: [{ type: 'set', key: `effects/${value}`, value: `${token} ${value}` }, { type: 'ack', item }] })
    ledger.finished.set(value, token)
  }

  private async work (place: Place): Promise<void> {
    const { kv, life, namespace } = place
    const { random } = this
    const ledger = this.ledgerOf(namespace)
    for (const item of await this.take(place)) {
      await life.sleep(random.exponential(random.chance(0.2) ? 300 : 20))
      const dice = random.next()
      if (dice < 0.6) await this.finish(kv, ledger, item)
      else if (dice < 0.7) await item.fail(new Error('final'), { final: true })
      else if (dice < 0.93 && item.attempts < 3) {
        // Only for early attempts: after its last one, the item is dead, and a retry by hand does not wait.
        const delay = random.pick(DELAYS)
        const until = this.now + this.atLeast(delay)
        const { taken } = kv.queue(JOBS)
        const untried = dice >= 0.82 && dice < 0.9
        if (untried && this.world.plan.older.length > 0) ledger.untried.add(`${item.token} ${text.decode(item.value)}`)
        if (dice < 0.82) await taken.fail(item.token, item.sequence, new Error('later'), { delay })
        else await taken.release(item.token, [item.sequence], { delay, untried })
        ledger.waits.push({ value: text.decode(item.value), token: item.token, until })
      }
    }
  }

  private async consume ({ kv, life, namespace }: Place): Promise<void> {
    const { random, now } = this
    const ledger = this.ledgerOf(namespace)
    const stop = new AbortController()
    life.after(random.exponential(400), () => { stop.abort() })
    await kv.queue(JOBS).consume(async item => {
      this.note(ledger, item, now)
      await life.sleep(random.exponential(20))
      const dice = random.next()
      item.signal.throwIfAborted()
      if (dice < 0.3) throw dice < 0.05 ? new FinalError('final') : new Error('later')
      if (dice < 0.8) await this.finish(kv, ledger, item)
    }, { concurrency: random.pick([1, 3]), visibility: random.pick(VISIBILITIES), retry: { delay: 40 }, signal: stop.signal })
  }

  /** Uses only the commands that consumers of earlier versions have. */
  private async workAsBefore (place: Place): Promise<void> {
    const { taken } = place.kv.queue(JOBS)
    for (const { token, sequence } of await this.take(place)) {
      await place.life.sleep(this.random.exponential(30))
      await (this.random.chance(0.7) ? taken.ack(token, [sequence]) : taken.release(token, [sequence]))
    }
  }

  private async operate ({ kv, life, namespace }: Place): Promise<void> {
    const { random } = this
    const queue = kv.queue(JOBS)
    const ledger = this.ledgerOf(namespace)
    if (ledger.rate > 0 && ledger.limitedSince === Infinity) {
      await queue.setLimits({ rate: ledger.rate, period: ledger.period })
      ledger.limitedSince = this.now
    }
    const dice = random.next()
    if (dice < 0.2) {
      await queue.pause()
      await life.sleep(random.exponential(100))
    } else if (dice < 0.35) await queue.setLimits({ concurrency: random.pick([0, 1, 2, 4]) })
    else if (dice < 0.42) await queue.configure({ maxExpiries: 2, keepDead: { count: KEPT_DEAD } })
    else if (dice < 0.55) {
      for (const { sequence } of await queue.list('delayed', { limit: 1 })) {
        ledger.promoted.add(sequence)
        await queue.promote(sequence, { listed: true })
      }
    } else if (dice < 0.7) await queue.remove(`j${random.int(0, this.values)}`)
    else if (dice < 0.75) await queue.purge({ states: [random.pick(['ready', 'delayed', 'taken', 'dead'] as const)] })
    else await queue.deadLetters.retry((await queue.list('dead', { limit: 2 })).map(({ sequence }) => sequence))
    await queue.resume()
    await life.sleep(random.exponential(150))
  }
}

/** Returns the sequences under which each value has ever been stored. */
function sequencesByValue (replay: LogReplay): Map<string, Set<number | undefined>> {
  const tables = [keys.items('ready'), keys.items('delayed')].map(prefix => byteString(prefix))
  const found = new Map<string, Set<number | undefined>>()
  for (const key of replay.keys) {
    if (!tables.some(prefix => key.startsWith(prefix))) continue
    for (const { row } of replay.changesOf(key, 0, Infinity)) {
      if (row === undefined) continue
      const value = text.decode(decodeItem(row.value).value)
      found.set(value, (found.get(value) ?? new Set()).add(sequenceOf(row.key)))
    }
  }
  return found
}
