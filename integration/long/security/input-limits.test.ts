import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import { mkdir, rm, truncate, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { programPath } from '../../../test/support/program.js'
import { JSON_FILE } from '../../../src/cli/input-file.js'
import { MAX_DEPTH, MAX_ENTRY_LENGTH } from '../../../src/base/json-source.js'
import { MAX_CHANGE_EVENTS } from '../../../src/kv/store/kv-snapshot.js'
import { MAX_TXN_OPS } from '../../../src/kv/commands/txn-codec.js'
import { MAX_BATCH_OPERATIONS, MAX_VALUE_BYTES } from '../../../src/base/size-limits.js'
import { backupOf, changeHeader, putHeader, rowHeader, snapshotOf } from '../../../test/backup/crafted.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Readable } from 'node:stream'
import type { Cluster } from '../../../src/index.js'
import type { Part } from '../../../test/backup/crafted.js'

const NS = '/raft/limits'
const MIB = 1 << 20
const HUGE = 250 * MIB
/** Caps on the resident memory of a command, in MiB: for one that builds next to nothing, and for one that holds a whole large input. */
const SMALL = 200
const LARGE = 500
/** A command that shows no progress for this time is killed, and its test fails. */
const KILL_MS = 60_000
/** Makes a process write its peak of memory, in KiB, to descriptor 3. On Linux, `maxRSS` also counts the parent's memory before `exec`. */
const REPORT_PEAK = `data:text/javascript,${encodeURIComponent(`
  import { readFileSync, writeSync } from 'node:fs'
  process.on('exit', () => writeSync(3, process.platform === 'linux'
    ? /VmHWM:\\s*(\\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))[1]
    : String(process.resourceUsage().maxRSS)))`)}`

let nodes: LocalNodes
let cluster: Cluster

const pathOf = (name: string): string => join(nodes.directory, 'input', name)

beforeAll(async () => {
  nodes = await LocalNodes.start(['a'])
  cluster = await nodes.all[0].join(NS, { bootstrap: { mode: 'force' }, limits: { value: MAX_VALUE_BYTES, batch: MAX_BATCH_OPERATIONS } })
})
afterAll(async () => { await nodes[Symbol.asyncDispose]() })
beforeEach(async () => { await mkdir(pathOf('')) })
afterEach(async () => { await rm(pathOf(''), { recursive: true }) })

type Pieces = Iterable<string | Uint8Array> | AsyncIterable<Uint8Array>

/** Runs the command line with Node's default heap, and checks its peak of memory. Returns its exit code and output. */
async function run (capMib: number, argv: readonly string[], input: Pieces = []): Promise<string> {
  const data = argv.includes('--data') ? [] : ['--data', join(nodes.directory, 'a')]
  const child = spawn(process.execPath, ['--import', REPORT_PEAK, programPath('src/cli/main.js'), ...argv, ...data], {
    stdio: ['pipe', 'pipe', 'pipe', 'pipe']
  })
  const watchdog = setTimeout(() => child.kill('SIGKILL'), KILL_MS)
  child.stderr.on('data', () => watchdog.refresh())
  onTestFinished(() => {
    clearTimeout(watchdog)
    child.kill('SIGKILL')
  })
  // A command that refuses its input closes the pipe.
  const written = pipeline(input, child.stdin).catch((error: NodeJS.ErrnoException) => {
    if (!['EPIPE', 'ECONNRESET', 'ERR_STREAM_PREMATURE_CLOSE'].includes(error.code ?? '')) throw error
  })
  const [out, err, peak, [code, signal]] = await Promise.all([
    text(child.stdout), text(child.stderr), text(child.stdio[3] as Readable), once(child, 'exit'), written
  ])
  expect(signal, err).toBeNull()
  const peakMib = Math.round(parseInt(peak) / 1024)
  console.warn(`${expect.getState().currentTestName}: ${peakMib} MiB`)
  expect(peakMib).toBeLessThan(capMib)
  return `${code} ${out.slice(0, 200)}${err.slice(-500)}`
}

async function file (pieces: Pieces): Promise<string> {
  await pipeline(pieces, createWriteStream(pathOf('file')))
  return pathOf('file')
}

async function emptyFile (name: string, size: number): Promise<string> {
  await mkdir(dirname(pathOf(name)), { recursive: true })
  await writeFile(pathOf(name), '', { mode: 0o600 })
  await truncate(pathOf(name), size)
  return pathOf(name)
}

/** Yields `start`, then `unit` up to a length of `length`, then `end`. */
function * repeated (start: string, unit: string, length: number, end = ''): Generator<string> {
  yield start
  const perPiece = Math.ceil(65_536 / unit.length)
  for (let left = Math.floor(length / unit.length); left > 0; left -= perPiece) yield unit.repeat(Math.min(left, perPiece))
  yield end
}

