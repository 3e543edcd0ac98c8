import { equalBytes } from '../../base/bytes.js'
import { ClosedError } from '../../errors.js'
import type { ByteRange } from '../../base/bytes.js'
import type { StoreSnapshot } from '../types.js'

type Pages = AsyncIterable<Array<[Uint8Array, Uint8Array]>>

/** A snapshot that has one prepared read for each of its ranges. */
export class RangeSnapshot implements StoreSnapshot {
  /** Undefined once the snapshot is closed. */
  #unread: Array<ByteRange & { pages: Pages }> | undefined

  constructor (reads: Array<ByteRange & { pages: Pages }>, private readonly release?: () => Promise<void>) { this.#unread = reads }

  range ({ gte, lt }: ByteRange): Pages {
    if (this.#unread === undefined) throw new ClosedError('This snapshot of the store is closed')
    const at = this.#unread.findIndex(read => equalBytes(read.gte, gte) && equalBytes(read.lt, lt))
    if (at === -1) throw new RangeError('This snapshot of the store was not made for this range, or the range has been read')
    return this.#unread.splice(at, 1)[0].pages
  }

  async close (): Promise<void> {
    this.#unread = undefined
    await this.release?.()
  }
}
