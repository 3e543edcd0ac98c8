// The child's side runs in this process, so that the test can count its reports, and compare them with the members' own answers.
import { join } from 'node:path'
import { Duplex } from 'node:stream'
import { expect, it, onTestFinished, vi } from 'vitest'
import { generateEncryptionKey } from '../../../src/index.js'
import { MemberSide } from '../../../src/spawn/member-side.js'
import { Pipe } from '../../../src/spawn/pipe.js'
import { AUDITED, Reporter } from '../../../src/spawn/reporter.js'
import { Nodes, WAIT } from '../../kinds/kinds.js'
import type { Message } from '../../../src/spawn/calls.js'
import type { ClusterReport } from '../../../src/spawn/protocol.js'
import type { Socket } from 'node:net'

const NAMES = Array.from({ length: 12 }, (_, i) => `/raft/n${i}`)

/** Leaves out the figures that the application keeps current by itself. */
function settled ({ stats: { connections, backups, ...stats }, lagsSince: _since, ...report }: ClusterReport): unknown {
  return JSON.parse(JSON.stringify({ ...report, stats, connected: Object.keys(connections), backups: { ...backups, lagMs: 0 } }))
}

it('builds few reports of resting groups, and is current after each round, through writes, backups and lost peers', async () => {
  await using nodes = await Nodes.create()
  const others = [await nodes.add('createNode', 'a'), await nodes.add('createNode', 'b')]
  const pipe = new Pipe<Message>(new Duplex({ read: () => {}, writev: (_chunks, take) => { take() } }) as Socket, true)
  const [reads, reports] = [new Map<number, () => object>(), new Map<number, ClusterReport>()]
  const stale: unknown[][] = []
  const rounds: number[] = []
  let [built, compared] = [0, 0]
  const { add, refresh } = Reporter.prototype
  onTestFinished(() => { vi.restoreAllMocks() })
  vi.spyOn(Reporter.prototype, 'add').mockImplementation(function (this: Reporter, id, read, options) {
    if (id === 0) return add.call(this, id, read, options)
    reads.set(id, read)
    add.call(this, id, () => {
      built++
      return reports.set(id, read() as ClusterReport).get(id) as object
    }, options)
  })
  vi.spyOn(Reporter.prototype, 'refresh').mockImplementation(async function (this: Reporter) {
    const refreshing = refresh.call(this)
    // A timer cannot tell: the scheduler may resume the period before it fires, and yet after the I/O of this turn.
    const hasPaused = await Promise.race([refreshing, 'pending']) === 'pending'
    const isComplete = await refreshing
    rounds.push(built)
    built = 0
    // A period that has used up its time leaves the rest to the next one, and a group may change while a long one pauses.
    if (!isComplete || hasPaused) return isComplete
    compared++
    for (const [id, read] of reads) {
      const both = [reports.get(id), read()].map(report => report as ClusterReport)
      // The figures of a group that is awake change by the millisecond.
      const [told, actual] = both.map(settled)
      if (both[0].stats.quiesced && JSON.stringify(told) !== JSON.stringify(actual)) stale.push([told, actual])
    }
    return true
  })
  const whenIdle = async (): Promise<void> => {
    rounds.length = 0
    await vi.waitUntil(() => rounds.length >= 8 && rounds.slice(-8).every(count => count <= AUDITED), WAIT)
  }
  const whenAll = async (holds: (report: ClusterReport) => boolean): Promise<void> => {
    await vi.waitUntil(() => [...reports.values()].every(holds), WAIT)
  }

  const side = new MemberSide(pipe)
  await side.start({ dataDir: join(nodes.directory, 'c'), bootstrap: others[0].addresses() }, false)
  try {
    const backups = { to: join(nodes.directory, 'backups'), every: '20s' } as const
    const options = { bootstrap: { mode: 'expect', expect: 3 }, encryptionKey: generateEncryptionKey(), backups } as const
    const groups = await Promise.all(NAMES.map(async (name, i) => {
      return await Promise.all([others[0].join(name, options), others[1].join(name, options), side.join(i + 1, name, options)])
    }))
    await whenAll(({ stats }) => stats.backups?.state === 'current')
    await whenIdle()
    await Promise.all(groups.map(async ([cluster]) => await cluster.set('key', 'value')))
    await whenIdle()
    await whenAll(({ stats }) => stats.backups?.state === 'current')
    await others[0].stop()
    await whenAll(({ stats }) => stats.faultTolerance === 0 && stats.unreachable?.length === 1)
    await whenIdle()
    await others[1].stop()
    await whenAll(({ leader }) => leader === undefined)
    for (const [told, actual] of stale) expect(told).toEqual(actual)
    expect(compared).toBeGreaterThan(8)
  } finally {
    reads.clear()
    await side.stop(false, undefined)
  }
}, 300_000)
