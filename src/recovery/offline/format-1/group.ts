import { isKvSnapshot } from '../../../backup/backup.js'
import { hex } from '../../../base/bytes.js'
import { EncryptionKeyError, StoreCorruptError } from '../../../errors.js'
import { corruptError, decodeStored } from '../../../storage/damage.js'
import { decodeEpochs } from '../../../storage/at-rest/epochs.js'
import { CopyOnWriteStore, KeyLayout, openGroupStorage } from '../../../storage/index.js'
import { convertCommand, isOldCommand } from './commands.js'
import { kvItems, readKvMeta } from './kv.js'
import type { MachineKind, Predecessor } from '../migration/types.js'
import type { KeyRing } from '../../../crypto/index.js'
import type { Entry } from '../../../raft/types.js'
import type { GroupIdentity, GroupStorage, OrderedStore } from '../../../storage/index.js'

/** Bytes of entries that are read at a time. */
const PAGE_BYTES = 256 * 1024

/**
 * Opens a group of format 1 and checks its log. Nothing is written. Returns undefined if the node is in no group of this namespace.
 *
 * @throws EncryptionKeyError if the data needs a key that `keys` lacks; StoreCorruptError if it is damaged
 */
export async function openOldGroup (store: OrderedStore, namespace: string, keys: KeyRing | undefined): Promise<Predecessor | undefined> {
  const { destroying, identity, hardState } = new KeyLayout(namespace)
  const has = async (key: Uint8Array): Promise<boolean> => await store.get(key) !== undefined
  if (await has(destroying) || !(await has(identity) || await has(hardState))) return undefined
  const keyId = await checkKeys(store, namespace, keys)
  const storage = await openGroupStorage(withoutWrites(store), namespace, keyId === undefined ? {} : { keys })
  try {
    const meta = await readKvMeta(store, storage)
    const [snapshot] = storage.snapshots()
    const applied = meta?.applied ?? snapshot?.meta.index ?? 0
    const { hardState: { term }, configurations, terms, prevTerm, lastIndex } = await storage.initial(applied)
    const after = (index: number): AsyncIterable<Entry[]> => pagesOf(storage, index + 1, lastIndex)
    return {
      identity: storage.identity as GroupIdentity,
      configuration: configurations.at(-1)?.configuration,
      term,
      lastIndex,
      lastTerm: terms.at(-1)?.term ?? prevTerm,
      keyId,
      machine: async () => meta === undefined ? await machineWithoutRows(storage, after(0)) : 'built-in',
      kv: () => ({ applied: meta?.applied ?? 0, items: kvItems(store, storage, meta), log: converted(after(meta?.applied ?? 0)) }),
      own: () => ({
        snapshot: snapshot === undefined ? undefined : { ...snapshot, source: storage.openSnapshot(snapshot) },
        log: after(snapshot?.meta.index ?? 0)
      }),
      [Symbol.asyncDispose]: async () => { await storage.close() }
    }
  } catch (error) {
    await storage.close()
    throw error
  }
}

/** Replaces the advice in an error about damaged data, which is meant for a running member. Other errors stay as they are. */
export function explainDamage (error: unknown): unknown {
  if (!(error instanceof StoreCorruptError)) return error
  const [finding] = error.message.split(/\. (?=[A-Z])/)
  return new StoreCorruptError(`${finding}. Keep the namespace on another voter, and follow that group here`, { cause: error.cause })
}

/** Returns the id of the key that the newest records are encrypted with, or undefined if the group is not encrypted. */
async function checkKeys (store: OrderedStore, namespace: string, keys: KeyRing | undefined): Promise<string | undefined> {
  const at = new KeyLayout(namespace).epochs
  const stored = await store.get(at)
  if (stored === undefined) return undefined
  const { epochs } = decodeStored(namespace, 'the record of its encryption', () => decodeEpochs(at, stored))
  const ids = epochs.map(({ idBytes }) => hex(idBytes))
  const missing = [...new Set(ids)].filter(id => keys?.get(id) === undefined)
  if (missing.length === 0) return ids.at(-1)
  throw new EncryptionKeyError(`The data of ${namespace} on this node is encrypted with key ${missing.join(', ')}, which was not given: ` +
    'pass it with --key-file, or as encryptionKey')
}

/** The key-value store has no rows only if its node was killed right after its first entries. */
async function machineWithoutRows (storage: GroupStorage, log: AsyncIterable<Entry[]>): Promise<MachineKind | undefined> {
  const [snapshot] = storage.snapshots()
  if (snapshot !== undefined) {
    for await (const piece of storage.openSnapshot(snapshot)) return isKvSnapshot(piece) ? 'built-in' : 'own'
    return 'own'
  }
  let hasCommands = false
  for await (const entries of log) {
    const commands = entries.filter(({ kind }) => kind === 'command')
    if (!commands.every(({ data }) => isOldCommand(data))) return 'own'
    hasCommands ||= commands.length > 0
  }
  // Every machine can continue a log without commands.
  return hasCommands ? undefined : 'own'
}

async function * pagesOf (storage: Pick<GroupStorage, 'namespace' | 'read'>, from: number, last: number): AsyncGenerator<Entry[]> {
  for (let index = from; index <= last;) {
    const page = await storage.read(index, PAGE_BYTES)
    if (page.length === 0) throw corruptError(storage.namespace, `entry ${index} is missing from its log`)
    yield page
    index += page.length
  }
}

async function * converted (log: AsyncIterable<Entry[]>): AsyncGenerator<Entry[]> {
  for await (const entries of log) {
    yield entries.map(entry => {
      const { index, term, time, kind, data } = entry
      return kind === 'command' ? { index, term, time, kind, data: convertCommand(data) } : entry
    })
  }
}

/**
 * Returns a view of a store that discards all writes. Opening a group's storage tidies it, and encrypts records again in a form that the
 * old version cannot read. Neither is needed to read the group.
 */
function withoutWrites (store: OrderedStore): OrderedStore {
  const discard = async (): Promise<void> => {}
  return {
    batch: discard,
    segments: new CopyOnWriteStore(store).segments,
    rewrite: discard,
    compact: discard,
    close: discard,
    get: store.get.bind(store),
    getNow: store.getNow.bind(store),
    range: store.range.bind(store),
    preload: store.preload.bind(store),
    snapshot: store.snapshot.bind(store),
    onFailure: store.onFailure.bind(store),
    get failure () { return store.failure }
  }
}
