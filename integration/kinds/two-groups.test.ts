/** Two groups of one name and key meet. One waits, unless they can merge without losing a value. */
import { once } from 'node:events'
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import { execute, parseCommand } from '../../src/cli/args.js'
import { generateEncryptionKey } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from './kinds.js'
import type { Parsed } from '../../src/cli/command.js'
import type { BytesMirror, JoinOptions } from '../../src/index.js'
import type { Kind } from '../../test/docs/either-kind.js'

const NS = '/raft/twins'
const QUICK = { preset: 'local', timeouts: { request: 1_500 } } as const
const AUTO = { ...QUICK, bootstrap: { timeout: 200 } } as const
const encryptionKey = generateEncryptionKey()

async function startGroup (nodes: Nodes, kind: Kind, name: string, options: JoinOptions) {
  const node = await nodes.add(kind, name, { bootstrap: [] })
  const cluster = await node.join(NS, options)
  await cluster.ready(WAIT)
  const run = async (...argv: string[]): Promise<{ code: number, text: string }> => {
    const lines: string[] = []
    const parsed = parseCommand([...argv, '--data', join(nodes.directory, name)]) as Parsed
    const code = await execute(parsed, { signal: AbortSignal.timeout(50_000), output: { out: line => { lines.push(line) }, err: () => {} } })
    return { code, text: lines.join('\n') }
  }
  return { node, cluster, run, id: cluster.clusterId as string }
}

type Group = Awaited<ReturnType<typeof startGroup>>

/** A node of `spawnNode` cannot be told to dial, but its clients do. */
function connect (from: Group, to: Group): void { from.node.client('/raft/none', { peers: to.node.addresses() }).get('a').catch(() => {}) }

async function provisionalPair (nodes: Nodes, options: JoinOptions, write: (group: Group, side: string) => Promise<unknown>): Promise<Group[]> {
  const groups = [await startGroup(nodes, 'createNode', 'left', { ...AUTO, ...options }), await startGroup(nodes, 'createNode', 'right', { ...AUTO, ...options })]
  for (const [i, group] of groups.entries()) await write(group, ['left', 'right'][i])
  connect(groups[0], groups[1])
  return groups
}

const merged = async (groups: Group[]): Promise<void> => {
  await vi.waitFor(() => { expect(groups.map(({ cluster }) => cluster.members().length)).toEqual([2, 2]) }, WAIT)
}

it('a mirror has the keys of both groups after a merge', async () => {
  await using nodes = await Nodes.create()
  const mirrors: BytesMirror[] = []
  await merged(await provisionalPair(nodes, { encryptionKey }, async ({ cluster }, side) => {
    await cluster.set(`flags/${side}`, side)
    mirrors.push(await cluster.mirror({ prefix: 'flags/' }))
  }))
  for (const mirror of mirrors) await vi.waitFor(() => { expect([...mirror.keys()]).toEqual(['flags/left', 'flags/right']) }, WAIT)
})

it('no version of a configuration fits another value after a merge, and the follower of the absorbed log gets an error', async () => {
  await using nodes = await Nodes.create()
  const followed: Array<Promise<unknown>> = []
  const groups = await provisionalPair(nodes, { onSplit: 'winner' }, async ({ cluster }, side) => {
    await cluster.config('shop').batch([{ type: 'create', key: 'colour', value: side }, { type: 'create', key: side, value: 'old' }])
    await cluster.config('shop').update(side, 'new', { expectedVersion: 1 })
    await cluster.eventLog('l').append(side)
    const follower = cluster.eventLog('l').follow()
    await follower.next()
    followed.push(follower.next().then(({ value }) => Buffer.from(value.value).toString(), ({ name }: Error) => name))
  })
  await merged(groups)
  const [stays, gives] = groups[0].cluster.clusterId === groups[0].id ? ['left', 'right'] : ['right', 'left']
  const config = groups[0].cluster.config('shop')
  for (const key of ['colour', gives]) await expect(config.update(key, 'x', { expectedVersion: 1 })).rejects.toThrow('read it again')
  for (const [key, value] of [['colour', stays], [gives, 'new'], [stays, 'new']]) {
    const { version = 0 } = await config.get(key) ?? {}
    expect(Buffer.from((await config.getVersion(key, version)).value ?? '').toString()).toBe(value)
    const written = await config.update(key, 'x', { expectedVersion: version })
    expect(await config.get(key)).toMatchObject(written)
  }
  expect((await Promise.all(followed)).toSorted()).toEqual(['CompactedError', gives])
})

