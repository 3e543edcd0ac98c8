import { MAX_COMMAND_BYTES } from '../base/size-limits.js'
import { decodeBlock, encodeBlock } from '../raft/block.js'
import type { Entry } from '../raft/types.js'

/** A block ends when it has this many entries, or this many bytes of commands. */
const BLOCK_ENTRIES = 1024
const BLOCK_BYTES = 1024 * 1024
export const MAX_LOG_BLOCK = 2 * (BLOCK_BYTES + MAX_COMMAND_BYTES)

const EMPTY = new Uint8Array(0)

/** The last entry before a block. */
type Position = Pick<Entry, 'index' | 'term'>

/** Packs the log of a backup into blocks. It keeps only the commands, because a backup has no members and no open requests. */
export async function * encodeLog (log: AsyncIterable<readonly Entry[]>): AsyncGenerator<Uint8Array> {
  let block: Entry[] = []
  let bytes = 0
  for await (const page of log) {
    for (const entry of page) {
      block.push(entry.kind === 'command' ? { ...entry, note: undefined } : { ...entry, kind: 'noop', data: EMPTY })
      bytes += entry.data.length
      if (block.length < BLOCK_ENTRIES && bytes < BLOCK_BYTES) continue
      yield encodeBlock(block)
      block = []
      bytes = 0
    }
  }
  if (block.length > 0) yield encodeBlock(block)
}

/** Unpacks a block. Throws unless it continues the log after `previous`, and ends at or before `lastIndex`. */
export function decodeLogBlock (block: Uint8Array, previous: Position, lastIndex: number): Entry[] {
  const entries = decodeBlock(block)
  const first = entries.at(0)
  if (first?.index !== previous.index + 1 || first.term < previous.term || previous.index + entries.length > lastIndex) {
    throw new Error(`its log does not continue after index ${previous.index}`)
  }
  // The first entry of every group is its configuration.
  if (entries.some(({ kind, index }) => kind === 'config' || (index === 1 && kind !== 'noop'))) {
    throw new Error('its log has an entry of the wrong kind')
  }
  return entries
}
