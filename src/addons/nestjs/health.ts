import { checkDuration, checkOptions } from '../../base/arguments.js'
import { systemClock } from '../../base/async/clock.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { asError, UnavailableError } from '../../errors.js'
import { checkName } from '../../recipes/shared/names.js'
import type { ModulesContainer } from '@nestjs/core'
import type { Duration } from '../../index.js'
import type { RunningNode } from './running-node.js'

/** Options of {@link RaftmeshHealthIndicator.isHealthy}. */
export interface HealthOptions {
  /** Time in ms in which the group must respond. Default 1,000. */
  timeout?: Duration | undefined
}

/** The result of a health check under its key, in the form of `@nestjs/terminus`. `message` says why the status is `down`. */
export type RaftmeshHealth<Key extends string = string> = Record<Key, { status: 'up' | 'down', message?: string | undefined }>

/** A readiness check for `@nestjs/terminus`. It also works without that package. The module provides it. */
export class RaftmeshHealthIndicator {
  readonly #running: RunningNode
  readonly #throwsIfDown: boolean

  /** @internal */
  constructor (running: RunningNode, modules?: ModulesContainer) {
    this.#running = running
    this.#throwsIfDown = modules !== undefined && hasOldTerminus(modules)
  }

  /**
   * Returns `up` if a majority of the group confirms its leader now, this node serves its namespaces, and no worker has ended with an
   * error. It is `down` from the beginning of a shutdown. Each call costs one request, and writes nothing. If `join` has `optional`,
   * the group is not asked, and only `isReady()` of the node counts.
   *
   * @throws UnavailableError in place of `down` if the application imports Terminus 10. Its property `causes` has the result
   */
  async isHealthy<Key extends string> (key: Key, options: HealthOptions = {}): Promise<RaftmeshHealth<Key>> {
    checkName(key, 'The key of a health check')
    checkOptions(options, ['timeout'], 'the options of isHealthy')
    const message = await this.#whyDown(checkDuration(options.timeout, 1_000, 'timeout', { min: 1, max: 3_600_000 }))
    const health = { [key]: message === undefined ? { status: 'up' } : { status: 'down', message } } as RaftmeshHealth<Key>
    if (message === undefined || !this.#throwsIfDown) return health
    throw Object.assign(new UnavailableError(message), { isHealthCheckError: true, causes: health })
  }

  /** Anybody may see the result, so it names no members, addresses or paths. */
  async #whyDown (timeoutMs: number): Promise<string | undefined> {
    const { node, handle, options, failedWorkers, isStopping } = this.#running
    if (isStopping) return 'The application is shutting down'
    if (failedWorkers.length > 0) return `The worker of ${failedWorkers.join(' and ')} has ended: see the log for the cause`
    const whyNotServing = (): string | undefined => node.isReady() ? undefined : 'This node does not serve all of its namespaces'
    if (options.join?.optional === true) return whyNotServing()
    // A member that has just lost its majority still knows a leader, and a client knows nothing without a request.
    using limit = new LinkedSignal([])
    limit.limit(systemClock, timeoutMs, () => new UnavailableError(`No response within ${timeoutMs} ms`))
    try {
      // A member's barrier waits for its own disk. If that is full, the leader still serves its reads. A client may not read every key.
      const canRead = options.client === undefined && options.join?.machine === undefined
      await (canRead ? handle.get('health', { signal: limit.signal }) : handle.barrier({ signal: limit.signal }))
    } catch (error) {
      return `No majority of the group has responded (${asError(error).name})`
    }
    return whyNotServing()
  }
}

/**
 * Terminus 10 takes every result for a success, and Terminus 12 every error for a bug. HealthIndicatorService came with version 11.
 * The classes are found by name, because raftmesh does not depend on their package.
 */
function hasOldTerminus (modules: ModulesContainer): boolean {
  const names = [...modules.values()].filter(({ metatype }) => metatype.name === 'TerminusModule')
    .flatMap(({ providers }) => [...providers.values()].map(({ name }): unknown => name))
  return names.includes('HealthCheckService') && !names.includes('HealthIndicatorService')
}
