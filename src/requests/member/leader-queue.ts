import { bulkPauseMs } from '../../scheduling/bulk-pause.js'
import { MAX_HOLD_MS, RoundPacer } from '../../scheduling/round-pacer.js'
import { WorkQueue } from '../../scheduling/work-queue.js'
import { RecentAmount } from '../../base/recent-amount.js'
import { BusyError } from '../../errors.js'
import { isPlainWrite, MAX_BUNDLE_COMMANDS } from '../../kv/index.js'
import { encodeKvCommand, grantsLease } from '../../kv/definitions/kv-command.js'
import { PendingWrite } from '../protocol/pending-write.js'
import { deletesRange, loadOfCommand, loadOfMachineCommand, totalLoad } from '../protocol/write-load.js'
import { checkNeededVersion } from './command-gate.js'
import { noteOf, refusalsOf } from './write-notes.js'
import type { EntryWrite } from './write-notes.js'
import type { Clock } from '../../base/async/clock.js'
import type { LoadCounters } from '../../scheduling/work-queue.js'
import type { WindowLimits } from '../../scheduling/work-window.js'
import type { GroupHandle } from '../../engine/index.js'
import type { IdleConsumers } from '../../kv/leader/idle-consumers.js'
import type { RequestOptions } from '../protocol/leader-call.js'
import type { OutgoingWrite } from '../protocol/outgoing-write.js'
import type { Proposed } from '../protocol/proposed.js'

/** Work in the log that is not applied yet. Every other write and every linearizable read waits for it. */
const WINDOW: WindowLimits = { least: 64, first: 512, most: 65_536, delayMs: 80, jitterMs: 75 }
/** A program's own machine has no leases to protect. Its lag may be a fixed cost of each call, which a smaller window would not lower. */
const MACHINE_WINDOW: WindowLimits = { least: 256, first: 1_024, most: 65_536, delayMs: 500 }
/**
 * Bytes of unapplied writes that keep network, disks and state machine busy. With more, turns and syncs take so long that the leader loses
 * its place. If the majority is far away, the additional bytes are on their way, and keep nothing busy.
 */
const WINDOW_BYTES = { near: 4 << 20, far: 16 << 20 }
/** While so many commands wait, a caller that has one of them gets no more in. */
export const MAX_QUEUED_CALLS = 250_000
/** Part of its longest wait by which a write may miss the group's turn. In a flood, every write gets room at its last moment. */
const TURN_PART = 1 / 5
/** A slow write with this much work, such as 500 pushes, is followed by a pause, if cron has written recently. */
const BULK_WORK = 2_000
const RECENT_CRON_MS = 3_000

/** A write of this size waits for no other round, because it is worth one of its own. */
const WORTH_A_ROUND_BYTES = 4 << 10
/** A larger write gets an entry of its own, because copying it costs more than sharing saves. */
const MAX_SHARING_BYTES = 16 << 10
const MAX_ENTRY_BYTES = 256 << 10
/** Each command counts as at least this many bytes, so the limit on bytes also limits the number of commands. */
const LEAST_COMMAND_BYTES = MAX_ENTRY_BYTES / MAX_BUNDLE_COMMANDS
/** The most bytes that a bundle adds to a write that shares it. */
const LENGTH_BYTES = 3

export type QueueGroup = Pick<GroupHandle, 'inNextTurn' | 'lastApplyLagMs' | 'majorityRoundTripMs' | 'namespace' | 'propose' | 'status'>

export interface LeaderQueueInit {
  readonly clock: Clock
  readonly counters: LoadCounters
  /** Maximum bytes of unapplied writes, and of waiting ones. Above the latter, a caller that has a waiting write gets no more in. */
  readonly maxBytes: number
  readonly isLeading: () => boolean
  /** Undefined if the program has a state machine of its own. Each of its commands is an entry. */
  readonly kv: {
    /** Adds the time of the replicated clock to the commands that need it. */
    readonly stamp: (write: PendingWrite) => Uint8Array
    /** The idle consumers of queues, whose takes should share the entry of a push. */
    readonly consumers?: IdleConsumers | undefined
  } | undefined
}

/** A write that has room in the log. */
interface Admitted extends EntryWrite {
  /** Bytes that it counts for in a shared entry. Infinity: it shares none. */
  readonly size: number
  readonly appendBy: number
  readonly sender: string | undefined
  readonly needsVersion: number | undefined
  readonly outgoing: OutgoingWrite | undefined
  readonly done: (outcome: Proposed) => void
  readonly fail: (error: Error) => void
}

