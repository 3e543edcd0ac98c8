import { describe, expect, it } from 'vitest'
import { byteString } from '../../../src/base/bytes.js'
import { CopyOnWriteStore, openEndedStorage, openGroupStorage } from '../../../src/storage/index.js'
import { factsOf, openMachine, restore, rowsLog } from '../../kv/store/support.js'
import { idOf, Lines, NEW, OLD, rewritten, ring } from '../at-rest-support.js'
import { collect, config, identity, NAMESPACE, settled } from '../support.js'
import { afterEachWrite, cloneStore, storedBytes, storedPages, tinyStore, unlessPoisoned } from './support.js'
import type { KeyRing } from '../../../src/crypto/index.js'
import type { KvMachine } from '../../../src/kv/kv-machine.js'
import type { GroupStorage, MemoryOrderedStore, OrderedStore } from '../../../src/storage/index.js'
import type { Facts } from '../../kv/store/support.js'

const LOG = rowsLog(1, 14)
const STORED = 7
const DONE = { needs: [idOf(NEW)], plain: false }

interface Opened { readonly group: GroupStorage, readonly machine: KvMachine }

async function open (store: OrderedStore, keys?: KeyRing): Promise<Opened> {
  const group = await openGroupStorage(store, NAMESPACE, { keys })
  return { group, machine: await openMachine(store, { vault: group.vault, slot: group.slot }) }
}

async function flushEach (machine: KvMachine, to: number): Promise<void> {
  for (const entry of LOG.slice(machine.appliedIndex, to)) {
    await machine.apply([entry])
    await machine.flush()
  }
}

/** Starts a new namespace, which has files and small segments. */
async function filled (keys?: KeyRing): Promise<Opened & { store: MemoryOrderedStore, facts: Facts }> {
  const store = tinyStore()
  const { group, machine } = await open(store, keys)
  await group.create(identity, config(1, 1, 'a'))
  await flushEach(machine, STORED)
  await settled()
  return { store, group, machine, facts: await factsOf(machine) }
}

async function factsAt (index: number): Promise<Facts> {
  const twin = await openMachine(tinyStore())
  await twin.apply(LOG.slice(0, index))
  return await factsOf(twin)
}

/** Returns the sealed bytes of all files and pages. Bytes that are sealed with a new key are different. */
async function sealedParts (store: MemoryOrderedStore): Promise<Set<string>> {
  return new Set([...store.files.contents.values(), ...(await storedPages(store)).map(([, value]) => value)].map(part => byteString(part)))
}

/** Checks what a power cut would leave: none of the old segments, and a state that needs only the new key. */
async function expectRenewed (store: MemoryOrderedStore, old: Set<string>, facts: Facts): Promise<void> {
  const after = store.crash()
  expect((await sealedParts(after)).intersection(old).size).toBe(0)
  const copy = new CopyOnWriteStore(after)
  const { vault } = await openEndedStorage(copy, NAMESPACE, 0, { keys: ring(NEW) })
  expect(await factsOf(await openMachine(copy, { vault }))).toEqual(facts)
}

async function untilDone (group: GroupStorage): Promise<void> {
  await expect.poll(() => group.atRest, { interval: 2, timeout: 10_000 }).toMatchObject(DONE)
}