it.each(KINDS)('the younger of two established groups waits, and its holder loses the lock: %s', async kind => {
  await using nodes = await Nodes.create()
  const options = { ...QUICK, ...ALONE, encryptionKey }
  const [old, young] = [await startGroup(nodes, kind, 'old', options), await startGroup(nodes, kind, 'young', options)]
  const [kept, lost] = [await old.cluster.lock('invoices', { ttl: '3s' }), await young.cluster.lock('invoices', { ttl: '3s' })]
  await young.cluster.set('order', 'tea')
  const told = once(lost.signal, 'abort')
  connect(old, young)
  await told

  const refusal = { name: 'UnavailableError', message: expect.stringContaining(`waits, because cluster ${old.id}`) }
  await Promise.all([
    expect(young.cluster.set('order', 'coffee')).rejects.toMatchObject({ ...refusal, outcome: 'refused' }),
    expect(young.cluster.get('order')).rejects.toMatchObject(refusal),
    expect(young.cluster.barrier()).rejects.toMatchObject(refusal),
    expect(young.cluster.ready({ timeout: 300 })).rejects.toMatchObject(refusal)
  ])
  expect(await young.cluster.getText('order', { consistency: 'stale' })).toBe('tea')
  let bytes = 0
  for await (const piece of young.cluster.backup()) bytes += piece.byteLength
  expect(bytes).toBeGreaterThan(0)
  expect([young.cluster.stats().waitsFor, young.node.isReady(), await (await nodes.mount(young.node)).status('/ready')]).toEqual([old.id, false, 503])

  await old.cluster.set('order', 'milk')
  expect([kept.signal.aborted, old.cluster.stats().waitsFor, old.node.isReady()]).toEqual([false, undefined, true])
  const outside = await nodes.add(kind, 'outside', { bootstrap: young.node.addresses() })
  expect(await outside.client(NS, { encryptionKey }).getText('order')).toBe('milk')
})

it('an optional namespace that waits leaves the node ready, fails the status, and can be destroyed', async () => {
  await using nodes = await Nodes.create()
  const options = { ...QUICK, ...ALONE, optional: true }
  const [old, young] = [await startGroup(nodes, 'createNode', 'old', options), await startGroup(nodes, 'createNode', 'young', options)]
  connect(old, young)
  await vi.waitFor(() => { expect(young.cluster.stats().waitsFor).toBe(old.id) }, WAIT)
  expect(young.node.isReady()).toBe(true)
  expect(await young.run('status')).toEqual({ code: 1, text: expect.stringContaining(`waits, because cluster ${old.id}`) })
  expect((await young.run('status', NS)).text).toContain(`WAITING: ${NS} waits, because cluster ${old.id}`)
  await expect(young.run('ready', NS, '--timeout', '1s')).rejects.toThrow(`waits, because cluster ${old.id}`)
  await young.cluster.destroy()
  await old.cluster.set('key', 'value')
})

