import { bulkPauseMs } from '../../scheduling/bulk-pause.js'
import { equalBytes } from '../../base/bytes.js'
import { commandSetOf, NEEDED_SETS } from '../../base/command-set.js'
import { messageOf, NotLeaderError } from '../../errors.js'
import { encodeKvCommand, isPlainWrite, MAX_TIME } from '../index.js'
import { innerOf, needsTime } from '../definitions/kv-command.js'
import { decodeClock, NOW_KEY, TIMES } from '../rules/clock.js'
import { peerOf } from '../../wire/index.js'
import { DateKeeper } from './date-keeper.js'
import { Downtime } from './downtime.js'
import { DueShares } from './due-shares.js'
import { DueWatcher, lookAgainIn, TICK_GAP_MS } from './due-watcher.js'
import { FirstExpiry } from './first-expiry.js'
import { MemberClock } from './member-clock.js'
import { PendingWrite } from '../../requests/protocol/pending-write.js'
import type { ClockEstimate, OriginNote } from './downtime.js'
import type { TimedGroup } from './due-watcher.js'
import type { ClockReading } from './member-clock.js'
import type { Clock } from '../../base/async/clock.js'
import type { KvChange, KvCommand, KvRow } from '../index.js'
import type { Stamp } from '../commands/kv-types.js'
import type { PendingCommand } from '../../requests/protocol/pending-write.js'
import type { Log } from '../../base/log.js'
import type { KvState } from '../../machine/types.js'

/** A member that has just started stores the clock after this many ms, and then whenever it has run twice as long. */
const FIRST_STORE_MS = 1_000

const TICK = encodeKvCommand({ type: 'tick' })

/** The clocks of a member, as it tells them to another one. `wall`: its time of day, in ms since 1970. */
export interface MemberClocks {
  readonly wall: number, readonly reading?: ClockReading | undefined, readonly estimate?: ClockEstimate | undefined
}

export interface ClockKeeperInit {
  readonly group: TimedGroup
  readonly state: Pick<KvState, 'appliedIndex' | 'commandSet' | 'observe' | 'rowNow' | 'rows'>
  readonly clock: Clock
  readonly log: Log
  readonly origin: OriginNote
  /** Tells a peer this member's clocks, and resolves with its own. */
  readonly exchange: (peer: string, own: MemberClocks) => Promise<MemberClocks>
}

/** The state of a member while it leads in `term`. `tickedAt`: the time of the last tick that it has proposed. */
interface Leading {
  readonly term: number, readonly times: DueWatcher, readonly shares: DueShares, readonly dates: DateKeeper, tickedAt: number
  /** Index of the last entry that may give a key a ttl. With offers, its caller can go on before the leader has applied it. */
  expiringIndex: number
  /** Set until the downtime is counted. A stamp before that would forfeit it. */
  counting?: Promise<void> | undefined
  /** Set until the downtime is counted, and the entries that became due in it are handled. */
  resuming?: Promise<void> | undefined
}

/**
 * Runs the replicated clock of a namespace. The leader stamps commands with its time, and proposes a tick when something is due. Members
 * compare their clocks whenever the leader changes, so that one that was away does not lose the time in which the others ran.
 */
export class ClockKeeper {
  readonly #time: MemberClock
  readonly #downtime: Downtime
  readonly #firstExpiry: FirstExpiry
  /** Monotonic time in ms. */
  readonly #startedAt: number
  #leading: Leading | undefined
  /** Whether this member must still compare its clock with others. That waits until a time is stored. */
  #mustCompare = false
  #isClosed = false
  readonly #stopObserving: () => void

