import { setMaxListeners } from 'node:events'
import { Repeater } from '../../base/async/repeater.js'
import { pause, untilSettled } from '../../base/async/signals.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import { ClosedError, messageOf } from '../../errors.js'
import { RewriteRoom } from './rewrite-room.js'
import type { Clock } from '../../base/async/clock.js'
import type { Compacted, CompactProgress } from '../../api/api.js'
import type { GroupHandle } from '../../engine/index.js'
import type { JournaledStore } from '../../storage/node/journaled-store.js'
import type { RewriteRoomInit } from './rewrite-room.js'

type Group = Pick<GroupHandle, 'namespace' | 'shrinkLog' | 'usage'>

export interface ReclaimerInit extends RewriteRoomInit {
  readonly clock: Clock
  readonly random: () => number
  readonly groups: () => readonly Group[]
  readonly store: RewriteRoomInit['store'] &
    Pick<JournaledStore, 'compactGarbage' | 'failure' | 'findGarbage' | 'journalUsage' | 'shrinkJournal'> &
    { readonly segments: Pick<JournaledStore['segments'], 'foldAll' | 'tidy'> }
  /** Erases the rows that a migration has moved into segments. */
  readonly eraseOldRows: (signal: AbortSignal) => Promise<unknown>
  readonly directoryBytes: () => Promise<number>
  /** Time between two rounds. Default 30 s. */
  readonly roundMs?: number | undefined
}

/** How a round works. `now`: it leaves no entry in a log just because the entry is recent. */
interface Round {
  readonly urgent: boolean
  readonly now: boolean
  readonly signal: AbortSignal
  readonly onProgress?: ((progress: CompactProgress) => void) | undefined
}

const ROUND_MS = 30_000
/** Rounds are this many times as frequent on a disk that is short of space. */
const URGENT_PACE = 10
/** Bytes that the logs of all groups, the journal and LevelDB's own log may each waste. Less is not worth any work. */
const SLACK_BYTES = 6 << 20
/** A smaller log is left alone, so that thousands of small groups can rest. */
const SMALL_LOG_BYTES = 64 << 10
/** Waste of the journal that even an urgent round accepts, because its files grow in steps. */
const LEAST_JOURNAL_WASTE = 2 << 20
/** A group without writes is woken only once in this many rounds. Its log can shrink further only if an absent member has caught up. */
const QUIET_ROUNDS = 4
/** Number of logs that shrink at the same time. They share their syncs. */
const LOGS_AT_ONCE = 32
/** Longest wait for one log. It may take for ever, because it needs a snapshot of a state machine that hangs. */
const LOG_WAIT_MS = 30_000
/** Rate of the compactions that nobody waits for. */
const BYTES_PER_MS = (16 << 20) / 1_000
/** A search for garbage that found none is followed by a pause of this many times its duration, and of at most this many rounds. */
const SEARCH_PAUSE = 20
const MAX_SEARCH_PAUSE = 3
/** Number of times that `compact` searches for garbage. A compaction moves some of it into files that the next search finds. */
const PASSES = 3

/** Returns the space of deleted data to the file system, in rounds: from the logs, the journal, the segments and LevelDB, in this order. */
export class Reclaimer {
  readonly #repeater: Repeater
  readonly #turn = new TaskLimit(1)
  readonly #room: RewriteRoom
  /** The groups whose logs are being shrunk. */
  readonly #shrinking = new Set<Group>()
  /**
   * The applied index of each group in the last round. Later entries are recent, and a member that is a little behind may need them.
   * `quietRounds`: for how many rounds that index has stayed the same.
   */
  readonly #marks = new WeakMap<Group, { readonly appliedIndex: number, readonly quietRounds: number }>()
  #journalWritten = 0
  #searchAt = -Infinity
  /** Number of calls of `compact`. A round in the background ends early for them. */
  #waiting = 0
  #directoryBytes = 0
  #isFirst = true

