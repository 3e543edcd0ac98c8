import { expect, it, vi } from 'vitest'
import { generateEncryptionKey, NotAuthorizedError } from '../../../src/index.js'
import { POOL, PoolNodes } from '../../../test/support/pool-nodes.js'

const TIMEOUT = 180_000

it('moves a namespace off all its nodes, and its handle, watch and lock follow', async () => {
  await using nodes = await PoolNodes.start(['a', 'b', 'c'], { encryptionKey: generateEncryptionKey() })
  const { pool } = await nodes.add('user', { hosts: false })
  const [busy, idle] = [await pool.open('busy'), await pool.open('idle')]
  await idle.set('plan', 'free')
  await using lock = await busy.lock('held')
  await using watch = await busy.watch({ key: 'plan' })
  for (const name of ['d', 'e', 'f']) await nodes.add(name)
  await nodes.until(status => status.nodes.length === 6)
  for (const name of ['a', 'b', 'c']) await pool.drain(name)
  await nodes.until(status => status.nodes.every(({ draining, copies }) => !draining || copies === 0))
  for (const name of ['a', 'b', 'c']) {
    await vi.waitFor(() => { expect(nodes.get(name).node.raft.namespaces()).toEqual([]) }, { timeout: 60_000 })
    await nodes.stop(name)
  }

  await busy.set('plan', 'pro')
  expect(await watch.nextBatch()).toMatchObject([{ type: 'set' }])
  expect(lock.signal.aborted).toBe(false)
  expect(await idle.getText('plan')).toBe('free')
  expect((await pool.status()).alarms).toEqual([])
}, TIMEOUT)

it('repairs the copies of a lost node, and gives it new ones when it returns', async () => {
  await using nodes = await PoolNodes.start(['a', 'b', 'c', 'd'], { repairAfter: '2s' })
  const { pool } = nodes.get('a')
  const names = ['n1', 'n2', 'n3', 'n4']
  for (const name of names) await (await pool.open(name)).set('name', name)
  await nodes.settled()
  await nodes.stop('d')
  await nodes.until(status => status.nodes.some(({ state }) => state === 'lost'))
  await nodes.settled()
  for (const name of names) expect((await (await pool.open(name)).members()).members.map(({ voter }) => voter)).toEqual([true, true, true])

  const { node } = await nodes.add('d')
  await nodes.until(status => status.nodes.every(({ state, copies }) => state === 'up' && copies === 3) && status.moveCount === 0)
  expect(node.raft.namespaces().filter(namespace => namespace !== POOL)).toHaveLength(3)
  for (const name of names) expect(await (await nodes.get('d').pool.open(name)).getText('name')).toBe(name)
}, TIMEOUT)

it('serves opened namespaces without its directory, also after a restart', async () => {
  await using nodes = await PoolNodes.start(['a', 'b', 'c'])
  await (await nodes.get('a').pool.open('anna')).set('plan', 'pro')
  await nodes.settled()
  await nodes.stop('a')
  for (const name of ['b', 'c']) await nodes.get(name).node.raft.joined(POOL)?.close()
  const { pool, node } = await nodes.add('a')
  expect(await (await pool.open('anna')).getText('plan')).toBe('pro')
  await node.raft.joined(`${POOL}/anna`)?.barrier()
  expect(node.raft.namespaces()).toEqual([POOL, `${POOL}/anna`])
  await expect(pool.open('new', { signal: AbortSignal.timeout(500) })).rejects.toThrow()
}, TIMEOUT)

it('lets only the nodes on the allow-list of its directory create and host', async () => {
  const directory = { admission: 'allow-list', preset: 'local', bootstrap: { mode: 'expect', expect: 3, waitForAddresses: false } } as const
  await using nodes = await PoolNodes.start(['a', 'b', 'c'], { directory, encryptionKey: generateEncryptionKey() })
  const stranger = await nodes.add('d')
  await expect(stranger.pool.open('anna')).rejects.toThrow(NotAuthorizedError)
  expect(await nodes.get('a').pool.status()).toMatchObject({ namespaces: 0, nodes: { length: 3 } })

  await nodes.get('a').node.raft.joined(POOL)?.authorize(stranger.peer)
  await nodes.until(status => status.nodes.length === 4)
  await (await stranger.pool.open('anna')).set('plan', 'pro')
}, TIMEOUT)

it('works on a single node with one replica, also after it is closed and opened again', async () => {
  await using nodes = await PoolNodes.start(['a'], { replicas: 1, directory: {} })
  const { node, pool } = nodes.get('a')
  await (await pool.open('anna')).set('plan', 'pro')
  await pool.close()
  expect(node.raft.namespaces()).toEqual([])
  const again = await node.pool(POOL)
  expect(await (await again.open('anna')).getText('plan')).toBe('pro')
  expect(await again.delete('anna')).toBe(true)
}, TIMEOUT)
