import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { beforeEach, describe, expect, it } from 'vitest'
import { LeaderBalancer } from '../../../src/member/leader/leader-balancer.js'
import { ManualClock } from '../../node/support/manual-clock.js'
import type { GroupHandle } from '../../../src/engine/index.js'
import type { RaftStatus } from '../../../src/raft/types.js'

const [stranger, ...peers] = await Promise.all(Array.from({ length: 4 }, async () => peerIdFromPrivateKey(await generateKeyPair('Ed25519')).toString())) as [string, ...string[]]

/** A group with all nodes as members. */
interface FakeGroup { readonly id: Uint8Array, leader: string, isChanging: boolean, quiesced: boolean }

const memberOf = (peer: string): string => `${peer}.1`

/** Nodes whose groups are only a table of leaders. */
class Mesh {
  readonly clock = new ManualClock()
  readonly peers = peers
  readonly groups: FakeGroup[] = []
  readonly balancers = new Map<string, LeaderBalancer>()
  requests = 0

  /** The first node leads all groups at the start. */
  constructor (count: number) {
    for (let i = 0; i < count; i++) this.groups.push({ id: new Uint8Array(32).fill(i + 1), leader: this.peers[0]!, isChanging: false, quiesced: false })
    for (const peer of this.peers) this.start(peer)
  }

  get loads (): number[] { return this.peers.map(peer => this.groups.filter(({ leader }) => leader === peer).length) }

  start (self: string, openings = { hasBacklog: false }, isDiskStalled = () => false): void {
    const handles = new Map(this.groups.map(group => [group, this.handle(self, group)]))
    const handleOf = (group: FakeGroup | undefined): GroupHandle | undefined => group === undefined ? undefined : handles.get(group)
    this.balancers.set(self, new LeaderBalancer({
      clock: this.clock,
      openings,
      isDiskStalled,
      random: () => this.peers.indexOf(self) / 3,
      log: Object.assign(() => {}, { error: () => {} }) as never,
      engine: {
        facts: undefined,
        ledGroups: () => this.groups.filter(({ leader }) => leader === self).map(group => handleOf(group)!),
        groupOf: id => handleOf(this.groups.find(group => Buffer.compare(group.id, id) === 0)),
        neighbours: new Set(this.peers.filter(peer => peer !== self))
      },
      port: {
        request: async (peer, { leaderLoad }) => {
          this.requests++
          const other = this.balancers.get(peer.toString())
          if (other === undefined) throw new Error('down')
          return { id: 1, leaderLoad: other.answer(self, leaderLoad!) }
        }
      }
    }))
  }

  changed (): void { for (const balancer of this.balancers.values()) balancer.changed() }

  private handle (self: string, group: FakeGroup): GroupHandle {
    const status = (): Partial<RaftStatus> => ({
      id: memberOf(self),
      leader: memberOf(group.leader),
      termCommitted: true,
      configuration: { voters: this.peers.map(memberOf), outgoing: [], learners: [], learnersNext: [] },
      configurationPending: group.isChanging,
      lastIndex: 9,
      quiesced: group.quiesced,
      progress: this.peers.map(peer => ({
        member: memberOf(peer), state: 'replicate', match: 9, next: 10, recentlyActive: this.balancers.has(peer), isPresumed: false,
        inflight: 0, learner: false, answered: 0
      }))
    })
    const transfer = async (to?: string): Promise<void> => {
      group.leader = to!.split('.')[0]!
      this.changed()
    }
    return { namespace: '/raft/t', clusterId: group.id, self: memberOf(self), status, transfer } as unknown as GroupHandle
  }
}

let mesh: Mesh
beforeEach(() => { mesh = new Mesh(30) })

describe('the leaders of many groups', () => {
  it('are distributed evenly after a few stable seconds, and then cause no more requests', async () => {
    mesh.changed()
    await mesh.clock.advance(2_900)
    expect(mesh.loads).toEqual([30, 0, 0])
    await mesh.clock.advance(30_000)
    expect(mesh.loads).toEqual([10, 10, 10])
    const { requests } = mesh
    await mesh.clock.advance(3_600_000)
    expect(mesh.requests).toBe(requests)
  })

  it('return to a node that was down, although no leader changed when it started', async () => {
    const c = mesh.peers[2]!
    mesh.balancers.delete(c)
    mesh.changed()
    await mesh.clock.advance(30_000)
    expect(mesh.loads).toEqual([15, 15, 0])
    mesh.start(c)
    mesh.balancers.get(c)?.changed()
    await mesh.clock.advance(30_000)
    expect(mesh.loads).toEqual([10, 10, 10])
  })

  it('move to a restarted node only when it has loaded its namespaces', async () => {
    const [c, openings] = [mesh.peers[2]!, { hasBacklog: true }]
    mesh.start(c, openings)
    mesh.changed()
    await mesh.clock.advance(60_000)
    expect(mesh.loads).toEqual([15, 15, 0])
    openings.hasBacklog = false
    mesh.balancers.get(c)?.changed()
    await mesh.clock.advance(30_000)
    expect(mesh.loads).toEqual([10, 10, 10])
  })

  it('do not move to a node with a stalled disk', async () => {
    mesh.start(mesh.peers[2]!, undefined, () => true)
    mesh.changed()
    await mesh.clock.advance(60_000)
    expect(mesh.loads).toEqual([15, 15, 0])
  })

  it('of idle groups move first', async () => {
    for (const group of mesh.groups.slice(10)) group.quiesced = true
    mesh.changed()
    await mesh.clock.advance(30_000)
    expect(mesh.groups.filter(({ leader }) => leader === mesh.peers[0])).toEqual(mesh.groups.slice(0, 10))
  })

  it('stay during a membership change, and move afterwards', async () => {
    for (const group of mesh.groups) group.isChanging = true
    mesh.changed()
    await mesh.clock.advance(30_000)
    expect(mesh.loads).toEqual([30, 0, 0])
    for (const group of mesh.groups) group.isChanging = false
    await mesh.clock.advance(60_000)
    expect(mesh.loads).toEqual([10, 10, 10])
  })

  it('stay for ten minutes after a manual transfer', async () => {
    const [a, b] = mesh.peers as [string, string]
    for (const group of mesh.groups) {
      group.leader = b
      mesh.balancers.get(a)?.chosen({ clusterId: group.id, self: memberOf(a), status: () => ({ leader: memberOf(b) }) } as unknown as GroupHandle)
    }
    mesh.changed()
    await mesh.clock.advance(9 * 60_000)
    expect(mesh.loads).toEqual([0, 30, 0])
    await mesh.clock.advance(15 * 60_000)
    expect(mesh.loads).toEqual([10, 10, 10])
  })

  it('do not move to or from a node that is stopping', async () => {
    const [a, , c] = mesh.peers as [string, string, string]
    mesh.balancers.get(c)?.stop()
    mesh.changed()
    await mesh.clock.advance(30_000)
    expect(mesh.loads).toEqual([15, 15, 0])
    mesh.balancers.get(a)?.stop()
    mesh.groups.forEach(group => { group.leader = a })
    mesh.changed()
    await mesh.clock.advance(30_000)
    expect(mesh.loads).toEqual([30, 0, 0])
  })
})

it('a peer that shares no group with this node gets an error', () => {
  expect(() => mesh.balancers.get(mesh.peers[0]!)?.answer(stranger, { leads: 0, groups: [], chosen: [] })).toThrow(/no group/)
})
