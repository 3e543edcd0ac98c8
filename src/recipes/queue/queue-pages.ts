import { checkInteger, checkOptions } from '../../base/arguments.js'
import { TooLargeError } from '../../errors.js'
import { decodeExtras, decodeNotes } from '../../kv/rules/queue-extras.js'
import { sequenceOf } from '../../kv/rules/queue-rows.js'
import type { QueueKeys } from '../../kv/rules/queue-rows.js'
import type { Row, ScanOptions } from '../key-value.js'
import type { RecipeContext } from '../shared/context.js'
import type { AbortOptions } from '../../base/async/signals.js'

export interface PeekOptions extends AbortOptions {
  /**
   * Maximum number of items. Default: all. A list holds up to 100,000 items and 64 MiB. Beyond that, a call without `limit`
   * and `after` throws TooLargeError, and any other ends there.
   */
  limit?: number | undefined
  /** Returns only the items behind the one with this sequence. To page, pass the last one of each list until a list is empty. */
  after?: number | undefined
}

/** The internal option that ends a list at a size in bytes, for a server that tells its caller whether more items follow. */
export const PAGE_BYTES = Symbol('page bytes')

export interface PageOptions extends PeekOptions { [PAGE_BYTES]?: number }

/** Maximum number of items whose rows or details are read at once. */
export const PAGE_ITEMS = 1_000
/** Number of items whose rows are read one by one at a time. Not more, because values may be large. */
export const SINGLE_READS = 10
const MAX_LISTED_ITEMS = 100_000
const MAX_LISTED_BYTES = 64 * 1024 * 1024

export type Pages<T extends Row = Row> = AsyncIterable<readonly T[]>

/** Checks the options of a list, and returns them with the number of rows to read at once. */
export function checkPaging (options: PeekOptions): { after: number | undefined, limit: number, signal: AbortSignal | undefined } {
  checkOptions(options, ['limit', 'after', 'signal'], 'the options of a list of items')
  const after = options.after === undefined ? undefined : checkInteger(options.after, 0, Number.MAX_SAFE_INTEGER, 'after')
  const limit = checkInteger(options.limit ?? PAGE_ITEMS, 1, MAX_LISTED_ITEMS, 'limit')
  return { after, limit: Math.min(limit, PAGE_ITEMS), signal: options.signal }
}

/**
 * Returns the rows of a list. `cursor` names the option that continues it. A caller who pages has that option, even if its value is
 * undefined in the first round.
 *
 * @throws TooLargeError if the list is too long, and the caller does not page
 */
export async function collect<T extends Row> (pages: Pages<T>, options: PageOptions, cursor: 'after' | 'before' = 'after'): Promise<T[]> {
  const limit = options.limit ?? Infinity
  const rows: T[] = []
  let bytes = 0
  for await (const page of pages) {
    for (const row of page) {
      bytes += row.value.length
      if (rows.length === MAX_LISTED_ITEMS || (rows.length > 0 && bytes > (options[PAGE_BYTES] ?? MAX_LISTED_BYTES))) {
        if (limit < Infinity || cursor in options) return rows
        throw new TooLargeError(`The list has more than ${MAX_LISTED_ITEMS} items or ${MAX_LISTED_BYTES / 2 ** 20} MiB: set limit, and ` +
          `pass the ${cursor === 'after' ? 'sequence' : 'place'} of the last item as ${cursor} until a list is empty`)
      }
      if (rows.push(row) === limit) return rows
    }
  }
  return rows
}

/** Yields the pages of a scan. */
export async function * scanPages ({ kv }: RecipeContext, options: ScanOptions): Pages {
  let { after } = options
  do {
    const page = await kv.scan({ ...options, after })
    yield page.rows
    after = page.next
  } while (after !== undefined)
}

/** Yields the rows whose keys are `keyOf` a sequence, in the order of those. */
export function bySequence (context: RecipeContext, keyOf: (sequence: number) => Uint8Array, options: PeekOptions): Pages {
  const { after, limit, signal } = checkPaging(options)
  return scanPages(context, { prefix: keyOf(0).slice(0, -8), after: after === undefined ? undefined : keyOf(after), limit, signal })
}

/**
 * The priorities of the items with which the last peeks of a handle have ended, by queue and sequence. The next page begins behind such an
 * item, which may have left the queue by then.
 */
const pageEnds = new WeakMap<RecipeContext['kv'], Map<string, number>>()
const MAX_PAGE_ENDS = 1_000

/** Returns the rows of ready items in the order in which they would be taken. */
export async function readInTakeOrder (context: RecipeContext, queue: string, keys: QueueKeys, options: PeekOptions): Promise<Row[]> {
  const { after, signal } = checkPaging(options)
  const ends = pageEnds.getOrInsertComputed(context.kv, () => new Map())
  const priority = after === undefined || after === 0
    ? Infinity
    : ends.get(`${queue} ${after}`) ?? decodeNotes(await context.kv.get(keys.notes(after), { signal })).priority
  const rows = await collect(byPriority(context, keys, priority, options), options)
  const last = rows.at(-1)
  if (last === undefined) return rows
  const name = `${queue} ${sequenceOf(last.key)}`
  ends.delete(name)
  ends.set(name, last.priority)
  if (ends.size > MAX_PAGE_ENDS) ends.delete(ends.keys().next().value as string)
  return rows
}

/** Yields the ready items behind `after`, which has the priority `from`. Only items with a priority above 0 are all in an index. */
async function * byPriority (
  context: RecipeContext, keys: QueueKeys, from: number, options: PeekOptions
): Pages<Row & { priority: number }> {
  const [{ kv }, { after, limit, signal }] = [context, options]
  const priorities = decodeExtras(await kv.get(keys.extras, { signal })).levels.map(level => level.priority).filter(value => value > 0)
  const within = (priority: number): PeekOptions => ({ after: priority === from ? after : undefined, limit, signal })
  for (const priority of priorities.filter(value => value <= from)) {
    for await (const index of bySequence(context, at => keys.priority(priority, at), within(priority))) {
      for (let i = 0; i < index.length; i += SINGLE_READS) {
        const reads = index.slice(i, i + SINGLE_READS).map(({ key }) => kv.read(keys.item('ready', sequenceOf(key) ?? 0), { signal }))
        yield (await Promise.all(reads)).flatMap(({ row }) => row === undefined ? [] : { ...row, priority })
      }
    }
  }
  // Many items with a priority may lie before the first one without.
  const plain = { ...within(0), limit: priorities.length === 0 ? limit : undefined }
  for await (const rows of bySequence(context, at => keys.item('ready', at), plain)) {
    if (rows.length === 0) continue
    const [first, last] = [rows[0], rows[rows.length - 1]].map(({ key }) => sequenceOf(key) ?? 0)
    const indexed = new Set<number | undefined>()
    for (const priority of priorities) {
      const span = { from: keys.priority(priority, first), to: keys.priority(priority, last + 1), signal }
      for await (const index of scanPages(context, span)) for (const { key } of index) indexed.add(sequenceOf(key))
    }
    yield rows.filter(({ key }) => !indexed.has(sequenceOf(key))).map(row => ({ ...row, priority: 0 }))
  }
}

/** Maps rows in portions, because each of them may need several reads. */
export async function inPortions<T, U> (rows: readonly T[], read: (portion: readonly T[]) => Promise<U[]>): Promise<U[]> {
  const all: U[] = []
  for (let i = 0; i < rows.length; i += PAGE_ITEMS) all.push(...await read(rows.slice(i, i + PAGE_ITEMS)))
  return all
}
