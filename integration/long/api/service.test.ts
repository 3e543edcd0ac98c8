import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import { identify } from '@libp2p/identify'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  createNode, ClosedError, InvalidArgumentError, InvalidNamespaceError, MembershipError, NotAuthorizedError, openNodeStore, NotLeaderError, raft,
  StoreIdentityError, StoreInUseError, TooLargeError, UnavailableError
} from '../../../src/index.js'
import { openGroupStorage } from '../../../src/storage/index.js'
import { COMMAND_PROTOCOL, TRANSPORT_PROTOCOL } from '../../../src/wire/index.js'
import type { Startable } from '@libp2p/interface'
import type { Cluster, Command, JoinOptions, Member, RaftNode, StateMachine } from '../../../src/index.js'

const listen = ['/ip4/127.0.0.1/tcp/0']
const NS = '/raft/demo'
// Some tests expect that the leader stays the same, and a busy machine can delay heartbeats for longer than the preset's election timeout.
const founding = (n: number, more: JoinOptions = {}): JoinOptions => ({
  preset: 'local', timeouts: { election: 2_000 }, bootstrap: n === 1 ? { mode: 'force' } : { mode: 'expect', expect: n }, ...more
})
const text = (value: Uint8Array | undefined): string | undefined => value === undefined ? undefined : new TextDecoder().decode(value)
const soon = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(30_000) })

