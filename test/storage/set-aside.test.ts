import { describe, expect, it } from 'vitest'
import { KvMachine } from '../../src/kv/kv-machine.js'
import { openGroupStorage } from '../../src/storage/group/group-storage.js'
import { KeyLayout, machinePrefix, nodeKey } from '../../src/storage/keys.js'
import { MemoryOrderedStore } from '../../src/storage/node/memory-store.js'
import { contents, entry, kvPut, ManualTimers } from '../machine/support.js'
import { dumpRows, idOf, ids, Lines, NEW, OLD, populate, ring } from './at-rest-support.js'
import { bytes, command, commands, config, identity, NAMESPACE, store, text, write } from './support.js'
import type { KeyRing } from '../../src/crypto/index.js'
import type { GroupStorage, OrderedStore } from '../../src/storage/types.js'

const hex = (id: Uint8Array): string => Buffer.from(id).toString('hex')
const CLUSTER = hex(identity.clusterId)
const removal = { reason: 'removed from the group', at: 1_700_000_000_000, rejoin: identity.clusterId }

let opened = 0
const open = async (on: OrderedStore, keys?: KeyRing, log?: Lines['log']): Promise<GroupStorage> =>
  await openGroupStorage(on, NAMESPACE, { randomId: ids(10_000 + ++opened), ...(keys !== undefined ? { keys } : {}), ...(log !== undefined ? { log } : {}) })

/** Waits for running deletions, by starting one that finds nothing. */
const deleted = async (group: GroupStorage): Promise<void> => { await group.dropSetAside('no incarnation') }

/** Ends a membership, and starts the next one. */
async function removed (group: GroupStorage, on: OrderedStore, options: Parameters<GroupStorage['setAside']>[0] = removal, keys?: KeyRing): Promise<GroupStorage> {
  await group.setAside(options)
  await group.close()
  return await open(on, keys)
}

async function slotsOf (on: OrderedStore): Promise<string[]> {
  return [...new Set((await dumpRows(on)).map(([key]) => (text(key) as string).split('/')[0]))].sort()
}

