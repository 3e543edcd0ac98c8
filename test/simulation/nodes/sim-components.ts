import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import { NotFoundError } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { TypedEventEmitter } from 'main-event'
import { signRecord } from '../../../src/mesh/peers/peer-record.js'
import { COMMAND_PROTOCOL, namespaceProtocol } from '../../../src/wire/index.js'
import type { Failure } from '../../../src/base/log.js'
import type { SimNode } from './sim-node.js'
import type { World } from './world.js'
import type { RaftComponents } from '../../../src/mesh/peers/raft-components.js'
import type { ComponentLogger, Libp2pEvents, Logger, PeerId, PrivateKey, Topology } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { CID } from 'multiformats/cid'

export interface Identity { readonly privateKey: PrivateKey, readonly peerId: PeerId }

const MAX_NODES = 40

/** Created once, because key generation is slow, and the peer ids must not depend on the seed. */
export const identities: readonly Identity[] = await Promise.all(Array.from({ length: MAX_NODES }, async (_, i) => {
  const privateKey = await generateKeyPairFromSeed('Ed25519', new Uint8Array(32).fill(i + 1))
  return { privateKey, peerId: peerIdFromPrivateKey(privateKey) }
}))

/** The components of libp2p that the service uses, with a simulated mesh. All nodes are identified, and the DHT finds all providers. */
export class SimComponents {
  readonly logger: ComponentLogger
  readonly events = new TypedEventEmitter<Libp2pEvents>()
  private readonly topologies = new Map<string, { protocol: string, topology: Topology }>()
  private lastId = 0

  constructor (private readonly world: World, private readonly node: SimNode, private readonly identity: Identity) {
    this.logger = { forComponent: name => this.log(name) }
  }

  /** Returns the components as a plain object, like libp2p does. */
  get forService (): RaftComponents {
    const { node, world, identity } = this
    return {
      peerId: identity.peerId,
      privateKey: identity.privateKey,
      logger: this.logger,
      events: this.events,
      upgrader: { getStreamMuxers: () => new Map() },
      addressManager: { getAddresses: () => [addressOf(node)] },
      registrar: {
        register: async (protocol: string, topology: Topology) => {
          const id = `t${++this.lastId}`
          this.topologies.set(id, { protocol, topology })
          for (const other of world.nodes) if (other !== node) world.mesh.refresh(node, other)
          return id
        },
        unregister: (id: string) => { this.topologies.delete(id) }
      },
      connectionManager: {
        getConnections: (peer?: PeerId) => world.nodes
          .filter(other => other !== node && world.mesh.reachable(node, other) && (peer === undefined || peer.equals(other.identity.peerId)))
          .map(other => ({ remotePeer: other.identity.peerId })),
        openConnection: async (peer: PeerId) => {
          const other = world.nodeOf(peer.toString())
          await node.alive.sleep(1)
          if (other === undefined || !world.mesh.reachable(node, other)) throw new Error(`no way to ${peer.toString()}`)
          return { remotePeer: peer }
        }
      },
      peerStore: {
        save: async (peer: PeerId) => { world.learn(node, peer.toString()) },
        get: async (peer: PeerId) => {
          const other = world.nodeOf(peer.toString())
          if (other === undefined || !world.knows(node, other)) throw new NotFoundError('never met')
          return { id: peer, addresses: [{ multiaddr: addressOf(other) }], protocols: other.protocols(), peerRecordEnvelope: recordOf(other) }
        }
      },
      contentRouting: {
        provide: async (cid: CID, { signal }: { signal?: AbortSignal }) => {
          await this.reachSomebody(signal)
          world.provide(cid.toString(), node)
        },
        cancelReprovide: async () => {},
        findProviders: (cid: CID, { signal }: { signal?: AbortSignal }) => this.findProviders(cid, signal)
      },
      peerRouting: {}
    } as unknown as RaftComponents
  }

  /** Notifies the topologies that a peer was identified. */
  met (other: SimNode): void {
    const protocols = other.protocols()
    for (const { protocol, topology } of [...this.topologies.values()]) {
      if (protocols.includes(protocol)) void topology.onConnect?.(other.identity.peerId, { remotePeer: other.identity.peerId } as never)
    }
  }

  private async * findProviders (cid: CID, signal: AbortSignal | undefined): AsyncGenerator<{ id: PeerId, multiaddrs: [] }> {
    await this.reachSomebody(signal)
    for (const provider of this.world.providers(cid.toString(), this.node)) if (provider !== this.node) yield { id: provider.identity.peerId, multiaddrs: [] }
  }

  /** Without a reachable peer, waits until the signal aborts, like the real DHT. */
  private async reachSomebody (signal: AbortSignal | undefined): Promise<void> {
    const { node, world } = this
    await node.alive.sleep(5 + world.random.int(0, 40))
    if (world.nodes.some(other => other !== node && world.mesh.reachable(node, other))) return
    await new Promise<never>((_resolve, reject) => {
      if (signal?.aborted === true) reject(signal.reason as Error)
      signal?.addEventListener('abort', () => { reject(signal.reason as Error) })
    })
  }

  private log (component: string): Logger {
    const { node, world } = this
    // Log only the first line. The stack trace depends on which code V8 has compiled, so it differs between runs.
    const tell = (...args: unknown[]): void => { if (world.tracing) world.trace(`${node.name} ${component}: ${args.map(arg => String(arg).split('\n', 1)[0]).join(' ')}`) }
    const error = (...args: unknown[]): void => {
      tell(...args)
      if (!String(args[0]).startsWith('the fingerprint of') || world.nodes.some(({ damaged }) => damaged)) return
      world.fail('healthy members have equal fingerprints', `${node.name} ${component}: ${args.join(' ')}`)
    }
    return Object.assign((..._args: unknown[]) => {}, {
      error, failure: ({ message, error }: Failure) => { tell(message, error) }, trace: () => {}, enabled: false,
      newScope: (name: string) => this.log(name)
    }) as unknown as Logger
  }
}

const addressOf = (node: SimNode): Multiaddr => addresses[node.machine]
/** The address of each machine. */
export const addresses: readonly Multiaddr[] = Array.from({ length: MAX_NODES }, (_, i) => multiaddr(`/ip4/127.0.0.1/tcp/${4_001 + i}`))

/** The signed address records, by identity and machine. Created once, like the keys. */
const records: ReadonlyArray<readonly Uint8Array[]> = await Promise.all(
  identities.map(async ({ privateKey }) => await Promise.all(addresses.map(async address => await signRecord(privateKey, [address], 1n))))
)

/** Returns the signed address record of a node. */
export function recordOf (node: SimNode): Uint8Array { return records[identities.indexOf(node.identity)][node.machine] }

export function protocolsOf (namespaces: Iterable<string>): string[] {
  return [COMMAND_PROTOCOL, ...[...namespaces].map(namespaceProtocol)]
}
