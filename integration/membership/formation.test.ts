import { describe, expect, it } from 'vitest'
import { a, auto, b, c, expectForming, expectOneGroup, join, mesh, namespace, restarted, useFormingNodes } from './forming-nodes.js'
import type { NodeProcess } from '../../test/support/node.js'
import type { RemoteJoinOptions } from '../../test/support/node-api.js'

useFormingNodes()

describe('formation', () => {
  it('forms one group when all nodes start at the same time', async () => {
    await mesh.joinAll(namespace, auto)
    await expectOneGroup(a, b, c)
  })

  it('forms one group when the nodes start one after the other, the entry node last', async () => {
    await join(c)
    await join(b)
    await c.untilEvent('formation', detail => detail.namespace === namespace && detail.phase === 'discovering')
    await join(a)
    await expectOneGroup(a, b, c)
  })

  it('forms a group of one node, which a second one joins', async () => {
    await join(a, { preset: 'local', bootstrap: { timeout: 1_000 } })
    await expectOneGroup(a)
    expect((await a.call('stats', { namespace })).provisional).toBe(true)
    await a.call('set', { namespace, key: 'k', value: 'alone' })

    await join(b)
    await expectOneGroup(a, b)
    expect(await b.call('get', { namespace, key: 'k' })).toBe('alone')
  })

  it('force: forms a group alone and at once. join: never forms a group, and waits for one', async () => {
    await join(b, { preset: 'local', bootstrap: { mode: 'join', timeout: 500 } })
    // This is longer than its whole formation phase.
    await expect(b.call('waitForLeader', { namespace, timeoutMs: 1_500 })).rejects.toThrow()
    await expectForming(b)

    await join(a, { preset: 'local', bootstrap: { mode: 'force', timeout: 60_000 } })
    await expectOneGroup(a, b)
  })

  it('expect: forms a group when all nodes are present, not before, and without waiting for the timeout', async () => {
    // The timeout is longer than this test may run.
    const expect3: RemoteJoinOptions = { preset: 'local', bootstrap: { mode: 'expect', expect: 3, timeout: 600_000 } }
    await Promise.all([join(a, expect3), join(b, expect3)])
    await Promise.all([a, b].map(async node => await expect(node.call('waitForLeader', { namespace, timeoutMs: 1_500 })).rejects.toThrow()))
    for (const node of [a, b]) await expectForming(node)

    await join(c, expect3)
    await expectOneGroup(a, b, c)
  })

  it('expect: refuses a node that expects another number, and names both numbers in the error', async () => {
    await join(a, { preset: 'local', bootstrap: { mode: 'expect', expect: 2 } })
    await expect(join(b, { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } })).rejects.toThrow(/by "expect:2", and \w+ by "expect:3"/)
    await expectForming(a)
    await join(b, { preset: 'local', bootstrap: { mode: 'expect', expect: 2 } })
    await expectOneGroup(a, b)
  })
})

describe('restart', () => {
  const identities = async (node: NodeProcess): Promise<string[]> => (await node.call('members', { namespace })).map(({ peer, incarnation }) => `${peer} ${incarnation}`)

  it('of one node: it returns as the same member of the same group', async () => {
    await mesh.joinAll(namespace, auto)
    const leader = await expectOneGroup(a, b, c)
    await leader.call('set', { namespace, key: 'k', value: 'before' })
    const before = await identities(leader)
    const [follower] = mesh.followers(leader) as [NodeProcess]
    await follower.stop()
    await leader.call('set', { namespace, key: 'k', value: 'meanwhile' })

    const back = await mesh.start(follower.name)
    restarted()
    expect(back.peer).toBe(follower.peer)
    await join(back)
    await back.call('barrier', { namespace })
    expect(await back.call('get', { namespace, key: 'k', consistency: 'stale' })).toBe('meanwhile')
    await expectOneGroup(a, b, c)
    expect(await identities(back)).toEqual(before)
  })
})
