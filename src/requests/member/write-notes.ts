/**
 * The note of a log entry says which writes with an id the entry contains. It is UTF-8 text, with one line for each of them:
 *
 *     line     = id " " caller " " place [" " refusals]
 *     place    = "*" for the whole entry, "N" for its command N, or "N+M" for a bundle of M commands from N on
 *     refusals = JSON: [[name of an error, message, positions in the first bundle], …]
 *
 * `caller` is the end of the caller's peer id or of the hash of its token.
 */
import { utf8Bytes } from '../../base/bytes.js'
import { decodeBundle, encodeBundle } from '../../kv/commands/bundle.js'
import { bothRefused } from '../protocol/refused-items.js'
import type { Note } from '../../engine/group/group-handle.js'
import type { PendingWrite } from '../protocol/pending-write.js'
import type { Proposed } from '../protocol/proposed.js'
import type { RefusedItem } from '../protocol/refused-items.js'
import type { WriteId } from '../../wire/index.js'

/** A write whose id the leader of `term` has not found in its log. */
export interface NewWrite { readonly once: WriteId, readonly principal: string, readonly term: number }

/** A write for a log entry. `checked` is absent if it has no id. */
export interface EntryWrite { readonly write: PendingWrite, readonly checked?: NewWrite | undefined }

type Refusals = Array<[name: string, message: string, positions: number[]]>

const CALLER_LENGTH = 12
/** A line keeps this many messages for each class of error, and this many characters of each. */
const MESSAGES = { count: 4, length: 400 }
const OTHER_MESSAGE = 'This command was refused with several others of its request. Send it alone to learn why'

export const isValidId = (id: string): boolean => /^[0-9a-z]{16,32}$/.test(id)

const callerOf = (principal: string): string => principal.slice(-CALLER_LENGTH).replace(/[^\w-]/g, '_')

/** Returns the note for an entry with these writes, or undefined if none has an id. */
export function noteOf (writes: readonly EntryWrite[]): Note | undefined {
  let text = ''
  let term = Infinity
  let next = 0
  for (const { write, checked } of writes) {
    // The command of a program's own machine is always alone, and must not be read as a bundle.
    const count = writes.length === 1 ? 0 : write.commands.length
    if (checked !== undefined) {
      const place = writes.length === 1 ? '*' : write.isBundle ? `${next}+${count}` : next
      text += `${text === '' ? '' : '\n'}${checked.once.id} ${callerOf(checked.principal)} ${place}${refusalsOf(write, checked)}`
      term = Math.min(term, checked.term)
    }
    next += count
  }
  return text === '' ? undefined : { bytes: utf8Bytes(text), term }
}

/** Returns the end of a write's line, which is empty if none of its commands was refused. */
export function refusalsOf ({ refused }: PendingWrite, { once: { leftOut } }: NewWrite): string {
  if (leftOut.length + refused.length === 0) return ''
  const refusals: Refusals = []
  for (const { position, failure: { name = '', message: whole = '' } = {} } of bothRefused(leftOut, refused)) {
    const [message, ofClass] = [whole.slice(0, MESSAGES.length), refusals.filter(([other]) => other === name)]
    const known = ofClass.find(([, other]) => other === message) ?? ofClass.at(MESSAGES.count)
    if (known === undefined) refusals.push([name, ofClass.length < MESSAGES.count ? message : OTHER_MESSAGE, [position]])
    else known[2].push(position)
  }
  return ` ${JSON.stringify(refusals)}`
}

/** `note` has one character for each byte. */
export const idsIn = (note: string): string[] => note.split('\n').map(line => line.slice(0, line.indexOf(' ')))

/** Returns the outcome of a write from the note and the result of its entry. Undefined if the write was that of another caller. */
export function recordedOutcome (note: string, { index, result }: Proposed, id: string, principal: string): Proposed | undefined {
  const start = note.startsWith(`${id} `) ? 0 : note.indexOf(`\n${id} `) + 1
  const [line] = note.slice(start).split('\n', 1)
  const [, caller, place, ...rest] = Buffer.from(line, 'latin1').toString().split(' ')
  if (callerOf(principal) !== caller) return undefined
  const refused = (rest.length === 0 ? [] : JSON.parse(rest.join(' ')) as Refusals)
    .flatMap(([name, message, positions]) => positions.map((position): RefusedItem => ({ position, failure: { name, message } })))
    .sort((a, b) => a.position - b.position)
  return { index, result: resultAt(place, result), refused, isRecorded: true }
}

function resultAt (place: string, result: Uint8Array): Uint8Array {
  if (place === '*') return result
  const [first, count] = place.split('+').map(Number)
  const results = decodeBundle(result)
  return count === undefined ? results[first] : encodeBundle(results.slice(first, first + count))
}
