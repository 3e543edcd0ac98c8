/** Rolling updates that add and drop an optional namespace or pool. Each step acts on "ready" and "safe to stop", as a platform does. */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { EncryptionKeyError } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from './kinds.js'
import { encryptionKey, JOIN, MAIL, OPTIONAL, PLAIN, Replicas, SHOP, TENANTS, THREE, withMail } from './replicas.js'
import type { AnyNode } from './kinds.js'
import type { Version } from './replicas.js'
import type { Pool } from '../../src/index.js'

describe.each(KINDS)('replicas of %s', kind => {
  it('add an optional namespace, roll back, and try again', async () => {
    await using replicas = await Replicas.start(kind, PLAIN)
    await replicas.roll(OPTIONAL, [2, 1])
    await replicas.roll(PLAIN, [2, 1])
    await replicas.roll(OPTIONAL, [2])
    const written = replicas.cluster(2).set('first', 'mail')
    await replicas.roll(OPTIONAL, [1, 0])
    await written
    expect(await replicas.cluster(0).getText('first')).toBe('mail')
  })

  it('drop an optional namespace, and get its data back with the next version', async () => {
    await using replicas = await Replicas.start(kind, OPTIONAL)
    await replicas.cluster(0).set('first', 'mail')
    await replicas.roll(PLAIN, [2, 1])
    // The last replica that has it is ready without a leader, also after a crash.
    await vi.waitFor(() => { expect(replicas.cluster(0).leader()).toBeUndefined() }, WAIT)
    expect(replicas.all[0].isReady()).toBe(true)
    await replicas.roll(OPTIONAL, [0])
    await replicas.roll(PLAIN, [0])

    await replicas.roll(withMail({ ...JOIN, optional: true }), [2])
    const read = replicas.cluster(2).getText('first')
    await replicas.roll(withMail({ ...JOIN, optional: true }), [1, 0])
    expect(await read).toBe('mail')
  })

  it('are not ready without the option, and say which nodes run without the namespace', { tags: 'release' }, async () => {
    await using replicas = await Replicas.start(kind, PLAIN)
    const advice = /Nodes .*12D3.* and .*12D3.* run without \/raft\/mail.*open \/raft\/mail with optional: true/
    await replicas.all[2].shutdown()
    await replicas.start(2, withMail(THREE))
    await vi.waitFor(() => { expect(replicas.warnings.join('\n')).toMatch(advice) }, WAIT)
    expect(replicas.all[2].isReady()).toBe(false)
    const http = await replicas.nodes.mount(replicas.all[2], { namespaces: [SHOP, MAIL] })
    expect(await (await http.call('/ready')).text()).toMatch(/run without \/raft\/mail.*open \/raft\/mail with optional: true/)

    await Promise.all([0, 1].map(async i => await withMail(THREE)(replicas.all[i])))
    await replicas.cluster(2).ready()
    await Promise.all([0, 1].map(async i => { await replicas.cluster(i).close() }))
    await replicas.all[2].shutdown()
    replicas.warnings.length = 0
    await replicas.start(2, withMail(THREE))
    await vi.waitFor(() => { expect(replicas.warnings.join('\n')).toMatch(advice) }, WAIT)
    expect(replicas.all[2].isReady()).toBe(false)
  })

  it('wait for an optional namespace that has a group, also if that is only on disks', { tags: 'release' }, async () => {
    await using replicas = await Replicas.start(kind, OPTIONAL)
    await replicas.cluster(0).set('first', 'mail')
    await replicas.roll(PLAIN)
    await replicas.start(3, OPTIONAL)
    const holder = replicas.all[0].peerId.toString()
    await vi.waitFor(() => { expect(replicas.warnings.join('\n')).toMatch(new RegExp(`${holder}.* have the data of ${MAIL}, but run without it`)) }, WAIT)
    await replicas.cluster(3, SHOP).ready()
    expect(replicas.all[3].isReady()).toBe(false)

    await Promise.all([0, 1, 2].map(async i => await OPTIONAL(replicas.all[i])))
    await vi.waitFor(() => { expect(replicas.all[3].isReady()).toBe(true) }, { ...WAIT, interval: 1 })
    expect(await replicas.cluster(3).getText('first', { consistency: 'stale' })).toBe('mail')
  })

  it('are not safe to stop while a voter of an optional namespace is down', async () => {
    await using replicas = await Replicas.start(kind, OPTIONAL)
    await replicas.cluster(0).ready()
    await replicas.all[2].stop()
    await vi.waitFor(async () => { expect((await replicas.all[0].safeToStop()).reasons).toHaveProperty([MAIL]) }, WAIT)
    await replicas.cluster(1).close()
    expect((await replicas.all[0].safeToStop()).reasons).toHaveProperty([MAIL])
    await replicas.start(2, PLAIN)
    await replicas.whenSafe(0)
  })

  it.each([
    ['no key', {}, EncryptionKeyError], ['an unset key', { encryptionKey: undefined }, 'encryptionKey is undefined'],
    ['a wrong key', { encryptionKey: randomBytes(32) }, EncryptionKeyError], ['a malformed key', { encryptionKey: 'short' }, EncryptionKeyError]
  ])('do not get ready after a join of an optional namespace with %s, until it is joined', { tags: 'release' }, async (_, key, error) => {
    await using nodes = await Nodes.create()
    await (await nodes.add('createNode', 'old')).join(MAIL, { encryptionKey, ...ALONE })
    const node = await nodes.add(kind, 'new')
    await (await node.join(SHOP, ALONE)).set('a', '1')
    await expect(node.join(MAIL, { bootstrap: JOIN.bootstrap, ...key, optional: true })).rejects.toThrow(error)
    expect(node.isReady()).toBe(false)
    await node.join(MAIL, { ...JOIN, optional: true })
    await vi.waitFor(() => { expect(node.isReady()).toBe(true) }, WAIT)
  })

  it('are not excused before a majority of their bootstrap addresses has answered', { tags: 'release' }, async () => {
    await using nodes = await Nodes.create()
    const gone = await nodes.add('createNode', 'gone')
    const [address] = gone.addresses()
    await gone.stop()
    const node = await nodes.add(kind, 'alone', { bootstrap: [address] })
    await node.join(MAIL, { ...THREE, optional: true })
    // Nothing happens that a test could wait for.
    await sleep(1_000)
    expect(node.isReady()).toBe(false)
    await nodes.add('createNode', 'gone', { listen: [address.toString().replace(/\/p2p\/.*/, '')], bootstrap: node.addresses() })
    await vi.waitFor(() => { expect(node.isReady()).toBe(true) }, WAIT)
  })
})

