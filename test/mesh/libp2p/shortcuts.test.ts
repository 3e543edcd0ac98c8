import { randomBytes } from 'node:crypto'
import { Socket } from 'node:net'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { multiaddrConnectionPair } from '@libp2p/utils'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { FramedStream } from '../../../src/wire/stream/framed-stream.js'
import { addNoiseShortcuts } from '../../../src/mesh/libp2p/noise-shortcuts.js'
import { addReadShortcut, addSendShortcut } from '../../../src/mesh/libp2p/shortcuts.js'
import { freeWhenEncrypted } from '../../../src/mesh/libp2p/spent-frames.js'
import { tunedNoise, tunedYamux } from '../../../src/mesh/libp2p/tuning.js'
import { addYamuxShortcuts } from '../../../src/mesh/libp2p/yamux-shortcuts.js'
import type { MultiaddrConnection, Stream, StreamMuxer } from '@libp2p/interface'

/** A message stream that records what takes the normal way. */
class RecordedStream {
  readonly slow: string[] = []
  readonly readBuffer = { byteLength: 0 }
  readonly writeBuffer = { byteLength: 0 }
  readStatus = 'readable'
  remoteWriteStatus = 'writable'
  writeStatus = 'writable'
  sendingData = false
  writableNeedsDrain = false
  listeners = 1

  send (data: Uint8Array): boolean { return this.slow.push(`sent ${data.byteLength}`) > 0 }
  onData (data: Uint8Array): void { this.slow.push(`read ${data.byteLength}`) }
  abort (error: Error): void { this.slow.push(error.message) }
  listenerCount (): number { return this.listeners }
  dispatchEvent (): boolean { return true }
}

describe('a send shortcut', () => {
  it('is used while nothing is queued', () => {
    const stream = new RecordedStream()
    const fast: number[] = []
    expect(addSendShortcut(stream, { fits: data => data.byteLength < 5, write: data => fast.push(data.byteLength) < 3 })).toBe(true)
    const send = (size: number): boolean => stream.send(new Uint8Array(size))
    expect([send(1), send(5), send(0)]).toEqual([true, true, true])
    stream.writeBuffer.byteLength = 1
    send(2)
    stream.writeBuffer.byteLength = 0
    stream.sendingData = true
    send(2)
    stream.sendingData = false
    expect([send(3), send(4)]).toEqual([true, false])
    // The layer below is full, so the stream queues the data until it gets an event.
    expect(stream.writableNeedsDrain).toBe(true)
    send(1)
    expect([fast, stream.slow]).toEqual([[1, 3, 4], ['sent 5', 'sent 0', 'sent 2', 'sent 2', 'sent 1']])
  })

  it('aborts the stream if the layer below fails', () => {
    const stream = new RecordedStream()
    addSendShortcut(stream, { write: () => { throw new Error('broken') } })
    expect(() => stream.send(new Uint8Array(1))).toThrow('broken')
    expect(stream.slow).toEqual(['broken'])
  })
})

describe('a read shortcut', () => {
  it('is used while one reader waits', () => {
    const stream = new RecordedStream()
    const fast: number[] = []
    expect(addReadShortcut(stream, data => fast.push(data.byteLength) > 0 ? Math.min(3, data.byteLength) : 0)).toBe(true)
    for (const size of [3, 5]) stream.onData(new Uint8Array(size))
    stream.readStatus = 'paused'
    stream.onData(new Uint8Array(1))
    stream.readStatus = 'readable'
    stream.readBuffer.byteLength = 1
    stream.onData(new Uint8Array(2))
    stream.readBuffer.byteLength = 0
    stream.listeners = 2
    stream.onData(new Uint8Array(4))
    expect([fast, stream.slow]).toEqual([[3, 5], ['read 2', 'read 1', 'read 2', 'read 4']])
  })
})

