/** Tells whether a call comes from a running handler of a worker, so that the handler does not wait for itself. */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { RunContext, RunHandler } from './types.js'

const scopes = new AsyncLocalStorage<{ worker: object | undefined }>()
let running = 0

export async function callHandler (worker: object, handler: RunHandler, run: RunContext): Promise<void> {
  const scope: { worker: object | undefined } = { worker }
  running++
  try {
    await scopes.run(scope, handler, run)
  } finally {
    // Timers and sockets that the handler has made keep its scope.
    scope.worker = undefined
    // Before Node 24, an enabled storage slows all promises of the process down.
    if (--running === 0) scopes.disable()
  }
}

export const isInHandlerOf = (worker: object): boolean => scopes.getStore()?.worker === worker
