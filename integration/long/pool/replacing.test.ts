import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { CliNode, runCli } from '../../support/cli-process.js'
import type { PoolStatus } from '../../../src/index.js'

const POOL = '/raft/tenants'
const NAMES = ['anna', 'berta', 'carl', 'dora']
const wait = { timeout: 90_000, interval: 200 }

interface Node { readonly cli: CliNode, readonly peer: string, readonly address: string, readonly url: string }

let directory: string
let flags: string[]
const started: CliNode[] = []
/** The nodes that run, the oldest first. */
let nodes: Node[]

beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-replacing-')) })
afterEach(async () => {
  await Promise.all(started.splice(0).map(async cli => { await cli.kill() }))
  await rm(directory, { recursive: true, force: true })
})

/** Starts a node with an empty disk. */
async function start (): Promise<Node> {
  const name = `n${started.length}`
  const cli = new CliNode(join(directory, name), ['--pool', POOL, '--name', name, '--expect', '3', '--http', '127.0.0.1:0', '--no-secret', '--http-admin',
    ...flags, ...nodes.flatMap(({ address }) => ['--join', address])])
  started.push(cli)
  const { peer, addresses } = await cli.until(({ event }) => event === 'node') as unknown as { peer: string, addresses: string[] }
  const { url } = await cli.until(({ event }) => event === 'http') as unknown as { url: string }
  const node = { cli, peer, address: addresses[0], url: url.replace(/\/$/, '') }
  nodes.push(node)
  return node
}

const statusAt = async ({ url }: Node, path: string, init?: RequestInit): Promise<number> => (await fetch(url + path, init)).status
const poolAt = async ({ url }: Node): Promise<Partial<PoolStatus>> => await (await fetch(`${url}/v1/pool`)).json() as PoolStatus

async function startPool (size: number, ...given: string[]): Promise<void> {
  [nodes, flags] = [[], given]
  const first = await start()
  for (const count of [3, size]) {
    await Promise.all(Array.from({ length: count - nodes.length }, start))
    await expect.poll(async () => (await poolAt(first)).nodes?.length, wait).toBe(count)
  }
  for (const name of NAMES) {
    expect(await statusAt(first, `/v1/pool/namespaces/${name}`, { method: 'PUT' })).toBe(200)
    expect(await statusAt(first, `/v1/kv/owner?ns=${POOL}/${name}`, { method: 'PUT', body: name })).toBeLessThan(300)
  }
}

/** Ends the oldest node, and destroys its disk. */
async function destroyOldest (): Promise<Node> {
  const node = nodes.shift() as Node
  await node.cli.kill()
  await rm(node.cli.dataDir, { recursive: true })
  return node
}

async function expectAllTenants (): Promise<void> {
  const read = async (name: string): Promise<string> => await (await fetch(`${nodes[0].url}/v1/kv/owner?ns=${POOL}/${name}`)).text()
  expect(await Promise.all(NAMES.map(read))).toEqual(NAMES)
  expect(await statusAt(nodes[0], '/v1/pool/namespaces/newcomer', { method: 'PUT' })).toBe(200)
}

it('keeps every tenant if each node is killed and replaced after "raftmesh ready", which names the faster way', async () => {
  await startPool(4, '--repair-after', '1h')
  for (let round = 0; round < 4; round++) {
    const old = await destroyOldest()
    const { cli } = await start()
    const waiting = cli.run('ready', POOL, '--timeout', '4m')
    const advice = `raftmesh pool drain ${POOL} ${old.peer}`
    await expect.poll(async () => (await cli.run('ready', POOL, '--timeout', '10s')).err, wait).toContain(advice)
    expect(await cli.run('safe-to-stop')).toMatchObject({ code: 1, out: expect.stringContaining('must not be stopped') as string })
    if (round === 0) {
      const { code, err } = await runCli(['ready', POOL, '--peer', nodes[0].address, '--timeout', '20s'])
      expect([code, err]).toEqual([1, expect.stringMatching(/tenants\/\w+: it has 2 of 3 copies: node n0 is down/)])
    }
    expect(await Promise.race([waiting, 'waiting'])).toBe('waiting')
    expect(await cli.run(...advice.split(' ').slice(1), '--no-wait')).toMatchObject({ code: 0 })
    const { code, err } = await waiting
    expect(code, err).toBe(0)
  }
  await expectAllTenants()
}, 600_000)

it('keeps every tenant in a blue-green deploy that kills each node after /safe-to-stop', async () => {
  await startPool(3, '--repair-after', '3s')
  await Promise.all([start(), start(), start()])
  for (let round = 0; round < 3; round++) {
    // A new node is asked, which need not be a member of any group.
    await expect.poll(async () => await statusAt(nodes.at(-1) as Node, '/safe-to-stop'), wait).toBe(200)
    await destroyOldest()
  }
  await expect.poll(async () => await statusAt(nodes[0], '/safe-to-stop'), wait).toBe(200)
  await expectAllTenants()
}, 600_000)

it('keeps every tenant if a platform knows only /ready and SIGTERM, with --leave', async () => {
  await startPool(3, '--leave')
  for (let round = 0; round < 3; round++) {
    const fresh = await start()
    await expect.poll(async () => await statusAt(fresh, '/ready'), wait).toBe(200)
    const { cli } = nodes[0]
    cli.signal('SIGTERM')
    expect([await cli.exit, cli.errors]).toEqual([0, expect.any(String)])
    expect(cli.told).toContainEqual(expect.objectContaining({ event: 'leaving' }))
    await destroyOldest()
  }
  await expectAllTenants()
  expect((await poolAt(nodes[0])).nodes?.map(({ name }) => name).sort()).toEqual(['n3', 'n4', 'n5'])
}, 600_000)

it('drains a node for "leave", "member remove" and "pool drain", and refuses if no node can take its copies', async () => {
  await startPool(3)
  const refusal = { code: 1, err: expect.stringContaining('no node can take its copies') as string }
  expect(await nodes[0].cli.run('leave', POOL)).toMatchObject(refusal)
  expect(await nodes[1].cli.run('member', 'remove', POOL, nodes[0].peer)).toMatchObject(refusal)
  expect((await nodes[0].cli.run('leave', `${POOL}/anna`)).err).toContain(`raftmesh leave ${POOL}`)
  expect((await poolAt(nodes[0])).nodes?.filter(({ draining }) => draining)).toEqual([])
  for (const command of [['leave', POOL], ['member', 'remove', POOL, nodes[1].peer], ['pool', 'drain', POOL, nodes[2].peer]]) {
    expect(await (await start()).cli.run('ready', POOL)).toMatchObject({ code: 0 })
    expect(await nodes[0].cli.run(...command)).toMatchObject({ code: 0, err: expect.stringContaining('copies left on') as string })
    await destroyOldest()
  }
  await expectAllTenants()
}, 600_000)
