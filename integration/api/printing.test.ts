/** Every object of the public API prints a short summary and can be turned into JSON, and never shows a secret. */
import { join } from 'node:path'
import { inspect } from 'node:util'
import { expect, it } from 'vitest'
import { gateway } from '../../src/addons/gateway/index.js'
import { generateEncryptionKey, KeyRing, openBackups, openNodeStore } from '../../src/index.js'
import { RaftmeshStore } from '../../src/addons/keyv/index.js'
import { RaftmeshCoordinator } from '../../src/addons/node-cron/index.js'
import { testMesh } from '../../src/testing/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes, SECRET } from '../kinds/kinds.js'

const encryptionKey = generateEncryptionKey()
const print = (object: unknown): string => inspect(object, { depth: Infinity, breakLength: Infinity, compact: true })

/** Looks into the fields, as `console.dir` and some loggers do. */
function hasSecret (value: unknown, depth: number): boolean {
  if (typeof value !== 'object' || value === null) return value === SECRET || value === encryptionKey
  return depth > 0 && Object.values(Object.getOwnPropertyDescriptors(value)).some(field => field.enumerable === true && hasSecret(field.value, depth - 1))
}

function expectSummaries (objects: readonly unknown[]): void {
  const isWrong = (text: string): boolean => text.length > 150 || [SECRET, encryptionKey, 'Function'].some(part => text.includes(part))
  expect(objects.map(print).filter(isWrong)).toEqual([])
  const json = objects.map(object => JSON.stringify(object))
  expect(objects.filter(object => hasSecret(object, 3)).map(print)).toEqual([])
  expect(json.filter(text => text.length > 300 || text.includes(SECRET) || text.includes(encryptionKey))).toEqual([])
}

it.each(KINDS)('the objects of %s print a short summary without a secret', async kind => {
  await using nodes = await Nodes.create()
  const node = await nodes.add(kind, 'a', { operatorToken: SECRET })
  const cluster = await node.join('/raft/shop', { ...ALONE, encryptionKey })
  await cluster.ready()
  const [session, view, queue] = [await cluster.session(), cluster.json<number>(), cluster.queue('q')]
  await queue.pushMany([{ value: 'bytes' }, { value: '17' }, { value: 'no JSON' }])
  const items = [...await queue.pop(), ...await view.queue('q').pop()]
  await using web = gateway(node, { secret: SECRET })
  await using server = await node.serveHttp({ host: '127.0.0.1', port: 0, secret: SECRET })
  const objects = [
    node, node.raft, cluster, node.client('/raft/shop', { operatorToken: SECRET, encryptionKey, peers: node.addresses() }), session, web, server,
    cluster.leases, await cluster.lease({ ttl: 60_000 }), await cluster.watch({ prefix: 'a' }), await cluster.subscribe('topic'), cluster.rows(),
    await cluster.lock('lock'), cluster.semaphore('s', 2), await cluster.semaphore('s', 2).acquire(),
    cluster.election('e'), cluster.election('e').observe(), await cluster.election('e').campaign('a'),
    cluster.namedBarrier('b'), cluster.doubleBarrier('b', 2), cluster.config('app'), await cluster.config('app').watch(),
    cluster.eventLog('log'), cluster.eventLog('log').follow(), await cluster.eventLog('log').listen(),
    queue, ...items, cluster.cron, await cluster.cron.run('job', async () => {}),
    view, session.json(), view.queue('q'), view.cron, await view.watch({ prefix: 'a' }), await view.subscribe('topic'),
    await cluster.mirror(), await view.mirror(),
    new RaftmeshStore(cluster), new RaftmeshCoordinator(cluster)
  ]
  expectSummaries(objects)
  expect(print(cluster)).toBe("Cluster { namespace: '/raft/shop', state: 'leader' }")
  expect(print(items[1])).toMatch(/^JsonQueueItem \{ sequence: 2, .*value: 17/)
  expect(print(await view.queue('q').pop())).toMatch(/JsonQueueItem \{ sequence: 3,\s.*InvalidValueError/s)
  const lease = await cluster.lease({ ttl: 60_000 })
  expect(JSON.stringify({ lease })).toBe(`{"lease":{"id":${lease.id},"ttl":60000}}`)
  await node.stop()
  expectSummaries(objects)
})

it.each(KINDS)('safeToStop of %s works as a callback', async kind => {
  await using nodes = await Nodes.create()
  const { safeToStop } = await nodes.add(kind, 'a')
  expect(await safeToStop()).toEqual({ ok: false, reasons: { node: 'it has not opened its groups yet' } })
})

it('pools, test meshes, stores and keys print a short summary without a secret', async () => {
  await using mesh = await testMesh({ nodes: 1, join: { encryptionKey } })
  const pool = await mesh.at(0).node.pool('/raft/pool', { directory: ALONE, replicas: 1, encryptionKey })
  await using store = await openNodeStore(join(mesh.directory, 'store'))
  const env = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: SECRET, AWS_REGION: 'local' }
  expectSummaries([
    mesh, mesh.at(0), pool, await pool.open('tenant'), await pool.work('work', () => {}), store,
    new KeyRing(encryptionKey), new KeyRing(encryptionKey).current, openBackups('s3://bucket/shop?endpoint=http://127.0.0.1:1', { encryptionKey, env })
  ])
})
