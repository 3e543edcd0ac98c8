import { afterEach, describe, expect, it } from 'vitest'
import { OtherGroups } from '../../../src/member/membership/other-groups.js'
import { splitWarning } from '../../../src/member/membership/split-warning.js'
import { ManualClock } from '../../node/support/manual-clock.js'

const own = new Uint8Array(32).fill(0xaa)
const id = (n: number): Uint8Array => new Uint8Array(32).fill(n)
const hexOf = (n: number): string => n.toString(16).padStart(2, '0').repeat(32)

interface Setup { clock: ManualClock, groups: OtherGroups, asked: string[], changes: string[][], state: { own: Uint8Array | undefined } }

let open: OtherGroups | undefined
afterEach(() => { open?.close() })

function setup (): Setup {
  const clock = new ManualClock()
  const asked: string[] = []
  const changes: string[][] = []
  const state: Setup['state'] = { own }
  const groups = new OtherGroups(clock, {
    clusterId: () => state.own, members: () => ['member'], ask: peer => { asked.push(peer) }, invite: peer => { asked.push(`${peer} back`) },
    onOtherGroups: () => { changes.push(groups.list.map(({ clusterId }) => clusterId)) }
  })
  open = groups
  return { clock, groups, asked, changes, state }
}

describe('other groups', () => {
  it('are reported at once, with the peers that report them', () => {
    const { groups, changes, clock } = setup()
    groups.heard('friend', own)
    groups.heard('fresh', new Uint8Array(0))
    expect(clock.pending).toBe(0)
    groups.heard('b', id(1))
    groups.heard('a', id(1))
    expect(changes).toEqual([[hexOf(1)]])
  })

  it('are checked repeatedly, also through the other members', async () => {
    const { groups, asked, clock } = setup()
    groups.heard('b', id(1))
    expect(asked).toEqual(['member back'])
    await clock.advance(5_000)
    expect(asked).toEqual(['member back', 'b', 'member back'])
  })

  it('are forgotten when no peer reports them any more, and then no timer is left', async () => {
    const { groups, changes, clock } = setup()
    groups.heard('b', id(1))
    await clock.advance(40_000)
    expect(groups.list).toEqual([])
    expect(changes).toEqual([[hexOf(1)], []])
    expect(clock.pending).toBe(0)
  })

  it('are forgotten when their peers have joined this group', async () => {
    const { groups, changes, clock } = setup()
    groups.heard('b', id(1))
    groups.heard('b', own)
    await clock.advance(5_000)
    expect(changes).toEqual([[hexOf(1)], []])
    groups.heard('b', own)
    await clock.advance(5_000)
    expect(clock.pending).toBe(0)
  })

  it('stay known although an old response of a peer, from before it had a group, arrives after a newer one', async () => {
    const { groups, asked, clock } = setup()
    groups.heard('b', id(1))
    groups.heard('b', new Uint8Array(0))
    await clock.advance(5_000)
    expect(asked).toContain('b')
    groups.heard('b', id(1))
    await clock.advance(5_000)
    expect(groups.list).toEqual([{ clusterId: hexOf(1), peers: ['b'] }])
  })

  it('are limited in number and in the frequency of events, in case a peer invents them', async () => {
    const { groups, changes, clock } = setup()
    for (let i = 0; i < 1_000; i++) {
      groups.heard('liar', id(i % 100))
      await clock.advance(10)
    }
    expect(changes.length).toBeLessThanOrEqual(4)
    for (let i = 0; i < 1_000; i++) groups.heard(`liar ${i}`, id(i % 100))
    await clock.advance(5_000)
    expect(groups.list.length).toBeLessThanOrEqual(8)
    expect(groups.list.flatMap(({ peers }) => peers).length).toBeLessThanOrEqual(64)
  })

  it('that were found during the formation are reported when this node is in a group', async () => {
    const { groups, changes, clock, state } = setup()
    state.own = undefined
    groups.heard('b', id(1))
    groups.heard('friend', own)
    expect(changes).toEqual([])
    state.own = own
    await clock.advance(5_000)
    expect(changes).toEqual([[hexOf(1)]])
    expect(groups.list).toEqual([{ clusterId: hexOf(1), peers: ['b'] }])
  })
})

it('a warning names both groups, and how to solve the problem', () => {
  const text = splitWarning('/raft/t', hexOf(0xaa), [{ clusterId: hexOf(1), peers: ['a', 'b', 'c', 'd', 'e'] }])
  expect(text).toContain('/raft/t')
  expect(text).toContain(hexOf(0xaa))
  expect(text).toContain(`${hexOf(1)} (peers a, b, c and 2 more)`)
  expect(text).toMatch(/--cluster/)
})
