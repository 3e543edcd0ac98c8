import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { describe, expect, it } from 'vitest'
import { resolveClientOptions } from '../../../src/api/options.js'
import { FOR_POOL } from '../../../src/api/pool-hooks.js'
import { hex } from '../../../src/base/bytes.js'
import { silentLog } from '../../../src/base/log.js'
import { Client } from '../../../src/requests/client/client.js'
import { ForeignClusterError, NoLeaderError } from '../../../src/errors.js'
import { RequestLostError } from '../../../src/wire/index.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import { groupFacts } from './group-facts.js'
import type { ClientOptions } from '../../../src/api/api.js'
import type { ClientInit } from '../../../src/requests/client/client-init.js'
import type { ClientRouting } from '../../../src/requests/client/client-routing.js'
import type { GroupFacts, RequestBody, Response } from '../../../src/wire/index.js'
import type { PeerId } from '@libp2p/interface'

const makePeer = async (): Promise<PeerId> => peerIdFromPrivateKey(await generateKeyPair('Ed25519'))
const [a, b, c, d] = await Promise.all([makePeer(), makePeer(), makePeer(), makePeer()])
const [OLD, NEW] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)]
const voters = [a, b, c].map(String)

const working = groupFacts(OLD, { voters, hasLeader: true })
/** It keeps a write until the timeout. */
const lone = groupFacts(OLD, { voters, hasLeader: false })
const recovered = groupFacts(NEW, { voters: [String(c)], hasLeader: true, absorbed: [hex(OLD)], replaced: [hex(OLD)] })

/** A client that has used the group of a, b and c. Then c was recovered, and the client's next request goes there. */
class Scene {
  readonly clock = new ManualClock()
  /** A peer without an entry is lost, and its requests time out. */
  readonly peers = new Map<string, GroupFacts>(voters.map(peer => [peer, working]))
  readonly requests: Array<{ peer: string, body: RequestBody }> = []
  readonly warnings: string[] = []
  /** Time that a peer takes to say what its group has committed, in ms. */
  readonly delays = new Map<string, number>()
  readonly client: Client
  routing!: ClientRouting

  static async start (options?: ClientOptions, init?: Partial<ClientInit>): Promise<Scene> {
    const scene = new Scene(options, init)
    await scene.write()
    scene.set(c, recovered)
    scene.routing.prefer(c)
    scene.requests.length = 0
    return scene
  }

  constructor (options?: ClientOptions, init?: Partial<ClientInit>) {
    this.client = new Client({
      namespace: '/raft/t', options: resolveClientOptions(options), clock: this.clock, random: () => 0.5, newId: () => '0123456789abcdef',
      log: silentLog,
      finder: (routing, group) => {
        this.routing = routing
        const search = (): void => {
          for (const peer of [a, b, c]) routing.add(peer)
          group.doubt()
        }
        return { search, refresh: () => {}, report: () => '', reach: async () => true, close: () => {}, warnOfSplit: text => { this.warnings.push(text) } }
      },
      signJoin: async () => { throw new Error('not here') },
      port: { request: async (peer, body, { timeoutMs }) => await this.#answer(String(peer), body, timeoutMs) },
      ...init
    })
    for (const peer of [a, b, c]) this.routing.add(peer)
  }

  set (peer: PeerId, facts?: GroupFacts): void {
    if (facts === undefined) this.peers.delete(String(peer))
    else this.peers.set(String(peer), facts)
  }

  count (peer: PeerId, field: keyof RequestBody): number {
    return this.requests.filter(request => request.peer === String(peer) && request.body[field] !== undefined).length
  }

  /** Returns the cluster id of the group that has acknowledged the writes, and how long they took. */
  async write (times = 1): Promise<{ group: string | undefined, ms: number }> {
    const startedAt = this.clock.now()
    let isDone = false
    const writes = Promise.all(Array.from({ length: times }, async () => await this.client.send('a write', Uint8Array.of(1), false)))
    const end = (): void => { isDone = true }
    writes.then(end, end)
    await this.clock.advance(0)
    for (let step = 0; step < 2_000 && !isDone; step++) await this.clock.advance(10)
    await writes
    return { group: this.client.clusterId, ms: this.clock.now() - startedAt }
  }

  async #answer (peer: string, body: RequestBody, timeoutMs: number): Promise<Response> {
    this.requests.push({ peer, body })
    const facts = this.peers.get(peer)
    if (facts === undefined) {
      await new Promise<void>(resolve => { this.clock.setTimer(Math.min(timeoutMs, 3_333), resolve) })
      throw new RequestLostError('cannot be dialled', false)
    }
    const delay = this.delays.get(peer)
    if (body.readGroupFacts !== undefined && delay !== undefined) await new Promise<void>(resolve => { this.clock.setTimer(delay, resolve) })
    if (body.readGroupFacts !== undefined) return { id: 1, groupFacts: facts }
    if (body.exchangePeers !== undefined) {
      const peers = facts.voters.map(peer => ({ peer, member: true, record: new Uint8Array(0), ageMs: 0 }))
      return { id: 1, peerList: { peers, configurationIndex: 1, clusterId: facts.clusterId } }
    }
    if (body.clusterId === undefined || hex(body.clusterId) !== hex(facts.clusterId)) throw new ForeignClusterError('another group')
    if (facts === lone) await new Promise<void>(resolve => { this.clock.setTimer(body.timeoutMs, resolve) })
    if (facts.hasLeader !== true || facts.retired !== undefined) throw new NoLeaderError('no leader')
    return { id: 1, proposed: { index: 1, result: new Uint8Array(0), refused: [] } }
  }
}

