import type { KvBudgets } from './kv-budgets.js'
import type { ReadableLog } from './history/logged-values.js'
import type { FlushOptions } from './store/flush-plan.js'
import type { MigrationOptions } from './store/migrate-rows.js'
import type { Clock } from '../base/async/clock.js'
import type { Scheduler } from '../scheduling/scheduler.js'
import type { StoreCorruptError } from '../errors.js'
import type { OrderedStore, Vault } from '../storage/index.js'

export interface KvMachineOptions extends FlushOptions {
  readonly store: OrderedStore
  readonly namespace: string
  /** Encryption of the namespace's storage. Default: none. */
  readonly vault?: Vault
  /** Slot of the namespace's storage (see `KeyLayout`). Default 0. */
  readonly slot?: number
  /** The group's log. With it, values that are in the log are not written to the history, too. */
  readonly log?: ReadableLog
  readonly clock?: MachineClock
  /** The scheduler of its node. Default: one of its own on its `clock`. With neither, as in offline commands, it never pauses. */
  readonly scheduler?: Pick<Scheduler, 'serving' | 'applying' | 'upkeep'> | undefined
  /** Limits the memory of all machines of a node together. Default: only the limits of this machine apply. */
  readonly budgets?: KvBudgets | undefined
  /** Limits the scrub in `open`, which is given up if it would read more. Default: no limit. */
  readonly openingScrub?: ScrubAllowance | undefined
  /**
   * Whether other members would notice a command that this one applies wrongly, if it has a fingerprint. `open` leaves the scrub of a large
   * state to its caller then. Default false.
   */
  readonly isWatched?: boolean
  /** See `MigrationOptions.onProgress`. */
  readonly onMigration?: MigrationOptions['onProgress']
  /** Called when a read, a scrub or a fold finds damage, before a caller gets the error. The machine writes nothing from then on. */
  readonly onDamage?: (damage: StoreCorruptError) => void
}

/** Bytes that scrubs may read before their namespaces serve. */
export interface ScrubAllowance {
  readonly bytes: number
  /** Uses up a part. Returns false if less was left. */
  take: (bytes: number) => boolean
}

/** The parts of the clock that the machine uses: timers, and the duration of a run. */
export type MachineClock = Pick<Clock, 'setTimer' | 'now' | 'setImmediate'>
