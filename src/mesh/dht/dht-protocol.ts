/** Protocol of raftmesh's own DHT. It keeps the nodes out of public DHTs, which also drop private addresses. */
export const DHT_PROTOCOL = '/raft/kad/1.0.0'

/** Returns whether a DHT is one of IPFS. Its peers are no part of a mesh, so raftmesh does not watch over them. */
export const isPublicDht = (protocol: string): boolean => protocol.startsWith('/ipfs/')

/** Returns the DHT in which the nodes of a mesh meet: raftmesh's own, or else the first private one, or else the first. */
export function meshDht<Dht extends { readonly protocol: string }> (all: readonly Dht[]): Dht | undefined {
  return all.find(({ protocol }) => protocol === DHT_PROTOCOL) ?? all.find(({ protocol }) => !isPublicDht(protocol)) ?? all.at(0)
}
