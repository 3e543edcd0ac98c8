import { readdir } from 'node:fs/promises'
import { RememberedDirectory } from '../directory/remembered-directory.js'
import type { DirectoryLock } from '../directory/directory-lock.js'
import type { Journal } from './journal/journal.js'
import type { LevelOrderedStore } from './level-store.js'

/** `moved`: all data exists, but the next start would not find it. `lost`: data is gone, or new files would land in another directory. */
export type DirectoryState = { readonly is: 'whole' | 'moved' } | { readonly is: 'lost', readonly what: string }

/** Files that an open LevelDB always has. It creates the next one of a kind before it deletes the last one. */
const LEVEL_FILES = { 'file CURRENT': /^CURRENT$/, 'file MANIFEST': /^MANIFEST-\d+$/, 'log of LevelDB': /^\d+\.log$/ }

/** Finds out whether the files of an open store still exist. No write would notice, because a deleted file works while it is open. */
export class LossCheck {
  private constructor (
    private readonly path: string, private readonly directory: RememberedDirectory, private readonly journal: Journal,
    private readonly level: LevelOrderedStore, private readonly lock: DirectoryLock
  ) {}

  static async begin (path: string, journal: Journal, level: LevelOrderedStore, lock: DirectoryLock): Promise<LossCheck> {
    return new LossCheck(path, await RememberedDirectory.of(path), journal, level, lock)
  }

  async run (): Promise<DirectoryState> {
    const where = await this.directory.look()
    if (await this.lock.isDeleted()) return { is: 'lost', what: 'was deleted' }
    if (where === 'replaced') return { is: 'lost', what: 'was replaced by another directory' }
    if (where === 'unmounted') return { is: 'lost', what: 'is on another file system now, as after an unmount' }
    const deleted = await this.journal.deletedFile()
    if (deleted !== undefined) return { is: 'lost', what: `has lost its ${deleted}` }
    const segment = this.level.files.deletedFile()
    if (segment !== undefined) return { is: 'lost', what: `has lost its file ${segment}` }
    if (where === 'gone') return { is: 'moved' }
    const missing = await this.#missing()
    // A listing may miss a file that is being replaced, so only the same finding twice counts.
    const isCertain = missing !== undefined && missing === await this.#missing()
    return isCertain ? { is: 'lost', what: `has lost its ${missing}` } : { is: 'whole' }
  }

  /** Describes a file that the next start needs, and that the directory does not list. */
  async #missing (): Promise<string | undefined> {
    const needed = (): string[] => [...this.journal.fileNames, ...this.level.tableNames]
    const before = needed()
    const names = await readdir(this.path)
    const [listed, after] = [new Set(names), new Set(needed())]
    const file = before.find(name => after.has(name) && !listed.has(name))
    if (file !== undefined) return `file ${file}`
    return Object.entries(LEVEL_FILES).find(([, pattern]) => !names.some(name => pattern.test(name)))?.[0]
  }
}
