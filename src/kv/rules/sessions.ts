import { isSteps } from '../../scheduling/steps.js'
import { CodecError, Reader, u64, Writer } from '../../base/codec.js'
import { KeptResults } from './kept-results.js'
import { countResults, hasTooManyResults } from './quota-record.js'
import { MAX_SESSION_ANSWERS, MAX_SESSION_BYTES } from '../commands/kv-types.js'
import type { Steps, Work } from '../../scheduling/steps.js'
import type { KvCommand, RefusalReason, View } from '../commands/kv-types.js'

/** The stored state of a session, without its results. */
export interface SessionRecord {
  /** No command below this sequence is ever run again, because results below it may be forgotten. */
  readonly floor: number
  /** The secret of the session's first command. */
  readonly secret: Uint8Array
  /** The results that are kept. It saves a scan of them. */
  readonly kept: KeptResults
}

/** Keys in the table `answer`: one for the session's record, and one for each result. */
export const sessionKey = (lease: number): Uint8Array => u64(lease)
export const answerKey = (lease: number, sequence: number): Uint8Array => new Writer().u64(lease).u64(sequence).finish()

const NO_SECRET = new Uint8Array(0)

export function encodeSession ({ floor, secret, kept }: SessionRecord): Uint8Array {
  return new Writer().u64(floor).bytes(secret).u32(kept.count).raw(kept.list).finish()
}

/** @throws CodecError */
export function decodeSession (value: Uint8Array): SessionRecord {
  const input = new Reader(value)
  const floor = input.u64()
  const secret = input.bytes()
  const count = input.u32()
  const kept = new KeptResults(input.raw(input.left))
  if (count !== kept.count) throw new CodecError(`a session has ${count} results, and ${kept.count} are listed`)
  return { floor, secret, kept }
}

/**
 * Runs a command of a session only once, however often it is sent. Its result is kept, also if it is refused, until the session confirms
 * that the result has arrived, or ends. A refusal because of the session itself (`no-such-session`, `answer-forgotten`, `session-full`)
 * changes nothing and is not kept.
 *
 * The first command of a session sets its secret. Later commands need the same secret, or they are refused as if there was no such session.
 * Leases are numbered and belong to nobody. So without a secret, anybody could send a session's next command before its owner does, and the
 * owner would get that result for a write that was never done. Or anybody could confirm a command that is not sent yet, and it would be
 * refused as forgotten.
 *
 * The secret is hidden from clients that may write, but not from members, because they have the log. Somebody else may use a new session
 * first and so take it over. Its owner is then told that there is no such session, and is not deceived.
 *
 * @param run - runs the command and returns its result; it must change nothing if it refuses the command
 */
export function * runSession (
  view: View, { lease, sequence, acknowledged, secret = NO_SECRET, command }: Extract<KvCommand, { type: 'session' }>,
  run: (command: Uint8Array) => Work<Uint8Array>
): Steps<Uint8Array | RefusalReason> {
  const key = sessionKey(lease)
  if (!leaseExists(view, key)) return 'no-such-session'
  const stored = view.record('answer', key)
  const before: SessionRecord = stored === undefined ? { floor: 0, secret, kept: new KeptResults() } : decodeSession(stored)
  if (Buffer.compare(before.secret, secret) !== 0) return 'no-such-session'
  // A late copy of a command whose result has long arrived. It must not be run again.
  if (sequence < before.floor) return 'answer-forgotten'
  const after: SessionRecord = { floor: Math.max(before.floor, acknowledged), secret, kept: before.kept.from(acknowledged) }
  const known = before.kept.has(sequence) ? answerOf(view, lease, sequence) : undefined
  // The oldest unconfirmed command is always accepted. Only after its result can the later ones be confirmed and forgotten.
  if (known === undefined && sequence > after.floor && isFull(after)) return 'session-full'
  if (known === undefined && view.hasQuota && hasTooManyResults(view, before.kept.bytes - after.kept.bytes)) return 'session-full'
  const running = known ?? run(command)
  const answer = isSteps(running) ? yield * running : running
  // The command may have ended its own session, and then nothing of the session may remain.
  if (!leaseExists(view, key)) return answer
  for (const old of before.kept.before(acknowledged).sequences()) view.deleteRecord('answer', answerKey(lease, old))
  if (known === undefined) view.putRecord('answer', answerKey(lease, sequence), answer)
  const kept = known !== undefined ? after.kept : after.kept.with(sequence, answer.length)
  view.putRecord('answer', key, encodeSession({ ...after, kept }))
  if (view.hasQuota) countResults(view, lease, kept.bytes - before.kept.bytes)
  return answer
}

/** Returns the number of results that are kept for a session. */
export function answerCount (view: View, lease: number): number {
  const stored = view.record('answer', sessionKey(lease))
  return stored === undefined ? 0 : decodeSession(stored).kept.count
}

/** Deletes a session with all its results, because its lease ends. */
export function forgetSession (view: View, lease: number): void {
  const stored = view.record('answer', sessionKey(lease))
  if (stored === undefined) return
  const { kept } = decodeSession(stored)
  if (view.hasQuota) countResults(view, lease, -kept.bytes)
  for (const sequence of kept.sequences()) view.deleteRecord('answer', answerKey(lease, sequence))
  view.deleteRecord('answer', sessionKey(lease))
}

/** Returns a result that the session's record lists. If it is missing, this must fail: otherwise the command would be run again. */
function answerOf (view: View, lease: number, sequence: number): Uint8Array {
  const answer = view.record('answer', answerKey(lease, sequence))
  if (answer === undefined) throw new CodecError(`result ${sequence} of session ${lease} is missing`)
  return answer
}

/** A session and its lease have the same key in their tables. */
const leaseExists = (view: View, key: Uint8Array): boolean => view.record('lease', key) !== undefined

const isFull = ({ kept }: SessionRecord): boolean => kept.count >= MAX_SESSION_ANSWERS || kept.bytes >= MAX_SESSION_BYTES
