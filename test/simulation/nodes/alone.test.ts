/** A member or a client that reaches nobody: its aborted writes, its waits for locks, and its errors. */
import { describe, expect, it } from 'vitest'
import { inMacrotask } from './drain.js'
import { Random } from '../random.js'
import { effectsIn, Ledger, PREFIXES } from './repeats/ledger.js'
import { hostOf, namespace, Triangle } from './triangle.js'
import type { Handle } from './programs/program.js'
import type { SimNode } from './sim-node.js'

const others = ({ world }: Triangle, node: SimNode): SimNode[] => world.nodes.filter(other => other !== node)
const errorOf = async (call: Promise<unknown>): Promise<unknown> => await call.then(() => 'done', (error: unknown) => error)

function isolate (triangle: Triangle, node: SimNode, quiet: boolean): void {
  for (const other of others(triangle, node)) triangle.cut(node, other, quiet)
}

function heal (triangle: Triangle, node: SimNode): void {
  for (const other of others(triangle, node)) {
    triangle.world.mesh.healWay(node, other)
    triangle.world.mesh.healWay(other, node)
  }
}

function abortAfter (node: SimNode, ms: number): AbortSignal {
  const controller = new AbortController()
  node.alive.after(ms, () => { controller.abort() })
  return controller.signal
}

function pass (triangle: Triangle, ms: number): void { triangle.await('time passes', async () => { await triangle.world.sleep(ms) }) }

/** Returns the error of a call, and its time in ms. */
function timed (triangle: Triangle, call: () => Promise<unknown>): { error: unknown, ms: number } {
  const { scheduler } = triangle.world
  const startedAt = scheduler.now
  return triangle.await('the call ends', async () => ({ error: await errorOf(call()), ms: scheduler.now - startedAt }))
}

function usedClient (triangle: Triangle, ...reached: SimNode[]): Handle {
  const client = triangle.client(...reached)
  triangle.await('the client writes', async () => await client.set('used', '0'))
  return client
}

it.each([1, 2, 3, 4, 5, 6])('an aborted write that is refused never happens, whatever is cut off (seed %i)', async seed => {
  await inMacrotask(() => {
    const triangle = new Triangle({}, { seed, hasSockets: seed % 3 > 0 })
    const { world, leader, between, cutOff } = triangle
    const [random, ledger] = [new Random(seed), new Ledger()]
    const client = usedClient(triangle, leader, between, cutOff)
    const calls: Array<Promise<void>> = []
    const writeBundle = (node: SimNode): void => {
      const kv = node.isClient ? client : hostOf(node).cluster
      // The shortest times end while a write is in the leader's queue.
      const patience = (): AbortSignal => abortAfter(node, random.exponential(random.pick([0.3, 5, 300])))
      const shared = random.chance(0.3) ? patience() : undefined
      for (let i = random.pick([1, 2, 4]); i > 0; i--) {
        calls.push(ledger.increment(kv, random.pick(PREFIXES), shared ?? (random.chance(0.7) ? patience() : undefined)))
      }
    }
    const write = (ms: number): void => {
      for (const endsAt = world.scheduler.now + ms; world.scheduler.now < endsAt;) {
        triangle.await('callers write', async () => {
          writeBundle(random.pick(world.nodes))
          await world.sleep(random.exponential(random.pick([1, 120])))
        })
      }
    }
    for (const node of [random.pick(world.nodes), random.pick(world.nodes)]) {
      write(300)
      isolate(triangle, node, random.chance(0.5))
      write(random.pick([200, 1_000, 2_500]))
      heal(triangle, node)
    }
    triangle.await('all calls end', async () => await Promise.all(calls))
    pass(triangle, 6_000)
    ledger.judge(triangle.await('the state is read', async () => await effectsIn(hostOf(leader).cluster)))
    expect(ledger.writes.some(({ told }) => told.includes('AbortError'))).toBe(true)
  })
})

