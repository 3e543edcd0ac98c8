// The network of one node is down for days, while its process runs. Then it looks for a group, and others do so through it.
import { DAY, HOUR, MINUTE, SECOND } from '../../support/mesh/clock.js'
import { Group } from '../../support/mesh/groups.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { playScenario } from '../../support/mesh/scenario.js'

interface Settings {
  /** Whether the node is a member of the group. Otherwise it hosts nothing. */
  readonly isMember: boolean
  /** Whether its only bootstrap node is replaced meanwhile, by one with another address and identity. */
  readonly replacesHub: boolean
}

/** Time that the node gets to notice that its network is back. */
const GRACE_MS = 5 * MINUTE

await playScenario(async ({ isMember, replacesHub }: Settings) => {
  const mesh = await Mesh.create()
  const { clock } = mesh
  const hub = await mesh.addNode('hub')
  const members = [await mesh.addNode('a', [hub]), await mesh.addNode('b', [hub]), await mesh.addNode('c', [hub])]
  const group = await Group.found(mesh, '/raft/orders', members)
  const absent = await mesh.addNode('absent', [hub])
  const before = isMember ? await group.join(absent) : await group.readOn(absent)
  await clock.sleep(MINUTE)

  absent.host.goOffline()
  await clock.skip(HOUR, 2 * MINUTE)
  if (replacesHub) {
    await mesh.addNode('new-hub', [members[0]])
    await clock.sleep(10 * SECOND)
    await hub.fallSilent()
  }
  await clock.skip(2 * DAY + HOUR, 20 * MINUTE)
  // Small steps at the end, so that the node's pauses between dials are what they would be without steps.
  await clock.skip(2 * MINUTE, 10 * SECOND)
  absent.host.goOnline()
  await clock.skip(GRACE_MS, 5 * SECOND)

  const itself = isMember ? await group.join(absent) : await group.readOn(absent)
  const client = await group.readThrough(absent)
  return { before, itself, client, member: await group.join(await mesh.addNode('newcomer', [absent])) }
})
