import { hasFields } from './known-object.js'
import type { PeerId, PeerInfo, TypedEventTarget } from '@libp2p/interface'

/** The parts of kad-dht's class that raftmesh uses. Its interface leaves most of them out. */
export interface Kad extends TypedEventTarget<{ peer: CustomEvent<PeerInfo> }> {
  readonly protocol: string
  readonly getMode: () => 'client' | 'server'
  readonly peerInfoMapper?: (peer: PeerInfo) => PeerInfo
  readonly routingTable: TypedEventTarget<Record<'peer:add' | 'peer:remove', CustomEvent<PeerId>>> & {
    readonly size: number
    readonly kb: { readonly toIterable: () => Iterable<{ readonly peerId: PeerId }> }
    readonly add: (peer: PeerId) => Promise<void>
    readonly remove: (peer: PeerId) => Promise<void>
  }
}

/** Returns the kad-dhts among the services of a node. */
export function findKads (components: object): Kad[] {
  return Object.values((components as { components?: object }).components ?? {}).filter(isKad)
}

/** Returns whether the routing table of a kad-dht has a peer. */
export function hasInTable (kad: Kad, peer: PeerId): boolean {
  return [...kad.routingTable.kb.toIterable()].some(({ peerId }) => peerId.equals(peer))
}

function isKad (service: unknown): service is Kad {
  return hasFields(service, { protocol: 'string', getMode: 'function', addEventListener: 'function', routingTable: 'object' }) &&
    hasFields(service['routingTable'], { size: 'number', add: 'function', remove: 'function', kb: 'object' }) &&
    hasFields(service['routingTable']['kb'], { toIterable: 'function' })
}

/** Sets the time between kad-dht's queries for random keys, for which it has no option. A version without that field is left as it is. */
export function setRefreshInterval (kad: object, ms: number): void {
  const { routingTableRefresh: refresh } = kad as { routingTableRefresh?: unknown }
  if (hasFields(refresh, { refreshInterval: 'number' })) refresh['refreshInterval'] = ms
}

/**
 * Has kad-dht ignore the peers that its table does not lack. It queues a job for each peer in each response, which costs a tenth of a
 * query's CPU time. A version without that method is left as it is.
 */
export function filterNewPeers (kad: object, lacks: (peer: PeerId) => boolean): void {
  if (!hasFields(kad, { onPeerConnect: 'function' })) return
  const stock = kad['onPeerConnect'] as (peer: PeerInfo) => Promise<void>
  kad['onPeerConnect'] = async (peer: PeerInfo): Promise<void> => { if (lacks(peer.id)) await stock.call(kad, peer) }
}

/** Lets `choose` decide which providers of a key kad-dht names. Returns a function that undoes this. */
export function chooseProviders (kad: object, choose: (providers: PeerId[]) => Promise<PeerId[]>): () => void {
  const { providers } = kad as { providers?: unknown }
  if (!hasFields(providers, { getProviders: 'function' })) return () => {}
  const stock = providers['getProviders'] as (...args: unknown[]) => Promise<PeerId[]>
  providers['getProviders'] = async (...args: unknown[]): Promise<PeerId[]> => await choose(await stock.apply(providers, args))
  return () => { providers['getProviders'] = stock }
}
