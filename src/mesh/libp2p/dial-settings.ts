import { signedAddressesFirst } from './address-order.js'
import type { AddressSorter } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** libp2p's defaults of `addressDialTimeout` and `dialTimeout`, in ms. */
const STOCK_ADDRESS_MS = 6_000
const STOCK_DIAL_MS = 10_000

/** The options of libp2p's `connectionManager` that also apply to raftmesh's own dials. */
export interface DialSettings {
  /** The program's own order of addresses. */
  readonly sorter: AddressSorter | undefined
  /** The program's own time limit for one address, in ms. */
  readonly addressMs: number | undefined
  /** Time limit for a connection and its first stream, in ms. Never less than libp2p's default. */
  readonly dialMs: number
  /** Returns whether libp2p has a resolver for an address, as it has for /dnsaddr. */
  readonly hasResolver: (address: Multiaddr) => boolean
}

interface DialQueue {
  readonly addressSorter?: AddressSorter
  readonly addressDialTimeout?: number
  readonly dialTimeout?: number
  readonly resolvers?: Readonly<Record<string, { canResolve: (address: Multiaddr) => boolean }>>
}

/** Reads the settings from libp2p's dial queue, because a program that uses `raft()` passes them only to libp2p. */
export function dialSettings (connectionManager: object): DialSettings {
  const { dialQueue = {} } = connectionManager as { dialQueue?: DialQueue }
  const { addressSorter, addressDialTimeout = STOCK_ADDRESS_MS, dialTimeout = STOCK_DIAL_MS, resolvers = {} } = dialQueue
  return {
    sorter: addressSorter === signedAddressesFirst ? undefined : addressSorter,
    addressMs: addressDialTimeout === STOCK_ADDRESS_MS ? undefined : addressDialTimeout,
    dialMs: Math.max(STOCK_DIAL_MS, dialTimeout, addressDialTimeout),
    hasResolver: address => Object.values(resolvers).some(resolver => resolver.canResolve(address))
  }
}
