import { once } from 'node:events'
import { expect, it, vi } from 'vitest'
import { KINDS } from '../../../test/docs/either-kind.js'
import { Nodes, WAIT } from '../../kinds/kinds.js'

const NS = '/raft/lead'
const TWO = { bootstrap: { mode: 'expect', expect: 2 } } as const

it.each(KINDS)('a member and a client of %s campaign again after the group had no majority', async kind => {
  await using nodes = await Nodes.create()
  const [a, b] = [await nodes.add(kind, 'a'), await nodes.add('createNode', 'b')]
  const guest = await nodes.add(kind, 'guest', { dataDir: undefined })
  const [member] = await Promise.all([a.join(NS, TWO), b.join(NS, TWO)])
  await member.ready()
  const handles = [member, guest.client(NS)]
  const leaders = new Set<object>()
  let most = 0
  const calls = Promise.all(handles.map(handle => handle.election('e').lead('me', async ({ signal }) => {
    most = Math.max(most, leaders.add(handle).size)
    await once(signal, 'abort')
    leaders.delete(handle)
  }, { ttl: '5s' })))
  const hasLeaderAndStandby = async (): Promise<void> => {
    expect([(await member.scan({ prefix: '\0election/e\0' })).rows.length, leaders.size]).toEqual([2, 1])
  }
  await vi.waitFor(hasLeaderAndStandby, WAIT)

  await b.stop()
  await vi.waitFor(() => { expect(leaders.size).toBe(0) }, WAIT)
  await Promise.all(handles.map(async handle => { await expect(handle.election('other').campaign('me')).rejects.toThrow() }))
  await (await nodes.add('createNode', 'b')).join(NS, TWO)
  await vi.waitFor(hasLeaderAndStandby, WAIT)

  for (const node of [guest, a]) expect(await node.shutdown()).toEqual({ finished: true, abandoned: 0 })
  await calls
  expect(most).toBe(1)
}, 180_000)
