import { escapeLine } from '../../base/escape-line.js'
import { hideSecretsInLog } from '../../secrets.js'
import type { NodeContext } from '../context/node-context.js'

/** Least time between two warnings, in ms. It also holds for a method that fails and succeeds in turn. */
const SPACING_MS = 10 * 60_000
/** Maximum length of a message. An error of the program may quote its whole state. */
const MAX_MESSAGE = 1_000

/** Reports that a method of the program's state machine fails, while the group goes on. */
export class MachineAlarm {
  /** Undefined if the last call has succeeded. */
  message: string | undefined
  #warnedAt = -Infinity

  constructor (private readonly node: Pick<NodeContext, 'clock' | 'warn'>) {}

  raise (message: string): void {
    const { clock, warn } = this.node
    this.message = escapeLine(hideSecretsInLog(message).slice(0, MAX_MESSAGE))
    if (clock.now() - this.#warnedAt < SPACING_MS) return
    this.#warnedAt = clock.now()
    warn(this.message, 'machine')
  }

  clear (): void { this.message = undefined }
}
