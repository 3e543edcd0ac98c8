/** A cache for builds and tarballs, which all test processes and all clones of a user share. It can be deleted while no test runs. */
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, rename, rm } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { waitForLock } from '../support/file-lock.js'

type Fill = (directory: string) => Promise<void>

/** The entries that this process is making. A process must not ask twice for a file lock, because the failed attempt releases it. */
const pending = new Map<string, Promise<void>>()

function cacheDirectory (): string {
  return resolve(process.env.RAFTMESH_TEST_CACHE ?? join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'raftmesh-tests'))
}

/**
 * Returns the directory of the entry `key`, which the caller must not change.
 *
 * If the entry is missing, one process calls `fill` with an empty directory, and the others wait. The directory is then renamed, so an
 * entry is either complete or absent, and its files must not contain its path.
 */
export async function cached (key: string, fill: Fill): Promise<string> {
  const entry = join(cacheDirectory(), key)
  if (existsSync(entry)) return entry
  if (!pending.has(entry)) pending.set(entry, make(entry, join(cacheDirectory(), 'work', key), fill).finally(() => pending.delete(entry)))
  await pending.get(entry)
  return entry
}

async function make (entry: string, work: string, fill: Fill): Promise<void> {
  const attempts = join(work, 'attempts')
  await mkdir(attempts, { recursive: true })
  const held = await waitForLock(join(work, 'lock'))
  try {
    if (!existsSync(entry)) await attempt(entry, attempts, fill)
  } finally {
    await held.close()
  }
}

async function attempt (entry: string, attempts: string, fill: Fill): Promise<void> {
  // Each attempt has its own directory, because the children of a killed process may still write to the previous one.
  const directory = join(await mkdtemp(join(attempts, 'attempt-')), 'entry')
  await mkdir(directory)
  try {
    await fill(directory)
    await rename(directory, entry)
  } finally {
    for (const name of await readdir(attempts)) await rm(join(attempts, name), { recursive: true, force: true })
  }
}
