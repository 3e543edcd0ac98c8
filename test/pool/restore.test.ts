import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { openBackupStore } from '../../src/backup/store/index.js'
import { deleted, Directory, NODES, PRESENCE } from '../../src/pool/directory.js'
import { PoolRestorer } from '../../src/pool/restore/restorer.js'
import { A, B, C, sampleBackup } from '../backup/store/sample-backups.js'
import type { KeyValue, PoolRestoreResult, TxnOperation } from '../../src/api/api.js'
import type { Placement } from '../../src/pool/directory.js'
import type { RestorerInit } from '../../src/pool/restore/restorer.js'

const POOL = '/raft/tenants'
const namespace = `${POOL}/anna`
const ready: Placement = { state: 'ready', id: B, nodes: ['a'], arriving: [], leaving: [] }

/** Returns the directory of a pool of one node. An adoption ends as soon as its backup is sent. */
function directoryWith (placement: Placement, written: TxnOperation[] = []): Directory {
  const txn = async ({ then }: { then: TxnOperation[] }): Promise<object> => ({ succeeded: true, revision: written.push(...then) })
  const directory = new Directory({ namespace: POOL, txn } as unknown as KeyValue)
  const rows = { [NODES]: { addresses: [], backups: true, version: 2 }, [PRESENCE]: { copies: 1, version: 2 } }
  const change = directory.change.bind(directory)
  return Object.assign(directory, {
    read: async () => ({ value: { replicas: 1 }, revision: 1 }),
    readAll: async (prefix: keyof typeof rows) => new Map([['a', { value: rows[prefix], revision: 1 }]]),
    placement: async () => ({ value: placement, revision: 1 }),
    change: async (...args: Parameters<Directory['change']>) => {
      const [,, after] = args
      placement = after.adoption?.backup === undefined ? after : { ...ready, id: after.adoption.id }
      return await change(...args)
    }
  })
}

describe('the restore of a pool whose name has two groups with backups', () => {
  let from: string
  beforeEach(async () => {
    from = await mkdtemp(join(tmpdir(), 'raftmesh-restore-'))
    await openBackupStore(from).add(sampleBackup({ namespace, clusterId: A, index: 100, createdAt: Date.now() - 2_000 }))
    await openBackupStore(from).add(sampleBackup({ namespace, clusterId: B, index: 3 }))
  })
  afterEach(async () => { await rm(from, { recursive: true }) })

  const restore = async (placement: Placement, replace: boolean): Promise<PoolRestoreResult[]> => await new PoolRestorer({
    directory: directoryWith(placement),
    clock: { now: () => 0, wall: () => 0 },
    random: () => 0,
    reach: async () => true,
    adoption: { newId: () => 'd'.repeat(16), send: async () => {} },
    keysOf: () => undefined
  } as unknown as RestorerInit).restoreAll({ from, replace })
  const failure = (text: RegExp): object[] => [{ outcome: 'failed', error: { message: expect.stringMatching(text) } }]

  it('advises replace if a program has opened the name too early', async () => {
    expect(await restore(ready, false)).toMatchObject(failure(/exists already.*replace/))
  })

  it('brings the lost group back with replace', async () => {
    expect(await restore(ready, true)).toMatchObject([{ outcome: 'restored', backup: { clusterId: A } }])
  })

  it.each<[string, Placement]>([
    ['is the older one', { ...ready, id: A }],
    ['is a third one', { ...ready, id: C }],
    ['was recovered', { ...ready, adopted: { at: 0, replaced: [] } }]
  ])('does not choose if the present group %s', async (_what, placement) => {
    expect(await restore(placement, true)).toMatchObject(failure(/Choose one by its cluster id/))
  })
})

describe('the deletion of a restored name', () => {
  const marked = async (source: string): Promise<string[]> => {
    const origin = { namespace: source, clusterId: A, createdAt: new Date(0).toISOString() }
    const value: Placement = { ...ready, adopted: { at: 0, origin, replaced: [C] } }
    const written: TxnOperation[] = []
    await directoryWith(value, written).change('anna', { value, revision: 1 }, deleted(value), {})
    return written.flatMap(operation => /deleted\/(\w+)"/.exec(JSON.stringify(operation))?.[1] ?? []).sort()
  }

  it('marks its earlier groups too', async () => { expect(await marked(namespace)).toEqual([A, B, C]) })

  it('does not mark another namespace that the backup came from', async () => { expect(await marked(`${POOL}/bert`)).toEqual([B, C]) })
})
