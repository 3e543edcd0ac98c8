import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { createNode, openBackups, restoreGroup } from '../../../src/index.js'
import { POOL, PoolNodes } from '../../../test/support/pool-nodes.js'
import { runCli } from '../../support/cli-process.js'
import type { Cluster, JoinOptions, ListedBackup, RaftNode } from '../../../src/index.js'

const NS = '/raft/orders'
const until = async (check: () => unknown): Promise<void> => { await vi.waitFor(check, { timeout: 60_000, interval: 50 }) }

let root: string
let to: string
const nodes: RaftNode[] = []
const warnings: string[] = []
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'raftmesh-drills-'))
  to = join(root, 'backups')
})
afterEach(async () => {
  await stopAll()
  await rm(root, { recursive: true })
})

async function stopAll (): Promise<void> { await Promise.all(nodes.splice(0).map(async node => { await node.stop() })) }

async function start (name: string, bootstrap: JoinOptions['bootstrap'] = { mode: 'force' }, peers: RaftNode[] = []): Promise<Cluster> {
  const logger = { debug: () => {}, info: () => {}, error: () => {}, warn: (line: string) => { warnings.push(line) } }
  const node = await createNode({ dataDir: join(root, name), logger, bootstrap: peers.flatMap(peer => peer.addresses()) })
  nodes.push(node)
  return await node.join(NS, { bootstrap, backups: { to, every: '1s', keep: 1 } })
}

async function backUp (cluster: Cluster, value: string): Promise<void> {
  const { revision } = await cluster.set('owner', value)
  await until(() => { expect(cluster.stats().backups?.last?.revision).toBeGreaterThanOrEqual(revision) })
}

async function restore (name: string): Promise<void> {
  const place = openBackups(to)
  await restoreGroup(place.read(await place.newest(NS) as ListedBackup), { dataDir: join(root, name), namespace: NS })
}

/** Runs the command that an alarm names. */
async function follow (alarm: string | undefined, command: string): Promise<void> {
  const [, words] = new RegExp(`"raftmesh (${command} [^"]*)"`).exec(alarm ?? '') ?? []
  const result = await runCli(words.replace('NEW_DIR', join(root, 'new')).split(' '))
  expect(result, result.err).toMatchObject({ code: 0 })
}

const ownerOf = async (handle: Pick<Cluster, 'get'>): Promise<string> => Buffer.from(await handle.get('owner') ?? []).toString()

it('refuses to restore a staging copy that has outlived an idle production, and keeps a backup made by hand', async () => {
  const production = await start('production')
  const byHand = await openBackups(to).add(production.backup())
  await backUp(production, 'early')
  await backUp(production, 'production')
  await restore('staging')
  const staging = await start('staging')
  await until(() => { expect(production.stats().backups).toMatchObject({ state: 'failing', rivalry: expect.any(String) as string }) })
  const alarm = production.stats().backups?.rivalry
  await nodes.shift()?.stop()
  for (const value of ['staging 1', 'staging 2']) await backUp(staging, value)
  await expect(restore('real')).rejects.toThrow(/made by a restore or recovery.*alive after cluster/)

  await follow(alarm, 'backup choose')
  await backUp(staging, 'staging 3')
  await restore('real')
  const real = await start('real')
  expect(await ownerOf(real)).toBe('production')
  await until(() => { expect(real.stats().backups?.state).toBe('current') })
  expect(staging.stats().backups?.rivalry).toContain('an operator has chosen another one')
  expect(await openBackups(to).prune(byHand, 1)).toEqual([byHand])
})

it('tells three nodes with empty disks how to get their data back', async () => {
  await backUp(await start('lost'), 'lost')
  await stopAll()
  const empty = [await start('a')]
  for (const name of ['b', 'c']) empty.push(await start(name, { mode: 'join' }, [nodes[0]]))
  await until(() => { expect(empty.map(cluster => cluster.stats().backups?.state)).toEqual(['failing', 'failing', 'failing']) })
  await stopAll()
  await follow(warnings.findLast(line => line.includes('started empty')), 'restore')
  const restored = await start('new')
  expect(await ownerOf(restored)).toBe('lost')
  await until(() => { expect(restored.stats().backups?.state).toBe('current') })
})

it('restores a pool only after a decision, if a drill has changed one tenant and deleted another', async () => {
  const options = { backups: { to, every: '1s' } }
  const names = ['anna', 'bert']
  {
    await using production = await PoolNodes.start(['a', 'b', 'c'], options)
    for (const name of names) await (await production.get('a').pool.open(name)).set('owner', 'production')
    await production.get('a').pool.backup()
    {
      await using drill = await PoolNodes.start(['a', 'b', 'c'], options)
      const { pool } = drill.get('a')
      await pool.restoreAll({ from: to })
      await (await pool.open('anna')).set('owner', 'drill')
      await pool.delete('bert')
      await pool.backup()
    }
    const { alarms } = await production.until(status => status.backups?.behindCount === 2)
    expect(alarms.join()).toContain(`--pool ${POOL} --original`)
    await production.get('a').pool.backup()
  }
  await using real = await PoolNodes.start(['a', 'b', 'c'], options)
  const { pool } = real.get('a')
  expect(await pool.restoreAll({ from: to })).toMatchObject(names.map(name => ({ name, outcome: 'failed', error: { name: 'ConflictError' } })))
  expect(await runCli(['backup', 'choose', '--from', to, '--pool', POOL, '--original'])).toMatchObject({ code: 0, err: '' })
  expect(await pool.restoreAll({ from: to })).toMatchObject(names.map(name => ({ name, outcome: 'restored' })))
  for (const name of names) expect(await ownerOf(await pool.open(name))).toBe('production')
  const { clusterId } = await pool.restore('anna', { from: to, replace: true })
  expect(await openBackups(to).newest(`${POOL}/anna`)).toMatchObject({ clusterId, standing: 'current' })
})
