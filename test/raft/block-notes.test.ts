import { describe, expect, it } from 'vitest'
import { decodeLogBlock, encodeLog } from '../../src/backup/backup-log.js'
import { BlockError, decodeBlock, encodeBlock } from '../../src/raft/block.js'
import type { Entry } from '../../src/raft/types.js'

const plain: Entry = { index: 5, term: 2, kind: 'command', time: 9, data: Uint8Array.of(3, 0xdd) }
const noted: Entry = { ...plain, note: Uint8Array.of(0xaa, 0xbb) }

describe('a command with a note', () => {
  it('is packed in fixed bytes, which an older version reads as a noop', () => {
    expect([...encodeBlock([noted])]).toEqual([5, 1, 1, 2, 9, 6, 3, 2, 0xaa, 0xbb, 3, 0xdd])
    expect(encodeBlock([noted])).toEqual(encodeBlock([{ ...plain, kind: 'noop', data: Uint8Array.of(3, 2, 0xaa, 0xbb, 3, 0xdd) }]))
  })

  it.each([0, 1, 127, 128, 20_000])('of %d bytes is unpacked between other entries', length => {
    const note = new Uint8Array(length).fill(7)
    const entries = [plain, { ...plain, note }, { ...plain, note, data: new Uint8Array(0) }, plain].map((one, i) => ({ ...one, index: 5 + i }))
    expect(decodeBlock(encodeBlock(entries))).toEqual(entries)
  })

  it.each([[[3]], [[3, 2, 0xaa]]])('is damaged if the note is cut off: %j', data => {
    expect(() => decodeBlock(encodeBlock([{ ...plain, kind: 'noop', data: Uint8Array.from(data) }]))).toThrow(BlockError)
  })

  it('is in a backup without the note', async () => {
    const log = async function * (): AsyncGenerator<Entry[]> { yield [noted] }
    const block = (await encodeLog(log()).next()).value as Uint8Array
    expect(block).toEqual(encodeBlock([plain]))
    expect(decodeLogBlock(block, { index: 4, term: 2 }, 5)).toEqual([plain])
  })
})
