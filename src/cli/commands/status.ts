import { NotAuthorizedError } from '../../errors.js'
import { describeCatchUp } from '../../base/catch-up-progress.js'
import { NO_MAJORITY } from '../../base/group-safety.js'
import { shell } from '../../base/shell.js'
import { splitWarning } from '../../member/membership/split-warning.js'
import { backlogTexts, readBacklogs } from '../backlogs.js'
import { distinctNamer } from '../node-names.js'
import { printLines, table, toJson } from '../output.js'
import { reach } from '../shared-options.js'
import { quarantineProblem, readQuarantine } from './quarantine.js'
import { withClient } from '../with-client.js'
import { quotaRows } from './quota.js'
import { nodeOrNamespace, showNodeStatus } from './whole-node.js'
import type { BackupStats, Client, ClusterStats, RemoteMembers } from '../../api/api.js'
import type { Quarantined } from './quarantine.js'
import type { RelayedLink } from '../../api/stats.js'
import type { Backlogs } from '../backlogs.js'
import type { Command, Context, Parsed } from '../command.js'

async function showStatus (client: Client, _parsed: Parsed, { signal, output, json }: Context): Promise<number> {
  const stats = await client.stats({ signal })
  const backlogs = await readBacklogs(client, stats, signal)
  const found = { ...backlogs, ...await readQuarantine(client, stats, signal) }
  printLines(output, json ? [toJson({ ...stats, ...found })] : statusLines(stats, found))
  return 0
}

async function listMembers (client: Client, _parsed: Parsed, { signal, output, json }: Context): Promise<number> {
  const answer = await client.members({ signal })
  const { faultTolerance, faults, unreachable, relayed }: Availability = await client.stats({ signal }).catch((error: unknown) => {
    // A peer without the right to read still gets a short list of members.
    if (error instanceof NotAuthorizedError) return {}
    throw error
  })
  const availability = { faultTolerance, faults, unreachable, relayed }
  printLines(output, json ? [toJson({ ...plainMembers(answer), ...availability })] : memberLines(client.namespace, answer, availability))
  return 0
}

type Availability = Pick<ClusterStats, 'faultTolerance' | 'faults' | 'unreachable' | 'relayed'>

function toleranceText (faultTolerance: number | undefined): string {
  return faultTolerance === undefined ? 'not known' : faultTolerance < 0 ? `none: ${NO_MAJORITY}` : `${faultTolerance} voters`
}

function relayedText ({ between, relay, spares }: RelayedLink, nameOf = (peer: string): string => peer): string {
  const others = spares.length === 0 ? 'no other relay' : `spare: ${spares.map(spare => nameOf(spare)).join(', ')}`
  return `${between.map(peer => nameOf(peer)).join(' and ')} through ${nameOf(relay)} (${others})`
}

function diskText ({ state, directoryBytes, freeBytes, reserveBytes }: NonNullable<ClusterStats['disk']>): string {
  const free = freeBytes === undefined ? '' : `, ${freeBytes} free, ${reserveBytes} in reserve`
  return `${directoryBytes} bytes used by this node${free}${state === 'ok' ? '' : `: ${state === 'full' ? 'FULL' : 'SHORT OF SPACE'}`}`
}

const BACKUP_STATES: Readonly<Record<BackupStats['state'], string>> = {
  current: 'up to date',
  pending: 'changes wait for the next one',
  failing: 'FAILING',
  overdue: 'OVERDUE',
  unknown: 'this member does not know now'
}

function backupRows (backups: BackupStats | undefined): string[][] {
  if (backups === undefined) return []
  const { state, last, lastFailure, rivalry } = backups
  const age = last === undefined ? 'none is known' : `the last one is ${Math.round(last.ageMs / 1_000)} s old`
  return [
    ['backups', `${BACKUP_STATES[state]}; ${age}`],
    ...last === undefined ? [] : [['last backup', `${last.path} (${last.bytes} bytes, by ${last.peer})`]],
    ...rivalry === undefined ? [] : [['backup rivalry', rivalry]],
    ...lastFailure === undefined
      ? []
      : [['backup failure', `${new Date(lastFailure.at).toISOString()} on ${lastFailure.peer}: ${lastFailure.message}`]]
  ]
}

function plainMembers ({ members, leader, ...rest }: RemoteMembers): object {
  return {
    ...rest,
    leader: leader?.toString() ?? null,
    members: members.map(({ peer, addresses, ...member }) => ({ peer: peer.toString(), ...member, addresses: addresses.map(String) }))
  }
}

