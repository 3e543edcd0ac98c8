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

it.each(['member', 'client'] as const)('a %s warns once of limited roles in a group that everybody may join', async kind => {
  const namespace = `/raft/${kind}`
  const handle = (await found(namespace))[kind]
  await handle.setRole('*', 'write')
  await handle.setRole('*', 'default', { prefix: 'a' })
  await handle.setRole(`token:ci.zzzzzz.${'a'.repeat(43)}`, 'read')
  expect(warningsOf(namespace)).toHaveLength(0)
  await handle.setRole('*', 'write', { prefix: 'a' })
  expect(warningsOf(namespace)).toHaveLength(1)
  await handle.setRole(guest.peerId, 'none')
  expect(warningsOf(namespace)).toHaveLength(1)
})

it.each([['list', 'allow-list'], ['function', () => false]] as const)('an admission %s needs no warning', async (name, admission) => {
  for (const handle of Object.values(await found(`/raft/${name}`, admission))) await handle.setRole('*', 'none')
  expect(warningsOf(`/raft/${name}`)).toHaveLength(0)
})

it.each(['member', 'client'] as const)('a %s warns of a limited peer on the allow-list, in either order', async kind => {
  const namespace = `/raft/listed-${kind}`
  const handle = (await found(namespace, 'allow-list'))[kind]
  const [first, second] = await Promise.all([1, 2].map(async () => peerIdFromPrivateKey(await generateKeyPair('Ed25519'))))
  await handle.authorize(first)
  await handle.setRole(first, 'write')
  await handle.setRole(second, 'write', { queue: 'mail' })
  expect(warningsOf(namespace)).toHaveLength(0)
  await handle.setRole(first, 'none')
  expect(warningsOf(namespace)).toHaveLength(1)
  await handle.authorize(second)
  expect(warningsOf(namespace)).toHaveLength(2)
})

it.each(['member', 'client'] as const)('a %s of spawnNode warns once in the application', async kind => {
  const namespace = `/raft/spawned-${kind}`
  await using spawned = await spawnNode({ dataDir: join(directory, `spawned-${kind}`) })
  if (kind === 'client') await (await found(namespace)).member.setRole(spawned.peerId, 'admin')
  const handle = kind === 'client'
    ? spawned.client(namespace, { peers: node.addresses() })
    : await spawned.join(namespace, { admission: 'open', bootstrap: { mode: 'force' } })
  await handle.setRole('*', 'write', { prefix: 'a' })
  await handle.setRole(guest.peerId, 'none')
  await expect.poll(() => warningsOf(namespace), { timeout: 30_000 }).not.toEqual([])
  await spawned.stop()
  expect(warningsOf(namespace)).toHaveLength(1)
})

it('the command line warns', async () => {
  await found('/raft/cli')
  const { stderr } = await promisify(execFile)(process.execPath,
    ['./dist/src/cli/main.js', 'role', '/raft/cli', '*', 'none', '--data', join(directory, 'a')])
  expect(stderr).toContain('/raft/cli has no allow-list')
})

it('the command line warns of an empty prefix, and says that the role is for all keys', async () => {
  await found('/raft/empty', 'allow-list')
  const { stdout, stderr } = await promisify(execFile)(process.execPath,
    ['./dist/src/cli/main.js', 'role', '/raft/empty', '*', 'write', '--prefix', '', '--data', join(directory, 'a')])
  expect(stdout).toBe('* has the role write for all keys\n')
  expect(stderr).toContain('applies to all keys')
})

it('a client without any role learns the smallest scope for each small request', async () => {
  const { member, client } = await found('/raft/new', 'allow-list')
  await member.deauthorize(guest.peerId)
  const refusals = async (...calls: Array<Promise<unknown>>): Promise<unknown[]> =>
    await Promise.all(calls.map(async call => await call.catch((error: Error) => error.message.split('. ').at(-1))))
  const smallest = (...scopes: string[]): string[] => scopes.map(scope => `The smallest scope that allows this is { ${scope} }`)
  const keys = ['a', 'b', 'c']
  const prefixes = smallest(...keys.map(key => `prefix: "${key}"`))
  expect(await refusals(...keys.map(async key => await client.set(key, 'v')))).toEqual(prefixes)
  expect(await refusals(...keys.map(async key => await client.get(key)))).toEqual(prefixes)
  expect(await refusals(client.queue('mail').push('x'))).toEqual(smallest('queue: "mail"'))
  expect(await refusals(client.txn({ then: [{ type: 'set', key: 'a', value: 'v' }] }))).toEqual(smallest('prefix: "a"'))
  expect(await refusals(client.set('a', 'v'.repeat(100_000)))).toEqual(['A scope for the keys or the recipe of this request is enough'])
})
