import { describe, expect, it } from 'vitest'
import { BusyError, NotLeaderError, UnknownOutcomeError } from '../../../src/errors.js'
import { encodeBundle, encodeKvCommand as encode } from '../../../src/kv/index.js'
import { CLAIM_BYTES } from '../../../src/kv/commands/kv-types.js'
import { settle } from '../../node/support/manual-clock.js'
import { Leasing } from '../../node/support/leasing.js'

/** Time to a revocation after the ttl: a grace of two heartbeats, and the interval of the checks. */
const SLACK = 2 * 50 + 50 + 1

function leading (): Leasing {
  const group = new Leasing()
  group.lead(1)
  return group
}

function gate (): { wait: () => Promise<void>, open: (error?: Error) => void } {
  let open: (error?: Error) => void = () => {}
  const promise = new Promise<void>((resolve, reject) => { open = error => { if (error === undefined) resolve(); else reject(error) } })
  return { wait: async () => { await promise }, open: error => { open(error) } }
}

describe('a lease on the leader', () => {
  it('is revoked by a command after its ttl, and not before', async () => {
    const group = leading()
    const id = group.grant(1_000)
    await group.clock.advance(1_000)
    expect(group.revoked).toEqual([])
    await group.clock.advance(SLACK)
    expect(group.revoked).toEqual([[id]])
    expect(group.leases.size).toBe(0)
    expect(group.clock.pending).toBe(0)
  })

  it('is not extended once it has lost its ticket', async () => {
    const group = leading()
    group.peer = 'p'
    group.keysPerLease = 1
    const id = group.grant(1_000)
    expect(await group.keeper.keepAlive([id])).toMatchObject([{ ttl: 1_000 }])
    group.keysPerLease = 0
    expect(await group.keeper.keepAlive([id])).toMatchObject([{ ttl: 0 }])
    group.peer = undefined
    expect(await group.keeper.keepAlive([id])).toMatchObject([{ ttl: 1_000 }])
  })

  it('is extended from the time when a keep-alive arrived', async () => {
    const group = leading()
    const id = group.grant(1_000)
    await group.clock.advance(900)
    const confirmed = gate()
    group.confirm = confirmed.wait
    const kept = group.keeper.keepAlive([id, 77])
    await group.clock.advance(50)
    confirmed.open()
    expect(await kept).toEqual([{ id, ttl: 1_000, remaining: 950 }, { id: 77, ttl: 0, remaining: 0 }])
    await group.clock.advance(950)
    expect(group.revoked).toEqual([])
    await group.clock.advance(SLACK)
    expect(group.revoked).toEqual([[id]])
  })

  it('is not extended by a status request', async () => {
    const group = leading()
    const id = group.grant(1_000)
    await group.clock.advance(300)
    expect(await group.keeper.timeToLive([id, 77])).toEqual([{ id, ttl: 1_000, remaining: 700 }, { id: 77, ttl: 0, remaining: 0 }])
    await group.clock.advance(700 + SLACK)
    expect(group.revoked).toEqual([[id]])
  })

  it('with a long ttl is not affected by one with a short ttl', async () => {
    const group = leading()
    const [long, short] = [group.grant(10_000), group.grant(200)]
    await group.clock.advance(200 + SLACK)
    expect(group.revoked).toEqual([[short]])
    await group.clock.advance(9_800)
    expect(group.revoked).toEqual([[short], [long]])
  })

  it('cannot be kept alive after it was revoked', async () => {
    const group = leading()
    const id = group.grant(1_000)
    group.end(id)
    expect(await group.keeper.keepAlive([id])).toEqual([{ id, ttl: 0, remaining: 0 }])
    await group.clock.advance(5_000)
    expect(group.revoked).toEqual([])
  })

  it('is revoked together with 100 others in one command, with few commands at a time', async () => {
    const group = leading()
    for (let i = 0; i < 1_000; i++) group.grant(500)
    const held = gate()
    group.beforePropose = held.wait
    await group.clock.advance(500 + SLACK)
    expect(group.revoked.map(ids => ids.length)).toEqual([100, 100, 100, 100])
    held.open()
    await group.clock.advance(500)
    expect(group.revoked.map(ids => ids.length)).toEqual(Array.from({ length: 10 }, () => 100))
    expect(new Set(group.revoked.flat()).size).toBe(1_000)
  })

  it.each([[100, [2, 2]], [10_000, [1]]])('with %d keys shares its command with fewer others', async (keys, sizes) => {
    const group = leading()
    group.keysPerLease = keys
    for (let i = 0; i < 20; i++) group.grant(500)
    const held = gate()
    group.beforePropose = held.wait
    await group.clock.advance(500 + SLACK)
    expect(group.revoked.map(ids => ids.length)).toEqual(sizes)
    held.open()
    await group.clock.advance(500)
    expect(group.leases.size).toBe(0)
  })

  it('is revoked after a pause if the last command took long to apply', async () => {
    const group = leading()
    group.keysPerLease = 10_000
    group.applyMs = 400
    const times: number[] = []
    group.beforePropose = async () => { times.push(group.clock.now()) }
    for (let i = 0; i < 3; i++) group.grant(500)
    await group.clock.advance(2_000)
    expect(times.map(time => time - times[0])).toEqual([0, 200, 400])
  })

  it('is revoked by another command if the first one revoked only some', async () => {
    const group = leading()
    group.perRevoke = 2
    const ids = [group.grant(500), group.grant(500), group.grant(500)]
    await group.clock.advance(500 + SLACK + 100)
    expect(group.revoked).toEqual([ids, [ids[2]]])
    expect(group.leases.size).toBe(0)
  })
})

