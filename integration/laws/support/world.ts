import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { MINUTE } from '../../support/mesh/clock.js'
import { listenOn } from '../../support/mesh/mesh-node.js'
import { memoryTransport } from '../../support/mesh/memory-transport.js'
import { MemoryNetwork } from '../../support/mesh/network.js'
import { spawnInside } from './inner-child.js'
import { Violation } from './laws.js'
import type { Client, Cluster, CreateNodeOptions, RaftNode, RestoreOptions } from '../../../src/index.js'
import type { SpawnedJoinOptions, SpawnedNode } from '../../../src/spawn/index.js'
import type { Raftmesh } from '../../support/mesh/checkout.js'
import type { TestClock } from '../../support/mesh/clock.js'
import type { Host } from '../../support/mesh/network.js'
import type { Law } from './laws.js'

/** How the programs reach the group. */
export const WAYS = ['member', 'client', 'spawnNode'] as const
export type Way = typeof WAYS[number]
export type Handle = Cluster | Client

export interface Layout {
  /** Number of members. Default 1, which costs a fifth of 3, and has no other leader to change to. */
  readonly members?: number
  /** Number of programs. Program `i` runs in member `i % members`, or in a client of its own. Default 1. */
  readonly programs?: number
  /** Further options of `join`. */
  readonly join?: SpawnedJoinOptions
}

export interface WorldInit extends Layout {
  readonly raftmesh: Raftmesh
  readonly clock: TestClock
  readonly directory: string
  readonly way: Way
}

/** A machine with a node, and the node's handle of the namespace. */
interface Machine<H extends Handle = Handle> {
  readonly name: string
  readonly host: Host
  readonly node: RaftNode | SpawnedNode
  readonly handle: H
}

const READY = { timeout: 3 * MINUTE }

/** One group and its programs, for one run of the laws. The nodes are real, the network is in memory, and the clock skips idle time. */
export class World {
  readonly namespace = '/raft/laws'
  readonly encryptionKey: string
  /** The tested package. Take error classes from here, because it may be another checkout. */
  readonly raftmesh: Raftmesh
  readonly clock: TestClock
  readonly way: Way
  readonly programs: number
  /** The laws that the run has broken so far. */
  readonly violations: Violation[] = []
  /** The warnings and errors that the nodes have logged. */
  readonly warnings: string[] = []
  readonly #init: WorldInit
  /** Lets a client make every call that a member can make. */
  readonly #operatorToken = crypto.randomUUID()
  readonly #network = new MemoryNetwork()
  readonly #hosts = new Map<string, Host>()
  readonly #nodes = new Set<RaftNode | SpawnedNode>()
  #members: Array<Machine<Cluster>> = []
  #clients: Machine[] = []
  /** Counts the groups. Each has machines of its own. */
  #group = 0

  constructor (init: WorldInit) {
    this.#init = init
    this.raftmesh = init.raftmesh
    this.clock = init.clock
    this.way = init.way
    this.programs = init.programs ?? 1
    this.encryptionKey = init.raftmesh.generateEncryptionKey()
  }

