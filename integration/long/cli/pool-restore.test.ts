import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { openBackupStore } from '../../../src/backup/store/index.js'
import { cli, json } from './commands.js'
import { directory, start, useGatewayProcesses } from '../../gateway/gateway-processes.js'
import type { PoolPlacement, PoolStatus } from '../../../src/index.js'
import type { ChildProcess } from 'node:child_process'

const POOL = '/raft/tenants'
const wait = { timeout: 90_000, interval: 1_000 }
const children = new Map<string, ChildProcess>()

useGatewayProcesses()

/** Starts the nodes of a new pool, and waits until all are up. Returns the address of the first. */
async function startPool (names: readonly string[], ...flags: string[]): Promise<string> {
  const startNode = async (name: string, ...own: string[]): Promise<string> => {
    const args = ['start', '--pool', POOL, '--name', name, '--data', name, '--json', '--expect', String(names.length), ...flags, ...own]
    const { child, found } = await start(args, /"addresses":\["([^"]+)"/)
    children.set(name, child)
    return found
  }
  const first = await startNode(names[0])
  await Promise.all(names.slice(1).map(async name => await startNode(name, '--join', first)))
  await untilUp(names[0], names.length)
  return first
}

async function untilUp (via: string, count: number): Promise<void> {
  const up = async (): Promise<number> => (await json<PoolStatus>('pool', 'status', POOL, '--data', via)).nodes.filter(node => node.state === 'up').length
  await expect.poll(up, wait).toBe(count)
}

async function destroy (name: string): Promise<void> {
  const child = children.get(name) as ChildProcess
  child.kill('SIGKILL')
  await once(child, 'exit')
  await rm(join(directory, name), { recursive: true })
}

it('sets a tenant back, restores a pool whose disks are destroyed, and recovers a tenant', async () => {
  const names = ['t1', 't2', 't3', 't4', 't5']
  const store = openBackupStore(join(directory, 'store'))
  await startPool(['a', 'b', 'c'])
  await Promise.all(names.map(async name => {
    await json('pool', 'create', POOL, name, '--quota-keys', '7', '--data', 'a')
    await json('set', `${POOL}/${name}`, 'name', name, '--data', 'a')
    await json('backup', `${POOL}/${name}`, name, '--data', 'a')
    await store.add(createReadStream(join(directory, name)))
  }))

  await json('set', `${POOL}/t1`, 'name', 'mistake', '--data', 'a')
  const setBack = ['pool', 'restore', POOL, '--name', 't1', '--from', 't1', '--data', 'b']
  expect(await cli(...setBack)).toMatchObject({ code: 1, stderr: expect.stringContaining('restore it with replace (--replace)') as string })
  expect((await cli(...setBack, '--replace')).stdout).toContain(`${POOL}/t1 is restored from the backup of ${POOL}/t1 of `)
  expect((await cli('get', `${POOL}/t1`, 'name', '--data', 'c')).stdout).toBe('t1\n')

  for (const name of ['a', 'b', 'c']) await destroy(name)
  await writeFile(store.locate((await store.list({ namespace: `${POOL}/t5` }))[0]), 'damaged')
  const fresh = ['d', 'e', 'f', 'g', 'h']
  await startPool(fresh)
  const restored = await cli('pool', 'restore', POOL, '--from', 'store', '--data', 'd')
  expect(restored).toMatchObject({ code: 1, stderr: expect.stringContaining('5 of 5: ') as string })
  expect(restored.stdout).toMatch(/^FAILED t5: Cannot restore .*\.backup\. This is not a backup.*\n.*: 4 restored, 0 there already, 0 left deleted, 1 failed\n.* count for ttls .*\n$/)
  expect((await cli('get', `${POOL}/t4`, 'name', '--data', 'e')).stdout).toBe('t4\n')
  expect(await json('quota', `${POOL}/t2`, '--data', 'e')).toMatchObject({ limits: { keys: 7 } })
  const { nodes } = await json<PoolStatus>('pool', 'status', POOL, '--data', 'd')
  expect(nodes.map(({ copies }) => copies).sort()).toEqual([2, 2, 2, 3, 3])

  await json('set', `${POOL}/t1`, 'name', 'newer', '--data', 'd')
  const [{ nodes: peers }] = await json<PoolPlacement[]>('pool', 'ls', POOL, '--data', 'd')
  const [survivor, ...lost] = peers.map(peer => nodes.find(node => node.peer === peer)?.name as string)
  for (const name of lost) await destroy(name)
  await untilUp(survivor, 3)
  const recover = ['pool', 'recover', POOL, 't1', '--data', survivor]
  expect(await cli(...recover)).toMatchObject({ code: 1, stderr: expect.stringContaining('--missing-stay-off') as string })
  expect((await cli(...recover, '--missing-stay-off', '--max-lease-wait', '1s')).stdout).toContain(`${POOL}/t1 is recovered`)
  expect((await cli('get', `${POOL}/t1`, 'name', '--data', survivor)).stdout).toBe('newer\n')
}, 400_000)

it('with one replica, recovers a tenant over HTTP, and restores it after the loss of its node', async () => {
  const first = await startPool(['a', 'b', 'c'], '--replicas', '1')
  const { nodes: [peer] } = await json<PoolPlacement>('pool', 'create', POOL, 'anna', '--data', 'a')
  const { nodes } = await json<PoolStatus>('pool', 'status', POOL, '--data', 'a')
  const [holder, via] = [true, false].map(holds => nodes.find(node => (node.peer === peer) === holds)?.name as string)
  await json('set', `${POOL}/anna`, 'plan', 'pro', '--data', holder)
  const { found: url } = await start(['start', '--pool', POOL, '--name', 'web', '--data', 'web', '--json', '--join', first, '--http', '127.0.0.1:0', '--no-secret', '--http-admin'], /"(http:[^"]+)"/)
  const recover = async (body: object): Promise<Response> => await fetch(new URL('/v1/pool/namespaces/anna/recover', url), { method: 'POST', body: JSON.stringify(body) })
  await untilUp(via, 4)
  expect(await (await recover({})).text()).toContain('is not lost')
  expect(await (await recover({ force: true, maxLeaseWait: 0 })).json()).toMatchObject({ state: 'ready', nodes: [peer] })
  await json('backup', `${POOL}/anna`, 'file', '--data', holder)
  await destroy(holder)
  await untilUp(via, 3)
  expect((await cli('pool', 'recover', POOL, 'anna', '--missing-stay-off', '--data', via)).stderr).toContain('raftmesh pool restore')
  await json('pool', 'restore', POOL, '--name', 'anna', '--from', 'file', '--replace', '--missing-stay-off', '--max-lease-wait', '0', '--data', via)
  expect((await cli('get', `${POOL}/anna`, 'plan', '--data', via)).stdout).toBe('pro\n')
}, 200_000)
