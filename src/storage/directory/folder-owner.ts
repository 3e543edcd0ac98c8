/** Root gives what it creates in another user's folder to that user, whose service could not use it otherwise. */
import { lchown, lstat, mkdir, readdir, stat } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { messageOf } from '../../errors.js'
import { warnOnce } from '../../base/warn.js'
import { PRIVATE_MODE } from './store-directory.js'
import { syncDirectory } from './sync-directory.js'

const ROOT = 0
/** Marks a folder such as /tmp, whose owner has no claim to the files of others. */
const STICKY_BIT = 0o1000
/** Files of a store. Other files of root in a data directory may be its secrets. */
const DATABASE_FILE = /^(CURRENT|LOCK|LOG|LOG\.old|MANIFEST-\d+|\d+\.(log|ldb|sst|dbtmp)|journal-\d+|CHECK-ALL|STOPPED)$/

/** Gives a new file to the owner of its folder. */
export async function keepOwner (path: string): Promise<void> { await giveToOwnerOf(dirname(path), () => [path]) }

/** Gives the files of a database to the owner of its directory. LevelDB does not tell when it creates one. */
export async function keepOwnerOfDatabase (path: string): Promise<void> {
  await giveToOwnerOf(path, async () => (await readdir(path)).filter(name => DATABASE_FILE.test(name)).map(name => join(path, name)))
}

/** Creates a private folder and its parents, and makes their names durable. Unless `isOwn`, they get the owner of the folder above. */
export async function makeFolder (path: string, { isOwn = false } = {}): Promise<void> {
  const first = await mkdir(resolve(path), { recursive: true, mode: PRIVATE_MODE })
  if (first === undefined) return
  const made: string[] = []
  for (let each = resolve(path); each.length >= first.length && each !== dirname(each); each = dirname(each)) made.push(each)
  if (!isOwn) await giveToOwnerOf(dirname(first), () => made)
  for (const each of made) await syncDirectory(dirname(each))
}

/**
 * Gives those of `paths` that are root's to the owner of `folder`, if this process is root. A failure only causes a warning, because root
 * may be the only user of a volume that allows no change of owners.
 */
export async function giveToOwnerOf (folder: string, paths: () => string[] | Promise<string[]>): Promise<void> {
  if (process.geteuid?.() !== ROOT) return
  const warn = (error: unknown): void => {
    // LevelDB deletes files at any time, and Node's permission model may hide a parent.
    if (['ENOENT', 'ERR_ACCESS_DENIED'].includes((error as NodeJS.ErrnoException).code ?? '')) return
    warnOnce('RAFTMESH_FILE_OWNER', `Cannot give the new files in ${folder} to its owner (${messageOf(error).split(',')[0]}). ` +
      'If a service uses them as that user, give them to it with chown -R')
  }
  try {
    const { uid, gid, mode } = await stat(folder)
    if (uid === ROOT || (mode & STICKY_BIT) !== 0) return
    for (const path of await paths()) await give(path, uid, gid).catch(warn)
  } catch (error) {
    warn(error)
  }
}

async function give (path: string, uid: number, gid: number): Promise<void> {
  const found = await lstat(path)
  // A link may lead to a file outside the folder.
  if (found.uid === ROOT && (found.isDirectory() || found.nlink === 1)) await lchown(path, uid, gid)
}
