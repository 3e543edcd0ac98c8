import { expect, it } from 'vitest'
import { serveHttp } from '../../src/addons/gateway/index.js'
import { HttpCaller } from '../support/http-caller.js'
import { cluster, node, SECRET, useOneGateway } from '../support/one-gateway.js'

useOneGateway('/raft/renewals')

it('a gateway renews and ends leases and jobs, and serves its metrics, while it has no room for other requests', async () => {
  await using server = await serveHttp(node, { secret: SECRET, limits: { requests: 1 } })
  const http = new HttpCaller(() => [server.url], SECRET)
  const lock = await cluster.lock('l')
  const waiting = http.status('/v1/locks/l', { method: 'POST', body: { wait: 50_000 } })
  await expect.poll(async () => await cluster.leases.list(), { timeout: 30_000 }).toHaveLength(2)
  const { id } = await cluster.leases.grant({ ttl: 60_000 })
  expect(await http.status('/v1/kv/k')).toBe(503)
  expect(await http.status(`/v1/leases/${id}`, { method: 'PUT' })).toBe(200)
  expect(await http.status(`/v1/leases/${id}`, { method: 'DELETE' })).toBe(204)
  await cluster.queue('q').push('job')
  const [{ token, sequence }] = await cluster.queue('q').pop()
  expect(await http.status('/v1/queues/q/ack', { method: 'POST', body: { token, items: [sequence] } })).toBe(200)
  expect(await http.status('/metrics')).toBe(200)
  await lock.release()
  expect(await waiting).toBe(200)
})
