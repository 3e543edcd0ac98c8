/** Calls through real pipes: as Node runs them, in a context like that of Jest, and with a `node:v8` like that of Bun. */
import { createRequire } from 'node:module'
import { duplexPair } from 'node:stream'
import { fileURLToPath } from 'node:url'
import * as v8 from 'node:v8'
import { runInNewContext } from 'node:vm'
import { rolldown } from 'rolldown'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import * as here from './parts.js'
import type { Calls, Message } from '../../src/spawn/calls.js'
import type { Pipe } from '../../src/spawn/pipe.js'
import type { Socket } from 'node:net'

type Parts = typeof here
type Served = Record<string, (...args: never[]) => unknown>
interface Side { readonly socket: Socket, readonly pipe: Pipe<Message>, readonly calls: Calls<Served>, readonly broken: Promise<Error> }

const require = createRequire(import.meta.url)
let code: string

beforeAll(async () => {
  await using bundle = await rolldown({ input: fileURLToPath(new URL('parts.ts', import.meta.url)), platform: 'node', external: /^@(libp2p|multiformats)\// })
  code = (await bundle.generate({ format: 'cjs' })).output[0].code
})

/** Loads the parts into a new context that shares only the globals that Jest shares. These tests pass no peer ids, addresses or keys. */
function load (modules: Record<string, object> = {}, versions: object = {}): Parts {
  const no = (): boolean => false
  const libraries = { isPeerId: no, isPrivateKey: no, isMultiaddr: no }
  const exports = {}
  runInNewContext(code, {
    exports, Buffer, Uint8Array, ArrayBuffer, TextEncoder, TextDecoder, AbortController, AbortSignal, process: { ...process, versions },
    require: (name: string): unknown => modules[name] ?? (name.startsWith('@') ? libraries : require(name))
  })
  return exports as Parts
}

function connect (served: Served, parts: Parts = here, theirs: Parts = here): [caller: Side, server: Side] {
  const sides = duplexPair().map((socket, index): Side => {
    const { Pipe, Calls } = index === 0 ? parts : theirs
    const pipe = new Pipe<Message>(socket as Socket, index === 1)
    const calls = new Calls<Served>(pipe, index === 0 ? {} : served)
    pipe.onMessage = (message, lane) => { calls.receive(message, lane) }
    return { socket: socket as Socket, pipe, calls, broken: new Promise(resolve => { pipe.onBroken = resolve }) }
  })
  return [sides[0], sides[1]]
}

const failureOf = async (call: Promise<unknown>): Promise<Error> => await call.then(() => expect.unreachable(), (error: Error) => error)
const view = (): Uint8Array => new Uint8Array(100_000).fill(7).subarray(1, 3)

describe.each([['in the realm of Node', () => here], ['in a realm of its own', load]])('an application %s', (_, partsOf) => {
  it('gets results that are made of its own objects, and bytes with memory of their own', async () => {
    const parts = partsOf()
    const result = { rows: [{ value: view() }], sizes: new Map([['a', 1]]) }
    const [{ calls }] = connect({ read: () => new here.Plain(result) }, parts)
    const { rows, sizes } = await calls.call('read', []) as typeof result
    expect(rows).toBeInstanceOf(parts.realm.Array)
    expect(rows[0]).toBeInstanceOf(parts.realm.Object)
    expect(sizes).toBeInstanceOf(parts.realm.Map)
    expect([rows[0].value, rows[0].value.buffer.byteLength, [...sizes].flat()]).toEqual([Uint8Array.of(7, 7), 2, ['a', 1]])
  })

  it('gets errors and their causes in its own classes', async () => {
    const parts = partsOf()
    const [{ calls }] = connect({ fail: () => { throw new here.InvalidValueError('No JSON', { cause: new SyntaxError('Bad token') }) } }, parts)
    const error = await failureOf(calls.call('fail', []))
    expect(error).toBeInstanceOf(parts.InvalidValueError)
    expect(error.cause).toBeInstanceOf(parts.realm.SyntaxError)
  })

  it('passes bytes and errors of a third realm', async () => {
    let got: unknown[] = []
    const [{ calls }] = connect({ keep: (...args: unknown[]) => { got = args } }, partsOf())
    await calls.call('keep', runInNewContext('[Uint8Array.of(1), new (class extends TypeError {})("Bad"), { message: "No error" }]') as never)
    expect(got).toEqual([Uint8Array.of(1), expect.any(TypeError), { message: 'No error' }])
    expect(got[2]).not.toBeInstanceOf(Error)
  })

  it('aborts a call with the signal of a polyfill', async () => {
    const signal = Object.assign(new EventTarget(), { aborted: true, reason: new Error('Enough'), throwIfAborted: () => {} })
    const [{ calls }] = connect({ wait: (lent: AbortSignal) => { lent.throwIfAborted() } }, partsOf())
    expect(await failureOf(calls.call('wait', [signal as never]))).toBe(signal.reason)
  })
})

it('works without a class Deserializer, and sends only the bytes of a view', async () => {
  const serialize = vi.fn(v8.serialize)
  const DefaultDeserializer = class { constructor () { throw new Error('Deserializer is not yet implemented') } }
  const parts = load({ 'node:v8': { ...v8, serialize, DefaultDeserializer } }, { bun: '1.5.0' })
  const [{ calls, broken }] = connect({ read: () => new parts.Plain(view()) }, parts, parts)
  expect(await Promise.race([calls.call('read', []), broken])).toEqual(Uint8Array.of(7, 7))
  const [[, , sent]] = serialize.mock.lastCall?.[0] as Array<[string, number, Map<string, Uint8Array>]>
  expect(sent.get('plain')?.buffer.byteLength).toBe(2)
})

it('sends while process.nextTick is fake', async () => {
  const [{ calls }] = connect({ one: () => 1 })
  const fake = vi.spyOn(process, 'nextTick')
  const result = calls.call('one', [])
  const uses = fake.mock.calls.length
  fake.mockRestore()
  expect([uses, await result]).toEqual([0, 1])
})

describe('a lost message breaks the pipe', () => {
  /** Returns the bytes that a pipe writes for a message. */
  function frameOf (message: Message): Buffer {
    const [{ pipe, socket }] = connect({})
    const write = vi.spyOn(socket, 'write').mockReturnValue(true)
    pipe.send(message, { lane: '/a' })
    pipe.flush()
    return Buffer.concat(write.mock.calls.map(([chunk]) => chunk as Buffer))
  }

  it('but not a frame that arrives byte by byte', async () => {
    const [caller, server] = connect({})
    const arrived = new Promise(resolve => { caller.pipe.onMessage = resolve })
    for (const byte of frameOf(['done', 1, 'a'])) server.socket.write(Uint8Array.of(byte))
    expect(await Promise.race([arrived, caller.broken])).toEqual(['done', 1, 'a'])
  })

  it.each([
    ['stray text', () => Buffer.from('Debugger attached.\n')],
    ['a damaged body', () => frameOf(['done', 1, 'a']).fill(0, 15)],
    ['a value that cannot be unpacked', () => frameOf(['done', 1, new Map([['error', null]])])]
  ])('if it is %s, and its call ends with the node', async (_, bytes) => {
    const [caller, server] = connect({ wait: async () => await new Promise(() => {}) })
    const call = failureOf(caller.calls.call('wait', []))
    server.socket.write(bytes())
    server.socket.write(frameOf(['done', 1, 'too late']))
    const error = await caller.broken
    expect(error.message).toMatch(/^a message between .* could not be read \(.+\)$/)
    await new Promise(resolve => setImmediate(resolve))
    caller.calls.end(error, error)
    expect(await call).toBe(error)
  })

  it('if it cannot be written', async () => {
    const [{ calls, broken }] = connect({})
    calls.tell('/a', 'keep', new here.Plain(() => {}) as never)
    expect((await broken).message).toContain('could not be written')
  })
})

it('rejects a call whose result cannot be packed', async () => {
  const [{ calls }] = connect({ read: () => ({ get value (): never { throw new Error('No value') } }) })
  expect(await failureOf(calls.call('read', []))).toMatchObject({ outcome: 'unknown', message: expect.stringContaining('No value') })
})
