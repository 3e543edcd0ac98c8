import { NO_NODE_FACTS, safetyOf } from '../../base/group-safety.js'
import { isUnderWay } from './adoption.js'
import { without } from './directory.js'
import { DEFAULT_REPLICAS } from './options.js'
import { giversOf, plan } from './planner.js'
import { mebibytes } from '../../base/values.js'
import { listFirst } from '../../base/list-first.js'
import type { Contents, NodeRecord, Placement, Presence } from './directory.js'
import type { PlannedNamespace, PlannedNode } from './planner.js'
import type { PoolNode, PoolStatus } from '../../api/api.js'
import type { Absence, Shortage } from '../../base/group-safety.js'

/** Maximum number of copies that one node gets at a time. */
const MOVES_PER_NODE = 8
/** Maximum number of namespaces in each list of a status. */
const MAX_LISTED = 100
/** Number of names in an alarm. */
const MAX_NAMED = 5

/** Returns the state of a pool's backups with its alarms. Undefined if no node makes backups. */
function backupStatusOf (contents: Contents): { backups: NonNullable<PoolStatus['backups']>, alarms: string[] } | undefined {
  const { records, presence, placements } = contents
  const reports = [...presence.values()].flatMap(({ value }) => value.backups ?? [])
  if (reports.length === 0 && ![...records.values()].some(({ value }) => value.backups === true)) return undefined
  const isReady = (name: string): boolean => placements.get(name)?.value.state === 'ready'
  const failing = [...new Set(reports.flatMap(({ names }) => names))].filter(isReady).sort()
  // A node names only the first ones.
  const failingCount = Math.max(failing.length, ...reports.map(({ names, count }) => count > names.length ? count : 0))
  const unserved = [...placements].flatMap(([name, { value: { state, nodes } }]) => {
    return state === 'ready' && !nodes.some(peer => presence.get(peer)?.value.backups !== undefined) ? name : []
  })
  const failure = reports.find(report => report.failure !== undefined)?.failure
  const alarms = [
    ...failingCount === 0
      ? []
      : [`The backups of ${listFirst(failing, MAX_NAMED, ', ', failingCount)} are overdue or failing: ` +
        (failure ?? 'see the logs of their nodes')],
    ...unserved.length === 0
      ? []
      : [`No node that is up makes backups of ${listFirst(unserved, MAX_NAMED)}. Start all nodes with the same target for backups`]
  ]
  const behind = [...new Set([...failing, ...unserved])].sort()
  return { backups: { behind: behind.slice(0, MAX_LISTED), behindCount: behind.length + failingCount - failing.length }, alarms }
}

export function plannedNodes ({ records, presence }: Pick<Contents, 'records' | 'presence'>): PlannedNode[] {
  return [...records].map(([peer, { value: { name, zone, draining = false, lost = false } }]) => {
    const present = presence.get(peer)?.value
    if (present === undefined) return { peer, zone, draining, state: lost ? 'lost' : 'down' }
    const trouble = present.diskStalled === true ? 'stalled' : shortageOf(present)
    return { peer, name, zone, draining, state: 'up', trouble, avoided: present.avoided }
  })
}

const shortageOf = ({ disk }: Presence): Shortage | undefined => disk?.state === 'ok' ? undefined : disk?.state

/** Returns for each name the nodes that have it in one list of their presence. */
function reporters (presence: Contents['presence'], list: 'failed' | 'stuck'): Map<string, string[]> {
  const peers = new Map<string, string[]>()
  for (const [peer, { value }] of presence) for (const name of value[list] ?? []) peers.set(name, [...peers.get(name) ?? [], peer])
  return peers
}

/**
 * Returns whether an adoption forbids moves. A new member of the old group would not be among the survivors, and a closed log takes no
 * change of members. The founder of the new group has the only copy, and may not have opened it yet.
 */
function isHeld ({ state, arriving, adoption }: Placement): boolean {
  if (adoption !== undefined && (adoption.survivors !== undefined || isUnderWay(adoption))) return true
  return state === 'restoring' && arriving.length === 0
}

