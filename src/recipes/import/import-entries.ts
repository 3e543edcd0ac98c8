import { isBytes } from '../../base/realms.js'
import { InvalidArgumentError, QuotaExceededError, RaftMeshError, TooLargeError, withMessage } from '../../errors.js'
import { checkBoolean, checkDuration, checkOptions, describe, toBytes, toKeyBytes } from '../../base/arguments.js'
import { MAX_COMMAND_BYTES, MAX_KEY_TTL } from '../../base/size-limits.js'
import { looksLikeDate, parseNumber } from '../../base/values.js'
import { BulkWriter } from '../shared/bulk-writer.js'
import { isUnixSeconds } from '../shared/doubtful-dates.js'
import type { Duration } from '../../base/values.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { KeyValue, Row, Value } from '../key-value.js'

export interface ImportedEntry {
  readonly key: string | Uint8Array
  readonly value: Value
  /**
   * Time to live in ms, which counts from the write of the entry. Default: the key is permanent. One that is shorter than ten seconds, or
   * looks like a date, needs a unit, as in `'300ms'`.
   */
  readonly ttl?: Duration | undefined
}

/** An entry for `importEntries`. A `ttl` of `null` or -1 makes the key permanent, as in the exports of other systems. */
export type EntryToImport = Omit<ImportedEntry, 'ttl'> & { readonly ttl?: Duration | null | undefined }

export interface ImportOptions extends AbortOptions {
  /** Makes all keys permanent, for entries whose field `ttl` means something else. Default false. */
  readonly ignoreTtl?: boolean | undefined
  /** Called at the end if keys have got a ttl. */
  readonly onTtls?: ((ttls: { readonly count: number, readonly shortestMs: number }) => void) | undefined
  /** Called after each batch with the number of entries that are written so far. */
  readonly onProgress?: ((written: number) => void) | undefined
}

/** Limits of a batch. It is small enough that other writes need not wait long. */
const BATCH_ENTRIES = 500
const BATCH_BYTES = 512 * 1024
/** A shorter ttl was probably meant in seconds, or not as a ttl of the key at all. */
const PLAUSIBLE_TTL_MS = 10_000

/**
 * Writes existing data into a namespace, in batches. Resolves with the number of entries.
 *
 * On a member or a client, the import goes on through timeouts, overload and changes of leader, and applies each batch once. It fails if
 * the group does not confirm a batch within two minutes, or within four request timeouts if that is longer. The error says how many
 * entries were written.
 *
 * @example
 *
 * ```ts
 * await pipeline(createReadStream('data.jsonl'), parseEntries, async entries => await importEntries(cluster, entries))
 * ```
 */
export async function importEntries (
  target: Pick<KeyValue, 'batch'>, entries: AsyncIterable<EntryToImport>, options: ImportOptions = {}
): Promise<number> {
  checkOptions(options, ['ignoreTtl', 'onTtls', 'onProgress', 'signal'], 'the options of importEntries')
  const { signal, onProgress = () => {}, onTtls = () => {} } = options
  const ignoreTtl = checkBoolean(options.ignoreTtl, false, 'ignoreTtl')
  for (const [name, listener] of Object.entries({ onTtls, onProgress })) {
    if (typeof listener !== 'function') throw new InvalidArgumentError(`${name} must be a function, got ${describe(listener)}`)
  }
  const ttls = { count: 0, shortestMs: Infinity }
  let batch: Array<{ type: 'set', key: Uint8Array, value: Uint8Array, ttl?: ImportedEntry['ttl'] }> = []
  let bytes = 0
  let written = 0
  await using writer = new BulkWriter(target, signal)
  const write = async (): Promise<void> => {
    if (batch.length === 0) return
    await writer.write(async kv => await kv.batch(batch, { signal })).catch((cause: unknown) => {
      throw cause === signal?.reason ? cause : batchError(cause, written, batch.length)
    })
    written += batch.length
    batch = []
    bytes = 0
    onProgress(written)
  }
  for await (const entry of entries) {
    const size = sizeOf(entry.key) + sizeOf(entry.value)
    if (size > MAX_COMMAND_BYTES) {
      await write()
      throw new TooLargeError(`Cannot import entry ${written + 1}: it has ${size} bytes, and no namespace accepts more than ` +
        `${MAX_COMMAND_BYTES}. ${written} entries were written before`)
    }
    const [key, value] = [toKeyBytes(entry.key, 'A key'), toBytes(entry.value, 'A value')]
    if (batch.length === BATCH_ENTRIES || bytes + size > BATCH_BYTES) await write()
    const isPermanent = ignoreTtl || (entry.ttl ?? -1) === -1
    const ttl = isPermanent ? undefined : checkTtl(ttlOf(entry), `The ttl of entry ${written + batch.length + 1}`)
    if (ttl !== undefined) Object.assign(ttls, { count: ttls.count + 1, shortestMs: Math.min(ttls.shortestMs, ttl) })
    const doubt = doubtAbout(entry, isPermanent)
    if (doubt !== undefined) {
      throw new InvalidArgumentError(`Cannot import entry ${written + batch.length + 1}: ${doubt}. ${written} entries were written before`)
    }
    batch.push({ type: 'set', key, value, ...ttl === undefined ? {} : { ttl: looksLikeDate(ttl) ? `${ttl}ms` : ttl } })
    bytes += size
  }
  await write()
  if (ttls.count > 0) onTtls(ttls)
  return written
}

