import { readU32, writeU32 } from '../../../storage/index.js'
import { Arena } from '../../../base/memory/arena.js'
import { COUNT_BYTES } from './kv-change.js'
import type { ChangeList } from './change-list.js'
import type { Frame } from './history.js'

/** Approximate size of a frame. When an encryption key is replaced, this is the smallest unit. */
export const FRAME_BYTES = 64 * 1024
/** Approximate size of a frame with the log entries that it refers to. A watch that reads old history reads all of it. */
const FRAME_BYTES_WITH_LOG = 256 * 1024

/** A frame of history and its changes, in the format of `encodeChanges`. */
export interface EncodedFrame { readonly frame: Frame, readonly body: Uint8Array }

/** A frame, and where its body is in the arena. */
interface Draft {
  readonly offset: number
  readonly after: number | undefined
  length: number
  last: number
  bytes: number
  logged: { readonly first: number, last: number } | undefined
}

function frameOf ({ last, bytes, after, logged }: Draft): Frame {
  return logged === undefined ? { last, bytes, after } : { last, bytes, after, logged: { ...logged } }
}

/** Gathers changes into frames of history. It keeps only their encoded form, and no log entries. */
export class FrameBuilder {
  readonly #arena = new Arena()
  #drafts: Draft[] = []

  /** Size of all frames, without the log entries that they refer to. */
  get encodedBytes (): number { return this.#arena.used }

  /** `after`: revision of the change before these, see {@link Frame}. It counts only for the first call. */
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

  /** Returns copies of the frames that end at or after `revision`, oldest first. */
  * frames (revision = 0): Generator<EncodedFrame> {
    for (const draft of this.#drafts) {
      if (draft.last >= revision) yield { frame: frameOf(draft), body: this.#arena.copy(draft.offset, draft.length) }
    }
  }

  /** Returns all frames without their changes, oldest first. */
  list (): Frame[] { return this.#drafts.map(frameOf) }

  clear (): void {
    this.#arena.clear()
    this.#drafts = []
  }

  /** Returns the last frame, or begins another one if that is full. */
  #openDraft (after: number | undefined): Draft {
    const newest = this.#drafts.at(-1)
    if (newest !== undefined && newest.length < FRAME_BYTES && newest.bytes < FRAME_BYTES_WITH_LOG) return newest
    const offset = this.#arena.reserve(COUNT_BYTES)
    const draft = { offset, after: newest?.last ?? after, length: COUNT_BYTES, last: 0, bytes: 0, logged: undefined }
    writeU32(this.#arena.bytes, draft.offset, 0)
    this.#drafts.push(draft)
    return draft
  }
}
