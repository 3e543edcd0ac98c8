import { equalBytes } from '../../base/bytes.js'
import { Reader, Writer } from '../../base/codec.js'
import { GONE_ON_MS } from '../lineage/recovery.js'
import { joinUptimes, noUptime, timeWithLeader, withoutHoles } from '../lineage/uptime.js'
import { decodeStored } from '../../storage/index.js'
import { decodeUptime, encodeUptime, MAX_ROUND_TRIP_MS } from '../../requests/protocol/uptime-codec.js'
import { monotonicTime } from '../../requests/protocol/witnesses.js'
import type { NodeContext } from '../../member/context/node-context.js'
import type { Timer } from '../../base/async/clock.js'
import type { Entry } from '../../raft/types.js'
import type { Uptime } from '../lineage/uptime.js'
import type { GroupStorage, StoreOp } from '../../storage/index.js'

const STORED_NAME = 'uptime'
/** A group without a leader for at most this many election timeouts has had an election, and no outage. */
const ELECTION_TIMEOUTS = 3
/** Longest time from a change of the state until the record is stored, in ms. */
const STORE_MS = 5_000

type UptimeStorage = Pick<GroupStorage, 'getStable' | 'identity' | 'namespace' | 'putStable'>

/**
 * Records when a group had a leader and took its last write, for the case that it meets a group that was recovered in its place. The
 * record is not replicated. Members ask each other for their records, and each stores its own after changes of the state and at an
 * orderly stop.
 */
export class GroupUptime {
  #past = noUptime
  /** Start of the span in which this member has followed a leader, apart from elections. It is not in `#past` yet. */
  #since: number | undefined
  /** End of that span. Undefined while there is a leader. */
  #until: number | undefined
  #lacksPast = false
  /** Time of the last write of a caller. A field of its own, so that a write need not copy `#past`. */
  #wroteAt = -Infinity
  #storedAt = -Infinity
  #due: { readonly at: number, readonly timer: Timer } | undefined

  constructor (private readonly node: Pick<NodeContext, 'clock' | 'pauses'>, private readonly electionMs: number) {}

  get record (): Uptime {
    const { clock, pauses } = this.node
    const spans = this.#since === undefined ? [] : withoutHoles({ from: this.#since, to: this.#until ?? clock.now() }, pauses?.list ?? [])
    return joinUptimes(this.#past, { ...noUptime, spans, wroteAt: this.#wroteAt })
  }

  /** Whether the group has a leader, or is probably electing one. */
  get isWorking (): boolean { return this.#isRecent(this.record.spans.at(-1)?.to) }

  /** Whether this member was away or without a leader, and has not got the record of another one since. */
  get lacksPast (): boolean { return this.#lacksPast }

  /** Call it whenever the leader changes. */
  follow (hasLeader: boolean): void {
    const now = this.node.clock.now()
    if (!hasLeader) {
      // A member notices the loss of its leader only after a timeout.
      if (this.#since !== undefined) this.#until ??= Math.max(this.#since, now - this.electionMs)
      return
    }
    if (this.#since === undefined || (this.#until !== undefined && !this.#isRecent(this.#until))) {
      this.#past = this.record
      this.#since = now
      this.#lacksPast = true
    }
    this.#until = undefined
  }

  noteRemoval (peer: string): void { this.add({ ...noUptime, removals: [[peer, this.node.clock.now()]] }) }

  /** Notes the time of the recovery. Call it only on the recovered node, because `wallTime` is from that machine's clock. */
  noteRecovery (wallTime: number): void {
    const { clock } = this.node
    this.add({ ...noUptime, recoveredAt: monotonicTime(clock, wallTime) })
  }

  /** Adds the record of another member. */
  add (other: Uptime): void {
    this.#past = joinUptimes(this.#past, other)
    this.#wroteAt = Math.max(this.#wroteAt, other.wroteAt ?? -Infinity)
  }

  /** Adds the record in the response of another member. `askedAt`: the time of the request. */
  addResponse (bytes: Uint8Array | undefined, askedAt: number): void {
    const now = this.node.clock.now()
    if (now - askedAt > MAX_ROUND_TRIP_MS) return
    this.#lacksPast = false
    if (bytes !== undefined) this.add(decodeUptime(bytes, { from: askedAt, to: now }))
  }

  encode (): Uint8Array<ArrayBuffer> { return encodeUptime(this.record, this.node.clock.now()) as Uint8Array<ArrayBuffer> }

  /** Adds the record that this member stored last. Only the wall clock knows how long ago that was. */
  async load (storage: UptimeStorage): Promise<void> {
    const { clock } = this.node
    const stored = await storage.getStable(STORED_NAME)
    if (stored === undefined) return
    decodeStored(storage.namespace, 'its note of the uptime', () => {
      const input = new Reader(stored)
      const [clusterId, storedAt] = [input.bytes(), monotonicTime(clock, input.u64())]
      // A recovery gives the stored group another cluster id.
      const isOfGroup = storage.identity !== undefined && equalBytes(clusterId, storage.identity.clusterId)
      if (isOfGroup) this.add(decodeUptime(input.bytes(), { from: storedAt, to: storedAt }))
    })
  }

  /**
   * Call it when entries were applied. `write`: the last of them that a caller has sent. `isLive`: the present leader appended it.
   * It calls `save` at most every few seconds. An idle group calls it only while it completes its minute after an outage.
   */
  noteWork (write: Pick<Entry, 'time'> | undefined, isLive: boolean, save: () => void): void {
    const { clock } = this.node
    const now = clock.now()
    // Only the wall clock can tell the age of an entry that is applied late, as after a restart.
    if (write !== undefined) this.#wroteAt = Math.max(this.#wroteAt, isLive ? now : monotonicTime(clock, write.time))
    // The first write after a pause is stored at once. It may be the only one before all members crash.
    this.#storeAt(write === undefined ? now + STORE_MS : Math.max(now, this.#storedAt + STORE_MS), save)
  }

  /** Cancels the next call of `save`. */
  stop (): void {
    this.#due?.timer.cancel()
    this.#due = undefined
  }

  /** Whether the group is back from an outage, and still lacks its minute. Its idle time counts then, also if all members crash later. */
  get #isGoingOn (): boolean {
    const { record } = this
    const written = record.spans.findLast(({ from }) => from <= this.#wroteAt)
    return record.spans.length > 1 && written !== undefined && timeWithLeader(record, written.from) < GONE_ON_MS && this.isWorking
  }

  #storeAt (at: number, save: () => void): void {
    if (this.#due !== undefined && this.#due.at <= at) return
    const { clock } = this.node
    this.stop()
    const timer = clock.setTimer(at - clock.now(), () => {
      this.#due = undefined
      this.#storedAt = clock.now()
      save()
      if (this.#isGoingOn) this.#storeAt(clock.now() + STORE_MS, save)
    })
    this.#due = { at, timer }
  }

  store (ops: StoreOp[], storage: UptimeStorage): void {
    if (storage.identity === undefined) return
    const note = new Writer().bytes(storage.identity.clusterId).u64(this.node.clock.wall()).bytes(this.encode())
    storage.putStable(ops, STORED_NAME, note.finish())
  }

  #isRecent (time = -Infinity): boolean { return this.node.clock.now() - time <= ELECTION_TIMEOUTS * this.electionMs }
}
