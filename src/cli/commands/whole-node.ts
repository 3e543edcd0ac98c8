import { setTimeout as pause } from 'node:timers/promises'
import { isServingState } from '../../api/serving-states.js'
import { systemClock } from '../../base/async/clock.js'
import { TaskLimit } from '../../base/async/task-limit.js'
import { UnavailableError } from '../../errors.js'
import { keyRing } from '../key-file.js'
import { nodeNames } from '../node-names.js'
import { errorText, printLines, table, toJson } from '../output.js'
import { reachNode, reachStartingNode, READY_MS, requestTimeout } from '../reach.js'
import { UsageError } from '../usage-error.js'
import { waitForPool, waitForProbe } from './pool-members.js'
import type { ClusterStats } from '../../api/api.js'
import type { Command, Parsed, RunContext } from '../command.js'

/** Number of namespaces whose state is read at the same time. */
const AT_ONCE = 16
const POLL_MS = 250

/** Makes a command that runs `forNode` if it has no argument, and otherwise `forNamespace`. */
export function nodeOrNamespace (forNode: Command['run'], forNamespace: Command['run']): Command['run'] {
  return async (parsed, context) => {
    if (parsed.positionals.length > 0) return await forNamespace(parsed, context)
    if (parsed.list('peer').length === 0) return await forNode(parsed, context)
    throw new UsageError(`${parsed.command} with --peer needs a namespace: run "raftmesh ${parsed.command} NS --peer ADDRESS". ` +
      `To check all namespaces of a node, run "raftmesh ${parsed.command} --data DIR" on its machine`, parsed.command)
  }
}

/** Returns what is wrong with a namespace. It is healthy if the list is empty. */
export function problemsOf (stats: ClusterStats): string[] {
  const { state, leader, faults = [], catchUp, otherGroups, needsDecision, damage, dispute, disk, diskStalled, backups } = stats
  return [
    state === 'failed' ? 'it has failed on this node' : leader === undefined && 'there is no leader',
    state !== 'failed' && !isServingState(state) && `this node is ${state}`,
    diskStalled === true && 'the disk of this node does not finish its writes',
    ...faults,
    catchUp !== undefined && 'this node is catching up',
    otherGroups.length > 0 && 'another group has the same name',
    needsDecision, damage, dispute,
    disk !== undefined && disk.state !== 'ok' && 'this node is short of disk space',
    (backups?.state === 'failing' || backups?.state === 'overdue') && `the backups are ${backups.state}`
  ].filter(problem => typeof problem === 'string')
}

interface Health { namespace: string, problems: string[], leaderName?: string | undefined, stats?: ClusterStats }

/** Prints a line for each namespace of the node. Returns 1 unless it has some, and all of them are healthy. */
export async function showNodeStatus (parsed: Parsed, { signal, output }: RunContext): Promise<number> {
  const init = { encryptionKey: await keyRing(parsed), timeoutMs: requestTimeout(parsed), signal }
  await using node = await reachNode(parsed, { signal })
  const check = async (namespace: string): Promise<Health> => {
    try {
      await using client = await node.client(namespace, init)
      const stats = await client.stats({ signal })
      const leaderName = stats.leader === undefined ? undefined : (await nodeNames(client, signal)).get(stats.leader)
      return { namespace, problems: problemsOf(stats), leaderName, stats }
    } catch (error) {
      signal.throwIfAborted()
      return { namespace, problems: [errorText(error)] }
    }
  }
  const turns = new TaskLimit(AT_ONCE)
  const namespaces = await Promise.all([...node.namespaces ?? []].sort().map(async name => await turns.run(async () => await check(name))))
  const ok = namespaces.length > 0 && namespaces.every(({ problems }) => problems.length === 0)
  const rows = namespaces.map(({ namespace, problems, leaderName, stats }) =>
    [namespace, stats?.state ?? '-', leaderName ?? stats?.leader ?? '-', String(stats?.faultTolerance ?? '-'), problems.join('; ') || 'ok'])
  if (parsed.flag('json')) output.out(toJson({ ok, node: node.peerId.toString(), namespaces }))
  else if (rows.length === 0) output.err('This node has joined no namespace yet')
  else printLines(output, table([['NAMESPACE', 'STATE', 'LEADER', 'MAY FAIL', 'HEALTH'], ...rows]))
  return ok ? 0 : 1
}

/** Makes a command that waits for each pool of the node, and with `forGroup` for each other namespace. All share one timeout. */
export const waitForNode = (forGroup: Command['run']): Command['run'] => async (parsed, { signal, output }) => {
  const startedAt = systemClock.now()
  const json = parsed.flag('json')
  const context = { signal, startedAt, output: json ? { ...output, out: () => {} } : output }
  const [ready, pools] = [new Set<string>(), new Set<string>()]
  /** Namespaces of which the program has only a client so far. It may still join them. */
  const onlyUsed = new Set<string>()
  // The check of a pool covers its namespaces, which may move to other nodes meanwhile.
  const isChecked = (name: string): boolean => ready.has(name) || pools.has(name.slice(0, name.lastIndexOf('/')))
  // A node that is starting may join more namespaces during the wait, and only a new connection lists them.
  for (;;) {
    const ms = startedAt + (parsed.number('timeout') ?? READY_MS) - systemClock.now()
    await using node = await reachStartingNode(parsed, { ms, signal, output })
    const used = (node.used ?? []).filter(name => !onlyUsed.has(name))
    const fresh = [...node.namespaces ?? [], ...used].filter(name => !isChecked(name)).sort()
    for (const name of fresh) {
      if (isChecked(name)) continue
      const one = { ...parsed, positionals: [name] }
      if (await waitForProbe(node, one, context)) {
        pools.add(name)
        await waitForPool(node, one, context)
      } else if (node.namespaces?.includes(name) === true) await forGroup(one, { ...context, reached: { node, startedAt } })
      else {
        onlyUsed.add(name)
        continue
      }
      ready.add(name)
    }
    if (fresh.length > 0) continue
    if (ready.size === 0 && ms > 0) {
      await pause(POLL_MS, undefined, { signal })
      continue
    }
    if (ready.size === 0) throw new UnavailableError('The node is not ready: it has joined no namespace yet')
    if (json) output.out(toJson({ ready: true, node: node.peerId.toString(), namespaces: [...ready] }))
    return 0
  }
}
