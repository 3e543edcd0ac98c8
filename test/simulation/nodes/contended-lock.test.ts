import { afterEach, expect, it, vi } from 'vitest'
import { MessageBatcher } from '../../../src/engine/group/message-batcher.js'
import { CommandStreams } from '../../../src/mesh/command-port.js'
import { inMacrotask } from './drain.js'
import { hostOf, namespace, Triangle } from './triangle.js'

const [CLIENTS, ROUNDS] = [8, 4]

afterEach(() => { vi.restoreAllMocks() })

it('clients hand a lock over with two entries, at most five requests, and no wait for a timer', async () => {
  await inMacrotask(() => {
    // A commit index is held back for longer than all hand-overs take, so its timer fires only if they wait for it.
    const triangle = new Triangle({
      namespaces: [{ ...namespace, heartbeat: 1_500, election: 4_500 }], network: { meanMs: 0.2, loss: 0, duplicate: 0, reorder: 0, quiet: 0 }
    })
    const { world, leader, between, cutOff } = triangle
    const clients = Array.from({ length: CLIENTS }, () => triangle.client(leader, between, cutOff))
    triangle.await('the clients find the leader', async () => {
      for (const client of clients) await client.set('k', world.workload.value())
      await world.sleep(1_000)
    })
    const requests = vi.spyOn(CommandStreams.prototype, 'request')
    const entries = vi.spyOn(hostOf(leader).group!, 'propose')
    const timerWaits = vi.spyOn(MessageBatcher.prototype, 'release')
    triangle.await('all have had their turns', async () => await Promise.all(clients.map(async client => {
      for (let round = 0; round < ROUNDS; round++) await (await client.lock('x')).release()
    })))
    expect(timerWaits.mock.calls.length).toBe(0)
    expect(entries.mock.calls.length / (CLIENTS * ROUNDS)).toBeLessThanOrEqual(2)
    expect(requests.mock.calls.length / (CLIENTS * ROUNDS)).toBeLessThanOrEqual(5)
  })
})

it('a client that waits long for a lock goes on with ordinary long polls', async () => {
  await inMacrotask(() => {
    const triangle = new Triangle()
    const { leader, between, cutOff, cluster } = triangle
    const held = triangle.await('a member has the lock', async () => await cluster.lock('x'))
    const requests = vi.spyOn(CommandStreams.prototype, 'request')
    const waiting = triangle.client(leader, between, cutOff).lock('x')
    const waits = (): number[] => requests.mock.calls.flatMap(([, { changes }]) => changes?.waitMs ?? [])
    triangle.until('it has polled twice', () => waits().length > 1)
    expect(waits()[1]).toBeGreaterThan(waits()[0])
    const [next] = triangle.await('it gets the lock', async () => await Promise.all([waiting, held.release()]))
    expect(next.token).toBeGreaterThan(held.token)
  })
})
