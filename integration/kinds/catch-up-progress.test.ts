// @module-tag release
/** Checks the status and probes of a new member in each phase of its catch-up. Each phase waits until the test ends it. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { NEEDED_SETS } from '../../src/base/command-set.js'
import { KvMachine } from '../../src/kv/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { launchCli, runCli } from '../support/cli-process.js'
import { ALONE, Nodes, WAIT } from './kinds.js'
import type { AnyNode } from './kinds.js'
import type { Cluster, RaftNode, StateMachine } from '../../src/index.js'

const NS = '/raft/shop'
const MB = 1e6
const FOUNDER = { ...ALONE, snapshots: { interval: 10, threshold: 1, trailing: 0 } }
const JOINER = { bootstrap: { mode: 'join' } } as const

afterEach(() => { vi.restoreAllMocks() })

/** Holds a phase until `resolve`. Disposing opens it, so that the nodes of a failed test can stop. */
function gate (): ReturnType<typeof Promise.withResolvers<void>> & Disposable {
  const opened = Promise.withResolvers<void>()
  return { ...opened, [Symbol.dispose]: () => { opened.resolve() } }
}

async function * heldAfter<T> (source: AsyncIterable<T>, isEnough: (item: T) => boolean, opened: Promise<void>): AsyncGenerator<T> {
  for await (const item of source) {
    yield item
    if (isEnough(item)) await opened
  }
}

const statusOf = async (nodes: Nodes, name: string): Promise<string> => (await runCli(['status', NS, '--data', join(nodes.directory, name)])).out

/** Follows the signals of the node `new`. `says` resolves once all of them show the text. */
async function follow (nodes: Nodes, node: AnyNode, cluster: Pick<Cluster, 'ready'>): Promise<{ says: (text: RegExp) => Promise<void>, ready: Promise<void> }> {
  const http = await nodes.mount(node, { namespaces: [NS] })
  let missing = ''
  const ready = cluster.ready({ timeout: 100_000, onProgress: why => { missing = why } })
  const settled = Promise.allSettled([ready])
  onTestFinished(async () => { await settled })
  const says = async (text: RegExp): Promise<void> => {
    await expect.poll(() => missing, WAIT).toMatch(text)
    await expect.poll(async () => await (await http.call('/ready')).text(), WAIT).toMatch(text)
    expect(await statusOf(nodes, 'new')).toMatch(text)
  }
  return { says, ready }
}

const WAYS = [
  ...KINDS.map(kind => ({ kind, way: 'streamed', shown: /receiving a snapshot: [2-7]\d %/ })),
  { kind: 'createNode', way: 'stored', shown: /the leader is building a snapshot: [1-9] MB so far/ } as const
]

it.each(WAYS)('a new member of $kind shows how far its $way snapshot is, and so do the others', async ({ kind, way, shown }) => {
  // The leader then sends a stored snapshot, as for a machine outside the store.
  if (way === 'stored') vi.spyOn(NEEDED_SETS as Record<string, number>, 'streamedSnapshots', 'get').mockReturnValue(Infinity)
  await using nodes = await Nodes.create()
  using sent = gate()
  const warnings: string[] = []
  const warn = (line: string): void => { warnings.push(line) }
  const logger = { debug: () => {}, info: () => {}, warn, error: warn }
  const leader = await (await nodes.add('createNode', 'leader', { logger })).join(NS, FOUNDER)
  const other = await (await nodes.add('createNode', 'other', { logger })).join(NS, JOINER)
  await expect.poll(() => other.state(), WAIT).toBe('follower')
  for (let i = 0; i < 40; i++) await leader.set(`key/${i}`, randomBytes(MB / 10))
  await expect.poll(() => leader.stats().firstIndex, WAIT).toBeGreaterThan(1)

  const { snapshot } = KvMachine.prototype
  vi.spyOn(KvMachine.prototype, 'snapshot').mockImplementation(async function (this: KvMachine) {
    const view = await snapshot.call(this)
    let bytes = 0
    return { ...view, source: heldAfter(view.source, part => (bytes += part.length) >= 3 * MB, sent.promise) }
  })

  const node = await nodes.add(kind, 'new', { logger })
  const cluster = await node.join(NS, JOINER)
  const { says, ready } = await follow(nodes, node, cluster)
  const command = launchCli(['ready', NS, '--data', join(nodes.directory, 'new'), '--timeout', '100000'])
  onTestFinished(() => { command.kill() })
  const exited = once(command, 'close')
  let printed = ''
  command.stderr?.on('data', (data: Buffer) => { printed += data.toString() })
  await says(shown)
  expect(await statusOf(nodes, 'leader')).toMatch(new RegExp(`${node.peerId.toString()}: ${shown.source}`))
  let missing = ''
  const isSafe = Promise.allSettled([other.ready({ timeout: 100_000, onProgress: why => { missing = why } })])
  await expect.poll(() => missing, WAIT).toMatch(shown)
  await expect.poll(() => printed, WAIT).toMatch(shown)
  const unnamed = await (await (await nodes.mount(node, { namespaces: [] })).call('/ready')).text()
  expect(unnamed).toMatch(shown)
  expect(unnamed).not.toMatch(/shop|12D3/)

  sent.resolve()
  await ready
  expect(await isSafe).toMatchObject([{ status: 'fulfilled' }])
  expect(await exited).toEqual([0, null])
  await expect.poll(() => [cluster.stats().catchUp, ...leader.stats().progress.map(({ catchUp }) => catchUp)].filter(Boolean), WAIT).toEqual([])
  expect(warnings).toEqual([])
})

