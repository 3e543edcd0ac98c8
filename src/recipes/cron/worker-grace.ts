import { LeaseNotFoundError, messageOf } from '../../errors.js'
import { whenAborted } from '../../base/async/signals.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import { revokeSoon } from '../lock/ticket.js'
import { keyInGroup } from '../shared/granting-group.js'
import { retryTransient } from '../shared/waiting.js'
import { workerKey } from './rows.js'
import type { RecipeContext } from '../shared/context.js'
import type { GrantedLease } from '../shared/granting-group.js'

/**
 * Keeps the row of a worker on a lease with a grace while the worker has runs. So their programs have that time to end before the runs are
 * repeated, and the death of an idle worker still costs only its ttl.
 */
export class WorkerGrace {
  readonly #moves = new TaskLimit(1)
  #runs = 0

  /** `own` is the lease that names the worker, and `longer` is the one with the grace. */
  constructor (
    private readonly context: RecipeContext, private readonly job: string,
    private readonly own: GrantedLease, readonly longer: GrantedLease
  ) {
    // The runs watch only the worker's own lease.
    whenAborted(longer.signal, () => { if (!own.signal.aborted) void revokeSoon(context, own) })
  }

  /** Calls `run` when the row is on the longer lease. */
  async cover (run: () => Promise<void>): Promise<void> {
    this.#runs++
    try {
      await this.#moveTo(this.longer)
      await run()
    } finally {
      if (--this.#runs === 0) {
        this.#moveTo(this.own).catch((error: unknown) => {
          this.context.log('cron: the idle worker of "%s" keeps its longer lease: %s', this.job, messageOf(error))
        })
      }
    }
  }

  /** Writes the row even if it has that lease. Its new revision makes a delayed copy of an earlier move fail. */
  async #moveTo (lease: GrantedLease): Promise<void> {
    const { context, job, own } = this
    const { signal } = own
    const key = keyInGroup(workerKey(job, own.id), own)
    const move = async (): Promise<boolean> => {
      const { row } = await context.kv.read(key, { signal })
      if (row === undefined) throw new LeaseNotFoundError(`The lease of the worker of cron job ${job} has ended`)
      const { succeeded } = await context.kv.txn({
        compare: [{ key, modRevision: row.modRevision }],
        then: [{ type: 'set', key, value: row.value, lease: lease.id }]
      }, { signal })
      return succeeded
    }
    await this.#moves.run(async () => {
      for (let isMoved = false; !isMoved;) isMoved = await retryTransient(context, signal, move)
    })
  }
}
