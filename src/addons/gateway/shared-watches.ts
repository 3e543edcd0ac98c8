import { nextTurn } from '../../base/async/clock.js'
import { SharedBudget } from '../../base/memory/shared-budget.js'
import { encodeEvent, encodeProgress } from './event-stream.js'
import { Offer } from './reply.js'
import type { ServerEvent } from './event-stream.js'
import type { Chunk } from './reply.js'
import type { SharedClient } from './shared-clients.js'
import type { Clock } from '../../base/async/clock.js'
import type { KeyRange, Watch, WatchEvent } from '../../api/api.js'

/** Keys that several clients watch together, because they have the same rights. */
export interface WatchScope {
  readonly namespace: string
  /** Peer id or token whose rights decide. */
  readonly principal: string
  readonly range: KeyRange
  /** Returns a client with these rights. */
  readonly share: () => SharedClient | Promise<SharedClient>
}

/** The changes of one revision as an encoded event. */
interface SharedEvent { readonly revision: number, readonly bytes: Uint8Array }

/** A shared watch keeps this much for clients that are a little behind. */
const MAX_EVENTS = 512
const MAX_BYTES = 4 << 20
/** It keeps this much of the events that all its clients have, for those that connect again. */
const MAX_READ_BYTES = 16 << 10
/** All shared watches together keep this much, and each its newest event until all its clients have that. */
const MAX_ALL_BYTES = 32 << 20
/** Number of clients that get an event in one turn of the event loop, so that the node can do other work in between. */
const AT_ONCE = 64

/**
 * Lets all clients that watch the same keys share one watch. Without this, each change would be looked up and encoded once for each client,
 * and a thousand of them would delay writes.
 */
export class SharedWatches {
  readonly #shared = new Map<string, SharedWatch>()
  readonly #budget = new SharedBudget<SharedWatch>(MAX_ALL_BYTES, (shared, bytes) => { shared.trim(bytes) }, 'excess')
  /** For each client that reads from its own watch, a function that looks whether that has moved on. */
  readonly #catchingUp = new Set<() => void>()

  /** @param toEvent - returns the event for the changes of one revision */
  constructor (private readonly clock: Clock, private readonly toEvent: (changes: readonly WatchEvent[]) => ServerEvent) {}

  /**
   * Yields the events of a watch, from `revision` on. A client that is too far behind for the shared watch reads from its own, until it
   * has caught up.
   *
   * @param begin - starts a watch of the client's own, at a revision
   */
  async * follow (
    scope: WatchScope, revision: number, begin: (revision: number, signal: AbortSignal) => Promise<Watch>, signal: AbortSignal
  ): AsyncGenerator<Chunk> {
    following: for (let position = revision; !signal.aborted;) {
      const shared = this.#join(scope, position)
      let hasLeft = false
      const leave = (): void => {
        if (!hasLeft) shared.leave()
        hasLeft = true
      }
      try {
        for (;;) {
          const next = await shared.next(position, signal, leave)
          if (next === undefined) break
          yield next.offer
          if (hasLeft) continue following
          position = next.revision + 1
        }
        position = shared.seenUpTo(position)
      } finally {
        leave()
      }
      if (signal.aborted) return
      await using own = await begin(position, signal)
      const batch = await this.#nextProgress(own)
      position = own.revision
      for (const changes of byRevision(batch)) yield () => encodeEvent(this.toEvent(changes))
      if (batch.length === 0) yield encodeProgress(position - 1)
    }
  }

  /**
   * Tells the clients of quiet watches how far they have seen all changes. Otherwise they would resume at their last event, whose history
   * may be compacted by then. Call it regularly.
   */
  reportProgress (): void {
    for (const shared of this.#shared.values()) shared.reportProgress()
    for (const check of this.#catchingUp) check()
  }

  close (): void { for (const shared of this.#shared.values()) shared.close() }

  /** Resolves with the next changes of a watch. If it moves on without any, ends it there and resolves with none. */
  async #nextProgress (watch: Watch): Promise<readonly WatchEvent[]> {
    const start = watch.revision
    const quiet = Promise.withResolvers<readonly WatchEvent[]>()
    const check = (): void => {
      if (watch.revision === start) return
      quiet.resolve([])
      void watch.return?.()
    }
    this.#catchingUp.add(check)
    try {
      return await Promise.race([quiet.promise, watch.nextBatch()])
    } finally {
      this.#catchingUp.delete(check)
    }
  }

  /** Returns the shared watch for a scope. Starts one at `position` if there is none. Call `leave` of the result. */
  #join (scope: WatchScope, position: number): SharedWatch {
    const { namespace, principal, range } = scope
    const bounds = Object.entries(range).map(([name, key]) => [name, Buffer.from(key as Uint8Array).toString('base64')])
    const name = JSON.stringify([namespace, principal, bounds])
    const shared = this.#shared.get(name) ?? this.#start(name, scope, position)
    shared.users++
    return shared
  }

  #start (name: string, { range, share }: WatchScope, position: number): SharedWatch {
    const shared = new SharedWatch(this.clock, Promise.resolve(share()), range, position, this.toEvent, this.#budget, () => {
      if (this.#shared.get(name) === shared) this.#shared.delete(name)
    })
    this.#shared.set(name, shared)
    return shared
  }
}

/** One watch whose latest events many clients read. It ends when the last one leaves. */
class SharedWatch {
  users = 0
  readonly #events: SharedEvent[] = []
  #bytes = 0
  /** All changes from this revision up to `#end` are in `#events`. */
  #start: number
  #end: number
  /** Clients before this revision that have all events get its predecessor as their id. */
  #progress = 0
  #watch: Watch | undefined
  #waiting = new Set<() => void>()
  /** Set while no client waits for an event. Reading on would only fill the memory then. */
  #onDemand: (() => void) | undefined
  #isOver = false

