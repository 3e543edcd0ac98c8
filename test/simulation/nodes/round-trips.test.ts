import { afterEach, expect, it, vi } from 'vitest'
import { lockEndpoints } from '../../../src/addons/gateway/endpoints/locks.js'
import { CommandStreams } from '../../../src/mesh/command-port.js'
import { inMacrotask } from './drain.js'
import { gatewayClient } from './gateway-client.js'
import { GroupStage, PoolStage } from './pauses/stage.js'
import type { Handle, Stage } from './pauses/stage.js'
import type { NamespaceCall } from '../../../src/addons/gateway/endpoint.js'

/** Long enough that the simulated disks do not count. */
const ROUND_TRIP_MS = 200
const GOALS = { write: 1, lock: 2, job: 2, read: 1, readBesideWrites: 1 }

afterEach(() => { vi.restoreAllMocks() })

function moveApart<S extends Stage> (stage: S): S {
  const { nodes, mesh } = stage.world
  for (const a of nodes) for (const b of nodes) if (a !== b) mesh.slowWay(a, b, ROUND_TRIP_MS / 2)
  vi.spyOn(CommandStreams.prototype, 'roundTripMs').mockReturnValue(ROUND_TRIP_MS)
  // The group raises its command set meanwhile.
  stage.pass(5_000)
  return stage
}

/** Returns the most round trips that a call needs, rounded to a half. The first call does not count, because it finds the leader. */
function count (stage: Stage, call: () => Promise<unknown>, prepare?: () => Promise<unknown>): number {
  return stage.await('the calls end', async () => {
    const times: number[] = []
    for (let i = 0; i < 4; i++) {
      await prepare?.()
      const began = stage.now
      await call()
      times.push(stage.now - began)
    }
    return Math.round(2 * Math.max(...times.slice(1)) / ROUND_TRIP_MS) / 2
  })
}

function countAll (stage: Stage, handle: Handle): typeof GOALS {
  const write = count(stage, async () => await handle.set('key', 'value'))
  const lock = count(stage, async () => { await (await handle.lock('lock')).release() })
  const read = count(stage, async () => await handle.get('key'))

  const queue = handle.queue('jobs')
  const stop = new AbortController()
  let onJob = (): void => {}
  const consuming = queue.consume(() => { onJob() }, { signal: stop.signal })
  const push = async (): Promise<unknown> => await Promise.all([new Promise<void>(resolve => { onJob = resolve }), queue.push('job')])
  const job = count(stage, push, async () => { await stage.world.sleep(4 * ROUND_TRIP_MS) })
  stop.abort()
  stage.await('the consumer ends', async () => { await consuming })

  let isReading = true
  const writing = Promise.all(stage.members.map(async node => {
    const writes: Array<Promise<unknown>> = []
    for (; isReading; await stage.world.sleep(30)) writes.push(stage.host(node).cluster.set(node.name, 'value'))
    await Promise.all(writes)
  }))
  const readBesideWrites = count(stage, async () => await handle.get('key'))
  isReading = false
  stage.await('the writes end', async () => await writing)
  return { write, lock, job, read, readBesideWrites }
}

it('a follower needs one round trip for each step', async () => {
  await inMacrotask(() => {
    const stage = moveApart(new GroupStage(1))
    expect(countAll(stage, stage.host(stage.followers[0]).cluster)).toEqual(GOALS)
  })
})

it('so does the gateway of a follower', async () => {
  await inMacrotask(() => {
    const stage = moveApart(new GroupStage(1))
    const [node] = stage.followers
    expect(countAll(stage, gatewayClient(node, stage.host(node).namespace))).toEqual(GOALS)
  })
})

it('so does the handle of a pool on a node that has a copy', async () => {
  await inMacrotask(() => {
    const stage = moveApart(new PoolStage(1))
    expect(countAll(stage, stage.await('it opens', async () => await stage.open(stage.followers[0])))).toEqual(GOALS)
  })
})

it('a follower returns the result of its own state machine after one round trip', async () => {
  await inMacrotask(() => {
    const stage = moveApart(new GroupStage(1, { hasMachine: true }))
    const { cluster } = stage.host(stage.followers[0])
    const results: string[] = []
    expect(count(stage, async () => results.push(Buffer.from((await cluster.apply(Buffer.from('a'))).result).toString()))).toBe(1)
    expect(results).toEqual(['1', '2', '3', '4'])
  })
})

it('the leader needs one round trip for a write, and a client two', async () => {
  await inMacrotask(() => {
    const stage = moveApart(new GroupStage(1))
    const client = stage.await('it opens', async () => await stage.open(stage.outsiders[0]))
    stage.await('it finds the leader', async () => await client.set('key', 'value'))
    const handles = [stage.host(stage.leader).cluster, client]
    expect(handles.map(handle => count(stage, async () => await handle.set('key', 'value')))).toEqual([1, 2])
  })
})

it.each([0, 5_000])('a lock with a wait of %d ms and its release take two round trips over HTTP', async wait => {
  await inMacrotask(() => {
    const stage = moveApart(new GroupStage(1))
    const [node] = stage.followers
    const request = async (method: string, path: string, parts: object): Promise<{ body?: unknown }> => {
      const client = gatewayClient(node, stage.host(node).namespace)
      const call = { client, caller: { isOperator: true, isValid: () => true }, request: { headers: new Headers() }, ...parts }
      const endpoint = lockEndpoints.find(each => each.method === method && each.path === path)
      return await (endpoint?.handle as (call: NamespaceCall) => Promise<{ body?: unknown }>)(call as unknown as NamespaceCall)
    }
    expect(count(stage, async () => {
      const { body } = await request('POST', '/v1/locks/{name}', { params: { text: () => 'lock' }, body: { ttl: 10_000, wait } })
      const { lease } = JSON.parse(String(body)) as { lease: number }
      await request('DELETE', '/v1/leases/{lease}', { params: { number: () => lease } })
    })).toBe(2)
  })
})