describe('a keep-alive behind a backlog', () => {
  const put = encode({ type: 'put', key: Uint8Array.of(1), value: Uint8Array.of(1) })
  const revoke = (id: number): Uint8Array => encode({ type: 'revoke', leases: [id], expired: false })
  const cancel = encode({ type: 'line-cancel', claim: new Uint8Array(CLAIM_BYTES), ttl: 1_000 })
  const queue = 'q'

  /** Returns the ttl if it comes without more applying. */
  async function ttlNow (kept: Promise<Array<{ ttl: number }>>): Promise<number | 'waits'> {
    return await Promise.race([kept.then(([{ ttl }]) => ttl), settle().then(() => 'waits' as const)])
  }

  it('does not wait for writes, invalid commands or the ends of other leases', async () => {
    const group = leading()
    const [id, other] = [group.grant(1_000), group.grant(1_000)]
    group.commit(encodeBundle([put, revoke(other), cancel, Uint8Array.of(255)]))
    group.commit(encode({ type: 'queue-purge', queue, table: 'ready', from: 0, to: 9 }))
    for (let i = 0; i < 10; i++) {
      expect(await ttlNow(group.keeper.keepAlive([id]))).toBe(1_000)
      await group.clock.advance(500)
    }
  })

  it.each<[string, (lease: number) => Uint8Array]>([
    ['a revocation', revoke],
    ['a cancelled ticket', () => cancel],
    ['an acknowledgement', lease => encode({ type: 'queue-ack', queue, lease, items: [1] })],
    ['a release', lease => encode({ type: 'queue-release', queue, lease, items: [] })],
    ['a failure', lease => encode({ type: 'queue-fail', queue, lease, sequence: 1, final: false, delay: 0, worker: '', message: '' })],
    ['a transaction', lease => encode({ type: 'txn', compare: [], then: [], else: [{ type: 'ack', queue, lease, sequence: 1 }] })],
    ['a purge of taken items', () => encode({ type: 'queue-purge', queue, table: 'taken', from: 0, to: 9 })],
    ['a wrapped command in a bundle', lease => {
      const session = encode({ type: 'session', lease: 9, sequence: 1, acknowledged: 0, command: revoke(lease) })
      const command = encode({ type: 'owned', owner: 'a', command: session })
      return encodeBundle([put, Uint8Array.of(255), encode({ type: 'stamped', stamp: { now: 1, wall: 1, term: 1 }, command })])
    }]
  ])('does not confirm a lease that %s ends', async (_name, command) => {
    const group = leading()
    const id = group.grant(1_000)
    group.claims.set(id, '00'.repeat(CLAIM_BYTES))
    group.commit(put)
    expect(await ttlNow(group.keeper.keepAlive([id]))).toBe(1_000)
    group.commit(command(id))
    const kept = [group.keeper.keepAlive([id]), group.keeper.keepAlive([id])]
    expect(await Promise.all(kept.map(ttlNow))).toEqual(['waits', 'waits'])
    group.applyBacklog(id)
    expect(await Promise.all(kept.map(ttlNow))).toEqual([0, 0])
  })

  it('does not confirm a ticket that a half-applied page has cancelled', async () => {
    const group = leading()
    const id = group.grant(1_000)
    group.commit(cancel)
    group.end(id)
    expect(await ttlNow(group.keeper.keepAlive([id]))).toBe('waits')
  })

  it('waits for a configuration, and not for the backlog after that', async () => {
    const group = leading()
    const id = group.grant(1_000)
    group.commit(new Uint8Array(0), 'config')
    const kept = group.keeper.keepAlive([id])
    expect(await ttlNow(kept)).toBe('waits')
    group.applyBacklog()
    group.commit(put)
    expect([await ttlNow(kept), await ttlNow(group.keeper.keepAlive([id]))]).toEqual([1_000, 1_000])
  })

  it('waits for the grant of a lease that is not known yet', async () => {
    const group = leading()
    group.commit(encode({ type: 'grant', ttl: 1_000 }))
    const kept = group.keeper.keepAlive([1])
    expect(await ttlNow(kept)).toBe('waits')
    group.grant(1_000)
    group.applyBacklog()
    expect(await ttlNow(kept)).toBe(1_000)
  })
})

