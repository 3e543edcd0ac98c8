import { printAs } from '../../../base/print-as.js'
import { ClosedError, InvalidArgumentError, messageOf } from '../../../errors.js'
import { NODE_HAS_STOPPED } from '../../../base/request-errors.js'
import { checkDuration, checkOptions, describe } from '../../../base/arguments.js'
import { whenAborted } from '../../../base/async/signals.js'
import { logFailure } from '../../../base/log.js'
import { revokeSoon } from '../../../recipes/lock/ticket.js'
import { nameHolder } from '../../../recipes/shared/granting-group.js'
import { resolveTtl } from '../../../recipes/shared/lease-ttl.js'
import { checkName } from '../../../recipes/shared/names.js'
import { loop } from '../loop.js'
import { WorkerSession } from './worker-session.js'
import type { WorkerSessionInit } from './worker-session.js'
import type { PoolWorker, PoolWorkFunction, PoolWorkOptions } from '../../../api/api.js'
import type { Repeater } from '../../../base/async/repeater.js'

const GRACE_MS = 10_000

export type WorkersInit = Pick<WorkerSessionInit, 'ports' | 'directory' | 'handles'>

export const poolStoppedError = (pool: string): Error => new ClosedError(`The pool ${pool} is closed, because ${NODE_HAS_STOPPED}`)
export const poolClosedError = (pool: string): Error =>
  new ClosedError(`The pool ${pool} is closed on this node: open it again, or use another node`)

/** The workers of a pool on this node, by the names of their work. */
export class Workers {
  readonly #open = new Map<string, Worker>()

  constructor (private readonly init: WorkersInit) {}

  /** See `Pool.work`. */
  add (work: string, run: PoolWorkFunction, options: PoolWorkOptions = {}): PoolWorker {
    const { ports, directory: { pool } } = this.init
    checkName(work, 'The name of the work')
    if (typeof run !== 'function') throw new InvalidArgumentError(`The second argument of work must be a function, got ${describe(run)}`)
    checkOptions(options, ['onError', 'ttl', 'grace', 'signal'], 'the options of work')
    const { onError, signal } = options
    if (onError !== undefined && typeof onError !== 'function') {
      throw new InvalidArgumentError(`onError must be a function, got ${describe(onError)}`)
    }
    const [ttl, graceMs] = [resolveTtl(options.ttl), checkDuration(options.grace, GRACE_MS, 'grace', { min: 0, max: 24 * 3_600_000 })]
    signal?.throwIfAborted()
    ports.shutdown?.throwIfAborted()
    if (this.#open.has(work)) {
      throw new InvalidArgumentError(`This node runs the work "${work}" of ${pool} already: close that worker, or choose another name`)
    }
    const warn = (message: string, error: unknown): void => { logFailure(ports.log, { kind: 'handler', source: work, message, error }) }
    const report = (error: Error, name: string): void => {
      const message = `the work for ${pool}/${name} has failed`
      const onThrown = (thrown: unknown): void => { warn(`${message} (${error.message}), and onError failed too`, thrown) }
      if (onError === undefined) warn(message, error)
      else Promise.resolve().then(() => onError(error, name)).catch(onThrown)
    }
    const onClosed = (): void => { this.#open.delete(work) }
    const worker = new Worker({ ...this.init, work, run, graceMs, report }, ttl, [signal, ports.shutdown], onClosed)
    this.#open.set(work, worker)
    return worker
  }

  async close (): Promise<void> { await Promise.all([...this.#open.values()].map(async worker => { await worker.close() })) }
}

/** Takes one lease after the other, and works under each until it is lost. */
class Worker implements PoolWorker {
  static { printAs(this, 'PoolWorker', []) }

  readonly #sessions: Repeater
  readonly #listeners: ReadonlyArray<() => void>
  #session: WorkerSession | undefined
  #closing: Promise<void> | undefined

  constructor (
    private readonly init: WorkerSessionInit, private readonly ttl: number, endings: ReadonlyArray<AbortSignal | undefined>,
    private readonly onClosed: () => void
  ) {
    this.#sessions = loop(init.ports, `the work "${init.work}" in ${init.directory.pool}`, async signal => await this.#runSession(signal))
    this.#listeners = endings.filter(signal => signal !== undefined).map(signal => whenAborted(signal, () => { void this.close() }))
    this.#sessions.kick()
  }

  names (): string[] { return this.#session?.names ?? [] }

  async close (): Promise<void> {
    for (const stopListening of this.#listeners) stopListening()
    this.#closing ??= this.#sessions.stop(new ClosedError(`The worker "${this.init.work}" is closed on this node`)).then(this.onClosed)
    await this.#closing
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  async #runSession (signal: AbortSignal): Promise<number> {
    const { ports, directory, work } = this.init
    const lease = await directory.kv.lease({ ttl: this.ttl, signal })
    nameHolder(lease, `the work "${work}" of ${directory.pool}`)
    try {
      this.#session = new WorkerSession(this.init, lease)
      await this.#session.run(signal)
    } catch (error) {
      if (!lease.signal.aborted) throw error
      ports.log.error('the work "%s" stops on this node until %s responds again: %s', work, directory.pool, messageOf(lease.signal.reason))
    } finally {
      this.#session = undefined
      await revokeSoon(ports, lease)
    }
    return 0
  }
}
