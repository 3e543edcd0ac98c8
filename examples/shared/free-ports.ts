import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:net'

/** Number of consecutive ports to find. */
const COUNT = 20

/**
 * Returns a port that is free, like those after it. It is below the range from which systems choose ports for outgoing connections.
 * Otherwise a program that restarts might find its port taken.
 */
export async function findFreePorts (): Promise<number> {
  for (;;) {
    const first = 20_000 + COUNT * randomInt(600)
    const free = await Promise.all(Array.from({ length: COUNT }, async (_, i) => await isFree(first + i)))
    if (free.every(Boolean)) return first
  }
}

/** Returns whether a program can listen on this port of the loopback interface. */
export async function isFree (port: number): Promise<boolean> {
  const server = createServer().listen(port, '127.0.0.1')
  try {
    await once(server, 'listening')
  } catch {
    return false
  }
  server.close()
  await once(server, 'close')
  return true
}
