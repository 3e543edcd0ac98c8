import { describe, expect, it } from 'vitest'
import { encodeKvCommand } from '../../../src/kv/index.js'
import { ReserveAllowance } from '../../../src/requests/member/reserve-allowance.js'
import { isBookkeeping } from '../../../src/addons/pool/bookkeeping.js'
import { CopyHealth } from '../../../src/addons/pool/copy-health.js'
import { NodeReport } from '../../../src/addons/pool/node-report.js'
import { place } from '../../../src/addons/pool/planner.js'
import { nextStep } from '../../../src/addons/pool/reconcile.js'
import { planFor, plannedNodes, statusOf } from '../../../src/addons/pool/status.js'
import type { DiskStats } from '../../../src/api/api.js'
import type { Clock } from '../../../src/base/async/clock.js'
import type { KvCommand } from '../../../src/kv/index.js'
import type { WatchedMember } from '../../../src/addons/pool/copy-health.js'
import type { Contents, Placement, Presence, Versioned } from '../../../src/addons/pool/directory.js'

const MIB = 1 << 20

describe('the allowance of a directory below the reserve', () => {
  const put = (key: string, value: string): KvCommand =>
    ({ type: 'txn', compare: [], then: [{ type: 'put', key: Buffer.from(key), value: Buffer.from(value) }], else: [] })

  it('admits the rows of the pool, but no new name and no other key', () => {
    const allowance = new ReserveAllowance(isBookkeeping, 0)
    const admitted = [put('pool/up/a', '{}'), put('at/a/anna', '{}'), put('pool/ns/anna', '{"state":"deleting"}')]
    const refused = [put('pool/ns/anna', '{"state":"creating"}'), put('pool/ns/anna', 'text'), put('own', '{}')]
    const inSession = (command: KvCommand): KvCommand => ({ type: 'session', lease: 1, sequence: 1, acknowledged: 0, command: encodeKvCommand(command) })
    for (const command of admitted.flatMap(each => [each, inSession(each)])) expect(allowance.covers(command)).toBe(true)
    for (const command of refused.flatMap(each => [each, inSession(each)])) expect(allowance.covers(command)).toBe(false)
  })

  it('ends at a quarter of the reserve, and still admits rows that it has counted', () => {
    const allowance = new ReserveAllowance(isBookkeeping, 8 * MIB)
    const value = 'x'.repeat(100_000)
    expect(Array.from({ length: 30 }, (_, i) => allowance.covers(put(`pool/up/${i}`, value))).filter(Boolean)).toHaveLength(20)
    expect(allowance.covers(put('pool/up/0', value))).toBe(true)
    expect(allowance.covers(put('pool/up/0', value + value))).toBe(false)
  })
})

