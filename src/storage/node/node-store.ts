import { existsSync } from 'node:fs'
import { readdir, readFile, rm } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { Level } from 'level'
import { printAs } from '../../base/print-as.js'
import { InvalidArgumentError, StoreIdentityError, StoreInUseError, StorePoisonedError } from '../../errors.js'
import { checkDuration, checkOptions, quote } from '../../base/arguments.js'
import { utf8Bytes } from '../../base/bytes.js'
import { openToOthers } from '../../base/owner-only.js'
import { shell } from '../../base/shell.js'
import { encodeOps } from './journal/record.js'
import { dataPath, DEFAULT_DATA_NAME } from '../directory/data-path.js'
import { firstKey } from '../delete-range.js'
import { assertLevelUnlocked, inUseError } from '../directory/directory-lock.js'
import { lockAfterOwner, removeStoppingMark, writeStoppingMark } from '../directory/stopping-mark.js'
import { damagedDirectory, describe, DirectoryLostError, diskError, levelCode } from '../directory/disk-errors.js'
import { diskSize } from '../directory/disk-usage.js'
import { Journal } from './journal/journal.js'
import { JournaledStore } from './journaled-store.js'
import { GROUPS, isOfLog, nodeKey } from '../keys.js'
import { currentManifest } from './level-files/check.js'
import { DamagedRows } from './level-files/damaged-rows.js'
import { writeStopMark } from './level-files/stop-mark.js'
import { withoutOldNames } from './level-files/old-names.js'
import { LevelOrderedStore } from './level-store.js'
import { LossCheck } from './loss-check.js'
import { isVolumeEntry, prepareStoreDirectory } from '../directory/store-directory.js'
import { keepOwnerOfDatabase, makeFolder } from '../directory/folder-owner.js'
import { eraseOldRows, markOldRows } from '../group/old-rows.js'
import { OrderedDatastore } from './ordered-datastore.js'
import type { Duration } from '../../base/values.js'
import type { DirectoryLock } from '../directory/directory-lock.js'
import type { CheckOptions } from './level-files/check.js'
import type { RootLevel } from './level-iterators.js'
import type { OrderedStore, StoreOp } from '../types.js'

/**
 * Version of everything in the database. Increase it when an older version of raftmesh would misread new data, or this one old data. Format
 * 1 took log indexes for revisions. Format 2 had logs in LevelDB, and is converted.
 */
const FORMAT = 7
/**
 * Earlier formats that can be read as they are. Format 3 had no checkpoints. Format 4 wrote history and rows in one batch. Format 5 had no
 * digest of the rows. Up to format 6, rows were entries of LevelDB: each namespace moves them into segments when it opens.
 */
const READABLE_FORMATS = ['raftmesh 3', 'raftmesh 4', 'raftmesh 5', 'raftmesh 6']
const FORMAT_KEY = nodeKey('format')
const formatRecord = (format: number): StoreOp => ({ type: 'put', key: FORMAT_KEY, value: utf8Bytes(`raftmesh ${format}`) })
/** Exists while a database of format 2 is being converted. */
const CONVERTING_KEY = nodeKey('converting')
const PEER_KEY = nodeKey('peer-id')

/**
 * Size of LevelDB's write buffer, in bytes. LevelDB may hold two of them, and glibc keeps that memory for each thread that has written.
 * With the default of 4 MiB, LevelDB merges its files more often, which costs CPU time if there are many keys.
 */
const WRITE_BUFFER_BYTES = 8 * 1024 * 1024

/** Codes of `mkdir` for a path that cannot be a directory. */
const BAD_PATH = ['EEXIST', 'ENOTDIR', 'ENOENT', 'ENAMETOOLONG', 'ELOOP', 'EINVAL', 'ERR_INVALID_ARG_VALUE']

