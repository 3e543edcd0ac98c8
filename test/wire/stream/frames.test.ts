import * as fc from 'fast-check'
import { Uint8ArrayList } from 'uint8arraylist'
import { describe, expect, it } from 'vitest'
import { varintSize } from '../../../src/base/varint.js'
import { MalformedFrameError } from '../../../src/errors.js'
import { freeIfMarked, markFreeable } from '../../../src/base/memory/free.js'
import { FrameDecoder, joinFrames, packFrames, takePart } from '../../../src/wire/stream/frames.js'

/** Decodes the bytes in pieces of these sizes. */
function read (bytes: Uint8Array, cuts: readonly number[], max = 1 << 20): Uint8Array[] {
  const decoder = new FrameDecoder(max)
  const frames: Uint8Array[] = []
  let at = 0
  for (let i = 0; at < bytes.length; i++) {
    const end = Math.min(bytes.length, at + Math.max(1, cuts[i % Math.max(1, cuts.length)] ?? 1))
    for (const f of decoder.decode(Buffer.from(bytes.subarray(at, end)))) frames.push(f)
    at = end
  }
  return frames
}

describe('parts of a frame that were marked as freeable', () => {
  const sent = [new Uint8Array(100).fill(1), new Uint8Array(29_896).fill(2)]
  const threeParts = (): Uint8Array[] => [0, 10_000, 20_000].map(at => markFreeable(joinFrames(sent).slice(at, at + 10_000)))

  it('are freed, unless another frame is a view of them', () => {
    const [decoder, parts] = [new FrameDecoder(1 << 20), threeParts()]
    expect(parts.flatMap(part => [...decoder.decode(part)])).toEqual(sent)
    expect(parts.map(part => part.length)).toEqual([10_000, 0, 0])
  })

  it('are kept if they came in a list', () => {
    const [decoder, parts] = [new FrameDecoder(1 << 20), threeParts()]
    expect(parts.flatMap(part => [...decoder.decode(new Uint8ArrayList(part))])).toEqual(sent)
    expect(parts.map(part => part.length)).toEqual([10_000, 10_000, 10_000])
  })
})

describe('a part that is taken from a frame', () => {
  const [large, small] = [new Uint8Array(30_000).fill(1), new Uint8Array(100).fill(2)]

  it('is no copy if the frame is alone in a buffer of the decoder, and frees that buffer', () => {
    const [frame] = read(joinFrames([large]), [10_000])
    const part = takePart(frame.subarray(50))
    expect(Buffer.compare(part, large.subarray(50))).toBe(0)
    expect([freeIfMarked(part), frame.length]).toEqual([true, 0])
  })

  it.for([
    { when: 'the frame came in one piece', sent: [large], cuts: [40_000], from: 0 },
    { when: 'another frame follows in its buffer', sent: [large, small], cuts: [10_000, 40_000], from: 0 },
    { when: 'the beginning of another frame follows in its buffer', sent: [large, small], cuts: [10_000, 20_050], from: 0 },
    { when: 'another frame precedes it in its buffer', sent: [small, large], cuts: [50, 40_000], from: 0 },
    { when: 'it is the smaller part of its frame', sent: [large], cuts: [10_000], from: 16_000 }
  ])('is a copy if $when', ({ sent, cuts, from }) => {
    const frames = read(joinFrames(sent), cuts)
    const frame = frames[sent.indexOf(large)]
    const part = takePart(frame.subarray(from))
    expect(part.buffer === frame.buffer).toBe(false)
    expect(freeIfMarked(part)).toBe(true)
    expect(frames.map((got, i) => Buffer.compare(got, sent[i]))).toEqual(sent.map(() => 0))
  })
})

describe('frames', () => {
  it('are decoded from pieces of any size', async () => {
    const frame = fc.oneof(fc.uint8Array({ minLength: 1, maxLength: 20 }), fc.uint8Array({ minLength: 120, maxLength: 140 }), fc.nat(70_000).map(n => new Uint8Array(n + 1).fill(n)))
    await fc.assert(fc.property(fc.array(frame, { maxLength: 6 }), fc.array(fc.integer({ min: 1, max: 40_000 }), { minLength: 1, maxLength: 5 }), (frames, cuts) => {
      const got = read(packFrames(frames).subarray(), cuts)
      expect(got.length).toBe(frames.length)
      // Not toEqual, which takes seconds for arrays of this size.
      expect(got.every((f, i) => Buffer.compare(f, frames[i]) === 0)).toBe(true)
    }))
  })

  it('are decoded byte by byte', () => {
    const frames = [new Uint8Array(1), new Uint8Array(127).fill(1), new Uint8Array(128).fill(2), new Uint8Array(20_000).fill(3)]
    expect(read(joinFrames(frames), [1])).toEqual(frames)
  })

  it('are plain Uint8Arrays, whose slice is a copy', () => {
    const source = Buffer.from(joinFrames([new Uint8Array([5, 6, 7])]))
    const [frame] = [...new FrameDecoder(100).decode(source)]
    expect(Buffer.isBuffer(frame)).toBe(false)
    const copy = frame.slice()
    source.fill(0)
    expect([...copy]).toEqual([5, 6, 7])
  })

  it('over the limit are refused before their data arrives', () => {
    const decoder = new FrameDecoder(1_000)
    expect(() => [...decoder.decode(new Uint8Array([0xe9, 0x07]))]).toThrow(/longer than the limit of 1000 bytes.*limits\.frameBytes/)
    expect([...new FrameDecoder(1_000).decode(new Uint8Array([0xe8, 0x07]))]).toEqual([])
  })

  it('with an invalid length are refused', () => {
    for (const bad of [[0xff, 0xff, 0xff, 0xff], [0xff, 0xff, 0xff, 0xff, 0xff, 0x01], [0x80, 0x00], [0x81, 0x80, 0x00]]) {
      expect(() => [...new FrameDecoder(1 << 28).decode(new Uint8Array(bad))]).toThrow(MalformedFrameError)
    }
  })

  it('are limited in size, even if the input is garbage', async () => {
    await fc.assert(fc.property(fc.array(fc.uint8Array({ maxLength: 300 }), { maxLength: 20 }), chunks => {
      const decoder = new FrameDecoder(200)
      try {
        for (const c of chunks) for (const f of decoder.decode(c)) expect(f.byteLength).toBeLessThanOrEqual(200)
      } catch (err) {
        if (!(err instanceof MalformedFrameError)) throw err
      }
    }))
  })

  it('have lengths of one to four bytes', () => {
    for (const [length, bytes] of [[0, 1], [127, 1], [128, 2], [16_383, 2], [16_384, 3], [2_097_151, 3], [2_097_152, 4]]) {
      expect(varintSize(length)).toBe(bytes)
      expect(joinFrames([new Uint8Array(length)]).byteLength).toBe(length + bytes)
    }
  })
})
