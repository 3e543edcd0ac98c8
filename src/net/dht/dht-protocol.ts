/** Protocol of raftmesh's own DHT. It keeps the nodes out of public DHTs, which also drop private addresses. */
export const DHT_PROTOCOL = '/raft/kad/1.0.0'

/** Returns whether a DHT is one of IPFS. Its peers are no part of a mesh, so raftmesh does not watch over them. */
export const isPublicDht = (protocol: string): boolean => protocol.startsWith('/ipfs/')
