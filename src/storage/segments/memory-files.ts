import { copyOf } from '../../base/bytes.js'
import { folderOf } from './segment-files.js'
import type { SegmentFiles, SegmentPath } from './segment-files.js'

/** A change of the files. Without `bytes`, the file is deleted. */
export type FileChange = { readonly path: SegmentPath, readonly bytes?: Uint8Array } | { readonly synced: string }

/** The store that the files belong to. */
export interface MemoryFileOwner {
  readonly assertUsable: () => void
  /** Calls `land` with the change when its time has come, or fails. */
  readonly write: (change: FileChange) => Promise<void>
}

/** Segments in memory, for tests and the simulator. A crash undoes what has happened in each folder since its last sync. */
export class MemoryFiles implements SegmentFiles {
  /** Tests may damage the files through this map. */
  readonly contents = new Map<SegmentPath, Uint8Array>()
  readonly #durable = new Map<SegmentPath, Uint8Array>()

  constructor (private readonly owner: MemoryFileOwner) {}

  land (change: FileChange): void {
    if ('synced' in change) {
      for (const path of this.#durable.keys()) if (folderOf(path) === change.synced) this.#durable.delete(path)
      for (const [path, bytes] of this.contents) if (folderOf(path) === change.synced) this.#durable.set(path, bytes)
    } else if (change.bytes === undefined) this.contents.delete(change.path)
    else this.contents.set(change.path, change.bytes)
  }

  syncAll (): void { for (const synced of new Set([...this.contents.keys(), ...this.#durable.keys()].map(folderOf))) this.land({ synced }) }

  /** Takes the files of a store that has crashed. With `keepsAll`, only its process has died. */
  takeOver (crashed: MemoryFiles, keepsAll: boolean): void {
    for (const [path, bytes] of keepsAll ? crashed.contents : crashed.#durable) this.contents.set(path, bytes)
    for (const [path, bytes] of crashed.#durable) this.#durable.set(path, bytes)
  }

  async list (folder: string): Promise<string[]> {
    this.owner.assertUsable()
    return [...this.contents.keys()].filter(path => folderOf(path) === folder).map(path => path.slice(folder.length + 1))
  }

  async write (path: SegmentPath, bytes: Uint8Array): Promise<void> { await this.owner.write({ path, bytes: copyOf(bytes) }) }

  async sync (folder: string): Promise<void> { await this.owner.write({ synced: folder }) }

  open (path: SegmentPath): boolean { return this.contents.has(path) }

  read (path: SegmentPath, from: number, to: number): Uint8Array | undefined {
    this.owner.assertUsable()
    return this.contents.get(path)?.subarray(from, to)
  }

  async warm (): Promise<void> {}

  close (): void {}

  async delete (path: SegmentPath): Promise<void> { await this.owner.write({ path }) }

  async deleteFolder (folder: string): Promise<void> {
    const names = await this.list(folder)
    for (const name of names) await this.delete(`${folder}/${name}`)
    if (names.length > 0 || [...this.#durable.keys()].some(path => folderOf(path) === folder)) await this.sync(folder)
  }
}
