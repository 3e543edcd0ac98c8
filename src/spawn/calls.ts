import { setMaxListeners } from 'node:events'
import { whenAborted } from '../base/async/signals.js'
import { isBytes, isSignal } from '../base/realms.js'
import { KeyRing, SECRET } from '../crypto/key-ring.js'
import { ClosedError, messageOf, UnavailableError, UnknownOutcomeError } from '../errors.js'
import { givenUpError } from '../requests/protocol/kv-results.js'
import { WHOLE_NODE } from './lanes.js'
import { pack, Plain, tagged, unpack } from './values.js'
import type { Route } from './frames.js'
import type { Lane } from './lanes.js'
import type { Pipe } from './pipe.js'
import type { PackOwn, UnpackOwn } from './values.js'

export type Message =
  /** A call with the id 0 gets no response. */
  | readonly [type: 'call', id: number, method: string, args: unknown, isControl?: boolean]
  | readonly [type: 'done' | 'failed', id: number, value: unknown]
  /** The next items of a long list in a result that follows. */
  | readonly [type: 'part', id: number, field: string, items: readonly unknown[]]
  | readonly [type: 'abort', id: number, reason: string]
  | readonly [type: 'ring', id: number, state: RingState | undefined]
  | readonly [type: 'crash', id: 0, why: string]

/** Number of items in a part of a long list. The encoding of one message cannot pause, and takes some microseconds for each item. */
export const PART_ITEMS = 256

interface RingState { readonly keys: ReadonlyArray<readonly [id: string, secret: Uint8Array]>, readonly current: string }
type Method = (...args: never[]) => unknown
type Methods<T> = Record<keyof T, Method>
type Arguments<F extends Method, P = Parameters<F>> = { [I in keyof P]: P[I] | Plain<P[I]> }
type Result<F extends Method, R = Awaited<ReturnType<F>>> = R extends Plain<infer T> ? T : R

/** The functions and key rings that a call has lent to the other side. Each entry ends one loan. */
export type Loans = Array<() => void>

/** All messages of a call use its lane, by default {@link WHOLE_NODE}. So do those of the functions and key rings that it lends. */
export interface CallOptions extends Partial<Route> {
  /** Gets the functions and key rings of the arguments. Default: they are lent until the call has ended. */
  readonly loans?: Loans
  /** Silence of the other process after which the call fails, in ms. See {@link Calls.noteSilence}. Default: none. */
  readonly limitMs?: number
}

/** Makes a call fail as soon as the other process counts as silent. */
export const UNTIL_SILENT: CallOptions = { limitMs: 0 }

interface Pending extends Route, Pick<CallOptions, 'limitMs'> {
  readonly method: string
  readonly resolve: (value: never) => void
  readonly reject: (error: unknown) => void
  readonly end: Loans
  signal?: AbortSignal
  lists?: Record<string, unknown[]>
}

/** Stands for the reason of a caller's signal, which stays on the caller's side. */
class Aborted extends Error {}

const stateOf = ({ keys, current }: KeyRing): RingState => ({ keys: keys.map(key => [key.id, key[SECRET]]), current: current.id })
const packReason: PackOwn = value => value instanceof Aborted ? tagged('reason') : undefined

/**
 * Calls methods of the other process, and serves its calls. Both sides use it alike. An argument may contain one signal, and any number of
 * functions and key rings. The calls of a lane begin in the order in which they were made.
 */
export class Calls<Theirs extends Methods<Theirs>> {
  readonly #pending = new Map<number, Pending>()
  readonly #running = new Map<number, AbortController>()
  readonly #functions = new Map<number, Method>()
  readonly #rings = new Map<number, KeyRing>()
  #lastId = 0
  #ended: Error | undefined

  constructor (private readonly pipe: Pipe<Message>, private readonly served: object) {}

