import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { runCli } from '../../support/cli-process.js'
import { hasGo } from '../../support/go.js'
import { PORT, RoutedNetwork } from '../../support/routed-network.js'
import type { CliNode } from '../../support/cli-process.js'

const NAMESPACE = '/raft/demo'
const PATIENCE = { timeout: 60_000, interval: 250 }
const missing = hasGo ? await RoutedNetwork.whyMissing() : 'Go is not on the PATH'

let directory: string

interface GoRelay {
  readonly address: string
  /** Returns the number of circuits that the relay has opened. */
  readonly circuits: () => number
}

async function startRelay (network: RoutedNetwork, ...flags: string[]): Promise<GoRelay> {
  const server = await network.server('relay')
  const [program, ...args] = network.entranceOf(server)
  const listen = `/ip4/${server.publicAddress}/tcp/${PORT}`
  const child = spawn(program, [...args, join(directory, 'go-relay'), '-listen', listen, ...flags], { stdio: ['pipe', 'pipe', 'inherit'] })
  const closed = once(child, 'close')
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await closed
  })
  const lines: string[] = []
  createInterface(child.stdout).on('line', line => { lines.push(line) })
  await vi.waitFor(() => { expect(lines[0]).toContain(listen) }, PATIENCE)
  return { address: lines[0], circuits: () => lines.length - 1 }
}

async function startHome (network: RoutedNetwork, name: string, ...flags: string[]): Promise<CliNode> {
  return network.start(await network.home(name), '--namespace', NAMESPACE, ...flags)
}

async function addressAt (relay: GoRelay, node: CliNode): Promise<string> {
  const [address] = await node.addresses()
  return `${relay.address}/p2p-circuit/p2p/${address.split('/p2p/').at(-1) as string}`
}

async function memberNames (node: CliNode): Promise<string[]> {
  const { members } = JSON.parse((await node.run('members', NAMESPACE, '--json')).out) as { members: Array<{ name: string }> }
  return members.map(({ name }) => name).sort()
}

async function expectOneGroup (nodes: readonly CliNode[]): Promise<void> {
  await Promise.all(nodes.map(async node => await node.until(({ event, leader }) => event === 'leader' && leader !== null)))
  await vi.waitFor(async () => { expect(await memberNames(nodes[0])).toEqual(['first', 'second', 'third']) }, PATIENCE)
}

/** Writes more bytes than a limited circuit carries, and reads them on another node. */
async function replicate (writer: CliNode, reader: CliNode, letter: string): Promise<void> {
  const value = letter.repeat(100_000)
  for (const key of ['a', 'b']) expect(await writer.run('set', NAMESPACE, key, value, '--timeout', '40s')).toMatchObject({ code: 0 })
  const { out } = await reader.run('get', NAMESPACE, 'b', '--timeout', '40s')
  expect(out === value).toBe(true)
}

describe.skipIf(missing !== undefined)(`homes with a relay of go-libp2p${missing === undefined ? '' : ` (skipped: ${missing})`}`, () => {
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'raftmesh-go-relay-'))
    await promisify(execFile)('go', ['build', '-o', join(directory, 'go-relay'), '.'], { cwd: fileURLToPath(new URL('go-relay', import.meta.url)) })
  }, 15 * 60_000)
  afterAll(async () => { await rm(directory, { recursive: true, force: true }) })

  it('form a group by the address of the first one at the relay, and go on without the first', async () => {
    await using network = await RoutedNetwork.open()
    const relay = await startRelay(network)
    const first = await startHome(network, 'first', '--join', relay.address, '--expect', '3')
    const flags = ['--join', await addressAt(relay, first), '--expect', '3']
    const [second, third] = [await startHome(network, 'second', ...flags), await startHome(network, 'third', ...flags)]
    await expectOneGroup([first, second, third])
    expect([first, second, third].map(({ errors }) => errors.includes('relays that do not run raftmesh'))).toEqual([true, false, false])
    await replicate(second, first, 'x')
    await first.kill()
    await replicate(second, third, 'y')
    expect(relay.circuits()).toBeGreaterThanOrEqual(3)
  }, 180_000)

  it('form a group by a bootstrap node beside the relay, and go on without that node', async () => {
    await using network = await RoutedNetwork.open()
    const relay = await startRelay(network)
    const server = await network.server('bootstrap')
    const bootstrap = network.start(server, '--namespace', '/raft/other')
    await bootstrap.addresses()
    const nodes: CliNode[] = []
    for (const name of ['first', 'second', 'third']) {
      nodes.push(await startHome(network, name, '--join', relay.address, '--join', `${server.publicAddress}:${PORT}`, '--expect', '3'))
    }
    await expectOneGroup(nodes)
    await bootstrap.kill()
    await replicate(nodes[0], nodes[1], 'x')
  }, 180_000)

  it('do not use it for Raft or for requests if it has its default limits, and warn of that', async () => {
    await using network = await RoutedNetwork.open()
    const relay = await startRelay(network, '-limited')
    const first = await startHome(network, 'first', '--join', relay.address, '--bootstrap-mode', 'force')
    await vi.waitFor(() => { expect(first.errors).toContain('limits the time or the bytes of a connection') }, PATIENCE)
    await first.until(({ event }) => event === 'leader')
    const address = await addressAt(relay, first)
    const second = await startHome(network, 'second', '--join', address, '--bootstrap-mode', 'join')
    await vi.waitFor(() => { expect(relay.circuits()).toBeGreaterThan(0) }, PATIENCE)

    // The second node could join while this client waits.
    const visit = await runCli(['keys', NAMESPACE, '--peer', address, '--timeout', '10s'], await network.home('visitor'))
    expect(visit).toMatchObject({ code: 1, err: expect.stringContaining('the relay limits the time or the bytes') as string })
    expect(await memberNames(first)).toEqual(['first'])
    expect(second.told.map(({ event }) => event)).not.toContain('leader')
    expect(second.errors).toContain('limits the time or the bytes of a connection')
  }, 180_000)
})
