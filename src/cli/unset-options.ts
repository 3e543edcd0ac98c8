import { shell } from '../base/shell.js'
import { describe } from '../base/arguments.js'
import { UsageError } from './usage-error.js'
import type { Parsed } from './command.js'

/** Returns the flags that `--unset` names. Throws UsageError if one is not `removable`, or is also given a value. */
export function unsetOptions (parsed: Pick<Parsed, 'command' | 'list' | 'text'>, removable: readonly string[]): readonly string[] {
  const flags = parsed.list('unset')
  for (const flag of flags) {
    if (!removable.includes(flag)) {
      throw new UsageError(`--unset must be one of ${removable.join(', ')}, got ${describe(flag)}`, parsed.command)
    }
    if (parsed.text(flag) !== undefined) throw new UsageError(shell`Give either --${flag} or --unset ${flag}, not both`, parsed.command)
  }
  return flags
}