  call<K extends keyof Theirs & string> (method: K, args: Arguments<Theirs[K]>, options: CallOptions = {}): Promise<Result<Theirs[K]>> {
    const { loans, limitMs, lane = WHOLE_NODE, isUpkeep, isControl } = options
    return new Promise((resolve, reject) => {
      if (this.#ended !== undefined) throw this.#ended
      const id = ++this.#lastId
      const pending: Pending = { method, lane, limitMs, resolve, reject, end: [] }
      const packed = pack(args, value => this.#lend(value, pending, loans ?? pending.end))
      this.#pending.set(id, pending)
      this.pipe.send(['call', id, method, packed, isControl], { lane, isUpkeep, isControl })
      const { signal } = pending
      // The other side ends the call, because only it knows whether a write was sent.
      if (signal === undefined) return
      pending.end.push(whenAborted(signal, () => { this.pipe.send(['abort', id, messageOf(signal.reason)], { lane }) }))
    })
  }

  /** Calls a method that returns nothing, and does not fail. */
  tell<K extends keyof Theirs & string> (lane: Lane, method: K, ...args: Arguments<Theirs[K]>): void {
    this.pipe.send(['call', 0, method, pack(args, packReason)], { lane })
  }

  /** Rejects all calls, because the other process is gone. Later calls get `later`. */
  end (error: Error, later: Error): void {
    this.#ended = later
    for (const id of this.#pending.keys()) this.#take(id)?.reject(error)
    for (const running of this.#running.values()) running.abort(error)
  }

  /** Gives up the calls that were aborted or have reached their limit, because the other process has been silent for `ms`. */
  noteSilence (ms: number): void {
    for (const [id, { method, lane, signal, limitMs = Infinity }] of this.#pending) {
      if (signal?.aborted !== true && ms < limitMs) continue
      const silence = `The process of this node has not responded for ${ms / 1_000} s`
      const why: unknown = signal?.reason ?? new UnavailableError(silence)
      this.pipe.send(['abort', id, messageOf(why)], { lane })
      const doubt = signal?.aborted === true
        ? givenUpError('A call', why)
        : new UnknownOutcomeError(`${silence}: the call may have happened or may still happen`, { cause: why })
      this.#take(id)?.reject(method === 'ask' ? why : doubt)
    }
  }

  receive ([type, id, ...rest]: Message, lane: Lane): void {
    if (type === 'call') this.#serve(id, rest[0] as string, rest[1], { lane, isControl: rest[2] })
    else if (type === 'part') this.#addPart(id, rest[0] as string, rest[1] as unknown[])
    else if (type === 'abort') this.#running.get(id)?.abort(new Aborted(rest[0] as string))
    else if (type === 'ring') this.#followRing(id, rest[0] as RingState | undefined)
    else {
      // Unpacked first, so that the call still ends with the node if that fails.
      const value = unpack(rest[0], () => this.#pending.get(id)?.signal?.reason)
      const pending = this.#take(id)
      if (type === 'failed') pending?.reject(value)
      else pending?.resolve((pending.lists === undefined ? value : Object.assign(value as object, pending.lists)) as never)
    }
  }

  #addPart (id: number, field: string, items: unknown[]): void {
    const pending = this.#pending.get(id)
    if (pending !== undefined) ((pending.lists ??= {})[field] ??= []).push(...items)
  }

  /** Sends the long lists of a result ahead, in parts, and returns the rest of it. */
  #sendLists (id: number, result: unknown, lane: Lane): unknown {
    const value: unknown = result instanceof Plain ? result.value : undefined
    if (typeof value !== 'object' || value === null || Array.isArray(value) || ArrayBuffer.isView(value)) return result
    let rest = value
    for (const [field, list] of Object.entries(value)) {
      if (!Array.isArray(list) || list.length <= PART_ITEMS) continue
      for (let at = 0; at < list.length; at += PART_ITEMS) this.pipe.send(['part', id, field, list.slice(at, at + PART_ITEMS)], { lane })
      rest = { ...rest, [field]: [] }
    }
    return rest === value ? result : new Plain(rest)
  }

  #take (id: number): Pending | undefined {
    const pending = this.#pending.get(id)
    this.#pending.delete(id)
    for (const end of pending?.end ?? []) end()
    return pending
  }

  #lend (value: object, pending: Pending, loans: Loans): unknown {
    if (isSignal(value)) return tagged('signal', (pending.signal = value).aborted ? messageOf(value.reason) : undefined)
    if (typeof value !== 'function' && !(value instanceof KeyRing)) return undefined
    const id = ++this.#lastId
    if (value instanceof KeyRing) {
      const { lane } = pending
      // A thousand namespaces may share the ring.
      const send = (state?: RingState): void => { this.pipe.send(['ring', id, state], { lane, isUpkeep: state !== undefined }) }
      loans.push(value.onChange(() => { send(stateOf(value)) }), () => { send() })
      return tagged('ring', [id, stateOf(value)])
    }
    // Only `onSplit` returns more than a primitive value. Any other object is an accident, and may refer to half of the heap.
    this.#functions.set(id, async (...args) => {
      const result: unknown = await (value as Method)(...args)
      return Object(result) !== result || isBytes(result) ? result : {}
    })
    loans.push(() => { this.#functions.delete(id) })
    return tagged('function', id)
  }

  #borrow (callId: number, lane: Lane): UnpackOwn {
    return (kind, payload) => {
      if (kind === 'function') return (...args: unknown[]) => this.#callBack(payload as number, args, lane)
      if (kind === 'ring') {
        const [id, { keys, current }] = payload as [number, RingState]
        return this.#rings.set(id, new KeyRing({ keys: keys.map(([, secret]) => secret), current })).get(id)
      }
      const running = new AbortController()
      setMaxListeners(0, running.signal)
      if (typeof payload === 'string') running.abort(new Aborted(payload))
      return this.#running.set(callId, running).get(callId)?.signal
    }
  }

