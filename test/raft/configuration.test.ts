import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  changeConfiguration, ConfigurationError, decodeConfiguration, emptyConfiguration, encodeConfiguration, equalConfigurations, isJoint, isMember, isVoter, leaveJoint,
  makeConfiguration, membersOf, validateConfiguration, votersOf
} from '../../src/raft/configuration.js'
import { majority } from '../../src/raft/quorum.js'
import { bytes, text } from './support.js'
import type { Configuration, MemberChange } from '../../src/raft/types.js'

const abc = makeConfiguration(['c', 'a', 'b'])
const add = (member: string): MemberChange => ({ op: 'add-voter', member })
const learn = (member: string): MemberChange => ({ op: 'add-learner', member })
const remove = (member: string): MemberChange => ({ op: 'remove', member })

const ids = ['a', 'b', 'c', 'd', 'e', 'f']
const change = fc.record({ op: fc.constantFrom<MemberChange['op']>('add-voter', 'add-learner', 'remove'), member: fc.constantFrom(...ids) })

/** Returns all sets of members that are a quorum. */
function quorums (c: Configuration): string[][] {
  const all: string[][] = []
  const members = votersOf(c)
  for (let mask = 0; mask < 1 << members.length; mask++) {
    const set = members.filter((_, i) => (mask & (1 << i)) !== 0)
    const enough = (half: readonly string[]): boolean => half.length === 0 || set.filter(id => half.includes(id)).length >= majority(half.length)
    if (enough(c.voters) && enough(c.outgoing)) all.push(set)
  }
  return all
}

const overlap = (a: Configuration, b: Configuration): boolean =>
  quorums(a).every(x => quorums(b).every(y => x.some(id => y.includes(id))))

