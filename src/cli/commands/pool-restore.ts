import { checkNamespace } from '../../api/validate.js'
import { countedLine, noCountTime } from '../counted-time.js'
import { STANDARD_STREAM } from '../input-file.js'
import { keyRing } from '../key-file.js'
import { errorText, printProgress, toJson } from '../output.js'
import { reachNode, requestTimeout } from '../reach.js'
import { eachRequest, reach, rights } from '../shared-options.js'
import { UsageError } from '../usage-error.js'
import type { PoolAdopted, PoolAdoptOptions, PoolAdoptProgress, PoolRestoreResult } from '../../api/api.js'
import type { PoolRestorer } from '../../addons/pool/restore/restorer.js'
import type { Command, OptionSpec, Parsed, RunContext } from '../command.js'

/** Shortest time between two lines about the bytes that were sent, in ms. */
const PROGRESS_MS = 2_000

async function withRestorer (
  parsed: Parsed, context: RunContext, task: (restorer: PoolRestorer, options: PoolAdoptOptions) => Promise<number>
): Promise<number> {
  const [pool] = parsed.positionals
  const { signal } = context
  checkNamespace(pool)
  const init = { encryptionKey: await keyRing(parsed), timeoutMs: requestTimeout(parsed), signal }
  const options = {
    missingStayOff: parsed.flag('missing-stay-off'), maxLeaseWait: parsed.number('max-lease-wait'), signal,
    countTime: !parsed.flag('no-count-time'), onProgress: progressPrinter(parsed, context)
  }
  const { withPoolRestorer } = await import('../reach-pool.js')
  await using node = await reachNode(parsed, { signal })
  return await withPoolRestorer(node, pool, init, async restorer => await task(restorer, options))
}

function progressPrinter (parsed: Parsed, { output }: RunContext): (progress: PoolAdoptProgress) => void {
  const json = parsed.flag('json')
  let shownAt = performance.now()
  return ({ name, step, bytes, total, waitMs = 0, result, done, count }) => {
    const show = (fields: object, text: string): void => {
      printProgress(output, json, { level: 'info', name, step, ...fields }, `raftmesh: ${text}`, ['name'])
      shownAt = performance.now()
    }
    if (result !== undefined) show({ outcome: result.outcome, done, count }, `${done} of ${count}: ${name}: ${result.outcome}`)
    else if (step === 'leases') show({ waitMs }, `${name}: waiting ${Math.ceil(waitMs / 1_000)} s for the old group's leases`)
    else if (step === 'backup') show({}, `${name}: it serves again, and its first backup is being made`)
    else if (step === 'sending' && performance.now() - shownAt >= PROGRESS_MS) {
      show({ bytes, total }, `${name}: sent ${bytes}${total === undefined ? '' : ` of ${total}`} bytes`)
    }
  }
}

function adoptedLine (pool: string, { name, clusterId, backup, countedMs = 0 }: PoolAdopted): string {
  const how = backup === undefined ? 'recovered' : `restored from the backup of ${backup.namespace} of ${backup.createdAt}`
  return `${pool}/${name} is ${how}, as cluster ${clusterId}. ${countedLine(countedMs)}`
}

function warnOfMissingBackup (parsed: Parsed, { output }: RunContext, { name, backedUp }: PoolAdopted): void {
  // The JSON has the field.
  if (backedUp !== false || parsed.flag('json')) return
  output.err(`raftmesh: ${name} has no new backup yet. Until it has, a restore of the pool takes its state from before this command. ` +
    '"raftmesh pool backup" waits for one, or says why it fails')
}

/** Prints the results of a whole pool. Returns the exit code. */
function printResults (parsed: Parsed, context: RunContext, results: readonly PoolRestoreResult[]): number {
  const { output } = context
  for (const result of results) if (result.outcome === 'restored') warnOfMissingBackup(parsed, context, result)
  const count = (outcome: PoolRestoreResult['outcome']): number => results.filter(result => result.outcome === outcome).length
  if (parsed.flag('json')) {
    output.out(toJson(results.map(result => {
      return result.outcome === 'failed' ? { ...result, error: { name: result.error.name, message: errorText(result.error) } } : result
    })))
  } else {
    for (const result of results) if (result.outcome === 'failed') output.out(`FAILED ${result.name}: ${errorText(result.error)}`)
    output.out(`${parsed.positionals[0]}: ${count('restored')} restored, ${count('skipped')} there already, ` +
      `${count('deleted')} left deleted, ${count('failed')} failed`)
    const counted = results.flatMap(result => result.outcome === 'restored' ? [result.countedMs ?? 0] : [])
    if (counted.length > 0) output.out(`For the oldest backup: ${countedLine(counted.reduce((a, b) => Math.max(a, b)))}`)
    if (parsed.flag('replace') && count('skipped') > 0) {
      output.err('raftmesh: names that were just restored keep the writes since then. To set one back again, give its --name')
    }
  }
  return count('failed') === 0 ? 0 : 1
}

