import { admits } from '../../base/async/admission.js'
import { abortReason, whenAborted } from '../../base/async/signals.js'
import type { Admission, UpkeepDelay } from '../../base/async/admission.js'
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

interface Waiting { reason: Reason, readonly rank: number, readonly start: () => void }

/** Lets a node open a few namespaces at a time, those in use first. They then work while the others are still loading. */
export class Openings {
  readonly #waiting = new Map<string, Waiting>()
  readonly #lines = Object.fromEntries(REASONS.map(reason => [reason, new Set<Waiting>()])) as Record<Reason, Set<Waiting>>
  /** The namespaces in use count apart, so that they need not wait until an idle one has read a long log. */
  readonly #running = { inUse: 0, others: 0 }

  constructor (
    private readonly admission: Admission, private readonly scheduler: UpkeepDelay,
    private readonly active: Pick<ActiveNamespaces, 'rankOf'>
  ) {}

  /** Whether namespaces wait for their turn. */
  get hasBacklog (): boolean { return this.#waiting.size > 0 }

  /** Runs `open` when it is the turn of the namespace. The signal ends only the wait. */
  async run<T> (namespace: string, open: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    signal?.throwIfAborted()
    const kind = kindOf(await this.#turn(namespace, signal))
    try {
      return await open()
    } finally {
      this.#running[kind]--
      this.#startNext()
    }
  }

  /** Moves a namespace forward, if it waits. */
  hurry (namespace: string, reason: 'caller' | 'founder'): void {
    const waiting = this.#waiting.get(namespace)
    if (waiting === undefined || REASONS.indexOf(waiting.reason) <= REASONS.indexOf(reason)) return
    this.#lines[waiting.reason].delete(waiting)
    waiting.reason = reason
    this.#lines[reason].add(waiting)
    this.#startNext()
  }

  /** Ends the wait of a namespace at once, because it closes. Its `open` must then fail. */
  release (namespace: string): void { this.#waiting.get(namespace)?.start() }

  #turn (namespace: string, signal: AbortSignal | undefined): Promise<Reason> {
    return new Promise((resolve, reject) => {
      const rank = this.active.rankOf(namespace)
      const end = (): void => {
        unlisten()
        this.#waiting.delete(namespace)
        this.#lines[waiting.reason].delete(waiting)
      }
      const waiting: Waiting = {
        rank,
        reason: rank > 0 ? 'active' : 'joined',
        start: () => {
          end()
          this.#running[kindOf(waiting.reason)]++
          resolve(waiting.reason)
        }
      }
      const unlisten = whenAborted(signal, () => {
        end()
        reject(abortReason(signal as AbortSignal))
      })
      this.#waiting.set(namespace, waiting)
      this.#lines[waiting.reason].add(waiting)
      this.#startNext()
    })
  }

  #startNext (): void {
    for (const reason of REASONS) {
      const line = this.#lines[reason]
      while (line.size > 0 && this.#admits(reason)) {
        const next = reason === 'active' ? [...line].reduce((a, b) => b.rank > a.rank ? b : a) : line.values().next().value
        next?.start()
      }
      if (line.size > 0) return
    }
  }

  #admits (reason: Reason): boolean {
    const { inUse, others } = this.#running
    return (kindOf(reason) === 'inUse' && inUse < this.admission.least) || admits(inUse + others, this.admission, this.scheduler)
  }
}

const kindOf = (reason: Reason): 'inUse' | 'others' => reason === 'caller' || reason === 'active' ? 'inUse' : 'others'
