import { BackupStore } from '../../../src/backup/store/index.js'
import { missingFile } from '../../../src/backup/store/target.js'
import type { SimNode } from './sim-node.js'
import type { World } from './world.js'
import type { Target } from '../../../src/backup/store/target.js'
import type { NodeStorage } from '../../../src/node/assemble-node.js'
import type { DataDisk } from '../../../src/health/space/node-space.js'

const RESERVE = 512 << 20
/** Values of `freeBytes` of a node for each state of its disk. */
export const FREE = { ok: 20 * RESERVE, short: RESERVE / 2, full: RESERVE / 8 }
/** Time that a place of backups takes to store a file, in ms. */
const WRITE_MS = 20

/** A simulated store has no journal and no tables, so only its logs and segments can shrink. The story decides how much space is free. */
const NO_FILES: Omit<DataDisk['store'], 'segments'> = {
  failure: undefined,
  journalUsage: { fileBytes: 0, liveBytes: 0, writtenBytes: 0 },
  shrinkJournal: async () => {},
  releaseFiles: async () => {},
  heldFiles: async () => undefined,
  findGarbage: async () => [],
  compactGarbage: async () => {}
}

/** The files in the places of backups, which all nodes share, by their full paths. */
export type BackupFiles = Map<string, readonly Uint8Array[]>

/** Returns the disk of the current process of a node, and its way to the places of backups. */
export function simulatedStorage (world: World, node: SimNode): NodeStorage {
  const { alive: life } = node
  const store = node.disk.open(life)
  return {
    store,
    disk: {
      dataDir: node.name,
      store: { ...NO_FILES, segments: store.segments },
      eraseOldRows: async () => {},
      limitRewrites: hasRoom => { store.segments.hasRoom = async bytes => await hasRoom(bytes, store.segments.held.bytes > 0) },
      reserveBytes: RESERVE,
      measure: async () => node.freeBytes === undefined ? undefined : { freeBytes: node.freeBytes, totalBytes: 2 * FREE.ok },
      workingBytes: async () => 0,
      directoryBytes: async () => 0
    },
    openTarget: to => new BackupStore(simulatedTarget(world.backupFiles, to, async () => { await life.sleep(WRITE_MS) }))
  }
}

/** A file is stored when `whenWritten` resolves, so a process that dies before leaves none. */
export function simulatedTarget (files: BackupFiles, to: string, whenWritten = async (): Promise<void> => {}): Target {
  const locate = (path: string): string => `${to}/${path}`
  async function * piecesOf (pieces: readonly Uint8Array[] | undefined, path: string): AsyncGenerator<Uint8Array> {
    if (pieces === undefined) throw missingFile(locate(path))
    yield * pieces
  }
  return {
    locate,
    list: async prefix => [...files].filter(([full]) => full.startsWith(locate(prefix))).map(([full, pieces]) => {
      return { path: full.slice(to.length + 1), bytes: pieces.reduce((sum, { length }) => sum + length, 0), modifiedAt: 0 }
    }),
    read: path => piecesOf(files.get(locate(path)), path),
    write: async (path, source, { check }) => {
      const pieces: Uint8Array[] = []
      for await (const piece of source) pieces.push(new Uint8Array(piece))
      await check?.(piecesOf(pieces, path))
      await whenWritten()
      files.set(locate(path), pieces)
    },
    remove: async path => { files.delete(locate(path)) },
    removeLeftovers: async () => {}
  }
}
