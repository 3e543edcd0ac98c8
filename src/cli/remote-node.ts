import { raceSignal } from 'race-signal'
import { systemClock } from '../base/async/clock.js'
import { LinkedSignal, timeLimit } from '../base/async/signals.js'
import { shell } from '../base/shell.js'
import { InvalidArgumentError, UnavailableError, UnknownNamespaceError } from '../errors.js'
import { startNode } from '../create-node.js'
import { endsAtRelay, isCircuit, namedPeer, peerOfAddress } from '../mesh/peers/addresses.js'
import { nameResolver } from '../mesh/peers/dns-names.js'
import { HOP_PROTOCOL } from '../mesh/relay/circuit.js'
import { canAdvertise, COMMAND_PROTOCOL, namespaceProtocol, TRANSPORT_PROTOCOL } from '../wire/index.js'
import { keyRing } from './key-file.js'
import { commandLogger } from './logger.js'
import { notHosted } from './local-node.js'
import { requestConnection } from '../requests/client/request-connection.js'
import { readToken } from './token.js'
import { checkEachAddress } from '../api/address.js'
import { nodeRequest } from '../requests/protocol/requests.js'
import { keyOption } from '../api/protections.js'
import type { Client } from '../api/api.js'
import type { InProcessNode } from '../create-node.js'
import type { CommandPort } from '../requests/protocol/requests.js'
import type { Parsed } from './command.js'
import type { ClientInit, OneNode, ReachedNode } from './reached-node.js'
import type { Identify } from '@libp2p/identify'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Longest wait for the first response of a node, in ms. */
const CONNECT_MS = 10_000
/** Longest wait for the other addresses of a name after the first one has responded, in ms. */
const OTHER_ADDRESSES_MS = 500

/** Nodes that --peer names. The first one gets the requests that are for a single node. */
export class RemoteNode implements ReachedNode {
  readonly peerId: PeerId

  private constructor (
    private readonly node: InProcessNode, private readonly peers: readonly Multiaddr[], private readonly operatorToken: string | undefined,
    /** The addresses that were given without a peer id. */
    private readonly bare: readonly Multiaddr[], private readonly parsed: Parsed
  ) {
    this.peerId = peerOfAddress(peers[0] as Multiaddr)
  }

  static async connect (parsed: Parsed, { signal, timeoutMs }: Omit<ClientInit, 'encryptionKey'>): Promise<RemoteNode> {
    const addresses = checkEachAddress(parsed.list('peer'), '--peer')
    const incomplete = addresses.find(endsAtRelay)
    if (incomplete !== undefined) {
      throw new InvalidArgumentError(
        shell`--peer ${incomplete.toString()} names only a relay: add /p2p/ and the peer id of the node behind it`)
    }
    const operatorToken = await readToken(parsed)
    // Without a data directory and listening addresses, this node leaves no traces.
    const node = await startNode({ signal, logger: commandLogger() })
    try {
      const limit = timeLimit(systemClock, timeoutMs, signal)
      const bare = addresses.filter(address => namedPeer(address) === undefined)
      return new RemoteNode(node, await withPeerIds(node, addresses, limit), operatorToken, bare, parsed)
    } catch (error) {
      await node.stop()
      throw error
    }
  }

  get asOperator (): OneNode | undefined {
    const { peerId, operatorToken } = this
    if (operatorToken === undefined) return undefined
    const port: CommandPort = {
      request: async (_peer, body, options) => await this.node.raft.parts.node.port.request(peerId, { ...body, operatorToken }, options)
    }
    return { peerId, port, label: `the node ${peerId.toString()}` }
  }

  mayBeIn (): boolean { return true }

  async client (namespace: string, init: ClientInit): Promise<Client> {
    const { operatorToken } = this
    this.node.relays.addKeys(init.encryptionKey)
    await this.#checkHosted(namespace, init)
    const { encryptionKey, timeoutMs } = init
    return this.node.client(namespace, {
      peers: [...this.peers], timeouts: { request: timeoutMs }, ...keyOption(encryptionKey),
      ...(operatorToken === undefined ? {} : { operatorToken }),
      findPeers: this.bare.length === 0 ? undefined : async ({ signal }) => await this.#presentPeers(signal)
    })
  }

  /** It is connected since the first call of {@link client}. */
  async guest (): Promise<InProcessNode> { return this.node }

  readonly ask: ReachedNode['ask'] = async (body, { timeoutMs, signal }) => {
    // The request needs no key, but a relay may.
    if (isCircuit(this.peers[0] as Multiaddr)) this.node.relays.addKeys(await keyRing(this.parsed))
    const limit = timeLimit(systemClock, timeoutMs, signal)
    const stream = await this.node.libp2p.dialProtocol(this.peers[0] as Multiaddr, COMMAND_PROTOCOL, { signal: limit })
    await using connection = requestConnection(stream, this.peerId.toString(), this.node.peerId.toString())
    const { operatorToken } = this
    return await connection.request(nodeRequest(timeoutMs, { operatorToken, ...body }), { signal: limit })
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.node.stop() }