describe('the planner and the status', () => {
  const short: Partial<Presence> = { disk: { state: 'short', freeBytes: 5 * MIB, reserveBytes: 10 * MIB }, avoided: true }
  const full: Partial<Presence> = { disk: { state: 'full', freeBytes: MIB, reserveBytes: 10 * MIB }, avoided: true }
  const rows = <T>(entries: Array<[string, T]>): Map<string, Versioned<T>> => new Map(entries.map(([key, value]) => [key, { value, revision: 1 }]))
  /** Each letter is a peer. */
  const on = (nodes: string, arriving = '', leaving = '', abandoned = ''): Placement =>
    ({ state: 'ready', id: 'id', nodes: [...nodes], arriving: [...arriving], leaving: [...leaving], abandoned: [...abandoned] })
  /** The node x is lost. The names are n0, n1 and so on. */
  const pool = (up: string, reports: Record<string, Partial<Presence>>, ...placements: Placement[]): Contents => ({
    settings: { replicas: 3 },
    records: rows([...up, 'x'].map(peer => [peer, { addresses: [], lost: peer === 'x' }])),
    presence: rows([...up].map(peer => [peer, { copies: 0, ...reports[peer] }])),
    placements: rows(placements.map((placement, i) => [`n${i}`, placement]))
  })
  const moves = (contents: Contents): string[] => planFor(contents).moves.map(({ name, from, to, why }) => `${why} ${name} ${from}>${to}`)

  it('send a copy to no node that is short or stalled, and to an avoided one only if they must', () => {
    expect(moves(pool('abcdef', { c: full, d: { diskStalled: true }, e: { avoided: true } }, on('abx')))).toEqual(['repair n0 x>f'])
    expect(moves(pool('abcd', { c: short, d: { avoided: true } }, on('abx')))).toEqual(['repair n0 x>d'])
    expect(planFor(pool('abc', { c: short }, on('abx'))).alarms).toEqual([expect.stringContaining('or free disk space')])
    const nodes = plannedNodes(pool('abcde', { a: short, b: { avoided: true } })).map(node => ({ ...node, copies: node.peer < 'c' ? 0 : 9 }))
    expect(place({ nodes, replicas: 3, random: () => 0 })).toEqual(['c', 'd', 'e'])
  })

  it('relieve a short node of two copies at a time, and bring none back', () => {
    const four = Array.from({ length: 4 }, () => on('abc'))
    expect(moves(pool('abcd', { c: short }, ...four))).toEqual(['space n0 c>d', 'space n1 c>d'])
    expect(moves(pool('abcd', { c: short }, on('abd', '', 'c'), ...four))).toEqual(['space n1 c>d'])
    expect(moves(pool('abcd', { c: short, d: { avoided: true } }, ...four))).toEqual([])
    expect(moves(pool('abcd', { d: { avoided: true } }, ...four))).toEqual([])
  })

  it('say which avoided nodes a relief waits for, until it can begin', () => {
    const alarms = (contents: Contents): string[] => statusOf(contents).alarms.filter(alarm => alarm.startsWith('Copies wait'))
    const avoided = { avoided: true } as const
    const waiting = pool('abcdef', { a: avoided, c: short, d: avoided, e: avoided, f: short }, on('abc'), on('abd'))
    const records = new Map(waiting.records).set('d', { value: { addresses: [], name: 'dora' }, revision: 1 })
    expect(alarms({ ...waiting, records })).toEqual([expect.stringContaining('1 namespace ("n0"). Only avoided nodes could take them ("dora", "e").')])
    expect(alarms(pool('abcde', { c: short, d: avoided }, on('abc')))).toEqual([])
    expect(alarms(pool('abc', { a: avoided, c: short }, on('abc')))).toEqual([])
    const urgent = pool('abcd', { c: full, d: avoided }, on('abc'))
    expect([alarms(urgent), moves(urgent)]).toEqual([[], ['repair n0 c>d']])
  })

  it('give a move another target, or leave the copy where it was', () => {
    expect(moves(pool('abcd', { c: { stuck: ['n0'] } }, on('abc', 'c', 'x')))).toEqual(['repair n0 c>d'])
    expect(moves(pool('abcd', { c: short }, on('abc', 'c', 'x')))).toEqual(['repair n0 c>d'])
    expect(moves(pool('abcd', { c: short, d: short }, on('abd', 'd', 'c')))).toEqual(['repair n0 d>c'])
    expect(moves(pool('abcd', { c: { avoided: true }, d: short }, on('abd', 'd', 'xc', 'c')))).toEqual([])
  })

  it('let a failed copy repair itself first, and never replace it without a majority', () => {
    const failed = { failed: ['n0'], failedCount: 1 }
    expect(moves(pool('abcd', { c: failed }, on('abc')))).toEqual([])
    expect(moves(pool('abcd', { c: { ...failed, stuck: ['n0'] } }, on('abc')))).toEqual(['repair n0 c>d'])
    expect(moves(pool('abcd', { b: failed, c: { ...failed, stuck: ['n0'] } }, on('abc')))).toEqual([])
  })

  it('count only copies that work', () => {
    const lacking = (reports: Record<string, Partial<Presence>>, placement = on('abc')): unknown => statusOf(pool('abcd', reports, placement)).lacking
    expect(lacking({ a: short, b: short })).toEqual([{ name: 'n0', copies: 1, hasMajority: true }])
    expect(lacking({ a: full, b: { failed: ['n0'], failedCount: 1 } })).toEqual([{ name: 'n0', copies: 1, hasMajority: false }])
    expect(lacking({ a: { failed: ['other'], failedCount: 1 } })).toEqual([])
    expect(lacking({ a: { failed: ['other'], failedCount: 101 } })).toEqual([{ name: 'n0', copies: 2, hasMajority: true }])
    expect(lacking({}, on('abd', 'd', 'xc', 'c'))).toEqual([{ name: 'n0', copies: 2, hasMajority: true }])
  })

  it('give no vote to a target that is short of space', () => {
    const members = { leader: 'a', voters: [...'abc'], learners: ['d'], removed: [] }
    expect(nextStep(on('abd', 'd', 'c'), members, 3).type).toBe('replace')
    expect(nextStep(on('abd', 'd', 'c'), { ...members, short: ['d'] }, 3).type).toBe('wait')
  })

  it('let a leader give up its own vote if the next leader may be short of space, and would hand the group back', () => {
    const members = { leader: 'c', voters: [...'abc'], learners: ['d'], removed: [], short: ['a'] }
    expect(nextStep(on('abd', 'd', 'c'), members, 3)).toEqual({ type: 'replace', old: 'c', peer: 'd' })
    expect(nextStep(on('abd', 'd', 'c'), { ...members, voters: [...'abcd'], learners: [] }, 3)).toEqual({ type: 'remove', peer: 'c' })
    expect(nextStep(on('abd', 'd', 'c'), { ...members, short: ['c'] }, 3).type).toBe('hand-over')
  })
})

