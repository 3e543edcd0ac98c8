import { bytesOfPiece, typeOf } from './machine-bytes.js'

export interface SnapshotPieces extends AsyncIterableIterator<Uint8Array> {
  /** Resolves when the first piece has arrived or failed. The state may change from then on. */
  readonly begun: Promise<void>
}

/**
 * Requests the first piece of a state machine's snapshot now, and the others when they are needed. The body of an `async *` begins only
 * with that request, and would otherwise see the state after later commands.
 */
export function startReading (snapshot: AsyncIterable<Uint8Array>): SnapshotPieces {
  if (typeof snapshot?.[Symbol.asyncIterator] !== 'function') {
    throw new TypeError(`snapshot() of the state machine has returned a value of the type ${typeOf(snapshot)}: write "async * snapshot ()"`)
  }
  const pieces = snapshot[Symbol.asyncIterator]()
  const request = async (): Promise<IteratorResult<Uint8Array>> => {
    const piece = await pieces.next()
    return piece.done === true ? piece : { done: false, value: bytesOfPiece(piece.value) }
  }
  let first: Promise<IteratorResult<Uint8Array>> | undefined = request()
  return {
    // The reader gets the error, if there is a reader.
    begun: first.then(() => {}, () => {}),
    next: async () => {
      const next = first ?? request()
      first = undefined
      return await next
    },
    return: async () => await pieces.return?.() ?? { done: true, value: undefined },
    [Symbol.asyncIterator] () { return this }
  }
}
