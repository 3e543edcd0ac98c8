import { expect, it } from 'vitest'
import { FOUND } from '../../support/mesh/groups.js'
import { runScenario } from '../../support/mesh/scenario.js'

const NAMESPACES = 10

it.for(['refusing', 'silent'])('clients find new namespaces after 160 nodes have come and gone, whose addresses are %s', async (addresses, { signal }) => {
  const outcomes = await runScenario('many-departed', { departed: 160, namespaces: NAMESPACES, addresses }, signal)
  expect(outcomes).toEqual(Array(NAMESPACES).fill(FOUND))
})