describe('two provisional groups', () => {
  it.each<[string, (group: Group, side: string) => Promise<unknown>]>([
    ['a key', async ({ cluster }, side) => await cluster.set('order/1', side)],
    ['a key of a configuration', async ({ cluster }, side) => await cluster.config('shop').create('colour', side)]
  ])('do not merge if %s has two values, and the younger one waits', async (_, write) => {
    await using nodes = await Nodes.create()
    const [old, young] = await provisionalPair(nodes, { encryptionKey }, write)
    const details: string[] = []
    for (const { cluster } of [old, young]) cluster.addEventListener('formation', ({ detail }) => { details.push(detail.detail) })
    await vi.waitFor(() => {
      expect(details.join()).toContain('merge only with the option onSplit')
      expect([old, young].map(({ cluster }) => cluster.stats().waitsFor)).toEqual([undefined, old.id])
    }, WAIT)
    await old.cluster.set('order/2', 'tea')
    expect([old, young].map(({ cluster }) => [cluster.clusterId, cluster.stats().pendingMerges])).toEqual([[old.id, undefined], [young.id, undefined]])
  })

  it.each(['ttl', 'lease'])('do not merge if the group that would stay has the same value with a %s', async how => {
    await using nodes = await Nodes.create()
    const groups = [await startGroup(nodes, 'createNode', 'left', AUTO), await startGroup(nodes, 'createNode', 'right', AUTO)]
    const [stays, gives] = groups.toSorted((a, b) => a.id < b.id ? -1 : 1)
    await gives.cluster.set('plan', 'pro')
    await stays.cluster.set('plan', 'pro', how === 'ttl' ? { ttl: '1h' } : { lease: (await stays.cluster.lease({ ttl: '1h' })).id })
    const details: string[] = []
    stays.cluster.addEventListener('formation', ({ detail }) => { details.push(detail.detail) })
    connect(stays, gives)
    await vi.waitFor(() => { expect(details.join()).toContain('different values for "plan"') }, WAIT)
  })

  it('merge if their common keys have the same values, also if a role shuts out other peers', async () => {
    await using nodes = await Nodes.create()
    const groups = await provisionalPair(nodes, { admission: () => true }, async ({ cluster }, side) => {
      await cluster.setRole('*', 'none')
      await cluster.set('code', '1234', { ttl: '1h' })
      await cluster.config('shop').create('colour', 'red', { metadata: { author: side } })
      await cluster.batch([{ type: 'set', key: 'both', value: 'same' }, { type: 'set', key: side, value: side }])
    })
    await merged(groups)
    expect(await groups[0].cluster.keys()).toEqual(['both', 'code', 'left', 'right'])
    await vi.waitFor(async () => { expect((await groups[0].run('status')).text).not.toContain('another group') }, WAIT)
    expect((await groups[0].run('status')).text).not.toContain('quarantine')
  })

  it('merge with onSplit, and the status fails until the quarantine is deleted', async () => {
    await using nodes = await Nodes.create()
    const groups = await provisionalPair(nodes, { onSplit: 'keep-both' }, async ({ cluster }, side) => await cluster.set('order/1', side))
    await merged(groups)
    const [stays, gave] = groups.toSorted((a, b) => a.id < b.id ? -1 : 1)
    expect(await stays.run('status')).toEqual({ code: 1, text: expect.stringContaining(`raftmesh quarantine ${NS}`) })
    expect((await stays.run('status', NS)).text).toMatch(/quarantine +1 rows/)
    const value = gave === groups[0] ? 'left' : 'right'
    expect(JSON.parse((await stays.run('quarantine', NS)).text)).toEqual({ clusterId: gave.id, key: 'order/1', value })
    await stays.run('quarantine', NS, '--delete')
    await vi.waitFor(async () => { expect((await stays.run('status')).code).toBe(0) }, WAIT)
    expect(await stays.cluster.keys()).toEqual(['order/1'])
  })
})

it('two provisional pools with different tenants become one', async () => {
  await using nodes = await Nodes.create()
  const sides = await Promise.all(['anna', 'ben'].map(async tenant => {
    const node = await nodes.add('createNode', tenant, { bootstrap: [] })
    const pool = await node.pool(NS, { encryptionKey, replicas: 1, directory: { preset: 'local', bootstrap: AUTO.bootstrap } })
    await (await pool.open(tenant)).set('name', tenant)
    return { node, pool }
  }))
  sides[0].node.client('/raft/none', { peers: sides[1].node.addresses() }).get('a').catch(() => {})
  await vi.waitFor(() => { expect(sides.map(({ node }) => node.raft.joined(NS)?.members().length)).toEqual([2, 2]) }, WAIT)
  expect(await (await sides[0].pool.client('ben')).getText('name')).toBe('ben')
  expect(await sides[0].node.raft.joined(NS)?.keys({ prefix: '\0merged/' })).toEqual([])
})
