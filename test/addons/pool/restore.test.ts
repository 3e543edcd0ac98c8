import { mkdtemp, rm, truncate } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { openBackupStore } from '../../../src/backup/store/index.js'
import { PoolAdmin } from '../../../src/addons/pool/admin.js'
import { deleted, Directory, NODES, OWN_RELEASE, PRESENCE } from '../../../src/addons/pool/directory.js'
import { PoolRestorer } from '../../../src/addons/pool/restore/restorer.js'
import { CHUNK_BYTES } from '../../../src/storage/group/chunks.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import { A, B, C, sampleBackup } from '../../backup/store/sample-backups.js'
import type { KeyValue, PoolRestoreResult, TxnOperation } from '../../../src/api/api.js'
import type { PoolAdminInit } from '../../../src/addons/pool/admin.js'
import type { NodeRecord, Placement, Presence } from '../../../src/addons/pool/directory.js'
import type { RestorerInit } from '../../../src/addons/pool/restore/restorer.js'

const POOL = '/raft/tenants'
const namespace = `${POOL}/anna`
const ready: Placement = { state: 'ready', id: B, nodes: ['a'], arriving: [], leaving: [] }

/** Returns the directory of a pool of one node. An adoption ends as soon as its backup is sent. */
function directoryWith (
  placement: Placement | undefined, written: TxnOperation[] = [], record: NodeRecord = { addresses: [], backups: true, version: 2 }
): Directory {
  const txn = async ({ then }: { then: TxnOperation[] }): Promise<object> => ({ succeeded: true, revision: written.push(...then) })
  const directory = new Directory({ namespace: POOL, txn } as unknown as KeyValue)
  const rows = { [NODES]: record, [PRESENCE]: { copies: 1, version: 2 } }
  const change = directory.change.bind(directory)
  return Object.assign(directory, {
    read: async () => ({ value: { replicas: 1 }, revision: 1 }),
    readAll: async (prefix: keyof typeof rows) => new Map([['a', { value: rows[prefix], revision: 1 }]]),
    restOf: async () => 0,
    placement: async () => placement === undefined ? undefined : { value: placement, revision: 1 },
    change: async (...args: Parameters<Directory['change']>) => {
      const [,, after] = args
      placement = after.adoption?.backup === undefined ? after : { ...ready, id: after.adoption.id }
      return await change(...args)
    }
  })
}

function restorerOf (directory: Directory, clock = new ManualClock()): PoolRestorer {
  return new PoolRestorer({
    directory,
    clock,
    random: () => 0,
    reach: async () => true,
    adoption: { newId: () => 'd'.repeat(16), send: async () => {} },
    keysOf: () => undefined
  } as unknown as RestorerInit)
}

/** Deletes `anna`. The admin makes a `Directory` of its own, so its calls are passed on to this one. */
async function deleteFrom (directory: Directory): Promise<boolean> {
  vi.spyOn(Directory.prototype, 'placement').mockImplementation(directory.placement)
  vi.spyOn(Directory.prototype, 'change').mockImplementation(directory.change)
  try {
    // The group's leader carries out the deletion while the admin watches.
    const watch = async (): Promise<object> => {
      const before = await directory.placement('anna', {})
      if (before !== undefined) await directory.change('anna', before, deleted(before.value), {})
      return { * [Symbol.iterator] () { yield {} }, async [Symbol.asyncDispose] () {} }
    }
    const init = { directory: Object.assign(directory.kv, { watch }) as unknown as PoolAdminInit['directory'], clock: new ManualClock(), random: () => 0 }
    return await new PoolAdmin(init).delete('anna')
  } finally {
    vi.restoreAllMocks()
  }
}

