import { readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { writer } from 'protons-runtime'
import { describe, expect, it } from 'vitest'
import { systemClock } from '../../src/base/async/clock.js'
import { MAX_COMMAND_BYTES, MAX_KEY_BYTES, MAX_VALUE_BYTES } from '../../src/base/size-limits.js'
import { generateEncryptionKey, KeyRing } from '../../src/crypto/index.js'
import { MalformedFrameError } from '../../src/errors.js'
import { FormationView } from '../../src/formation/pb/formation.js'
import { MAX_CONTACTS } from '../../src/formation/pure/core.js'
import { CommandConnection } from '../../src/wire/command/command-connection.js'
import { CommandSeal, noCommands } from '../../src/wire/command/command-seal.js'
import { CommandStream } from '../../src/wire/command/command-stream.js'
import { COMMAND_MINOR, decodeCommandFrame, requestBytes, responseBytes } from '../../src/wire/command/commands.js'
import { CommandFrame, Consistency } from '../../src/wire/command/pb/command.js'
import { decodeGroupMessages, linkBudget, MAX_GROUP_MESSAGES } from '../../src/wire/link/messages.js'
import { DEFAULT_MAX_FRAME_BYTES, joinFrames } from '../../src/wire/stream/frames.js'
import { FrameReader, frameBudget, MAX_FRAME_VALUES } from '../../src/wire/stream/reader.js'
import { releaseBoxes } from '../../src/wire/stream/stream-seal.js'
import { FakeStream, PEER } from '../fuzz/fake-stream.js'
import { fromPeer, toPeer } from './arbitraries.js'
import type { Request, Response } from '../../src/wire/command/pb/command.js'

interface Field { name: string, type: string, number: number, limit: number | undefined }
interface Codec {
  decode: (bytes: Uint8Array) => Record<string, unknown[]>
  read: (reader: FrameReader, end: number) => object
  size: (message: object) => number
  replaceBytes?: (message: object, replace: (bytes: Uint8Array) => Uint8Array) => object
}
interface Schema { path: string, text: string, messages: Map<string, Field[]>, codecs: Record<string, Codec> }

const script = new URL('../../scripts/bound-protobuf.js', import.meta.url).href
const { messagesOf } = await import(script) as { messagesOf: (text: string) => Schema['messages'] }

const protos = readdirSync('src', { recursive: true, encoding: 'utf8' }).filter(file => file.endsWith('.proto'))
const schemas = await Promise.all(protos.map(async (path): Promise<Schema> => {
  const text = readFileSync(join('src', path), 'utf8')
  const code = pathToFileURL(resolve('src', dirname(path), 'pb', `${basename(path, '.proto')}.ts`))
  return { path, text, messages: messagesOf(text), codecs: await import(code.href) as Schema['codecs'] }
}))
const [commands] = schemas.filter(({ path }) => path.endsWith('command.proto'))

const NOTHING = new Uint8Array(0)
const times = <T>(count: number, item: T): T[] => new Array<T>(count).fill(item)
const nested = (number: number, content: Uint8Array): Uint8Array => writer().uint32(number << 3 | 2).bytes(content).finish()
const repeat = (bytes: Uint8Array, count: number): Uint8Array => Buffer.alloc(bytes.length * count, bytes)
const hasLength = ({ messages }: Schema, { type }: Field): boolean => type === 'bytes' || type === 'string' || messages.has(type)
const smallest = (schema: Schema, field: Field): Uint8Array =>
  hasLength(schema, field) ? nested(field.number, NOTHING) : writer().uint32(field.number << 3).uint32(0).finish()

/** Encodes a message of the command service with all its fields, and two elements in each list. `content` fills its strings and bytes. */
function full (message: string, content: Uint8Array): Uint8Array {
  return Buffer.concat((commands.messages.get(message) ?? []).map(field => {
    const { type, number, limit } = field
    const largest = { uint64: Number.MAX_SAFE_INTEGER, uint32: 2 ** 32 - 1, sint32: 2 ** 32 - 1 }[type] ?? 1
    return repeat(hasLength(commands, field)
      ? nested(number, commands.messages.has(type) ? full(type, content) : content)
      : writer().uint32(number << 3).uint64Number(largest).finish(), limit === undefined ? 1 : 2)
  }))
}

function arraysIn (value: unknown): Uint8Array[] {
  if (value instanceof Uint8Array) return [value]
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(arraysIn) : []
}

describe('each list', () => {
  it.each(schemas)('of $path is decoded up to its limit, and refused beyond it', schema => {
    let lists = 0
    for (const [message, fields] of schema.messages) {
      for (const field of fields) {
        if (field.limit === undefined) continue
        lists++
        const { decode } = schema.codecs[message]
        const element = smallest(schema, field)
        const tooMany = repeat(element, field.limit + 1)
        expect(decode(tooMany.subarray(element.length))[field.name].length).toBe(field.limit)
        expect(() => decode(tooMany)).toThrow(`${message}.${field.name} has too many elements, the limit is ${field.limit}`)
      }
    }
    expect(lists).toBe(schema.text.replace(/\/\/.*/g, '').match(/\brepeated\b|\bmap *</g)?.length)
  })

  it('of contacts has room for all that a node sends', () => {
    expect(FormationView.limits.contacts).toBe(MAX_CONTACTS)
  })
})

describe('each message of the command service', () => {
  const messages = [...commands.messages.keys()]

  it('counts at least its bytes, and so much for its values that a full frame is within the budget', () => {
    for (const message of messages) {
      for (const content of [NOTHING, Buffer.from('€'.repeat(200))]) {
        const { read, size } = commands.codecs[message]
        const [bytes, budget] = [full(message, content), frameBudget()]
        const counted = size(read(new FrameReader(bytes, budget), bytes.length))
        expect(counted, message).toBeGreaterThanOrEqual(nested(1, bytes).length)
        expect(counted / DEFAULT_MAX_FRAME_BYTES, message).toBeGreaterThan(1 - budget.values / MAX_FRAME_VALUES)
      }
    }
  })

  it('keeps no view of its frame after its bytes are copied', () => {
    for (const message of messages) {
      const { decode, replaceBytes } = commands.codecs[message]
      const bytes = new Uint8Array(full(message, Uint8Array.of(1)))
      const decoded = decode(bytes)
      replaceBytes?.(decoded, view => view.slice())
      expect(arraysIn(decoded).filter(({ buffer }) => buffer === bytes.buffer), message).toEqual([])
      expect(JSON.stringify(decoded)).toBe(JSON.stringify(decode(bytes)))
    }
  })
})

describe('a frame is refused with', () => {
  const request = (content: Uint8Array): Uint8Array => nested(1, Buffer.concat([Uint8Array.of(8, 1), content]))
  const readKnownGroup = (places: number): Uint8Array => request(nested(100, repeat(nested(1, NOTHING), places)))
  const allActions = Buffer.concat((commands.messages.get('Request') ?? []).slice(1).map(field => smallest(commands, field)))

  it.each([
    ['a million elements in one list', () => readKnownGroup(1_000_000), 'ReadKnownGroup.places has too many elements'],
    ['too many full lists', () => repeat(readKnownGroup(1_024), 256), 'more than 524288 values'],
    ['too many full lists of numbers', () => repeat(request(nested(25, repeat(Uint8Array.of(8, 0), 1_024))), 512), 'more than 524288 values'],
    ['too many messages outside of lists', () => repeat(request(allActions), 16_384), 'more than 524288 values'],
    ['one field too often', () => request(repeat(nested(2, NOTHING), MAX_FRAME_VALUES)), 'more than 524288 values']
  ])('%s', (_what, frame, message) => {
    expect(() => decodeCommandFrame(frame()))
      .toThrow(expect.objectContaining({ name: MalformedFrameError.name, message: expect.stringContaining(message) }))
  })

  it('too many Raft messages in all its groups together', () => {
    const ofUnknownKind = nested(3, Uint8Array.of(8, 99))
    const body = Buffer.concat([nested(1, Buffer.from('a')), nested(2, Buffer.from('b')), repeat(ofUnknownKind, MAX_GROUP_MESSAGES)])
    const budget = linkBudget()
    expect(() => { for (let i = 0; i < 4; i++) decodeGroupMessages(body, fromPeer, toPeer, budget) }).toThrow('more than 524288 values')
  })

  it.each(['opener', 'acceptor'] as const)('too many values in all its sealed boxes together, from the %s', async side => {
    const [stream, keys, salt] = [new FakeStream(), new KeyRing(generateEncryptionKey()), new Uint8Array(32)]
    const ends = { maxFrameBytes: DEFAULT_MAX_FRAME_BYTES, self: PEER, salt }
    const closed = Promise.withResolvers<unknown>()
    if (side === 'acceptor') {
      const connection = new CommandConnection(stream.asStream, PEER, { ...ends, maxInflight: 1, maxInflightBytes: 1_000 })
      connection.request({ namespace: '/a', forwarded: false, timeoutMs: 1 }, { keys }).catch(closed.resolve)
    } else {
      void new CommandStream(stream.asStream, PEER, {
        ...ends, clock: systemClock, maxQueueBytes: 1_000, limit: { enter: () => undefined, leave () {} },
        keys: { ringOf: () => keys, hosts: () => true }, handle: async () => ({}), onSealRejected () {}, onError () {}, onClose: closed.resolve
      })
    }
    const seal = new CommandSeal({ side, opener: PEER, acceptor: PEER, openerSalt: salt, acceptorSalt: salt })
    const commands = { ...noCommands(), cancels: times(16_384, 9) }
    const boxes = Array.from({ length: 32 }, () => seal.box('/a', keys.current, commands))
    stream.deliver(joinFrames([CommandFrame.encode({ hello: { major: 1, minor: COMMAND_MINOR, salt }, sealed: { boxes, refusals: [] } })]))
    releaseBoxes()
    await closed.promise
    expect(stream.abortedWith?.message).toContain('more than 524288 values')
  })
})

describe('the largest message of its kind fits into a frame, and is accepted', () => {
  const bytes = (length: number): Uint8Array => new Uint8Array(length)
  const [most, peer, digest] = [Number.MAX_SAFE_INTEGER, fromPeer, bytes(32)]
  const facts = { createRevision: most, modRevision: most, version: most, lease: most, modTime: most, ttlMs: most }
  const row = (key: number, value: number) => ({ key: bytes(key), value: bytes(value), facts })
  const changeList = (count: number, key: number, value: number) =>
    ({ changes: times(count, { row: row(key, value), deleted: NOTHING, revision: 0 }), next: most, nextSkip: 0 })
  const claims = (count: number) => ({ list: times(count, { id: most, claim: 'c'.repeat(32) }) })
  const refused = (count: number) => times(count, { position: 1, failure: { name: 'BusyError', message: 'm'.repeat(100) } })
  const peers = times(4_096, { peer, ageMs: 1, record: bytes(1_000), member: true })
  const member = { peer, incarnation: 'i'.repeat(16), voter: true, name: 'node', addresses: times(25, '/ip4/192.0.2.7/tcp/4001') }
  const changes = { from: bytes(100), to: bytes(100), revision: most, skip: 0, waitMs: 0, maxBytes: 1 }

  it.each(Object.entries<Partial<Request>>({
    'a command': { propose: { command: bytes(MAX_COMMAND_BYTES), kv: true, claims: claims(4_096) } },
    'a bundle': { propose: { command: bytes(1 << 20), kv: true, claims: claims(16_384), once: { id: 'i', after: 1, leftOut: refused(4_096) } } },
    'a read of many keys': { getMany: { keys: times(1_024, bytes(4_096)), consistency: Consistency.STALE } },
    'a renewal': { keepAlive: { leases: times(1_024, most), claims: claims(1_024) } },
    'an update of waits': { updateWaits: { set: 's', atLeader: false, sequence: 1, add: times(512, { id: 1, changes }), cancel: times(512, 1) } },
    'a meeting': { meet: { places: times(1_024, digest), reports: times(1_024, bytes(64)), record: bytes(4_096), forming: { names: times(64, 'n') } } },
    'a search': { findHosts: { places: times(1_024, digest) }, stopHosting: { places: times(1_024, digest) }, readKnownGroup: { places: times(16, digest) } },
    'a hand-over': { leaderLoad: { leads: 1, groups: times(1_024, digest), chosen: times(1_024, digest) } },
    'a report of health': { healthReport: { stalled: true, paths: times(256, { peer }), relays: times(4, peer), hung: { incarnations: times(50_000, member.incarnation) } } }
  }))('%s', (_what, body) => {
    const request = { id: most, namespace: 'n'.repeat(255), forwarded: true, timeoutMs: 1, origin: peer, clusterId: digest, ...body }
    expect(requestBytes(request)).toBeLessThan(DEFAULT_MAX_FRAME_BYTES - 1_024)
    expect(decodeCommandFrame(CommandFrame.encode({ requests: [request] })).requests.length).toBe(1)
  })

  it.each(Object.entries<Partial<Response>>({
    'one row': { rowList: { rows: [row(MAX_KEY_BYTES, MAX_VALUE_BYTES)], more: true } },
    'a page of rows': { rowList: { rows: times(10_000, row(5, 100)), more: true } },
    'one change': { changeList: changeList(1, MAX_KEY_BYTES, MAX_VALUE_BYTES) },
    'a page of changes': { changeList: changeList(8_192, 28, 100) },
    'a result': { proposed: { index: most, result: bytes(1 << 20), refused: refused(4_096) } },
    'many values': { gotMany: { values: times(1_024, { found: true, value: bytes(1_024), facts }), refused: refused(1_024) } },
    leases: { leaseList: { leases: times(10_000, { id: most, ttlMs: 1 }), more: true }, leaseState: { ttlMs: 1, remainingMs: 1, keys: times(10_000, bytes(104)) } },
    members: { memberList: { members: times(1_024, member), clusterId: digest, configurationIndex: 1, term: 1, provisional: false, pending: false } },
    'peers of a meeting': { met: { peers, dormant: false, places: times(1_024, { peers: times(64, 4_095), report: bytes(64) }) } },
    objections: { outstanding: { missing: times(20_000, 'm'.repeat(100)), copies: 0, alarms: [], isMember: true, isKnown: true } }
  }))('%s', (_what, body) => {
    const response = { id: most, leader: peer, ...body }
    expect(responseBytes(response)).toBeLessThan(DEFAULT_MAX_FRAME_BYTES - 1_024)
    expect(decodeCommandFrame(CommandFrame.encode({ responses: [response] })).responses.length).toBe(1)
  })

  it('the longest list of changes that 0.8.0 accepts is accepted too', () => {
    const frame = CommandFrame.encode({ responses: [{ id: 1, changeList: changeList(65_536, 1, 1) }] })
    expect(decodeCommandFrame(frame).responses[0].changeList?.changes.length).toBe(65_536)
  })
})
