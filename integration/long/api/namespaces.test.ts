import { setTimeout as pause } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { mesh, options, useThreeNodes } from './three-nodes.js'

describe('namespaces', () => {
  useThreeNodes()

  it('leaders are spread evenly, also after a restart, and an idle namespace answers without an election', { timeout: 90_000 }, async () => {
    const namespaces = Array.from({ length: 12 }, (_, i) => `/raft/idle/${i}`)
    const spread = async (): Promise<void> => {
      for (;; await pause(250)) {
        const led = await Promise.all(mesh.nodes.map(async node => (await Promise.all(namespaces.map(async namespace => await node.call('isLeader', { namespace })))).filter(Boolean).length))
        if (led.reduce((sum, each) => sum + each, 0) === namespaces.length && Math.max(...led) - Math.min(...led) <= 1) return
      }
    }
    await Promise.all(namespaces.map(async namespace => { await mesh.joinAll(namespace, options) }))
    await spread()
    await mesh.node('c').kill('SIGKILL')
    const back = await mesh.start('c')
    await Promise.all(namespaces.map(async namespace => { await back.call('join', { namespace, options }) }))
    await spread()

    const terms = async (): Promise<number[]> => await Promise.all(namespaces.map(async namespace => (await back.call('stats', { namespace })).term))
    const before = await terms()
    await Promise.all(namespaces.map(async (namespace, i) => { await mesh.nodes[i % 3]?.call('set', { namespace, key: 'first', value: 'x' }) }))
    expect(await terms()).toEqual(before)
  })
})
