import { Server, Socket } from 'node:net'

/** Real time after which a process that does nothing, but is not idle either, counts as stuck, in ms. */
const STUCK_MS = 60_000
const realSetInterval = setInterval

/**
 * Calls `onIdle` each time that the process has nothing under way. If it returns false, the process may end.
 *
 * Node emits `beforeExit` exactly then: when no immediate is due, and no task of the thread pool runs, such as a read of LevelDB. Sockets
 * and servers would prevent that event, so they no longer keep the process alive. Loopback delivers data while it is written, so one more
 * turn of the event loop shows whether any is on its way.
 */
export function whenIdle (onIdle: () => boolean): void {
  let socketEvents = 0
  let checked = 0
  let calls = 0
  watchSockets(() => { socketEvents++ })
  process.on('beforeExit', () => {
    calls++
    const isCalm = checked === socketEvents
    checked = socketEvents
    if (!isCalm || onIdle()) setImmediate(() => {})
  })

  let before = { calls, usage: performance.eventLoopUtilization() }
  realSetInterval(() => {
    const isStuck = calls === before.calls && performance.eventLoopUtilization(before.usage).utilization < 0.02
    if (isStuck) throw new Error(`Test time stands still, because the process waits for one of: ${process.getActiveResourcesInfo().join(', ')}`)
    before = { calls, usage: performance.eventLoopUtilization() }
  }, STUCK_MS).unref()
}

type Method = (this: Socket | Server, ...args: unknown[]) => unknown

function watchSockets (onEvent: () => void): void {
  const after = (prototype: object, name: string): void => {
    const methods = prototype as Record<string, Method>
    const method = methods[name]
    methods[name] = function (...args) {
      onEvent()
      const result = method.apply(this, args)
      // A socket that is still connecting would get one more listener from each call.
      if (!(this instanceof Socket && this.pending)) this.unref()
      return result
    }
  }
  for (const name of ['emit', '_read', '_writeGeneric']) after(Socket.prototype, name)
  after(Server.prototype, 'emit')
}
