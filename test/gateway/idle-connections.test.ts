import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { evictIdleConnections } from '../../src/gateway/idle-connections.js'
import type { ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'

/** Sends pipelined requests, and waits for the beginning of a response. */
async function get (socket: Socket, ...paths: string[]): Promise<Socket> {
  socket.write(paths.map(path => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`).join(''))
  expect(String(await once(socket, 'data'))).toContain('200 OK')
  return socket
}

/** Starts a server that is crowded above two connections, and full with four. It does not end its responses to `/held`. */
async function start (): Promise<{ open: (...paths: string[]) => Promise<Socket>, held: ServerResponse[], closed: () => boolean[] }> {
  const held: ServerResponse[] = []
  const accepted: Socket[] = []
  const server = createServer({ keepAliveTimeout: 600_000 }, (request, response) => {
    if (request.url === '/held') { held.push(response); response.flushHeaders() } else response.end()
  })
  server.maxConnections = 4
  evictIdleConnections(server, 2)
  server.on('connection', (socket: Socket) => accepted.push(socket))
  onTestFinished(() => { server.close().closeAllConnections() })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  return { held, open: async (...paths) => await get(connect(port, '127.0.0.1'), ...paths), closed: () => accepted.map(each => each.destroyed) }
}

it('closes the connection that has been idle longest, and only in a crowded server', async () => {
  const { open, closed } = await start()
  const first = await open('/')
  await open('/')
  await get(first, '/')
  expect(closed()).toEqual([false, false])
  await open('/')
  expect(closed()).toEqual([false, true, false])
  for (let i = 0; i < 10; i++) await open('/')
})

it('closes no connection with an open request, and makes room when the requests end', async () => {
  const { open, held, closed } = await start()
  await get(await open('/'), '/held')
  await open('/', '/held')
  await open('/held')
  await open('/held')
  expect(closed()).not.toContain(true)
  await Promise.all(held.map(async response => await once(response.end(), 'close')))
  await open('/')
})
