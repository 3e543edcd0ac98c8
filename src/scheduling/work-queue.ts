import { Deadlines } from '../base/async/signals.js'
import { Fifo } from '../base/async/fifo.js'
import { WorkWindow } from './work-window.js'
import type { Clock, Timer } from '../base/async/clock.js'
import type { WindowLimits } from './work-window.js'

/** An amount of work, and the calls and bytes that it consists of. */
export interface Amount { work: number, calls: number, bytes: number }

export interface Task extends Readonly<Amount> {
  /** The tasks of one caller start in order. */
  readonly caller: string
  /** It ends other work, so it may pass a full window. */
  readonly isUrgent: boolean
  /** Longest wait for its start, in ms. */
  readonly waitMs: number
  /** Starts the work. It must not throw, and must call `end` once. `isServed`: the work was done, so its latency has a meaning. */
  readonly start: (end: (isServed: boolean) => void) => void
  /** Called in place of `start` after `waitMs`. May return a task that goes on waiting in its slot. */
  readonly onOverdue: () => Task | undefined
}

/** Calls that wait now, and calls that were refused because of an overload. Several queues can share these counters. */
export interface LoadCounters { waitingCalls: number, refusedCalls: number }

export interface WorkQueueInit {
  readonly clock: Clock
  readonly window: WindowLimits
  readonly counters: LoadCounters
  /** True: waiting has no point any more. All tasks start, and so fail with the real reason. */
  readonly isClosed: () => boolean
  /** True: the work in flight may be stuck on a path that later work would not take. So one task starts after each stall. */
  readonly probes?: () => boolean
  /** True: the waiting tasks that are not urgent count as overdue. It is asked ten times a second. */
  readonly hurries?: () => boolean
  /** Returns the part of the latest latency that is known to come from load, in ms. */
  readonly lagMs?: () => number
  /** Returns whether so many bytes may be in flight. A task of any size gets into an empty window. Default: always. */
  readonly allowsBytes?: (bytes: number) => boolean
}

/** A task in its queue. `task` is undefined once it has left. */
interface Slot { task: Task | undefined, startBy: number, deadline?: Timer }
interface CallerQueue extends Amount { readonly caller: string, readonly slots: Fifo<Slot>, credit: number }

/** Work that each queue may start in a round. */
const QUANTUM = 128
/** Urgent work that may be in flight beside a full window. */
const URGENT_WORK = 1_024
/** The same for the tasks of callers that have nothing waiting: a part of the window, within these limits. */
const QUIET_WORK = { part: 1 / 4, least: 32, most: 256 }
/** Time between two waves, as a part of the latency. */
const WAVE_PART = 2 / 5
const STALL_MS = 500
const CHECK_MS = 100
const NOTHING: Readonly<Amount> = { work: 0, calls: 0, bytes: 0 }

/**
 * Starts tasks while a {@link WorkWindow} has room. The others wait in one queue for each caller, and the queues get equal shares of work
 * (deficit round robin). A bounded lane leads past the full window, for urgent tasks and for small tasks of quiet callers. No task
 * overtakes one of its own caller.
 */
export class WorkQueue {
  readonly window: WorkWindow
  readonly #queues = new Map<string, CallerQueue>()
  readonly #round = new Fifo<CallerQueue>()
  readonly #waiting: Amount = { ...NOTHING }
  /** Exists while tasks wait. */
  #deadlines: Deadlines | undefined
  #laneWork = 0
  /** Bytes in flight, in the window and in the lane. */
  #bytes = 0
  /** The waiting work that has started last, at about the same time. */
  #wave = { at: -Infinity, work: 0 }
  #nextWave: Timer | undefined
  /** Time at which a task last entered the window, or was served in it. */
  #movedAt = -Infinity

  constructor (private readonly init: WorkQueueInit) { this.window = new WorkWindow(init.window) }

