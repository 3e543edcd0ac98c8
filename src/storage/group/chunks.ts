import { createHash } from 'node:crypto'
import { promisify } from 'node:util'
import { deflateRaw, deflateRawSync, inflateRaw, inflateRawSync } from 'node:zlib'
import { MalformedFrameError } from '../../errors.js'
import { readAhead } from '../../base/async/read-ahead.js'
import { CodecError } from '../../base/codec.js'
import { allocateShared, asPlainBytes, concat, copyOf, equalBytes } from '../../base/bytes.js'
import { free, freeIfMarked, markFreeable } from '../../base/memory/free.js'
import { isCompressible } from './compressible.js'
import { isId } from './records.js'
import type { SnapshotChunk, SnapshotManifest } from '../types.js'

/**
 * Bytes in a chunk before compression. Small enough to hold a few chunks in memory for each group, and large enough that a gigabyte is only
 * a few thousand values.
 */
export const CHUNK_BYTES = 256 * 1024
/** Maximum bytes of a stored chunk. Deflate adds a few bytes to data that it cannot shrink. */
export const MAX_STORED_CHUNK = CHUNK_BYTES + 1024
/**
 * Maximum number of chunks in a snapshot, which is 256 GiB before compression. It limits what a peer may announce, and is far more than a
 * replicated state should have.
 */
export const MAX_CHUNKS = 1024 * 1024
/** Most chunks of a transfer that may be unacknowledged: 8 MiB. A sender uses that many only over a long distance. */
export const MAX_CHUNK_WINDOW = 32

const FORMAT = 1
const HASH_BYTES = 32

/** Chunks up to this size are compressed on this thread, because a trip to the thread pool takes longer. */
const SMALL_BYTES = 4 * 1024
const LEVEL = { level: 1 }
/** A stored block of deflate: whether it is the last (1 byte), its length and the complement of that (2 each), and its bytes. */
const BLOCK = { head: 5, most: 0xffff }
const BOUND = { maxOutputLength: CHUNK_BYTES }
/** zlib returns to the event loop whenever its output buffer is full, which is slow in a busy process. */
const ONE_TRIP = { chunkSize: MAX_STORED_CHUNK }

export const sha256 = (bytes: Uint8Array): Uint8Array => new Uint8Array(createHash('sha256').update(bytes).digest())

/**
 * Compresses a chunk. Each chunk is compressed by itself, so that a transfer can resume at any chunk. A large result has a buffer of
 * its own, so the caller may free it.
 */
export async function compress (raw: Uint8Array): Promise<Uint8Array> {
  if (raw.length <= SMALL_BYTES) return deflateRawSync(raw, LEVEL)
  if (!isCompressible(raw)) return storedBlocks(raw)
  const output = await promisify(deflateRaw)(raw, { ...LEVEL, ...ONE_TRIP })
  // The output is a view of zlib's whole buffer, however short it is.
  const data = copyOf(output)
  if (output.buffer.byteLength === ONE_TRIP.chunkSize) free(new Uint8Array(output.buffer))
  return data
}

/** Frames bytes as deflate does at level 0 (RFC 1951, 3.2.4). zlib would take a fifth of the time of a backup for that. */
function storedBlocks (raw: Uint8Array): Uint8Array {
  const out = Buffer.allocUnsafeSlow(raw.length + Math.ceil(raw.length / BLOCK.most) * BLOCK.head)
  for (let from = 0, at = 0; from < raw.length; from += BLOCK.most, at += BLOCK.head + BLOCK.most) {
    const block = raw.subarray(from, from + BLOCK.most)
    out[at] = from + block.length === raw.length ? 1 : 0
    out.writeUInt16LE(block.length, at + 1)
    out.writeUInt16LE(block.length ^ BLOCK.most, at + 3)
    out.set(block, at + BLOCK.head)
  }
  return asPlainBytes(out)
}

/**
 * Decompresses a chunk. It refuses more than {@link CHUNK_BYTES}, because a few bytes from a peer could otherwise expand to gigabytes.
 * Frees `data` if it is marked as freeable.
 *
 * @throws CodecError
 */
export async function decompress (data: Uint8Array): Promise<Uint8Array> {
  try {
    if (data.length <= SMALL_BYTES) return asPlainBytes(inflateRawSync(data, BOUND))
    return asPlainBytes(await promisify(inflateRaw)(data, { ...BOUND, ...ONE_TRIP }))
  } catch (error) {
    throw new CodecError(`a chunk cannot be decompressed (${(error as Error).message})`)
  } finally {
    freeIfMarked(data)
  }
}

