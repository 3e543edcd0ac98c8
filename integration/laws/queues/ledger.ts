import type { QueueItem, QueueState } from '../../../src/index.js'
import type { World } from '../support/world.js'

/** The time that a message or a tick may take, in ms. */
export const SLACK = 700
/** A duration that no run reaches. */
export const HOUR = 3_600_000

/** The program's record of an item that a push has accepted. */
export interface Item {
  readonly sequence: number
  readonly value: string
  readonly id: string | undefined
  readonly key: string | undefined
  readonly hadPendingId: boolean
  pendingId: string | undefined
  priority: number
  /** Its position among the items of its key. */
  place: number
  state: 'waiting' | 'taken' | 'dead' | 'done' | 'deleted'
  /** It must not be ready before the first of these times, and must be ready soon after the second. */
  notBefore: number
  dueBy: number
  /** The takes that were not released as untried, and those among them that `maxExpiries` counts. */
  attempts: number
  expiries: number
  token: number
  /** When it died or was done. */
  endedAt: number
  /** Whether a small `dedupe` allows the queue to forget the id of this done item. */
  mayLoseId: boolean
  isKept: boolean
  result?: string | undefined
}

export interface Retention { readonly count?: number | undefined, readonly age?: number | undefined }

export const DEFAULT_SETTINGS = { maxAttempts: 5, maxLength: 1_000_000, dedupe: 10_000 }
export const NO_LIMITS = { concurrency: 0, rate: 0, period: 1_000 }

/** The part of the ledger that a backup holds. */
export class Book {
  items: Item[] = []
  settings: typeof DEFAULT_SETTINGS & { maxExpiries?: number, keep?: Retention, keepDead?: Retention } = { ...DEFAULT_SETTINGS }
  limits = { ...NO_LIMITS }
  isPaused = false
  /** The times at which the program has seen items under the present rate. */
  seenAt: number[] = []
  /** Number of finished items that the program has removed. They still count towards `keep`. */
  erased = 0
}

/** A take that the program has seen. */
export type Seen = Pick<QueueItem, 'sequence' | 'value' | 'attempts' | 'token' | 'signal' | 'id' | 'key'>

/** How an attempt ends. The item then waits for at least `wait` ms, and at most for `longest`. */
export interface Return { wait?: number, longest?: number, untried?: boolean | undefined, final?: boolean | undefined, expired?: boolean }

export const textOf = (bytes: Uint8Array | undefined): string | undefined => bytes && Buffer.from(bytes).toString()

/** Everything that the program has called and seen, for one queue. */
export class Ledger {
  book = new Book()
  backup: { readonly at: number, readonly bytes: Uint8Array[], readonly book: Book } | undefined
  /** The items that `pop` has returned to the present handles. */
  readonly popped = new Map<number, QueueItem>()
  #counter = 0

  constructor (readonly world: World) {}

