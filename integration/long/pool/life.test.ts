import { expect, it } from 'vitest'
import { measurePool, POOL_SIZES, poolTable } from '../../../bench/scenarios/pool.js'

const nodes = Number(process.env.POOL_NODES ?? POOL_SIZES.nodes)
const namespaces = Number(process.env.POOL_NAMESPACES ?? POOL_SIZES.namespaces)

it(`a pool of ${nodes} processes keeps ${namespaces} namespaces whole while nodes are lost, added and drained`, async () => {
  const result = await measurePool({ ...POOL_SIZES, nodes, namespaces }, console.warn)
  console.warn(poolTable(result))
  const { faults, writes, repaired, added, drained, withoutDirectory } = result
  expect(faults).toEqual([])
  expect(writes.acknowledged).toBeGreaterThan(namespaces)
  expect([repaired, added, drained].map(({ copies }) => copies.filter(count => count > 0).length)).toEqual([nodes - 1, nodes, nodes - 1])
  expect(withoutDirectory.namespaces).toBeGreaterThan(0)
  expect(withoutDirectory).toMatchObject({ served: withoutDirectory.namespaces, servedAfterRestart: withoutDirectory.namespaces })
})