it('a new member with a state machine of its own shows how far it has read its snapshot and applied the log', async () => {
  await using nodes = await Nodes.create()
  using read = gate()
  using applied = gate()
  const machine: StateMachine = {
    apply: commands => commands.map(() => new Uint8Array(0)),
    async * snapshot () { yield randomBytes(4 * MB) },
    restore: async source => { await buffer(source) }
  }
  const slow: StateMachine = {
    ...machine,
    apply: async commands => await applied.promise.then(async () => await machine.apply(commands)),
    restore: async (source, meta) => {
      let bytes = 0
      await machine.restore(heldAfter(source, part => (bytes += part.length) >= 2 * MB, read.promise), meta)
    }
  }
  const add = async (name: string): Promise<RaftNode> => await nodes.add('createNode', name) as RaftNode
  const leader = await (await add('leader')).join(NS, { ...FOUNDER, machine })
  await leader.apply(Uint8Array.of(1))
  await expect.poll(() => leader.stats().firstIndex, WAIT).toBeGreaterThan(1)

  const node = await add('new')
  const { says, ready } = await follow(nodes, node, await node.join(NS, { ...JOINER, machine: slow }))
  await says(/reading the snapshot: [5-7]\d %/)

  await leader.apply(Uint8Array.of(2))
  read.resolve()
  await says(/applying the log: \d+ of \d+ entries|has \d+ of \d+ log entries/)
  applied.resolve()
  await ready
})

it('a new member names its full disk, and reports no progress', async () => {
  await using nodes = await Nodes.create()
  const leader = await (await nodes.add('createNode', 'leader')).join(NS, FOUNDER)
  await leader.set('key', 'value')
  await expect.poll(() => leader.stats().firstIndex, WAIT).toBeGreaterThan(1)
  const node = await nodes.add('createNode', 'new', { diskReserve: '1000000GB' })
  const cluster = await node.join(NS, JOINER)
  await expect.poll(() => cluster.leader(), WAIT).toBeDefined()
  await expect(cluster.ready({ timeout: 3_000 })).rejects.toThrow('its disk is full')
  expect(await (await (await nodes.mount(node, { namespaces: [NS] })).call('/ready')).text()).toContain('its disk is full')
  expect(cluster.stats().catchUp).toBeUndefined()
})

it.each(['its leader is gone', 'it closes'])('a new member reports no progress once %s', async end => {
  await using nodes = await Nodes.create()
  using read = gate()
  const first = await nodes.add('createNode', 'leader')
  const leader = await first.join(NS, FOUNDER)
  await leader.set('key', 'value')
  await expect.poll(() => leader.stats().firstIndex, WAIT).toBeGreaterThan(1)
  const { prepareRestore } = KvMachine.prototype
  vi.spyOn(KvMachine.prototype, 'prepareRestore').mockImplementation(async function (this: KvMachine, source, ...rest) {
    return await prepareRestore.call(this, heldAfter(source, () => true, read.promise), ...rest)
  })
  const cluster = await (await nodes.add('createNode', 'new')).join(NS, JOINER)
  await expect.poll(() => cluster.stats().catchUp?.phase, WAIT).toBe('reading')
  if (end === 'it closes') {
    const closing = cluster.close()
    expect(cluster.stats().catchUp).toBeUndefined()
    read.resolve()
    await closing
  } else {
    await first.stop()
    await expect.poll(() => cluster.leader(), WAIT).toBeUndefined()
  }
  expect(cluster.stats().catchUp).toBeUndefined()
})
