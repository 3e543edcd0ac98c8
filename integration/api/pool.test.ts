import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ConflictError, createNode, InvalidArgumentError, InvalidNamespaceError, NotFoundError, QuotaExceededError, UnknownNamespaceError } from '../../src/index.js'
import { POOL, PoolNodes } from '../../test/support/pool-nodes.js'

let nodes: PoolNodes
beforeAll(async () => { nodes = await PoolNodes.start(['a', 'b', 'c']) })
afterAll(async () => { await nodes?.[Symbol.asyncDispose]() })

describe('a pool', () => {
  it('makes one group of a name that all nodes open at once', async () => {
    const handles = await Promise.all([...nodes.running.values()].map(async ({ pool }) => await pool.open('anna')))
    await Promise.all(handles.map(async handle => await handle.increment('visits')))
    expect(await handles[0].getText('visits')).toBe('3')
    const { pool } = nodes.get('a')
    expect(await pool.open('anna')).toBe(handles[0])
    expect(await pool.list()).toMatchObject([{ name: 'anna', namespace: `${POOL}/anna`, state: 'ready', clusterId: handles[1].clusterId }])
  })

  it('serves a node without a data directory, and gives a namespace its quota', async () => {
    await using outsider = await createNode({ bootstrap: nodes.get('b').node.addresses() })
    const small = await (await outsider.pool(POOL)).open('small', { quota: { keys: 1 } })
    await small.set('a', '1')
    await expect(small.set('b', '2')).rejects.toThrow(QuotaExceededError)
  })

  it('refuses settings that an existing name does not have', async () => {
    const { pool } = nodes.get('a')
    const tenant = await pool.open('cleo', { quota: { bytes: '1KiB' } })
    for (const options of [{ quota: { keys: 9 } }, { quota: {}, create: false }, { preset: 'global' }] as const) {
      await expect(pool.open('cleo', options)).rejects.toThrow(ConflictError)
    }
    await tenant.setQuota({ keys: 9 })
    for (const quota of [{ bytes: 1_024 }, { keys: 9 }, undefined]) expect(await pool.open('cleo', { quota })).toBe(tenant)
  })

  it('is not ready for a node that asks for another number of replicas', async () => {
    await using outsider = await createNode({ bootstrap: nodes.get('b').node.addresses() })
    const pool = await outsider.pool(POOL, { replicas: 5 })
    await pool.list()
    await expect.poll(async () => await pool.ready({ timeout: 200 }).catch(String), { timeout: 20_000 }).toContain('set the option replicas (--replicas) to 3')
  })

  it('deletes a namespace, whose name is another group afterwards', async () => {
    const { pool } = nodes.get('a')
    const first = await pool.open('bert')
    await first.set('plan', 'pro')
    expect(await nodes.get('b').pool.delete('bert')).toBe(true)
    expect(await pool.delete('bert')).toBe(false)
    await expect(pool.open('bert', { create: false })).rejects.toThrow(UnknownNamespaceError)
    const second = await pool.open('bert')
    expect(second.clusterId).not.toBe(first.clusterId)
    expect(await second.get('plan')).toBeUndefined()
  })

  it('refuses wrong names and options', async () => {
    const { pool, node } = nodes.get('a')
    for (const name of ['', 'a/b', 'ä', undefined]) await expect(pool.open(name as string)).rejects.toThrow(InvalidNamespaceError)
    await expect(pool.open('x', { quota: { bytes: 'much' as never } })).rejects.toThrow(InvalidArgumentError)
    await expect(pool.drain('nobody')).rejects.toThrow(NotFoundError)
    await expect(node.pool(POOL)).rejects.toThrow('is open on this node already')
    for (const options of [{ replicas: 2 }, { zone: '' }, { repairAfter: 'soon' }, { replica: 3 }, { namespaces: { maxVoters: 3 } }]) {
      await expect(node.pool('/raft/other', options as never)).rejects.toThrow(InvalidArgumentError)
    }
    expect(node.pools()).toEqual([pool])
    expect(await pool.find('x')).toBeUndefined()
  })
})
