import { EncryptionKeyError, FormationError, ProtocolVersionError } from '../errors.js'

/**
 * Returns whether the error means that this node and the peer cannot form a group with their present settings. Unreachable peers are normal
 * and don't count.
 */
export function isRefusal (error: unknown): error is Error {
  return error instanceof FormationError || error instanceof ProtocolVersionError || error instanceof EncryptionKeyError
}

/** Returns whether both nodes have named their kinds of state machine, and those differ. */
export function isOtherKind (own: { readonly isBuiltIn?: boolean | undefined }, other: typeof own): boolean {
  return own.isBuiltIn !== undefined && other.isBuiltIn === !own.isBuiltIn
}

export function describeKind (isBuiltIn: boolean | undefined): string {
  return isBuiltIn === true ? 'the built-in key-value store' : 'a state machine of its program'
}

/** Says why a group does not take a node of the other kind. `isBuiltIn`: the kind of the group. */
export function describeOtherKind (group: string, isBuiltIn: boolean): string {
  return isBuiltIn
    ? `${group} has the built-in key-value store, and this node has a state machine of its program. ` +
      'Nothing is lost: start this node without the option "machine", or give its namespace another name'
    : `${group} has a state machine of its program, and this node has the built-in key-value store. ` +
      'Nothing is lost: run this node in the program that has that state machine (option "machine")'
}