describe.each([['no key', undefined], ['another key', OLD]])('segments that were written with %s', (_, key) => {
  const stopped = async ({ isSetAside = false } = {}): Promise<{ store: MemoryOrderedStore, facts: Facts, old: Set<string> }> => {
    const { store, group, machine, facts } = await filled(key && ring(key))
    await machine.close()
    if (isSetAside) await group.setAside({ reason: 'left', at: 1 })
    await group.close()
    const old = await sealedParts(store)
    expect(store.files.contents.size).toBeGreaterThan(0)
    expect(old.size).toBeGreaterThan(store.files.contents.size)
    return { store, facts, old }
  }

  it('all get new keys before the old state ends, after a crash at any step', async () => {
    const { store: start, facts, old } = await stopped()
    const work = async (store: OrderedStore): Promise<void> => { await rewritten(await open(store, ring(NEW, OLD))) }
    let steps = 0
    for await (const { after } of afterEachWrite(start, async store => { await work(store).catch(unlessPoisoned) })) {
      await work(after)
      await expectRenewed(after, old, facts)
      steps++
    }
    expect(steps).toBeGreaterThan(10)
  })

  it('get new keys if they were set aside', async () => {
    const { store, facts, old } = await stopped({ isSetAside: true })
    await untilDone((await open(store, ring(NEW, OLD))).group)
    await expectRenewed(store, old, facts)
  })

  it.each(['damaged', 'missing'])('do not keep the old state if they were set aside and a file is %s', async kind => {
    const [{ store }, lines] = [await stopped({ isSetAside: true }), new Lines()]
    const [[path, intact]] = store.files.contents
    store.files.land({ path, bytes: kind === 'missing' ? undefined : intact.with(20, ~intact[20]) })
    await untilDone(await openGroupStorage(store, NAMESPACE, { keys: ring(NEW, OLD), log: lines.log }))
    await settled()
    expect(lines.all.join()).toContain('1 records on this node could not be opened')
  })
})

describe('a change of the key in a running namespace', () => {
  it('keeps the rows that were written since the namespace was created', async () => {
    const keys = ring(OLD)
    const { store, group, machine, facts } = await filled(keys)
    const old = await sealedParts(store)
    keys.use(keys.add(NEW))
    await rewritten({ group })
    expect([group.atRest, await factsOf(machine)]).toMatchObject([DONE, facts])
    await expectRenewed(store, old, facts)
  })

  it('works at every moment of writes and of a restore', async () => {
    const [{ store: start }, sent, last] = [await filled(ring(OLD)), await factsAt(11), await factsAt(LOG.length)]
    for (let step = 1, isLate = false; !isLate; step += 3) {
      const keys = ring(OLD)
      const store: MemoryOrderedStore = await cloneStore(start, { beforeWrite: (_, number) => { if (number === step) keys.use(keys.add(NEW)) } })
      const old = await sealedParts(store)
      const { group, machine } = await open(store, keys)
      await flushEach(machine, 9)
      await restore(machine, store, sent)
      await flushEach(machine, LOG.length)
      isLate = keys.current.id !== idOf(NEW)
      keys.use(keys.add(NEW))
      await rewritten({ group })
      expect([group.atRest, await factsOf(machine)], `step ${step}`).toMatchObject([DONE, last])
      await expectRenewed(store, old, last)
    }
  })

  it('needs the old key as long as a view reads an old segment', async () => {
    const keys = ring(OLD)
    const { store, group, machine, facts } = await filled(keys)
    const [old, snapshot] = [await sealedParts(store), await machine.snapshot()]
    keys.use(keys.add(NEW))
    for (let turn = 0; turn < 20; turn++) await settled()
    expect(store.segments.held.bytes).toBeGreaterThan(0)
    expect(group.atRest.needs).toContain(idOf(OLD))
    expect(Buffer.concat(await collect(snapshot.source)).toString('latin1')).toBe(facts.state)
    await snapshot.close()
    await untilDone(group)
    await expectRenewed(store, old, facts)
  })
})

describe('no segment is left after a power cut', () => {
  it('if data that was set aside is dropped', async () => {
    const { store, group, machine } = await filled()
    await machine.close()
    await group.setAside({ reason: 'left', at: 1 })
    await (await openGroupStorage(store, NAMESPACE)).dropSetAside()
    expect(await storedBytes(store.crash())).toBe(0)
  })

  it('if a slot is abandoned', async () => {
    const store = tinyStore()
    const { group, machine } = await open(store)
    await group.create(identity)
    await restore(machine, store, await factsAt(STORED))
    await machine.close()
    expect(store.files.contents.size).toBeGreaterThan(0)
    await group.abandon(identity.clusterId)
    expect(await storedBytes(store.crash())).toBe(0)
  })
})
