import { stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { BigIntStats } from 'node:fs'

/** The present target of a directory's path. `gone`: the directory was deleted, or it or a parent was renamed. */
export type Whereabouts = 'same' | 'gone' | 'replaced' | 'unmounted'

type Permission = NodeJS.ProcessPermission | undefined

/** Remembers which directory a path has led to. That directory must stay open, or a new one could get its inode number. */
export class RememberedDirectory {
  /** @param found - the directory and all its parents, from the inside out */
  private constructor (private readonly found: ReadonlyArray<{ readonly path: string, readonly stats: BigIntStats | undefined }>) {}

  static async of (path: string): Promise<RememberedDirectory> {
    const paths = [path]
    for (let inner = path; dirname(inner) !== inner; inner = dirname(inner)) paths.push(dirname(inner))
    // Node's permission model may hide the parents.
    const visible = paths.filter((each, depth) => depth === 0 || (process.permission as Permission)?.has('fs.read', each) !== false)
    return new RememberedDirectory(await Promise.all(visible.map(async path => ({ path, stats: await statIfExists(path) }))))
  }

  async look (): Promise<Whereabouts> {
    for (const [depth, { path, stats }] of this.found.entries()) {
      const now = await statIfExists(path)
      if (now === undefined) continue
      if (now.dev !== stats?.dev) return 'unmounted'
      return depth > 0 ? 'gone' : now.ino === stats.ino ? 'same' : 'replaced'
    }
    return 'gone'
  }
}

/** Returns undefined if nothing has this path. */
export async function statIfExists (path: string): Promise<BigIntStats | undefined> {
  try {
    return await stat(path, { bigint: true })
  } catch (error) {
    if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined
    throw error
  }
}
