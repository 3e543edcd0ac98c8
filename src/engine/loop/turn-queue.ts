import { Fifo } from '../../base/async/fifo.js'

/** The groups that wait for a turn. The steady ones and the others have a line each, and the two lines alternate. */
export class TurnQueue<Group> {
  readonly #lines = [new Fifo<Group>(), new Fifo<Group>()] as const
  #next = 0

  get length (): number { return this.#lines[0].length + this.#lines[1].length }

  push (group: Group, isSteady: boolean): void { this.#lines[isSteady ? 0 : 1].push(group) }

  /** Removes and yields the groups that wait now, until the caller stops. A group that is pushed meanwhile waits for the next call. */
  * take (): Generator<Group> {
    const left = [this.#lines[0].length, this.#lines[1].length]
    while (left[0] + left[1] > 0) {
      const line = left[this.#next] > 0 ? this.#next : 1 - this.#next
      this.#next = 1 - line
      left[line]--
      yield this.#lines[line].shift() as Group
    }
  }
}