async function runRestore (parsed: Parsed, context: RunContext): Promise<number> {
  const [pool] = parsed.positionals
  const [names, from, backup, clusterId] = [parsed.list('name'), parsed.text('from'), parsed.text('backup'), parsed.text('cluster')]
  const replace = parsed.flag('replace')
  if (parsed.flag('cancel')) return await runCancel(parsed, context)
  if (from === undefined) throw new UsageError('pool restore needs --from with the place of the backups, or a file', 'pool restore')
  if (names.length !== 1 && (backup ?? clusterId) !== undefined) {
    throw new UsageError('--backup and --cluster choose the backup of one namespace: give exactly one --name', 'pool restore')
  }
  const isInput = from === STANDARD_STREAM
  if (isInput && names.length !== 1) {
    throw new UsageError('--from - reads the backup of one namespace from standard input: give exactly one --name', 'pool restore')
  }
  return await withRestorer(parsed, context, async (restorer, options) => {
    if (names.length !== 1) {
      return printResults(parsed, context, await restorer.restoreAll({ ...options, from, replace, ...names.length > 0 ? { names } : {} }))
    }
    const adopted = await restorer.restore(names[0], { ...options, from: isInput ? process.stdin : from, backup, clusterId, replace })
    warnOfMissingBackup(parsed, context, adopted)
    context.output.out(parsed.flag('json') ? toJson(adopted) : adoptedLine(pool, adopted))
    return 0
  })
}

async function runCancel (parsed: Parsed, context: RunContext): Promise<number> {
  const names = parsed.list('name')
  if (names.length === 0) throw new UsageError('--cancel needs --name: "raftmesh pool ls" shows what is restoring', 'pool restore')
  return await withRestorer(parsed, context, async (restorer, { signal }) => {
    let code = 0
    for (const name of names) {
      const cancelled = await restorer.cancelRestore(name, { signal })
      const text = cancelled ? 'its restore or recovery is given up' : 'no restore or recovery is under way that could be given up'
      context.output.out(parsed.flag('json') ? toJson({ name, cancelled }) : `${parsed.positionals[0]}/${name}: ${text}`)
      if (!cancelled) code = 1
    }
    return code
  })
}

async function runRecover (parsed: Parsed, context: RunContext): Promise<number> {
  const [pool, name] = parsed.positionals
  return await withRestorer(parsed, context, async (restorer, options) => {
    const adopted = await restorer.recover(name, { ...options, force: parsed.flag('force') })
    context.output.out(parsed.flag('json') ? toJson(adopted) : adoptedLine(pool, adopted))
    return 0
  })
}

const adoptOptions = {
  'missing-stay-off': { type: 'boolean', help: 'confirm that the nodes of the old group that are down stay off' },
  'max-lease-wait': {
    type: 'string', value: 'MS', least: 0,
    help: "wait at most this long for the old group's leases; a lock may then have two holders (default: no limit)"
  },
  ...noCountTime,
  ...rights,
  ...reach,
  timeout: eachRequest
} as const satisfies Record<string, OptionSpec>

export const poolRestoreCommands = {
  'pool restore': {
    positionals: ['POOL'],
    summary: 'restore all namespaces of a running pool from their backups, or those of --name',
    options: {
      from: {
        type: 'string', value: 'PLACE', takesStream: true,
        help: 'directory or s3://bucket/prefix with the backups; with one --name, also a file, or - for standard input'
      },
      name: { type: 'string', multiple: true, value: 'NAME', help: 'restore only this name, also if it was deleted (repeatable)' },
      backup: { type: 'string', value: 'NAME', help: 'with one --name: name of a stored backup, or its beginning (default: the newest)' },
      cluster: { type: 'string', value: 'ID', help: 'with one --name: take the newest backup of the group with this cluster id' },
      replace: { type: 'boolean', help: 'set a namespace that exists back to the backup; its data is set aside' },
      cancel: { type: 'boolean', help: 'give up the restore or recovery of --name' },
      ...adoptOptions
    },
    run: runRestore
  },
  'pool recover': {
    positionals: ['POOL', 'NAME'],
    summary: 'continue a namespace that has lost its majority for good, from its most recent copy',
    options: { force: { type: 'boolean', help: 'recover although a majority of its copies seems to be up' }, ...adoptOptions },
    run: runRecover
  }
} as const satisfies Record<string, Command>
