import { Fifo } from '../../base/async/fifo.js'
import type { Standing } from '../../base/async/steady-use.js'

const LINE_OF: Readonly<Record<Standing, number>> = { senior: 0, steady: 1, new: 2 }

/** The groups that wait for a turn. Each standing has a line, and the lines alternate. */
export class TurnQueue<Group> {
  readonly #lines = Object.keys(LINE_OF).map(() => new Fifo<Group>())
  #next = 0
  #length = 0

  get length (): number { return this.#length }

  push (group: Group, standing: Standing): void {
    this.#lines[LINE_OF[standing]].push(group)
    this.#length++
  }

  /** Removes and yields the groups that wait now, until the caller stops. A group that is pushed meanwhile waits for the next call. */
  * take (): Generator<Group> {
    const left = this.#lines.map(({ length }) => length)
    for (let total = this.#length; total > 0;) {
      const line = this.#next
      this.#next = (line + 1) % left.length
      if (left[line] === 0) continue
      left[line]--
      total--
      this.#length--
      yield this.#lines[line].shift() as Group
    }
  }
}
