import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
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