  /** Returns the nodes that respond at the bare addresses now. After a restore, a node with another peer id may be there. */
  async #presentPeers (signal: AbortSignal): Promise<Multiaddr[]> {
    const found = await Promise.allSettled(this.bare.map(async address => await withPeerIds(this.node, [address], signal)))
    // The client reports why it cannot reach the others.
    return found.flatMap(peers => peers.status === 'fulfilled' ? peers.value : [])
  }

  /** Throws if all of the named nodes respond that they do not host the namespace. A client would go on searching for others. */
  async #checkHosted (namespace: string, init: ClientInit): Promise<void> {
    const found = await Promise.all(this.peers.map(async address => {
      try {
        return await this.#hosts(address, namespace, init)
      } catch {
        return true // The client reports why it cannot reach the peer.
      }
    }))
    if (found.includes(true)) return
    const protocols = await this.#protocols(init.signal)
    const others = hostedNamespaces(protocols)
    const advice = protocols.includes(HOP_PROTOCOL)
      ? shell`. It is a relay: reach a member behind it with --peer ${String(this.peers[0])}/p2p-circuit/p2p/<peer id of the member>`
      : ''
    const node = `The node ${this.peerId.toString()}`
    const finding = protocols.includes(TRANSPORT_PROTOCOL)
      ? `${notHosted(node, namespace, others)}, and perhaps others that have an encryption key`
      : `${node} has no data directory, so it does not host ${namespace}: name a member in --peer`
    throw new UnknownNamespaceError(finding + advice)
  }

  /** Asks the named nodes which protocols they support. */
  async #protocols (signal: AbortSignal): Promise<string[]> {
    const { libp2p } = this.node
    // The peer store may not have the protocols yet, because libp2p only learns them a moment after it has connected.
    const identify = libp2p.services['identify'] as Identify
    const protocols = await Promise.all(this.peers.map(async address => {
      const connection = await libp2p.dial(address, { signal })
      return (await identify.identify(connection, { signal })).protocols
    }))
    return [...new Set(protocols.flat())]
  }

  async #hosts (address: Multiaddr, namespace: string, { encryptionKey, timeoutMs, signal }: ClientInit): Promise<boolean> {
    const limit = timeLimit(systemClock, Math.min(timeoutMs, CONNECT_MS), signal)
    const peer = peerOfAddress(address)
    const stream = await this.node.libp2p.dialProtocol(address, COMMAND_PROTOCOL, { signal: limit })
    await using connection = requestConnection(stream, peer.toString(), this.node.peerId.toString())
    const request = { namespace, forwarded: false, timeoutMs, exchangePeers: { peers: [], serving: false } }
    try {
      await connection.request(request, { signal: limit, keys: encryptionKey })
      return true
    } catch (error) {
      return !(error instanceof UnknownNamespaceError)
    }
  }
}

/** Returns the namespaces that have a protocol of their own, which are those without an encryption key. */
function hostedNamespaces (protocols: readonly string[]): string[] {
  const own = namespaceProtocol('/raft/')
  const names = protocols.filter(name => name.startsWith(own)).map(name => name.slice(own.length - '/raft/'.length))
  // The other names are those of transport protocols.
  return names.filter(canAdvertise).sort()
}

/** Adds the peer id to each address that has none, by connecting to it. A name stands for all nodes that respond at its addresses. */
async function withPeerIds (node: InProcessNode, addresses: readonly Multiaddr[], signal: AbortSignal): Promise<Multiaddr[]> {
  const found = await Promise.all(addresses.map(async address => {
    if (namedPeer(address) !== undefined) return [address]
    try {
      return (await peersAt(node, address, signal)).map(peer => address.encapsulate(`/p2p/${peer}`))
    } catch (cause) {
      throw new UnavailableError(`No node responds at ${address.toString()}: check the address, and that the node runs`, { cause })
    }
  }))
  return found.flat()
}

/** Returns the peer ids of the nodes that respond at an address, in the order of the resolver. Rejects if none does. */
async function peersAt (node: InProcessNode, address: Multiaddr, signal: AbortSignal): Promise<string[]> {
  const addresses = await raceSignal(nameResolver()(address, signal), signal)
  using ending = new LinkedSignal([signal])
  const dials = addresses.map(async each => (await node.libp2p.dial(each, { signal: ending.signal })).remotePeer.toString())
  // The AggregateError says only that all have failed.
  await Promise.any(dials).catch((error: AggregateError) => { throw error.errors.at(0) ?? error })
  ending.limit(systemClock, OTHER_ADDRESSES_MS, () => new UnavailableError('another address of the name has responded'))
  return [...new Set((await Promise.allSettled(dials)).flatMap(dial => dial.status === 'fulfilled' ? [dial.value] : []))]
}
