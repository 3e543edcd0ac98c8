import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Writable } from 'node:stream'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { execute, parseCommand } from '../../src/cli/args.js'
import { errorLines } from '../../src/cli/output.js'
import { streamOutput } from '../../src/cli/stream-output.js'
import { createNode, generateEncryptionKey, KeyRing } from '../../src/index.js'
import { inspectNode } from '../../src/recovery/offline/inspect.js'
import type { Parsed } from '../../src/cli/command.js'
import type { RaftNode } from '../../src/index.js'

const NS = '/raft/demo'
const PEER = '12D3KooWGC6SmnNVLgYMbNVBuBdtKAxVrQFZPGSPKBXZ5EXnTZUe'
/** Sets the title of the terminal, clears it, reverses the direction of text and begins a line. */
const TEXT = 'a\x1b]0;TITLE\x07\x1b[2J\x9b\x7f\u202e\nz'
const SHOWN = 'a\\u001b]0;TITLE\\u0007\\u001b[2J\\u009b\\u007f\\u202e\\nz'

let directory: string
let node: RaftNode
let lease: number

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-terminal-'))
  node = await createNode({ dataDir: join(directory, 'node'), logger: { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() } })
  const cluster = await node.join(NS, { preset: 'local', bootstrap: { mode: 'force' }, admission: () => true })
  lease = (await cluster.leases.grant({ ttl: 600_000 })).id
  await cluster.set(TEXT, TEXT, { lease })
  await cluster.set(`${TEXT}4`, TEXT)
  await cluster.queue('mail').push(TEXT, { id: TEXT })
  await cluster.election('chief').campaign(TEXT)
  await cluster.lock(TEXT)
  await cluster.setRole(PEER, 'read', { prefix: TEXT })
  await cluster.cron.add({ name: TEXT, schedule: { every: 3_600_000 }, delivery: 'at-most-once' })
  await cluster.cron.add({ name: 'failing', schedule: { at: new Date() }, missed: 'once', delivery: 'at-most-once' })
  await cluster.cron.run('failing', () => { throw new Error(TEXT) })
  await vi.waitFor(async () => { expect(await cluster.cron.history('failing')).toMatchObject([{ state: 'failed' }]) }, { timeout: 30_000 })
}, 60_000)

afterAll(async () => {
  await node.stop()
  await rm(directory, { recursive: true, force: true })
})

/** Runs a command, and returns all that it prints. A watch is interrupted when it has printed the text. */
async function run (argv: readonly string[], { isTTY = true, data = 'node' } = {}): Promise<{ code: number | undefined, text: string }> {
  let text = ''
  const stop = new AbortController()
  const stream = Object.assign(new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      text += chunk.toString()
      if (argv[0] === 'watch' && text.includes('TITLE')) stop.abort()
      done()
    }
  }), { isTTY })
  const output = streamOutput({ stdout: stream, stderr: stream }, error => { throw error })
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length
  const parsed = parseCommand([...argv.slice(0, end), '--data', join(directory, data), ...argv.slice(end)], {}) as Parsed
  const code = await execute(parsed, { signal: stop.signal, output }).catch((error: unknown) => {
    for (const line of errorLines(error, parsed.flag('json'))) output.err(line)
    return undefined
  })
  return { code, text }
}

function expectEscaped (text: string): void {
  // An error has a space in place of a line break, and a value keeps it.
  expect(text).toContain(SHOWN.slice(0, -'\\nz'.length))
  expect(text.replaceAll('\n', '')).not.toMatch(/[\p{Cc}\p{Bidi_Control}]/u)
}

describe.each([[[]], [['--json']]])('with the options %j, the text of a user is escaped', flags => {
  it.each<[string, () => string[]]>([
    ['keys', () => []], ['watch', () => ['--from', '1']], ['lease show', () => [String(lease)]], ['cron ls', () => []],
    ['cron history', () => ['failing']], ['queue peek', () => ['mail']], ['policy', () => []], ['export', () => ['-']],
    ['set', () => [`${TEXT}2`, 'v']], ['del', () => [`${TEXT}2`]], ['get', () => [`${TEXT}3`]], ['role', () => [PEER, 'read', '--prefix', TEXT]],
    ['cron add', () => [`${TEXT}2`, '--every', '1h', '--delivery', 'at-most-once']], ['cron update', () => [`${TEXT}2`, '--every', '2h']],
    ['cron pause', () => [`${TEXT}2`]], ['cron resume', () => [`${TEXT}2`]], ['cron rewind', () => [`${TEXT}2`]], ['cron rm', () => [`${TEXT}2`]],
    ['lock', () => [TEXT, '--try', '--', 'unused']]
  ])('by %s', async (command, rest) => {
    const { code, text } = await run([...command.split(' '), NS, ...flags, ...rest()])
    expect(code).toBeDefined()
    expectEscaped(text)
    expect(text).toContain(SHOWN)
  })

  it.each([['cron history'], ['cron pause'], ['lease show'], ['member remove']])('in the error of %s', async command => {
    // A long wrong peer id is shown only if it begins like one.
    const { code, text } = await run([...command.split(' '), NS, `12D3KooW${TEXT}3`, ...flags])
    expect(code).toBeUndefined()
    expectEscaped(text)
  })
})

it.each([[['get', NS, TEXT]], [['election', 'leader', NS, 'chief']]])('a value is escaped on a terminal, and unchanged in a pipe: case %#', async argv => {
  expect((await run(argv)).text).toBe(`${SHOWN.replace('\\n', '\n')}\n`)
  expect((await run(argv, { isTTY: false })).text).toBe(`${TEXT}\n`)
})

it.each([['members'], ['status'], ['verify']])('%s prints its own line breaks', async command => {
  const { text } = await run([command, NS])
  expect(text.trim().split('\n').length).toBeGreaterThan(2)
  expect(text).not.toContain('\\n')
})

it('inspect finds no problem in a namespace whose node was stopped before its group formed', async () => {
  const encryptionKey = generateEncryptionKey()
  for (const [data, options] of [['plain', {}], ['sealed', { encryptionKey }]] as const) {
    await using early = await createNode({ dataDir: join(directory, data) })
    await early.join(NS, { ...options, bootstrap: { mode: 'expect', expect: 3 } })
  }
  expect(await run(['inspect'], { data: 'plain' })).toEqual({ code: 0, text: expect.stringContaining(`${NS}\ncluster   none: this node has no group yet\n`) as string })
  // With a key, the stop has deleted the record, because that key may have been wrong.
  expect((await inspectNode({ dataDir: join(directory, 'sealed'), keys: new KeyRing(encryptionKey) })).groups).toEqual([])
})