  /** Returns a number that is higher than all earlier ones. */
  next (): number { return ++this.#counter }

  in (...states: Array<Item['state']>): Item[] { return this.book.items.filter(({ state }) => states.includes(state)) }

  get queued (): Item[] { return this.in('waiting', 'taken', 'dead') }

  /** Returns the earlier item of the same key that has not ended. An item with a pending id says that the next one does its work. */
  ahead (item: Item): Item | undefined {
    if (item.key === undefined) return undefined
    return this.book.items.find(({ key, place, state, hadPendingId }) =>
      key === item.key && place < item.place && (state === 'waiting' || state === 'taken' || (state === 'dead' && !hadPendingId)))
  }

  /** Returns the items that a list of this state must show, in the order of their pushes. */
  shown (state: QueueState): Item[] {
    if (state === 'taken' || state === 'dead') return this.in(state)
    return this.in('waiting').filter(item => (item.notBefore <= Date.now() && this.ahead(item) === undefined) === (state === 'ready'))
  }

  /** The ready items in the order in which they must be taken. */
  get line (): Item[] { return this.shown('ready').sort((a, b) => b.priority - a.priority) }

  /** Checks that an item may be ready now, and returns it. */
  checkReady (sequence: number, how: string): Item | undefined {
    const { world } = this
    const item = this.book.items.find(each => each.sequence === sequence)
    const name = `item ${sequence} is ${how}`
    world.check('whole', item !== undefined, `${name}, and no push has returned it`)
    if (item === undefined) return undefined
    const ahead = this.ahead(item)
    // The program learns only later that `keepDead` has deleted an item.
    const isPassed = ahead === undefined || (ahead.state === 'dead' && this.book.settings.keepDead !== undefined)
    world.check('one holder', item.state !== 'taken', `${name} while it is held`)
    world.check('limit', item.state !== 'dead', `${name} after its last attempt`)
    world.check('whole', item.state !== 'done' && item.state !== 'deleted', `${name}, although it is ${item.state}`)
    world.check('order', isPassed, `${name} before item ${ahead?.sequence} of its key, which is ${ahead?.state}`)
    world.check('time', item.notBefore <= Date.now(), `${name} ${item.notBefore - Date.now()} ms before its time`)
    return item
  }

  /** Notes that a handler or the caller of `pop` has got an item. */
  saw (seen: Seen): Item {
    const { world, book: { limits: { concurrency, rate, period }, isPaused, seenAt } } = this
    const item = this.checkReady(seen.sequence, 'handed out')
    if (item === undefined) throw world.violations[0]
    const name = `item ${item.sequence}`
    world.check('one holder', seen.token > item.token, `${name} has the token ${seen.token} after ${item.token}`)
    world.check('same value', textOf(seen.value) === item.value && seen.id === item.id && seen.key === item.key, `${name} has changed`)
    world.check('limit', seen.attempts === item.attempts + 1, `${name} has attempt ${seen.attempts} after ${item.attempts}`)
    Object.assign(item, { state: 'taken', attempts: seen.attempts, token: seen.token, pendingId: undefined })
    seenAt.push(Date.now())
    const [held, recent] = [this.in('taken').length, seenAt.filter(time => time > Date.now() - period + SLACK / 7).length]
    world.check('limit', !isPaused, `${name} is handed out during a pause`)
    world.check('limit', concurrency === 0 || held <= concurrency, `${held} items are held, and the concurrency is ${concurrency}`)
    world.check('limit', rate === 0 || recent <= rate, `${recent} items were handed out in ${period} ms, and the rate is ${rate}`)
    return item
  }

  done (item: Item, result?: string): void {
    const { keep, dedupe } = this.book.settings
    this.end(item, 'done')
    Object.assign(item, { result, isKept: keep !== undefined, mayLoseId: dedupe < DEFAULT_SETTINGS.dedupe })
  }

  end (item: Item, state: Item['state']): void {
    Object.assign(item, { state, endedAt: Date.now(), pendingId: undefined })
    this.popped.delete(item.sequence)
  }

  returned (item: Item, { wait = 0, longest = wait, untried, final, expired }: Return = {}): void {
    const { maxAttempts, maxExpiries } = this.book.settings
    if (untried === true) item.attempts--
    if (expired === true && maxExpiries !== undefined) item.expiries++
    const isSpent = (maxAttempts > 0 && item.attempts - item.expiries >= maxAttempts) || item.expiries >= (maxExpiries ?? Infinity)
    this.end(item, final === true || isSpent ? 'dead' : 'waiting')
    if (item.state === 'waiting') Object.assign(item, { notBefore: Date.now() + wait, dueBy: longest === 0 ? 0 : Date.now() + longest })
  }

  retried (item: Item): void {
    Object.assign(item, { state: 'waiting', attempts: 0, expiries: 0, notBefore: 0, dueBy: 0 })
    if (item.hadPendingId) item.place = this.next()
  }
}
