import { setFlagsFromString } from 'node:v8'
import { useZlibAtOnce } from '../../support/zlib-at-once.js'

useZlibAtOnce()

/**
 * Runs all promise reactions that are ready, immediately. A simulation that returned to Node's event loop after each event would be about a
 * hundred times slower, and other users of the event loop would affect it. V8 can run the reactions on request, as in its own tests. This
 * only works outside of a promise reaction, so a simulation must start in a macrotask.
 */
export const drain = makeDrain()

function makeDrain (): () => void {
  setFlagsFromString('--allow-natives-syntax')
  try {
    return new Function('%PerformMicrotaskCheckpoint()') as () => void
  } finally {
    setFlagsFromString('--no-allow-natives-syntax')
  }
}

/** Throws if draining does not work here, because this code runs inside a promise reaction. */
export function assertDrains (): void {
  let ran = false
  void Promise.resolve().then(() => { ran = true })
  drain()
  if (!ran) throw new Error('a simulation must be started from a macrotask (a callback of setImmediate), not after an await')
}

/** Calls `run` in a macrotask, where draining works. */
export async function inMacrotask<T> (run: () => T): Promise<T> {
  return await new Promise<T>((resolve, reject) => {
    setImmediate(() => {
      try {
        resolve(run())
      } catch (error) {
        reject(error as Error)
      }
    })
  })
}
