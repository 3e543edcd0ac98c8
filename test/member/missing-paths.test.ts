import { expect, it } from 'vitest'
import { MissingPaths } from '../../src/member/membership/missing-paths.js'
import type { MissingPathsInit } from '../../src/member/membership/missing-paths.js'

it('names the known addresses of a peer until a dial has tried some, and then what happened there', () => {
  const address = '/ip4/192.168.1.2/tcp/4001'
  let failure = { addresses: [] as string[], reason: 'no address is known' }
  const told: string[] = []
  const node = { exchange: { addressesOf: () => [address] }, lastDialFailure: () => failure }
  const paths = new MissingPaths({ node, onChange: (text: string) => { told.push(text) } } as unknown as MissingPathsInit)
  paths.set({ unreached: [{ peer: 'B' }] })
  failure = { addresses: [address], reason: `${address}: no answer` }
  paths.set({ unreached: [{ peer: 'B' }] })
  expect(told).toEqual([expect.stringContaining(`B (at ${address})`), expect.stringContaining(`B (${address}: no answer)`)])
})