describe('shortcuts are not added', () => {
  it('to unknown objects', () => {
    const known = new RecordedStream()
    for (const stranger of [undefined, null, 5, {}, Object.assign(new RecordedStream(), { abort: 5 })]) {
      expect([
        addSendShortcut(stranger, { write: () => true }), addReadShortcut(stranger, () => 0),
        addNoiseShortcuts(known, stranger), addNoiseShortcuts(stranger, known), addYamuxShortcuts(known, stranger)
      ]).toEqual([false, false, false, false, false])
    }
    expect([Object.hasOwn(known, 'send'), Object.hasOwn(known, 'onData')]).toEqual([false, false])
  })

  it('to streams whose bytes are counted by libp2p\'s metrics', () => {
    const stream = new RecordedStream()
    const { send, dispatchEvent } = stream
    Object.assign(stream, { send, dispatchEvent })
    expect([addSendShortcut(stream, { write: () => true }), addReadShortcut(stream, () => 0)]).toEqual([false, false])
  })
})

interface End { readonly connection: MultiaddrConnection, readonly muxer: StreamMuxer }

/** Connects two ends with tuned noise and yamux. `cut` splits what the second one receives. */
async function connect (cut: (data: Uint8Array) => Iterable<Uint8Array>): Promise<[End, End]> {
  const keys = await Promise.all([generateKeyPair('Ed25519'), generateKeyPair('Ed25519')])
  const [a, b] = multiaddrConnectionPair()
  const [noiseA, noiseB] = keys.map(privateKey => tunedNoise()({
    privateKey, peerId: peerIdFromPrivateKey(privateKey), logger: { forComponent: () => a.log }, upgrader: { getStreamMuxers: () => new Map() }
  } as unknown as Parameters<ReturnType<typeof tunedNoise>>[0]))
  const options = { skipStreamMuxerNegotiation: true }
  const [securedA, securedB] = await Promise.all([noiseA.secureOutbound(a, options), noiseB.secureInbound(b, options)])
  const receiver = b as unknown as { onData: (data: Uint8Array) => void }
  const onData = receiver.onData
  receiver.onData = data => { for (const piece of cut(data.slice())) onData.call(receiver, piece) }
  const muxer = (secured: typeof securedA): StreamMuxer => tunedYamux()().createStreamMuxer(secured.connection)
  return [{ connection: a, muxer: muxer(securedA) }, { connection: b, muxer: muxer(securedB) }]
}

/** Opens a stream, and resolves with its sending end when the receiver has accepted it. */
async function openStream (from: End, to: End, onFrame: (frame: Uint8Array) => void): Promise<FramedStream> {
  const accepted = new Promise<FramedStream>(resolve => {
    to.muxer.addEventListener('stream', ({ detail }) => { resolve(new FramedStream(detail, { onFrame })) })
  })
  const sender = new FramedStream(await from.muxer.createStream() as Stream, { onFrame: () => {} })
  await accepted
  return sender
}

