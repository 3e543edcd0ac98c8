import { once } from 'node:events'
import { constants } from 'node:fs'
import { open } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { Level } from 'level'
import { holdOpen, syncFile } from '../../base/file-handles.js'
import { StoreInUseError } from '../../errors.js'
import { directoryName } from './directory-name.js'
import { diskError, levelCode } from './disk-errors.js'
import { keepOwnerOfDatabase } from './folder-owner.js'
import type { FileHandle } from 'node:fs/promises'

/** The exclusive right to use a data directory. The operating system ends it with its process or thread, also after `kill -9`. */
export interface DirectoryLock extends AsyncDisposable {
  /** Leaves the database to the owner of the directory. Further calls do nothing. */
  release: () => Promise<void>
  /** Returns whether the directory was deleted since. False where the operating system does not tell. */
  isDeleted: () => Promise<boolean>
  /**
   * Makes LevelDB's synced writes durable on macOS, and is undefined elsewhere. LevelDB calls `fsync`, which leaves them in the drive's
   * cache there. For Node's sync functions, libuv uses F_FULLFSYNC, which flushes that cache with the writes to all files.
   */
  readonly flushDrive: (() => Promise<void>) | undefined
}

type Release = () => Promise<void>
/** `directory` is absent on Windows, which deletes no directory with open files. */
interface Locked { readonly unlock: Release, readonly directory?: FileHandle }

/** Flag of `open` on macOS and the BSDs that takes a `flock`. Node has no constant for it. */
const O_EXLOCK = 0x20
/** Length of the address of a Unix socket on Linux. Some versions of Node fill shorter names up to it, and others do not. */
const SOCKET_NAME_LENGTH = 107
/** Longest wait for a socket that has the name and accepts no connection, in ms. */
const SILENT_HOLDER_MS = 2_000

/**
 * Locks a data directory, which must exist. Take this lock before LevelDB opens the directory, and before anything else opens its file
 * `LOCK`. Release it after LevelDB has closed.
 *
 * LevelDB's own lock is an `fcntl` lock, which belongs to the whole process. It does not exclude another path to the directory or another
 * copy of LevelDB in the process. And the process loses it when it closes any descriptor of `LOCK`, as LevelDB's refused attempt does.
 * LevelDB's lock is still needed against older versions of raftmesh, and against processes in another network namespace.
 *
 * @throws StoreInUseError if another node or command has the lock; the errors of {@link diskError}
 */
export async function lockDirectory (path: string): Promise<DirectoryLock> {
  let locked: Locked
  try {
    locked = await lock(path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    // Without the cause, which names a socket and looks like a conflict of ports.
    throw code === 'EADDRINUSE' || code === 'EAGAIN' ? inUseError(path) : diskError(path, error)
  }
  const { unlock, directory } = locked
  let released: Promise<void> | undefined
  const release = async (): Promise<void> => { await (released ??= keepOwnerOfDatabase(path).then(unlock)) }
  const isDeleted = async (): Promise<boolean> => (await directory?.stat())?.nlink === 0
  const flushDrive = process.platform === 'darwin' && directory !== undefined ? async () => { await syncFile(directory) } : undefined
  return { release, isDeleted, flushDrive, [Symbol.asyncDispose]: release }
}

/**
 * Throws if another process has LevelDB's lock on the directory. The caller must have the lock of {@link lockDirectory}, and the database
 * must be closed. No data is read or changed.
 *
 * @throws StoreInUseError
 */
export async function assertLevelUnlocked (path: string): Promise<void> {
  // LevelDB takes its lock first. With these options, it then gives up, whether the database exists or not.
  const level = new Level(path, { createIfMissing: false, errorIfExists: true })
  const refusal = await level.open().then(async () => { await level.close() }, (error: unknown) => error)
  if (refusal !== undefined && levelCode(refusal) === 'LEVEL_LOCKED') throw inUseError(path, refusal)
}

/** Returns the error for a directory that somebody else has locked. */
export function inUseError (path: string, cause?: unknown): StoreInUseError {
  return new StoreInUseError(
    `Another node is using the data directory ${path}, in this process or another one: stop that node, or choose another directory`,
    cause === undefined ? undefined : { cause })
}

async function lock (path: string): Promise<Locked> {
  if (process.platform === 'win32') return { unlock: await bindName(`\\\\.\\pipe\\${await directoryName(path)}`) }
  const hasAbstractSockets = process.platform === 'linux' || process.platform === 'android'
  // While the directory is open, no new directory gets its inode number, even if this one is deleted.
  const directory = await open(path, hasAbstractSockets ? constants.O_RDONLY : constants.O_RDONLY | constants.O_NONBLOCK | O_EXLOCK)
  const close = holdOpen(directory)
  try {
    const unbind = hasAbstractSockets ? await takeName(`\0${await directoryName(path)}`.padEnd(SOCKET_NAME_LENGTH, '.')) : undefined
    const unlock = async (): Promise<void> => {
      await unbind?.()
      await close()
    }
    return { unlock, directory }
  } catch (error) {
    await close()
    throw error
  }
}

/**
 * Like {@link bindName}, but waits for a socket that is about to close. A child process has a copy of every socket of its parent until it
 * runs its program, so a name outlives its release if another thread starts a child at that moment.
 */
async function takeName (name: string): Promise<Release> {
  try {
    return await bindName(name)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error
  }
  // A holder that runs ends this connection at once. A copy never accepts it, so it ends when the name is free.
  await new Promise(resolve => {
    const socket = connect({ path: name, timeout: SILENT_HOLDER_MS }).on('timeout', () => { socket.destroy() })
    socket.on('error', () => { /* The second attempt tells whether the name is free. */ }).on('close', resolve).resume()
  })
  return await bindName(name)
}

/** Binds a name that only one socket can have, and that has no file. The socket serves nothing. */
async function bindName (name: string): Promise<Release> {
  const server = createServer(socket => { socket.destroy() }).unref()
  // Without `exclusive`, the workers of Node's cluster module would share one socket.
  await once(server.listen({ path: name, exclusive: true }), 'listening')
  return async () => { await once(server.close(), 'close') }
}
