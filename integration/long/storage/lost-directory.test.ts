import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { restoreGroup, StorePoisonedError } from '../../../src/index.js'
import { killPrograms, start } from '../../api/readme-programs.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { Cluster, Logger } from '../../../src/index.js'

const NS = '/raft/shop'
const CLI = fileURLToPath(new URL('../../../dist/src/cli/main.js', import.meta.url))
const TOKEN = 'a-token-of-at-least-32-characters'
const WAIT = { timeout: 30_000 }

afterEach(killPrograms)

const raftmesh = async (...args: string[]): Promise<string> => (await promisify(execFile)(process.execPath, [CLI, ...args])).stdout
const loggerFor = (lines: string[]): Logger => ({ debug: () => {}, info: () => {}, warn: line => lines.push(line), error: () => {} })
const untilFailed = async (cluster: Cluster): Promise<void> => await vi.waitFor(() => { expect(cluster.state()).toBe('failed') }, WAIT)

async function removeFiles (directory: string, pattern: RegExp): Promise<void> {
  const names = (await readdir(directory)).filter(name => pattern.test(name))
  expect(names).not.toEqual([])
  for (const name of names) await rm(join(directory, name), { recursive: true })
}

async function group (nodes: LocalNodes, names: readonly string[], warnings: string[] = []): Promise<Cluster[]> {
  for (const name of names) await nodes.add(name, { logger: loggerFor(warnings), operatorToken: TOKEN })
  const bootstrap = { mode: 'expect', expect: names.length } as const
  const clusters = await Promise.all(nodes.all.map(async node => await node.join(NS, { bootstrap })))
  await clusters[0].set('first', '1')
  await Promise.all(clusters.map(async cluster => await cluster.barrier()))
  return clusters
}

/** Restores a backup into a new node, and returns its keys. */
async function keysIn (file: string): Promise<string[]> {
  await using nodes = await LocalNodes.start([])
  await restoreGroup(createReadStream(file), { dataDir: join(nodes.directory, 'new'), namespace: NS })
  return await (await (await nodes.add('new')).join(NS)).keys()
}

async function keysOfBackup (nodes: LocalNodes, cluster: Cluster): Promise<string[]> {
  const file = join(nodes.directory, 'backup')
  await writeFile(file, cluster.backup())
  return await keysIn(file)
}

