import { byteString, concat, equalBytes } from '../../base/bytes.js'
import { parseAppended } from '../../kv/rules/appended-keys.js'
import type { KvRow, TxnOp } from '../../kv/commands/kv-types.js'

type ReadOwn = (key: Uint8Array) => Promise<KvRow | undefined>

/** Returns whether two rows of one name are *twins*: each group has appended its own. */
export type AreTwins = (here: KvRow, other: KvRow) => boolean

export const isUnchanged = ({ createRevision, modRevision }: KvRow): boolean => createRevision === modRevision
const isFromMerge = (row: KvRow): boolean => isUnchanged(row) && row.modTime === undefined

/** Returns whether the rows are twins by their values. After an import, the number of an appended key need not be its revision. */
const differFromBirth: AreTwins = (here, other) =>
  parseAppended(other.key)?.isText === true && isUnchanged(here) && isUnchanged(other) && !equalBytes(here.value, other.value)

/** Returns the test for the rows of a page. A row was appended in its group if the number in its name is the revision that created it. */
export async function twinsIn (rows: readonly KvRow[], own: ReadOwn): Promise<AreTwins> {
  const named = rows.filter(({ key }) => parseAppended(key) !== undefined)
  const ownRows = await Promise.all(named.map(async ({ key }) => await own(key)))
  const [isOurs, isTheirs] = [appendedAmong(ownRows.filter(row => row !== undefined)), appendedAmong(named)]
  return (here, other) =>
    differFromBirth(here, other) || (isOurs(here) ? isTheirs(other) || isFromMerge(other) : isTheirs(other) && isFromMerge(here))
}

/** An import may write a key at the revision in its name by chance. The import's other keys under that prefix show this. */
function appendedAmong (rows: readonly KvRow[]): (row: KvRow) => boolean {
  const fits = ({ key, createRevision }: KvRow): boolean => parseAppended(key)?.number === createRevision
  const writeOf = ({ key, createRevision }: KvRow): string => `${createRevision} ${byteString(parseAppended(key)?.prefix ?? key)}`
  const imports = new Set(rows.filter(row => !fits(row)).map(writeOf))
  return row => fits(row) && !imports.has(writeOf(row))
}

/**
 * Decides which rows of a page are appended anew: the twins, and the later rows of their prefix that this group lacks, so that the order
 * stays. A row under `marks` tells later pages, and later leaders, that a prefix has had a twin.
 */
export class Reappends {
  /** The revision at which each prefix had its first twin. Infinity if that is in this page. */
  readonly #since = new Map<string, number | undefined>()

  constructor (private readonly marks: Uint8Array, private readonly own: ReadOwn, private readonly areTwins: AreTwins) {}

  /** Returns the operations that append the row anew. None if it keeps its name. */
  async plan (here: KvRow | undefined, row: KvRow, ttl: number | undefined): Promise<TxnOp[]> {
    const prefix = parseAppended(row.key)?.prefix
    if (prefix === undefined) return []
    const [name, mark] = [byteString(prefix), concat(this.marks, prefix)]
    if (!this.#since.has(name)) this.#since.set(name, (await this.own(mark))?.createRevision)
    const since = this.#since.get(name)
    // An earlier page may have given this name to another row.
    const follows = since !== undefined && (here === undefined || here.createRevision >= since)
    if (!follows && (here === undefined || !this.areTwins(here, row))) return []
    const append: TxnOp = { type: 'append', prefix, value: row.value, ...(ttl === undefined ? {} : { ttl }) }
    if (since !== undefined) return [append]
    this.#since.set(name, Infinity)
    return [append, { type: 'put', key: mark, value: new Uint8Array(0) }]
  }
}
