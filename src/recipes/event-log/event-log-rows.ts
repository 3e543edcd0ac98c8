import { ownPrefix } from '../shared/names.js'
import { RETENTION_ROW } from '../shared/retention.js'
import type { Row } from '../key-value.js'

/**
 * The rows of an event log:
 *
 *   a                                      the option `retain` of the last appender that has passed it, or 0 for all events
 *   e<index, 8 bytes><position, 2 bytes>   an event
 *   n                                      a counter: its version is the number of events ever appended
 *   c<number, 8 bytes>                     a checkpoint: the index of the event with that number
 *   t                                      the index up to which events are trimmed
 */
export interface EventLogKeys {
  readonly retention: Uint8Array
  readonly events: Uint8Array
  /** Returns a key between the event with this index and the next one. */
  readonly behind: (index: number) => Uint8Array
  readonly count: Uint8Array
  readonly checkpoint: (number: number) => Uint8Array
  readonly trimmed: Uint8Array
  /** Topic for emitted events. The access rights for the rows also apply to it. */
  readonly topic: string
}

export function eventLogKeys (name: string): EventLogKeys {
  const prefix = ownPrefix('log', name)
  const under = (letter: string, ...parts: Uint8Array[]): Uint8Array => {
    return new Uint8Array(Buffer.concat([prefix, Buffer.from(letter), ...parts]))
  }
  return {
    retention: under(RETENTION_ROW),
    events: under('e'),
    behind: index => under('e', encodeIndex(index), Uint8Array.of(0xff, 0xff)),
    count: under('n'),
    checkpoint: number => under('c', encodeIndex(number)),
    trimmed: under('t'),
    topic: new TextDecoder().decode(prefix)
  }
}

export function encodeIndex (index: number): Uint8Array {
  const out = new DataView(new ArrayBuffer(8))
  out.setBigUint64(0, BigInt(index))
  return new Uint8Array(out.buffer)
}

/** Length of an event's key after the prefix `events`: its index and its position within that revision. */
const OF_EVENT = 10

/** Returns the index of an event's row, or undefined if the row was not written by `append`. Other programs may write there, too. */
export function indexOf ({ events }: EventLogKeys, { key, createRevision }: Row): number | undefined {
  const isEvent = key.byteLength === events.byteLength + OF_EVENT && decodeIndex(key, events.byteLength) === createRevision
  return isEvent ? createRevision : undefined
}

/** Reads a number from the 8 bytes at `at`. Returns 0 if there are fewer bytes. */
export function decodeIndex (bytes: Uint8Array | undefined, at = 0): number {
  if (bytes === undefined || bytes.byteLength < at + 8) return 0
  return Number(new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength).getBigUint64(at))
}
