/** A voter that needs a snapshot responds to its leader, but cannot help to commit. */
import { afterEach, expect, it, vi } from 'vitest'
import { KvMachine } from '../../../src/kv/index.js'
import { Nodes, WAIT } from '../../kinds/kinds.js'

const NS = '/raft/shop'
const OPTIONS = { bootstrap: { mode: 'expect', expect: 3 }, snapshots: { interval: 10, threshold: 1, trailing: 0 } } as const

afterEach(() => { vi.restoreAllMocks() })

it.each(['is slow', 'fails again and again'])('no stop is safe while the snapshot of a voter %s', async how => {
  await using nodes = await Nodes.create()
  const [a, b, c] = [await nodes.add('createNode', 'a'), await nodes.add('spawnNode', 'b'), await nodes.add('createNode', 'c')]
  const [first, second, away] = await Promise.all([a, b, c].map(async node => await node.join(NS, OPTIONS)))
  await away.ready()
  const { lastIndex } = away.stats()
  await away.close()
  await expect.poll(async () => {
    await first.increment('writes')
    return Math.min(first.stats().firstIndex, second.stats().firstIndex)
  }, WAIT).toBeGreaterThan(lastIndex + 10)

  using mended = { ...Promise.withResolvers<void>(), [Symbol.dispose] () { this.resolve() } }
  const restore = vi.spyOn(KvMachine.prototype, 'prepareRestore').mockImplementation(async () => {
    if (how === 'is slow') await mended.promise
    throw new Error('no room')
  })
  const back = await c.join(NS, OPTIONS)
  for (const cluster of [first, second, back]) await expect.poll(() => cluster.stats().faults?.join(), WAIT).toContain('install a snapshot')
  do {
    for (const node of [a, b]) expect(await node.safeToStop()).toMatchObject({ ok: false })
  } while (how !== 'is slow' && restore.mock.calls.length < 5)

  restore.mockRestore()
  mended.resolve()
  for (const cluster of [first, second, back]) await expect.poll(() => cluster.stats().faultTolerance, WAIT).toBe(1)
  await expect.poll(async () => await a.safeToStop(), WAIT).toMatchObject({ ok: true })
  await a.stop()
  await back.set('key', 'value')
  expect(await second.getText('key')).toBe('value')
})
