import { beforeAll, describe, expect, it } from 'vitest'
import { endpoints } from '../../../src/addons/gateway/endpoints/index.js'
import { createToken } from '../../../src/addons/gateway/tokens.js'
import { cluster, http, node, SECRET, useOneGateway } from '../../support/one-gateway.js'
import type { Role } from '../../../src/index.js'
import type { Init } from '../../support/http-caller.js'

const STRANGER = '12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq'

useOneGateway('/raft/roles', { preset: 'local' })
beforeAll(async () => {
  // The rule for everybody is for peers. It must give no token anything.
  await cluster.setRole('*', 'write')
  await cluster.set('bills/1', 'v')
  await cluster.config('app').create('fixed', 'v')
  await cluster.cron.add({ name: 'idle', schedule: '0 3 1 1 *', delivery: 'at-most-once', paused: true })
  await cluster.cron.add({ name: 'queued', schedule: '0 3 1 1 *', delivery: 'at-most-once', overlap: 'queue' })
  await cluster.cron.add({ name: 'yearly', schedule: '0 3 1 1 *', delivery: 'at-most-once' })
})

/** The things that a role can name. `others` are their neighbours, such as the queue `mail/private`, and the lists of all names. */
const THINGS = ['keys', 'queue', 'lock', 'log', 'config', 'cron', 'others'] as const
type Thing = typeof THINGS[number]
type Need = `${'read' | 'write'} ${Thing}` | 'any role' | 'any write' | 'admin' | 'secret'

const reads = (...things: Thing[]): Need[] => ['any role', ...things.map(thing => `read ${thing}` as const)]
const writes = (...things: Thing[]): Need[] => [...reads(...things), 'any write', ...things.map(thing => `write ${thing}` as const)]

type Request = [path: string, init?: Init]
/** A need, the status for a caller that has it, and a request. A function prepares the request with the rights of the node. */
type Case = [need: Need | Need[], status: number, request: Request | (() => Promise<Request>)]

const stream = { headers: { accept: 'text/event-stream' } }
const job = { schedule: '0 3 1 1 *', delivery: 'at-most-once' }
let count = 0

async function take (): Promise<{ token: number, items: number[] }> {
  await cluster.queue('mail').push('v')
  const [{ token, sequence }] = await cluster.queue('mail').pop({ visibility: 600_000 })
  return { token, items: [sequence] }
}

async function deadLetter (): Promise<number> {
  const { token, items: [sequence] } = await take()
  await cluster.queue('mail').taken.fail(token, sequence, 'e', { final: true })
  return sequence
}

async function finished (): Promise<number> {
  await cluster.queue('mail').configure({ keep: { count: 1 } })
  const { token, items } = await take()
  await cluster.queue('mail').taken.ack(token, items, { result: 'r' })
  return items[0]
}

async function leaseOfKey (): Promise<number> {
  const { id } = await cluster.leases.grant({ ttl: 600_000 })
  await cluster.set('bills/leased', 'v', { lease: id })
  return id
}

/** Frees the lock `backup`. */
async function free (): Promise<void> {
  const { holder } = await http.json('/v1/locks/backup') as { holder?: { lease: number } }
  if (holder !== undefined) await cluster.leases.revoke(holder.lease)
}

/** Has the operator hold the lock `backup`, and returns the lease. */
async function hold (): Promise<number> {
  await free()
  return (await http.json('/v1/locks/backup', { method: 'POST', body: { ttl: 600_000 } }))['lease'] as number
}

const after = (prepare: () => Promise<unknown>, ...request: Request) => async (): Promise<Request> => {
  await prepare()
  return request
}

const leaseCases = (status: number): Case[] => [
  ['write keys', status, async () => [`/v1/leases/${await leaseOfKey()}`]],
  ['write lock', status, async () => [`/v1/leases/${await hold()}`]],
  ['write queue', status, async () => [`/v1/leases/${(await take()).token}`]],
  ['any write', 404, ['/v1/leases/999999999']]
]

