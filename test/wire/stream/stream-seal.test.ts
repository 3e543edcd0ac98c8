import { randomBytes } from 'node:crypto'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { MalformedFrameError } from '../../../src/errors.js'
import { encodeFields, KeyRing } from '../../../src/crypto/index.js'
import { BrokenSealError } from '../../../src/wire/stream/errors.js'
import { FrameDecoder, joinFrames } from '../../../src/wire/stream/frames.js'
import { releaseBoxes, StreamSeal } from '../../../src/wire/stream/stream-seal.js'
import type { EncryptionKey } from '../../../src/crypto/index.js'
import type { Box, StreamSealInit } from '../../../src/wire/stream/stream-seal.js'

const SECRET = Uint8Array.from({ length: 32 }, (_, i) => i)
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const key = new KeyRing(SECRET).current
const ends: Omit<StreamSealInit, 'side'> = {
  use: 'raft link, log lane', opener: 'alice', acceptor: 'bob', openerSalt: new Uint8Array(32).fill(0xaa), acceptorSalt: new Uint8Array(32).fill(0xbb)
}
const cluster = new Uint8Array(32).fill(0xcc)
const pair = (more: Partial<StreamSealInit> = {}): { alice: StreamSeal, bob: StreamSeal } =>
  ({ alice: new StreamSeal({ ...ends, ...more, side: 'opener' }), bob: new StreamSeal({ ...ends, ...more, side: 'acceptor' }) })

describe('the keys of a stream, and a box', () => {
  // Fixed values, so that other implementations can compare theirs.
  it('have these values', () => {
    expect(key.id).toBe('caf248e82d314519')
    const salt = new Uint8Array([...ends.openerSalt, ...ends.acceptorSalt])
    expect(hex(key.derive(ends.use, salt, ['/raft/cron', 'alice', 'bob', 'opener to acceptor']))).toBe('c5a1b93f9272b5eba4ebc6dfe027a8ab95c52837b3f8dadcb923d5a0afc741ac')
    expect(hex(key.derive(ends.use, salt, ['/raft/cron', 'alice', 'bob', 'acceptor to opener']))).toBe('3eb46a73c9c5668745060cadfeec73ea22d92afa22901f7deca543db65c44abc')
    expect(hex(encodeFields([ends.use, 'opener to acceptor', '/raft/cron', key.idBytes, cluster])))
      .toBe('0000001372616674206c696e6b2c206c6f67206c616e65000000126f70656e657220746f206163636570746f720000000a2f726166742f63726f6e00000008caf248e82d31451900000020' +
      'cccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccc')
    const { alice } = pair()
    expect(hex(alice.seal('/raft/cron', key, bytes('first'), cluster).sealed)).toBe('978cfb6b66be60118efd69b38db2813c09768532d0')
    const second = alice.seal('/raft/cron', key, bytes('second'), cluster)
    expect({ ...second, keyId: hex(second.keyId), sealed: hex(second.sealed) }).toEqual({ keyId: key.id, sequence: 1, sealed: '6ef84f3c17c8945d3e095c4f32c76ad947bb10b592d3' })
  })
})

describe('a box', () => {
  const seal = (from: StreamSeal, text: string, namespace = '/raft/cron', with_: EncryptionKey = key): Box => from.seal(namespace, with_, bytes(text), cluster)
  const open = (at: StreamSeal, box: Box, namespace = '/raft/cron', with_: EncryptionKey = key, place = cluster): string => new TextDecoder().decode(at.open(namespace, with_, box, place))

  it('is opened by the other peer, in order for each namespace and direction', () => {
    const { alice, bob } = pair()
    const boxes = [seal(alice, 'one'), seal(alice, 'two'), seal(alice, 'three')]
    expect(boxes.map(box => box.sequence)).toEqual([0, 1, 2])
    expect(open(bob, boxes[0])).toBe('one')
    expect(open(bob, boxes[2])).toBe('three')
    expect(seal(alice, 'other', '/raft/other').sequence).toBe(0)
    expect(open(alice, seal(bob, 'back'))).toBe('back')
  })

  it('is refused if it is repeated or late', () => {
    const { alice, bob } = pair()
    const [one, two] = [seal(alice, 'one'), seal(alice, 'two')]
    open(bob, two)
    for (const box of [two, one]) expect(() => open(bob, box)).toThrow(BrokenSealError)
    expect(open(bob, seal(alice, 'three'))).toBe('three')
  })

  it('is refused after a change of any byte, and later boxes are still accepted', () => {
    const { alice, bob } = pair()
    const box = seal(alice, 'what is said')
    for (let i = 0; i < box.sealed.length; i++) {
      const sealed = box.sealed.slice()
      sealed[i] ^= 1 << (i % 8)
      expect(() => open(bob, { ...box, sealed })).toThrow(BrokenSealError)
      expect(() => open(bob, { ...box, sealed: box.sealed.subarray(0, i) })).toThrow(BrokenSealError)
    }
    expect(() => open(bob, { ...box, sequence: box.sequence + 1 })).toThrow(BrokenSealError)
    expect(open(bob, box)).toBe('what is said')
  })

  it.each<[string, Partial<StreamSealInit>]>([
    ['stream of the same two, by its opener', { openerSalt: new Uint8Array(32).fill(0xab) }], ['stream of the same two, by its acceptor', { acceptorSalt: new Uint8Array(32).fill(0xbc) }],
    ['pair of peers, which opened it', { opener: 'mallory' }], ['pair of peers, which accepted it', { acceptor: 'mallory' }], ['lane', { use: 'raft link, control lane' }],
    ['stream that the other opened', { opener: 'bob', acceptor: 'alice' }]
  ])('cannot be opened on another %s', (_what, more) => {
    const box = seal(pair().alice, 'one')
    expect(() => open(pair(more).bob, box)).toThrow(BrokenSealError)
    expect(open(pair().bob, box)).toBe('one')
  })

  it('cannot be opened in the other direction, for another namespace or place, or with another key', () => {
    const { alice, bob } = pair()
    const box = seal(alice, 'one')
    const other = new KeyRing(new Uint8Array(32).fill(9)).current
    expect(() => open(alice, box)).toThrow(BrokenSealError)
    expect(() => open(bob, box, '/raft/other')).toThrow(BrokenSealError)
    expect(() => open(bob, box, '/raft/cron', key, new Uint8Array(32))).toThrow(BrokenSealError)
    expect(() => open(bob, box, '/raft/cron', other)).toThrow(BrokenSealError)
    expect(open(bob, box)).toBe('one')
  })

  it('continues its numbers when a key is removed and added again, so that no nonce is repeated', () => {
    const { alice, bob } = pair()
    const first = seal(alice, 'one')
    open(bob, first)
    const back = new KeyRing(SECRET).current
    expect(back).not.toBe(key)
    expect(() => open(bob, first, '/raft/cron', back)).toThrow(BrokenSealError)
    const next = seal(alice, 'two', '/raft/cron', back)
    expect(next.sequence).toBe(1)
    expect(open(bob, next)).toBe('two')
  })

  it('is refused if it has random bytes', async () => {
    const { bob } = pair()
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 100 }), fc.maxSafeNat(), (sealed, sequence) => {
      expect(() => bob.open('/raft/cron', key, { keyId: key.idBytes, sequence, sealed }, cluster)).toThrow(MalformedFrameError)
    }))
  })
})

