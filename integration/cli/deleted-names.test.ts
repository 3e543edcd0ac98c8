import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { createNode } from '../../src/index.js'
import { POOL, PoolNodes } from '../../test/support/pool-nodes.js'
import { CLI, directory, run, start, useGatewayProcesses, wait } from '../gateway/gateway-processes.js'

useGatewayProcesses()

const cli = async (...args: string[]): Promise<string> => (await run(process.execPath, [CLI, ...args])).stdout
const HOLD = ['--', process.execPath, '-e', 'console.log("holds"); setInterval(() => {}, 1000)']

it('a command keeps its lock when the copy leaves its node, and learns of a deletion', async () => {
  await using nodes = await PoolNodes.start(['a', 'b', 'c', 'd'])
  const { pool } = nodes.get('a')
  const anna = await pool.open('anna')
  await nodes.settled()
  const [{ name: host }] = await nodes.hostsOf('anna')
  const { child } = await start(['lock', `${POOL}/anna`, 'job', '--ttl', '6s', '--grace', '0', '--data', nodes.dataDir(host), ...HOLD], /holds/)
  const [exited, errors] = [once(child, 'close'), child.stderr?.toArray()]

  await pool.drain(host)
  await pool.drained(host)
  await expect(anna.lock('job', { wait: '8s' })).rejects.toThrow('job')
  expect(child.exitCode).toBeNull()

  await pool.delete('anna', { force: true })
  expect((await exited)[0]).toBe(76)
  expect((await errors)?.join('')).toContain('was deleted')
})

it('"pool create" waits for the leases of a deleted name, unless it is told not to', async () => {
  await using nodes = await PoolNodes.start(['a', 'b', 'c'])
  const { pool } = nodes.get('a')
  const create = ['pool', 'create', POOL, 'anna', '--data', nodes.dataDir('b')]
  await (await pool.open('anna')).leases.grant({ ttl: '1h' })
  await pool.delete('anna')
  await expect(cli(...create)).rejects.toThrow(`raftmesh pool create ${POOL} anna --ignore-leases`)
  expect(await cli(...create, '--ignore-leases')).toContain('is ready')
  // The rest of the first group has ended for good.
  await pool.delete('anna')
  await expect.poll(async () => await pool.find('anna'), wait).toBeUndefined()
  expect(await cli(...create)).toContain('is ready')
})

it('"drop-data" and "restore" refuse a name while a long lease may last, unless they are told not to', async () => {
  const [dataDir, namespace] = [join(directory, 'data'), '/raft/shop']
  await using first = await createNode({ dataDir })
  const cluster = await first.join(namespace, { bootstrap: { mode: 'force' } })
  const file = join(directory, 'shop.backup')
  await writeFile(file, cluster.backup())
  await cluster.leases.grant({ ttl: '1h' })
  await cluster.destroy()
  await first.stop()

  const drop = ['drop-data', namespace, '--yes', '-d', dataDir]
  const restore = ['restore', file, '-n', namespace, '-d', dataDir]
  for (const command of [drop, restore]) await expect(cli(...command)).rejects.toThrow('with --ignore-leases')
  expect(await cli(...restore, '--ignore-leases')).toContain('restored')
  await using second = await createNode({ dataDir })
  await (await second.join(namespace)).set('key', 'value')
  await second.stop()
  expect(await cli(...drop, '--ignore-leases')).toContain('has nothing of')
})

it('"cron run" fails when its namespace is deleted', async () => {
  const dataDir = join(directory, 'data')
  await using node = await createNode({ dataDir })
  const cluster = await node.join('/raft/shop', { bootstrap: { mode: 'force' } })
  await cluster.cron.add({ name: 'job', schedule: '* * * * * *', delivery: 'at-most-once' })
  const ticked = join(directory, 'ticked')
  const ended = cli('cron', 'run', '/raft/shop', 'job', '-d', dataDir, '--', process.execPath, '-e', 'fs.writeFileSync(process.argv[1], "")', ticked).catch(String)
  await expect.poll(() => existsSync(ticked), wait).toBe(true)
  await cluster.destroy()
  expect(await ended).toMatch(/^Error: Command failed[^]*raftmesh: .*was deleted/)
})
