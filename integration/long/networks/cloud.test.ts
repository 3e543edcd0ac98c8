import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, it, vi } from 'vitest'
import { programPath } from '../../../test/support/program.js'
import { PORT, RoutedNetwork } from '../../support/routed-network.js'
import type { CliNode } from '../../support/cli-process.js'
import type { Host } from '../../support/routed-network.js'

const NAMESPACE = '/raft/demo'
const ENTRY = ['--namespace', '/raft/entry', '--bootstrap-mode', 'force']
const missing = await RoutedNetwork.whyMissing()

const through = ({ publicAddress }: Host): string[] => ['--join', `${publicAddress}:${PORT}`]
const hasLeader = async (node: CliNode): Promise<unknown> => await node.until(({ event }) => event === 'leader')

/** Starts two entry nodes, of which one knows the other. */
async function startEntries (network: RoutedNetwork, knowing: 'first' | 'second'): Promise<Host[]> {
  const entries = [await network.cloudServer('first'), await network.cloudServer('second')]
  const [known, other] = knowing === 'second' ? entries : entries.toReversed()
  await network.start(known, '--namespace', '/raft/known', '--bootstrap-mode', 'force').addresses()
  await hasLeader(network.start(other, ...ENTRY, ...through(known)))
  return entries
}

/** Starts a group of three, and stores a value in it. */
async function startGroup (network: RoutedNetwork, entry: Host, ...key: string[]): Promise<{ hosts: Host[], members: CliNode[] }> {
  const hosts = [await network.cloudServer('a'), await network.cloudServer('b'), await network.cloudServer('c')]
  const members = hosts.map(host => network.start(host, '--namespace', NAMESPACE, '--expect', '3', ...through(entry), ...key))
  await Promise.all(members.map(hasLeader))
  expect(await members[0].run('set', NAMESPACE, 'key', 'value', '--timeout', '40s', ...key)).toMatchObject({ code: 0 })
  return { hosts, members }
}

/** Reads the key with a new client in a home, and returns its value or the error. */
async function visit (network: RoutedNetwork, entry: Host, ...encryptionKey: string[]): Promise<string> {
  const args = [programPath('integration/long/networks/visitor-process.js'), `/ip4/${entry.publicAddress}/tcp/${PORT}`, NAMESPACE, 'key']
  const { execPath } = await network.home(`visitor-of-${entry.name}`)
  return await promisify(execFile)(execPath, [...args, ...encryptionKey]).then(({ stdout }) => stdout.trim(), String)
}

async function readOn (node: CliNode, ...key: string[]): Promise<string> {
  await hasLeader(node)
  const { code, out, err } = await node.run('get', NAMESPACE, 'key', '--timeout', '40s', ...key)
  return code === 0 ? out : err
}

describe.skipIf(missing !== undefined)(`servers that know only their private addresses${missing === undefined ? '' : ` (skipped: ${missing})`}`, () => {
  it('let a client and a new node find the group behind the other entry node', async () => {
    await using network = await RoutedNetwork.open()
    const [first, second] = await startEntries(network, 'second')
    await startGroup(network, first)
    expect.soft(await visit(network, second)).toBe('value')
    const newcomer = network.start(await network.cloudServer('new'), '--namespace', NAMESPACE, ...through(second))
    expect(await readOn(newcomer)).toBe('value')
    expect(newcomer.errors).not.toContain('RAFTMESH_DHT')
  }, 180_000)

  it('do so with a key, in the mode expect, and after a restart of all members', async () => {
    await using network = await RoutedNetwork.open()
    const [key, keyFile] = [randomBytes(32).toString('base64'), join(network.directory, 'key')]
    await writeFile(keyFile, key, { mode: 0o600 })
    const [first, second] = await startEntries(network, 'first')
    const args = ['--key-file', keyFile, ...through(first)]
    const { hosts, members } = await startGroup(network, first, '--key-file', keyFile)
    await Promise.all(members.map(async member => { await member.kill() }))
    await Promise.all(hosts.map(async host => await hasLeader(network.start(host, '--namespace', NAMESPACE, '--expect', '3', ...args))))
    expect.soft(await visit(network, second, key)).toBe('value')
    const newcomer = network.start(await network.cloudServer('new'), '--namespace', NAMESPACE, '--expect', '1', '--key-file', keyFile, ...through(second))
    expect(await readOn(newcomer, '--key-file', keyFile)).toBe('value')
  }, 180_000)

  it('do so in containers that all have the same address, and whose first entry node is published at another port', async () => {
    await using network = await RoutedNetwork.open()
    const container = async (name: string, forward = PORT): Promise<Host> => await network.home(name, { forward, subnet: '172.17.0' })
    const [first, second] = [await container('first', PORT + 1), await container('second')]
    const throughFirst = ['--join', `${first.publicAddress}:${PORT + 1}`]
    await network.start(first, '--namespace', '/raft/known', '--bootstrap-mode', 'force').addresses()
    await hasLeader(network.start(second, ...ENTRY, ...throughFirst))
    const member = network.start(await container('a'), '--namespace', NAMESPACE, '--expect', '1', ...throughFirst)
    await hasLeader(member)
    expect(await member.run('set', NAMESPACE, 'key', 'value', '--timeout', '40s')).toMatchObject({ code: 0 })
    expect.soft(await visit(network, second)).toBe('value')
    const newcomer = network.start(await container('new'), '--namespace', NAMESPACE, '--bootstrap-mode', 'join', ...through(second))
    expect(await readOn(newcomer)).toBe('value')
  }, 180_000)

  it('wait for a member that they cannot dial, and name it in a warning when they found a group without it', async () => {
    await using network = await RoutedNetwork.open()
    const [first, second] = await startEntries(network, 'second')
    // The observed address has the listening port, which this router does not forward.
    const member = network.start(await network.cloudServer('a', PORT + 1), '--namespace', NAMESPACE, '--expect', '1', ...through(first))
    await hasLeader(member)
    const peer = (await member.addresses())[0].split('/p2p/')[1]
    const args = ['--namespace', NAMESPACE, '--expect', '1', '--bootstrap-timeout', '3s', ...through(second)]
    const newcomer = network.start(await network.home('new'), ...args)
    await newcomer.until(({ phase, detail }) => phase === 'waiting' && String(detail).includes(peer.slice(-6)))
    await hasLeader(newcomer)
    await vi.waitFor(() => { expect(newcomer.errors).toMatch(new RegExp(`RAFTMESH_DHT.*without an answer from .*${peer}.*--announce`)) })
  }, 180_000)

  it('raise the alarm in both groups, if one was forced behind each entry node', async () => {
    await using network = await RoutedNetwork.open()
    const forced: CliNode[] = []
    for (const entry of await startEntries(network, 'second')) {
      const host = await network.cloudServer(`behind-${entry.name}`)
      forced.push(network.start(host, '--namespace', NAMESPACE, '--bootstrap-mode', 'force', ...through(entry)))
    }
    const alarms = await Promise.all(forced.map(async node => await node.until(({ event }) => event === 'split')))
    expect(alarms).toHaveLength(2)
  }, 120_000)
})
