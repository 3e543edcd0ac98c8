import { PassThrough, Writable } from 'node:stream'
import * as fc from 'fast-check'
import { describe, expect, it, vi } from 'vitest'
import { printPieces, table, toJson } from '../../src/cli/output.js'
import { streamOutput } from '../../src/cli/stream-output.js'
import type { Output } from '../../src/cli/output.js'

function printed (isTTY: boolean, print: (output: Required<Output>) => void): Buffer {
  const stream = Object.assign(new PassThrough(), { isTTY })
  print(streamOutput({ stdout: stream, stderr: stream }, error => { throw error }))
  // Without a size, Node 26 returns only the first chunk.
  return stream.read(stream.readableLength) as Buffer
}

describe.each([['a terminal', true], ['a pipe', false]])('a line to %s', (_name, isTTY) => {
  it.each([
    ['\x1b[2J\x07\0', '\\u001b[2J\\u0007\\u0000'], ['\x7f\x85\x9b', '\\u007f\\u0085\\u009b'], ['\r\n\t\u2028\u2029', '\\r\\n\\t\\u2028\\u2029'],
    ['\u202e\u2066\u200f\u061c', '\\u202e\\u2066\\u200f\\u061c'], ['größe שלום 👩‍💻 %s %% \\', 'größe שלום 👩‍💻 %s %% \\']
  ])('shows case %#', (text, shown) => {
    expect(String(printed(isTTY, output => { output.out(text); output.err(text) }))).toBe(`${shown}\n${shown}\n`)
  })

  it('keeps the value of JSON', async () => {
    await fc.assert(fc.property(fc.string({ unit: fc.oneof(fc.constantFrom('\\', '"', '\x7f', '\x9b', '\u202e', '\n'), fc.string({ unit: 'binary' })) }), text => {
      expect(JSON.parse(String(printed(isTTY, output => { output.out(toJson({ [text]: text })) })))).toEqual({ [text]: text })
    }))
  })
})

describe('stored data', () => {
  it('goes into a pipe byte for byte', () => {
    const bytes = Array.from({ length: 256 }, (_, i) => i)
    expect([...printed(false, output => { output.data(Uint8Array.from(bytes)) })]).toEqual([...bytes, 0x0a])
  })

  it('keeps only its tabs and line ends on a terminal', () => {
    expect(String(printed(true, output => { output.data(Buffer.from('a\tb\nc\r\nd\re\x1b[2J\u202e')) }))).toBe('a\tb\nc\r\nd\\re\\u001b[2J\\u202e\n')
  })

  it('is fetched only as fast as it is read, and no longer', async () => {
    const writes: Array<(error?: Error) => void> = []
    const stdout = new Writable({ write: (_chunk, _encoding, done) => { writes.push(done) } })
    let fetched = 0
    const pieces = async function * (): AsyncGenerator<Uint8Array> { while (++fetched < 10) yield Uint8Array.of(1) }
    const printing = printPieces(streamOutput({ stdout, stderr: new PassThrough() }, vi.fn()), pieces())
    await new Promise(setImmediate)
    expect(fetched).toBe(1)
    writes[0]()
    await new Promise(setImmediate)
    writes[1](Object.assign(new Error('closed'), { code: 'EPIPE' }))
    expect([await printing, fetched]).toEqual([false, 2])
  })
})

describe.each<[string, (output: Required<Output>) => void]>([
  ['stored data', output => { output.data(Buffer.from('value')) }], ['a line', output => { output.out('key') }]
])('%s', (_name, print) => {
  it.each([['ENOSPC', 1], ['EPIPE', 0]])('that meets %s is reported as lost %i times', async (code, times) => {
    const stdout = new Writable({ write: (_chunk, _encoding, done) => { done(Object.assign(new Error(code), { code })) } })
    const onLost = vi.fn()
    const output = streamOutput({ stdout, stderr: new PassThrough() }, onLost)
    for (let i = 0; i < 3; i++) print(output)
    expect(await output.flush()).toBe(false)
    expect(onLost).toHaveBeenCalledTimes(times)
  })
})

it('a table aligns its cells as they are shown', () => {
  expect(table([['A', 'B'], ['x\ny', 'z']])).toEqual(['A      B', 'x\\ny   z'])
})
