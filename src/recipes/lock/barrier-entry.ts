import { ConflictError } from '../../errors.js'
import { byteString } from '../../base/bytes.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { keyInGroup } from '../shared/granting-group.js'
import { retryTransient } from '../shared/waiting.js'
import { CHECKERS, countOf, hasConfirmed, isCandidate, isWaiting, noteKey, PRESENCE, rollOf, says } from './roll-call.js'
import type { Call, Participant, Roll } from './roll-call.js'
import type { Ticket } from './ticket.js'
import type { WaitQueue } from './wait-queue.js'
import type { Row, WatchEvent } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'

/** Time without any response after which the silent participants count as absent, in ms. */
const FIRST_PATIENCE_MS = 500
const MAX_PATIENCE_MS = 60_000

/** The wait of one ticket of a double barrier for its round. */
export class BarrierEntry {
  /** The call that this participant makes. A confirmation before the revision `since` may be of one that has died meanwhile. */
  #calling: { readonly purpose: Call['purpose'], readonly since: number } | undefined
  /** This participant will never make a call, so it reads only its own rows. */
  #isOwnOnly = false
  /** The tokens of the tickets that this participant has marked as absent. */
  readonly #absent = new Set<number>()
  #patience = FIRST_PATIENCE_MS

  constructor (
    private readonly context: RecipeContext, private readonly queue: WaitQueue, private readonly ticket: Ticket,
    private readonly count: number, private readonly signal: AbortSignal
  ) {}

  /** Waits until the ticket belongs to a round, and returns the round. */
  async waitForRound (): Promise<Uint8Array> {
    for (;;) {
      const round = await retryTransient(this.context, this.signal, async () => await this.#step())
      if (round !== undefined) return round
    }
  }

  /** Reads the participants ahead. Then makes one write, or waits for a change. */
  async #step (): Promise<Uint8Array | undefined> {
    const { queue, ticket, count, signal } = this
    const where = (row: Row, next: Row | undefined): boolean => isCandidate(row, next, count)
    const view = await queue.readAhead(ticket, { count: this.#isOwnOnly ? 0 : count + CHECKERS, where }, { signal })
    if (!isWaiting(view.own)) return view.own.value
    const roll = rollOf(view, count, this.#isOwnOnly)
    const { own, watched, call } = roll
    this.#isOwnOnly = call === undefined && watched.length === 0
    if (watched.some(one => this.#absent.has(one.ticket.createRevision) && says(one.note, PRESENCE.here))) this.#bePatient()
    if (call?.purpose !== this.#calling?.purpose) this.#calling = undefined
    if (own.note !== undefined && !says(own.note, PRESENCE.here)) await this.#writeNotes([own], PRESENCE.here)
    else if (call === undefined) await this.#waitForChange(roll, view.revision, signal)
    else await this.#call(roll, call, view.revision)
    return undefined
  }

  async #call (roll: Roll, { purpose, called }: Call, revision: number): Promise<void> {
    if (this.#calling === undefined && purpose === 'check' && await this.#changesSoon(roll, revision)) return
    const { since } = this.#calling ??= { purpose, since: revision }
    const silent = called.filter(one => !hasConfirmed(one, since))
    const unasked = silent.filter(({ note }) => !says(note, PRESENCE.asked))
    if (unasked.length > 0) await this.#writeNotes(unasked, PRESENCE.asked)
    else if (silent.length > 0 && await this.#changesSoon(roll, revision)) return
    else if (purpose === 'conflict') {
      const theirs = countOf(called[0].ticket)
      throw new ConflictError(`${this.queue.what} waits for ${theirs} participants, not ${this.count}: all must pass the same count`)
    } else if (silent.length > 0) await this.#markAbsent(silent)
    else if (purpose === 'start') await this.#startRound([...called, roll.own].map(({ ticket }) => ticket))
    else this.#bePatient()
  }

  /** Lets later participants take the places of these. */
  async #markAbsent (silent: readonly Participant[]): Promise<void> {
    this.#calling = undefined
    for (const { ticket } of silent) this.#absent.add(ticket.createRevision)
    await this.#writeNotes(silent, PRESENCE.absent)
  }

  /** Begins anew with twice the patience, because others were only slow. Otherwise they could miss every call. */
  #bePatient (): void {
    this.#calling = undefined
    this.#absent.clear()
    this.#patience = Math.min(2 * this.#patience, MAX_PATIENCE_MS)
  }

  /** Waits for a change, and returns false if the patience ends first. */
  async #changesSoon (roll: Roll, revision: number): Promise<boolean> {
    const late = new Error('nothing has changed')
    using limited = new LinkedSignal([this.signal])
    limited.limit(this.context.clock, this.#patience, () => late)
    try {
      await this.#waitForChange(roll, revision, limited.signal)
      return true
    } catch (error) {
      if (limited.signal.reason !== late) throw error
      return false
    }
  }

  async #waitForChange ({ own, watched }: Roll, revision: number, signal: AbortSignal): Promise<void> {
    const keys = [own, ...watched].flatMap(({ ticket }) => [ticket.key, noteKey(ticket.key)])
    const present = watched.filter(({ note }) => this.#calling === undefined && !says(note, PRESENCE.absent))
    // The call of another participant matters only if it finds one absent.
    const quiet = new Set(present.map(({ ticket }) => byteString(noteKey(ticket.key))))
    const matters = ({ key, row }: WatchEvent): boolean => !quiet.has(byteString(key)) || says(row, PRESENCE.absent)
    await this.queue.waitForChange(keys, revision, signal, matters)
  }

  /** Writes all of these notes or, if one has changed since it was read, none. */
  async #writeNotes (participants: readonly Participant[], value: Uint8Array): Promise<void> {
    const notes = participants.flatMap(({ note }) => note ?? [])
    await this.context.kv.txn({
      compare: notes.map(({ key, modRevision }) => ({ key: keyInGroup(key, this.ticket.lease), modRevision })),
      then: notes.map(({ key, lease }) => ({ type: 'set', key, value, lease }))
    }, { signal: this.signal })
  }

  /** Starts a round for the whole group or, if one of its participants has left in the meantime, for nobody. */
  async #startRound (group: readonly Row[]): Promise<void> {
    const round = `round ${String(group.at(-1)?.createRevision)}`
    await this.context.kv.txn({
      compare: group.map(({ key, createRevision }) => ({ key: keyInGroup(key, this.ticket.lease), createRevision, version: 1 })),
      then: group.map(({ key, lease }) => ({ type: 'set', key, value: round, lease }))
    }, { signal: this.signal })
  }
}
