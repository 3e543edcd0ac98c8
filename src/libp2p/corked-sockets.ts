import type { Socket } from 'node:net'

const corked: Socket[] = []

/** Holds back the writes to a socket until the present callback has ended, so that they leave in one system call. */
export function corkForTurn (socket: Socket): void {
  if (socket.writableCorked > 0) return
  socket.cork()
  // This runs before the event loop continues, so nothing waits longer than the callback that sends it.
  if (corked.push(socket) === 1) process.nextTick(uncorkSockets)
}

/** Sends everything that is held back. */
export function uncorkSockets (): void { for (const socket of corked.splice(0)) socket.uncork() }
