import { setTimeout as pause } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { RaftMeshError } from '../../../src/index.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Client, Cluster, Command, JoinOptions, StateMachine } from '../../../src/index.js'

// A busy machine can delay heartbeats for longer than the preset's election timeout.
const OPTIONS = { preset: 'local', timeouts: { election: 2_000, request: 30_000 }, bootstrap: { mode: 'expect', expect: 3 } } as const
const PATIENCE = { timeout: 60_000, interval: 10 }

let nodes: LocalNodes

beforeAll(async () => { nodes = await LocalNodes.start(['a', 'b', 'c', 'late']) })
afterAll(async () => { await nodes?.[Symbol.asyncDispose]() })

/** Forms a group of three. Returns its leader, and the position of a follower. */
async function form (
  namespace: string, options: (member: number) => JoinOptions = () => ({})
): Promise<{ members: Cluster[], leader: Cluster, follower: number }> {
  const members = await Promise.all(nodes.all.slice(0, 3).map(async (node, i) => await node.join(namespace, { ...OPTIONS, ...options(i) })))
  await Promise.all(members.map(async member => await member.barrier()))
  return { members, leader: members.find(member => member.isLeader()) as Cluster, follower: members.findIndex(member => !member.isLeader()) }
}

/** Repeats each read until `work` is done, and once more. Returns the different answers of each. A read may also fail. */
async function answersDuring (reads: Record<string, () => Promise<unknown>>, work: () => Promise<void>): Promise<Record<string, unknown[]>> {
  let isDone = false
  const repeat = async (read: () => Promise<unknown>): Promise<unknown[]> => {
    const answers = new Set<unknown>()
    while (!isDone) {
      await read().then(answer => answers.add(answer), (error: unknown) => { if (!(error instanceof RaftMeshError)) throw error })
      await pause(2)
    }
    return [...answers.add(await read())]
  }
  const [answers] = await Promise.all([
    Promise.all(Object.entries(reads).map(async ([name, read]) => [name, await repeat(read)] as const)),
    work().finally(() => { isDone = true })
  ])
  return Object.fromEntries(answers)
}

/** Reads that need no leader on a member that has caught up. Each answers `v` after {@link fill}. */
function localReads (name: string, kv: Cluster | Client): Record<string, () => Promise<unknown>> {
  const stale = { consistency: 'stale' } as const
  return {
    [`${name}: stale`]: async () => await kv.getText('v', stale),
    [`${name}: bounded`]: async () => await kv.getText('v', { consistency: 'bounded', maxAge: 60_000 }),
    [`${name}: two keys`]: async () => (await Promise.all([kv.getText('v', stale), kv.getText('v', stale)]))[1],
    [`${name}: scan`]: async () => (await kv.keys({ prefix: 'v', ...stale }))[0],
    [`${name}: recipe`]: async () => (await kv.config('project').get('v', stale))?.key
  }
}

async function fill (leader: Cluster): Promise<void> {
  await leader.set('v', 'v')
  await leader.config('project').create('v', '')
}

function expectOnly (value: unknown, answers: Record<string, unknown[]>): void {
  expect(answers).toEqual(Object.fromEntries(Object.keys(answers).map(name => [name, [value]])))
}

/** Removes a follower, and adds it again. It returns as a new incarnation with an empty store. */
async function removeAndAdd (leader: Cluster, follower: Cluster, position: number): Promise<void> {
  await leader.removeServer(nodes.all[position].peerId, { force: true })
  await vi.waitFor(() => { expect(follower.state()).toBe('removed') }, PATIENCE)
  await follower.joinVoter()
  await follower.barrier()
}