describe('a client that meets a needless recovery', () => {
  it('stays, and its simultaneous requests share one check', async () => {
    const scene = await Scene.start()
    expect((await scene.write(50)).group).toBe(hex(OLD))
    expect([scene.count(c, 'propose'), scene.count(a, 'readGroupFacts'), scene.count(b, 'readGroupFacts')]).toEqual([50, 1, 1])
  })

  it('sends nothing more to the other group while its own works', async () => {
    const scene = await Scene.start()
    await scene.write()
    scene.requests.length = 0
    await scene.clock.advance(600_000)
    expect(await scene.write()).toEqual({ group: hex(OLD), ms: 0 })
    expect(Array.from({ length: 10 }, () => String(scene.routing.pickAny()))).not.toContain(String(c))
    expect(scene.requests).toHaveLength(1)
  })

  it('waits for members that are out of reach for a moment', async () => {
    const scene = await Scene.start()
    for (const peer of [a, b]) scene.set(peer, groupFacts(undefined))
    scene.clock.setTimer(1_500, () => { for (const peer of [a, b]) scene.set(peer, working) })
    expect((await scene.write()).group).toBe(hex(OLD))
  })

  it('asks the voters that a member names', async () => {
    const scene = await Scene.start()
    scene.set(a, { ...lone, voters: [a, b, d].map(String) })
    scene.set(b)
    scene.set(d, working)
    await expect(scene.write()).rejects.toMatchObject({ outcome: 'refused' })
    expect(scene.client.clusterId).toBe(hex(OLD))
  })

  it('asks the peers that its node knows', async () => {
    const scene = await Scene.start({}, { known: () => [String(d)] })
    for (const peer of [a, b]) scene.set(peer)
    scene.set(d, working)
    await expect(scene.write()).rejects.toMatchObject({ outcome: 'refused' })
    expect(scene.client.clusterId).toBe(hex(OLD))
  })

  it('fails without ForeignClusterError while the other group reports its group, and follows when that ends', async () => {
    const scene = await Scene.start()
    for (const peer of [a, b]) scene.set(peer)
    scene.set(c, { ...recovered, majorities: [hex(OLD)] })
    await expect(scene.write()).rejects.toMatchObject({ name: 'UnavailableError', message: expect.stringContaining('claims to replace') })
    scene.set(c, recovered)
    expect((await scene.write()).group).toBe(hex(NEW))
  })

  it('follows when its group gives way later', async () => {
    const scene = await Scene.start()
    await scene.write()
    await scene.clock.advance(5_000)
    for (const peer of [a, b]) scene.set(peer, { ...working, retired: hex(NEW) })
    const { group, ms } = await scene.write()
    expect([group, ms < 250]).toEqual([hex(NEW), true])
  })
})

