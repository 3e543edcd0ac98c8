// @ts-nocheck
/* eslint-disable require-yield */

import { FrameReader, mapEnum } from '../../stream/reader.js'
import { encodeFrame } from '../../stream/writer.js'
import type { FrameWriter } from '../../stream/writer.js'

const noBytes = new Uint8Array(0)

export interface LinkFrame {
  hello?: LinkHello
  batches: GroupBatch[]
  refusal?: LinkRefusal
  ping?: Ping
  sealed?: SealedBoxes
  offer?: Offer
  accept?: Accept
  chunk?: Chunk
  ack?: Ack
  done?: Done
}

export namespace LinkFrame {
  export const limits = { batches: 16384 }

  export function write (obj: Partial<LinkFrame>, w: FrameWriter): void {
    if (obj.hello != null) {
      w.message(10, LinkHello, obj.hello)
    }

    if (obj.batches != null && obj.batches.length > 0) {
      for (const value of obj.batches) {
        w.message(18, GroupBatch, value)
      }
    }

    if (obj.refusal != null) {
      w.message(26, LinkRefusal, obj.refusal)
    }

    if (obj.ping != null) {
      w.message(34, Ping, obj.ping)
    }

    if (obj.sealed != null) {
      w.message(42, SealedBoxes, obj.sealed)
    }

    if (obj.offer != null) {
      w.message(82, Offer, obj.offer)
    }

    if (obj.accept != null) {
      w.message(90, Accept, obj.accept)
    }

    if (obj.chunk != null) {
      w.message(98, Chunk, obj.chunk)
    }

    if (obj.ack != null) {
      w.message(106, Ack, obj.ack)
    }

    if (obj.done != null) {
      w.message(114, Done, obj.done)
    }
  }

  export function read (reader: FrameReader, end: number): LinkFrame {
    const obj: any = {
      batches: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.hello = LinkHello.read(reader, reader.enter())
          break
        }
        case 2: {
          if (obj.batches.length === limits.batches) {
            throw new RangeError(`LinkFrame.batches has too many elements, the limit is ${limits.batches}`)
          }

          reader.count()
          obj.batches.push(GroupBatch.read(reader, reader.enter()))
          break
        }
        case 3: {
          obj.refusal = LinkRefusal.read(reader, reader.enter())
          break
        }
        case 4: {
          obj.ping = Ping.read(reader, reader.enter())
          break
        }
        case 5: {
          obj.sealed = SealedBoxes.read(reader, reader.enter())
          break
        }
        case 10: {
          obj.offer = Offer.read(reader, reader.enter())
          break
        }
        case 11: {
          obj.accept = Accept.read(reader, reader.enter())
          break
        }
        case 12: {
          obj.chunk = Chunk.read(reader, reader.enter())
          break
        }
        case 13: {
          obj.ack = Ack.read(reader, reader.enter())
          break
        }
        case 14: {
          obj.done = Done.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<LinkFrame>): Uint8Array {
    return encodeFrame(LinkFrame, obj).slice()
  }

  export function decode (buf: Uint8Array): LinkFrame {
    return LinkFrame.read(new FrameReader(buf), buf.length)
  }
}

export interface LinkHello {
  major: number
  minor: number
  lane: number
  salt?: Uint8Array
}

export namespace LinkHello {
  export function write (obj: Partial<LinkHello>, w: FrameWriter): void {
    if ((obj.major != null && obj.major !== 0)) {
      w.varint(8, obj.major >>> 0)
    }

    if ((obj.minor != null && obj.minor !== 0)) {
      w.varint(16, obj.minor >>> 0)
    }

    if ((obj.lane != null && obj.lane !== 0)) {
      w.varint(24, obj.lane >>> 0)
    }

    if (obj.salt != null) {
      w.bytes(34, obj.salt)
    }
  }

