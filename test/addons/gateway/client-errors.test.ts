import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { describe, expect, it, onTestFinished } from 'vitest'
import { handleClientErrors } from '../../../src/addons/gateway/client-errors.js'
import type { AddressInfo } from 'node:net'

const get = (path: string, headers = ''): string => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n`
const HALF_HEAD = 'GET / HTTP/1.1\r\nHo'
const HALF_BODY = `${get('/', 'Content-Length: 2\r\n')}x`

/** Sends `requests`, and returns the statuses up to the end of the connection. `/held` responds only after a time limit has passed. */
async function statusesOf (requests: string): Promise<number[]> {
  const server = createServer({ headersTimeout: 200, requestTimeout: 300, connectionsCheckingInterval: 20 }, (request, response) => {
    if (request.url === '/held') server.once('clientError', () => setImmediate(() => response.end()))
    else request.resume().on('end', () => response.end('x'.repeat(100)))
  })
  handleClientErrors(server)
  onTestFinished(() => { server.close() })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
  socket.write(requests)
  return [...(await text(socket)).matchAll(/HTTP\/1.1 (\d+)/g)].map(([, status]) => Number(status))
}

describe.each([['headers', HALF_HEAD], ['body', HALF_BODY]])('a client that does not finish its %s', (_, half) => {
  it('is cut off', async () => { expect(await statusesOf(half)).toEqual([408]) })

  it('gets the responses to its earlier requests first', async () => {
    expect(await statusesOf(get('/held') + half)).toEqual([200, 408])
  })
})

it('responds to all pipelined requests although the server has stopped reading for a while', async () => {
  const many = get('/', `Padding: ${'x'.repeat(1_000)}\r\n`).repeat(400)
  expect(await statusesOf(get('/held') + many + get('/', 'Connection: close\r\n'))).toEqual(Array.from({ length: 402 }, () => 200))
})

it('refuses malformed requests as Node does', async () => {
  expect(await statusesOf('no HTTP\r\n\r\n')).toEqual([400])
  expect(await statusesOf(get('/', `Long: ${'x'.repeat(20_000)}\r\n`))).toEqual([431])
})
