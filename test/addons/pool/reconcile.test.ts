import { describe, expect, it } from 'vitest'
import { nextStep } from '../../../src/addons/pool/reconcile.js'
import { chooseMembers } from '../../../src/addons/pool/supervisor.js'
import type { Placement } from '../../../src/addons/pool/directory.js'

const peers = (names: string) => names.split('')
const move: Placement = { state: 'ready', id: 'id', nodes: peers('abd'), arriving: ['d'], leaving: ['c'] }
const step = (placement: Placement, voters: string, learners = '', { leader = 'a', removed = '' } = {}) =>
  nextStep(placement, { leader, voters: peers(voters), learners: peers(learners), removed: peers(removed) }, 3)

describe('the next step of a leader', () => {
  it('adds before it removes, and confirms last', () => {
    expect(step(move, 'abc')).toEqual({ type: 'wait' })
    expect(step(move, 'abc', 'd')).toEqual({ type: 'replace', old: 'c', peer: 'd' })
    expect(step(move, 'abd', 'c')).toEqual({ type: 'remove', peer: 'c' })
    expect(step(move, 'abd')).toEqual({ type: 'confirm', placement: { ...move, arriving: [] } })
    expect(step({ ...move, arriving: [] }, 'abd')).toEqual({ type: 'done' })
  })

  it('invites a node that was moved away before, and hands over before it loses its vote', () => {
    expect(step(move, 'abc', '', { removed: 'd' })).toEqual({ type: 'invite', peer: 'd' })
    expect(step(move, 'abc', 'd', { leader: 'c' })).toMatchObject({ type: 'hand-over' })
  })

  it('makes a wished node the target of the move if it has lost its vote, and the old node still votes', () => {
    const turned = { ...move, arriving: ['b'] }
    expect(step(move, 'acd', 'b')).toEqual({ type: 'confirm', placement: turned })
    // A leader of an earlier release has ended the move.
    expect(step({ ...move, arriving: [] }, 'acd', 'b')).toEqual({ type: 'confirm', placement: turned })
    expect(step(turned, 'acd', 'b')).toEqual({ type: 'replace', old: 'c', peer: 'b' })
  })

  it('ends a move although a wished node has lost its vote, if the old node has none either', () => {
    expect(step(move, 'ad', 'b')).toEqual({ type: 'confirm', placement: { ...move, arriving: [] } })
    expect(step({ ...move, arriving: [] }, 'ad', 'b')).toEqual({ type: 'promote', peer: 'b' })
  })

  it('makes a new group ready when all its nodes vote, or late at a majority', () => {
    const creating: Placement = { state: 'creating', id: 'id', nodes: peers('abc'), arriving: peers('bc'), leaving: [] }
    expect(step(creating, 'a', 'bc')).toEqual({ type: 'promote', peer: 'b' })
    expect(step(creating, 'ab')).toEqual({ type: 'wait' })
    expect(step(creating, 'abc')).toEqual({ type: 'confirm', placement: { ...creating, state: 'ready', arriving: [] } })
    const late = nextStep(creating, { leader: 'a', voters: peers('ab'), learners: [], removed: [] }, 3, true)
    expect(late).toEqual({ type: 'confirm', placement: { ...creating, state: 'ready', arriving: ['c'] } })
  })
})

describe('the members of the directory', () => {
  const node = (peer: string, more = {}) => ({ peer, zone: undefined, state: 'up' as const, draining: false, ...more })
  const votes = new Map(peers('cdefg').map(peer => [peer, true]))

  it('stay as they are while a member is only down', () => {
    expect(chooseMembers([...peers('abcdef').map(peer => node(peer)), node('g', { state: 'down' })], votes).sort()).toEqual(peers('cdefg'))
  })

  it('include a draining node if the directory could not survive a failure without it', () => {
    expect(chooseMembers([node('c'), node('d'), node('e', { draining: true })], votes)).toEqual(peers('cde'))
  })

  it('do not include lost and draining nodes, and spread over the zones', () => {
    expect(chooseMembers([...peers('abcde').map(peer => node(peer)), node('f', { draining: true }), node('g', { state: 'lost' })], votes).sort()).toEqual(peers('abcde'))
    expect(chooseMembers([node('a', { zone: 'far' }), ...peers('bcdefg').map(peer => node(peer, { zone: 'near' }))], votes)).toContain('a')
  })
})
