/** Two lone nodes hand out the same ids over HTTP, and merge. No id of the former group may act on the other group's holder. */
import { expect, it, vi } from 'vitest'
import { encode } from '../../src/requests/handle/kv-operations.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from '../kinds/kinds.js'
import type { KvHandle } from '../../src/requests/handle/handle.js'
import type { Kind } from '../../test/docs/either-kind.js'
import type { HttpCaller, Init } from '../support/http-caller.js'

const NS = '/raft/twins'
const ttl = 3_600_000

async function send (http: HttpCaller, request: string, body?: Init['body'], group?: string, token?: string) {
  const [method, path] = request.split(' ')
  const response = await http.call(path, { method, body, token, headers: group === undefined ? {} : { 'Raft-Cluster-Id': group } })
  const text = await response.text()
  return { status: response.status, group: response.headers.get('raft-cluster-id'), json: text.startsWith('{') ? JSON.parse(text) : text }
}

async function startGroup (nodes: Nodes, kind: Kind, name: string) {
  const node = await nodes.add(kind, name, { bootstrap: [] })
  const cluster = await node.join(NS, { ...ALONE, preset: 'local', onSplit: 'keep-both' })
  const http = await nodes.mount(node)
  const lock = await send(http, 'POST /v1/locks/backup', { ttl })
  const lease = await send(http, 'POST /v1/leases', { ttl })
  // With this write, the gateway learns that its group has absorbed none. The merge makes that out of date.
  await send(http, `PUT /v1/kv/owner?lease=${lease.json.id}`, name)
  await send(http, 'POST /v1/queues/mail', name)
  const take = await send(http, 'POST /v1/queues/mail/take', { visibility: ttl })
  const id = String(cluster.clusterId)
  expect([lock.group, lease.group, take.group]).toEqual([id, id, id])
  const ids = { lock: lock.json.lease, lease: lease.json.id, token: take.json.token, sequence: take.json.items[0].sequence }
  // Before a merge, a bare id is enough.
  expect((await send(http, `PUT /v1/leases/${ids.lock}`)).status).toBe(200)
  return { node, cluster, http, id, ids }
}

it.each(KINDS)('after a merge, an id over HTTP counts only with the group that has stayed: %s', async kind => {
  await using nodes = await Nodes.create()
  const groups = [await startGroup(nodes, kind, 'left'), await startGroup(nodes, kind, 'right')]
  const [stays, gives] = groups.sort((a, b) => a.id < b.id ? -1 : 1)
  expect(gives.ids).toEqual(stays.ids)
  const { lock, lease, token, sequence } = stays.ids
  expect((await send(stays.http, `DELETE /v1/leases/${lock}`, undefined, gives.id)).status).toBe(404)

  // A node of `spawnNode` cannot be told to dial, but its clients do.
  stays.node.client('/raft/none', { peers: gives.node.addresses() }).get('a').catch(() => {})
  await vi.waitFor(() => { expect([gives.cluster.clusterId, gives.cluster.members().length]).toEqual([stays.id, 2]) }, WAIT)

  // The leader checks what a gateway remembers, also if a follower or a client passes the write on.
  const revoke = encode({ type: 'revoke', leases: [lock], expired: false })
  for (const handle of [stays.cluster, gives.cluster, gives.node.client(NS, { peers: stays.node.addresses() })]) {
    await expect((handle as unknown as KvHandle).propose('revoke', revoke, { absorbed: 0 })).rejects.toThrow(/has absorbed another group/)
  }

  const ack = { type: 'ack', item: { queue: 'mail', token, sequence } }
  const refused: Array<[number, string, Init['body']?]> = [
    [404, `DELETE /v1/leases/${lock}`], [404, `PUT /v1/leases/${lock}`], [404, `PUT /v1/leases/${token}`],
    [404, `PUT /v1/kv/mine?lease=${lease}`, 'x'],
    [409, 'POST /v1/queues/mail/progress', { token, item: sequence, progress: 1 }],
    [409, 'POST /v1/queues/mail/ack', { token, items: [sequence] }],
    [409, 'POST /v1/queues/mail/release', { token, items: [sequence] }],
    [409, 'POST /v1/queues/mail/fail', { token, item: sequence, error: 'no' }],
    [409, 'POST /v1/txn', { then: [ack] }],
    [404, 'POST /v1/txn', { then: [{ type: 'set', key: 'mine', value: 'x', lease }] }],
    [404, 'POST /v1/txn', { compare: [{ key: 'none', exists: true }], else: [{ type: 'append', prefix: 'mine/', value: 'x', lease }] }]
  ]
  const holds = async (http: HttpCaller, condition: unknown, group?: string): Promise<boolean> =>
    (await send(http, 'POST /v1/txn', { compare: [{ key: 'owner', lease: condition }] }, group)).json.succeeded
  for (const { http } of groups) {
    for (const group of [undefined, gives.id]) {
      for (const [status, request, body] of refused) expect((await send(http, request, body, group)).status, request).toBe(status)
      expect([await holds(http, lease, group), await holds(http, { is: lease }, group), await holds(http, { not: lease }, group)])
        .toEqual([false, false, true])
    }
  }
  expect((await send(gives.http, `PUT /v1/leases/${lock}`)).json.error.message).toMatch(/have merged.*Raft-Cluster-Id/)
  expect((await send(gives.http, `PUT /v1/leases/${lock}`, undefined, 'left')).status).toBe(400)

  // The real holder has lost nothing, and the library needs no group.
  expect(await send(gives.http, 'GET /v1/locks/backup')).toMatchObject({ group: stays.id, json: { holder: { lease: lock } } })
  expect(await stays.cluster.leases.keepAlive(lock)).toEqual({ ttl })
  for (const { http } of groups) {
    expect((await send(http, `PUT /v1/leases/${lock}`, undefined, stays.id)).json).toEqual({ id: lock, ttl })
    expect(await holds(http, lease, stays.id)).toBe(true)
    expect((await send(http, `PUT /v1/kv/mine?lease=${lease}`, 'x', stays.id)).status).toBe(200)
  }
  expect((await send(gives.http, 'POST /v1/queues/mail/ack', { token, items: [sequence] }, stays.id)).json).toEqual({ items: 1 })
  expect((await send(gives.http, `DELETE /v1/leases/${lock}`, undefined, stays.id)).status).toBe(204)

  // A later id needs no group. A role for the lock alone is enough for the check.
  const { token: secret } = (await send(stays.http, 'POST /v1/tokens', { label: 'job', roles: [{ role: 'write', lock: 'backup' }] })).json
  const next = await send(stays.http, 'POST /v1/locks/backup', { ttl }, undefined, secret)
  expect((await send(gives.http, `PUT /v1/leases/${next.json.lease}`)).status).toBe(200)
  expect((await send(stays.http, `DELETE /v1/leases/${next.json.lease}`, undefined, undefined, secret)).status).toBe(204)
})
