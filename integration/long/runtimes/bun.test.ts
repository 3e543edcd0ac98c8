import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { closeAfterTest, temporaryDirectory } from '../../../test/storage/support.js'
import { killPrograms, start } from '../../api/readme-programs.js'
import { CliNode } from '../../support/cli-process.js'
import { readPage, writeShop } from '../docs/shop-project.js'

const BUN = process.env.BUN_BIN ?? 'bun'
const hasBun = spawnSync(BUN, ['--version']).status === 0
const DENO = process.env.DENO_BIN ?? 'deno'
const hasDeno = spawnSync(DENO, ['--version']).status === 0
const NS = '/raft/bun'
/** Below and above the size at which noise changes its cipher, above the size of freed buffers, and several noise messages. */
const SIZES = [100, 2_000, 20_000, 300_000]

/** Members with an encryption key and a gateway, and the values that they have acknowledged. */
class Group {
  readonly nodes = new Map<string, CliNode>()
  readonly #values = new Map<string, Buffer>()

  private constructor (private readonly directory: string) {}

  static async create (): Promise<Group> {
    const directory = await temporaryDirectory()
    await writeFile(join(directory, 'key'), randomBytes(32).toString('base64'), { mode: 0o600 })
    return new Group(directory)
  }

  get #key (): string[] { return ['--key-file', join(this.directory, 'key')] }

  /** Starts a process on the data directory of a member. */
  launch (name: string, execPath: string, ...args: string[]): CliNode {
    const node = new CliNode(join(this.directory, name), [
      '--namespace', NS, '--listen', '127.0.0.1:0', '--http', '127.0.0.1:0', '--no-secret', '--http-namespace', NS, ...this.#key, ...args
    ], { execPath })
    closeAfterTest(async () => { await node.kill() })
    return node
  }

  /** Starts a member with the addresses of those that run, and waits until it knows a leader. */
  async start (name: string, execPath = BUN, mode = 'join'): Promise<CliNode> {
    const addresses = (await Promise.all([...this.nodes.values()].map(async node => await node.addresses()))).flat()
    const node = this.launch(name, execPath, '--bootstrap-mode', mode, ...addresses.flatMap(address => ['--join', address]))
    await node.until(({ event, leader }) => event === 'leader' && leader !== null)
    this.nodes.set(name, node)
    return node
  }

