import { TaskLimit } from '../../scheduling/task-limit.js'
import { copyOf, equalBytes, isBefore } from '../../base/bytes.js'
import { ClosedError } from '../../errors.js'
import { openIterators } from './level-iterators.js'
import type { RangeOptions } from '../types.js'
import type { LevelIterator, PageReader, RootLevel } from './level-iterators.js'

/** The deprecated option of reads. */
export interface SnapshotOption {
  /** @deprecated Use `snapshot(ranges).range(range)`. This option takes only the result of `snapshot()` without ranges. */
  snapshot?: { close: () => Promise<void> }
}

/**
 * A view of all of LevelDB that later writes don't change, for the deprecated `snapshot()` without ranges. It holds no LevelDB snapshot,
 * see {@link openIterators}. Instead, all its reads take turns at one iterator for each direction.
 */
export class WholeSnapshot {
  readonly #iterators: LevelIterator[]
  readonly #turns = new TaskLimit(1)
  #closing: Promise<void> | undefined

  constructor (level: RootLevel, private readonly ended: () => void) { this.#iterators = openIterators(level, [{}, { reverse: true }]) }

  static reader (snapshot: object, options: RangeOptions): PageReader {
    if (!(snapshot instanceof WholeSnapshot)) throw new TypeError('The option snapshot takes only the result of snapshot() without ranges')
    return snapshot.#reader(options)
  }

  /** Waits for the pages that are being read. */
  async close (): Promise<void> {
    await (this.#closing ??= this.#turns.run(async () => {
      await Promise.all(this.#iterators.map(async iterator => { await iterator.close() })).finally(this.ended)
    }))
  }

  #reader ({ gte, lt, reverse = false, limit = Infinity }: RangeOptions): PageReader {
    const iterator = this.#iterators[reverse ? 1 : 0]
    /** The key next to the unread part of the range. A seek finds it too, so it is left out. */
    let passed = reverse ? lt : undefined
    let left = limit < 0 ? Infinity : limit
    const next = async (size: number): Promise<Array<[Uint8Array, Uint8Array]>> => {
      iterator.seek(passed ?? gte)
      let rows = await iterator.nextv(1)
      if (rows.length > 0 && passed !== undefined && equalBytes(rows[0][0], passed)) rows = []
      if (rows.length < size) rows.push(...await iterator.nextv(size - rows.length))
      const page = rows.filter(([key]) => !isBefore(key, gte) && isBefore(key, lt))
      left = page.length < rows.length ? 0 : left - page.length
      if (page.length > 0) passed = copyOf(page[page.length - 1][0])
      return page
    }
    return {
      nextv: async size => {
        if (this.#closing !== undefined) throw new ClosedError('This snapshot of the store is closed')
        return left === 0 ? [] : await this.#turns.run(async () => await next(Math.min(size, left)))
      },
      close: async () => {}
    }
  }
}
