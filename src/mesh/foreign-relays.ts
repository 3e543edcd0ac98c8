import { COMMAND_PROTOCOL } from '../wire/index.js'
import { HOP_PROTOCOL } from './relay/circuit.js'
import type { EntryPoint } from '../formation/index.js'
import type { IdentifyResult } from '@libp2p/interface'

export interface ForeignRelaysInit {
  /** Name of the DHT in which nodes announce their namespaces. */
  readonly dhtProtocol: string
  readonly entryPoints: () => readonly EntryPoint[]
  readonly warn: (message: string) => void
}

/**
 * Returns a listener for identified peers. It warns once if all bootstrap addresses lead to relays of another libp2p. Those count as
 * reached, but name no other node, so each node that knows only them would found a group alone.
 */
export function foreignRelayCheck (
  { dhtProtocol, entryPoints, warn }: ForeignRelaysInit
): (identified: Pick<IdentifyResult, 'peerId' | 'protocols'>) => void {
  const foreign = new Set<string | undefined>()
  let hasWarned = false
  return ({ peerId, protocols }) => {
    if (hasWarned || !protocols.includes(HOP_PROTOCOL) || protocols.includes(COMMAND_PROTOCOL) || protocols.includes(dhtProtocol)) return
    const id = peerId.toString()
    const peers = entryPoints().map(({ peer }) => peer)
    if (!peers.includes(id)) return
    foreign.add(id)
    if (!peers.every(peer => foreign.has(peer))) return
    hasWarned = true
    warn(`The bootstrap addresses lead only to relays that do not run raftmesh, such as ${id}. They introduce no nodes to each other, so ` +
      'this node may found a group alone. Unless it is the first node, add the address of a raftmesh node to bootstrap or --join')
  }
}
