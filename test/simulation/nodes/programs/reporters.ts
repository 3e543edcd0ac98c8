import { byteString } from '../../../../src/base/bytes.js'
import { NoResultError } from '../../../../src/errors.js'
import { decodeFinished } from '../../../../src/kv/rules/queue-finished-rows.js'
import { decodeItem, queueKeys } from '../../../../src/kv/rules/queue-rows.js'
import { resultText } from '../oracles/queue-results.js'
import { Program } from './program.js'
import type { Handle, Place } from './program.js'
import type { NamespacePlan } from '../plan.js'
import type { LogReplay } from '../replay.js'
import type { Queue, QueueItem, QueueItemStatus } from '../../../../src/recipes/queue/queue.js'

/** A process has seen the end of an item: its result, or undefined if it was gone. No member had applied more than `revision` then. */
interface Sight { readonly sequence: number, readonly result: string | undefined, readonly who: string, readonly revision: number }

/** Records the confirmed pushes of one group, and what processes have seen of them. */
class Ledger {
  readonly pushed: number[] = []
  readonly sights: Sight[] = []
  isConfigured = false

  constructor (readonly count: number) {}
}

export const REPORTS = 'reports'
const keys = queueKeys(REPORTS)
const VISIBILITIES = [120, 400]
const PATIENCE_MS = 2_000

/** Each attempt has another result, so a result names the acknowledgement that has stored it. */
const resultOf = ({ value, token }: Pick<QueueItem, 'value' | 'token'>): string => `${byteString(value)} under ${token}`

/**
 * Uses a queue that keeps results: workers finish items in all ways, and other processes wait for them and look them up. This class checks
 * what they see, and `../oracles/queue-results.ts` checks the rows.
 */
export class Reporters extends Program {
  readonly name = 'every process sees the one result'
  private readonly ledgers = new Map<string, Ledger>()
  private values = 0

  start (): void {
    const bodies = [this.produce, this.produce, this.work, this.work, this.consume, this.wait, this.wait, this.look, this.look]
    for (const namespace of this.world.plan.namespaces) {
      this.ledgers.set(namespace.group, new Ledger(this.random.pick([4, 1_000, 1_000])))
      for (const body of bodies) this.run(this.somewhere(namespace), namespace, body.bind(this))
    }
  }

  /** Does all remaining jobs, and reads every result. */
  override async prove (kv: Handle, namespace: NamespacePlan): Promise<void> {
    const queue = kv.queue(REPORTS)
    for (;;) {
      const { ready, delayed, taken, dead } = await queue.counts()
      if (ready + delayed + taken + dead === 0) break
      if (dead > 0) await queue.deadLetters.redrive()
      const items = await queue.pop({ visibility: 10 * PATIENCE_MS, wait: PATIENCE_MS, limit: 100 })
      await Promise.all(items.map(async item => { await item.ack({ result: resultOf(item) }) }))
    }
    await Promise.all(this.ledgerOf(namespace).pushed.map(async sequence => { await this.awaitResult(queue, namespace, sequence, 'the last') }))
  }

  override judge (replay: LogReplay, namespace: NamespacePlan): void {
    for (const { sequence, result, who, revision } of this.ledgerOf(namespace).sights) {
      const item = `item ${sequence} of ${namespace.group}`
      const changes = replay.changesOf(byteString(keys.finished(sequence)), 0, Infinity)
      const [stored, deleted] = [changes.at(0), changes.at(1)]
      if (stored?.row === undefined) {
        this.fail(`${item} was pushed, and has never been stored as finished`)
        continue
      }
      const finished = decodeFinished(stored.row.value)
      const token = replay.rowAt(byteString(keys.item('taken', sequence)), stored.revision - 1)?.lease ?? 0
      const expected = resultOf({ value: decodeItem(finished.item).value, token })
      if (resultText(finished.result) !== expected) this.fail(`${item} has the result ${resultText(finished.result)}, and its worker gave ${expected}`)
      if (result !== undefined && result !== expected) this.fail(`${who} saw the result ${result} of ${item}, which has ${expected}`)
      if (result === undefined && (deleted?.revision ?? Infinity) > revision) this.fail(`${who} was told up to revision ${revision} that ${item} is gone`)
    }
  }

  private ledgerOf ({ group }: NamespacePlan): Ledger { return this.ledgers.get(group) as Ledger }