function memberLines (
  namespace: string, { members, leader, term, clusterId, provisional }: RemoteMembers,
  { faultTolerance, faults = [], unreachable = [], relayed = [] }: Availability
): string[] {
  const nameOf = distinctNamer(new Map(members.map(({ peer, name }) => [peer.toString(), name])))
  const rows = members.map(({ peer, name = '-', voter, incarnation, addresses }) => [
    peer.toString(), voter ? 'voter' : 'learner',
    unreachable.includes(peer.toString()) ? 'unreachable' : leader?.equals(peer) === true ? 'leader' : '',
    incarnation, name, addresses.map(String).join(' ')
  ])
  return [
    `${namespace}   cluster ${clusterId.slice(0, 16)}   term ${term}${provisional ? '   provisional' : ''}   ` +
      `may fail: ${toleranceText(faultTolerance)}`,
    ...table([['PEER', 'ROLE', '', 'INCARNATION', 'NAME', 'ADDRESSES'], ...rows]),
    ...relayed.map(link => `relayed: ${relayedText(link, nameOf)}`),
    ...faults.map(fault => `fault: ${fault}`)
  ]
}

function statusLines (stats: ClusterStats, found: Backlogs & Quarantined): string[] {
  const {
    namespace, clusterId, state, term, leader, commitIndex, appliedIndex, firstIndex, lastIndex, logBytes, progress, provisional,
    faultTolerance, conditions = [], otherGroups, pendingMerges = [], commandSet, outdated
  } = stats
  const lines = table([
    ['namespace', namespace],
    ['cluster', `${clusterId}${provisional ? ' (provisional)' : ''}`],
    ['state', `${state}, term ${term}`],
    ...stats.catchUp === undefined ? [] : [['catching up', describeCatchUp(stats.catchUp)]],
    ['leader', leader ?? 'none'],
    ['may fail', toleranceText(faultTolerance)],
    ...(stats.relayed ?? []).map(link => ['relayed', relayedText(link)]),
    ['log', `${firstIndex} to ${lastIndex}, ${logBytes} bytes`],
    ...stats.disk === undefined ? [] : [['disk', diskText(stats.disk)]],
    ['committed', String(commitIndex)],
    ['applied', String(appliedIndex)],
    ...stats.quota === undefined ? [] : quotaRows(stats.quota),
    ...backupRows(stats.backups),
    ...backlogTexts(found).map(text => ['backlog', text]),
    ...found.quarantine === undefined ? [] : [['quarantine', `${found.quarantine.rows} rows from a merge`]],
    ...stats.machineVersion === undefined
      ? []
      : [['machine', `version ${stats.machineVersion}, and this member knows ${stats.knownMachineVersion}`]],
    ...commandSet === undefined ? [] : [['command set', String(commandSet)]]
  ])
  for (const { code, message } of conditions) lines.push('', `${code.toUpperCase()}: ${message}`)
  if (otherGroups.length > 0) lines.push('', splitWarning(namespace, clusterId, otherGroups))
  const lostValues = quarantineProblem(namespace, found)
  if (lostValues !== undefined) lines.push('', `TO CHECK: ${lostValues}`)
  for (const other of pendingMerges) {
    lines.push('', `This group waits for cluster ${other} to give way to it. ` +
      shell`If all nodes of that group are lost for good: raftmesh cancel-merge ${namespace} ${other}`)
  }
  if (outdated !== undefined) lines.push('', `New features wait until these members run a newer version: ${outdated.join(', ')}`)
  const followers = progress.filter(({ peer }) => peer !== leader)
  if (followers.length > 0) {
    const rows = followers.map(p => [p.peer, String(p.match), p.state, p.active ? 'yes' : 'no'])
    lines.push('', ...table([['FOLLOWER', 'HAS', 'STATE', 'ACTIVE'], ...rows]))
    lines.push(...followers.flatMap(({ peer, catchUp }) => catchUp === undefined ? [] : [`${peer}: ${describeCatchUp(catchUp)}`]))
  }
  return lines
}

export const memberListCommands = {
  members: { positionals: ['NS'], summary: 'list the members of a namespace', options: reach, run: withClient(listMembers) },
  'member ls': { positionals: ['NS'], summary: 'same as members', options: reach, run: withClient(listMembers) }
} as const satisfies Record<string, Command>

export const statusCommands = {
  status: {
    positionals: ['[NS]'],
    summary: 'print the state of one member of a namespace, or check all namespaces of the node (exit code 1 if one is not healthy)',
    options: reach,
    run: nodeOrNamespace(showNodeStatus, withClient(showStatus))
  }
} as const satisfies Record<string, Command>
