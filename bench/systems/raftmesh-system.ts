import { Mesh } from '../../test/support/mesh.js'
import { programPath } from '../../test/support/program.js'
import { now } from '../../test/support/rpc.js'
import { REQUEST_TIMEOUT_MS } from '../support/measure.js'
import { programOf } from '../support/program-of.js'
import { keyOption } from '../support/key-option.js'
import type { Child } from '../../test/support/child.js'
import type { NodeProcess } from '../../test/support/node.js'
import type { NodeMethods, RemoteJoinOptions } from '../../test/support/node-api.js'
import type { RaftmeshTarget } from './driver.js'
import type { LoadOptions, MemberMethods } from '../support/load-api.js'
import type { HttpApi } from '../support/http-load.js'
import type { LoopDelay } from '../support/loop-delay.js'
import type { Measurement } from '../support/measure.js'
import type { Secrets, Variant } from '../support/secrets.js'
import type { Timeouts, System } from './system.js'

const NAMESPACE = '/raft/bench'

export const RAFTMESH_HTTP: HttpApi = {
  write: { method: 'PUT', value: 'bytes', request: key => [`/v1/kv/${key}`] },
  read: { method: 'GET', request: key => [`/v1/kv/${key}`] }
}

/** Raftmesh nodes. They run the same program as the nodes of the demo and the integration tests. */
export class RaftmeshSystem implements System {
  readonly name = 'raftmesh'
  readonly version = 'this tree'
  readonly sync = 'one synced write to a log file for each batch of entries'

  private constructor (readonly mesh: Mesh, readonly names: readonly string[], readonly options: RemoteJoinOptions, readonly secrets?: Secrets) {}

  static async start (
    timeouts: Timeouts, { members = 3, root = programPath(''), secrets, env }: Variant & { members?: number } = {}
  ): Promise<RaftmeshSystem> {
    const names = Array.from({ length: members }, (_, i) => `raftmesh-${i + 1}`)
    const mesh = await Mesh.create({ prefix: 'raftmesh-bench-', program: programOf(root, 'systems/member-process.js'), env })
    const system = new RaftmeshSystem(mesh, names, {
      timeouts: { ...timeouts, request: REQUEST_TIMEOUT_MS }, bootstrap: { mode: 'expect', expect: members }, ...keyOption(secrets?.encryptionKey)
    }, secrets)
    try {
      await mesh.startAll(names)
      await mesh.joinAll(NAMESPACE, system.options)
      await mesh.leader(NAMESPACE)
      return system
    } catch (error) {
      await mesh[Symbol.asyncDispose]()
      throw error
    }
  }

  processes (): Array<{ name: string, pid: number }> { return this.mesh.nodes.map(({ name, pid }) => ({ name, pid })) }

  async target (): Promise<RaftmeshTarget> {
    return { system: 'raftmesh', addresses: this.mesh.nodes.map(node => node.address), namespace: NAMESPACE, encryptionKey: this.secrets?.encryptionKey }
  }

  async leader (): Promise<NodeProcess> { return await this.mesh.leader(NAMESPACE) }
  async leaderName (): Promise<string> { return (await this.leader()).name }

  /** Measures requests of the leader's own handle. */
  async measureMember (options: LoadOptions): Promise<Measurement> {
    return await (await this.#leadingMember()).call('measureMember', { namespace: NAMESPACE, ...options })
  }

  /** Returns the URL of the leader's HTTP gateway. Its node can then only be killed, not stopped. */
  async httpUrl (): Promise<string> {
    const tls = this.secrets && { cert: this.secrets.tls.cert, key: this.secrets.tls.key }
    return await (await this.#leadingMember()).call('serveHttp', { namespaces: [NAMESPACE], tls })
  }

  /** Starts to sample the delay of the leader's event loop. Call the returned function to end it and get the result. */
  async watchLoopDelay (): Promise<() => Promise<LoopDelay>> {
    const leader = await this.#leadingMember()
    await leader.call('startLoopDelay', null)
    return async () => await leader.call('endLoopDelay', null)
  }

  async #leadingMember (): Promise<Child<NodeMethods & MemberMethods>> { return await this.leader() as Child<NodeMethods & MemberMethods> }

  async killLeader (): Promise<number> {
    const leader = await this.leader()
    const at = now()
    await leader.kill('SIGKILL')
    return at
  }

  async heal (): Promise<void> {
    for (const name of this.names) {
      const killed = this.mesh.node(name)
      if (killed.running) continue
      const back = await this.mesh.start(name)
      await back.call('join', { namespace: NAMESPACE, options: this.options })
    }
    for (const node of this.mesh.nodes) await node.call('barrier', { namespace: NAMESPACE, timeoutMs: 30_000 })
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.mesh[Symbol.asyncDispose]() }
}