  get members (): Cluster[] { return this.#members.map(({ handle }) => handle) }

  /** Returns the handle of a program. It is a new one after `restart`, `restore` and `foundAnew`. */
  handle (program = 0): Handle { return this.#machineOf(program).handle }

  /** Records a violation unless `holds`. It does not throw, so handlers may call it. The run ends after the present step. */
  check (law: Law, holds: boolean, what: string | (() => string)): void {
    if (!holds) this.violations.push(new Violation(law, typeof what === 'string' ? what : what()))
  }

  /** Lets time pass. Every timer fires on time. A minute costs about 0.1 s of CPU time for each running member. */
  async sleep (ms: number): Promise<void> { await this.clock.sleep(ms) }

  /** Lets a long time pass cheaply. To all processes, each step is a pause: timers fire late by up to `stepMs`, and shorter leases end. */
  async skip (ms: number, stepMs: number): Promise<void> { await this.clock.skip(ms, stepMs) }

  /** Hands the leadership to another member, if there is one. The programs keep their handles. */
  async changeLeader (): Promise<void> {
    if (this.#members.length === 1) return
    await this.clock.until(() => this.members.some(member => member.isLeader()), READY.timeout)
    const leader = this.members.findIndex(member => member.isLeader())
    await this.members[leader].transferLeadership(this.#members[(leader + 1) % this.#members.length].node.peerId)
  }

  /** Drops all packets of a program's machine, until the result is disposed. */
  cutOff (program: number): Disposable {
    const { host } = this.#machineOf(program)
    host.goOffline()
    return { [Symbol.dispose]: () => { host.goOnline() } }
  }

  /** Stops all programs and members, waits for `downMs`, and starts them with their data. */
  async restart (downMs = 0): Promise<void> {
    await this.stop()
    await this.sleep(downMs)
    await this.start()
  }

  async backup (): Promise<Uint8Array[]> { return await Array.fromAsync(this.handle().backup()) }

  /** Stops everything, waits for `downMs`, and makes a new group from the backup, on new machines. */
  async restore (backup: readonly Uint8Array[], downMs = 0, options: Partial<RestoreOptions> = {}): Promise<void> {
    await this.#loseMachines(downMs)
    const { namespace, encryptionKey } = this
    await this.raftmesh.restoreGroup(Readable.from(backup), { dataDir: this.#dataDirOf('member-0'), namespace, encryptionKey, ...options })
    await this.start({ mode: 'join' })
  }

  /** Stops everything, waits for `downMs`, and founds an empty group of the same name, on new machines. */
  async foundAnew (downMs = 0): Promise<void> {
    await this.#loseMachines(downMs)
    await this.start()
  }

  /** Starts the members and the programs, and resolves when all are ready. */
  async start (bootstrap?: SpawnedJoinOptions['bootstrap']): Promise<void> {
    const { namespace, encryptionKey } = this
    const nodes: Array<Omit<Machine, 'handle'>> = []
    for (let i = 0; i < (this.#init.members ?? 1); i++) nodes.push(await this.startNode(`member-${i}`, nodes.map(({ node }) => node)))
    const founders = nodes.map(({ node }) => node.peerId.toString())
    const options = { encryptionKey, useDht: false, bootstrap: bootstrap ?? { mode: 'founders' as const, founders }, ...this.#init.join }
    this.#members = await Promise.all(nodes.map(async each => ({ ...each, handle: await each.node.join(namespace, options) })))
    await Promise.all(this.members.map(async member => { await member.ready(READY) }))
    const peers = nodes.flatMap(({ node }) => node.addresses())
    for (let i = 0; this.way === 'client' && i < this.programs; i++) {
      const each = await this.startNode(`client-${i}`, [], false)
      this.#clients.push({ ...each, handle: each.node.client(namespace, { encryptionKey, peers, operatorToken: this.#operatorToken }) })
    }
  }

  /** Starts a node that joins nothing yet. Its name decides its address and its disk. It ends with {@link stop}. */
  async startNode (name: string, peers: ReadonlyArray<RaftNode | SpawnedNode> = [], hasDisk = true): Promise<Omit<Machine, 'handle'>> {
    const path = this.#dataDirOf(name)
    const host = this.#hosts.getOrInsertComputed(path, () => this.#network.addHost())
    const warn = (line: string): void => { this.warnings.push(line) }
    const options: CreateNodeOptions = {
      ...hasDisk ? { dataDir: path, listen: listenOn(host), operatorToken: this.#operatorToken } : {},
      bootstrap: peers.flatMap(peer => peer.addresses()),
      balanceLeaders: false,
      logger: { debug: () => {}, info: () => {}, warn, error: warn },
      libp2p: { transports: [memoryTransport(host)], services: { dht: () => ({}) }, connectionMonitor: { enabled: false } }
    }
    const node = this.way === 'spawnNode' ? await spawnInside(options) : await this.raftmesh.createNode(options)
    this.#nodes.add(node)
    return { name, host, node }
  }

  /** Stops all programs, and then all other nodes. */
  async stop (): Promise<void> {
    for (const host of this.#hosts.values()) host.goOnline()
    await Promise.all(this.#clients.splice(0).map(async ({ node }) => { await node.stop() }))
    await Promise.all([...this.#nodes].map(async node => { await node.stop() }))
    this.#nodes.clear()
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    await this.stop()
    await rm(this.#init.directory, { recursive: true, force: true })
  }

  async #loseMachines (downMs: number): Promise<void> {
    await this.stop()
    await this.sleep(downMs)
    this.#group++
  }

  #machineOf (program: number): Machine {
    const machines = this.way === 'client' ? this.#clients : this.#members
    return machines[program % machines.length]
  }

  #dataDirOf (name: string): string { return join(this.#init.directory, `group-${this.#group}`, name) }
}
