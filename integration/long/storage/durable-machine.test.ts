import { createReadStream, createWriteStream, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createNode } from '../../../src/index.js'
import { recoverGroup } from '../../../src/recovery/offline/recover.js'
import { restoreGroup } from '../../../src/recovery/offline/restore.js'
import { setAsideBackup } from '../../../src/backup/member/set-aside-backup.js'
import { withSetAside } from '../../../src/recovery/offline/with-set-aside.js'
import type { Cluster, Command, JoinOptions, RaftNode, StateMachine } from '../../../src/index.js'

const NS = '/raft/counter'
const OWN_STATE = { name: 'StoreCorruptError', message: expect.stringContaining("move the machine's own files or database aside") }
const PATIENT = { timeout: 30_000 }

/** Counts commands in a file beside the data directory. Like a copy of a database, its snapshot contains the index of the last command. */
class FileCounter implements StateMachine {
  readonly calls: string[] = []
  reset: StateMachine['reset'] = async () => {
    this.calls.push('reset')
    rmSync(this.file, { force: true })
  }

  constructor (readonly file: string) {}

  get state (): { count: number, index: number } {
    return existsSync(this.file) ? JSON.parse(readFileSync(this.file, 'utf8')) : { count: 0, index: 0 }
  }

  set state (state) { writeFileSync(this.file, JSON.stringify(state)) }

  apply (commands: readonly Command[]): Uint8Array[] {
    this.calls.push('apply')
    for (const { index } of commands) this.state = { count: this.state.count + 1, index }
    return commands.map(() => new Uint8Array())
  }

  async * snapshot (): AsyncGenerator<Uint8Array> {
    this.calls.push('snapshot')
    yield Buffer.from(JSON.stringify(this.state))
  }

  async restore (source: AsyncIterable<Uint8Array>): Promise<void> {
    this.calls.push('restore')
    this.state = JSON.parse(await text(source))
  }

  async appliedIndex (): Promise<number> {
    this.calls.push('appliedIndex')
    return this.state.index
  }

  digest (): string { return String(this.state.count) }
  async close (): Promise<void> { this.calls.push('close') }
}

interface Member { node: RaftNode, cluster: Cluster, machine: FileCounter }

let directory: string
const nodes = new Map<string, RaftNode>()
const joined: FileCounter[] = []
const path = (name: string): string => join(directory, name)
const counter = (name: string): FileCounter => new FileCounter(path(`${name}.json`))
const withoutReset = (name: string): FileCounter => Object.assign(counter(name), { reset: undefined })

beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-durable-')) })
afterEach(async () => {
  await stop(...nodes.keys())
  await rm(directory, { recursive: true, force: true })
  for (const { calls } of joined.splice(0)) expect(calls.slice(calls.indexOf('close')), 'close is the last call').toEqual(['close'])
})

async function stop (...names: string[]): Promise<void> {
  await Promise.all(names.map(async name => {
    await nodes.get(name)?.stop()
    nodes.delete(name)
  }))
}

/** Starts or restarts a node. */
async function launch (name: string, options: JoinOptions & { machine?: FileCounter } = {}, namespace = NS): Promise<Member> {
  await stop(name)
  const bootstrap = [...nodes.values()].flatMap(other => other.addresses())
  const node = await createNode({ dataDir: path(name), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap, mdns: false })
  nodes.set(name, node)
  const { machine = counter(name) } = options
  const cluster = await node.join(namespace, { preset: 'local', bootstrap: { mode: 'join' }, ...options, machine })
  joined.push(machine)
  return { node, cluster, machine }
}

/** Like `launch`, but waits until the node has caught up. */
async function start (...args: Parameters<typeof launch>): Promise<Member> {
  const member = await launch(...args)
  await expect.poll(() => member.node.isReady(), PATIENT).toBe(true)
  await member.cluster.barrier()
  return member
}

async function add ({ cluster }: Member, count: number): Promise<void> {
  for (let i = 0; i < count; i++) await cluster.apply(Uint8Array.of(1))
}

/** Founds a group whose count is 3. */
async function found (name: string): Promise<Member> {
  const member = await start(name, { bootstrap: { mode: 'force' } })
  await add(member, 3)
  return member
}

async function three (): Promise<Member[]> {
  const members = [await found('a'), ...await Promise.all([start('b'), start('c')])]
  for (const { cluster } of members) await expect.poll(() => cluster.members().filter(({ voter }) => voter).length, PATIENT).toBe(3)
  return members
}

async function backUp ({ cluster }: Member): Promise<void> { await pipeline(cluster.backup(), createWriteStream(path('backup'))) }

async function restore (name: string, namespace = NS): Promise<void> {
  await restoreGroup(createReadStream(path('backup')), { dataDir: path(name), namespace })
}

