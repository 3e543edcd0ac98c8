import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { ConflictError, createNode, generateEncryptionKey } from '../../../src/index.js'
import { spawnNode } from '../../../src/spawn/index.js'
import { CliNode, runCli } from '../../support/cli-process.js'
import { eventually, expectOrders, expectOrdersWaiting, listen, NS, Site, soon, takeOrders } from '../../support/site.js'
import type { Cluster, RaftNode } from '../../../src/index.js'

describe('a node that was recovered, and starts while the old group works', { timeout: 180_000 }, () => {
  it.each([
    ['without a key', {}, createNode],
    ['with a key, in a process of its own', { encryptionKey: generateEncryptionKey() }, spawnNode as unknown as typeof createNode]
  ])('serves nothing until it is told to join that group: %s', async (_, key, create) => {
    await using site = await Site.open({ replaceAfter: 2_000, ...key })
    const { old, recovered } = await site.outage()
    const [a] = await site.group(['a', 'b'])
    const d = await site.join('d', ['a'])
    await eventually(() => { expect(a.members().find(({ peer }) => peer.equals(site.node('d').peerId))?.voter).toBe(true) })
    await takeOrders(d)

    const refusal = { name: ConflictError.name, message: expect.stringMatching(`old group at work.*${old}.*insist.*${recovered}`) }
    await expect(site.join('c', ['a'], {}, create)).rejects.toMatchObject(refusal)
    expect(site.node('c').isReady()).toBe(false)
    await expect(site.join('c', [], {}, create), 'also where it reaches nobody').rejects.toMatchObject(refusal)
    expect(a.stats().otherGroups ?? []).toEqual([])

    await expectOrders(await site.join('c', ['a'], { clusterId: old }, create), old)
    await expectOrders(await site.join('c', ['a'], {}, create), old)
    await expectOrders(a, old)
  })

  it('finds the group through an entry node, although it knows none of its members', async () => {
    await using site = await Site.open({ minVoters: 1 })
    const { old } = await site.outage()
    const [a, b] = await site.group(['a', 'b'])
    await site.start('entry', ['a'])
    const d = await site.join('d', ['entry'])
    await d.waitForLeader(soon())
    const c = a.members().find(({ peer }) => !['a', 'b', 'd'].some(name => peer.equals(site.node(name).peerId)))
    await a.removeServer(String(c?.peer), { force: true })
    for (const cluster of [a, b]) await cluster.leave({ timeout: 60_000 })
    await site.stop('a', 'b')
    await takeOrders(d)
    await expect(site.join('c', ['entry'])).rejects.toThrow(/old group at work/)
    await expectOrders(d, old)
  })

  it('replaces that group if the operator insists at once, and starts without the option afterwards', async () => {
    await using site = await Site.open()
    const { recovered } = await site.outage()
    const members = await site.group(['a', 'b'])
    await expect(site.join('c', ['a'])).rejects.toThrow(ConflictError)
    await site.join('c', ['a'], { clusterId: recovered })
    await eventually(() => { expect(members.map(cluster => [cluster.clusterId, cluster.leader() !== undefined])).toEqual([[recovered, true], [recovered, true]]) })
    expect(await (await site.join('c', ['a'])).getText('before')).toBe('kept')
  })

  it('serves nothing if another recovery has replaced the old group', async () => {
    await using site = await Site.open()
    const { recovered } = await site.outage()
    await site.recover('a')
    await takeOrders(await site.join('c'))
    await expect(site.join('a', ['c'])).rejects.toThrow(`cluster ${recovered} has taken over`)
    await expectOrders(await site.join('a', ['c'], { clusterId: recovered }), recovered)
  })

  it('ends "raftmesh start" only if the node has no other namespace', async () => {
    await using site = await Site.open()
    await site.outage()
    await site.group(['a', 'b'])
    const args = ['--join', String(site.node('a').addresses()[0]), '--namespace', NS]
    const dataDir = join(site.directory, 'c')
    expect(await runCli(['start', '--data', dataDir, ...args])).toMatchObject({ code: 1, err: expect.stringContaining('old group at work') })

    const node = new CliNode(dataDir, [...args, '--namespace', '/raft/other', '--bootstrap-mode', 'force'])
    try {
      expect((await node.until(({ event }) => event === 'failed')).error).toMatch(/old group at work.*no other --namespace/)
      expect((await runCli(['set', '/raft/other', 'key', 'value', '--data', dataDir])).code).toBe(0)
      expect(await runCli(['status', '--data', dataDir])).toMatchObject({ code: 1, out: expect.stringContaining('old group at work') })
    } finally {
      await node.kill()
    }
  })

  it('serves beside an earlier recovery that the old group has declined', async () => {
    await using site = await Site.open()
    const [a] = await site.group(['a', 'b', 'c'])
    await a.ready({ timeout: 60_000 })
    await site.stop('a', 'b', 'c')
    const members = await site.group(['a', 'b'])
    const first = await site.recover('c')
    await takeOrders(members[0])
    const said = members.map(listen)
    await site.join('c', ['a'], { clusterId: first })
    await eventually(() => { for (const text of said) expect(text()).toContain('has declined to give way') })
    await site.stop('a', 'b')
    const second = await site.recover('a')
    await expectOrders(await site.join('a', ['c']), second)
  })

  it('is not recovered a second time before it has served', async () => {
    await using site = await Site.open()
    const { recovered } = await site.outage()
    await expect(site.recover('c')).rejects.toThrow(new RegExp(`recovered on this node already.*--cluster ${recovered}`))
  })

  it('does the same for the directory of a pool', async () => {
    await using site = await Site.open()
    const [POOL, names] = ['/raft/tenants', ['a', 'b', 'c']]
    const open = async (some: string[]): Promise<Array<Awaited<ReturnType<RaftNode['pool']>>>> => {
      for (const [i, name] of some.entries()) await site.start(name, some.slice(0, Math.min(i, 1)))
      return await Promise.all(some.map(async name => await site.node(name).pool(POOL, { directory: { bootstrap: { mode: 'expect', expect: 3 } } })))
    }
    const [first] = await open(names)
    await first.ready({ timeout: 60_000 })
    await (await first.open('anna', { create: true })).set('plan', 'free')
    await site.stop(...names)
    await site.recover('c', POOL)
    const [working] = await open(['a', 'b'])
    await (await working.open('anna', soon())).set('plan', 'paid', soon())

    const { message } = await (await site.start('c', ['a'])).pool(POOL).then(() => new Error('it serves'), (error: Error) => error)
    const [, clusterId] = /directory\.clusterId \(--pool-cluster\) (\w+)/.exec(message) ?? []
    expect(clusterId, message).toBeDefined()
    for (const directory of [{ clusterId }, {}]) {
      const pool = await (await site.start('c', ['a'])).pool(POOL, { directory })
      await pool.ready({ timeout: 60_000 })
      expect(await (await pool.open('anna')).getText('plan')).toBe('paid')
    }
  })
})

