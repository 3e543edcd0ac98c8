import { systemClock } from '../../base/async/clock.js'
import { NotAuthorizedError } from '../../errors.js'
import { splitWarning } from '../../node/member/membership/split-warning.js'
import { checkNamespace } from '../../api/validate.js'
import { keyRing } from './keys.js'
import { deleteKeys, getKey, grantLease, listKeys, listLeases, renewLease, revokeLease, runTxn, setKey, showLease } from './kv.js'
import { printLines, table, toJson } from '../output.js'
import { authorizePeer, deauthorizePeer, setRole, showPolicy } from './policy.js'
import { reachNode, reachStartingNode, READY_MS } from '../reach.js'
import { runWatch } from './watch.js'
import type { Client, ClusterStats, RemoteMembers } from '../../api/api.js'
import type { CommandName, Parsed } from '../args.js'
import type { Context, Handler } from '../command.js'
import type { OfflineCommand } from './offline.js'
import type { Output } from '../output.js'

type ClientCommand = Exclude<CommandName, 'start' | 'dev' | 'keygen' | 'completion' | OfflineCommand>

/** Runs one command against a running node. Returns the exit code. */
export async function runClientCommand (parsed: Parsed, { signal, output }: { signal: AbortSignal, output: Output }): Promise<number> {
  const startedAt = systemClock.now()
  const [namespace] = parsed.positionals
  checkNamespace(namespace)
  // Some commands use --timeout for how long to wait for others, not for the request.
  const timeoutMs = (patient.has(parsed.command) ? undefined : parsed.number('timeout')) ?? 10_000
  const encryptionKey = await keyRing(parsed)
  await using node = parsed.command === 'ready'
    ? await reachStartingNode(parsed, { ms: parsed.number('timeout') ?? READY_MS, signal, output })
    : await reachNode(parsed, { signal })
  await using client = await node.client(namespace, { encryptionKey, timeoutMs, signal })
  const context = { signal, output, node: node.peerId.toString(), json: parsed.flag('json'), startedAt }
  try {
    return await handlers[parsed.command as ClientCommand](client, parsed, context)
  } catch (error) {
    if (!(error instanceof NotAuthorizedError) || parsed.list('peer').length === 0 || parsed.text('token-file') !== undefined) throw error
    throw new NotAuthorizedError(`${error.message}. To act with the rights of a node, run this on its machine with --data DIR, ` +
      'or pass its operator token with --token-file', { cause: error })
  }
}

const patient: ReadonlySet<string> = new Set(['lock', 'ready', 'leave', 'verify'])

const handlers: Readonly<Record<ClientCommand, Handler>> = {
  set: setKey,
  get: getKey,
  del: deleteKeys,
  watch: runWatch,

  keys: listKeys,
  txn: runTxn,
  'lease grant': grantLease,
  'lease renew': renewLease,
  'lease revoke': revokeLease,
  'lease show': showLease,
  'lease ls': listLeases,
  'election run': async (client, parsed, context) => await (await import('./election.js')).runElection(client, parsed, context),
  'election leader': async (client, parsed, context) => await (await import('./election.js')).showLeader(client, parsed, context),

  'cron add': async (client, parsed, context) => await (await import('./cron.js')).addJob(client, parsed, context),
  'cron update': async (client, parsed, context) => await (await import('./cron.js')).updateJob(client, parsed, context),
  'cron ls': async (client, parsed, context) => await (await import('./cron.js')).listJobs(client, parsed, context),
  'cron rm': async (client, parsed, context) => await (await import('./cron.js')).removeJob(client, parsed, context),
  'cron pause': async (client, parsed, context) => await (await import('./cron.js')).pauseJob(client, parsed, context),
  'cron resume': async (client, parsed, context) => await (await import('./cron.js')).resumeJob(client, parsed, context),
  'cron history': async (client, parsed, context) => await (await import('./cron.js')).jobHistory(client, parsed, context),
  'cron run': async (client, parsed, context) => await (await import('./cron.js')).runJob(client, parsed, context),
  'queue push': async (client, parsed, context) => await (await import('./queue.js')).pushItem(client, parsed, context),
  'queue work': async (client, parsed, context) => await (await import('./queue.js')).runWorker(client, parsed, context),
  'queue redrive': async (client, parsed, context) => await (await import('./queue.js')).redriveItems(client, parsed, context),
  'queue discard': async (client, parsed, context) => await (await import('./queue.js')).discardItem(client, parsed, context),
  'queue peek': async (client, parsed, context) => await (await import('./queue.js')).peekItems(client, parsed, context),
  'queue length': async (client, parsed, context) => await (await import('./queue.js')).queueLength(client, parsed, context),

  policy: showPolicy,
  authorize: authorizePeer,
  deauthorize: deauthorizePeer,
  role: setRole,

  backup: async (client, parsed, context) => await (await import('./backup.js')).takeBackup(client, parsed, context),
  import: async (client, parsed, context) => await (await import('./import.js')).importData(client, parsed, context),
  export: async (client, parsed, context) => await (await import('./export.js')).exportData(client, parsed, context),

  lock: async (client, parsed, context) => await (await import('./lock.js')).runLock(client, parsed, context),

  members: listMembers,
  'member ls': listMembers,
  'member add': async (client, parsed, context) => await (await import('./membership.js')).changeMembers(client, parsed, context),
  'member promote': async (client, parsed, context) => await (await import('./membership.js')).changeMembers(client, parsed, context),
  'member demote': async (client, parsed, context) => await (await import('./membership.js')).changeMembers(client, parsed, context),
  'member replace': async (client, parsed, context) => await (await import('./membership.js')).changeMembers(client, parsed, context),
  'member remove': async (client, parsed, context) => await (await import('./membership.js')).changeMembers(client, parsed, context),
  leave: async (client, parsed, context) => await (await import('./membership.js')).leaveGroup(client, parsed, context),
  transfer: async (client, parsed, context) => await (await import('./membership.js')).transferLeadership(client, parsed, context),
  'cancel-merge': async (client, parsed, context) => await (await import('./membership.js')).cancelMerge(client, parsed, context),
  ready: async (client, parsed, context) => await (await import('./membership.js')).waitUntilReady(client, parsed, context),

  verify: async (client, parsed, context) => await (await import('./membership.js')).verifyMembers(client, parsed, context),
  status: async (client, _parsed, { signal, output, json }) => {
    const stats = await client.stats({ signal })
    printLines(output, json ? [toJson(stats)] : statusLines(stats))
    return 0
  }
}

