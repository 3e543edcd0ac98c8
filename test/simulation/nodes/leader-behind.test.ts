import { afterEach, expect, it, vi } from 'vitest'
import { LeaseNotFoundError, NotAuthorizedError, QuotaExceededError } from '../../../src/errors.js'
import { encodeKvCommand } from '../../../src/kv/index.js'
import { numberOfKey } from '../../../src/recipes/shared/names.js'
import { inMacrotask } from './drain.js'
import { gatewayClient } from './gateway-client.js'
import { SimNetwork } from './sim-network.js'
import { hostOf, namespace, Triangle } from './triangle.js'

const ACK_DELAY_MS = 120
const { send } = SimNetwork.prototype

/** The Raft messages of the followers are slow, and all requests are quick. So a follower answers writes long before the leader applies them. */
class SlowAcks extends Triangle {
  /** A peer that may write only the keys under `own/`. Its requests arrive at the leader. */
  readonly strangerId = this.world.clients[0].peer
  readonly stranger = gatewayClient(this.leader, namespace.name, this.strangerId)

  constructor () {
    const network = { meanMs: 1, loss: 0, duplicate: 0, reorder: 0, quiet: 0, ordersRequests: true, roundTripMs: ACK_DELAY_MS }
    super({ namespaces: [{ ...namespace, election: 1_000, hasRoles: true }], network })
    this.await('the rights are set', async () => {
      await this.cluster.setRole(this.strangerId, 'none')
      await this.cluster.setRole(this.strangerId, 'write', { prefix: 'own/' })
      await this.world.sleep(2_000)
    })
    const { leader, world } = this
    vi.spyOn(SimNetwork.prototype, 'send').mockImplementation(function (this: SimNetwork, frame) {
      if (this === leader.network) send.call(this, frame)
      else world.scheduler.after(ACK_DELAY_MS, () => { send.call(this, frame) })
    })
  }

  get isLeaderBehind (): boolean { return Number(hostOf(this.leader).kv.revision) < Number(hostOf(this.cutOff).kv.revision) }

  /** Returns the lease of a new lock, which the leader does not know yet. */
  async lock (): Promise<number> {
    const { key } = await this.cluster.lock('lock')
    expect(this.isLeaderBehind).toBe(true)
    return numberOfKey(key)
  }
}

const withSlowAcks = (test: (group: SlowAcks) => Promise<void>) => async (): Promise<void> => {
  await inMacrotask(() => {
    const group = new SlowAcks()
    group.await('the test ends', async () => { await test(group) })
  })
}

const failureOf = async (call: Promise<unknown>): Promise<unknown> => await call.then(() => undefined, (error: unknown) => error)
const revocation = (lease: number): Uint8Array => encodeKvCommand({ type: 'revoke', leases: [lease], expired: false })

afterEach(() => { vi.restoreAllMocks() })

it('a leader that is behind renews a lease that a follower has just granted', withSlowAcks(async group => {
  expect(await group.cluster.leases.keepAlive(await group.lock())).toEqual({ ttl: expect.any(Number) })
}))

it('it refuses an id that nobody was granted', withSlowAcks(async group => {
  expect(await failureOf(group.cluster.leases.keepAlive(await group.lock() + 1_000))).toBeInstanceOf(LeaseNotFoundError)
}))

it('it lets no stranger renew or revoke the new lease of a lock', withSlowAcks(async group => {
  const { leases } = group.stranger
  const lease = await group.lock()
  const failures = await Promise.all([leases.keepAlive(lease), leases.revoke(lease)].map(failureOf))
  expect(failures).toEqual([expect.any(NotAuthorizedError), expect.any(NotAuthorizedError)])
}))

it('it renews a lease whose forbidden key a follower has just deleted', withSlowAcks(async group => {
  const { id } = await group.cluster.leases.grant({ ttl: 10_000 })
  await group.cluster.set('other', 'value', { lease: id })
  await group.cluster.barrier()
  expect(await failureOf(group.stranger.leases.keepAlive(id))).toBeInstanceOf(NotAuthorizedError)
  await group.cluster.delete('other')
  expect(group.isLeaderBehind).toBe(true)
  expect(await failureOf(group.stranger.leases.keepAlive(id))).toBeUndefined()
}))

it('it lets no holder with another claim end a new lease, and the next write waits its turn', withSlowAcks(async group => {
  const id = await group.lock()
  const order: string[] = []
  const revoking = failureOf(group.cluster.propose('revoke', revocation(id), { claims: [{ id, claim: '00' }], alone: true }))
  const writing = group.cluster.set('later', 'value')
  await Promise.all([revoking.then(() => order.push('revoke')), writing.then(() => order.push('set'))])
  expect(await revoking).toBeInstanceOf(LeaseNotFoundError)
  expect(order).toEqual(['revoke', 'set'])
  expect(await group.cluster.tryLock('lock')).toBeUndefined()
}))

it('a write with a new lease does not wait for the leader', withSlowAcks(async group => {
  const began = group.world.scheduler.now
  const { id } = await group.cluster.leases.grant({ ttl: 10_000 })
  await group.cluster.set('key', 'value', { lease: id })
  expect(group.world.scheduler.now - began).toBeLessThan(ACK_DELAY_MS)
}))

it('a follower reports an exceeded quota as the leader does', withSlowAcks(async group => {
  await group.cluster.setQuota({ keys: 1 })
  await group.cluster.set('first', 'value')
  await group.world.sleep(1_000)
  const began = group.world.scheduler.now
  const alone = await failureOf(group.cluster.set('second', 'alone'))
  const bundled = await Promise.all(['second', 'first'].map(async key => await failureOf(group.cluster.set(key, 'bundled'))))
  expect(group.world.scheduler.now - began).toBeLessThan(ACK_DELAY_MS)
  const ofLeader = await failureOf(hostOf(group.leader).cluster.set('second', 'there'))
  expect(ofLeader).toBeInstanceOf(QuotaExceededError)
  expect([alone, ...bundled].map(String)).toEqual([ofLeader, ofLeader, undefined].map(String))
}))

it('an item whose date has passed is ready when its push resolves', withSlowAcks(async group => {
  const queue = group.cluster.queue('jobs')
  await queue.push('job', { at: new Date(1) })
  expect(await queue.pop({ wait: 0 })).toHaveLength(1)
}))
