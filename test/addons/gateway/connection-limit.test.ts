import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ConnectionBudget } from '../../../src/base/connection-budget.js'
import { limitConnections } from '../../../src/addons/gateway/connection-limit.js'
import type { ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'

/** Sends pipelined requests, and waits for the beginning of a response. */
async function get (socket: Socket, ...paths: string[]): Promise<Socket> {
  socket.write(paths.map(path => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`).join(''))
  expect(String(await once(socket, 'data'))).toContain('200 OK')
  return socket
}

interface TestServer {
  open: (...paths: string[]) => Promise<Socket>
  /** Resolves when the server has closed a new connection. */
  refuses: () => Promise<unknown>
  held: ServerResponse[]
  closed: () => boolean[]
}

/** Starts a server that does not end its responses to `/held`. */
async function start (...limits: ConnectionBudget[]): Promise<TestServer> {
  const held: ServerResponse[] = []
  const accepted: Socket[] = []
  const server = createServer({ keepAliveTimeout: 600_000 }, (request, response) => {
    if (request.url === '/held') { held.push(response); response.flushHeaders() } else response.end()
  })
  limitConnections(server, limits)
  server.on('connection', (socket: Socket) => accepted.push(socket))
  onTestFinished(() => { server.close().closeAllConnections() })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  return {
    held,
    open: async (...paths) => await get(connect(port, '127.0.0.1'), ...paths),
    refuses: async () => await once(connect(port, '127.0.0.1').resume(), 'close'),
    closed: () => accepted.map(each => each.destroyed)
  }
}

it('closes the connection that has been idle longest, and only in a full server', async () => {
  const { open, closed } = await start(new ConnectionBudget(2))
  const first = await open('/')
  await open('/')
  await get(first, '/')
  expect(closed()).toEqual([false, false])
  await open('/')
  expect(closed()).toEqual([false, true, false])
  for (let i = 0; i < 10; i++) await open('/')
  expect(closed().filter(isClosed => !isClosed)).toHaveLength(2)
})

it('closes no connection with an open request, and makes room when the requests end', async () => {
  const { open, refuses, held, closed } = await start(new ConnectionBudget(3))
  await get(await open('/'), '/held')
  await open('/', '/held')
  await open('/held')
  await refuses()
  expect(closed()).toEqual([false, false, false, true])
  await Promise.all(held.map(async response => await once(response.end(), 'close')))
  await open('/')
})

it('shares a limit between servers, and keeps each within its own', async () => {
  const shared = new ConnectionBudget(3)
  const [large, small] = [await start(new ConnectionBudget(10), shared), await start(new ConnectionBudget(1), shared)]
  const sockets = [await large.open('/'), await large.open('/'), await large.open('/'), await small.open('/held')]
  expect(large.closed()).toEqual([true, false, false])
  await small.refuses()
  expect(large.closed()).toEqual([true, false, false])
  for (const socket of sockets) socket.destroy()
  await vi.waitFor(() => { expect([shared.count, shared.idle.size]).toEqual([0, 0]) }, { timeout: 30_000 })
})
