/** The versions and names of keys that a program gets must name what it has seen, and nothing else. */
import { expect, it, vi } from 'vitest'
import { parseCommand } from '../../src/cli/args.js'
import { listKeys } from '../../src/cli/commands/kv.js'
import { ConflictError, InvalidArgumentError } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from './kinds.js'
import type { Parsed } from '../../src/cli/command.js'
import type { Client } from '../../src/index.js'

const NS = '/raft/names'

it.each(KINDS)('a version or a listed name reaches only what the program has seen: %s', async kind => {
  await using nodes = await Nodes.create()
  const cluster = await (await nodes.add(kind, 'a', { bootstrap: [] })).join(NS, { ...ALONE, preset: 'local' })

  await cluster.set('claim', 'A', { ttl: '1ms' })
  await vi.waitFor(async () => { await cluster.set('claim', 'B', { version: 0 }) }, WAIT)
  await expect(cluster.set('claim', 'A', { version: 1 })).rejects.toThrow(ConflictError)
  await expect(cluster.delete('claim', { version: 1 })).rejects.toThrow(ConflictError)
  expect(await cluster.delete('claim', { version: (await cluster.read('claim')).row?.version })).toMatchObject({ deleted: 1 })

  const job = { name: 'j', schedule: '0 7 * * *', delivery: 'at-least-once' } as const
  const { version } = await cluster.cron.add(job)
  await cluster.cron.remove('j', { version })
  const again = await cluster.cron.add(job)
  await expect(cluster.cron.remove('j', { version })).rejects.toThrow(ConflictError)
  expect((await cluster.cron.pause('j', { version: again.version })).version).toBe((await cluster.cron.get('j'))?.version)

  const json = cluster.json<number>()
  await Promise.all(Array.from({ length: 140 }, async (_, value) => await json.txn({ then: [{ type: 'append', prefix: 'q/', value }] })))
  const names = await cluster.keys({ prefix: 'q/' })
  expect(await json.get(names[138])).toBe(138)
  expect(await cluster.keys({ prefix: 'q/', after: names[138] })).toEqual([names[139]])

  const binary = Uint8Array.of(0x62, 0x80)
  await using watch = await json.watch({ prefix: 'b' })
  await json.set(binary, 1)
  await json.set('b\ufffd', 2)
  await expect(cluster.keys({ prefix: 'b' })).rejects.toThrow(/is not UTF-8.*rows\(/)
  expect(await cluster.keys({ prefix: 'b', after: binary })).toEqual(['b\ufffd'])
  const { rows: [first, second] } = await json.scan({ prefix: 'b' })
  const [event] = await watch.nextBatch()
  expect([first.value, [...first.keyBytes], [...event.keyBytes], second.key]).toEqual([1, [...binary], [...binary], 'b\ufffd'])
  for (const found of [first, event]) expect(() => found.key).toThrow(InvalidArgumentError)

  const list = async (json: boolean, ...more: string[]): Promise<unknown[]> => {
    const lines: string[] = []
    const output = { out: (line: string) => { lines.push(line) }, err: (line: string) => { lines.push(`! ${line}`) } }
    const context = { signal: new AbortController().signal, output, json, node: '', startedAt: 0 }
    return [await listKeys(cluster as unknown as Client, parseCommand(['keys', NS, '--prefix', 'b', ...more]) as Parsed, context), ...lines]
  }
  expect(await list(false)).toEqual([1, 'b\ufffd', expect.stringMatching(/^! The list lacks 1 of 2 keys/)])
  expect(await list(true)).toEqual([0, '[{"keyBase64":"YoA="},"b\ufffd"]'])
  expect(await list(true, '--limit', '1')).toEqual([0, '[{"keyBase64":"YoA="}]'])
})

it('after a merge, no version that the other group has shown matches another value', async () => {
  await using nodes = await Nodes.create()
  const groups = []
  for (const name of ['left', 'right']) {
    const node = await nodes.add(KINDS[0], name, { bootstrap: [] })
    const cluster = await node.join(NS, { ...ALONE, preset: 'local', onSplit: 'keep-both' })
    for (const key of ['both', name, name]) await cluster.set(key, name)
    await cluster.set('equal', 'x')
    groups.push({ node, cluster, name, id: String(cluster.clusterId) })
  }
  const [stays, gives] = groups.sort((a, b) => a.id < b.id ? -1 : 1)
  stays.node.client('/raft/none', { peers: gives.node.addresses() }).get('a').catch(() => {})
  await vi.waitFor(() => { expect([gives.cluster.clusterId, gives.cluster.members().length]).toEqual([stays.id, 2]) }, WAIT)

  for (const key of ['both', gives.name]) await expect(gives.cluster.set(key, 'late', { version: 1 })).rejects.toThrow(ConflictError)
  expect(await gives.cluster.getText('both')).toBe(stays.name)
  await gives.cluster.set('equal', 'y', { version: 1 })
  expect((await gives.cluster.read('equal')).row?.version).toBeGreaterThan(1_000_000)
})
