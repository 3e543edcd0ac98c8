import { describe, expect, it } from 'vitest'
import { DiskFullError, StoreCorruptError } from '../../../src/errors.js'
import { migrateSlot } from '../../../src/kv/index.js'
import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { forgetOldRows, markOldRows } from '../../../src/storage/group/old-rows.js'
import { CopyOnWriteStore, eraseOldRows, listOldRows, metaKey, openEndedStorage, openGroupStorage } from '../../../src/storage/index.js'
import { idOf, Lines, NEW, OLD, rewritten, ring } from '../../storage/at-rest-support.js'
import { afterEachWrite, cloneStore, NEVER, storedBytes, tinyStore, unlessPoisoned } from '../../storage/segments/support.js'
import { config, dump, identity, NAMESPACE } from '../../storage/support.js'
import { oldEntries, toOldFormat } from './old-format.js'
import { factsOf, openMachine, rowsLog } from './support.js'
import type { KeyRing } from '../../../src/crypto/index.js'
import type { KvMachine } from '../../../src/kv/kv-machine.js'
import type { GroupStorage, GroupStorageOptions, MemoryOrderedStore, OrderedStore, StoreOp } from '../../../src/storage/index.js'
import type { Facts } from './support.js'

const LOG = rowsLog(1, 12)
const STORED = 10

async function open (store: OrderedStore, keys?: KeyRing): Promise<{ group: GroupStorage, machine: KvMachine }> {
  const group = await openGroupStorage(store, NAMESPACE, { keys })
  return { group, machine: await openMachine(store, { vault: group.vault }) }
}

const marksOf = async (store: OrderedStore, freeBytes = Infinity): Promise<StoreOp[]> =>
  await markOldRows(Object.assign(store, { bytesIn: async () => 1_000 }), './data', freeBytes)

/** Returns a store of an older format, as a node has marked it. */
async function oldStore (keys?: KeyRing, { isTallied = true, isSetAside = false } = {}): Promise<{ store: MemoryOrderedStore, facts: Facts }> {
  const store = tinyStore()
  const { group, machine } = await open(store, keys)
  await group.create(identity, config(1, 1, 'a'))
  await machine.apply(LOG.slice(0, STORED))
  const facts = await factsOf(machine)
  await machine.close()
  await toOldFormat({ store, namespace: NAMESPACE, slot: 0, vault: group.vault }, { isTallied })
  if (isSetAside) await group.setAside({ reason: 'left', at: 1 })
  await group.close()
  await store.batch(await marksOf(store), { sync: true })
  return { store, facts }
}

const marks = async (store: OrderedStore): Promise<boolean[]> => (await listOldRows(store)).map(({ isMigrated }) => isMigrated)

describe.each([['plain', undefined], ['sealed', ring(OLD)]])('the migration of %s rows', (_, keys) => {
  it.each([true, false])('keeps the state, and erases the old rows only afterwards (with a tally: %s)', async isTallied => {
    const { store, facts } = await oldStore(keys, { isTallied })
    const before = await oldEntries(store)
    expect(new Set(before.map(([key]) => key[key.indexOf(0) + 11])).size).toBe(4)
    expect([await eraseOldRows(store, NEVER), await marks(store), await storedBytes(store)]).toEqual([false, [false], 0])
    const { machine } = await open(store, keys)
    expect([await factsOf(machine), await marks(store), await oldEntries(store)]).toEqual([facts, [true], before])
    expect([await eraseOldRows(store, NEVER), await marks(store), await oldEntries(store)]).toEqual([true, [], []])
    const restarted = (await open(await cloneStore(store), keys)).machine
    expect([await factsOf(restarted), restarted.leaseCount]).toEqual([facts, 1])
    const twin = await openMachine(tinyStore())
    await twin.apply(LOG)
    await machine.apply(LOG.slice(STORED))
    await machine.flush()
    expect(await factsOf(machine)).toEqual(await factsOf(twin))
  })

  it('erases old rows without a record, but only after a write has replaced them', async () => {
    const { store } = await oldStore(keys)
    await store.batch([{ type: 'del', key: metaKey(NAMESPACE, 0) }, forgetOldRows(NAMESPACE, 0)], { sync: true })
    await store.batch(await marksOf(store), { sync: true })
    const { machine } = await open(store, keys)
    expect([await eraseOldRows(store, NEVER), await marks(store)]).toEqual([false, [false]])
    await machine.apply(LOG)
    await machine.close()
    await open(store, keys)
    expect([await eraseOldRows(store, NEVER), await marks(store), await oldEntries(store)]).toEqual([true, [], []])
  })

  it('loses nothing and leaves nothing in a crash at any step', async () => {
    const { store: start, facts } = await oldStore(keys)
    const work = async (store: OrderedStore): Promise<void> => {
      await open(store, keys)
      await eraseOldRows(store, NEVER)
    }
    const whole = await cloneStore(start)
    await work(whole)
    const seen = new Set<boolean | undefined>()
    for await (const { after, step } of afterEachWrite(start, async store => { await work(store).catch(unlessPoisoned) })) {
      seen.add((await marks(after)).at(0))
      // A node finishes an erasure before it opens any namespace.
      await eraseOldRows(after, NEVER)
      expect(await factsOf((await open(after, keys)).machine), `step ${step}`).toEqual(facts)
      await eraseOldRows(after, NEVER)
      expect([await oldEntries(after), await marks(after), await storedBytes(after)], `step ${step}`).toEqual([[], [], await storedBytes(whole)])
    }
    expect(seen).toEqual(new Set([false, true, undefined]))
  })

  it.each(['damaged', 'missing'])('erases nothing if a row or a record is %s', async kind => {
    const { store: intact } = await oldStore(keys)
    const entries = await oldEntries(intact)
    for (const [key, value] of [entries[0], entries[30], ...entries.slice(-4)]) {
      const store = await cloneStore(intact)
      await store.batch([kind === 'missing' ? { type: 'del', key } : { type: 'put', key, value: value.with(-1, ~value[value.length - 1]) }], { sync: true })
      const before = await oldEntries(store)
      await expect(open(store, keys)).rejects.toThrow(StoreCorruptError)
      await eraseOldRows(store, NEVER)
      expect([await oldEntries(store), await marks(store), await storedBytes(store)]).toEqual([before, [false], 0])
    }
  })

  it('changes no row without room, and succeeds later', async () => {
    const { store, facts } = await oldStore(keys)
    let segments = 0
    store.segments.hasRoom = async () => ++segments !== 3
    await expect(open(store, keys)).rejects.toThrow(DiskFullError)
    expect([await marks(store), await storedBytes(store)]).toEqual([[false], 0])
    expect(await factsOf((await open(store, keys)).machine)).toEqual(facts)
  })

  it.each([true, false])('does not happen in a store that is only read (with a tally: %s)', async isTallied => {
    const { store: old, facts } = await oldStore(keys, { isTallied })
    const [store, twin] = [await cloneStore(old, { record: true }), await openMachine(tinyStore())]
    const { machine } = await open(new CopyOnWriteStore(store), keys)
    expect(await factsOf(machine)).toEqual(facts)
    await twin.apply(LOG)
    await machine.apply(LOG.slice(STORED))
    expect(await factsOf(machine)).toEqual(await factsOf(twin))
    await machine.close()
    expect(store.history).toEqual([])
  })
})