describe('a running node', () => {
  const losses: Record<string, (path: string) => Promise<void>> = {
    'is deleted': async path => { await rm(path, { recursive: true }) },
    'is emptied': async path => { await removeFiles(path, /./) },
    'is replaced': async path => {
      await rename(path, `${path}.old`)
      await mkdir(path)
    },
    'loses its journal': async path => { await removeFiles(path, /^journal-/) },
    'loses its tables': async path => { await removeFiles(path, /\.ldb$/) },
    'loses its segments': async path => { await removeFiles(path, /^segments$/) },
    'loses the log of LevelDB': async path => { await removeFiles(path, /^\d+\.log$/) }
  }

  it.each(Object.keys(losses))('stops while it is idle, and serves a backup, if its directory %s', async name => {
    await using nodes = await LocalNodes.start([])
    const warnings: string[] = []
    const [cluster] = await group(nodes, ['a'], warnings)
    // The backup must read a segment file.
    await cluster.set('first', randomBytes(300_000))
    await nodes.all[0].compact()
    await cluster.set('last', '2')
    await using web = await serveHttp(nodes.all[0], { secret: false })
    await losses[name](join(nodes.directory, 'a'))
    await untilFailed(cluster)
    await vi.waitFor(() => { expect(warnings.join('\n')).toContain('this node acknowledges nothing more') }, WAIT)
    await expect(cluster.set('late', '3')).rejects.toThrow(StorePoisonedError)
    expect([(await fetch(`${web.url}/ready`)).status, (await fetch(`${web.url}/health`)).status]).toEqual([503, 200])
    expect(await keysOfBackup(nodes, cluster)).toEqual(['first', 'last'])
  }, 60_000)

  it('does not lock new directories after its own is deleted, although file systems reuse inode numbers', async () => {
    await using nodes = await LocalNodes.start(['a'])
    await rm(join(nodes.directory, 'a'), { recursive: true })
    for (const name of ['b', 'c']) await expect(nodes.add(name)).resolves.toBeDefined()
    await vi.waitFor(() => { expect(nodes.all[0].raft.failure).toBeInstanceOf(StorePoisonedError) }, WAIT)
  }, 60_000)

  it('only warns if a parent of its directory is renamed', async () => {
    await using nodes = await LocalNodes.start([])
    const warnings: string[] = []
    const [cluster] = await group(nodes, ['parent/a'], warnings)
    await rename(join(nodes.directory, 'parent'), join(nodes.directory, 'other'))
    await vi.waitFor(() => { expect(warnings.join('\n')).toContain('was renamed') }, WAIT)
    await cluster.set('last', '2')
    await nodes.all[0].stop()
    expect(await (await (await nodes.add('other/a', { bootstrap: [] })).join(NS)).keys()).toEqual(['first', 'last'])
  }, 60_000)

  it('serves the present state of a group that goes on without it', async () => {
    await using nodes = await LocalNodes.start([])
    const [lost, other] = await group(nodes, ['a', 'b', 'c'])
    await rm(join(nodes.directory, 'a'), { recursive: true })
    await untilFailed(lost)
    await vi.waitFor(async () => await other.set('last', '2'), WAIT)
    expect(await keysOfBackup(nodes, lost)).toEqual(['first', 'last'])
  }, 90_000)

  it('saves every acknowledged write if all members lose their directories under load', async () => {
    await using nodes = await LocalNodes.start([])
    const clusters = await group(nodes, ['a', 'b', 'c'])
    const acknowledged: string[] = []
    const writing = (async () => {
      for (let i = 0; ; i++) {
        await clusters[0].set(`key-${i}`, randomBytes(200_000))
        acknowledged.push(`key-${i}`)
      }
    })().catch((error: unknown) => error)
    await vi.waitFor(() => { expect(acknowledged.length).toBeGreaterThan(60) }, WAIT)
    await Promise.all(['a', 'b', 'c'].map(async name => { await rm(join(nodes.directory, name), { recursive: true, maxRetries: 5 }) }))
    await Promise.all(clusters.map(untilFailed))
    expect(await writing).toBeInstanceOf(Error)
    const file = join(nodes.directory, 'backup')
    const token = join(nodes.directory, 'token')
    await writeFile(token, TOKEN, { mode: 0o600 })
    const command = ['backup', NS, file, '--peer', nodes.all[2].addresses()[0].toString()]
    await expect(raftmesh(...command)).rejects.toThrow('this needs the role admin')
    await raftmesh(...command, '--token-file', token)
    expect(await keysIn(file)).toEqual(expect.arrayContaining(acknowledged))
  }, 120_000)
})

it('keeps "raftmesh start" running for a backup after its directory is deleted', async () => {
  await using nodes = await LocalNodes.start([])
  const [data, file] = [join(nodes.directory, 'a'), join(nodes.directory, 'backup')]
  const program = start(nodes.directory, `node ${CLI} start --data ${data} --namespace ${NS} --bootstrap-mode force --listen 127.0.0.1:0`)
  await program.until(/leader/)
  await raftmesh('set', NS, 'first', '1', '--data', data)
  await rm(data, { recursive: true })
  const [, rescue] = await program.until(/reach this node with --data (\S+)/)
  await raftmesh('backup', NS, file, '--data', rescue)
  expect(await keysIn(file)).toEqual(['first'])
  program.child.kill('SIGTERM')
  expect(await program.exit).toEqual([1, null])
  await expect(readdir(rescue)).rejects.toThrow('ENOENT')
}, 90_000)
