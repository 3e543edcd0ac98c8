import type { Server } from 'node:http'
import type { Socket } from 'node:net'

/** While a server has more than `most` connections, closes those that have been idle longest, so that they lock no client out. */
export function evictIdleConnections (server: Server, most: number): void {
  /** Oldest first. */
  const idle = new Set<Socket>()
  const openRequests = new WeakMap<Socket, number>()
  let connections = 0
  const evict = (): void => {
    if (connections <= most) return
    const [oldest] = idle
    if (idle.delete(oldest)) oldest.destroy()
  }
  // With TLS, this is another socket than that of the requests.
  server.on('connection', (socket: Socket) => {
    connections++
    socket.on('close', () => { connections-- })
    evict()
  })
  server.prependListener('request', ({ socket }, response) => {
    if (!openRequests.has(socket)) socket.on('close', () => { idle.delete(socket) })
    openRequests.set(socket, (openRequests.get(socket) ?? 0) + 1)
    idle.delete(socket)
    response.on('close', () => {
      const left = (openRequests.get(socket) ?? 1) - 1
      openRequests.set(socket, left)
      if (left > 0 || !socket.writable) return
      // A full server reports no new connections. This socket is added afterwards, because its client may be about to use it again.
      evict()
      idle.add(socket)
    })
  })
}
