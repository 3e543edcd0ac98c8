import { describe, expect, it } from 'vitest'
import { collectGarbage } from '../support/collect-garbage.js'
import { joined } from './mutations.js'
import { wireDecoders } from './wire-decoders.js'

/** Maximum memory that a frame may use, for each of its bytes. For the largest frame of 8 MiB, this is 256 MiB. */
const HELD_FOR_EACH_BYTE = 32
const FRAME_BYTES = 1 << 20
/** Maximum memory that one frame may use, whatever it contains. */
const HELD_AT_MOST = 64 << 20

function held (): number {
  collectGarbage()
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}

/** Returns the memory that the decoded value uses, for each byte of input. This is 0 if the input is refused. */
function heldForEachByte (name: string, bytes: Uint8Array): number {
  const decode = wireDecoders.find(of => of.name === name)?.decode
  const before = held()
  const results: unknown[] = []
  try {
    results.push(decode?.(bytes))
  } catch { /* a refused message uses no memory */ }
  const after = held()
  // Use the results after the measurement, so that they are not collected before it.
  expect(results.length).toBeLessThanOrEqual(1)
  return (after - before) / bytes.length
}

function varint (value: number): Uint8Array {
  const out: number[] = []
  for (; value >= 0x80; value = Math.floor(value / 0x80)) out.push((value % 0x80) | 0x80)
  return Uint8Array.from([...out, value])
}

const field = (tag: number[], body: Uint8Array): Uint8Array => joined(Uint8Array.from(tag), varint(body.length), body)
const repeated = (unit: readonly number[], count: number): Uint8Array => Uint8Array.from({ length: unit.length * count }, (_, i) => unit[i % unit.length])
const filled = (unit: Uint8Array): Uint8Array => joined(...Array<Uint8Array>(Math.floor(FRAME_BYTES / unit.length)).fill(unit))
const ID = Uint8Array.of(8, 1)
const INCARNATIONS = Uint8Array.of(0x0a, 1, 0x61, 0x12, 1, 0x62)
const json = (text: string): Uint8Array => new TextEncoder().encode(text)

const frames: ReadonlyArray<readonly [what: string, decoder: string, bytes: () => Uint8Array]> = [
  ['the maximum number of requests', 'command-frame', () => repeated([0x0a, 2, 8, 1], 16_384)],
  ['the maximum number of reads', 'command-frame', () => repeated([0x0a, 4, 8, 1, 0x5a, 0], 16_384)],
  ['the maximum number of responses', 'command-frame', () => repeated([0x12, 4, 8, 1, 0x5a, 0], 16_384)],
  ['the maximum number of cancellations', 'command-frame', () => repeated([0x18, 1], 16_384)],
  ['requests with the maximum number of changes in each', 'command-frame', () => filled(field([0x0a], joined(ID, field([0x82, 0x01], repeated([0x0a, 0], 1_024)))))],
  ['the maximum number of messages of a group', 'group-messages', () => joined(INCARNATIONS, repeated([0x1a, 4, 8, 9, 16, 1], 65_536))],
  ['the maximum number of messages of unknown types', 'group-messages', () => joined(INCARNATIONS, repeated([0x1a, 2, 8, 99], 65_536))],
  ['groups without messages', 'link-frame', () => filled(joined(Uint8Array.of(0x12, 34, 0x0a, 32), new Uint8Array(32)))],
  ['a configuration of empty ids', 'configuration', () => json(`{"voters":[${'"",'.repeat(FRAME_BYTES / 3)}""],"outgoing":[],"learners":[],"learnersNext":[]}`)],
  ['a configuration of nested lists', 'configuration', () => json('['.repeat(FRAME_BYTES))]
]

/** Lists with elements of two bytes each. Limits for each list and for the bytes are not enough here. */
const lists: typeof frames = [
  ['responses with the maximum number of keys in each', 'command-frame', () => filled(field([0x12], joined(ID, field([0x62], repeated([0x0a, 0], 65_536)))))],
  ['responses with the maximum number of keys in all', 'command-frame', () => joined(...Array<Uint8Array>(3).fill(field([0x12], joined(ID, field([0x62], repeated([0x0a, 0], 65_536))))))],
  ['requests with the maximum number of places in each', 'command-frame', () => filled(field([0x0a], joined(ID, field([0x9a, 0x02], repeated([0x0a, 0], 1_024)))))],
  ['responses with the maximum number of addresses for each member', 'command-frame', () => filled(field([0x12], joined(ID, field([0x72], field([0x0a], repeated([0x22, 0], 256))))))],
  ['an append of empty entries', 'group-messages', () => append(FRAME_BYTES / 2)],
  ['an append of as many empty entries as allowed', 'group-messages', () => append(262_144)]
]

function append (count: number): Uint8Array {
  const block = joined(Uint8Array.of(1), varint(count), Uint8Array.of(0, 1, 1, 0), repeated([0x0c, 0], count - 1))
  return joined(INCARNATIONS, field([0x1a], joined(Uint8Array.of(8, 5, 16, 1), field([0x5a], block))))
}

describe('the memory for a frame', () => {
  it.each(frames)('is limited by its size: %s', (_what, decoder, bytes) => {
    expect(heldForEachByte(decoder, bytes())).toBeLessThanOrEqual(HELD_FOR_EACH_BYTE)
  })

  it.each(lists)('has a fixed limit: %s', (what, decoder, build) => {
    const bytes = build()
    expect(heldForEachByte(decoder, bytes) * bytes.length).toBeLessThanOrEqual(HELD_AT_MOST)
    const decode = (): unknown => wireDecoders.find(of => of.name === decoder)?.decode(bytes)
    if (what.includes('in all') || what.includes('as many empty')) expect(decode).not.toThrow()
    else expect(decode).toThrow(/more than 524288 values|more than 262144 log entries/)
  })
})
