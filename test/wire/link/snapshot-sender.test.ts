import { afterEach, describe, expect, it, vi } from 'vitest'
import { onEncrypted } from '../../../src/mesh/libp2p/spent-frames.js'
import { encodeAccept, encodeAck } from '../../../src/wire/link/link-frames.js'
import { sendSnapshot } from '../../../src/wire/link/snapshot-sender.js'
import { FramedStream } from '../../../src/wire/stream/framed-stream.js'
import { joinFrames } from '../../../src/wire/stream/frames.js'
import { FakeStream } from '../../fuzz/fake-stream.js'
import { ManualClock, settle } from '../../node/support/manual-clock.js'
import { metaAt } from '../../storage/support.js'
import type { SnapshotChunk } from '../../../src/storage/types.js'

const manifest = { id: '00112233aabbccdd', chunks: 1_000, storedBytes: 1_000, bytes: 1_000, digest: new Uint8Array(32), meta: metaAt(9, 1) }

async function * chunks (): AsyncGenerator<SnapshotChunk> {
  for (let seq = 0; seq < manifest.chunks; seq++) yield { seq, hash: new Uint8Array(32), data: new Uint8Array(1) }
}

describe('the sender of a snapshot', () => {
  afterEach(() => { vi.restoreAllMocks() })

  it.each([
    { to: 'a distant receiver', roundTripMs: 200, window: 14, expected: [4, 8, 12, 14, 14] },
    { to: 'a near receiver', roundTripMs: 0, window: 14, expected: [4, 4, 4, 4, 4] },
    { to: 'an older receiver, which names no limit', roundTripMs: 200, window: undefined, expected: [4, 4, 4, 4, 4] }
  ])('sends $expected chunks in each round trip to $to', async ({ roundTripMs, window, expected }) => {
    vi.spyOn(FramedStream.prototype, 'roundTripMs', 'get').mockReturnValue(roundTripMs)
    const [stream, clock, stop] = [new FakeStream(), new ManualClock(), new AbortController()]
    const offer = { clusterId: new Uint8Array(32), from: 'a.1', to: 'b.1', term: 1, manifest }
    const sending = sendSnapshot(stream.asStream, offer, chunks, { signal: stop.signal, clock, maxFrameBytes: 1 << 20 })
    await settle()
    let acked = 0
    for (const count of expected) {
      stream.frames.length = 0
      stream.deliver(joinFrames([acked === 0 ? encodeAccept(0, window) : encodeAck(acked)]))
      await settle()
      expect(stream.frames).toHaveLength(count)
      acked += count
      await clock.advance(201)
    }
    stop.abort(new Error('enough'))
    await expect(sending).rejects.toThrow('enough')
  })

  it('frees the frame of a chunk when it is encrypted, and leaves the chunk to its owner', async () => {
    const [stream, stop, data] = [new FakeStream(), new AbortController(), new Uint8Array(100_000)]
    const send = vi.spyOn(FramedStream.prototype, 'send')
    const offer = { clusterId: new Uint8Array(32), from: 'a.1', to: 'b.1', term: 1, manifest: { ...manifest, chunks: 1 } }
    async function * oneChunk (): AsyncGenerator<SnapshotChunk> { yield { seq: 0, hash: new Uint8Array(32), data } }
    const sending = sendSnapshot(stream.asStream, offer, oneChunk, { signal: stop.signal, clock: new ManualClock(), maxFrameBytes: 1 << 20 })
    await settle()
    stream.deliver(joinFrames([encodeAccept(0)]))
    await settle()
    const [[frame]] = send.mock.calls[1]
    expect(frame.length).toBeGreaterThan(data.length)
    onEncrypted([frame])
    await settle()
    expect([frame.length, data.length]).toEqual([0, 100_000])
    stop.abort(new Error('enough'))
    await expect(sending).rejects.toThrow('enough')
  })
})
