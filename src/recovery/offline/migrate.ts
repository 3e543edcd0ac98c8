import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { hex } from '../../base/bytes.js'
import { ConflictError, EncryptionKeyError, NotFoundError, StoreCorruptError } from '../../errors.js'
import { diskError } from '../../storage/directory/disk-errors.js'
import { deleteRange, KeyLayout, nodeKey, openNodeStore } from '../../storage/index.js'
import { peerOf } from '../../wire/index.js'
import { explainDamage, isFormat1, oldNamespaces, openOldGroup } from './format-1/index.js'
import { checkFollow, checkKeep, checkStates } from './migration/checks.js'
import { openDatabase } from './migration/database.js'
import { clearWaiting, oldDirectoryOf, switchFormat } from './migration/directory.js'
import { foundMigratedGroup } from './migration/found.js'
import { readStates, setState, waitingOf } from './migration/states.js'
import { checkDataDirectory } from './node-identity.js'
import type { Database } from './migration/database.js'
import type { MigrateOptions, MigrationReportOptions, Request } from './migration/options.js'
import type { MigrationReport, NamespaceMigration, OldGroup } from './migration/report.js'
import type { MigrationState } from './migration/states.js'
import type { MachineKind, Predecessor } from './migration/types.js'
import type { OrderedStore } from '../../storage/index.js'

export type { MigrateOptions, MigrationReportOptions } from './migration/options.js'
export type { MigrationReport, NamespaceMigration, OldGroup } from './migration/report.js'
export type { MachineKind, MigrationProgress } from './migration/types.js'

/** A node after a call of {@link migrateNode}. */
export interface Migrated {
  /** Cluster id of the new group of each kept namespace. It is the option `follow` for the other nodes. */
  readonly kept: Readonly<Record<string, string>>
  readonly followed: Readonly<Record<string, string>>
  /** Namespaces that are not migrated yet. The node refuses to join them. */
  readonly waiting: readonly string[]
  /** The data of format 1, as a data directory of the old version. It stays until somebody deletes it. */
  readonly oldDirectory: string
}

/**
 * Describes the namespaces in a data directory of format 1, also during and after its migration. It changes no data. The node must be
 * stopped.
 *
 * @throws NotFoundError if the directory never had format 1; StoreInUseError if the node is running
 */
export async function migrationReport (options: MigrationReportOptions): Promise<MigrationReport> {
  // Loaded on use, because it needs zod, which is slow to load.
  const { resolveReportOptions } = await import('./migration/options.js')
  const request = resolveReportOptions(options)
  await checkDataDirectory(request.dataDir)
  await using database = await openDatabase(request.dataDir)
  const { peer, states, isOld } = await readNode(request.dataDir, database.store)
  await using saved = isOld ? undefined : await openOldDirectory(request.dataDir)
  const source = isOld ? database.store : saved?.store
  const namespaces: NamespaceMigration[] = []
  for (const [namespace, state] of states) {
    request.signal.throwIfAborted()
    try {
      await using old = source === undefined ? undefined : await openOldGroup(source, namespace, request.keys)
      namespaces.push({ namespace, ...state, ...(old === undefined ? {} : { group: describeGroup(old) }) })
    } catch (error) {
      if (!isUnreadable(error)) throw error
      namespaces.push({ namespace, ...state, problem: (explainDamage(error) as Error).message })
    }
  }
  return { format: 1, peer, namespaces }
}

/**
 * Migrates namespaces in a data directory of format 1. All nodes of their groups must be stopped.
 *
 * A kept namespace becomes a new group, with this node as its only member. It has the state after this node's whole log, and the rules
 * about who may join, read and write. Leases, locks and sessions end. Revisions go on far above the old ones. A followed namespace has no
 * data on this node, which joins the new group at its next start.
 *
 * A refused call changes nothing. Repeat an interrupted call: it skips the namespaces that are done, and returns the same cluster ids.
 *
 * @throws ConflictError if the reports do not show that this node has the most up-to-date log of a majority; NotFoundError for an unknown
 * namespace; EncryptionKeyError if a key is missing; StoreCorruptError if the data is damaged; StoreInUseError if the node is running
 */
export async function migrateNode (options: MigrateOptions): Promise<Migrated> {
  const { resolveMigrateOptions } = await import('./migration/options.js')
  const request = resolveMigrateOptions(options)
  const { dataDir } = request
  await checkDataDirectory(dataDir)
  try {
    return await migrateNamespaces(request, await prepare(request))
  } catch (error) {
    throw diskError(dataDir, error)
  }
}

/** The node's peer id, and the state machine of each namespace that is still to be kept. */
interface Plan { readonly peer: string, readonly machines: ReadonlyMap<string, MachineKind> }

