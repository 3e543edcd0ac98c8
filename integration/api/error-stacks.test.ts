// @module-tag release
/** The stack of an error shows the line of the program whose call has failed. */
import { describe, expect, it } from 'vitest'
import { ClosedError } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes } from '../kinds/kinds.js'

type Call = () => Promise<unknown>

const NAMESPACE = '/raft/stacks'
const LOOPBACK = { listen: ['/ip4/127.0.0.1/tcp/0'] }

async function firstCaller (call: Call): Promise<void> { await call() }
async function secondCaller (call: Call): Promise<void> { await call() }

async function callersIn (failing: Promise<void>): Promise<string[]> {
  return await failing.then(() => ['no error'], (error: Error) => error.stack?.match(/(first|second)Caller/g) ?? [])
}

async function expectOwnLines (calls: Record<string, Call>): Promise<void> {
  await Promise.all(Object.entries(calls).map(async ([name, call]) => {
    // Calls of one turn are sent together, and share their error.
    const found = await Promise.all([callersIn(firstCaller(call)), callersIn(secondCaller(call))])
    expect(found, name).toEqual([['firstCaller'], ['secondCaller']])
  }))
}

/** Handles the error without `await`, so V8 cannot find this function later. */
function firstCallerWithThen (call: Call): Promise<string[]> {
  return callersIn(call().then(() => {}))
}

describe.each(KINDS)('with %s', kind => {
  it('a caller that uses then and catch finds its line for a wrong argument', async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a', LOOPBACK)
    const cluster = await node.join(NAMESPACE, ALONE)
    const unknown = { unknown: true } as never
    const calls: Call[] = [() => node.safeToStop({ signal: 1 } as never), () => node.raft.drain(unknown)]
    for (const handle of [cluster, node.client(NAMESPACE)]) {
      calls.push(
        () => handle.set('', 'value'), () => handle.watch(unknown), () => handle.queue('jobs').pop(unknown),
        // These are checked more than ten frames below the caller.
        () => handle.lock('lock', { ttl: -1 }), () => handle.semaphore('permits', 1).acquire({ ttl: -1 })
      )
    }
    // The child of spawnNode checks these, where no caller is on the stack.
    if (kind === 'createNode') calls.push(() => node.join('/raft/other', { encryptionKey: 'short' }), () => cluster.demote('no peer'))
    for (const call of calls) expect(await firstCallerWithThen(call), String(call)).toEqual(['firstCaller'])
  })

  it('an update has the line if its handle closes during the callback, and keeps the reason of its own signal', async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a', LOOPBACK)
    const cluster = await node.join(NAMESPACE, ALONE)
    const blocksAfter = (end: () => unknown) => async (): Promise<never> => {
      await end()
      return await new Promise(() => {})
    }
    for (const handle of [node.client(NAMESPACE), cluster]) {
      const [giveUp, reason] = [new AbortController(), new ClosedError('The program gives up')]
      await expect(handle.json().update('key', blocksAfter(() => { giveUp.abort(reason) }), { signal: giveUp.signal })).rejects.toBe(reason)
      const update: Call = async () => await handle.json().update('key', blocksAfter(async () => { await handle.close() }))
      expect(await callersIn(firstCaller(update))).toEqual(['firstCaller'])
    }
  })

  it('each caller of a node, a member, a client and a session finds its own line', async () => {
    await using nodes = await Nodes.create()
    const node = await nodes.add(kind, 'a', LOOPBACK)
    const cluster = await node.join(NAMESPACE, ALONE)
    await Promise.all([cluster.lock('held'), cluster.semaphore('held', 1).acquire()])
    const lost = node.client('/raft/nowhere', { timeouts: { request: 200 } })
    await expectOwnLines({
      start: async () => await nodes.add(kind, 'a', LOOPBACK),
      wrong: async () => await cluster.lock('lock', { ttl: -1 }),
      join: async () => await node.join(NAMESPACE),
      lateSet: async () => await lost.set('key', 'value'),
      lateGet: async () => await lost.get('key')
    })

    const large = new Uint8Array(3 << 20)
    for (const handle of [node.client(NAMESPACE), cluster]) {
      const [session, watch] = [await handle.session(), await handle.watch()]
      await expectOwnLines({
        set: async () => await handle.set('key', large),
        sessionSet: async () => await session.set('key', large),
        push: async () => await handle.queue('jobs').push(large),
        lock: async () => await handle.lock('held', { wait: 10 }),
        acquire: async () => await handle.semaphore('held', 1).acquire({ wait: 10 })
      })

      const reason = new ClosedError('The program gives up')
      const { stack } = reason
      const signal = AbortSignal.abort(reason)
      await expect(handle.set('key', 'value', { signal })).rejects.toBe(reason)
      await expect(handle.get('key', { signal })).rejects.toBe(reason)
      await expect(handle.lock('held', { signal })).rejects.toBe(reason)
      await expect(handle.json().update('key', () => { throw reason })).rejects.toBe(reason)
      expect(reason.stack).toBe(stack)

      await handle.close()
      await expectOwnLines({
        get: async () => await handle.get('key'),
        delete: async () => await handle.delete('key'),
        barrier: async () => await handle.barrier(),
        pop: async () => await handle.queue('jobs').pop(),
        json: async () => await handle.json().set('key', 1),
        cron: async () => await handle.cron.list(),
        next: async () => await watch.next(),
        demote: async () => { await handle.demote(node.peerId) },
        backup: async () => await handle.backup()[Symbol.asyncIterator]().next()
      })
    }
  })
})
