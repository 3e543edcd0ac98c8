import { isUnusable, nameOf } from '../../backup/store/catalog.js'
import { isReplacedUnheard, rivalOn, SHORT_ID } from '../../backup/store/rivalry.js'
import { backupChoice, backupFilter, backupProgress, backupStoreOf, fileOrTarget, noBackup, readBackupFile } from '../backup-target.js'
import { keyRing } from '../key-file.js'
import { errorText, printLines, table, toJson, warningLine } from '../output.js'
import { keyFile, reach } from '../shared-options.js'
import { UsageError } from '../usage-error.js'
import type { BackupStore, ListedBackup, NamespaceBackups } from '../../backup/store/index.js'
import type { Command, OptionSpec, Parsed, RunContext } from '../command.js'

async function selected (parsed: Parsed, store: BackupStore, signal: AbortSignal): Promise<ListedBackup[]> {
  const { matchingBackups } = await import('../../backup/store/index.js')
  return matchingBackups(await store.list({ namespace: parsed.text('namespace'), pool: parsed.text('pool'), signal }), backupFilter(parsed))
}

const subjectOf = (parsed: Parsed): string | undefined => parsed.text('namespace') ?? parsed.text('pool')

const newestOfEachGroup = (backups: readonly ListedBackup[]): ListedBackup[] => {
  return backups.filter((backup, at) => backup.namespace !== backups[at - 1]?.namespace || backup.clusterId !== backups[at - 1].clusterId)
}

async function runList (parsed: Parsed, { signal, output }: RunContext): Promise<number> {
  const store = await backupStoreOf(parsed, 'from')
  const all = await selected(parsed, store, signal)
  const backups = parsed.flag('newest') ? newestOfEachGroup(all) : all
  const json = parsed.flag('json')
  if (json) output.out(toJson(backups))
  else if (backups.length === 0) output.err(noBackup(parsed, store, subjectOf(parsed)).message)
  else {
    const rows = backups.map(backup => {
      const { namespace, clusterId, standing, createdAt, revision, bytes } = backup
      return [namespace, clusterId.slice(0, SHORT_ID), standing, createdAt, String(revision ?? '-'), String(bytes), nameOf(backup)]
    })
    printLines(output, table([['NAMESPACE', 'CLUSTER', 'STANDING', 'CREATED', 'REVISION', 'BYTES', 'NAME'], ...rows]))
  }
  for (const namespace of new Set(backups.filter(({ standing }) => standing === 'rival').map(backup => backup.namespace))) {
    const rivals = newestOfEachGroup(backups.filter(backup => backup.namespace === namespace))
    const histories = rivals.map(({ clusterId, history }) => history === undefined ? '' : `. ${clusterId.slice(0, SHORT_ID)}: ${history}`)
    output.err(warningLine(`Several groups have backups of ${namespace}, or its deletion is disputed: a restore needs --cluster, ` +
      `until you run "raftmesh backup choose"${histories.join('')}`, json))
  }
  return 0
}

async function runVerify (parsed: Parsed, context: RunContext): Promise<number> {
  const file = fileOrTarget(parsed, parsed.positionals.at(0), 'from', ['namespace', 'pool', 'cluster', 'backup'])
  if (file !== undefined) return await verifyFile(file, parsed, context)
  const { signal, output } = context
  const json = parsed.flag('json')
  const keys = await keyRing(parsed)
  const store = await backupStoreOf(parsed, 'from')
  const all = await selected(parsed, store, signal)
  if (all.length === 0) throw noBackup(parsed, store, subjectOf(parsed))
  let failures = 0
  for (const backup of parsed.flag('all') ? all : newestOfEachGroup(all)) {
    const onProgress = backupProgress(output, json, backup.namespace)
    const problem = await store.verify(backup, keys, { signal, onProgress }).then(() => undefined, (error: unknown) => {
      if (!isUnusable(error)) throw error
      failures++
      return { name: error.name, message: errorText(error) }
    })
    const title = `${backup.namespace} ${backup.clusterId.slice(0, SHORT_ID)} ${nameOf(backup)}`
    output.out(json ? toJson({ ...backup, ok: problem === undefined, error: problem }) : `${title}: ${problem?.message ?? 'ok'}`)
  }
  return failures === 0 ? 0 : 1
}

