import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { systemClock } from '../base/async/clock.js'
import { BackupError, InvalidArgumentError } from '../errors.js'
import { STANDARD_STREAM } from './input-file.js'
import { isStandardOutput, writeNewFile } from './new-file.js'
import { printPieces, printProgress, toJson } from './output.js'
import { UsageError } from './usage-error.js'
import type { BackupHeader } from '../backup/backup-file.js'
import type { BackupFilter, BackupProgress, BackupStore } from '../backup/store/index.js'
import type { OptionSpec, Parsed, RunContext } from './command.js'
import type { Output } from './output.js'

/** Time between two lines of progress. */
export const PROGRESS_MS = 2_000

/** The options that name a backup target, and choose among those of a namespace. */
export const backupChoice = {
  from: { type: 'string', value: 'PLACE', help: 'directory or s3://bucket/prefix that has the backups' },
  cluster: { type: 'string', value: 'ID', help: 'with --from: only backups of the group with this cluster id, or its beginning' },
  backup: { type: 'string', value: 'NAME', help: 'with --from: only the backup with this name, or its beginning' }
} as const satisfies Record<string, OptionSpec>

/** Opens the target that an option names. */
export async function backupStoreOf (parsed: Parsed, option: 'from' | 'to'): Promise<BackupStore> {
  const target = parsed.text(option)
  const { command } = parsed
  if (target === undefined) throw new UsageError(`${command} needs --${option} with a directory or s3://bucket/prefix`, command)
  return (await import('../backup/store/index.js')).openBackupStore(target)
}

/** Returns the argument FILE, or undefined if the option names a target. `others` are the options that need a target. */
export function fileOrTarget (parsed: Parsed, file: string | undefined, option: 'from' | 'to', others: string[]): string | undefined {
  const { command } = parsed
  if ((file === undefined) === (parsed.text(option) === undefined)) {
    throw new UsageError(`${command} needs either a FILE or --${option} PLACE`, command)
  }
  const misplaced = file === undefined ? undefined : others.find(other => parsed.text(other) !== undefined)
  if (misplaced !== undefined) throw new UsageError(`--${misplaced} needs --${option} in place of a FILE`, command)
  return file
}

/** Returns a backup file, or standard input for `-`, as a stream, and prints the progress of reading it. */
export async function readBackupFile (file: string, parsed: Parsed, { signal, output }: RunContext): Promise<AsyncIterable<Uint8Array>> {
  const isInput = file === STANDARD_STREAM
  const unreadable = (cause: unknown): never => { throw new InvalidArgumentError(`Cannot read ${file}`, { cause }) }
  const facts = isInput ? undefined : await stat(file).catch(unreadable)
  if (facts?.isDirectory() === true) throw new InvalidArgumentError(`${file} is a directory: name it with --from`)
  const onProgress = backupProgress(output, parsed.flag('json'), file)
  const pieces = async function * (): AsyncGenerator<Uint8Array> {
    let bytes = 0
    for await (const piece of (isInput ? process.stdin : createReadStream(file)) as AsyncIterable<Buffer>) {
      signal.throwIfAborted()
      bytes += piece.length
      // A pipe has no size.
      onProgress({ step: 'read', bytes, total: Math.max(bytes, facts?.size ?? 0) })
      yield piece
    }
  }
  return pieces()
}

export const asOf = (revision: number | undefined): string => revision === undefined ? '' : ` as of revision ${revision}`

/** Writes a backup to a new file, or to standard output, and reports that. `facts` and `lines` add to the report as JSON and as text. */
export async function writeBackupFile (
  path: string, backup: AsyncIterable<Uint8Array>, output: Output, more: { json: boolean, facts?: object, lines?: readonly string[] }
): Promise<void> {
  let header: BackupHeader | undefined
  let bytes = 0
  const pieces = async function * (): AsyncGenerator<Uint8Array> {
    for await (const piece of backup) {
      header ??= JSON.parse(new TextDecoder().decode(piece)) as BackupHeader
      bytes += piece.length
      yield piece
    }
  }
  const isOutput = isStandardOutput(path)
  if (!isOutput) await writeNewFile(path, 'backup', pieces())
  else if (!await printPieces(output, pieces(), '')) {
    throw new BackupError('Standard output is closed or full, so the backup there is incomplete: check its reader or disk, and try again')
  }
  const { namespace, revision, key } = header as BackupHeader
  const sealed = key === undefined ? '' : `, sealed with key ${key.id}`
  const report = isOutput ? output.err : output.out
  const wrote = `wrote ${namespace}${asOf(revision)} to ${isOutput ? 'standard output' : path} (${bytes} bytes${sealed})`
  const lines = more.json ? [toJson({ file: path, bytes, revision, key: key?.id, ...more.facts })] : [wrote, ...more.lines ?? []]
  for (const line of lines) report(line)
}

/** Returns the choice of `--cluster` and `--backup`. */
export function backupFilter (parsed: Parsed): BackupFilter {
  const empty = ['cluster', 'backup'].find(option => parsed.text(option) === '')
  if (empty !== undefined) throw new UsageError(`--${empty} is empty: give it a value, or leave it out`, parsed.command)
  return { clusterId: parsed.text('cluster')?.toLowerCase(), name: parsed.text('backup') }
}

/** Returns the error for a choice that no backup matches. */
export function noBackup (parsed: Parsed, store: BackupStore, of: string | undefined): BackupError {
  const choice = ['cluster', 'backup'].flatMap(option => parsed.text(option) === undefined ? [] : [`--${option} ${parsed.text(option)}`])
  const what = `${of === undefined ? '' : ` of ${of}`}${choice.length === 0 ? '' : ` that matches ${choice.join(' ')}`}`
  return new BackupError(`${store.location} has no backup${what}: check the place and the names`)
}

/** Returns a listener that prints how far the work on a backup is, while it takes long. */
export function backupProgress (output: Output, json: boolean, subject: string): (progress: BackupProgress) => void {
  let shownAt = systemClock.now()
  return progress => {
    if (systemClock.now() - shownAt < PROGRESS_MS) return
    shownAt = systemClock.now()
    const amount = [progress.bytes, progress.total].map(count => count.toLocaleString('en-US')).join(' of ')
    const step = progress.step === 'write' ? 'writing' : 'reading'
    printProgress(output, json, { subject, ...progress }, `${subject}: ${step}, ${amount} bytes`)
  }
}
