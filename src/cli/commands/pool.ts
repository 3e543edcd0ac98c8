import { checkNamespace } from '../../api/validate.js'
import { mebibytes } from '../../base/values.js'
import { shell } from '../../base/shell.js'
import { UnavailableError, UnknownNamespaceError } from '../../errors.js'
import { progressOf, readShare } from '../../addons/pool/drain-progress.js'
import { keyRing } from '../key-file.js'
import { distinctNamer } from '../node-names.js'
import { printLines, table, toJson } from '../output.js'
import { askAboutPool, waitInCommand } from '../pool-questions.js'
import { reachNode, requestTimeout } from '../reach.js'
import { ignoreLeases, restOptions } from '../rest-options.js'
import { eachRequest, reach } from '../shared-options.js'
import { UsageError } from '../usage-error.js'
import type { Client, PoolNode, PoolPlacement, PoolStatus, Preset, Size } from '../../api/api.js'
import type { PoolBackupProgress } from '../../api/backup.js'
import type { PoolAdmin } from '../../addons/pool/admin.js'
import type { DrainProgress } from '../../addons/pool/drain-progress.js'
import type { Command, Parsed, RunContext } from '../command.js'
import type { ReachedNode } from '../reached-node.js'

interface PoolContext extends RunContext { readonly json: boolean, readonly node: ReachedNode, readonly directory: Client }
type PoolHandler = (admin: PoolAdmin, parsed: Parsed, context: PoolContext) => Promise<number>

const PAGE = 1_000

/** Makes a command that gives `handler` the pool in its first argument. */
function withPool (handler: PoolHandler): Command['run'] {
  return async (parsed, context) => {
    const [pool] = parsed.positionals
    const { signal } = context
    checkNamespace(pool)
    const init = { encryptionKey: await keyRing(parsed), timeoutMs: requestTimeout(parsed), signal }
    const { withPoolAdmin } = await import('../reach-pool.js')
    await using node = await reachNode(parsed, { signal })
    return await withPoolAdmin(node, pool, init, async (admin, directory) => {
      return await handler(admin, parsed, { ...context, json: parsed.flag('json'), node, directory })
    })
  }
}

/** Returns a function that names nodes: by their name if no other node has it, and otherwise by their peer id. */
function namer (nodes: readonly PoolNode[]): (peers: readonly string[]) => string {
  const nameOf = distinctNamer(new Map(nodes.map(({ peer, name }) => [peer, name])))
  return peers => peers.map(nameOf).sort().join(' ') || '-'
}

const listNames: PoolHandler = async (admin, _parsed, { signal, output, json }) => {
  const all: PoolPlacement[] = []
  for (let isLast = false; !isLast;) {
    const page = await admin.list({ after: all.at(-1)?.name, limit: PAGE, signal })
    all.push(...page)
    isLast = page.length < PAGE
  }
  if (json) {
    output.out(toJson(all))
    return 0
  }
  const nameOf = namer((await admin.status({ signal })).nodes)
  const rows = all.map(({ name, state, moving, restoring, nodes }) => {
    return [name, restoring === true ? 'restoring' : state === 'ready' && moving ? 'moving' : state, nameOf(nodes)]
  })
  printLines(output, table([['NAME', 'STATE', 'NODES'], ...rows]))
  return 0
}

