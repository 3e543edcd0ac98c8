// Counts the searches of a founder and of a later member, and looks whether the latter still announces its namespace after closing it.
import { HOUR, MINUTE, SECOND } from '../../support/mesh/clock.js'
import { Group } from '../../support/mesh/groups.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'
import { rendezvousCids } from '../../../src/formation/rendezvous.js'
import type { KadDHT } from '@libp2p/kad-dht'

await playScenario(async () => {
  const mesh = await Mesh.create()
  const founder = await mesh.addNode('founder')
  const joiner = await mesh.addNode('joiner', [founder])
  const group = await Group.found(mesh, '/raft/orders', [founder])
  await group.join(joiner)
  await mesh.clock.skip(30 * MINUTE, 5 * SECOND)

  const searches = [0, 0]
  for (const [i, { node: { libp2p: { contentRouting } } }] of [founder, joiner].entries()) {
    const findProviders = contentRouting.findProviders.bind(contentRouting)
    contentRouting.findProviders = (...args) => {
      searches[i]++
      return findProviders(...args)
    }
  }
  await mesh.clock.skip(HOUR, 5 * SECOND)

  /** kad-dht announces a key again each day for as long as it has the node's own record. */
  const hasOwnRecord = async (): Promise<boolean> => {
    const dht = joiner.node.libp2p.services['dht'] as KadDHT
    for await (const event of dht.findProviders(rendezvousCids(group.namespace)[0])) {
      if (event.name === 'PROVIDER') return event.providers.some(({ id }) => id.equals(joiner.node.peerId))
    }
    return false
  }
  const whileOpen = await hasOwnRecord()
  await group.on(joiner).close()
  await mesh.clock.sleep(SECOND)
  return { searchesInHour: Math.max(...searches), isAnnounced: [whileOpen, await hasOwnRecord()] }
})
