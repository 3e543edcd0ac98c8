import { peerIdFromString } from '@libp2p/peer-id'
import { hex } from '../base/bytes.js'
import { createNode } from '../node/service/create-node.js'
import { COMMAND_PROTOCOL } from '../wire/index.js'
import { requestConnection } from '../node/client/request-connection.js'
import { dialPeer } from '../node/service/raft-service.js'
import type { KeyRing } from '../crypto/index.js'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Longest wait for the response of a voter, in ms. */
const RESPONSE_MS = 5_000

export interface VotersInit {
  readonly namespace: string
  readonly keys: KeyRing | undefined
  /** Addresses of the other voters, by peer id. */
  readonly voters: ReadonlyMap<string, readonly Multiaddr[]>
  readonly signal?: AbortSignal | undefined
}

/** Response of a voter about its group. Cluster ids are in hex. */
export interface VoterReport { readonly peer: string, readonly clusterId: string, readonly replaced: readonly string[] }

/** Asks voters which group they are in, from a node of its own. Leaves out those that do not respond. */
export async function askVoters ({ namespace, keys, voters, signal }: VotersInit): Promise<VoterReport[]> {
  await using node = await createNode({ signal })
  const found = await Promise.all([...voters].map(async ([peer, addresses]): Promise<VoterReport[]> => {
    const limit = AbortSignal.any([AbortSignal.timeout(RESPONSE_MS), ...(signal === undefined ? [] : [signal])])
    try {
      const id = peerIdFromString(peer)
      const stream = await (await dialPeer(node.raft, id, { addresses, signal: limit })).newStream(COMMAND_PROTOCOL, { signal: limit })
      await using connection = requestConnection(stream, peer, node.peerId.toString())
      const request = { namespace, forwarded: false, timeoutMs: RESPONSE_MS, readGroupFacts: {} }
      const { groupFacts } = await connection.request(request, { signal: limit, keys })
      return groupFacts === undefined ? [] : [{ peer, clusterId: hex(groupFacts.clusterId), replaced: groupFacts.replaced }]
    } catch {
      signal?.throwIfAborted()
      return []
    }
  }))
  return found.flat()
}