  constructor (
    private readonly clock: Clock, private readonly use: Promise<SharedClient>, range: KeyRange, revision: number,
    private readonly toEvent: (changes: readonly WatchEvent[]) => ServerEvent, private readonly budget: SharedBudget<SharedWatch>,
    private readonly onEnd: () => void
  ) {
    this.#start = revision
    this.#end = revision
    void this.#run(range, revision)
  }

  /** Resolves with the first event from `position` on. Undefined if this watch does not have all changes since then, or has ended. */
  async next (position: number, signal: AbortSignal, onDrop: () => void): Promise<{ revision: number, offer: Offer } | undefined> {
    const offered = ({ revision, bytes }: SharedEvent): { revision: number, offer: Offer } =>
      ({ revision, offer: new Offer(bytes, this.users, onDrop) })
    while (position >= this.#start && !signal.aborted) {
      const found = this.#find(position)
      if (found !== undefined || this.#isOver) return found && offered(found)
      if (position < this.#progress) return offered({ revision: this.#progress - 1, bytes: encodeProgress(this.#progress - 1) })
      this.#onDemand?.()
      if (this.#waiting.size === this.users - 1) this.trim(MAX_READ_BYTES, 0)
      await new Promise<void>(resolve => {
        const wake = (): void => {
          this.#waiting.delete(wake)
          signal.removeEventListener('abort', wake)
          resolve()
        }
        this.#waiting.add(wake)
        signal.addEventListener('abort', wake)
      })
    }
    return undefined
  }

  /** Returns the revision up to which a client at `position` has seen all changes. Without changes, it stays far behind otherwise. */
  seenUpTo (position: number): number { return position >= this.#start ? Math.max(position, this.#end) : position }

  reportProgress (): void {
    // The watch moves on with each empty response, without returning from `nextBatch`.
    this.#end = Math.max(this.#end, this.#watch?.revision ?? 0)
    if (this.#end === this.#progress) return
    this.#progress = this.#end
    void this.#wake()
  }

  /** Drops the oldest events beyond `bytes`, but keeps `least`. */
  trim (bytes: number, least = 1): void {
    while (this.#events.length > MAX_EVENTS || (this.#bytes > bytes && this.#events.length > least)) {
      const oldest = this.#events.shift() as SharedEvent
      this.#bytes -= oldest.bytes.byteLength
      this.#start = oldest.revision + 1
    }
    if (!this.#isOver) this.budget.set(this, this.#bytes)
  }

  leave (): void {
    if (--this.users > 0) return
    this.close()
    // A client that waits for room still refers to this watch.
    this.#events.length = 0
  }

  close (): void {
    if (this.#isOver) return
    this.#isOver = true
    this.onEnd()
    this.budget.set(this, 0)
    this.#onDemand?.()
    void this.#watch?.return?.()
    void this.use.then(use => { use.release() }, () => { /* there is none to release */ })
    for (const wake of [...this.#waiting]) wake()
  }

  /** Most clients wait for the newest event, so the search begins there. */
  #find (position: number): SharedEvent | undefined {
    let found: SharedEvent | undefined
    for (let i = this.#events.length - 1; i >= 0 && (this.#events[i] as SharedEvent).revision >= position; i--) found = this.#events[i]
    return found
  }

  async #run (range: KeyRange, revision: number): Promise<void> {
    try {
      await using watch = this.#watch = await (await this.use).client.watch({ ...range, revision })
      while (!this.#isOver) {
        await this.#read(watch)
        await this.#wake()
        if (this.#waiting.size > 0 || this.#isOver) continue
        await new Promise<void>(resolve => { this.#onDemand = resolve })
        this.#onDemand = undefined
      }
    } catch {
      // The watch of each client finds out by itself what is wrong.
      this.close()
    }
  }

  /** A function of its own, because a suspended one would keep the changes in memory. */
  async #read (watch: Watch): Promise<void> {
    for (const changes of byRevision(await watch.nextBatch())) this.#add(changes)
    this.#end = watch.revision
  }

  #add (changes: readonly WatchEvent[]): void {
    const event = { revision: changes[0]?.revision ?? this.#end, bytes: encodeEvent(this.toEvent(changes)) }
    this.#events.push(event)
    this.#bytes += event.bytes.byteLength
    this.trim(MAX_BYTES)
  }

  async #wake (): Promise<void> {
    const waiting = [...this.#waiting]
    // They no longer count as clients that have all events.
    this.#waiting.clear()
    for (let i = 0; i < waiting.length; i += AT_ONCE) {
      for (const wake of waiting.slice(i, i + AT_ONCE)) wake()
      await nextTurn(this.clock)
    }
  }
}

/** Divides events into those of each revision. */
function byRevision (events: readonly WatchEvent[]): WatchEvent[][] {
  const found: WatchEvent[][] = []
  for (const event of events) {
    const last = found.at(-1)
    if (last?.[0]?.revision === event.revision) last.push(event)
    else found.push([event])
  }
  return found
}
