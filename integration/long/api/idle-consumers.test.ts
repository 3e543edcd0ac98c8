import { setTimeout } from 'node:timers/promises'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { NotAuthorizedError } from '../../../src/index.js'
import { IdleConsumers } from '../../../src/kv/leader/idle-consumers.js'
import { testMesh } from '../../../src/testing/index.js'
import type { TestMesh } from '../../../src/testing/index.js'

const WATCHES = 4
const waits = vi.spyOn(IdleConsumers.prototype, 'wait')
let mesh: TestMesh

beforeAll(async () => { mesh = await testMesh({ join: { admission: () => true }, node: { limits: { watches: WATCHES } } }) })
afterAll(async () => {
  await mesh?.close()
  waits.mockRestore()
})

/** Returns the outcomes of the waits for a queue at any leader. Those that go on are undefined. */
const outcomes = (name: string): unknown[] =>
  waits.mock.calls.flatMap(([{ queue }], i) => queue === name ? [waits.mock.settledResults[i]?.value] : [])
const untilWaits = async (name: string, count: number): Promise<void> => {
  await vi.waitUntil(() => outcomes(name).length >= count, { timeout: 30_000, interval: 5 })
}

it('calls consumers on the leader, a follower and a client in turn, and writes nothing while they wait', async () => {
  const leader = await mesh.leader()
  const follower = mesh.at((leader.index + 1) % 3)
  const pops = []
  for (const handle of [follower.cluster, await mesh.client(), leader.cluster]) {
    pops.push(handle.queue('turns').pop({ wait: Infinity }))
    await untilWaits('turns', pops.length)
  }
  const index = await leader.cluster.barrier()
  await setTimeout(200)
  expect(await leader.cluster.barrier()).toBe(index)
  for (const pop of pops) {
    const { sequence } = await follower.cluster.queue('turns').push('x')
    expect(await pop).toMatchObject([{ sequence }])
  }
  expect(outcomes('turns')).toEqual(['take', 'take', 'take'])
})

it('ends the wait at the leader when a consumer on a follower aborts', async () => {
  const [follower, stop] = [mesh.at(((await mesh.leader()).index + 1) % 3), new AbortController()]
  const consuming = follower.cluster.queue('aborts').consume(() => {}, { signal: stop.signal })
  await untilWaits('aborts', 1)
  stop.abort()
  await consuming
  await vi.waitUntil(() => outcomes('aborts')[0] === 'none', { timeout: 5_000 })
})

it('serves more consumers of a peer than may wait at the leader', async () => {
  const client = await mesh.client()
  const pops = Array.from({ length: WATCHES + 2 }, async () => await client.queue('many').pop({ wait: Infinity }))
  await untilWaits('many', WATCHES)
  expect(outcomes('many')).toHaveLength(WATCHES)
  await client.queue('many').pushMany(pops.map(() => ({ value: 'x' })))
  expect((await Promise.all(pops)).flat()).toHaveLength(WATCHES + 2)
})

it('lets consumers wait at the next leader', async () => {
  const old = await mesh.leader()
  const [client, follower] = [await mesh.client(), mesh.at((old.index + 1) % 3).cluster]
  const pops = [client, follower].map(async handle => await handle.queue('moves').pop({ wait: Infinity }))
  await untilWaits('moves', 2)
  await old.stop()
  await untilWaits('moves', 4)
  await follower.queue('moves').pushMany([{ value: 'x' }, { value: 'y' }])
  expect((await Promise.all(pops)).flat()).toHaveLength(2)
  await old.start()
})

it('gives no item to a consumer whose rights were withdrawn during its wait', async () => {
  const [{ cluster }, client] = [await mesh.leader(), await mesh.client()]
  const refused = client.queue('rights').pop({ wait: Infinity }).catch((error: unknown) => error)
  await untilWaits('rights', 1)
  const next = cluster.queue('rights').pop({ wait: Infinity })
  await untilWaits('rights', 2)
  await cluster.setRole('*', 'none')
  await cluster.queue('rights').push('x')
  expect(await next).toMatchObject([{ attempts: 1 }])
  expect(await refused).toBeInstanceOf(NotAuthorizedError)
})