describe('a large box', () => {
  const namespace = '/raft/cron'
  const frameOf = (text: Uint8Array): Uint8Array => Uint8Array.from(text)
  /** Returns the box as a decoder gives it, when it has arrived in two parts. */
  function received (box: Box): Box {
    const [decoder, data] = [new FrameDecoder(1 << 20), joinFrames([box.sealed])]
    const [sealed] = [data.slice(0, 100), data.slice(100)].flatMap(part => [...decoder.decode(part)])
    return { ...box, sealed }
  }

  it.each([20_000, 96 * 1024 - 1, 96 * 1024, 96 * 1024 + 1, 300_001])('of %d bytes is opened in the place where it was joined', length => {
    const { alice, bob } = pair()
    const text = randomBytes(length)
    const box = received(alice.seal(namespace, key, frameOf(text), cluster))
    const opened = bob.open(namespace, key, box, cluster)
    expect(text.equals(opened)).toBe(true)
    expect(opened.buffer === box.sealed.buffer).toBe(true)
  })

  it('stays as it is if its memory belongs to the transport', () => {
    const { alice, bob } = pair()
    const text = randomBytes(300_000)
    const box = alice.seal(namespace, key, frameOf(text), cluster)
    const [sealed] = new FrameDecoder(1 << 20).decode(joinFrames([box.sealed]))
    expect(text.equals(bob.open(namespace, key, { ...box, sealed }, cluster))).toBe(true)
    expect(Buffer.compare(sealed, box.sealed)).toBe(0)
  })

  it('does not share the buffer of its text with that of another box', () => {
    const { alice, bob } = pair()
    const boxes = [50_000, 20_000].map(length => alice.seal(namespace, key, frameOf(randomBytes(length)), cluster))
    const [decoder, data] = [new FrameDecoder(1 << 20), joinFrames(boxes.map(({ sealed }) => sealed))]
    const parts = [data.slice(0, 100), data.slice(100)].flatMap(part => [...decoder.decode(part)])
    const texts = boxes.map((box, i) => bob.open(namespace, key, { ...box, sealed: parts[i] }, cluster))
    expect(texts.map(({ buffer }) => buffer === parts[0].buffer)).toEqual([true, false])
  })

  it('is refused if any of its slices was changed', () => {
    for (const at of [0, 100_000, 299_999, 300_015]) {
      const { alice, bob } = pair()
      const box = received(alice.seal(namespace, key, frameOf(randomBytes(300_000)), cluster))
      box.sealed[at] ^= 1
      expect(() => bob.open(namespace, key, box, cluster)).toThrow(BrokenSealError)
    }
  })

  it('is valid beside others until they are released, and its frame is freed', () => {
    const { alice, bob } = pair()
    releaseBoxes()
    const texts = [100_000, 900_000, 3_000_000].map(length => randomBytes(length))
    const frames = texts.map(frameOf)
    const boxes = frames.map(frame => alice.seal(namespace, key, frame, cluster))
    expect(boxes.map((box, i) => texts[i].equals(bob.open(namespace, key, box, cluster)))).toEqual([true, true, true])
    expect(frames.map(({ length }) => length)).toEqual([0, 0, 0])
    releaseBoxes()
  })
})
