import { describe, expect, it } from 'vitest'
import { SnapshotBuilder } from '../../../src/engine/snapshots/snapshot-builder.js'
import { SnapshotSendQueue } from '../../../src/engine/snapshots/snapshot-send-queue.js'
import { SimClock } from '../support/sim-clock.js'
import type { Buildable, Purpose } from '../../../src/engine/snapshots/snapshot-builder.js'
import type { SendingGroup } from '../../../src/engine/snapshots/snapshot-send-queue.js'
import type { SnapshotManifest } from '../../../src/storage/types.js'
import type { Network, SnapshotOffer } from '../../../src/wire/link/types.js'

const log = Object.assign(() => {}, { error: () => {} })
const settle = async (): Promise<void> => { await new Promise(resolve => { setImmediate(resolve) }) }

class FakeBuild implements Buildable {
  readonly namespace = '/raft/a'
  readonly snapshotIntervalMs = 1_000
  readonly snapshotPhase = 0.5
  readonly builds: Array<PromiseWithResolvers<void>> = []
  readonly signals: AbortSignal[] = []
  readonly purposes: Purpose[] = []
  async buildSnapshot (signal: AbortSignal, purpose: Purpose): Promise<void> {
    this.purposes.push(purpose)
    const build = Promise.withResolvers<void>()
    this.builds.push(build)
    this.signals.push(signal)
    await build.promise
  }
}

describe('building snapshots', () => {
  it('requests during a build share the next build', async () => {
    const builder = new SnapshotBuilder<FakeBuild>(new SimClock(), 1, log)
    const group = new FakeBuild()
    let answered = 0
    const first = builder.request(group).then(() => { answered++ })
    for (let i = 0; i < 2; i++) void builder.request(group).then(() => { answered++ })
    expect(group.builds).toHaveLength(1)
    group.builds[0].resolve()
    await first
    await settle()
    expect(answered).toBe(1)
    expect(group.builds).toHaveLength(2)
    group.builds[1].resolve()
    await settle()
    expect(answered).toBe(3)
    expect(group.builds).toHaveLength(2)
  })

  it('trims do not wait for a long build, but a queued trim that becomes a copy does', async () => {
    const builder = new SnapshotBuilder<FakeBuild>(new SimClock(), 1, log)
    const [long, ...trimmed] = Array.from({ length: 66 }, () => new FakeBuild())
    void builder.request(long)
    for (const group of trimmed) builder.requestInBackground(group, 'trim')
    expect(trimmed.filter(({ builds }) => builds.length === 1)).toHaveLength(64)
    const last = trimmed[64]
    void builder.request(last)
    trimmed[0].builds[0].resolve()
    await settle()
    expect(last.builds).toHaveLength(0)
    long.builds[0].resolve()
    await settle()
    expect(last.purposes).toEqual(['copy'])
  })

  it('a compaction that is due during a trim follows it', async () => {
    const builder = new SnapshotBuilder<FakeBuild>(new SimClock(), 1, log)
    const group = new FakeBuild()
    for (const purpose of ['trim', 'trim', 'compaction', 'trim'] as const) builder.requestInBackground(group, purpose)
    for (let i = 0; i < 2; i++) {
      group.builds[i].resolve()
      await settle()
    }
    expect([group.purposes, builder.has(group)]).toEqual([['trim', 'compaction'], false])
  })

  it('the number of simultaneous builds is limited, and a failed one ends', async () => {
    const builder = new SnapshotBuilder<FakeBuild>(new SimClock(), 2, log)
    const groups = [new FakeBuild(), new FakeBuild(), new FakeBuild()]
    const requests = groups.map(group => builder.request(group))
    expect(groups.map(({ builds }) => builds.length)).toEqual([1, 1, 0])
    groups[1].builds[0].reject(new Error('no'))
    await expect(requests[1]).rejects.toThrow('no')
    await settle()
    expect(groups.map(({ builds }) => builds.length)).toEqual([1, 1, 1])
  })

  it('a watched group gets one snapshot after its interval', async () => {
    const clock = new SimClock()
    const builder = new SnapshotBuilder<FakeBuild>(clock, 1, log)
    const group = new FakeBuild()
    builder.watch(group)
    builder.watch(group)
    clock.advanceTo(1_499)
    expect(group.builds).toHaveLength(0)
    clock.advanceTo(1_500)
    expect(group.builds).toHaveLength(1)
    builder.watch(group)
    group.builds[0].resolve()
    await settle()
    clock.advanceTo(10_000)
    expect(group.builds).toHaveLength(1)
  })

  it('cancel aborts the builds of a group, and resolves when none is running', async () => {
    const builder = new SnapshotBuilder<FakeBuild>(new SimClock(), 1, log)
    const group = new FakeBuild()
    const [running, queued] = [builder.request(group), builder.request(group)]
    let forgotten = false
    const done = builder.cancel(group).then(() => { forgotten = true })
    await expect(queued).rejects.toMatchObject({ name: 'ClosedError' })
    expect(group.signals[0].aborted).toBe(true)
    expect(forgotten).toBe(false)
    group.builds[0].reject(new Error('aborted'))
    await expect(running).rejects.toThrow('aborted')
    await done
    expect(group.builds).toHaveLength(1)
  })
})

