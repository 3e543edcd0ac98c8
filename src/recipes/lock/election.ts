import { raceSignal } from 'race-signal'
import { InvalidArgumentError, LockLostError } from '../../errors.js'
import { checkOptions, checkSignal, toBytes } from '../../base/arguments.js'
import { byteString, copyOf, equalBytes } from '../../base/bytes.js'
import { ClosableIterator } from '../shared/closable-iterator.js'
import { WaitQueue } from './wait-queue.js'
import { ownPrefix } from '../shared/names.js'
import { resolveTtl } from '../shared/lease-ttl.js'
import { lead } from './lead.js'
import { HeldTicket } from './ticket.js'
import { takeTurn } from './turns.js'
import { handleWatchError, hasShutDown, retryTransient, slowDown } from '../shared/waiting.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { printAs, withSummary } from '../../base/print-as.js'
import type { Held, Ticket } from './ticket.js'
import type { TurnOptions } from './turns.js'
import type { LeaseOptions, Row, Value, WatchEvent } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'

/** The current leader: the value that it proclaims, and the token of its leadership. */
export interface Leader { readonly value: Uint8Array, readonly token: number }

/** A leadership that this process holds. See {@link Held}. */
export interface Leadership extends Held {
  /** Changes the value that observers see. Throws LockLostError if the leadership is lost. */
  proclaim: (value: Value, options?: AbortOptions) => Promise<void>
  /** Ends the leadership, so that the next candidate leads. Does nothing if its lease has ended. */
  resign: (options?: AbortOptions) => Promise<void>
}

export interface Election {
  readonly name: string
  /**
   * Runs `handler` whenever this process leads. The handler should work until the signal of its leadership aborts. When it returns or
   * throws, the leadership passes on, and this process campaigns again after a back-off. It does so after an outage, too. Calls of the
   * handler never overlap, and its errors become warnings. Observers see `value`.
   *
   * A shutdown or `options.signal` aborts the handler's signal at once. The call then resolves when the handler has ended.
   *
   * @throws ClosedError if the handle is closed; an error that no further campaign can mend, such as NotAuthorizedError
   */
  lead: (value: Value, handler: (leadership: Leadership) => unknown, options?: LeaseOptions) => Promise<void>
  /**
   * Waits until all earlier candidates are gone, then leads. Observers see `value`: an address or a name, for example. Unlike `lead`, it
   * rejects if an outage outlasts the `ttl`.
   */
  campaign: (value: Value, options?: TurnOptions) => Promise<Leadership>
  leader: (options?: AbortOptions) => Promise<Leader | undefined>
  /**
   * Yields the current leader (undefined if there is none), then every change of leader or value, in order. If history is compacted before
   * the reader gets to it, changes are skipped, and the current leader comes next.
   */
  observe: (options?: AbortOptions) => AsyncIterableIterator<Leader | undefined>
}

export function election (context: RecipeContext, name: string): Election {
  const queue = new WaitQueue(context, `The leadership of "${String(name)}"`, ownPrefix('election', name), true)
  return withSummary('Election', ['name'], {
    name,
    async lead (value, handler, options = {}) {
      checkOptions(options, ['ttl', 'signal'], 'the options of lead')
      const turn = { value: toBytes(value, 'The value of a leader'), permits: 1 }
      if (typeof handler !== 'function') throw new InvalidArgumentError(`The handler of lead must be a function, got ${typeof handler}`)
      const { ttl } = options
      // During a shutdown, no campaign would check it.
      resolveTtl(ttl)
      await lead(context, {
        name,
        campaign: async signal => await takeTurn(context, queue, turn, { ttl, signal }),
        handler: ticket => handler(new HeldLeadership(context, name, ticket))
      }, options.signal)
    },
    async campaign (value, options = {}) {
      checkOptions(options, ['ttl', 'signal', 'wait'], 'the options of a campaign')
      const bytes = toBytes(value, 'The value of a leader')
      return new HeldLeadership(context, name, await takeTurn(context, queue, { value: bytes, permits: 1 }, options))
    },
    async leader (options = {}) {
      checkSignal(options, 'leader')
      const first = await queue.first(options)
      return leaderOf(first === undefined ? [] : [first])
    },
    observe (options = {}) {
      checkOptions(options, ['signal'], 'the options of observe')
      return new ClosableIterator(left => observe(context, queue, [options.signal, left]))
    }
  })
}

class HeldLeadership extends HeldTicket implements Leadership {
  static { printAs(this, 'Leadership', ['token'], ['name']) }

  /** Revision of the last write to our key. Nobody else writes it. */
  #written: number
  #proclaiming: Promise<unknown> = Promise.resolve()