it('a leader withdraws a write that waits in its queue, and not one in its log', async () => {
  await inMacrotask(() => {
    const triangle = new Triangle()
    const { cluster } = hostOf(triangle.leader)
    triangle.await('it writes', async () => await cluster.set('first', 'v'))
    isolate(triangle, triangle.leader, true)
    // The first write fills the window of the log.
    const sets = Array.from({ length: 1_000 }, (_, i) => ({ type: 'set' as const, key: `k${i}`, value: 'v' }))
    const errors = triangle.await('both end', async () => {
      const logged = errorOf(cluster.batch(sets, { signal: abortAfter(triangle.leader, 40) }))
      await triangle.world.sleep(5)
      const queued = errorOf(cluster.batch([...sets, { type: 'set', key: 'queued', value: 'v' }], { signal: abortAfter(triangle.leader, 20) }))
      return await Promise.all([logged, queued])
    })
    expect(errors).toMatchObject([{ outcome: 'unknown' }, { name: 'AbortError' }])
    heal(triangle, triangle.leader)
    pass(triangle, 2_000)
    expect(triangle.await('it reads', async () => await cluster.get('queued'))).toBeUndefined()
  })
})

describe.each([['connections are refused', false], ['packets vanish', true]])('when %s', (_, quiet) => {
  /** Cuts a member or a client off, and waits until it can know. */
  function alone (who: string): { triangle: Triangle, node: SimNode, kv: Handle } {
    const triangle = new Triangle({}, { hasSockets: true })
    const { leader, between, cutOff, world: { clients } } = triangle
    const node = who === 'a client' ? clients[0] : cutOff
    const client = who.includes('client') ? usedClient(triangle, ...who === 'a client' ? [leader, between, cutOff] : [cutOff]) : undefined
    for (const other of others(triangle, node)) if (!other.isClient) triangle.cut(node, other, quiet)
    if (who === 'a restarted member') {
      node.crash()
      triangle.world.watch.started(node)
      node.start()
      triangle.until('it has opened its group', () => hostOf(node)?.member.isResuming)
    }
    if (client !== undefined) timed(triangle, async () => await client.get('k'))
    pass(triangle, 5_000)
    return { triangle, node, kv: client ?? hostOf(node).cluster }
  }

  // A client uses a silent stream for as long as that is open.
  const writers = ['a member', 'a restarted member', ...quiet ? [] : ['a client']]

  it.each(writers)('%s refuses aborted writes, and keeps the others in order', async who => {
    await inMacrotask(() => {
      const { triangle, node, kv } = alone(who)
      const [errors, kept] = triangle.await('the aborted writes end', async () => {
        const aborted = (key: string, ms: number): Promise<unknown> => errorOf(kv.set(key, 'v', { signal: abortAfter(node, ms) }))
        const calls = [aborted('a', 100), kv.set('first', 'v'), aborted('b', 200)] as const
        await triangle.world.sleep(10)
        const later = [aborted('c', 100), aborted('d', 150)]
        await triangle.world.sleep(10)
        const second = kv.set('second', 'v')
        return [await Promise.all([calls[0], calls[2], ...later]), Promise.all([calls[1], second])] as const
      })
      expect(errors).toMatchObject(errors.map(() => ({ name: 'AbortError' })))
      heal(triangle, node)
      const [first, second] = triangle.await('the others are written', async () => await kept)
      expect(first.revision).toBeLessThan(second.revision)
      expect(triangle.await('it lists', async () => await kv.keys()).filter(key => key !== 'used')).toEqual(['first', 'second'])
    })
  })

  it.each(['a member', 'a restarted member', 'a client', 'the client of a member'])('%s gives up when its wait ends', async who => {
    await inMacrotask(() => {
      const { triangle, node, kv } = alone(who)
      const calls = [
        async () => await kv.lock('l', { wait: 200 }), async () => await kv.semaphore('s', 2).acquire({ wait: 200 }),
        async () => await kv.election('e').campaign('v', { wait: 200 })
      ]
      for (const call of calls) {
        const { error, ms } = timed(triangle, call)
        expect(error).toMatchObject({ name: 'UnavailableError', message: expect.stringContaining('cut off from the group') })
        expect(ms).toBeGreaterThanOrEqual(200)
        expect(ms).toBeLessThan(300)
      }
      heal(triangle, node)
      pass(triangle, 6_000)
      expect(triangle.await('it gets the lock', async () => await kv.lock('l', { wait: 0 })).name).toBe('l')
    })
  })

  it('a member says that it may be the one that is cut off, and advises no recovery', async () => {
    await inMacrotask(() => {
      const { triangle, node } = alone('a member')
      const { cluster } = hostOf(node)
      for (const call of [async () => await cluster.set('k', 'v'), async () => await cluster.get('k'), async () => { await cluster.ready({ timeout: 500 }) }]) {
        const { message } = timed(triangle, call).error as Error
        expect(message).toContain('may be the one that is cut off')
        expect(message).not.toMatch(/minVoters|recover/)
      }
      expect(cluster.stats().cutOff).toBe(true)
      heal(triangle, node)
      triangle.until('it is back', () => cluster.leader() !== undefined)
      expect(cluster.stats().cutOff).toBeUndefined()
    })
  })

  it('a client says that it may be the one that is cut off', async () => {
    await inMacrotask(() => {
      const { triangle, kv } = alone('a client')
      for (let i = 0; i < 2; i++) timed(triangle, async () => await kv.get('k'))
      expect((timed(triangle, async () => await kv.get('k')).error as Error).message).toContain('may be the one that is cut off')
    })
  })
})

