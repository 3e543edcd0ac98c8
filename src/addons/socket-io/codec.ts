/**
 * The bytes of a message between replicas. It is a list of parts, each after its length in four bytes: the address as JSON, the message as
 * JSON, and its binary values. So values arrive as Socket.IO's clients get them, and decoding creates nothing but plain data and buffers.
 */
import { randomUUID } from 'node:crypto'
import { types } from 'node:util'
import { MessageType } from 'socket.io-adapter'
import { InvalidValueError } from '../../errors.js'
import type { ClusterMessage, ClusterResponse } from 'socket.io-adapter'

export type Message = ClusterMessage | ClusterResponse

export interface Envelope {
  /** Name of the Socket.IO namespace. */
  readonly nsp: string
  /** The adapter that a response is for. */
  readonly to: string | undefined
  /** Decodes the rest, which most replicas do not need of a response. */
  readonly open: () => Message
}

type Fields = Partial<Record<string, unknown>>

const LENGTH_BYTES = 4

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null
const hasTargets = ({ opts }: Fields): boolean => isObject(opts) && Array.isArray(opts.rooms) && Array.isArray(opts.except)
const hasRooms = (data: Fields): boolean => hasTargets(data) && Array.isArray(data.rooms)
const hasRequest = ({ requestId }: Fields): boolean => typeof requestId === 'string'

/** Checks of the field `data`, for the types that have one. */
const SHAPES = new Map<unknown, (data: Fields) => boolean>([
  [MessageType.BROADCAST, data => hasTargets(data) && isObject(data.packet) && Array.isArray(data.packet.data)],
  [MessageType.SOCKETS_JOIN, hasRooms],
  [MessageType.SOCKETS_LEAVE, hasRooms],
  [MessageType.DISCONNECT_SOCKETS, hasTargets],
  [MessageType.FETCH_SOCKETS, data => hasTargets(data) && hasRequest(data)],
  [MessageType.FETCH_SOCKETS_RESPONSE, data => hasRequest(data) && Array.isArray(data.sockets) && data.sockets.every(isObject)],
  [MessageType.SERVER_SIDE_EMIT, ({ packet }) => Array.isArray(packet)],
  [MessageType.SERVER_SIDE_EMIT_RESPONSE, hasRequest],
  [MessageType.BROADCAST_CLIENT_COUNT, data => hasRequest(data) && Number.isSafeInteger(data.clientCount)],
  [MessageType.BROADCAST_ACK, hasRequest]
])

export function encodeMessage ({ nsp, ...message }: Message, to: string | undefined): Buffer {
  const binaries: Uint8Array[] = []
  // Random, so that no text from a client can pass for a binary value.
  let placeholder: string | undefined
  const body = JSON.stringify(replaceBinaries(message, bytes => {
    binaries.push(bytes)
    return placeholder ??= randomUUID()
  }))
  const parts = [Buffer.from(JSON.stringify({ nsp, to, placeholder })), Buffer.from(body), ...binaries]
  return Buffer.concat(parts.flatMap(part => {
    const length = Buffer.allocUnsafe(LENGTH_BYTES)
    length.writeUInt32BE(part.byteLength)
    return [length, part]
  }))
}

/** Not a replacer of `JSON.stringify`, which would first turn each buffer into an array of numbers. */
function replaceBinaries (value: unknown, replace: (bytes: Uint8Array) => string, isConverted = false): unknown {
  if (!isObject(value)) return value
  if (ArrayBuffer.isView(value)) return replace(new Uint8Array(value.buffer, value.byteOffset, value.byteLength))
  if (types.isAnyArrayBuffer(value)) return replace(new Uint8Array(value))
  if (typeof value.toJSON === 'function' && !isConverted) return replaceBinaries(value.toJSON(), replace, true)
  if (Array.isArray(value)) return value.map(item => replaceBinaries(item, replace))
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, replaceBinaries(item, replace)]))
}

/** Throws if the bytes are no message, and so does `open`. */
export function decodeMessage (bytes: Buffer): Envelope {
  let at = 0
  const nextPart = (): Buffer => {
    const start = at + LENGTH_BYTES
    at = start > bytes.length ? Infinity : start + bytes.readUInt32BE(at)
    if (at > bytes.length) throw new InvalidValueError('it ends too early')
    return bytes.subarray(start, at)
  }
  const address: unknown = JSON.parse(nextPart().toString())
  const { nsp, to, placeholder }: Fields = isObject(address) ? address : {}
  if (typeof nsp !== 'string' || (to !== undefined && typeof to !== 'string')) throw new InvalidValueError('it has no address')
  const open = (): Message => {
    // The reviver meets the placeholders in the order in which they were written.
    const revive = (_key: string, value: unknown): unknown => value === placeholder ? nextPart() : value
    const message: unknown = JSON.parse(nextPart().toString(), typeof placeholder === 'string' ? revive : undefined)
    const { uid, type, data }: Fields = isObject(message) ? message : {}
    if (typeof uid !== 'string' || typeof type !== 'number' || SHAPES.get(type)?.(isObject(data) ? data : {}) === false) {
      throw new InvalidValueError('it lacks a field of its type')
    }
    return { nsp, uid, type, data } as Message
  }
  return { nsp, to, open }
}
