/**
 * Keeps the order of one handle's writes to a key, although some of them leave late: an update reads first, and the check of a schema
 * may be asynchronous. A later write of that key waits for them, and so does the release of a lock.
 *
 * An earlier call may itself depend on the one that waits, as when its function needs the lock. So each wait lasts one request timeout.
 * Then the earlier call is refused.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { raceSignal } from 'race-signal'
import { whenAborted } from '../../base/async/signals.js'
import { byteString } from '../../base/bytes.js'
import { forCaller } from '../../base/caller-stack.js'
import { isPromise } from '../../base/realms.js'
import { ConflictError } from '../../errors.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { KeySpan } from '../../machine/types.js'

/**
 * A key, a range of keys, or a name for something else that has an order, such as a queue. Or a lease that the write needs, also that of
 * a taken item: the write waits for nothing because of it, but the end of the lease waits for the write.
 */
export type Target = Uint8Array | KeySpan | string | { readonly lease: number | undefined }

export interface OrderContext { readonly clock: Clock, readonly requestMs: number, readonly signal: AbortSignal }

export interface OrderedCall<Input, Result> {
  /** Is called only if the write may have to wait. */
  readonly targets: () => readonly Target[]
  readonly signal: AbortSignal | undefined
  /** Must hand the write to the handle before its first wait. */
  readonly send: (input: Input) => Promise<Result>
}

/** Sorts after each `byteString`, so that no range of keys has a name. */
const NAMES = '\u0100'

/**
 * The steps of one call, such as the function of an update. The calls that they make have an order of their own for each handle, because
 * the enclosing call is ahead of them, and waits for them.
 */
interface Scope { isRunning: boolean, readonly held: readonly Held[], lines?: Map<CallOrder, Line> }

/** The key of an update whose function runs. A write of that key in the function gets its place behind the update, in `line`. */
interface Held { readonly order: CallOrder, readonly key: string, readonly line: Line }

const scopes = new AsyncLocalStorage<Scope>()

function runningScope (): Scope | undefined {
  const scope = scopes.getStore()
  return scope?.isRunning === true ? scope : undefined
}

/**
 * Runs the steps of a call whose turn has come, or the function of `update`. The calls that they have not awaited then join the order
 * outside.
 */
export async function inTurn<T> (steps: () => Promise<T>, update?: PendingCall): Promise<T> {
  const scope: Scope = { isRunning: true, held: update?.held ?? [] }
  try {
    return await scopes.run(scope, steps)
  } finally {
    scope.isRunning = false
    for (const [order, line] of scope.lines ?? []) order.adopt(line)
  }
}

interface Range { readonly from: string, readonly to: string }
interface Footprint { readonly keys: readonly string[], readonly ranges: readonly Range[], readonly leases: readonly number[] }
interface Place extends Footprint { readonly position: number }

const covers = (all: readonly Range[], key: string): boolean => all.some(({ from, to }) => from <= key && key < to)

/** The calls of one scope that have not ended, and the ended ones that follow such a call. */
class Line {
  readonly places = new Map<PendingCall, Place>()
  readonly #lastOf = new Map<string, PendingCall>()
  readonly #rangesOf = new Map<PendingCall, readonly Range[]>()

