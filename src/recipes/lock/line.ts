import { ConflictError, LockLostError } from '../../errors.js'
import { byteString, equalBytes, keyAfter } from '../../base/bytes.js'
import { numberedKey } from '../shared/names.js'
import { enterLine } from './entry.js'
import { Ticket, failureReason, revokeSoon } from './ticket.js'
import { retryTransient, watchUntil } from '../shared/waiting.js'
import { LinkedSignal } from '../../base/async/signals.js'
import type { LineView } from './ticket.js'
import type { LeaseOptions, Row } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'

/** A new ticket, and those ahead of it if they are known without a read. */
export interface Place { readonly ticket: Ticket, readonly ahead: LineView | undefined }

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

  /** Takes a ticket at the end of the line, with one log entry if the group can. `withValues`: those ahead are needed with their values. */
  async enter (value: Uint8Array, withValues: boolean, options: LeaseOptions): Promise<Place> {
    const entry = await enterLine(this.context, { prefix: this.prefix, value, withValues }, options)
    if (entry === undefined) return { ticket: await this.join(value, options), ahead: undefined }
    const { lease, own, ahead } = entry
    return { ticket: new Ticket(this.context, this.what, lease, own.key, own.createRevision), ahead }
  }

  /** Takes a ticket with a grant and a transaction, which every group knows. If that fails, revokes the lease again. */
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

  /** Returns the tickets ahead of a place, the nearest one last. Reads them if they are not known. `check` may reject them. */
  async ahead ({ ticket, ahead: known }: Place, caller: AbortSignal | undefined, check?: CheckTickets): Promise<LineView> {
    const ahead = known ?? await this.#readAhead(ticket, caller)
    check?.(ahead.tickets)
    // If the process was paused while it waited for the response, the lease may have ended in the meantime.
    ticket.throwIfEnded()
    return ahead
  }

  /** Waits for any change after the given revision. */
  async waitForChange (revision: number, signal: AbortSignal): Promise<void> {
    await watchUntil(this.context, { prefix: this.prefix }, revision, signal, () => true)
  }

  async #readAhead (ticket: Ticket, caller: AbortSignal | undefined): Promise<LineView> {
    using linked = new LinkedSignal([caller, ticket.signal])
    const { signal } = linked
    const { tickets, revision } = await retryTransient(this.context, signal, async () => await this.read({ signal }))
    const mine = tickets.findIndex(row => row.createRevision === ticket.token && equalBytes(row.key, ticket.key))
    if (mine === -1) throw this.#lost()
    return { tickets: tickets.slice(0, mine), revision }
  }

  /**
   * Waits until fewer than `permits` of the tickets `ahead` are left. Rejects when the signal aborts or the place is lost.
   *
   * Far back in the line of a lock, a participant watches only the ticket that is two places ahead, and reads the line when that goes. So a
   * release wakes two waiters and not all, and the first of them needs no read.
   */
  async waitForTurn (ticket: Ticket, ahead: LineView, permits: number, caller: AbortSignal | undefined): Promise<void> {
    using linked = new LinkedSignal([caller, ticket.signal])
    const { signal } = linked
    for (let view = ahead; view.tickets.length >= permits; view = await this.#readAhead(ticket, signal)) {
      const { tickets, revision } = view
      if (permits === 1 && tickets.length > 2) {
        const { key } = tickets[tickets.length - 2]
        await watchUntil(this.context, { key }, revision, signal, batch => batch.some(({ type }) => type === 'delete'))
      } else if (await this.#follow(ticket, view, permits, signal)) break
    }
    // See `ahead`.
    ticket.throwIfEnded()
  }

  /**
   * Follows the tickets ahead and this one in one watch, because its lease may be revoked without its knowing. Returns true once it is this
   * ticket's turn, and false after a gap in the history.
   */
  async #follow (ticket: Ticket, { tickets, revision }: LineView, permits: number, signal: AbortSignal): Promise<boolean> {
    const staying = new Set(tickets.map(({ key }) => byteString(key)))
    const keys = [ticket.key, ...tickets.map(({ key }) => key)].sort((a, b) => Buffer.compare(a, b))
    return await watchUntil(this.context, { from: keys[0], to: keyAfter(keys[keys.length - 1]) }, revision, signal, batch => {
      for (const { type, key } of batch) {
        if (type !== 'delete') continue
        if (equalBytes(key, ticket.key)) throw this.#lost()
        staying.delete(byteString(key))
      }
      return staying.size < permits
    })
  }

  #lost (): LockLostError { return new LockLostError(`${this.what}: the place in the line is lost, because its lease has ended`) }
}
