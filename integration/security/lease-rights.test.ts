import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { LeaseNotFoundError, NotAuthorizedError } from '../../src/index.js'
import { serveHttp } from '../../src/addons/gateway/index.js'
import { createToken } from '../../src/addons/gateway/tokens.js'
import { HttpCaller } from '../support/http-caller.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { Client, Cluster } from '../../src/index.js'
import type { HttpServer } from '../../src/addons/gateway/index.js'

const NS = '/raft/rights'
const SECRET = 'the secret of the gateway in this test'
const PEER = '12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq'
const DAY = 24 * 60 * 60_000
const wait = { timeout: 20_000 }

let nodes: LocalNodes
let clusters: Cluster[]
let servers: HttpServer[]
const http = new HttpCaller(() => servers.map(({ url }) => url), SECRET)

beforeAll(async () => {
  nodes = await LocalNodes.start(['a', 'b', 'c'])
  clusters = await Promise.all(nodes.all.map(async node => await node.join(NS, { preset: 'local', bootstrap: { mode: 'expect', expect: 3 }, admission: () => true })))
  await Promise.all(clusters.map(async cluster => await cluster.waitForLeader({ signal: AbortSignal.timeout(60_000) })))
  servers = await Promise.all(nodes.all.map(async node => await serveHttp(node, { secret: SECRET })))
})
afterAll(async () => {
  await Promise.all(servers.map(async server => { await server.close() }))
  await nodes[Symbol.asyncDispose]()
})

const leader = (): number => nodes.all.findIndex(({ peerId }) => clusters[0].leader()?.equals(peerId))
const follower = (): number => (leader() + 1) % 3
const settle = async (): Promise<void> => { await Promise.all(clusters.map(async cluster => await cluster.barrier())) }
const rowsUnder = async (prefix: string): Promise<number> => (await clusters[0].scan({ prefix })).rows.length

async function issue (...roles: object[]): Promise<{ token: string, id: string }> {
  const made = await http.json('/v1/tokens', { method: 'POST', body: { label: 'test', roles } }) as { token: string, id: string }
  await settle()
  return made
}

/** Returns a client at a follower with the rights of a peer that may write. */
async function writer (): Promise<Client> {
  await clusters[0].setRole(PEER, 'write')
  await settle()
  return nodes.all[follower()].raft.clientFor(PEER, NS)
}

async function takeRoleAway (): Promise<void> {
  await clusters[0].setRole(PEER, 'none')
  await settle()
}

describe('callers that write at the same time', () => {
  it.each([['leader', leader], ['follower', follower]])('at the %s share log entries, and keep their own rights and results', async (name, at) => {
    const { id } = await issue({ role: 'write', prefix: `${name}/mine/` })
    const { raft } = nodes.all[at()]
    const callers = Array.from({ length: 40 }, (_, i) => raft.clientFor(i % 2 === 0 ? `token:${id}` : nodes.all[at()].peerId, NS))
    const before = await clusters[0].barrier()
    const ends = await Promise.allSettled(callers.map(async (caller, i) => await caller.set(`${name}/${i % 4 === 0 ? 'other' : 'mine'}/${i}`, 'v')))
    expect(await clusters[0].barrier() - before).toBeLessThan(10)
    for (const [i, end] of ends.entries()) {
      if (i % 4 === 0) expect(end).toMatchObject({ reason: expect.any(NotAuthorizedError) })
      else expect(end).toMatchObject({ value: { revision: (await clusters[0].scan({ prefix: `${name}/mine/${i}`, limit: 1 })).rows[0].modRevision } })
    }
    expect(await rowsUnder(`${name}/`)).toBe(30)
    await Promise.all(callers.map(async caller => { await caller.close() }))
  })
})

