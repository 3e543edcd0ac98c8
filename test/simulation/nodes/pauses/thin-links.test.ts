import { describe, expect, it, vi } from 'vitest'
import { GroupStage } from './stage.js'
import { inMacrotask } from '../drain.js'
import type { Handle } from './stage.js'
import type { SimNode } from '../sim-node.js'
import type { Rates } from '../sockets.js'

/** A long transfer may take this many times as long as its bytes alone. */
const OVERHEAD = 1.25

describe.each(['client', 'follower'])('a %s on a thin link', place => {
  /** `other`: a handle of another namespace on the same node. */
  function begin (rates: Rates): { stage: GroupStage, node: SimNode, handle: Handle, other: Handle } {
    const stage = new GroupStage(1, { namespaces: 2, hasSockets: true })
    const [node] = place === 'client' ? stage.outsiders : stage.followers
    const [handle, other] = stage.await('the handles work', async () => await Promise.all(stage.world.plan.namespaces.map(async ({ name }) => {
      const opened = await stage.open(node, name)
      await opened.set('k', 'v')
      return opened
    })))
    stage.sockets.limit(node, rates)
    return { stage, node, handle, other }
  }

  it.each([[400_000, 500], [200_000, 250]])('sends a write of %i bytes at %i kbit/s once', async (bytes, up) => {
    await inMacrotask(() => {
      const { stage, node, handle } = begin({ up })
      const requests = vi.spyOn(node.shared.port, 'request')
      const { now } = stage
      stage.await('the write', async () => await handle.set('large', new Uint8Array(bytes)))
      expect(requests.mock.calls.filter(([, body]) => body.propose !== undefined)).toHaveLength(1)
      expect((stage.now - now) / (8 * bytes / up)).toSatisfy((ratio: number) => ratio > 1 && ratio < OVERHEAD)
    })
  })

  it('reads a large value without beginning again', async () => {
    await inMacrotask(() => {
      const { stage, node, handle } = begin({})
      const [bytes, down] = [400_000, 500]
      stage.await('the write', async () => await (await stage.open(stage.leader)).set('large', new Uint8Array(bytes)))
      stage.sockets.limit(node, { down })
      const { now } = stage
      expect(stage.await('the read', async () => await handle.get('large'))).toHaveLength(bytes)
      expect(stage.now - now).toBeLessThan(OVERHEAD * 8 * bytes / down)
    })
  })

  it('keeps a lock of another namespace during large writes', async () => {
    await inMacrotask(() => {
      const { stage, handle, other } = begin({ up: 1_000 })
      const lock = stage.await('the lock is held', async () => await other.lock('a'))
      stage.await('the writes', async () => await Promise.allSettled([1, 2, 3].map(async i => await handle.set(`${i}`, new Uint8Array(900_000)))))
      stage.pass(15_000)
      expect(lock.signal.reason).toBeUndefined()
    })
  })

  it('leaves a leader that freezes during an upload', async () => {
    await inMacrotask(() => {
      const { stage, handle } = begin({ up: 500 })
      const { leader } = stage
      const writing = handle.set('large', new Uint8Array(100_000))
      stage.pass(800)
      leader.alive.pause()
      stage.cut(leader, stage.members)
      stage.await('the write', async () => await writing)
    })
  })
})
