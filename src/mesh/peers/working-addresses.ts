import { CODE_P2P } from '@multiformats/multiaddr'
import { dropOldest } from '../../base/drop-oldest.js'
import { isCircuit } from './addresses.js'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Maximum number of peers kept. */
const MAX_PEERS = 4_096

/**
 * Keeps the address at which each peer was last connected without a relay. A host with many container networks has more addresses than a
 * record or a dial takes, and nothing else tells which of them works.
 */
export class WorkingAddresses {
  /** Called when a peer has another address than before. */
  onChange: ((peer: string, address: Multiaddr) => void) | undefined
  readonly #byPeer = new Map<string, Multiaddr>()

  of (peer: string): Multiaddr | undefined { return this.#byPeer.get(peer) }

  set (peer: string, address: Multiaddr): void {
    if (isCircuit(address)) return
    const [last, next] = [this.#byPeer.get(peer), address.decapsulateCode(CODE_P2P)]
    this.#byPeer.delete(peer)
    dropOldest(this.#byPeer.set(peer, next), MAX_PEERS)
    if (last?.equals(next) !== true) this.onChange?.(peer, next)
  }

  /** Notes the announced address of the host from which a peer has dialled this node. */
  setInbound (peer: string, remoteAddr: Multiaddr, announced: readonly Multiaddr[]): void {
    const host = hostOf(remoteAddr)
    if (isCircuit(remoteAddr) || host === undefined || host === hostOf(this.of(peer))) return
    const address = announced.find(each => !isCircuit(each) && hostOf(each) === host)
    if (address !== undefined) this.set(peer, address)
  }
}

function hostOf (address: Multiaddr | undefined): string | undefined {
  return address?.getComponents().find(({ name }) => name === 'ip4' || name === 'ip6')?.value
}
