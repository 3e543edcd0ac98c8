import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join as pathOf } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import { parseCommand } from '../../../src/cli/args.js'
import { runStart } from '../../../src/cli/commands/start.js'
import { generateEncryptionKey } from '../../../src/index.js'
import { DeadPorts } from '../../support/dead-ports.js'
import type { Parsed } from '../../../src/cli/command.js'
import type { NodeProcess } from '../../../test/support/node.js'
import type { RemoteJoinOptions } from '../../../test/support/node-api.js'

const auto: RemoteJoinOptions = { preset: 'local', bootstrap: { timeout: 1_000 } }

let mesh: Mesh
/** The only bootstrap address of all other nodes. The tests stop or pause it when a node needs it. */
let entry: NodeProcess
let address: string

beforeAll(async () => {
  mesh = await Mesh.create({ prefix: 'raftmesh-start-order-' })
  entry = await mesh.start('entry')
  address = entry.address
})
afterAll(async () => { await mesh?.[Symbol.asyncDispose]() })

const start = async (name: string): Promise<NodeProcess> => await mesh.start(name, { bootstrap: [address] })

async function join (node: NodeProcess, namespace: string, options = auto): Promise<void> { await node.call('join', { namespace, options }) }

async function untilWaiting (node: NodeProcess, namespace: string): Promise<string> {
  const { detail } = await node.untilEvent('formation', event => event.namespace === namespace && event.phase === 'waiting' &&
    event.detail.includes('bootstrap'), { signal: AbortSignal.timeout(60_000) })
  return (detail as { detail: string }).detail
}

async function clusterIds (namespace: string, ...nodes: NodeProcess[]): Promise<Set<unknown>> {
  await Promise.all(nodes.map(async node => await node.call('waitForLeader', { namespace, timeoutMs: 60_000 })))
  return new Set(await Promise.all(nodes.map(async node => (await node.call('stats', { namespace })).clusterId)))
}

describe('start order', () => {
  it('one group forms, even if the entry node of all others starts last', async () => {
    const namespace = '/raft/entry-last'
    await entry.stop()
    const [a, b] = await Promise.all([start('a'), start('b')])
    await Promise.all([join(a, namespace), join(b, namespace)])
    expect(await untilWaiting(a, namespace)).toBe(`reached 0 of 1 bootstrap addresses, too few to found a group; waiting for ${address}`)
    await untilWaiting(b, namespace)

    entry = await mesh.start('entry', { listen: [address.replace(/\/p2p\/.*/, '')], bootstrap: [] })
    await join(entry, namespace)
    expect((await clusterIds(namespace, entry, a, b)).size).toBe(1)
  })

  it('a node that does not wait for its addresses founds a group while the entry node is paused', async () => {
    const namespace = '/raft/without-entry'
    entry.signal('SIGSTOP')
    try {
      await join(mesh.node('a'), namespace, { ...auto, bootstrap: { mode: 'expect', expect: 1, timeout: 100, waitForAddresses: false } })
      expect((await clusterIds(namespace, mesh.node('a'))).size).toBe(1)
    } finally {
      entry.signal('SIGCONT')
    }
  })

  it('one group forms, even if the entry node does not host the namespace', async () => {
    const namespace = '/raft/elsewhere'
    const [a, b] = [mesh.node('a'), mesh.node('b')]
    await Promise.all([join(a, namespace), join(b, namespace)])
    expect((await clusterIds(namespace, a, b)).size).toBe(1)
  })

  it('a fourth node joins, even if the entry node is paused when it starts', async () => {
    const namespace = '/raft/entry-last'
    entry.signal('SIGSTOP')
    try {
      const d = await start('d')
      await join(d, namespace)
      await untilWaiting(d, namespace)
      entry.signal('SIGCONT')
      expect((await clusterIds(namespace, d, mesh.node('a'))).size).toBe(1)
      await d.stop()
    } finally {
      entry.signal('SIGCONT')
    }
  })

  it('a fourth node joins, even if the entry node is down when it starts', async () => {
    const namespace = '/raft/entry-last'
    await entry.stop()
    const e = await start('e')
    await join(e, namespace)
    await untilWaiting(e, namespace)
    entry = await mesh.start('entry', { listen: [address.replace(/\/p2p\/.*/, '')], bootstrap: [] })
    await join(entry, namespace)
    expect((await clusterIds(namespace, e, mesh.node('a'))).size).toBe(1)
    await e.stop()
  })

  it('a node in mode auto forms a group with nodes in mode expect', async () => {
    const namespace = '/raft/expect'
    const expect3: RemoteJoinOptions = { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } }
    const [a, b] = [mesh.node('a'), mesh.node('b')]
    await Promise.all([join(a, namespace, expect3), join(b, namespace), join(entry, namespace, expect3)])
    expect((await clusterIds(namespace, a, b, entry)).size).toBe(1)
    expect(await a.call('waitForMembers', { namespace, voters: 3 })).toHaveLength(3)
  })

  it('a write right after join waits for the group to form, even if its timeout is shorter', async () => {
    const namespace = '/raft/first-write'
    await join(entry, namespace, { preset: 'local', timeouts: { request: 3_000 }, bootstrap: { timeout: 5_000 } })
    await entry.call('set', { namespace, key: 'k', value: 'v' })
    expect(await entry.call('get', { namespace, key: 'k' })).toBe('v')
  })
})

describe('a wrong option prevents that a second group forms', () => {
  const parse = (...argv: string[]): Parsed => {
    const parsed = parseCommand(argv)
    if (!('command' in parsed)) throw new Error('not a command')
    return parsed
  }

  it('a different encryption key: join rejects', async () => {
    const namespace = '/raft/sealed'
    await join(entry, namespace, { ...auto, encryptionKey: generateEncryptionKey() })
    await expect(join(mesh.node('a'), namespace, { ...auto, encryptionKey: generateEncryptionKey() }))
      .rejects.toThrow(new RegExp(`Cannot join ${namespace}: .* is sealed with key \\w+ on peer ${entry.peer}, but the request was sealed with key`))
    expect(await mesh.node('a').call('namespaces', null)).not.toContain(namespace)
  })

  it('an unreachable bootstrap address: raftmesh start reports it, and waits', async () => {
    const directory = await mkdtemp(pathOf(tmpdir(), 'raftmesh-start-cli-'))
    const stop = new AbortController()
    const lines: string[] = []
    let told = (): void => {}
    const waits = new Promise<void>(resolve => { told = resolve })
    await using dead = await DeadPorts.open()
    const down = dead.address
    const running = runStart(parse('start', '--namespace', '/raft/demo', '--data', directory, '--listen', '/ip4/127.0.0.1/tcp/0', '--join', down, '--bootstrap-timeout', '300'), {
      signal: stop.signal,
      output: { out: line => { lines.push(line); if (line.includes('too few to found')) told() }, err: () => {} }
    })
    try {
      await Promise.race([waits, running])
      // This is many times longer than a node needs to form a group.
      await new Promise(resolve => { setTimeout(resolve, 3_000) })
      expect(lines.filter(line => line.includes('waiting for')).join('\n')).toContain(`reached 0 of 1 bootstrap addresses, too few to found a group; waiting for ${down}`)
      expect(lines.join('\n')).not.toContain('founded')
    } finally {
      stop.abort(new Error('done'))
      await running
      await rm(directory, { recursive: true, force: true })
    }
  })
})
