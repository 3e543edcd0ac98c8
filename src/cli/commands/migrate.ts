import { systemClock } from '../../base/async/clock.js'
import { InvalidArgumentError } from '../../errors.js'
import { checkJsonShape } from '../../base/json-limits.js'
import { shell } from '../../base/shell.js'
import { UsageError } from '../usage-error.js'
import { JSON_FILE, readText } from '../input-file.js'
import { keyRing } from '../key-file.js'
import { printLines, table, toJson } from '../output.js'
import { dataDirOf } from '../data-dir.js'
import { stopped } from '../shared-options.js'
import { hideSecrets } from '../../secrets.js'
import { keyOption } from '../../api/protections.js'
import type { Command, Parsed, RunContext } from '../command.js'
import type { Output } from '../output.js'
import type { MachineKind, Migrated, MigrationProgress, MigrationReport, NamespaceMigration } from '../../recovery/offline/migrate.js'

/** Time between two lines about the same step, in ms. */
const PROGRESS_MS = 2_000

/** Prints the report of a data directory, or migrates the namespaces of --keep and --follow. Returns the exit code. */
async function runMigrate (parsed: Parsed, { signal, output }: RunContext): Promise<number> {
  const dataDir = await dataDirOf(parsed)
  const { migrateNode, migrationReport } = await import('../../recovery/offline/migrate.js')
  const keep = parsed.list('keep')
  const follow = followed(parsed)
  const json = parsed.flag('json')
  const needsKeep = ['report', 'machine'].find(option => parsed.text(option) !== undefined)
  if (keep.length === 0 && needsKeep !== undefined) throw new UsageError(`--${needsKeep} needs --keep with a namespace`, 'migrate')
  const key = keyOption(await keyRing(parsed))
  if (keep.length === 0 && Object.keys(follow).length === 0) {
    const report = await migrationReport({ dataDir, ...key, signal })
    printLines(output, json ? [toJson(report)] : reportLines(dataDir, report))
    const problems = report.namespaces.flatMap(({ problem }) => problem ?? [])
    // The JSON usually goes into a file, where nobody sees them.
    if (json) for (const problem of problems) output.err(problem)
    return problems.length === 0 ? 0 : 1
  }
  const reports = await Promise.all(parsed.list('report').map(readReport))
  const machine = parsed.text('machine') as MachineKind | undefined
  const onProgress = json ? undefined : progressPrinter(output)
  const migrated = await migrateNode({ dataDir, keep, follow, reports, machine, ...key, signal, onProgress })
  printLines(output, json ? [toJson(migrated)] : resultLines(migrated))
  return 0
}

function followed (parsed: Parsed): Record<string, string> {
  const [namespaces, clusters] = [parsed.list('follow'), parsed.list('cluster')]
  if (namespaces.length !== clusters.length) {
    throw new UsageError('Each --follow needs one --cluster, with the id that --keep printed for its namespace', 'migrate')
  }
  const twice = namespaces.find((namespace, i) => clusters[namespaces.indexOf(namespace)] !== clusters[i])
  if (twice !== undefined) throw new UsageError(shell`--follow ${twice} is given twice, with different cluster ids`, 'migrate')
  return Object.fromEntries(namespaces.map((namespace, i) => [namespace, clusters[i]]))
}

async function readReport (path: string): Promise<MigrationReport> {
  const text = (await readText(path, 'the report', JSON_FILE.bytes)).trim()
  checkJsonShape(text, JSON_FILE, `The report ${path}`)
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch (cause) {
    const advice = 'write it with "raftmesh migrate --data DIR --json > FILE"'
    if (text === '') throw new InvalidArgumentError(`The report ${path} is empty: ${advice}`)
    if (text.startsWith('peer ')) throw new InvalidArgumentError(`The report ${path} was made without --json: ${advice}`)
    // The cause quotes a part of the file.
    const options = hideSecrets(text) === text ? { cause } : {}
    throw new InvalidArgumentError(`The report ${path} is not JSON: ${advice}, and add nothing to it`, options)
  }
  const { checkReport } = await import('../../recovery/offline/migration/report.js')
  return checkReport(value, `The file ${path}`)
}

