import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { describe, expect, it, vi } from 'vitest'
import { utf8Bytes } from '../../../src/base/bytes.js'
import { silentLog } from '../../../src/base/log.js'
import { BusyError, DiskFullError, errorFromWire, NotAuthorizedError } from '../../../src/errors.js'
import { encodeKvCommand, takesSpace } from '../../../src/kv/index.js'
import { DiskGauge } from '../../../src/health/space/disk-gauge.js'
import { SpaceReports } from '../../../src/health/space/space-reports.js'
import { failureOf, memberId } from '../../../src/wire/index.js'
import { systemClock } from '../../../src/base/async/clock.js'
import type { GroupHandle } from '../../../src/engine/index.js'
import type { KvCommand, TxnOp } from '../../../src/kv/index.js'
import type { DiskSize } from '../../../src/storage/index.js'

const MIB = 2 ** 20

async function gaugeOf (size: DiskSize | undefined, reserveBytes?: number, store = { working: 0, pending: 0 }): Promise<DiskGauge> {
  const gauge = new DiskGauge({
    clock: systemClock, log: silentLog, measure: async () => size, reserveBytes, onChange: () => {},
    workingBytes: async () => store.working * MIB, pendingBytes: () => store.pending * MIB
  })
  await gauge.measure()
  return gauge
}

describe('the gauge of a disk', () => {
  it.each([
    [100_000, 512, undefined, 'ok'], [100_000, 511, undefined, 'short'], [100_000, 127, undefined, 'full'],
    [200, 10, undefined, 'ok'], [200, 9, undefined, 'short'], [200, 2, undefined, 'full'], [200, 0, 0, 'ok'], [200, 50, 100, 'short']
  ])('of %d MiB with %d free and the reserve %s is %s', async (total, free, reserve, state) => {
    const gauge = await gaugeOf({ totalBytes: total * MIB, freeBytes: free * MIB }, reserve === undefined ? undefined : reserve * MIB)
    expect([gauge.state, gauge.room >= 0]).toEqual([state, state !== 'full'])
  })

  it.each([
    [16, 96, 60, 'ok'], [16, 70, 60, 'short'], [16, 59, 60, 'full'], [512, 512, 60, 'ok'], [512, 128, 500, 'short'], [0, 1, 60, 'ok']
  ])('with the reserve %d, %d MiB free and compactions that need %d is %s', async (reserve, free, working, state) => {
    const gauge = await gaugeOf({ totalBytes: 1e12, freeBytes: free * MIB }, reserve * MIB, { working, pending: 0 })
    expect([gauge.state, gauge.admit(1)]).toEqual([state, state !== 'full'])
  })

  it('admits entries only while those that it has admitted before still fit', async () => {
    const store = { working: 0, pending: 0 }
    const gauge = await gaugeOf({ totalBytes: 1e12, freeBytes: 34 * MIB }, 16 * MIB, store)
    expect([gauge.admit(8 * MIB), gauge.admit(8 * MIB), gauge.admit(1)]).toEqual([true, true, false])
    store.pending = 16
    await gauge.measure()
    expect([gauge.state, gauge.admit(1)]).toEqual(['ok', false])
    store.pending = 0
    await gauge.measure()
    expect(gauge.admit(100 * MIB)).toBe(true)
  })

  it('has room if the file system reports no size', async () => {
    expect((await gaugeOf(undefined, 100 * MIB)).state).toBe('ok')
  })
})

