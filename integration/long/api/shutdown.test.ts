import { once } from 'node:events'
import { describe, expect, it, vi } from 'vitest'
import { InvalidArgumentError } from '../../../src/index.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Client, Cluster, RaftNode } from '../../../src/index.js'

const NS = '/raft/shop'
const WAIT = { timeout: 20_000 }
const QUIET = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} }

describe.each(['member', 'client'])('the shutdown of a %s', kind => {
  async function begin (nodes: LocalNodes): Promise<{ node: RaftNode, own: Cluster | Client, other: Cluster }> {
    // A second voter would take the majority with it when it stops.
    const other = await (await nodes.add('other')).join(NS, { bootstrap: { mode: 'force' }, maxVoters: 1 })
    await other.set('a', '1')
    const node = await nodes.add('own', { logger: QUIET, ...(kind === 'client' ? { dataDir: undefined } : {}) })
    expect(node.isReady()).toBe(kind === 'client')
    const own = kind === 'client' ? node.client(NS) : await node.join(NS, { bootstrap: { mode: 'join' }, maxVoters: 1 })
    await vi.waitFor(() => { expect(node.isReady()).toBe(true) }, WAIT)
    return { node, own, other }
  }

  it('lets handlers and a holder of a lock end, takes nothing new, and gives up its leadership', async () => {
    await using nodes = await LocalNodes.start([])
    const { node, own, other } = await begin(nodes)
    const [item, run, go] = [Promise.withResolvers<void>(), Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    await other.queue('q').push('first')
    await other.queue('q').push('second')
    await other.cron.add({ name: 'job', schedule: '0 0 1 1 *', delivery: 'at-most-once' })
    const consuming = own.queue('q').consume(async () => {
      item.resolve()
      await go.promise
      await own.set('handled', 'yes')
    })
    const worker = await own.cron.run('job', async () => {
      run.resolve()
      await go.promise
    })
    await other.cron.trigger('job')
    const lock = await own.lock('lock', { ttl: '5m' })
    const leadership = await own.election('boss').campaign('me', { ttl: '5m' })
    await Promise.all([item.promise, run.promise])

    await expect(node.shutdown({ grace: -1 })).rejects.toThrow(InvalidArgumentError)
    const ending = node.shutdown({ grace: '5m' })
    expect(node.isReady()).toBe(false)
    go.resolve()
    await Promise.all([consuming, worker.closed])
    expect([lock.signal.aborted, leadership.signal.aborted, await other.tryLock('lock')]).toEqual([false, false, undefined])
    await lock.release()
    expect(await ending).toEqual({ finished: true, abandoned: 0 })

    expect(leadership.signal.aborted).toBe(true)
    await other.election('boss').campaign('next')
    expect(await other.getText('handled')).toBe('yes')
    expect(await other.cron.history('job')).toMatchObject([{ state: 'done' }])
    expect(await other.queue('q').pop({ limit: 5 })).toMatchObject([{ value: new TextEncoder().encode('second'), attempts: 1 }])
  }, 60_000)

  it('does not say that a node has left when an earlier call has only stopped it', async () => {
    await using nodes = await LocalNodes.start(['a'])
    await nodes.all[0].stop()
    await expect(nodes.all[0].shutdown({ leave: true })).rejects.toThrow(/has not left its groups.*Keep its data/)
  })

  it('aborts handlers after the grace time, and then frees their items and locks', async () => {
    await using nodes = await LocalNodes.start([])
    const { node, own, other } = await begin(nodes)
    const [item, run] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const untilAborted = (started: () => void) => async ({ signal }: { signal: AbortSignal }) => {
      started()
      await once(signal, 'abort')
      signal.throwIfAborted()
    }
    await other.queue('q').push('slow')
    await other.cron.add({ name: 'job', schedule: '0 0 1 1 *', delivery: 'at-most-once' })
    const consuming = own.queue('q').consume(untilAborted(item.resolve), { visibility: '5m', backoff: '1m' })
    await own.cron.run('job', untilAborted(run.resolve))
    await other.cron.trigger('job')
    const lock = await own.lock('lock', { ttl: '5m' })
    await Promise.all([item.promise, run.promise])

    expect(await node.shutdown({ grace: 50 })).toEqual({ finished: false, abandoned: 0 })
    await consuming
    expect(lock.signal.aborted).toBe(true)
    expect(await other.tryLock('lock')).toBeDefined()
    expect(await other.queue('q').pop()).toMatchObject([{ attempts: 2 }])
    expect(await other.cron.history('job')).toMatchObject([{ error: expect.stringContaining('shuts down') as string }])
  }, 60_000)

  it('acknowledges a job and frees a lock behind a burst that does not fit into the grace time', async () => {
    await using nodes = await LocalNodes.start([])
    const { node, own, other } = await begin(nodes)
    const made = Promise.withResolvers<Promise<Array<PromiseSettledResult<unknown>>>>()
    await other.queue('q').push('job')
    await own.election('boss').campaign('me', { ttl: '5m' })
    let ending: Promise<unknown> | undefined
    const queue = own.queue('burst')
    const consuming = own.queue('q').consume(() => {
      made.resolve(Promise.allSettled(Array.from({ length: 150_000 }, () => queue.push('item'))))
      ending = node.shutdown({ grace: 0 })
    }, { visibility: '5m' })
    const refusals = (await made.promise).filter(end => end.status === 'rejected').map(({ reason }) => reason as Error)
    await Promise.all([ending, consuming])

    expect(await other.queue('q').counts()).toMatchObject({ ready: 0, taken: 0, dead: 0 })
    await other.election('boss').campaign('next', { wait: 0 })
    expect([...new Set(refusals)]).toContainEqual(expect.objectContaining({ name: 'ClosedError', message: expect.stringContaining('grace') as string }))
    expect((await other.queue('burst').counts()).ready).toBe(150_000 - refusals.length)
  }, 60_000)

  it('keeps the item and the lock of a handler that ignores its signal', async () => {
    await using nodes = await LocalNodes.start([])
    const { node, own, other } = await begin(nodes)
    const [started, go] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    await other.queue('q').push('stuck')
    const consuming = own.queue('q').consume(async () => {
      await own.lock('lock', { ttl: '5m' })
      started.resolve()
      await go.promise
    }, { visibility: '5m' })
    await started.promise

    expect(await node.shutdown({ grace: 0 })).toEqual({ finished: false, abandoned: 1 })
    expect([await other.tryLock('lock'), await other.queue('q').pop()]).toEqual([undefined, []])
    go.resolve()
    await consuming
  }, 60_000)
})
