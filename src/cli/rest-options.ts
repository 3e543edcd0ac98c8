import { printProgress } from './output.js'
import type { RestOptions } from '../base/name-rest.js'
import type { Parsed, RunContext } from './command.js'

export const ignoreLeases = {
  'ignore-leases': { type: 'boolean', help: 'do not wait for the leases of a deleted namespace: all holders of its locks have stopped' }
} as const

/** Returns the options of a command that frees or uses the name of a deleted namespace. */
export function restOptions (parsed: Parsed, { output, signal }: RunContext): RestOptions {
  const onWait = (message: string): void => {
    printProgress(output, parsed.flag('json'), { level: 'info', message }, `raftmesh: ${message}`)
  }
  return { signal, ignoresLeases: parsed.flag('ignore-leases'), onWait }
}
