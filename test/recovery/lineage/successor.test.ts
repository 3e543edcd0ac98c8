import { describe, expect, it } from 'vitest'
import { successorOf } from '../../../src/recovery/lineage/successor.js'
import { GONE_ON_MS } from '../../../src/recovery/lineage/recovery.js'
import { noMerge } from '../../../src/recovery/lineage/facts.js'
import { noUptime } from '../../../src/recovery/lineage/uptime.js'
import type { Successor } from '../../../src/recovery/lineage/successor.js'
import type { GroupFacts, Witness } from '../../../src/recovery/lineage/facts.js'

const NOW = 1_000_000
const RECOVERED_AT = NOW - 5 * GONE_ON_MS
const MEMBERS = ['a', 'b', 'c']

function witness (peer: string, clusterId: string, facts: Partial<GroupFacts> = {}, more: Partial<Witness> = {}): Witness {
  return {
    peer, configurationIndex: 1, settled: true, voters: MEMBERS, hasLeader: false, uptime: noUptime,
    facts: { ...noMerge, clusterId, provisional: false, willingness: 'provisional', rules: '', ...facts }, ...more
  }
}

const member = (peer: string, facts?: Partial<GroupFacts>, more?: Partial<Witness>): Witness => witness(peer, 'own', facts, more)
const merged = (peer: string, more?: Partial<Witness>): Witness => witness(peer, 'winner', { absorbed: ['own'] }, more)
function recovered (peer: string, clusterId = 'new', more: Partial<Witness> = {}): Witness {
  const recovery = { from: 'own', founder: peer, index: 1, at: RECOVERED_AT }
  return witness(peer, clusterId, { absorbed: ['own'], replaced: ['own'] }, { recovery, ...more })
}

const decide = (...witnesses: Witness[]): Successor | undefined => successorOf({ own: 'own', members: MEMBERS, witnesses })
const afterSilence = { clusterId: 'new', isCertain: false }
const goneOn = { ...noUptime, spans: [{ from: RECOVERED_AT + 1, to: RECOVERED_AT + 1 + GONE_ON_MS }], wroteAt: RECOVERED_AT + 2 }

describe('a client stays', () => {
  it('without a claim', () => { expect(decide(witness('c', 'other'))).toBeUndefined() })

  it('if a member has a leader', () => { expect(decide(recovered('c'), member('a', {}, { hasLeader: true }))).toBeUndefined() })

  it('during an election, also among members that report no uptime', () => {
    const older = { hasLeader: undefined, uptime: undefined }
    expect(decide(recovered('c'), member('a', {}, older), member('b', {}, older))).toBeUndefined()
  })

  it('while the other group reports a majority of its group, and of no other', () => {
    expect(decide(recovered('c', 'new', { majorities: ['own'] }))).toBeUndefined()
    expect(decide(recovered('c', 'new', { majorities: ['third'] }))).toEqual(afterSilence)
  })

  it('if a lone member has declined that group, and not another one', () => {
    expect(decide(recovered('c'), member('a', { declines: ['new'] }))).toBeUndefined()
    expect(decide(recovered('c'), member('a', { declines: ['third'] }))).toEqual(afterSilence)
  })

  it('if a lone member says that the group has gone on since the recovery, and not before', () => {
    expect(decide(recovered('c'), member('a', {}, { uptime: goneOn }))).toBeUndefined()
    const before = { ...noUptime, spans: [{ from: 0, to: RECOVERED_AT - 1 }], wroteAt: RECOVERED_AT - 2 }
    expect(decide(recovered('c'), member('a', {}, { uptime: before }))).toEqual(afterSilence)
  })

  it('if its group has retired into another group than the one that claims it', () => {
    expect(decide(recovered('c'), member('a', { retired: 'winner' }))).toBeUndefined()
  })

  it('if a working group has not committed its retirement', () => {
    expect(decide(recovered('c'), member('a', { retired: 'new' }, { settled: false, hasLeader: true }))).toBeUndefined()
  })
})

describe('a client follows', () => {
  const atOnce = { clusterId: 'winner', isCertain: true }

  it('at once if its group has retired, even with a leader and an old report of a majority', () => {
    expect(decide(merged('x', { majorities: ['own'] }), member('a', { retired: 'winner' }, { hasLeader: true }))).toEqual(atOnce)
  })

  it('at once if the group that it has retired into was absorbed too', () => {
    expect(decide(witness('x', 'winner', { absorbed: ['own', 'middle'] }), member('a', { retired: 'middle' }))).toEqual(atOnce)
  })

  it('at once if most members have moved after a merge, whatever a member says that has missed it', () => {
    expect(decide(merged('a'), merged('b'), member('c', {}, { uptime: goneOn }))).toEqual(atOnce)
  })

  it('not at once if the members that have moved may be learners that were cut off', () => {
    expect(decide(recovered('b'), recovered('c'))).toEqual(afterSilence)
    expect(decide(merged('c'))).toEqual({ clusterId: 'winner', isCertain: false })
  })

  it('after a loss, also if a lone member is left', () => {
    expect(decide(recovered('c'))).toEqual(afterSilence)
    expect(decide(recovered('c'), member('a'))).toEqual(afterSilence)
  })

  it('its members, and not a stale copy that was recovered too', () => {
    expect(decide(recovered('c', 'stale'), merged('a'), merged('b'))).toEqual(atOnce)
    expect(decide(recovered('c', 'stale'), recovered('a'), recovered('b'))).toEqual(afterSilence)
  })
})
