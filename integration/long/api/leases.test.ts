import { expect, it } from 'vitest'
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
  const { id } = await other.leases.grant({ ttl: 3_000 })
  await other.set('idle', 'x', { lease: id })
  await deleted(other, 'idle')
})
