import { setTimeout as pause } from 'node:timers/promises'
import { backoffMs } from '../base/async/backoff.js'
import { isOutage } from '../base/failures.js'
import { warningLine } from './output.js'
import type { DataContext } from './command.js'

const RETRY = { minMs: 100, maxMs: 1_000 }

/** Repeats a wait that an outage has ended. Reports each kind of error once. `goal` completes "still waiting". */
export async function throughOutages<T> (goal: string, wait: () => Promise<T>, { signal, output, json }: DataContext): Promise<T> {
  const reported = new Set<string>()
  for (let failures = 0; ; failures++) {
    try {
      return await wait()
    } catch (error) {
      if (signal.aborted || !isOutage(error)) throw error
      if (!reported.has(error.name)) output.err(warningLine(`still waiting ${goal}, after: ${error.message}`, json))
      reported.add(error.name)
    }
    // Not with the system clock, whose timers do not keep the process alive.
    await pause(backoffMs(failures, RETRY, Math.random), undefined, { signal }).catch(() => { throw signal.reason })
  }
}
