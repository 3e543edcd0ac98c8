import { Child } from './child.js'
import { programPath } from './program.js'
import type { NodeConfig, NodeEvents, NodeInfo, NodeMethods } from './node-api.js'
import type { ChildOptions, UntilOptions } from './child.js'
import type { RpcEvent } from './rpc.js'

/** A raftmesh node in a process of its own. */
export class NodeProcess extends Child<NodeMethods> {
  info: NodeInfo = { peer: '', addresses: [] }

  private constructor (name: string, readonly config: NodeConfig, program: string, env: ChildOptions['env']) {
    super({ name, script: programPath(program), env })
  }

  /** Starts a node. Resolves when it listens. `program` must offer at least the methods of node-process.ts. */
  static async start (
    name: string, config: NodeConfig, program = 'test/support/node-process.js', env?: ChildOptions['env']
  ): Promise<NodeProcess> {
    const started = new NodeProcess(name, config, program, env)
    try {
      started.info = await started.call('start', config)
      return started
    } catch (error) {
      await started.kill()
      throw error
    }
  }

  get peer (): string { return this.info.peer }
  /** Address with the peer id. */
  get address (): string { return this.info.addresses[0] ?? '' }

  on<K extends keyof NodeEvents> (event: K, listener: (detail: NodeEvents[K], at: number) => void): void {
    this.onEvent(told => { if (told.event === event) listener(told.detail as NodeEvents[K], told.at) })
  }

  async untilEvent<K extends keyof NodeEvents> (
    event: K, test: (detail: NodeEvents[K]) => boolean, options: UntilOptions = {}
  ): Promise<RpcEvent> {
    return await this.until(event, told => told.event === event && test(told.detail as NodeEvents[K]), options)
  }

  /** Closes the node. Rejects if something of it would keep the process alive. */
  async stop (): Promise<void> {
    if (!this.running) return
    await this.call('close', null)
    this.handOver()
  }
}
