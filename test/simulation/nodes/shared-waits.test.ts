import { afterEach, describe, expect, it, vi } from 'vitest'
import { startWaits, waitKinds } from '../../../integration/support/overload/waits.js'
import { KvMachine } from '../../../src/kv/index.js'
import { OWN_POLLS } from '../../../src/requests/handle/long-polls.js'
import { UNPOLLED_MS } from '../../../src/kv/local/wait-sets.js'
import { PollLimit } from '../../../src/mesh/peers/poll-limit.js'
import { RequestLostError } from '../../../src/wire/index.js'
import { inMacrotask } from './drain.js'
import { CommandStreams } from '../../../src/mesh/command-port.js'
import { hostOf, Triangle } from './triangle.js'
import type { SimNode } from './sim-node.js'
import type { Watch } from '../../../src/api/api.js'
import type { KvHandle } from '../../../src/requests/handle/handle.js'
import type { RequestBody, Response } from '../../../src/wire/index.js'

const COUNT = 600
const { request } = CommandStreams.prototype
const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i)
const isForSet = (body: RequestBody): boolean => (body.updateWaits ?? body.pollWaits) !== undefined

interface Follower { readonly watch: Watch, readonly seen: string[], error?: string }

/** A group with a client. It counts the requests for waits. */
class Group extends Triangle {
  readonly members = [this.leader, this.between, this.cutOff]
  readonly handle = this.client(...this.members)
  requests = 0
  sentWaits = 0
  intercept = (_body: RequestBody, send: () => Promise<Response>): Promise<Response> => send()

  constructor () {
    super()
    const pass: Group['intercept'] = (body, send) => {
      if (isForSet(body) || (body.changes ?? body.listen ?? body.waitForItems ?? body.barrier) !== undefined) this.requests++
      this.sentWaits += body.updateWaits?.add.length ?? 0
      return this.intercept(body, send)
    }
    vi.spyOn(CommandStreams.prototype, 'request').mockImplementation(function (this: CommandStreams, peer, body, options) {
      return pass(body, () => request.call(this, peer, body, options))
    })
  }

  get keeper (): SimNode { return this.members.find(node => hostOf(node).node.sharedWaits.waiting > 0) as SimNode }
  get kept (): number { return this.members.reduce((sum, node) => sum + hostOf(node).node.sharedWaits.waiting, 0) }

  /** Lets time pass, and returns the number of requests meanwhile. */
  idle (ms: number): number {
    const before = this.requests
    this.await('time passes', async () => { await this.world.sleep(ms) })
    return this.requests - before
  }

  /** Watches the prefixes `0/`, `1/` and so on. */
  follow (count: number, handle: KvHandle = this.handle): Follower[] {
    const all = this.await('the watches begin', async () => await Promise.all(range(count).map(async n => {
      const follower: Follower = { watch: await handle.watch({ prefix: `${n}/` }), seen: [] }
      const read = async (): Promise<void> => { for await (const { row } of follower.watch) follower.seen.push(Buffer.from(row?.value ?? []).toString()) }
      read().catch((error: Error) => { follower.error = error.name })
      return follower
    })))
    this.idle(200)
    return all
  }

  write (count: number, value: string): void {
    this.await('it writes', async () => await Promise.all(range(count).map(n => this.handle.set(`${n}/key`, value))))
  }

  expectSeen (followers: readonly Follower[], values: readonly string[]): void {
    this.until('all have their events', () => followers.every(({ seen, error }) => seen.length >= values.length || error !== undefined))
    expect(followers.map(({ seen, error }) => error ?? seen)).toEqual(followers.map(() => values))
  }
}

const inGroup = (test: (group: Group) => void) => async (): Promise<void> => { await inMacrotask(() => { test(new Group()) }) }

afterEach(() => { vi.restoreAllMocks() })