  private recent (namespace: NamespacePlan): number | undefined {
    const { pushed } = this.ledgerOf(namespace)
    return pushed.length === 0 ? undefined : this.random.pick(pushed.slice(-6))
  }

  private see (namespace: NamespacePlan, sequence: number, result: string | undefined, who: string): void {
    const revision = this.world.watch.replayOf(namespace.group).applied.highest
    this.ledgerOf(namespace).sights.push({ sequence, result, who, revision })
    this.trace(() => `${who} sees item ${sequence}: ${result ?? 'gone'}`)
  }

  private async produce ({ kv, life, namespace }: Place): Promise<void> {
    const [queue, ledger] = [kv.queue(REPORTS), this.ledgerOf(namespace)]
    if (!ledger.isConfigured) await queue.configure({ keep: { count: ledger.count }, maxAttempts: 3 })
    ledger.isConfigured = true
    ledger.pushed.push((await queue.push(`r${++this.values}`, { delay: this.random.pick([0, 0, 30]) })).sequence)
    await life.sleep(this.random.exponential(40))
  }

  private async work ({ kv, life }: Place): Promise<void> {
    const { random } = this
    const queue = kv.queue(REPORTS)
    for (const item of await queue.pop({ visibility: random.pick(VISIBILITIES), wait: random.pick([0, 200]), limit: random.pick([1, 3]) })) {
      if (random.chance(0.3)) item.progress(item.attempts)
      await life.sleep(random.exponential(random.chance(0.2) ? 300 : 10))
      const [dice, result] = [random.next(), resultOf(item)]
      if (dice < 0.25) await item.ack({ result })
      // These two are sent even if the item is lost by now.
      else if (dice < 0.5) await queue.taken.ack(item.token, [item.sequence], { result })
      else if (dice < 0.7) await kv.txn({ then: [{ type: 'ack', item, result }] })
      else if (dice < 0.8) await item.fail(new Error('later'), { delay: random.pick([0, 20]) })
      else await item.release({ untried: true })
    }
  }

  private async consume ({ kv, life }: Place): Promise<void> {
    const { random } = this
    const stop = new AbortController()
    life.after(random.exponential(400), () => { stop.abort() })
    await kv.queue(REPORTS).consume(async item => {
      await life.sleep(random.exponential(20))
      if (random.chance(0.2)) throw new Error('later')
      return resultOf(item)
    }, { concurrency: random.pick([1, 3]), visibility: random.pick(VISIBILITIES), retry: { delay: 20 }, signal: stop.signal })
  }

  private async wait ({ kv, life, node, namespace }: Place): Promise<void> {
    const sequence = this.recent(namespace)
    if (sequence === undefined) return
    const [stop, late] = [new AbortController(), new Error('no result in time')]
    life.after(this.random.exponential(500), () => { stop.abort(late) })
    await this.awaitResult(kv.queue(REPORTS), namespace, sequence, node.name, stop.signal).catch((error: unknown) => {
      if (error !== late) throw error
    })
  }

  private async awaitResult (queue: Queue, namespace: NamespacePlan, sequence: number, who: string, signal?: AbortSignal): Promise<void> {
    try {
      this.see(namespace, sequence, resultText(await queue.result(sequence, { signal })), who)
    } catch (error) {
      if (!(error instanceof NoResultError)) throw error
      if (error.reason !== 'dead') this.see(namespace, sequence, error.reason === 'gone' ? undefined : `(${error.reason})`, who)
    }
  }

  private async look ({ kv, node, namespace }: Place): Promise<void> {
    const [queue, sequence, dice] = [kv.queue(REPORTS), this.recent(namespace), this.random.next()]
    if (sequence === undefined) return
    const seeDone = (status: QueueItemStatus): void => { this.see(namespace, status.sequence, resultText(status.dropped ?? status.result), node.name) }
    if (dice < 0.05) await queue.finished.remove(sequence)
    else if (dice < 0.15) await queue.deadLetters.redrive()
    else if (dice < 0.3) (await queue.finished.list({ after: sequence - 1 })).forEach(seeDone)
    else {
      const status = await queue.get(sequence, { wait: this.random.pick([0, 0, 100]) })
      if (status === undefined) this.see(namespace, sequence, undefined, node.name)
      else if (status.state === 'done') seeDone(status)
    }
  }
}
