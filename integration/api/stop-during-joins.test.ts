import { expect, it } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import { ClosedError, createNode } from '../../src/index.js'

const NAMESPACES = Array.from({ length: 200 }, (_, i) => `/raft/${i}`)
const ALONE = { bootstrap: { mode: 'expect', expect: 1 } } as const

it('a stop ends the joins that wait to form their groups', async () => {
  await using mesh = await Mesh.create()
  await using node = await createNode({ dataDir: mesh.dataDir('a') })
  const outcomes: unknown[] = []
  // The other founder never comes, so the first namespaces keep their slots.
  for (const namespace of NAMESPACES.slice(0, 40)) {
    node.join(namespace, { bootstrap: { mode: 'expect', expect: 2 } }).then(() => outcomes.push('joined'), error => outcomes.push(error))
  }
  await expect.poll(() => outcomes.length, { timeout: 30_000 }).toBeGreaterThan(0)
  await node.stop()
  await expect.poll(() => outcomes.length).toBe(40)
  expect(outcomes.filter(outcome => outcome !== 'joined' && !(outcome instanceof ClosedError))).toEqual([])
})

it('a stop during a start does not open the namespaces that wait', async () => {
  await using mesh = await Mesh.create()
  {
    await using node = await createNode({ dataDir: mesh.dataDir('a') })
    await Promise.all(NAMESPACES.map(async namespace => { await (await node.join(namespace, ALONE)).set('a', 'b') }))
  }
  await using node = await createNode({ dataDir: mesh.dataDir('a') })
  const joins = NAMESPACES.map(async namespace => await node.join(namespace, ALONE))
  const [outcomes] = await Promise.all([Promise.allSettled(joins), node.stop()])
  expect(outcomes.filter(({ status }) => status === 'fulfilled').length).toBeLessThanOrEqual(32)
  for (const outcome of outcomes) if (outcome.status === 'rejected') expect(outcome.reason).toBeInstanceOf(ClosedError)
})
