import { expect, it } from 'vitest'
import { presets } from '../../../src/api/presets.js'
import { LeaseLostError, LeaseNotFoundError, RaftMeshError } from '../../../src/index.js'
import { clients, deleted, expectKept, outsiders, over, useLeaseGroup } from '../../api/lease-group.js'

useLeaseGroup()

it('a key is deleted after its holder ends, and not before', async () => {
  const [holder, other] = clients
  const lease = await holder.lease({ ttl: 4_000 })
  await holder.set('held', 'x', { lease: lease.id })
  await expectKept(other, 'held', lease)
  const gone = deleted(other, 'held')
  // The holder stops without revoking its lease.
  await outsiders[0].stop()
  expect(lease.signal.reason).toBeInstanceOf(LeaseLostError)
  await gone
  await expect(other.leases.keepAlive(lease.id)).rejects.toBeInstanceOf(LeaseNotFoundError)
  await expect(other.set('held', 'y', { lease: lease.id })).rejects.toBeInstanceOf(LeaseNotFoundError)
})

it('under a heavy write load, a lease that is renewed continues, and one that is not expires', async () => {
  const [holder, other] = clients
  await using lease = await holder.lease({ ttl: 4_000 })
  await holder.set('kept', 'x', { lease: lease.id })
  let loaded = true
  let written = 0
  const value = new Uint8Array(2_048)
  const load = Array.from({ length: 200 }, async (_, i) => {
    while (loaded && !over) {
      try {
        await other.set(`load/${i}`, value)
        written++
      } catch (error) {
        // A slow machine may lose its leader under this load. Leases must survive that, too.
        if (!(error instanceof RaftMeshError)) throw error
      }
    }
  })
  const { id } = await other.leases.grant({ ttl: 1_000 })
  await other.set('left', 'x', { lease: id })
  await deleted(holder, 'left')
  await expectKept(holder, 'kept', lease)
  loaded = false
  await Promise.all(load)
  expect(written).toBeGreaterThan(1_000)
})

it('a lease expires on time in an idle group', async () => {
  const [, other] = clients
  const ttl = 3_000
  /** Returns the time from the request for a lease until a watch reports the deletion of its key, in ms. */
  const lifetime = async (end?: (id: number) => Promise<unknown>): Promise<number> => {
    await using watch = await other.watch({ key: 'idle' })
    const start = performance.now()
    const { id } = await other.leases.grant({ ttl })
    await other.set('idle', 'x', { lease: id })
    await end?.(id)
    for await (const event of watch) if (event.type === 'delete') return performance.now() - start
    throw new Error('the watch has ended before the deletion')
  }
  const revoke = async (id: number): Promise<unknown> => await other.leases.revoke(id)

  const revokedBefore = await lifetime(revoke)
  const { term } = await other.members()
  const expired = await lifetime()
  const elections = (await other.members()).term - term
  // A lease that is revoked at once shows how long the same writes and the event take on this machine.
  const overhead = Math.max(revokedBefore, await lifetime(revoke))

  const { heartbeat, election } = presets.local
  const promised = ttl + 2 * heartbeat + elections * (ttl + 2 * election)
  console.warn(`expired after ${Math.round(expired)} ms, revoked after ${Math.round(overhead)} ms, ${elections} elections`)
  expect(expired).toBeGreaterThanOrEqual(ttl)
  // A tenth of the ttl allows for late timers, which a revocation does not measure.
  expect(expired).toBeLessThan(promised + 3 * overhead + ttl / 10)
})
