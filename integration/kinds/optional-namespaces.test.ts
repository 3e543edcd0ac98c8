/** Rolling updates that add and drop an optional namespace or pool. Each step acts on "ready" and "safe to stop", as a platform does. */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { EncryptionKeyError } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { ALONE, Nodes, WAIT } from './kinds.js'
import type { AnyNode } from './kinds.js'
import type { Cluster, JoinOptions, Pool } from '../../src/index.js'
import type { Kind } from '../../test/docs/either-kind.js'

const [SHOP, MAIL, TENANTS] = ['/raft/shop', '/raft/mail', '/raft/tenants']
const encryptionKey = randomBytes(32)
const THREE = { encryptionKey, bootstrap: { mode: 'expect', expect: 3 } } as const
const JOIN = { encryptionKey, bootstrap: { mode: 'join' } } as const

/** A version of the application opens what it has beside the shop. */
type Version = (node: AnyNode) => Promise<unknown>
const PLAIN: Version = async () => {}
const withMail = (options: JoinOptions): Version => async node => await node.join(MAIL, options)
const OPTIONAL = withMail({ ...THREE, optional: true })

/** Three replicas with lasting disks and addresses. */
class Replicas implements AsyncDisposable {
  readonly all: AnyNode[] = []
  readonly warnings: string[] = []
  readonly #addresses: string[] = []

  private constructor (readonly nodes: Nodes, private readonly kind: Kind) {}

  static async start (kind: Kind, version: Version): Promise<Replicas> {
    const replicas = new Replicas(await Nodes.create(), kind)
    for (const i of [0, 1, 2]) await replicas.start(i, version)
    await replicas.cluster(0, SHOP).ready()
    for (const i of [0, 1, 2]) await replicas.whenReady(i)
    return replicas
  }

  cluster (i: number, namespace = MAIL): Cluster { return this.all[i].raft.joined(namespace)! }

  async start (i: number, version: Version): Promise<void> {
    const logger = { debug: () => {}, info: () => {}, error: console.error, warn: (line: string) => { this.warnings.push(line) } }
    const node = this.all[i] = await this.nodes.add(this.kind, `web-${i}`, {
      name: `web-${i}`, logger, listen: [this.#addresses[i] ?? '127.0.0.1:0'], bootstrap: this.#addresses
    })
    this.#addresses[i] = node.addresses()[0].toString().replace(/\/p2p\/.*/, '')
    await Promise.all([node.join(SHOP, THREE), version(node)])
  }

  async whenReady (i: number): Promise<void> { await vi.waitFor(() => { expect(this.all[i].isReady()).toBe(true) }, WAIT) }
  async whenSafe (i: number): Promise<void> { await vi.waitFor(async () => { expect((await this.all[i].safeToStop()).reasons).toEqual({}) }, WAIT) }

  /** Replaces these replicas one by one. The others must stay ready, which only an election in the shop may interrupt. */
  async roll (version: Version, order = [2, 1, 0]): Promise<void> {
    for (const i of order) {
      await this.whenSafe(i)
      await this.all[i].shutdown()
      await this.start(i, version)
      for (const each of [i, 0, 1, 2]) await this.whenReady(each)
    }
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.nodes[Symbol.asyncDispose]() }
}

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

  it('are not ready without the option, and say which nodes run without the namespace', async () => {
    await using replicas = await Replicas.start(kind, PLAIN)
    const advice = /Nodes .*12D3.* and .*12D3.* run without \/raft\/mail.*open \/raft\/mail with optional: true/
    await replicas.all[2].shutdown()
    await replicas.start(2, withMail(THREE))
    await vi.waitFor(() => { expect(replicas.warnings.join('\n')).toMatch(advice) }, WAIT)
    expect(replicas.all[2].isReady()).toBe(false)
    const http = await replicas.nodes.mount(replicas.all[2], { namespaces: [SHOP, MAIL] })
    expect(await (await http.call('/ready')).text()).toMatch(/run without \/raft\/mail.*make \/raft\/mail optional/)

    await Promise.all([0, 1].map(async i => await withMail(THREE)(replicas.all[i])))
    await replicas.cluster(2).ready()
    await Promise.all([0, 1].map(async i => { await replicas.cluster(i).close() }))
    await replicas.all[2].shutdown()
    replicas.warnings.length = 0
    await replicas.start(2, withMail(THREE))
    await vi.waitFor(() => { expect(replicas.warnings.join('\n')).toMatch(advice) }, WAIT)
    expect(replicas.all[2].isReady()).toBe(false)
  })

  it('wait for an optional namespace that has a group, also if that is only on disks', async () => {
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
    ['no key', undefined], ['a wrong key', randomBytes(32)], ['a malformed key', 'short']
  ])('do not get ready after a join of an optional namespace with %s, until it is joined', async (_, wrongKey) => {
    await using nodes = await Nodes.create()
    await (await nodes.add('createNode', 'old')).join(MAIL, { encryptionKey, ...ALONE })
    const node = await nodes.add(kind, 'new')
    await (await node.join(SHOP, ALONE)).set('a', '1')
    await expect(node.join(MAIL, { ...JOIN, encryptionKey: wrongKey, optional: true })).rejects.toThrow(EncryptionKeyError)
    expect(node.isReady()).toBe(false)
    await node.join(MAIL, { ...JOIN, optional: true })
    await vi.waitFor(() => { expect(node.isReady()).toBe(true) }, WAIT)
  })

  it('are not excused before a majority of their bootstrap addresses has answered', async () => {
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

it.each(KINDS)('%s adds an optional pool, drops it, and adds it again', async kind => {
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
