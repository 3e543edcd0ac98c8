import { BootstrapError, messageOf } from '../../errors.js'
import { namedPeer } from '../peers/addresses.js'
import { nameResolver } from '../peers/dns-names.js'
import { BootstrapAddress } from './bootstrap-address.js'
import { checkEachAddress, describeAddress } from '../../api/address.js'
import type { AddressInit } from './bootstrap-address.js'
import type { BootstrapStatus } from '../../api/api.js'
import type { ResolveName } from '../peers/dns-names.js'
import type { EntryPoint } from '../../formation/index.js'
import type { Libp2pEvents, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { TypedEventTarget } from 'main-event'

export interface BootstrapDialerInit extends Omit<AddressInit, 'resolve'> {
  readonly events: TypedEventTarget<Libp2pEvents>
  /** Default: the resolver of the system. */
  readonly resolve?: ResolveName
}

/**
 * Keeps the node connected to its bootstrap addresses for as long as it runs. libp2p's own `bootstrap` dials once, and its KEEP_ALIVE tag
 * gives up after half a minute. A node whose only known peer restarts slowly would then stay alone for ever.
 */
export class BootstrapDialer {
  /** The addresses that name this node's peer id. All nodes may have the same list. */
  readonly ownAddresses: readonly Multiaddr[]
  readonly #addresses: readonly BootstrapAddress[]
  readonly #onDisconnect = ({ detail: peer }: CustomEvent<PeerId>): void => {
    for (const address of this.#addresses) address.onDisconnect(peer)
  }

  constructor (addresses: readonly Multiaddr[], private readonly init: BootstrapDialerInit) {
    const { resolve = nameResolver() } = init
    this.ownAddresses = addresses.filter(address => namedPeer(address)?.equals(init.self) === true)
    this.#addresses = addresses
      .filter(address => !this.ownAddresses.includes(address))
      .map(address => new BootstrapAddress(address, { ...init, resolve }))
  }

  start (): void {
    this.init.events.addEventListener('peer:disconnect', this.#onDisconnect)
    for (const address of this.#addresses) address.start()
  }

  stop (): void {
    this.init.events.removeEventListener('peer:disconnect', this.#onDisconnect)
    for (const address of this.#addresses) address.stop()
  }

  status (): BootstrapStatus[] { return this.#addresses.flatMap(address => address.status() ?? []) }

  /**
   * Tries the addresses at which no node has answered yet, without waiting for their back-off. Such a node may have connected to this one,
   * but only a dial shows who has the address. Never rejects.
   */
  async identify (): Promise<void> { await Promise.all(this.#addresses.map(async address => { await address.identify() })) }

  /**
   * Returns the bootstrap addresses without this node's own. Formation founds no group before it has reached enough of them. It calls this
   * at each of its steps, so names are resolved more often while a group forms.
   */
  entryPoints (): EntryPoint[] {
    for (const address of this.#addresses) address.refresh()
    return this.#addresses.flatMap(address => address.entryPoints())
  }
}

/**
 * Parses the bootstrap addresses. The list may be empty, as for the first node of a mesh. Blank entries are left out: they come from a
 * trailing comma, or from splitting a variable that is empty.
 *
 * @throws BootstrapError if an address is not valid. Without it, the node might miss its group and found a second one
 */
export function parseBootstrap (addresses: ReadonlyArray<string | Multiaddr>): Multiaddr[] {
  if (typeof addresses === 'string' && addresses !== '') {
    throw new BootstrapError(`bootstrap must be an array of addresses, got ${describeAddress(addresses)}`)
  }
  const given = [...addresses].filter(address => String(address).trim() !== '')
  try {
    return checkEachAddress(given, 'Bootstrap address')
  } catch (error) {
    throw new BootstrapError(messageOf(error))
  }
}