it('a recovered node finds old nodes that return at their addresses, although they do not know its new one', async () => {
  await using site = await Site.open()
  const port = await findFreePorts()
  for (const [i, name] of ['a', 'b'].entries()) site.listen.set(name, [`/ip4/127.0.0.1/tcp/${port + i}`])
  const { recovered } = await site.outage()
  await site.join('c')
  const members = [await site.join('a'), await site.join('b')]
  await eventually(() => { expect(members.map(cluster => cluster.clusterId)).toEqual([recovered, recovered]) })
}, 120_000)

it('the id of the old group, left in the options of a node that has moved, does not make it leave the recovered group', async () => {
  await using site = await Site.open()
  const { old, recovered } = await site.outage()
  await takeOrders(await site.join('c'))
  const a = await site.join('a', ['c'], { clusterId: old })
  await eventually(() => { expect([a.clusterId, a.state()]).toEqual([recovered, 'follower']) })
  await expectOrders(await site.join('a', ['c'], { clusterId: old }), recovered)
  // The operator can still choose that group on purpose.
  await site.join('a', ['c'])
  expect((await site.join('a', [], { clusterId: old })).clusterId).toBe(old)
}, 120_000)

describe('groups with onSplit', { timeout: 120_000 }, () => {
  /** Leaves the backup `night`, and then finishes the jobs that it contains. */
  async function production (site: Site): Promise<Cluster> {
    const [cluster] = await site.group(['a'])
    await cluster.set('deleted', 'x')
    for (let i = 0; i < 5; i++) await Promise.all([cluster.queue('jobs').push(`job ${i}`), cluster.eventLog('events').append(`event ${i}`)])
    await site.backup(cluster, 'night')
    for (const item of await cluster.queue('jobs').pop({ limit: 5 })) await item.ack()
    await cluster.delete('deleted')
    return cluster
  }

  async function expectApart (site: Site, groups: Record<string, Cluster>): Promise<void> {
    const clusters = Object.values(groups)
    const [ids, said] = [clusters.map(({ clusterId }) => clusterId), clusters.map(listen)]
    await site.introduce(...Object.keys(groups) as [string, string])
    const refusals = ids.toReversed().map(id => expect.stringContaining(`${id} has the same name: both have data of the same earlier group`))
    await eventually(() => { expect(said.map(text => text())).toEqual(refusals) })
    expect(clusters.map(({ clusterId }) => clusterId)).toEqual(ids)
    for (const [i, cluster] of clusters.entries()) expect(cluster.stats().otherGroups?.map(({ clusterId }) => clusterId)).toContain(ids[1 - i])
  }

  it('do not merge if one is the restored backup of the other', async () => {
    await using site = await Site.open({ onSplit: 'keep-both' })
    const a = await production(site)
    await site.restore('night', 'b')
    await expectApart(site, { a, b: await site.join('b') })
    expect([await a.queue('jobs').pop(), (await a.eventLog('events').read()).length, await a.get('deleted')]).toEqual([[], 5, undefined])
  })

  it('do not merge if the backup has passed through other names', async () => {
    await using site = await Site.open({ onSplit: 'keep-both' })
    const a = await production(site)
    await site.restore('night', 'drill', '/raft/drill')
    await site.backup(await (await site.start('drill')).join('/raft/drill'), 'of the drill')
    await site.restore('of the drill', 'b')
    await expectApart(site, { a, b: await site.join('b') })
  })

  it('keep the data of a third group that has merged into an old group since its recovery', async () => {
    await using site = await Site.open({ onSplit: 'keep-both' })
    const { old } = await site.outage()
    await site.join('c')
    const [a] = await site.group(['a', 'b'])
    // A provisional group always gives way.
    const third = await site.join('third', [], { bootstrap: { mode: 'auto', timeout: 500 } })
    await takeOrders(third)
    await site.introduce('a', 'third')
    await eventually(() => { expect(third.clusterId).toBe(old) })
    const said = listen(a)
    await site.introduce('a', 'c')
    await eventually(() => { expect(said()).toContain('both stay until you decide') })
    await expectOrdersWaiting(a, old)
  })

  it('merge if they were founded apart, and the result merges with a backup of neither', async () => {
    await using site = await Site.open({ onSplit: 'keep-both' })
    const [a, [b]] = [await production(site), await site.group(['b'])]
    await b.set('of b', 'x')
    await site.backup(b, 'of b')
    await site.introduce('a', 'b')
    await eventually(() => { expect(a.clusterId).toBe(b.clusterId) })
    expect(await a.getText('of b')).toBe('x')
    for (const file of ['night', 'of b']) {
      await site.restore(file, file + ' restored')
      await expectApart(site, { a, [file + ' restored']: await site.join(file + ' restored') })
      await site.stop(file + ' restored')
    }
  })
})