describe('restore', () => {
  const restore = async (cap: number, path: string): Promise<string> => await run(cap, ['restore', path, '--namespace', NS, '--data', pathOf('data')])

  it.each<[string, Part[]]>([
    ['a row of 250 MiB', [rowHeader(HUGE), HUGE]],
    ['a value of 250 MiB in the history', [changeHeader(HUGE + 34, 1), putHeader(HUGE), HUGE]],
    ['a revision with 50 million events', [changeHeader(HUGE, HUGE / 5), HUGE]]
  ])('refuses %s', async (_, item) => {
    expect(await restore(SMALL, await file(backupOf(snapshotOf(...item))))).toMatch(/^1 .*cannot be restored.*at most/s)
  })

  it('takes a revision with the most events', async () => {
    const size = 5 * MAX_CHANGE_EVENTS
    expect(await restore(LARGE, await file(backupOf(snapshotOf(changeHeader(size, MAX_CHANGE_EVENTS), size))))).toMatch(/^0 restored/)
  })

  it('takes a backup of values of the largest size that is larger than its memory', async () => {
    for (let i = 0; i < 80; i++) await cluster.set(`large/${i}`, new Uint8Array(MAX_VALUE_BYTES))
    expect(await restore(LARGE, await file(cluster.backup()))).toMatch(/^0 restored/)
    await cluster.deleteRange({ prefix: 'large/' })
  })
})

describe('import', () => {
  it('takes a file of the largest size in a directory, and refuses one of 300 MiB', async () => {
    await emptyFile('tree/largest', MAX_VALUE_BYTES)
    expect(await run(SMALL, ['import', NS, pathOf('tree')])).toMatch(/^0 imported 1 keys/)
    await emptyFile('tree/huge', 300 * MIB)
    expect(await run(SMALL, ['import', NS, pathOf('tree')])).toMatch(/^1 .*huge: it has 314572800 bytes/)
  })

  it.each([
    ['a string', '{"key":"k","value":"', 'x', 'too long for an entry'],
    ['a list', '{"key":"k","value":[', '{}, ', 'too long for an entry'],
    ['white space', '', '\n', 'too long for an entry'],
    ['nesting', '{"key":"k","value":', '[', 'nests more than']
  ])('refuses %s without an end', async (_, start, unit, message) => {
    expect(await run(LARGE, ['import', NS, '-'], repeated(start, unit, Infinity))).toMatch(new RegExp(`^2 .*${message}`))
  })

  it('takes an entry just under the limits of length and depth', async () => {
    const [open, close] = ['[0,'.repeat(MAX_DEPTH - 1), ']'.repeat(MAX_DEPTH - 1)]
    const entry = repeated(`{"key":"deep","value":${open}[`, '1,         ', MAX_ENTRY_LENGTH - MIB, `1]${close}}`)
    expect(await run(LARGE, ['import', NS, await file(entry)])).toMatch(/^0 imported 1 keys/)
  })

  it('refuses base64 that is too large for a value', async () => {
    const entry = repeated('{"key":"k","valueBase64":"', '+/+/', MAX_ENTRY_LENGTH - MIB, '"}')
    expect(await run(LARGE, ['import', NS, await file(entry)])).toMatch(/^1 .*no namespace accepts/s)
  })

  it('takes a file that is larger than its memory', async () => {
    const line = `{"key":"same","value":"${'x'.repeat(MIB / 4)}"}\n`
    // The small cap does not fit a long run: Node lets up to 192 MiB of garbage gather in the young generation.
    const count = 4 * LARGE
    const path = await file(repeated('', line, count * line.length))
    expect(await run(LARGE, ['import', NS, path])).toMatch(new RegExp(`^0 imported ${count} keys`))
  })
})

it.each([[['set', NS, 'k', '-']], [['queue', 'push', NS, 'q', '-']]])('%j takes the largest value, and refuses an endless one', async argv => {
  expect(await run(SMALL, argv, repeated('', 'x', MAX_VALUE_BYTES))).toMatch(/^0 /)
  expect(await run(SMALL, argv, repeated('', 'x', Infinity))).toMatch(/^1 .*standard input: it has more than/)
})

describe('txn', () => {
  it('takes the most operations, and the largest value with every byte escaped', async () => {
    const get = '{"type":"get","key":"none"}'
    expect(await run(LARGE, ['txn', NS, '-'], repeated('{"else":[', `${get},`, (MAX_TXN_OPS - 1) * (get.length + 1), `${get}]}`))).toMatch(/^0 /)
    const escaped = repeated('{"then":[{"type":"set","key":"k","value":"', '\\u0000', 6 * MAX_VALUE_BYTES, '"}]}')
    expect(await run(LARGE, ['txn', NS, await file(escaped)])).toMatch(/^0 /)
  })

  it.each([
    ['millions of operations', SMALL, repeated('{"then":[', '{},', 8 * MIB, '{}]}'), 'a list of more than'],
    ['millions of nested arrays', SMALL, repeated('', '[', 8 * MIB), 'nests more than'],
    ['millions of values in short lists', SMALL, repeated('[', `[${'{},'.repeat(999)}{}],`, 8 * MIB, '0]'), 'values: use fewer'],
    ['endless input', SMALL, repeated('', ' ', Infinity), 'it has more than'],
    ['a value that fills the file', LARGE, repeated('{"then":[{"type":"set","key":"k","value":"', 'x', JSON_FILE.bytes - 100, '"}]}'), 'bytes']
  ])('refuses %s', async (_, cap, input, message) => {
    expect(await run(cap, ['txn', NS, '-'], input)).toMatch(new RegExp(`^1 .*${message}`))
  })
})

it.each(['--key-file', '--token-file'])('%s refuses a file of 300 MiB', async flag => {
  const argv = ['start', '--namespace', NS, '--listen', '/ip4/127.0.0.1/tcp/0', '--data', pathOf('data'), flag, await emptyFile('secret', 300 * MIB)]
  expect(await run(SMALL, argv)).toMatch(/^1 .*it has 314572800 bytes/)
})