const DATA_FILE = /^(\d+\.(log|ldb|sst)|journal-\d+|segments)$/
/** Files that LevelDB leaves if it is interrupted while it creates a database. */
const LEVELDB_FILE = /^(LOCK|LOG|LOG\.old|MANIFEST-\d+|\d+\.dbtmp)$/
const FIRST_CURRENT = 'MANIFEST-000001\n'
const ALL_KEYS = { gte: Uint8Array.of(0), lt: new Uint8Array(64).fill(0xff) }

/** Time between two attempts to open a directory that another node uses, in ms. */
const RETRY_MS = 100

/** Key of an internal method of a {@link NodeStore}. */
export const ANNOUNCE_STOP = Symbol('announce stop')

/** Key of an internal option of {@link openNodeStore}. */
export const ON_CHECKED = Symbol('on checked')
/** Marks the options of a store whose namespaces are opened, and so are scrubbed after a sign of damage. */
const FOR_NODE = Symbol('for node')

type OpenOptions = NodeStoreOptions & { readonly [ON_CHECKED]?: CheckOptions['onProgress'], readonly [FOR_NODE]?: true }

/** Options of {@link openNodeStore}. */
export interface NodeStoreOptions {
  /** Binds a new directory to this peer id. A directory of another peer is refused with StoreIdentityError. */
  readonly peerId?: string | undefined
  /** Time in ms to wait while another node uses the directory. Default 0. */
  readonly waitForDataDir?: Duration | undefined
  readonly signal?: AbortSignal | undefined
}

/**
 * The database of a node. It has libp2p's datastore and the log and data of every group. So one sync covers all groups, and a thousand
 * namespaces need no more file descriptors than one.
 */
export class NodeStore implements AsyncDisposable {
  static { printAs(this, 'NodeStore', ['dataDir']) }

  /** Datastore for libp2p: identity, peer store and DHT. It can't sync, so Raft stores nothing in it. */
  readonly datastore: OrderedDatastore
  /** @internal Store for raftmesh's own data. */
  readonly store: JournaledStore
  /** @internal The LevelDB database below both stores. */
  readonly level: RootLevel
  readonly #lock: DirectoryLock
  readonly #lossCheck: LossCheck
  #closing: Promise<void> | undefined
  #announced: Promise<void> | undefined
  readonly #manifest: string
  /** Undefined unless a node may run on this store. */
  #damage: DamagedRows | undefined

  private constructor (
    readonly dataDir: string, level: RootLevel, store: JournaledStore, lock: DirectoryLock, check: LossCheck, manifest: string
  ) {
    this.#manifest = manifest
    this.#lossCheck = check
    this.level = level
    this.store = store
    this.datastore = new OrderedDatastore(level, this.store)
    this.#lock = lock
  }

  /**
   * `keepFormat` leaves an older format as it is, so that the older version can still use it. No group may run on such a store.
   *
   * @internal
   */
  static async open (dataDir: string, options: NodeStoreOptions = {}, { keepFormat = false } = {}): Promise<NodeStore> {
    options.signal?.throwIfAborted()
    const given = resolve(dataPath(dataDir))
    await createDirectory(given)
    const path = await prepareStoreDirectory(given)
    const lock = await lockAfterOwner(path, options.signal)
    let level: RootLevel | undefined
    let journal: Journal | undefined
    try {
      await checkContents(path)
      await undoUnfinishedCreation(path)
      // The node that this one waits for may be in another container. Its files must not be checked while it changes them.
      if (options.waitForDataDir !== undefined && existsSync(join(path, 'CURRENT'))) await assertLevelUnlocked(path)
      await removeStoppingMark(path)
      const damage = await DamagedRows.open(path, { signal: options.signal, onProgress: (options as OpenOptions)[ON_CHECKED] })
      level = FOR_NODE in options ? await withoutOldNames(path, openLevel) : await openLevel(path)
      await keepOwnerOfDatabase(path)
      const inLevel = new LevelOrderedStore(level, damage, lock.flushDrive)
      // Before the journal is opened, because a directory that is refused must stay as its own version left it.
      await checkFormat(inLevel, path, keepFormat)
      const raise = keepFormat ? [] : await formatChange(inLevel, path)
      journal = await Journal.open(path)
      if (raise.length > 0) await inLevel.batch(raise, { sync: true })
      await finishConversion(inLevel, journal)
      const store = await JournaledStore.open(inLevel, journal, path)
      const manifest = await currentManifest(path)
      const node = new NodeStore(path, level, store, lock, await LossCheck.begin(path, journal, inLevel, lock), manifest)
      if (FOR_NODE in options) node.#damage = damage
      await node.datastore.open()
      await node.#checkPrivate()
      if (options.peerId !== undefined) await node.bindPeerId(options.peerId)
      options.signal?.throwIfAborted()
      return node
    } catch (error) {
      await journal?.close()
      await level?.close()
      await lock.release()
      // The store is closed, so the reason of a failed write is all that matters.
      throw diskError(path, error instanceof StorePoisonedError ? error.cause : error)
    }
  }

