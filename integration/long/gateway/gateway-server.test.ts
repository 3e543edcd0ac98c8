import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, it } from 'vitest'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { LocalNodes } from '../../support/local-nodes.js'

const post = (path: string, body = '', headers = ''): string => {
  return `POST /v1/${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n${headers}\r\n${body}`
}

async function statusesOf (url: string, requests: string): Promise<string[]> {
  const socket = connect(Number(new URL(url).port), '127.0.0.1')
  socket.write(requests)
  return [...(await text(socket)).matchAll(/HTTP\/1.1 (\d+)/g)].map(([, status]) => status)
}

it('responds to each of 3,000 pipelined writes that wait for a long time, and cuts off a slow client', async () => {
  await using nodes = await LocalNodes.start(['a'])
  const cluster = await nodes.all[0].join('/raft/piped', { bootstrap: { mode: 'force' } })
  await using server = await serveHttp(nodes.all[0], { secret: false })
  const requests = post('queues/empty/take', '{"wait":7000}') + post('kv/n?increment=1').repeat(2_999) + post('kv/n?increment=1', '', 'Connection: close\r\n')
  const [[, ...statuses], slow] = await Promise.all([statusesOf(server.url, requests), statusesOf(server.url, 'GET / HT')])
  expect(statuses).toHaveLength(3_000)
  expect(new Set(statuses)).toEqual(new Set(['200', '429']))
  expect(await cluster.getText('n')).toBe(String(statuses.filter(status => status === '200').length))
  expect(slow).toEqual(['408'])
}, 90_000)

it('tells an HTTP client of a node that has stopped to use another one', async () => {
  await using nodes = await LocalNodes.start(['a'])
  await using server = await serveHttp(nodes.all[0], { secret: false })
  await nodes.all[0].stop()
  const response = await fetch(`${server.url}/metrics`)
  expect([response.status, await response.text()]).toEqual([503, expect.stringMatching(/not started, or is stopping.*use another node/)])
})
