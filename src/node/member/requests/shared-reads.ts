import { RoundPacer } from './round-pacer.js'
import type { RoundPacerInit } from './round-pacer.js'
import type { GroupHandle } from '../../../engine/index.js'

/** Lets the reads that arrive together share a read index. None gets that of a round which began before it arrived. */
export class SharedReads {
  readonly #pacer: RoundPacer
  #next: Promise<number> | undefined
  #waiting = 0
  /** The log index that an overdue read was waiting for, or 0. */
  #overdueIndex = 0

  constructor (private readonly group: GroupHandle, init: RoundPacerInit) { this.#pacer = new RoundPacer(init) }

  /** Whether this member still lacks the log entries that an overdue read was waiting for. */
  get isOverdue (): boolean {
    if (this.#overdueIndex > 0 && this.group.status().applied >= this.#overdueIndex) this.#overdueIndex = 0
    return this.#overdueIndex > 0
  }

  /** Call it when a read has waited for long. */
  noteOverdue (): void { this.#overdueIndex = this.group.confirmedReadIndex }

  readIndex (): Promise<number> {
    this.#waiting++
    return this.#next ??= new Promise(resolve => {
      this.#pacer.whenFree(() => {
        resolve(this.#pacer.during(this.group.readIndex(), this.#waiting))
        this.#next = undefined
        this.#waiting = 0
      })
    })
  }
}
