import { createInterface } from 'node:readline/promises'
import { checkNamespace } from '../../api/validate.js'
import { countedLine, noCountTime } from '../counted-time.js'
import { dataDirOf } from '../data-dir.js'
import { keyRing } from '../key-file.js'
import { printLines, table, toJson } from '../output.js'
import { stopped } from '../shared-options.js'
import { shell } from '../../base/shell.js'
import type { Command, Parsed, RunContext } from '../command.js'
import type { NamespaceReport } from '../../recovery/offline/inspect.js'
import type { RecoveryFacts } from '../../recovery/offline/recover.js'

async function runInspect (parsed: Parsed, { signal, output }: RunContext): Promise<number> {
  const dataDir = await dataDirOf(parsed)
  const { inspectNode } = await import('../../recovery/offline/inspect.js')
  const report = await inspectNode({ dataDir, keys: await keyRing(parsed), signal })
  const isDamaged = report.groups.some(group => 'problem' in group)
  if (parsed.flag('json')) output.out(toJson(report))
  else {
    output.out(`peer ${report.peer}${report.groups.length === 0 ? ', which has no namespaces' : ''}`)
    for (const group of report.groups) printLines(output, ['', group.namespace, ...groupLines(group)])
  }
  return isDamaged ? 1 : 0
}

async function runRecover (parsed: Parsed, { signal, output }: RunContext): Promise<number> {
  const dataDir = await dataDirOf(parsed)
  const [namespace] = parsed.positionals
  checkNamespace(namespace)
  const { recoverGroup } = await import('../../recovery/offline/recover.js')
  const confirm = async (facts: RecoveryFacts): Promise<boolean> => {
    for (const line of recoveryWarning(namespace, facts)) output.err(line)
    return await isTyped(facts.clusterId, signal)
  }
  const countTime = !parsed.flag('no-count-time')
  const recovered = await recoverGroup({ dataDir, namespace, keys: await keyRing(parsed), confirm, countTime, signal })
  if (recovered === undefined) {
    output.err('That is not the cluster id. Nothing was changed')
    return 1
  }
  printLines(output, parsed.flag('json') ? [toJson({ namespace, ...recovered })] : [
    `${namespace} is now cluster ${recovered.clusterId}, and this node is its only member.`,
    `${countedLine(recovered.countedMs)}.`,
    `The data as it was before is in ${recovered.copy}.`,
    'Start this node, and then the others one at a time. Keep their data: it may have writes that this node lacks.',
    shell`After each, run "raftmesh ready ${namespace}" there. It fails while that node sees two groups.`,
    'At its first start, this node asks for the old group. It refuses to serve if that group works again.',
    'If it is a tenant of a pool, run "raftmesh pool recover" after the start. The pool then continues from this group'
  ])
  return 0
}

/** Returns the lines that an operator must read before confirming. */
export function recoveryWarning (namespace: string, facts: RecoveryFacts): string[] {
  const { clusterId, voters, reached, lastIndex, lastWrite } = facts
  const written = lastWrite.getTime() === 0 ? '' : `, which was written at ${lastWrite.toISOString()}`
  return [
    `${namespace}, cluster ${clusterId}: besides this node, ${reached.length} of its ${voters.length} voters respond.`,
    `The log of this node ends at index ${lastIndex}${written}.`,
    'Everything that the others have acknowledged after that is lost.',
    `${countedLine(facts.countedMs)}.`,
    'If another node of the group is left, compare with "raftmesh inspect" there, and recover the one whose log has the higher last term,',
    'or with the same last term the higher last index.',
    'If the other nodes can come back, start them instead.',
    ...outlook(facts),
    'To replace the group by a new one with the data of this node, type the cluster id:'
  ]
}

/** Says what the nodes of the old group do if they return. */
function outlook ({ role, decidesTogether }: RecoveryFacts): string[] {
  const split = 'Two groups then serve this name, and both grant locks, until you choose one: see docs/operating/two-groups.md.'
  if (role === 'none') return ['By its own disk, this node is no member. If the old group returns, it keeps its data.', split]
  const join = 'Old nodes that return join the new group, and set their data aside.'
  const stays = 'But the old group stays if it works right now out of reach, or has removed this node.'
  const goesOn = 'It also stays if it returns, takes a write, and runs for a minute before it meets the new group.'
  if (decidesTogether) return [join, stays, goesOn, split]
  return [
    join,
    'But this group was last used with raftmesh 0.2.0 or older. It stays if it has a leader when it meets the new group,',
    role === 'voter' ? 'and has taken the vote from this node.' : 'because this node has no vote. So start the old voters one at a time.',
    split
  ]
}

async function isTyped (clusterId: string, signal: AbortSignal): Promise<boolean> {
  const input = createInterface({ input: process.stdin })
  try {
    for await (const line of input) return line.trim() === clusterId
    signal.throwIfAborted()
    return false
  } finally {
    input.close()
  }
}

function groupLines (group: NamespaceReport): string[] {
  if ('problem' in group) return [`PROBLEM: ${group.problem}`]
  const setAside = group.setAside.map(old => {
    return ['set aside', `cluster ${old.clusterId}: ${old.reason} (incarnation ${old.incarnation}, ${new Date(old.at).toISOString()})`]
  })
  if (group.clusterId === null) return table([['cluster', 'none: this node has no group yet'], ...setAside])
  const { clusterId, incarnation, term, vote, log, committed, voters, learners, snapshots, kv } = group
  const rows: Array<[string, string]> = [
    ['cluster', clusterId],
    ['incarnation', incarnation],
    ['term', `${term}, vote ${vote ?? 'none'}`],
    ['log', `${log.first} to ${log.last}, last term ${log.lastTerm}, ${log.bytes} bytes`],
    ['committed', `at least ${committed}`],
    ['voters', voters.join(' ')],
    ['learners', learners.length === 0 ? 'none' : learners.join(' ')],
    ['snapshots', snapshots.length === 0 ? 'none' : snapshots.map(({ index, bytes }) => `of ${index} (${bytes} bytes)`).join(', ')]
  ]
  if (kv !== undefined) rows.push(['state', `revision ${kv.revision}, ${kv.rows} keys, ${kv.leases} leases, ${kv.sessions} sessions`])
  return table([...rows, ...setAside])
}

export const offlineCommands = {
  inspect: { positionals: [], summary: 'show and check what a node holds that is not running', options: stopped, run: runInspect },
  recover: {
    positionals: ['NS'],
    summary: 'replace a group that has lost its majority for good, from the data of one node that is not running',
    options: { ...noCountTime, ...stopped },
    run: runRecover
  }
} as const satisfies Record<string, Command>
