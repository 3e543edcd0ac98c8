import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { createToken } from '../../../src/addons/gateway/tokens.js'
import { createNode, NotAuthorizedError } from '../../../src/index.js'
import type { Client, ClientOptions, Cluster, Pool, RaftNode } from '../../../src/index.js'

const POOL = '/raft/tenants'
const encryptionKey = randomBytes(32)
const wait = { timeout: 60_000, interval: 100 }

let folder: string
const nodes = new Map<string, RaftNode>()
const outsiders: RaftNode[] = []
/** The node without a seat in the directory. */
let seatless: string
/** A namespace that has a copy on that node, and its name in the pool. */
let tenant: string
let name: string

const node = (name: string): RaftNode => nodes.get(name) as RaftNode
const poolOn = (name: string): Pool => node(name).pools()[0]
const hostsOf = (namespace: string): string[] => [...nodes.keys()].filter(name => node(name).raft.joined(namespace) !== undefined)
const directory = (): Cluster => node(hostsOf(POOL)[0]).raft.joined(POOL) as Cluster
const addresses = (): ReturnType<RaftNode['addresses']> => [...nodes.values()].flatMap(each => each.addresses())

async function create (name: string): Promise<void> {
  nodes.set(name, await createNode({ name, dataDir: join(folder, name), bootstrap: addresses() }))
}

async function open (name: string): Promise<void> {
  const bootstrap = { mode: 'expect', expect: 3, waitForAddresses: false } as const
  await node(name).pool(POOL, { encryptionKey, directory: { admission: 'allow-list', bootstrap } })
}

async function stop (name: string): Promise<void> {
  await node(name).stop()
  nodes.delete(name)
}

async function outsider (): Promise<RaftNode> {
  const made = await createNode()
  outsiders.push(made)
  return made
}

/** Returns a client of the tenant that knows its nodes, and so needs no directory. */
function clientOn (peer: RaftNode, options?: ClientOptions): Client {
  return peer.client(tenant, { encryptionKey, peers: hostsOf(tenant).flatMap(name => node(name).addresses()), ...options })
}

const outcome = async (call: Promise<unknown>): Promise<string> => await call.then(() => 'done', (error: Error) => error.name)

/** Returns what each member says to a read that it judges alone. */
async function verdicts (client: Client): Promise<string[]> {
  const read = async (name: string): Promise<unknown> => await client.get('k', { consistency: 'stale', peer: node(name).peerId })
  return [...new Set(await Promise.all(hostsOf(tenant).map(async name => await outcome(read(name)))))]
}

async function backUp (client: Client): Promise<number> {
  let bytes = 0
  for await (const piece of client.backup()) bytes += piece.length
  return bytes
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'raftmesh-pool-list-'))
  for (const name of 'abc') await create(name)
  await Promise.all([...'abc'].map(open))
  await vi.waitUntil(() => directory().policy().admission === 'allow-list', wait)
  for (const name of 'def') {
    await create(name)
    await directory().authorize(node(name).peerId)
    await open(name)
    await vi.waitUntil(async () => (await poolOn('a').status()).nodes.length === nodes.size, wait)
  }
  await vi.waitUntil(() => hostsOf(POOL).length === 5, wait)
  seatless = [...nodes.keys()].find(name => !hostsOf(POOL).includes(name)) as string
  for (let i = 0; i === 0 || !hostsOf(tenant).includes(seatless); i++) {
    const handle = await poolOn('a').open(name = `t${i}`)
    await handle.set('k', 'v')
    tenant = handle.namespace
  }
  await vi.waitUntil(async () => (await poolOn('a').status()).moveCount === 0, wait)
}, 180_000)

afterAll(async () => {
  await Promise.all([...nodes.values(), ...outsiders].map(async each => { await each.stop() }))
  await rm(folder, { recursive: true, force: true })
})

it('a peer with the key that is not on the list can do nothing with a tenant', async () => {
  const client = clientOn(await outsider())
  expect(await verdicts(client)).toEqual([NotAuthorizedError.name])
  const calls = {
    set: client.set('k', 'other'), scan: client.scan(), lease: client.lease(), backup: backUp(client), stats: client.stats(),
    watch: client.watch({ key: 'k' }), publish: client.publish('news', 'x'), join: client.joinVoter({ incarnation: '1' })
  }
  const outcomes = await Promise.all(Object.entries(calls).map(async ([what, call]) => [what, await outcome(call)]))
  expect(outcomes.filter(([, result]) => result !== NotAuthorizedError.name)).toEqual([])
  expect((await client.members()).members.length).toBeLessThanOrEqual(1)
})