describe('sending snapshots', () => {
  const manifest = { meta: { index: 7 } } as unknown as SnapshotManifest

  class FakeSending implements SendingGroup {
    stopIfDamaged () {}
    hasMember () { return true }
    waitsFor () { return false }
    readonly namespace = '/raft/a'
    readonly clusterId = new Uint8Array(32)
    readonly self = 'a.1'
    readonly retryMs = 50
    readonly isDisputed = false
    readonly told: string[] = []
    term = 3
    isLeader = true
    leads (_member: string, term: number): boolean { return this.isLeader && term === this.term }
    async snapshotToSend () { return { manifest, chunks: async function * () {} } }
    snapshotSent (member: string, index: number): void { this.told.push(`sent ${member} ${index}`) }
    snapshotFailed (member: string): void { this.told.push(`failed ${member}`) }
  }

  function made (atOnce = 2): { sender: SnapshotSendQueue<FakeSending>, clock: SimClock, transfers: Array<{ offer: SnapshotOffer, signal: AbortSignal, end: PromiseWithResolvers<void> }> } {
    const transfers: Array<{ offer: SnapshotOffer, signal: AbortSignal, end: PromiseWithResolvers<void> }> = []
    const network = {
      sendSnapshot: async (offer: SnapshotOffer, _: unknown, { signal }: { signal: AbortSignal }) => {
        const end = Promise.withResolvers<void>()
        transfers.push({ offer, signal, end })
        await end.promise
      }
    } as unknown as Network
    const clock = new SimClock()
    return { sender: new SnapshotSendQueue(network, clock, atOnce, log), clock, transfers }
  }

  it('is limited to one transfer for each member, and a few for the node', async () => {
    const { sender, transfers } = made()
    const group = new FakeSending()
    for (const member of ['b.1', 'b.1', 'c.1', 'd.1']) sender.send(group, member)
    await settle()
    sender.send(group, 'b.1')
    expect(transfers.map(({ offer, signal }) => [offer.to, signal.aborted])).toEqual([['b.1', false], ['c.1', false]])
    transfers[0].end.resolve()
    await settle()
    expect(group.told).toEqual(['sent b.1 7'])
    expect(transfers.map(({ offer }) => offer.to)).toEqual(['b.1', 'c.1', 'd.1'])
    sender.send(group, 'b.1')
    transfers[1].end.resolve()
    await settle()
    expect(transfers.map(({ offer }) => offer.to)).toEqual(['b.1', 'c.1', 'd.1', 'b.1'])
  })

  it('a failure is reported after a pause, and other transfers run meanwhile', async () => {
    const { sender, clock, transfers } = made(1)
    const group = new FakeSending()
    sender.send(group, 'b.1')
    sender.send(group, 'c.1')
    await settle()
    transfers[0].end.reject(new Error('refused'))
    await settle()
    expect(transfers.map(({ offer }) => offer.to)).toEqual(['b.1', 'c.1'])
    expect(group.told).toEqual([])
    clock.advanceTo(clock.now() + 50)
    expect(group.told).toEqual(['failed b.1'])
  })

  it('ends without a report when the group no longer leads', async () => {
    const { sender, clock, transfers } = made(1)
    const group = new FakeSending()
    sender.send(group, 'b.1')
    sender.send(group, 'c.1')
    await settle()
    group.isLeader = false
    sender.cancel(group)
    expect(transfers[0].signal.aborted).toBe(true)
    transfers[0].end.reject(new Error('aborted'))
    await settle()
    clock.advanceTo(clock.now() + 1_000)
    expect(transfers).toHaveLength(1)
    expect(group.told).toEqual([])
  })

  it('a transfer of a later term replaces an earlier one', async () => {
    const { sender, transfers } = made()
    const group = new FakeSending()
    sender.send(group, 'b.1')
    await settle()
    group.term = 5
    sender.send(group, 'b.1')
    await settle()
    expect(transfers[0].signal.aborted).toBe(true)
    transfers[0].end.resolve()
    await settle()
    expect(group.told).toEqual([])
    transfers[1].end.resolve()
    await settle()
    expect(group.told).toEqual(['sent b.1 7'])
    expect(transfers[1].offer.term).toBe(5)
  })
})
