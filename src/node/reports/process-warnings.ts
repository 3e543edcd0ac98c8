import { emitWarning } from '../../base/warn.js'
import { systemClock } from '../../base/async/clock.js'
import { LogLimit } from '../../wire/stream/log-limit.js'
import type { Logger } from '../../api/logger.js'
import type { Clock } from '../../base/async/clock.js'

/** The code of the warning for each kind of trouble. */
const CODES = {
  handler: 'RAFTMESH_HANDLER_FAILED',
  dead: 'RAFTMESH_DEAD_LETTER',
  ack: 'RAFTMESH_ACK_FAILED',
  listener: 'RAFTMESH_LISTENER_FAILED',
  group: 'RAFTMESH_GROUP_FAILED',
  clock: 'RAFTMESH_CRON_AHEAD',
  room: 'RAFTMESH_NO_ROOM',
  blocked: 'RAFTMESH_BLOCKED',
  repetition: 'RAFTMESH_WORKER_LOST',
  stuck: 'RAFTMESH_HANDLER_STUCK',
  lock: 'RAFTMESH_LOCK_WAIT',
  ended: 'RAFTMESH_WORK_ENDED',
  damage: 'RAFTMESH_DAMAGE',
  repair: 'RAFTMESH_DAMAGE',
  stall: 'RAFTMESH_DISK_STALLED',
  directory: 'RAFTMESH_DATA_DIRECTORY',
  space: 'RAFTMESH_DISK_SPACE',
  migration: 'RAFTMESH_MIGRATION',
  backup: 'RAFTMESH_BACKUP_FAILED',
  rival: 'RAFTMESH_BACKUP_RIVAL',
  relay: 'RAFTMESH_RELAY',
  stop: 'RAFTMESH_SLOW_STOP',
  late: 'RAFTMESH_LATE',
  dht: 'RAFTMESH_DHT',
  split: 'RAFTMESH_SPLIT',
  founders: 'RAFTMESH_FEW_FOUNDERS',
  dashboard: 'RAFTMESH_NOT_SERVED',
  readiness: 'RAFTMESH_READINESS',
  machine: 'RAFTMESH_STATE_MACHINE',
  skipped: 'RAFTMESH_COMMANDS_SKIPPED',
  waiting: 'RAFTMESH_WAITING',
  outage: 'RAFTMESH_WAITING',
  chosenGroup: 'RAFTMESH_WAITING'
} as const

export type WarningKind = keyof typeof CODES

const PERIOD_MS = 10_000
/** Maximum number of failures of one kind that are printed in one period, however many sources fail. */
const MAX_IN_PERIOD = 10

/** Number of failures of one kind that were printed since `start`, and of those that were not printed for lack of room. */
interface Period { start: number, printed: number, held: number }

/** The logger of a node that was given none. It drops all ordinary lines, and turns trouble into warnings of the process. */
export class ProcessWarnings implements Logger {
  readonly #limit: LogLimit
  readonly #periods = new Map<WarningKind, Period>()

  /** `omitted`: kinds of trouble that the program prints by itself. */
  constructor (private readonly omitted: readonly WarningKind[] = [], private readonly clock: Clock = systemClock) {
    this.#limit = new LogLimit(clock, PERIOD_MS)
  }

  debug (): void {}
  info (): void {}
  warn (): void {}
  error (): void {}

  emit (kind: WarningKind, message: string): void {
    if (!this.omitted.includes(kind)) emitWarning(message, CODES[kind])
  }

  /** Emits at most one warning for each source in a period. `text` gets a note on those that were left out. */
  emitLimited (kind: WarningKind, source: string, text: (note: string) => string): void {
    const held = this.#limit.pass(`${kind} ${source}`)
    if (held === undefined) return
    const period = this.#periodOf(kind)
    period.held += held
    if (period.printed >= MAX_IN_PERIOD) {
      period.held++
      return
    }
    this.emit(kind, text(period.held === 0 ? '' : ` (and ${period.held} more like it)`))
    period.printed++
    period.held = 0
  }

  #periodOf (kind: WarningKind): Period {
    const now = this.clock.now()
    const last = this.#periods.get(kind)
    if (last !== undefined && now - last.start < PERIOD_MS) return last
    const period = { start: now, printed: 0, held: last?.held ?? 0 }
    this.#periods.set(kind, period)
    return period
  }
}
