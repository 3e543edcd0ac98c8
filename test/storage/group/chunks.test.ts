import { createHash, randomBytes } from 'node:crypto'
import { deflateRawSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { markFreeable } from '../../../src/base/memory/free.js'
import { CHUNK_BYTES, compress, compressChunks, decompress, MAX_STORED_CHUNK, rechunk } from '../../../src/storage/group/chunks.js'
import { isCompressible } from '../../../src/storage/group/compressible.js'
import { collect, stream } from '../support.js'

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

/** Returns random bytes that are the same in each run. */
const noise = (length: number, seed: number): Buffer => createHash('shake128', { outputLength: length }).update(String(seed)).digest()
const documents = (length: number): Buffer => Buffer.from(Array.from({ length: length / 20 }, (_, i) => JSON.stringify({ order: i, state: 'shipped' })).join()).subarray(0, length)
const chunkOf = (parts: number, part: (i: number) => Buffer): Buffer => Buffer.concat(Array.from({ length: parts }, (_, i) => part(i)), CHUNK_BYTES)

it.for<[string, () => Buffer]>([
  ['documents after a picture', () => Buffer.concat([noise(100_000, 0), documents(CHUNK_BYTES - 100_000)])],
  ['documents between two pictures', () => Buffer.concat([noise(90_000, 0), documents(72_144), noise(100_000, 1)])],
  ['base64 after a picture', () => Buffer.concat([noise(10_000, 0), Buffer.from(noise(CHUNK_BYTES, 1).toString('base64'))], CHUNK_BYTES)],
  ['a repeated random value after a picture', () => Buffer.concat([noise(100_000, 0), Buffer.alloc(CHUNK_BYTES - 100_000, noise(4_096, 1))])],
  ['random values of 1 KB that each occur twice', () => chunkOf(264, i => noise(1_000, i >> 1))],
  ['random values of 20 KB that each occur twice', () => chunkOf(14, i => noise(20_000, i >> 1))],
  ['rows of 1 KiB whose second half is empty', () => chunkOf(512, i => i % 2 === 0 ? noise(512, i) : Buffer.alloc(512))]
])('compresses %s', async ([, make]) => {
  const raw = make()
  expect((await compress(raw)).length).toBe(deflateRawSync(raw, { level: 1 }).length)
})

it.for<[string, () => Buffer]>([
  ['a picture after a few documents', () => Buffer.concat([documents(25_000), noise(CHUNK_BYTES - 25_000, 0)])],
  ['a random value that is repeated beyond the window of deflate', () => Buffer.alloc(CHUNK_BYTES, noise(40_000, 0))],
  ['a short last chunk of random bytes', () => noise(4_097, 0)]
])('only frames %s', async ([, make]) => {
  const raw = make()
  expect(Buffer.from(await compress(raw)).equals(deflateRawSync(raw, { level: 0, chunkSize: MAX_STORED_CHUNK }))).toBe(true)
})

it.for([[127, true], [128, false]] as const)('judges probes of %i different bytes exactly', ([variety, expected]) => {
  // Data of the length of one probe has no repeats before that probe.
  for (const first of [0, 1, 128]) expect(isCompressible(Uint8Array.from({ length: 256 }, (_, i) => first + i % variety))).toBe(expected)
})

it('returns a compressed chunk that keeps no more memory than its length', async () => {
  for (const raw of [documents(CHUNK_BYTES), noise(CHUNK_BYTES, 0)]) {
    const data = await compress(raw)
    expect(data.buffer.byteLength).toBe(data.length)
  }
})

it('frees the pieces of rechunk when they are compressed, and never the bytes of the source', async () => {
  const source = [noise(CHUNK_BYTES, 0), noise(CHUNK_BYTES + 10_000, 1)]
  const pieces = await collect(rechunk(stream(...source)))
  const chunks = await collect(compressChunks(stream(...pieces, source[0])))
  expect(chunks.map(({ rawBytes }) => rawBytes)).toEqual([CHUNK_BYTES, CHUNK_BYTES, 10_000, CHUNK_BYTES])
  expect([...pieces.slice(0, 2), ...source].map(({ length }) => length)).toEqual([0, 0, CHUNK_BYTES, CHUNK_BYTES + 10_000])
  const raw = await Promise.all(chunks.map(async ({ data }) => await decompress(data)))
  expect(Buffer.concat(raw).equals(Buffer.concat([...source, source[0]]))).toBe(true)
})

it('frees a decompressed chunk only if it is marked as freeable', async () => {
  const raw = noise(CHUNK_BYTES, 0)
  const data = await compress(raw)
  expect(raw.equals(await decompress(data))).toBe(true)
  expect(raw.equals(await decompress(markFreeable(data)))).toBe(true)
  expect(data.length).toBe(0)
})
