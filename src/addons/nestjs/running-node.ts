import { Logger } from '@nestjs/common'
import { checkBoolean, checkOptions } from '../../base/arguments.js'
import { retry } from '../../base/async/backoff.js'
import { systemClock } from '../../base/async/clock.js'
import { InvalidArgumentError } from '../../errors.js'
import { checkGrace } from '../../node/stop/end-work.js'
import { spawnNode } from '../../spawn/spawn-node.js'
import { lacksRoom } from '../../recipes/shared/waiting.js'
import { isTransient } from '../../base/failures.js'
import type { Client, ClientOptions, Cluster, CreateNodeOptions, DrainOptions, JoinOptions, RaftNode, StopOptions } from '../../index.js'
import type { SpawnedNode } from '../../spawn/types.js'

/** Options of {@link RaftmeshModule.forRoot}. */
export interface RaftmeshModuleOptions extends DrainOptions, Pick<StopOptions, 'leave'> {
  /** Name of the namespace, such as `/raft/shop`. */
  namespace: string
  /** Options of `createNode`. A member needs `dataDir`. Without a `logger`, the node writes to Nest's, and leaves out its debug lines. */
  node: CreateNodeOptions
  /** Runs the node in a child process, with `spawnNode`, so that busy handlers do not delay the group. Default false. */
  spawn?: boolean | undefined
  /** Options of `join`. */
  join?: JoinOptions | undefined
  /** Makes this process a client with these options, and not a member. `{}` takes the defaults. */
  client?: ClientOptions | undefined
  /** Whether this process runs the decorated methods. Default true. */
  workers?: boolean | undefined
}

export const logger = new Logger('Raftmesh')

/** The node of an application, from its start to its stop. */
export class RunningNode {
  /** The handlers whose workers have ended with an error. */
  readonly failedWorkers: string[] = []
  #isStopped = false

  constructor (readonly node: RaftNode | SpawnedNode, readonly handle: Cluster | Client, readonly options: RaftmeshModuleOptions) {}

  /** Starts the node and opens the namespace. It does not wait for the group, so the application can answer its probes meanwhile. */
  static async start (options: RaftmeshModuleOptions): Promise<RunningNode> {
    checkModuleOptions(options)
    const { namespace, client, join } = options
    // Loaded on demand, because an application with a child needs neither libp2p nor LevelDB.
    const startNode = options.spawn === true ? spawnNode : (await import('../../create-node.js')).createNode
    const node = await startNode({
      ...options.node,
      logger: options.node.logger ?? {
        debug: () => {}, info: line => { logger.log(line) }, warn: line => { logger.warn(line) }, error: line => { logger.error(line) }
      }
    })
    try {
      return new RunningNode(node, client === undefined ? await node.join(namespace, join) : node.client(namespace, client), options)
    } catch (error) {
      await node.stop()
      throw error
    }
  }

  get isStopped (): boolean { return this.#isStopped }
  get isStopping (): boolean { return this.#isStopped || this.node.raft.isDraining }

  async stop (options?: StopOptions): Promise<void> {
    this.#isStopped = true
    await this.node.stop(options)
  }

  /** Repeats a call while the group has no leader, cannot be reached, or has no room. */
  async whenServed<T> (label: string, call: () => Promise<T>, onNoRoom?: () => void): Promise<T> {
    let hasWarned = false
    return await retry(call, {
      clock: systemClock,
      random: Math.random,
      backoff: { minMs: 50, maxMs: 1_000 },
      check: error => {
        if (this.isStopping || !(isTransient(error) || lacksRoom(error))) throw error
        if (!lacksRoom(error) || hasWarned) return
        logger.warn(`${label} waits until its write is accepted: ${error.message}`)
        hasWarned = true
        onNoRoom?.()
      }
    })
  }
}

function checkModuleOptions (options: RaftmeshModuleOptions): void {
  const known = ['namespace', 'node', 'spawn', 'join', 'client', 'workers', 'grace', 'leave']
  checkOptions(options ?? null, known, 'the options of RaftmeshModule')
  if (typeof options.node !== 'object' || options.node === null) {
    throw new InvalidArgumentError("RaftmeshModule needs the option node: pass the options of createNode, such as { dataDir: './data' }")
  }
  if (options.join !== undefined && options.client !== undefined) {
    throw new InvalidArgumentError('RaftmeshModule has both join and client: keep join for a member, or client for a process without data')
  }
  checkBoolean(options.workers, true, 'workers')
  checkBoolean(options.spawn, false, 'spawn')
  checkBoolean(options.leave, false, 'leave')
  checkGrace(options)
}
