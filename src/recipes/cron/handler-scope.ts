/** Tells whether a running handler waits for a call, so that it does not wait for itself. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { nextTurn } from '../../base/async/clock.js'
import type { RunContext, RunHandler } from './types.js'
import type { Clock } from '../../base/async/clock.js'

/** A running handler. */
export interface HandlerScope {
  /** Whether it has waited for a worker to close. */
  isClosing?: boolean
  hasEnded?: boolean
}

/** Number of frames that may lie between a handler and the call that it waits for. */
const FRAMES = 100

const scopes = new AsyncLocalStorage<HandlerScope>()

export async function callCronHandler (scope: HandlerScope, handler: RunHandler, run: RunContext): Promise<void> {
  try {
    await scopes.run(scope, handler, run)
  } finally {
    scope.hasEnded = true
  }
}

/** Returns the handler that has started the caller, whether or not it waits for it. */
export const callingHandler = (): HandlerScope | undefined => scopes.getStore()

/**
 * Resolves with the handler that waits for the caller, if one does. The scope is not enough, because work that a handler has only started
 * has it too. But V8's stack has a frame for each function that awaits the present one.
 */
export async function waitingHandler (clock: Clock): Promise<HandlerScope | undefined> {
  const scope = callingHandler()
  if (scope === undefined) return undefined
  await nextTurn(clock)
  const { stackTraceLimit } = Error
  // Not an assignment, which throws if the intrinsics are frozen.
  Reflect.set(Error, 'stackTraceLimit', FRAMES)
  const { stack } = new Error()
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit)
  return String(stack).includes(`${callCronHandler.name} (`) ? scope : undefined
}
