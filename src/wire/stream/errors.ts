import { MalformedFrameError } from '../../errors.js'

/** A sealed box names a key that this node has, but cannot be opened with it, or is repeated or out of order. Its stream must be closed. */
export class BrokenSealError extends MalformedFrameError { static override readonly name: string = 'MalformedFrameError' }

/** Says why a namespace without a key and an admission is not shared over a remote connection. */
export function servesOnlyItsMachine (self: string, namespace: string): string {
  return `${namespace} has no key on peer ${self}, so it serves only that peer's machine, and not through a relay. ` +
    "Give all its members and clients an encryptionKey (--key-file), or set admission: 'open' (--admission open) on its members"
}

export { RequestLostError, UnreachableError } from '../../base/request-errors.js'
