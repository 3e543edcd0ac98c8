import { leadsElsewhere } from './libp2p/this-machine.js'
import { MissingKeyError } from '../base/request-errors.js'
import type { Multiaddr } from '@multiformats/multiaddr'

/** The options by which a node reaches other nodes, or is reached. */
export interface Reach {
  readonly listen?: readonly Multiaddr[]
  readonly announce?: readonly Multiaddr[]
  readonly bootstrap?: readonly Multiaddr[]
  readonly mdns?: boolean
}

/** Says how a node reaches beyond its machine, as in "this node …". Undefined if it does not. */
export function furtherReach ({ listen = [], announce = [], bootstrap = [], mdns }: Reach): string | undefined {
  const ways = [['listens on', listen], ['announces', announce], ['connects to', bootstrap]] as const
  const found = ways.flatMap(([verb, addresses]) => addresses.filter(leadsElsewhere).map(address => `${verb} ${address.toString()}`))
  return found.at(0) ?? (mdns === true ? 'looks for others with mDNS' : undefined)
}

/**
 * Refuses a namespace or pool without a key and an admission on a node that reaches beyond its machine.
 *
 * @param reach - the result of {@link furtherReach}
 * @throws InvalidArgumentError
 */
export function checkLocalOnly (name: string, reach: string | undefined, option: 'admission' | 'directory.admission' = 'admission'): void {
  if (reach === undefined) return
  throw new MissingKeyError(`${name} has no key, so it serves only this machine, but this node ${reach}. ` +
    'Give all its members and clients an encryptionKey (--key-file; "raftmesh keygen" makes one), ' +
    `or set ${option}: 'open' (--admission open), which lets everybody who can connect read and write it. ` +
    'A group that runs without a key needs that admission for a rolling upgrade, because a key can only be added on all nodes together')
}
