import { MalformedFrameError } from '../../errors.js'
import { decoding } from './checks.js'
import { FrameReader } from './reader.js'

/** The numbers of a message's repeated fields, each with the repeated fields of its elements. */
export interface Lists { readonly [field: number]: Lists }

/**
 * Refuses a message whose lists have more than `most` elements together. The decoder limits the length of each list, but not of lists
 * within lists. An element of two bytes becomes an object and a view when decoded, so 8 MiB of them would take about 800 MB of memory.
 *
 * @throws MalformedFrameError, also for invalid protobuf data
 */
export function checkLists (bytes: Uint8Array, lists: Lists, most: number): void {
  const reader = new FrameReader(bytes)
  let found = 0
  const count = (fields: Lists, end: number): void => {
    while (reader.pos < end) {
      const inner = fields[reader.next(end)]
      if (inner === undefined || reader.varint !== undefined) continue
      if (++found > most) throw new MalformedFrameError(`the lists of a frame have more than ${most} elements together`)
      // An element without lists may be no message.
      if (Object.keys(inner).length > 0) count(inner, reader.enter())
    }
  }
  decoding('a frame', () => { count(lists, bytes.length) })
}
