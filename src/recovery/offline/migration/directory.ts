import { chmod, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { utf8Bytes } from '../../../base/bytes.js'
import { deleteRange, firstKey, KeyLayout, nodeKey } from '../../../storage/index.js'
import { GROUPS } from '../../../storage/keys.js'
import { syncDirectory } from '../../../storage/directory/sync-directory.js'
import { openDatabase } from './database.js'
import { setState } from './states.js'
import { makeFolder } from '../../../storage/directory/folder-owner.js'
import type { Advance } from './types.js'
import type { OrderedStore, StoreOp } from '../../../storage/index.js'

/** A database with only the node's own records is valid in format 5. Later versions raise the format when they open it. */
const NEW_FORMAT: StoreOp = { type: 'put', key: nodeKey('format'), value: utf8Bytes('raftmesh 5') }
const ALL_KEYS = { gte: Uint8Array.of(0), lt: Uint8Array.of(0xff) }

/**
 * Returns the path of the old data. It is inside the data directory, because that may be a mounted volume, which cannot be renamed and has
 * no lasting storage beside it.
 */
export const oldDirectoryOf = (dataDir: string): string => join(dataDir, 'format-1')

/**
 * Saves a database of format 1 in its old directory, and then gives it the new format. The node keeps its identity, and all its namespaces
 * wait for their migration. One batch does the switch, so the directory is always valid for exactly one of the two versions.
 */
export async function switchFormat (dataDir: string, store: OrderedStore, namespaces: readonly string[], advance: Advance): Promise<void> {
  advance({ step: 'copy', done: 0 })
  await saveCopy(dataDir, store, advance)
  advance({ step: 'switch', done: 0 })
  // Format 1 let other users read the directory, and a node of this version does not start on such a one.
  await chmod(dataDir, (await stat(dataDir)).mode & ~0o077)
  await store.batch([NEW_FORMAT, ...namespaces.flatMap(namespace => setState(store, namespace, { state: 'waiting' }))], { sync: true })
}

/** Copies the records, and not the files. So the database stays open, and its lock keeps the old version from writing meanwhile. */
async function saveCopy (dataDir: string, store: OrderedStore, advance: Advance): Promise<void> {
  const target = oldDirectoryOf(dataDir)
  const draft = `${target}.partial`
  await rm(draft, { recursive: true, force: true })
  await makeFolder(draft)
  {
    await using copy = await openDatabase(draft, { createIfMissing: true })
    let done = 0
    for await (const page of store.range(ALL_KEYS)) {
      await copy.store.batch(page.map(([key, value]) => ({ type: 'put', key, value })), { sync: true })
      for (const [key, value] of page) done += key.length + value.length
      advance({ step: 'copy', done })
    }
  }
  await syncDirectory(draft)
  // A copy from an interrupted attempt may be out of date, because the old version could still run after it.
  await rm(target, { recursive: true, force: true })
  await rename(draft, target)
  await syncDirectory(dataDir)
}

/** Deletes the records of waiting namespaces from the node's database, also from its files. The old directory has their data. */
export async function clearWaiting (
  store: OrderedStore, namespaces: readonly string[], advance: Advance, signal: AbortSignal
): Promise<void> {
  let hasDeleted = false
  for (const namespace of namespaces) {
    const { all } = new KeyLayout(namespace)
    if (await firstKey(store, all) === undefined) continue
    advance({ step: 'clear', done: 0 })
    await deleteRange(store, all, { sync: true, signal })
    hasDeleted = true
  }
  if (hasDeleted) await store.compact(GROUPS, { signal })
}
