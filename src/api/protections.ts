import { MissingKeyError } from '../base/request-errors.js'

/** The options whose absence means no encryption, the rights of the node itself, or trust in every peer. */
const PROTECTIONS = ['encryptionKey', 'accessToken', 'admission', 'peers']

/**
 * Refuses such an option if it is present and undefined, as an unset variable is.
 *
 * @throws InvalidArgumentError
 */
export function checkProtections (options: unknown): void {
  if (typeof options !== 'object' || options === null) return
  const unset = PROTECTIONS.find(name => name in options && Reflect.get(options, name) === undefined)
  if (unset === undefined) return
  throw new MissingKeyError(`${unset} is undefined: check that its variable or setting is set. To use none, leave the option out`)
}

/** Returns the option `encryptionKey`, or no option if there is no key. */
export function keyOption<Key> (encryptionKey: Key | undefined): { encryptionKey?: Key } {
  return encryptionKey === undefined ? {} : { encryptionKey }
}
