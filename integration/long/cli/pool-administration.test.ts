import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { spawn } from 'node:child_process'
import { stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createNode } from '../../../src/index.js'
import { CLI, directory, run, useGatewayProcesses, wait } from '../../gateway/gateway-processes.js'
import type { Cluster } from '../../../src/index.js'

const POOL = '/raft/tenants'
const ANNA = `${POOL}/anna`

useGatewayProcesses()

async function cli (...args: string[]): Promise<{ code?: number, stdout: string, stderr: string }> {
  return await run(process.execPath, [CLI, ...args], { cwd: directory }).catch((error: unknown) => error as never)
}

it('a node without a copy or a seat passes on the commands of its operator, and of nobody else', async () => {
  const [encryptionKey, otherKey, operatorToken] = [0, 1, 2].map(() => randomBytes(32).toString('base64url'))
  for (const [name, text] of Object.entries({ key: encryptionKey, token: operatorToken, wrong: otherKey })) {
    await writeFile(join(directory, name), text, { mode: 0o600 })
  }
  const namespaces = (name: string): { encryptionKey?: string } => name === 'own-key' ? { encryptionKey: otherKey } : {}
  await using host = await createNode({ dataDir: join(directory, 'host') })
  await using other = await createNode({ dataDir: join(directory, 'other'), bootstrap: host.addresses(), operatorToken })
  const pool = await host.pool(POOL, { replicas: 1, encryptionKey, namespaces, directory: { admission: 'allow-list', bootstrap: { mode: 'force' } } })
  const group = host.raft.joined(POOL) as Cluster
  await vi.waitUntil(() => group.policy().admission === 'allow-list', wait)
  await group.setRole(other.peerId, 'admin')
  await other.pool(POOL, { hosts: false, encryptionKey, namespaces })
  const local = ['--data', 'other', '--key-file', 'key']
  const peer = ['--peer', other.addresses()[0].toString(), '--key-file', 'key']

  expect(await cli('pool', 'create', POOL, 'anna', ...local)).toMatchObject({ stdout: `${ANNA} is ready\n` })
  const anna = await pool.open('anna')
  for (let i = 0; i < 4; i++) await anna.set(`large/${i}`, randomBytes(900_000))
  for (const [i, reach] of [local, [...peer, '--token-file', 'token']].entries()) {
    expect(await cli('quota', ANNA, '--keys', `${100 + i}`, ...reach)).toMatchObject({ stderr: '' })
    expect((await anna.quota()).limits).toEqual({ keys: 100 + i })
    expect(await cli('backup', ANNA, `${i}.backup`, ...reach)).toMatchObject({ stderr: '' })
    expect((await stat(join(directory, `${i}.backup`))).size).toBeGreaterThan(3_600_000)
  }
  expect((await cli('verify', ANNA, ...local)).code).toBeUndefined()
  expect(await cli('role', ANNA, '*', 'read', ...local)).toMatchObject({ stderr: '' })
  expect((await anna.policy()).roles).toMatchObject([{ peer: '*', role: 'read' }])

  const watch = spawn(process.execPath, [CLI, 'watch', ANNA, '--prefix', 'plan', '--from', '1', ...local], { cwd: directory })
  onTestFinished(() => { watch.kill() })
  expect(await cli('set', ANNA, 'plan', 'pro', ...local)).toMatchObject({ stderr: '' })
  expect(String(await Promise.race([once(watch.stdout, 'data'), once(watch.stderr, 'data')]))).toContain('pro')

  await (await pool.open('own-key')).set('k', 'v')
  const refusals = {
    'may not': ['quota', ANNA, '--keys', '1', ...peer, '--token-file', 'wrong'],
    'it has none': ['get', ANNA, 'plan', ...peer],
    'is sealed with key': ['get', ANNA, 'plan', '--data', 'other'],
    'has a key of its own': ['get', `${POOL}/own-key`, 'k', ...local],
    'has no namespace "typo"': ['get', `${POOL}/typo`, 'k', ...local]
  }
  for (const [message, args] of Object.entries(refusals)) {
    expect(await cli(...args), message).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining(message) as string })
  }
  expect((await anna.quota()).limits).toEqual({ keys: 101 })
}, 300_000)
