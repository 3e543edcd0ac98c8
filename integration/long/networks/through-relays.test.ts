import { randomBytes } from 'node:crypto'
import { stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { runCli } from '../../support/cli-process.js'
import { PORT, RoutedNetwork } from '../../support/routed-network.js'
import type { CliNode, CliResult } from '../../support/cli-process.js'
import type { Host } from '../../support/routed-network.js'
import type { ClusterStats } from '../../../src/index.js'

const NS = '/raft/demo'
const WAIT = { timeout: 90_000, interval: 1_000 }
const missing = await RoutedNetwork.whyMissing()

const addressOf = ({ publicAddress }: Host): string => `${publicAddress}:${PORT}`
const hasLeader = async (node: CliNode): Promise<unknown> => await node.until(({ event, leader }) => event === 'leader' && leader !== null)

async function output (running: Promise<CliResult>): Promise<string> {
  const { code, out, err } = await running
  expect(code, err).toBe(0)
  return out
}

describe.skipIf(missing !== undefined)(`homes that reach each other only through relays${missing === undefined ? '' : ` (skipped: ${missing})`}`, () => {
  let network: RoutedNetwork
  let key: string[]
  beforeEach(async () => {
    network = await RoutedNetwork.open()
    key = ['--key-file', join(network.directory, 'key')]
    await writeFile(key[1], randomBytes(32).toString('base64'), { mode: 0o600 })
  })
  afterEach(async () => { await network[Symbol.asyncDispose]() })

  const startRelay = (host: Host): CliNode => network.start(host, '--relay', ...key)
  const statsOf = async (node: CliNode): Promise<ClusterStats> => JSON.parse(await output(node.run('status', NS, '--json', ...key))) as ClusterStats
  const startHomes = async (names: readonly string[], relays: readonly Host[], ...args: string[]): Promise<CliNode[]> => {
    const joins = relays.flatMap(relay => ['--join', addressOf(relay)])
    return await Promise.all(names.map(async name => network.start(await network.home(name), ...joins, ...key, ...args)))
  }

  it('say that a node may fail only while they have two relays, and survive the death of one and the freeze of the other', async () => {
    const hosts = [await network.server('r1'), await network.server('r2')]
    const relays = hosts.map(startRelay)
    const [a, b] = await startHomes(['a', 'b', 'c'], hosts, '--namespace', NS, '--expect', '3')
    await Promise.all([a, b].map(hasLeader))
    const health = async (): Promise<unknown> => {
      const { faultTolerance, relayed = [] } = await statsOf(a)
      return [faultTolerance, relayed.map(({ spares }) => spares.length)]
    }
    for (const [i, host] of hosts.entries()) {
      await expect.poll(health, WAIT).toEqual([1, [1, 1, 1]])
      if (i === 0) await relays[i].kill()
      else relays[i].signal('SIGSTOP')
      await expect.poll(health, WAIT).toEqual([0, [0, 0, 0]])
      await output(b.run('set', NS, 'lost', host.name, ...key))
      expect(await output(a.run('get', NS, 'lost', ...key))).toBe(host.name)
      const members = await output(a.run('members', NS, ...key))
      expect(members).toMatch(/^relayed: [abc] and [abc] through \S+ \(no other relay\)$/m)
      expect(members).toMatch(/^fault: nodes .* reach each other only through /m)
      if (i === 0) startRelay(host)
    }
  })

  it('serve a client in another home, give it a backup, and send a snapshot to a new member', async () => {
    const relay = await network.server('relay')
    startRelay(relay)
    const token = ['--token-file', join(network.directory, 'token')]
    await writeFile(token[1], randomBytes(32).toString('hex'), { mode: 0o600 })
    const options = ['--namespace', NS, ...token, '--snapshot-interval', '1s', '--snapshot-threshold', '2', '--snapshot-trailing', '1']
    const homes = await startHomes(['a', 'b', 'c'], [relay], ...options, '--expect', '3')
    await Promise.all(homes.map(hasLeader))
    const visitor = await network.home('visitor')
    const { members } = JSON.parse(await output(homes[0].run('members', NS, '--json', ...key))) as { members: Array<{ addresses: string[] }> }
    const circuit = members.flatMap(({ addresses }) => addresses).find(address => address.includes('/p2p-circuit')) as string
    expect((await runCli(['keys', NS, '--peer', circuit.replace(/\/p2p\/\w+$/, '')], visitor)).err).toMatch(/names only a relay/)
    const visit = async (...args: string[]): Promise<string> => await output(runCli([...args, '--peer', circuit, ...key], visitor))

    const rows = join(network.directory, 'rows.jsonl')
    await writeFile(rows, Array.from({ length: 40 }, (_, i) => JSON.stringify({ key: `k${i}`, value: randomBytes(100_000).toString('hex') })).join('\n'))
    await visit('import', NS, rows)
    await visit('set', NS, 'colour', 'green')
    const backup = join(network.directory, 'backup')
    await visit('backup', NS, backup, ...token)
    expect((await stat(backup)).size).toBeGreaterThan(4_000_000)

    for (const home of homes) await expect.poll(async () => (await statsOf(home)).firstIndex, WAIT).toBeGreaterThan(2)
    const [late] = await startHomes(['late'], [relay], ...options)
    await hasLeader(late)
    await expect.poll(async () => (await statsOf(late)).snapshotsInstalled, WAIT).toBe(1)
    expect(await output(late.run('get', NS, 'colour', ...key))).toBe('green')
  })

  it('merge two groups', async () => {
    const relay = await network.server('relay')
    const [a] = await startHomes(['a'], [relay], '--namespace', NS, '--bootstrap-mode', 'force')
    const home = await network.home('b')
    const alone = network.start(home, '--namespace', NS, '--bootstrap-timeout', '1s', ...key)
    await Promise.all([a, alone].map(hasLeader))
    await Promise.all([output(a.run('set', NS, 'from', 'a', ...key)), output(alone.run('set', NS, 'other', 'b', ...key))])
    await alone.kill()
    startRelay(relay)
    const b = network.start(home, '--namespace', NS, '--join', addressOf(relay), ...key)
    await expect.poll(async () => (await a.run('get', NS, 'other', ...key)).out, WAIT).toBe('b')
    await expect.poll(async () => (await b.run('get', NS, 'from', ...key)).out, WAIT).toBe('a')
  })

  it('host a pool, whose namespaces move off a node that is drained', async () => {
    const POOL = '/raft/tenants'
    const relay = await network.server('relay')
    startRelay(relay)
    const homes = await startHomes(['a', 'b', 'c', 'd'], [relay], '--pool', POOL, '--expect', '3')
    const upNodes = async (): Promise<number> => (await homes[0].run('pool', 'status', POOL, ...key)).out.match(/\bup\b/g)?.length ?? 0
    await expect.poll(upNodes, WAIT).toBeGreaterThanOrEqual(4)
    for (const name of ['one', 'two']) {
      await output(homes[0].run('pool', 'create', POOL, name, ...key))
      await output(homes[1].run('set', `${POOL}/${name}`, 'name', name, ...key))
    }
    await output(homes[0].run('pool', 'drain', POOL, 'b', ...key))
    for (const name of ['one', 'two']) expect(await output(homes[1].run('get', `${POOL}/${name}`, 'name', ...key))).toBe(name)
  })
})