describe('data that is set aside', () => {
  it('is not used by a new incarnation, which has neither the vote nor the rows of the old one', async () => {
    const on = new MemoryOrderedStore()
    const { group, kv } = await populate(on, undefined)
    expect(group.setAsideData).toEqual([])
    await kv.close()
    const next = await removed(group, on)
    expect(hex((next.identity as typeof identity).clusterId)).toBe(CLUSTER)
    expect(next.identity?.incarnation).not.toBe(identity.incarnation)
    expect(next.snapshots()).toEqual([])
    expect(await next.getStable('promise')).toBeUndefined()
    expect(await next.initial(0)).toMatchObject({ hardState: { term: 0, commit: 0 }, lastIndex: 0, entries: [] })
    const machine = new KvMachine({ store: on, namespace: NAMESPACE, slot: next.slot, vault: next.vault, clock: new ManualTimers() })
    await machine.open()
    expect(await contents(machine)).toEqual([])
    await machine.apply([entry(1, kvPut('k', 'new'))])
    await machine.close()
    expect(next.setAsideData).toEqual([{ clusterId: CLUSTER, incarnation: identity.incarnation, at: removal.at, reason: removal.reason }])
  })

  it('needs one small batch, even for much data', async () => {
    const on = new MemoryOrderedStore({ record: true })
    const group = await open(on)
    await group.create(identity, config(1, 1, 'a'))
    await store(group, on, write(Array.from({ length: 3_000 }, (_, i) => command(i + 2, 1))))
    const before = on.history.length
    await group.setAside(removal)
    expect(on.history.slice(before).map(({ ops, sync }) => [ops.length, sync])).toEqual([[2, true]])
  })

  it('leaves no identity if there is no group to join again', async () => {
    const on = new MemoryOrderedStore()
    const { group } = await populate(on, undefined)
    const next = await removed(group, on, { reason: 'left', at: 1 })
    expect(next.identity).toBeUndefined()
    await expect(next.setAside(removal)).rejects.toThrow(/no data to set aside/)
    await next.create({ ...identity, incarnation: 'ffffffffffffffff' }, config(1, 1, 'a'))
    expect((await open(on)).identity?.incarnation).toBe('ffffffffffffffff')
  })

  it('is kept for the last two memberships, and can be dropped', async () => {
    const on = new MemoryOrderedStore()
    let { group } = await populate(on, undefined)
    const incarnations: string[] = []
    for (let at = 1; at <= 4; at++) {
      incarnations.unshift((group.identity as typeof identity).incarnation)
      group = await removed(group, on, { ...removal, at })
      await store(group, on, write(commands(1, 3, 1), { term: 1, commit: 0 }))
    }
    await deleted(group)
    expect(group.setAsideData.map(({ incarnation, at }) => [incarnation, at])).toEqual([[incarnations[0], 4], [incarnations[1], 3]])
    expect(await slotsOf(on)).toEqual(['g2', 'g3', 'g4'])
    await group.dropSetAside(incarnations[0])
    expect(group.setAsideData.map(({ incarnation }) => incarnation)).toEqual([incarnations[1]])
    expect(await slotsOf(on)).toEqual(['g2', 'g4'])
    await group.dropSetAside()
    expect((await open(on)).setAsideData).toEqual([])
    expect(await slotsOf(on)).toEqual(['g4'])
    await group.close()
    await expect(group.dropSetAside()).rejects.toThrow(/join it again/)
  })

  it('is not displaced by memberships that have ended empty', async () => {
    const on = new MemoryOrderedStore()
    let { group } = await populate(on, undefined)
    const end = async (at: number, { hasData }: { hasData: boolean }): Promise<number[]> => {
      if (hasData) await store(group, on, write(commands(1, 3, 1), { term: 1, commit: 0 }))
      group = await removed(group, on, { ...removal, at })
      return group.setAsideData.map(old => old.at)
    }
    group = await removed(group, on, { ...removal, at: 1 })
    expect(await end(2, { hasData: false })).toEqual([2, 1])
    expect(await end(3, { hasData: false })).toEqual([3, 2, 1])
    expect(await end(4, { hasData: false })).toEqual([4, 3, 1])
    expect(await end(5, { hasData: true })).toEqual([5, 4, 1])
    expect(await end(6, { hasData: true })).toEqual([6, 5])
  })

  it.each([['in clear', undefined], ['sealed', ring(OLD)]])('leaves the old member or a new incarnation of its group, after a crash at any batch (%s)', async (_form, keys) => {
    const on = new MemoryOrderedStore({ record: true })
    let group = await open(on, keys)
    await group.create(identity, config(1, 1, 'a'))
    const votes = new Map<string, number>()
    const from = on.history.length
    for (let round = 1; round <= 4; round++) {
      await store(group, on, write(round === 1 ? commands(2, 9, 1) : commands(1, 9, 1), { term: 10 + round, vote: 'b', commit: 1 }))
      votes.set((group.identity as typeof identity).incarnation, 10 + round)
      // The deletion of the first membership needs more than one batch.
      const data = machinePrefix(NAMESPACE, group.slot)
      await on.batch(Array.from({ length: round === 1 ? 1_100 : 1 }, (_, i) => ({ type: 'put', key: Uint8Array.of(...data, i >> 8, i & 255), value: Uint8Array.of(1) })), { sync: true })
      group = await removed(group, on, removal, keys)
      if (round % 2 === 0) await deleted(group)
    }
    await group.dropSetAside()
    const { history } = on
    for (let k = from; k <= history.length; k++) {
      for (const kept of [history.slice(0, k), history.slice(0, k).filter(({ sync }) => sync)]) {
        const after = MemoryOrderedStore.replay(kept)
        const again = await open(after, keys)
        const { clusterId, incarnation } = again.identity as typeof identity
        expect(hex(clusterId), `after batch ${k}`).toBe(CLUSTER)
        const { hardState } = await again.initial(0)
        expect(hardState.term, `after batch ${k}`).toBe(hardState.vote !== undefined ? votes.get(incarnation) : incarnation === identity.incarnation ? 1 : 0)
        await deleted(again)
        // Only the current slot and those that are set aside are left.
        expect((await slotsOf(after)).length, `after batch ${k}`).toBe(1 + again.setAsideData.length)
        expect(again.setAsideData.length).toBeLessThanOrEqual(2)
        await again.close()
      }
    }
  })

  it('does not prevent a start if it is damaged', async () => {
    const on = new MemoryOrderedStore()
    const { group } = await populate(on, ring(OLD))
    await group.setAside(removal)
    await group.close()
    await on.batch([{ type: 'put', key: new KeyLayout(NAMESPACE).epochs, value: bytes('damage') }], { sync: true })
    const lines = new Lines()
    expect((await open(on, ring(OLD), lines.log)).identity).toBeDefined()
    expect(lines.all.join('\n')).toMatch(/error: data set aside: .* is damaged/)
  })
})

