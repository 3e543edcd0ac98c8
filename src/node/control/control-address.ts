import { mkdtemp, open, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { InvalidArgumentError } from '../../errors.js'
import { holdOpen } from '../../base/file-handles.js'
import { directoryName } from '../../storage/directory/directory-name.js'

/** Name of the socket in the data directory. */
const NAME = 'control.sock'
/** Maximum length of a socket's path: 108 bytes on Linux and 104 on other systems, with a zero byte at the end. */
const MAX_PATH = 103

/** The first line that a node sends on its control socket, as JSON. Requests in the format of the command service follow. */
export interface ControlGreeting {
  /** Version of this greeting. */
  readonly control: 1
  readonly peer: string
  readonly pid: number
  /** Addresses under which other nodes reach this one. */
  readonly addresses: readonly string[]
  /** Namespaces that the node has joined. */
  readonly namespaces: readonly string[]
  /** Other namespaces that the node has a client for, such as the directory of its pool. */
  readonly used: readonly string[]
  /** Ids of the keys that each joined namespace accepts. An open one has none. */
  readonly keyIds: Readonly<Record<string, readonly string[]>>
  /** The error of each namespace whose last `join` has failed. */
  readonly failedJoins: Readonly<Record<string, string>>
  /** Whether the data directory was renamed. */
  readonly isMoved: boolean
  /** The namespaces that still have rows of format 6 or earlier in the files. Absent up to 0.8.0. */
  readonly unmigrated?: readonly string[]
}

/** Path of a socket or a named pipe. Dispose it once the socket is not needed any more. */
export interface ControlPath extends AsyncDisposable {
  readonly path: string
  /** False for a named pipe, which has no file to remove or to protect. */
  readonly isFile: boolean
}

/**
 * Returns the path of the control socket of a data directory, which must exist. On Windows it is a named pipe.
 *
 * Node silently cuts a socket's path that is too long, so two directories could share one socket. Such a directory is reached by a shorter
 * path: on Linux by the number of an open file, and elsewhere by a temporary link.
 *
 * @throws InvalidArgumentError if the path of the temporary directory is too long as well
 */
export async function controlPath (dataDir: string, platform: NodeJS.Platform = process.platform): Promise<ControlPath> {
  if (platform === 'win32') {
    return { path: `\\\\.\\pipe\\${await directoryName(dataDir)}-control`, isFile: false, [Symbol.asyncDispose]: keep }
  }
  if (fits(dataDir)) return socketIn(dataDir, keep)
  if (platform !== 'linux') return await socketByLink(dataDir)
  const directory = await open(dataDir, 'r')
  return socketIn(`/proc/self/fd/${directory.fd}`, holdOpen(directory))
}

async function socketByLink (dataDir: string): Promise<ControlPath> {
  // Only this user can enter the folder, so nobody else can redirect the link.
  const folder = await mkdtemp(join(tmpdir(), 'raftmesh-'))
  const link = join(folder, 'data')
  const remove = async (): Promise<void> => { await rm(folder, { recursive: true, force: true }) }
  try {
    if (!fits(link)) {
      throw new InvalidArgumentError(
        `The paths of ${dataDir} and ${tmpdir()} are too long for a socket (${MAX_PATH} bytes): set TMPDIR to a shorter one, such as /tmp`)
    }
    await symlink(resolve(dataDir), link)
    return socketIn(link, remove)
  } catch (error) {
    await remove()
    throw error
  }
}

function fits (directory: string): boolean { return Buffer.byteLength(join(directory, NAME)) <= MAX_PATH }

function socketIn (directory: string, dispose: () => Promise<void>): ControlPath {
  return { path: join(directory, NAME), isFile: true, [Symbol.asyncDispose]: dispose }
}

async function keep (): Promise<void> {}
