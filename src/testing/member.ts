import { printAs } from '../base/print-as.js'
import { ClosedError, UnknownNamespaceError } from '../errors.js'
import { TaskLimit } from '../scheduling/task-limit.js'
import { createNode } from '../create-node.js'
import { checkTimersRun } from './fake-timers.js'
import { allFinished } from './wait.js'
import type { Cluster, CreateNodeOptions, JoinOptions, RaftNode } from '../api/api.js'
import type { Network } from './network.js'
import type { TestNode } from './types.js'
import type { PeerId } from '@libp2p/interface'

export interface MemberInit {
  readonly index: number
  readonly peerId: PeerId
  readonly namespace: string
  readonly options: CreateNodeOptions
  readonly network: Network
  /** Returns the namespaces to join at a start, with their options. */
  readonly joins: () => ReadonlyArray<readonly [string, JoinOptions]>
  /** Returns only the names of those namespaces. */
  readonly namespaces: () => readonly string[]
  /** Aborts when the mesh closes. */
  readonly signal: AbortSignal
}

/** A node of a test mesh, across its restarts. */
export class Member implements TestNode {
  static { printAs(this, 'TestNode', ['index', 'isRunning']) }

  readonly index: number
  readonly peerId: PeerId
  readonly #init: MemberInit
  /** Starts and stops take turns, so that closing the mesh also stops a node that is just starting. */
  readonly #turns = new TaskLimit(1)
  #node: RaftNode | undefined

  constructor (init: MemberInit) {
    this.#init = init
    this.index = init.index
    this.peerId = init.peerId
  }

  get isRunning (): boolean { return this.#node !== undefined }
  get cluster (): Cluster { return this.joined(this.#init.namespace) }

  get node (): RaftNode {
    this.#init.signal.throwIfAborted()
    if (this.#node === undefined) throw new ClosedError(`Node ${this.index} of the test mesh is stopped: call its start() first`)
    return this.#node
  }

  joined (namespace: string): Cluster {
    const cluster = this.node.raft.joined(namespace)
    if (cluster !== undefined) return cluster
    throw new UnknownNamespaceError(`Node ${this.index} of the test mesh has no open handle of ${namespace}: ` +
      'call mesh.join() for a new namespace, or restart the node if its handle was closed')
  }

  async start (): Promise<void> { await this.#turns.run(async () => { await this.#start() }) }
  async stop (): Promise<void> { await this.#turns.run(async () => { await this.#stop() }) }

  async restart (): Promise<void> {
    await this.#turns.run(async () => {
      await this.#stop()
      await this.#start()
    })
  }

  async #start (): Promise<void> {
    const { options, network, joins, signal } = this.#init
    signal.throwIfAborted()
    if (this.#node !== undefined) return
    await checkTimersRun()
    const node = await createNode({ ...options, signal })
    try {
      await network.add(node)
      await allFinished(joins().map(async ([namespace, own]) => await node.join(namespace, { ...own, signal })))
    } catch (error) {
      network.remove(node)
      await node.stop()
      throw error
    }
    this.#node = node
  }

  async #stop (): Promise<void> {
    const node = this.#node
    if (node === undefined) return
    this.#node = undefined
    const { network, namespaces, signal } = this.#init
    network.remove(node)
    try {
      // When the mesh closes, no group needs its votes moved. An orderly stop of all nodes could wait for that for 20 s.
      if (signal.aborted) await allFinished(namespaces().map(async namespace => await node.raft.joined(namespace)?.close()))
    } finally {
      await node.stop()
    }
  }
}
