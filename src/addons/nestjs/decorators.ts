import { Inject } from '@nestjs/common'
import { checkOptions } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'
import { checkName } from '../../recipes/shared/names.js'
import type { JobOptions, JsonConsumeOptions, Queue, RunOptions, StandardSchema } from '../../index.js'

/** Injection token of the handle: a `Cluster`, or a `Client` if the module has the option `client`. */
export const RAFTMESH_HANDLE = 'raftmesh:handle'
/** Injection token of the `RaftNode`. */
export const RAFTMESH_NODE = 'raftmesh:node'

/** Injects the handle: a `Cluster`, or a `Client` if the module has the option `client`. */
export function InjectRaftmesh (): PropertyDecorator & ParameterDecorator { return Inject(RAFTMESH_HANDLE) }

/** Injects the `RaftNode`, for example to join more namespaces. The module stops it. */
export function InjectRaftNode (): PropertyDecorator & ParameterDecorator { return Inject(RAFTMESH_NODE) }

/** Options of {@link CronHandler}: those of the job, and those of this process's worker. */
export interface CronHandlerOptions extends Omit<JobOptions, 'data' | 'paused'>, Pick<RunOptions, 'concurrency' | 'ttl'> {}

/** Options of {@link QueueHandler}: those of `consume`, the form of the items, and the settings of the queue. */
export interface QueueHandlerOptions<T = unknown> extends Omit<JsonConsumeOptions<T>, 'signal'> {
  /** Checks each item, like the schema of `json()`. Default: none. */
  schema?: StandardSchema<unknown, T> | undefined
  /** Passes the values as bytes, and not as JSON. Default false. */
  bytes?: boolean | undefined
  /** Each start passes these to `configure`, before the method gets an item. Settings that are left out stay as they are. */
  settings?: Parameters<Queue['configure']>[0] | undefined
  /** Like `settings`, for `setLimits`: the limits of all consumers together. */
  limits?: Parameters<Queue['setLimits']>[0] | undefined
}

type Work = { readonly kind: 'cron', readonly options: CronHandlerOptions } | { readonly kind: 'queue', readonly options: object }

/** A decorated method, with the name of its job or queue. */
export type Declaration = Work & { readonly name: string, readonly method: string | symbol }

/** By prototype, and not by function: another decorator may replace the function of a method. */
const declared = new WeakMap<object, Declaration[]>()

const CRON_OPTIONS = [
  'schedule', 'timeZone', 'delivery', 'missed', 'grace', 'overlap', 'retries', 'maxExpiries', 'history', 'timeout', 'concurrency', 'ttl'
]

/**
 * Declares a cron job. At each of its times, one process of the fleet calls the method with a `RunContext`.
 *
 * Each start writes the options to the group, and gives their defaults to those that are left out. A paused job stays paused.
 */
export function CronHandler (name: string, options: CronHandlerOptions): MethodDecorator {
  checkName(name, 'The name of a job')
  checkOptions(options ?? null, CRON_OPTIONS, `the options of @CronHandler("${name}")`)
  return declaring('CronHandler', name, { kind: 'cron', options })
}

/**
 * Declares the handler of a queue. Each process calls the method with a `JsonQueueItem`, as `consume` does. The item is acknowledged when
 * the method returns, and tried again when it throws.
 */
export function QueueHandler<T = unknown> (name: string, options: QueueHandlerOptions<T> = {}): MethodDecorator {
  checkName(name, 'The name of a queue')
  // `consume` checks the names of the options when the application starts.
  checkOptions(options, Object.keys(options ?? {}).filter(key => key !== 'signal'), `the options of @QueueHandler("${name}")`)
  return declaring('QueueHandler', name, { kind: 'queue', options })
}

function declaring (decorator: string, name: string, work: Work): MethodDecorator {
  return (target, method, descriptor) => {
    if (typeof target !== 'object' || typeof descriptor?.value !== 'function') {
      throw new InvalidArgumentError(`@${decorator}("${name}") needs an instance method, and experimentalDecorators in tsconfig.json`)
    }
    declared.set(target, [...declared.get(target) ?? [], { ...work, name, method }])
  }
}

/** Returns the decorated methods of an object. If a class decorates an inherited method again, only its own decorators count. */
export function declarationsOf (instance: unknown): Declaration[] {
  const found: Declaration[] = []
  for (let owner = instance; typeof owner === 'object' && owner !== null; owner = Object.getPrototypeOf(owner)) {
    found.push(...(declared.get(owner) ?? []).filter(({ method }) => !found.some(other => other.method === method)))
  }
  return found
}
