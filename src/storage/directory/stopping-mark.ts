import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { StoreInUseError } from '../../errors.js'
import { lockDirectory } from './directory-lock.js'
import { keepOwner } from './folder-owner.js'
import type { DirectoryLock } from './directory-lock.js'

/** The file by which the owner of a data directory says that it shuts down. It has the time that this may take, in ms. */
const NAME = 'STOPPING'
const POLL_MS = 50
/** Time that an owner gets for the release once its mark is gone, in ms. */
const RELEASE_MS = 1_000

export async function writeStoppingMark (path: string, withinMs: number): Promise<void> {
  await writeFile(join(path, NAME), String(withinMs), { mode: 0o600 })
  await keepOwner(join(path, NAME))
}

export async function removeStoppingMark (path: string): Promise<void> { await rm(join(path, NAME), { force: true }) }

/** Like {@link lockDirectory}, but waits for an owner that shuts down. Tools that watch files start the next process without waiting. */
export async function lockAfterOwner (path: string, signal: AbortSignal | undefined): Promise<DirectoryLock> {
  const startedAt = performance.now()
  for (let limitMs = 0; ; await pause(POLL_MS)) {
    signal?.throwIfAborted()
    // Before the attempt, because the owner removes the mark just before it releases the lock. A mark that cannot be read is none.
    const announcedMs = Number(await readFile(join(path, NAME), 'utf8').catch(() => 0))
    try {
      return await lockDirectory(path)
    } catch (error) {
      if (!(error instanceof StoreInUseError)) throw error
      const waitedMs = performance.now() - startedAt
      if (announcedMs > 0) limitMs = Math.min(announcedMs, waitedMs + RELEASE_MS)
      if (waitedMs >= limitMs) throw error
    }
  }
}
