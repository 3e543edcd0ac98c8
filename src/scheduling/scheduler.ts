import { StepQueue, MAX_WEIGHT } from './step-queue.js'
import type { Clock } from '../base/async/clock.js'

/** Time after which a step ends if another one waits, in ms. */
export const STEP_MS = 1
/** Time that all steps get in a round of the event loop, in ms. Control gets the same, and so does work that found no step waiting. */
export const ROUND_MS = 3
/** A longer step has mostly met the garbage collector or another process. Its namespace must not wait until all have used as much. */
const MAX_CHARGE_MS = 2 * ROUND_MS
/** The same for its class. It is higher, so that a class with long steps still gets only its part. */
const MAX_CLASS_CHARGE_MS = 50
/**
 * After a long round of the event loop, steps get this part of the time for which they have waited, up to a limit in ms. With
 * {@link ROUND_MS} alone, calls would time out between the long tasks of an application, or on a node that is short of CPU.
 */
const BUSY_ROUND = { part: 1 / 8, maxMs: 16 }

interface Step { readonly namespace: string, readonly run: () => void, readonly queuedAt: number }

/** A class of work. The classes that have steps divide the time in the ratio of their parts. */
class WorkClass {
  readonly steps = new StepQueue<Step>(STEP_MS)
  /** The virtual time at which its next step begins. */
  startsAt = 0

  constructor (readonly part: number) {}
}

export type SchedulerClock = Pick<Clock, 'now' | 'setImmediate' | 'afterReactions'>

/**
 * The part of a node's time that a namespace gets for one class of work. Long work asks before each piece of it:
 *
 * ```ts
 * for (const piece of pieces) {
 *   if (share.isOver) await share.turn()
 *   work(piece)
 * }
 * ```
 *
 * After a turn, do a piece before you ask again. A step lasts until its promise reactions have run, so it ends at any wait for I/O.
 */
export interface Share {
  /** Whether further work must wait for a turn, because others wait or the round has used its time. */
  readonly isOver: boolean
  /** Resolves when the next step may begin. The steps of a share keep their order. */
  turn: () => Promise<void>
  /** Like {@link turn}, without a promise. `step` must not throw. */
  run: (step: () => void) => void
}

/** The share of work that has its process for itself, or is too short to pause. */
export const UNLIMITED_SHARE: Share = { isOver: false, turn: async () => {}, run: step => { step() } }

/** A share whose class can change from one step to the next. It suits work that has only one step waiting at a time. */
export class SwitchingShare implements Share {
  constructor (private readonly current: () => Share) {}

  get isOver (): boolean { return this.current().isOver }

  turn (): Promise<void> { return this.current().turn() }

  run (step: () => void): void { this.current().run(step) }
}

/**
 * Decides which work of a node runs next, so that no round of the event loop is long, and no namespace delays another one.
 * docs/internals/engine.md explains it.
 *
 * A round first runs the control steps, and then the steps of the shares. It never sleeps: if steps are left, the next round follows
 * the I/O of the event loop. While no step waits, work runs where it arises, and costs only a look at the clock.
 */
export class Scheduler {
  /** Returns the weight of a namespace, from 0 to {@link MAX_WEIGHT}. The node sets it. */
  weightOf: (namespace: string) => number = () => 0
  readonly #clock: SchedulerClock
  readonly #upkeep = new WorkClass(1)
  readonly #serving = new WorkClass(3)
  readonly #catchUp = new WorkClass(12)
  readonly #classes = [this.#upkeep, this.#serving, this.#catchUp]
  readonly #behind = new Set<string>()
  #virtualTime = 0
  #waiting = 0
  #controls: Array<() => void> = []
  /** The end of the time for the present phase. Undefined until some work of this round of the event loop asks. */
  #endsAt: number | undefined
  #isScheduled = false
  #isStepping = false
  #running: { readonly workClass: WorkClass, readonly namespace: string, readonly endsAt: number } | undefined
  #upkeepWaitedMs = 0
  #promoted: string | undefined
  /** When the last round ended, if it has left steps. */
  #leftAt: number | undefined

