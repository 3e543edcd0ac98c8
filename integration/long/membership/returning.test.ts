import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { launchCli, runCli } from '../../support/cli-process.js'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { createNode, generateEncryptionKey } from '../../../src/index.js'
import { closeAfterTest, temporaryDirectory } from '../../../test/storage/support.js'
import type { Cluster, JoinOptions, RaftNode } from '../../../src/index.js'
import type { RaftService } from '../../../src/node/raft-service.js'

const NS = '/raft/returning'
const TIMEOUT = 180_000
const WAIT = { timeout: 60_000 }
const SECRET = generateEncryptionKey()
/** Without this option, calls wait for a long time for the first leader after a restart. */
const SHORT_CALLS = { timeouts: { request: 4_000 } }

/** A group that starts with the voters a, b and c. It removes nobody by itself. */
class Group {
  readonly nodes = new Map<string, RaftNode>()
  /** The errors and warnings in the log of each node since its start. */
  readonly logs = new Map<string, string[]>()

  private constructor (private readonly directory: string, private readonly options: JoinOptions) {}

  static async form (options: JoinOptions = {}): Promise<Group> {
    const group = new Group(await temporaryDirectory(), { preset: 'local', removeAfter: Infinity, ...options })
    closeAfterTest(async () => { await Promise.all([...group.nodes.keys()].map(async name => { await group.stop(name) })) })
    await group.add('a', { bootstrap: { mode: 'force' } })
    for (const name of ['b', 'c']) await (await group.add(name)).ready(WAIT)
    await group.cluster('c').set('before', 'x')
    return group
  }

  dataDir (name: string): string { return join(this.directory, name) }
  node (name: string): RaftNode { return this.nodes.get(name) as RaftNode }
  cluster (name: string): Cluster { return this.node(name).raft.joined(NS) as Cluster }
  get leader (): string { return [...this.nodes.keys()].find(name => this.cluster(name)?.isLeader()) as string }

  async start (name: string): Promise<void> {
    const bootstrap = [...this.nodes.values()].flatMap(node => node.addresses())
    const log: string[] = []
    const note = (line: string): void => { log.push(line) }
    this.logs.set(name, log)
    const logger = { debug: () => {}, info: () => {}, warn: note, error: note }
    this.nodes.set(name, await createNode({ name, dataDir: this.dataDir(name), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap, logger }))
  }

  async join (name: string, options?: JoinOptions): Promise<Cluster> {
    return await this.node(name).join(NS, { bootstrap: { mode: 'join' }, ...this.options, ...options })
  }

  async add (name: string, options?: JoinOptions): Promise<Cluster> {
    await this.start(name)
    return await this.join(name, options)
  }

  async stop (name: string): Promise<void> {
    const node = this.node(name)
    this.nodes.delete(name)
    await node.stop()
  }

  /** Replaces the voters a and b by d and e, and waits until the group is quiet. */
  async replaceOthers (): Promise<void> {
    for (const [old, name] of [['a', 'd'], ['b', 'e']]) {
      const fresh = await this.add(name, { role: 'learner' })
      await vi.waitFor(() => { expect(fresh.state()).toBe('follower') }, WAIT)
      await fresh.replace(this.node(old).peerId, this.node(name).peerId)
      await this.stop(old)
      await fresh.waitForLeader()
      await fresh.barrier()
    }
    await this.cluster('d').set('meanwhile', 'y')
    await this.whenQuiet('d', 'e')
  }

  async whenQuiet (...names: string[]): Promise<void> {
    await vi.waitFor(() => { expect(names.filter(name => !this.cluster(name).stats().quiesced)).toEqual([]) }, WAIT)
  }

  /** Starts a node, and joins a second after the leader has greeted it. */
  async returnLate (name: string, options?: JoinOptions): Promise<Cluster> {
    await this.start(name)
    const { engine } = (this.node(this.leader).raft as RaftService).parts.node
    await vi.waitFor(() => { expect(engine?.network.isUp(this.node(name).peerId.toString())).toBe(true) }, WAIT)
    await pause(1_000)
    return await this.join(name, options)
  }
}

/** The call has a limit, because the group also wakes now and then for other reasons. */
async function expectToFollow (group: Group, cluster: Cluster): Promise<void> {
  expect(await cluster.getText('meanwhile', { signal: AbortSignal.timeout(15_000) })).toBe('y')
  expect(cluster.leader()).toEqual(group.node(group.leader).peerId)
  expect(cluster.stats().needsDecision).toBeUndefined()
}