const markersIn = (written: TxnOperation[]): string[] => written.flatMap(operation => /deleted\/(\w+)"/.exec(JSON.stringify(operation))?.[1] ?? []).sort()

describe('the restore of a pool whose name has two groups with backups', () => {
  let from: string
  beforeEach(async () => {
    from = await mkdtemp(join(tmpdir(), 'raftmesh-restore-'))
    await openBackupStore(from).add(sampleBackup({ namespace, clusterId: A, index: 100, createdAt: Date.now() - 2_000 }))
    await openBackupStore(from).add(sampleBackup({ namespace, clusterId: B, index: 3 }))
  })
  afterEach(async () => { await rm(from, { recursive: true }) })

  const restore = async (placement: Placement, replace: boolean): Promise<PoolRestoreResult[]> => {
    return await restorerOf(directoryWith(placement)).restoreAll({ from, replace })
  }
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

describe('the restore of a name with one backup', () => {
  let from: string
  let path: string
  beforeEach(async () => {
    from = await mkdtemp(join(tmpdir(), 'raftmesh-restore-'))
    path = join(from, (await openBackupStore(from).add(sampleBackup({ namespace, clusterId: A, index: 100 }))).path)
  })
  afterEach(async () => { await rm(from, { recursive: true }) })

  it('names a damaged backup, and the one before it', async () => {
    const newer = await openBackupStore(from).add(sampleBackup({ namespace, clusterId: A, index: 200 }))
    await truncate(join(from, newer.path), 10)
    const [{ error }] = await restorerOf(directoryWith(undefined)).restoreAll({ from }) as Array<{ error: Error }>
    expect(error.message).toContain(newer.path)
    expect(error.message).toContain(`--backup ${basename(path)} (option backup)`)
  })

  it.each(['damaged', 'one of two rivals'])('leaves markers if the name is only reserved and is deleted: the backup is %s', async how => {
    if (how === 'damaged') await truncate(path, 10)
    else await openBackupStore(from).add(sampleBackup({ namespace, clusterId: B, index: 3 }))
    const written: TxnOperation[] = []
    const directory = directoryWith(undefined, written)
    expect(await restorerOf(directory).restoreAll({ from })).toMatchObject([{ outcome: 'failed' }])
    expect(await deleteFrom(directory)).toBe(true)
    expect(markersIn(written)).toEqual(how === 'damaged' ? [A] : [A, B])
  })

  it('waits for the nodes of a new pool', async () => {
    const [directory, clock] = [directoryWith(undefined), new ManualClock()]
    vi.spyOn(directory, 'nodes').mockResolvedValueOnce({ settings: { replicas: 1 }, records: new Map(), presence: new Map() })
    const restoring = restorerOf(directory, clock).restoreAll({ from })
    await vi.waitFor(async () => {
      await clock.advance(100)
      expect(directory.nodes).toHaveBeenCalledTimes(2)
    })
    expect(await restoring).toMatchObject([{ outcome: 'restored' }])
  })

  it('does not set a living group back to a drill that it has not seen yet', async () => {
    const origin = { kind: 'restore', from: A, at: 0, predecessors: [{ clusterId: A, index: 100 }] } as const
    await openBackupStore(from).add(sampleBackup({ namespace, clusterId: B, index: 6e13, origin }))
    const restorer = restorerOf(directoryWith({ ...ready, id: A }))
    await expect(restorer.restore('anna', { from, replace: true })).rejects.toThrow(/2 groups/)
    expect(await restorer.restoreAll({ from, replace: true })).toMatchObject([{ outcome: 'failed' }])
  })

  it('sets a name back that was restored before, once it has a later backup than its first', async () => {
    const origin = { namespace, clusterId: C, createdAt: new Date(0).toISOString() }
    const restorer = restorerOf(directoryWith({ ...ready, id: A, adopted: { at: Date.now(), origin, replaced: [] } }))
    expect(await restorer.restoreAll({ from, replace: true })).toMatchObject([{ outcome: 'skipped' }])
    await openBackupStore(from).add(sampleBackup({ namespace, clusterId: A, index: 200 }))
    expect(await restorer.restoreAll({ from, replace: true })).toMatchObject([{ outcome: 'restored' }])
  })

  it('leaves no marker if it is cancelled', async () => {
    await truncate(path, 10)
    const written: TxnOperation[] = []
    const restorer = restorerOf(directoryWith(undefined, written))
    await restorer.restoreAll({ from })
    expect(await restorer.cancelRestore('anna')).toBe(true)
    expect(markersIn(written)).toEqual([])
  })

  it.each([true, false])('waits for the first backup of the new group, and reports backedUp: %s', async comes => {
    const [directory, clock] = [directoryWith(ready), new ManualClock()]
    const read = directory.placement.bind(directory)
    let awaitsBackup = true
    directory.placement = async (...args) => {
      const found = await read(...args)
      return found === undefined || found.value.id === B ? found : { ...found, value: { ...found.value, adopted: { at: 0, replaced: [B], awaitsBackup } } }
    }
    let onWait = (): void => {}
    const waiting = new Promise<void>(resolve => { onWait = resolve })
    const restoring = restorerOf(directory, clock).restore('anna', { from, replace: true, onProgress: ({ step }) => { if (step === 'backup') onWait() } })
    await Promise.race([waiting, restoring])
    awaitsBackup = !comes
    await clock.advance(comes ? 1_000 : 61_000)
    expect((await restoring).backedUp).toBe(comes)
  })

  describe('while a node of an earlier release is in the pool', () => {
    const old = { name: 'north', addresses: [] }

    it('is refused with advice, as a recovery is, and changes nothing', async () => {
      const written: TxnOperation[] = []
      const restorer = restorerOf(directoryWith(ready, written, old))
      const refusal = { name: 'ProtocolVersionError', message: expect.stringMatching(/too old.*upgrade north$/) }
      await expect(restorer.restore('anna', { from, replace: true })).rejects.toMatchObject(refusal)
      await expect(restorer.restoreAll({ from, replace: true })).rejects.toMatchObject(refusal)
      await expect(restorer.recover('anna', { force: true })).rejects.toMatchObject(refusal)
      expect(written).toEqual([])
    })

    it.each([undefined, 8])('is refused if only the command set is older: %s', async commandSet => {
      const records = new Map([
        ['a', { value: { addresses: [], ...OWN_RELEASE }, revision: 1 }],
        ['b', { value: { ...old, ...OWN_RELEASE, commandSet }, revision: 1 }]
      ])
      const directory = directoryWith(ready)
      vi.spyOn(directory, 'nodes').mockResolvedValue({ ...await directory.nodes({}), records })
      await expect(restorerOf(directory).restore('anna', { from, replace: true })).rejects.toThrow(/too old.*upgrade north$/)
    })

    it('can be cancelled', async () => {
      const placement = { ...ready, adoption: { id: C, nodes: ['a'], at: 0 } }
      expect(await restorerOf(directoryWith(placement, [], old)).cancelRestore('anna')).toBe(true)
    })
  })
})

describe('the wait for the copies of a restored group', () => {
  const MINUTE = 60_000
  const up: Presence = { copies: 1, version: 2 }

  /** Restores a backup whose second copy arrives after `arrivesMs`. `second`: what the node of that copy reports. */
  async function outcomeOf (chunks: number, arrivesMs: number, second: Presence | undefined): Promise<string> {
    const clock = new ManualClock()
    const readyAt = clock.now() + arrivesMs
    const directory = directoryWith(undefined)
    const [placement, nodes] = [directory.placement.bind(directory), directory.nodes.bind(directory)]
    const isCopying = Promise.withResolvers<void>()
    directory.placement = async (...args) => {
      const found = await placement(...args)
      if (found?.value.state !== 'ready' || clock.now() >= readyAt) return found
      isCopying.resolve()
      return { ...found, value: { ...found.value, state: 'restoring', nodes: ['a', 'b'], arriving: ['b'] } }
    }
    directory.nodes = async options => {
      const rows = await nodes(options)
      return second === undefined ? rows : { ...rows, presence: new Map([...rows.presence, ['b', { value: second, revision: 1 }]]) }
    }
    const outcome = restorerOf(directory, clock).restore('anna', { from: sampleBackup({ namespace, chunks }) }).then(() => 'restored', String)
    await isCopying.promise
    await clock.advance(arrivesMs + MINUTE)
    return await outcome
  }

  it('goes on while the copies grow', async () => { expect(await outcomeOf(1, 5 * MINUTE, up)).toBe('restored') })

  it.each([['is down', undefined], ['makes no progress', { ...up, stuck: ['anna'] }]])('ends if a node %s', async (_, second) => {
    expect(await outcomeOf(1, 1.5 * MINUTE, second)).toMatch(/does not have its copies yet/)
  })

  it('leaves the founder of a large backup more time, also without onProgress', async () => {
    expect(await outcomeOf(Math.ceil(20e6 / CHUNK_BYTES), 1.5 * MINUTE, { ...up, stuck: ['anna'] })).toBe('restored')
  })
})

describe('the deletion of a restored name', () => {
  it('deletes the new group if the adoption has come first', async () => {
    const directory = directoryWith(ready)
    const change = directory.change.bind(directory)
    vi.spyOn(directory, 'change').mockImplementationOnce(async (name, before) => {
      await change(name, before, { ...ready, id: C, adopted: { at: 0, replaced: [B] } }, {})
      return undefined
    })
    expect(await deleteFrom(directory)).toBe(true)
    expect((await directory.placement('anna', {}))?.value.state).toBe('deleted')
  })

  const marked = async (source: string): Promise<string[]> => {
    const origin = { namespace: source, clusterId: A, createdAt: new Date(0).toISOString() }
    const value: Placement = { ...ready, adopted: { at: 0, origin, replaced: [C] } }
    const written: TxnOperation[] = []
    await directoryWith(value, written).change('anna', { value, revision: 1 }, deleted(value), {})
    return markersIn(written)
  }

  it('marks its earlier groups too', async () => { expect(await marked(namespace)).toEqual([A, B, C]) })

  it('does not mark another namespace that the backup came from', async () => { expect(await marked(`${POOL}/bert`)).toEqual([B, C]) })
})
