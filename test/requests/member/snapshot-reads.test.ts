import { expect, it } from 'vitest'
import { SnapshotReads } from '../../../src/requests/member/snapshot-reads.js'
import { openGroupStorage } from '../../../src/storage/index.js'
import { MemoryOrderedStore } from '../../../src/storage/node/memory-store.js'
import { metaAt, pieces } from '../../machine/support.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { SnapshotReadsInit } from '../../../src/requests/member/snapshot-reads.js'

it('keeps a snapshot until the last of several backups has read it, and no longer', async () => {
  const storage = await openGroupStorage(new MemoryOrderedStore(), '/raft/kv')
  await storage.create({ clusterId: new Uint8Array(32), incarnation: '0'.repeat(16) })
  await storage.saveSnapshot(metaAt(1), pieces('state', 9), { retain: 1 })
  const group = { clusterId: new Uint8Array(32), snapshot: async () => {}, streamBackup: async () => undefined }
  const reads = new SnapshotReads({
    isInDoubt: () => false, makeSalvage: () => { throw new Error('No directory is lost') },
    member: { namespace: '/raft/kv', group } as unknown as SnapshotReadsInit['member'],
    reads: { barrier: async () => 1, diskFault: undefined },
    clock: new ManualClock(),
    storage: () => storage
  })
  const first = await reads.take({ timeoutMs: 1_000 })
  const second = await reads.take({ timeoutMs: 1_000 })
  await first.close?.()
  await storage.saveSnapshot(metaAt(2), pieces('newer', 9), { retain: 1 })
  expect(await second.chunk(0)).not.toHaveLength(0)
  await second.close?.()
  await storage.saveSnapshot(metaAt(3), pieces('newest', 9), { retain: 1 })
  expect(storage.snapshots().map(({ meta }) => meta.index)).toEqual([3])
})
