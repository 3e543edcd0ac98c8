import { expect, it, vi } from 'vitest'
import { KINDS } from '../../../test/docs/either-kind.js'
import { Nodes, WAIT } from '../../kinds/kinds.js'

const NS = '/raft/outage'
const options = { preset: 'local', bootstrap: { mode: 'expect', expect: 2 } } as const
const ttl = 3_600_000

it.each(KINDS)('a wait for a lock that ends in an outage leaves no ticket when the group is back: %s', async kind => {
  await using nodes = await Nodes.create()
  const [a, b] = [await nodes.add(kind, 'a'), await nodes.add('createNode', 'b')]
  const [cluster] = await Promise.all([a, b].map(async node => await node.join(NS, options)))
  await cluster.lock('l', { ttl })
  const http = await nodes.mount(a)
  const waiting = http.status(`/v1/locks/l?ns=${NS}`, { method: 'POST', body: { ttl, wait: 10_000 } })
  const waiters = async (): Promise<unknown> => (await http.json(`/v1/locks/l?ns=${NS}`)).waiting
  await vi.waitFor(async () => { expect(await waiters()).toBe(1) }, WAIT)
  await b.stop()
  expect(await waiting).not.toBe(200)

  await (await nodes.add('createNode', 'b')).join(NS, options)
  await vi.waitFor(async () => { expect(await waiters()).toBe(0) }, WAIT)
})
