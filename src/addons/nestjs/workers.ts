import { isDeepStrictEqual } from 'node:util'
import { checkBoolean } from '../../base/arguments.js'
import { whenAborted } from '../../base/async/signals.js'
import { asError, InvalidArgumentError } from '../../errors.js'
import { until } from '../../node/stop/end-work.js'
import { without } from '../../spawn/values.js'
import { declarationsOf } from './decorators.js'
import { logger } from './running-node.js'
import type { OnApplicationBootstrap } from '@nestjs/common'
import type { ModulesContainer } from '@nestjs/core'
import type { Client, Cluster, ConsumeOptions, NewJob, RemovableOptions } from '../../index.js'
import type { CronHandlerOptions, Declaration, QueueHandlerOptions } from './decorators.js'
import type { RunningNode } from './running-node.js'

type Handle = Cluster | Client

/** A decorated method of a provider or a controller. */
type Handler = Declaration & {
  /** Class and method, for messages. */
  readonly label: string
  readonly call: (argument: unknown) => unknown
}

/** Runs the decorated methods of an application. */
export class Workers implements OnApplicationBootstrap {
  /** One for each worker that runs on the handle of another node. */
  readonly #onOtherNode = new Set<AbortController>()

  /** @param handle - that of `running`, unless a test has overridden it */
  constructor (private readonly running: RunningNode, private readonly handle: Handle, private readonly modules: ModulesContainer) {}

  async onApplicationBootstrap (): Promise<void> {
    const { running } = this
    if (running.options.workers === false || running.isStopping) return
    try {
      const handlers = findHandlers(this.modules)
      for (const handler of handlers) await this.#check(handler)
      checkSettingsAgree(handlers)
      for (const handler of handlers) this.#run(handler).catch((error: unknown) => { this.#onFailure(handler, error) })
    } catch (error) {
      await running.stop()
      throw error
    }
  }

  /** Ends the workers of an overridden handle, which the drain of the module's node does not reach. */
  async endOnOtherNode (graceMs: number): Promise<void> {
    for (const ending of this.#onOtherNode) ending.abort()
    if (await until(() => this.#onOtherNode.size === 0, graceMs)) return
    logger.warn('The application stops while workers of its overridden handle run: let their handlers end, or raise grace')
  }

  /** Lets a wrong option fail the start, also while there is no group. With an aborted signal, a call only checks its arguments. */
  async #check (handler: Handler): Promise<void> {
    const { handle } = this.running
    const signal = AbortSignal.abort()
    const check = async (call: Promise<unknown>): Promise<void> => {
      await call.catch((error: unknown) => {
        if (error instanceof InvalidArgumentError) throw new InvalidArgumentError(`${handler.label}: ${error.message}`, { cause: error })
      })
    }
    if (handler.kind === 'queue') {
      for (const write of settingWrites(handle, handler, signal)) await check(write())
      return await check(consume(handle, handler, signal))
    }
    const { concurrency, ttl } = handler.options
    await check(handle.cron.add(wholeJob(handler.name, handler.options), { signal }))
    await check(handle.cron.run(handler.name, handler.call, { concurrency, ttl, signal }))
  }

  async #run (handler: Handler): Promise<void> {
    const ending = new AbortController()
    if (this.handle !== this.running.handle) this.#onOtherNode.add(ending)
    try {
      await (handler.kind === 'queue' ? this.#runQueue(handler, ending.signal) : this.#runJob(handler, ending.signal))
    } finally {
      this.#onOtherNode.delete(ending)
    }
  }

  async #runJob ({ name, options, call, label }: Handler & { kind: 'cron' }, signal: AbortSignal): Promise<void> {
    const { cron } = this.handle
    const worker = await this.running.whenServed(label, async () => {
      await cron.add(wholeJob(name, options), { ifExists: 'update', signal })
      return this.running.isStopping ? undefined : await cron.run(name, call, { concurrency: options.concurrency, ttl: options.ttl })
    })
    // The option `signal` of the worker would also abort its runs.
    await Promise.race([worker?.closed, new Promise<void>(resolve => { whenAborted(signal, () => { resolve() }) })])
    await worker?.close()
  }

  async #runQueue (handler: Handler, signal: AbortSignal): Promise<void> {
    // The consumer does not wait for room, because it may be the one that makes it.
    const noRoom = Promise.withResolvers<void>()
    const written = Promise.all(settingWrites(this.handle, handler, signal).map(async write => {
      await this.running.whenServed(handler.label, write, noRoom.resolve)
    }))
    await Promise.race([written, noRoom.promise])
    await Promise.all([written, consume(this.handle, handler, signal)])
  }

