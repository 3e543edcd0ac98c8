import { setMaxListeners } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { systemClock } from '../../base/async/clock.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { TaskLimit } from '../../scheduling/task-limit.js'
import { UnavailableError } from '../../errors.js'
import { quarantineProblem, readQuarantine } from './quarantine.js'
import { failing } from '../../requests/protocol/health-conditions.js'
import { isTransient } from '../../base/failures.js'
import { backlogTexts, readBacklogs } from '../backlogs.js'
import { keyChoice, withKeyRing } from '../key-file.js'
import { distinctNamer, nodeNames } from '../node-names.js'
import { errorText, printLines, table, toJson } from '../output.js'
import { reachNode, reachStartingNode, READY_MS, requestTimeout } from '../reach.js'
import { UsageError } from '../usage-error.js'
import { limitsOf, waitForPool, waitForProbe } from './pool-members.js'
import type { ClusterStats } from '../../api/api.js'
import type { Quarantined } from './quarantine.js'
import type { Backlogs } from '../backlogs.js'
import type { Command, Parsed, RunContext } from '../command.js'
import type { ReachedNode } from '../reached-node.js'

/** Number of namespaces whose state is read at the same time. */
const AT_ONCE = 64
const POLL_MS = 250
/** The check of a healthy namespace can take this long, in ms. */
const CHECK_MS = 2_000
/** Maximum number of namespaces in a message. */
const MAX_NAMED = 10
const MOVED = 'the data directory was renamed: rename it back, or restart the node with the new path'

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
export const problemsOf = (stats: ClusterStats): string[] => failing(stats, 'status').map(({ message }) => message)

const spareText = (faultTolerance: number | undefined): string => (faultTolerance ?? 0) < 0 ? 'no majority' : String(faultTolerance ?? '-')

interface Health extends Backlogs, Quarantined {
  namespace: string, problems: string[], leaderName?: string | undefined, stats?: ClusterStats
}

function failedJoins ({ greeting }: ReachedNode): Health[] {
  return Object.entries(greeting?.failedJoins ?? {})
    .map(([namespace, why]) => ({ namespace, problems: [`its join has failed: ${why}`] }))
}

/** Prints a line for each namespace of the node. Returns 1 unless it has some, and all of them are healthy. */
export async function showNodeStatus (parsed: Parsed, { signal, output }: RunContext): Promise<number> {
  const keyFor = await keyChoice(parsed)
  await using node = await reachNode(parsed, { signal })
  /** The column LEADER by namespace. JSON has the plain name, beside the peer id. */
  const leaders = new Map<string, string>()
  const check = async (namespace: string): Promise<Health> => {
    try {
      const encryptionKey = keyFor(node.greeting?.keyIds[namespace])
      await using client = await node.client(namespace, { encryptionKey, timeoutMs: requestTimeout(parsed), signal })
      const stats = await client.stats({ signal })
      const names = stats.leader === undefined ? new Map<string, string>() : await nodeNames(client, signal)
      const leaderName = names.get(stats.leader ?? '')
      if (stats.leader !== undefined) leaders.set(namespace, distinctNamer(names)(stats.leader))
      const quarantined = await readQuarantine(client, stats, signal)
      const problems = [problemsOf(stats), quarantineProblem(namespace, quarantined) ?? []].flat()
      return { namespace, problems, leaderName, stats, ...quarantined, ...await readBacklogs(client, stats, signal) }
    } catch (error) {
      signal.throwIfAborted()
      return { namespace, problems: [errorText(error)] }
    }
  }
  const turns = new TaskLimit(AT_ONCE)
  const joined = await Promise.all([...node.namespaces ?? []].sort().map(async name => await turns.run(async () => await check(name))))
  if (node.greeting?.isMoved === true) for (const { problems } of joined) problems.push(MOVED)
  const namespaces = [...joined, ...failedJoins(node)]
  const ok = namespaces.length > 0 && namespaces.every(({ problems }) => problems.length === 0)
  const rows = namespaces.map(({ namespace, problems, stats }) =>
    [namespace, stats?.state ?? '-', leaders.get(namespace) ?? '-', spareText(stats?.faultTolerance), problems.join('; ') || 'ok'])
  const { unmigrated = [] } = node.greeting ?? {}
  if (parsed.flag('json')) output.out(toJson({ ok, node: node.peerId.toString(), namespaces, ...unmigrated.length > 0 && { unmigrated } }))
  else if (rows.length === 0) output.err('This node has joined no namespace yet')
  else printLines(output, table([['NAMESPACE', 'STATE', 'LEADER', 'MAY FAIL', 'HEALTH'], ...rows]))
  const backlogs = namespaces.flatMap(one => backlogTexts(one).map(text => `Backlog in ${one.namespace}, ${text}`))
  if (!parsed.flag('json')) for (const line of [...backlogs, ...unmigratedText(unmigrated)]) output.err(line)
  return ok ? 0 : 1
}

