// A member leaves a group for good, and clients come and go. Hours later, the other nodes are watched for what they still keep of them.
import { HOUR, MINUTE } from '../../support/mesh/clock.js'
import { Group } from '../../support/mesh/groups.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { diskRows, rowsAbout } from '../../support/mesh/remains.js'
import { playScenario } from '../../support/mesh/scenario.js'

export interface Remains {
  /** Dials of the former member in one hour. */
  readonly dials: number
  readonly memberRows: string[]
  readonly clientRows: string[]
}

export interface ForgettingResult {
  /** What the clients and the member found while they were there. */
  readonly outcomes: string[]
  readonly atFirst: Remains
  readonly later: Remains
}

const CLIENTS = 10

await playScenario(async ({ hours }: { hours: number }): Promise<ForgettingResult> => {
  const mesh = await Mesh.create()
  const { clock } = mesh
  const hub = await mesh.addNode('hub')
  const members = [await mesh.addNode('a', [hub]), await mesh.addNode('b', [hub]), await mesh.addNode('c', [hub])]
  const group = await Group.found(mesh, '/raft/orders', members)
  const leaver = await mesh.addNode('leaver', [hub])
  const outcomes = [await group.join(leaver)]
  for (let i = 0; i < CLIENTS; i++) outcomes.push(await group.readThrough(i % 2 === 0 ? hub : members[0]))
  const clients = mesh.nodes.slice(-CLIENTS)
  await clock.sleep(MINUTE)
  await leaver.stop({ leave: true })

  const watchForAnHour = async (): Promise<Remains> => {
    const rows = (await Promise.all(mesh.running.map(async node => (await diskRows(node)).map(row => `${node.name}: ${row}`)))).flat()
    const before = leaver.host.traffic.dialed
    await clock.skip(HOUR, 2 * MINUTE)
    return { dials: leaver.host.traffic.dialed - before, memberRows: rowsAbout(rows, leaver), clientRows: clients.flatMap(client => rowsAbout(rows, client)) }
  }
  const atFirst = await watchForAnHour()
  await clock.skip((hours - 1) * HOUR, 5 * MINUTE)
  return { outcomes, atFirst, later: await watchForAnHour() }
})
