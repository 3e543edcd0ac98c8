import { describe, expect, it } from 'vitest'
import { inMacrotask } from './drain.js'
import { hostOf, namespace, Triangle } from './triangle.js'

const text = (value: Uint8Array | undefined): string | undefined => value === undefined ? undefined : Buffer.from(value).toString()

/** Cuts a member off from the leader, and waits until it notices. Earlier requests could still use the old connection. */
function cutOff (quiet: boolean): Triangle {
  const triangle = new Triangle()
  triangle.cut(triangle.leader, triangle.cutOff, quiet)
  triangle.until('the member has lost its leader', () => hostOf(triangle.cutOff).leader === undefined)
  return triangle
}

describe.each([['connections are refused', false], ['packets vanish', true]])('a member that cannot reach the leader (%s)', (_, quiet) => {
  it('writes and reads through another member, and reports which one', async () => {
    await inMacrotask(() => {
      const triangle = cutOff(quiet)
      const { cluster } = triangle
      triangle.await('it writes', async () => await cluster.set('k', 'v'))
      expect(cluster.stats().servedThrough).toBe(triangle.between.peer)
      expect(text(triangle.await('it reads what it wrote', async () => await cluster.get('k')))).toBe('v')
      expect(triangle.await('it lists', async () => await cluster.keys())).toEqual(['k'])
      // Its own state does not have the write yet, so the read must have used another member.
      expect(triangle.await('it reads its own state', async () => await cluster.get('k', { consistency: 'stale' }))).toBeUndefined()
    })
  })

  it('can use leases, locks, live events and watches, and can manage the group', async () => {
    await inMacrotask(() => {
      const triangle = cutOff(quiet)
      const { cluster, between, leader } = triangle
      const lease = triangle.await('it is granted a lease', async () => await cluster.leases.grant({ ttl: 2_000 }))
      expect(triangle.await('it keeps the lease', async () => await cluster.leases.keepAlive(lease.id))).toEqual({ ttl: 2_000 })
      expect(triangle.await('it lists leases', async () => await cluster.leases.list())).toEqual([lease])
      triangle.await('it gets a lock', async () => { await (await cluster.lock('l')).release() })
      const heard = triangle.await('it receives a message', async () => {
        const subscription = await cluster.subscribe('topic')
        const next = subscription.next()
        await hostOf(leader).cluster.publish('topic', 'hello')
        const { value } = await next
        await subscription.return?.()
        return text(value.data)
      })
      expect(heard).toBe('hello')
      const seen = triangle.await('it sees a change', async () => {
        const watch = await cluster.watch({ key: 'w' })
        const next = watch.next()
        await hostOf(leader).cluster.set('w', 'x')
        const { value } = await next
        await watch.return?.()
        return value
      })
      expect(seen).toMatchObject({ type: 'set' })
      triangle.await('it authorizes a peer', async () => { await cluster.authorize(between.peer) })
      triangle.await('it transfers leadership', async () => { await cluster.transferLeadership(between.peer) })
      triangle.until('it follows the new leader, which it reaches', () => cluster.leader()?.toString() === between.peer)
    })
  })

  it('follows the leader again after the connection returns, and has the complete state', async () => {
    await inMacrotask(() => {
      const triangle = cutOff(quiet)
      const { cluster } = triangle
      triangle.await('it writes', async () => await cluster.set('k', 'v'))
      triangle.heal()
      triangle.await('its own state is complete', async () => await cluster.barrier())
      expect(text(triangle.await('it reads its own state', async () => await cluster.get('k', { consistency: 'stale' })))).toBe('v')
      expect(cluster.stats().servedThrough).toBeUndefined()
    })
  })

  it('receives events that it was waiting for when the connection was cut', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      const { cluster, leader } = triangle
      const { watch, subscription } = triangle.await('it watches and listens', async () => ({ watch: await cluster.watch({ key: 'k' }), subscription: await cluster.subscribe('topic') }))
      const [change, message] = [watch.next(), subscription.next()]
      triangle.cut(leader, triangle.cutOff, quiet)
      triangle.await('others write', async () => await hostOf(leader).cluster.set('k', 'v'))
      expect(triangle.await('it sees the change', async () => (await change).value)).toMatchObject({ type: 'set' })
      const saying = (async () => {
        while (await hostOf(leader).cluster.publish('topic', 'hello') === 0) await triangle.world.sleep(50)
      })()
      expect(text(triangle.await('it receives the message', async () => (await message).value.data))).toBe('hello')
      triangle.await('the message was published', async () => { await saying })
    })
  })

  it('serves a client that can reach no other member', async () => {
    await inMacrotask(() => {
      const triangle = cutOff(quiet)
      const client = triangle.client(triangle.cutOff)
      triangle.await('the client writes', async () => await client.set('k', 'v'))
      expect(text(triangle.await('the client reads', async () => await client.get('k')))).toBe('v')
    })
  })
})

