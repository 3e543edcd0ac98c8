import { describe, expect, it } from 'vitest'
import { emptyPolicy, encodePolicy } from '../../../src/access/policy.js'
import { encodeBackup, openBackup } from '../../../src/backup/backup-file.js'
import { verifyBackup } from '../../../src/backup/store/verify.js'
import { machineVersionOf } from '../../../src/base/machine-version.js'
import { BackupError, EncryptionKeyError, NotFoundError, StoreCorruptError } from '../../../src/errors.js'
import { KvMachine } from '../../../src/kv/index.js'
import { foundFromBackup } from '../../../src/recovery/restore/from-backup.js'
import { openSetAside } from '../../../src/recovery/restore/set-aside-group.js'
import { configurationEntry, newIdentity } from '../../../src/recovery/restore/restored-group.js'
import { setAsideBackup } from '../../../src/backup/member/set-aside-backup.js'
import { KeyLayout, MemoryOrderedStore, openGroupStorage } from '../../../src/storage/index.js'
import { contents, entry, kvDelete, kvPut } from '../../machine/support.js'
import { NEW, OLD, ring } from '../../storage/at-rest-support.js'
import { collect, command, commands, config, configuration, diskStore, identity, metaAt, NAMESPACE, store, stream, text, write } from '../../storage/support.js'
import type { KeyRing } from '../../../src/crypto/index.js'
import type { SetAsideOptions } from '../../../src/recovery/restore/set-aside-group.js'
import type { GroupStorage, OrderedStore, StoreOp } from '../../../src/storage/index.js'

const COPY = '/raft/copy'
const SELF = '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'
const LARGE = 'x'.repeat(5_000)

const open = async (on: OrderedStore, keys?: KeyRing): Promise<GroupStorage> => await openGroupStorage(on, NAMESPACE, keys === undefined ? {} : { keys })
const kvOf = (on: OrderedStore, log: GroupStorage): KvMachine => new KvMachine({ store: on, namespace: log.namespace, vault: log.vault, slot: log.slot, log })

async function setAside (group: GroupStorage): Promise<void> {
  await group.setAside({ reason: 'merged', at: 1_700_000_000_000, rejoin: identity.clusterId })
  await group.close()
}

/** Sets aside a KV that has applied index 3 and compacted index 2, whose log is committed up to 4, and ends at 6. */
async function endedKv (on: OrderedStore, keys?: KeyRing): Promise<void> {
  const group = await open(on, keys)
  const genesis = config(1, 1, 'a', 'b')
  await group.create(identity, genesis)
  const entries = [kvPut('gone', '1'), kvPut('large', LARGE), kvPut('certain', '3'), kvPut('late', '4'), kvDelete('gone')].map((op, i) => entry(i + 2, op))
  for (const each of entries) await store(group, on, write([each], { term: 1, commit: Math.min(each.index, 4) }))
  const kv = kvOf(on, group)
  await kv.open()
  await kv.apply([genesis, ...entries.slice(0, 2)])
  await kv.close()
  await group.saveCheckpoint(metaAt(3, 1, 'a', 'b'), { keepFrom: 3 })
  const ops: StoreOp[] = []
  group.compact(ops, 2, 1)
  await on.batch(ops, { sync: true })
  await setAside(group)
}

/** Sets aside a program's own state machine whose log is committed up to 4, and ends at 3,000. */
async function endedOwn (on: OrderedStore, snapshotAt?: number): Promise<void> {
  const group = await open(on)
  await group.create(identity, config(1, 1, 'a', 'b'))
  await store(group, on, write([...commands(2, 4, 1), config(5, 1, 'a'), ...commands(6, 3_000, 2)], { term: 2, commit: 4 }))
  if (snapshotAt !== undefined) await group.saveSnapshot(metaAt(snapshotAt, 1, 'a', 'b'), stream('state'), { retain: 1 })
  await setAside(group)
}

async function backUp (on: OrderedStore, options: SetAsideOptions = {}): Promise<Uint8Array[]> {
  await using group = await openSetAside(on, NAMESPACE, options)
  return await collect(setAsideBackup(NAMESPACE, group, options))
}

