import { senderOfId } from '../../../requests/protocol/repeated-write.js'
import type { WriteId } from '../../../wire/index.js'

const MAX_SENDERS = 4_096

/**
 * The highest id of each sender that a leader has let through in one term. Nobody else appends in that term. So this shows for nearly
 * every write that it is new, without an index of all ids.
 */
export class ServedIds {
  readonly #highest = new Map<string, string>()

  /** `after`: the last applied index. The entries up to it are not covered. */
  constructor (readonly term: number, private readonly after: number) {}

  get isFull (): boolean { return this.#highest.size >= MAX_SENDERS }

  /** Returns true only if no settled entry has this id. */
  isNew ({ id, after }: WriteId): boolean { return after >= this.after && this.#isHighest(id) }

  add (id: string): void { if (this.#isHighest(id)) this.#highest.set(senderOfId(id), id) }

  #isHighest (id: string): boolean {
    const highest = this.#highest.get(senderOfId(id)) ?? ''
    return id.length === highest.length ? id > highest : id.length > highest.length
  }
}
