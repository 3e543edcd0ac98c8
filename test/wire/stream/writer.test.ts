import * as fc from 'fast-check'
import { from, message, offer, to } from '../arbitraries.js'
import { writer } from 'protons-runtime'
import { describe, expect, it } from 'vitest'
import { ChangeOp, CommandFrame, Consistency } from '../../../src/wire/index.js'
import { encodeBatches, encodeOffer } from '../../../src/wire/link/link-frames.js'
import { encodeGroupMessages } from '../../../src/wire/link/messages.js'
import { GroupMessages, LinkFrame } from '../../../src/wire/link/pb/transport.js'
import { encodeFrame } from '../../../src/wire/stream/writer.js'
import type { FrameWriter, Writable } from '../../../src/wire/stream/writer.js'

const key = fc.oneof(fc.uint8Array({ maxLength: 40 }), fc.integer({ min: 100, max: 20_000 }).map(n => new Uint8Array(n).fill(n)))
const text = fc.oneof(fc.string({ maxLength: 80 }), fc.string({ unit: 'grapheme', maxLength: 80 }))
const count = fc.oneof(fc.nat(300), fc.maxSafeNat())

const frame: fc.Arbitrary<CommandFrame> = fc.record({
  requests: fc.array(fc.record({
    id: count, namespace: text, forwarded: fc.boolean(), timeoutMs: fc.nat(2 ** 31),
    get: fc.option(fc.record({ key, consistency: fc.constantFrom(Consistency.LINEARIZABLE, Consistency.LEASE, Consistency.STALE) }), { nil: undefined }),
    propose: fc.option(fc.record({ command: key, kv: fc.boolean() }), { nil: undefined }),
    changeMembers: fc.option(fc.record({
      changes: fc.array(fc.record({ op: fc.constantFrom(ChangeOp.ADD_VOTER, ChangeOp.ADD_LEARNER, ChangeOp.REMOVE), peer: text, incarnation: text }), { maxLength: 3 }),
      expectedIndex: fc.option(count, { nil: undefined })
    }), { nil: undefined }),
    meet: fc.option(fc.record({ places: fc.array(key, { maxLength: 3 }), reports: fc.array(key, { maxLength: 3 }), record: key }), { nil: undefined })
  }), { maxLength: 5 }),
  responses: fc.array(fc.record({
    id: count,
    failure: fc.option(fc.record({ name: text, message: text, leader: fc.option(text, { nil: undefined }) }), { nil: undefined }),
    readiness: fc.option(fc.record({ ready: fc.boolean(), faultTolerance: fc.integer({ min: -9, max: 9 }), why: text }), { nil: undefined }),
    got: fc.option(fc.record({ found: fc.boolean(), value: key }), { nil: undefined }),
    rowList: fc.option(fc.record({ rows: fc.array(fc.record({ key, value: key }), { maxLength: 4 }), more: fc.boolean() }), { nil: undefined })
  }), { maxLength: 5 }),
  cancels: fc.array(count, { maxLength: 4 }),
  hello: fc.option(fc.record({ major: fc.nat(), minor: fc.nat() }), { nil: undefined })
})

/** Encodes a message with the writer of the library. */
function byLibrary<T> (type: Writable<T>, message: T): Uint8Array {
  const out = writer()
  const fields: Omit<FrameWriter, 'frame'> = {
    varint: (tag, value) => { out.uint32(tag).uint64Number(value) },
    bytes: (tag, value) => { out.uint32(tag).bytes(value) },
    string: (tag, value) => { out.uint32(tag).string(value) },
    message: (tag, inner, value) => { out.uint32(tag).bytes(byLibrary(inner, value)) }
  }
  type.write(message, fields as FrameWriter)
  return new Uint8Array(out.finish())
}

