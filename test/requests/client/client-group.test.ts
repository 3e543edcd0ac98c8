import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { describe, expect, it, vi } from 'vitest'
import { ForeignClusterError, NoLeaderError } from '../../../src/errors.js'
import { Deadlines } from '../../../src/base/async/signals.js'
import { OutageNotice } from '../../../src/base/outage-notice.js'
import { FormingNotice } from '../../../src/mesh/peers/forming-notice.js'
import { PeerWatch } from '../../../src/mesh/peer-watch.js'
import { hex } from '../../../src/base/bytes.js'
import { MemberState } from '../../../src/member/context/member-state.js'
import { Client } from '../../../src/requests/client/client.js'
import { resolveClientOptions } from '../../../src/api/options.js'
import { groupFacts } from './group-facts.js'
import { RequestLostError } from '../../../src/wire/index.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import { silentLog } from '../../../src/base/log.js'
import type { ClientRouting } from '../../../src/requests/client/client-routing.js'
import type { ClientOptions } from '../../../src/api/api.js'
import type { RequestBody, Response } from '../../../src/wire/index.js'
import type { PeerId } from '@libp2p/interface'

const groupA = new Uint8Array(32).fill(0xa)
const groupB = new Uint8Array(32).fill(0xb)

/** A peer in one group. It refuses requests for other groups. */
class Peer {
  readonly written: RequestBody[] = []
  /** Number of responses with the cluster id that get lost. */
  losing = 0
  /** Cluster ids of the groups whose state this peer's group has taken over. */
  absorbed: Uint8Array[] = []
  constructor (readonly id: PeerId, public group: Uint8Array | undefined) {}

  answer (body: RequestBody): Response {
    if (body.exchangePeers !== undefined) {
      if (this.losing-- > 0) throw new RequestLostError('the connection was reset', true)
      return { id: 1, peerList: { peers: [{ peer: this.id.toString(), member: true, record: new Uint8Array(0), ageMs: 0 }], configurationIndex: 0, clusterId: this.group ?? new Uint8Array(0) } }
    }
    if (body.readGroupFacts !== undefined) return { id: 1, groupFacts: groupFacts(this.group, { absorbed: this.absorbed.map(id => hex(id)) }) }
    if (body.ready !== undefined && String(this.group) === String(body.clusterId)) return { id: 1, readiness: { ready: true, faultTolerance: 1, why: '' } }
    if (body.clusterId === undefined || this.group === undefined || Buffer.compare(body.clusterId, this.group) !== 0) throw new ForeignClusterError('two groups have this name')
    this.written.push(body)
    return { id: 1, proposed: { index: 1, result: Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 1), refused: [] } }
  }
}

async function makePeer (group?: Uint8Array): Promise<Peer> {
  return new Peer(peerIdFromPrivateKey(await generateKeyPair('Ed25519')), group)
}

function setup (peers: Peer[], clusterId?: Uint8Array, options?: ClientOptions, warn?: (message: string) => void, isWatched = false): { clock: ManualClock, client: Client, routing: ClientRouting } {
  const clock = new ManualClock()
  let routing: ClientRouting | undefined
  const client = new Client({
    namespace: '/raft/t',
    clusterId,
    options: resolveClientOptions(options),
    formingNotice: warn === undefined ? undefined : new FormingNotice(new Deadlines(clock), warn),
    outages: warn === undefined ? undefined : new OutageNotice(clock, warn),
    clock,
    random: () => 0.5,
    newId: () => '0123456789abcdef',
    log: silentLog,
    finder: r => {
      routing = r
      for (const { id } of peers) r.add(id)
      return { refresh: () => {}, search: () => {}, report: () => '', reach: async () => true, close: () => {} }
    },
    signJoin: async () => { throw new Error('not here') },
    port: {
      watch: isWatched ? new PeerWatch({ clock, received: () => clock.now(), probe: () => {} }) : undefined,
      request: async (peer, body) => {
        await Promise.resolve()
        return (peers.find(({ id }) => id.equals(peer)) as Peer).answer(body)
      }
    }
  })
  return { clock, client, routing: routing as unknown as ClientRouting }
}

async function run<T> (clock: ManualClock, promise: Promise<T>): Promise<T> {
  let done = false
  const end = (): void => { done = true }
  promise.then(end, end)
  for (let i = 0; i < 2_000 && !done; i++) await clock.advance(20)
  return await promise
}

