/**
 * Limits what all sockets read in one round of the event loop, because decrypting and opening a megabyte takes milliseconds. The namespace
 * of data is unknown until then, so the sockets take turns, outside the scheduler. What is not read waits in the operating system.
 */
import { setImmediate } from 'node:timers'

/** Node reads no more than this from one socket in a round, so a lone socket loses nothing. */
export const ROUND_READ_BYTES = 2 << 20
/** Smaller reads do not count, so small calls cost nothing here. */
const COUNTED_BYTES = 16 << 10

/** A connection that reads from a socket. */
export interface SocketReader {
  readonly socket: { pause: () => unknown, resume: () => unknown }
  readonly readStatus: string
}

const readInRound = new Map<SocketReader, number>()
const paused = new Set<SocketReader>()
let readersOfLastRound = 0

/** Counts what a socket has read, and pauses it until the next round if it has had its part. */
export function countRead (reader: SocketReader, bytes: number): void {
  if (bytes < COUNTED_BYTES) return
  if (readInRound.size === 0) setImmediate(endRound)
  const read = (readInRound.get(reader) ?? 0) + bytes
  readInRound.set(reader, read)
  if (read * Math.max(readInRound.size, readersOfLastRound) <= ROUND_READ_BYTES) return
  paused.add(reader)
  reader.socket.pause()
}

function endRound (): void {
  readersOfLastRound = readInRound.size
  readInRound.clear()
  // libp2p may have paused the socket for its own reasons meanwhile, and then resumes it itself.
  for (const { socket, readStatus } of paused) if (readStatus !== 'paused') socket.resume()
  paused.clear()
}