describe('tuned noise and yamux', () => {
  it('deliver all frames in order, however the network cuts the data', async () => {
    let sizes = [1]
    const [a, b] = await connect(data => {
      const pieces: Uint8Array[] = []
      for (let at = 0, i = 0; at < data.byteLength; i++) {
        const end = at + sizes[i % sizes.length]
        pieces.push(data.subarray(at, end))
        at = end
      }
      return pieces
    })
    const received: Uint8Array[] = []
    let arrived = (): void => {}
    const sender = await openStream(a, b, frame => { received.push(frame.slice()); arrived() })
    const frame = fc.integer({ min: 1, max: 3_000 }).map(size => new Uint8Array(size).fill(size))
    const turn = fc.array(frame, { minLength: 1, maxLength: 5 })
    const cuts = fc.array(fc.integer({ min: 1, max: 5_000 }), { minLength: 1, maxLength: 4 })
    await fc.assert(fc.property(fc.array(turn, { minLength: 1, maxLength: 4 }), cuts, async (turns, cuts) => {
      sizes = cuts
      received.length = 0
      const sent = turns.flat()
      const done = new Promise<void>(resolve => { arrived = () => { if (received.length === sent.length) resolve() } })
      for (const frames of turns) sender.send(frames)
      await done
      expect(received.every((got, i) => Buffer.compare(got, sent[i]) === 0)).toBe(true)
    }))
    a.connection.abort(new Error('the test has ended'))
  })

  it('queue at most one frame of a writer that waits until the stream is writable', async () => {
    const [frame, count] = [new Uint8Array(1 << 20), 20]
    const [a, b] = await connect(data => [data])
    let [sent, received, mostQueued] = [0, 0, 0]
    const done = new Promise<void>(resolve => {
      const onFrame = (): void => { if (++received === count) resolve() }
      b.muxer.addEventListener('stream', ({ detail }) => new FramedStream(detail, { onFrame }))
    })
    const write = (): void => {
      for (; sent < count && sender.writable; sent++) sender.send([frame])
      mostQueued = Math.max(mostQueued, sender.stream.writeBufferLength)
    }
    const sender = new FramedStream(await a.muxer.createStream() as Stream, { onFrame: () => {}, onDrain: write })
    write()
    await done
    expect(mostQueued).toBeLessThan(1.1 * frame.length)
    a.connection.abort(new Error('the test has ended'))
  })

  it('free large buffers, and none that a received frame still needs', async () => {
    let cuts = [{ size: 1, skipsShortcut: false }]
    const pieces: Uint8Array[] = []
    const secondReader = (): void => {}
    const [a, b]: End[] = await connect(function * (data) {
      for (let at = 0; at < data.byteLength;) {
        const { size, skipsShortcut } = cuts[pieces.length % cuts.length]
        pieces.push(new Uint8Array(data.subarray(at, at += size)))
        if (skipsShortcut) b.connection.addEventListener('message', secondReader)
        yield pieces[pieces.length - 1]
        b.connection.removeEventListener('message', secondReader)
      }
    })
    Object.assign(b.connection, { socket: new Socket().on('data', () => {}) })
    gatherSends(a.connection)
    const received: Uint8Array[] = []
    let arrived = (): void => {}
    const sender = await openStream(a, b, frame => { received.push(frame); arrived() })
    const sizes = fc.array(fc.constantFrom(1, 500, 9_000, 30_000, 70_000, 300_000), { minLength: 1, maxLength: 8 })
    const cut = fc.record({ size: fc.constantFrom(1, 600, 9_000, 20_000, 65_536), skipsShortcut: fc.boolean() })
    await fc.assert(fc.property(sizes, fc.array(cut, { maxLength: 3 }), async (sizes, someCuts) => {
      cuts = [...someCuts, { size: 40_000, skipsShortcut: false }]
      received.length = 0
      const contents = sizes.map(size => randomBytes(size))
      const frames = contents.map(content => new Uint8Array(content))
      const done = new Promise<void>(resolve => { arrived = () => { if (received.length === frames.length) resolve() } })
      for (const frame of frames) {
        freeWhenEncrypted(frame)
        sender.send([frame])
      }
      await done
      expect(received.every((got, i) => contents[i].equals(got))).toBe(true)
      expect(frames.map(frame => frame.length)).toEqual(sizes.map(size => size < 30_000 ? size : 0))
    }))
    expect(pieces.some(piece => piece.length === 0)).toBe(true)
    a.connection.abort(new Error('the test has ended'))
  })
})

/** Joins all that a connection sends in one callback, as a corked socket does. */
function gatherSends (connection: MultiaddrConnection): void {
  const { send } = connection
  const parts: Uint8Array[] = []
  connection.send = data => {
    if (parts.push(data.subarray()) === 1) process.nextTick(() => send.call(connection, Buffer.concat(parts.splice(0))))
    return true
  }
}