describe('a client without rights', () => {
  it('is refused by a member that is cut off and does not know about the change', async () => {
    await inMacrotask(() => {
      const triangle = cutOff(true)
      const client = triangle.client(triangle.cutOff)
      triangle.await('it may write', async () => await client.set('k', 'v'))
      triangle.await('its role is removed', async () => { await hostOf(triangle.leader).cluster.setRole('*', 'none') })
      const errors = triangle.await('its requests are refused', async () =>
        (await Promise.allSettled([client.set('k', 'w'), client.get('k')])).map(result => result.status === 'rejected' ? (result.reason as Error).name : 'allowed'))
      expect(errors).toEqual(['NotAuthorizedError', 'NotAuthorizedError'])
    })
  })
})

describe('a write during the loss of the connection to the leader', () => {
  it('takes another way if it was not sent yet', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      triangle.cut(triangle.leader, triangle.cutOff, false)
      triangle.await('it is written', async () => await triangle.cluster.set('k', 'v'))
    })
  })

  it('gets its result by another way if it was sent, and happens once', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      const { cluster, leader, cutOff } = triangle
      // The request arrives, but its response does not.
      triangle.world.mesh.cutWay(leader, cutOff, true)
      triangle.await('it succeeds', async () => await cluster.batch([{ type: 'set', key: 'k', value: 'v' }]))
      expect(triangle.await('it was written once', async () => (await hostOf(leader).cluster.read('k')).row)).toMatchObject({ version: 1 })
    })
  })
})

describe('a learner that cannot reach the leader', () => {
  it('writes and reads through another member', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle({ nodes: 4, namespaces: [{ ...namespace, late: [3], learners: [3] }] })
      const { world, leader } = triangle
      const learner = world.nodes[3]
      triangle.until('the learner is a member', () => hostOf(learner).state === 'follower')
      triangle.cut(leader, learner, true)
      triangle.until('it has lost its leader', () => hostOf(learner).leader === undefined)
      triangle.await('it writes', async () => await hostOf(learner).cluster.set('k', 'v'))
      expect(text(triangle.await('it reads', async () => await hostOf(learner).cluster.get('k')))).toBe('v')
    })
  })
})

describe('a client that can reach only followers', () => {
  it('writes and reads through them', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      const client = triangle.client(triangle.between, triangle.cutOff)
      triangle.await('it writes', async () => await client.set('k', 'v'))
      expect(text(triangle.await('it reads', async () => await client.get('k')))).toBe('v')
      triangle.await('it keeps a lease', async () => await client.leases.keepAlive((await client.leases.grant({ ttl: 2_000 })).id))
    })
  })
})

describe('a member that can reach no other member', () => {
  it('gets an error after the timeout of its request', async () => {
    await inMacrotask(() => {
      const triangle = cutOff(true)
      triangle.cut(triangle.between, triangle.cutOff, true)
      const errors = triangle.await('its requests end', async () => {
        const { cluster } = triangle
        return (await Promise.allSettled([cluster.get('k'), cluster.keys(), cluster.set('k', 'v')])).map(result => result.status === 'rejected' ? (result.reason as Error).name : 'done')
      })
      expect(errors).toEqual(['UnavailableError', 'UnavailableError', 'NoLeaderError'])
    })
  })
})

describe('two members without a leader', () => {
  it('do not forward a request in a circle, but refuse it', async () => {
    await inMacrotask(() => {
      const triangle = new Triangle()
      triangle.cut(triangle.leader, triangle.cutOff, false)
      triangle.leader.crash()
      triangle.cut(triangle.between, triangle.cutOff, true)
      triangle.until('neither has a leader', () => hostOf(triangle.cutOff).leader === undefined && hostOf(triangle.between).leader === undefined)
      const refused = triangle.await('the write is refused', async () => {
        const write = triangle.cluster.set('k', 'v').then(() => undefined, (error: Error) => error)
        return await write
      })
      expect(refused).toMatchObject({ name: 'NoLeaderError', outcome: 'refused' })
    })
  })
})