it.each(KINDS)('%s adds an optional pool, drops it, and adds it again', { tags: 'release' }, async kind => {
  const pools = new Map<AnyNode, Pool>()
  const withPool: Version = async node => {
    pools.set(node, await node.pool(TENANTS, { encryptionKey, optional: true, directory: { bootstrap: THREE.bootstrap } }))
  }
  await using replicas = await Replicas.start(kind, PLAIN)
  await replicas.roll(withPool)
  await pools.get(replicas.all[0])!.ready()
  await (await pools.get(replicas.all[0])!.open('acme')).set('plan', 'gold')
  await pools.get(replicas.all[0])!.ready()
  await replicas.roll(PLAIN)
  await replicas.roll(withPool, [2])
  const opened = pools.get(replicas.all[2])!.open('acme', { create: false })
  const listed = pools.get(replicas.all[2])!.list()
  // A wrong call does not wait for the directory.
  await expect(pools.get(replicas.all[2])!.find('no name')).rejects.toMatchObject({ name: 'InvalidNamespaceError' })
  await replicas.roll(withPool, [1, 0])
  expect(await listed).toMatchObject([{ name: 'acme' }])
  expect(await (await opened).getText('plan')).toBe('gold')
})

it('is not safe to stop if a voter runs without an optional namespace, and on an empty disk', async () => {
  await using replicas = await Replicas.start('createNode', OPTIONAL, { hasVolumes: false })
  await replicas.cluster(0).ready()
  await replicas.roll(PLAIN, [2])
  await replicas.cluster(0, SHOP).ready()
  await vi.waitFor(async () => { expect((await replicas.all[1].safeToStop()).reasons[MAIL]).toContain('destroy it first') }, WAIT)
})
