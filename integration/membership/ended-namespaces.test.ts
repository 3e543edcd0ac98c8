import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { ClosedError } from '../../src/errors.js'
import { MemberAdmin } from '../../src/requests/member/member-admin.js'
import { programPath } from '../../test/support/program.js'
import { ALONE, Nodes, WAIT } from '../kinds/kinds.js'
import type { Cluster, RaftNode, StateMachine } from '../../src/index.js'

/** The fields that may keep the name of a namespace after its end, each for a reason. */
const MAY_KEEP = [
  // Data that is still on the disk, and the marker of a deletion.
  /KeyIndex\.#groups: g\d*\/raft\/ended-(?!destroy|drop)/, /\.#deleted: \/raft\/ended-destroy/,
  // "Safe to stop" tells a namespace that has ended from one that the program has yet to join.
  /\.#isLoading: /,
  // Without its counter, a stream could use a nonce twice.
  /Direction\.#counters: /,
  // These forget their oldest entries by themselves.
  /RateLimit\.#counts: /, /BackupStore\.#added: /
]

afterEach(() => { vi.restoreAllMocks() })

it('a node keeps nothing of a membership that a removal, a repair or a merge has ended, nor of a namespace that has ended in any way', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-ended-'))
  onTestFinished(async () => { await rm(directory, { recursive: true, force: true }) })
  const { stdout } = await promisify(execFile)(process.execPath, [programPath('integration/membership/ended-namespaces-process.js'), directory])
  const { handles, memberships, parts, names } = JSON.parse(stdout) as { handles: number, memberships: string[][], parts: string[], names: string[] }
  for (const paths of memberships) expect(paths, paths.join('\n')).toHaveLength(handles)
  expect(parts).toEqual([])
  expect(names.filter(path => !MAY_KEEP.some(field => field.test(path)))).toEqual([])
  expect(names).toContainEqual(expect.stringContaining('#deleted'))
}, 180_000)

const NS = '/raft/first'
const KEYED = { encryptionKey: randomBytes(32).toString('base64') }

async function pair (nodes: Nodes): Promise<{ second: RaftNode, leader: Cluster, learner: Cluster }> {
  const [first, second] = [await nodes.add('createNode', 'a'), await nodes.add('createNode', 'b')] as RaftNode[]
  const leader = await first.join(NS, { ...ALONE, ...KEYED })
  const learner = await second.join(NS, { ...KEYED, role: 'learner' })
  await learner.ready()
  return { second, leader, learner }
}

it('a join with the cluster id of another namespace is refused, and changes neither of them', async () => {
  await using nodes = await Nodes.create()
  const { second, leader, learner } = await pair(nodes)
  await expect(second.join('/raft/second', { ...KEYED, clusterId: leader.clusterId })).rejects.toThrow(`is the group of ${NS}`)
  await leader.set('key', 'value')
  await expect.poll(async () => await learner.getText('key', { consistency: 'stale' }), WAIT).toBe('value')
  expect((await second.join('/raft/second', ALONE)).clusterId).not.toBe(leader.clusterId)
})

it('a forced leave that a close overtakes fails, and leaves the next handle alone', async () => {
  await using nodes = await Nodes.create()
  const { second, leader, learner } = await pair(nodes)
  const answer = Promise.withResolvers<number>()
  vi.spyOn(MemberAdmin.prototype, 'changeMembers').mockImplementationOnce(async () => await answer.promise)
  const leaving = learner.leave({ force: true })
  await learner.close()
  const again = await second.join(NS, KEYED)
  answer.reject(new Error('no answer'))
  await expect(leaving).rejects.toThrow('no answer')
  await leader.set('key', 'value')
  await expect.poll(async () => await again.getText('key', { consistency: 'stale' }), WAIT).toBe('value')
  expect(learner.state()).toBe('closed')
})

it('a leave whose signal has aborted happens only with force', async () => {
  await using nodes = await Nodes.create()
  const { leader, learner } = await pair(nodes)
  const signal = AbortSignal.abort(new Error('no time is left'))
  await expect(learner.leave({ signal })).rejects.toThrow('no time is left')
  await learner.set('key', 'value')
  expect(leader.members()).toHaveLength(2)
  await learner.leave({ force: true, signal })
  expect(learner.state()).toBe('closed')
})

it('leaveAll leaves every namespace, but only 16 at a time', async () => {
  await using nodes = await Nodes.create()
  const node = await nodes.add('createNode', 'a')
  await Promise.all(Array.from({ length: 20 }, async (_, i) => await (await node.join(`/raft/tenant/${i}`, ALONE)).waitForLeader()))
  const answer = Promise.withResolvers<number>()
  using leave = vi.spyOn(MemberAdmin.prototype, 'changeMembers').mockImplementation(async () => await answer.promise)
  const leaving = node.raft.leaveAll()
  await expect.poll(() => leave.mock.calls.length, WAIT).toBeGreaterThanOrEqual(16)
  const waiting = leave.mock.calls.length
  answer.resolve(1)
  await leaving
  expect([new Set(leave.mock.contexts).size, waiting]).toEqual([20, 16])
})

