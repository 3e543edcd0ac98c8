import { expect, it } from 'vitest'
import { DHT_PROTOCOL, meshDht } from '../../../src/mesh/dht/dht-protocol.js'

it("the mesh's DHT is raftmesh's own, or else a private one, in whatever order the program lists them", () => {
  const all = ['/ipfs/kad/1.0.0', '/shop/kad/1.0.0', DHT_PROTOCOL].map(protocol => ({ protocol }))
  expect([0, 1, 2, 3].map(count => meshDht(all.slice(0, count)))).toEqual([undefined, ...all])
})
