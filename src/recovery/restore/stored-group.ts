import { EncryptionKeyError, NotFoundError } from '../../errors.js'
import { decodePolicy } from '../../access/policy.js'
import { decodeBundle, isBundle } from '../../kv/commands/bundle.js'
import { KvMachine } from '../../kv/index.js'
import { decodeKvCommand } from '../../kv/definitions/kv-command.js'
import { NOW_KEY } from '../../kv/rules/clock.js'
import { isKvSnapshot } from '../../backup/backup.js'
import { openGroupStorage } from '../../storage/index.js'
import { lastTimeIn } from './counted-time.js'
import { storedNamespaces } from './stored-groups.js'
import type { LastTime } from './counted-time.js'
import type { KeyRing } from '../../crypto/index.js'
import type { Entry, InitialState } from '../../raft/types.js'
import type { GroupStorage, OrderedStore } from '../../storage/index.js'

const PAGE_BYTES = 4 * 1024 * 1024

/** A group of a node that is not running. */
export interface StoredGroup {
  readonly storage: GroupStorage
  readonly initial: InitialState
  /** Whether it has the built-in KV, and not a state machine of the program's own. */
  readonly isKv: boolean
}

/**
 * Opens the storage of a group on a node that is not running, and checks all of it.
 *
 * @throws NotFoundError if the node has no such group; EncryptionKeyError if it needs another key; StoreCorruptError if it is damaged
 */
export async function openStoredGroup (store: OrderedStore, namespace: string, keys: KeyRing | undefined): Promise<StoredGroup> {
  const storage = await openAsStored(store, namespace, keys)
  if (storage.identity === undefined) {
    await storage.close()
    const others = (await storedNamespaces(store)).filter(other => other !== namespace)
    const known = others.length === 0 ? 'No namespace has any' : `These namespaces have some: ${others.join(', ')}`
    throw new NotFoundError(`There is no data of ${namespace} here. ${known}`)
  }
  return await readStoredGroup(storage)
}

/** Reads and checks a storage that has an identity. */
export async function readStoredGroup (storage: GroupStorage): Promise<StoredGroup> {
  // Every index up to the base is committed.
  const initial = await storage.initial(storage.base?.index ?? 0)
  return { storage, initial, isKv: await hasKv(storage, initial) }
}

/** Opens the storage of a namespace as it was stored. Opening plain data with a key would begin to encrypt it. */
export async function openAsStored (store: OrderedStore, namespace: string, keys: KeyRing | undefined): Promise<GroupStorage> {
  try {
    return await openGroupStorage(store, namespace)
  } catch (error) {
    if (!(error instanceof EncryptionKeyError) || keys === undefined) throw error
    return await openGroupStorage(store, namespace, { keys })
  }
}

/** Returns the entries of the log from `from` to `last`, in pages. */
export async function * storedPages (storage: Pick<GroupStorage, 'read'>, from: number, last: number): AsyncGenerator<Entry[]> {
  for (let index = from; index <= last;) {
    const page = (await storage.read(index, PAGE_BYTES)).slice(0, last - index + 1)
    if (page.length === 0) return
    yield page
    index += page.length
  }
}

/** Returns the entries of the log from `from` to `last`. */
export async function * storedEntries (storage: Pick<GroupStorage, 'read'>, from: number, last: number): AsyncGenerator<Entry> {
  for await (const page of storedPages(storage, from, last)) yield * page
}

/** Returns a revision that the KV has not passed after all entries of the log. */
export async function highestRevision (store: OrderedStore, group: StoredGroup): Promise<number> {
  return (await readLogEnd(store, group)).revision
}

/** Returns the {@link highestRevision}, and the last time of the clock if the KV has used it. */
export async function readLogEnd (
  store: OrderedStore, { storage, initial }: StoredGroup
): Promise<{ revision: number, lastTime: LastTime | undefined }> {
  const machine = new KvMachine({ store, namespace: storage.namespace, vault: storage.vault, slot: storage.slot, log: storage })
  const applied = await machine.open()
  let { revision } = machine
  const row = await machine.row(NOW_KEY).finally(async () => { await machine.close() })
  let lastTime = row && lastTimeIn(row)
  // Later commands are only looked at. Applying them would change the state of a group that may still exist.
  for await (const { kind, data } of storedEntries(storage, applied + 1, initial.lastIndex)) {
    if (kind !== 'command') continue
    revision = highestAfter(revision, data)
    lastTime = lastStampIn(data) ?? lastTime
  }
  return { revision, lastTime }
}

function lastStampIn (data: Uint8Array): LastTime | undefined {
  const commands = isKvCommand(data) ? isBundle(data) ? decodeBundle(data) : [data] : []
  return commands.map(command => decodeKvCommand(command)).findLast(command => command.type === 'stamped')?.stamp
}

/** Returns the highest revision that a group of revision `before` can have after an entry. */
export function highestAfter (before: number, data: Uint8Array): number {
  if (isBundle(data)) return decodeBundle(data).reduce(highestAfter, before)
  // A merge or an earlier recovery raises the revision.
  const command = isKvCommand(data) ? decodeKvCommand(data) : undefined
  return command?.type === 'raise' ? Math.max(before, command.revision) : before + 1
}

async function hasKv (storage: GroupStorage, { prevIndex, lastIndex, configurations }: InitialState): Promise<boolean> {
  // A command of a program's own state machine may look like one of the KV.
  const { policy } = configurations.at(-1)?.configuration ?? {}
  const machine = policy === undefined ? undefined : decodePolicy(policy).machine
  if (machine !== undefined) return machine === 'built-in'
  const [newest] = storage.snapshots()
  if (newest !== undefined) for await (const piece of storage.openSnapshot(newest)) return isKvSnapshot(piece)
  // Only the built-in KV has checkpoints.
  if (newest === undefined && storage.base !== undefined) return true
  for await (const { kind, data } of storedEntries(storage, prevIndex + 1, lastIndex)) if (kind === 'command') return isKvCommand(data)
  return true
}

export function isKvCommand (data: Uint8Array): boolean {
  try {
    for (const command of isBundle(data) ? decodeBundle(data) : [data]) decodeKvCommand(command)
    return true
  } catch {
    return false
  }
}
