import { describe, expect, it } from 'vitest'
import { ClosedError, InvalidArgumentError, LeaseLostError, LeaseNotFoundError, UnavailableError, UnknownOutcomeError } from '../../../src/errors.js'
import { holdLease } from '../../../src/requests/handle/lease.js'
import { Renewals } from '../../../src/recipes/shared/renewals.js'
import { StallingClock } from '../../node/support/leasing.js'
import { settle } from '../../node/support/manual-clock.js'
import type { Lease, LeaseOperations } from '../../../src/recipes/key-value.js'

/** Simulates a handle with leases, and records when each keep-alive was sent. */
class Leases {
  readonly clock = new StallingClock()
  readonly closing = new AbortController()
  readonly sent: number[] = []
  readonly revoked: number[] = []
  readonly logged: string[] = []
  grant: LeaseOperations['grant'] = async options => ({ id: 7, ttl: Number(options?.ttl ?? 0) })
  answer: (signal: AbortSignal | undefined) => Promise<void> = async () => {}
  revoke: (id: number) => Promise<void> = async () => {}

  async hold (ttl?: number): Promise<Lease> {
    const log = Object.assign((format: string) => { this.logged.push(format) }, { error: () => {} })
    const context = { namespace: '/raft/t', clock: this.clock, log }
    const keepAlive = async (signal: AbortSignal | undefined): Promise<undefined> => {
      this.sent.push(this.clock.now())
      await this.answer(signal)
    }
    const asEnd = (error: unknown): Error => {
      if (error instanceof LeaseNotFoundError) return error
      throw error
    }
    return await holdLease({
      ...context,
      signal: this.closing.signal,
      cleanUp: { ...context, kv: this, random: () => 0.5, requestMs: 10_000, signal: this.closing.signal },
      renewals: new Renewals({ ...context, clusterId: () => undefined, keepAlive: async (_ids, { signal }) => [await keepAlive(signal).catch(asEnd)] }),
      renew: async (_lease, signal) => { await keepAlive(signal) },
      leases: {
        grant: async options => ({ ...await this.grant(options), claim: 'c' }),
        revoke: async id => {
          this.revoked.push(id)
          await this.revoke(id)
        }
      }
    }, ttl === undefined ? {} : { ttl })
  }

  /** Never answers, and ends when the request is aborted. */
  readonly silence = async (signal: AbortSignal | undefined): Promise<void> => {
    await new Promise<void>((_resolve, reject) => { signal?.addEventListener('abort', () => { reject(signal.reason) }) })
  }
}

describe('a lease whose grant took longer than its ttl', () => {
  function late (): Leases {
    const leases = new Leases()
    leases.grant = async () => {
      await leases.clock.advance(5_000)
      return { id: 7, ttl: 3_000 }
    }
    return leases
  }

  it('is renewed first, and its ttl counts from the sending of that request', async () => {
    const leases = late()
    leases.answer = async () => { await leases.clock.advance(400) }
    expect((await leases.hold(3_000)).remaining()).toBe(2_600)
  })

  it('is lost if it cannot be renewed', async () => {
    const leases = late()
    leases.answer = async () => { throw new LeaseNotFoundError('it has expired') }
    expect((await leases.hold(3_000)).signal.reason).toBeInstanceOf(LeaseLostError)
  })
})