  get waiting (): Readonly<Amount> { return this.#waiting }
  waitingOf (caller: string): Readonly<Amount> { return this.#queues.get(caller) ?? NOTHING }
  /** Whether the next task starts at once, whatever its work is. */
  get isFree (): boolean { return this.#queues.size === 0 && this.window.hasRoom }

  /** If the task must wait, returns a function that withdraws it, or the task that has replaced it. */
  add (task: Task): (() => void) | undefined {
    if (this.isFree && this.#fitsBytes(task)) this.#startInWindow(task)
    else if (this.waitingOf(task.caller).calls === 0 && this.#fitsLane(task)) this.#startInLane(task)
    else return this.#enqueue(task)
    return undefined
  }

  #fitsBytes ({ bytes }: Task): boolean { return this.window.isEmpty || this.init.allowsBytes?.(this.#bytes + bytes) !== false }

  #fitsLane (task: Task): boolean {
    const { part, least, most } = QUIET_WORK
    const maxWork = task.isUrgent ? URGENT_WORK : Math.min(Math.max(this.window.size * part, least), most)
    return this.#laneWork + task.work <= maxWork && this.#fitsBytes(task)
  }

  #startInWindow (task: Task): void {
    const { clock, lagMs } = this.init
    const { work, bytes } = task
    const flight = this.window.enter(work, this.#movedAt = clock.now())
    this.#bytes += bytes
    task.start(isServed => {
      this.#bytes -= bytes
      this.window.leave(flight)
      if (isServed) this.window.adapt(flight, this.#movedAt = clock.now(), lagMs?.() ?? 0, this.#waiting.calls > 0)
      this.#fillWindow()
    })
  }

  #startInLane (task: Task): void {
    const { work, bytes } = task
    this.#laneWork += work
    this.#bytes += bytes
    task.start(() => {
      this.#bytes -= bytes
      this.#laneWork -= work
    })
  }

  #enqueue (task: Task): () => void {
    let queue = this.#queues.get(task.caller)
    if (queue === undefined) {
      queue = { ...NOTHING, caller: task.caller, slots: new Fifo(), credit: QUANTUM }
      this.#queues.set(task.caller, queue)
      this.#round.push(queue)
    }
    if (this.#deadlines === undefined) {
      this.#deadlines = new Deadlines(this.init.clock)
      this.#checkLater()
    }
    const slot: Slot = { task: undefined, startBy: 0 }
    queue.slots.push(slot)
    this.#occupy(queue, slot, task)
    return () => { if (slot.task !== undefined) this.#vacate(queue, slot) }
  }

  #occupy (queue: CallerQueue, slot: Slot, task: Task): void {
    slot.task = task
    slot.startBy = this.init.clock.now() + task.waitMs
    slot.deadline = this.#deadlines?.add(task.waitMs, () => {
      this.#expire(queue, slot)
      this.#startUrgent(queue)
    })
    this.#count(queue, task, 1)
  }

  #vacate (queue: CallerQueue, slot: Slot): Task {
    const task = slot.task as Task
    slot.task = undefined
    slot.deadline?.cancel()
    this.#count(queue, task, -1)
    return task
  }

  #count (queue: CallerQueue, { work, calls, bytes }: Task, sign: 1 | -1): void {
    for (const amount of [queue, this.#waiting]) {
      amount.work += sign * work
      amount.calls += sign * calls
      amount.bytes += sign * bytes
    }
    this.init.counters.waitingCalls += sign * calls
  }

  #expire (queue: CallerQueue, slot: Slot): void {
    const rest = this.#vacate(queue, slot).onOverdue()
    if (rest !== undefined) this.#occupy(queue, slot, rest)
  }

  /** Returns the first slot of a queue whose task may still start. The timer of an overdue one may be late. */
  #firstOf (queue: CallerQueue): Slot | undefined {
    const now = this.init.clock.now()
    for (let slot = queue.slots.first; slot !== undefined; slot = queue.slots.first) {
      if (slot.task === undefined) queue.slots.shift()
      else if (now > slot.startBy) this.#expire(queue, slot)
      else return slot
    }
    return undefined
  }

  #startUrgent (queue: CallerQueue): void {
    for (let slot = this.#firstOf(queue); slot?.task?.isUrgent === true && this.#fitsLane(slot.task); slot = this.#firstOf(queue)) {
      this.#startInLane(this.#vacate(queue, slot))
    }
  }

  #hurry (queue: CallerQueue): void {
    for (const slot of queue.slots) if (slot.task?.isUrgent === false) this.#expire(queue, slot)
    this.#startUrgent(queue)
  }

  #fillWindow (): void {
    while (this.#queues.size > 0 && (this.init.isClosed() || (this.window.hasRoom && this.#keepsPace()))) if (!this.#startNext()) return
  }

  /**
   * Returns whether the next waiting task may start now. If not, tries again later. Tasks that start together also end together, and
   * nothing is worked on while the next ones travel. So only half of the window starts at a time.
   */
  #keepsPace (): boolean {
    const { clock, window: { delayMs } } = this.init
    const now = clock.now()
    const restMs = this.#wave.at + Math.min(this.window.latencyMs * WAVE_PART, delayMs) - now
    if (restMs < 1) this.#wave = { at: now, work: 0 }
    if (this.#wave.work < this.window.size / 2 || this.#waiting.calls === 0) return true
    this.#nextWave ??= clock.setTimer(restMs, () => {
      this.#nextWave = undefined
      this.#fillWindow()
    })
    return false
  }

  /** Starts the task whose turn it is, and forgets the empty queues before it. Returns false if it has started none. */
  #startNext (): boolean {
    for (let queue = this.#round.first; queue !== undefined; queue = this.#round.first) {
      const slot = this.#firstOf(queue)
      if (slot !== undefined && queue.credit > 0) {
        // It keeps its turn, or small tasks would always take the room that a large one needs.
        if (!this.#fitsBytes(slot.task as Task) && !this.init.isClosed()) return false
        const task = this.#vacate(queue, slot)
        queue.credit -= task.work
        this.#wave.work += task.work
        this.#startInWindow(task)
        this.#startUrgent(queue)
        return true
      }
      this.#round.shift()
      queue.credit += QUANTUM
      if (slot === undefined) this.#queues.delete(queue.caller)
      else this.#round.push(queue)
    }
    this.#deadlines?.close()
    this.#deadlines = undefined
    return false
  }

  #checkLater (): void {
    this.#deadlines?.add(CHECK_MS, () => {
      this.#checkLater()
      if (this.init.hurries?.() === true) for (const queue of this.#queues.values()) this.#hurry(queue)
      const isStalled = this.init.clock.now() - this.#movedAt >= STALL_MS && this.init.probes?.() === true
      if (isStalled || this.#waiting.calls === 0) this.#startNext()
      this.#fillWindow()
    })
  }
}
