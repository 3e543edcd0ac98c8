import { Fifo } from '../../base/async/fifo.js'
import type { Message } from '../../raft/types.js'

const MAX_BYTES = 64 << 20
const MAX_BEGINNING_BYTES = 256 << 10

/** Returns the size of the entries in a message. */
export const bytesOf = (message: Message): number => {
  if (message.type !== 'append') return 0
  let bytes = 0
  for (const entry of message.entries) bytes += entry.data.length + (entry.note?.length ?? 0)
  return bytes
}

/**
 * Returns whether a small append brings the first entry of a leader to a log that ends in `lastTerm`. Even a full disk takes that one,
 * because the leader serves no read until it is committed.
 */
export function beginsTerm (message: Message, lastTerm: number): boolean {
  return message.type === 'append' && lastTerm < message.term && message.entries.at(-1)?.term === message.term &&
    bytesOf(message) <= MAX_BEGINNING_BYTES
}

/**
 * Received messages that wait to be processed. When there are too many messages or bytes, appends are dropped first: Raft sends them again,
 * while votes and heartbeats keep the group working.
 */
export class Inbox {
  readonly #max: number
  readonly #messages = new Fifo<Message>()
  #bytes = 0
  #dropped = 0

  constructor (max: number) {
    this.#max = max
  }

  get length (): number { return this.#messages.length }
  get bytes (): number { return this.#bytes }
  get dropped (): number { return this.#dropped }

  /** @param takesEntries - false if the state machine is too far behind for more entries, or the disk is too full */
  push (message: Message, takesEntries = true): void {
    const bytes = bytesOf(message)
    const { length } = this.#messages
    const full = message.type === 'append' ? length >= this.#max || this.#bytes + bytes > MAX_BYTES : length >= 4 * this.#max
    // An empty inbox accepts any message. Otherwise a message larger than the limit could never arrive.
    if ((full && length > 0) || (!takesEntries && message.type === 'append' && message.entries.length > 0)) {
      this.#dropped++
      return
    }
    this.#bytes += bytes
    this.#messages.push(message)
  }

  shift (): Message | undefined {
    const message = this.#messages.shift()
    if (message !== undefined) this.#bytes -= bytesOf(message)
    return message
  }

  clear (): void {
    this.#messages.drain()
    this.#bytes = 0
  }
}