const cases: Record<string, Case[]> = {
  'GET /v1/kv/{key*}': [['read keys', 200, ['/v1/kv/bills/1']], ['read others', 404, ['/v1/kv/billsx']]],
  'PUT /v1/kv/{key*}': [
    ['write keys', 200, ['/v1/kv/bills/2', { body: 'v' }]],
    ['write keys', 412, ['/v1/kv/bills/1', { body: 'v', headers: { 'if-none-match': '*' } }]],
    ['write keys', 412, ['/v1/kv/bills/1', { body: 'v', headers: { 'if-match': '"999998", "999999"' } }]],
    ['write keys', 404, ['/v1/kv/bills/2?lease=999999999', { body: 'v' }]],
    ['write others', 200, ['/v1/kv/other', { body: 'v' }]]
  ],
  'POST /v1/kv/{key*}': [['write keys', 200, ['/v1/kv/bills/count?increment=1']], ['write others', 200, ['/v1/kv/count?increment=1']]],
  'PATCH /v1/kv/{key*}': [['write keys', 200, async () => {
    await cluster.set('bills/touched', 'v')
    return ['/v1/kv/bills/touched?ttl=1h']
  }]],
  'DELETE /v1/kv/{key*}': [['write keys', 200, ['/v1/kv/bills/2']], ['write others', 200, ['/v1/kv/other']]],
  'GET /v1/kv': [['read keys', 200, ['/v1/kv?prefix=bills/']], ['read others', 200, ['/v1/kv?prefix=other']]],
  'POST /v1/txn': [
    // A transaction is an entry of the log, even if it only reads.
    [['read keys', 'any write'], 200, ['/v1/txn', { body: { then: [{ type: 'get', key: 'bills/1' }] } }]],
    ['write keys', 200, ['/v1/txn', { body: { then: [{ type: 'set', key: 'bills/3', value: 'v' }] } }]],
    ['write queue', 200, ['/v1/txn', { body: { then: [{ type: 'push', queue: 'mail', value: 'v' }] } }]],
    [['write keys', 'write queue'], 200, async () => {
      const { token, items: [sequence] } = await take()
      const then = [{ type: 'set', key: 'bills/4', value: 'v' }, { type: 'ack', item: { queue: 'mail', token, sequence } }]
      return ['/v1/txn', { body: { then } }]
    }],
    ['write others', 200, ['/v1/txn', { body: { else: [{ type: 'deleteRange', prefix: 'other' }] } }]]
  ],
  'GET /v1/watch': [
    ['read keys', 200, ['/v1/watch?prefix=bills/']],
    ['read keys', 200, ['/v1/watch?key=bills/1&revision=1']],
    ['read others', 200, ['/v1/watch?prefix=other']]
  ],

  'GET /v1/locks': [['read others', 200, ['/v1/locks']]],
  'GET /v1/locks/{name}': [['read lock', 200, ['/v1/locks/backup']], ['read others', 200, ['/v1/locks/backup%2Fprivate']]],
  'POST /v1/locks/{name}': [
    ['write lock', 200, after(free, '/v1/locks/backup', { body: {} })],
    ['write lock', 409, after(hold, '/v1/locks/backup', { body: {} })],
    ['write lock', 409, ['/v1/locks/backup', { body: { wait: 1 } }]],
    ['write others', 200, async () => [`/v1/locks/backup%2F${++count}`, { body: { wait: 1 } }]]
  ],
  'POST /v1/leases': [['any write', 200, ['/v1/leases', { body: {} }]]],
  'PUT /v1/leases/{lease}': leaseCases(200),
  'DELETE /v1/leases/{lease}': leaseCases(204),

  'GET /v1/queues': [['read others', 200, ['/v1/queues']]],
  'GET /v1/queues/{name}': [
    ['read queue', 200, ['/v1/queues/mail']],
    ['read queue', 200, ['/v1/queues/mail?dead=true']],
    ['read queue', 200, ['/v1/queues/mail?state=delayed']],
    ['read queue', 200, ['/v1/queues/mail?state=done']],
    ['read others', 200, ['/v1/queues/mail%2Fprivate']]
  ],
  'POST /v1/queues/{name}': [
    ['write queue', 200, ['/v1/queues/mail', { body: 'v' }]],
    ['write others', 200, ['/v1/queues/mail%2Fprivate', { body: 'v' }]]
  ],
  'POST /v1/queues/{name}/take': [
    ['write queue', 200, ['/v1/queues/mail/take', { body: { limit: 100, visibility: 600_000 } }]],
    ['write queue', 200, ['/v1/queues/mail/take', { body: { wait: 1 } }]],
    ['write others', 200, ['/v1/queues/mail%2Fprivate/take', { body: { wait: 1 } }]]
  ],
  'POST /v1/queues/{name}/ack': [
    ['write queue', 200, async () => ['/v1/queues/mail/ack', { body: await take() }]],
    ['write queue', 200, async () => ['/v1/queues/mail/ack', { body: { ...await take(), result: 'r' } }]]
  ],
  'GET /v1/queues/{name}/item': [
    ['read queue', 200, async () => [`/v1/queues/mail/item?sequence=${await finished()}`]],
    ['read queue', 200, async () => [`/v1/queues/mail/item?sequence=${(await take()).items[0]}&wait=1`]],
    ['read others', 404, ['/v1/queues/mail%2Fprivate/item?id=none']]
  ],
  'POST /v1/queues/{name}/progress': [['write queue', 204, async () => {
    const { token, items: [item] } = await take()
    // A recent report of the operator must not let that of another caller pass without a check.
    await http.call('/v1/queues/mail/progress', { method: 'POST', body: { token, item, progress: 1 } })
    return ['/v1/queues/mail/progress', { body: { token, item, progress: 2 } }]
  }]],
  'DELETE /v1/queues/{name}/done/{sequence}': [['write queue', 204, async () => [`/v1/queues/mail/done/${await finished()}`]]],
  'POST /v1/queues/{name}/keep': [['write queue', 204, ['/v1/queues/mail/keep', { body: { count: 5, age: '1h' } }]]],
  'PATCH /v1/queues/{name}/keep': [['write queue', 204, ['/v1/queues/mail/keep', { body: {} }]]],
  'DELETE /v1/queues/{name}/keep': [['write queue', 204, ['/v1/queues/mail/keep']]],
  'POST /v1/queues/{name}/keep-dead': [['write queue', 204, ['/v1/queues/mail/keep-dead', { body: { count: 500 } }]]],
  'PATCH /v1/queues/{name}/keep-dead': [['write queue', 204, ['/v1/queues/mail/keep-dead', { body: {} }]]],
  'DELETE /v1/queues/{name}/keep-dead': [['write queue', 204, ['/v1/queues/mail/keep-dead']]],
  'POST /v1/queues/{name}/promote': [
    ['write queue', 204, async () => ['/v1/queues/mail/promote', { body: { item: (await cluster.queue('mail').push('v', { delay: '1h' })).sequence } }]],
    ['write queue', 404, ['/v1/queues/mail/promote', { body: { item: 'none' } }]]
  ],
  'POST /v1/queues/{name}/promote-all': [['write queue', 200, ['/v1/queues/mail/promote-all']]],
  'POST /v1/queues/{name}/release': [['write queue', 200, async () => ['/v1/queues/mail/release', { body: await take() }]]],
  'POST /v1/queues/{name}/redrive': [
    ['write queue', 200, ['/v1/queues/mail/redrive', { body: {} }]],
    ['write queue', 200, after(async () => await cluster.queue('mail').deadLetters.redrive(), '/v1/queues/mail/redrive', { body: {} })]
  ],
  'DELETE /v1/queues/{name}/dead/{sequence}': [['write queue', 204, async () => [`/v1/queues/mail/dead/${await deadLetter()}`]]],
  'POST /v1/queues/{name}/dead/{sequence}/retry': [
    ['write queue', 204, async () => [`/v1/queues/mail/dead/${await deadLetter()}/retry`]],
    ['write queue', 404, ['/v1/queues/mail/dead/999999/retry']]
  ],
  'POST /v1/queues/{name}/batch': [
    ['write queue', 200, ['/v1/queues/mail/batch', { body: { items: [{ value: 'v' }] } }]],
    ['write others', 200, ['/v1/queues/mail%2Fprivate/batch', { body: { items: [{ value: 'v' }] } }]]
  ],
  'POST /v1/queues/{name}/fail': [['write queue', 204, async () => {
    const { token, items: [item] } = await take()
    return ['/v1/queues/mail/fail', { body: { token, item, error: 'e' } }]
  }]],
  'POST /v1/queues/{name}/remove': [
    ['write queue', 204, async () => ['/v1/queues/mail/remove', { body: { item: (await cluster.queue('mail').push('v')).sequence } }]],
    ['write queue', 404, ['/v1/queues/mail/remove', { body: { item: 'none' } }]]
  ],
  'POST /v1/queues/{name}/pause': [['write queue', 204, ['/v1/queues/mail/pause']]],
  'POST /v1/queues/{name}/resume': [['write queue', 204, ['/v1/queues/mail/resume']]],
  'POST /v1/queues/{name}/limits': [['write queue', 200, ['/v1/queues/mail/limits', { body: { concurrency: 0 } }]]],
  'POST /v1/queues/{name}/purge': [
    ['write queue', 200, ['/v1/queues/mail/purge']],
    ['write queue', 200, ['/v1/queues/mail/purge', { body: { states: ['done'] } }]]
  ],
  'DELETE /v1/queues/{name}': [['write queue', 200, ['/v1/queues/mail']], ['write others', 200, ['/v1/queues/mail%2Fprivate']]],

  'GET /v1/cron': [['read cron', 200, ['/v1/cron']]],
  'GET /v1/cron/{name}': [['read cron', 200, ['/v1/cron/idle']]],
  'PUT /v1/cron/{name}': [['write cron', 200, ['/v1/cron/new', { body: job }]], ['write cron', 200, ['/v1/cron/yearly', { body: job }]]],
  'DELETE /v1/cron/{name}': [['write cron', 204, ['/v1/cron/new']], ['write cron', 404, ['/v1/cron/none']]],
  'POST /v1/cron/{name}/pause': [['write cron', 200, ['/v1/cron/idle/pause']], ['write cron', 200, ['/v1/cron/yearly/pause']]],
  'POST /v1/cron/{name}/trigger': [['write cron', 202, ['/v1/cron/queued/trigger']], ['write cron', 409, ['/v1/cron/idle/trigger']]],
  'POST /v1/cron/{name}/resume': [['write cron', 200, ['/v1/cron/yearly/resume']]],
  'POST /v1/cron/{name}/rewind': [['write cron', 200, ['/v1/cron/yearly/rewind']]],

  'GET /v1/config': [['read others', 200, ['/v1/config']]],
  'GET /v1/logs': [['read others', 200, ['/v1/logs']]],
  'GET /v1/config/{project}': [['read config', 200, ['/v1/config/app']], ['read others', 200, ['/v1/config/app%2Fprivate']]],
  'GET /v1/config/{project}/{key*}': [
    ['read config', 200, ['/v1/config/app/fixed']],
    ['read config', 200, ['/v1/config/app/fixed?version=1']]
  ],
  'PUT /v1/config/{project}/{key*}': [
    ['write config', 200, async () => [`/v1/config/app/${++count}`, { body: 'v' }]],
    ['write config', 409, ['/v1/config/app/fixed', { body: 'v' }]],
    ['write config', 412, ['/v1/config/app/fixed', { body: 'v', headers: { 'if-match': '"7"' } }]],
    ['write others', 200, async () => [`/v1/config/app%2Fprivate/${++count}`, { body: 'v' }]]
  ],
  'DELETE /v1/config/{project}/{key*}': [
    ['write config', 404, ['/v1/config/app/none']],
    ['write config', 200, async () => {
      await cluster.config('app').create(`old${++count}`, 'v')
      return [`/v1/config/app/old${count}`]
    }]
  ],

  'POST /v1/events': [
    ['write log', 200, ['/v1/events?log=audit', { body: 'v' }]],
    ['write log', 200, ['/v1/events?log=audit&live=true', { body: 'v' }]],
    ['write others', 200, ['/v1/events?log=audit/private', { body: 'v' }]]
  ],
  'GET /v1/events': [
    ['read log', 200, ['/v1/events?log=audit']],
    ['read log', 200, ['/v1/events?log=audit', stream]],
    ['read others', 200, ['/v1/events?log=audit/private', stream]]
  ],

  'GET /v1/status': [['any role', 200, ['/v1/status']]],
  'GET /v1/mesh': [['any role', 200, ['/v1/mesh']]],
  'GET /metrics': [['any role', 200, ['/metrics']]],
  'GET /v1/members': [['any role', 200, ['/v1/members']]],
  'PUT /v1/members/{peer}': [['admin', 204, async () => [`/v1/members/${node.peerId.toString()}`, { body: {} }]]],
  // The group has one member, so it refuses these two changes for a reason of its own.
  'DELETE /v1/members/{peer}': [['admin', 409, [`/v1/members/${STRANGER}`]]],
  'POST /v1/leader': [['admin', 409, ['/v1/leader', { body: { peer: STRANGER } }]]],
  'DELETE /v1/namespace': [['admin', 400, ['/v1/namespace?confirm=/raft/other']]],
  'GET /v1/quota': [['any role', 200, ['/v1/quota']]],
  'PUT /v1/quota': [['admin', 204, ['/v1/quota', { body: { bytes: '1GiB' } }]]],
  'DELETE /v1/quota': [['admin', 204, ['/v1/quota']]],
  'POST /v1/compact': [['secret', 200, ['/v1/compact']]],
  // This node has no pool.
  'GET /v1/pool': [['secret', 404, ['/v1/pool']]],
  'GET /v1/pool/namespaces': [['secret', 404, ['/v1/pool/namespaces']]],
  'GET /v1/pool/namespaces/{name}': [['secret', 404, ['/v1/pool/namespaces/anna']]],
  'PUT /v1/pool/namespaces/{name}': [['secret', 404, ['/v1/pool/namespaces/anna']]],
  'DELETE /v1/pool/namespaces/{name}': [['secret', 404, ['/v1/pool/namespaces/anna']]],
  'POST /v1/pool/namespaces/{name}/recover': [['secret', 404, ['/v1/pool/namespaces/anna/recover', { body: {} }]]],
  'POST /v1/pool/backup': [['secret', 404, ['/v1/pool/backup']]],
  'PUT /v1/pool/nodes/{node}/drain': [['secret', 404, ['/v1/pool/nodes/a/drain']]],
  'DELETE /v1/pool/nodes/{node}/drain': [['secret', 404, ['/v1/pool/nodes/a/drain']]],
  'POST /v1/tokens': [['admin', 201, ['/v1/tokens', { body: { label: 'made' } }]]],
  'GET /v1/tokens': [['admin', 200, ['/v1/tokens']]],
  'DELETE /v1/tokens/{id}': [['admin', 204, async () => {
    return [`/v1/tokens/${(await http.json('/v1/tokens', { method: 'POST', body: { label: 'gone' } }))['id'] as string}`]
  }]]
}