async function restore (file: Uint8Array[], keys?: KeyRing, on = new MemoryOrderedStore()): Promise<[OrderedStore, GroupStorage]> {
  const founding = { store: on, self: SELF, identity: newIdentity(), now: Date.now() }
  await foundFromBackup(founding, await openGroupStorage(on, COPY), await openBackup(stream(...file), keys))
  return [on, await openGroupStorage(on, COPY)]
}

async function restoredRows (file: Uint8Array[], keys?: KeyRing): Promise<Record<string, string>> {
  const kv = kvOf(...await restore(file, keys))
  await kv.open()
  const rows = Object.fromEntries(await contents(kv))
  await kv.close()
  return rows
}

describe('a backup of a KV that was set aside', () => {
  it.each([['in clear', undefined], ['sealed', ring(OLD)]])('has the whole log or its certain part, and writes nothing (%s)', async (_form, keys) => {
    const on = new MemoryOrderedStore({ record: true })
    await endedKv(on, keys)
    const batches = on.history.length
    const whole = await backUp(on, { keys })
    const header = await verifyBackup(stream(...whole), keys)
    expect(header).toMatchObject({ version: 1, revision: 5, setAside: { incarnation: identity.incarnation, index: 6, committed: 4, committedRevision: 3 } })
    expect(header.key?.id).toBe(keys?.current.id)
    expect(await restoredRows(whole, keys)).toEqual({ large: LARGE, certain: '3', late: '4' })
    expect(await restoredRows(await backUp(on, { keys, committedOnly: true }), keys)).toEqual({ gone: '1', large: LARGE, certain: '3' })
    expect(on.history).toHaveLength(batches)
  })

  it('needs the key of sealed data, and seals plain data if it gets a key', async () => {
    const [sealed, plain] = [new MemoryOrderedStore(), new MemoryOrderedStore()]
    await endedKv(sealed, ring(OLD))
    await expect(backUp(sealed)).rejects.toThrow(EncryptionKeyError)
    await expect(backUp(sealed, { keys: ring(NEW) })).rejects.toThrow(EncryptionKeyError)
    await endedKv(plain)
    const file = await backUp(plain, { keys: ring(NEW) })
    await expect(restoredRows(file)).rejects.toThrow(EncryptionKeyError)
    expect(await restoredRows(file, ring(NEW))).toMatchObject({ late: '4' })
  })

  it('is the same after the journal and the database were compacted', async () => {
    const on = await diskStore()
    await endedKv(on)
    await (await open(on)).close()
    await on.compact(new KeyLayout(NAMESPACE).all, { signal: new AbortController().signal })
    expect(await restoredRows(await backUp(on))).toEqual({ large: LARGE, certain: '3', late: '4' })
  })

  it('is of the newest membership with data, or of the chosen one', async () => {
    const on = new MemoryOrderedStore()
    await expect(backUp(on)).rejects.toThrow(NotFoundError)
    await endedKv(on)
    const second = await open(on)
    await store(second, on, write([config(1, 1, 'c'), entry(2, kvPut('second', 'yes'))], { term: 1, commit: 0 }))
    await setAside(second)
    await setAside(await open(on))
    expect(await restoredRows(await backUp(on))).toEqual({ second: 'yes' })
    expect(await restoredRows(await backUp(on, { incarnation: identity.incarnation.slice(0, 12) }))).toMatchObject({ late: '4' })
    await expect(backUp(on, { incarnation: 'none' })).rejects.toThrow(` or ${identity.incarnation}`)
    await expect(backUp(on, { committedOnly: true })).rejects.toThrow(/no entry that is known to be committed/)
  })

  it('fails if the log is damaged, or the signal is aborted', async () => {
    const on = new MemoryOrderedStore()
    await endedKv(on)
    await expect(backUp(on, { signal: AbortSignal.abort(new Error('stop')) })).rejects.toThrow('stop')
    await on.batch([{ type: 'del', key: new KeyLayout(NAMESPACE).logRecord(5) }], { sync: true })
    await expect(backUp(on)).rejects.toThrow(StoreCorruptError)
  })
})