/**
 * The one queue before the leader's log. It lets only those writes in that the leader can apply soon. The others wait here, where callers
 * get equal shares, and where a write that runs out of time can still be refused. The writes that have room at the group's next turn share
 * an entry. The leader's own proposals, such as expiries, do not come through here.
 */
export class LeaderQueue {
  readonly #queue: WorkQueue
  readonly #pacer: RoundPacer
  /** The writes for the group's next turn. */
  #admitted: Admitted[] = []
  /** The bytes that were applied in the last round trip to the majority. Measured once the window for a near one has been full. */
  #recent: RecentAmount | undefined
  #roundTripMs = 0
  #cronAt = -Infinity

  constructor (private readonly group: QueueGroup, private readonly init: LeaderQueueInit) {
    const { clock, counters, kv, isLeading } = init
    const limits = kv === undefined ? { window: MACHINE_WINDOW } : { window: WINDOW, lagMs: () => group.lastApplyLagMs }
    this.#queue = new WorkQueue({ clock, counters, isClosed: () => !isLeading(), allowsBytes: this.#allowsBytes, ...limits })
    this.#pacer = new RoundPacer(clock, () => { group.inNextTurn(this.#appendAdmitted) })
  }

  /**
   * Makes one attempt to append a write, and resolves when it is applied. The writes of one `origin` keep their order. A lease that the
   * write grants counts for `leaseOwner`. `waitMs`: longest wait for room in the log, after which it is refused with BusyError.
   */
  add (
    { write, checked }: EntryWrite, waitMs: number,
    { origin = '', sender, leaseOwner, needsVersion, outgoing }: Partial<RequestOptions>
  ): Promise<Proposed> {
    const { clock, kv, maxBytes } = this.init
    const now = clock.now()
    const { work, priority } = kv === undefined ? loadOfMachineCommand(write.bytes) : totalLoad(write.commands, loadOfCommand)
    const caller = priority === 'cron' ? `${origin} cron` : origin
    if (priority === 'cron') this.#cronAt = now
    const calls = this.#callsOf(write)
    const { waiting } = this.#queue
    if ((waiting.calls >= MAX_QUEUED_CALLS || waiting.bytes >= maxBytes) && this.#queue.waitingOf(caller).calls > 0) {
      return Promise.reject(this.#refuse(calls))
    }
    const bytes = write.bytes.byteLength
    const entry = { write: leaseOwner === undefined ? write : withOwner(write, leaseOwner), checked }
    const size = kv === undefined ? Infinity : sharedSize(entry)
    return new Promise((resolve, reject) => {
      const start = (end: (isServed: boolean) => void): void => {
        const noted = kv?.consumers?.note(write)
        const done = (outcome: Proposed): void => {
          noted?.onEnd?.()
          this.#recent?.add(bytes, clock.now(), this.#roundTripMs)
          const finish = (): void => { resolve(outcome); end(true) }
          const pauseMs = kv === undefined ? 0 : this.#pauseAfter(write, work)
          if (pauseMs === 0) finish()
          else clock.setTimer(pauseMs, finish)
        }
        const fail = (error: Error): void => { noted?.onEnd?.(); reject(error); end(false) }
        const appendBy = now + waitMs * (1 + TURN_PART)
        if (this.#admitted.push({ write: entry.write, checked, size, appendBy, sender, needsVersion, outgoing, done, fail }) === 1) {
          // A consumer that this write has called will probably send its take in a moment.
          this.#pacer.request(noted?.hasCalled === true && (kv?.consumers?.responseMs ?? Infinity) < MAX_HOLD_MS)
        }
        if (kv === undefined || bytes > WORTH_A_ROUND_BYTES || noted?.onEnd !== undefined) this.#pacer.release()
      }
      const onOverdue = (): undefined => { reject(this.#refuse(calls)) }
      this.#queue.add({ caller, work, calls, bytes, waitMs, isUrgent: priority !== 'plain', start, onOverdue })
    })
  }

  readonly #allowsBytes = (bytes: number): boolean => {
    if (bytes > this.init.maxBytes || bytes > WINDOW_BYTES.far) return false
    if (bytes <= WINDOW_BYTES.near) return true
    this.#roundTripMs = this.group.majorityRoundTripMs
    return bytes <= WINDOW_BYTES.near + (this.#recent ??= new RecentAmount()).sum(this.init.clock.now(), this.#roundTripMs)
  }

  /** Builds entries of the admitted writes, in their order. */
  readonly #appendAdmitted = (): void => {
    const admitted = this.#admitted
    this.#admitted = []
    const now = this.init.clock.now()
    let sharing: Admitted[] = []
    let bytes = 0
    for (const waiting of admitted) {
      // On an overloaded node, the turn comes late. The write would time out in the log, with an unknown outcome.
      if (now > waiting.appendBy) {
        waiting.fail(this.#refuse(this.#callsOf(waiting.write), 'the node of its leader is too busy to take the write in time'))
        continue
      }
      const one = released(waiting)
      if (one === undefined) continue
      if (sharing.length > 0 && bytes + one.size > MAX_ENTRY_BYTES) {
        void this.#appendEntry(sharing)
        sharing = []
        bytes = 0
      }
      sharing.push(one)
      bytes += one.size
    }
    if (sharing.length > 0) void this.#appendEntry(sharing)
  }

  async #appendEntry (sharing: readonly Admitted[]): Promise<void> {
    const { group, init: { kv } } = this
    const [first] = sharing
    const writes = sharing.length === 1 ? undefined : sharing.map(({ write }) => write)
    let outcomes: Proposed[]
    this.#pacer.begin(sharing.length)
    try {
      // Check only now, because a change of leader may have undone a raise during the wait.
      if (kv === undefined && first.needsVersion !== undefined) checkNeededVersion(group, first.needsVersion)
      const all = writes === undefined ? first.write : PendingWrite.join(writes)
      const options = { note: noteOf(sharing), awaitedBy: sendersOf(sharing) }
      const [applied] = await group.propose([kv === undefined ? all.bytes : kv.stamp(all)], options)
      outcomes = writes === undefined ? [all.settle(applied)] : PendingWrite.split(writes, applied)
    } catch (error) {
      for (const { outgoing, fail } of sharing) {
        outgoing?.failed(error)
        fail(error as Error)
      }
      return
    } finally {
      this.#pacer.end(sharing.length)
    }
    for (let i = 0; i < sharing.length; i++) sharing[i].done(outcomes[i])
  }

  /** Returns how long an applied write keeps its slot and its caller waiting, in ms. Urgent and quiet writes go on meanwhile. */
  #pauseAfter (write: PendingWrite, work: number): number {
    const ms = bulkPauseMs(this.group.lastApplyLagMs)
    if (ms > 0 && work >= BULK_WORK && this.init.clock.now() - this.#cronAt < RECENT_CRON_MS) return ms
    return ms > 0 && hasRangeDeletion(write) ? ms : 0
  }

  /** The command of a program's own machine must not be read as a bundle. */
  #callsOf (write: PendingWrite): number { return this.init.kv === undefined ? 1 : write.commands.length }

  #refuse (
    calls: number, why = `its leader gets more writes than it can apply, and ${this.#queue.waiting.calls} others wait there`
  ): BusyError {
    this.init.counters.refusedCalls += calls
    return new BusyError(`${this.group.namespace} is overloaded: ${why}. ` +
      'Nothing was written: make fewer calls at a time, or try again after a pause')
  }
}

/** Returns a write without the commands that were withdrawn while it waited. Fails it, and returns undefined, if nothing is left. */
function released (one: Admitted): Admitted | undefined {
  try {
    const write = one.outgoing?.release(one.write) ?? one.write
    return write === one.write ? one : { ...one, write }
  } catch (error) {
    one.fail(error as Error)
    return undefined
  }
}

function hasRangeDeletion ({ commands }: PendingWrite): boolean {
  return commands.some(one => !isPlainWrite(one.bytes) && deletesRange(one.decoded))
}

/** Returns whether the leader may hold back the result of a write of the KV, if that was slow to apply. */
export function isBulk (write: PendingWrite): boolean {
  return hasRangeDeletion(write) || totalLoad(write.commands, loadOfCommand).work >= BULK_WORK
}

/** Returns the peers that can find their writes in the entry's note. */
function sendersOf (sharing: readonly Admitted[]): string[] | undefined {
  let senders: string[] | undefined
  for (const { sender, checked } of sharing) {
    if (sender !== undefined && checked !== undefined && senders?.includes(sender) !== true) (senders ??= []).push(sender)
  }
  return senders
}

function withOwner (write: PendingWrite, owner: string): PendingWrite {
  return write.replace(({ bytes, decoded }) => grantsLease(decoded) ? encodeKvCommand({ type: 'owned', owner, command: bytes }) : undefined)
}

function sharedSize ({ write, checked }: EntryWrite): number {
  const { byteLength } = write.bytes
  if (byteLength > MAX_SHARING_BYTES) return Infinity
  const noteBytes = checked === undefined ? 0 : refusalsOf(write, checked).length
  return Math.max(byteLength + LENGTH_BYTES, write.commands.length * LEAST_COMMAND_BYTES) + noteBytes
}
