import { expect, it, vi } from 'vitest'
import { ClosedError, InvalidArgumentError } from '../../../src/index.js'
import { REST_AFTER } from '../../../src/api/options.js'
import { collectGarbage } from '../../../test/support/collect-garbage.js'
import { PoolNodes } from '../../../test/support/pool-nodes.js'
import { IS_SPAWNED } from '../../support/node-kind.js'
import type { RaftNode } from '../../../src/index.js'

const TIMEOUT = 180_000

/** Makes the handles that the node's pool opens from now on rest after a moment. */
function restSoon ({ raft }: RaftNode): void {
  const client = raft.client.bind(raft)
  raft.client = (namespace, options = {}) => client(namespace, REST_AFTER in options ? { ...options, ...{ [REST_AFTER]: 100 } } : options)
}

async function untilCollected (reference: WeakRef<object>): Promise<void> {
  await vi.waitFor(() => {
    collectGarbage()
    expect(reference.deref() === undefined).toBe(true)
  }, { timeout: 30_000, interval: 300 })
}

it.skipIf(IS_SPAWNED)('frees the handles that the program has dropped, and keeps all others working, also after a move', async () => {
  await using nodes = await PoolNodes.start(['a'], { replicas: 1, directory: {} })
  const { pool, node } = await nodes.add('user', { hosts: false })
  restSoon(node)
  const kept = await pool.open('kept')
  await kept.set('plan', 'free')
  await using watch = await (await pool.open('watched')).watch({ key: 'plan' })
  const event = watch.nextBatch()
  const lease = await (await pool.open('leased')).lease({ ttl: 3_000 })
  const items: string[] = []
  const consuming = (await pool.open('consumed')).queue('mail').consume(({ value }) => { items.push(Buffer.from(value).toString()) })
  const consumed = expect(consuming).rejects.toThrow(ClosedError)
  const useOnce = async (): Promise<WeakRef<object>> => {
    const handle = await pool.open('dropped')
    await handle.set('plan', 'pro')
    return new WeakRef(handle)
  }
  await untilCollected(await useOnce())

  await nodes.add('b')
  await nodes.until(status => status.nodes.length === 2)
  await pool.drain('a')
  await nodes.until(status => status.nodes.every(({ draining, copies }) => !draining || copies === 0))
  expect(await kept.getText('plan')).toBe('free')
  expect(await pool.open('kept')).toBe(kept)
  expect(await (await pool.open('dropped')).getText('plan')).toBe('pro')
  await (await pool.open('watched')).set('plan', 'pro')
  expect(await event).toMatchObject([{ type: 'set' }])
  expect(lease.signal.reason).toBeUndefined()
  await (await pool.open('consumed')).queue('mail').push('hello')
  await vi.waitFor(() => { expect(items).toEqual(['hello']) }, { timeout: 30_000 })

  // The pool and the node also close the handles that rest.
  const own = await pool.client('kept')
  await untilCollected(await useOnce())
  await pool.close()
  await consumed
  expect([kept.closed, own.closed]).toEqual([true, false])
  await nodes.stop('user')
  expect(own.closed).toBe(true)
}, TIMEOUT)

it('says that a pool has no state machines of the program', async () => {
  await using nodes = await PoolNodes.start(['a'], { replicas: 1, directory: {} })
  const { pool, node } = nodes.get('a')
  const given = { machine: {} } as object
  const refusal = /cannot have a state machine of your own.*outside the pool/
  for (const options of [given, { namespaces: given }, { directory: given }]) {
    await expect(node.pool('/raft/other', options)).rejects.toThrow(refusal)
  }
  await expect(pool.open('anna', given)).rejects.toThrow(refusal)
  const opening = node.pool('/raft/other', { hosts: false, namespaces: () => given }).then(async other => await other.open('anna'))
  await expect(opening).rejects.toThrow(IS_SPAWNED ? /cannot cross/ : refusal)
  const applying = (await pool.open('anna')).apply(Uint8Array.of(200, 1))
  await expect(applying).rejects.toThrow(InvalidArgumentError)
  await expect(applying).rejects.toThrow(/has the built-in KV: use set/)
}, TIMEOUT)
