import { copyOf } from '../base/bytes.js'

/**
 * Requests the first piece of a state machine's snapshot now, and the others when they are needed. The body of an `async *` begins only
 * with that request, and would otherwise see the state after later commands.
 *
 * Each piece is copied when it arrives, because the machine may write into it while the reader still works on it.
 */
export function startReading (snapshot: AsyncIterable<Uint8Array>): AsyncIterableIterator<Uint8Array> {
  const pieces = snapshot[Symbol.asyncIterator]()
  const request = async (): Promise<IteratorResult<Uint8Array>> => {
    const piece = await pieces.next()
    return piece.done === true ? piece : { done: false, value: copyOf(piece.value) }
  }
  let first: Promise<IteratorResult<Uint8Array>> | undefined = request()
  first.catch(() => {}) // The reader gets the error, if there is a reader.
  return {
    next: async () => {
      const next = first ?? request()
      first = undefined
      return await next
    },
    return: async () => await pieces.return?.() ?? { done: true, value: undefined },
    [Symbol.asyncIterator] () { return this }
  }
}
