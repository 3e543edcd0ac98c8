import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { COMMAND_SET } from '../../src/base/command-set.js'
import { LEAST_COMMAND_SET } from '../../src/base/old-releases.js'
import { serveHttp } from '../../src/addons/gateway/index.js'
import * as raftmesh from '../../src/index.js'
import { dataFolder, FIXTURES, NAMESPACES, openFixture } from '../../test/compatibility/stored-data/nodes.js'
import { OLDEST_REVISION, readIdentity, readNamespace } from '../../test/compatibility/stored-data/read.js'
import { READER } from '../../test/compatibility/stored-data/write.js'
import type { Expected } from '../../test/compatibility/stored-data/make.js'
import type { Host, OpenFixture } from '../../test/compatibility/stored-data/nodes.js'
import type { Proposer } from '../../test/compatibility/stored-data/write.js'

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

const cases = [...FIXTURES].flatMap(([format, fixtures]) => fixtures.map(fixture => [fixture, format] as const))

// The tests of a fixture run in order: those that only read come first.
describe.each(cases)('the fixture "%s" of format %i', (fixture, format) => {
  const { secrets, identities, namespaces } = JSON.parse(readFileSync(join(dataFolder(format), `${fixture}.json`), 'utf8')) as Expected
  let opened: OpenFixture
  let host: Host

  beforeAll(async () => {
    // These fixtures are opened many years later, to show that nothing in them expires.
    if (fixture === 'killed') vi.useFakeTimers({ toFake: ['Date'], now: new Date('2100-01-01'), shouldAdvanceTime: true })
    opened = await openFixture(raftmesh, format, fixture)
    host = opened.hosts[0]
  })
  afterAll(async () => {
    try {
      await opened[Symbol.asyncDispose]()
    } finally {
      vi.useRealTimers()
    }
  })

  // `toMatchObject` allows results to get new fields. Lists must be equal in length and order.
  it.each(NAMESPACES)('has on every member what its own version reads in "%s"', async name => {
    for (const each of opened.hosts) expect(await readNamespace(each, name, fixture)).toMatchObject(namespaces[name])
  })

  if (fixture !== 'backup') {
    it('keeps its peer ids, cluster ids and members', () => {
      expect(opened.hosts.map(readIdentity)).toEqual(identities)
    })
  }

  it('gets the newest command set, and passes the check of its data', async () => {
    await Promise.all(Object.values(host.clusters).map(async cluster => {
      await expect.poll(() => cluster.stats().commandSet, { timeout: 60_000 }).toBe(COMMAND_SET)
      expect(await cluster.verify()).toMatchObject({ ok: true, members: opened.hosts.map(() => ({ result: 'equal' })) })
    }))
  })

  it.each(['ledger', 'sealed-ledger'] as const)('answers a repeated command of a session in "%s" without running it', async name => {
    const cluster = host.clusters[name]
    const { result } = await cluster.apply(Buffer.from(secrets[name].command, 'hex'))
    expect(hex(result)).toBe(secrets[name].result)
    const session = await raftmesh.openCommandSession(cluster)
    expect(Buffer.from(await session.apply(Buffer.from('new'))).toString()).toBe('21')
  })

  describe.each(['plain', 'sealed'] as const)('in "%s"', name => {
    const { session, lease, taken, token } = secrets[name]

    it('answers a repeated write of a session without running it', async () => {
      const cluster = host.clusters[name]
      const { result } = await (cluster as unknown as Proposer).propose('set', Buffer.from(session.command, 'hex'))
      expect(hex(result)).toBe(session.result)
      expect((await cluster.read('once')).row?.version).toBe(1)
    })

    it('continues its revisions and versions', async () => {
      const cluster = host.clusters[name]
      const { row } = await cluster.read('last')
      expect((await cluster.set('counter', '3', { version: 2 })).revision).toBeGreaterThan(row?.modRevision ?? Infinity)
      // After a restore, the lost group may have given out the next versions.
      const { version } = await cluster.config('shop').create('retired', 'back')
      if (fixture === 'backup') expect(version).toBeGreaterThan(1e9)
      else expect(version).toBe(3)
      await expect(async () => await (await cluster.watch({ revision: OLDEST_REVISION - 2 })).next()).rejects.toThrow(raftmesh.CompactedError)
    })

    it('keeps its lock and its leased key until their leases end', async () => {
      const cluster = host.clusters[name]
      expect(await cluster.getText('leased')).toBe('while the lease lasts')
      await cluster.leases.revoke(lease)
      expect(await cluster.get('leased')).toBeUndefined()
      expect(await cluster.tryLock('printer')).toBeUndefined()
    })

    it('remembers the ids, attempts and order of the items of its queue', async () => {
      const cluster = host.clusters[name]
      const orders = cluster.queue('orders')
      expect(await orders.push('again', { id: 'done' })).toMatchObject({ fresh: false })
      await cluster.leases.revoke(taken)
      await orders.deadLetters.redrive()
      const items = await orders.pop({ limit: 10 })
      expect(items.map(({ id, attempts }) => [id, attempts])).toEqual([['dead', 1], ['taken', 2], ['retried', 2], ['ready', 1]])
      for (const item of items) await item.ack()
    })

    it('enforces the roles of a peer and of an access token', async () => {
      await using reader = host.node.raft.clientFor(READER, `/raft/${name}`)
      expect(await reader.getText('public/greeting')).toBe('hello')
      await expect(reader.get('counter')).rejects.toThrow(raftmesh.NotAuthorizedError)

      await using server = await serveHttp(host.node, { port: 0, secret: 'x'.repeat(32), namespaces: [`/raft/${name}`] })
      const get = async (key: string): Promise<Response> => {
        return await fetch(new URL(`/v1/kv/${key}?ns=/raft/${name}`, server.url), { headers: { Authorization: `Bearer ${token}` } })
      }
      expect(await (await get('public/greeting')).text()).toBe('hello')
      expect((await get('counter')).status).toBe(403)
    })
  })
})

it('a group of command set 1 opens whole with a voter that is dead for good, and has the commands of 0.8.0', async () => {
  const { namespaces } = JSON.parse(readFileSync(join(dataFolder(5), 'group.json'), 'utf8')) as Expected
  await using opened = await openFixture(raftmesh, 5, 'group', 1)
  for (const host of opened.hosts) {
    for (const name of NAMESPACES) {
      expect(await readNamespace(host, name, 'group')).toMatchObject(namespaces[name])
      await expect.poll(() => host.clusters[name].stats().commandSet, { timeout: 60_000 }).toBe(LEAST_COMMAND_SET)
    }
  }
  for (const { clusters: { plain } } of opened.hosts) await plain.queue('new').push('item', { key: 'key', delay: '1h' })
})
