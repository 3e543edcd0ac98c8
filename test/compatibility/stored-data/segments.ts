/** The fixture with segments of format 7: files, compressed and plain pages, several runs with deletions, and a backup with a whole segment. */
import { createHash } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { dataFolder, ENCRYPTION_KEY, startNode } from './nodes.js'
import type { Raftmesh } from '../old-version.js'

export const SEGMENTS = { dataDir: join(dataFolder(7), 'segments'), backup: join(dataFolder(7), 'segments.backup'), namespace: '/raft/segments' }
export const SEGMENT_OPTIONS = { preset: 'local', encryptionKey: ENCRYPTION_KEY } as const

const noise = (seed: string, bytes: number): string => createHash('shake128', { outputLength: bytes }).update(seed).digest('latin1')
const series = (prefix: string, length: number, value: (key: string) => string): Array<[string, Uint8Array]> =>
  Array.from({ length }, (_, i) => [`${prefix}/${1_000 + i}`, Buffer.from(value(`${prefix}${i}`), 'latin1')])

/** The keys in the backup, in order. */
export const FIRST_ROWS = [...series('random', 600, key => noise(key, 450)), ...series('text', 1_000, key => `${key} `.repeat(120))]
const DELETED = FIRST_ROWS.slice(10, 20).map(([key]) => key)
const ADDED = series('unfolded', 40, key => noise(key, 500))
/** The keys in the directory. */
export const LAST_ROWS = [...FIRST_ROWS.filter(([key]) => !DELETED.includes(key)), ...ADDED]

export async function writeSegments (raftmesh: Raftmesh): Promise<void> {
  await using node = await startNode(raftmesh, SEGMENTS.dataDir)
  const cluster = await node.join(SEGMENTS.namespace, { ...SEGMENT_OPTIONS, bootstrap: { mode: 'force' } })
  await cluster.batch(FIRST_ROWS.map(([key, value]) => ({ type: 'set', key, value })))
  await cluster.compact((await cluster.delete('nothing')).revision)
  await node.compact()
  await writeFile(SEGMENTS.backup, cluster.backup())
  await cluster.batch([...DELETED.map(key => ({ type: 'delete', key } as const)), ...ADDED.map(([key, value]) => ({ type: 'set', key, value } as const))])
}
