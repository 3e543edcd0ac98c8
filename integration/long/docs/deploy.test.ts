import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmod, chown, mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { multiaddr } from '@multiformats/multiaddr'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { programPath } from '../../../test/support/program.js'
import { LocalNode } from '../../../src/cli/local-node.js'
import { createNode, generateEncryptionKey } from '../../../src/index.js'
import type { WorkerReport } from './cluster-workers-process.js'
import type { ChildProcessByStdio, SpawnOptions } from 'node:child_process'
import type { AddressInfo } from 'node:net'
import type { Readable, Writable } from 'node:stream'

const pages = (await Promise.all(['operating/standalone-nodes.md', 'operating/kubernetes.md'].map(async name => await readFile(new URL(`../../../docs/${name}`, import.meta.url), 'utf8')))).join('')
const block = (start: string): string => pages.slice(pages.indexOf(start)).split('```')[0]
const CLI = programPath('src/cli/main.js')
const NOBODY = 65_534

let directory: string
beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-deploy-')) })
afterEach(async () => { await rm(directory, { recursive: true, force: true }) })

/** Starts a program, and waits for its first line. Disposing ends it by `end`, and waits for that. */
async function launch (
  args: string[], options: SpawnOptions, end: (child: ChildProcessByStdio<Writable, Readable, null>) => void = child => { child.kill() }
): Promise<AsyncDisposable & { line: string }> {
  const child = spawn(process.execPath, args, { ...options, stdio: ['pipe', 'pipe', 'inherit'] })
  const closed = once(child, 'close')
  const [line] = await Promise.race([once(createInterface(child.stdout), 'line'), closed]) as [unknown]
  if (typeof line !== 'string') throw new Error(`${args.join(' ')} ended with ${String(line)}`)
  return { line, [Symbol.asyncDispose]: async () => { end(child); await closed } }
}

describe('workers of node:cluster', () => {
  const startWorkers = async (names: string[]): ReturnType<typeof launch> => await launch(
    [programPath('integration/long/docs/cluster-workers-process.js'), ...names.map(name => join(directory, name))], {}, child => { child.stdin.end() })

  it('have a port and a control socket each', async () => {
    // Longer than the path of a socket may be, so each worker reaches its directory by a descriptor of its own.
    const names = ['a', 'b', 'c'].map(name => name.repeat(110))
    await using primary = await startWorkers(names)
    const addresses = (JSON.parse(primary.line) as WorkerReport[]).map(({ address }) => multiaddr(address))
    expect(new Set(addresses.map(address => address.getComponents()[1].value)).size).toBe(3)
    await using client = await createNode()
    for (const [index, address] of addresses.entries()) {
      const { remotePeer } = await client.libp2p.dial(address)
      await using local = await LocalNode.connect(join(directory, names[index]))
      expect(local.peerId.toString()).toBe(remotePeer.toString())
    }
  })

  it('cannot share a data directory', async () => {
    await using primary = await startWorkers(['same', 'same'])
    expect((JSON.parse(primary.line) as WorkerReport[]).map(({ error = 'started' }) => error).sort()).toEqual(['StoreInUseError', 'started'])
  })
})

// Only root can start a process as another user.
describe.skipIf(process.getuid?.() !== 0)('a volume of root that is mounted with fsGroup', () => {
  it('keeps the data of another user private, across mounts, and commands find it', async () => {
    const volume = join(directory, 'volume')
    await chmod(directory, 0o755)
    await mkdir(join(volume, 'lost+found'), { recursive: true, mode: 0o700 })
    await chown(volume, 0, NOBODY)
    await chmod(volume, 0o2775)
    const user = { uid: NOBODY, gid: NOBODY }
    const run = async (...args: string[]): Promise<string> => {
      return (await promisify(execFile)(process.execPath, [CLI, ...args, '--data', volume], user)).stdout
    }
    const start = [CLI, 'start', '--namespace', '/raft/orders', '--data', volume, '--listen', '/ip4/127.0.0.1/tcp/0']
    let peer: string
    {
      await using node = await launch(start, user)
      peer = (await run('id')).trim()
      expect(node.line).toContain(peer)
      await run('set', '/raft/orders', 'k', 'v', '--timeout', '1m')
    }
    expect((await readdir(volume)).sort()).toEqual(['lost+found', 'raftmesh-store'])
    expect(await run('inspect')).toContain(peer)

    await chmod(join(volume, 'raftmesh-store'), 0o2770)
    await using again = await launch(start, user)
    expect(again.line).toContain(peer)
    expect((await stat(join(volume, 'raftmesh-store'))).mode & 0o777).toBe(0o700)
  })
})

