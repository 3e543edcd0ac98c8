import { Output } from '../commands/kv-bytes.js'
import { decodeRow, upTo } from './queue-extras.js'
import { MAX_QUEUE_ID } from './queue-rows.js'
import type { Input } from '../commands/kv-bytes.js'

/** The options of a push that tie its item to others. */
export interface Ties { readonly key?: Uint8Array | undefined, readonly pendingId?: Uint8Array | undefined }

/** The row of an item with a key or a pending id. `before` and `after` are the sequences of its neighbours with that key, or 0. */
export interface Link extends Ties { readonly before: number, readonly after: number }

/** Number of links in a queue, and of those that have an item before them. */
export interface LinkCounts { links: number, blocked: number }

const NOTHING = new Uint8Array(0)

export const hasTies = ({ key, pendingId }: Ties): boolean => key !== undefined || pendingId !== undefined

export function writeTies (out: Output, { key = NOTHING, pendingId = NOTHING }: Ties): Output { return out.bytes(key).bytes(pendingId) }

export function readTies (input: Input): Ties {
  const [key, pendingId] = [input.bytes(), input.bytes()]
  if (Math.max(key.length, pendingId.length) > MAX_QUEUE_ID) throw input.fail('the key or the pending id of an item is too long')
  return { ...(key.length === 0 ? {} : { key }), ...(pendingId.length === 0 ? {} : { pendingId }) }
}

export function encodeLink (link: Link): Uint8Array { return writeTies(new Output().number(link.before).number(link.after), link).finish() }

export function decodeLink (value: Uint8Array | undefined): Link | undefined {
  return decodeRow(value, input => ({ before: input.number(), after: input.number(), ...readTies(input) }))
}

export function encodeLinkCounts ({ links, blocked }: LinkCounts): Uint8Array { return new Output().number(links).number(blocked).finish() }

export function decodeLinkCounts (value: Uint8Array | undefined): LinkCounts {
  return decodeRow(value, input => ({ links: upTo(input), blocked: upTo(input) })) ?? { links: 0, blocked: 0 }
}
