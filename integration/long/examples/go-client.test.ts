import { execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createNode } from '../../../src/index.js'
import { CliNode } from '../../support/cli-process.js'
import { hasGo } from '../../support/go.js'
import type { Client, RaftNode } from '../../../src/index.js'

const NS = '/raft/orders'
const EXAMPLE = fileURLToPath(new URL('../../../examples/go-client', import.meta.url))
const PATIENT = { timeout: 60_000 }
const run = promisify(execFile)

interface Result { member?: string, revision?: number, found?: boolean, value?: string, keys?: string[], error?: string }
interface Member { node: CliNode, address: string }

beforeEach(({ skip }) => { skip(!hasGo, 'install Go, so that it is on the PATH') })

it('the client in Go agrees with the vectors in the docs', async () => {
  const { stdout } = await run('go', ['test', '-count=1', '.'], { cwd: EXAMPLE })
  expect(stdout).toMatch(/^ok /)
})

describe('the client in Go, with a group of three that has a key', () => {
  const key = randomBytes(32).toString('base64url')
  const members = new Map<string, Member>()
  const started: CliNode[] = []
  let directory: string
  let node: RaftNode | undefined
  let kv: Client

  const path = (name: string): string => join(directory, name)
  const member = (peer: string): Member => members.get(peer) ?? expect.unreachable(`${peer} is not running`)
  const leader = async (): Promise<string> => String((await kv.members()).leader)
  const follower = async (): Promise<string> => {
    const leading = await leader()
    return [...members.keys()].find(peer => peer !== leading) as string
  }

  async function start (dataDir: string, mode = 'join'): Promise<void> {
    const node = new CliNode(dataDir, [
      '--namespace', NS, '--key-file', path('key'), '--listen', '/ip4/127.0.0.1/tcp/0', '--bootstrap-mode', mode,
      ...[...members.values()].flatMap(({ address }) => ['--join', address])
    ])
    started.push(node)
    const [address] = await node.addresses()
    members.set(address.split('/p2p/')[1], { node, address })
  }

  async function cli (peer: string, ...args: string[]): Promise<void> {
    expect(await member(peer).node.run(...args, '--key-file', path('key'), '--timeout', '60s')).toMatchObject({ code: 0 })
  }

  async function allReady (): Promise<void> {
    for (const peer of members.keys()) await cli(peer, 'ready', NS)
    await vi.waitUntil(async () => (await kv.members()).members.filter(({ voter }) => voter).length === 3, PATIENT)
  }

  const flags = (peer: string): string[] => ['--peer', member(peer).address, '--namespace', NS, '--timeout', '60s']

  /** Starts the client with the address of one member. Returns a function that runs one command. */
  function goClient (peer: string): (command: string) => Promise<Result> {
    const child = spawn(path('go-client'), [...flags(peer), '--key-file', path('key')], { stdio: ['pipe', 'pipe', 'inherit'] })
    const closed = once(child, 'close')
    onTestFinished(async () => { child.kill('SIGKILL'); await closed })
    const lines: AsyncIterator<string, undefined> = createInterface(child.stdout)[Symbol.asyncIterator]()
    return async command => {
      child.stdin.write(`${command}\n`)
      return JSON.parse((await lines.next()).value ?? expect.unreachable(`the client ended during "${command}"`)) as Result
    }
  }

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'raftmesh-go-client-'))
    if (!hasGo) return
    await run('go', ['build', '-o', path('go-client'), '.'], { cwd: EXAMPLE })
    await writeFile(path('key'), `${key}\n`, { mode: 0o600 })
    for (const name of ['a', 'b', 'c']) await start(path(name), name === 'a' ? 'force' : 'join')
    node = await createNode({ listen: [], bootstrap: [...members.values()].map(({ address }) => address) })
    kv = node.client(NS, { encryptionKey: key })
    await allReady()
  }, 20 * 60_000) // The first build downloads and compiles go-libp2p.

  afterAll(async () => {
    await node?.stop()
    await Promise.all(started.map(async node => { await node.kill() }))
    await rm(directory, { recursive: true, force: true })
  })

  it('finds the leader through a follower, and shares values with a client in Node', async () => {
    const go = goClient(await follower())
    const written = await go('set größe zwölf Äpfel')
    expect(written).toEqual({ member: await leader(), revision: expect.any(Number) as number })
    expect(await kv.getText('größe')).toBe('zwölf Äpfel')

    // The key's length needs two bytes, and the value is larger than a window of yamux.
    const [long, large] = ['k'.repeat(200), randomBytes(450_000).toString('hex')]
    expect(await kv.set(long, large)).toMatchObject({ revision: Number(written.revision) + 1 })
    expect((await go(`get ${long}`)).value === large).toBe(true)
    await go(`set ${long} ${large}!`)
    expect(await kv.getText(long) === `${large}!`).toBe(true)

    await kv.set('empty', '')
    expect(await go('get empty')).toMatchObject({ found: true, value: '' })
    expect(await go('delete größe')).toHaveProperty('revision')
    expect(await kv.getText('größe')).toBeUndefined()
    await kv.delete('empty')
    expect(await go('get empty')).toMatchObject({ found: false })
  })

  it('lists keys over several pages', async () => {
    const keys = Array.from({ length: 2_100 }, (_, i) => `page/${String(i).padStart(4, '0')}`)
    await Promise.all(['page', ...keys, 'page0'].map(async key => await kv.set(key, 'x')))
    const go = goClient(await follower())
    expect((await go('keys page/')).keys).toEqual(keys)
    expect((await go('keys')).keys?.filter(key => key.startsWith('page'))).toEqual(['page', ...keys, 'page0'])
    expect((await go('keys none/')).keys).toEqual([])
  })

  it('reports a write over the quota as refused, with the failure that the docs name', async () => {
    const peer = await follower()
    await kv.set('quota/1', 'x')
    await cli(peer, 'quota', NS, '--keys', '1')
    onTestFinished(async () => { await cli(peer, 'quota', NS, '--keys', 'none') })
    await expect.poll(async () => (await kv.quota()).counting, PATIENT).toBe(false)
    expect(await goClient(peer)('set quota/2 x')).toEqual({ error: expect.stringMatching(/^TooLargeError: The quota is exceeded/) as string })
  })

  it('can neither read nor write with a wrong key or without one', async () => {
    await writeFile(path('wrong'), randomBytes(32).toString('base64'))
    const peer = await leader()
    for (const keyFlags of [['--key-file', path('wrong')], []]) {
      for (const command of [['set', 'intruder', 'x'], ['keys']]) {
        await expect(run(path('go-client'), [...flags(peer), ...keyFlags, ...command]))
          .rejects.toMatchObject({ code: 1, stdout: '', stderr: expect.stringMatching(/^go-client: EncryptionKeyError: /) as string })
      }
    }
    expect(await kv.getText('intruder')).toBeUndefined()
  })

  it.for(['transfer', 'SIGKILL', 'SIGTERM'] as const)('follows the leader after a %s, and loses no write', async change => {
    // The clients are given only the leader, so they must have learned the other members.
    const old = await leader()
    const [writer, idle] = [goClient(old), goClient(old)]
    expect(await idle(`set ${change} before`)).toMatchObject({ member: old })

    const results: Result[] = []
    const finished = new AbortController()
    const writing = (async () => {
      while (!finished.signal.aborted) results.push(await writer(`set ${change}/${results.length} x`))
    })()
    const { node: stopped } = member(old)
    try {
      await expect.poll(() => results.at(-1)?.member, PATIENT).toBe(old)
      if (change === 'transfer') {
        await cli(old, 'transfer', NS)
      } else {
        members.delete(old)
        stopped.signal(change)
        await stopped.exit
      }
      // This client had no request under way, so the outcome of its next write must be known.
      expect(await idle(`get ${change}`)).toMatchObject({ value: 'before' })
      expect(await idle(`set ${change} after`)).toHaveProperty('revision')
      await expect.poll(async () => results.at(-1)?.member === await leader() && results.at(-1)?.member !== old, PATIENT).toBe(true)
    } finally {
      finished.abort()
      await writing
    }
    expect(await kv.getText(change)).toBe('after')

    const unknown = results.flatMap(({ error }) => error ?? [])
    for (const error of unknown) expect(error).toMatch(/^the outcome of the write is unknown: /)
    if (change === 'transfer') expect(unknown).toEqual([])
    // Each acknowledged write has its revision, and no write has happened twice.
    const stored = new Map<string, number>()
    for await (const { key, modRevision, createRevision } of kv.rows({ prefix: `${change}/` })) {
      expect(createRevision).toBe(modRevision)
      stored.set(Buffer.from(key).toString(), modRevision)
    }
    for (const [i, { revision }] of results.entries()) {
      if (revision !== undefined) expect(stored.get(`${change}/${i}`)).toBe(revision)
    }

    if (change === 'SIGKILL') {
      await start(stopped.dataDir)
      await allReady()
    }
  })
})
