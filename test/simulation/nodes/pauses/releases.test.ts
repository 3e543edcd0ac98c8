import { describe, expect, it } from 'vitest'
import { GroupStage } from './stage.js'
import { inMacrotask } from '../drain.js'
import type { Handle } from './stage.js'

const REQUEST_MS = 10_000
/** Longer than any test, so that only a release ends a lease. */
const ttl = 600_000

type Holding = AsyncDisposable & ({ readonly key: Uint8Array } | { readonly id: number })

const holders: Record<string, (handle: Handle) => Promise<Holding>> = {
  lock: async handle => await handle.lock('a', { ttl }),
  permit: async handle => await handle.semaphore('a', 2).acquire({ ttl }),
  leadership: async handle => await handle.election('a').campaign('me', { ttl }),
  lease: async handle => await handle.lease({ ttl }),
  session: async handle => await handle.session({ ttl })
}

describe.each(['client', 'member'])('on a %s', place => {
  function begin (): { stage: GroupStage, handle: Handle, freeze: () => void, thaw: () => void } {
    const stage = new GroupStage(1)
    const node = place === 'client' ? stage.outsiders[0] : stage.leader
    const handle = stage.await('the handle opens', async () => await stage.open(node))
    const others = stage.members.filter(other => other !== node)
    return { stage, handle, freeze: () => { stage.cut(node, others) }, thaw: () => { stage.world.mesh.healAll() } }
  }

  it('`await using` waits for one timeout while no member answers, and its release goes on', async () => {
    await inMacrotask(() => {
      const { stage, handle, freeze, thaw } = begin()
      const held = stage.await('all are held', async () => await Promise.all(Object.values(holders).map(async hold => await hold(handle))))
      const exist = (): boolean[] => stage.await('the reads', async () => await Promise.all(held.map(async each => 'key' in each
        ? await handle.get(each.key) !== undefined
        : await handle.leases.keepAlive(each.id).then(() => true, (error: Error) => error.name !== 'LeaseNotFoundError'))))
      expect(exist()).not.toContain(false)
      freeze()
      const { now } = stage
      stage.await('the blocks end', async () => await Promise.all(held.map(async each => { await each[Symbol.asyncDispose]() })))
      expect(stage.now - now).toBeLessThan(1.1 * REQUEST_MS)
      stage.pass(3 * REQUEST_MS)
      thaw()
      stage.pass(REQUEST_MS)
      expect(exist()).not.toContain(true)
    })
  })

  it('`await using` waits for a release that is only slow', async () => {
    await inMacrotask(() => {
      const { stage, handle, freeze, thaw } = begin()
      const lock = stage.await('the lock is held', async () => await handle.lock('a', { ttl }))
      freeze()
      stage.world.scheduler.after(REQUEST_MS / 3, thaw)
      const { now } = stage
      stage.await('the block ends', async () => { await lock[Symbol.asyncDispose]() })
      expect(stage.now - now).toBeGreaterThan(REQUEST_MS / 3)
      expect(stage.await('the read', async () => await handle.get(lock.key))).toBeUndefined()
    })
  })

  it('the error of release() gives the time of all its tries', async () => {
    await inMacrotask(() => {
      const { stage, handle, freeze } = begin()
      const lock = stage.await('the lock is held', async () => await handle.lock('a', { ttl }))
      freeze()
      const { now } = stage
      const error = stage.await('the release fails', async () => await lock.release().catch((error: unknown) => error))
      const [, ms] = /\d tries took (\d+) ms in all/.exec(String(error)) ?? []
      expect(Number(ms) / (stage.now - now), String(error)).toBeCloseTo(1, 1)
    })
  })
})
