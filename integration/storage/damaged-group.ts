import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, vi } from 'vitest'
import { createNode, openNodeStore } from '../../src/index.js'
import { prefixRange, utf8Bytes } from '../../src/base/bytes.js'
import { segmentKey } from '../../src/kv/rows/kv-rows.js'
import { UNLIMITED_SHARE } from '../../src/scheduling/scheduler.js'
import { generationsPrefix, KeyLayout, openGroupStorage } from '../../src/storage/index.js'
import { SegmentStore } from '../../src/storage/segments/segment-store.js'
import type { Cluster, JoinOptions, RaftNode } from '../../src/index.js'
import type { OrderedStore, Runs } from '../../src/storage/index.js'

export const NS = '/raft/damage'
const OPTIONS = { preset: 'local', timeouts: { election: 1_000, request: 30_000 }, bootstrap: { mode: 'expect', expect: 3 } } as const
export const PATIENCE = { timeout: 60_000, interval: 20 }

export interface Member { readonly name: string, readonly node: RaftNode, readonly cluster: Cluster }

export let directory: string
export let warnings: string[]
export const running = new Map<string, RaftNode>()

export async function start (name: string, options: JoinOptions = {}): Promise<Member> {
  const node = await createNode({ dataDir: join(directory, name), bootstrap: [...running.values()].flatMap(other => other.addresses()) })
  running.set(name, node)
  return { name, node, cluster: await node.join(NS, { ...OPTIONS, ...options }) }
}

export async function stop (name: string): Promise<void> {
  await running.get(name)?.stop()
  running.delete(name)
}

/** Forms a group of three. Returns the leader first. */
export async function form (options: (name: string) => JoinOptions = () => ({})): Promise<Member[]> {
  const members: Member[] = []
  for (const name of ['a', 'b', 'c']) members.push(await start(name, options(name)))
  await Promise.all(members.map(async ({ cluster }) => await cluster.barrier()))
  return members.sort((a, b) => Number(b.cluster.isLeader()) - Number(a.cluster.isLeader()))
}

export async function fill (members: readonly Member[]): Promise<void> {
  await members[0].cluster.batch(Array.from({ length: 20 }, (_, i) => ({ type: 'set', key: `key-${i}`, value: `value-${i}` })))
  await Promise.all(members.map(async ({ cluster }) => await cluster.barrier()))
}

export type Damage = (runs: Runs, store: OrderedStore) => Promise<void>

/** Returns the first page of a small namespace, which is a value in LevelDB. */
export async function storedPage ({ shelf: { slot: { namespace, slot } } }: Runs, store: OrderedStore): Promise<[Uint8Array, Uint8Array]> {
  const { isPage } = new KeyLayout(namespace, slot)
  const entries = (await Array.fromAsync(store.range(prefixRange(generationsPrefix(namespace, slot))))).flat()
  const page = entries.find(([key]) => isPage(key))
  if (page === undefined) throw new Error(`${namespace} has no page in LevelDB`)
  return page
}

/** Deletes a row without its machine's knowledge. The new segment is intact, so only the tally and the fingerprint can show the loss. */
export const losing = (key: string): Damage => async runs => {
  const deletion = { key: segmentKey('row', utf8Bytes(key)), value: undefined }
  await runs.write([deletion], { ops: [], version: runs.version as number }, UNLIMITED_SHARE)
}

export const loseRow = losing('key-7')

export const changePage: Damage = async (runs, store) => {
  const [key, value] = await storedPage(runs, store)
  await store.batch([{ type: 'put', key, value: value.with(0, value[0] ^ 1) }], { sync: true })
}

async function damageSlot (store: OrderedStore, parts: Parameters<SegmentStore['open']>[0], damage: Damage): Promise<void> {
  const rows = await store.segments.open(parts)
  try {
    const runs = rows.of((await rows.generations()).at(-1) as number)
    runs.load()
    await damage(runs, store)
    await runs.settled()
    runs.dropCache()
  } finally {
    await rows.release()
  }
}

export async function damageDirectory (dataDir: string, namespace: string, damage: Damage): Promise<void> {
  await using node = await openNodeStore(dataDir)
  const { store } = node
  const storage = await openGroupStorage(store, namespace)
  try {
    await damageSlot(store, { store, namespace, slot: storage.slot, vault: storage.vault }, damage)
  } finally {
    await storage.close()
  }
}

export async function damageStopped (name: string, damage = loseRow): Promise<void> {
  await stop(name)
  await damageDirectory(join(directory, name), NS, damage)
}

/** Joins again, so that the rows are in the store and in no cache, and then damages them. */
export async function damageRunning ({ name, node, cluster }: Member, damage: Damage, options: JoinOptions = {}): Promise<Member> {
  await cluster.close()
  // Only the machine's own vault gives access to its open segments.
  using opened = vi.spyOn(SegmentStore.prototype, 'open')
  const again = await node.join(NS, { ...OPTIONS, ...options })
  await again.barrier()
  const { store } = (node.raft as unknown as { running: { store: { store: OrderedStore } } }).running.store
  await damageSlot(store, opened.mock.calls[opened.mock.contexts.lastIndexOf(store.segments)][0], damage)
  return { name, node, cluster: again }
}

export async function expectRepaired ({ cluster }: Member): Promise<void> {
  await vi.waitFor(() => { expect(cluster.stats().repairs).toBe(1) }, PATIENCE)
  await vi.waitFor(() => { expect(cluster.members().filter(({ self }) => self)).toHaveLength(1) }, PATIENCE)
  await cluster.barrier()
  expect(cluster.stats().damage).toBeUndefined()
  expect(cluster.stats().setAside?.[0]).toMatchObject({ reason: 'its data was damaged' })
  const { ok, members } = await cluster.verify()
  expect(members.map(({ result }) => result)).toEqual(['equal', 'equal', 'equal'])
  expect(ok).toBe(true)
}

/** Gives each test a directory, collects its warnings, and stops its nodes. */
export function useDamagedGroup (): void {
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'raftmesh-damage-'))
    warnings = []
    vi.spyOn(process, 'emitWarning').mockImplementation((warning, options) => {
      // A group that takes longer than expected to form says so, which depends on the machine.
      if (options?.code !== 'RAFTMESH_WAITING') warnings.push(String(warning))
    })
  })

  afterEach(async () => {
    await Promise.all([...running.keys()].map(stop))
    await rm(directory, { recursive: true })
    vi.restoreAllMocks()
  })
}
