import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'

interface Schema { path: string, text: string }
const script = new URL('../../scripts/rewrite-protobuf.js', import.meta.url).href
const { rewrite } = await import(script) as { rewrite: (code: string, schema: Schema) => string }

const path = 'src/wire/command/command.proto'
const schema = { path, text: readFileSync(path, 'utf8') }

describe('the rewrites of generated code', () => {
  let generated = ''
  beforeAll(() => {
    const folder = mkdtempSync(join(tmpdir(), 'raftmesh-protons-'))
    execFileSync('npx', ['protons', '--output', folder, path])
    generated = readFileSync(join(folder, 'command.ts'), 'utf8')
    rmSync(folder, { recursive: true })
  }, 30_000)

  it('reproduce the committed code', () => {
    expect(`// @ts-nocheck\n${rewrite(generated, schema)}`).toBe(readFileSync('src/wire/command/pb/command.ts', 'utf8'))
  })

  it('fail for a field that they cannot bound', () => {
    const text = schema.text.replace('repeated Request requests', 'map<string, Request> requests')
    expect(() => rewrite(generated, { path, text })).toThrow('Cannot bound CommandFrame')
  })

  it.each([
    ['Uint8Array<ArrayBuffer>', 'any buffer'],
    ['alloc as', 'no import of alloc'],
    ['uint8ArrayAlloc(0)', 'shared empty bytes'],
    ['return enumeration<', 'cached codecs of enums'],
    ['export interface', 'declaration of noBytes'],
    ['function * (reader', 'no streaming decoders'],
    ['FieldEvent', 'no event types'],
    ['function stream', 'no stream functions'],
    [', streamMessage', 'no import of streamMessage']
  ])('fail if protons no longer writes "%s"', (text, name) => {
    expect(() => rewrite(generated.replaceAll(text, 'other'), schema)).toThrow(`The rewrite "${name}" does not match the code for ${path}`)
  })
})