function poolStatusLines (status: PoolStatus): string[] {
  const { name, replicas, planner, nodes, namespaces, lacking, lackingCount, moves, moveCount, alarms } = status
  const nameOf = namer(nodes)
  const section = (heading: string[], rows: string[][], count = rows.length): string[] => {
    return count === 0 ? [] : ['', ...table([heading, ...rows]), ...count > rows.length ? [`and ${count - rows.length} more`] : []]
  }
  const nodeRows = nodes.map(node => {
    const { disk, failedCopies } = node
    const notes = [node.draining && 'draining', node.failure !== undefined && 'store failed', node.diskStalled === true && 'disk stalled']
    const state = [node.state, ...notes.filter(note => note !== false)].join(', ')
    const copies = `${node.copies}${failedCopies === undefined ? '' : ` (${failedCopies} failed)`}`
    const free = disk === undefined ? '-' : `${mebibytes(disk.freeBytes)}${disk.state === 'ok' ? '' : ` (${disk.state})`}`
    return [node.name ?? '-', node.zone ?? '-', state, copies, free, node.peer]
  }).sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))
  const lackingRows = lacking.map(one => [one.name, `${one.copies} of ${replicas}`, one.hasMajority ? 'yes' : 'LOST'])
  return [
    `${name}   namespaces: ${namespaces}   replicas: ${replicas}   planner: ${planner === undefined ? 'none' : nameOf([planner])}`,
    ...section(['NODE', 'ZONE', 'STATE', 'COPIES', 'FREE', 'PEER'], nodeRows),
    ...section(['LACKS A COPY', 'COPIES', 'MAJORITY'], lackingRows, lackingCount),
    ...section(['MOVING', 'FROM', 'TO'], moves.map(move => [move.name, nameOf(move.from), nameOf(move.to)]), moveCount),
    ...status.backups === undefined ? [] : ['', `backups overdue or failing: ${status.backups.behindCount}`],
    ...alarms.flatMap(alarm => ['', `ALARM: ${alarm}`])
  ]
}

const showStatus: PoolHandler = async (admin, _parsed, { signal, output, json }) => {
  const status = await admin.status({ signal })
  printLines(output, json ? [toJson(status)] : poolStatusLines(status))
  return 0
}

const createName: PoolHandler = async (admin, parsed, context) => {
  const { output, json } = context
  const [bytes, keys] = [parsed.text('quota-bytes'), parsed.number('quota-keys')]
  const quota = bytes === undefined && keys === undefined ? undefined : { bytes: bytes as Size | undefined, keys }
  const settings = { quota, preset: parsed.text('preset') as Preset | undefined }
  const placement = await admin.create(parsed.positionals[1], settings, restOptions(parsed, context))
  output.out(json ? toJson(placement) : `${placement.namespace} is ready`)
  return 0
}

const removeName: PoolHandler = async (admin, parsed, { signal, output, json }) => {
  const [pool, name] = parsed.positionals
  if (!await admin.delete(name, { force: parsed.flag('force'), signal })) {
    throw new UnknownNamespaceError(`The pool ${pool} has no namespace "${name}": ` + shell`"raftmesh pool ls ${pool}" lists the names`)
  }
  output.out(json ? toJson({ deleted: `${pool}/${name}` }) : `${pool}/${name} is deleted`)
  return 0
}

const backUp: PoolHandler = async (admin, parsed, { signal, output, json }) => {
  const onProgress = ({ total, done, failed }: PoolBackupProgress): void => {
    const text = `raftmesh: ${done} of ${total} namespaces are backed up${failed === 0 ? '' : `, ${failed} have failed`}`
    if (done < total) output.err(json ? toJson({ level: 'info', total, done, failed }) : text)
  }
  const progress = await admin.backup({ signal, onProgress })
  output.out(json ? toJson(progress) : `all ${progress.total} namespaces of ${parsed.positionals[0]} are backed up`)
  return 0
}

const drainNode: PoolHandler = async (admin, parsed, context) => {
  const { signal, output, json } = context
  const [, node] = parsed.positionals
  const [cancel, waits] = [parsed.flag('cancel'), !parsed.flag('no-wait')]
  await admin.drain(node, { cancel, signal })
  if (cancel || !waits) {
    output.out(json ? toJson({ node, draining: !cancel }) : `${node} ${cancel ? 'takes copies again' : 'is draining'}`)
    return 0
  }
  const staysMember = await untilEmpty(admin, node, context).catch((error: unknown) => {
    if (!signal.aborted) throw error
    throw new UnavailableError(`${node} is not empty yet, and its drain goes on: "raftmesh pool status" shows it, and --cancel ends it`)
  })
  const verdict = staysMember
    ? 'but the directory still needs it, as the pool has too few other nodes: ' +
      shell`run "raftmesh leave ${context.directory.namespace}" on it`
    : 'and may be stopped'
  output.out(json ? toJson({ node, draining: true, copies: 0, mayStop: !staysMember }) : `${node} is empty, ${verdict}`)
  return 0
}

