import { execFile, spawn } from 'node:child_process'
import { mkdir, open, rm, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { DiskFullError } from '../../../src/index.js'
import { POOL, PoolNodes } from '../../../test/support/pool-nodes.js'
import { programPath } from '../../../test/support/program.js'
import { CLI, directory, useGatewayProcesses } from '../../gateway/gateway-processes.js'
import type { PoolNode, PoolStatus } from '../../../src/index.js'

const MIB = 1 << 20
const RESERVE = 64 * MIB
const TIMEOUT = 480_000
const run = promisify(execFile)
const UNSHARE = ['--user', '--map-root-user', '--mount', '--']
const canMount = await run('unshare', [...UNSHARE, 'mount', '-t', 'tmpfs', 'tmpfs', '/mnt']).then(() => true, () => false)

useGatewayProcesses()

interface SmallNode { readonly pid: number, readonly disk: string, readonly address: string }

/** Starts a node in a process with a file system of its own. `disk` is the path at which this process sees it. */
async function startSmall (name: string, bootstrap: readonly string[]): Promise<SmallNode> {
  const mount = join(directory, name)
  await mkdir(mount)
  const program = [process.execPath, programPath('integration/long/pool/hosting-process.js'), name, join(mount, 'data'), String(RESERVE), ...bootstrap]
  const script = 'mount -t tmpfs -o size=128m tmpfs "$0" && exec "$@"'
  const child = spawn('unshare', [...UNSHARE, 'sh', '-c', script, mount, ...program], { stdio: ['ignore', 'pipe', 'inherit'] })
  onTestFinished(() => { child.kill('SIGKILL') })
  for await (const address of createInterface({ input: child.stdout })) return { pid: child.pid as number, disk: `/proc/${child.pid}/root${mount}`, address }
  throw new Error(`node ${name} has ended before it had an address`)
}

/** Fills a disk until `freeBytes` are left. */
async function fill ({ disk }: SmallNode, freeBytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(disk)
  await using file = await open(join(disk, 'ballast'), 'a')
  await file.writeFile(Buffer.alloc(bavail * bsize - freeBytes))
}

const named = ({ nodes }: PoolStatus, name: string): PoolNode | undefined => nodes.find(node => node.name === name)

it.skipIf(!canMount)('mends a pool whose small disks fill up and fail', async () => {
  const a = await startSmall('a', [])
  const small = [a, ...await Promise.all(['b', 'c'].map(async name => await startSmall(name, [a.address])))]
  await using nodes = await PoolNodes.join(small.map(({ address }) => address), { repairAfter: '2s' })
  const { pool } = await nodes.add('user', { hosts: false })
  await nodes.until(status => status.nodes.length === 3)
  for (const name of ['anna', 'berta', 'carl']) await (await pool.open(name)).set('name', name)
  await nodes.settled()

  for (const node of small) await fill(node, RESERVE / 2)
  await nodes.until(status => status.nodes.every(({ disk }) => disk?.state === 'short'))
  await expect(pool.open('new')).rejects.toThrow(DiskFullError)
  const { stdout } = await run(process.execPath, [CLI, 'pool', 'status', POOL, '--peer', a.address], { cwd: directory })
  expect(stdout).toMatch(/^a +- +up +3 +\d+ MiB \(short\) /m)
  expect(stdout).toContain('ALARM: The disk of node a is short of space')
  expect(await pool.delete('carl')).toBe(true)
  await pool.drain('a')
  await nodes.add('d')
  await nodes.until(status => named(status, 'a')?.copies === 0)

  // A node with room relieves b, after c has got its space back.
  await rm(join(small[2].disk, 'ballast'))
  await nodes.until(status => named(status, 'c')?.disk?.state === 'ok')
  await nodes.add('e')
  await nodes.until(status => named(status, 'b')?.copies === 0 && status.lackingCount === 0)

  await nodes.add('f')
  // From now on, each write of c to a file fails.
  await run('prlimit', ['--pid', String(small[2].pid), '--fsize=0:'])
  await (await pool.open('anna')).set('plan', 'pro')
  const failed = await nodes.until(status => named(status, 'c')?.failure !== undefined)
  expect(failed.alarms).toContainEqual(expect.stringContaining('The store of node c has failed'))
  await nodes.until(status => named(status, 'c')?.copies === 0 && status.lackingCount + status.moveCount === 0)
  for (const name of ['anna', 'berta']) {
    expect((await pool.find(name))?.nodes.toSorted()).toEqual(['d', 'e', 'f'].map(node => nodes.get(node).peer).sort())
    expect(await (await pool.open(name)).getText('name')).toBe(name)
  }
  await (await pool.open('new')).set('name', 'new')
}, TIMEOUT)