describe('a token that waits', () => {
  it.each([['leader', leader], ['follower', follower]])('for a lock at the %s loses its place when it is revoked', async (name, at) => {
    await using held = await clusters[0].lock(name)
    const { token, id } = await issue({ role: 'write', lock: name })
    const waiting = http.status(`/v1/locks/${name}`, { method: 'POST', body: { ttl: DAY, wait: 25_000 }, token, at: at() })
    await expect.poll(async () => await http.json(`/v1/locks/${name}`), wait).toMatchObject({ waiting: 1 })
    await http.call(`/v1/tokens/${id}`, { method: 'DELETE' })
    await expect.poll(async () => await http.json(`/v1/locks/${name}`), wait).toMatchObject({ holder: { token: held.token }, waiting: 0 })
    expect(await waiting).toBe(403)
  })

  it('for a lock does not keep it if it may only read by then', async () => {
    const held = await clusters[0].lock('lowered')
    const { token, id } = await issue({ role: 'write' })
    const waiting = http.status('/v1/locks/lowered', { method: 'POST', body: { ttl: DAY, wait: 25_000 }, token })
    await expect.poll(async () => await rowsUnder('\0lock/lowered\0'), wait).toBe(2)
    await clusters[0].setRole(`token:${id}`, 'read')
    await held.release()
    expect(await waiting).toBe(403)
    await expect.poll(async () => await rowsUnder('\0lock/lowered\0'), wait).toBe(0)
  })

  it('gets neither a lock nor an item after its session has ended', async () => {
    const held = await clusters[0].lock('late')
    const { token } = await issue({ role: 'write' })
    const login = await http.call('/v1/session', { method: 'POST', body: { secret: token }, token: '' })
    const session = { token: '', headers: { cookie: (login.headers.get('set-cookie') ?? '').split(';')[0] } }
    const before = clusters[0].stats().commitIndex
    const taking = http.status('/v1/queues/late/take', { method: 'POST', body: { visibility: DAY, wait: 25_000 }, ...session })
    await expect.poll(() => clusters[0].stats().commitIndex, wait).toBeGreaterThan(before)
    const locking = http.status('/v1/locks/late', { method: 'POST', body: { ttl: DAY, wait: 25_000 }, ...session })
    await expect.poll(async () => await rowsUnder('\0lock/late\0'), wait).toBe(2)
    await http.call('/v1/session', { method: 'DELETE', ...session })
    await held.release()
    await clusters[0].queue('late').push('v')
    expect([await locking, await taking]).toEqual([401, 401])
    expect(await rowsUnder('\0lock/late\0')).toBe(0)
    expect(await clusters[0].queue('late').peek()).toMatchObject([{ attempts: 0 }])
  })
})

describe('a peer whose role is taken away', () => {
  it('leaves every line in which it waits', async () => {
    await using client = await writer()
    await using lock = await clusters[0].lock('line')
    await using permit = await clusters[0].semaphore('line', 1).acquire()
    await using leadership = await clusters[0].election('line').campaign('member')
    const before = (await clusters[0].leases.list()).length
    const places = await rowsUnder('\0')
    const waits = Promise.allSettled([
      client.lock('line', { ttl: DAY }),
      client.semaphore('line', 1).acquire({ ttl: DAY }),
      client.election('line').campaign('peer', { ttl: DAY }),
      client.doubleBarrier('line', 2).enter({ ttl: DAY })
    ])
    // The ticket of a double barrier has a note.
    await expect.poll(async () => await rowsUnder('\0'), wait).toBe(places + 5)
    await takeRoleAway()
    for (const result of await waits) expect(result).toMatchObject({ reason: expect.any(NotAuthorizedError) })
    await expect.poll(async () => (await clusters[0].leases.list()).length, wait).toBe(before)
    for (const held of [lock, permit, leadership]) expect(held.signal.aborted).toBe(false)
  })

  it('keeps what it holds until it gives that up, and can do nothing else', async () => {
    await using client = await writer()
    await clusters[0].queue('jobs').push('v')
    const [item] = await client.queue('jobs').pop({ visibility: DAY })
    const session = await client.session({ ttl: DAY })
    const [lock, ofSession] = [await client.lock('held', { ttl: DAY }), await session.leases.grant({ ttl: DAY })]
    const [empty, withKey] = [await client.leases.grant({ ttl: DAY }), await client.leases.grant({ ttl: DAY })]
    await client.set('plain', 'v', { lease: withKey.id })
    const foreign = await clusters[0].leases.grant({ ttl: DAY })
    await takeRoleAway()

    expect(await rowsUnder('\0lock/held')).toBe(1)
    await expect(client.leases.keepAlive(empty.id)).rejects.toThrow(NotAuthorizedError)
    await expect(client.queue('jobs').taken.ack(item.token, [item.sequence])).rejects.toThrow(NotAuthorizedError)
    await expect(client.txn({})).rejects.toThrow(NotAuthorizedError)
    // These travel in one bundle.
    const results = await Promise.allSettled([
      lock.release(), client.leases.revoke(empty.id), item.release(),
      client.set('plain', 'w'), client.leases.revoke(withKey.id), client.leases.revoke(foreign.id)
    ])
    expect(results.map(result => result.status === 'fulfilled' ? 'done' : (result.reason as Error).name))
      .toEqual(['done', 'done', 'done', 'NotAuthorizedError', 'NotAuthorizedError', 'NotAuthorizedError'])
    await session.leases.revoke(ofSession.id)
    await session.close()
    expect(await rowsUnder('\0lock/held')).toBe(0)
    expect(await clusters[0].queue('jobs').counts()).toMatchObject({ ready: 1, taken: 0 })
    for (const { leases } of clusters) await expect(leases.timeToLive(session.id)).rejects.toThrow(LeaseNotFoundError)
  })
})