  earlier ({ keys, ranges }: Footprint): Set<PendingCall> {
    const found = new Set(keys.flatMap(key => this.#lastOf.get(key) ?? []))
    if (ranges.length > 0) for (const [key, call] of this.#lastOf) if (covers(ranges, key)) found.add(call)
    for (const [call, others] of this.#rangesOf) {
      const overlaps = ranges.some(one => others.some(other => one.from < other.to && other.from < one.to))
      if (overlaps || keys.some(key => covers(others, key))) found.add(call)
    }
    return found
  }

  add (context: OrderContext, place: Place, earlier: Set<PendingCall>, signals: ReadonlyArray<AbortSignal | undefined>): PendingCall {
    const call: PendingCall = new PendingCall(context, earlier, signals, () => {
      this.places.delete(call)
      this.#rangesOf.delete(call)
      for (const key of place.keys) if (this.#lastOf.get(key) === call) this.#lastOf.delete(key)
    })
    this.places.set(call, place)
    if (place.ranges.length > 0) this.#rangesOf.set(call, place.ranges)
    for (const key of place.keys) this.#lastOf.set(key, call)
    return call
  }
}

export class CallOrder {
  readonly #outermost = new Line()
  #position = 0

  constructor (private readonly context: OrderContext) {}

  /** Whether a write can leave at once, whatever its keys. */
  get isFree (): boolean {
    if (this.#position === 0) return true
    const scope = runningScope()
    if (scope === undefined) return this.#outermost.places.size === 0
    return scope.held.length === 0 && (scope.lines?.get(this)?.places.size ?? 0) === 0
  }

  /** Grows with each call that leaves late. */
  get position (): number { return this.#position }

  /** Sends a write when its input is ready, and the earlier writes of its targets have left. If that is so now, it waits for nothing. */
  send<Input, Result> (input: Input | Promise<Input>, write: OrderedCall<Input, Result>): Promise<Result> {
    if (!isPromise(input) && this.isFree) return write.send(input)
    // The call may be refused before it looks at its input.
    if (isPromise(input)) input.catch(() => {})
    const footprint = footprintOf(write.targets())
    const line = this.#lineFor(footprint)
    const earlier = line.earlier(footprint)
    if (!isPromise(input) && earlier.size === 0) return write.send(input)
    return sendInTurn(this.#add(line, footprint, earlier, write.signal), input, write)
  }

  /** Adds an update. Later writes of its key wait until the result is disposed. */
  addUpdate (key: Uint8Array, lease: number | undefined, signal: AbortSignal | undefined): PendingCall {
    const footprint = footprintOf([key, { lease }])
    const line = this.#lineFor(footprint)
    const held = [...runningScope()?.held ?? [], { order: this, key: footprint.keys[0], line }]
    return Object.assign(this.#add(line, footprint, line.earlier(footprint), signal), { held })
  }

  /** Calls `run` when the writes that were called since `position` have left or were refused, even if `signal` has ended the wait. */
  afterCallsSince (position: number, run: () => Promise<void>, signal: AbortSignal | undefined): Promise<void> {
    return this.#afterCalls(place => place.position >= position, run, signal)
  }

  /** Like {@link afterCallsSince}, for the writes that need a lease. */
  afterCallsWith<T> (lease: number, run: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    return this.isFree ? run() : this.#afterCalls(({ leases }) => leases.includes(lease), run, signal)
  }

  /** Makes later calls wait for those of a scope that has ended. Each gets a place that stays as long as the call does. */
  adopt (inner: Line): void {
    const line = this.#line
    for (const [call, place] of inner.places) line.add(this.context, place, line.earlier(place).add(call), []).end()
  }

  #afterCalls<T> (isMeant: (place: Place) => boolean, run: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    const earlier = new Set(this.#line.places.entries().filter(([, place]) => isMeant(place)).map(([call]) => call))
    if (earlier.size === 0) return run()
    const call = new PendingCall(this.context, earlier, [], () => {})
    return raceSignal(sendInTurn(call, undefined, { signal: undefined, send: async () => {} }).then(run), signal)
  }

  get #line (): Line {
    const scope = runningScope()
    return scope === undefined ? this.#outermost : (scope.lines ??= new Map()).getOrInsertComputed(this, () => new Line())
  }

  #lineFor ({ keys, ranges }: Footprint): Line {
    const isWritten = ({ order, key }: Held): boolean => order === this && (keys.includes(key) || covers(ranges, key))
    return runningScope()?.held.find(isWritten)?.line ?? this.#line
  }

  #add (line: Line, footprint: Footprint, earlier: Set<PendingCall>, signal: AbortSignal | undefined): PendingCall {
    signal?.throwIfAborted()
    this.context.signal.throwIfAborted()
    return line.add(this.context, { ...footprint, position: this.#position++ }, earlier, [signal, this.context.signal])
  }
}

function footprintOf (targets: readonly Target[]): Footprint {
  const [keys, ranges, leases] = [[] as string[], [] as Range[], [] as number[]]
  for (const target of targets) {
    if (typeof target === 'string') keys.push(NAMES + target)
    else if ('lease' in target) leases.push(target.lease ?? 0)
    else if ('from' in target) ranges.push({ from: byteString(target.from), to: target.to === undefined ? NAMES : byteString(target.to) })
    else keys.push(byteString(target))
  }
  return { keys, ranges, leases }
}

async function sendInTurn<Input, Result> (
  pending: PendingCall, input: Input | Promise<Input>, write: Omit<OrderedCall<Input, Result>, 'targets'>
): Promise<Result> {
  using call = pending
  call.limitWait()
  try {
    const ready = isPromise(input) ? await call.runProgram(input) : input
    return await call.whenFirst(() => {
      const sent = inTurn(async () => await write.send(ready))
      call.end()
      return sent
    })
  } catch (error) {
    throw error === call.signal.reason ? forCaller(error, write) : error
  }
}

/** The calls that may go on, because the last call before them has ended. A list, because a recursion would overflow the stack. */
const unblocked = new Set<PendingCall>()

/** A call that has not left yet. It stays in the order until it has ended, and all earlier ones have. */
export class PendingCall implements Disposable {
  /** Set for an update: its key, and those of the updates in whose functions it was called. */
  held: readonly Held[] | undefined
  readonly calledAt: number
  readonly #later: PendingCall[] = []
  readonly #refusal = new AbortController()
  readonly #unlisten: ReadonlyArray<() => void>
  #start: (() => void) | undefined
  #timer: Timer | undefined
  #isInProgram = false
  #hasEnded = false

  constructor (
    private readonly context: OrderContext, private readonly earlier: Set<PendingCall>,
    signals: ReadonlyArray<AbortSignal | undefined>, private readonly onGone: () => void
  ) {
    this.calledAt = context.clock.now()
    for (const call of earlier) call.#later.push(this)
    // An aborted call is not ended here, because one signal may abort many, and the next one must not leave meanwhile.
    this.#unlisten = signals.map(signal => whenAborted(signal, () => { this.#refusal.abort(signal?.reason) }))
  }

  get isUpdate (): boolean { return this.held !== undefined }

  /** Aborts when the call must not write any more. */
  get signal (): AbortSignal { return this.#refusal.signal }

  /** Calls `start` in the same step in which the last earlier call ends, so that no new write can pass this one. */
  async whenFirst<T> (start: () => Promise<T>): Promise<T> {
    this.signal.throwIfAborted()
    if (this.earlier.size === 0) return await start()
    return await new Promise((resolve, reject) => {
      const unlisten = whenAborted(this.signal, () => { reject(this.signal.reason) })
      this.#start = () => {
        unlisten()
        if (!this.signal.aborted) resolve(start())
      }
    })
  }

  /** Refuses the earlier updates and checks that are left after one timeout. Updates set no such limit, so that a burst of them ends. */
  limitWait (): void {
    if (this.earlier.size === 0) return
    this.#timer = this.context.clock.setTimer(this.context.requestMs, () => {
      const all = new Set(this.earlier)
      for (const call of all) for (const other of call.earlier) all.add(other)
      for (const call of all) if (call.isUpdate || call.#isInProgram) call.refuse(this.#tooSlow())
    })
  }

  /** Waits for a function or a schema of the program. Refuses the call if that keeps a later one waiting for one timeout. */
  async runProgram<T> (result: Promise<T>): Promise<T> {
    const { clock, requestMs } = this.context
    const check = (): void => {
      const leftMs = (this.waiting().next().value?.calledAt ?? clock.now()) + requestMs - clock.now()
      if (leftMs > 0) timer = clock.setTimer(leftMs, check)
      else this.refuse(this.#tooSlow())
    }
    let timer = clock.setTimer(requestMs, check)
    this.#isInProgram = true
    try {
      return await raceSignal(result, this.signal)
    } finally {
      timer.cancel()
      this.#isInProgram = false
    }
  }

  /** Iterates over the calls that wait for this one, the nearest first. */
  * waiting (): Generator<PendingCall, undefined> {
    const all = new Set(this.#later)
    for (const call of all) {
      if (!call.#hasEnded) yield call
      for (const other of call.#later) all.add(other)
    }
  }

  refuse (error: unknown): void {
    this.#refusal.abort(error)
    this.end()
  }

  end (): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#timer?.cancel()
    for (const unlisten of this.#unlisten) unlisten()
    if (this.earlier.size > 0 || unblocked.add(this).size > 1) return
    for (const call of unblocked) {
      if (!call.#hasEnded) call.#start?.()
      if (call.#hasEnded) call.#leave()
      unblocked.delete(call)
    }
  }

  [Symbol.dispose] (): void { this.end() }

  #leave (): void {
    this.onGone()
    for (const call of this.#later) if (call.earlier.delete(this) && call.earlier.size === 0) unblocked.add(call)
  }

  #tooSlow (): ConflictError {
    return new ConflictError('This call was refused, because a later write of the same key or the release of a lock has waited ' +
      `${this.context.requestMs} ms for it: nothing was written. If its function waits for a lock, take that lock before the call. ` +
      'If the function is only slow, await the call first, or raise timeouts.request')
  }
}
