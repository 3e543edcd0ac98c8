import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

type Source = () => string | undefined

const fromProc: Source = () => /^Max open files +(\S+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1]

/** A child inherits the limit. `process.report` has it too, but blocks the process while it looks up the name of each peer. */
export const fromShell: Source = () => execFileSync('/bin/sh', ['-c', 'ulimit -n'], { encoding: 'utf8', env: {}, stdio: 'pipe' })

/** Returns how many file descriptors this process may have. It is Infinity if there is no limit, as on Windows, or if it cannot be read. */
export function descriptorLimit (sources = [fromProc, fromShell]): number {
  if (process.platform === 'win32') return Infinity
  for (const read of sources) {
    try {
      const limit = Number(read())
      if (limit > 0) return limit
    } catch {
      // The platform lacks this source, or the runtime's permissions forbid it.
    }
  }
  return Infinity
}
