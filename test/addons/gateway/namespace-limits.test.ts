import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { FairStarts } from '../../../src/addons/gateway/fair-starts.js'
import { NamespaceRates } from '../../../src/addons/gateway/namespace-rates.js'
import { resolveGatewayOptions } from '../../../src/addons/gateway/options.js'
import { SharedLimit } from '../../../src/addons/gateway/shared-limit.js'
import { ManualClock } from '../../formation/clock.js'
import type { Caller } from '../../../src/addons/gateway/callers.js'

let tokens = 0
const tokenOf = (namespace: string, hasNeighbours = true): Caller => {
  return { principal: `token:${tokens++}`, isOperator: false, isValid: () => true, tenant: { namespace, hasNeighbours } }
}

/** Takes the limit with a new token each time, until it refuses. Returns the callers that it has counted. */
function fill (limit: SharedLimit, namespace: string, hasNeighbours?: boolean): Caller[] {
  for (const taken: Caller[] = []; ;) {
    const caller = tokenOf(namespace, hasNeighbours)
    try {
      limit.take(caller)
    } catch (error) {
      expect(error).toMatchObject({ status: 503 })
      return taken
    }
    taken.push(caller)
  }
}

describe('the tokens of one namespace', () => {
  it('get half of what the others leave, and can use it again once they have released it', () => {
    const limit = new SharedLimit(100, 'requests')
    const first = fill(limit, '/raft/a')
    expect([first, fill(limit, '/raft/b'), fill(limit, '/raft/c')].map(({ length }) => length)).toEqual([50, 25, 13])
    limit.take({ principal: 'self', isOperator: true, isValid: () => true }, 12)
    for (const caller of first) limit.release(caller)
    expect(fill(limit, '/raft/a')).toHaveLength(25)
  })

  it('get everything if the gateway serves nothing else', () => {
    expect(fill(new SharedLimit(100, 'requests'), '/raft/a', false)).toHaveLength(100)
  })

  it('get a limit that is set, also above their share', () => {
    expect([10, 80].map(most => fill(new SharedLimit(100, 'requests', most), '/raft/a').length)).toEqual([10, 80])
  })

  it('share a rate', async () => {
    const clock = new ManualClock()
    const rates = new NamespaceRates(clock, 2)
    for (const namespace of ['/raft/a', '/raft/a', '/raft/b']) rates.take(namespace)
    expect(() => { rates.take('/raft/a') }).toThrow(/may send 2 requests per second/)
    await clock.advance(1_000)
    rates.take('/raft/a')
  })
})

it('a flood starts in order and over several turns, and another namespace starts at once', async () => {
  const starts = new FairStarts()
  const started: number[] = []
  const flood = Array.from({ length: 40 }, async (_, i) => {
    await starts.enter('/raft/noisy')
    started.push(i)
  })
  await nextTurn()
  expect([started.length, starts.enter('/raft/quiet')]).toEqual([16, undefined])
  await Promise.all(flood)
  expect(started).toEqual([...flood.keys()])
})

it('the limits of a namespace are checked', () => {
  expect(resolveGatewayOptions({ limits: { namespaceBytes: '1KiB' } }).limits.namespaceBytes).toBe(1_024)
  expect(() => resolveGatewayOptions({ limits: { namespaceRate: 0 } })).toThrow(/limits\.namespaceRate/)
})