function unmigratedText (namespaces: readonly string[]): string[] {
  if (namespaces.length === 0) return []
  const more = namespaces.length > MAX_NAMED ? ` and ${namespaces.length - MAX_NAMED} more` : ''
  const names = namespaces.slice(0, MAX_NAMED).join(', ') + more
  return [`The data directory still has plain names of keys from an earlier version, of ${names}. ` +
    'They go within a minute once this node has joined the namespace with its keys. If they stay, the log says why data that was set ' +
    'aside cannot be migrated. "raftmesh drop-data" deletes data that you no longer need']
}

function listed (reasons: readonly string[]): string {
  return reasons.slice(0, MAX_NAMED).join('. ') + (reasons.length > MAX_NAMED ? `. ${reasons.length - MAX_NAMED} more are not ready` : '')
}

/**
 * Runs `check` for several namespaces at a time. Each check must end by itself at `endsAt`. One that began with less than `fairMs` left
 * says nothing about its namespace by failing.
 *
 * @throws UnavailableError that names the namespaces which are not ready, and counts those which had no time
 */
export async function checkEach (
  names: readonly string[], check: (name: string, signal: AbortSignal) => Promise<void>,
  { endsAt, fairMs, signal }: { endsAt: number, fairMs: number, signal: AbortSignal }
): Promise<void> {
  const failed = new AbortController()
  using stop = new LinkedSignal([signal, failed.signal])
  setMaxListeners(0, stop.signal)
  const turns = new TaskLimit(AT_ONCE)
  const reasons: string[] = []
  let unchecked = 0
  await Promise.all(names.map(async (name, i) => await turns.run(async () => {
    if (stop.signal.aborted) return
    const leftMs = endsAt - systemClock.now()
    if (leftMs <= 0 && i >= AT_ONCE) unchecked++
    else await check(name, stop.signal).catch((error: unknown) => {
      if (!isTransient(error)) failed.abort(error)
      else if (leftMs < fairMs) unchecked++
      else reasons.push(error.message.includes(name) ? errorText(error) : `${name}: ${errorText(error)}`)
    })
  })))
  stop.signal.throwIfAborted()
  if (reasons.length + unchecked === 0) return
  const rest = unchecked === 0 ? [] : [`The time was too short to check ${unchecked} of ${names.length} namespaces: raise --timeout`]
  throw new UnavailableError([...reasons.length === 0 ? [] : [listed(reasons.sort())], ...rest].join('. '))
}

/** Makes a command that waits for each pool of the node, and with `forGroup` for each other namespace. All share one timeout. */
export const waitForNode = (forGroup: Command['run']): Command['run'] => async (parsed, { signal, output }) => {
  const keyFor = await keyChoice(parsed)
  const startedAt = systemClock.now()
  const { timeoutMs, onProgress } = limitsOf(parsed, { signal, output, startedAt }, READY_MS, 'waiting for the node')
  const limits = { endsAt: startedAt + timeoutMs, fairMs: Math.min(CHECK_MS, timeoutMs / 2), signal }
  const json = parsed.flag('json')
  const context = { startedAt, output: json ? { ...output, out: () => {} } : output }
  const [ready, pools] = [new Set<string>(), new Set<string>()]
  /** Namespaces of which the program has only a client so far. It may still join them. */
  const onlyUsed = new Set<string>()
  // The check of a pool covers its namespaces, which may move to other nodes meanwhile.
  const isChecked = (name: string): boolean => ready.has(name) || pools.has(name.slice(0, name.lastIndexOf('/')))
  // A node that is starting may join more namespaces during the wait, and only a new connection lists them.
  for (;;) {
    const ms = limits.endsAt - systemClock.now()
    await using node = await reachStartingNode(parsed, { ms, signal, output })
    const argumentsFor = (name: string): Parsed => withKeyRing({ ...parsed, positionals: [name] }, keyFor(node.greeting?.keyIds[name]))
    const used = (node.used ?? []).filter(name => !onlyUsed.has(name))
    const fresh = [...node.namespaces ?? [], ...used].filter(name => !isChecked(name)).sort()
    await checkEach(fresh, async (name, signal) => {
      if (!isChecked(name) && await waitForProbe(node, argumentsFor(name), { ...context, signal })) pools.add(name)
    }, limits)
    await checkEach(fresh.filter(name => !isChecked(name)), async (name, signal) => {
      if (pools.has(name)) await waitForPool(node, argumentsFor(name), { ...context, signal })
      else if (node.namespaces?.includes(name) === true) {
        await forGroup(argumentsFor(name), { ...context, signal, reached: { node, startedAt } })
      } else {
        onlyUsed.add(name)
        return
      }
      ready.add(name)
    }, limits)
    if (fresh.length > 0) continue
    // The program may try a failed join again.
    const missing = failedJoins(node).map(({ namespace, problems }) => `${namespace}: ${problems.join()}`)
    if (ready.size === 0 && missing.length === 0) missing.push('it has joined no namespace yet')
    if (missing.length === 0) {
      if (json) output.out(toJson({ ready: true, node: node.peerId.toString(), namespaces: [...ready].sort() }))
      return 0
    }
    const why = listed(missing)
    if (ms <= 0) throw new UnavailableError(`The node is not ready: ${why}`)
    onProgress?.(why)
    await pause(POLL_MS, undefined, { signal })
  }
}
