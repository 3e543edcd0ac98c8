import { describe, expect, it } from 'vitest'
import { a, auto, b, c, expectOneGroup, join, mesh, namespace, restarted, useFormingNodes } from '../../membership/forming-nodes.js'

useFormingNodes()

describe('formation', () => {
  it('lets a late node join, gives it a vote, and copies the earlier writes to it', async () => {
    await Promise.all([join(a), join(b)])
    await expectOneGroup(a, b)
    await a.call('set', { namespace, key: 'early', value: 'bird' })

    await join(c)
    await expectOneGroup(a, b, c)
    await c.call('barrier', { namespace })
    expect(await c.call('get', { namespace, key: 'early', consistency: 'stale' })).toBe('bird')
  })
})

describe('restart', () => {
  it('of all nodes, killed at once and started in another order on new ports: they are the same group with the same data', async () => {
    await mesh.joinAll(namespace, auto)
    const leader = await expectOneGroup(a, b, c)
    const { clusterId } = await leader.call('stats', { namespace })
    for (let i = 0; i < 20; i++) await leader.call('set', { namespace, key: `k${i}`, value: `v${i}` })
    await Promise.all(mesh.nodes.map(async node => await node.kill('SIGKILL')))

    await mesh.startAll(['c', 'a', 'b'])
    restarted()
    await mesh.joinAll(namespace, auto)
    const successor = await expectOneGroup(a, b, c)
    expect((await successor.call('stats', { namespace })).clusterId).toBe(clusterId)
    for (const node of mesh.nodes) {
      await node.call('barrier', { namespace })
      expect(await node.call('dump', { namespace, prefix: 'k' })).toHaveLength(20)
    }
  })

  it('of all nodes, one after the other: the group works all the time', async () => {
    await mesh.joinAll(namespace, auto)
    await expectOneGroup(a, b, c)
    for (const name of ['a', 'b', 'c']) {
      await mesh.node(name).stop()
      await mesh.nodes[0]?.call('set', { namespace, key: `without ${name}`, value: 'yes' })
      await join(await mesh.start(name))
      await mesh.node(name).call('barrier', { namespace })
    }
    restarted()
    await expectOneGroup(a, b, c)
    for (const node of mesh.nodes) expect(await node.call('keys', { namespace, prefix: 'without' })).toEqual(['without a', 'without b', 'without c'])
  })
})
