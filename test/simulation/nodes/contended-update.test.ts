import { expect, it } from 'vitest'
import { inMacrotask } from './drain.js'
import { hostOf, namespace, Triangle } from './triangle.js'
import type { Handle } from './programs/program.js'

const ROUND_TRIP_MS = 40
const RUN_MS = 15_000
const PREFIX = 'shops/'.repeat(42)
const KEY = `${PREFIX}invoices/next`
let writes = 0

/** Counts in the key. An oracle takes two equal values for one write that was applied twice, so each attempt has its own. */
async function update (handle: Handle): Promise<void> {
  await handle.json<{ sum: number, write: number }>().update(KEY, old => ({ sum: (old?.sum ?? 0) + 1, write: writes++ }))
}

/** Three members that are 40 ms apart, under a quota. The client may write only the keys under a long prefix. */
function shops (clientMs = ROUND_TRIP_MS): { triangle: Triangle, members: Handle[], client: Handle } {
  const triangle = new Triangle({ namespaces: [{ ...namespace, heartbeat: 200, election: 2_000, hasRoles: true }] })
  const { world: { mesh, clients: [outsider] }, leader, between, cutOff } = triangle
  const nodes = [leader, between, cutOff]
  const members = nodes.map(node => hostOf(node).cluster)
  triangle.await('the rules are set', async () => {
    await members[0].setRole('*', 'none')
    await members[0].setRole('*', 'write', { prefix: PREFIX })
    await members[0].setQuota({ keys: 10 })
  })
  for (const node of nodes) {
    for (const other of nodes) if (other !== node) mesh.slowWay(node, other, ROUND_TRIP_MS / 2)
    mesh.slowWay(node, outsider, clientMs / 2)
    mesh.slowWay(outsider, node, clientMs / 2)
  }
  return { triangle, members, client: triangle.client(...nodes) }
}

/** Lets each handle update the key in a loop. Returns how many updates each has made. */
function compete (triangle: Triangle, handles: readonly Handle[]): number[] {
  const { scheduler } = triangle.world
  const until = scheduler.now + RUN_MS
  const counts = triangle.await('the loops end', async () => await Promise.all(handles.map(async handle => {
    let count = 0
    for (; scheduler.now < until; count++) await update(handle)
    return count
  })))
  expect(triangle.await('the sum is read', async () => await handles[0].json().get(KEY)))
    .toMatchObject({ sum: counts.reduce((sum, count) => sum + count) })
  return counts
}

it.each([
  ['three members', [0, 1, 2], undefined], ['three members and a client', [0, 1, 2], 40],
  ['the leader and a distant client', [0], 200], ['three members and a distant client', [0, 1, 2], 200]
])("each caller gets a third of the leader's share or more: %s", async (_, places, clientMs) => {
  await inMacrotask(() => {
    const { triangle, members, client } = shops(clientMs)
    const counts = compete(triangle, [...places.map(i => members[i]), ...clientMs === undefined ? [] : [client]])
    expect(Math.min(...counts)).toBeGreaterThanOrEqual(counts[0] / 3)
  })
})

it('a client may reserve only the keys that it may write', async () => {
  await inMacrotask(() => {
    const { triangle, client } = shops()
    const ends = triangle.await('the writes end', async () =>
      await Promise.allSettled([KEY, 'other'].map(async key => await client.delete(`\0reserved/${key}`))))
    expect(ends).toMatchObject([{ status: 'fulfilled' }, { reason: { name: 'NotAuthorizedError' } }])
  })
})

it('a caller that is left alone stops reserving the key', async () => {
  await inMacrotask(() => {
    const { triangle, members: [leader, follower] } = shops()
    const revisionsOf = (count: number): number => triangle.await('the updates end', async () => {
      const { revision } = await follower.read(KEY)
      for (let i = 0; i < count; i++) await update(follower)
      return (await follower.read(KEY)).revision - revision
    })
    compete(triangle, [leader, follower])
    revisionsOf(2)
    expect(revisionsOf(10)).toBe(10)
  })
})
