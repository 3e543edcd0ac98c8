import { describeNode, listNodes } from '../../mesh/peers/describe-node.js'
import { isOfPool } from './chosen-group.js'
import { shell } from '../../base/shell.js'
import type { MemberView } from '../context/member-state.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { NodeContext } from '../context/node-context.js'
import type { Rollout } from '../context/internals.js'
import type { Survey } from '../../formation/index.js'

interface Parts {
  readonly member: MemberView
  readonly node: NodeContext
  readonly options: ResolvedJoinOptions
}

/**
 * Judges a namespace that does not serve. A node is excused if nobody knows a group, or if it has its data and too few voters run. It is
 * never excused while only others have the data, because a platform deletes the old nodes as soon as the new ones are ready.
 *
 * `survey`: defined while the node forms. `missingVoters`: defined while too few voters run.
 */
export function rolloutOf (parts: Parts, survey: Survey | undefined, missingVoters: readonly string[] | undefined): Rollout {
  const { isOptional } = parts.options
  // The mode `join` says that a group exists. If this node is in none, all peers that have answered may be new too.
  const awaited = survey === undefined || parts.node.exchange.hasAnyGroup ? [] : survey.unanswered
  const isExcused = (survey?.findsNoGroup === true && awaited.length === 0) || missingVoters !== undefined
  // The nodes of a pool report its directory also if they have no copy of it.
  const dormant = isOfPool(parts.options) ? [] : survey?.dormant ?? []
  if (dormant.length > 0) return { isOptional, isExcused, obstacle: describeDormant(parts, dormant) }
  if (isOptional && awaited.length > 0) return { isOptional, isExcused, obstacle: describeAwaited(parts, awaited) }
  const absent = isExcused && !isOptional ? absentNodes(parts, survey, missingVoters) : []
  return absent.length === 0 ? { isOptional, isExcused } : { isOptional, isExcused, obstacle: describeAbsent(parts, absent) }
}

/** Returns the nodes that run without the namespace, and for which this node's readiness therefore waits without an end. */
function absentNodes ({ node: { exchange }, options }: Parts, survey: Survey | undefined, missingVoters: readonly string[] = []): string[] {
  // A pool is ready without a majority of its groups, once it has found its directory.
  if (survey === undefined) return options.keepsVotes === true ? [] : missingVoters.filter(peer => exchange.isConnected(peer))
  const foundsAlone = options.role === 'voter' && ['auto', 'force'].includes(options.bootstrap.mode)
  // A node that shares no namespace with this one is a hub or a stranger, and no other replica.
  return foundsAlone || options.poolRights !== undefined ? [] : survey.absent.filter(peer => exchange.sharesNamespace(peer))
}

function describeAbsent (parts: Parts, peers: readonly string[]): string {
  const { namespace } = parts.member
  return `${list(parts, peers)} ${peers.length === 1 ? 'runs' : 'run'} without ${namespace}, so its group has too few nodes, ` +
    `and this node is not ready. To let a rolling update go on, open ${namespace} with optional: true ` +
    shell`(--optional ${namespace})`
}

function describeAwaited ({ member: { namespace } }: Parts, addresses: readonly string[]): string {
  return `This node has found no older group, so it waits for every bootstrap address: a node there may have the data of ${namespace}. ` +
    `It has no answer from ${addresses.join(', ')}: start the nodes there, or remove the addresses that are no longer in use`
}

function describeDormant (parts: Parts, peers: readonly string[]): string {
  const [has, runs] = peers.length === 1 ? ['has', 'runs'] : ['have', 'run']
  return `${list(parts, peers)} ${has} the data of ${parts.member.namespace}, but ${runs} without it. This node has no copy, and waits: ` +
    'start the version that has the namespace on those nodes first, or delete their data of it with "raftmesh drop-data"'
}

function list ({ node: { names } }: Parts, peers: readonly string[]): string {
  const nodes = listNodes(peers, peer => describeNode({ peer, name: names.lastNameOf(peer), addresses: [] }))
  return `${peers.length === 1 ? 'Node' : 'Nodes'} ${nodes}`
}
