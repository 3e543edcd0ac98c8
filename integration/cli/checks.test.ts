import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { execute, parseCommand } from '../../src/cli/args.js'
import { errorText } from '../../src/cli/output.js'
import { generateEncryptionKey, KeyRing } from '../../src/index.js'
import { JournaledStore } from '../../src/storage/node/journaled-store.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { Parsed } from '../../src/cli/command.js'

const NS = '/raft/checked'
const WAIT = { timeout: 30_000 }
const alone = { preset: 'local', bootstrap: { mode: 'force' } } as const

/** Runs a command on the node `name`. Returns its exit code, or the text of its error. */
async function runOn (nodes: LocalNodes, name: string, ...argv: string[]): Promise<number | string> {
  const parsed = parseCommand([...argv, '--data', join(nodes.directory, name)]) as Parsed
  return await execute(parsed, { signal: AbortSignal.timeout(50_000), output: { out: () => {}, err: () => {} } }).catch(errorText)
}

const run = async (nodes: LocalNodes, ...argv: string[]): Promise<number | string> => await runOn(nodes, 'a', ...argv)

/** Runs a command on the node `a`, and returns its standard output. */
async function printed (nodes: LocalNodes, ...argv: string[]): Promise<string> {
  const lines: string[] = []
  const parsed = parseCommand([...argv, '--data', join(nodes.directory, 'a')]) as Parsed
  await execute(parsed, { signal: AbortSignal.timeout(50_000), output: { out: line => { lines.push(line) }, err: () => {} } })
  return lines.join('\n')
}

it('status names the leader by its peer id if another member has its name, and keeps the name in JSON', async () => {
  await using nodes = await LocalNodes.start([])
  const [a, b] = [await nodes.add('a', { name: 'host' }), await nodes.add('b', { name: 'host' })]
  const cluster = await a.join(NS, alone)
  await cluster.ready(WAIT)
  expect(await printed(nodes, 'status')).toMatch(/\n\/raft\/checked +leader +host /)
  await b.join(NS, { preset: 'local', bootstrap: { mode: 'join' } })
  await expect.poll(() => cluster.members().map(({ name }) => name), WAIT).toEqual(['host', 'host'])
  expect(await printed(nodes, 'status')).toMatch(new RegExp(`\n${NS} +leader +${a.peerId.toString()} `))
  expect(JSON.parse(await printed(nodes, 'status', '--json'))).toMatchObject({ namespaces: [{ leaderName: 'host' }] })
})

it('the advice of leave keeps the other namespaces of the node, and its last copy', async () => {
  await using nodes = await LocalNodes.start(['a', 'b'])
  const [a, b] = nodes.all
  const [kept, shared] = await Promise.all(['/raft/kept', '/raft/shared', NS].map(async name => await a.join(name, alone)))
  await kept.set('key', 'value')
  expect(await run(nodes, 'leave', NS)).toMatch(/only voter.*"raftmesh destroy NS"/)
  expect(await run(nodes, 'destroy', NS, '--yes')).toBe(0)
  expect(await kept.get('key')).toBeDefined()

  await (await b.join('/raft/shared', { preset: 'local', bootstrap: { mode: 'join' } })).set('key', 'value')
  await expect.poll(() => shared.members(), WAIT).toHaveLength(2)
  expect(await printed(nodes, 'leave', '/raft/shared')).toContain('may be deleted, unless it has other namespaces')
  expect(await printed(nodes, 'leave', '/raft/kept', '--force')).toMatch(/keep its data.*last copy/)
})

it('a split fails status and ready of the command line, but the probe and ready() only in the group that waits', async () => {
  await using nodes = await LocalNodes.start(['a', 'b'])
  const [a, b] = nodes.all
  const older = await a.join(NS, alone)
  await older.set('key', 'value')
  const younger = await b.join(NS, alone)
  await expect.poll(() => older.stats().otherGroups, WAIT).toHaveLength(1)
  await expect.poll(() => younger.stats().waitsFor, WAIT).toBe(older.clusterId)

  await older.ready(WAIT)
  expect(a.isReady()).toBe(true)
  expect(await runOn(nodes, 'a', 'status')).toBe(1)
  expect(await runOn(nodes, 'a', 'ready', '--timeout', '2s')).toContain('2 groups are named')

  await expect(younger.ready({ timeout: 1 })).rejects.toThrow('waits, because cluster')
  expect(b.isReady()).toBe(false)
  expect(await runOn(nodes, 'b', 'status')).toBe(1)
  expect(await runOn(nodes, 'b', 'ready', '--timeout', '2s')).toContain('waits, because cluster')
})

it('a key rotation fails ready and ready(), but neither the probe nor status', async () => {
  await using nodes = await LocalNodes.start(['a'])
  const [old, next] = [generateEncryptionKey(), generateEncryptionKey()]
  const [ring, keyFile] = [new KeyRing({ keys: [old, next] }), join(nodes.directory, 'key')]
  await writeFile(keyFile, `${next}\n${old}`, { mode: 0o600 })
  const cluster = await nodes.all[0].join(NS, { ...alone, encryptionKey: ring })
  await cluster.set('key', 'value')
  const gate = Promise.withResolvers<void>()
  const { compact } = JournaledStore.prototype
  using held = vi.spyOn(JournaledStore.prototype, 'compact')
  held.mockImplementation(async function (this: JournaledStore, ...args) {
    await gate.promise
    await compact.apply(this, args)
  })
  try {
    ring.use(new KeyRing(next).current.id)
    await expect.poll(() => held.mock.calls.length, WAIT).toBeGreaterThan(0)
    await expect(cluster.ready({ timeout: 1 })).rejects.toThrow('is being encrypted')
    expect(await run(nodes, 'ready', '--key-file', keyFile, '--timeout', '2s')).toContain('is being encrypted')
    expect(nodes.all[0].isReady()).toBe(true)
    expect(await run(nodes, 'status', '--key-file', keyFile)).toBe(0)
  } finally {
    gate.resolve()
  }
  expect(await run(nodes, 'ready', '--key-file', keyFile)).toBe(0)
})

it('ready gives its reason once while one of three voters is down', async () => {
  await using nodes = await LocalNodes.start(['a', 'b', 'c'])
  const cluster = await nodes.all[0].join(NS, alone)
  for (const node of nodes.all.slice(1)) await (await node.join(NS, { preset: 'local', bootstrap: { mode: 'join' } })).waitForLeader()
  await expect.poll(() => cluster.stats().faultTolerance, WAIT).toBe(1)
  await nodes.all[2].stop()
  await expect.poll(() => cluster.stats(), WAIT).toMatchObject({ leader: expect.any(String), faultTolerance: 0 })
  for (const text of await Promise.all([[], [NS], [NS, '--json']].map(async argv => await run(nodes, 'ready', ...argv, '--timeout', '3s')))) {
    expect(text).toMatch(/^\/raft\/checked is not ready after \d+ ms: no voter may fail now/)
    expect(String(text).match(/no voter may fail|gave up/g)).toHaveLength(1)
  }
})

it('commands give their reason once while the group has not formed', async () => {
  await using nodes = await LocalNodes.start(['a'])
  await nodes.all[0].join(NS, { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } })
  const commands = [['ready'], ['members', NS], ['get', NS, 'key'], ['leave', NS]]
  for (const text of await Promise.all(commands.map(async argv => await run(nodes, ...argv, '--timeout', '2s')))) {
    expect(String(text).match(/has not formed/g), String(text)).toHaveLength(1)
  }
})