  constructor (clock: SchedulerClock) { this.#clock = clock }

  /** For calls, and all that they wait for. Work for all namespaces has a name without a leading slash, and the highest weight. */
  serving (namespace: string): Share { return new QueuedShare(this, namespace, () => this.#serving) }

  /**
   * Resolves when a call may hand over a large result. With a usual turn, a burst of calls would get all their results into memory before
   * the first one leaves.
   */
  lastTurn (namespace: string): Promise<void> { return new Promise(resolve => { this.add(this.#serving, namespace, resolve, true) }) }

  /** For applying, and all that it waits for. It counts as serving, unless the namespace is behind. Its steps may then pass each other. */
  applying (namespace: string): Share {
    return new QueuedShare(this, namespace, () => this.#behind.has(namespace) ? this.#catchUp : this.#serving)
  }

  /** Says whether committed entries of a namespace have waited too long. With an equal share beside scans, it might never catch up. */
  setBehind (namespace: string, isBehind: boolean): void {
    if (isBehind) this.#behind.add(namespace)
    else this.#behind.delete(namespace)
  }

  /** For foundings, openings, snapshots, scrubs, backups and the like, whoever has asked for them. */
  upkeep (namespace: string): Share {
    return new QueuedShare(this, namespace, () => namespace === this.#promoted ? this.#serving : this.#upkeep)
  }

  /** From now on, the upkeep of this namespace, and of no other one, counts as serving. It may pass its own steps that wait already. */
  promote (namespace: string | undefined): void { this.#promoted = namespace }

  /** Runs `step` at the start of the next round, before all shares. It must end when {@link isRoundOver}. */
  control (step: () => void): void {
    this.#controls.push(step)
    this.#schedule()
  }

  /** Whether the work of this round of the event loop has used its time. */
  get isRoundOver (): boolean {
    const now = this.#clock.now()
    if (this.#endsAt === undefined) {
      this.#endsAt = now + ROUND_MS
      this.#schedule()
    }
    return now >= this.#endsAt
  }

  /** How long the last step of upkeep had waited, in ms. 0 if no other one waits. */
  get upkeepDelayMs (): number { return this.#upkeep.steps.length === 0 ? 0 : this.#upkeepWaitedMs }

  /** For the shares. See {@link Share.isOver}. */
  isOver (workClass: WorkClass, namespace: string): boolean {
    const running = this.#running
    const isOwnStep = running?.namespace === namespace && running.workClass === workClass
    if (isOwnStep && this.#clock.now() < running.endsAt) return false
    return this.#waiting > 0 || this.isRoundOver
  }

  /** For the shares. See {@link Share.run}. */
  add (workClass: WorkClass, namespace: string, run: () => void, isLast = false): void {
    // Idleness earns no credit.
    workClass.startsAt = Math.max(workClass.startsAt, this.#virtualTime)
    const weight = workClass === this.#upkeep ? 0 : namespace.startsWith('/') ? this.weightOf(namespace) : MAX_WEIGHT
    workClass.steps.push(namespace, { namespace, run, queuedAt: this.#clock.now() }, weight, isLast)
    this.#waiting++
    if (!this.#isStepping) this.#schedule()
  }

  /** Upkeep keeps its quarter while a namespace catches up. */
  get #upkeepPart (): number { return 1 + (this.#catchUp.steps.length > 0 ? this.#catchUp.part / this.#serving.part : 0) }

  #nextClass (): WorkClass {
    let next: WorkClass | undefined
    for (const each of this.#classes) if (each.steps.length > 0 && each.startsAt < (next?.startsAt ?? Infinity)) next = each
    return next as WorkClass
  }

  #schedule (): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#clock.setImmediate(this.#round)
  }

  readonly #round = (): void => {
    const controls = this.#controls
    this.#controls = []
    this.#endsAt = this.#clock.now() + ROUND_MS
    try {
      for (const step of controls) step()
    } finally {
      this.#isScheduled = false
      if (this.#controls.length > 0) this.#schedule()
      if (this.#waiting === 0) this.#endsAt = undefined
      else if (!this.#isStepping) void this.#runSteps()
    }
  }

  async #runSteps (): Promise<void> {
    this.#isStepping = true
    try {
      // Let the reactions of earlier work run now, so that their time is not charged to the first step.
      await this.#reactions()
      let now = this.#clock.now()
      let reactedAt = now
      const endsAt = this.#endsAt = now + this.#roundMs(now)
      while (this.#waiting > 0 && now < endsAt) {
        const workClass = this.#nextClass()
        const isUpkeep = workClass === this.#upkeep
        const { namespace, run, queuedAt } = workClass.steps.shift()
        this.#waiting--
        this.#virtualTime = workClass.startsAt
        const began = now
        if (isUpkeep) this.#upkeepWaitedMs = began - queuedAt
        this.#running = { workClass, namespace, endsAt: began + STEP_MS }
        try {
          run()
          await undefined
          now = this.#clock.now()
          // The sockets send when the reactions have run. So short calls wait for that together, which saves system calls.
          if (isUpkeep || now - reactedAt >= STEP_MS / 2) {
            await this.#reactions()
            reactedAt = now = this.#clock.now()
          }
        } finally {
          workClass.steps.charge(Math.min(now - began, MAX_CHARGE_MS))
          workClass.startsAt += Math.min(now - began, MAX_CLASS_CHARGE_MS) / (isUpkeep ? this.#upkeepPart : workClass.part)
        }
      }
    } finally {
      this.#isStepping = false
      this.#running = this.#endsAt = undefined
      this.#leftAt = this.#waiting > 0 ? this.#clock.now() : undefined
      if (this.#waiting > 0) this.#schedule()
    }
  }

  #roundMs (now: number): number {
    return Math.max(ROUND_MS, Math.min(BUSY_ROUND.maxMs, (now - (this.#leftAt ?? now)) * BUSY_ROUND.part))
  }

  /** Resolves when no promise reaction is left to run. */
  #reactions (): Promise<void> | undefined {
    const { afterReactions } = this.#clock
    return afterReactions && new Promise(resolve => { afterReactions(resolve) })
  }
}

class QueuedShare implements Share {
  constructor (private readonly scheduler: Scheduler, private readonly namespace: string, private readonly classNow: () => WorkClass) {}

  get isOver (): boolean { return this.scheduler.isOver(this.classNow(), this.namespace) }

  turn (): Promise<void> { return new Promise(resolve => { this.run(resolve) }) }

  run (step: () => void): void { this.scheduler.add(this.classNow(), this.namespace, step) }
}