describe('the group of a client', () => {
  it('is the group of the first peer that responds, and each request names it', async () => {
    const a = await makePeer(groupA)
    const { clock, client } = setup([a])
    expect(client.clusterId).toBeUndefined()
    await run(clock, client.set('k', 'v'))
    expect(client.clusterId).toBe('0a'.repeat(32))
    expect(a.written.map(({ clusterId }) => clusterId)).toEqual([groupA])
  })

  it('gets the writes in their order after it has formed, except one that was aborted', async () => {
    const a = await makePeer()
    const { clock, client } = setup([a], undefined, undefined, () => {}, true)
    const caller = new AbortController()
    const aborted = client.set('key 0', 'v', { signal: caller.signal }).catch((reason: unknown) => reason)
    const writes: Array<Promise<unknown>> = []
    for (const n of [1, 2, 3, 4, 5, 6]) {
      await clock.advance(70)
      if (n === 5) caller.abort('enough')
      if (n === 6) a.group = groupA
      writes.push(client.set(`key ${n}`, 'v'))
    }
    await run(clock, Promise.all(writes))
    expect(await aborted).toBe('enough')
    const keys = a.written.flatMap(({ propose }) => Buffer.from(propose?.command ?? []).toString('latin1').match(/(?<=key )\d/g))
    expect(keys.join('')).toBe('123456')
  })

  it('is the same for all simultaneous requests', async () => {
    const [a, b] = await Promise.all([makePeer(groupA), makePeer(groupB)])
    const { clock, client, routing } = setup([a, b])
    const writes = Array.from({ length: 10 }, async (_, i) => {
      // Each request starts with a different peer.
      routing.failed((i % 2 === 0 ? a : b).id)
      routing.seen((i % 2 === 0 ? b : a).id)
      return await client.apply(Uint8Array.of(i))
    })
    await run(clock, Promise.all(writes))
    expect([a.written.length, b.written.length].sort((x, y) => x - y)).toEqual([0, 10])
  })

  it('does not change if its members disappear and another group with the same name is there', async () => {
    const [a, b] = await Promise.all([makePeer(groupA), makePeer(groupB)])
    const peers = [a]
    const { clock, client, routing } = setup(peers)
    await run(clock, client.set('k', 'v'))
    peers.push(b)
    a.answer = () => { throw new RequestLostError('cannot be dialled', false) }
    routing.add(b.id)
    await expect(run(clock, client.set('k', 'w'))).rejects.toMatchObject({ outcome: 'refused' })
    expect(b.written).toEqual([])
  })

  it('is named in the error if only other groups are reachable', async () => {
    const { clock, client } = setup([await makePeer(groupB)], groupA)
    await expect(run(clock, client.set('k', 'v'))).rejects.toThrow(ForeignClusterError)
    await expect(run(clock, client.get('k'))).rejects.toThrow(ForeignClusterError)
  })

  it('is requested again after a lost response, before the write is sent', async () => {
    const a = await makePeer(groupA)
    a.losing = 2
    const { clock, client } = setup([a])
    await run(clock, client.set('k', 'v'))
    expect(a.written).toHaveLength(1)
  })

  it('can form for longer than a request may take, and the client says once that it waits', async () => {
    const a = await makePeer()
    const warn = vi.fn()
    const { clock, client } = setup([a], undefined, undefined, warn)
    const written = client.set('k', 'v')
    // A founding with the default options takes this long.
    await clock.advance(11_000)
    expect(warn).not.toHaveBeenCalled()
    await clock.advance(120_000)
    a.group = groupA
    await run(clock, written)
    expect(a.written).toHaveLength(1)
    expect(warn.mock.calls).toEqual([[expect.stringContaining('/raft/t has not formed yet on peer')]])
  })

  it('counts as out of service once the peer at which it was forming is gone', async () => {
    const a = await makePeer()
    const warn = vi.fn()
    const { clock, client } = setup([a], undefined, undefined, warn)
    const first = client.set('k', 'v')
    await clock.advance(500)
    a.answer = () => { throw new RequestLostError('cannot be dialled', false) }
    await expect(run(clock, first)).rejects.toMatchObject({ outcome: 'refused' })
    await expect(run(clock, client.set('k', 'v'))).rejects.toMatchObject({ outcome: 'refused' })
    expect(warn.mock.calls).toEqual([[expect.stringContaining('A client of /raft/t has waited for 11 s')]])
  })

  it('is not waited for beyond the timeout if no peer responds', async () => {
    const { clock, client } = setup([], undefined, undefined, () => {})
    await expect(run(clock, client.set('k', 'v'))).rejects.toThrow(/set in \/raft\/t gave up after 10000 ms, nothing was written/)
  })

  it('can still be forming: the client waits for it', async () => {
    const a = await makePeer()
    const { clock, client } = setup([a])
    const written = client.set('k', 'v')
    await clock.advance(1_000)
    expect(client.clusterId).toBeUndefined()
    a.group = groupA
    await run(clock, written)
    expect(client.clusterId).toBe('0a'.repeat(32))
    a.group = undefined
    const late = setup([a])
    await expect(run(late.clock, late.client.set('k', 'v'))).rejects.toThrow(NoLeaderError)
  })
})

