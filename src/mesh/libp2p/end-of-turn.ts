/** Gathers what the present callback sends. One tick then runs all senders, and makes one system call for each socket. */
import type { Socket } from 'node:net'

const senders = new Set<() => void>()
const corked: Socket[] = []
let isScheduled = false

/** Calls `send` once when the present callback has ended, before the sockets are uncorked. */
export function atEndOfTurn (send: () => void): void {
  senders.add(send)
  if (!isScheduled) schedule()
}

/** Holds back the writes to a socket until the present callback has ended. */
export function corkForTurn (socket: Socket): void {
  if (socket.writableCorked > 0) return
  socket.cork()
  corked.push(socket)
  if (!isScheduled) schedule()
}

/** Sends everything that the sockets hold back. */
export function uncorkSockets (): void { for (const socket of corked.splice(0)) socket.uncork() }

function schedule (): void {
  isScheduled = true
  // `setImmediate` would often wait for the next round of the event loop, which a single request would notice.
  process.nextTick(endTurn)
}

function endTurn (): void {
  try {
    for (const send of senders) {
      senders.delete(send)
      send()
    }
  } finally {
    isScheduled = false
    // After an error, the others still run.
    if (senders.size > 0) schedule()
    uncorkSockets()
  }
}
