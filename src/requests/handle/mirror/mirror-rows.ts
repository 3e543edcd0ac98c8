import { byteString, copyOf } from '../../../base/bytes.js'
import { TooLargeError } from '../../../errors.js'
import type { PrepareValue } from '../../../recipes/mirror-types.js'
import type { ExpiredRows } from '../../protocol/queries.js'

/** Approximate memory of a row, without its key and value. */
const ROW_BYTES = 200

export interface MirrorRow<V> { readonly read: () => V, readonly bytes: number, readonly modRevision: number | undefined }
/** The key is a `byteString`. */
export type MirrorEntry<V> = readonly [key: string, row: MirrorRow<V>]
/** A key without a value is deleted. */
export interface RowChange { readonly key: Uint8Array, readonly value?: Uint8Array, readonly modRevision?: number }

export interface MirrorRowsInit<V> {
  /** Names the mirror in errors. */
  readonly name: string
  readonly maxBytes: number
  readonly prepare: PrepareValue<V>
}

/** The rows of one load of a mirror, with the changes since. */
export class MirrorRows<V> {
  readonly #rows = new Map<string, MirrorRow<V>>()
  #sorted: ReadonlyArray<MirrorEntry<V>> | undefined
  #bytes = 0
  #revision = 0
  #checkedRevision = 0
  #checkedAt = 0
  #expiredFrom: Uint8Array = new Uint8Array(0)

  /** @param clusterId - the group whose revisions these are */
  constructor (private readonly init: MirrorRowsInit<V>, readonly clusterId: string | undefined) {}

  get revision (): number { return this.#revision }
  /** No row is left that had expired at this revision, unless the group has deleted it up to {@link checkedAt}. */
  get checkedRevision (): number { return this.#checkedRevision }
  get checkedAt (): number { return this.#checkedAt }
  /** The position of the next page of expired rows. */
  get expiredFrom (): Uint8Array { return this.#expiredFrom }
  get size (): number { return this.#rows.size }

  get (key: Uint8Array): MirrorRow<V> | undefined { return this.#rows.get(byteString(key)) }

  /** Returns the rows in byte order. Later changes leave the result as it is. */
  sorted (): ReadonlyArray<MirrorEntry<V>> { return this.#sorted ??= [...this.#rows].sort(([a], [b]) => a < b ? -1 : 1) }

  /** Notes that no change up to this revision is missing. */
  reach (revision: number): void { this.#revision = Math.max(this.#revision, revision) }

  /** Drops a page of the rows that have expired at a revision, which these rows have reached. Undefined: there are none. */
  dropExpired (expired: ExpiredRows | undefined, revision: number): void {
    for (const { key, modRevision } of expired?.rows ?? []) {
      const row = this.get(key)
      if (row?.modRevision !== modRevision) continue
      this.#rows.delete(byteString(key))
      this.#bytes -= row.bytes
      this.#sorted = undefined
    }
    this.#expiredFrom = expired?.next ?? this.#expiredFrom
    this.#checkedAt = Math.max(this.#checkedAt, expired?.revision ?? 0)
    if (expired?.more !== true) this.#checkedRevision = Math.max(this.#checkedRevision, revision)
  }

  /**
   * Converts all values, which may take time, and then applies the changes in one step.
   *
   * @throws TooLargeError if the rows would exceed their limit. Nothing is changed then
   */
  async apply (changes: readonly RowChange[], revision: number): Promise<void> {
    const { name, maxBytes, prepare } = this.init
    const latest = new Map(changes.map(change => [byteString(change.key), change]))
    // The copy keeps a small value from holding a whole response in memory.
    const prepared = await Promise.all([...latest].map(async ([id, { key, value, modRevision }]) => ({
      id,
      row: value && { read: await prepare(copyOf(value), copyOf(key)), bytes: ROW_BYTES + key.byteLength + value.byteLength, modRevision }
    })))
    const bytes = prepared.reduce((sum, { id, row }) => sum + (row?.bytes ?? 0) - (this.#rows.get(id)?.bytes ?? 0), this.#bytes)
    if (bytes > maxBytes) {
      throw new TooLargeError(`${name} needs more than its limit of ${maxBytes} bytes: raise maxBytes, or choose a longer prefix`)
    }
    for (const { id, row } of prepared) {
      if (row === undefined) this.#rows.delete(id)
      else this.#rows.set(id, row)
    }
    this.#bytes = bytes
    this.#sorted = undefined
    this.reach(revision)
  }
}
