import { setImmediate } from 'node:timers/promises'

/** Runs `act`, and returns the errors that nobody has caught until two turns of the event loop later. */
export async function uncaughtErrors (act: () => void): Promise<unknown[]> {
  // In a worker thread, Node 24.16 emits the event twice for one error.
  const errors = new Set<unknown>()
  const before = process.listeners('uncaughtException')
  process.removeAllListeners('uncaughtException')
  process.on('uncaughtException', error => { errors.add(error) })
  try {
    act()
    for (let turn = 0; turn < 2; turn++) await setImmediate()
  } finally {
    process.removeAllListeners('uncaughtException')
    for (const listener of before) process.on('uncaughtException', listener)
  }
  return [...errors]
}