describe.each(['client', 'follower'])('many idle waits of a %s', who => {
  for (const kind of waitKinds) {
    it(`share a few requests, and all get their events: ${kind}`, inGroup(group => {
      const end = group.await('they begin', async () => await startWaits(who === 'client' ? group.handle : group.cluster, kind, 40))
      group.idle(2_000)
      expect(group.idle(3_000)).toBeLessThan(25)
      group.await('they end', async () => { await end(40) })
    }))
  }
})

describe('many watches of one handle', () => {
  it('begin with a few requests and reads of the history, and an event costs no more for their number', inGroup(group => {
    const reads = vi.spyOn(KvMachine.prototype, 'changes')
    const followers = group.follow(COUNT)
    expect(group.requests).toBeLessThan(15)
    expect(reads.mock.calls.length).toBeLessThan(15)
    reads.mockClear()
    group.requests = group.sentWaits = 0
    group.await('it writes', async () => await group.handle.set('300/key', 'a'))
    group.idle(100)
    expect(followers.flatMap(({ seen }, n) => seen.map(value => `${n} ${value}`))).toEqual(['300 a'])
    expect([group.requests, group.sentWaits, reads.mock.calls.length]).toEqual([2, 1, 2])
  }))

  it('begin in several turns, so that a leader goes on with its heartbeats', inGroup(group => {
    const { cluster, node: { clock } } = hostOf(group.leader)
    let [begun, inFirstTurn] = [0, COUNT]
    group.await('they begin', async () => {
      clock.setImmediate(() => { inFirstTurn = begun })
      await Promise.all(range(COUNT).map(n => cluster.watch({ key: String(n), revision: 1 }).then(() => begun++)))
    })
    expect([inFirstTurn, begun]).toEqual([128, COUNT])
  }))

  it('cost a member nothing while they are its own and idle', inGroup(group => {
    group.follow(COUNT, group.cluster)
    const reads = vi.spyOn(KvMachine.prototype, 'changes')
    for (let i = 0; i < 4; i++) group.idle(16_000)
    expect(reads.mock.calls.length).toBeLessThan(5 * OWN_POLLS)
  }))

  it('move on while they are quiet, and so survive a compaction and the loss of their member', inGroup(group => {
    const followers = group.follow(COUNT)
    const revision = group.await('it compacts', async () => {
      await group.handle.set('other', 'v')
      const { id } = await group.handle.leases.grant({ ttl: 60_000 })
      await group.cluster.compact(id)
      return id
    })
    group.idle(200)
    expect(Math.min(...followers.map(({ watch }) => watch.revision))).toBeGreaterThan(revision)
    group.keeper.crash()
    expect(group.idle(3_000)).toBeLessThan(100)
    group.write(COUNT, 'a')
    group.expectSeen(followers, ['a'])
  }))

  it('miss and repeat nothing if requests and responses are lost', inGroup(group => {
    const followers = group.follow(40)
    let count = 0
    group.intercept = async (body, send) => {
      const turn = isForSet(body) ? ++count : 1
      if (turn % 17 === 0) throw new RequestLostError('lost on its way', false)
      const response = await send()
      if (turn % 7 === 0) throw new RequestLostError('lost on its way back', true)
      return response
    }
    const values = range(40).map(String)
    for (const value of values) {
      group.write(40, value)
      group.idle(30)
    }
    group.expectSeen(followers, values)
    expect(count).toBeGreaterThan(17)
  }))

  it('notice that another member has taken an update of their set', inGroup(group => {
    const first = group.follow(10)
    const { intercept } = group
    group.intercept = async (body, send) => body.updateWaits === undefined ? await send() : { id: 1, waitAnswers: { answers: [], isLost: false } }
    const later = group.follow(1)
    group.intercept = intercept
    group.write(1, 'a')
    group.expectSeen([first[0], ...later], ['a'])
  }))

  it('follow a member that is cut off to the leader and back', inGroup(group => {
    const followers = group.follow(COUNT, group.cluster)
    group.cut(group.leader, group.cutOff, true)
    expect(group.idle(3_000)).toBeLessThan(100)
    group.write(COUNT, 'a')
    group.expectSeen(followers, ['a'])
    group.heal()
    group.idle(3_000)
    group.write(COUNT, 'b')
    group.expectSeen(followers, ['a', 'b'])
  }))

  it('end one by one when they lose their rights, or never had them', inGroup(group => {
    const deny = (prefix: string): unknown => group.await('it denies', async () => await hostOf(group.leader).cluster.setRole('*', 'none', { prefix }))
    deny('19/')
    group.idle(200)
    const followers = group.follow(20)
    deny('18/')
    group.idle(200)
    expect(followers.splice(18).map(({ error }) => error)).toEqual(['NotAuthorizedError', 'NotAuthorizedError'])
    group.write(18, 'a')
    group.expectSeen(followers, ['a'])
  }))

  it('keep their own pace: one that does not read gets nothing, and can go on later or ends alone', inGroup(group => {
    const { handle } = group
    const followers = group.follow(20)
    const [slow, late] = group.await('two more begin', async () => [await handle.watch({ prefix: 'large/' }), await handle.watch({ prefix: 'large/' })])
    group.await('it writes', async () => { for (const n of range(12)) await handle.set(`large/${n}`, new Uint8Array(300_000)) })
    const read = (): number => group.await('it reads', async () => (await slow.nextBatch()).length)
    expect(read()).toBe(3)
    group.write(20, 'a')
    group.expectSeen(followers, ['a'])
    expect([read(), read(), read()]).toEqual([3, 3, 3])
    group.await('it compacts', async () => await group.cluster.compact(late.revision))
    group.idle(200)
    expect(group.await('it ends', async () => await late.next().catch((error: Error) => error.name))).toBe('CompactedError')
    group.write(20, 'b')
    group.expectSeen(followers, ['a', 'b'])
  }))

  it('leave nothing at the member when they end, or when their process dies', inGroup(group => {
    const followers = group.follow(COUNT)
    const { kept } = group
    group.await('some end', async () => await Promise.all(followers.slice(-100).map(({ watch }) => watch.return?.())))
    group.idle(200)
    expect(group.kept).toBe(kept - 100)
    group.world.clients[0].crash()
    group.idle(UNPOLLED_MS)
    group.idle(UNPOLLED_MS)
    expect(group.kept).toBe(0)
  }))

  it('back off beyond the limit of the member, and are served when there is room', inGroup(group => {
    for (const node of group.members) Object.assign(hostOf(node).node, { sharedWaits: new PollLimit(100) })
    const followers = group.follow(150)
    expect(group.idle(3_000)).toBeLessThan(25)
    expect(group.kept).toBe(100)
    group.write(150, 'a')
    group.await('some end', async () => await Promise.all(followers.splice(0, 80).map(({ watch }) => watch.return?.())))
    group.expectSeen(followers, ['a'])
  }))

  it('take turns beyond that limit, also with those of another handle', inGroup(group => {
    for (const node of group.members) Object.assign(hostOf(node).node, { sharedWaits: new PollLimit(100) })
    const all = [group.follow(150), group.follow(12, group.client(group.keeper))]
    group.write(150, 'a')
    for (const followers of all) group.expectSeen(followers, ['a'])
  }))

  it('all get a turn at members that accept one poll of a peer', inGroup(group => {
    for (const node of group.members) Object.assign(hostOf(node).node, { polls: new PollLimit(1) })
    const followers = group.follow(12)
    for (const n of range(12).reverse()) {
      group.await('it writes', async () => await group.handle.set(`${n}/key`, 'a'))
      group.idle(200)
      expect(followers[n].seen).toEqual(['a'])
    }
  }))
})

it.each(['topics', 'consumers'] as const)('many waits at the leader move to the next one: %s', async kind => {
  await inGroup(group => {
    const end = group.await('they begin', async () => await startWaits(group.handle, kind, 100))
    group.idle(2_000)
    group.await('it hands over', async () => { await hostOf(group.leader).cluster.transferLeadership(group.between.peer) })
    expect(group.idle(2_000)).toBeLessThan(100)
    group.await('they end', async () => { await end(100) })
  })()
})