/** Checks that the node refuses its machine's state and keeps it, and follows the advice. */
async function startAfterRefusal (name: string, options: Omit<JoinOptions, 'machine'> = {}, namespace = NS): Promise<Member> {
  const machine = counter(name)
  await expect(start(name, { ...options, machine }, namespace)).rejects.toMatchObject(OWN_STATE)
  expect(machine.calls).toEqual(['appliedIndex'])
  await rm(machine.file)
  return await start(name, options, namespace)
}

describe('a machine that stores its own state', () => {
  it('is reset while it is open: in a repair, after a removal, and by destroy', async () => {
    const [a, b, c] = await three()
    c.machine.state = { ...c.machine.state, count: 99 }
    await a.cluster.verify()
    await expect.poll(() => c.machine.state.count, PATIENT).toBe(3)
    await expect.poll(async () => (await b.node.safeToStop()).ok, PATIENT).toBe(true)

    await a.cluster.removeServer(b.node.peerId, { force: true })
    await expect.poll(() => b.machine.calls, PATIENT).toContain('reset')
    await a.cluster.addLearner(b.node.peerId)
    await expect.poll(() => b.machine.state.count, PATIENT).toBe(3)

    await a.cluster.destroy()
    for (const { machine } of [a, b, c]) await expect.poll(() => machine.calls.slice(-2), PATIENT).toEqual(['reset', 'close'])
  })

  it('keeps its state after leave, and neither a new membership nor a restored log takes that over', async () => {
    await found('a')
    const b = await start('b')
    await b.cluster.leave()
    const { state } = b.machine
    expect((await startAfterRefusal('b')).machine.state.count).toBe(3)
    await stop('a', 'b')
    await withSetAside(path('b'), NS, {}, async group => { await pipeline(setAsideBackup(NS, group), createWriteStream(path('backup'))) })
    await restore('late', '/raft/late')
    counter('late').state = { ...state, count: 99 }
    expect((await startAfterRefusal('late', {}, '/raft/late')).machine.state.count).toBe(3)
    expect((await start('late', {}, '/raft/late')).machine.state.count).toBe(3)
  })

  it('gets the state of a backup, in a drill and in a restore', async () => {
    const [a] = [await found('a'), await start('b')]
    await backUp(a)
    await add(a, 2)
    await restore('drill', '/raft/drill')
    expect((await start('drill', {}, '/raft/drill')).machine.state.count).toBe(3)
    expect((await start('drill', {}, '/raft/drill')).machine.calls).not.toContain('restore')
    await stop('a', 'b', 'drill')
    for (const name of ['a', 'b']) await rm(path(name), { recursive: true })
    await restore('a')
    expect((await start('a')).machine.state.count).toBe(3)
    expect((await startAfterRefusal('b')).machine.state.count).toBe(3)
    expect((await start('b')).machine.calls).not.toContain('restore')
  })

  it('is saved after its data directory was deleted, and founds no group with the old state', async () => {
    const a = await found('a')
    await rm(path('a'), { recursive: true })
    await expect.poll(() => a.cluster.state(), PATIENT).toBe('failed')
    await backUp(a)
    await expect(start('a', { bootstrap: { mode: 'force' } })).rejects.toMatchObject(OWN_STATE)
    await stop('a')
    await restore('a')
    expect((await start('a')).machine.state.count).toBe(3)
  })

  it('is restored at a start only if it lacks a command of the snapshot, and is refused if it is ahead of the log', async () => {
    const first = await found('a')
    const { state } = first.machine
    await add(first, 1)
    // The election adds an entry that is no command.
    await backUp(await start('a'))
    expect((await start('a')).machine.calls).not.toContain('restore')
    counter('a').state = state
    expect((await start('a')).machine.state.count).toBe(4)
    counter('a').state = { count: 99, index: 1_000 }
    expect((await startAfterRefusal('a')).machine.state.count).toBe(4)
  })

  it('keeps its state on a recovered node, and follows on the others, with and without reset', async () => {
    await three()
    await stop('a', 'b', 'c')
    await recoverGroup({ dataDir: path('a'), namespace: NS, confirm: async () => true })
    const a = await start('a')
    await add(a, 1)
    expect(a.machine.state.count).toBe(4)
    expect((await start('b')).machine.state.count).toBe(4)
    const c = await launch('c', { machine: withoutReset('c') })
    await expect.poll(() => [c.cluster.state(), c.machine.calls.at(-1)], PATIENT).toEqual(['removed', 'close'])
    expect((await startAfterRefusal('c')).machine.state.count).toBe(4)
  })

  it('moves to another group without reset, once its state is cleared', async () => {
    await add(await found('b'), 2)
    await stop('b')
    const { clusterId } = (await found('a')).cluster.stats()
    await expect(start('b', { clusterId, machine: withoutReset('b') })).rejects.toThrow('clear that state')
    await rm(counter('b').file)
    expect((await start('b', { clusterId, machine: withoutReset('b') })).machine.state.count).toBe(3)
  })
})