async function verifyFile (file: string, parsed: Parsed, context: RunContext): Promise<number> {
  const { verifyBackup } = await import('../../backup/store/verify.js')
  const pieces = await readBackupFile(file, parsed, context)
  const { namespace, clusterId, createdAt, revision } = await verifyBackup(pieces, await keyRing(parsed))
  const facts = { file, namespace, clusterId, createdAt, revision, ok: true }
  context.output.out(parsed.flag('json') ? toJson(facts) : `${file}: ok, ${namespace} of ${createdAt}`)
  return 0
}

const hasRivals = ({ groups }: NamespaceBackups): boolean => groups.some(({ standing }) => standing === 'rival')

async function runChoose (parsed: Parsed, { signal, output }: RunContext): Promise<number> {
  const [namespace, pool, json, { clusterId }] = [parsed.text('namespace'), parsed.text('pool'), parsed.flag('json'), backupFilter(parsed)]
  const sides = (['original', 'restored'] as const).filter(side => parsed.flag(side))
  if (clusterId === undefined ? sides.length !== 1 || subjectOf(parsed) === undefined : sides.length > 0 || namespace === undefined) {
    throw new UsageError('backup choose needs --namespace with --cluster, or else --namespace or --pool with one of --original and ' +
      '--restored', parsed.command)
  }
  const { chooseGroup } = await import('../../backup/store/index.js')
  const store = await backupStoreOf(parsed, 'from')
  const all = await store.namespaces({ namespace, pool, signal })
  const named = clusterId === undefined ? undefined : chooseGroup(all.at(0)?.backups ?? [], clusterId).at(0)
  if (all.length === 0 || (clusterId !== undefined && named === undefined)) throw noBackup(parsed, store, subjectOf(parsed))
  if (named === undefined && !all.some(hasRivals)) output.err(warningLine(`${subjectOf(parsed)} has no rivals: nothing was stored`, json))
  let code = 0
  for (const stored of all) {
    const warn = (text: string): void => { output.err(warningLine(`${stored.namespace}: ${text}`, json)) }
    const chosen = named ?? rivalOn(sides[0], stored.groups)
    if (chosen !== undefined) {
      const newest = await store.markChosen(stored, chosen.clusterId, { signal })
      const text = `cluster ${chosen.clusterId.slice(0, SHORT_ID)} is ${newest.standing}, and its newest backup is of ${newest.createdAt}`
      output.out(json ? toJson(newest) : `${stored.namespace}: ${text}`)
    } else if (hasRivals(stored)) {
      warn(`the place does not show which group is the ${sides[0]} one. Find it with "raftmesh backup ls", and choose it with --cluster`)
      code = 1
    } else if (sides[0] === 'original' && stored.groups.some(isReplacedUnheard)) {
      warn('a restored group has replaced another one, which has not objected. If that was a drill, choose the other one with --cluster')
    }
  }
  return code
}

const selection = {
  ...backupChoice,
  namespace: { type: 'string', short: 'n', value: 'NS', help: 'only backups of this namespace' },
  pool: { type: 'string', value: 'POOL', help: 'only backups of the namespaces of this pool' },
  json: reach.json
} as const satisfies Record<string, OptionSpec>

export const storedBackupCommands = {
  'backup ls': {
    positionals: [],
    summary: 'list the backups in a directory or bucket',
    options: { ...selection, newest: { type: 'boolean', help: 'only the newest backup of each group' } },
    run: runList
  },
  'backup choose': {
    positionals: [],
    summary: 'store which of several groups with backups of one name a restore takes',
    options: {
      from: selection.from,
      namespace: { ...selection.namespace, help: 'decide for this namespace' },
      pool: { ...selection.pool, help: 'decide for all namespaces of this pool that have rivals' },
      cluster: { ...selection.cluster, help: 'the group with this cluster id, or its beginning' },
      original: { type: 'boolean', help: 'the group that has worked on after a drill or a copy' },
      restored: { type: 'boolean', help: 'the group that the last restore has made' },
      json: selection.json
    },
    run: runChoose
  },
  'backup verify': {
    positionals: ['[FILE]'],
    summary: 'read and check a backup file, or the newest backups in a directory or bucket',
    options: { ...selection, all: { type: 'boolean', help: 'every backup, and not only the newest of each group' }, ...keyFile },
    run: runVerify
  }
} as const satisfies Record<string, Command>
