import { isBytes } from '../../base/realms.js'
import { InvalidArgumentError, QuotaExceededError, TooLargeError } from '../../errors.js'
import { checkBoolean, checkDuration, describe, toBytes, toKeyBytes } from '../../base/arguments.js'
import { MAX_COMMAND_BYTES, MAX_KEY_TTL } from '../../base/size-limits.js'
import { warnOnce } from '../../base/warn.js'
import { isUnixSeconds } from '../shared/unix-seconds.js'
import type { Duration } from '../../base/values.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { KeyValue, Row, Value } from '../key-value.js'

export interface ImportedEntry {
  readonly key: string | Uint8Array
  readonly value: Value
  /** Time to live in ms, which counts from the write of the entry. Default: the key is permanent. */
  readonly ttl?: Duration | undefined
}

/** An entry for `importEntries`. A `ttl` of `null` or -1 makes the key permanent, as in the exports of other systems. */
export type EntryToImport = Omit<ImportedEntry, 'ttl'> & { readonly ttl?: Duration | null | undefined }

export interface ImportOptions extends AbortOptions {
  /** Makes all keys permanent, for entries whose field `ttl` means something else. Default false. */
  readonly ignoreTtl?: boolean | undefined
  /** Called at the end if keys have got a ttl. Without it, a ttl of less than ten seconds causes a warning. */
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
 * Writes existing data into a namespace, in batches. These are ordinary writes, so an import that was interrupted can simply be repeated.
 * Resolves with the number of entries that it has written. It leaves out rows of another namespace that have a lease.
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
  const { signal, onProgress, onTtls = warnOfShortTtls } = options
  const ignoreTtl = checkBoolean(options.ignoreTtl, false, 'ignoreTtl')
  if (typeof onTtls !== 'function') throw new InvalidArgumentError(`onTtls must be a function, got ${describe(onTtls)}`)
  const ttls = { count: 0, shortestMs: Infinity }
  let batch: Array<{ type: 'set', key: Uint8Array, value: Uint8Array, ttl?: number }> = []
  let bytes = 0
  let written = 0
  const write = async (): Promise<void> => {
    if (batch.length === 0) return
    await target.batch(batch, { signal }).catch((cause: unknown) => {
      if (!(cause instanceof TooLargeError)) throw cause
      const which = batch.length === 1 ? `entry ${written + 1}` : `entries ${written + 1} to ${written + batch.length}`
      const Refusal = cause instanceof QuotaExceededError ? QuotaExceededError : TooLargeError
      throw new Refusal(`Cannot import ${which}: ${cause.message}. ${written} entries were written before`, { cause })
    })
    written += batch.length
    batch = []
    bytes = 0
    onProgress?.(written)
  }
  for await (const entry of entries) {
    if (isLeasedRow(entry)) {
      warnOfLeases()
      continue
    }
    const size = sizeOf(entry.key) + sizeOf(entry.value)
    if (size > MAX_COMMAND_BYTES) {
      await write()
      throw new TooLargeError(`Cannot import entry ${written + 1}: it has ${size} bytes, and no namespace accepts more than ` +
        `${MAX_COMMAND_BYTES}. ${written} entries were written before`)
    }
    const [key, value] = [toKeyBytes(entry.key, 'A key'), toBytes(entry.value, 'A value')]
    if (batch.length === BATCH_ENTRIES || bytes + size > BATCH_BYTES) await write()
    const isPermanent = ignoreTtl || (entry.ttl ?? -1) === -1
    const ttl = isPermanent ? undefined : checkTtl(entry.ttl, `The ttl of entry ${written + batch.length + 1}`)
    if (ttl !== undefined) Object.assign(ttls, { count: ttls.count + 1, shortestMs: Math.min(ttls.shortestMs, ttl) })
    warnIfDate(ttl)
    batch.push({ type: 'set', key, value, ...ttl === undefined ? {} : { ttl } })
    bytes += size
  }
  await write()
  if (ttls.count > 0) onTtls(ttls)
  return written
}

/** Recognizes a row of another namespace, such as those of `rows()`, whose key has a lease. */
function isLeasedRow ({ modRevision, lease = 0 }: Partial<Omit<Row, keyof EntryToImport>> & EntryToImport): boolean {
  return modRevision !== undefined && lease !== 0
}

export function warnOfLeases (): void {
  warnOnce('RAFTMESH_LEASE_DROPPED', 'The import has left out keys that have a lease, because they would be permanent without it')
}

function warnOfShortTtls ({ count, shortestMs }: { count: number, shortestMs: number }): void {
  if (shortestMs >= PLAUSIBLE_TTL_MS) return
  warnOnce('RAFTMESH_DURATION_UNIT', `${count} imported keys expire, the first after ${shortestMs} ms, because their entries have a ` +
    'field ttl. If it means something else, import them again with the option ignoreTtl')
}

/** DynamoDB and others store the date of the expiry as `ttl`. Whole hours were meant as a duration. */
function warnIfDate (ttl = 0): void {
  const when = isUnixSeconds(ttl / 1_000) ? 'decades' : isUnixSeconds(ttl) && ttl % 3_600_000 !== 0 ? 'about three weeks' : undefined
  if (when === undefined) return
  warnOnce('RAFTMESH_DURATION_UNIT', `The ttl of an imported entry is read as the ms that are left, so its key expires in ${when}. ` +
    'If it is a date, convert it to the time that is left, and import again')
}

/** Returns a ttl in ms. `what` begins the message of the InvalidArgumentError. */
export function checkTtl (ttl: unknown, what: string): number { return checkDuration(ttl, 0, what, { min: 1, max: MAX_KEY_TTL }) }

/** Returns the number of bytes without copying them, or 0 for a value that `toBytes` refuses. */
function sizeOf (value: unknown): number { return typeof value === 'string' || isBytes(value) ? Buffer.byteLength(value) : 0 }
