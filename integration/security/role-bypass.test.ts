import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { createNode } from '../../src/index.js'
import { spawnNode } from '../../src/spawn/index.js'
import type { Client, Cluster, JoinOptions, RaftNode } from '../../src/index.js'

const emitted = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
let directory: string
let node: RaftNode
let guest: RaftNode

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-roles-'))
  node = await createNode({ dataDir: join(directory, 'a'), listen: ['/ip4/127.0.0.1/tcp/0'] })
  guest = await createNode({ dataDir: join(directory, 'b') })
})

afterAll(async () => {
  await Promise.all([node.stop(), guest.stop()])
  await rm(directory, { recursive: true })
})

async function found (namespace: string, admission: JoinOptions['admission'] = 'open'): Promise<{ member: Cluster, client: Client }> {
  const member = await node.join(namespace, { admission, bootstrap: { mode: 'founders', founders: [node.peerId] } })
  await member.setRole(guest.peerId, 'admin')
  return { member, client: guest.client(namespace, { peers: node.addresses() }) }
}

const warningsOf = (namespace: string): unknown[] => emitted.mock.calls
  .filter(([message, options]) => JSON.stringify(options).includes('RAFTMESH_ROLE_BYPASS') && String(message).includes(`${namespace} `))

const newPeer = async (): Promise<string> => peerIdFromPrivateKey(await generateKeyPair('Ed25519')).toString()
const refusal = (text: string): object => ({ name: 'MembershipError', outcome: 'refused', message: expect.stringContaining(text) })

it.each(['member', 'client'] as const)('a %s cannot limit a peer in a group that everybody may join', async kind => {
  const handles = await found(`/raft/${kind}`)
  const handle = handles[kind]
  await handle.setRole('*', 'write')
  await handle.setRole('*', 'default', { prefix: 'a' })
  await handle.setRole(`token:ci.zzzzzz.${'a'.repeat(43)}`, 'read')
  const before = handles.member.policy()
  await expect(handle.setRole('*', 'write', { prefix: 'a' })).rejects.toMatchObject(refusal('has no allow-list'))
  await expect(handle.setRole(guest.peerId, 'none')).rejects.toMatchObject(refusal('has no allow-list'))
  expect(handles.member.policy()).toEqual(before)
  expect(warningsOf(`/raft/${kind}`)).toHaveLength(0)
})

it.each([['list', 'allow-list'], ['function', () => false]] as const)('an admission %s allows roles', async (name, admission) => {
  for (const handle of Object.values(await found(`/raft/${name}`, admission))) await handle.setRole('*', 'none')
  expect(warningsOf(`/raft/${name}`)).toHaveLength(0)
})

it.each(['member', 'client'] as const)('a %s cannot limit a peer on the allow-list, in either order or at once', async kind => {
  const handle = (await found(`/raft/listed-${kind}`, 'allow-list'))[kind]
  const [first, second, third] = await Promise.all([1, 2, 3].map(newPeer))
  await handle.authorize(first)
  await handle.setRole(first, 'write')
  await handle.setRole(second, 'write', { queue: 'mail' })
  await expect(handle.setRole(first, 'none')).rejects.toMatchObject(refusal(`keep peer ${first} off the list`))
  await expect(handle.authorize(second)).rejects.toMatchObject(refusal(`keep peer ${second} off the list`))
  const both = await Promise.allSettled([handle.authorize(third), handle.setRole(third, 'read')])
  expect(both.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected'])
  await handle.deauthorize(first)
  await handle.setRole(first, 'none')
})

it.each(['member', 'client'] as const)('a %s may repeat a stored role with a warning, and delete it', async kind => {
  const namespace = `/raft/stored-${kind}`
  const { member } = await found(namespace, () => false)
  await member.setRole('*', 'read')
  await member.close()
  const handle = (await found(namespace))[kind]
  await handle.setRole('*', 'read')
  expect(warningsOf(namespace)).toHaveLength(1)
  await expect(handle.setRole('*', 'none')).rejects.toMatchObject(refusal('has no allow-list'))
  await handle.setRole('*', 'default')
})

it('spawnNode refuses such a role, and an undefined prefix', async () => {
  await using spawned = await spawnNode({ dataDir: join(directory, 'spawned') })
  const handle = await spawned.join('/raft/spawned', { admission: 'open', bootstrap: { mode: 'force' } })
  await expect(handle.setRole(guest.peerId, 'none')).rejects.toMatchObject(refusal('has no allow-list'))
  await expect(handle.setRole(guest.peerId, 'admin', { prefix: undefined })).rejects.toThrow('prefix of the role admin is undefined')
})

it.each([[['none'], '/raft/cli has no allow-list'], [['write', '--prefix', ''], 'role write is empty']])(
  'the command line refuses the role %j', async (role, text) => {
    if (node.raft.joined('/raft/cli') === undefined) await found('/raft/cli')
    const args = ['./dist/src/cli/main.js', 'role', '/raft/cli', '*', ...role, '--data', join(directory, 'a')]
    await expect(promisify(execFile)(process.execPath, args)).rejects.toMatchObject({ stderr: expect.stringContaining(text) })
  }
)

it('a client without any role learns the smallest scope for each small request', async () => {
  const { member, client } = await found('/raft/new', 'allow-list')
  await member.deauthorize(guest.peerId)
  const refusals = async (...calls: Array<Promise<unknown>>): Promise<unknown[]> =>
    await Promise.all(calls.map(async call => await call.catch((error: Error) => error.message.split('. ').at(-1))))
  const smallest = (...scopes: string[]): string[] => scopes.map(scope => `The smallest scope that allows this is ${scope}`)
  const keys = ['a', 'b', 'c']
  const prefixes = smallest(...keys.map(key => `{ "prefix": "${key}" } (--prefix ${key})`))
  expect(await refusals(...keys.map(async key => await client.set(key, 'v')))).toEqual(prefixes)
  expect(await refusals(...keys.map(async key => await client.get(key)))).toEqual(prefixes)
  expect(await refusals(client.queue('mail').push('x'))).toEqual(smallest('{ "queue": "mail" } (--queue mail)'))
  expect(await refusals(client.txn({ then: [{ type: 'set', key: 'a', value: 'v' }] }))).toEqual([prefixes[0]])
  expect(await refusals(client.set('a', 'v'.repeat(100_000)))).toEqual(['A scope for the keys or the recipe of this request is enough'])
})
