import { admits } from '../scheduling/admission.js'
import { UpkeepBatcher } from '../scheduling/upkeep-batcher.js'
import type { Admission } from '../scheduling/admission.js'
import type { Clock, Timer } from '../base/async/clock.js'
import type { Scheduler } from '../scheduling/scheduler.js'

/** Number of namespaces of a node that form at the same time. */
const SLOTS: Admission = { least: 8, most: 32 }
/**
 * Maximum number of further namespaces that form because another node waits for this one. A node that comes late is called for all of
 * them, and each lengthens the turns of the event loop, which delays the groups that already run.
 */
const MAX_CALLED = SLOTS.most
/** A namespace that has no leader by then waits for other nodes, and no longer holds up the next one. */
const STALLED_MS = 2_000
/** A response that takes this long has waited in a queue. */
const LATE_MS = 1_000
/** A new group that has no leader by then is not merely slow. It may have lost its other founders. */
const LOST_ELECTION_MS = 20_000
/** Longest time for which congestion keeps a slot taken. */
const MAX_HELD_MS = 60_000
/** Number of forming namespaces above which the node is busy with them, and the time for which it stays so while none starts or ends. */
const BUSY = { namespaces: 8, ms: 30_000 }

/**
 * Lets the namespaces of a node form a few at a time. If a thousand did so at once, each step of one would wait for all the others, until
 * timeouts caused even more work. The number of slots follows how long steps wait.
 *
 * They start in the order of their names, or when a peer that forms the same namespace calls. So nodes that join the same namespaces work
 * on the same ones at the same time, also if one of them is slower.
 *
 * In a large mesh, the other nodes set the pace. While they are congested, no namespace counts as stalled. Each further one would ask all
 * of them, and so slow the searches of the DHT down until those time out.
 *
 * None counts as stalled while the first election of a new group is late, either. Its founders have all responded, so they lack CPU time,
 * and each further group would add elections that time out.
 */
export class FormingSlots {
  readonly batcher: UpkeepBatcher
  /** Functions that start the namespaces that wait for a slot. `isCalled`: without a slot. */
  readonly #waiting = new Map<string, (isCalled: boolean) => void>()
  /** Their names, the next one last. Also has the names of some that do not wait any more. */
  #order: string[] = []
  #isSorted = true
  /** The times at which the groups were founded that have no leader yet, by namespace. */
  readonly #electing = new Map<string, number>()
  #taken = 0
  #called = 0
  #forming = 0
  #changedAt = -Infinity
  #congestedAt = -Infinity
  #isStopped = false

  constructor (
    private readonly clock: Clock,
    private readonly searches: { readonly hasBacklog: boolean },
    private readonly scheduler: Pick<Scheduler, 'upkeepDelayMs' | 'control'>
  ) { this.batcher = new UpkeepBatcher(clock, scheduler) }

  /** Whether this node has a backlog of searches. */
  get hasBacklog (): boolean { return this.searches.hasBacklog }

  /** Whether this node or another founder has a backlog, or responses come late. */
  get isCongested (): boolean { return this.hasBacklog || this.clock.now() - this.#congestedAt < STALLED_MS }

  /** Call it when another founder says that it has a backlog. */
  notePeerBacklog (): void { this.#congestedAt = this.clock.now() }

  /** Call it when a peer has responded that it does not host a forming namespace, after `ms`. */
  noteResponse (ms: number): void { if (ms >= LATE_MS) this.#congestedAt = this.clock.now() }

  /** Call it when a namespace that has entered has founded its group. */
  noteFounding (namespace: string): void { this.#electing.set(namespace, this.clock.now()) }

  get #hasLateElection (): boolean {
    const now = this.clock.now()
    return [...this.#electing.values()].some(since => now - since >= LATE_MS && now - since < LOST_ELECTION_MS)
  }

  /** Returns whether the namespace waits for a slot. */
  isWaiting (namespace: string): boolean { return this.#waiting.has(namespace) }

  /**
   * How many times more namespaces are forming than have a slot. Those without one wait for other nodes, and ask them that much less often.
   * At least 1.
   */
  get load (): number { return Math.max(1, this.#forming / SLOTS.most) }

  /** Whether many namespaces are forming, and they make progress or wait for congested peers. */
  get isBusy (): boolean { return this.#forming > BUSY.namespaces && (this.isCongested || this.clock.now() - this.#changedAt < BUSY.ms) }

  /**
   * Resolves when the namespace may start. Returns a function to call when it has a leader. Rejects with the reason of `signal`.
   * `ownClock` stands still while the steps of the namespace wait for their turn, because it has not stalled then.
   */
  async enter (namespace: string, signal: AbortSignal, ownClock: Pick<Clock, 'now'> = this.clock): Promise<() => void> {
    signal.throwIfAborted()
    let isCalled = false
    if (this.#waiting.size === 0 && this.#hasFreeSlot) this.#taken++
    else isCalled = await this.#wait(namespace, signal)
    this.#forming++
    this.#changedAt = this.clock.now()
    let hasLeft = false
    let timer: Timer | undefined
    const release = (): void => {
      if (timer === undefined) return
      timer.cancel()
      timer = undefined
      if (isCalled) this.#called--
      else this.#taken--
      this.#startNext()
    }
    const heldUntil = this.clock.now() + MAX_HELD_MS
    const stalledAt = ownClock.now() + STALLED_MS
    const releaseIfStalled = (): void => {
      const leftMs = this.isCongested || this.#hasLateElection ? STALLED_MS : Math.round(stalledAt - ownClock.now())
      if (leftMs > 0 && this.clock.now() < heldUntil) timer = this.clock.setTimer(Math.max(leftMs, STALLED_MS / 10), releaseIfStalled)
      else release()
    }
    timer = this.clock.setTimer(STALLED_MS, releaseIfStalled)
    return () => {
      release()
      if (hasLeft) return
      this.#electing.delete(namespace)
      this.#forming--
      this.#changedAt = this.clock.now()
      hasLeft = true
    }
  }

  /** A peer is forming this namespace now. Starts it here too, if it waits for a slot. */
  call (namespace: string): void {
    if (this.#called < MAX_CALLED && !this.hasBacklog && !this.#isStopped) this.#waiting.get(namespace)?.(true)
  }

  /** Starts no further namespace, because the node stops. Those that wait go on waiting for their signals. */
  stop (): void { this.#isStopped = true }

  get #hasFreeSlot (): boolean { return !this.#isStopped && admits(this.#taken, SLOTS, this.scheduler) }

  /** Gives the free slots to the next namespaces. */
  #startNext (): void {
    if (!this.#isSorted) this.#order.sort((a, b) => a < b ? 1 : -1)
    this.#isSorted = true
    while (this.#order.length > 0 && this.#hasFreeSlot) this.#waiting.get(this.#order.pop() as string)?.(false)
  }

  /** Resolves with true if the namespace was called, and with false if it has got a slot. */
  async #wait (namespace: string, signal: AbortSignal): Promise<boolean> {
    return await new Promise<boolean>((resolve, reject) => {
      const end = (): void => {
        signal.removeEventListener('abort', onAbort)
        this.#waiting.delete(namespace)
      }
      const onAbort = (): void => {
        end()
        reject(signal.reason)
      }
      signal.addEventListener('abort', onAbort, { once: true })
      this.#waiting.set(namespace, isCalled => {
        end()
        if (isCalled) this.#called++
        else this.#taken++
        resolve(isCalled)
      })
      this.#order.push(namespace)
      this.#isSorted = false
    })
  }
}