describe('configurations', () => {
  it('are sorted', () => {
    expect(abc.voters).toEqual(['a', 'b', 'c'])
    expect(membersOf(makeConfiguration(['c', 'a'], ['b']))).toEqual(['a', 'b', 'c'])
    expect(votersOf({ voters: ['b', 'd'], outgoing: ['a', 'b'], learners: [], learnersNext: [] })).toEqual(['a', 'b', 'd'])
  })

  it('distinguish voters of both halves and learners', () => {
    const joint: Configuration = { voters: ['a'], outgoing: ['b'], learners: ['c'], learnersNext: ['b'] }
    expect(['a', 'b', 'c', 'd'].map(id => isVoter(joint, id))).toEqual([true, true, false, false])
    expect(['a', 'b', 'c', 'd'].map(id => isMember(joint, id))).toEqual([true, true, true, false])
    expect(isJoint(joint)).toBe(true)
    expect(isJoint(abc)).toBe(false)
  })

  it('change in one step if at most one voter changes', () => {
    expect(changeConfiguration(abc, [add('d')])).toEqual(makeConfiguration(['a', 'b', 'c', 'd']))
    expect(changeConfiguration(abc, [remove('b')])).toEqual(makeConfiguration(['a', 'c']))
    expect(changeConfiguration(abc, [learn('b')])).toEqual(makeConfiguration(['a', 'c'], ['b']))
    expect(changeConfiguration(abc, [learn('d'), learn('e'), add('f')])).toEqual(makeConfiguration(['a', 'b', 'c', 'f'], ['d', 'e']))
    expect(changeConfiguration(makeConfiguration(['a'], ['b']), [add('b')])).toEqual(makeConfiguration(['a', 'b']))
    expect(changeConfiguration(makeConfiguration(['a'], ['b']), [remove('b')])).toEqual(makeConfiguration(['a']))
  })

  it('change through a joint configuration if several voters change', () => {
    const joint = changeConfiguration(makeConfiguration(['a', 'b', 'c'], ['d', 'x']), [remove('a'), learn('b'), add('d'), learn('e')])
    // The demoted voter still votes in the old half, so it is not a learner yet.
    expect(joint).toEqual({ voters: ['c', 'd'], outgoing: ['a', 'b', 'c'], learners: ['e', 'x'], learnersNext: ['b'] })
    expect(leaveJoint(joint)).toEqual(makeConfiguration(['c', 'd'], ['b', 'e', 'x']))
    expect(isJoint(changeConfiguration(abc, [remove('a'), add('d')]))).toBe(true)
  })

  it.each<[string, Configuration, MemberChange[], string]>([
    ['removal of the last voter', makeConfiguration(['a']), [remove('a')], 'no voter'],
    ['demotion of the last voter', makeConfiguration(['a'], ['b']), [learn('a')], 'no voter'],
    ['removal of all voters', abc, [remove('a'), remove('b'), remove('c')], 'no voter'],
    ['no change', abc, [], 'no change'],
    ['addition of a voter', abc, [add('a')], 'already'],
    ['two changes of one member', abc, [add('d'), remove('d')], 'two changes'],
    ['an empty id', abc, [add('')], '0 characters'],
    ['a change of a joint configuration', { ...abc, outgoing: ['a'] }, [add('d')], 'joint']
  ])('refuse a change: %s', (_, from, changes, message) => {
    expect(() => changeConfiguration(from, changes)).toThrow(message)
    expect(() => changeConfiguration(from, changes)).toThrow(ConfigurationError)
  })

  it('refuse the removal of a stranger with its own reason', () => {
    try {
      changeConfiguration(abc, [remove('x')])
      expect.unreachable()
    } catch (error) {
      expect(error).toMatchObject({ name: 'ConfigurationError', reason: 'unknown-member' })
    }
  })

  it('change only so that the old and the new majorities overlap', async () => {
    const some = fc.subarray(ids, { minLength: 1 })
    await fc.assert(fc.property(some, some, fc.array(change, { minLength: 1, maxLength: 4 }), (voters, others, changes) => {
      const from = makeConfiguration(voters, others.filter(id => !voters.includes(id)))
      let next: Configuration
      try {
        next = changeConfiguration(from, changes)
      } catch (error) {
        expect(error).toBeInstanceOf(ConfigurationError)
        return
      }
      validateConfiguration(next)
      expect(overlap(from, next)).toBe(true)
      if (!isJoint(next)) return
      const left = leaveJoint(next)
      validateConfiguration(left)
      expect(overlap(next, left)).toBe(true)
      for (const { op, member } of changes) {
        expect(left.voters.includes(member)).toBe(op === 'add-voter')
        expect(left.learners.includes(member)).toBe(op === 'add-learner')
      }
    }), { numRuns: 500 })
  })

  it('are the same after encoding and decoding', () => {
    for (const c of [emptyConfiguration, abc, makeConfiguration(['a'], ['ü']), changeConfiguration(abc, [remove('a'), learn('b'), add('d')])]) {
      expect(equalConfigurations(decodeConfiguration(encodeConfiguration(c)), c)).toBe(true)
    }
    expect(equalConfigurations(abc, makeConfiguration(['a', 'b']))).toBe(false)
    expect(equalConfigurations(abc, makeConfiguration(['a', 'b'], ['c']))).toBe(false)
  })

  const json = (over: object): Uint8Array => bytes(JSON.stringify({ voters: ['a'], outgoing: [], learners: [], learnersNext: [], ...over }))

  it.each<[string, Uint8Array]>([
    ['nothing', bytes('')],
    ['no JSON', bytes('{')],
    ['no UTF-8', Uint8Array.of(0xff, 0xfe)],
    ['no object', bytes('[]')],
    ['null', bytes('null')],
    ['a field too few', bytes('{"voters":["a"],"outgoing":[],"learners":[]}')],
    ['a field too many', json({ more: [] })],
    ['a field of another type', json({ voters: 'a' })],
    ['an id that is no string', json({ voters: [1] })],
    ['unsorted voters', json({ voters: ['b', 'a'] })],
    ['a voter twice', json({ voters: ['a', 'a'] })],
    ['a voter that is a learner', json({ learners: ['a'] })],
    ['a learner that is leaving as a voter', json({ voters: ['a'], outgoing: ['b'], learners: ['b'] })],
    ['a learner to be that is no voter', json({ learnersNext: ['b'] })],
    ['a learner to be that stays a voter', json({ outgoing: ['a'], learnersNext: ['a'] })],
    ['learners only', json({ voters: [], learners: ['a'] })],
    ['too many voters', json({ voters: Array.from({ length: 1_025 }, (_, i) => `v${i}`).sort() })],
    ['too long an id', json({ voters: ['a'.repeat(513)] })]
  ])('refuse bytes with %s', (_, data) => {
    expect(() => decodeConfiguration(data)).toThrow(ConfigurationError)
  })

  it('are written as plain JSON', () => {
    expect(text(encodeConfiguration(makeConfiguration(['a'], ['b'])))).toBe('{"voters":["a"],"outgoing":[],"learners":["b"],"learnersNext":[]}')
  })
})