describe('decoding a frame', () => {
  it('returns what was encoded', async () => {
    await fc.assert(fc.property(frame, f => {
      const decoded = CommandFrame.decode(byLibrary(CommandFrame, f))
      expect(decoded).toMatchObject(withoutUndefined(f) as object)
    }), { numRuns: 20 })
  })

  it('skips unknown fields of each wire type', () => {
    const unknown = writer().uint32(900 << 3).uint64(2n ** 64n - 1n).uint32(901 << 3 | 1).double(1).uint32(902 << 3 | 2).string('new')
    const bytes = unknown.uint32(903 << 3 | 5).float(1).uint32(3 << 3).uint32(7).finish()
    expect(CommandFrame.decode(bytes)).toEqual({ requests: [], responses: [], cancels: [7] })
  })

  it.each([
    ['a list of numbers that is packed', [0x1a, 1, 7]],
    ['a number in place of a message', [0x08, 0]],
    ['a field that is longer than the frame', [0x0a, 3, 0x08, 1]],
    ['a field that is longer than its message', [0x0a, 1, 0x08, 0x18, 0x18, 1]],
    ['a number of 2^53', [0x18, ...new Array<number>(7).fill(0x80), 0x10]],
    ['a number without an end', [0x18, 0x80]],
    ['a number of more than ten bytes', [0x18, ...new Array<number>(10).fill(0x80), 1]]
  ])('refuses %s', (_, bytes) => {
    expect(() => CommandFrame.decode(Uint8Array.from(bytes))).toThrow(RangeError)
  })
})

function withoutUndefined (value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutUndefined)
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value
  return Object.fromEntries(Object.entries(value).flatMap(([name, field]) => field === undefined ? [] : [[name, withoutUndefined(field)]]))
}

describe('encodeFrame', () => {
  it('writes the same bytes as the library', async () => {
    await fc.assert(fc.property(frame, f => {
      const ours = encodeFrame(CommandFrame, f)
      expect(Buffer.compare(ours, byLibrary(CommandFrame, f))).toBe(0)
    }))
  })

  it('writes the same bytes as the library for link frames', async () => {
    await fc.assert(fc.property(fc.array(message, { maxLength: 5 }), offer, (messages, o) => {
      const body = encodeGroupMessages(from, to, messages)
      expect(Buffer.compare(body, byLibrary(GroupMessages, GroupMessages.decode(body)))).toBe(0)
      for (const bytes of [encodeOffer(o), encodeBatches([{ clusterId: o.clusterId, body }, { clusterId: o.clusterId, body: new Uint8Array(0) }])]) {
        expect(Buffer.compare(bytes, byLibrary(LinkFrame, LinkFrame.decode(bytes)))).toBe(0)
      }
    }))
  })

  it('writes the same bytes wherever its buffer ends', () => {
    const f: CommandFrame = {
      requests: [],
      responses: [{ id: 127, got: { found: true, value: new Uint8Array(128).fill(7) } }, { id: 128, failure: { name: 'a', message: 'é' } }],
      cancels: [2 ** 40]
    }
    const expected = byLibrary(CommandFrame, f)
    for (let room = 0; room <= expected.length; room++) expect(encodeFrame(CommandFrame, f, new Uint8Array(room))).toEqual(expected)
  })

  it('works after a large and after a failed frame', () => {
    const small: CommandFrame = { requests: [], responses: [], cancels: [1, 2, 3] }
    const expected = byLibrary(CommandFrame, small)
    const large: CommandFrame = { requests: [], responses: [{ id: 1, got: { found: true, value: new Uint8Array(3_000_000).fill(9) } }], cancels: [] }
    expect(Buffer.compare(encodeFrame(CommandFrame, large), byLibrary(CommandFrame, large))).toBe(0)
    expect(encodeFrame(CommandFrame, small)).toEqual(expected)
    expect(() => encodeFrame(CommandFrame, { requests: [], responses: [], cancels: [2 ** 53] })).toThrow(RangeError)
    expect(() => encodeFrame(CommandFrame, { requests: [], responses: [], cancels: [-1] })).toThrow(RangeError)
    expect(encodeFrame(CommandFrame, small)).toEqual(expected)
  })

  it('returns bytes that later frames do not change', () => {
    const first = encodeFrame(CommandFrame, { requests: [], responses: [], cancels: [5] })
    const copy = first.slice()
    encodeFrame(CommandFrame, { requests: [], responses: [], cancels: [99] })
    expect(first).toEqual(copy)
  })
})