describe('reads on a node that is not a full member', () => {
  it('never go back behind a barrier while the node is removed and returns', async () => {
    const { members, leader, follower: position } = await form('/raft/returning')
    const follower = members[position]
    await fill(leader)
    await follower.barrier()
    await using local = nodes.all[position].raft.clientFor(nodes.all[3].peerId, follower.namespace)
    await using watch = await follower.watch({ key: 'watched' })
    const watched = watch.nextBatch()
    const reads = {
      ...localReads('member', follower),
      ...localReads('clientFor', local),
      'barrier, then stale': async () => {
        await follower.barrier()
        return await follower.getText('v', { consistency: 'stale' })
      }
    }
    expectOnly('v', await answersDuring(reads, async () => { await removeAndAdd(leader, follower, position) }))
    const { revision } = await leader.set('watched', '')
    expect(await watched).toMatchObject([{ revision }])
  })

  it('do not come from the empty store of a late joiner', async () => {
    const { leader } = await form('/raft/late')
    await fill(leader)
    const late = await nodes.all[3].join('/raft/late', { ...OPTIONS, bootstrap: { mode: 'join' } })
    await using local = nodes.all[3].raft.clientFor(nodes.all[0].peerId, late.namespace)
    const reads = { ...localReads('member', late), ...localReads('clientFor', local) }
    expectOnly('v', await answersDuring(reads, async () => { await late.barrier() }))
  })

  it('do not come from an empty store while two groups merge', async () => {
    await using left = await LocalNodes.start(['left'])
    await using right = await LocalNodes.start(['right'])
    const [a, b] = await Promise.all([left, right].map(async ({ all: [node] }) => {
      const cluster = await node.join('/raft/merging', { ...OPTIONS, bootstrap: { mode: 'force' }, onSplit: 'keep-both' })
      await fill(cluster)
      return cluster
    }))
    expectOnly('v', await answersDuring({ ...localReads('left', a), ...localReads('right', b) }, async () => {
      await left.all[0].libp2p.dial(right.all[0].addresses())
      await vi.waitFor(() => { expect([a.members().length, b.members().length]).toEqual([2, 2]) }, PATIENCE)
    }))
  })

  it('need no leader once a late joiner has caught up, also after a restart', async () => {
    const options = { ...OPTIONS, bootstrap: { mode: 'join' } } as const
    const founder = await nodes.all[0].join('/raft/alone', { ...OPTIONS, bootstrap: { mode: 'expect', expect: 1 } })
    await fill(founder)
    const late = await nodes.all[3].join('/raft/alone', { ...options, role: 'learner' })
    await vi.waitFor(() => { expect(late.state()).toBe('follower') }, PATIENCE)
    await late.barrier()
    await founder.close()
    expect(await late.getText('v', { consistency: 'stale' })).toBe('v')
    await late.close()
    const restarted = await nodes.all[3].join('/raft/alone', { ...options, role: 'learner' })
    expect(await restarted.getText('v', { consistency: 'stale' })).toBe('v')
  })

  it("find everything in a program's own state machine after a barrier, while the node is removed and returns", async () => {
    class Counter implements StateMachine {
      count = 0
      resets = 0
      apply (commands: readonly Command[]): Uint8Array[] { return commands.map(() => Uint8Array.of(++this.count)) }
      async * snapshot (): AsyncGenerator<Uint8Array> { yield Uint8Array.of(this.count) }
      async restore (source: AsyncIterable<Uint8Array>): Promise<void> { for await (const [count] of source) this.count = count }
      async close (): Promise<void> { this.count = -1 }
      async reset (): Promise<void> {
        this.count = 0
        this.resets++
      }
    }
    const machines = [new Counter(), new Counter(), new Counter()]
    const { members, leader, follower: position } = await form('/raft/counter', i => ({ machine: machines[i] }))
    const [follower, machine] = [members[position], machines[position]]
    await leader.apply(new Uint8Array(1))
    const count = async (): Promise<number> => {
      await follower.barrier()
      return machine.count
    }
    expectOnly(1, await answersDuring({ count }, async () => { await removeAndAdd(leader, follower, position) }))
    expect(machine.resets).toBe(1)
  })
})