/** Creates a token as a user does. */
const issued = (...roles: object[]) => async (): Promise<string> => {
  return (await http.json('/v1/tokens', { method: 'POST', body: { label: 'test', roles } }))['token'] as string
}

/** Writes the rules of a token into the policy, as a program or an earlier version does. */
const stored = (...rules: Array<[Role, string]>) => async (): Promise<string> => {
  const { token, principal } = createToken('test', new Date(Date.now() + 3_600_000))
  for (const [role, prefix] of rules) await cluster.setRole(principal, role, { prefix: Buffer.from(prefix) })
  return token
}

const scopes: Array<[Thing, object]> = [
  ['keys', { prefix: 'bills/' }], ['queue', { queue: 'mail' }], ['lock', { lock: 'backup' }], ['log', { log: 'audit' }],
  ['config', { config: 'app' }], ['cron', { cron: true }]
]
const notKeys = THINGS.filter(thing => thing !== 'keys')

const callers: Array<[name: string, create: () => Promise<string>, has: Need[]]> = [
  ['the secret', async () => SECRET, [...writes(...THINGS), 'admin', 'secret']],
  ['admin', issued({ role: 'admin' }), [...writes(...THINGS), 'admin']],
  ['write', issued({ role: 'write' }), writes(...THINGS)],
  ['read', issued({ role: 'read' }), reads(...THINGS)],
  ...scopes.flatMap(([thing, scope]): typeof callers => [
    [`read for ${JSON.stringify(scope)}`, issued({ role: 'read', ...scope }), reads(thing)],
    [`write for ${JSON.stringify(scope)}`, issued({ role: 'write', ...scope }), writes(thing)]
  ]),
  [
    'the example of the guide', issued({ role: 'read' }, { role: 'write', prefix: 'bills/' }, { role: 'write', queue: 'mail' }),
    [...reads(...THINGS), ...writes('keys', 'queue')]
  ],
  ['write for a queue, as earlier versions stored it', stored(['write', '\0queue/mail/\0']), writes('queue')],
  ['admin for a prefix', stored(['admin', 'bills/']), writes('keys')],
  ['write, but read for a prefix', stored(['write', ''], ['read', 'bills/']), [...writes(...notKeys), ...reads('keys')]],
  ['write, but none for a prefix', stored(['write', ''], ['none', 'bills/']), writes(...notKeys)],
  ['none', stored(['none', '']), []]
]

