import { expect, it } from 'vitest'
import { FOUND } from '../../support/mesh/groups.js'
import { runScenario } from '../../support/mesh/scenario.js'

const KEY = Buffer.alloc(32, 1).toString('base64')

it.for([
  { relays: 'open relays', settings: { seed: 1, stepSeconds: 120, bystanders: 0 } },
  { relays: 'relays whose key the other nodes lack', settings: { seed: 2, stepSeconds: 600, bystanders: 3, encryptionKey: KEY } }
])('clients find two members after three idle hours behind $relays', async ({ settings }, { signal }) => {
  expect(await runScenario('behind-relays', settings, signal)).toEqual([FOUND, FOUND, FOUND])
})