  export function read (reader: FrameReader, end: number): LinkHello {
    const obj: any = {
      major: 0,
      minor: 0,
      lane: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.major = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 2: {
          obj.minor = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 3: {
          obj.lane = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 4: {
          obj.salt = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<LinkHello>): Uint8Array {
    return encodeFrame(LinkHello, obj).slice()
  }

  export function decode (buf: Uint8Array): LinkHello {
    return LinkHello.read(new FrameReader(buf), buf.length)
  }
}

export interface SealedBoxes {
  boxes: SealedBox[]
}

export namespace SealedBoxes {
  export const limits = { boxes: 16384 }

  export function write (obj: Partial<SealedBoxes>, w: FrameWriter): void {
    if (obj.boxes != null && obj.boxes.length > 0) {
      for (const value of obj.boxes) {
        w.message(10, SealedBox, value)
      }
    }
  }

  export function read (reader: FrameReader, end: number): SealedBoxes {
    const obj: any = {
      boxes: []
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          if (obj.boxes.length === limits.boxes) {
            throw new RangeError(`SealedBoxes.boxes has too many elements, the limit is ${limits.boxes}`)
          }

          reader.count()
          obj.boxes.push(SealedBox.read(reader, reader.enter()))
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<SealedBoxes>): Uint8Array {
    return encodeFrame(SealedBoxes, obj).slice()
  }

  export function decode (buf: Uint8Array): SealedBoxes {
    return SealedBoxes.read(new FrameReader(buf), buf.length)
  }
}

export interface SealedBox {
  clusterId: Uint8Array
  keyId: Uint8Array
  sequence: number
  sealed: Uint8Array
}

export namespace SealedBox {
  export function write (obj: Partial<SealedBox>, w: FrameWriter): void {
    if ((obj.clusterId != null && obj.clusterId.byteLength > 0)) {
      w.bytes(10, obj.clusterId)
    }

    if ((obj.keyId != null && obj.keyId.byteLength > 0)) {
      w.bytes(18, obj.keyId)
    }

    if ((obj.sequence != null && obj.sequence !== 0)) {
      w.varint(24, obj.sequence)
    }

    if ((obj.sealed != null && obj.sealed.byteLength > 0)) {
      w.bytes(34, obj.sealed)
    }
  }

  export function read (reader: FrameReader, end: number): SealedBox {
    const obj: any = {
      clusterId: noBytes,
      keyId: noBytes,
      sequence: 0,
      sealed: noBytes
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.clusterId = reader.bytes()
          break
        }
        case 2: {
          obj.keyId = reader.bytes()
          break
        }
        case 3: {
          obj.sequence = (reader.varint ?? reader.wrongType())
          break
        }
        case 4: {
          obj.sealed = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<SealedBox>): Uint8Array {
    return encodeFrame(SealedBox, obj).slice()
  }

  export function decode (buf: Uint8Array): SealedBox {
    return SealedBox.read(new FrameReader(buf), buf.length)
  }
}

export interface GroupBatch {
  clusterId: Uint8Array
  body: Uint8Array
}

export namespace GroupBatch {
  export function write (obj: Partial<GroupBatch>, w: FrameWriter): void {
    if ((obj.clusterId != null && obj.clusterId.byteLength > 0)) {
      w.bytes(10, obj.clusterId)
    }

    if ((obj.body != null && obj.body.byteLength > 0)) {
      w.bytes(18, obj.body)
    }
  }

  export function read (reader: FrameReader, end: number): GroupBatch {
    const obj: any = {
      clusterId: noBytes,
      body: noBytes
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.clusterId = reader.bytes()
          break
        }
        case 2: {
          obj.body = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<GroupBatch>): Uint8Array {
    return encodeFrame(GroupBatch, obj).slice()
  }

  export function decode (buf: Uint8Array): GroupBatch {
    return GroupBatch.read(new FrameReader(buf), buf.length)
  }
}

export interface GroupMessages {
  fromIncarnation: string
  toIncarnation: string
  messages: RaftMessage[]
  fingerprintIndex: number
  fingerprint: number
}

export namespace GroupMessages {
  export const limits = { messages: 65536 }

  export function write (obj: Partial<GroupMessages>, w: FrameWriter): void {
    if ((obj.fromIncarnation != null && obj.fromIncarnation !== '')) {
      w.string(10, obj.fromIncarnation)
    }

    if ((obj.toIncarnation != null && obj.toIncarnation !== '')) {
      w.string(18, obj.toIncarnation)
    }

    if (obj.messages != null && obj.messages.length > 0) {
      for (const value of obj.messages) {
        w.message(26, RaftMessage, value)
      }
    }

    if ((obj.fingerprintIndex != null && obj.fingerprintIndex !== 0)) {
      w.varint(32, obj.fingerprintIndex)
    }

    if ((obj.fingerprint != null && obj.fingerprint !== 0)) {
      w.varint(40, obj.fingerprint >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number): GroupMessages {
    const obj: any = {
      fromIncarnation: '',
      toIncarnation: '',
      messages: [],
      fingerprintIndex: 0,
      fingerprint: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.fromIncarnation = reader.string()
          break
        }
        case 2: {
          obj.toIncarnation = reader.string()
          break
        }
        case 3: {
          if (obj.messages.length === limits.messages) {
            throw new RangeError(`GroupMessages.messages has too many elements, the limit is ${limits.messages}`)
          }

          reader.count()
          obj.messages.push(RaftMessage.read(reader, reader.enter()))
          break
        }
        case 4: {
          obj.fingerprintIndex = (reader.varint ?? reader.wrongType())
          break
        }
        case 5: {
          obj.fingerprint = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<GroupMessages>): Uint8Array {
    return encodeFrame(GroupMessages, obj).slice()
  }

  export function decode (buf: Uint8Array): GroupMessages {
    return GroupMessages.read(new FrameReader(buf), buf.length)
  }
}

export interface RaftMessage {
  kind: number
  term: number
  index: number
  logTerm: number
  commit: number
  granted: boolean
  rejected: boolean
  transfer: boolean
  hintIndex: number
  context: number
  block: Uint8Array
}

export namespace RaftMessage {
  export function write (obj: Partial<RaftMessage>, w: FrameWriter): void {
    if ((obj.kind != null && obj.kind !== 0)) {
      w.varint(8, obj.kind >>> 0)
    }

    if ((obj.term != null && obj.term !== 0)) {
      w.varint(16, obj.term)
    }

    if ((obj.index != null && obj.index !== 0)) {
      w.varint(24, obj.index)
    }

    if ((obj.logTerm != null && obj.logTerm !== 0)) {
      w.varint(32, obj.logTerm)
    }

    if ((obj.commit != null && obj.commit !== 0)) {
      w.varint(40, obj.commit)
    }

    if ((obj.granted != null && obj.granted !== false)) {
      w.varint(48, obj.granted ? 1 : 0)
    }

    if ((obj.rejected != null && obj.rejected !== false)) {
      w.varint(56, obj.rejected ? 1 : 0)
    }

    if ((obj.transfer != null && obj.transfer !== false)) {
      w.varint(64, obj.transfer ? 1 : 0)
    }

    if ((obj.hintIndex != null && obj.hintIndex !== 0)) {
      w.varint(72, obj.hintIndex)
    }

    if ((obj.context != null && obj.context !== 0)) {
      w.varint(80, obj.context)
    }

    if ((obj.block != null && obj.block.byteLength > 0)) {
      w.bytes(90, obj.block)
    }
  }

  export function read (reader: FrameReader, end: number): RaftMessage {
    const obj: any = {
      kind: 0,
      term: 0,
      index: 0,
      logTerm: 0,
      commit: 0,
      granted: false,
      rejected: false,
      transfer: false,
      hintIndex: 0,
      context: 0,
      block: noBytes
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.kind = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 2: {
          obj.term = (reader.varint ?? reader.wrongType())
          break
        }
        case 3: {
          obj.index = (reader.varint ?? reader.wrongType())
          break
        }
        case 4: {
          obj.logTerm = (reader.varint ?? reader.wrongType())
          break
        }
        case 5: {
          obj.commit = (reader.varint ?? reader.wrongType())
          break
        }
        case 6: {
          obj.granted = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 7: {
          obj.rejected = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 8: {
          obj.transfer = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 9: {
          obj.hintIndex = (reader.varint ?? reader.wrongType())
          break
        }
        case 10: {
          obj.context = (reader.varint ?? reader.wrongType())
          break
        }
        case 11: {
          obj.block = reader.bytes()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<RaftMessage>): Uint8Array {
    return encodeFrame(RaftMessage, obj).slice()
  }

  export function decode (buf: Uint8Array): RaftMessage {
    return RaftMessage.read(new FrameReader(buf), buf.length)
  }
}

export interface LinkRefusal {
  code: string
  message: string
}

export namespace LinkRefusal {
  export function write (obj: Partial<LinkRefusal>, w: FrameWriter): void {
    if ((obj.code != null && obj.code !== '')) {
      w.string(10, obj.code)
    }

    if ((obj.message != null && obj.message !== '')) {
      w.string(18, obj.message)
    }
  }

  export function read (reader: FrameReader, end: number): LinkRefusal {
    const obj: any = {
      code: '',
      message: ''
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.code = reader.string()
          break
        }
        case 2: {
          obj.message = reader.string()
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<LinkRefusal>): Uint8Array {
    return encodeFrame(LinkRefusal, obj).slice()
  }

  export function decode (buf: Uint8Array): LinkRefusal {
    return LinkRefusal.read(new FrameReader(buf), buf.length)
  }
}

export interface Ping {
  holding: boolean
}

export namespace Ping {
  export function write (obj: Partial<Ping>, w: FrameWriter): void {
    if ((obj.holding != null && obj.holding !== false)) {
      w.varint(8, obj.holding ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number): Ping {
    const obj: any = {
      holding: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.holding = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Ping>): Uint8Array {
    return encodeFrame(Ping, obj).slice()
  }

  export function decode (buf: Uint8Array): Ping {
    return Ping.read(new FrameReader(buf), buf.length)
  }
}

export interface Offer {
  clusterId: Uint8Array
  fromIncarnation: string
  toIncarnation: string
  term: number
  id: string
  index: number
  snapshotTerm: number
  time: number
  configuration: Uint8Array
  configurationIndex: number
  chunks: number
  storedBytes: number
  bytes: number
  digest: Uint8Array
  isStreamed: boolean
  isDisputed: boolean
}

export namespace Offer {
  export function write (obj: Partial<Offer>, w: FrameWriter): void {
    if ((obj.clusterId != null && obj.clusterId.byteLength > 0)) {
      w.bytes(10, obj.clusterId)
    }

    if ((obj.fromIncarnation != null && obj.fromIncarnation !== '')) {
      w.string(18, obj.fromIncarnation)
    }

    if ((obj.toIncarnation != null && obj.toIncarnation !== '')) {
      w.string(26, obj.toIncarnation)
    }

    if ((obj.term != null && obj.term !== 0)) {
      w.varint(32, obj.term)
    }

    if ((obj.id != null && obj.id !== '')) {
      w.string(42, obj.id)
    }

    if ((obj.index != null && obj.index !== 0)) {
      w.varint(48, obj.index)
    }

    if ((obj.snapshotTerm != null && obj.snapshotTerm !== 0)) {
      w.varint(56, obj.snapshotTerm)
    }

    if ((obj.time != null && obj.time !== 0)) {
      w.varint(64, obj.time)
    }

    if ((obj.configuration != null && obj.configuration.byteLength > 0)) {
      w.bytes(74, obj.configuration)
    }

    if ((obj.configurationIndex != null && obj.configurationIndex !== 0)) {
      w.varint(80, obj.configurationIndex)
    }

    if ((obj.chunks != null && obj.chunks !== 0)) {
      w.varint(88, obj.chunks >>> 0)
    }

    if ((obj.storedBytes != null && obj.storedBytes !== 0)) {
      w.varint(96, obj.storedBytes)
    }

    if ((obj.bytes != null && obj.bytes !== 0)) {
      w.varint(104, obj.bytes)
    }

    if ((obj.digest != null && obj.digest.byteLength > 0)) {
      w.bytes(114, obj.digest)
    }

    if ((obj.isStreamed != null && obj.isStreamed !== false)) {
      w.varint(120, obj.isStreamed ? 1 : 0)
    }

    if ((obj.isDisputed != null && obj.isDisputed !== false)) {
      w.varint(128, obj.isDisputed ? 1 : 0)
    }
  }

  export function read (reader: FrameReader, end: number): Offer {
    const obj: any = {
      clusterId: noBytes,
      fromIncarnation: '',
      toIncarnation: '',
      term: 0,
      id: '',
      index: 0,
      snapshotTerm: 0,
      time: 0,
      configuration: noBytes,
      configurationIndex: 0,
      chunks: 0,
      storedBytes: 0,
      bytes: 0,
      digest: noBytes,
      isStreamed: false,
      isDisputed: false
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.clusterId = reader.bytes()
          break
        }
        case 2: {
          obj.fromIncarnation = reader.string()
          break
        }
        case 3: {
          obj.toIncarnation = reader.string()
          break
        }
        case 4: {
          obj.term = (reader.varint ?? reader.wrongType())
          break
        }
        case 5: {
          obj.id = reader.string()
          break
        }
        case 6: {
          obj.index = (reader.varint ?? reader.wrongType())
          break
        }
        case 7: {
          obj.snapshotTerm = (reader.varint ?? reader.wrongType())
          break
        }
        case 8: {
          obj.time = (reader.varint ?? reader.wrongType())
          break
        }
        case 9: {
          obj.configuration = reader.bytes()
          break
        }
        case 10: {
          obj.configurationIndex = (reader.varint ?? reader.wrongType())
          break
        }
        case 11: {
          obj.chunks = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 12: {
          obj.storedBytes = (reader.varint ?? reader.wrongType())
          break
        }
        case 13: {
          obj.bytes = (reader.varint ?? reader.wrongType())
          break
        }
        case 14: {
          obj.digest = reader.bytes()
          break
        }
        case 15: {
          obj.isStreamed = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
        case 16: {
          obj.isDisputed = (reader.varint ?? reader.wrongType()) !== 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Offer>): Uint8Array {
    return encodeFrame(Offer, obj).slice()
  }

  export function decode (buf: Uint8Array): Offer {
    return Offer.read(new FrameReader(buf), buf.length)
  }
}

export interface Accept {
  next: number
  window?: number
}

export namespace Accept {
  export function write (obj: Partial<Accept>, w: FrameWriter): void {
    if ((obj.next != null && obj.next !== 0)) {
      w.varint(8, obj.next >>> 0)
    }

    if (obj.window != null) {
      w.varint(16, obj.window >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number): Accept {
    const obj: any = {
      next: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.next = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 2: {
          obj.window = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Accept>): Uint8Array {
    return encodeFrame(Accept, obj).slice()
  }

  export function decode (buf: Uint8Array): Accept {
    return Accept.read(new FrameReader(buf), buf.length)
  }
}

export interface Chunk {
  seq: number
  hash: Uint8Array
  data: Uint8Array
  total?: number
  end?: Tally
}

export namespace Chunk {
  export function write (obj: Partial<Chunk>, w: FrameWriter): void {
    if ((obj.seq != null && obj.seq !== 0)) {
      w.varint(8, obj.seq >>> 0)
    }

    if ((obj.hash != null && obj.hash.byteLength > 0)) {
      w.bytes(18, obj.hash)
    }

    if ((obj.data != null && obj.data.byteLength > 0)) {
      w.bytes(26, obj.data)
    }

    if (obj.total != null) {
      w.varint(32, obj.total >>> 0)
    }

    if (obj.end != null) {
      w.message(42, Tally, obj.end)
    }
  }

  export function read (reader: FrameReader, end: number): Chunk {
    const obj: any = {
      seq: 0,
      hash: noBytes,
      data: noBytes
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.seq = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 2: {
          obj.hash = reader.bytes()
          break
        }
        case 3: {
          obj.data = reader.bytes()
          break
        }
        case 4: {
          obj.total = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
        case 5: {
          obj.end = Tally.read(reader, reader.enter())
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Chunk>): Uint8Array {
    return encodeFrame(Chunk, obj).slice()
  }

  export function decode (buf: Uint8Array): Chunk {
    return Chunk.read(new FrameReader(buf), buf.length)
  }
}

export interface Tally {
  count: number
  sum: number
}

export namespace Tally {
  export function write (obj: Partial<Tally>, w: FrameWriter): void {
    if ((obj.count != null && obj.count !== 0)) {
      w.varint(8, obj.count)
    }

    if ((obj.sum != null && obj.sum !== 0)) {
      w.varint(16, obj.sum >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number): Tally {
    const obj: any = {
      count: 0,
      sum: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.count = (reader.varint ?? reader.wrongType())
          break
        }
        case 2: {
          obj.sum = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Tally>): Uint8Array {
    return encodeFrame(Tally, obj).slice()
  }

  export function decode (buf: Uint8Array): Tally {
    return Tally.read(new FrameReader(buf), buf.length)
  }
}

export interface Ack {
  next: number
}

export namespace Ack {
  export function write (obj: Partial<Ack>, w: FrameWriter): void {
    if ((obj.next != null && obj.next !== 0)) {
      w.varint(8, obj.next >>> 0)
    }
  }

  export function read (reader: FrameReader, end: number): Ack {
    const obj: any = {
      next: 0
    }

    while (reader.pos < end) {
      switch (reader.next(end)) {
        case 1: {
          obj.next = (reader.varint ?? reader.wrongType()) >>> 0
          break
        }
      }
    }

    return obj
  }

  export function encode (obj: Partial<Ack>): Uint8Array {
    return encodeFrame(Ack, obj).slice()
  }

  export function decode (buf: Uint8Array): Ack {
    return Ack.read(new FrameReader(buf), buf.length)
  }
}

export interface Done {}

export namespace Done {
  export function write (obj: Partial<Done>, w: FrameWriter): void {
  }

  export function read (reader: FrameReader, end: number): Done {
    const obj: any = {}

    while (reader.pos < end) {
      switch (reader.next(end)) {
      }
    }

    return obj
  }

  export function encode (obj: Partial<Done>): Uint8Array {
    return encodeFrame(Done, obj).slice()
  }

  export function decode (buf: Uint8Array): Done {
    return Done.read(new FrameReader(buf), buf.length)
  }
}
