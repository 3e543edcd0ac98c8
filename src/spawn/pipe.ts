import { nextTick } from 'node:process'
import { clearImmediate } from 'node:timers'
import { realTimers } from '../base/async/clock.js'
import { Scheduler } from '../scheduling/scheduler.js'
import { messageOf } from '../errors.js'
import { FrameReader } from './frames.js'
import { Inbox } from './inbox.js'
import { WHOLE_NODE } from './lanes.js'
import { CONGESTED_BYTES, Outbox } from './outbox.js'
import type { Route } from './frames.js'
import type { Lane } from './lanes.js'
import type { SchedulerClock } from '../scheduling/scheduler.js'
import type { Socket } from 'node:net'

/** The file descriptor of the pipe in the child. Node's own channel is not used, because `node --watch` and `node:cluster` write to it. */
export const PIPE_FD = 3

/** The other process goes on under fake timers. Jest's fake timers replace `process.nextTick`, but not this binding. */
const REAL_CLOCK: SchedulerClock = {
  now: () => realTimers.performance.now(),
  setImmediate: fire => {
    const immediate = realTimers.setImmediate(fire)
    return { cancel: () => { clearImmediate(immediate) } }
  },
  afterReactions: fire => { void Promise.resolve().then(() => { nextTick(fire) }) }
}

/** Carries messages between the application and its child. docs/internals/spawn.md explains their order. */
export class Pipe<Message> {
  onMessage: (message: Message, lane: Lane) => void = () => {}
  /** Called once if a message is lost, because it cannot be written, read or handled. A call may wait for it, so the node must end. */
  onBroken: (error: Error) => void = error => { throw error }
  /** Runs the steps of this side. The child replaces it with that of its node. */
  scheduler = new Scheduler(REAL_CLOCK)
  readonly #outbox = new Outbox()
  readonly #inbox: Inbox<Message>
  #isBroken = false
  #isPaused = false
  #isFull = false
  #awaitsTick = false
  #awaitsTurn = false

  /**
   * `yields`: deliver nothing in a lane that congests the pipe, so that it begins no more work. Only one of the two sides may do that.
   * The other one stops reading while it is far behind, so that the first one notices.
   */
  constructor (private readonly socket: Socket, private readonly yields: boolean) {
    this.#inbox = new Inbox({
      shareOf: ({ lane, isUpkeep }) => isUpkeep === true ? this.scheduler.upkeep(lane) : this.scheduler.serving(lane),
      isHeld: lane => yields && this.isCongested(lane),
      deliver: (message, lane) => { if (!this.#isBroken) this.onMessage(message, lane) },
      onProgress: () => { this.#paceReading() },
      onError: error => { this.#break('read', error) }
    })
    const reader = new FrameReader(frame => { this.#inbox.add(frame) })
    socket.on('data', (chunk: Buffer) => { this.#read(() => { reader.read(chunk) }) })
    socket.on('drain', () => {
      this.#isFull = false
      this.#write(false)
    })
    socket.on('error', () => { /* The other process is gone, and the event `close` follows. */ })
  }

  /** Returns whether the other side is far behind with reading, and this lane has a part in that. */
  isCongested (lane: Lane): boolean { return this.#outbox.isCongested(lane) }

  /** Returns a function that tells whether the socket has taken the present messages of a lane. */
  mark (lane: Lane): () => boolean { return this.#outbox.mark(lane) }

  /** The message must not change afterwards. */
  send (message: Message, route: Route): void {
    if (!this.socket.writable) return
    this.#outbox.add(message, route)
    if (this.#awaitsTick) return
    this.#awaitsTick = true
    // Not after the I/O of this turn, because a busy application would block its loop once more before that.
    nextTick(() => {
      this.#awaitsTick = false
      this.#write(true)
    })
  }

  /** Writes all waiting messages at once, because this process ends. */
  flush (): void { while (!this.#outbox.isEmpty && this.#writeBatch()); }

  /** Delivers all messages that have arrived at once, because the other process has ended. */
  finish (): void { this.#read(() => { this.#inbox.finish() }) }

  #read (action: () => void): void {
    try {
      if (!this.#isBroken) action()
    } catch (error) {
      this.#break('read', error)
    }
    this.#paceReading()
  }

  #paceReading (): void {
    // A process has not ended until its pipe is read to the end.
    const isBehind = !this.yields && !this.#isBroken && this.#inbox.bytes > CONGESTED_BYTES
    if (isBehind === this.#isPaused) return
    this.#isPaused = isBehind
    if (isBehind) this.socket.pause()
    else this.socket.resume()
  }

  /** The socket gets only as much as it can pass on, because its order is final. `hasTurn`: the first batch waits for no step. */
  #write (hasTurn: boolean): void {
    for (; !this.#outbox.isEmpty && !this.#isFull; hasTurn = false) {
      if (!hasTurn && this.scheduler.serving(WHOLE_NODE).isOver) return this.#writeInTurn()
      if (!this.#writeBatch()) return
    }
  }

  #writeInTurn (): void {
    if (this.#awaitsTurn) return
    this.#awaitsTurn = true
    this.scheduler.serving(WHOLE_NODE).run(() => {
      this.#awaitsTurn = false
      this.#write(true)
    })
  }

  /** Returns whether it has succeeded. */
  #writeBatch (): boolean {
    if (!this.socket.writable) return false
    try {
      const chunks = this.#outbox.take()
      this.socket.cork()
      for (const chunk of chunks) this.#isFull = !this.socket.write(chunk)
      this.socket.uncork()
    } catch (error) {
      this.#break('written', error)
      return false
    }
    this.#inbox.release()
    return true
  }

  #break (action: 'read' | 'written', cause: unknown): void {
    if (this.#isBroken) return
    this.#isBroken = true
    this.#paceReading()
    const message = `a message between the application and the process of its node could not be ${action} (${messageOf(cause)})`
    this.onBroken(new Error(message, { cause }))
  }
}