it('calls of leaveAll and stop that overlap all report that the node has left', async () => {
  await using nodes = await Nodes.create()
  const [first, second] = [await nodes.add('createNode', 'a'), await nodes.add('createNode', 'b')]
  const leaders = await Promise.all(Array.from({ length: 20 }, async (_, i) => await first.join(`/raft/tenant/${i}`, ALONE)))
  await Promise.all(leaders.map(async ({ namespace }) => { await (await second.join(namespace, { role: 'learner' })).ready() }))
  await Promise.all([second.raft.leaveAll(), second.raft.leaveAll(), second.stop({ leave: true })])
  await expect.poll(() => leaders.filter(leader => leader.members().length > 1).length, WAIT).toBe(0)
})

it('a second leave tries by itself if the first fails, and gives up with its own timeout', async () => {
  await using nodes = await Nodes.create()
  const { leader, learner } = await pair(nodes)
  const answer = Promise.withResolvers<number>()
  vi.spyOn(MemberAdmin.prototype, 'changeMembers').mockImplementationOnce(async () => await answer.promise)
  const [first, second] = [learner.leave(), learner.leave()]
  await expect(learner.leave({ timeout: 50 })).rejects.toThrow('already')
  answer.reject(new Error('no answer'))
  await expect(first).rejects.toThrow('no answer')
  await second
  await expect.poll(() => leader.members(), WAIT).toHaveLength(1)
  await expect(learner.leave()).rejects.toThrow(ClosedError)
})

it('a leave that a stop overtakes does not advise force', async () => {
  await using nodes = await Nodes.create()
  const [a, b] = [await nodes.add('createNode', 'a'), await nodes.add('createNode', 'b')]
  const [cluster] = await Promise.all([a, b].map(async node => await node.join(NS, { bootstrap: { mode: 'expect', expect: 2 } })))
  await cluster.set('key', 'value')
  await b.stop()
  await expect.poll(() => cluster.leader(), WAIT).toBeUndefined()
  const leaving = cluster.leave().catch((error: Error) => error.message)
  await a.stop()
  expect(await leaving).toMatch(/its node (stops|has stopped)/)
})

it('the error of leaveAll counts all failures, and names a few', async () => {
  await using nodes = await Nodes.create()
  const node = await nodes.add('createNode', 'a')
  await Promise.all(Array.from({ length: 8 }, async (_, i) => await node.join(`/raft/tenant/${i}`, ALONE)))
  await expect(node.raft.leaveAll()).rejects.toThrow(/could not leave 8 of its 8 groups.*; and 3 more$/)
})

it('a close ends a backup that has just begun, and counts no message as one with a wrong key', async () => {
  await using nodes = await Nodes.create()
  const { second, leader, learner } = await pair(nodes)
  const backup = expect(buffer(learner.backup())).rejects.toThrow(ClosedError)
  await learner.close()
  await backup
  const { framesIn } = second.raft.stats().links
  await leader.set('key', 'value')
  await expect.poll(() => second.raft.stats().links.framesIn, WAIT).toBeGreaterThan(framesIn)
  expect(second.raft.stats().links.sealRefused).toBe(0)
})

it('a member that has failed stays failed and keeps its data when it is removed, while a working one notices its removal', async () => {
  await using nodes = await Nodes.create()
  const machine = (apply: StateMachine['apply']): StateMachine => ({ apply, async * snapshot () {}, restore: async () => {} })
  const join = async (name: string, options: object, apply = () => [new Uint8Array(0)]): Promise<[RaftNode, Cluster]> => {
    const node = await nodes.add('createNode', name) as RaftNode
    const cluster = await node.join(NS, { ...options, machine: machine(apply) })
    await cluster.ready()
    return [node, cluster]
  }
  const [, leader] = await join('a', ALONE)
  const [broken, failed] = await join('b', { role: 'learner' }, () => { throw new Error('a bug') })
  const [sound, working] = await join('c', { role: 'learner' })
  await Promise.all([once(failed, 'failed'), leader.apply(Uint8Array.of(1))])
  for (const { peerId } of [broken, sound]) await leader.removeServer(peerId)
  await expect.poll(() => working.stats().setAside?.length, WAIT).toBe(1)
  expect([failed.state(), failed.stats().setAside ?? []]).toEqual(['failed', []])
})