function reportLines (dataDir: string, { peer, namespaces }: MigrationReport): string[] {
  const waiting = namespaces.some(({ state }) => state === 'waiting')
  const steps = [
    'Nothing was changed. Stop all nodes, and the programs that hold locks. Then:',
    '1. On each voter, save its report (a group of one needs none):',
    '     raftmesh migrate --data DIR --json > FILE',
    '2. Keep each namespace on one voter: the one with the highest last term, and among those the highest last index.',
    shell`     raftmesh migrate --data ${dataDir} --keep NAMESPACE --report FILE --report FILE`,
    '3. On all other nodes, follow the cluster id that step 2 prints:',
    '     raftmesh migrate --data DIR --follow NAMESPACE --cluster ID'
  ]
  return [`peer ${peer}`, '', ...namespaces.flatMap(namespaceLines), ...waiting ? steps : ['All namespaces are migrated.']]
}

function namespaceLines ({ namespace, state, successor, group, problem }: NamespaceMigration): string[] {
  const rows = [['state', successor === undefined ? 'not migrated' : `${state}, as cluster ${successor}`]]
  if (group !== undefined) {
    rows.push(['old cluster', group.clusterId], ['voters', group.voters.join(' ')], ['last term', `${group.lastTerm}`],
      ['last index', `${group.lastIndex}`])
  } else if (problem !== undefined) rows.push(['PROBLEM', problem])
  else if (state === 'waiting') rows.push(['old cluster', 'none: this node has no data of it, and can only follow'])
  return [namespace, ...table(rows), '']
}

function resultLines ({ kept, followed, waiting, oldDirectory }: Migrated): string[] {
  return [
    ...Object.entries(kept).flatMap(([namespace, clusterId]) => [
      `${namespace} is now cluster ${clusterId}, and this node is its only member. On each other node, run:`,
      shell`  raftmesh migrate --data DIR --follow ${namespace} --cluster ${clusterId}`
    ]),
    ...Object.entries(followed).map(([namespace, clusterId]) => `${namespace} joins cluster ${clusterId} when this node starts.`),
    `The old data is in ${oldDirectory}. Delete that directory when all namespaces run on all nodes.`,
    waiting.length === 0 ? 'All namespaces are migrated: start this node.' : `Not migrated yet: ${waiting.join(', ')}`
  ]
}

const STEPS: Readonly<Record<MigrationProgress['step'], { readonly text: string, readonly unit?: string }>> = {
  copy: { text: 'saving the old data', unit: 'bytes' },
  switch: { text: 'changing the format' },
  clear: { text: 'freeing the space of the old data' },
  state: { text: 'converting the state', unit: 'bytes' },
  log: { text: 'converting the log', unit: 'entries' },
  leases: { text: 'ending leases', unit: 'leases' },
  finish: { text: 'finishing' }
}

/** Prints each step when it begins, and how far it is while it takes long. */
function progressPrinter (output: Output): (progress: MigrationProgress) => void {
  let last = { title: '', at: 0 }
  return ({ step, namespace, done, total }) => {
    const { text, unit } = STEPS[step]
    const title = namespace === undefined ? text : `${namespace}: ${text}`
    const at = systemClock.now()
    if (title === last.title && at - last.at < PROGRESS_MS) return
    last = { title, at }
    const amount = [done, total ?? []].flat().map(count => count.toLocaleString('en-US')).join(' of ')
    output.err(done === 0 ? title : `${title}, ${amount} ${unit}`)
  }
}

export const migrateCommands = {
  migrate: {
    positionals: [],
    summary: 'report on a data directory of format 1, or migrate its namespaces, on a node that is not running',
    options: {
      keep: {
        type: 'string', multiple: true, value: 'NS',
        help: 'make a new group from the data of this node, on one voter only (repeatable)'
      },
      report: {
        type: 'string', multiple: true, value: 'FILE',
        help: 'with --keep: output of "migrate --json" on another voter (repeatable)'
      },
      machine: {
        type: 'string', value: 'KIND',
        help: 'with --keep: built-in or own, if the data does not show which state machine it has'
      },
      follow: {
        type: 'string', multiple: true, value: 'NS',
        help: 'set the data aside, and join the group that another node kept (repeatable)'
      },
      cluster: { type: 'string', multiple: true, value: 'ID', help: 'for each --follow: the cluster id that --keep printed' },
      ...stopped
    },
    run: runMigrate
  }
} as const satisfies Record<string, Command>