describe('encryption of data that is set aside', () => {
  const settled = async (group: GroupStorage): Promise<void> => {
    await expect.poll(() => group.atRest.plain || group.atRest.needs.length > 1, { interval: 1 }).toBe(false)
  }

  it('is sealed with the new key after a rotation', async () => {
    const on = new MemoryOrderedStore()
    const { group } = await populate(on, ring(OLD))
    await group.setAside(removal)
    await group.close()
    const keys = ring(OLD)
    const next = await open(on, keys)
    expect(next.atRest.needs).toEqual([idOf(OLD)])
    keys.add(NEW)
    keys.use(idOf(NEW))
    await expect.poll(() => next.atRest.needs, { interval: 1 }).toEqual([idOf(NEW)])
    await next.close()
    const lines = new Lines()
    const last = await open(on, ring(NEW), lines.log)
    expect(lines.all.filter(line => line.startsWith('error'))).toEqual([])
    expect(last.atRest.needs).toEqual([idOf(NEW)])
    await last.close()
  })

  it('starts when a namespace is first opened with a key', async () => {
    const on = new MemoryOrderedStore()
    const { group, kv } = await populate(on, undefined, 'in clear')
    await kv.close()
    const next = await removed(group, on)
    await next.close()
    const holds = async (): Promise<boolean> => (await dumpRows(on)).some(([, value]) => Buffer.from(value).includes('in clear'))
    expect(await holds()).toBe(true)
    const encrypted = await open(on, ring(OLD))
    expect(encrypted.atRest.plain).toBe(true)
    await settled(encrypted)
    expect(await holds()).toBe(false)
    expect(encrypted.setAsideData).toHaveLength(1)
    await encrypted.close()
  })

  it('does not prevent a start if its key is missing', async () => {
    const on = new MemoryOrderedStore()
    const { group } = await populate(on, ring(OLD))
    await group.setAside(removal)
    await group.close()
    const lines = new Lines()
    const next = await open(on, ring(NEW), lines.log)
    expect(hex((next.identity as typeof identity).clusterId)).toBe(CLUSTER)
    expect(lines.all.join('\n')).toContain(`error: data set aside: ${NAMESPACE}`)
    expect(next.atRest.needs).toEqual([idOf(NEW)])
    await next.close()
  })
})

describe('a directory of an earlier version', () => {
  const rejoin = { type: 'put', key: nodeKey(`rejoin${NAMESPACE}`), value: identity.clusterId } as const

  it('gets a new incarnation if the deletion of a removed member was interrupted', async () => {
    const on = new MemoryOrderedStore()
    const { group } = await populate(on, undefined)
    await group.close()
    const keys = new KeyLayout(NAMESPACE)
    await on.batch([rejoin, { type: 'put', key: keys.destroying, value: Uint8Array.of(1) }, { type: 'del', key: keys.identity }, { type: 'del', key: keys.hardState }], { sync: true })
    const next = await open(on)
    expect(hex((next.identity as typeof identity).clusterId)).toBe(CLUSTER)
    expect(next.slot).toBe(0)
    expect(await next.initial(0)).toMatchObject({ hardState: { term: 0, commit: 0 }, lastIndex: 0 })
  })

  it('keeps the old member if its deletion had not started', async () => {
    const on = new MemoryOrderedStore()
    const { group } = await populate(on, undefined)
    await group.close()
    await on.batch([rejoin], { sync: true })
    expect((await open(on)).identity).toEqual(identity)
  })
})