describe('a leader', async () => {
  const [a, b, c] = await Promise.all([1, 2, 3].map(async () => peerIdFromPrivateKey(await generateKeyPair('Ed25519')).toString()))
  const SHORT = { freeBytes: 50 * MIB, reserveBytes: 100 * MIB }
  const configuration = { voters: [a, b, c].map(peer => memberId(peer, '0'.repeat(16))), outgoing: [] }
  const group = { namespace: '/raft/x', status: () => ({ configuration }) } as unknown as GroupHandle
  let now = 0

  async function reportsOf (freeMib: number, down: string[] = [], stalled: string[] = [], led: GroupHandle[] = [], working = 0): Promise<SpaceReports> {
    return new SpaceReports({
      self: a,
      clock: { ...systemClock, now: () => now },
      log: silentLog,
      port: { request: async () => ({ id: 0 }) },
      engine: { facts: undefined, ledGroups: () => led, neighbours: new Set([b, c]) },
      gauge: await gaugeOf({ freeBytes: freeMib * MIB, totalBytes: 1e12 }, 100 * MIB, { working, pending: 0 }),
      isLinked: peer => !down.includes(peer),
      isStalled: peer => stalled.includes(peer),
      describe: peer => 'abc'[[a, b, c].indexOf(peer)]
    })
  }

  it('refuses growth only without a majority that has room, and names the nodes', async () => {
    const reports = await reportsOf(60)
    expect(reports.refusal(group)).toBeUndefined()
    reports.heard(b, SHORT)
    expect(reports.refusal(group)?.message).toMatch(/node a has 60 MiB free.* 100 MiB, and node b has 50 MiB free/)
    reports.heard(b, { ...SHORT, freeBytes: 200 * MIB })
    expect(reports.refusal(group)).toBeUndefined()
  })

  it('does not count on a voter that is down, and forgets a report that is not repeated', async () => {
    const reports = await reportsOf(500, [c])
    reports.heard(b, SHORT)
    expect(reports.refusal(group)).toBeInstanceOf(DiskFullError)
    now += 10_000
    expect(reports.refusal(group)).toBeUndefined()
  })

  it('does not count on a voter whose disk is stalled', async () => {
    expect((await reportsOf(500, [], [b])).refusal(group)).toBeUndefined()
    expect((await reportsOf(60, [], [b])).refusal(group)?.message).toContain('node a has 60 MiB')
  })

  it.each([
    ['is stalled', [b], 9], ['has a shorter log', [], 8]
  ])('does not hand over to a voter that %s', async (_, stalled, match) => {
    const progress = [match, 9].map((each, i) => ({ member: configuration.voters[i + 1], recentlyActive: true, state: 'replicate', match: each }))
    const transfer = vi.fn(async () => {})
    const reports = await reportsOf(10, [], stalled, [{ ...group, clusterId: Uint8Array.of(0), status: () => ({ configuration, progress, lastIndex: 9 }), transfer } as never])
    reports.changed()
    await vi.waitFor(() => { expect(transfer).toHaveBeenCalled() })
    await reports.stop()
    expect(transfer).toHaveBeenLastCalledWith(configuration.voters[2], expect.anything())
  })

  it('refuses growth if its own disk is full', async () => {
    expect((await reportsOf(10)).refusal(group)?.message).toContain('node a has 10 MiB')
  })

  it('counts a disk as full whose free space its compactions need', async () => {
    const reports = await reportsOf(40, [], [], [], 50)
    expect([...reports.shortages]).toEqual([[a, 'full']])
  })

  it('takes no report of a stranger', async () => {
    const reports = await reportsOf(500)
    expect(() => { reports.heard('stranger', SHORT) }).toThrow(NotAuthorizedError)
  })

  it('sends its refusal as an error that older versions know', async () => {
    const { name, message } = failureOf((await reportsOf(10)).refusal(group))
    expect(name).toBe(BusyError.name)
    expect(errorFromWire(name, message)).toMatchObject({ name: 'DiskFullError', outcome: 'refused' })
    expect(errorFromWire(name, 'too many requests')).toBeInstanceOf(BusyError)
  })

  it('reports a snapshot without room as refused to a client, too', () => {
    const { name, message } = failureOf(new DiskFullError('no room for a snapshot'))
    expect(errorFromWire(name, message)).toMatchObject({ name: 'DiskFullError', outcome: 'refused' })
  })
})

describe('writes in a group that is short of space', () => {
  const key = utf8Bytes('key')
  const put = { type: 'put', key, value: key } as const
  const del = { type: 'delete', key } as const
  const ofRecipe = (size: number): TxnOp => ({ type: 'put', key: utf8Bytes('\0row'), value: new Uint8Array(size) })
  const txn = (then: TxnOp[], otherwise: TxnOp[] = []): KvCommand => ({ type: 'txn', compare: [], then, else: otherwise })
  const inSession = (inner: KvCommand): KvCommand => ({ type: 'session', lease: 1, sequence: 1, acknowledged: 0, command: encodeKvCommand(inner) })

  it('are refused if they may store more', () => {
    const growing: KvCommand[] = [
      put, inSession(put), { type: 'batch', ops: [del, put] }, txn([del], [put]), txn([ofRecipe(1)]), txn([del, ofRecipe(2_000)]),
      { type: 'queue-push', queue: 'q', value: key }, txn([{ type: 'increment', key, by: 1 }])
    ]
    const others: KvCommand[] = [
      del, inSession(del), txn([{ type: 'delete-range', from: key }]), txn([del, ofRecipe(100)]), { type: 'grant', ttl: 1_000 },
      { type: 'queue-take', queue: 'q', limit: 1, visibility: 1_000 }, { type: 'queue-ack', queue: 'q', lease: 1, items: [] }
    ]
    expect(growing.filter(command => !takesSpace(command))).toEqual([])
    expect(others.filter(takesSpace)).toEqual([])
  })
})
