import { fitAdvice } from '../api/advice.js'
import { ProcessWarnings } from '../node/service/process-warnings.js'
import type { Logger } from '../api/api.js'
import type { WarningKind } from '../node/service/process-warnings.js'

class CommandWarnings extends ProcessWarnings {
  override emit (kind: WarningKind, message: string): void { super.emit(kind, fitAdvice(message, 'cli')) }
}

/** Returns the logger for the node of a command. It leaves out the warnings whose cause the commands print in their own form. */
export function commandLogger (): Logger { return new CommandWarnings(['group', 'handler', 'repair', 'waiting']) }
