import { expect, it, vi } from 'vitest'
import { encodeBackup, openBackup } from '../../src/backup/backup-file.js'

it.each([true, undefined])('opening a backup warns only if it is disputed: %s', async disputed => {
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const manifest = { id: '0'.repeat(16), chunks: 1, bytes: 1, storedBytes: 1, digest: '0'.repeat(64), index: 1, term: 1, time: 1 }
  const chunks = (async function * () { yield Uint8Array.of(1) })()
  await openBackup(encodeBackup({ namespace: '/raft/a', clusterId: 'ab', createdAt: new Date().toISOString(), disputed }, manifest, chunks, undefined), undefined)
  expect(warn.mock.calls.map(([, options]) => options?.code)).toEqual(disputed === true ? ['RAFTMESH_DISPUTED_BACKUP'] : [])
})
