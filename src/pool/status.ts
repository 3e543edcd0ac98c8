import { NO_NODE_FACTS, safetyOf } from '../base/group-safety.js'
import { without } from './directory.js'
import { DEFAULT_REPLICAS } from './options.js'
import { plan } from './planner.js'
import type { NodeRecord, Placement, Presence, Settings, Versioned } from './directory.js'
import type { PlannedNamespace, PlannedNode } from './planner.js'
import type { PoolStatus } from '../api/api.js'
import type { Absence } from '../base/group-safety.js'

/** Maximum number of copies that one node gets at a time. */
const MOVES_PER_NODE = 8
/** Maximum number of namespaces in each list of a status. */
const MAX_LISTED = 100

/** The rows of a directory, by peer id or by name. */
export interface Contents {
  readonly settings: Settings | undefined
  readonly records: ReadonlyMap<string, Versioned<NodeRecord>>
  readonly presence: ReadonlyMap<string, Versioned<Presence>>
  readonly placements: ReadonlyMap<string, Versioned<Placement>>
}

export function plannedNodes ({ records, presence }: Pick<Contents, 'records' | 'presence'>): PlannedNode[] {
  return [...records].map(([peer, { value: { zone, draining = false, lost = false } }]) => {
    return { peer, zone, draining, state: presence.has(peer) ? 'up' : lost ? 'lost' : 'down' }
  })
}

/** Returns the next moves for a directory, and the peers that any namespace should be on. */
export function planFor (contents: Contents): ReturnType<typeof plan> & { readonly hosts: ReadonlySet<string> } {
  const namespaces: PlannedNamespace[] = []
  const hosts = new Set<string>()
  for (const [name, { value: { state, id, nodes, arriving, leaving } }] of contents.placements) {
    for (const peer of nodes) hosts.add(peer)
    if (id !== undefined && state !== 'deleting') namespaces.push({ name, nodes, arriving, leaving })
  }
  // Nodes that were lost long ago must not count as an outage.
  const nodes = plannedNodes(contents).filter(({ peer, state }) => state === 'up' || hosts.has(peer))
  const replicas = contents.settings?.replicas ?? DEFAULT_REPLICAS
  return { ...plan({ nodes, namespaces, replicas, movesPerNode: MOVES_PER_NODE }), hosts }
}

export function statusOf (contents: Contents): Omit<PoolStatus, 'name' | 'planner'> {
  const { records, presence, placements, settings } = contents
  const replicas = settings?.replicas ?? DEFAULT_REPLICAS
  const copies = new Map<string, number>()
  const lacking: Array<PoolStatus['lacking'][number]> = []
  const moves: Array<PoolStatus['moves'][number]> = []
  const stalled = new Set([...presence].flatMap(([peer, { value }]) => value.diskStalled === true ? peer : []))
  const facts = { ...NO_NODE_FACTS, stalled }
  const works = (peer: string): boolean => presence.has(peer) && !stalled.has(peer)
  const absenceOf = (peer: string): Absence | undefined => presence.has(peer) ? undefined : 'silent'
  let namespaces = 0
  for (const [name, { value: { state, nodes, arriving, leaving } }] of placements) {
    const giving = leaving.filter(peer => presence.has(peer))
    for (const peer of [...nodes, ...giving]) copies.set(peer, (copies.get(peer) ?? 0) + 1)
    if (state !== 'deleted') namespaces++
    if (state !== 'ready') continue
    // Until a move is confirmed, the node that gives up its copy still votes.
    const givers = leaving.toSorted((a, b) => Number(works(b)) - Number(works(a))).slice(0, arriving.length)
    const voters = [...without(nodes, arriving), ...givers]
    const live = voters.filter(works).length
    if (live < replicas) {
      const view = { configuration: { voters, outgoing: [] }, leader: undefined, absenceOf, nodeOf: String, nodes: facts }
      lacking.push({ name, copies: live, hasMajority: safetyOf(view).faultTolerance >= 0 })
    }
    if (arriving.length > 0) moves.push({ name, from: leaving, to: arriving })
  }
  return {
    replicas,
    nodes: plannedNodes(contents).map(node => ({ ...node, name: records.get(node.peer)?.value.name, copies: copies.get(node.peer) ?? 0 })),
    namespaces,
    lacking: lacking.slice(0, MAX_LISTED),
    lackingCount: lacking.length,
    moves: moves.slice(0, MAX_LISTED),
    moveCount: moves.length,
    alarms: [...planFor(contents).alarms, ...[...stalled].map(peer => {
      const name = records.get(peer)?.value.name ?? peer
      return `The disk of node ${name} does not finish its writes, so its copies do not count. Check that disk`
    })]
  }
}