/** Returns the error for a batch of `count` entries that has failed after `written` others. */
function batchError (cause: unknown, written: number, count: number): unknown {
  if (!(cause instanceof RaftMeshError)) return cause
  const which = count === 1 ? `entry ${written + 1}` : `entries ${written + 1} to ${written + count}`
  const message = `Cannot import ${which}: ${cause.message}. ${written} entries were written before`
  if (cause instanceof QuotaExceededError) return new QuotaExceededError(message, { cause })
  if (cause instanceof TooLargeError) return new TooLargeError(message, { cause })
  const doubt = cause.outcome === 'unknown' ? `, and ${which} may be written too` : ''
  const advice = written === 0 ? 'Repeat the import' : `Import the entries from ${written + 1} on, or repeat the whole import`
  // An import that has written something was not refused.
  return Object.assign(withMessage(cause, `${message}${doubt}. ${advice}`), { outcome: written === 0 ? cause.outcome : 'unknown' })
}

type EntryOrRow = EntryToImport & Partial<Pick<Row, 'modRevision' | 'lease'>>

/** The ttl of a row is what a namespace has stored, so it is in ms whatever it looks like. */
const ttlOf = ({ ttl, modRevision }: EntryOrRow): unknown => modRevision !== undefined && typeof ttl === 'number' ? `${ttl}ms` : ttl

/** Returns why an entry would probably expire at another time than was meant. */
function doubtAbout (entry: EntryOrRow, isPermanent: boolean): string | undefined {
  if (entry.modRevision === undefined) {
    const doubt = isPermanent ? undefined : doubtAboutTtl(entry.ttl)
    return doubt && `its ttl ${doubt}. Write it with a unit, such as '${entry.ttl}s' or '${entry.ttl}ms', or pass ignoreTtl`
  }
  if ((entry.lease ?? 0) === 0) return undefined
  return 'its key has a lease, and would become permanent. Leave out such rows, or pass only their key and value'
}

/**
 * Returns the end of a sentence about a ttl without a unit that was probably not meant in ms. DynamoDB and others store the date of the
 * expiry as `ttl`. Whole hours were meant as a duration.
 */
export function doubtAboutTtl (ttl: unknown): string | undefined {
  const ms = typeof ttl === 'string' ? parseNumber(ttl) : ttl
  if (typeof ms !== 'number') return undefined
  if (ms < PLAUSIBLE_TTL_MS) return `has no unit, and as ms it would delete the key after ${ms / 1_000} s`
  const isDate = looksLikeDate(ms) || (ms % 3_600_000 !== 0 && isUnixSeconds(ms))
  return isDate ? 'has no unit, and looks like a date, but must be the time that is left' : undefined
}

/** Returns a ttl in ms. `what` begins the message of the InvalidArgumentError. */
export function checkTtl (ttl: unknown, what: string): number { return checkDuration(ttl, 0, what, { min: 1, max: MAX_KEY_TTL }) }

/** Returns the number of bytes without copying them, or 0 for a value that `toBytes` refuses. */
function sizeOf (value: unknown): number { return typeof value === 'string' || isBytes(value) ? Buffer.byteLength(value) : 0 }
