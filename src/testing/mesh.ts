import { setMaxListeners } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { printAs } from '../base/print-as.js'
import { checkNumber, checkOptions, describe, quote } from '../base/arguments.js'
import { useRealTimers } from '../base/async/clock.js'
import { LinkedSignal } from '../base/async/signals.js'
import { ClosedError, InvalidArgumentError, UnknownNamespaceError } from '../errors.js'
import { checkNamespace } from '../api/validate.js'
import { createNode } from '../create-node.js'
import { whyNotServing } from '../node/readiness/node-readiness.js'
import { runDueJobs } from './due-jobs.js'
import { checkTimersRun } from './fake-timers.js'
import { Member } from './member.js'
import { Network } from './network.js'
import { joinOptionsOf, resolveMeshOptions } from './options.js'
import { allFinished, waitFor } from './wait.js'
import { keyOption } from '../api/protections.js'
import type { Client, Cluster, JoinOptions, RaftNode } from '../api/api.js'
import type { ResolvedMeshOptions } from './options.js'
import type { TestClientOptions, TestJoinOptions, TestMesh, TestMeshOptions, TestNode, TestWaitOptions } from './types.js'
import type { Check, WaitLimits } from './wait.js'
import type { PeerId, PrivateKey } from '@libp2p/interface'
import type { Libp2pOptions } from 'libp2p'

const WAIT_MS = 10_000
/** Waits grow by this many times the delay of the links, because the founding of a group takes dozens of round trips. */
const DELAYS_PER_WAIT = 200
/** A member whose request for a vote is refused gets ready only after ten seconds. */
const READY_MS = 2 * WAIT_MS
/** Longest delay of a link for which the preset `local` is the default, in ms. */
const LOCAL_DELAY_MS = 25
/**
 * The mesh connects all nodes itself, so it needs no DHT, which would take a quarter of the time of a start. The DHT and the monitor also
 * repeat their work on global timers, thousands of times if a test advances fake timers by a day.
 */
const LIBP2P: Libp2pOptions = { services: { dht: () => ({}) }, connectionMonitor: { enabled: false } }

/** A namespace that all nodes have joined. */
interface Joined {
  readonly options: TestJoinOptions
  readonly founders: string[]
  readonly encryptionKey: JoinOptions['encryptionKey']
}

/**
 * Starts real nodes in this process, and resolves when they have joined a namespace, have elected a leader and are ready. Close the mesh at
 * the end of the test. If the start fails, nothing keeps running and no file is left.
 *
 * While a mesh is open, the timeouts of all raftmesh nodes in the process follow real time, also under fake timers.
 *
 * @throws InvalidArgumentError for a wrong option; the errors of `createNode` and {@link TestMesh.join}
 *
 * @example
 *
 * ```ts
 * await using mesh = await testMesh({ nodes: 3 })
 * await mesh.at(0).cluster.set('key', 'value')
 * ```
 */
export async function testMesh (options: TestMeshOptions = {}): Promise<TestMesh> {
  const resolved = resolveMeshOptions(options)
  const keys = await Promise.all(Array.from({ length: resolved.nodes }, async () => await generateKeyPair('Ed25519')))
  const mesh = new Mesh(await mkdtemp(join(tmpdir(), 'raftmesh-test-')), keys, resolved)
  try {
    options.signal?.throwIfAborted()
    await allFinished(mesh.nodes.map(async member => { await member.start() }))
    await mesh.join(mesh.namespace, options.join, options.signal)
    return mesh
  } catch (error) {
    await mesh.close()
    throw error
  }
}

class Mesh implements TestMesh {
  static { printAs(this, 'TestMesh', ['namespace', 'directory'], ['nodes']) }

  readonly namespace: string
  readonly nodes: readonly Member[]
  readonly #network: Network
  readonly #extraWaitMs: number
  readonly #preset: JoinOptions['preset']
  /** The peer ids of the nodes and clients. */
  readonly #peers = new Map<TestNode | Client, PeerId>()
  readonly #joined = new Map<string, Joined>()
  readonly #clientNodes: Array<Promise<RaftNode>> = []
  readonly #closing = new AbortController()
  readonly #realTimers = useRealTimers()
  #closed: Promise<void> | undefined