describe('roles at the gateway', () => {
  it('are tested for every endpoint', () => {
    const all = endpoints.map(({ method, path }) => `${method} ${path}`)
    expect(Object.keys(cases).sort()).toEqual(all.sort())
  })

  it.each(callers)('%s', async (_name, create, has) => {
    const token = await create()
    const refusal = has.length === 0 ? 401 : 403
    const wrong: string[] = []
    for (const [endpoint, rows] of Object.entries(cases)) {
      for (const [need, status, request] of rows) {
        const [path, init] = typeof request === 'function' ? await request() : request
        const response = await http.call(path, { ...init, method: endpoint.split(' ')[0], token })
        await response.body?.cancel()
        const expected = [need].flat().every(one => has.includes(one)) ? status : refusal
        if (response.status !== expected) wrong.push(`${endpoint} (${path}, needs ${String(need)}): ${response.status}, not ${expected}`)
      }
    }
    expect(wrong).toEqual([])
  })

  it('leave no part of a token behind if one of them is wrong', async () => {
    const before = cluster.policy().roles
    for (const scope of [{ queue: '' }, { queue: 'a\0b' }, { lock: '' }, { prefix: 'x'.repeat(513) }]) {
      const roles = [{ role: 'read' }, { role: 'write', ...scope }]
      expect(await http.status('/v1/tokens', { method: 'POST', body: { label: 'half', roles } })).toBe(400)
    }
    expect(cluster.policy().roles).toEqual(before)
  })
})
