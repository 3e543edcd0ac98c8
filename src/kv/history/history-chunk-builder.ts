import { allocateShared } from '../../base/bytes.js'
import { readU32, readU64, writeU32 } from '../../base/codec.js'
import { Arena } from '../../base/memory/arena.js'
import { COUNT_BYTES } from './kv-change.js'
import type { ChangeList } from './change-list.js'
import type { HistoryChunk } from './history.js'

/** Approximate size of a chunk. When an encryption key is replaced, this is the smallest unit. */
const HISTORY_CHUNK_BYTES = 64 * 1024
/** Approximate size of a chunk with the log entries that it refers to. A watch that reads old history reads all of it. */
const HISTORY_CHUNK_BYTES_WITH_LOG = 256 * 1024

/** A chunk of history and its changes, in the format of `encodeChanges`. */
export interface EncodedHistoryChunk { readonly chunk: HistoryChunk, readonly body: Uint8Array }

/** A chunk, and where its body is in the arena. */
interface Draft {
  readonly offset: number
  readonly after: number | undefined
  length: number
  last: number
  bytes: number
  logged: { readonly first: number, last: number } | undefined
}

function chunkOf ({ last, bytes, after, logged }: Draft): HistoryChunk {
  return logged === undefined ? { last, bytes, after } : { last, bytes, after, logged: { ...logged } }
}

/**
 * Returns the chunks for encoded changes that have all values themselves.
 *
 * @param after - see {@link HistoryChunk}
 */
export function completeChunks (changes: readonly Uint8Array[], after: number | undefined): EncodedHistoryChunk[] {
  const chunks: EncodedHistoryChunk[] = []
  for (let from = 0, to = 0; from < changes.length; from = to) {
    let bytes = COUNT_BYTES
    while (to < changes.length && bytes < HISTORY_CHUNK_BYTES) bytes += changes[to++].length
    const body = allocateShared(bytes)
    writeU32(body, 0, to - from)
    for (let i = from, offset = COUNT_BYTES; i < to; offset += changes[i++].length) body.set(changes[i], offset)
    chunks.push({ chunk: { last: readU64(changes[to - 1], 0), bytes, after: chunks.at(-1)?.chunk.last ?? after }, body })
  }
  return chunks
}

/** Gathers changes into chunks of history. It keeps only their encoded form, and no log entries. */
export class HistoryChunkBuilder {
  readonly #arena = new Arena()
  readonly #drafts: Draft[] = []

  /** Size of all chunks, without the log entries that they refer to. */
  get encodedBytes (): number { return this.#arena.used }

  /** `after`: revision of the change before these, see {@link HistoryChunk}. It counts only for the first call. */
  add ({ encoded, last, bytes, logged }: ChangeList, after?: number): void {
    const arena = this.#arena
    const draft = this.#openDraft(after)
    const changes = encoded.subarray(COUNT_BYTES)
    const at = arena.reserve(changes.length)
    arena.bytes.set(changes, at)
    writeU32(arena.bytes, draft.offset, readU32(arena.bytes, draft.offset) + readU32(encoded, 0))
    draft.length += changes.length
    draft.last = last
    draft.bytes += bytes
    if (logged === undefined) return
    draft.logged ??= { first: logged, last: logged }
    draft.logged.last = logged
  }

  /** Returns copies of the chunks that end at or after `revision`, oldest first. */
  * chunks (revision = 0): Generator<EncodedHistoryChunk> {
    for (const draft of this.#drafts) {
      if (draft.last >= revision) yield { chunk: chunkOf(draft), body: this.#arena.copy(draft.offset, draft.length) }
    }
  }

  /** Returns all chunks without their changes, oldest first. */
  list (): HistoryChunk[] { return this.#drafts.map(chunkOf) }

  /** Returns the last chunk, or begins another one if that is full. */
  #openDraft (after: number | undefined): Draft {
    const newest = this.#drafts.at(-1)
    if (newest !== undefined && newest.length < HISTORY_CHUNK_BYTES && newest.bytes < HISTORY_CHUNK_BYTES_WITH_LOG) return newest
    const offset = this.#arena.reserve(COUNT_BYTES)
    const draft = { offset, after: newest?.last ?? after, length: COUNT_BYTES, last: 0, bytes: 0, logged: undefined }
    writeU32(this.#arena.bytes, draft.offset, 0)
    this.#drafts.push(draft)
    return draft
  }
}
