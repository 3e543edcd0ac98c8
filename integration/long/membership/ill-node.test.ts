import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import { programPath } from '../../../test/support/program.js'
import { execute, parseCommand } from '../../../src/cli/args.js'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { createNode, GroupFailedError, StorePoisonedError } from '../../../src/index.js'
import { encodeKvCommand } from '../../../src/kv/definitions/kv-command.js'
import { diskFaultsMissing, leaveRoom } from '../../faults/disk.js'
import { damageDirectory, losing } from '../../storage/damaged-group.js'
import type { ChildProcess } from 'node:child_process'
import type { Parsed } from '../../../src/cli/command.js'
import type { Engine } from '../../../src/engine/index.js'
import type { LevelOrderedStore, NodeStore } from '../../../src/storage/index.js'

const wait = { timeout: 60_000, interval: 100 }
const alone = { preset: 'local', bootstrap: { mode: 'force' } } as const
const hasNoFullDisks = await diskFaultsMissing() !== undefined

let mesh: Mesh
let dataDir: string
const children: ChildProcess[] = []
beforeEach(async () => {
  mesh = await Mesh.create({ prefix: 'raftmesh-ill-' })
  dataDir = mesh.dataDir('ill')
})
afterEach(async () => {
  for (const child of children.splice(0)) if (child.kill('SIGKILL')) await once(child, 'exit')
  await mesh[Symbol.asyncDispose]()
})

const statusOf = async (url: string, ...paths: string[]): Promise<number[]> => {
  return await Promise.all(paths.map(async path => (await fetch(`${url}${path}`)).status))
}

async function command (...argv: string[]): Promise<string> {
  const lines: string[] = []
  const output = { out: (line: string) => { lines.push(line) }, err: () => {} }
  await execute(parseCommand([...argv, '--data', dataDir], {}) as Parsed, { signal: AbortSignal.timeout(wait.timeout), output })
  return lines.join('\n')
}

it('a leader and a follower of quiet groups report the lost majority when the two other nodes are killed', async () => {
  await using node = await createNode({ dataDir, balanceLeaders: false })
  await using web = await serveHttp(node, { secret: false })
  const others = await Promise.all(['b', 'c'].map(async name => await mesh.start(name, { bootstrap: node.addresses().map(String) })))
  const options = { preset: 'local', timeouts: { election: 1_000 }, bootstrap: { mode: 'expect', expect: 3 } } as const
  const clusters = await Promise.all(Object.entries({ '/raft/led': node.peerId, '/raft/followed': others[0].peer }).map(async ([namespace, leader]) => {
    const [cluster] = await Promise.all([node.join(namespace, options), mesh.joinAll(namespace, options)])
    await cluster.ready()
    if (!(await cluster.waitForLeader()).equals(leader)) await cluster.transferLeadership(leader)
    return cluster
  }))
  const stats = (): object[] => clusters.map(cluster => cluster.stats())
  const well = { faultTolerance: 1, unreachable: [], quiesced: true }
  await expect.poll(stats, wait).toMatchObject([{ ...well, state: 'leader' }, { ...well, state: 'follower' }])
  expect(await statusOf(web.url, '/safe-to-stop')).toEqual([200])

  await Promise.all(others.map(async other => { await other.kill('SIGKILL') }))
  await expect.poll(() => clusters.map(cluster => cluster.leader()), wait).toEqual([undefined, undefined])
  const lost = { faultTolerance: -1, unreachable: others.map(({ peer }) => peer).sort() }
  await expect.poll(stats, wait).toMatchObject([lost, lost])
  expect(await statusOf(web.url, '/safe-to-stop', '/ready', '/health')).toEqual([503, 503, 200])
  const metrics = await (await fetch(`${web.url}/metrics`)).text()
  for (const { namespace } of clusters) {
    expect(metrics).toContain(`raft_fault_tolerance{namespace="${namespace}"} -1\n`)
    expect(await command('status', namespace)).toMatch(/may fail +none: the majority of the voters is lost/)
    const members = await command('members', namespace)
    for (const { peer } of others) expect(members).toMatch(new RegExp(`${peer} +voter +unreachable`))
    expect(members).toContain('may fail: none: the majority of the voters is lost')
  }
})

it('an embedded node emits "failed" and fails its health check when its store fails', async () => {
  const node = await createNode({ dataDir })
  // It reports the failure again.
  onTestFinished(async () => { await expect(node.stop()).rejects.toThrow(StorePoisonedError) })
  await using web = await serveHttp(node, { secret: false })
  const failures: Error[] = []
  node.addEventListener('failed', ({ detail }) => { failures.push(detail) })
  node.raft.addEventListener('failed', ({ detail }) => { failures.push(detail) })
  expect(await statusOf(web.url, '/health', '/ready')).toEqual([200, 200])
  const { store } = (node.raft as unknown as { running: { store: NodeStore } }).running.store
  const { level } = store as unknown as { level: LevelOrderedStore }
  level.fail(new StorePoisonedError('The disk has failed'))
  await expect(node.libp2p.peerStore.merge(node.peerId, { metadata: { filler: Uint8Array.of(1) } })).rejects.toThrow(StorePoisonedError)
  expect(node.raft.failure).toBeInstanceOf(StorePoisonedError)
  expect(failures).toEqual([node.raft.failure, node.raft.failure])
  expect(await statusOf(web.url, '/health', '/ready')).toEqual([503, 503])
})

