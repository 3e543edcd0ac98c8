import { descriptorLimit } from './descriptor-limit.js'
import type { Server } from 'node:http'
import type { Socket } from 'node:net'

/** Part of the connections that ordinary requests may keep. The rest is for probes, metrics, renewals and refusals. */
const REQUESTS_PART = 7 / 8

/** A limit on the connections of one or more servers. */
export class ConnectionLimit {
  /** The connections without an open request, oldest first. */
  readonly idle = new Set<Socket>()
  count = 0
  /** Number of connections with an open request. */
  busy = 0

  constructor (readonly most: number) {}

  /** Whether requests that wait could soon keep all connections. */
  get isCrowded (): boolean { return this.busy > this.most * REQUESTS_PART }
}

let ofProcess: ConnectionLimit | undefined

/**
 * Returns the limit that all HTTP servers of this process share: half of its file descriptors. LevelDB may take a fifth, and the journal,
 * peers and the program need the rest. A store that cannot open a file fails for good.
 */
export const processLimit = (): ConnectionLimit => ofProcess ??= new ConnectionLimit(Math.floor(descriptorLimit() / 2))

/**
 * Keeps a server within `limits`, of which each later one includes the earlier ones. At a limit, a new connection replaces the one that has
 * been idle longest, so that idle ones lock no client out. If none is idle, the new one is closed.
 */
export function limitConnections (server: Server, limits: readonly ConnectionLimit[]): void {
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
    if (full !== undefined) (takeOldest(full.idle) ?? socket).destroy()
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

/** Skips sockets that are destroyed and have not reported it yet, because they free nothing more. */
function takeOldest (idle: Set<Socket>): Socket | undefined {
  for (const socket of idle) {
    idle.delete(socket)
    if (!socket.destroyed) return socket
  }
  return undefined
}
