import { setMaxListeners } from 'node:events'
import { peerIdFromString } from '@libp2p/peer-id'
import { CODE_P2P } from '@multiformats/multiaddr'
import { systemClock } from '../../base/async/clock.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { hex } from '../../base/bytes.js'
import { EncryptionKeyError, factsOf } from '../../errors.js'
import { startNode } from '../../create-node.js'
import { COMMAND_PROTOCOL, RequestLostError } from '../../wire/index.js'
import { requestConnection } from '../../requests/client/request-connection.js'
import { isCircuit } from '../../mesh/peers/addresses.js'
import type { KeyRing } from '../../crypto/index.js'
import type { Connection, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Longest wait for the response of a member, in ms. */
const RESPONSE_MS = 5_000

export interface MembersInit {
  readonly namespace: string
  readonly keys: KeyRing | undefined
  /** Addresses of the other members, by peer id. */
  readonly members: ReadonlyMap<string, readonly Multiaddr[]>
  readonly signal?: AbortSignal | undefined
}

/** Response of a node about its group. Cluster ids are in hex, and voters are peer ids. */
export interface MemberReport {
  readonly peer: string
  readonly clusterId: string
  readonly voters: readonly string[]
  readonly replaced: readonly string[]
}

export interface MemberReports {
  readonly reports: readonly MemberReport[]
  /** Nodes that run, but have not said which group they are in, and why. By peer id. */
  readonly untold: ReadonlyMap<string, string>
}

/**
 * Asks members which group they are in, from a node of its own. Leaves out those that it cannot reach, and those that have no group. It
 * also asks any other node that has one of their addresses now, because a deploy swaps addresses, or gives them to new members.
 */
export async function askMembers ({ namespace, keys, members, signal }: MembersInit): Promise<MemberReports> {
  const met = new Set<string>()
  // A node at its limit of connections completes the handshake, but the dial fails.
  const denyOutboundEncryptedConnection = (peer: PeerId): boolean => {
    met.add(peer.toString())
    return false
  }
  await using node = await startNode({ signal, libp2p: { connectionGater: { denyOutboundEncryptedConnection } } })
  node.relays.addKeys(keys)
  using linked = new LinkedSignal([signal])
  linked.limit(systemClock, RESPONSE_MS, () => new Error(`no response within ${RESPONSE_MS} ms`))
  const limit = linked.signal
  setMaxListeners(0, limit)
  const reports = new Map<string, MemberReport>()
  const refusals = new Map<string, unknown>()
  const ask = async (dial: () => Promise<Connection>): Promise<void> => {
    let peer: string | undefined
    try {
      const dialled = await dial()
      const stream = await dialled.newStream(COMMAND_PROTOCOL, { signal: limit })
      peer = dialled.remotePeer.toString()
      await using connection = requestConnection(stream, peer, node.peerId.toString())
      const request = { namespace, forwarded: false, timeoutMs: RESPONSE_MS, readGroupFacts: {} }
      const { groupFacts: facts } = await connection.request(request, { signal: limit, keys })
      if (facts === undefined) refusals.set(peer, undefined)
      else reports.set(peer, { peer, clusterId: hex(facts.clusterId), voters: facts.voters, replaced: facts.replaced })
    } catch (error) {
      signal?.throwIfAborted()
      if (peer !== undefined && !(error instanceof RequestLostError)) refusals.set(peer, error)
    }
  }
  const direct = [...members.values()].flat().filter(address => !isCircuit(address)).map(address => address.decapsulateCode(CODE_P2P))
  const dials = [
    ...[...members].map(([peer, addresses]) => async () => await node.raft.dial(peerIdFromString(peer), { addresses, signal: limit })),
    ...[...new Map(direct.map(address => [address.toString(), address])).values()]
      .map(address => async () => await node.libp2p.dial(address, { signal: limit }))
  ]
  await Promise.all(dials.map(ask))
  const untold = new Map<string, string>()
  for (const peer of met) {
    if (reports.has(peer)) continue
    const refusal = refusals.get(peer)
    if (!refusals.has(peer)) untold.set(peer, 'it is busy, or at its limit of connections')
    else if (refusal instanceof EncryptionKeyError && factsOf(refusal).isBlank !== true) untold.set(peer, 'it has another encryption key')
  }
  return { reports: [...reports.values()], untold }
}
