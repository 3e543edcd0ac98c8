import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { CHUNK_BYTES, compress, decompress, MAX_STORED_CHUNK } from '../../../src/storage/group/chunks.js'

it('compresses base64, and a random value that is repeated', async () => {
  expect((await compress(Buffer.from(randomBytes(CHUNK_BYTES * 3 / 4).toString('base64')))).length).toBeLessThan(0.8 * CHUNK_BYTES)
  for (const size of [4_096, 30_000]) expect((await compress(Buffer.alloc(CHUNK_BYTES, randomBytes(size)))).length).toBeLessThan(CHUNK_BYTES / 2)
})

it('compresses text, and only frames what would hardly shrink', async () => {
  const text = Buffer.from(Array.from({ length: 20_000 }, (_, i) => JSON.stringify({ order: i, state: 'shipped' })).join()).subarray(0, CHUNK_BYTES)
  // Random values with the short headers of rows.
  const rows = randomBytes(CHUNK_BYTES).map((byte, i) => i % 300 < 30 ? 0 : byte)
  const [small, framed] = [await compress(text), await compress(rows)]
  expect(small.length).toBeLessThan(CHUNK_BYTES / 4)
  expect(framed.length).toBeGreaterThan(CHUNK_BYTES)
  expect(framed.length).toBeLessThanOrEqual(MAX_STORED_CHUNK)
  expect([text.equals(await decompress(small)), Buffer.from(rows).equals(await decompress(framed))]).toEqual([true, true])
})