  constructor (readonly directory: string, keys: readonly PrivateKey[], { namespace, node, delayMs }: ResolvedMeshOptions) {
    const { signal } = this.#closing
    const network = this.#network = new Network(delayMs)
    this.#extraWaitMs = DELAYS_PER_WAIT * delayMs
    this.#preset = delayMs > LOCAL_DELAY_MS ? 'regional' : 'local'
    setMaxListeners(0, signal)
    this.namespace = namespace
    this.nodes = keys.map((privateKey, index) => {
      const peerId = peerIdFromPrivateKey(privateKey)
      const options = {
        ...node,
        balanceLeaders: node.balanceLeaders ?? false,
        dataDir: join(directory, String(index)),
        privateKey,
        libp2p: { ...LIBP2P, connectionGater: network.gaterOf(peerId) }
      }
      const joins = (): Array<[string, JoinOptions]> => [...this.#joined].map(([name, { options, founders }]) => {
        return [name, withDefaults(joinOptionsOf(options, index), founders, this.#preset)]
      })
      return new Member({ index, peerId, namespace, options, network, joins, namespaces: () => [...this.#joined.keys()], signal })
    })
    for (const member of this.nodes) this.#peers.set(member, member.peerId)
  }

  at (index: number): TestNode {
    const member = Number.isInteger(index) ? this.nodes[index] : undefined
    if (member !== undefined) return member
    throw new InvalidArgumentError(`The test mesh has no node ${describe(index)}: use an index from 0 to ${this.nodes.length - 1}`)
  }

  async join (namespace: string, options: TestJoinOptions = {}, signal?: AbortSignal): Promise<Cluster[]> {
    checkNamespace(namespace)
    const nodes = this.nodes.map(({ node }) => node)
    const own = nodes.map((_, index) => joinOptionsOf(options, index))
    const founders = nodes.filter((_, index) => own[index].role !== 'learner').map(({ peerId }) => peerId.toString())
    if (founders.length === 0) throw new InvalidArgumentError(`All nodes would be learners of ${namespace}: make at least one a voter`)
    using linked = new LinkedSignal([signal, this.#closing.signal, ...own.map(each => each.signal)])
    setMaxListeners(0, linked.signal)
    const clusters: Cluster[] = []
    try {
      await allFinished(nodes.map(async (node, index) => {
        clusters[index] = await node.join(namespace, { ...withDefaults(own[index], founders, this.#preset), signal: linked.signal })
      }))
      this.#joined.set(namespace, { options, founders, encryptionKey: own[0].encryptionKey })
      await this.leader({ namespace, signal: linked.signal })
      const limits = { timeoutMs: READY_MS + this.#extraWaitMs, signal: linked.signal }
      await waitFor(`${namespace} is not ready`, limits, () => checkReady(clusters))
      return clusters
    } catch (error) {
      if (clusters.length > 0) this.#joined.delete(namespace)
      await allFinished(clusters.map(async cluster => { await cluster.close() }))
      throw error
    }
  }

  async client (options: TestClientOptions = {}): Promise<Client> {
    if (typeof options !== 'object' || options === null) {
      throw new InvalidArgumentError(`The options of client must be an object such as { namespace }, got ${describe(options)}`)
    }
    const { namespace = this.namespace, beside, ...own } = options
    if (beside !== undefined && !this.nodes.includes(beside as Member)) {
      throw new InvalidArgumentError(`beside must be a node of this mesh, such as mesh.at(0), got ${describe(beside)}`)
    }
    await checkTimersRun()
    const privateKey = await generateKeyPair('Ed25519')
    const self = peerIdFromPrivateKey(privateKey)
    if (beside !== undefined) this.#network.placeBeside(self, this.nodes[beside.index].peerId)
    const { encryptionKey } = this.#find(namespace)
    const starting = createNode({ privateKey, libp2p: { ...LIBP2P, connectionGater: this.#network.gaterOf(self) } })
    this.#clientNodes.push(starting)
    const node = await starting
    await this.#network.add(node)
    this.#closing.signal.throwIfAborted()
    const client = node.client(namespace, { ...keyOption(encryptionKey), peers: this.nodes.map(({ peerId }) => peerId), ...own })
    this.#peers.set(client, self)
    return client
  }

  async leader (options?: TestWaitOptions): Promise<TestNode> {
    return await this.#waiting(options, 'leader', async (namespace, limits) => await this.#leader(namespace, limits))
  }

  async runDueJobs (options?: TestWaitOptions): Promise<void> {
    await this.#waiting(options, 'runDueJobs', async (namespace, limits) => {
      await runDueJobs((await this.#leader(namespace, limits)).joined(namespace), limits)
    })
  }

  async partition (...sides: ReadonlyArray<ReadonlyArray<TestNode | Client>>): Promise<void> {
    this.#closing.signal.throwIfAborted()
    if (sides.length === 0 || !sides.every(side => Array.isArray(side) && side.every((peer: TestNode | Client) => this.#peers.has(peer)))) {
      throw new InvalidArgumentError('Each side of a partition must be an array of nodes and clients of this mesh, ' +
        'as in partition([mesh.at(0)])')
    }
    const named = sides.flat()
    const twice = named.find((node, i) => named.indexOf(node) !== i)
    if (twice !== undefined) {
      const name = twice instanceof Member ? `node ${twice.index}` : 'a client'
      throw new InvalidArgumentError(`The partition names ${name} twice: put it on one side`)
    }
    const rest = this.nodes.filter(node => !named.includes(node))
    await this.#network.partition([...sides, rest].map(side => side.flatMap(peer => this.#peers.get(peer) ?? [])))
  }

  async heal (): Promise<void> {
    this.#closing.signal.throwIfAborted()
    await this.#network.partition([])
  }

  async close (): Promise<void> {
    this.#closed ??= this.#closeOnce()
    await this.#closed
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  async #closeOnce (): Promise<void> {
    this.#closing.abort(new ClosedError('The test mesh is closed: start a new one with testMesh()'))
    try {
      await allFinished([
        ...this.#clientNodes.map(async starting => {
          const node = await starting
          this.#network.remove(node)
          await node.stop()
        }),
        ...this.nodes.map(async member => { await member.stop() })
      ])
    } finally {
      this.#realTimers[Symbol.dispose]()
      await rm(this.directory, { recursive: true, force: true })
    }
  }

  #find (namespace: string): Joined {
    this.#closing.signal.throwIfAborted()
    const joined = this.#joined.get(namespace)
    if (joined !== undefined) return joined
    throw new UnknownNamespaceError(`The test mesh has not joined ${quote(namespace)}: call mesh.join() first`)
  }

  /** Checks the options of a method that waits, and runs it with a signal that also aborts when the mesh closes. */
  async #waiting<T> (
    options: TestWaitOptions | undefined, method: string, task: (namespace: string, limits: WaitLimits) => Promise<T>
  ): Promise<T> {
    checkOptions(options, ['namespace', 'timeout', 'signal'], `the options of ${method}`)
    const { namespace = this.namespace, timeout, signal } = options ?? {}
    this.#find(namespace)
    const timeoutMs = checkNumber(timeout, WAIT_MS + this.#extraWaitMs, 'timeout', { min: 0, max: Number.MAX_SAFE_INTEGER })
    await checkTimersRun()
    using linked = new LinkedSignal([signal, this.#closing.signal])
    return await task(namespace, { timeoutMs, signal: linked.signal })
  }

  async #leader (namespace: string, limits: WaitLimits): Promise<Member> {
    return await waitFor(`${namespace} has no leader with a majority`, limits, () => this.#findLeader(namespace))
  }

  #findLeader (namespace: string): Check<Member> {
    const handles = this.nodes.map(member => member.isRunning ? member.node.raft.joined(namespace) : undefined)
    const leader = this.nodes.find(({ index, peerId }) => {
      if (handles[index]?.isLeader() !== true) return false
      const members = handles[index].members()
      const reached = this.nodes.filter(other => {
        const state = handles[other.index]?.state() ?? 'closed'
        return !['closed', 'failed', 'removed'].includes(state) && this.#network.reaches(peerId, other.peerId)
      })
      const voters = members.filter(({ voter }) => voter)
      return voters.filter(({ peer }) => reached.some(other => other.peerId.equals(peer))).length > voters.length / 2 &&
        reached.every(other => handles[other.index]?.leader()?.equals(peerId) === true)
    })
    if (leader !== undefined) return { value: leader }
    const states = this.nodes.map(({ index }) => `node ${index}: ${handles[index]?.state() ?? 'stopped'}`)
    return { missing: `${states.join(', ')}. Start more nodes, or heal the partition` }
  }
}

/** Checks that all members have caught up. A node without a leader does not count, because a partition may keep it from ever having one. */
function checkReady (clusters: readonly Cluster[]): Check<void> {
  const reasons = clusters.flatMap((cluster, index) => {
    const why = cluster.leader() === undefined ? undefined : whyNotServing(cluster)
    return why === undefined ? [] : [`node ${index}: ${why}`]
  })
  return reasons.length === 0 ? { value: undefined } : { missing: reasons.join(', ') }
}

function withDefaults (own: JoinOptions, founders: string[], meshPreset: JoinOptions['preset']): JoinOptions {
  const { preset = meshPreset, useDht = false, bootstrap = {} } = own
  return { ...own, preset, useDht, bootstrap: bootstrap.mode === undefined ? { ...bootstrap, mode: 'founders', founders } : bootstrap }
}
