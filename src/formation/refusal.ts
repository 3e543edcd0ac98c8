import { EncryptionKeyError, FormationError, ProtocolVersionError } from '../errors.js'

/**
 * Returns whether the error means that this node and the peer cannot form a group with their present settings. Unreachable peers are normal
 * and don't count.
 */
export function isRefusal (error: unknown): error is Error {
  return error instanceof FormationError || error instanceof ProtocolVersionError || error instanceof EncryptionKeyError
}
