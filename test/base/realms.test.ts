/** Values of a context of `node:vm` count as what they are. Under Jest, the values of Node's own modules are such values. */
import { runInNewContext } from 'node:vm'
import { describe, expect, it, vi } from 'vitest'
import { resolveKeyRing } from '../../src/api/options.js'
import { describe as describeValue, toBytes, viewBytes, withOwnBytes } from '../../src/base/arguments.js'
import { failureText } from '../../src/base/failure-text.js'
import { formatJson } from '../../src/base/json.js'
import { copyData, isBytes, isDate, isMap, isPromise, isSignal } from '../../src/base/realms.js'
import { asError, isError, messageOf } from '../../src/errors.js'
import { MachineAdapter } from '../../src/machine/machine-adapter.js'
import { NodeLogger } from '../../src/node/reports/node-logger.js'
import { toQueueOp } from '../../src/recipes/queue/queue-operations.js'
import { entry } from '../machine/support.js'
import type { StateMachine } from '../../src/machine/types.js'
import type { ComponentLogger } from '@libp2p/interface'

const foreign = <T>(code: string): T => runInNewContext(`(${code})`) as T

describe.each([['this realm', (code: string): unknown => (0, eval)(`(${code})`)], ['another realm', foreign]])('a value of %s', (_, make) => {
  const CHECKS = { isBytes, isDate, isError, isMap, isPromise, isSignal }

  it.each([
    ['Uint8Array.of(1)', ['isBytes']],
    ['new Date(0)', ['isDate']],
    ['new Map()', ['isMap']],
    ['Promise.resolve()', ['isPromise']],
    ['new (class extends RangeError {})()', ['isError']],
    ['Object.create(Error.prototype)', ['isError']],
    ['{ throwIfAborted () {} }', ['isSignal']],
    ...[
      'Uint16Array.of(1)', 'new ArrayBuffer(1)', '[1]', 'new Set()', '{ then: [] }', '{ name: "Error", message: "a" }', 'Object.create(null)',
      '{ [Symbol.toStringTag]: "Uint8Array" }', 'Error', 'null', 'undefined', '"a"'
    ].map((code): [string, string[]] => [code, []])
  ])('%s passes %j', (code, names) => {
    expect(Object.entries(CHECKS).flatMap(([name, check]) => check(make(code)) ? [name] : [])).toEqual(names)
  })

  it('is copied into objects of this realm', () => {
    const code = '{ list: [{ bytes: new Uint8Array(9).subarray(8) }], map: new Map([[1, {}]]), set: new Set([2]), at: new Date(3), none: undefined }'
    const copy = copyData(make(code) as { list: Array<{ bytes: Uint8Array }> })
    expect(copy).toStrictEqual({ list: [{ bytes: Uint8Array.of(0) }], map: new Map([[1, {}]]), set: new Set([2]), at: new Date(3), none: undefined })
    expect(copy.list[0].bytes.buffer.byteLength).toBe(1)
  })
})

describe('an argument of another realm', () => {
  it('may be bytes, but no other array', () => {
    const bytes = foreign<Uint8Array>('Uint8Array.of(0, 1, 2).subarray(1)')
    const taken = [viewBytes(bytes, 'The key'), toBytes(bytes, 'The key'), withOwnBytes({ bytes }).bytes]
    for (const each of taken) expect(each).toBeInstanceOf(Uint8Array)
    expect(taken.map(String)).toEqual(['1,2', '1,2', '1,2'])
    expect(describeValue(bytes)).toBe('2 bytes')
    expect(() => viewBytes(foreign('Uint16Array.of(1)'), 'The key')).toThrow('must be a string or a Uint8Array')
  })

  it('may be an encryption key', () => {
    const key = foreign<Uint8Array>('new Uint8Array(32)')
    const { id } = resolveKeyRing(new Uint8Array(32))?.current ?? expect.unreachable()
    expect([key, { keys: [key] }].map(own => resolveKeyRing(own)?.current.id)).toEqual([id, id])
  })

  it('may be a date, if it is valid', () => {
    const push = (at: Date): unknown => toQueueOp({ type: 'push', queue: 'q', value: 'a', at }, 'The operation', { wall: () => 0 })
    expect(push(foreign('new Date(5000)'))).toEqual(push(new Date(5000)))
    expect(() => push(foreign('new Date(NaN)'))).toThrow('must be a valid Date')
  })

  it('may be JSON, unless JSON would change it', () => {
    expect(formatJson(foreign('{ a: [new (class { b = 1 })()] }'), 'The value')).toBe('{"a":[{"b":1}]}')
    expect(() => formatJson(foreign('new Map()'), 'The value')).toThrow('an instance of Map')
    expect(() => formatJson(foreign('{ toJSON: function again () { return again() } }'), 'The value')).toThrow('nested too deeply')
  })
})

describe('a failure of another realm', () => {
  it('keeps its message and its code', () => {
    const error = foreign('Object.assign(new Error("No file"), { code: "ENOENT" })')
    expect(messageOf(error)).toBe('No file')
    expect(asError(error)).toBe(error)
  })

  it('shows its fields if it is a plain object, and its own text if it has one', () => {
    expect([foreign('{ status: 500 }'), foreign('{ toString: () => "Own" }')].map(failureText)).toEqual(['{ status: 500 }', 'Own'])
  })
})

describe('a promise of another realm', () => {
  it('is awaited if a state machine returns it', async () => {
    const machine = { apply: () => foreign('Promise.resolve([Uint8Array.of(1)])') } as unknown as StateMachine
    expect(await new MachineAdapter(machine).apply([entry(1, Uint8Array.of(0))])).toEqual([Uint8Array.of(1)])
  })

  it('is no unhandled rejection if a logger returns it', async () => {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
    const write = (): void => foreign('Promise.reject(new Error("The log is full"))')
    new NodeLogger({} as ComponentLogger, { logger: { debug: write, info: write, warn: write, error: write } }).pass('warn', 'a line')
    await vi.waitFor(() => { expect(warn.mock.calls.join()).toContain('The log is full') })
  })
})
