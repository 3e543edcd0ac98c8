/** The peers to which `safeToStop` sends requests, and the timeout of those requests. */
import { peerPart } from '../../requests/protocol/group-view.js'
import type { NamespaceHost } from '../../member/namespace-host.js'

/** Timeout of a request to a peer, in ms. A peer that takes longer counts as down. */
export const ASK_MS = 2_000

/** Returns the peer ids of the nodes that vote in a group. */
export function votingPeers ({ voters, outgoing }: { readonly voters: readonly string[], readonly outgoing: readonly string[] }): string[] {
  return [...new Set([...voters, ...outgoing].map(peerPart))]
}

export const votersOf = ({ group }: NamespaceHost): string[] => group === undefined ? [] : votingPeers(group.status().configuration)
