import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, truncate } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { openBackups } from '../../../src/index.js'
import { B, sampleBackup } from '../../../test/backup/store/sample-backups.js'
import { programPath } from '../../../test/support/program.js'
import { CliNode, launchCli, runCli } from '../../support/cli-process.js'
import { missingSeaweed, Seaweed } from '../../support/seaweed.js'
import type { ListedBackup, StoredBackup } from '../../../src/index.js'
import type { CliResult } from '../../support/cli-process.js'

const NS = '/raft/orders'
const missing = missingSeaweed()

let root: string
let key: string[]
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'raftmesh-places-'))
  key = ['--key-file', join(root, 'key')]
  succeeded(await runCli(['keygen', '--out', key[1]]))
})
afterEach(async () => {
  vi.unstubAllEnvs()
  await rm(root, { recursive: true })
})

function succeeded (result: CliResult): string {
  expect(result, result.err).toMatchObject({ code: 0 })
  return result.out
}

/** Starts the only node of a group, and lets `use` run commands on it. */
async function withNode<T> (name: string, use: (run: (...args: string[]) => Promise<string>) => Promise<T>): Promise<T> {
  const flags = ['--namespace', NS, '--listen', '/ip4/127.0.0.1/tcp/0', '--mdns=off', '--bootstrap-mode', 'force', ...key]
  const node = new CliNode(join(root, name), flags)
  try {
    await node.addresses()
    const run = async (...args: string[]): Promise<string> => succeeded(await node.run(...args, ...key))
    await run('ready', NS)
    return await use(run)
  } finally {
    await node.kill()
  }
}

it('streams a backup through standard output and input', async () => {
  const [data, restored] = [join(root, 'first'), join(root, 'restored')]
  await withNode('first', async run => {
    await run('set', NS, 'colour', 'green')
    const writer = launchCli(['backup', NS, '-', '--data', data, ...key])
    const restore = [programPath('src/cli/main.js'), 'restore', '-', '--namespace', NS, '--data', restored, ...key]
    const reader = spawn(process.execPath, restore, { stdio: [writer.stdout, 'ignore', 'inherit'] })
    expect(await Promise.all([writer, reader].map(async child => await once(child, 'exit')))).toEqual([[0, null], [0, null]])
  })
  expect(await withNode('restored', async run => await run('get', NS, 'colour'))).toContain('green')
})

async function backUpTwice (place: string): Promise<StoredBackup[]> {
  return await withNode('first', async run => {
    const backups: StoredBackup[] = []
    for (const value of ['old', 'new']) {
      await run('set', NS, 'colour', value)
      backups.push(JSON.parse(await run('backup', NS, '--to', place, '--json')) as StoredBackup)
    }
    return backups
  })
}

const restore = async (name: string, ...args: string[]): Promise<CliResult> => {
  return await runCli(['restore', '--namespace', NS, '--data', join(root, name), ...key, ...args])
}

it('lists, verifies and restores the backups in a directory, and lets the operator choose', async () => {
  const place = join(root, 'backups')
  const from = ['--from', place]
  const [old, newest] = await backUpTwice(place)
  expect(succeeded(await runCli(['backup', 'ls', ...from])).split('\n')).toHaveLength(3)
  expect(succeeded(await runCli(['backup', 'verify', join(place, old.path), ...key]))).toContain(`ok, ${NS} of ${old.createdAt}`)
  expect(await runCli(['backup', 'verify', ...from])).toMatchObject({ code: 1, out: expect.stringContaining('is sealed with key') as string })
  expect((await runCli(['backup', 'verify', ...from, '-n', '/raft/none'])).code).toBe(1)

  await openBackups(place).add(sampleBackup({ namespace: NS, clusterId: B }))
  expect((await runCli(['backup', 'ls', ...from])).err).toContain(`Several groups have backups of ${NS}`)
  expect(await restore('second', ...from)).toMatchObject({ code: 1, err: expect.stringContaining('Choose one by its cluster id (--cluster ID)') as string })

  await truncate(join(place, newest.path), newest.bytes - 1)
  const chosen = [...from, '--cluster', old.clusterId.slice(0, 12)]
  const verified = await runCli(['backup', 'verify', ...chosen, ...key, '--all', '--json'])
  expect(verified.code).toBe(1)
  expect(verified.out.split('\n').map(line => JSON.parse(line) as unknown)).toMatchObject([{ path: newest.path, ok: false }, { ...old, ok: true }])
  const advice = expect.stringContaining(`--backup ${basename(old.path)}`) as string
  expect(await restore('second', ...chosen)).toMatchObject({ code: 1, err: advice })
  succeeded(await restore('second', ...from, '--backup', basename(old.path)))
  await withNode('second', async run => {
    expect(await run('get', NS, 'colour')).toBe('old')
    await run('backup', NS, '--to', place)
    await run('backup', NS, join(root, 'single.backup'))
  })
  const listed = JSON.parse(succeeded(await runCli(['backup', 'ls', ...from, '--newest', '--json']))) as ListedBackup[]
  expect(listed.map(({ standing }) => standing)).toEqual(['current', 'replaced', 'replaced'])
  expect(succeeded(await restore('third', join(root, 'single.backup')))).toContain(`restored ${NS}`)
  const renamed = await runCli(['restore', ...from, '--source', NS, '-n', '/raft/copy', '--data', join(root, 'third'), ...key, '--json'])
  expect(JSON.parse(succeeded(renamed))).toMatchObject({ namespace: '/raft/copy', from: { clusterId: listed[0].clusterId } })

  for (const args of [[], ['file', ...from], ['file', '--cluster', B], [place], [...from, '--backup', '']]) {
    expect((await restore('unused', ...args)).code).toBe(2)
  }
})

it.skipIf(missing !== undefined)(`restores from a bucket${missing === undefined ? '' : ` (skipped: ${missing})`}`, async () => {
  const server = await Seaweed.start()
  onTestFinished(async () => { await server[Symbol.asyncDispose]() })
  for (const [name, value] of Object.entries({ ...server.env, AWS_SESSION_TOKEN: '' })) vi.stubEnv(name, value)
  const place = server.url('production')
  const [, newest] = await backUpTwice(place)
  expect(await openBackups(place).newest(NS)).toMatchObject(newest)
  succeeded(await runCli(['backup', 'verify', '--from', place, '--all', ...key]))
  succeeded(await restore('second', '--from', place))
  expect(await withNode('second', async run => await run('get', NS, 'colour'))).toBe('new')
})
