import type { ConnectionBudget } from '../../base/connection-budget.js'
import type { Server } from 'node:http'
import type { Socket } from 'node:net'

/**
 * Keeps a server within `limits`, of which each later one includes the earlier ones. At a limit, a new connection replaces the one that has
 * been idle longest, so that idle ones lock no client out. If none is idle, the new one is closed.
 */
export function limitConnections (server: Server, limits: readonly ConnectionBudget[]): void {
  const openRequests = new WeakMap<Socket, number>()
  const countRequests = (socket: Socket, count: number): void => {
    const change = Math.sign(count) - Math.sign(openRequests.get(socket) ?? 0)
    openRequests.set(socket, count)
    for (const limit of limits) limit.busy += change
  }
  const endIdling = (socket: Socket): void => { for (const { idle } of limits) idle.delete(socket) }
  // With TLS, this is another socket than that of the requests.
  server.on('connection', (socket: Socket) => {
    for (const limit of limits) limit.count++
    socket.on('close', () => { for (const limit of limits) limit.count-- })
    const full = limits.find(({ count, most }) => count > most)
    if (full?.closeIdle() === false) socket.destroy()
  })
  server.prependListener('request', ({ socket }, response) => {
    if (!openRequests.has(socket)) {
      socket.on('close', () => {
        countRequests(socket, 0)
        endIdling(socket)
      })
    }
    countRequests(socket, (openRequests.get(socket) ?? 0) + 1)
    endIdling(socket)
    response.on('close', () => {
      const left = Math.max(0, (openRequests.get(socket) ?? 0) - 1)
      countRequests(socket, left)
      if (left === 0 && socket.writable) for (const { idle } of limits) idle.add(socket)
    })
  })
}
