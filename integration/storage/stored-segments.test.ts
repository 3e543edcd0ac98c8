import { createReadStream } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { openBackup, stateIn } from '../../src/backup/backup-file.js'
import { KeyRing } from '../../src/crypto/index.js'
import * as raftmesh from '../../src/index.js'
import { splitKvSnapshot } from '../../src/kv/store/kv-snapshot.js'
import { copyDirectory, ENCRYPTION_KEY, startNode } from '../../test/compatibility/stored-data/nodes.js'
import { FIRST_ROWS, LAST_ROWS, SEGMENT_OPTIONS, SEGMENTS } from '../../test/compatibility/stored-data/segments.js'
import { temporaryDirectory } from '../../test/storage/support.js'

async function expectRows (dataDir: string, rows: typeof FIRST_ROWS): Promise<void> {
  await using node = await startNode(raftmesh, dataDir)
  const cluster = await node.join(SEGMENTS.namespace, { ...SEGMENT_OPTIONS, bootstrap: { mode: 'join' } })
  expect(await cluster.keys()).toEqual(rows.map(([key]) => key))
  // A lookup also needs the filter and the index.
  const values = await Promise.all(rows.map(async ([key]) => await cluster.get(key)))
  expect(rows.filter(([, value], i) => Buffer.compare(value, values[i] ?? new Uint8Array(0)) !== 0).map(([key]) => key)).toEqual([])
}

it('opens the segments of format 7', async () => {
  await expectRows(await copyDirectory(SEGMENTS.dataDir, join(await temporaryDirectory(), 'data')), LAST_ROWS)
})

it('restores a backup with a whole segment', async () => {
  const backup = await openBackup(createReadStream(SEGMENTS.backup), new KeyRing(ENCRYPTION_KEY))
  expect((await Array.fromAsync(splitKvSnapshot(stateIn(backup)))).flat().map(({ type }) => type)).toContain('segment')
  const dataDir = join(await temporaryDirectory(), 'data')
  await raftmesh.restoreGroup(createReadStream(SEGMENTS.backup), { dataDir, namespace: SEGMENTS.namespace, encryptionKey: ENCRYPTION_KEY })
  await expectRows(dataDir, FIRST_ROWS)
})