describe('during the revocation of a lease', () => {
  it('a keep-alive waits, and reports that the lease is gone', async () => {
    const group = leading()
    const id = group.grant(500)
    const committed = gate()
    group.beforePropose = committed.wait
    await group.clock.advance(500 + SLACK)
    let answered = false
    const kept = group.keeper.keepAlive([id])
    void kept.then(() => { answered = true })
    await group.clock.advance(1_000)
    expect(answered).toBe(false)
    committed.open()
    expect(await kept).toEqual([{ id, ttl: 0, remaining: 0 }])
  })

  it('a keep-alive succeeds if the group was too busy for the revocation', async () => {
    const group = leading()
    const id = group.grant(500)
    const refused = gate()
    group.beforePropose = refused.wait
    await group.clock.advance(500 + SLACK)
    const kept = group.keeper.keepAlive([id])
    refused.open(new BusyError('too much'))
    expect(await kept).toEqual([{ id, ttl: 500, remaining: 500 }])
    group.beforePropose = async () => {}
    await group.clock.advance(500)
    expect(group.revoked).toEqual([[id]])
    await group.clock.advance(SLACK)
    expect(group.revoked).toEqual([[id], [id]])
  })

  it('the revocation is repeated while the group is busy', async () => {
    const group = leading()
    const id = group.grant(500)
    let busy = 3
    group.beforePropose = async () => { if (busy-- > 0) throw new BusyError('too much') }
    await group.clock.advance(2_000)
    expect(group.revoked).toEqual([[id], [id], [id], [id]])
    expect(group.leases.size).toBe(0)
  })

  it('a keep-alive is only confirmed when it is certain that the command will not commit', async () => {
    const group = leading()
    const id = group.grant(500)
    let tries = 0
    group.beforePropose = async () => { if (++tries === 1) throw new UnknownOutcomeError('lost') }
    await group.clock.advance(500 + SLACK)
    const kept = group.keeper.keepAlive([id])
    await group.clock.advance(1_000)
    expect(await kept).toEqual([{ id, ttl: 0, remaining: 0 }])
    expect(tries).toBe(2)
  })

  it('a leader that steps down confirms nothing', async () => {
    const group = leading()
    const id = group.grant(500)
    const outcome = gate()
    group.beforePropose = outcome.wait
    await group.clock.advance(500 + SLACK)
    const kept = group.keeper.keepAlive([id])
    await settle()
    group.lead(undefined)
    outcome.open(new UnknownOutcomeError('leadership was lost'))
    await expect(kept).rejects.toBeInstanceOf(NotLeaderError)
    await group.clock.advance(10_000)
    expect(group.revoked).toEqual([[id]])
    expect(group.clock.pending).toBe(0)
  })
})

