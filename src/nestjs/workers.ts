import { checkBoolean } from '../base/arguments.js'
import { asError, InvalidArgumentError } from '../errors.js'
import { declarationsOf } from './decorators.js'
import { logger } from './running-node.js'
import type { OnApplicationBootstrap, OnModuleDestroy } from '@nestjs/common'
import type { ModulesContainer } from '@nestjs/core'
import type { ConsumeOptions, NewJob, RemovableOptions } from '../index.js'
import type { CronHandlerOptions, Declaration, QueueHandlerOptions } from './decorators.js'
import type { RunningNode } from './running-node.js'

/** A decorated method of a provider or a controller. */
type Handler = Declaration & {
  /** Class and method, for messages. */
  readonly label: string
  readonly call: (argument: unknown) => unknown
}

/** Runs the decorated methods of an application. */
export class Workers implements OnApplicationBootstrap, OnModuleDestroy {
  constructor (private readonly running: RunningNode, private readonly modules: ModulesContainer) {}

  async onApplicationBootstrap (): Promise<void> {
    const { running } = this
    if (running.options.workers === false || running.isStopping) return
    try {
      const handlers = findHandlers(this.modules)
      for (const handler of handlers) await this.#check(handler)
      for (const handler of handlers) this.#run(handler).catch((error: unknown) => { this.#onFailure(handler, error) })
    } catch (error) {
      await running.stop()
      throw error
    }
  }

  async onModuleDestroy (): Promise<void> { await this.running.drain() }

  /** Lets a wrong option fail the start, also while there is no group. With an aborted signal, a call only checks its arguments. */
  async #check (handler: Handler): Promise<void> {
    const { handle } = this.running
    const signal = AbortSignal.abort()
    const check = async (call: Promise<unknown>): Promise<void> => {
      await call.catch((error: unknown) => {
        if (error instanceof InvalidArgumentError) throw new InvalidArgumentError(`${handler.label}: ${error.message}`, { cause: error })
      })
    }
    if (handler.kind === 'queue') return await check(this.#consume(handler, signal))
    const { concurrency, ttl } = handler.options
    await check(handle.cron.add(wholeJob(handler.name, handler.options), { signal }))
    await check(handle.cron.run(handler.name, handler.call, { concurrency, ttl, signal }))
  }

  async #run (handler: Handler): Promise<void> {
    if (handler.kind === 'queue') return await this.#consume(handler)
    const { cron } = this.running.handle
    const { name, options, call, label } = handler
    const worker = await this.running.whenServed(label, async () => {
      await cron.add(wholeJob(name, options), { ifExists: 'update' })
      return this.running.isStopping ? undefined : await cron.run(name, call, { concurrency: options.concurrency, ttl: options.ttl })
    })
    await worker?.closed
  }

  async #consume ({ name, options, call }: Handler, signal?: AbortSignal): Promise<void> {
    const { handle } = this.running
    const { schema, bytes, ...rest } = options as QueueHandlerOptions
    if (!checkBoolean(bytes, false, 'bytes')) return await handle.json(schema).queue(name).consume(call, { ...rest, signal })
    if (schema !== undefined) throw new InvalidArgumentError('A schema checks only JSON: leave out either schema or bytes')
    await handle.queue(name).consume(call, { ...rest as ConsumeOptions, signal })
  }

  #onFailure ({ label }: Handler, error: unknown): void {
    if (this.running.isStopping) return
    const { message, stack } = asError(error)
    this.running.failedWorkers.push(label)
    logger.error(`${label} gets no more work until the application restarts: ${message}`, stack)
  }
}

/** Returns a job that leaves nothing of an earlier declaration in place. */
function wholeJob (name: string, options: CronHandlerOptions): RemovableOptions<NewJob> {
  const { schedule, delivery, timeZone = null, missed = null, grace = null, overlap = null, history = null, timeout = null } = options
  const given = options.retries ?? {}
  const retries = typeof given === 'object' ? { max: null, backoff: null, maxBackoff: null, ...given } : given
  return { name, schedule, delivery, timeZone, missed, grace, overlap, history, timeout, retries }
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