describe('the migration', () => {
  it.each([['plain', undefined], ['sealed', ring(OLD)]])('works together with a new key for %s rows', async (_, keys) => {
    const { store, facts } = await oldStore(keys)
    const { group, machine } = await open(store, ring(NEW, OLD))
    await eraseOldRows(store, NEVER)
    await rewritten({ group })
    expect(group.atRest).toMatchObject({ needs: [idOf(NEW)], plain: false })
    await machine.close()
    expect(await factsOf((await open(await cloneStore(store), ring(NEW))).machine)).toEqual(facts)
  })

  it('is refused before any change if the disk has no room for it', async () => {
    const { store } = await oldStore()
    const before = await dump(store)
    await expect(marksOf(store, 1_500)).rejects.toThrow(DiskFullError)
    expect([await marksOf(store, 2_500), await dump(store)]).toMatchObject([{ length: 1 }, before])
  })
})

describe('old rows that were set aside', () => {
  const migrateRows: GroupStorageOptions['migrateRows'] = async slot => { await migrateSlot(slot, { share: UNLIMITED_SHARE }) }

  async function start (store: OrderedStore, keys: KeyRing | undefined, lines = new Lines()): Promise<void> {
    const group = await openGroupStorage(store, NAMESPACE, { keys, migrateRows, log: lines.log })
    // It waits for the work in the background.
    await group.dropSetAside('no incarnation')
    await group.close()
    await eraseOldRows(store, NEVER)
  }

  async function setAsideFacts (store: OrderedStore, keys: KeyRing | undefined): Promise<Facts> {
    const copy = new CopyOnWriteStore(store)
    return await factsOf(await openMachine(copy, { vault: (await openEndedStorage(copy, NAMESPACE, 0, { keys })).vault }))
  }

  it.each([['plain', undefined], ['sealed', ring(OLD)]])('are migrated and erased if they are %s', async (_, keys) => {
    const { store, facts } = await oldStore(keys, { isSetAside: true })
    await start(store, keys)
    expect([await oldEntries(store), await marks(store), await setAsideFacts(store, keys)]).toEqual([[], [], facts])
  })

  it.each([['no key', undefined], ['another key', ring(NEW)]])('keep their mark with %s, until theirs is there', async (_, keys) => {
    const [{ store, facts }, lines] = [await oldStore(ring(OLD), { isSetAside: true }), new Lines()]
    const before = await oldEntries(store)
    await start(store, keys, lines)
    expect([await oldEntries(store), await marks(store)]).toEqual([before, [false]])
    expect(lines.all.join()).toContain(`is encrypted with key ${idOf(OLD)}`)
    await start(store, ring(NEW, OLD))
    expect([await oldEntries(store), await marks(store), await setAsideFacts(store, ring(NEW, OLD))]).toEqual([[], [], facts])
  })

  it('lose their mark when they are dropped', async () => {
    const { store } = await oldStore(undefined, { isSetAside: true })
    await (await openGroupStorage(store, NAMESPACE)).dropSetAside()
    expect([await oldEntries(store), await marks(store)]).toEqual([[], []])
  })
})
