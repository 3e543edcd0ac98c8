import { once } from 'node:events'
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
  const { pool, peer } = nodes.get('a')
  const anna = await pool.open('anna')
  expect((await pool.find('anna'))?.nodes).toContain(peer)
  const { child } = await start(['lock', `${POOL}/anna`, 'job', '--ttl', '6s', '--grace', '0', '--data', nodes.dataDir('a'), ...HOLD], /holds/)
  const [exited, errors] = [once(child, 'close'), child.stderr?.toArray()]

  await pool.drain('a')
  await pool.drained('a')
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

it('"drop-data" keeps the marker while a lease may last, unless it is told not to', async () => {
  const [dataDir, namespace] = [join(directory, 'data'), '/raft/shop']
  await using first = await createNode({ dataDir })
  const cluster = await first.join(namespace, { bootstrap: { mode: 'force' } })
  await cluster.leases.grant({ ttl: '1h' })
  await cluster.destroy()
  await first.stop()

  const drop = ['drop-data', namespace, '--yes', '--data', dataDir]
  await expect(cli(...drop)).rejects.toThrow('add --ignore-leases')
  expect(await cli(...drop, '--ignore-leases')).toContain('has nothing of')
  await using second = await createNode({ dataDir })
  await (await second.join(namespace, { bootstrap: { mode: 'force' } })).set('key', 'value')
})
