import { checkNumber, checkOptions, describe } from '../base/arguments.js'
import { InvalidArgumentError } from '../errors.js'
import { resolveKeyRing } from './options.js'
import type { RelayOptions } from './node.js'
import type { KeyRing } from '../crypto/index.js'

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