  /** Returns the peer id that this directory belongs to, or undefined if it was never bound. */
  async peerId (): Promise<string | undefined> {
    const bytes = await this.store.get(PEER_KEY)
    return bytes === undefined ? undefined : new TextDecoder().decode(bytes)
  }

  /**
   * Binds the directory to a peer id the first time, and refuses any other id from then on. A node that started with another node's log and
   * vote would vote twice.
   *
   * @throws StoreIdentityError
   * @internal
   */
  async bindPeerId (peerId: string): Promise<void> {
    const bound = await this.peerId()
    if (bound === peerId) return
    if (bound !== undefined) {
      throw new StoreIdentityError(
        `The data directory ${this.dataDir} belongs to peer ${bound}, and this node is ${peerId}: ` +
        "start with that peer's key, or choose another directory")
    }
    await this.store.batch([{ type: 'put', key: PEER_KEY, value: new TextEncoder().encode(peerId) }], { sync: true })
  }

  /**
   * Checks that the files of the store still exist. If they are `lost`, the store fails. A store that is closed counts as `whole`.
   *
   * @internal
   */
  async checkDirectory (): Promise<'whole' | 'moved' | 'lost'> {
    if (this.#closing !== undefined) return 'whole'
    const state = await this.#lossCheck.run()
    if (state.is === 'lost') this.store.lose(DirectoryLostError.of(this.dataDir, state.what))
    return state.is
  }

  /** @internal Makes a node that wants this directory wait for up to `withinMs`, while this one stops. Only the first call counts. */
  [ANNOUNCE_STOP] (withinMs: number): void {
    // Without the mark, as on a full disk, the next node is refused until this one has stopped.
    if (this.#closing === undefined) this.#announced ??= writeStoppingMark(this.dataDir, withinMs).catch(() => {})
  }

  /** Waits for running writes, then releases the directory. Further calls do nothing. */
  async close (): Promise<void> {
    await (this.#closing ??= this.#closeOnce())
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  async #closeOnce (): Promise<void> {
    await this.store.witnessEnd()
    await this.store.close()
    try {
      await this.#announced?.then(async () => { await removeStoppingMark(this.dataDir) })
      if (this.store.failure !== undefined) return
      await writeStopMark(this.dataDir, this.#manifest)
      await this.#damage?.endSuspicion()
    } catch (error) {
      // A node must be able to stop on a full disk. Without the mark, the next start checks the files as after a crash.
      if ((error as NodeJS.ErrnoException).syscall === undefined) throw error
    } finally {
      await this.#lock.release()
    }
  }

  /**
   * Throws if other users may read the directory. It has the node's private key, so a copy of it is enough to connect, vote and write as
   * this node.
   */
  async #checkPrivate (): Promise<void> {
    const problem = await openToOthers(this.dataDir)
    if (problem === undefined) return
    throw new InvalidArgumentError(
      `The data directory ${problem}. If somebody else may have read it, start with a new directory, because it has the node's private key`)
  }
}

/**
 * Opens the database in `dataDir`, or creates it.
 *
 * @throws StoreInUseError if another node still uses the directory after `waitForDataDir`. One that shuts down is waited for
 * @throws StoreIdentityError if the directory belongs to another peer, or to another program
 * @throws StoreCorruptError if the database is damaged
 * @throws DiskFullError, TooManyOpenFilesError, StorePermissionError or StoreIOError if the operating system refuses to read or write
 * @throws InvalidArgumentError if the path is not a directory, or other users may read it
 */
export async function openNodeStore (dataDir: string, options?: NodeStoreOptions): Promise<NodeStore> {
  checkOptions(options, ['peerId', 'waitForDataDir', 'signal'], 'the options of openNodeStore')
  // It is stored, and a node with another id could never open the directory.
  if (typeof (options?.peerId ?? '') !== 'string') throw new InvalidArgumentError(`peerId must be a string, got ${quote(options?.peerId)}`)
  const waitMs = checkDuration(options?.waitForDataDir, 0, 'waitForDataDir', { min: 0, max: 24 * 3_600_000 })
  // The path is resolved once, because the program may change its working directory during the wait.
  const path = resolve(dataPath(dataDir))
  // The whole attempt is repeated, because only LevelDB notices an owner in another container.
  for (const endsAt = performance.now() + waitMs; ; await pause(RETRY_MS)) {
    try {
      return await openForNode(path, { ...options, [FOR_NODE]: true })
    } catch (error) {
      if (!(error instanceof StoreInUseError) || performance.now() >= endsAt) throw error
    }
  }
}

/** Finishes an erasure of old rows that a stop has interrupted. Only the next opening removes their names from LevelDB's own records. */
async function openForNode (path: string, options: OpenOptions): Promise<NodeStore> {
  const node = await NodeStore.open(path, options)
  try {
    if (!await eraseOldRows(node.store, options.signal ?? new AbortController().signal)) return node
  } catch (error) {
    // The node can work without the erasure. Its rounds repeat that, and log the error.
    if (node.store.failure === undefined && options.signal?.aborted !== true) return node
    await node.close()
    throw error
  }
  await node.close()
  return await NodeStore.open(path, options)
}

/** Throws unless this version can use the database. An empty one gets the current format. */
async function checkFormat (level: LevelOrderedStore, path: string, keepFormat: boolean): Promise<void> {
  const bytes = await level.get(FORMAT_KEY)
  if (bytes === undefined && await firstKey(level, ALL_KEYS) === undefined) return await level.batch([formatRecord(FORMAT)], { sync: true })
  const text = new TextDecoder().decode(bytes)
  if (text === `raftmesh ${FORMAT}` || READABLE_FORMATS.includes(text) || (text === 'raftmesh 2' && !keepFormat)) return
  const version = /^raftmesh (\d+)$/.exec(text)?.[1]
  if (version !== undefined) throw otherFormat(path, Number(version))
  if ((await readdir(path)).some(name => name.startsWith('journal-'))) throw damagedDirectory(path, 'the record of its format is lost')
  throw new StoreIdentityError(`The data directory ${path} has a LevelDB database of another program: choose another directory`)
}

function otherFormat (path: string, version: number): StoreIdentityError {
  const advice = version === 1
    ? shell`stop all nodes of the group, and run "raftmesh migrate --data ${path}", which shows the next steps`
    : version === 2 ? 'use that version, or start the node once with this one, which converts the directory' : 'run that version again'
  return new StoreIdentityError(
    `The data directory ${path} has format ${version}, of ${version > FORMAT ? 'a newer' : 'an older'} version of raftmesh. ` +
    `This version uses format ${FORMAT}, and has changed nothing: ${advice}`)
}

/**
 * Returns the operations that give a database of format 2 to 6 the current format. Older versions refuse it from then on.
 *
 * @throws DiskFullError if the disk has no room to migrate the rows
 */
async function formatChange (level: LevelOrderedStore, path: string): Promise<StoreOp[]> {
  const format = await level.get(FORMAT_KEY) as Uint8Array
  const text = new TextDecoder().decode(format)
  if (text === `raftmesh ${FORMAT}`) return []
  const marks = await markOldRows(level, path, (await diskSize(path))?.freeBytes ?? Infinity)
  // The format changes first. After a crash, the old version would otherwise start without the votes that were already moved.
  return [formatRecord(FORMAT), ...marks, ...text === 'raftmesh 2' ? [{ type: 'put', key: CONVERTING_KEY, value: format } as const] : []]
}

/** Moves the logs of a database that had format 2 into the journal. */
async function finishConversion (level: LevelOrderedStore, journal: Journal): Promise<void> {
  if (await level.get(CONVERTING_KEY) === undefined) return
  await adoptLogs(level, journal)
  await level.batch([{ type: 'del', key: CONVERTING_KEY }], { sync: true })
}

async function createDirectory (path: string): Promise<void> {
  try {
    // Commands refuse a default directory that belongs to another user.
    await makeFolder(path, { isOwn: basename(path) === DEFAULT_DATA_NAME })
  } catch (error) {
    if (!BAD_PATH.includes((error as NodeJS.ErrnoException).code ?? '')) throw diskError(path, error)
    throw new InvalidArgumentError(
      `Cannot create or read the data directory ${path} (${describe(error)}): choose a directory that this user may write to`,
      { cause: error })
  }
}

/** Throws unless the directory has a database, or LevelDB may create one in it. */
async function checkContents (path: string): Promise<void> {
  const names = await readdir(path)
  if (names.includes('CURRENT')) return
  // Without CURRENT, LevelDB silently starts an empty database and deletes the old one's files.
  const lost = names.find(name => DATA_FILE.test(name))
  if (lost !== undefined) throw damagedDirectory(path, `it has lost the file CURRENT, but not its data (${lost})`)
  const foreign = names.find(name => !LEVELDB_FILE.test(name) && !isVolumeEntry(name))
  if (foreign !== undefined) {
    throw new StoreIdentityError(
      `The directory ${path} is not a raftmesh data directory, because it has other files in it ('${foreign}'): ` +
      'choose an empty or new directory')
  }
}

/**
 * LevelDB names its first MANIFEST in CURRENT without syncing it, so a loss of power can leave it empty. It replaces that MANIFEST before
 * it takes any write. So a database that still has it is empty, and can be created again.
 */
async function undoUnfinishedCreation (path: string): Promise<void> {
  const names = await readdir(path)
  if (!names.includes('CURRENT') || await readFile(join(path, 'CURRENT'), 'latin1') !== FIRST_CURRENT) return
  const data = names.filter(name => DATA_FILE.test(name))
  for (const name of data) if (!name.endsWith('.log') || (await readFile(join(path, name))).length > 0) return
  await assertLevelUnlocked(path)
  for (const name of data) await rm(join(path, name))
  await rm(join(path, 'CURRENT'))
}

async function openLevel (path: string): Promise<RootLevel> {
  const level: RootLevel = new Level<Uint8Array, Uint8Array>(path,
    { keyEncoding: 'view', valueEncoding: 'view', writeBufferSize: WRITE_BUFFER_BYTES })
  try {
    await level.open()
    return level
  } catch (error) {
    const code = levelCode(error)
    if (code === 'LEVEL_LOCKED') throw inUseError(path, error)
    if (code !== undefined) throw error
    throw new StoreIdentityError(
      `Cannot open ${path} as a raftmesh database (${describe(error)}): choose another directory`, { cause: error })
  }
}

/**
 * Moves the logs of all groups from LevelDB, where format 2 had them, into the journal. After a crash, call it again: what was moved is in
 * the journal only, or the same in both.
 */
async function adoptLogs (level: OrderedStore, journal: Journal): Promise<void> {
  for await (const page of level.range(GROUPS)) {
    const logs = page.filter(([key]) => isOfLog(key))
    if (logs.length === 0) continue
    await journal.write([encodeOps(logs.map(([key, value]) => ({ type: 'put', key, value })))])
    await level.batch(logs.map(([key]) => ({ type: 'del', key })), { sync: true })
  }
}
