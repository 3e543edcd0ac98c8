import { systemClock } from '../../base/async/clock.js'
import { checkGrace, endBackgroundWork } from '../../node/stop/end-work.js'
import { internalsOf } from '../../node/internals-of.js'
import { logger } from './running-node.js'
import type { OnApplicationShutdown, OnModuleDestroy } from '@nestjs/common'
import type { RunningNode } from './running-node.js'
import type { Workers } from './workers.js'

/** Least time that the hooks and requests of a stopping application get, in ms. It is longer than an election. */
const LEAST_WAIT_MS = 5_000

/** Ends the handlers before the first hook of the application, and the node after the last one. */
export class Shutdown {
  #openHooks = 0
  #begun: Promise<void> | undefined
  /** The node waits for its last locks, and for other nodes, until this time. */
  #waitsUntil = -Infinity

  constructor (private readonly running: RunningNode, private readonly workers: Workers) {}

  /**
   * Returns the hooks for one end of the order of modules. Both ends need them: Nest 10 ends modules in the order of their start, and later
   * versions in reverse.
   */
  hooks (): OnModuleDestroy & OnApplicationShutdown {
    this.#openHooks++
    return {
      onModuleDestroy: async () => { await (this.#begun ??= this.#begin()) },
      onApplicationShutdown: async () => { if (--this.#openHooks <= 0) await this.#end() }
    }
  }

  async #begin (): Promise<void> {
    const { running } = this
    if (running.isStopped) return
    const graceMs = checkGrace(running.options)
    const waitMs = Math.max(graceMs, LEAST_WAIT_MS)
    const work = internalsOf(running.node.raft).beginDrain(graceMs + waitMs)
    const [abandoned] = await Promise.all([endBackgroundWork(work, graceMs), this.workers.endOnOtherNode(graceMs)])
    if (abandoned > 0) logger.warn(`The application stops while ${abandoned} of its handlers run: obey their signal, or raise grace`)
    else this.#waitsUntil = systemClock.now() + graceMs
    // Nest waits for its hooks and requests, and those may wait without a limit: for a group that is forming, or the result of a job.
    systemClock.setTimer(waitMs, () => {
      if (this.#openHooks <= 0) return
      logger.warn(`Hooks or requests still run ${waitMs} ms after the handlers have ended. The node stops now, so that waiting calls ` +
        'end. Raise grace if they need more time')
      this.#end().catch((error: unknown) => { logger.error(error) })
    })
  }

  async #end (): Promise<void> {
    const { running } = this
    if (!running.isStopped) await running.node.raft.drain({ grace: `${Math.max(0, Math.floor(this.#waitsUntil - systemClock.now()))}ms` })
    await running.stop({ leave: running.options.leave })
  }
}
