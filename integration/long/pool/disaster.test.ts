import { once } from 'node:events'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createNode } from '../../../src/index.js'
import { directory, SECRET, start, useGatewayProcesses } from '../../gateway/gateway-processes.js'
import { missingSeaweed, Seaweed } from '../../support/seaweed.js'
import { cli, json } from '../cli/commands.js'
import type { Pool, PoolStatus } from '../../../src/index.js'
import type { ChildProcess } from 'node:child_process'

const POOL = '/raft/tenants'
const NAMES = Array.from({ length: 100 }, (_, i) => `t${i}`)
const quotaOf = (name: string): { keys: number } => ({ keys: 1_000 + NAMES.indexOf(name) })

useGatewayProcesses()

interface Running extends AsyncDisposable { readonly pool: Pool, readonly url: string, readonly children: readonly ChildProcess[] }

/** Starts three processes that host a new pool, and uses it from this one. */
async function startPool (names: readonly string[], backups: string): Promise<Running> {
  const args = (name: string): string[] => ['start', '--pool', POOL, '--name', name, '--data', name, '--json', '--expect', '3', '--backup-to', backups]
  const first = await start(args(names[0]), /"addresses":\["([^"]+)"/)
  const second = await start([...args(names[1]), '--join', first.found], /"addresses"/)
  const third = await start([...args(names[2]), '--join', first.found, '--http', '127.0.0.1:0', '--secret-file', 'secret'], /"(http:[^"]+)"/)
  await expect.poll(async () => (await json<PoolStatus>('pool', 'status', POOL, '--data', names[0])).nodes.length, { timeout: 90_000 }).toBe(3)
  const node = await createNode({ bootstrap: [first.found] })
  const pool = await node.pool(POOL)
  return { pool, url: third.found, children: [first.child, second.child, third.child], [Symbol.asyncDispose]: async () => { await node.stop() } }
}

/** Works on five names at a time. */
async function forEach (names: readonly string[], work: (name: string) => Promise<void>): Promise<void> {
  const left = names.values()
  await Promise.all(Array.from({ length: 5 }, async () => { for (const name of left) await work(name) }))
}

/** Writes to one name after the other while `task` runs, and notes the last value of each. */
async function underWrites (pool: Pool, names: readonly string[], written: Map<string, string>, task: () => Promise<void>): Promise<void> {
  const ended = new AbortController()
  const write = async (): Promise<void> => {
    for (let i = 0; !ended.signal.aborted; i++) {
      const [name, value] = [names[i % names.length], `${Number(written.get(names[i % names.length])) + 1}`]
      await (await pool.open(name)).set('count', value)
      written.set(name, value)
    }
  }
  await Promise.all([write(), task().finally(() => { ended.abort() })])
}

it('brings back 100 tenants from a bucket after every disk is destroyed, and sets one back while the others go on', async ({ skip }) => {
  skip(missingSeaweed() !== undefined, missingSeaweed())
  await using server = await Seaweed.start()
  for (const [name, value] of Object.entries({ ...server.env, AWS_SESSION_TOKEN: '' })) vi.stubEnv(name, value)
  onTestFinished(() => { vi.unstubAllEnvs() })
  await writeFile(join(directory, 'secret'), SECRET, { mode: 0o600 })
  const [backups, tokens, written] = [server.url('pool'), new Map<string, string>(), new Map<string, string>()]
  const backUp = async (): Promise<void> => {
    expect(await cli('pool', 'backup', POOL, '--data', 'a')).toMatchObject({ stdout: `all 100 namespaces of ${POOL} are backed up\n` })
  }
  {
    await using old = await startPool(['a', 'b', 'c'], backups)
    await forEach(NAMES, async name => {
      await (await old.pool.open(name, { quota: quotaOf(name) })).set('count', '0')
      written.set(name, '0')
      const created = await fetch(new URL(`/v1/tokens?ns=${POOL}/${name}`, old.url), {
        method: 'POST', headers: { authorization: `Bearer ${SECRET}` }, body: JSON.stringify({ label: name, roles: [{ role: 'read' }] })
      })
      tokens.set(name, (await created.json() as { token: string }).token)
    })
    await underWrites(old.pool, NAMES, written, backUp)
    await backUp()
    await (await old.pool.open('t0')).set('count', 'in no backup')
    for (const child of old.children) child.kill('SIGKILL')
    await Promise.all(old.children.map(async child => await once(child, 'exit')))
  }
  for (const name of ['a', 'b', 'c']) await rm(join(directory, name), { recursive: true })

  await using fresh = await startPool(['d', 'e', 'f'], backups)
  const startedAt = performance.now()
  expect((await cli('pool', 'restore', POOL, '--from', backups, '--data', 'd')).stdout).toContain('100 restored')
  process.stdout.write(`100 tenants were restored in ${((performance.now() - startedAt) / 1_000).toFixed(1)} s\n`)
  const read = async (name: string, owner: string): Promise<Response> => {
    return await fetch(new URL(`/v1/kv/count?ns=${POOL}/${name}`, fresh.url), { headers: { authorization: `Bearer ${tokens.get(owner)}` } })
  }
  const expectWritten = async (name: string): Promise<void> => {
    expect(await (await read(name, name)).text(), name).toBe(written.get(name))
    expect((await (await fresh.pool.open(name)).quota()).limits).toEqual(quotaOf(name))
  }
  await forEach(NAMES, expectWritten)
  expect((await read('t1', 't2')).status).toBe(404)

  await json('backup', `${POOL}/t0`, 'earlier', '--data', 'd')
  await (await fresh.pool.open('t0')).set('count', 'a mistake')
  await underWrites(fresh.pool, NAMES.slice(1), written, async () => {
    await json('pool', 'restore', POOL, '--name', 't0', '--from', 'earlier', '--replace', '--data', 'd')
  })
  await forEach(NAMES, expectWritten)
})