/** Returns the next moves for a directory, and the peers that any namespace should be on. */
export function planFor (contents: Contents): ReturnType<typeof plan> & { readonly hosts: ReadonlySet<string> } {
  const namespaces: PlannedNamespace[] = []
  const hosts = new Set<string>()
  const [failed, stuck] = [reporters(contents.presence, 'failed'), reporters(contents.presence, 'stuck')]
  for (const [name, { value }] of contents.placements) {
    const { state, id, nodes, arriving, leaving, abandoned } = value
    for (const peer of nodes) hosts.add(peer)
    if (id === undefined || state === 'deleting') continue
    namespaces.push({ name, nodes, arriving, leaving, abandoned, isHeld: isHeld(value), failed: failed.get(name), stuck: stuck.get(name) })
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
  const shortages = new Map<string, Shortage>()
  for (const [peer, { value }] of presence) {
    const shortage = shortageOf(value)
    if (shortage !== undefined) shortages.set(peer, shortage)
  }
  const facts = { ...NO_NODE_FACTS, stalled, shortages }
  let namespaces = 0
  for (const [name, { value: { state, nodes, arriving, leaving, abandoned } }] of placements) {
    const giving = leaving.filter(peer => presence.has(peer))
    for (const peer of [...nodes, ...giving]) copies.set(peer, (copies.get(peer) ?? 0) + 1)
    if (state !== 'deleted') namespaces++
    if (state !== 'ready') continue
    const absenceOf = (peer: string): Absence | undefined => absenceOfCopy(presence.get(peer)?.value, name)
    const works = (peer: string): boolean => absenceOf(peer) === undefined && !stalled.has(peer) && !shortages.has(peer)
    const rank = (peer: string): number => Number(works(peer)) + Number(absenceOf(peer) === undefined)
    // Until a move is confirmed, the node that gives up its copy still votes.
    const givers = giversOf({ leaving, abandoned }).toSorted((a, b) => rank(b) - rank(a)).slice(0, arriving.length)
    const voters = [...without(nodes, arriving), ...givers]
    const live = voters.filter(works).length
    if (live < replicas) {
      const view = { configuration: { voters, outgoing: [] }, leader: undefined, absenceOf, nodeOf: String, nodes: facts }
      lacking.push({ name, copies: live, hasMajority: safetyOf(view).faultTolerance >= 0 })
    }
    if (arriving.length > 0) moves.push({ name, from: leaving, to: arriving })
  }
  const backups = backupStatusOf(contents)
  return {
    replicas,
    ...backups === undefined ? {} : { backups: backups.backups },
    nodes: plannedNodes(contents).map(node => viewNode(node, contents, copies.get(node.peer) ?? 0)),
    namespaces,
    lacking: lacking.slice(0, MAX_LISTED),
    lackingCount: lacking.length,
    moves: moves.slice(0, MAX_LISTED),
    moveCount: moves.length,
    alarms: [
      ...planFor(contents).alarms,
      ...backups?.alarms ?? [],
      ...[...records].flatMap(([peer, { value }]) => diskAlarms(peer, value, presence.get(peer)?.value))
    ]
  }
}

/** If a node has more failed copies than it lists, none of its copies is known to work. */
function absenceOfCopy (presence: Presence | undefined, name: string): Absence | undefined {
  if (presence === undefined) return 'silent'
  const { failed, failedCount = 0 } = presence
  return failed !== undefined && (failedCount > failed.length || failed.includes(name)) ? 'failed' : undefined
}

function viewNode ({ peer, zone, state, draining }: PlannedNode, { records, presence }: Contents, copies: number): PoolNode {
  const { name, failure } = records.get(peer)?.value ?? {}
  const { disk, diskStalled, failedCount: failedCopies } = presence.get(peer)?.value ?? {}
  return { peer, name, zone, state, draining, copies, disk, diskStalled, failedCopies, failure }
}

/** Returns the alarms for the disk and the copies of one node. `presence` is undefined while the node is down. */
function diskAlarms (peer: string, { name = peer, failure }: NodeRecord, presence: Presence | undefined): string[] {
  if (presence === undefined) {
    if (failure === undefined) return []
    return [`The store of node ${name} has failed (${failure}). Its copies do not count. Mend its disk and restart it, or drain it`]
  }
  const { diskStalled, disk, failed = [], failedCount = 0 } = presence
  const alarms: string[] = []
  if (diskStalled === true) alarms.push(`The disk of node ${name} does not finish its writes, so its copies do not count. Check that disk`)
  if (disk !== undefined && disk.state !== 'ok') {
    alarms.push(`The disk of node ${name} is ${disk.state === 'full' ? 'full' : 'short of space'}: it has ${mebibytes(disk.freeBytes)} ` +
      `free, and its reserve is ${mebibytes(disk.reserveBytes)}. Enlarge it, delete data, or add a node with room`)
  }
  if (failedCount > 0) {
    alarms.push(`${failedCount === 1 ? 'A copy has' : `${failedCount} copies have`} failed on node ${name} ("${failed[0]}": ` +
      `${presence.failure ?? ''}). The pool replaces a copy that does not recover, if another node can take it`)
  }
  return alarms
}