describe('a client whose group has declined the recovered one', () => {
  const declining = { ...working, declines: [hex(NEW)] }

  async function afterDecline (): Promise<Scene> {
    const scene = await Scene.start()
    for (const peer of [a, b]) scene.set(peer, declining)
    await scene.write()
    await scene.clock.advance(5_000)
    return scene
  }

  it.each([
    ['no member', undefined], ['a member without a leader', { ...declining, hasLeader: false }]
  ])('stays if %s is left, says what to do once a minute, and goes on if the group returns', async (_, left) => {
    const scene = await afterDecline()
    scene.set(a, left)
    scene.set(b)
    await expect(scene.write()).rejects.toMatchObject({ outcome: 'refused' })
    await expect(scene.write()).rejects.toMatchObject({ outcome: 'refused' })
    expect(scene.warnings).toEqual([expect.stringMatching(`${hex(OLD)}.*does not follow.*${hex(NEW)}.*restart this program or make a new client`)])
    await scene.clock.advance(60_000)
    await expect(scene.write()).rejects.toMatchObject({ outcome: 'refused' })
    expect(scene.warnings).toHaveLength(2)
    for (const peer of [a, b]) scene.set(peer, declining)
    expect([(await scene.write()).group, scene.count(c, 'propose')]).toEqual([hex(OLD), 1])
  })

  it('does not warn while its group works, even if the members respond later than the claimant', async () => {
    const scene = await afterDecline()
    for (const peer of [a, b]) scene.delays.set(String(peer), 1_000)
    scene.routing.prefer(c)
    expect((await scene.write()).group).toBe(hex(OLD))
    await scene.clock.advance(5_000)
    expect([scene.count(a, 'readGroupFacts'), scene.warnings]).toEqual([2, []])
  })

  it('follows without a warning if most members return empty under their peer ids, and join the recovered group', async () => {
    const scene = await afterDecline()
    for (const peer of [a, b]) scene.set(peer, recovered)
    expect([(await scene.write()).group, scene.warnings]).toEqual([hex(NEW), []])
  })
})

describe('a client after a real loss', () => {
  it.each([['no member', undefined], ['a lone member', lone]])('follows within the timeout of one call if %s is left', async (_, left) => {
    const scene = await Scene.start()
    scene.set(a, left)
    scene.set(b)
    expect((await scene.write()).group).toBe(hex(NEW))
  })

  it('does not ask or believe a peer that it does not trust', async () => {
    const scene = await Scene.start({ peers: [a] }, { known: () => [String(d)] })
    scene.set(a, { ...lone, voters: [a, b, d].map(String) })
    scene.set(b)
    scene.set(d, working)
    expect((await scene.write()).group).toBe(hex(NEW))
    expect(scene.requests.filter(({ peer }) => peer === String(d))).toEqual([])
  })

  it('stops asking when it is closed', async () => {
    const scene = await Scene.start()
    for (const peer of [a, b]) scene.set(peer, groupFacts(undefined))
    scene.clock.setTimer(500, () => { void scene.client.close() })
    await expect(scene.write()).rejects.toThrow(/is closed/)
    const sent = scene.requests.length
    await scene.clock.advance(10_000)
    expect([scene.requests.length, scene.client.clusterId]).toEqual([sent, hex(OLD)])
  })
})

describe('a client follows without a check', () => {
  it.each([
    ['in a namespace of a pool', { [FOR_POOL]: true } as ClientOptions, {}],
    ['if it can use only one node', {}, { followsNode: true }]
  ])('%s', async (_, options, init) => {
    const scene = await Scene.start(options, init)
    expect((await scene.write()).group).toBe(hex(NEW))
    expect(scene.count(a, 'readGroupFacts')).toBe(0)
  })
})