/** Prints the progress of a drain until it has ended. Resolves with whether the node runs, and is still a member of the directory. */
async function untilEmpty (admin: PoolAdmin, given: string, { signal, output, json, node, directory }: PoolContext): Promise<boolean> {
  let last = undefined as DrainProgress | undefined
  const look = async (limit: AbortSignal): Promise<string | undefined> => {
    // The node answers also after its own drain has taken the directory off it.
    const answer = await askAboutPool(node, { pool: directory.namespace, drain: given }, limit)
    last = typeof answer === 'string'
      ? progressOf(await readShare(admin, directory, given, { signal: limit }))
      : { ...answer, missing: answer.missing.at(0) }
    return last.missing
  }
  const onProgress = (missing: string): void => {
    output.err(json ? toJson({ level: 'info', node: given, copies: last?.copies, alarms: last?.alarms, missing }) : `raftmesh: ${missing}`)
  }
  await waitInCommand(look, { timeoutMs: Infinity, signal, onProgress, failure: `${given} is not empty` })
  if (last?.isMember !== true) return false
  // A busy node may count as down. A directory of two that responds has its vote all the same.
  if ((await directory.members({ signal })).members.filter(({ voter }) => voter).length <= 2) return true
  return (await admin.status({ signal })).nodes.some(({ peer, name, state }) => (peer === given || name === given) && state === 'up')
}

export const poolCommands = {
  'pool ls': { positionals: ['POOL'], summary: 'list the namespaces of a pool with their nodes', options: reach, run: withPool(listNames) },
  'pool status': {
    positionals: ['POOL'],
    summary: 'show the nodes of a pool with their load, namespaces that lack a copy, moves and alarms',
    options: reach,
    run: withPool(showStatus)
  },
  'pool create': {
    positionals: ['POOL', 'NAME'],
    summary: 'create the namespace POOL/NAME, unless it exists',
    options: {
      'quota-bytes': { type: 'string', value: 'SIZE', help: 'first quota of a new namespace, such as 100MB (default: none)' },
      'quota-keys': { type: 'string', value: 'N', least: 0, help: 'maximum number of keys of a new namespace (default: none)' },
      preset: { type: 'string', value: 'NAME', help: 'timeouts of a new namespace: local, regional or global (default: as its nodes)' },
      ...ignoreLeases,
      ...reach
    },
    run: withPool(createName)
  },
  'pool rm': {
    positionals: ['POOL', 'NAME'],
    summary: 'delete the namespace POOL/NAME with all its data; needs --yes',
    options: {
      yes: { type: 'boolean', help: 'confirm that the data is deleted for good' },
      force: { type: 'boolean', help: 'if the group does not respond, let the nodes drop their copies: stop its lock holders first' },
      ...reach
    },
    run: async (parsed, context) => {
      if (parsed.flag('yes')) return await withPool(removeName)(parsed, context)
      throw new UsageError(`This deletes ${parsed.positionals.join('/')} with all its data, for good: add --yes to confirm`, 'pool rm')
    }
  },
  'pool backup': {
    positionals: ['POOL'],
    summary: 'back up all namespaces of a pool that have changed, to the place of --backup-to of its nodes, and wait for that',
    options: { ...reach, timeout: eachRequest },
    run: withPool(backUp)
  },
  'pool drain': {
    positionals: ['POOL', 'NODE'],
    summary: 'move all copies off a node, given by its name or peer id, and wait until it is empty',
    options: {
      'no-wait': { type: 'boolean', help: 'only begin the drain; "pool status" shows its progress' },
      cancel: { type: 'boolean', help: 'end the drain, so that the node takes copies again' },
      ...reach,
      timeout: eachRequest
    },
    run: withPool(drainNode)
  }
} as const satisfies Record<string, Command>
