import { copyOf } from '../../base/bytes.js'
import { Reader, verifyChecksum, withChecksum, Writer } from '../../base/codec.js'
import { Run } from './run.js'
import { KEY_BYTES } from './segment.js'
import type { Segment, SegmentFacts } from './segment.js'

/** Continues the numbers of the other records of a group. */
const RUNS = 21

/** The record that lists the segments of a generation, with their keys. The vault seals it like any other record. */
export interface RunRecord {
  /** The number that the owner has passed with its last write. A fold leaves it as it is. */
  readonly version: number
  /** No segment has had this id, or a later one. */
  readonly nextId: number
  /** Oldest first. */
  readonly runs: readonly Run[]
}

export function encodeRunRecord (at: Uint8Array, { version, nextId, runs }: RunRecord): Uint8Array {
  const out = new Writer().u64(version).u64(nextId).u32(runs.length)
  for (const { from, segments } of runs) {
    out.bytes(from).u32(segments.length)
    for (const { epoch, facts: { id, isFile, key, bytes, rowBytes, footerAt, pages, rows, deletions, first, last } } of segments) {
      out.u64(id).u8(isFile ? 1 : 0).raw(key).u32(bytes).u32(rowBytes).u32(footerAt).u32(pages).u32(rows).u32(deletions)
      out.bytes(first).bytes(last).u32(epoch as number)
    }
  }
  return withChecksum(RUNS, at, out.finish())
}

/** @throws CodecError */
export function decodeRunRecord (at: Uint8Array, stored: Uint8Array, segmentOf: (facts: SegmentFacts) => Segment): RunRecord {
  // A copy of its own, because the keys are views of it.
  const input = new Reader(copyOf(verifyChecksum(RUNS, at, stored)))
  const list = <T>(read: () => T): T[] => {
    const items: T[] = []
    for (let left = input.u32(); left > 0; left--) items.push(read())
    return items
  }
  const readSegment = (): Segment => {
    const segment = segmentOf({
      id: input.u64(), isFile: input.u8() === 1, key: input.raw(KEY_BYTES), bytes: input.u32(), rowBytes: input.u32(),
      footerAt: input.u32(), pages: input.u32(), rows: input.u32(), deletions: input.u32(), first: input.bytes(), last: input.bytes()
    })
    segment.epoch = input.u32()
    return segment
  }
  const readRun = (): Run => {
    const from = input.bytes()
    return new Run(list(readSegment), from)
  }
  const record = { version: input.u64(), nextId: input.u64(), runs: list(readRun) }
  input.end()
  return record
}