  constructor (private readonly init: ClockKeeperInit) {
    this.#time = new MemberClock(init.state, init.clock)
    this.#downtime = new Downtime(init)
    this.#firstExpiry = new FirstExpiry(init)
    this.#startedAt = init.clock.now()
    this.#stopObserving = init.state.observe({
      changed: changes => { this.#changed(changes) },
      replaced: () => {
        this.#time.applied()
        this.#firstExpiry.replaced()
        this.#compareSoon()
        this.#leading?.times.kick()
        this.#leading?.dates.kick()
      }
    })
  }

  get clocks (): MemberClocks {
    return { wall: this.#wall(), reading: this.#time.reading(this.#leading?.term), estimate: this.#downtime.estimate }
  }

  get mayBeOverdue (): boolean { return this.#downtime.mayBeOverdue }

  /** After a restart, reads wait for this, so that they find no key that has expired meanwhile. Ask only when the state is current. */
  get overdue (): Promise<void> | undefined { return this.#downtime.overdue }

  /** The same for the writes that this member gets as the leader. */
  get resuming (): Promise<void> | undefined { return this.#leading?.resuming }

  /** See {@link DateKeeper.checking}. */
  get checkingDates (): Promise<void> | undefined { return this.#leading?.dates.checking }

  /** Takes a reading of another member. */
  offer (reading: ClockReading | undefined): void {
    if (reading === undefined || !(reading.now < MAX_TIME)) return
    this.#time.offer(reading)
    this.#noteSoon()
    this.#leading?.times.kick()
  }

  /** Call this whenever the leader may have changed. `term`: the term in which this member leads, once it has applied an entry of it. */
  update (term: number | undefined): void {
    this.#compareSoon()
    if (term === this.#leading?.term) return
    this.#stopLeading()
    if (term !== undefined) this.#leading = this.#lead(term)
  }

  /**
   * Returns a write as it goes into the log. Call it in the same turn as the proposal.
   *
   * @throws NotLeaderError if the command needs the time, and this member does not lead. Another leader may have set the clock back.
   */
  stamp (write: PendingWrite): Uint8Array {
    const { group } = this.init
    const keysNeedTime = this.#mayMeetExpired || (this.#firstExpiry.time !== Infinity && write.commands.some(reportsTimeLeft))
    const stampsKeys = keysNeedTime && commandSetOf(group.status().configuration) >= NEEDED_SETS.exactExpiry
    return withStamp(write, () => {
      const { role, term, lastIndex } = group.status()
      if (role !== 'leader' || term !== this.#leading?.term) throw noStampError(group.namespace)
      if (write.commands.some(one => isTimed(one) && usesKeys(one.decoded))) this.#leading.expiringIndex = lastIndex + 1
      return { now: this.#time.stamp(term), wall: this.#wall(), term }
    }, stampsKeys)
  }

  /** Whether a command that is proposed now may meet a key whose time is over. */
  get #mayMeetExpired (): boolean {
    const { group, state } = this.init
    const unknownUpTo = this.#leading?.expiringIndex ?? group.status().lastIndex
    return state.appliedIndex < unknownUpTo || this.#hasReached(this.#firstExpiry.time)
  }

  /** Whether a read may meet a key whose time is over. */
  get mayReadExpired (): boolean { return this.#hasReached(this.firstExpiry) }

  /** See {@link FirstExpiry.timeForReads}. */
  get firstExpiry (): number { return this.#firstExpiry.timeForReads }

  get storedTime (): number { return this.#time.stored }

  #hasReached (time: number): boolean { return time !== Infinity && time <= Math.max(this.time(), this.storedTime) }

  /** Returns the time of the replicated clock, as far as this member knows it. */
  time (): number { return this.#time.now(this.#leading?.term) }

  close (): void {
    this.#note(true)
    this.#isClosed = true
    this.#downtime.close()
    this.#stopLeading()
    this.#stopObserving()
    this.#mustCompare = false
  }

  #wall (): number { return Math.max(0, Math.floor(this.init.clock.wall())) }

  #lead (term: number): Leading {
    const { group, state, clock, log } = this.init
    const leading: Leading = {
      term,
      tickedAt: -Infinity,
      expiringIndex: 0,
      times: new DueWatcher(TIMES, this.init, async due => await this.#step(leading, due)),
      shares: new DueShares(TIMES, this.init),
      dates: new DateKeeper({ group, state, clock, log, askWall: async peer => (await this.#exchange(peer))?.wall })
    }
    if (this.#downtime.estimate !== undefined) {
      leading.counting = this.#countDowntime(leading).catch((error: unknown) => { log('no downtime is counted: %s', messageOf(error)) })
      leading.resuming = leading.counting.then(async () => { if (leading === this.#leading) await this.overdue })
      void leading.resuming.then(() => { leading.counting = leading.resuming = undefined })
    }
    return leading
  }

  async #countDowntime (leading: Leading): Promise<void> {
    const row = this.init.state.rowNow(NOW_KEY)
    if (row === undefined) return
    const now = await this.#downtime.agree(decodeClock(row.value).term, async voter => (await this.#exchange(peerOf(voter)))?.estimate)
    if (leading === this.#leading) this.offer({ revision: row.modRevision, now })
  }

  #noteSoon (): void { queueMicrotask(() => { this.#note(false) }) }

  #note (isLast: boolean): void {
    if (this.#isClosed) return
    try {
      const row = this.init.state.rowNow(NOW_KEY)
      if (row !== undefined) this.#downtime.note({ term: decodeClock(row.value).term, now: this.time() }, isLast)
    } catch (error) {
      this.init.log('the time of the clock is not noted: %s', messageOf(error))
    }
  }

  #stopLeading (): void {
    this.#leading?.times.stop()
    this.#leading?.dates.stop()
    this.#leading = undefined
  }

  #changed (changes: readonly KvChange[]): void {
    for (const { events } of changes) {
      for (const event of events) {
        if ((event.type === 'put' ? event.row.key : event.key)[0] !== 0) continue
        this.#firstExpiry.changed(event)
        if (event.type === 'put') this.#written(event.row)
      }
    }
  }

  #written ({ key, value }: KvRow): void {
    if (equalBytes(key, NOW_KEY)) {
      this.#time.applied(decodeClock(value).term)
      this.#noteSoon()
      if (this.#mustCompare) this.#compareSoon()
      return
    }
    this.#leading?.times.written(key)
    this.#leading?.shares.written(key)
    this.#leading?.dates.written(key)
  }

  /** Deferred, because an observer must not read in the middle of `apply`. */
  #compareSoon (): void {
    this.#mustCompare = true
    void Promise.resolve().then(() => { this.#compare() }).catch((error: unknown) => {
      this.init.log('the clock is not compared: %s', messageOf(error))
    })
  }

  /** A follower compares with its leader. Without one, it compares with all voters, because any of them may lead next. */
  #compare (): void {
    const { group, state } = this.init
    if (!this.#mustCompare || state.rowNow(NOW_KEY) === undefined) return
    this.#mustCompare = false
    const { leader, configuration: { voters } } = group.status()
    for (const member of leader === undefined ? voters : [leader]) if (member !== group.self) void this.#exchange(peerOf(member))
  }

  /** Resolves with undefined if the peer does not respond. */
  async #exchange (peer: string): Promise<MemberClocks | undefined> {
    try {
      const clocks = await this.init.exchange(peer, this.clocks)
      this.offer(clocks.reading)
      return clocks
    } catch (error) {
      this.init.log('%s has not told its clock: %s', peer, messageOf(error))
      return undefined
    }
  }

  /** Proposes a tick if it is time for one. Resolves with the pause until the next step, in ms. */
  async #step (leading: Leading, due: number): Promise<number> {
    const { group, clock } = this.init
    if (due === Infinity) return Infinity
    if (leading.counting !== undefined) await leading.counting
    const { stored } = this.#time
    const now = this.#time.now(leading.term)
    // A crash of all members may lose the time that is not stored. Runs that are always short must advance the clock too.
    const ranBeforeStored = clock.now() - this.#startedAt - (now - stored)
    const storeAt = stored + Math.min(lookAgainIn(due - stored), Math.max(FIRST_STORE_MS, Math.ceil(ranBeforeStored)))
    const at = Math.min(storeAt, due <= leading.tickedAt ? due : Math.max(due, leading.tickedAt + TICK_GAP_MS))
    if (at > now) return at - now
    leading.tickedAt = now
    await leading.shares.tick(now, entries => {
      return this.stamp(PendingWrite.of(entries === undefined ? TICK : encodeKvCommand({ type: 'shared-tick', entries })))
    })
    return bulkPauseMs(group.lastApplyLagMs)
  }
}

/** Returns the refusal of a command that needs the time, on a member that does not lead. */
export function noStampError (namespace: string): NotLeaderError {
  return new NotLeaderError(`The write in ${namespace} was not proposed, because this node stopped leading: try again`)
}

const isTimed = (command: PendingCommand): boolean => !isPlainWrite(command.bytes) && needsTime(command.decoded)

const isTimedOrOfKeys = (command: PendingCommand): boolean => isPlainWrite(command.bytes) || usesKeys(command.decoded) || isTimed(command)

const reportsTimeLeft = (command: PendingCommand): boolean => !isPlainWrite(command.bytes) && increments(command.decoded)

function increments (command: KvCommand): boolean {
  if (command.type === 'session' || command.type === 'owned') return increments(innerOf(command))
  return command.type === 'txn' && [command.then, command.else].some(ops => ops.some(({ type }) => type === 'increment'))
}

/** Returns whether a command reads or writes keys that can have a ttl. */
function usesKeys (command: KvCommand): boolean {
  switch (command.type) {
    case 'put': case 'delete': case 'batch': case 'import': case 'rewrite': return true
    case 'txn': return command.compare.length > 0 || [...command.then, ...command.else].some(op => op.type !== 'push' && op.type !== 'ack')
    case 'session': case 'owned': return usesKeys(innerOf(command))
    default: return false
  }
}

/** Stamps the commands that need the time, and with `stampsKeys` all commands of keys. `read` is called at most once. */
export function withStamp (write: PendingWrite, read: () => Stamp, stampsKeys = false): Uint8Array {
  const needsStamp = stampsKeys ? isTimedOrOfKeys : isTimed
  if (!write.commands.some(needsStamp)) return write.bytes
  const stamp = read()
  return write.replace(one => needsStamp(one) ? encodeKvCommand({ type: 'stamped', stamp, command: one.bytes }) : undefined).bytes
}
