import { describe, expect, it } from 'vitest'
import { runScenario } from '../../support/mesh/scenario.js'
import type { FoundingTimes } from './founding-time-process.js'
import type { Entry } from './fresh-entry-process.js'
import type { Joined } from './join-and-lock.js'
import type { OtherNodesResult } from './other-nodes-process.js'
import type { UnsearchedResult } from './unsearched-process.js'

it.for([{ mode: 'expect', seed: 1 }, { mode: 'founders', seed: 2 }])('three more replicas in the mode $mode join their group, which their entry node does not know', async (settings, { signal }) => {
  expect(await runScenario<Joined>('replicas', settings, signal)).toEqual({ groups: 1, lockHolders: 1 })
})

it('60 namespaces form about as fast as one, among 23 nodes', async ({ signal }) => {
  const { usualSeconds, seconds } = await runScenario<FoundingTimes>('founding-time', { nodes: 23, namespaces: 60 }, signal)
  expect(seconds).toBeLessThan(1.5 * usualSeconds)
})

it('founders ask other nodes about many namespaces at once', async ({ signal }) => {
  const namespaces = 30
  const { groups, requests } = await runScenario<OtherNodesResult>('other-nodes', { others: 10, namespaces }, signal)
  expect(groups).toBe(namespaces)
  // Alone, the roll call of each namespace needs two requests.
  for (const count of requests) expect(count).toBeLessThan(namespaces)
})

it.for([0, 5])('a founding waits only once for 10 of 30 nodes that fall silent %i s after its start', async (after, { signal }) => {
  const { usualSeconds, seconds } = await runScenario<FoundingTimes>('founding-time', { nodes: 30, namespaces: 1, silent: { nodes: 10, after } }, signal)
  // The patience is six formation phases.
  expect(seconds).toBeLessThan(7.5 * usualSeconds)
})

describe('a node that founds a group although its search has failed', () => {
  it('warns, and merges with the first group if the DHT works again within ten minutes', async ({ signal }) => {
    expect(await runScenario<UnsearchedResult>('unsearched', { mode: 'auto', minutes: 5 }, signal))
      .toEqual({ warnings: [1, 1], wasProvisional: true, end: { groups: 1, alarms: 0, keys: ['first', 'second'] } })
  })

  it.for(['auto', 'expect'])('warns again in the mode %s, and both groups raise the alarm if the DHT works again later', async (mode, { signal }) => {
    expect(await runScenario<UnsearchedResult>('unsearched', { mode, minutes: 13 }, signal))
      .toEqual({ warnings: [1, 2], wasProvisional: false, end: { groups: 2, alarms: 2, keys: ['second'] } })
  })
})

it.for<Entry>([
  'a hub without a disk', 'a hub whose member responds late', 'a new node whose hub responds late'
])('a new node finds its group through an entry node that has just started: %s', async (entry, { signal }) => {
  expect(await runScenario('fresh-entry', { entry }, signal)).toEqual({ groups: 1 })
})

it('replicas warn if they found a group beside a node that refuses their key, and not if they join it', async ({ signal }) => {
  expect(await runScenario('other-key', { key: 2 }, signal)).toContainEqual(expect.stringMatching(/founds a group of \/raft\/orders.*refuses it.*key/))
  expect(await runScenario('other-key', { key: 1 }, signal)).toEqual([])
})

it.for([true, false])('replicas that list each other warn if they found a group while their entry node is down (%s)', async (isDown, { signal }) => {
  expect(await runScenario('missed-entry', { isDown }, signal)).toEqual(isDown ? [expect.stringContaining('bootstrap address')] : [])
})