/** A compressed chunk, and the length that it had before. */
export interface CompressedChunk { readonly hash: Uint8Array, readonly data: Uint8Array, readonly rawBytes: number }

/** Compresses each piece of {@link rechunk}, while the next one is read. Frees the pieces that are marked as freeable. */
export async function * compressChunks (pieces: AsyncIterable<Uint8Array>): AsyncGenerator<CompressedChunk> {
  for await (const raw of readAhead(pieces)) {
    const rawBytes = raw.length
    const data = await compress(raw)
    freeIfMarked(raw)
    yield { hash: sha256(data), data, rawBytes }
  }
}

export const encodeChunk = ({ hash, data }: { hash: Uint8Array, data: Uint8Array }): Uint8Array => concat(Uint8Array.of(FORMAT), hash, data)

export function decodeChunk (seq: number, bytes: Uint8Array): SnapshotChunk {
  if (bytes.length < 1 + HASH_BYTES) throw new CodecError(`chunk ${seq} has ${bytes.length} bytes`)
  if (bytes[0] !== FORMAT) throw new CodecError(`chunk ${seq} has format ${bytes[0]}`)
  const hash = bytes.subarray(1, 1 + HASH_BYTES)
  const data = bytes.subarray(1 + HASH_BYTES)
  if (!equalBytes(sha256(data), hash)) throw new CodecError(`chunk ${seq} does not match its hash`)
  return { seq, hash, data }
}

/** @throws MalformedFrameError if a chunk from a peer is too large, or does not match its hash */
export function checkChunk (id: string, { seq, hash, data }: SnapshotChunk): void {
  if (data.length <= MAX_STORED_CHUNK && equalBytes(sha256(data), hash)) return
  throw new MalformedFrameError(`Chunk ${seq} of snapshot ${id} does not match its hash: request it again`)
}

/** Adds up the chunks of a snapshot, in order, to compare them with its manifest. The digest is SHA-256 over the chunks' hashes. */
export class ChunkTally {
  readonly #digest = createHash('sha256')
  chunks = 0
  storedBytes = 0

  add ({ hash, data }: { hash: Uint8Array, data: Uint8Array }): void {
    this.#digest.update(hash)
    this.chunks++
    this.storedBytes += data.length
  }

  digest (): Uint8Array { return new Uint8Array(this.#digest.copy().digest()) }

  matches (manifest: SnapshotManifest): boolean {
    return this.chunks === manifest.chunks && this.storedBytes === manifest.storedBytes && equalBytes(this.digest(), manifest.digest)
  }
}

/**
 * Checks the numbers in a manifest from a peer, before anything is stored for it.
 *
 * @throws MalformedFrameError
 */
export function checkManifest (manifest: SnapshotManifest): void {
  const { id, chunks, bytes, storedBytes, digest, meta } = manifest
  const whole = [chunks, bytes, storedBytes, meta.index, meta.term, meta.time, meta.configurationIndex].every(
    n => Number.isSafeInteger(n) && n >= 0)
  if (!whole || !isId(id) || digest.length !== HASH_BYTES || meta.index === 0 || meta.configurationIndex > meta.index) {
    throw new MalformedFrameError('A snapshot manifest has invalid fields: request another snapshot')
  }
  if (chunks > MAX_CHUNKS || chunks !== Math.ceil(bytes / CHUNK_BYTES) || storedBytes > chunks * MAX_STORED_CHUNK) {
    throw new MalformedFrameError(
      `A snapshot manifest contradicts itself (${chunks} chunks, ${bytes} bytes, ${storedBytes} stored bytes): request another snapshot`)
  }
}

/**
 * Cuts a stream into pieces of exactly {@link CHUNK_BYTES}; the last one may be shorter. It holds one piece at a time, and never reuses a
 * piece's memory. Whole pieces are marked as freeable.
 */
export async function * rechunk (source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let piece = allocateShared(CHUNK_BYTES)
  let used = 0
  for await (const part of source) {
    for (let offset = 0; offset < part.length;) {
      const take = Math.min(part.length - offset, CHUNK_BYTES - used)
      piece.set(part.subarray(offset, offset + take), used)
      used += take
      offset += take
      if (used === CHUNK_BYTES) {
        yield markFreeable(piece)
        piece = allocateShared(CHUNK_BYTES)
        used = 0
      }
    }
  }
  if (used > 0) yield piece.slice(0, used)
  free(piece)
}
