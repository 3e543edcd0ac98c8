/** Up to format 6, each row and record was an entry of LevelDB. Only the migration and the commands that only read use this reader. */
import { concat, concatShared, isBefore } from '../../base/bytes.js'
import { CodecError, readU64, verifyChecksum } from '../../base/codec.js'
import { corruptError, decodeStored, GENERATION_PARTS } from '../../storage/index.js'
import { isRowKey, KvKeys, NUMBERS_BYTES, ROW_HEADS, TIMED_NUMBERS_BYTES } from '../rows/kv-rows.js'
import type { ReadOptions, RowSource, RowView, SlotStorage, StoredRow } from '../../storage/index.js'

const ROW = 2
const RECORD = 3
const TIMED_ROW = 5

/**
 * Returns a row in today's encoding. It was: format, CRC-32 over the key and the rest, the numbers of today's row, value.
 *
 * @throws CodecError
 */
function convertOldRow (key: Uint8Array, checksummed: Uint8Array): Uint8Array {
  const isTimed = checksummed[0] === TIMED_ROW
  const body = verifyChecksum(isTimed ? TIMED_ROW : ROW, key, checksummed)
  const numbers = isTimed ? TIMED_NUMBERS_BYTES : NUMBERS_BYTES
  if (body.length < numbers) throw new CodecError(`it has only ${checksummed.length} bytes`)
  // A number that is too large must count as damage, and later readers do not expect one.
  for (let at = 0; at < numbers; at += 8) readU64(body, at)
  return concatShared([ROW_HEADS[numbers], body])
}

/** Shows the old rows of a generation as segments would have them. Nothing may write or delete them meanwhile. */
export class OldRows implements RowSource {
  readonly #prefix: Uint8Array

  constructor (private readonly parts: SlotStorage, generation: number) {
    this.#prefix = new KvKeys(parts.namespace, parts.slot).generation(generation)
  }

  get (key: Uint8Array): Uint8Array | undefined {
    const at = concat(this.#prefix, key)
    const stored = this.parts.store.getNow(at)
    return stored && this.#convert(at, stored)
  }

  view (): RowView {
    const read: RowView['read'] = options => this.#read(options)
    return { read, readParts: read, [Symbol.dispose]: () => {} }
  }

  async * #read ({ gte, lt, reverse = false, limit, share }: ReadOptions): AsyncGenerator<StoredRow[]> {
    const { oldRows, oldRowsEnd } = GENERATION_PARTS
    const [prefix, from, to] = [this.#prefix, isBefore(gte, oldRows) ? oldRows : gte, isBefore(lt, oldRowsEnd) ? lt : oldRowsEnd]
    let last: Uint8Array | undefined
    for await (const page of this.parts.store.range({ gte: concat(prefix, from), lt: concat(prefix, to), reverse, limit })) {
      const rows: StoredRow[] = []
      for (const [at, stored] of page) {
        if (share?.isOver === true) await share.turn()
        // A damaged file can return keys in any order.
        if (last !== undefined && !(reverse ? isBefore(at, last) : isBefore(last, at))) {
          throw corruptError(this.parts.namespace, 'its rows are out of order')
        }
        rows.push([(last = at).subarray(prefix.length), this.#convert(at, stored)])
      }
      yield rows
    }
  }

  #convert (at: Uint8Array, stored: Uint8Array): Uint8Array {
    const { namespace, vault } = this.parts
    const key = at.subarray(this.#prefix.length)
    return isRowKey(key)
      ? decodeStored(namespace, 'a row', () => convertOldRow(key.subarray(1), vault.open(at, stored)))
      : decodeStored(namespace, 'a lease or session', () => verifyChecksum(RECORD, at, vault.open(at, stored)))
  }
}
