import { describe, expect, it, vi } from 'vitest'
import { silentLog } from '../../../src/base/log.js'
import { PoolAdmin } from '../../../src/addons/pool/admin.js'
import { Directory, NODES, PRESENCE, SETTINGS } from '../../../src/addons/pool/directory.js'
import { OVERDUE, OVERDUE_MS, overdueAlarms, OverdueWatch } from '../../../src/addons/pool/overdue.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { KeyValue, TxnOperation } from '../../../src/api/api.js'
import type { PoolAdminInit } from '../../../src/addons/pool/admin.js'
import type { Placement } from '../../../src/addons/pool/directory.js'
import type { Overdue } from '../../../src/addons/pool/overdue.js'

const { signal } = new AbortController()
const UP = ['a', 'b', 'c']
const ready: Placement = { state: 'ready', id: 'id', nodes: UP, arriving: [], leaving: [] }

/** Lets a planner watch the placement of `anna`. The nodes a, b and c are up. */
function watching (placement: Placement) {
  const clock = new ManualClock()
  const written = new Map<string, unknown>()
  const txn = async ({ then }: { then: TxnOperation[] }): Promise<object> => {
    for (const op of then) if ('key' in op) written.set(op.key as string, op.type === 'set' ? JSON.parse(op.value as string) : undefined)
    return { succeeded: true, revision: 9 }
  }
  const directory = new Directory({ namespace: '/raft/pool', txn, rows: () => [] } as unknown as KeyValue)
  const watch = new OverdueWatch({ ports: { clock, log: silentLog }, directory, fence: { key: 'fence', exists: true } })
  const rows = {
    settings: { replicas: 3 },
    presence: new Map(UP.map(peer => [peer, { value: { copies: 0 }, revision: 1 }])),
    placements: new Map([['anna', { value: placement, revision: 1 }]])
  }
  const after = async (ms: number): Promise<{ state: string | undefined, alarms: string[] }> => {
    await clock.advance(ms)
    await watch.look(rows, signal)
    return { state: (written.get('pool/ns/anna') as Placement | undefined)?.state, alarms: overdueAlarms(written.get(OVERDUE) as Overdue, rows) }
  }
  return { after, rows }
}

const NOTHING = { state: undefined, alarms: [] }

describe('a placement that does not change', () => {
  it.each([undefined, 'id'])('is given up if it is being created, with the id %s', async id => {
    const { after } = watching({ ...ready, state: 'creating', id, arriving: UP })
    expect([await after(0), await after(OVERDUE_MS / 2)]).toEqual([NOTHING, NOTHING])
    expect(await after(OVERDUE_MS / 2)).toEqual({ state: 'deleted', alarms: [] })
  })

  it('is given up at once if it is being created on too few nodes', async () => {
    expect((await watching({ ...ready, state: 'creating', nodes: ['a'] }).after(0)).state).toBe('deleted')
  })

  it.each<[string, Partial<Placement>]>([
    ['The deletion does not end', { state: 'deleting' }],
    ['A node does not drop its old copy', { state: 'deleted', nodes: [], leaving: ['a'] }],
    ['A node does not drop its old copy', { nodes: ['b', 'c', 'd'], leaving: ['a'] }]
  ])('raises the alarm "%s" until it changes', async (text, fields) => {
    const { after, rows } = watching({ ...ready, ...fields })
    expect(await after(0)).toEqual(NOTHING)
    expect(await after(OVERDUE_MS)).toEqual({ state: undefined, alarms: [expect.stringContaining(`${text} for 1 namespace ("anna")`)] })
    rows.placements.set('anna', { value: { ...ready, ...fields }, revision: 2 })
    expect(await after(0)).toEqual(NOTHING)
  })

  it.each<Partial<Placement>>([{}, { state: 'deleted', nodes: [], leaving: ['down'] }])('is in order with %j', async fields => {
    const { after } = watching({ ...ready, ...fields })
    expect([await after(0), await after(2 * OVERDUE_MS)]).toEqual([NOTHING, NOTHING])
  })
})

it('chooses no nodes for a name before the settings of the pool are written', async () => {
  const clock = new ManualClock()
  let hasSettings = false
  using read = vi.spyOn(Directory.prototype, 'read').mockImplementation(async key => {
    return key === SETTINGS && hasSettings ? { value: { replicas: 3 }, revision: 1 } : undefined
  })
  using readAll = vi.spyOn(Directory.prototype, 'readAll').mockImplementation(async prefix => {
    return new Map([NODES, PRESENCE].includes(prefix) ? UP.map(peer => [peer, { value: { addresses: [], copies: 0 }, revision: 1 }]) : [])
  })
  using change = vi.spyOn(Directory.prototype, 'change').mockImplementation(async (_name, _before, after) => {
    return { value: { ...after, state: 'ready' }, revision: 2 }
  })
  const admin = new PoolAdmin({ directory: { namespace: '/raft/pool' } as PoolAdminInit['directory'], clock, random: () => 0 })
  const creating = admin.create('anna')
  await clock.advance(500)
  expect([read, readAll].map(({ mock }) => mock.calls.length > 0)).toEqual([true, true])
  expect(change).not.toHaveBeenCalled()
  hasSettings = true
  await clock.advance(500)
  expect((await creating).nodes).toEqual(UP)
})
