import { assert, assertIndex, fail, LostEntriesError } from './assert.js'
import { TermRuns } from './term-runs.js'
import { EntryWindow, entryBytes } from './window.js'
import type { Entry, InitialState, RestingMember, SnapshotMeta, UnappliedLog } from './types.js'

/**
 * The log of one member. These indexes say how far each step has come:
 *
 *     prevIndex ≤ applied ≤ handedOut ≤ commit ≤ lastIndex      handedOut ≤ stored ≤ written ≤ lastIndex
 *
 * `written`: passed to storage. `stored`: durable. `handedOut`: passed to the state machine. `commit` can be higher than `stored`, because
 * a majority of other members is enough. The last entries are in memory: all that are not stored or not applied, and others up to a limit.
 */
export class RaftLog {
  /** Index and term of the entry before the first one in the log. Both are 0 if nothing was compacted. */
  prevIndex: number
  prevTerm: number
  commit: number
  handedOut: number
  applied: number
  stored: number
  written: number
  /** Increases with every truncation, snapshot and new term. Storage acknowledgements of an earlier generation are ignored. */
  generation = 1
  /** Bytes of the uncommitted entries. */
  uncommittedBytes = 0
  /** Time of the last entry. */
  lastTime: number
  readonly #terms: TermRuns
  readonly #window: EntryWindow
  readonly #maxCachedBytes: number
  #appliedTime: number
  /** Index before the first entry on disk. It is lower than `prevIndex` until a snapshot that replaces the log is durable. */
  #storedPrev: number
  /** The last slice that was returned. Storage and followers that need the same entries get the same array, so it is encoded only once. */
  #memo: { from: number, to: number, bytes: number, entries: readonly Entry[] } | undefined

