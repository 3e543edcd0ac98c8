import { ConflictError, LockLostError } from '../../errors.js'
import { byteString, equalBytes } from '../../base/bytes.js'
import { numberedKey } from '../shared/names.js'
import { Ticket, failureReason, revokeSoon } from './ticket.js'
import { retryTransient, watchUntil } from '../shared/waiting.js'
import { LinkedSignal } from '../../base/async/signals.js'
import type { LeaseOptions, Row } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'

/** The tickets in a line, in the order of their arrival, as of a revision. */
export interface LineView { readonly tickets: readonly Row[], readonly revision: number }

/** Checks other tickets in the line, and throws if this participant does not match them. */
export type CheckTickets = (others: readonly Row[]) => void

/**
 * A waiting line, the basis of locks, semaphores, elections and double barriers. Each participant creates a key under `prefix`, with a
 * lease of its own. The line is ordered by the create revisions of these keys. The log gives later writes higher revisions, so nobody can
 * get ahead of an existing ticket. Once nobody is ahead of a participant, it stays first for as long as its lease lives.
 *
 * A ticket costs one small key, which is deleted with its lease. A group has at most 100,000 leases.
 */
export class Line {
  /** @param what - names the line in messages, for example `The lock "backup"` */
  constructor (private readonly context: RecipeContext, readonly what: string, readonly prefix: Uint8Array) {}

  /** Takes a ticket at the end of the line. If that fails, revokes the lease again. */
  async join (value: Uint8Array, options: LeaseOptions): Promise<Ticket> {
    const lease = await this.context.kv.lease(options).catch((error: unknown) => {
      options.signal?.throwIfAborted()
      throw error
    })
    using linked = new LinkedSignal([options.signal, lease.signal])
    try {
      const { key, token } = await this.#createKey(lease.id, value, linked.signal)
      return new Ticket(this.context, this.what, lease, key, token)
    } catch (error) {
      await revokeSoon(this.context, lease)
      throw failureReason(error, options.signal, lease.signal, this.what)
    }
  }

  /**
   * Creates the key of a lease, and retries if the response is lost. A repetition does no harm: the key is only set if it does not exist,
   * and a delayed request that arrives after the lease has ended is refused.
   */
  async #createKey (lease: number, value: Uint8Array, signal: AbortSignal): Promise<{ key: Uint8Array, token: number }> {
    const { kv } = this.context
    const key = numberedKey(this.prefix, lease)
    return await retryTransient(this.context, signal, async () => {
      const { succeeded, revision, results: [result] } = await kv.txn({
        compare: [{ key, exists: false }],
        then: [{ type: 'set', key, value, lease }],
        else: [{ type: 'get', key }]
      }, { signal })
      if (succeeded) return { key, token: revision }
      if (result?.type !== 'get' || result.row?.lease !== lease) {
        throw new ConflictError(`${this.what}: the key of lease ${lease} was created by another program`)
      }
      return { key, token: result.row.createRevision }
    })
  }

  /**
   * Reads all tickets. A long line is read in pages, each at its own revision, and `revision` is that of the first page. So participants
   * that leave during the read may or may not be included, but everyone who is there all the time is.
   */
  async read (options: AbortOptions): Promise<LineView> {
    const { kv } = this.context
    const rows: Row[] = []
    let page = await kv.scan({ ...options, prefix: this.prefix })
    const { revision } = page
    rows.push(...page.rows)
    while (page.next !== undefined) {
      page = await kv.scan({ ...options, prefix: this.prefix, after: page.next })
      rows.push(...page.rows)
    }
    return { tickets: rows.sort((a, b) => a.createRevision - b.createRevision), revision }
  }

  /** Returns whether fewer than `permits` tickets are taken. */
  async hasRoom (permits: number, options: AbortOptions, check?: CheckTickets): Promise<boolean> {
    const { rows } = await this.context.kv.scan({ ...options, prefix: this.prefix, limit: permits })
    check?.(rows)
    return rows.length < permits
  }

  /** Returns whether fewer than `permits` participants are ahead of the ticket. */
  async isTurn (ticket: Ticket, permits: number, caller: AbortSignal | undefined, check?: CheckTickets): Promise<boolean> {
    using linked = new LinkedSignal([caller, ticket.signal])
    const { tickets } = await retryTransient(this.context, linked.signal, async () => await this.#readAhead(ticket, linked.signal, check))
    // See `waitForTurn`.
    if (ticket.signal.aborted) throw ticket.signal.reason
    return tickets.length < permits
  }

  /** Waits for any change after the given revision. */
  async waitForChange (revision: number, signal: AbortSignal): Promise<void> {
    await watchUntil(this.context, { prefix: this.prefix }, revision, signal, () => true)
  }

  /** Returns the tickets ahead of a ticket, the nearest one last. `check` may reject them. */
  async #readAhead (ticket: Ticket, signal: AbortSignal, check?: CheckTickets): Promise<LineView> {
    const { tickets, revision } = await this.read({ signal })
    const mine = tickets.findIndex(row => row.createRevision === ticket.token && equalBytes(row.key, ticket.key))
    if (mine === -1) throw new LockLostError(`${this.what}: the place in the line is lost, because its lease has ended`)
    const ahead = tickets.slice(0, mine)
    check?.(ahead)
    return { tickets: ahead, revision }
  }

  /** Waits until fewer than `permits` participants are ahead. Rejects when the signal aborts or the place is lost. */
  async waitForTurn (ticket: Ticket, permits: number, signal: AbortSignal, check?: CheckTickets): Promise<void> {
    using linked = new LinkedSignal([signal, ticket.signal])
    for (;;) {
      // Read the line again after each departure: the participant that left may have been a waiter, not a holder.
      const read = async (): Promise<LineView> => await this.#readAhead(ticket, linked.signal, check)
      const { tickets, revision } = await retryTransient(this.context, linked.signal, read)
      // If the process was paused while it waited for the response, the lease may have ended in the meantime.
      if (ticket.signal.aborted) throw ticket.signal.reason
      if (tickets.length < permits) return
      await this.#waitForDepartures(tickets, permits, revision, linked.signal)
    }
  }

  /**
   * Waits until enough participants have left that it may be this one's turn. With one permit, only the key next ahead is watched, so a
   * release wakes one waiter and not all. With more permits, any of those ahead may be the one that leaves.
   */
  async #waitForDepartures (ahead: readonly Row[], permits: number, revision: number, signal: AbortSignal): Promise<void> {
    const awaited = permits === 1 ? ahead.slice(-1) : ahead
    const staying = new Set(awaited.map(({ key }) => byteString(key)))
    const [last] = awaited
    const range = permits === 1 && last !== undefined ? { key: last.key } : { prefix: this.prefix }
    await watchUntil(this.context, range, revision, signal, batch => {
      for (const event of batch) if (event.type === 'delete') staying.delete(byteString(event.key))
      return staying.size < permits
    })
  }
}