describe("a backup of a program's own state machine that was set aside", () => {
  it.each([undefined, 3])('restores each command at its index and term, without the old members (snapshot: %s)', async snapshotAt => {
    const on = new MemoryOrderedStore()
    await endedOwn(on, snapshotAt)
    const file = await backUp(on)
    expect(await verifyBackup(stream(...file), undefined)).toMatchObject({ version: 2, setAside: { index: 3_000, committed: 4 } })
    const [, copy] = await restore(file)
    const { hardState, configurations } = await copy.initial(snapshotAt ?? 0)
    expect(hardState.commit).toBe(3_000)
    expect(hardState.term).toBeGreaterThan(1_000_000)
    expect(configurations).toMatchObject([{ configuration: { voters: [expect.stringContaining(SELF)] } }])
    const log = (await copy.read((snapshotAt ?? 0) + 1, Infinity)).filter(({ kind }) => kind === 'command')
    const plain = ({ index, term, time, data }: typeof log[number]): unknown => [index, term, time, text(data)]
    expect(log.map(plain)).toEqual([...commands((snapshotAt ?? 1) + 1, 4, 1), ...commands(6, 3_000, 2)].map(plain))
    const states = await Promise.all(copy.snapshots().map(async each => text(Buffer.concat(await collect(copy.openSnapshot(each))))))
    expect(states).toEqual(snapshotAt === undefined ? [] : ['state'])
  })

  it.each([[0, [[1, 1], [4, 2], [7, 3]]], [5, [[5, 2], [7, 3]]]])('keeps the index of each raise (snapshot: %s)', async (snapshotAt, expected) => {
    const on = new MemoryOrderedStore()
    const group = await open(on)
    const having = (machineVersion: number): ReturnType<typeof configuration> =>
      ({ ...configuration('a'), policy: encodePolicy({ ...emptyPolicy, machine: 'plain', machineVersion }) })
    const [first, second, third] = [1, 4, 7].map((index, i) => configurationEntry({ index, term: 1, time: 0 }, having(i + 1)))
    await group.create(identity, first)
    await store(group, on, write([...commands(2, 3, 1), second, ...commands(5, 6, 1), third, command(8, 1)], { term: 1, commit: 8 }))
    const meta = { ...metaAt(5, 1, 'a'), configuration: having(2), configurationIndex: 4 }
    if (snapshotAt > 0) await group.saveSnapshot(meta, stream('state'), { retain: 1 })
    await setAside(group)
    const [, copy] = await restore(await backUp(on))
    const { configurations } = await copy.initial(snapshotAt)
    expect(configurations.map(each => [each.index, machineVersionOf(each.configuration)])).toEqual(expected)
  })

  it('has the older format if no entry follows the snapshot', async () => {
    const on = new MemoryOrderedStore()
    await endedOwn(on, 4)
    expect(await verifyBackup(stream(...await backUp(on, { committedOnly: true })), undefined)).toMatchObject({ version: 1 })
  })

  it('keeps commands that look like those of the KV', async () => {
    const on = new MemoryOrderedStore()
    const group = await open(on)
    const policy = encodePolicy({ ...emptyPolicy, machine: 'plain' })
    await group.create(identity, configurationEntry({ index: 1, term: 1, time: 0 }, { ...configuration('a'), policy }))
    await store(group, on, write([entry(2, kvPut('k', 'v'))], { term: 1, commit: 2 }))
    await setAside(group)
    expect(await verifyBackup(stream(...await backUp(on)), undefined)).toMatchObject({ version: 2 })
  })

  it('is refused if its log is cut off, has a gap, or is followed by anything', async () => {
    const on = new MemoryOrderedStore()
    await endedOwn(on, 3)
    const file = await backUp(on)
    const { header, manifest, chunks } = await openBackup(stream(...file), undefined)
    const log = async function * (): AsyncGenerator<ReturnType<typeof commands>> { yield [command(5, 1)] }
    const withGap = await collect(encodeBackup(header, { ...manifest, lastIndex: 5 }, chunks, undefined, { log: log() }))
    for (const bad of [file.slice(0, -1), withGap, [...file, Uint8Array.of(0)]]) {
      await expect(verifyBackup(stream(...bad), undefined)).rejects.toThrow(BackupError)
      const target = new MemoryOrderedStore()
      await expect(restore(bad, undefined, target)).rejects.toThrow(BackupError)
      expect(target.size).toBe(0)
    }
  })
})