  /** Runs a command on the member's runtime, through its control socket. */
  async run (node: CliNode, ...args: string[]): Promise<void> {
    const { code, out, err } = await node.run(...args, ...this.#key)
    expect(code, out + err).toBe(0)
  }

  /** Writes values of all sizes through each member. */
  async write (): Promise<void> {
    for (const node of this.nodes.values()) {
      for (const size of SIZES) {
        const [key, value] = [`key-${this.#values.size}`, randomBytes(size)]
        const response = await fetch(await urlOf(node, key), { method: 'PUT', body: value })
        expect(response.ok, `${size} bytes: ${await response.text()}`).toBe(true)
        this.#values.set(key, value)
      }
    }
  }

  async expectAllValues (): Promise<void> {
    for (const [name, node] of this.nodes) {
      for (const [key, value] of this.#values) {
        const response = await fetch(await urlOf(node, key))
        expect(value.equals(Buffer.from(await response.arrayBuffer())), `${key} at ${name}`).toBe(true)
      }
    }
  }
}

async function urlOf (node: CliNode, key: string): Promise<URL> {
  return new URL(`/v1/kv/${key}`, (await node.until(({ event }) => event === 'http')).url as string)
}

describe.skipIf(!hasBun)(`on Bun${hasBun ? '' : ' (skipped: it needs "bun" on the PATH or in BUN_BIN)'}`, () => {
  it('a group of three keeps large values through a killed leader, restarts and a change of the runtime', async () => {
    const group = await Group.create()
    const a = await group.start('a', BUN, 'force')
    const [b, c] = await Promise.all([group.start('b'), group.start('c')])
    await group.run(a, 'ready', NS)
    await group.write()
    await group.expectAllValues()

    const { leader, term } = a.told.findLast(told => told.event === 'leader' && told.leader !== null) ?? expect.unreachable()
    const peers = await Promise.all([a, b, c].map(async node => (await node.until(({ event }) => event === 'node')).peer))
    const killed = ['a', 'b', 'c'][peers.indexOf(leader)]
    await group.nodes.get(killed)?.kill()
    group.nodes.delete(killed)
    for (const node of group.nodes.values()) {
      await node.until(told => told.event === 'leader' && told.leader !== null && Number(told.term) > Number(term))
    }
    await group.write()
    await group.run(await group.start(killed), 'ready', NS)
    await group.expectAllValues()

    // Node opens the data that Bun has stored, and its cipher meets noise's own.
    const [[name, stopped]] = group.nodes
    stopped.signal('SIGTERM')
    expect([await stopped.exit, stopped.errors]).toEqual([0, ''])
    group.nodes.delete(name)
    const onNode = await group.start(name, process.execPath)
    await group.run(onNode, 'ready', NS)
    await group.write()
    await group.expectAllValues()
    await group.run(onNode, 'verify', NS)
  })

  it('a data directory in use is refused, also to Node', async () => {
    const group = await Group.create()
    await group.start('a', BUN, 'force')
    for (const execPath of [BUN, process.execPath]) {
      const second = group.launch('a', execPath)
      expect([await second.exit, second.errors]).toEqual([1, expect.stringContaining('StoreInUseError')])
    }
    await group.write()
  })
})

/** Passes large values, more of them at once than the pipe of `spawnNode` holds, and errors. */
const VALUES = `
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { spawnNode, StoreInUseError } from 'raftmesh/spawn'

const node = await spawnNode({ dataDir: './values', listen: ['127.0.0.1:0'] })
const cluster = await node.join('${NS}', { bootstrap: { mode: 'force' } })
const values = Array(20).fill(${JSON.stringify(SIZES)}).flat().map(size => new Uint8Array(randomBytes(size)))
await Promise.all(values.map((value, index) => cluster.set('key-' + index, value)))
const read = await Promise.all(values.map((_, index) => cluster.get('key-' + index)))
assert.ok(read.every((value, index) => Buffer.compare(value, values[index]) === 0))
await assert.rejects(spawnNode({ dataDir: './values' }), StoreInUseError)
await node.stop()
console.log('passed')
`

for (const [runtime, execPath, flags, isInstalled] of [['Bun', BUN, '', hasBun], ['Deno', DENO, 'run -A ', hasDeno]] as const) {
  const why = isInstalled ? '' : ` (skipped: it needs "${execPath}" on the PATH or in ${runtime.toUpperCase()}_BIN)`

  describe.skipIf(!isInstalled).each(['spawnNode', 'createNode'])(`%s on ${runtime}${why}`, kind => {
    const ofKind = (code: string): string => kind === 'spawnNode' ? code : code.replaceAll('spawnNode', kind).replaceAll('raftmesh/spawn', 'raftmesh')
    const run = (project: string, line: string): ReturnType<typeof start> => start(project, line.replace('node ', `node ${flags}`), execPath)

    /** Returns a project with the tutorial's files, and the tutorial's text with free ports. */
    async function createShop (): Promise<[project: string, tutorial: string]> {
      const [project, first, page] = await Promise.all([temporaryDirectory(), findFreePorts(), readPage('tutorial.md')])
      const tutorial = ofKind(page).replaceAll(/\b([34])00([123])\b/g, (_, use: string, last: string) => String(first + 3 * Number(use) + Number(last)))
      await writeShop(project, tutorial)
      await writeFile(join(project, 'package.json'), '{}')
      return [project, tutorial]
    }

    afterEach(killPrograms)

    it('runs the tutorial through a killed application, its restart and a shutdown', async () => {
      const [project, tutorial] = await createShop()
      const lines = [...tutorial.match(/^node app\.mjs .*$/mg) ?? []]
      const programs = lines.map(line => run(project, line))
      await Promise.all(programs.map(async ({ until }) => await until(/^running$/m)))
      const urls = [...tutorial.matchAll(/^curl -f -X PUT (\S+)$/mg)].map(([, url]) => url)
      const order = async (url: string): Promise<number> => (await fetch(url, { method: 'PUT', headers: { connection: 'close' } })).status
      expect(await Promise.all(urls.map(order))).toEqual([200, 200])
      for (const line of [/shipping 17/, /reported at/]) await Promise.any(programs.map(async ({ until }) => await until(line)))

      // The event `close` also waits for the node's process, which shares the output of its application.
      const [killed, ...others] = programs
      killed.child.kill('SIGKILL')
      await once(killed.child, 'close')
      const restarted = run(project, lines[0])
      expect((await restarted.until(/^running$/m)).input).not.toContain('filled the stock')
      expect(await order(urls[0].replace(/17$/, '18'))).toBe(200)
      await Promise.any([restarted, ...others].map(async ({ until }) => await until(/shipping 18/)))

      for (const { child } of [restarted, ...others]) {
        child.kill('SIGINT')
        expect(await once(child, 'close')).toEqual([0, null])
      }
    }, 240_000)

    it('passes large values and errors, and lets the program end after stop', async () => {
      const [project] = await createShop()
      await writeFile(join(project, 'values.mjs'), ofKind(VALUES))
      const { until, exit } = run(project, 'node values.mjs')
      await until(/^passed$/m)
      expect(await exit).toEqual([0, null])
    }, 120_000)
  })
}
