import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createNode, ExactlyOnce, MembershipError, NoLeaderError, NotAuthorizedError, openCommandSession, UnavailableError } from '../../../src/index.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Client, Cluster, JoinOptions, RaftNode, StateMachine } from '../../../src/index.js'

const ttl = 4_000
/** The third founder is later than the ttl, the members' request timeout and the clients' default one. */
const LATE_MS = 12_000
const OPTIONS: JoinOptions = { bootstrap: { mode: 'expect', expect: 3 }, timeouts: { request: 8_000 } }

/** `name` is unique for each row and handle. */
type Call = (handle: Cluster | Client, name: string) => Promise<unknown>

let nodes: LocalNodes
let outsider: RaftNode

function expectHeld ({ signal }: { signal: AbortSignal }): void { expect(signal.reason).toBeUndefined() }
const founder = (index: number): RaftNode['peerId'] => nodes.all[index].peerId

const calls: Record<string, Call> = {
  set: async (handle, name) => await handle.set(name, 'v'),
  get: async (handle, name) => { expect(await handle.get(name)).toBeUndefined() },
  'stale get': async (handle, name) => { expect(await handle.get(name, { consistency: 'stale' })).toBeUndefined() },
  scan: async (handle, prefix) => { expect((await handle.scan({ prefix })).rows).toEqual([]) },
  delete: async (handle, name) => await handle.delete(name),
  batch: async (handle, key) => await handle.batch([{ type: 'set', key, value: 'v' }]),
  barrier: async handle => await handle.barrier(),
  watch: async (handle, key) => {
    await using watch = await handle.watch({ key })
    await handle.set(key, 'v')
    expect(await watch.nextBatch()).toHaveLength(1)
  },
  publish: async (handle, name) => { expect(await handle.publish(name, 'v')).toBeTypeOf('number') },
  subscribe: async (handle, name) => {
    await using subscription = await handle.subscribe(name)
    await handle.publish(name, 'v')
    expect((await subscription.next()).value).toMatchObject({ topic: name })
  },
  lease: async handle => {
    await using lease = await handle.lease({ ttl })
    expectHeld(lease)
  },
  grant: async handle => await handle.leases.keepAlive((await handle.leases.grant({ ttl })).id),
  session: async (handle, name) => {
    await using session = await handle.session({ ttl })
    await session.set(name, 'v')
  },
  lock: async (handle, name) => {
    await using lock = await handle.lock(name, { ttl })
    expectHeld(lock)
  },
  tryLock: async (handle, name) => {
    await using lock = await handle.tryLock(name, { ttl })
    expect(lock?.signal.aborted).toBe(false)
  },
  semaphore: async (handle, name) => {
    await using permit = await handle.semaphore(name, 2).acquire({ ttl })
    expectHeld(permit)
  },
  campaign: async (handle, name) => {
    await using leadership = await handle.election(name).campaign('me', { ttl })
    expectHeld(leadership)
  },
  'leader of an election': async (handle, name) => { expect(await handle.election(name).leader()).toBeUndefined() },
  'named barrier': async (handle, name) => { await handle.namedBarrier(name).wait() },
  'double barrier': async (handle, name) => {
    const barrier = handle.doubleBarrier(name, 1)
    expectHeld({ signal: await barrier.enter({ ttl }) })
    await barrier.leave()
  },
  pop: async (handle, name) => {
    const queue = handle.queue(name)
    const [, [item]] = await Promise.all([queue.push('v'), queue.pop({ visibility: ttl, wait: Infinity })])
    expectHeld(item)
    expect(item.attempts).toBe(1)
    await item.ack()
  },
  consume: async (handle, name) => {
    const queue = handle.queue(name)
    const done = new AbortController()
    const seen: unknown[] = []
    await Promise.all([queue.push('v'), queue.consume(({ attempts, signal }) => {
      seen.push({ attempts, isLost: signal.aborted })
      done.abort()
    }, { visibility: ttl, signal: done.signal })])
    expect(seen).toEqual([{ attempts: 1, isLost: false }])
  },
  cron: async (handle, name) => {
    let onRun = (): void => {}
    const ran = new Promise<void>(resolve => { onRun = resolve })
    const [subscription] = await Promise.all([
      handle.cron.run(name, () => { onRun() }, { ttl }), handle.cron.add({ name, schedule: '* * * * * *', delivery: 'at-least-once' })
    ])
    await ran
    await subscription.close()
    await handle.cron.remove(name)
  },
  config: async (handle, name) => await handle.config(name).create('color', 'red'),
  'event log': async (handle, name) => await handle.eventLog(name).append('v'),
  backup: async handle => {
    let bytes = 0
    for await (const chunk of handle.backup()) bytes += chunk.byteLength
    expect(bytes).toBeGreaterThan(0)
  },
  ready: async handle => { await handle.ready() },
  'command session': async handle => {
    const session = await openCommandSession(handle)
    expect([...await session.apply(Uint8Array.of(7))]).toEqual([7])
  },
  verify: async handle => await handle.verify(),
  authorize: async handle => { await handle.authorize(outsider.peerId) },
  setRole: async handle => { await handle.setRole(outsider.peerId, 'admin') },
  promote: async handle => { await handle.promote(founder(1)) },
  removeServer: async handle => { await handle.removeServer(founder(1), { force: true }) },
  transferLeadership: async handle => { await handle.transferLeadership() }
}

