/** Optional namespaces and pools on replicas without volumes. Each step acts on "ready" and "safe to stop", as a platform does. */
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import { KINDS } from '../../../test/docs/either-kind.js'
import { ALONE, keepingWarnings, Nodes, WAIT } from '../../kinds/kinds.js'
import { encryptionKey, JOIN, MAIL, OPTIONAL, PLAIN, Replicas, SHOP, TENANTS, THREE, withMail } from '../../kinds/replicas.js'
import { CliNode, runCli } from '../../support/cli-process.js'
import type { AnyNode } from '../../kinds/kinds.js'
import type { Version } from '../../kinds/replicas.js'
import type { Pool } from '../../../src/index.js'

const NO_VOLUMES = { hasVolumes: false }
const JOINING = withMail({ ...JOIN, optional: true })
const addressOf = (node: AnyNode): string => node.addresses()[0].toString().replace(/\/p2p\/.*/, '')

/** Waits until only the optional groups keep the two old replicas from stopping. */
async function expectHalt (replicas: Replicas, advice: string): Promise<void> {
  await replicas.cluster(0, SHOP).ready()
  for (const node of replicas.all.slice(0, 2)) {
    expect(JSON.stringify((await node.safeToStop()).reasons)).toContain(advice)
  }
}

describe.each(KINDS)('replicas of %s without volumes', kind => {
  it('add a namespace, roll back from halfway, add it again, and keep it in the next update', async () => {
    await using replicas = await Replicas.start(kind, PLAIN, NO_VOLUMES)
    await replicas.roll(OPTIONAL, [2, 1])
    await replicas.roll(PLAIN, [2, 1])
    await replicas.roll(OPTIONAL)
    await replicas.cluster(0).set('first', 'mail')
    await replicas.roll(JOINING)
    expect(await replicas.cluster(0).getText('first')).toBe('mail')
  })

  it('halt an update that misspells a namespace, roll it back, and drop the namespace once it is destroyed', async () => {
    await using replicas = await Replicas.start(kind, OPTIONAL, NO_VOLUMES)
    await replicas.cluster(0).set('first', 'mail')
    await replicas.roll(async node => await node.join('/raft/male', { ...JOIN, optional: true }), [2])
    await expectHalt(replicas, 'If the namespace should go, destroy it first')
    const { code, out, err } = await runCli(['safe-to-stop', '--data', join(replicas.nodes.directory, 'disk-0'), '--timeout', '3s'])
    expect(out + err).toContain('destroy it first')
    expect(code).not.toBe(0)

    await replicas.roll(JOINING)
    expect(await replicas.cluster(0).getText('first')).toBe('mail')
    await replicas.roll(PLAIN, [2])
    await replicas.cluster(0).destroy()
    await replicas.roll(PLAIN, [1, 0])
  })

  it('halt an update that drops a pool, roll it back, and drop the pool once it is destroyed', async () => {
    const pools = new Map<AnyNode, Pool>()
    const withPool: Version = async node => {
      pools.set(node, await node.pool(TENANTS, { encryptionKey, optional: true, directory: { bootstrap: THREE.bootstrap } }))
    }
    await using replicas = await Replicas.start(kind, withPool, NO_VOLUMES)
    const pool = (): Pool => pools.get(replicas.all[0])!
    await pool().ready()
    await (await pool().open('acme')).set('plan', 'gold')
    await pool().ready()
    await replicas.roll(PLAIN, [2])
    await expectHalt(replicas, 'If the pool should go, delete its names and destroy it first')

    await replicas.roll(withPool)
    expect(await (await pool().open('acme', { create: false })).getText('plan')).toBe('gold')
    await replicas.roll(PLAIN, [2])
    await pool().delete('acme')
    await replicas.cluster(0, TENANTS).destroy()
    await replicas.roll(PLAIN, [1, 0])
  })

  it.each(['namespace', 'pool'])('wait for every bootstrap address if they only join an optional %s', async what => {
    const open = async (node: AnyNode, { bootstrap }: typeof JOIN | typeof ALONE): Promise<unknown> => what === 'pool'
      ? await node.pool(MAIL, { encryptionKey, optional: true, directory: { bootstrap } })
      : await node.join(MAIL, { encryptionKey, optional: true, bootstrap })
    await using nodes = await Nodes.create()
    const old = await nodes.add('createNode', 'old')
    await open(old, ALONE)
    await old.raft.joined(MAIL)!.barrier()
    if (what === 'namespace') await old.raft.joined(MAIL)!.set('first', 'mail')
    const address = addressOf(old)
    await old.stop()
    const bootstrap = [address, addressOf(await nodes.add('createNode', 'hub', { bootstrap: [] }))]
    const warnings: string[] = []
    const node = await nodes.add(kind, 'new', { bootstrap, logger: keepingWarnings(warnings) })
    const other = await nodes.add(kind, 'other', { bootstrap, logger: keepingWarnings([]) })
    await Promise.all([open(node, JOIN), open(other, JOIN)])
    await vi.waitFor(() => { expect(warnings.join('\n')).toMatch(new RegExp(`every bootstrap address.*no answer from ${address}`)) }, WAIT)
    expect([node.isReady(), other.isReady()]).toEqual([false, false])

    // A group that the same deploy has founded says nothing about the old nodes.
    await (await other.join('/raft/added', { ...ALONE, optional: true })).ready()
    await other.safeToStop()
    expect(other.isReady()).toBe(false)

    // An unused address does not hold up a node that has a group.
    await other.join(SHOP, ALONE)
    await vi.waitFor(() => { expect(other.isReady()).toBe(true) }, WAIT)

    await open(await nodes.add('createNode', 'old', { listen: [address], bootstrap }), JOIN)
    await vi.waitFor(() => { expect(node.isReady()).toBe(true) }, { ...WAIT, interval: 1 })
    if (what === 'namespace') expect(await node.raft.joined(MAIL)!.getText('first', { consistency: 'stale' })).toBe('mail')
  })
})

it('`raftmesh start` names the address that it waits for, and gets ready when that knows no group either', async () => {
  await using nodes = await Nodes.create()
  const [hub, away] = [await nodes.add('createNode', 'hub'), await nodes.add('createNode', 'away')]
  const address = addressOf(away)
  await away.stop()
  const node = new CliNode(join(nodes.directory, 'new'), [
    '--namespace', MAIL, '--optional', MAIL, '--bootstrap-mode', 'join', '--join', addressOf(hub), '--join', address, '--http', '127.0.0.1:0', '--no-secret'
  ])
  try {
    const { url } = await node.until(({ event }) => event === 'http')
    const probe = async (): Promise<number> => (await fetch(`${String(url)}/ready`)).status
    await node.until(({ detail }) => String(detail).includes(`no answer from ${address}`))
    expect(await probe()).toBe(503)
    await nodes.add('createNode', 'away', { listen: [address] })
    await expect.poll(probe, WAIT).toBe(200)
  } finally {
    await node.kill()
  }
})