let directory: string
beforeAll(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-service-')) })
afterAll(async () => { await rm(directory, { recursive: true, force: true }) })

async function startNode (name: string, known: readonly RaftNode[] = []): Promise<RaftNode> {
  return await createNode({ dataDir: join(directory, name), listen, bootstrap: known.flatMap(node => node.addresses()) })
}

/** Resolves when `holds` returns true. Calls it now and after each event of the cluster. */
async function until (cluster: Cluster, holds: () => boolean): Promise<void> {
  if (holds()) return
  await new Promise<void>((resolve, reject) => {
    const kinds = ['state', 'leader', 'members'] as const
    const { signal } = soon()
    const end = (): void => {
      for (const kind of kinds) cluster.removeEventListener(kind, look)
      signal.removeEventListener('abort', late)
    }
    const look = (): void => { if (holds()) { end(); resolve() } }
    const late = (): void => { end(); reject(new Error(`not so after 30 s: ${holds.toString()}; state ${cluster.state()}`)) }
    for (const kind of kinds) cluster.addEventListener(kind, look)
    signal.addEventListener('abort', late)
  })
}

class Sum implements StateMachine {
  total = 0
  apply (commands: readonly Command[]): Uint8Array[] {
    return commands.map(({ data }) => {
      this.total += data[0] ?? 0
      return Uint8Array.of(this.total)
    })
  }

  async * snapshot (): AsyncGenerator<Uint8Array> { yield Uint8Array.of(this.total) }
  async restore (source: AsyncIterable<Uint8Array>): Promise<void> { for await (const [total] of source) this.total = total ?? 0 }
}

describe('three nodes', () => {
  let nodes: RaftNode[]
  let clusters: Cluster[]
  let leader: Cluster
  let follower: Cluster

  beforeAll(async () => {
    const a = await startNode('a')
    nodes = [a, ...await Promise.all(['b', 'c'].map(async name => await startNode(name, [a])))]
    clusters = await Promise.all(nodes.map(async node => await node.join(NS, founding(3))))
    expect(clusters.map(cluster => cluster.state())).toEqual(['forming', 'forming', 'forming'])
    await Promise.all(clusters.map(async cluster => await cluster.waitForLeader(soon())))
    leader = clusters.find(cluster => cluster.isLeader()) as Cluster
    follower = clusters.find(cluster => !cluster.isLeader()) as Cluster
    expect([leader, follower]).not.toContain(undefined)
  }, 60_000)

  afterAll(async () => { await Promise.all(nodes.map(async node => await node.stop())) })

  it('form one group', () => {
    expect(new Set(clusters.map(cluster => cluster.clusterId)).size).toBe(1)
    expect(new Set(clusters.map(cluster => cluster.leader()?.toString())).size).toBe(1)
    for (const cluster of clusters) {
      expect(cluster.members().filter(member => member.voter)).toHaveLength(3)
      expect(cluster.members().filter(member => member.self)).toHaveLength(1)
      expect(cluster.members().filter(member => member.leader)).toHaveLength(1)
    }
  })

  it('accept writes and linearizable reads on every node', async () => {
    for (const [i, cluster] of clusters.entries()) {
      const { revision } = await cluster.set('key', `value ${i}`)
      expect(revision).toBeGreaterThan(0)
      for (const reader of clusters) expect(text(await reader.get('key'))).toBe(`value ${i}`)
    }
    await follower.delete('key')
    for (const reader of clusters) expect(await reader.get('key')).toBeUndefined()
  })

  it('apply a batch atomically, and list keys in order', async () => {
    await follower.batch([...['c', 'a', 'b'].map(key => ({ type: 'set' as const, key: `list/${key}`, value: '' })), { type: 'delete', key: 'list/b' }])
    expect(await leader.keys({ prefix: 'list/' })).toEqual(['list/a', 'list/c'])
    expect(await follower.keys({ prefix: 'list/', after: 'list/a' })).toEqual(['list/c'])
    expect(await follower.keys({ prefix: 'list/', limit: 1 })).toEqual(['list/a'])
    const { commitIndex } = leader.stats()
    expect(await follower.barrier()).toBeGreaterThanOrEqual(commitIndex)
    expect(await follower.keys({ prefix: 'list/', consistency: 'stale' })).toEqual(['list/a', 'list/c'])
  })

  it('refuse a write on a follower with `forward: false`, and name the leader', async () => {
    const error = await follower.set('key', 'value', { forward: false }).catch((e: unknown) => e)
    expect(error).toBeInstanceOf(NotLeaderError)
    expect(error).toMatchObject({ leader: leader.members().find(member => member.self)?.peer.toString(), outcome: 'refused' })
    await leader.set('key', 'value', { forward: false })
  })

  it('refuse keys, values and batches over their limit, and change nothing', async () => {
    await expect(follower.set('k'.repeat(5_000), 'v')).rejects.toThrow(TooLargeError)
    await expect(leader.set('k', new Uint8Array((1 << 20) + 1))).rejects.toThrow(TooLargeError)
    await expect(leader.get('k'.repeat(5_000))).rejects.toThrow(TooLargeError)
    await expect(leader.batch(Array.from({ length: 10_001 }, () => ({ type: 'delete' as const, key: 'k' })))).rejects.toThrow(TooLargeError)
    await expect(leader.apply(new Uint8Array(1))).rejects.toThrow(InvalidArgumentError)
    expect(await leader.keys({ prefix: 'k', consistency: 'stale' })).not.toContain('k')
  })

  it('refuse an invalid namespace, invalid options, and joining a namespace twice', async () => {
    const [node] = nodes as [RaftNode]
    await expect(node.join('/other/x')).rejects.toThrow(InvalidNamespaceError)
    await expect(node.join('/raft/x', { bootstrp: {} } as never)).rejects.toThrow(/Unknown option "bootstrp"/)
    await expect(node.join(NS)).rejects.toThrow(/hosts .* already/)
    expect(() => node.client('raft')).toThrow(InvalidNamespaceError)
    expect(node.raft.namespaces()).toEqual([NS])
  })

  it('serve a client outside the group', async () => {
    await using guest = await createNode({ bootstrap: (nodes[0] as RaftNode).addresses() })
    await using client = guest.client(NS)
    await client.set('client/a', 'one')
    await client.batch([{ type: 'set', key: 'client/b', value: 'two' }, { type: 'set', key: 'client/c', value: '' }])
    expect(text(await client.get('client/a'))).toBe('one')
    expect(text(await client.get('client/c'))).toBe('')
    expect(await client.get('client/none')).toBeUndefined()
    const { commitIndex } = leader.stats()
    expect(await client.barrier()).toBeGreaterThanOrEqual(commitIndex)
    await client.delete('client/b')
    expect(await client.keys({ prefix: 'client/' })).toEqual(['client/a', 'client/c'])
    expect(text(await follower.get('client/a'))).toBe('one')
    const { members, leader: named, clusterId } = await client.members()
    expect(members).toHaveLength(3)
    expect(members.every(member => member.voter && member.addresses.length > 0)).toBe(true)
    expect(named?.equals(leader.leader() as NonNullable<ReturnType<Cluster['leader']>>)).toBe(true)
    expect(clusterId).toBe(leader.clusterId)
    expect((await client.stats()).namespace).toBe(NS)
    expect((await client.exchangePeers()).length).toBe(3)
    expect(client.peers().length).toBeGreaterThan(0)
    await expect(client.set('k'.repeat(5_000), 'v')).rejects.toThrow(TooLargeError)
    await expect(client.apply(new Uint8Array(1))).rejects.toThrow(InvalidArgumentError)
    await expect(client.joinVoter()).rejects.toThrow(/does not host/)
    await expect(guest.join(NS)).rejects.toThrow(/no dataDir/)
    await client.close()
    await expect(client.get('client/a')).rejects.toThrow(ClosedError)
  })

  it('tell a client that no node serves its namespace', async () => {
    await using client = (nodes[0] as RaftNode).client('/raft/nobody', { timeouts: { request: 700 } })
    await expect(client.get('k')).rejects.toThrow(UnavailableError)
  })

  it('let only members change the membership', async () => {
    await using guest = await createNode({ bootstrap: (nodes[0] as RaftNode).addresses() })
    await using client = guest.client(NS)
    await expect(client.removeServer(String(leader.leader()))).rejects.toThrow(NotAuthorizedError)
    expect(leader.members()).toHaveLength(3)
  })

  it('transfer leadership to a given node', async () => {
    const to = follower.members().find(member => member.self)?.peer
    await leader.transferLeadership(to, soon())
    await Promise.all(clusters.map(async cluster => { await until(cluster, () => cluster.leader()?.toString() === to?.toString()) }))
    await until(follower, () => follower.isLeader())
    expect(leader.isLeader()).toBe(false)
    ;[leader, follower] = [follower, leader]
    await follower.set('after', 'transfer')
  })

  it('continue when the leader closes, and it returns with its data', async () => {
    const was = leader.members().find(member => member.self)?.peer.toString()
    await leader.close()
    expect(leader.state()).toBe('closed')
    await expect(leader.get('after')).rejects.toThrow(ClosedError)
    const rest = clusters.filter(cluster => cluster !== leader)
    await Promise.all(rest.map(async cluster => { await until(cluster, () => cluster.leader() !== undefined && cluster.leader()?.toString() !== was) }))
    await (rest[0] as Cluster).set('while', 'away')
    const index = clusters.indexOf(leader)
    const back = await (nodes[index] as RaftNode).join(NS, { preset: 'local' })
    clusters[index] = back
    await back.waitForLeader(soon())
    expect(text(await back.get('while'))).toBe('away')
    expect(back.members()).toHaveLength(3)
  })
})

describe('one node', () => {
  it('keeps its data after a restart', async () => {
    {
      await using node = await startNode('single')
      const cluster = await node.join(NS, founding(1))
      await cluster.set('kept', 'yes')
      expect(cluster.isLeader()).toBe(true)
    }
    await using node = await startNode('single')
    // The stored group takes precedence over the bootstrap options.
    const cluster = await node.join(NS, founding(1))
    expect(text(await cluster.get('kept'))).toBe('yes')
  })

  it('can close a namespace while it is being opened, and join it again', async () => {
    await using node = await startNode('early')
    // The first time, there is no group yet. The second time, it is on the disk.
    for (const value of ['1', '2']) {
      const refused = expect(node.join(NS, founding(1))).rejects.toBeInstanceOf(ClosedError)
      await node.raft.joined(NS)?.close()
      await refused
      const cluster = await node.join(NS, founding(1))
      await cluster.waitForLeader(soon())
      await cluster.set('key', value, soon())
      await cluster.close()
    }
  })

  it('hosts several namespaces with separate data', async () => {
    await using node = await startNode('two')
    const [one, two] = await Promise.all(['/raft/one', '/raft/two'].map(async ns => await node.join(ns, founding(1)))) as [Cluster, Cluster]
    await one.set('k', '1')
    await two.set('k', '2')
    expect([text(await one.get('k')), text(await two.get('k'))]).toEqual(['1', '2'])
    expect(one.clusterId).not.toBe(two.clusterId)
    expect(node.raft.namespaces()).toEqual(['/raft/one', '/raft/two'])
    await one.close()
    expect(node.raft.namespaces()).toEqual(['/raft/two'])
    expect(text(await two.get('k'))).toBe('2')
  })

  it('runs a custom state machine', async () => {
    await using node = await startNode('sum')
    const cluster = await node.join('/raft/sum', founding(1, { machine: new Sum() }))
    expect((await cluster.apply(Uint8Array.of(3))).result).toEqual(Uint8Array.of(3))
    expect((await cluster.apply(Uint8Array.of(4))).result).toEqual(Uint8Array.of(7))
    await expect(cluster.set('k', 'v')).rejects.toThrow(/state machine of its own/)
    await expect(cluster.get('k')).rejects.toThrow(InvalidArgumentError)
    await using client = node.client('/raft/sum')
    expect((await client.apply(Uint8Array.of(1))).result).toEqual(Uint8Array.of(8))
    await expect(client.set('k', 'v')).rejects.toThrow(/state machine of its own/)
  })

  it('refuses a data directory that is in use or belongs to another node', async () => {
    {
      await using node = await startNode('mine')
      await expect(startNode('mine')).rejects.toThrow(StoreInUseError)
      expect(node.peerId).toBeDefined()
    }
    const { generateKeyPair } = await import('@libp2p/crypto/keys')
    await expect(createNode({ dataDir: join(directory, 'mine'), listen, privateKey: await generateKeyPair('Ed25519') })).rejects.toThrow(StoreIdentityError)
    // It can be opened again, because the refused node released it.
    await using node = await startNode('mine')
    expect(node.peerId).toBeDefined()
  })

  it('stops the parts that have started when a later one fails to', async () => {
    const dataDir = join(directory, 'failed-start')
    const node = await createLibp2p({
      start: false, transports: [tcp()], connectionEncrypters: [noise()], streamMuxers: [yamux()],
      services: { identify: identify(), raft: raft({ dataDir }) }
    })
    const service = node.services.raft as unknown as Startable
    await node.handle(COMMAND_PROTOCOL, () => {})
    await expect(service.start()).rejects.toThrow(/already registered/)
    expect(node.getProtocols()).not.toContain(TRANSPORT_PROTOCOL)
    await (await openNodeStore(dataDir)).close()
  })

  it('reports a bootstrap address that it cannot reach, and continues', async () => {
    await using other = await createNode({ listen })
    const gone = (other.addresses()[0] as { toString: () => string }).toString()
    await other.stop()
    await using node = await createNode({ dataDir: join(directory, 'lonely'), listen, bootstrap: [gone] })
    const { address, error } = await new Promise<{ address: string, error?: Error }>(resolve => { node.addEventListener('bootstrap', ({ detail }) => { resolve(detail) }, { once: true }) })
    expect(address).toBe(gone)
    expect(error?.message).toContain(gone)
    expect(node.bootstrap()).toMatchObject([{ address: gone, connected: false }])
    await expect(createNode({ bootstrap: ['nonsense'] })).rejects.toThrow(/not a multiaddr/)
    const cluster = await node.join(NS, founding(1))
    await cluster.set('k', 'v')
  })

  it('works as a service of an existing libp2p node', async () => {
    const node = await createLibp2p({
      addresses: { listen },
      transports: [tcp()],
      connectionEncrypters: [noise()],
      streamMuxers: [yamux()],
      services: { identify: identify(), raft: raft({ dataDir: join(directory, 'service') }) }
    })
    const { raft: service } = node.services
    const cluster = await service.join(NS, founding(1))
    await cluster.set('k', 'v')
    expect(text(await service.client(NS).get('k'))).toBe('v')
    await node.stop()
    expect(cluster.state()).toBe('closed')
    expect(() => service.client(NS)).toThrow(/not started/)
    await node.start()
    const again = await service.join(NS, founding(1))
    expect(text(await again.get('k'))).toBe('v')
    await node.stop()
  })
})

describe('a node that joins an existing group', () => {
  it('can join as a learner, and read and write', async () => {
    await using first = await startNode('first')
    const cluster = await first.join(NS, founding(1))
    await cluster.set('k', 'before')
    await using late = await startNode('late', [first])
    const learner = await late.join(NS, { preset: 'local', role: 'learner', bootstrap: { mode: 'join' } })
    // It is not a member yet, so other nodes serve this read.
    expect(text(await learner.get('k'))).toBe('before')
    await until(learner, () => learner.members().some(member => member.self && !member.voter))
    await cluster.set('k', 'after')
    expect(text(await learner.get('k'))).toBe('after')
    await learner.set('k', 'from the learner')
    expect(text(await cluster.get('k'))).toBe('from the learner')
    expect(learner.clusterId).toBe(cluster.clusterId)
  })

  it('gets its vote when a member calls addVoter(), after it has caught up', async () => {
    await using first = await startNode('voter-1')
    const cluster = await first.join(NS, founding(1))
    await cluster.set('k', 'v')
    await using late = await startNode('voter-2', [first])
    const learner = await late.join(NS, { preset: 'local', role: 'learner', bootstrap: { mode: 'join' } })
    await until(learner, () => learner.members().some(member => member.self))
    const { incarnation } = learner.members().find(member => member.self) as Member
    await expect(cluster.addVoter(late.peerId, '')).rejects.toThrow(InvalidArgumentError)
    await expect(cluster.addVoter(late.peerId, incarnation, { expectedIndex: 1 })).rejects.toThrow(MembershipError)
    // A follower forwards this to the leader.
    await learner.addVoter(late.peerId, incarnation, soon())
    await until(cluster, () => cluster.members().filter(member => member.voter).length === 2)
    await expect(cluster.removeServer('nobody')).rejects.toThrow(InvalidArgumentError)
  })

  it('can also get its vote through joinVoter() of a client', async () => {
    await using first = await startNode('ask-1')
    const cluster = await first.join(NS, founding(1))
    await using late = await startNode('ask-2', [first])
    const learner = await late.join(NS, { preset: 'local', role: 'learner', bootstrap: { mode: 'join' } })
    await until(learner, () => learner.members().some(member => member.self))
    await using client = late.client(NS)
    await client.joinVoter(soon())
    expect(cluster.members()).toHaveLength(2)
    const stranger = await createNode({ bootstrap: first.addresses() })
    await using outside = stranger.client(NS)
    await expect(outside.joinVoter({ incarnation: 'not an incarnation' })).rejects.toThrow(InvalidArgumentError)
    await stranger.stop()
  })

  it('continues to rejoin after a crash, and does not form a group of its own', async () => {
    let clusterId: string | undefined
    {
      await using first = await startNode('crash-1')
      const cluster = await first.join(NS, founding(1))
      await cluster.waitForLeader(soon())
      clusterId = cluster.clusterId
      await using late = await startNode('crash-2', [first])
      const learner = await late.join(NS, { preset: 'local', role: 'learner', bootstrap: { mode: 'join' } })
      await until(learner, () => learner.members().some(member => member.self))
    }
    // This is the state after a crash that follows right after the old data was set aside.
    const store = await openNodeStore(join(directory, 'crash-2'))
    await (await openGroupStorage(store.store, NS)).setAside({ reason: 'removed', at: 1, rejoin: Uint8Array.from(Buffer.from(clusterId as string, 'hex')) })
    await store.close()

    await using alone = await startNode('crash-2')
    // `force` has no effect, because the node remembers the group that it was joining.
    const back = await alone.join(NS, { preset: 'local', role: 'learner', bootstrap: { mode: 'force' } })
    expect(back.state()).toBe('joining')
    expect(back.clusterId).toBe(clusterId)
    expect(back.stats().setAside).toMatchObject([{ clusterId, reason: 'removed' }])
    await using first = await createNode({ dataDir: join(directory, 'crash-1'), listen, bootstrap: alone.addresses() })
    const cluster = await first.join(NS, founding(1))
    await until(back, () => back.members().some(member => member.self))
    await cluster.set('k', 'again')
    expect(text(await back.get('k'))).toBe('again')
  })

  it('stays out after its removal if it has a custom state machine, and returns with a new instance', async () => {
    await using first = await startNode('own-1')
    const cluster = await first.join('/raft/sum', founding(1, { machine: new Sum() }))
    await cluster.apply(Uint8Array.of(5))
    await using late = await startNode('own-2', [first])
    const options = { preset: 'local', role: 'learner', bootstrap: { mode: 'join' } } as const
    const learner = await late.join('/raft/sum', { ...options, machine: new Sum() })
    await until(learner, () => learner.members().some(member => member.self))
    const was = learner.members().find(member => member.self)?.incarnation
    await cluster.removeServer(late.peerId, soon())
    await until(learner, () => learner.state() === 'removed')
    await expect(learner.apply(Uint8Array.of(1))).rejects.toThrow(/join again/)
    await learner.close()
    const fresh = new Sum()
    const back = await late.join('/raft/sum', { ...options, machine: fresh })
    // Joining again does not undo a removal by an operator.
    await until(back, () => back.state() === 'removed')
    await cluster.addLearner(late.peerId, undefined, soon())
    await until(back, () => back.members().some(member => member.self))
    expect(back.members().find(member => member.self)?.incarnation).not.toBe(was)
    await back.barrier(soon())
    expect(fresh.total).toBe(5)
  })

  it('is served by the others after its removal, and returns as a new member when it is added again', async () => {
    await using first = await startNode('back-1')
    const cluster = await first.join(NS, founding(1))
    await cluster.set('k', 'v')
    await using late = await startNode('back-2', [first])
    const learner = await late.join(NS, { preset: 'local', role: 'learner', bootstrap: { mode: 'join' } })
    const incarnation = (): string | undefined => learner.members().find(member => member.self)?.incarnation
    await until(learner, () => incarnation() !== undefined)
    const was = incarnation()
    await cluster.removeServer(late.peerId, soon())
    expect(text(await learner.get('k', soon()))).toBe('v')
    await cluster.addLearner(late.peerId, undefined, soon())
    await until(learner, () => incarnation() !== undefined && incarnation() !== was)
    await learner.set('k', 'still here')
    expect(text(await cluster.get('k'))).toBe('still here')
  })
})