  #callBack (id: number, args: unknown[], lane: Lane): Promise<unknown> {
    const result = this.call(String(id) as never, args as never, { lane })
    // Callers do not await a callback such as `onProgress`, so its failure would be an unhandled rejection.
    result.catch(() => {})
    return result
  }

  /** One change of a ring adds a key, makes one the current one, or drops one. */
  #followRing (id: number, state: RingState | undefined): void {
    const ring = this.#rings.get(id)
    if (state === undefined || ring === undefined) return void this.#rings.delete(id)
    for (const [keyId, secret] of state.keys) if (ring.get(keyId) === undefined) ring.add(secret)
    if (ring.current.id !== state.current) ring.use(state.current)
    for (const key of ring.keys) if (!state.keys.some(([keyId]) => keyId === key.id)) ring.drop(key.id)
  }

  #serve (id: number, name: string, args: unknown, route: Route): void {
    const { lane } = route
    const run = (): unknown => {
      const method = (this.served as Partial<Record<string, Method>>)[name] ?? this.#functions.get(Number(name))
      if (method === undefined) throw new ClosedError('The call or the handle that has got this function has ended')
      return Reflect.apply(method, name in this.served ? this.served : undefined, unpack(args, this.#borrow(id, lane)) as unknown[])
    }
    if (id === 0) return void run()
    const respond = (type: 'done' | 'failed') => (value: unknown): void => {
      this.#running.delete(id)
      try {
        this.pipe.send([type, id, pack(this.#sendLists(id, value, lane), packReason)], route)
      } catch (error) {
        // A getter has thrown. The caller must not wait for ever.
        const message = `The outcome of a call could not be passed between the application and its node: ${messageOf(error)}`
        this.pipe.send(['failed', id, pack(new UnknownOutcomeError(message), packReason)], route)
      }
    }
    new Promise(resolve => { resolve(run()) }).then(respond('done'), respond('failed'))
  }
}
