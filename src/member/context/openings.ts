import { admits } from '../../scheduling/admission.js'
import { abortReason, whenAborted } from '../../base/async/signals.js'
import { ClosedError } from '../../errors.js'
import type { Admission } from '../../scheduling/admission.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Scheduler } from '../../scheduling/scheduler.js'
import type { ActiveNamespaces } from './active-namespaces.js'

/**
 * The reasons to open a namespace, the most pressing one first.
 *
 * - `caller`: a call waits for it.
 * - `active`: it was in use before the node stopped.
 * - `founder`: another node waits for this one to form its group.
 * - `joined`: the program has joined it.
 */
const REASONS = ['caller', 'active', 'founder', 'joined'] as const
type Reason = typeof REASONS[number]

/** Time after which a refused opening is considered again, in ms. Those that run may hang in a program's own state machine. */
const AGAIN_MS = 1_000

/**
 * Uses within this time rank equally, and open in the order of their names, in ms. Each member sees a write at another moment. If each
 * opened other namespaces first, their groups would hold elections in vain.
 */
const RANK_GRAIN_MS = 5_000

/** `rank`: `ActiveNamespaces.rankOf` in grains. It is infinite if a call waits. */
interface Opening { readonly namespace: string, reason: Reason, rank: number, readonly start: () => void }

/** Lets a node open a few namespaces at a time, those in use first. They then work while the others are still loading. */
export class Openings {
  readonly #waiting = new Map<string, Opening>()
  readonly #lines = Object.fromEntries(REASONS.map(reason => [reason, new Set<Opening>()])) as Record<Reason, Set<Opening>>
  readonly #running = new Set<Opening>()
  #isDue = false
  #isStopped = false
  #again: Timer | undefined

  constructor (
    private readonly admission: Admission, private readonly scheduler: Pick<Scheduler, 'upkeepDelayMs' | 'promote'>,
    private readonly active: Pick<ActiveNamespaces, 'rankOf'>, private readonly clock: Pick<Clock, 'setTimer'>
  ) {}

  /** Whether namespaces wait for their turn. */
  get hasBacklog (): boolean { return this.#waiting.size > 0 }

  /** Runs `open` when it is the turn of the namespace. The signal ends only the wait. */
  async run<T> (namespace: string, open: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    signal?.throwIfAborted()
    if (this.#isStopped) throw new ClosedError(`${namespace} was not opened, because this node stops`)
    const opening = await this.#turn(namespace, signal)
    try {
      return await open()
    } finally {
      this.#running.delete(opening)
      this.#promoteFirst()
      this.#startNext()
    }
  }

  /** Moves a namespace forward, if it waits. */
  hurry (namespace: string, reason: 'caller' | 'founder'): void {
    const waiting = this.#waiting.get(namespace)
    if (waiting === undefined || REASONS.indexOf(waiting.reason) <= REASONS.indexOf(reason)) return
    this.#lines[waiting.reason].delete(waiting)
    waiting.reason = reason
    if (reason === 'caller') waiting.rank = Infinity
    this.#lines[reason].add(waiting)
    this.#startSoon()
  }

  /** Ends the wait of a namespace at once, because it closes. Its `open` must then fail. */
  release (namespace: string): void { this.#waiting.get(namespace)?.start() }

  /** Opens no further namespace, because the node stops. Those that wait go on waiting for {@link release}. */
  stop (): void {
    this.#isStopped = true
    this.#again?.cancel()
  }

  #turn (namespace: string, signal: AbortSignal | undefined): Promise<Opening> {
    return new Promise((resolve, reject) => {
      const rank = Math.ceil(this.active.rankOf(namespace) / RANK_GRAIN_MS)
      const end = (): void => {
        unlisten()
        this.#waiting.delete(namespace)
        this.#lines[waiting.reason].delete(waiting)
      }
      const waiting: Opening = {
        namespace,
        rank,
        reason: rank > 0 ? 'active' : 'joined',
        start: () => {
          end()
          this.#running.add(waiting)
          this.#promoteFirst()
          resolve(waiting)
        }
      }
      const unlisten = whenAborted(signal, () => {
        end()
        reject(abortReason(signal as AbortSignal))
      })
      this.#waiting.set(namespace, waiting)
      this.#lines[waiting.reason].add(waiting)
      this.#startSoon()
    })
  }

  /** The opening that is most in use would otherwise share its time with the upkeep of hundreds that have just been joined. */
  #promoteFirst (): void {
    let first: Opening | undefined
    for (const opening of this.#running) if (opening.rank > (first?.rank ?? 0)) first = opening
    this.scheduler.promote(first?.namespace)
  }

  /** Defers the start, so that joins which a program makes together also open in order. */
  #startSoon (): void {
    if (this.#isDue) return
    this.#isDue = true
    void Promise.resolve().then(() => {
      this.#isDue = false
      this.#startNext()
    })
  }

  #startNext (): void {
    this.#again?.cancel()
    if (this.#isStopped) return
    for (const reason of REASONS) {
      const line = this.#lines[reason]
      while (line.size > 0) {
        const [next] = reason === 'active' ? [[...line].reduce((a, b) => opensBefore(b, a) ? b : a)] : line
        if (!this.#admits(next)) {
          this.#again = this.clock.setTimer(AGAIN_MS, () => { this.#startNext() })
          return
        }
        next.start()
      }
    }
  }

  /** Only equal and higher ranks count for the minimum, so that a namespace in use need not wait until others have read long logs. */
  #admits ({ rank }: Opening): boolean {
    if (admits(this.#running.size, this.admission, this.scheduler)) return true
    return rank > 0 && [...this.#running].filter(other => other.rank >= rank).length < this.admission.least
  }
}

const opensBefore = (a: Opening, b: Opening): boolean => a.rank === b.rank ? a.namespace < b.namespace : a.rank > b.rank