  constructor (private readonly init: ReclaimerInit) {
    this.#room = new RewriteRoom(init)
    this.#repeater = new Repeater(init.clock, async ({ signal }) => {
      if (init.store.failure !== undefined) return Infinity
      // A node that starts has other work.
      if (!this.#isFirst) await this.#turn.run(async () => { await this.#reclaim({ urgent: this.#isShort, now: false, signal }) }, signal)
      this.#isFirst = false
      this.#directoryBytes = await init.directoryBytes()
      return this.#roundMs / (this.#isShort ? URGENT_PACE : 1)
    }, error => { init.log.error('could not free disk space, and will try again: %s', messageOf(error)) }, this.#roundMs)
  }

  /** Size of the data directory after the last round. */
  get directoryBytes (): number { return this.#directoryBytes }

  /** Whether the disk is short of space. Rounds are then frequent and thorough. */
  get #isShort (): boolean { return this.init.gauge.state !== 'ok' }

  get #roundMs (): number { return this.init.roundMs ?? ROUND_MS }

  /** Starts the rounds, or begins the next one now. */
  kick (): void { this.#repeater.kick() }

  /** Resolves when no round is running any more. */
  async stop (): Promise<void> {
    await this.#repeater.stop(new ClosedError('The node has stopped before its compaction was complete'))
    await this.#turn.run(async () => {})
  }

  /** Frees all space that it can, at full speed. */
  async compact ({ signal, onProgress }: Pick<Round, 'signal' | 'onProgress'>): Promise<Compacted> {
    const { directoryBytes } = this.init
    this.#waiting++
    try {
      const bytesBefore = await directoryBytes()
      const held = await this.#turn.run(async () => {
        await this.#reclaim({ urgent: true, now: true, signal, onProgress })
        return await this.#room.release(signal)
      }, signal)
      return { bytesBefore, bytesAfter: this.#directoryBytes = await directoryBytes(), ...held && { held } }
    } finally {
      this.#waiting--
    }
  }

  /** Frees the space of deleted rows and snapshots at full speed, and leaves the logs alone. */
  async compactTables (): Promise<void> {
    const round = { urgent: false, now: true, signal: this.signal }
    await this.#turn.run(async () => { await this.#compactInPasses(round) }, round.signal)
  }

  /** Aborts when this stops. */
  get signal (): AbortSignal { return this.#repeater.signal }

  async #reclaim (round: Round): Promise<void> {
    await this.#shrinkLogs(round)
    await this.#shrinkJournal(round)
    await this.init.eraseOldRows(round.signal)
    await this.#foldRows(round)
    await this.#compactInPasses(round)
  }

  /** Folds the rows before LevelDB is compacted, because LevelDB stores the small segments. */
  async #foldRows ({ urgent, now, signal, onProgress }: Round): Promise<void> {
    const { random, store: { segments } } = this.init
    await this.#room.make(0, signal)
    if (now) await segments.foldAll(signal, (done, total) => onProgress?.({ phase: 'tables', done, total }))
    else await segments.tidy({ thorough: urgent, random }, signal)
  }

  async #compactInPasses (round: Round): Promise<void> {
    for (let pass = 0; pass < (round.now ? PASSES : 1); pass++) if (!await this.#compactTables(round)) break
  }

