/** Opens namespaces, ends each in another way, and prints what the heap still has of them and of their earlier memberships. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { createNode, StoreCorruptError } from '../../src/index.js'
import { Heap } from '../support/heap.js'
import type { RaftService } from '../../src/node/raft-service.js'
import type { Cluster, JoinOptions, StateMachine } from '../../src/index.js'

const [directory] = process.argv.slice(2)
const logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} }
const a = await createNode({ dataDir: join(directory, 'a'), logger })
const b = await createNode({ dataDir: join(directory, 'b'), logger, bootstrap: a.addresses() })
const COMMON = { encryptionKey: randomBytes(32).toString('base64'), backups: { to: join(directory, 'backups') } }
const FOUND: JoinOptions = { ...COMMON, bootstrap: { mode: 'force' } }
const JOIN: JoinOptions = { ...COMMON, bootstrap: { mode: 'join' } }

async function until (test: () => boolean): Promise<void> { while (!test()) await pause(20) }

/** Returns the handles of a group of two, after each has written, read and locked. */
async function pair (name: string, second: JoinOptions = {}): Promise<[Cluster, Cluster]> {
  const handles: [Cluster, Cluster] = [await a.join(name, FOUND), await b.join(name, { ...JOIN, ...second })]
  for (const cluster of handles) await use(cluster)
  return handles
}

async function use (cluster: Cluster): Promise<void> {
  await cluster.ready()
  await cluster.set('key', 'value')
  await cluster.get('key')
  await (await cluster.lock('lock')).release()
}

async function closeAll (name: string): Promise<void> { for (const node of [b, a]) await node.raft.joined(name)?.close() }

type Ways = Record<string, (name: string) => Promise<unknown>>

/** One of the two handles gets a new membership in each of these. */
const RETURNS: Ways = {
  removal: async name => {
    const [first, second] = await pair(name)
    await first.removeServer(b.peerId)
    await until(() => second.state() === 'removed')
    await second.joinVoter()
    await use(second)
  },
  repair: async name => {
    const [, second] = await pair(name, { role: 'learner' })
    const { hosts } = (b.raft as RaftService).parts
    hosts.get(name)?.group?.stopDamaged(new StoreCorruptError('a row is missing'))
    await until(() => second.stats().repairs === 1)
    await use(second)
  },
  merge: async name => {
    const handles = await Promise.all([a, b].map(async node => await node.join(name, { ...FOUND, onSplit: 'keep-both' })))
    await until(() => handles.some(cluster => cluster.stats().setAside?.[0]?.reason.startsWith('merged') === true))
    for (const cluster of handles) await use(cluster)
  }
}

const ENDS: Ways = {
  close: pair,
  leave: async name => { await (await pair(name))[1].leave() },
  destroy: async name => {
    await (await pair(name))[0].destroy()
    await until(() => b.raft.joined(name) === undefined)
  },
  drop: async name => {
    await pair(name)
    for (const node of [b, a]) await node.raft.dropData(name)
  },
  failure: async name => {
    const machine: StateMachine = { apply: () => { throw new Error('a bug') }, async * snapshot () {}, restore: async () => {} }
    const cluster = await a.join(name, { ...FOUND, machine })
    await Promise.allSettled([once(cluster, 'failed'), cluster.apply(Uint8Array.of(1))])
  },
  forming: async name => await a.join(name, JOIN),
  abort: async name => {
    const stop = new AbortController()
    const joining = a.join(name, { ...FOUND, signal: stop.signal })
    stop.abort()
    await Promise.allSettled([joining])
  }
}

/** Returns a heap with at most `count` objects of each class, if there is one soon. */
async function heapWith (count: number, classes: readonly string[]): Promise<Heap> {
  let heap = await Heap.take()
  // Requests that were on their way, and their timers, keep a part for a moment.
  const hasMore = (): boolean => classes.some(name => heap.pathsToInstances([name]).length > count)
  for (let tries = 0; tries < 10 && hasMore(); tries++) heap = await pause(2_000).then(Heap.take)
  return heap
}

const PREFIX = ['/raft', 'ended-'].join('/')
const WAYS = { ...RETURNS, ...ENDS }
await Promise.all(Object.entries(WAYS).map(async ([way, end]) => {
  await end(PREFIX + way)
  if (way in ENDS) await closeAll(PREFIX + way)
}))

const OF_MEMBERSHIP = ['OpenGroup', 'HostedGroup', 'Membership', 'GroupUptime', 'Scrubber', 'KvMachine', 'BackupSchedule']
const handles = 2 * Object.keys(RETURNS).length
const memberships = await heapWith(handles, OF_MEMBERSHIP).then(heap => OF_MEMBERSHIP.map(name => heap.pathsToInstances([name])))
for (const way in RETURNS) await closeAll(PREFIX + way)

const PARTS = [...OF_MEMBERSHIP, 'NamespaceHost', 'Joiner', 'Steward', 'Merger', 'Repair', 'MachineAdapter', 'KeyRing', 'Client']
const names = new RegExp(`/ended-(${Object.keys(WAYS).join('|')})`)
const heap = await heapWith(0, PARTS)
process.stdout.write(JSON.stringify({ handles, memberships, parts: heap.pathsToInstances(PARTS), names: heap.pathsToStrings(names) }))
await Promise.all([a.stop(), b.stop()])
