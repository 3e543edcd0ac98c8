import { byteString, isBefore, keyAfter, prefixEnd } from '../../base/bytes.js'
import { dueSpan, isEntryOf, readTime } from '../rules/clock.js'
import { ownerPrefix } from '../rules/tick.js'
import type { DueWatcherInit, TimedGroup } from './due-watcher.js'
import type { DueIndex } from '../rules/clock.js'

/** More due entries than these are a backlog. */
const FEW_ENTRIES = 100
/** Number of entries in one tick of a backlog. Others wait for a whole tick, but each tick also reads three ranges and needs a commit. */
export const SHARED_ENTRIES = 500
/** Maximum bytes of the keys in one tick. */
const MAX_NAMED_BYTES = 256 * 1024
/** Number of entries that one owner has in memory, and that one read returns. */
const PAGE = 1_000
/** With this many entries in memory, the index is read no further. */
const MAX_KNOWN = 100_000

/** The due entries of one owner, in their order. From `rest` on, they are not in memory. */
interface Share { keys: Uint8Array[], rest?: Uint8Array | undefined }

/**
 * Shares the ticks of a backlog among its owners: each queue, and all keys with a ttl together. A plain tick handles the earliest entries,
 * so all others would wait for the whole backlog.
 *
 * The leader reads each due entry once, and names the entries of each tick. It exists while this member leads.
 */
export class DueShares {
  /** By owner. The one that was served longest ago comes first. */
  readonly #shares = new Map<string, Share>()
  /** All entries below this key belong to a share. Undefined without a backlog. */
  #end: Uint8Array | undefined
  /** The owners whose entries the last tick has named. */
  readonly #served: string[] = []

  constructor (private readonly index: DueIndex, private readonly init: DueWatcherInit & { readonly group: TimedGroup }) {}

  /** Call this for each row of the clock that was written. */
  written (key: Uint8Array): void {
    if (this.#end !== undefined && isEntryOf(this.index, key) && isBefore(key, this.#end)) this.#add(key)
  }

  /** Proposes a tick for what is due at `now`. `encode` gets the entries to name, or undefined for a plain tick. */
  async tick (now: number, encode: (entries: Uint8Array[] | undefined) => Uint8Array): Promise<void> {
    const { group } = this.init
    const entries = await this.#next(now).catch((error: unknown) => {
      // The shares may lack entries now.
      this.#forget()
      throw error
    })
    await group.propose([encode(entries)])
  }

  /** Returns the entries of the next tick, or undefined if there is no backlog. */
  async #next (now: number): Promise<Uint8Array[] | undefined> {
    const { index, init: { state } } = this
    const due = dueSpan(index, readTime(state.rowNow(index.head)?.value), now)
    await this.#dropHandled()
    // A date can go back.
    if (this.#shares.size === 0 || isBefore(due.to, this.#end ?? due.to)) {
      this.#forget()
      if (!(await state.rows({ ...due, limit: FEW_ENTRIES, keysOnly: true })).more) return undefined
    }
    const from = this.#end ?? due.from
    // Before the read, which may miss what is written meanwhile.
    this.#end = due.to
    await this.#readOn(from, due.to)
    const entries = this.#inTurn()
    return entries.length === 0 ? undefined : entries.map(key => key.subarray(index.rows.length))
  }

  #forget (): void {
    this.#shares.clear()
    this.#end = undefined
  }

  /** Asks the state what is left, because a tick may end early, and callers remove entries too. */
  async #dropHandled (): Promise<void> {
    for (const owner of this.#served.splice(0)) {
      const share = this.#shares.get(owner)
      const left = share?.keys.findIndex(key => this.init.state.rowNow(key) !== undefined) ?? 0
      if (share === undefined || left === 0) continue
      share.keys = left === -1 ? [] : share.keys.slice(left)
      if (share.keys.length === 0) await this.#refill(owner, share)
      this.#shares.delete(owner)
      if (share.keys.length > 0) this.#shares.set(owner, share)
    }
  }

  async #readOn (start: Uint8Array, to: Uint8Array): Promise<void> {
    for (let from: Uint8Array | undefined = start; from !== undefined;) {
      if ([...this.#shares.values()].reduce((sum, { keys }) => sum + keys.length, 0) >= MAX_KNOWN) {
        this.#end = from
        return
      }
      from = await this.#readPage(from, to, () => true)
    }
  }

  async #refill (owner: string, share: Share): Promise<void> {
    let from = share.rest
    share.rest = undefined
    while (from !== undefined && share.keys.length < PAGE) {
      from = await this.#readPage(from, this.#end as Uint8Array, other => other === owner)
    }
    if (from !== undefined) leaveFrom(share, from)
  }

  /** Adds a page of entries to the shares of the wanted owners. Returns the key to go on from, or undefined at the end. */
  async #readPage (from: Uint8Array, to: Uint8Array, isWanted: (owner: string) => boolean): Promise<Uint8Array | undefined> {
    if (!isBefore(from, to)) return undefined
    const { rows, more } = await this.init.state.rows({ from, to, limit: PAGE, keysOnly: true })
    for (const { key } of rows) if (isWanted(this.#ownerOf(key))) this.#add(key)
    const last = rows.at(-1)?.key
    if (!more || last === undefined) return undefined
    const owner = this.#ownerOf(last)
    const needsMore = isWanted(owner) && this.#shares.get(owner)?.rest === undefined
    // Skips the other entries that this owner has for the same millisecond.
    return needsMore ? keyAfter(last) : prefixEnd(ownerPrefix(last, this.index))
  }

  #add (key: Uint8Array): void {
    const owner = this.#ownerOf(key)
    const share = this.#shares.get(owner) ?? { keys: [] }
    this.#shares.set(owner, share)
    if (share.rest === undefined && share.keys.length < PAGE) share.keys.push(key)
    else leaveFrom(share, key)
  }

  /** Returns the first entry of each owner, then the second one, and so on. */
  #inTurn (): Uint8Array[] {
    const entries: Uint8Array[] = []
    let bytes = 0
    for (let round = 0, shares = [...this.#shares]; shares.length > 0; round++) {
      shares = shares.filter(([, { keys }]) => round < keys.length)
      for (const [owner, { keys }] of shares) {
        if (entries.length === SHARED_ENTRIES || bytes >= MAX_NAMED_BYTES) return entries
        if (round === 0) this.#served.push(owner)
        entries.push(keys[round])
        bytes += keys[round].length
      }
    }
    return entries
  }

  #ownerOf (key: Uint8Array): string { return byteString(ownerPrefix(key, this.index).subarray(this.index.rows.length + 8)) }
}

function leaveFrom (share: Share, key: Uint8Array): void {
  if (share.rest === undefined || isBefore(key, share.rest)) share.rest = key
}
