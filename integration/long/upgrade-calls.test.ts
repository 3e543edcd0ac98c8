/** Locks and counters in a group of the last release, and programs of that release in a group of this one. */
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import * as current from '../../src/index.js'
import { builtCheckout, hasCheckout, importBuilt, LAST_RELEASE } from '../../test/compatibility/old-version.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'

const NS = '/raft/locks'
const listen = ['/ip4/127.0.0.1/tcp/0']
const ALONE = { bootstrap: { mode: 'force' } } as const

describe.skipIf(!await hasCheckout(LAST_RELEASE))('calls during an upgrade', () => {
  let directory: string
  let old: Raftmesh

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'raftmesh-upgrade-'))
    old = await importBuilt<Raftmesh>(await builtCheckout(LAST_RELEASE), 'index.js')
  }, 10 * 60_000)
  afterAll(async () => { await rm(directory, { recursive: true }) })

  it('a holder under an old leader learns that an old program has deleted its key', async () => {
    await using member = await old.createNode({ dataDir: join(directory, 'old'), listen })
    const cluster = await member.join(NS, ALONE)
    await using node = await current.createNode({ bootstrap: member.addresses().map(String) })
    const client = node.client(NS)
    const [kept, lost] = [await client.lock('kept'), await client.lock('lost')]
    const aborted = once(lost.signal, 'abort')
    await cluster.delete(lost.key)
    await aborted
    expect(lost.signal.reason).toMatchObject({ name: 'LockLostError', message: expect.stringContaining('its key was changed') })
    expect(kept.signal.aborted).toBe(false)
  }, 60_000)

  it('an old program gets the results of its increments, and a new one gets the time left only from a new group', async () => {
    const hit = async (kv: current.KeyValue) => await Promise.all([1, 2].map(async () => await kv.increment('hits', 1, { ttl: '1h' })))
    for (const [name, ofMember, ofClient] of [['old-client', current, old], ['new-client', old, current]] as const) {
      await using member = await ofMember.createNode({ dataDir: join(directory, name), listen })
      const cluster = await member.join(NS, ALONE)
      await using node = await ofClient.createNode({ bootstrap: member.addresses().map(String) })
      const client = node.client(NS)
      expect(await hit(client)).toEqual([1, 2].map(value => ({ value, revision: expect.any(Number) })))
      expect((await client.increment('hits')).value).toBe(3)
      if (ofMember === current) expect((await hit(cluster))[0].ttl).toBeGreaterThan(0)
      else await expect(client.touch('hits', '2h')).rejects.toThrow('needs a newer')
    }
  }, 60_000)

  it('an old program cannot delete the key of a leadership, and can proclaim and resign', async () => {
    await using member = await current.createNode({ dataDir: join(directory, 'new'), listen })
    const cluster = await member.join(NS, ALONE)
    await using node = await old.createNode({ bootstrap: member.addresses().map(String) })
    const client = node.client(NS)
    const leadership = await client.election('printer').campaign('first')
    await expect(client.delete(leadership.key)).rejects.toThrow(/refused/)
    await leadership.proclaim('second')
    expect(await cluster.getText(leadership.key)).toBe('second')
    await leadership.resign()
    expect(await cluster.election('printer').leader()).toBeUndefined()
  }, 60_000)
})
