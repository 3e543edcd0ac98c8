import { COMMAND_SET } from '../../../base/command-set.js'
import { hex } from '../../../base/bytes.js'
import { encodeKvCommand, KvMachine, MAX_REVOKED_LEASES } from '../../../kv/index.js'
import { encodeKvSnapshot } from '../../../kv/store/kv-snapshot.js'
import { openGroupStorage } from '../../../storage/index.js'
import { configurationEntry, firstConfiguration, newIdentity, POSITIONS, raiseEntry, TERMS } from '../../restore/restored-group.js'
import type { Advance, MachineKind, Predecessor } from './types.js'
import type { KeyRing } from '../../../crypto/index.js'
import type { Configuration, Entry, SnapshotMeta } from '../../../raft/types.js'
import type { GroupIdentity, GroupStorage, OrderedStore, StoreOp } from '../../../storage/index.js'

export interface FoundOptions {
  readonly store: OrderedStore
  readonly namespace: string
  /** Peer id of this node. */
  readonly self: string
  readonly old: Predecessor
  readonly machine: MachineKind
  readonly keys: KeyRing | undefined
  readonly advance: Advance
}

/** The new group while it is written. */
interface MigratedGroup extends FoundOptions {
  readonly storage: GroupStorage
  readonly identity: GroupIdentity
  readonly configuration: Configuration
  readonly term: number
}

/**
 * Writes a new group with the state after the whole log of the old one. This node is its only member. Returns its cluster id.
 *
 * The namespace must be waiting and have no records. It stays waiting, so no node uses the records of an interrupted call.
 */
export async function foundMigratedGroup (options: FoundOptions): Promise<string> {
  const { store, namespace, self, old, machine, keys } = options
  const storage = await openGroupStorage(store, namespace, { migrating: true, keys: old.keyId === undefined ? undefined : keys })
  try {
    const identity = newIdentity()
    const configuration = firstConfiguration(self, identity, old.configuration?.policy, old.identity.clusterId)
    const group = { ...options, storage, identity, configuration, term: old.term + TERMS.jump }
    await (machine === 'built-in' ? writeKv(group) : writeOwn(group))
    return hex(identity.clusterId)
  } finally {
    await storage.close()
  }
}

/** The new log has no entry of the old one, because this version would give their writes other revisions. */
async function writeKv (group: MigratedGroup): Promise<void> {
  const { store, namespace, storage, configuration, term, old, advance } = group
  const metaAt = (index: number, time: number): SnapshotMeta => ({ index, term, time, configuration, configurationIndex: index })
  const { applied, items, log } = old.kv()
  let time = Date.now()
  const machine = new KvMachine({ store, namespace, vault: storage.vault, slot: storage.slot })
  await machine.open()
  try {
    const prepared = await machine.prepareRestore(countedBytes(encodeKvSnapshot(items), group), metaAt(applied, time))
    await store.batch(prepared.ops, { sync: true })
    await prepared.commit()
    // Newer rules would give the old commands other results.
    machine.setCommandSet(1)

    for await (const entries of countedEntries(log, applied, group)) {
      for (const entry of entries) {
        // Later commands refer to leases and revisions by these numbers.
        machine.revision = entry.index - 1
        await machine.apply([entry])
        time = Math.max(time, entry.time)
      }
    }
    machine.revision = old.lastIndex

    const next = (): Pick<Entry, 'index' | 'term' | 'time'> => ({ index: machine.appliedIndex + 1, term, time })
    const total = machine.leaseCount
    advance({ step: 'leases', namespace, done: 0, total })
    while (machine.leaseCount > 0) {
      const leases = first(machine.leases().keys(), MAX_REVOKED_LEASES)
      await machine.apply([{ ...next(), kind: 'command', data: encodeKvCommand({ type: 'revoke', leases, expired: false }) }])
      advance({ step: 'leases', namespace, done: total - machine.leaseCount, total })
    }
    machine.setCommandSet(COMMAND_SET)
    // Not by the clock, so that a migration that is repeated gives the same state.
    await machine.apply([raiseEntry(next(), machine.revision + POSITIONS.jump)])
    await machine.flush()
  } finally {
    await machine.close()
  }
  const meta = metaAt(machine.appliedIndex, time)
  await storage.saveCheckpoint(meta, { keepFrom: meta.index })
  await writeLog(group, [], meta)
}

/** Only the program can apply its commands. So the new log continues the old one, and all of it is committed. */
async function writeOwn (group: MigratedGroup): Promise<void> {
  const { storage, configuration, term, old } = group
  const { snapshot, log } = old.own()
  if (snapshot !== undefined) {
    await storage.saveSnapshot(snapshot.meta, countedBytes(snapshot.source, group, snapshot.bytes), { retain: 1 })
    await writeLog(group, [], snapshot.meta)
  }
  let time = Math.max(Date.now(), snapshot?.meta.time ?? 0)
  for await (const entries of countedEntries(log, snapshot?.meta.index ?? 0, group)) {
    await writeLog(group, entries)
    time = Math.max(time, entries[entries.length - 1].time)
  }
  await writeLog(group, [configurationEntry({ index: old.lastIndex + 1, term, time }, configuration)])
}

/** Adds committed entries to the new log, or makes it begin after a snapshot. */
async function writeLog ({ store, storage, identity, term }: MigratedGroup, entries: Entry[], snapshot?: SnapshotMeta): Promise<void> {
  const ops: StoreOp[] = []
  storage.refound(ops, identity, { snapshot, entries, hardState: { term, commit: entries.at(-1)?.index ?? snapshot?.index ?? 0 } })
  await store.batch(ops, { sync: true })
}

/** Passes the bytes of a state on, and reports them. */
async function * countedBytes (
  source: AsyncIterable<Uint8Array>, { namespace, advance }: MigratedGroup, total?: number
): AsyncGenerator<Uint8Array> {
  let done = 0
  advance({ step: 'state', namespace, done, total })
  for await (const piece of source) {
    done += piece.length
    yield piece
    advance({ step: 'state', namespace, done, total })
  }
}

/** Passes the entries after index `base` on, and reports them. */
async function * countedEntries (
  log: AsyncIterable<Entry[]>, base: number, { namespace, old, advance }: MigratedGroup
): AsyncGenerator<Entry[]> {
  const total = old.lastIndex - base
  advance({ step: 'log', namespace, done: 0, total })
  for await (const entries of log) {
    yield entries
    advance({ step: 'log', namespace, done: entries[entries.length - 1].index - base, total })
  }
}

function first<T> (values: Iterable<T>, count: number): T[] {
  const found: T[] = []
  for (const value of values) if (found.push(value) === count) break
  return found
}