  constructor (initial: InitialState | RestingMember, maxCachedBytes: number) {
    const { prevIndex, prevTerm, lastIndex, applied, entries, terms, snapshot, hardState } = initial
    for (const [what, value] of Object.entries({ prevIndex, prevTerm, lastIndex, applied, commit: hardState.commit })) {
      assertIndex(value, what)
    }
    assert(lastIndex >= prevIndex, `the log ends at index ${lastIndex}, before it starts (${prevIndex})`)
    assert(applied >= prevIndex && applied <= lastIndex,
      `the state machine holds index ${applied}, outside of the log ${prevIndex} to ${lastIndex}`)
    assert(hardState.commit <= lastIndex, `index ${hardState.commit} was committed, but the log ends at ${lastIndex}: entries were lost`)
    assert(snapshot === undefined || snapshot.index <= lastIndex, 'the log ends before the snapshot that it was compacted to')
    this.prevIndex = this.#storedPrev = prevIndex
    this.prevTerm = prevTerm
    this.#terms = new TermRuns(terms)
    assert(this.#terms.length > 0 === lastIndex > prevIndex, 'the terms of the log do not cover it')
    const fitting = this.#terms.length === 0 || (this.#terms.firstIndex === prevIndex + 1 && prevTerm <= this.#terms.termAt(prevIndex + 1))
    assert(fitting, 'the terms of the log do not start where it does')
    this.#maxCachedBytes = maxCachedBytes
    this.#window = new EntryWindow(lastIndex + 1 - entries.length)
    for (const entry of entries) {
      const fits = entry.index === this.#window.next && this.termAt(entry.index, lastIndex) === entry.term
      assert(fits, `the entry at index ${entry.index}, term ${entry.term} does not fit the log`)
      this.#window.push(entry)
    }
    const knownTime = 'rest' in initial ? initial.rest.time : undefined
    // Include the last applied entry. Its time is needed, so that the time of the next entry is not earlier.
    const needed = knownTime === undefined ? Math.max(applied, prevIndex + 1) : applied + 1
    const { first } = this.#window
    assert(first <= needed && first > prevIndex, `entries from index ${needed} on are needed, those from ${first} on were found`)
    this.commit = Math.max(hardState.commit, applied, prevIndex, snapshot?.index ?? 0)
    this.handedOut = this.applied = applied
    this.stored = this.written = lastIndex
    this.lastTime = entries.at(-1)?.time ?? knownTime ?? snapshot?.time ?? 0
    this.#appliedTime = this.#window.get(applied)?.time ?? snapshot?.time ?? this.lastTime
    for (let i = this.commit + 1; i <= lastIndex; i++) this.uncommittedBytes += entryBytes(this.#entry(i))
  }

  get lastIndex (): number { return this.#window.next - 1 }
  get termRuns (): InitialState['terms'] { return this.#terms.list }
  get lastTerm (): number { return this.#terms.length > 0 ? this.#terms.lastTerm : this.prevTerm }
  get firstInMemory (): number { return this.#window.first }
  get cachedBytes (): number { return this.#window.bytes }

  /** Returns the term of the entry at `index`. Undefined if the log does not have it, or if it was compacted. */
  termAt (index: number, lastIndex = this.lastIndex): number | undefined {
    if (index === this.prevIndex) return this.prevTerm
    return index > this.prevIndex && index <= lastIndex ? this.#terms.termAt(index) : undefined
  }

  matches (index: number, term: number): boolean { return this.termAt(index) === term }

  /**
   * Returns whether a candidate with this last entry may get a vote: it has a later term, or the same term and no lower index (Raft
   * §5.4.1).
   */
  upToDate (lastIndex: number, lastTerm: number): boolean {
    return lastTerm > this.lastTerm || (lastTerm === this.lastTerm && lastIndex >= this.lastIndex)
  }

  /**
   * Returns the highest index up to `index` whose term is at most `term`. No later entry can match a log that has `term` at `index`, so the
   * search for the common part skips a whole term in one step. The term is 0 if the entry was compacted.
   */
  findConflictByTerm (index: number, term: number): { index: number, term: number } {
    if (index < this.prevIndex) return { index, term: 0 }
    const found = index > this.prevIndex ? this.#terms.lastAtMost(Math.min(index, this.lastIndex), term) : undefined
    if (found !== undefined) return { index: found, term: this.#terms.termAt(found) }
    return this.prevTerm <= term ? { index: this.prevIndex, term: this.prevTerm } : { index: Math.max(0, this.prevIndex - 1), term: 0 }
  }

  append (entry: Entry): void {
    if (entry.index !== this.#window.next) fail(`entry ${entry.index} appended to a log that ends at ${this.lastIndex}`)
    if (entry.term < this.lastTerm || entry.term === 0) {
      fail(`entry ${entry.index} of term ${entry.term} appended after one of term ${this.lastTerm}`)
    }
    assertIndex(entry.index, 'the index of an entry')
    assertIndex(entry.term, 'the term of an entry')
    this.#terms.append(entry.index, entry.term)
    this.#window.push(entry)
    this.uncommittedBytes += entryBytes(entry)
    this.lastTime = entry.time
  }

  /** Removes all entries from `index` on. */
  truncate (index: number): void {
    if (index <= this.commit) fail(`entries from index ${index} were to be truncated, but ${this.commit} is committed`)
    if (index > this.lastIndex) return
    this.uncommittedBytes -= this.#window.truncate(index)
    this.#terms.truncate(index)
    this.stored = Math.min(this.stored, index - 1)
    this.written = Math.min(this.written, index - 1)
    this.lastTime = this.#window.get(index - 1)?.time ?? this.#appliedTime
    this.#memo = undefined
    this.generation++
  }

  commitTo (index: number): void {
    if (index <= this.commit) return
    if (index > this.lastIndex) {
      throw new LostEntriesError(`commit ${index} is past the last index ${this.lastIndex}: acknowledged entries are gone from this log`)
    }
    for (let i = this.commit + 1; i <= index; i++) this.uncommittedBytes -= entryBytes(this.#entry(i))
    this.commit = index
  }

  /** Replaces the log by a snapshot. The snapshot is not durable yet, so nothing after the old commit index counts as stored. */
  reset (meta: SnapshotMeta): void {
    if (meta.index <= this.commit) fail(`a snapshot at index ${meta.index} would take back the commit of ${this.commit}`)
    this.stored = Math.min(this.stored, this.commit)
    this.#window.reset(meta.index + 1)
    this.#terms.clear()
    this.prevIndex = this.commit = this.handedOut = this.written = meta.index
    this.prevTerm = meta.term
    this.lastTime = this.#appliedTime = meta.time
    this.uncommittedBytes = 0
    this.#memo = undefined
    this.generation++
  }

  /** Returns the entries that storage has not got yet. */
  takeUnwritten (): readonly Entry[] {
    const from = this.written + 1
    this.written = this.lastIndex
    return this.slice(from, Infinity)
  }

  /** Called when storage has acknowledged entries of the current generation. */
  storedTo (index: number): void {
    if (index > this.written) fail(`storage acknowledged index ${index}, but was handed entries up to ${this.written} only`)
    if (index > this.stored) {
      this.stored = index
      // A snapshot starts a new generation. So this acknowledgement includes it.
      this.#storedPrev = this.prevIndex
      this.#evict()
    }
  }

  /** Returns the next committed entries to apply. Only durable ones, because a crash must not remove an entry that was applied. */
  takeCommitted (maxBytes: number): readonly Entry[] {
    const end = Math.min(this.commit, this.stored)
    if (end <= this.handedOut) return []
    const entries = this.#window.slice(this.handedOut + 1, end + 1, maxBytes)
    this.handedOut += entries.length
    return entries
  }

  get hasCommitted (): boolean { return this.handedOut < Math.min(this.commit, this.stored) }

  appliedTo (index: number): void {
    if (index < this.applied || index > this.handedOut) {
      fail(`index ${index} reported as applied, outside of ${this.applied} to ${this.handedOut}`)
    }
    this.#appliedTime = this.#window.get(index)?.time ?? this.#appliedTime
    this.applied = index
    this.#evict()
  }

  /** Returns the unapplied entries after the index `after`. */
  unapplied (after: number): UnappliedLog {
    const from = Math.max(after, this.applied) + 1
    return { applied: this.applied, entries: from > this.lastIndex ? [] : this.#window.slice(from, this.#window.next, Infinity) }
  }

  /** Returns the entries from `from` on, which must be in memory: at most `maxBytes`, but at least one if there is one. */
  slice (from: number, maxBytes: number): readonly Entry[] {
    const to = this.#window.next
    if (from >= to) return []
    const memo = this.#memo
    if (memo !== undefined && memo.from === from && memo.to === to && memo.bytes <= maxBytes) return memo.entries
    const entries = this.#window.slice(from, to, maxBytes)
    if (from + entries.length === to) this.#memo = { from, to, bytes: entries.reduce((sum, e) => sum + entryBytes(e), 0), entries }
    return entries
  }

  /**
   * Removes the entries up to `index`, which are applied. Returns the index up to which storage may remove them, too. While a snapshot that
   * replaces the log is being written, storage must keep the old log, because a crash could bring it back.
   */
  compact (index: number): number {
    if (index <= this.prevIndex) return this.#storedPrev
    if (index > this.applied) fail(`the log was to be compacted to index ${index}, but only ${this.applied} is applied`)
    const term = this.termAt(index)
    if (term === undefined) fail(`the log was to be compacted to index ${index}, where it doesn't reach`)
    this.#terms.compact(index, this.lastIndex)
    this.#window.dropTo(index)
    this.prevIndex = this.#storedPrev = index
    this.prevTerm = term
    this.#memo = undefined
    return index
  }

  /**
   * Returns the time of the entry at `index`, for a snapshot. If the entry is no longer in memory, returns the time of the last applied
   * entry. That may be later but never earlier, so time stays monotonic for a member that starts from the snapshot.
   */
  timeAt (index: number): number { return this.#window.get(index)?.time ?? this.#appliedTime }

  /** Removes the stored and applied entries before `index` from memory. They are read from storage if somebody still needs them. */
  dropCache (index = Infinity): void {
    this.#window.dropTo(Math.min(this.stored, this.applied, index - 1))
    this.#memo = undefined
  }

  #entry (index: number): Entry {
    return this.#window.get(index) ?? fail(`entry ${index} should be in memory, which holds ${this.#window.first} to ${this.lastIndex}`)
  }

  #evict (): void {
    if (this.#window.bytes > this.#maxCachedBytes) {
      this.#window.shrink(Math.min(this.stored, this.applied), this.#maxCachedBytes)
      this.#memo = undefined
    }
  }
}