describe('a copy without a leader', () => {
  it('counts as failed only while it has lost touch with a group that goes on', () => {
    const health = new CopyHealth({ now: () => 0 }, 'self')
    const configuration = { voters: ['other.1', 'self.1'], outgoing: [], learners: [], learnersNext: [] }
    const failureWith = (needsDecision: string | undefined): string | undefined => health.look({
      state: () => 'candidate', leader: () => undefined, stats: () => ({ appliedIndex: 0, storedIndex: 0, configuration, needsDecision })
    }, false, 10_000).failure
    expect([undefined, 'why', undefined].map(failureWith)).toEqual([undefined, 'why', undefined])
  })
})

describe('an arriving copy', () => {
  /** Returns after how many seconds it is stuck, or undefined if it never is within ten minutes. */
  function stuckAfter (statsAt: (second: number) => Partial<ReturnType<WatchedMember['stats']>>, isLooking = (_second: number) => true): number | undefined {
    let second = 0
    const health = new CopyHealth({ now: () => 1_000 * second }, 'self')
    const configuration = { voters: ['other.1'], outgoing: [], learners: ['self.1'], learnersNext: [] }
    const member: WatchedMember = { state: () => 'follower', leader: () => undefined, stats: () => ({ appliedIndex: 0, storedIndex: 0, configuration, ...statsAt(second) }) }
    for (; second < 600; second++) if (isLooking(second) && health.look(member, true, 10_000).isStuck) return second
    return undefined
  }

  it('is not stuck while its log or its snapshot grows, however slowly', () => {
    expect(stuckAfter(second => ({ storedIndex: Math.floor(second / 9) }))).toBeUndefined()
    expect(stuckAfter(second => ({ snapshotProgress: Math.floor(second / 9) }))).toBeUndefined()
  })

  it('is not stuck while the leader builds its snapshot, unless the build stands still or starts again and again', () => {
    expect(stuckAfter(second => ({ catchUp: { phase: 'building', done: Math.floor(second / 9) } }))).toBeUndefined()
    expect(stuckAfter(() => ({ catchUp: { phase: 'building', done: 7 } }))).toBe(10)
    expect(stuckAfter(second => ({ catchUp: { phase: 'building', done: second % 5 } }))).toBe(14)
  })

  it('is stuck if nothing comes, or if its snapshot starts again and again', () => {
    expect(stuckAfter(() => ({}))).toBe(10)
    expect(stuckAfter(second => ({ snapshotProgress: second % 5 }))).toBe(14)
  })

  it('does not count the time in which its node was suspended, or did not reach the directory', () => {
    expect(stuckAfter(() => ({}), second => second < 5 || second >= 100)).toBe(105)
  })
})

describe('the presence of a node', () => {
  function reporting (): (ms: number, freeMib: number) => Presence {
    let [now, freeBytes] = [0, 0]
    const disk = (): DiskStats => ({ state: freeBytes < 100 * MIB ? 'short' : 'ok', freeBytes, reserveBytes: 100 * MIB, directoryBytes: 0 })
    const report = new NodeReport({ clock: { now: () => now } as Clock, disk, isDiskStalled: () => false, raft: {} }, 1_000)
    return (ms, freeMib) => {
      now += ms
      freeBytes = freeMib * MIB
      return report.presence([])
    }
  }

  it('changes rarely while a disk fills up, or stays near its reserve', () => {
    const after = reporting()
    expect(new Set(Array.from({ length: 9_000 }, (_, i) => JSON.stringify(after(500, 10_000 - i)))).size).toBeLessThan(25)
    expect(new Set(Array.from({ length: 100 }, (_, i) => JSON.stringify(after(500, 99 + 2 * (i % 2))))).size).toBe(1)
  })

  it('asks to be avoided after a shortage, and for longer after the next one', () => {
    const after = reporting()
    const avoidedMinutes = (): number => {
      after(0, 50)
      let minutes = 1
      while (after(60_000, 1_000).avoided === true) minutes++
      return minutes
    }
    expect([avoidedMinutes(), avoidedMinutes(), avoidedMinutes()]).toEqual([10, 20, 40])
  })
})