describe('a held lease', () => {
  it('is kept alive three times in its ttl, as long as keep-alives succeed', async () => {
    const leases = new Leases()
    const lease = await leases.hold(3_000)
    expect(lease).toMatchObject({ id: 7, ttl: 3_000 })
    await leases.clock.advance(30_000)
    expect(leases.sent.length).toBe(30)
    expect(lease.signal.aborted).toBe(false)
    expect(lease.remaining()).toBe(3_000)
  })

  it('is valid from the time when the grant or the last keep-alive was sent', async () => {
    const leases = new Leases()
    leases.grant = async () => {
      await new Promise<void>(resolve => { leases.clock.setTimer(400, resolve) })
      return { id: 7, ttl: 3_000 }
    }
    const holding = leases.hold(3_000)
    await leases.clock.advance(400)
    const lease = await holding
    expect(lease.remaining()).toBe(2_600)
    leases.answer = async () => { await new Promise<void>(resolve => { leases.clock.setTimer(300, resolve) }) }
    await leases.clock.advance(900)
    // Sent 1,000 ms after the grant, and answered 300 ms later.
    expect(lease.remaining()).toBe(2_700)
  })

  it('is granted again after a lost response, and is valid from the new request', async () => {
    const leases = new Leases()
    let grants = 0
    leases.grant = async () => {
      await new Promise<void>(resolve => { leases.clock.setTimer(500, resolve) })
      if (++grants < 3) throw new UnknownOutcomeError('no answer')
      return { id: 7, ttl: 3_000 }
    }
    const holding = leases.hold(3_000)
    await leases.clock.advance(1_500)
    expect((await holding).remaining()).toBe(2_500)
    leases.grant = async () => { grants++; throw new UnknownOutcomeError('no answer') }
    await expect(leases.hold(3_000)).rejects.toBeInstanceOf(UnknownOutcomeError)
    expect(grants).toBe(6)
  })

  it('is lost when it may have expired and no keep-alive has succeeded', async () => {
    const leases = new Leases()
    const lease = await leases.hold(3_000)
    leases.answer = leases.silence
    let aborted = 0
    lease.signal.addEventListener('abort', () => { aborted++ })
    await leases.clock.advance(2_999)
    expect(aborted).toBe(0)
    expect(lease.remaining()).toBe(1)
    expect(leases.sent.length).toBeGreaterThan(1)
    await leases.clock.advance(1)
    expect(aborted).toBe(1)
    expect(lease.signal.reason).toBeInstanceOf(LeaseLostError)
    expect(lease.remaining()).toBe(0)
    const { length } = leases.sent
    await leases.clock.advance(60_000)
    expect(leases.sent.length).toBe(length)
    expect(leases.clock.pending).toBe(0)
  })

  it('is lost at once if the group reports that it does not exist', async () => {
    const leases = new Leases()
    const lease = await leases.hold(3_000)
    leases.answer = async () => { throw new LeaseNotFoundError('no such lease') }
    await leases.clock.advance(1_000)
    expect(lease.signal.reason).toBeInstanceOf(LeaseLostError)
    expect(leases.clock.pending).toBe(0)
  })

  it('survives short failures, because keep-alives are repeated soon', async () => {
    const leases = new Leases()
    const lease = await leases.hold(3_000)
    leases.answer = async () => { throw new UnavailableError('no leader') }
    await leases.clock.advance(2_500)
    leases.answer = async () => {}
    await leases.clock.advance(400)
    expect(lease.signal.aborted).toBe(false)
    expect(leases.sent.length).toBeGreaterThan(5)
    expect(lease.remaining()).toBeGreaterThan(2_000)
    expect(leases.logged.length).toBeGreaterThan(4)
  })

  it('is lost before its timer fires if the process was paused', async () => {
    const leases = new Leases()
    const lease = await leases.hold(3_000)
    leases.clock.stall(3_000)
    expect(lease.signal.aborted).toBe(true)
    expect(lease.remaining()).toBe(0)
  })

  it('is not kept alive after its handle is closed', async () => {
    const leases = new Leases()
    const lease = await leases.hold(3_000)
    leases.closing.abort(new ClosedError('its node stops'))
    expect(lease.signal.reason).toBeInstanceOf(LeaseLostError)
    expect(lease.signal.reason.message).toContain('its node stops')
    expect(leases.clock.pending).toBe(0)
    await leases.clock.advance(10_000)
    expect(leases.sent).toEqual([])
    expect((await leases.hold(3_000)).signal.aborted).toBe(true)
  })

  it('refuses an invalid ttl before it sends a request', async () => {
    const leases = new Leases()
    for (const ttl of [0, 99, 86_400_001, 1.5, NaN, 'soon']) await expect(leases.hold(ttl as number)).rejects.toBeInstanceOf(InvalidArgumentError)
    expect((await leases.hold()).ttl).toBe(10_000)
  })
})

describe('revoking a lease', () => {
  it('ends it permanently with one request, also if it is called repeatedly', async () => {
    const leases = new Leases()
    const lease = await leases.hold(3_000)
    await Promise.all([lease.revoke(), lease.revoke()])
    await lease.revoke()
    await lease[Symbol.asyncDispose]()
    expect(leases.revoked).toEqual([7])
    expect(lease.signal.reason).toBeInstanceOf(LeaseLostError)
    await leases.clock.advance(10_000)
    expect(leases.sent).toEqual([])
    expect(leases.clock.pending).toBe(0)
  })

  it('succeeds if the lease no longer exists', async () => {
    const leases = new Leases()
    leases.revoke = async () => { throw new LeaseNotFoundError('no such lease') }
    await (await leases.hold()).revoke()
  })

  it('is repeated after a lost response', async () => {
    const leases = new Leases()
    const lease = await leases.hold()
    leases.revoke = async () => { throw leases.revoked.length === 1 ? new UnknownOutcomeError('no answer') : new LeaseNotFoundError('no such lease') }
    await lease.revoke()
    expect(leases.revoked).toEqual([7, 7])
  })

  it('reports a failure and can be repeated, but disposal reports none', async () => {
    const leases = new Leases()
    const lease = await leases.hold()
    leases.revoke = async () => { throw new UnavailableError('no leader') }
    await expect(lease.revoke()).rejects.toBeInstanceOf(UnavailableError)
    await lease[Symbol.asyncDispose]()
    leases.revoke = async () => {}
    await lease.revoke()
    expect(leases.revoked).toEqual([7, 7, 7])
  })

  it('aborts the current keep-alive', async () => {
    const leases = new Leases()
    const lease = await leases.hold(3_000)
    let given = false
    leases.answer = async signal => { await leases.silence(signal).finally(() => { given = true }) }
    await leases.clock.advance(1_000)
    await lease.revoke()
    await settle()
    expect(given).toBe(true)
    expect(leases.clock.pending).toBe(0)
  })
})
