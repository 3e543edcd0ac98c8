import { setImmediate as turn } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { silentLog } from '../../src/base/log.js'
import { errorFromWire, NamespaceDeletedError } from '../../src/errors.js'
import { Deletions, MemoryOrderedStore, openGroupStorage } from '../../src/storage/index.js'
import { nodeKey } from '../../src/storage/keys.js'
import { failureOf } from '../../src/wire/index.js'

const NAME = '/raft/a'
const clusterId = new Uint8Array(32).fill(1)

/** Writes a namespace with one slot that is set aside and one in use. */
async function fill (store: MemoryOrderedStore, namespace: string): Promise<void> {
  const first = await openGroupStorage(store, namespace)
  await first.create({ clusterId, incarnation: '1'.repeat(16) })
  await first.setAside({ reason: 'removed', at: 1, rejoin: clusterId })
  await first.close()
  await (await openGroupStorage(store, namespace)).close()
}

async function whenErased (store: MemoryOrderedStore): Promise<void> {
  while (await store.get(nodeKey(`erasing${NAME}`)) !== undefined) await turn()
}

describe('Deletions', () => {
  it.each(['record', 'drop', 'discard'] as const)('%s leaves all data or none, after a crash at any write', async step => {
    const store = new MemoryOrderedStore({ record: true })
    await fill(store, `${NAME}/other`)
    const others = store.size
    await fill(store, NAME)
    const [before, full] = [store.history.length, store.size]
    const deletions = new Deletions(store, silentLog)
    await deletions[step](NAME, clusterId)
    await whenErased(store)
    expect(store.history.length).toBeGreaterThan(before + 3)

    for (let count = before; count <= store.history.length; count++) {
      const crashed = MemoryOrderedStore.replay(store.history.slice(0, count))
      const restarted = new Deletions(crashed, silentLog)
      await restarted.start()
      await whenErased(crashed)
      const isMarked = count > before && step === 'record'
      expect([await restarted.has(clusterId), await restarted.hasName(NAME)]).toEqual([isMarked, isMarked])
      expect(await restarted.hasName(`${NAME}/other`)).toBe(false)
      expect(crashed.size).toBe(count === before ? full : others + (isMarked ? 2 : 0))
      await restarted.drop(NAME)
      expect(crashed.size).toBe(others)
    }
  })

  it.each(['before', 'after'])('let a namespace open at once, and keep its new group that is created %s the old data is erased', async when => {
    const store = new MemoryOrderedStore()
    await fill(store, NAME)
    const slow = Promise.withResolvers<void>()
    vi.spyOn(store, 'compact').mockImplementation(async () => { await slow.promise })
    const deletions = new Deletions(store, silentLog)
    await deletions.discard(NAME)
    await deletions.opening(NAME)
    const storage = await openGroupStorage(store, NAME)
    expect(storage.identity).toBeUndefined()
    const identity = { clusterId: new Uint8Array(32).fill(2), incarnation: '2'.repeat(16) }
    if (when === 'before') await storage.create(identity)
    slow.resolve()
    await whenErased(store)
    if (when === 'after') await storage.create(identity)
    await storage.close()
    const again = await openGroupStorage(store, NAME)
    expect([again.identity?.incarnation, again.setAsideData]).toEqual([identity.incarnation, []])
    await again.close()
  })

  it('wait for their turn without a warning of a leak, however many there are', async () => {
    const store = new MemoryOrderedStore()
    const names = Array.from({ length: 20 }, (_, i) => `${NAME}/${i}`)
    for (const name of names) await fill(store, name)
    using warnings = vi.spyOn(process, 'emitWarning')
    const deletions = new Deletions(store, silentLog)
    await Promise.all(names.map(async name => { await deletions.drop(name) }))
    expect(store.size).toBe(0)
    expect(warnings).not.toHaveBeenCalled()
  })

  it('are reported to older peers with an error that they know', () => {
    const { name, message } = failureOf(new NamespaceDeletedError('gone'))
    expect(name).toBe('UnknownNamespaceError')
    expect(errorFromWire(name, message)).toEqual(new NamespaceDeletedError('gone'))
  })
})