/** Returns the first reason that `raftmesh ready` prints while it waits. */
async function firstReasonOfReady (args: readonly string[]): Promise<string> {
  const child = launchCli(['ready', NS, ...args])
  try {
    for await (const line of createInterface({ input: child.stderr! })) if (line.includes(`waiting for ${NS}`)) return line
    return 'it has not waited'
  } finally {
    child.kill()
  }
}

describe('a member with a key follows a quiet leader that it does not know', () => {
  const encryptionKey = generateEncryptionKey()

  it('if it joins long after its node has started', async () => {
    const group = await Group.form({ encryptionKey })
    await group.stop('c')
    await group.replaceOthers()
    await expectToFollow(group, await group.returnLate('c'))
  }, TIMEOUT)

  it('if its namespace was closed meanwhile, and its node ran on', async () => {
    const group = await Group.form({ encryptionKey })
    await group.cluster('c').close()
    await group.replaceOthers()
    await expectToFollow(group, await group.join('c'))
  }, TIMEOUT)

  it('if it is a learner, and the voters that it knows are gone', async () => {
    const group = await Group.form({ encryptionKey })
    await (await group.add('l', { role: 'learner' })).ready(WAIT)
    await group.stop('l')
    await group.stop('c')
    await group.replaceOthers()
    await expectToFollow(group, await group.returnLate('l', { role: 'learner' }))
  }, TIMEOUT)
})

describe('a member without a key, after both other members were replaced', () => {
  async function stranded (): Promise<Group> {
    const group = await Group.form()
    await group.stop('c')
    await group.replaceOthers()
    return group
  }

  it('says that it reaches a leader that it cannot believe, and its advice helps', async () => {
    const group = await stranded()
    const leader = group.node(group.leader).peerId.toString()
    const cluster = await group.returnLate('c', SHORT_CALLS)
    const truth = new RegExp(`reaches node ${leader}, which says that it leads the group.*"raftmesh leave --force"`)
    const data = ['--data', group.dataDir('c')]
    await vi.waitFor(() => { expect(cluster.stats().needsDecision).toMatch(truth) }, WAIT)
    await using server = await serveHttp(group.node('c'), { port: 0, secret: SECRET })
    const failure = async (call: Promise<unknown>): Promise<string> => await call.then(() => 'it works', (error: Error) => error.message)
    const printed = async (...args: string[]): Promise<string> => await runCli([...args, ...data]).then(({ out, err }) => out + err)
    const signals = await Promise.all([
      failure(cluster.set('k', 'v')), failure(cluster.get('before')),
      failure(cluster.ready({ timeout: 500 })), failure(cluster.leave({ timeout: 500 })),
      printed('status'), printed('status', NS), firstReasonOfReady(data),
      fetch(`${server.url}/ready`, { headers: { authorization: `Bearer ${SECRET}` } })
        .then(async response => Object.values((await response.json() as { reasons: object }).reasons).join()),
      group.logs.get('c')?.join('\n')
    ])
    for (const signal of signals) {
      expect(signal).toMatch(truth)
      expect(signal).not.toMatch(/majority/)
    }
    expect(group.node('c').isReady()).toBe(false)
    expect(cluster.stats().faults).toBeUndefined()
    expect(cluster.leader()).toBeUndefined()

    expect(await runCli(['leave', NS, '--force', '--timeout', '2s', ...data])).toMatchObject({ code: 0 })
    await group.stop('c')
    const back = await group.add('c', { bootstrap: { mode: 'auto' } })
    await back.ready(WAIT)
    expect(back.clusterId).toBe(group.cluster('d').clusterId)
    expect(back.members().filter(({ voter }) => voter)).toHaveLength(3)
    expect(await back.keys({ consistency: 'stale' })).toEqual(['before', 'meanwhile'])
    expect(back.stats().setAside).toHaveLength(1)
    expect(group.node('c').isReady()).toBe(true)
  }, TIMEOUT)

  it('keeps its vote while the new members have no leader, and blames the majority only while it reaches none of them', async () => {
    const group = await stranded()
    for (const name of ['d', 'e']) await group.stop(name)
    const cluster = await group.add('c', SHORT_CALLS)
    await expect(cluster.set('k', 'v')).rejects.toThrow(/a majority of its voters is out of reach/)
    expect(cluster.stats()).toMatchObject({ faultTolerance: -1 })
    expect(cluster.stats().needsDecision).toBeUndefined()
    await group.add('d')
    await vi.waitFor(() => { expect(cluster.stats().needsDecision).toMatch(/says that it is a new member.*keep the data/) }, WAIT)
    await group.add('e')
    await vi.waitFor(() => { expect(cluster.stats().needsDecision).toMatch(/says that it leads the group/) }, WAIT)
  }, TIMEOUT)
})
