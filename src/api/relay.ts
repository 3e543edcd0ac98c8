import { checkBoolean, checkNumber, checkOptions, describe } from '../base/arguments.js'
import { InvalidArgumentError } from '../errors.js'
import { resolveKeyRing } from './options.js'
import type { RelayOptions } from './node.js'
import type { KeyRing } from '../crypto/index.js'

export interface ResolvedRelayOptions {
  readonly keys: KeyRing | undefined
  readonly isOpen: boolean
  readonly maxCircuits: number
  readonly maxReservations: number
}

/** Says how to mend a relay that has no key. */
export const RELAY_ADVICE = 'give it the key of its users as relay.encryptionKey, or let it serve everybody with relay: { open: true }'

const COUNT = { min: 1, max: 65_536, integer: true }

/** Returns undefined for a node that is not a relay. `canJoin`: whether the node may get keys later, from its namespaces. */
export function resolveRelay (relay: boolean | RelayOptions | undefined, canJoin = true): ResolvedRelayOptions | undefined {
  if (relay === undefined || relay === false) return undefined
  const options = relay === true ? {} : relay
  if (typeof options !== 'object' || options === null) {
    throw new InvalidArgumentError(`relay must be true, false or an object of options, got ${describe(options)}`)
  }
  checkOptions(options, ['encryptionKey', 'open', 'maxCircuits', 'maxReservations'], 'relay')
  const [hasKey, isOpen] = ['encryptionKey' in options, checkBoolean(options.open, false, 'relay.open')]
  if (hasKey && options.encryptionKey === undefined) throw new InvalidArgumentError(`relay.encryptionKey is undefined: ${RELAY_ADVICE}`)
  if (hasKey && isOpen) throw new InvalidArgumentError('relay has both open and an encryptionKey: leave one out')
  if (!hasKey && !isOpen && !canJoin) throw new InvalidArgumentError(`This relay has no key: ${RELAY_ADVICE}`)
  return {
    keys: resolveKeyRing(options.encryptionKey),
    isOpen,
    maxCircuits: checkNumber(options.maxCircuits, 1_024, 'relay.maxCircuits', COUNT),
    maxReservations: checkNumber(options.maxReservations, 256, 'relay.maxReservations', COUNT)
  }
}