describe('leadership', () => {
  it('is needed to keep leases alive and to revoke them', async () => {
    const group = new Leasing()
    const id = group.grant(500)
    await expect(group.keeper.keepAlive([id])).rejects.toBeInstanceOf(NotLeaderError)
    await group.clock.advance(10_000)
    expect(group.revoked).toEqual([])
  })

  it('restarts the ttl of all leases when it begins', async () => {
    const group = new Leasing()
    const id = group.grant(1_000)
    await group.clock.advance(900)
    group.lead(3)
    await group.clock.advance(1_000)
    expect(group.revoked).toEqual([])
    await group.clock.advance(SLACK)
    expect(group.revoked).toEqual([[id]])
  })

  it('that ends during a keep-alive makes it fail, although the new leader has confirmed the read', async () => {
    const group = leading()
    const id = group.grant(1_000)
    const confirmed = gate()
    group.confirm = confirmed.wait
    const kept = group.keeper.keepAlive([id])
    // The core has stepped down, but the event has not arrived yet.
    group.term = undefined
    confirmed.open()
    await expect(kept).rejects.toBeInstanceOf(NotLeaderError)
  })

  it('that is lost and won again during a keep-alive also makes it fail', async () => {
    const group = leading()
    const id = group.grant(1_000)
    const confirmed = gate()
    group.confirm = confirmed.wait
    const kept = group.keeper.keepAlive([id])
    group.lead(undefined)
    group.lead(3)
    confirmed.open()
    await expect(kept).rejects.toBeInstanceOf(NotLeaderError)
  })

  it('ends when the keeper is closed', async () => {
    const group = leading()
    group.grant(1_000)
    group.keeper.close()
    expect(group.clock.pending).toBe(0)
    expect(group.observers.size).toBe(0)
    await expect(group.keeper.keepAlive([1])).rejects.toBeInstanceOf(NotLeaderError)
  })

  it('uses the new leases after a snapshot has replaced the state', async () => {
    const group = leading()
    const gone = group.grant(1_000)
    group.leases.clear()
    group.leases.set(50, 1_000)
    for (const { replaced } of group.observers) replaced?.()
    expect((await group.keeper.keepAlive([gone, 50])).map(({ ttl }) => ttl)).toEqual([0, 1_000])
  })
})

describe('a process that was paused', () => {
  it('extends the leases by the length of the pause', async () => {
    const group = leading()
    const id = group.grant(1_000)
    await group.clock.advance(999)
    group.clock.stall(5_000)
    // The timer fires first. Requests that arrived during the pause are handled later.
    await group.clock.advance(1)
    expect(group.revoked).toEqual([])
    expect(await group.keeper.keepAlive([id])).toEqual([{ id, ttl: 1_000, remaining: 1_000 }])
    await group.clock.advance(1_000)
    expect(group.revoked).toEqual([])
    await group.clock.advance(SLACK)
    expect(group.revoked).toEqual([[id]])
  })

  it('handles waiting requests first if the pause ended just before a lease expires', async () => {
    const group = leading()
    const id = group.grant(1_000)
    // The timer fires on time, but the process has received nothing for a long time.
    await group.clock.advance(1_000)
    const kept = group.keeper.keepAlive([id])
    expect((await kept)[0].ttl).toBe(1_000)
    await group.clock.advance(SLACK)
    expect(group.revoked).toEqual([])
  })
})

it('checks rarely while holders keep their leases alive', async () => {
  const group = leading()
  const ids = Array.from({ length: 200 }, () => group.grant(3_000))
  let looks = 0
  const { setTimer } = group.clock
  group.clock.setTimer = (ms, fire) => setTimer.call(group.clock, ms, () => { looks++; fire() })
  for (let second = 0; second < 30; second++) {
    await group.keeper.keepAlive(ids)
    await group.clock.advance(1_000)
  }
  expect(group.revoked).toEqual([])
  expect(looks).toBeLessThan(20)
})