/** Calls that would disturb others, or need another state machine. Each has a group of its own. */
const APART = ['command session', 'verify', 'authorize', 'setRole', 'promote', 'removeServer', 'transferLeadership']
/** A client has the role `write`. The group refuses these calls, which it can do only once it has formed. */
const FOR_ADMINS = ['backup', 'verify', 'authorize', 'setRole', 'promote', 'removeServer', 'transferLeadership']
const rows = Object.keys(calls).flatMap(call => ['member', 'client'].map(side => {
  const name = `${call.replaceAll(' ', '-')}-${side}`
  return { call, side, name, namespace: `/raft/${APART.includes(call) ? name : 'shared'}` }
}))

function echo (): StateMachine {
  return { apply: commands => commands.map(({ data }) => data), snapshot: async function * () {}, restore: async () => {} }
}

async function joinAll (node: RaftNode): Promise<Map<string, Cluster>> {
  return new Map(await Promise.all([...new Set(rows.map(row => row.namespace))].map(async namespace => {
    const machine = namespace.includes('command-session') ? new ExactlyOnce(echo()) : undefined
    return [namespace, await node.join(namespace, { ...OPTIONS, machine })] as const
  })))
}

beforeAll(async () => {
  nodes = await LocalNodes.start(['a', 'b', 'c'])
  outsider = await createNode({ bootstrap: nodes.all.flatMap(node => node.addresses()) })
})

afterAll(async () => {
  await outsider.stop()
  await nodes[Symbol.asyncDispose]()
})

describe('while a founder is late', { timeout: 60_000 }, () => {
  const outcomes = new Map<string, Promise<unknown>>()
  let joinedVoter: Promise<unknown>

  beforeAll(async () => {
    const [a, b, late] = nodes.all
    const [members] = await Promise.all([joinAll(a), joinAll(b)])
    const errorOf = async (call: Promise<unknown>): Promise<unknown> => await call.then(() => undefined, (error: unknown) => error)
    for (const { call, side, name, namespace } of rows) {
      outcomes.set(name, errorOf(calls[call](side === 'member' ? members.get(namespace) as Cluster : outsider.client(namespace), name)))
    }
    joinedVoter = errorOf((members.get('/raft/shared') as Cluster).joinVoter())
    await sleep(LATE_MS)
    await joinAll(late)
  })

  it.each(rows)('$call is answered as the first call of a $side', async ({ call, side, name }) => {
    expect(await outcomes.get(name)).toEqual(side === 'client' && FOR_ADMINS.includes(call) ? expect.any(NotAuthorizedError) : undefined)
  })

  it('joinVoter works as the first call of a member', async () => { expect(await joinedVoter).toBeUndefined() })

  it('a limit that the caller has set still ends the call', async () => {
    const cluster = await nodes.all[0].join('/raft/never', OPTIONS)
    for (const handle of [cluster, outsider.client('/raft/never')]) {
      await expect(handle.lock('l', { signal: AbortSignal.timeout(300) })).rejects.toThrow()
      await expect(handle.get('k', { signal: AbortSignal.timeout(300) })).rejects.toMatchObject({ name: 'TimeoutError' })
    }
    await expect(cluster.ready({ timeout: 300 })).rejects.toThrow(UnavailableError)
    await expect(cluster.verify({ timeout: 300 })).rejects.toThrow(/has not formed yet on this node .*until 3 nodes/)
    await expect(cluster.leave()).rejects.toThrow(MembershipError)
    await expect(outsider.client('/raft/never', { timeouts: { request: 2_000 } }).set('k', 'v')).rejects.toThrow(NoLeaderError)
  })
})