  constructor (private readonly own: RecipeContext, name: string, ticket: Ticket) {
    super(own, name, ticket)
    this.#written = ticket.token
  }

  async proclaim (value: Value, options?: AbortOptions): Promise<void> {
    checkSignal(options, 'proclaim')
    const bytes = toBytes(value, 'The value of a leader')
    // Proclamations are written one after the other, because each one compares the revision of the previous write.
    const writing = this.#proclaiming.then(async () => { await this.#write(bytes, options?.signal) })
    this.#proclaiming = writing.catch(() => { /* reported to its caller */ })
    // A caller that gives up does not wait for earlier proclamations. Its own is skipped when its turn comes.
    await raceSignal(writing, options?.signal)
  }

  async resign (options?: AbortOptions): Promise<void> { await this.release(options) }

  /**
   * Writes a value, and retries if the response is lost. The transaction compares the revision of the previous write, so a delayed request
   * changes nothing, and an older value never comes back.
   */
  async #write (value: Uint8Array, caller: AbortSignal | undefined): Promise<void> {
    const { key, ticket: { lease } } = this
    using linked = new LinkedSignal([caller, this.signal])
    await retryTransient(this.own, linked.signal, async () => {
      const { succeeded, revision, results: [found] } = await this.own.kv.txn({
        compare: [{ ...this.fence(), modRevision: this.#written }],
        then: [{ type: 'set', key, value, lease: lease.id }],
        else: [{ type: 'get', key }]
      }, { signal: linked.signal })
      const row = found?.type === 'get' ? found.row : undefined
      if (succeeded) this.#written = revision
      else if (row === undefined || row.createRevision !== this.token) {
        throw new LockLostError(`${this.ticket.what} is lost, because its lease has ended`)
      } else {
        // An earlier proclamation was written although its caller had given up. Continue from its revision.
        this.#written = row.modRevision
        if (!equalBytes(row.value, value)) return await this.#write(value, linked.signal)
      }
    })
  }
}

/** See {@link Election.observe}. */
async function * observe (
  context: RecipeContext, queue: WaitQueue, until: ReadonlyArray<AbortSignal | undefined>
): AsyncGenerator<Leader | undefined, void, undefined> {
  if (hasShutDown(context)) await slowDown()
  using linked = new LinkedSignal([context.signal, ...until])
  const { signal } = linked
  let reported: { leader: Leader | undefined } | undefined
  const isNews = (leader: Leader | undefined): boolean => {
    const isSame = reported !== undefined && sameLeader(reported.leader, leader)
    reported = { leader }
    return !isSame
  }
  for (;;) {
    const { tickets, revision } = await retryTransient(context, signal, async () => await queue.read({ signal }))
    const candidates = new Map(tickets.map(row => [byteString(row.key), row]))
    const now = leaderOf(tickets)
    if (isNews(now)) yield copyOfLeader(now)
    try {
      await using watch = await context.kv.watch({ prefix: queue.prefix, revision: revision + 1, signal })
      for (;;) {
        for (const events of byRevision(await watch.nextBatch())) {
          for (const { key, row } of events) {
            if (row === undefined) candidates.delete(byteString(key))
            // A read of several pages may already have returned a later value.
            else if (row.modRevision >= (candidates.get(byteString(key))?.modRevision ?? 0)) candidates.set(byteString(key), row)
          }
          const next = leaderOf(candidates.values())
          if (isNews(next)) yield copyOfLeader(next)
        }
      }
    } catch (error) {
      await handleWatchError(context, error, signal)
    }
  }
}

/** Groups events by revision, so that a leader that led for a single revision is reported, too. */
function byRevision (events: readonly WatchEvent[]): Iterable<WatchEvent[]> {
  const revisions = new Map<number, WatchEvent[]>()
  for (const event of events) {
    const before = revisions.get(event.revision)
    if (before === undefined) revisions.set(event.revision, [event])
    else before.push(event)
  }
  return revisions.values()
}

function leaderOf (rows: Iterable<Row>): Leader | undefined {
  let first: Row | undefined
  for (const row of rows) if (first === undefined || row.createRevision < first.createRevision) first = row
  return first === undefined ? undefined : { value: first.value, token: first.createRevision }
}

/** The observer compares later values with the original, and the program may write into its own. */
function copyOfLeader (leader: Leader | undefined): Leader | undefined {
  return leader === undefined ? undefined : { value: copyOf(leader.value), token: leader.token }
}

function sameLeader (a: Leader | undefined, b: Leader | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  return a.token === b.token && equalBytes(a.value, b.value)
}