it('a ticket whose response was lost in the cut is cancelled when the node is back', async () => {
  await inMacrotask(() => {
    const triangle = new Triangle()
    const { world, leader, between, cutOff, cluster } = triangle
    const tryLock = (): unknown => triangle.await('another tries', async () => await hostOf(leader).cluster.tryLock('l'))
    for (const other of [leader, between]) world.mesh.cutWay(other, cutOff, true)
    const { error, ms } = timed(triangle, async () => await cluster.lock('l', { wait: 200, ttl: 600_000 }))
    expect(error).toMatchObject({ message: expect.stringContaining('cut off from the group') })
    expect(ms).toBeLessThan(3_000)
    expect(tryLock()).toBeUndefined()
    pass(triangle, 15_000)
    heal(triangle, cutOff)
    pass(triangle, 6_000)
    expect(tryLock()).toBeDefined()
  })
})

describe('wait: 0 takes a free lock', () => {
  const lockBoth = (triangle: Triangle, client: Handle): void => {
    triangle.await('both get theirs', async () => await Promise.all([triangle.cluster.lock('a', { wait: 0 }), client.lock('b', { wait: 0 })]))
  }

  it('on a slow link', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle({ namespaces: [{ ...namespace, election: 1_000, heartbeat: 100 }] })
      const { world, leader, between, cutOff } = triangle
      const client = usedClient(triangle, leader, between, cutOff)
      for (const a of world.nodes) for (const b of others(triangle, a)) world.mesh.slowWay(a, b, 200)
      lockBoth(triangle, client)
    })
  })

  it.each([1, 2, 3, 4, 5, 6])('during an election (seed %i)', async seed => {
    await inMacrotask(() => {
      const triangle = new Triangle({}, { seed, hasSockets: true })
      const { leader, between, cutOff } = triangle
      const client = usedClient(triangle, leader, between, cutOff)
      if (seed % 2 === 0) leader.crash()
      else isolate(triangle, leader, true)
      lockBoth(triangle, client)
    })
  })

  it('through another member', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      triangle.cut(triangle.leader, triangle.cutOff, true)
      pass(triangle, 5_000)
      lockBoth(triangle, usedClient(triangle, triangle.cutOff))
    })
  })
})