  #onFailure ({ label }: Handler, error: unknown): void {
    if (this.running.isStopping) return
    const { message, stack } = asError(error)
    this.running.failedWorkers.push(label)
    logger.error(`${label} gets no more work until the application restarts: ${message}`, stack)
  }
}

async function consume (handle: Handle, { name, options, call }: Handler, signal: AbortSignal): Promise<void> {
  const { schema, bytes, ...rest } = without(without(options as QueueHandlerOptions, 'settings'), 'limits')
  if (!checkBoolean(bytes, false, 'bytes')) return await handle.json(schema).queue(name).consume(call, { ...rest, signal })
  if (schema !== undefined) throw new InvalidArgumentError('A schema checks only JSON: leave out either schema or bytes')
  await handle.queue(name).consume(call, { ...rest as ConsumeOptions, signal })
}

/** Returns the calls that write the declared settings and limits of a queue. */
function settingWrites (handle: Handle, { name, options }: Handler, signal: AbortSignal): Array<() => Promise<void>> {
  const { settings, limits } = options as QueueHandlerOptions
  const writes = []
  if (settings !== undefined) writes.push(async () => { await handle.queue(name).configure(settings, { signal }) })
  if (limits !== undefined) writes.push(async () => { await handle.queue(name).setLimits(limits, { signal }) })
  return writes
}

function checkSettingsAgree (handlers: Handler[]): void {
  for (const option of ['settings', 'limits'] as const) {
    const valueOf = ({ options }: Handler): unknown => (options as QueueHandlerOptions)[option]
    const declaring = handlers.filter(handler => valueOf(handler) !== undefined)
    for (const one of declaring) {
      const other = declaring.find(handler => handler.name === one.name && !isDeepStrictEqual(valueOf(handler), valueOf(one)))
      if (other === undefined) continue
      throw new InvalidArgumentError(`${one.label} and ${other.label} declare different ${option} for the queue "${one.name}": keep one`)
    }
  }
}

/** Returns a job that leaves nothing of an earlier declaration in place. */
function wholeJob (name: string, options: CronHandlerOptions): RemovableOptions<NewJob> {
  const { schedule, delivery, timeZone = null, missed = null, grace = null, overlap = null, history = null, timeout = null } = options
  const given = options.retries ?? {}
  const retries = typeof given === 'object' ? { max: null, backoff: null, maxBackoff: null, ...given } : given
  return { name, schedule, delivery, timeZone, missed, grace, overlap, history, timeout, retries, maxExpiries: options.maxExpiries ?? null }
}

function findHandlers (modules: ModulesContainer): Handler[] {
  const handlers: Handler[] = []
  const seen = new Set<unknown>()
  for (const wrapper of [...modules.values()].flatMap(module => [...module.providers.values(), ...module.controllers.values()])) {
    const instance = wrapper.instance as Record<string | symbol, (argument: unknown) => unknown>
    // An alias has the instance of another provider.
    if (seen.has(instance)) continue
    seen.add(instance)
    for (const declaration of declarationsOf(instance)) {
      const { kind, name, method } = declaration
      const label = `${instance.constructor.name}.${String(method)}`
      if (wrapper.isTransient || !wrapper.isDependencyTreeStatic()) {
        throw new InvalidArgumentError(`${label} cannot be a handler, because its class is transient or depends on a request: ` +
          'move it to a provider with the default scope')
      }
      const other = handlers.find(handler => kind === 'cron' && handler.kind === kind && handler.name === name && handler.label !== label)
      if (other !== undefined) throw new InvalidArgumentError(`${other.label} and ${label} both declare the job "${name}": rename one`)
      handlers.push({ ...declaration, label, call: argument => instance[method](argument) })
    }
  }
  return handlers
}
