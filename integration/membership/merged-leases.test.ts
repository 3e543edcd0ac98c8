/** Two groups run the same program, so their leases have the same ids. After the merge, no holder of the former group may pass for the other one. */
import { once } from 'node:events'
import { expect, it, vi } from 'vitest'
import { LockLostError, SessionExpiredError } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from '../kinds/kinds.js'
import type { Client, Cluster } from '../../src/index.js'
import type { Kind } from '../../test/docs/either-kind.js'

const NS = '/raft/twins'
/** So long that no renewal makes an idle client follow the merge. */
const ttl = 3_600_000
const USES = ['member', 'release', 'fence', 'typed fence', 'ack', 'return', 'txn ack', 'session', 'new lock', 'idle', 'cron'] as const

const AT = new Date(Date.now() - 1_000)

async function hold (handle: Cluster | Client, name: string) {
  await handle.queue(name).push('job')
  const [item] = await handle.queue(name).pop({ visibility: ttl })
  return { handle, item, lock: await handle.lock(name, { ttl }), session: await handle.session({ ttl }) }
}

async function startGroup (nodes: Nodes, kind: Kind, name: string) {
  const node = await nodes.add(kind, name, { bootstrap: [] })
  const cluster = await node.join(NS, { ...ALONE, preset: 'local', onSplit: 'keep-both' })
  const outside = await nodes.add(kind, `${name} outside`, { bootstrap: [] })
  const holders = {} as Record<typeof USES[number], Awaited<ReturnType<typeof hold>>>
  for (const use of USES) holders[use] = await hold(use === 'member' ? cluster : outside.client(NS, { peers: node.addresses() }), use)
  const [started, finish] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const { cron } = holders.cron.handle
  await cron.add({ name: 'job', schedule: { at: AT }, missed: 'once', delivery: 'at-most-once' })
  const worker = await cron.run('job', async () => { started.resolve(); await finish.promise }, { ttl })
  await started.promise
  return { node, cluster, holders, endRun: async () => { finish.resolve(); await worker.close() } }
}

it.each(KINDS)('the leases of a group that gives way end, and touch none with the same id: %s', async kind => {
  await using nodes = await Nodes.create()
  const groups = [await startGroup(nodes, kind, 'left'), await startGroup(nodes, kind, 'right')]
  const [stays, gives] = groups.sort((a, b) => String(a.cluster.clusterId) < String(b.cluster.clusterId) ? -1 : 1)
  const ids = groups.map(({ holders }) => USES.map(use => [holders[use].lock.token, holders[use].item.token, holders[use].session.id]))
  expect(ids[0]).toEqual(ids[1])
  const { member, ...old } = gives.holders
  const told = once(member.lock.signal, 'abort')
  const earlierFence = member.lock.fence()

  // A node of `spawnNode` cannot be told to dial, but its clients do.
  stays.node.client('/raft/none', { peers: gives.node.addresses() }).get('a').catch(() => {})
  await vi.waitFor(() => { expect([gives.cluster.clusterId, gives.cluster.members().length]).toEqual([stays.cluster.clusterId, 2]) }, WAIT)

  await told
  expect([member.item.signal.aborted, member.session.signal.aborted]).toEqual([true, true])
  expect((await gives.cluster.txn({ compare: [earlierFence], then: [] })).succeeded).toBe(false)
  await expect(member.item.ack()).rejects.toThrow(LockLostError)
  await member.lock.release()
  await member.session.close()

  // Each of these calls is the one in which its client follows the merge. A write of the same turn shares its bundle.
  await Promise.all([old.release.lock.release(), old.release.handle.set('beside', 'written')])
  expect(await stays.cluster.getText('beside')).toBe('written')
  const fenced = await old.fence.handle.txn({ compare: [old.fence.lock.fence()], then: [], else: [{ type: 'get', key: 'beside' }] })
  expect(fenced).toMatchObject({ succeeded: false, results: [{ type: 'get' }] })
  expect((await old['typed fence'].handle.json().txn({ compare: [old['typed fence'].lock.fence()], then: [] })).succeeded).toBe(false)
  await expect(old.ack.item.ack()).rejects.toThrow(LockLostError)
  await old.return.item.release()
  await expect(old['txn ack'].handle.txn({ then: [{ type: 'ack', item: old['txn ack'].item }] })).rejects.toThrow(LockLostError)
  await expect(old.session.session.set('by session', 'x')).rejects.toThrow(SessionExpiredError)
  const { handle } = old['new lock']
  const fresh = await handle.lock('fresh', { ttl })
  expect([fresh.signal.aborted, (await handle.txn({ compare: [fresh.fence()], then: [] })).succeeded]).toEqual([false, true])
  expect((await handle.txn({ compare: [fresh.fence(), earlierFence], then: [] })).succeeded).toBe(false)
  await expect(handle.txn({ compare: [fresh.fence()], then: [{ type: 'ack', item: member.item }] })).rejects.toThrow(LockLostError)
  expect((await (await handle.session()).txn({ compare: [earlierFence], then: [] })).succeeded).toBe(false)
  expect((await old.idle.handle.txn({ compare: [fresh.fence()], then: [] })).succeeded).toBe(true)
  await fresh.release()
  await gives.endRun()
  expect(await stays.cluster.cron.history('job')).toMatchObject([{ state: 'running' }])
  await stays.endRun()
  expect(await stays.cluster.tryLock('fresh')).toBeDefined()
  expect([...Object.values(old).map(({ lock }) => lock), old.release.item].filter(({ signal }) => !signal.aborted)).toEqual([])

  for (const { handle, lock, item, session } of Object.values(stays.holders)) {
    expect((await handle.txn({ compare: [lock.fence()], then: [] })).succeeded).toBe(true)
    await item.ack()
    await session.set('by session', 'x')
  }
})