/** Checks the whole request. Then it gives the directory the new format, unless an earlier call did. */
async function prepare (request: Request): Promise<Plan> {
  const { dataDir, keep, follow, keys, signal, advance } = request
  await using database = await openDatabase(dataDir)
  const { peer, states, isOld } = await readNode(dataDir, database.store)
  checkStates(request, states)
  const waiting = waitingOf(states)
  await using saved = isOld ? undefined : await openOldDirectory(dataDir)
  const source = isOld ? database.store : saved?.store

  const machines = new Map<string, MachineKind>()
  for (const namespace of waiting) {
    signal.throwIfAborted()
    const clusterId = follow.get(namespace)
    if (keep.includes(namespace)) {
      machines.set(namespace, await withOldGroup(request, source, namespace, async old => await checkKeep(request, namespace, peer, old)))
    } else if (clusterId !== undefined && source !== undefined) {
      try {
        await using old = await openOldGroup(source, namespace, keys)
        if (old !== undefined) checkFollow(namespace, clusterId, old)
      } catch (error) {
        // A node can follow without its old data.
        if (!isUnreadable(error)) throw error
      }
    }
  }

  if (isOld) await switchFormat(dataDir, database.store, waiting, advance)
  await clearWaiting(database.store, waiting, advance, signal)
  return { peer, machines }
}

async function migrateNamespaces (request: Request, { peer, machines }: Plan): Promise<Migrated> {
  const { dataDir, keep, follow, keys, signal, advance } = request
  await using node = await openNodeStore(dataDir, { signal })
  const { store } = node
  // Read again, because the directory was unlocked for a moment.
  const states = await readStates(store)
  checkStates(request, states)
  await using saved = machines.size === 0 ? undefined : await openOldDirectory(dataDir)
  for (const namespace of waitingOf(states)) {
    const [machine, clusterId] = [machines.get(namespace), follow.get(namespace)]
    if (machine === undefined && clusterId === undefined) continue
    // An interrupted call may have left a part of a log in the journal.
    await deleteRange(store, new KeyLayout(namespace).all, { sync: true, signal })
    const found = async (old: Predecessor): Promise<string> =>
      await foundMigratedGroup({ store, namespace, self: peer, old, machine: machine as MachineKind, keys, advance })
    const state: MigrationState = clusterId === undefined
      ? { state: 'kept', successor: await withOldGroup(request, saved?.store, namespace, found) }
      : { state: 'followed', successor: clusterId }
    advance({ step: 'finish', namespace, done: 0 })
    await store.batch(setState(store, namespace, state), { sync: true })
    states.set(namespace, state)
  }
  return {
    kept: Object.fromEntries(keep.map(namespace => [namespace, states.get(namespace)?.successor as string])),
    followed: Object.fromEntries(follow),
    waiting: waitingOf(states),
    oldDirectory: oldDirectoryOf(dataDir)
  }
}

/** `isOld`: whether the directory still has format 1. */
async function readNode (
  dataDir: string, store: OrderedStore
): Promise<{ peer: string, states: ReadonlyMap<string, MigrationState>, isOld: boolean }> {
  const isOld = await isFormat1(store)
  const states = isOld
    ? new Map((await oldNamespaces(store)).map((namespace): [string, MigrationState] => [namespace, { state: 'waiting' }]))
    : await readStates(store)
  if (!isOld && states.size === 0) throw new NotFoundError(`${dataDir} has no data of format 1, and needs no migration: start the node`)
  return { peer: new TextDecoder().decode(await store.get(nodeKey('peer-id'))), states, isOld }
}

/** Returns undefined if the old directory was deleted. */
async function openOldDirectory (dataDir: string): Promise<Database | undefined> {
  const path = oldDirectoryOf(dataDir)
  return existsSync(join(path, 'CURRENT')) ? await openDatabase(path) : undefined
}

/** Calls `use` with the old group of a namespace that is to be kept. */
async function withOldGroup<T> (
  { dataDir, keys }: Request, source: OrderedStore | undefined, namespace: string, use: (old: Predecessor) => Promise<T>
): Promise<T> {
  if (source === undefined) {
    throw new NotFoundError(`Cannot keep ${namespace}, because ${oldDirectoryOf(dataDir)} is gone: put it back, or use another voter`)
  }
  try {
    await using old = await openOldGroup(source, namespace, keys)
    if (old !== undefined) return await use(old)
  } catch (error) {
    throw explainDamage(error)
  }
  throw new ConflictError(`Cannot keep ${namespace} on this node, which is in no group of it: keep it on a voter, and follow that group ` +
    'here. If no node has data of it, start it on a node with a new data directory, and follow that group')
}

function describeGroup ({ identity, configuration, lastTerm, lastIndex }: Predecessor): OldGroup {
  const { voters = [], outgoing = [] } = configuration ?? {}
  const peers = [...new Set([...voters, ...outgoing].map(peerOf))].sort()
  return { clusterId: hex(identity.clusterId), incarnation: identity.incarnation, voters: peers, lastTerm, lastIndex }
}

const isUnreadable = (error: unknown): boolean => error instanceof EncryptionKeyError || error instanceof StoreCorruptError
