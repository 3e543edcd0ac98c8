import { once } from 'node:events'
import { expect, it } from 'vitest'
import { cli, json } from './commands.js'
import { start, useGatewayProcesses } from '../../gateway/gateway-processes.js'
import type { PoolPlacement, PoolStatus } from '../../../src/index.js'

const POOL = '/raft/tenants'
const wait = { timeout: 60_000, interval: 1_000 }

useGatewayProcesses()

/** Starts a node, and returns its address. */
async function startNode (name: string, ...args: string[]): Promise<string> {
  return (await start(['start', '--name', name, '--data', name, '--json', ...args], /"addresses":\["([^"]+)"/)).found
}

it('the commands create, use, drain and delete through any node of a pool', async () => {
  const inPool = ['--pool', POOL, '--replicas', '1']
  const first = await startNode('a', ...inPool, '--zone', 'north', '--bootstrap-mode', 'force', '--namespace', '/raft/plain')
  // It stands for a node of a large pool, which hosts neither the directory nor the namespace.
  const outside = await startNode('outside', '--namespace', '/raft/own', '--bootstrap-mode', 'force', '--join', first)
  const status = async (): Promise<PoolStatus> => await json('pool', 'status', POOL, '--data', 'a')

  expect(await cli('pool', 'create', POOL, 'anna', '--peer', outside)).toMatchObject({ stdout: `${POOL}/anna is ready\n` })
  expect((await status()).nodes).toMatchObject([{ name: 'a', zone: 'north', state: 'up', copies: 1 }])
  expect((await cli('set', `${POOL}/anna`, 'plan', 'pro', '--peer', outside)).code).toBeUndefined()
  expect(await cli('get', `${POOL}/typo`, 'plan', '--data', 'a')).toMatchObject({ code: 1, stderr: expect.stringContaining('has no namespace "typo"') as string })
  expect(await cli('pool', 'create', '/raft/plain', 'x', '--data', 'a', '--timeout', '3s')).toMatchObject({ code: 1, stderr: expect.stringContaining('but no pool') as string })
  expect((await cli('get', '/raft/nowhere/x', 'k', '--data', 'outside')).stderr).toMatch(/does not host .* It hosts \/raft\/own\n$/)
  expect((await cli('pool', 'ls', POOL, '--peer', outside)).stdout).toMatch(/^anna +ready +a$/m)

  await startNode('b', ...inPool, '--join', first)
  await expect.poll(async () => (await status()).nodes.length, wait).toBe(2)
  expect((await cli('pool', 'drain', POOL, 'a', '--peer', first)).stdout).toBe('a is empty, and may be stopped\n')
  expect((await cli('pool', 'status', POOL, '--data', 'b')).stdout).toMatch(/^a +north +up, draining +0 /m)
  expect((await cli('get', `${POOL}/anna`, 'plan', '--data', 'a')).stdout).toBe('pro\n')

  expect(await cli('pool', 'rm', POOL, 'anna', '--data', 'b')).toMatchObject({ code: 2, stderr: expect.stringContaining('--yes') as string })
  expect(await json('pool', 'rm', POOL, 'anna', '--yes', '--data', 'b')).toEqual({ deleted: `${POOL}/anna` })
  expect(await json<PoolPlacement[]>('pool', 'ls', POOL, '--data', 'b')).toEqual([])
})

it('a node that may be stopped after its drain is not missed', async () => {
  const inPool = ['--pool', POOL, '--replicas', '1', '--json']
  const old = await start(['start', '--name', 'old', '--data', 'old', ...inPool, '--bootstrap-mode', 'force'], /"addresses":\["([^"]+)"/)
  await cli('pool', 'create', POOL, 'anna', '--data', 'old')
  await cli('set', `${POOL}/anna`, 'plan', 'pro', '--data', 'old')
  await startNode('new', ...inPool, '--join', old.found)
  await expect.poll(async () => (await json<PoolStatus>('pool', 'status', POOL, '--data', 'old')).nodes.length, wait).toBe(2)
  expect((await cli('pool', 'drain', POOL, 'old', '--data', 'new')).stdout).toBe('old is empty, and may be stopped\n')
  old.child.kill('SIGKILL')
  await once(old.child, 'exit')
  expect((await cli('get', `${POOL}/anna`, 'plan', '--data', 'new')).stdout).toBe('pro\n')
  expect((await cli('pool', 'create', POOL, 'bert', '--data', 'new')).stdout).toBe(`${POOL}/bert is ready\n`)
})

it('start makes backups of a namespace and a pool, and the commands show and force them', async () => {
  const refused = await cli('start', '--namespace', '/raft/plain', '--backup-to', 'saved', '--backup-every', '5')
  expect(refused.stderr).toContain('--backup-every must be')
  expect((await cli('start', '--namespace', '/raft/plain', '--backup-keep', '3')).stderr).toContain('--backup-keep needs --backup-to')
  await startNode('saver', '--pool', POOL, '--replicas', '1', '--bootstrap-mode', 'force', '--namespace', '/raft/plain',
    '--backup-to', 'saved', '--backup-every', '15m', '--backup-keep', '30d')
  await cli('pool', 'create', POOL, 'anna', '--data', 'saver')
  await cli('set', `${POOL}/anna`, 'plan', 'pro', '--data', 'saver')
  expect(await cli('pool', 'backup', POOL, '--data', 'saver')).toMatchObject({ stdout: `all 1 namespaces of ${POOL} are backed up\n` })
  for (const namespace of [`${POOL}/anna`, '/raft/plain']) {
    await expect.poll(async () => (await cli('status', namespace, '--data', 'saver')).stdout, wait).toMatch(/^backups +up to date; the last one is \d+ s old$/m)
  }
  expect((await cli('pool', 'status', POOL, '--data', 'saver')).stdout).toContain('backups overdue or failing: 0')
})
