import { checkNumber, checkOptions, describe } from '../base/arguments.js'
import { InvalidArgumentError } from '../errors.js'
import { resolveKeyRing } from './options.js'
import type { KeyRing, KeyRingInit, Secret } from '../crypto/index.js'

/** Options of a node that carries connections between nodes that cannot dial each other. */
export interface RelayOptions {
  /**
   * The relay serves only peers that have one of these keys. Default: the keys of the namespaces that this node has joined. Without any
   * key, it serves everybody.
   */
  encryptionKey?: Secret | KeyRingInit | KeyRing | undefined
  /** Maximum number of connections that the relay carries at the same time. Default 1,024. */
  maxCircuits?: number | undefined
  /** Maximum number of nodes that can be dialed through the relay. Default 256. */
  maxReservations?: number | undefined
}

/** The work of a relay. Counters start at 0 with the node. */
export interface RelayStats {
  /** Number of connections that the relay carries now. */
  readonly circuits: number
  /** Number of nodes that can be dialed through the relay now. */
  readonly reservations: number
  /** Bytes that the relay has carried. */
  readonly bytes: number
  /** Number of requests that were refused because the peer proved no key. */
  readonly refusedForKey: number
  /** Number of requests that were refused because of `maxCircuits` or `maxReservations`. */
  readonly refusedAtLimit: number
}

export interface ResolvedRelayOptions { readonly keys: KeyRing | undefined, readonly maxCircuits: number, readonly maxReservations: number }

const COUNT = { min: 1, max: 65_536, integer: true }

/** Returns undefined for a node that is not a relay. */
export function resolveRelay (relay: boolean | RelayOptions | undefined): ResolvedRelayOptions | undefined {
  if (relay === undefined || relay === false) return undefined
  const options = relay === true ? {} : relay
  if (typeof options !== 'object' || options === null) {
    throw new InvalidArgumentError(`relay must be true, false or an object of options, got ${describe(options)}`)
  }
  checkOptions(options, ['encryptionKey', 'maxCircuits', 'maxReservations'], 'relay')
  return {
    keys: resolveKeyRing(options.encryptionKey),
    maxCircuits: checkNumber(options.maxCircuits, 1_024, 'relay.maxCircuits', COUNT),
    maxReservations: checkNumber(options.maxReservations, 256, 'relay.maxReservations', COUNT)
  }
}