async function listMembers (client: Client, _parsed: Parsed, { signal, output, json }: Context): Promise<number> {
  const answer = await client.members({ signal })
  const { faultTolerance, unreachable }: Availability = await client.stats({ signal }).catch((error: unknown) => {
    // A peer without the right to read still gets a short list of members.
    if (error instanceof NotAuthorizedError) return {}
    throw error
  })
  const availability = { faultTolerance, unreachable }
  printLines(output, json ? [toJson({ ...plainMembers(answer), ...availability })] : memberLines(client.namespace, answer, availability))
  return 0
}

type Availability = Pick<ClusterStats, 'faultTolerance' | 'unreachable'>

function toleranceText (faultTolerance: number | undefined): string {
  if (faultTolerance === undefined) return 'not known'
  return `${faultTolerance} voters${faultTolerance < 0 ? ': the majority is lost, so nothing can be written' : ''}`
}

function plainMembers ({ members, leader, ...rest }: RemoteMembers): object {
  return {
    ...rest,
    leader: leader?.toString() ?? null,
    members: members.map(({ peer, addresses, ...member }) => ({ peer: peer.toString(), ...member, addresses: addresses.map(String) }))
  }
}

function memberLines (
  namespace: string, { members, leader, term, clusterId, provisional }: RemoteMembers, { faultTolerance, unreachable = [] }: Availability
): string[] {
  const rows = members.map(({ peer, name = '-', voter, incarnation, addresses }) => [
    peer.toString(), voter ? 'voter' : 'learner',
    unreachable.includes(peer.toString()) ? 'unreachable' : leader?.equals(peer) === true ? 'leader' : '',
    incarnation, name, addresses.map(String).join(' ')
  ])
  return [
    `${namespace}   cluster ${clusterId.slice(0, 16)}   term ${term}${provisional ? '   provisional' : ''}   ` +
      `may fail: ${toleranceText(faultTolerance)}`,
    ...table([['PEER', 'ROLE', '', 'INCARNATION', 'NAME', 'ADDRESSES'], ...rows])
  ]
}

function statusLines (stats: ClusterStats): string[] {
  const {
    namespace, clusterId, state, term, leader, commitIndex, appliedIndex, firstIndex, lastIndex, logBytes, progress, provisional,
    faultTolerance, needsDecision, otherGroups, pendingMerges = [], damage, dispute, commandSet, outdated
  } = stats
  const lines = table([
    ['namespace', namespace],
    ['cluster', `${clusterId}${provisional ? ' (provisional)' : ''}`],
    ['state', `${state}, term ${term}`],
    ['leader', leader ?? 'none'],
    ['may fail', toleranceText(faultTolerance)],
    ['log', `${firstIndex} to ${lastIndex}, ${logBytes} bytes`],
    ['committed', String(commitIndex)],
    ['applied', String(appliedIndex)],
    ...commandSet === undefined ? [] : [['command set', String(commandSet)]]
  ])
  if (otherGroups.length > 0) lines.push('', splitWarning(namespace, clusterId, otherGroups))
  for (const other of pendingMerges) {
    lines.push('', `This group waits for cluster ${other} to give way to it. ` +
      `If all nodes of that group are lost for good: raftmesh cancel-merge ${namespace} ${other}`)
  }
  if (needsDecision !== undefined) lines.push('', `TO DECIDE: ${needsDecision}`)
  for (const trouble of [damage, dispute]) if (trouble !== undefined) lines.push('', `DAMAGE: ${trouble}`)
  if (outdated !== undefined) lines.push('', `New features wait until these members run a newer version: ${outdated.join(', ')}`)
  const followers = progress.filter(({ peer }) => peer !== leader)
  if (followers.length > 0) {
    const rows = followers.map(p => [p.peer, String(p.match), p.state, p.active ? 'yes' : 'no'])
    lines.push('', ...table([['FOLLOWER', 'HAS', 'STATE', 'ACTIVE'], ...rows]))
  }
  return lines
}
