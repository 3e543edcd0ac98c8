import { CommandStreams } from '../../src/mesh/command-port.js'

/** The keys of all increments contain this. */
export const COUNTER = '/counter of '
const REMEMBERED_IDS = 10_000

/**
 * Calls the listener for each request with an increment that this process sends a second time. No event of a node tells that, so this
 * function wraps the sending of requests. A write keeps its id only if an earlier copy may be done.
 * Returns a function that ends the wrapping.
 */
export function onSentTwice (listener: () => void): () => void {
  const { prototype } = CommandStreams
  const request = Reflect.get(prototype, 'request')
  const copies = new Map<string, number>()
  prototype.request = function (peer, body, options) {
    const { propose } = body
    if (propose?.once !== undefined && Buffer.from(propose.command).includes(COUNTER)) {
      if (copies.size >= REMEMBERED_IDS) copies.clear()
      const count = (copies.get(propose.once.id) ?? 0) + 1
      copies.set(propose.once.id, count)
      if (count === 2) listener()
    }
    return request.call(this, peer, body, options)
  }
  return () => { prototype.request = request }
}
