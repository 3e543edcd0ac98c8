import { performance } from 'node:perf_hooks'
import { clearTimeout, setImmediate, setTimeout } from 'node:timers'

/** A running timer. */
export interface Timer { cancel: () => void }

/** Time and timers. All code gets them from a `Clock`, so that tests can run whole nodes with a simulated one. */
export interface Clock {
  /** Monotonic time in ms, with a fraction and an arbitrary origin. Used for every timeout, tick and lease. */
  now: () => number
  /** Wall time in ms since 1970. Used only for the times of log entries and for people. */
  wall: () => number
  /** Calls `fire` after `ms`. The timer does not keep the process alive. */
  setTimer: (ms: number, fire: () => void) => Timer
  /** Calls `fire` after the I/O events of this turn of the event loop. */
  setImmediate: (fire: () => void) => Timer
  /** Calls `fire` when no promise reaction is left to run. Absent from simulated clocks, which stand still while code runs. */
  afterReactions?: ((fire: () => void) => void) | undefined
  /** Returns the total time for which the event loop has run code, in ms. Absent from simulated clocks. */
  busyMs?: (() => number) | undefined
}

/** Longest time that Node's timers can wait. With a longer one, they fire after 1 ms. */
const LONGEST_MS = 2 ** 31 - 1

/** Node's own timers. Fake timers replace the global ones, but not these bindings. */
export const realTimers = { setTimeout, clearTimeout, setImmediate, performance }
let timers: typeof realTimers = globalThis
let realTimerUsers = 0

/**
 * Makes {@link systemClock} ignore fake timers until the result is disposed. Only its wall time still follows a fake `Date`. Sockets and
 * disks work in real time, so nodes would stall under timers that stand still, and lose their leases under timers that jump.
 */
export function useRealTimers (): Disposable {
  realTimerUsers++
  timers = realTimers
  return { [Symbol.dispose]: () => { if (--realTimerUsers === 0) timers = globalThis } }
}

/** A class and not a closure, so that a timer that has fired keeps nothing in memory. A node may have thousands of them. */
class SystemTimer implements Timer {
  #handle: NodeJS.Timeout | undefined
  #fire: (() => void) | undefined

  constructor (ms: number, fire: () => void) {
    this.#fire = fire
    // A deadline may have passed meanwhile. Node and Bun print a warning for a negative delay.
    this.#wait(Math.max(0, ms))
  }

  cancel (): void {
    timers.clearTimeout(this.#handle)
    this.#handle = this.#fire = undefined
  }

  #wait (ms: number): void {
    this.#handle = timers.setTimeout(() => {
      if (ms > LONGEST_MS) {
        this.#wait(ms - LONGEST_MS)
        return
      }
      const fire = this.#fire
      this.#handle = this.#fire = undefined
      fire?.()
    }, Math.min(ms, LONGEST_MS))
    this.#handle.unref()
  }
}

const { nextTick } = process

export const systemClock: Clock = {
  // A tick comes after the reactions only if one of them has asked for it.
  afterReactions: fire => { void Promise.resolve().then(() => { nextTick(fire) }) },
  busyMs: () => performance.eventLoopUtilization().active,
  now: () => timers.performance.now(),
  wall: () => Date.now(),
  setTimer: (ms, fire) => new SystemTimer(ms, fire),
  setImmediate (fire) {
    const call = { fire, isCancelled: false }
    if (immediates.push(call) === 1) timers.setImmediate(runImmediates)
    return { cancel: () => { call.isCancelled = true } }
  }
}

/** Like `systemClock.setTimer`, but ignores fake timers. It is for waits on another process, whose time does not jump with them. */
export function setRealTimer (ms: number, fire: () => void): Timer {
  const handle = setTimeout(fire, ms).unref()
  return { cancel: () => { clearTimeout(handle) } }
}

let immediates: Array<{ readonly fire: () => void, isCancelled: boolean }> = []

/**
 * Runs everything that was scheduled for this turn of the event loop as one callback. After each callback, Node.js runs promise reactions
 * and the sockets send. So if requests left in callbacks of their own, each would cost a system call, here and at the receiver.
 */
function runImmediates (): void {
  const calls = immediates
  immediates = []
  let done = 0
  try {
    while (done < calls.length) {
      const { fire, isCancelled } = calls[done++]
      if (!isCancelled) fire()
    }
  } finally {
    // After an error, the others still run.
    if (done < calls.length) {
      if (immediates.length === 0) timers.setImmediate(runImmediates)
      immediates.unshift(...calls.slice(done))
    }
  }
}

/** Resolves in the next turn of the event loop. */
export function nextTurn (clock: Pick<Clock, 'setImmediate'>): Promise<void> {
  return new Promise(resolve => { clock.setImmediate(resolve) })
}
