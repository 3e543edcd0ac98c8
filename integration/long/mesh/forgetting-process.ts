// A member leaves a group for good, and clients come and go. Hours later, the other nodes are watched for what they still keep of them.
import { HOUR, MINUTE } from '../../support/mesh/clock.js'
import { Group } from '../../support/mesh/groups.js'
import { Mesh } from '../../support/mesh/mesh.js'
import { diskRows, rowsAbout } from '../../support/mesh/remains.js'
import { playScenario } from '../../support/mesh/scenario.js'

export interface ForgettingResult {
  /** The outcomes of the look-ups of the member and the clients. */
  readonly outcomes: string[]
  /** The rows about the member, right after it has left. */
  readonly rowsAtFirst: string[]
  /** Dials of the member between `dialHours` and `rowHours` after it has left. */
  readonly dials: number
  /** The rows about the member and the clients after `rowHours`. */
  readonly memberRows: string[]
  readonly clientRows: string[]
}

const CLIENTS = 10

await playScenario(async ({ dialHours, rowHours }: Record<'dialHours' | 'rowHours', number>): Promise<ForgettingResult> => {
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

  const allRows = async (): Promise<string[]> => {
    return (await Promise.all(mesh.running.map(async node => (await diskRows(node)).map(row => `${node.name}: ${row}`)))).flat()
  }
  const rowsAtFirst = rowsAbout(await allRows(), leaver)
  await clock.skip(dialHours * HOUR, 5 * MINUTE)
  const before = leaver.host.traffic.dialed
  await clock.skip((rowHours - dialHours) * HOUR, 5 * MINUTE)
  const rows = await allRows()
  return {
    outcomes,
    rowsAtFirst,
    dials: leaver.host.traffic.dialed - before,
    memberRows: rowsAbout(rows, leaver),
    clientRows: clients.flatMap(client => rowsAbout(rows, client))
  }
})
