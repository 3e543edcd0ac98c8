import { byteString, concat, equalBytes } from '../../base/bytes.js'
import type { TicketsAhead } from './wait-queue.js'
import type { Row } from '../key-value.js'

/**
 * The participants that wait at a double barrier.
 *
 * A ticket outlives a dead participant by a ttl. So each ticket has a note, a second row under its lease, which says whether the
 * participant is there. Another participant writes `asked`, the owner responds with `here`, and the one that has asked writes `absent` if
 * no response comes. Versions up to 0.3.0 write no note, and count as there.
 */
export const PRESENCE = { here: Uint8Array.of(0x68), asked: Uint8Array.of(0x3f), absent: Uint8Array.of(0x2d) } as const

const NOTE = Uint8Array.of(0x70)

/** A note follows its ticket, so that one scan and one watch cover both. */
export const noteKey = (ticket: Uint8Array): Uint8Array => concat(ticket, NOTE)

export const says = (note: Row | undefined, presence: Uint8Array): boolean => note !== undefined && equalBytes(note.value, presence)

/**
 * A participant writes its ticket once when it joins. The second write starts its round. A note begins with two writes, so no version
 * takes it for a ticket that waits.
 */
export const isWaiting = ({ version }: Row): boolean => version === 1

export const countOf = ({ value }: Row): number => Number(new TextDecoder().decode(value))

/** Returns whether a row is a ticket that can be in a round of `count`. `next` is the row with the next key. */
export function isCandidate (row: Row, next: Row | undefined, count: number): boolean {
  return isWaiting(row) && countOf(row) === count && !(says(next, PRESENCE.absent) && equalBytes((next as Row).key, noteKey(row.key)))
}

export interface Participant { readonly ticket: Row, readonly note: Row | undefined }

/**
 * A request that some participants confirm their presence. It has one of three purposes:
 *
 * - `start`: the caller is the last of a round, and starts it.
 * - `conflict`: the first participant has another count. The caller is refused, unless that one was refused itself, and is about to go.
 * - `check`: a round ahead has not started for a while. The caller finds out whether its last participants are dead.
 */
export interface Call { readonly purpose: 'start' | 'conflict' | 'check', readonly called: readonly Participant[] }

/** A participant's view of the barrier: its own rows, the participants that it watches, and the call that it must make. */
export interface Roll {
  readonly own: Participant
  /** The participants ahead whose changes can require a call. Once this list is empty, it stays empty. */
  readonly watched: readonly Participant[]
  readonly call?: Call
}

/** Number of participants behind a full round that make a `check` call. If all of them are dead too, the others wait for a ttl. */
export const CHECKERS = 3

/**
 * Returns the roll for the rows that a participant has read. They must include the nearest `count` + {@link CHECKERS} candidates ahead,
 * or all candidates if there are fewer. With `isOwnOnly`, only the participant's own rows are used.
 */
export function rollOf ({ own: ticket, tickets, others }: TicketsAhead, count: number, isOwnOnly: boolean): Roll {
  const notes = new Map(others.map(row => [byteString(row.key), row]))
  const withNote = (ticket: Row): Participant => ({ ticket, note: notes.get(byteString(noteKey(ticket.key))) })
  const own = withNote(ticket)
  if (isOwnOnly) return { own, watched: [] }
  const candidates = tickets.slice(-count - CHECKERS).map(withNote)
  if (candidates.length === count + CHECKERS) return { own, watched: candidates }

  const watched = [...tickets, ...others.filter(row => isWaiting(row) && row.createRevision < ticket.createRevision)]
    .sort((a, b) => a.createRevision - b.createRevision).map(withNote)
  if (candidates.length >= count) return { own, watched, call: { purpose: 'check', called: candidates.slice(-CHECKERS - 1) } }
  // The first participant determines the count, even while it is absent. A later one with another count must not make others fail.
  const first = watched.at(0)
  if (first !== undefined && countOf(first.ticket) !== count) return { own, watched, call: { purpose: 'conflict', called: [first] } }
  if (candidates.length === count - 1) return { own, watched, call: { purpose: 'start', called: candidates } }
  // The tickets ahead only become fewer. So with too few of them, even counting the absent ones, this one never starts a round.
  return { own, watched: watched.length < count - 1 ? [] : watched }
}

/** Returns whether a participant has confirmed after a revision that it is there. */
export function hasConfirmed ({ note }: Participant, since: number): boolean {
  return note === undefined || (says(note, PRESENCE.here) && note.modRevision > since)
}
