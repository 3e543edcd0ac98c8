import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { hooksIn } from '../../../src/api/pool-hooks.js'
import { COMMAND_SET } from '../../../src/base/command-set.js'
import { UNLIMITED_SHARE } from '../../../src/scheduling/scheduler.js'
import { silentLog } from '../../../src/base/log.js'
import { Copy } from '../../../src/addons/pool/copy.js'
import { Directory, NODES, OWN_RELEASE } from '../../../src/addons/pool/directory.js'
import { nextStep } from '../../../src/addons/pool/reconcile.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { KeyValue } from '../../../src/api/api.js'
import type { CopyInit } from '../../../src/addons/pool/copy.js'
import type { Placement } from '../../../src/addons/pool/directory.js'

const MOVE: Placement = { state: 'ready', id: 'id', nodes: ['other', 'self'], arriving: ['self'], leaving: ['old'] }
const scheduler = { upkeep: () => UNLIMITED_SHARE }

describe('the target of a move', () => {
  function target () {
    const clock = new ManualClock()
    const reach = vi.fn(async () => false)
    const state = vi.fn(() => 'joining')
    const cluster = { clusterId: 'id', state, members: () => [], isLeader: () => false, addEventListener: () => {} }
    const copy = new Copy({
      ports: { self: 'self', clock, scheduler, random: () => 0.5, log: silentLog, reach, raft: { join: async () => cluster } },
      memory: { set: async () => {} },
      directory: { namespaceOf: () => '/raft/pool/a', read: async () => undefined },
      options: { optionsOf: () => ({ join: {} }) },
      replicas: () => 3
    } as unknown as CopyInit, 'a')
    onTestFinished(async () => { await copy.stop() })
    /** Returns the number of dials in the next seconds. */
    const dialsIn = async (seconds: number): Promise<number> => {
      reach.mockClear()
      for (let i = 0; i < seconds; i++) await clock.advance(1_000)
      return reach.mock.calls.length
    }
    return { copy, state, dialsIn }
  }

  it('dials the other nodes again until it is a member', async () => {
    const { copy, state, dialsIn } = target()
    copy.assign({ value: MOVE, revision: 1 })
    expect(await dialsIn(20)).toBeGreaterThan(2)
    state.mockReturnValue('follower')
    expect(await dialsIn(20)).toBe(0)
  })

  it('dials them after a restart, once the directory has named them', async () => {
    const { copy, dialsIn } = target()
    copy.restore(JSON.stringify({ ...MOVE, nodes: ['self'], arriving: [], leaving: [] }))
    expect(await dialsIn(1)).toBe(0)
    copy.assign({ value: MOVE, revision: 1 })
    expect(await dialsIn(10)).toBeGreaterThan(0)
  })
})

describe('a new group', () => {
  const nodes = ['self', 'older', 'oldest']
  const creating: Placement = { state: 'creating', nodes, arriving: nodes, leaving: [] }
  const adoption = { id: 'new', nodes, at: 0, ticket: 'ticket' }

  function founder () {
    const clock = new ManualClock()
    const cluster = { clusterId: 'id', state: () => 'follower', members: () => [], isLeader: () => false, addEventListener: () => {} }
    const join = vi.fn(async (_namespace: string, _options: object) => cluster)
    const set = vi.fn(async (_key: string, _text: string) => {})
    const change = vi.fn<Directory['change']>()
    const read = async (key: string) => ({ value: { ...OWN_RELEASE, commandSet: key === `${NODES}older` ? COMMAND_SET - 1 : undefined } })
    const copy = new Copy({
      ports: { self: 'self', clock, scheduler, random: () => 0.5, log: silentLog, reach: async () => true, raft: { join } },
      memory: { set },
      directory: Object.assign(new Directory({ namespace: '/raft/pool' } as KeyValue), { read, change }),
      options: { optionsOf: () => ({ join: {} }) },
      replicas: () => 3
    } as unknown as CopyInit, 'a')
    onTestFinished(async () => { await copy.stop() })
    const assign = async (value: Placement, revision: number): Promise<void> => {
      copy.assign({ value, revision })
      await clock.advance(1_000)
    }
    return { assign, change, remembered: () => JSON.parse(set.mock.lastCall?.[1] ?? '') as Placement, isTentative: () => hooksIn(join.mock.lastCall?.[1] ?? {}).isTentative?.() }
  }

  it('is founded by the node with the oldest command set', async () => {
    const { assign, change } = founder()
    await assign(creating, 1)
    expect(change.mock.lastCall?.[2].nodes).toEqual(['oldest', 'self', 'older'])
  })

  it('does not replace a group if its nodes could not join', async () => {
    const { assign, change } = founder()
    await assign({ ...MOVE, adoption: { ...adoption, backup: {} as never, ends: { other: { revision: 1, leaseMs: 0 } } } }, 1)
    expect(change.mock.lastCall?.[2]).toEqual(MOVE)
  })

  it.each(['creating', 'restoring'] as const)('is tentative from %s until ready, also after a restart', async first => {
    const node = founder()
    for (const [i, state] of ([first, 'ready'] as const).entries()) {
      await node.assign({ ...creating, id: 'id', state }, i + 1)
      const restarted = founder()
      await restarted.assign(node.remembered(), 0)
      expect([node.isTentative(), restarted.isTentative()]).toEqual([state === first, state === first])
    }
  })

  it('does not become ready while its restore is repeated', () => {
    const members = { leader: 'self', voters: nodes, learners: [], removed: [] }
    expect(nextStep({ ...creating, state: 'restoring', id: 'id', adoption }, members, 3)).toEqual({ type: 'wait' })
  })
})
