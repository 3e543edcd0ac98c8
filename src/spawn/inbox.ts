import { Fifo } from '../base/async/fifo.js'
import { FEW_MESSAGES } from '../scheduling/steps.js'
import { decode } from './frames.js'
import { AHEAD, LaneGate } from './lanes.js'
import type { Frame, Route } from './frames.js'
import type { Lane } from './lanes.js'
import type { Share } from '../scheduling/scheduler.js'

export interface InboxHost<Message> {
  readonly shareOf: (route: Route) => Share
  /** Whether the messages of a lane must wait. Call {@link Inbox.release} when that may have ended. */
  readonly isHeld: (lane: Lane) => boolean
  readonly deliver: (message: Message, lane: Lane) => void
  /** Called after each step. */
  readonly onProgress: () => void
  readonly onError: (error: unknown) => void
}

/**
 * A turn delivers frames up to this size in all, also after its time is over. That is a few dozen small calls. On a node that is short of
 * CPU, a lane gets only a few turns a second, and with one call for each, even a modest program would fall further and further behind.
 */
const TURN_BYTES = 4 << 10

/** The frames of a lane. It exists only while it has some. */
interface Line<Message> {
  readonly lane: Lane
  readonly frames: Fifo<Frame>
  /** The messages of the first frame, once it is decoded. */
  messages: Message[] | undefined
  delivered: number
}

/** Decodes and delivers the frames from the pipe, in the steps of their namespaces. While nothing else waits, it does so at once. */
export class Inbox<Message> {
  readonly #lines = new Map<Lane, Line<Message>>()
  readonly #held = new Set<Line<Message>>()
  readonly #gate = new LaneGate<Frame>(frame => { this.#admit(frame) })
  #bytes = 0
  #isFinishing = false

  constructor (private readonly host: InboxHost<Message>) {}

  /** The size of the frames that wait. */
  get bytes (): number { return this.#bytes }

  add (frame: Frame): void {
    if (frame.lane === AHEAD) {
      for (const message of decode(frame) as Message[]) this.host.deliver(message, AHEAD)
      return
    }
    this.#bytes += frame.bytes
    this.#gate.push(frame)
  }

  /** Goes on with the lanes that are no longer held. */
  release (): void {
    for (const line of this.#held) {
      if (this.host.isHeld(line.lane)) continue
      this.#held.delete(line)
      this.#awaitTurn(line, this.host.shareOf(line.frames.first as Frame))
    }
  }

  /** Delivers all that waits, without a pause. */
  finish (): void {
    this.#isFinishing = true
    this.#held.clear()
    for (const line of this.#lines.values()) this.#serve(line, true)
  }

  #admit (frame: Frame): void {
    const { lane } = frame
    const waiting = this.#lines.get(lane)
    const line = waiting ?? { lane, frames: new Fifo<Frame>(), messages: undefined, delivered: 0 }
    line.frames.push(frame)
    this.#lines.set(lane, line)
    if (frame.isControl === true && this.#mayHurry(line)) {
      // A turn for which the line waits already then finds it empty.
      while (line.frames.first !== undefined) this.#deliverNext(line, line.frames.first)
    } else if (waiting === undefined) this.#serve(line, false)
  }

  /** Returns whether a line may be delivered without a turn. A namespace with a backlog of its own must wait. */
  #mayHurry (line: Line<Message>): boolean {
    return line.frames.length <= FEW_MESSAGES && !this.#held.has(line) && !this.host.isHeld(line.lane)
  }

  #serve (line: Line<Message>, hasTurn: boolean): void {
    let spareBytes = hasTurn ? TURN_BYTES : 0
    for (let frame = line.frames.first; frame !== undefined; frame = line.frames.first, hasTurn = false) {
      if (!this.#isFinishing && this.host.isHeld(line.lane)) return void this.#held.add(line)
      if (line.messages === undefined) spareBytes -= frame.bytes
      const isShort = frame.isUpkeep !== true && (line.messages === undefined ? spareBytes > 0 : line.messages.length <= FEW_MESSAGES)
      if (!this.#isFinishing && !hasTurn && !isShort) {
        const share = this.host.shareOf(frame)
        // Most of the work of upkeep is in promise reactions, and only a step counts those.
        if (frame.isUpkeep === true || share.isOver) return this.#awaitTurn(line, share)
      }
      this.#deliverNext(line, frame)
    }
  }

  #awaitTurn (line: Line<Message>, share: Share): void {
    share.run(() => {
      try {
        this.#serve(line, true)
        this.host.onProgress()
      } catch (error) {
        this.host.onError(error)
      }
    })
  }

  #deliverNext (line: Line<Message>, frame: Frame): void {
    const messages = line.messages ??= decode(frame) as Message[]
    this.host.deliver(messages[line.delivered++], line.lane)
    if (line.delivered < messages.length) return
    line.messages = undefined
    line.delivered = 0
    line.frames.shift()
    this.#bytes -= frame.bytes
    if (line.frames.length === 0) this.#lines.delete(line.lane)
    this.#gate.done()
  }
}