it('the roles of the directory hold for a tenant, and a revocation ends running watches', async () => {
  const peer = await outsider()
  const client = clientOn(peer)
  await directory().setRole(peer.peerId, 'read')
  await expect.poll(async () => await verdicts(client), wait).toEqual(['done'])
  await expect(client.set('k', 'other')).rejects.toThrow(/the pool does not give it the role write/)

  await directory().setRole(peer.peerId, 'default')
  await directory().authorize(peer.peerId)
  await expect.poll(async () => await outcome(client.set('k', 'v')), wait).toBe('done')
  const handle = await (await peer.pool(POOL, { encryptionKey })).open(name)
  await expect(handle.setQuota({ keys: 1 })).rejects.toThrow(NotAuthorizedError)

  const { token, principal } = createToken('reader', new Date(Date.now() + 3_600_000))
  await (await poolOn('a').open(name)).setRole(principal, 'read')
  const withToken = clientOn(peer, { accessToken: token })
  await expect.poll(async () => await verdicts(withToken), wait).toEqual(['done'])
  await expect(withToken.set('k', 'other')).rejects.toThrow(/This token may not/)
  const watches = await Promise.all([client, withToken].map(async each => await each.watch({ key: 'news' })))
  const ends = watches.map(async watch => await outcome(watch.nextBatch()))

  await directory().deauthorize(peer.peerId)
  await expect.poll(async () => await verdicts(client), wait).toEqual([NotAuthorizedError.name])
  await (await poolOn('a').open(name)).set('news', 'secret')
  expect(await Promise.all(ends)).toEqual([NotAuthorizedError.name, NotAuthorizedError.name])
})

it('every node administers a tenant, also without a seat and without a copy', async () => {
  const others = await poolOn('a').open('other')
  await vi.waitUntil(async () => (await poolOn('a').status()).moveCount === 0, wait)
  // The rule of a tenant does not shut out its pool.
  await others.setRole('*', 'none')
  for (const [i, each] of [...nodes.keys()].entries()) {
    for (const handle of [await poolOn(each).open('other'), await poolOn(each).open(name)]) {
      await handle.setQuota({ keys: 100 + i })
      expect((await handle.quota()).limits).toEqual({ keys: 100 + i })
      expect(await backUp(handle)).toBeGreaterThan(0)
    }
  }
})

it('a node that leaves the list leaves its tenants, even one that it leads', async () => {
  const revoked = hostsOf(tenant).find(each => each !== seatless) as string
  const { peerId } = node(revoked)
  const group = node(seatless).raft.joined(tenant) as Cluster
  if (group.leader()?.equals(peerId) !== true) await group.transferLeadership(peerId)
  const admin = node(hostsOf(POOL).find(each => each !== revoked) as string).raft.joined(POOL) as Cluster
  await admin.deauthorize(peerId)
  await vi.waitUntil(() => !group.members().some(({ peer }) => peer.equals(peerId)), wait)
  await expect(node(revoked).client(tenant, { encryptionKey, peers: [node(seatless).peerId] }).set('k', 'other')).rejects.toThrow(NotAuthorizedError)

  await admin.authorize(peerId)
  await vi.waitUntil(() => group.members().some(({ peer, voter }) => voter && peer.equals(peerId)), wait)
})

it('the rules hold after a restart while the directory has no majority', async () => {
  const [friend, stranger] = [await outsider(), await outsider()]
  await directory().authorize(friend.peerId)
  await expect.poll(async () => await verdicts(clientOn(friend)), wait).toEqual(['done'])
  const partner = hostsOf(tenant).find(each => each !== seatless) as string
  await Promise.all([...nodes.keys()].map(stop))
  for (const each of [seatless, partner]) {
    await create(each)
    await open(each)
  }
  await vi.waitUntil(() => hostsOf(tenant).length === 2, wait)
  await expect.poll(async () => await outcome(clientOn(friend).set('k', 'later')), wait).toBe('done')
  expect([await verdicts(clientOn(friend)), await verdicts(clientOn(stranger))]).toEqual([['done'], [NotAuthorizedError.name]])
})
