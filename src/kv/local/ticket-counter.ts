import { byteString } from '../../base/bytes.js'
import { UnavailableError } from '../../errors.js'
import { visitKeyPages } from '../../machine/key-pages.js'
import type { KvChange } from '../commands/kv-types.js'
import type { KvState } from '../../machine/types.js'
import type { TicketCount } from '../../recipes/shared/context.js'

/** The tickets of one wait queue. */
interface Tickets {
  /** The create revision of each key. */
  readonly tokens: Map<string, number>
  /** `tokens` has every ticket that was created up to this revision and still exists. */
  revision: number
  /** During the first read of the store: the keys that have changed meanwhile, and whose rows may be out of date. */
  changed: Set<string> | undefined
  reading?: Promise<void>
}

/**
 * Counts the tickets of wait queues on this member, so that a caller need not read all of them to learn that it has a permit. It reads
 * a wait queue from the store once, and then follows its changes until it is empty.
 */
export class TicketCounter {
  /** By prefix. Undefined while none is followed, so that other namespaces pay nothing. */
  #followed: Map<string, Tickets> | undefined
  #stopObserving: (() => void) | undefined

  constructor (private readonly state: Pick<KvState, 'rows' | 'observe'>) {}

  /** `prefix` begins and ends with a zero byte, and has no other. */
  async count (prefix: Uint8Array, permits: number): Promise<TicketCount> {
    const name = byteString(prefix)
    const tickets = this.#followed?.get(name) ?? this.#follow(name)
    await (tickets.reading ??= this.#read(prefix, tickets).catch((error: unknown) => {
      this.#forget(name, tickets)
      throw error
    }))
    const { tokens, revision } = tickets
    if (tokens.size > 0 && this.#followed?.get(name) !== tickets) {
      throw new UnavailableError('A snapshot has replaced the state while its tickets were counted: try again')
    }
    if (tokens.size === 0) this.#forget(name, tickets)
    const lastAdmitted = tokens.size <= permits ? revision : Float64Array.from(tokens.values()).sort()[permits - 1]
    return { revision, count: tokens.size, admittedUpTo: Math.min(revision, lastAdmitted) }
  }

  #follow (name: string): Tickets {
    const tickets: Tickets = { tokens: new Map(), revision: 0, changed: new Set() }
    this.#followed = (this.#followed ?? new Map<string, Tickets>()).set(name, tickets)
    this.#stopObserving ??= this.state.observe({
      changed: changes => { for (const change of changes) this.#note(change) },
      replaced: () => { for (const followed of this.#followed ?? []) this.#forget(...followed) }
    })
    return tickets
  }

  #forget (name: string, tickets: Tickets): void {
    if (this.#followed?.get(name) === tickets) this.#followed.delete(name)
    if (this.#followed?.size !== 0) return
    this.#stopObserving?.()
    this.#followed = this.#stopObserving = undefined
  }

  async #read (prefix: Uint8Array, tickets: Tickets): Promise<void> {
    await visitKeyPages(this.state, prefix, ({ rows, revision }, isFirst) => {
      if (isFirst) tickets.revision = Math.max(tickets.revision, revision)
      for (const { key, createRevision } of rows) {
        if (tickets.changed?.has(byteString(key)) !== true) tickets.tokens.set(byteString(key), createRevision)
      }
    })
    tickets.changed = undefined
  }

  #note ({ revision, events }: KvChange): void {
    for (const event of events) {
      const key = event.type === 'put' ? event.row.key : event.key
      if (key[0] !== 0) continue
      const name = byteString(key.subarray(0, key.indexOf(0, 1) + 1))
      const tickets = this.#followed?.get(name)
      if (tickets === undefined) continue
      if (event.type === 'put') tickets.tokens.set(byteString(key), event.row.createRevision)
      else tickets.tokens.delete(byteString(key))
      tickets.changed?.add(byteString(key))
      tickets.revision = Math.max(tickets.revision, revision)
      if (tickets.tokens.size === 0 && tickets.changed === undefined) this.#forget(name, tickets)
    }
  }
}
