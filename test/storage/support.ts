import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Level } from 'level'
import { onTestFinished } from 'vitest'
import { Journal } from '../../src/storage/node/journal/journal.js'
import { JournaledStore } from '../../src/storage/node/journaled-store.js'
import { LevelOrderedStore } from '../../src/storage/node/level-store.js'
import { encodeConfiguration } from '../../src/raft/configuration.js'
import type { RootLevel } from '../../src/storage/node/level-iterators.js'
import type { Configuration, Entry, HardState, SnapshotMeta, StorageWrite } from '../../src/raft/types.js'
import type { GroupIdentity, GroupStorage, OrderedStore, StoreOp } from '../../src/storage/types.js'

/** Creates a directory that is removed after the test. */
export async function temporaryDirectory (): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'raftmesh-storage-'))
  closeAfterTest(async () => { await rm(path, { recursive: true, force: true }) })
  return path
}

/** Returns the contents of the files of a data directory by their paths in it. Skips a file that LevelDB deletes meanwhile, because it has just compacted it. */
export async function filesOf (path: string): Promise<Array<[name: string, content: Buffer]>> {
  const files = await Promise.all((await readdir(path, { recursive: true })).map(async (name): Promise<Array<[string, Buffer]>> => {
    try {
      return [[name, await readFile(join(path, name))]]
    } catch (error) {
      if (['ENOENT', 'EISDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return []
      throw error
    }
  }))
  return files.flat()
}

/** Returns the names of the files that contain the text, in a current or an old record. */
export async function filesWith (path: string, text: string): Promise<string[]> {
  return (await filesOf(path)).filter(([, content]) => content.includes(text)).map(([name]) => name)
}

/** Calls `close` after the test, before everything that was registered earlier. The test may have called it already. */
export function closeAfterTest (close: () => Promise<void>): void {
  // Test files share this module, so an `afterEach` at its top would run only for the first file.
  onTestFinished(close)
}

export async function openLevel (path: string, options: { writeBufferSize?: number } = {}): Promise<RootLevel> {
  const level: RootLevel = new Level<Uint8Array, Uint8Array>(path, { keyEncoding: 'view', valueEncoding: 'view', ...options })
  await level.open()
  closeAfterTest(async () => { await level.close() })
  return level
}

/** Returns a store as a node has it: a journal, and a LevelDB database. Small files and buffers make the store do in a test what takes days. */
export async function diskStore (path?: string, { fileBytes, ...options }: { writeBufferSize?: number, fileBytes?: number } = {}): Promise<JournaledStore> {
  const at = path ?? await temporaryDirectory()
  const level = new LevelOrderedStore(await openLevel(at, options))
  const journal = await Journal.open(at, { fileBytes })
  // If the store refuses the journal, nothing else closes it.
  closeAfterTest(async () => { await journal.close() })
  const store = await JournaledStore.open(level, journal, at)
  closeAfterTest(async () => { await store.close() })
  return store
}

/** Wraps a store, so that the test can delay the results of `get`. */
export function gated (on: OrderedStore): { store: OrderedStore, hold: () => void, next: () => Promise<void>, open: () => void } {
  const waiting: Array<() => void> = []
  let held = false
  const store: OrderedStore = {
    batch: async (ops, options) => { await on.batch(ops, options) },
    segments: on.segments,
    rewrite: async (keys, change, options) => { await on.rewrite(keys, change, options) },
    get: async key => {
      const found = await on.get(key)
      if (held) await new Promise<void>(resolve => { waiting.push(resolve) })
      return found
    },
    getNow: key => on.getNow(key),
    range: options => on.range(options),
    snapshot: ranges => on.snapshot(ranges),
    preload: async range => await on.preload(range),
    compact: async (range, options) => { await on.compact(range, options) },
    get failure () { return on.failure },
    onFailure: listener => { on.onFailure(listener) },
    close: async () => { await on.close() }
  }
  return {
    store,
    hold: () => { held = true },
    next: async () => {
      while (waiting.length === 0) await settled()
      waiting.shift()?.()
    },
    open: () => {
      held = false
      for (const resolve of waiting.splice(0)) resolve()
    }
  }
}

/** Waits until all promises that need no I/O have settled. */
export const settled = async (): Promise<void> => { await new Promise<void>(resolve => { setImmediate(resolve) }) }

export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
export const text = (value: Uint8Array | undefined): string | undefined => value === undefined ? undefined : new TextDecoder().decode(value)
export const put = (key: string, value: string): StoreOp => ({ type: 'put', key: bytes(key), value: bytes(value) })
export const del = (key: string): StoreOp => ({ type: 'del', key: bytes(key) })

export async function collect<T> (source: AsyncIterable<T>): Promise<T[]> {
  const out: T[] = []
  for await (const item of source) out.push(item)
  return out
}

export async function dump (store: OrderedStore): Promise<Array<[string, string]>> {
  const pages = await collect(store.range({ gte: Uint8Array.of(0), lt: new Uint8Array(16).fill(0xff) }))
  return pages.flat().map(([key, value]) => [text(key) ?? '', text(value) ?? ''])
}

export const NAMESPACE = '/raft/test'
export const identity: GroupIdentity = { clusterId: new Uint8Array(32).fill(7), incarnation: '00112233445566ff' }

export const configuration = (...voters: string[]): Configuration => ({ voters: voters.sort(), outgoing: [], learners: [], learnersNext: [] })

export const command = (index: number, term: number, data: string = `${index}@${term}`): Entry => ({ index, term, kind: 'command', time: index * 10, data: bytes(data) })
export const config = (index: number, term: number, ...voters: string[]): Entry =>
  ({ index, term, kind: 'config', time: index * 10, data: encodeConfiguration(configuration(...voters)) })

export const commands = (from: number, to: number, term: number): Entry[] =>
  Array.from({ length: to - from + 1 }, (_, i) => command(from + i, term))

export function write (entries: Entry[], hardState?: HardState, snapshot?: SnapshotMeta): StorageWrite {
  return { entries, hardState, snapshot, mustSync: true, messages: [], ack: { term: 0, lastIndex: 0, generation: 0 } }
}

export async function store (group: GroupStorage, on: OrderedStore, what: StorageWrite, sync = true): Promise<void> {
  const ops: StoreOp[] = []
  group.append(ops, what)
  await on.batch(ops, { sync })
}

export const metaAt = (index: number, term: number, ...voters: string[]): SnapshotMeta =>
  ({ index, term, time: index * 10, configuration: configuration(...(voters.length > 0 ? voters : ['a'])), configurationIndex: 1 })

export async function * stream (...parts: Array<Uint8Array | string>): AsyncGenerator<Uint8Array> {
  for (const part of parts) yield typeof part === 'string' ? bytes(part) : part
}

/** A small seeded generator (mulberry32): a failing run prints its seed. */
export function random (seed: number): () => number {
  let state = seed >>> 0
  return () => {
    state = (state + 0x6d2b79f5) >>> 0
    let t = state
    t = Math.imul(t ^ (t >>> 15), t | 1)
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61)
    return ((t ^ (t >>> 14)) >>> 0) / 0x1_0000_0000
  }
}
