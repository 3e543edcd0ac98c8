import { ProcessWarnings } from '../node/service/process-warnings.js'
import type { Logger } from '../api/api.js'

/** Returns the logger for the node of a command. It leaves out the warnings whose cause the commands print in their own form. */
export function commandLogger (): Logger { return new ProcessWarnings(['group', 'handler', 'repair', 'waiting']) }
