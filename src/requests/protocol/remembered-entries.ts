import { fromByteString } from '../../base/bytes.js'
import type { Entry } from '../../raft/types.js'

/** An entry with a larger result is remembered alone, so that its result can be forgotten sooner. */
const SMALL_RESULT_BYTES = 256
const MAX_ENTRIES = 64
const LENGTH_BYTES = 4

interface Group { forget: (entries: RememberedEntries) => void }

/**
 * The notes and results of consecutive applied entries. They share two strings, which hold on to no buffer. Objects for each entry would
 * cost a small write a tenth more CPU time, mostly in the garbage collector.
 */
export class RememberedEntries {
  readonly lastIndex: number
  readonly isLarge: boolean
  readonly #notes: string
  #results: string | undefined

  /** `appliedAt`: see `WriteMemory.advance`. */
  private constructor (readonly group: Group, readonly appliedAt: number, entries: readonly Entry[], results: readonly Uint8Array[]) {
    this.lastIndex = entries[entries.length - 1].index
    this.isLarge = results[0].length > SMALL_RESULT_BYTES
    this.#notes = pack(entries.map(({ note }) => note as Uint8Array))
    this.#results = pack(results)
  }

  /** Returns those of the entries that have notes. */
  static of (group: Group, appliedAt: number, entries: readonly Entry[], results: readonly Uint8Array[]): RememberedEntries[] {
    const mayShare = (i: number): boolean => entries[i]?.note !== undefined && results[i].length <= SMALL_RESULT_BYTES
    const all: RememberedEntries[] = []
    for (let from = 0, end = 1; from < entries.length; from = end++) {
      if (entries[from].note === undefined) continue
      if (mayShare(from)) while (end - from < MAX_ENTRIES && mayShare(end)) end++
      all.push(new RememberedEntries(group, appliedAt, entries.slice(from, end), results.slice(from, end)))
    }
    return all
  }

  get noteBytes (): number { return this.#notes.length }
  get resultBytes (): number { return this.#results?.length ?? 0 }

  /** Returns the notes, with one character for each byte. */
  notes (): string[] { return unpack(this.#notes) }

  /** Returns undefined if the results are forgotten. */
  resultAt (position: number): Uint8Array | undefined {
    return this.#results === undefined ? undefined : new Uint8Array(fromByteString(unpack(this.#results)[position]))
  }

  forgetResults (): void { this.#results = undefined }
}

function pack (parts: readonly Uint8Array[]): string {
  const packed = Buffer.allocUnsafe(parts.reduce((size, part) => size + LENGTH_BYTES + part.length, 0))
  let offset = 0
  for (const part of parts) {
    offset = packed.writeUInt32BE(part.length, offset)
    packed.set(part, offset)
    offset += part.length
  }
  return packed.toString('latin1')
}

function unpack (packed: string): string[] {
  const parts: string[] = []
  for (let offset = 0; offset < packed.length;) {
    let length = 0
    for (let i = 0; i < LENGTH_BYTES; i++) length = length * 256 + packed.charCodeAt(offset++)
    parts.push(packed.slice(offset, offset + length))
    offset += length
  }
  return parts
}
