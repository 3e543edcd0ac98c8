import { setMaxListeners } from 'node:events'
import type { Clock } from '../base/async/clock.js'

/** GNU timeout signals its child and then the child's whole group. Signals within this time count as one. */
const ECHO_MS = 300

interface Process { readonly on: (signal: NodeJS.Signals, listener: () => void) => unknown, readonly exit: (code: number) => void }

/** Returns a signal that aborts at the first Ctrl-C or SIGTERM, or when the terminal closes. The second signal ends the process at once. */
export function stopSignal (process: Process, { now }: Pick<Clock, 'now'>): AbortSignal {
  const controller = new AbortController()
  // A command may have many requests under way.
  setMaxListeners(0, controller.signal)
  let first = 0
  const stop = (): void => {
    if (controller.signal.aborted) {
      if (now() - first >= ECHO_MS) process.exit(1)
      return
    }
    first = now()
    controller.abort(new Error('stopped by a signal'))
  }
  // SIGHUP, because commands run in groups of their own, which a closing terminal does not signal.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, stop)
  return controller.signal
}