  async #shrinkLogs ({ urgent, now, signal, onProgress }: Round): Promise<void> {
    const logs = this.init.groups().filter(group => !this.#shrinking.has(group)).map(group => {
      const { bytes, appliedIndex, durableIndex } = group.usage()
      const mark = this.#marks.get(group)
      const quietRounds = mark?.appliedIndex === appliedIndex ? mark.quietRounds + 1 : 0
      this.#marks.set(group, { appliedIndex, quietRounds })
      const isLeftAlone = !urgent && quietRounds > 1 && quietRounds % QUIET_ROUNDS !== 0
      const upTo = now ? appliedIndex : isLeftAlone ? 0 : mark?.appliedIndex ?? 0
      // Deletions that are only in memory yet free nothing.
      return { group, bytes, upTo, isDue: bytes >= SMALL_LOG_BYTES || (now && durableIndex < appliedIndex) }
    }).filter(({ isDue, upTo }) => isDue && upTo > 0).sort((a, b) => a.bytes - b.bytes)
    let kept = 0
    const due = urgent ? logs : logs.filter(({ bytes }) => (kept += bytes) > SLACK_BYTES)
    const failures: unknown[] = []
    // Each log that shrinks listens to the signal.
    setMaxListeners(0, signal)
    for (let done = 0; done < due.length; done += LOGS_AT_ONCE) {
      signal.throwIfAborted()
      onProgress?.({ phase: 'logs', done, total: due.length })
      await Promise.all(due.slice(done, done + LOGS_AT_ONCE).map(async ({ group, upTo }) => {
        this.#shrinking.add(group)
        await untilSettled(this.init.clock, LOG_WAIT_MS, group.shrinkLog({ upTo, urgent, signal }).catch((error: unknown) => {
          if (signal.aborted || error instanceof ClosedError) return
          // The other groups can still free their space.
          this.init.log.error('could not shrink the log of %s: %s', group.namespace, messageOf(error))
          failures.push(error)
        }).finally(() => { this.#shrinking.delete(group) }))
      }))
    }
    signal.throwIfAborted()
    if (now && failures.length > 0) throw failures[0]
    onProgress?.({ phase: 'logs', done: due.length, total: due.length })
  }

  async #shrinkJournal ({ urgent, now, onProgress }: Round): Promise<void> {
    const { store } = this.init
    const { fileBytes, liveBytes, writtenBytes } = store.journalUsage
    // Shrinking copies the current values. And a busy journal uses its empty files again soon, which is faster than new ones.
    const inUse = urgent ? LEAST_JOURNAL_WASTE : SLACK_BYTES + 2 * (writtenBytes - this.#journalWritten)
    onProgress?.({ phase: 'journal', done: 0, total: 1 })
    if (fileBytes - liveBytes > inUse + (now ? 0 : liveBytes)) await store.shrinkJournal()
    this.#journalWritten = store.journalUsage.writtenBytes
    onProgress?.({ phase: 'journal', done: 1, total: 1 })
  }

  /** Resolves with whether it has compacted anything. */
  async #compactTables ({ urgent, now, signal, onProgress }: Round): Promise<boolean> {
    const { clock, random, store } = this.init
    await store.releaseFiles({ slackBytes: now ? 0 : SLACK_BYTES / (urgent ? URGENT_PACE : 1), signal })
    await this.#room.make(0, signal)
    const startedAt = clock.now()
    if (!now && startedAt < this.#searchAt) return false
    const ranges = await store.findGarbage({ thorough: urgent, random, signal })
    if (ranges.length === 0) {
      this.#searchAt = clock.now() + Math.min((clock.now() - startedAt) * SEARCH_PAUSE, MAX_SEARCH_PAUSE * this.#roundMs)
      return false
    }
    const endsAt = clock.now() + 2 * this.#roundMs
    for (const [done, range] of ranges.entries()) {
      // The logs must not wait for a large database. The next search finds the other ranges again.
      if (!now && (this.#waiting > 0 || clock.now() > endsAt)) break
      if (!await this.#room.make(range.bytes, signal)) break
      onProgress?.({ phase: 'tables', done, total: ranges.length })
      const nextAt = clock.now() + range.bytes / BYTES_PER_MS
      await store.compactGarbage(range, { signal })
      if (!now) await pause(clock, Math.max(0, nextAt - clock.now()), signal)
    }
    onProgress?.({ phase: 'tables', done: ranges.length, total: ranges.length })
    return true
  }
}
