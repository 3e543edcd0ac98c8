/** Mirrors on the handles of each kind of node. `test/requests/handle/mirror.test.ts` has their rules. */
import { Readable } from 'node:stream'
import { describe, expect, it, vi } from 'vitest'
import { ClosedError, NamespaceDeletedError, NotAuthorizedError } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from './kinds.js'

const NS = '/raft/shop'
const FLAGS = { prefix: 'flags/', confirmEvery: 50 }

describe.each(KINDS)('a mirror with %s', kind => {
  it('works on a member and a client, and only with the right to read', async () => {
    await using nodes = await Nodes.create()
    const cluster = await (await nodes.add(kind, 'a')).join(NS, { ...ALONE, admission: () => true })
    const outsider = await nodes.add(kind, 'b', { dataDir: undefined })
    const client = outsider.client(NS, { timeouts: { attempt: 500 } })
    await cluster.setRole(outsider.peerId, 'none')
    await cluster.setRole(outsider.peerId, 'read', { prefix: 'flags/' })
    await cluster.set('flags/sale', 'false')
    // More than have a poll of their own.
    const remote = await Promise.all(Array.from({ length: 8 }, async () => await client.json().mirror(FLAGS)))
    const own = await cluster.json().mirror(FLAGS)
    expect([own, ...remote].map(mirror => mirror.get('flags/sale'))).not.toContain(undefined)
    await expect(client.mirror({ prefix: 'secret/' })).rejects.toThrow(NotAuthorizedError)

    await cluster.set('flags/sale', 'true')
    const { revision } = await cluster.set('other', '')
    const writtenAt = performance.now()
    for (const mirror of [own, ...remote]) {
      await vi.waitUntil(() => performance.now() - writtenAt > mirror.age, WAIT)
      expect([mirror.get('flags/sale'), mirror.revision >= revision]).toEqual([true, true])
    }

    await cluster.setRole(outsider.peerId, 'read', { prefix: 'other' })
    await cluster.setRole(outsider.peerId, 'none', { prefix: 'flags/' })
    for (const mirror of remote) await vi.waitFor(() => { expect(() => mirror.size).toThrow(NotAuthorizedError) }, WAIT)
    await cluster.setRole(outsider.peerId, 'read', { prefix: 'flags/' })
    await vi.waitFor(() => { expect(remote[0].size).toBe(1) }, WAIT)
    await cluster.close()
    expect(() => own.size).toThrow(ClosedError)
  })

  it('works in a pool, and ends with its handle when the namespace is replaced', async () => {
    await using nodes = await Nodes.create()
    const pool = await (await nodes.add(kind, 'a')).pool('/raft/tenants', { replicas: 1, directory: ALONE })
    const tenant = await pool.open('anna')
    await tenant.set('flags/plan', 'saved')
    const backup = await Readable.from(tenant.backup()).toArray()
    await tenant.set('flags/later', 'lost')
    const mirror = await tenant.mirror(FLAGS)
    expect(mirror.size).toBe(2)
    await pool.restore('anna', { from: Readable.from(backup), replace: true })
    await vi.waitFor(() => { expect(() => mirror.size).toThrow(NamespaceDeletedError) }, WAIT)
    expect([...(await (await pool.open('anna')).mirror(FLAGS)).keys()]).toEqual(['flags/plan'])
  })
})