describe('a client with a list of peers', () => {
  it('sends requests to no other peer, even if that peer claims the same cluster id or a peer names it as leader', async () => {
    const [a, b] = await Promise.all([makePeer(groupA), makePeer(groupA)])
    const { clock, client, routing } = setup([b, a], undefined, { peers: [a.id], timeouts: { request: 2_000 } })
    const answer = a.answer.bind(a)
    a.answer = body => ({ ...answer(body), leader: b.id.toString() })
    for (let i = 0; i < 5; i++) await run(clock, client.set('k', 'v'))
    a.answer = () => { throw new RequestLostError('cannot be dialled', false) }
    routing.add(b.id)
    routing.hosts(b.id)
    await expect(run(clock, client.set('k', 'w'))).rejects.toMatchObject({ outcome: 'refused' })
    expect([a.written.length, b.written.length]).toEqual([5, 0])
  })

  it('can choose to trust all peers', async () => {
    const [a, b] = await Promise.all([makePeer(groupA), makePeer(groupA)])
    const { clock, client } = setup([b], undefined, { peers: [a.id], trust: 'any' })
    await run(clock, client.set('k', 'v'))
    expect(b.written).toHaveLength(1)
    expect(() => resolveClientOptions({ trust: 'named' })).toThrow(/needs peers/)
  })
})

describe('a group that a recovery or a merge has replaced', () => {
  it('does not fail a wait for readiness, even if the client learns of it at the end of one of its requests', async () => {
    const a = await makePeer(groupA)
    const { clock, client } = setup([a])
    await run(clock, client.set('k', 'v'))
    const answer = a.answer.bind(a)
    a.answer = body => {
      if (a.group === groupB) return answer(body)
      a.group = groupB
      a.absorbed = [groupA]
      // The refusal arrives when the time of this request is over.
      return clock.advance(10_000).then(() => answer(body)) as never
    }
    await client.ready({ member: a.id, timeout: 60_000 })
    expect(client.clusterId).toBe(hex(groupB))
  })

  it('is followed by simultaneous requests, and none of them counts as a failure of the peer', async () => {
    const a = await makePeer(groupA)
    const { clock, client, routing } = setup([a])
    await run(clock, client.set('k', 'v'))
    a.group = groupB
    a.absorbed = [groupA]
    const noted = vi.spyOn(routing, 'note')
    await run(clock, Promise.all([1, 2, 3].map(async n => await client.apply(Uint8Array.of(n)))))
    expect(a.written.map(({ clusterId }) => clusterId)).toEqual([groupA, groupB, groupB, groupB])
    expect(noted).not.toHaveBeenCalled()
    expect(routing.pickAny()).toEqual(a.id)
  })

  it('is not called foreign by a node that still joins the new group, although it follows a leader already', async () => {
    const member = new MemberState({ namespace: '/raft/t', onGroupId: () => {}, onState: () => {} } as never)
    member.groupId = groupB
    member.leader = (await makePeer()).id
    member.setState('joining')
    expect(() => { member.checkGroup(groupA) }).toThrow(NoLeaderError)
    member.setState('follower')
    expect(() => { member.checkGroup(groupA) }).toThrow(ForeignClusterError)
  })
})