describe('the unit for systemd', () => {
  const unit = block('[Unit]').replace('/usr/bin/node', process.execPath).replace('/opt/raftmesh/dist/src/cli/main.js', CLI)

  it.skipIf(spawnSync('systemd-analyze', ['--version']).status !== 0)('passes systemd-analyze verify, and can be enabled', async () => {
    const path = join(directory, 'raftmesh.service')
    await writeFile(path, unit)
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', path], { encoding: 'utf8' })
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' })
    expect(unit).toContain('[Install]\nWantedBy=multi-user.target')
  })

  it('starts a node with the credential, although the settings name a key that it cannot read', async () => {
    const credential = /^LoadCredential=([^:]+):/m.exec(unit)?.[1] ?? ''
    await writeFile(join(directory, credential), generateEncryptionKey())
    await chmod(join(directory, credential), 0o440)
    const [, ...args] = (/^ExecStart=(.*)$/m.exec(unit)?.[1] ?? '').replace(/\$\{CREDENTIALS_DIRECTORY\}/, directory).split(' ')
    const env = {
      CREDENTIALS_DIRECTORY: directory,
      RAFTMESH_NAMESPACE: '/raft/orders',
      RAFTMESH_DATA: join(directory, 'data'),
      RAFTMESH_LISTEN: '/ip4/127.0.0.1/tcp/0',
      RAFTMESH_KEY_FILE: join(directory, 'unreadable.key')
    }
    await using node = await launch(args, { env })
    expect(node.line).toContain('12D3KooW')
  })
})

describe('the update script for Kubernetes', () => {
  /** Runs the script with a kubectl that fails if its arguments contain `failing`. Returns the pods that it deleted. */
  function deletedPods (failing: string): string[] {
    const kubectl = `kubectl () { echo "$*"; case "$*" in *'${failing}'*) return 1;; esac; }\n`
    const { stdout } = spawnSync('sh', ['-c', kubectl + block('#!/bin/sh')], { encoding: 'utf8' })
    return [...stdout.matchAll(/^delete pod raftmesh-(\d)$/mg)].map(([, number]) => number)
  }

  it('replaces all pods of a healthy group', () => { expect(deletedPods('nothing')).toEqual(['2', '1', '0']) })
  it('deletes no pod while the group cannot lose one', () => { expect(deletedPods('raftmesh ready')).toEqual([]) })
  it('deletes no pod of a group that has shrunk to two voters', () => { expect(deletedPods('safe-to-stop')).toEqual([]) })
  it('stops at a pod that does not become ready', () => { expect(deletedPods('condition=Ready')).toEqual(['2']) })
})

describe('the preStop hook for Kubernetes', () => {
  const HOOK = fileURLToPath(new URL('../../../examples/deploy/pre-stop.mjs', import.meta.url))

  /** Runs the hook beside a node that answers with these statuses in turn, and then with 503. Some pod always stays. */
  async function runHook (statuses: Record<string, number[]>, seconds = '240'): Promise<{ code: unknown, stderr: string, asked: string[] }> {
    const asked: string[] = []
    await using server = createServer(({ url = '' }, response) => {
      asked.push(url)
      response.writeHead(statuses[url]?.shift() ?? 503, { connection: 'close' }).end()
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const args = [HOOK, `http://127.0.0.1:${(server.address() as AddressInfo).port}`, '/turn', 'localhost', seconds]
    return await new Promise(resolve => execFile(process.execPath, args, (error, _, stderr) => { resolve({ code: error?.code ?? 0, stderr, asked }) }))
  }

  it('waits through an election, and then for its turn', async () => {
    expect(await runHook({ '/ready': [503, 200], '/safe-to-stop': [503, 200, 200, 200], '/turn': [412, 200] })).toEqual({
      code: 0, stderr: '', asked: ['/safe-to-stop', '/ready', '/safe-to-stop', '/turn', '/ready', '/safe-to-stop', '/turn', '/safe-to-stop']
    })
  })

  it('goes on waiting if another pod has stopped before it got the turn', async () => {
    const { asked } = await runHook({ '/ready': [200], '/safe-to-stop': [200, 503, 200, 200], '/turn': [200, 200] })
    expect(asked.filter(path => path === '/turn')).toHaveLength(2)
  })

  it('does not wait for a node that stays unready', async () => { expect(await runHook({})).toMatchObject({ code: 0, stderr: '' }) })

  it.each([
    ['at its limit', { '/ready': [200, 200] }, '2', 'a group may lose its majority'],
    ['for a missing route', { '/safe-to-stop': [200], '/turn': [404] }, '240', '/turn has answered with the status 404'],
    ['for a limit that is no number', {}, '4m', 'Usage']
  ])('fails %s, and says why', async (_, statuses, seconds, message) => {
    expect(await runHook(statuses, seconds)).toMatchObject({ code: 1, stderr: expect.stringContaining(message) as string })
  })
})