describe('the lease of a token', () => {
  const grant = async (token: string): Promise<number> => {
    return (await http.json('/v1/leases', { method: 'POST', body: { ttl: DAY }, token }))['id'] as number
  }

  /** Returns the statuses of a renewal, of a write with the lease, and of a revocation. */
  const use = async (lease: number, token: string, at: number): Promise<number[]> => [
    await http.status(`/v1/leases/${lease}`, { method: 'PUT', token, at }),
    await http.status(`/v1/kv/bills/${lease}?lease=${lease}`, { method: 'PUT', body: 'v', token, at }),
    await http.status(`/v1/leases/${lease}`, { method: 'DELETE', token, at })
  ]

  it('without keys is closed to other tokens and peers, at every member and under a new leader', async () => {
    const [owner, same, all] = [await issue({ role: 'write', prefix: 'bills/' }), await issue({ role: 'write', prefix: 'bills/' }), await issue({ role: 'write' })]
    await using peer = await writer()
    const lease = await grant(owner.token)
    const expectClosed = async (): Promise<void> => {
      for (const at of [0, 1, 2]) for (const { token } of [same, all]) expect(await use(lease, token, at)).toEqual([403, 403, 403])
      await expect(peer.leases.revoke(lease)).rejects.toThrow(NotAuthorizedError)
    }
    await expectClosed()
    await clusters[0].transferLeadership(nodes.all[follower()].peerId)
    await settle()
    await expectClosed()
    expect(await use(lease, owner.token, follower())).toEqual([200, 200, 204])
  })

  it('without keys is open to admins and members, and with keys to all that may write them', async () => {
    const [owner, same, admin] = [await issue({ role: 'write' }), await issue({ role: 'write', prefix: 'bills/' }), await issue({ role: 'admin' })]
    for (const token of [admin.token, SECRET]) expect(await use(await grant(owner.token), token, follower())).toEqual([200, 200, 204])
    const lease = await grant(owner.token)
    await http.json(`/v1/kv/bills/shared?lease=${lease}`, { method: 'PUT', body: 'v', token: owner.token })
    expect(await use(lease, same.token, follower())).toEqual([200, 200, 204])
  })

  it('cannot be revoked by a guess at its id while it is being granted', async () => {
    const [owner, other] = [createToken('owner', new Date(Date.now() + DAY)), createToken('other', new Date(Date.now() + DAY))]
    for (const { principal } of [owner, other]) await clusters[0].setRole(principal, 'write')
    await settle()
    await using granting = nodes.all[leader()].raft.clientFor(owner.principal, NS)
    await using guessing = nodes.all[leader()].raft.clientFor(other.principal, NS)
    const { revision } = await clusters[0].set('last', 'v')
    const [granted, guess] = await Promise.allSettled([granting.leases.grant({ ttl: DAY }), guessing.leases.revoke(revision + 1)])
    expect([granted, guess]).toMatchObject([{ value: { id: revision + 1 } }, { status: 'rejected' }])
    await granting.leases.keepAlive(revision + 1)
  })

  it('is refused in the same words whatever it holds', async () => {
    const [owner, other] = [await issue({ role: 'write' }), await issue({ role: 'write', prefix: 'bills/' })]
    const [empty, withKey] = [await grant(owner.token), await grant(owner.token)]
    await clusters[0].set('salaries/ceo', 'v', { lease: withKey })
    const { lease: ofLock } = await http.json('/v1/locks/merger', { method: 'POST', body: { ttl: DAY } }) as { lease: number }
    const messages = new Set<string>()
    for (const lease of [empty, withKey, ofLock]) {
      for (const [method, path] of [['PUT', `/v1/leases/${lease}`], ['DELETE', `/v1/leases/${lease}`], ['PUT', `/v1/kv/bills/1?lease=${lease}`]]) {
        const response = await http.call(path, { method, token: other.token, at: follower() })
        expect(response.status).toBe(403)
        messages.add((await response.text()).replace(`lease ${lease}`, 'lease N'))
      }
    }
    expect([...messages]).toEqual([expect.stringContaining('may not use lease N')])
    await using client = nodes.all[0].raft.clientFor(`token:${other.id}`, NS)
    await expect(client.leases.timeToLive(withKey)).rejects.toThrow(/^(?!.*salaries)This token may not use lease/)
  })
})