it('an embedded node emits "failed" with a code, and passes its health check, when its directory is deleted', async () => {
  await using node = await createNode({ dataDir })
  await using web = await serveHttp(node, { secret: false })
  const failures: Error[] = []
  node.addEventListener('failed', ({ detail }) => { failures.push(detail) })
  await rm(dataDir, { recursive: true })
  await vi.waitFor(() => { expect(failures).toMatchObject([{ name: 'StorePoisonedError', code: 'RAFTMESH_DATA_DIRECTORY' }]) }, wait)
  expect(await statusOf(web.url, '/health', '/ready')).toEqual([200, 503])
})

describe('raftmesh start', () => {
  function start (...namespaces: string[]): { child: ChildProcess, output: () => string, url: () => Promise<string>, ended: Promise<unknown[]> } {
    const args = ['start', '--data', dataDir, '--preset', 'local', '--bootstrap-mode', 'force', '--http', '127.0.0.1:0', '--no-secret', '--leave']
    const child = spawn(process.execPath, [programPath('src/cli/main.js'), ...args, ...namespaces.flatMap(name => ['--namespace', name])])
    children.push(child)
    let text = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (data: Buffer) => { text += data.toString() })
    const url = async (): Promise<string> => await vi.waitUntil(() => /(http:\S+)\n/.exec(text)?.[1], wait)
    return { child, output: () => text, url, ended: once(child, 'close') }
  }

  /** Leaves a namespace in the data directory whose log has a command of a later version, so that its group fails at every start. */
  async function spoil (namespace: string): Promise<void> {
    await using node = await createNode({ dataDir })
    await (await node.join(namespace, alone)).set('key', 'value')
    const [group] = (node.raft as unknown as { running: { node: { engine: Engine } } }).running.node.engine.groups()
    await expect(group.propose([encodeKvCommand({ type: 'require', version: 1_000_000 })])).rejects.toThrow(GroupFailedError)
  }

  it.skipIf(hasNoFullDisks)('ends with 1 when its disk is full, and has its data after a restart', async () => {
    const { child, output, url, ended } = start('/raft/a', '/raft/b')
    await expect.poll(async () => await statusOf(await url(), '/ready'), wait).toEqual([200])
    await command('set', '/raft/a', 'key', 'before')
    await leaveRoom({ pid: child.pid as number, dataDir }, 50)
    await expect(async () => {
      for (let i = 0; i < 100; i++) await command('set', '/raft/b', 'key', 'x'.repeat(100_000), '--timeout', '3000')
    }).rejects.toThrow()
    expect(await ended).toEqual([1, null])
    expect(output()).toMatch(/^stopping: Writing to the data directory .* failed/m)
    await start('/raft/a').url()
    await expect.poll(async () => await command('get', '/raft/a', 'key'), wait).toBe('before')
  })

  it('ends with 1 when its only group has failed, and goes on while another one works', async () => {
    await spoil('/raft/spoilt')
    const only = start('/raft/spoilt')
    expect(await only.ended).toEqual([1, null])
    expect(only.output()).toContain('/raft/spoilt stopped on this node')

    const several = start('/raft/spoilt', '/raft/well')
    const url = await several.url()
    await expect.poll(several.output, wait).toContain('/raft/spoilt: failed')
    await expect.poll(async () => (await fetch(`${url}/v1/kv/key?ns=/raft/well`, { method: 'PUT', body: 'value' })).ok, wait).toBe(true)
    expect(await statusOf(url, '/health', '/ready')).toEqual([200, 503])
    expect(await (await fetch(`${url}/metrics`)).text()).toContain('raft_failed{namespace="/raft/spoilt"} 1\n')
  })

  it('goes on with the other namespaces when one is damaged beyond repair', async () => {
    {
      await using node = await createNode({ dataDir })
      await (await node.join('/raft/damaged', alone)).set('key', 'value')
    }
    await damageDirectory(dataDir, '/raft/damaged', losing('key'))
    const { url, output } = start('/raft/damaged', '/raft/well')
    await expect.poll(output, wait).toMatch(/\/raft\/damaged: failed: .* is damaged: .* only voter/)
    await expect.poll(async () => await command('verify', '/raft/well'), wait).toMatch(/equal +[0-9a-f]{16}\nno member differs/)
    expect(await statusOf(await url(), '/health', '/ready')).toEqual([200, 503])
    expect(await (await fetch(`${await url()}/metrics`)).text()).toContain('raft_damaged{namespace="/raft/damaged"} 1\n')
  })
})
