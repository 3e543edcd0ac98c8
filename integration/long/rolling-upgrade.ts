/** The steps and checks that the tests of upgrades share. */
import { join } from 'node:path'
import { multiaddr } from '@multiformats/multiaddr'
import { expect } from 'vitest'
import { COMMAND_SET } from '../../src/base/command-set.js'
import { createNode } from '../../src/index.js'
import { builtCheckout, importBuilt } from '../../test/compatibility/old-version.js'
import { Mesh } from '../../test/support/mesh.js'
import { KV } from './ledger-member.js'
import { TimedWork } from './timed-work.js'
import { Writer } from './writer.js'
import type { NewMemberMethods } from './ledger-member.js'
import type { Client } from '../../src/index.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'
import type { Child } from '../../test/support/child.js'
import type { RemoteJoinOptions } from '../../test/support/node-api.js'
import type { NodeProcess } from '../../test/support/node.js'

export const NAMES = ['a', 'b', 'c']
export const NEW_MEMBER = 'integration/long/new-member-process.js'
export const WAIT_MS = 60_000
export const POLL = { timeout: WAIT_MS, interval: 100 }
/** Snapshots are frequent, so that a member which was away needs one from the other version. */
export const options: RemoteJoinOptions = { bootstrap: { mode: 'expect', expect: 3 }, snapshots: { interval: 1_000, threshold: 6, trailing: 2 } }

export const asNew = (node: NodeProcess): Child<NewMemberMethods> => node as unknown as Child<NewMemberMethods>

/** Starts a member on its old data, and waits until it has caught up. */
export async function startAgain (mesh: Mesh, name: string, namespaces: readonly string[], program?: string): Promise<NodeProcess> {
  const node = await mesh.start(name, { program })
  for (const namespace of namespaces) await node.call('join', { namespace, options })
  for (const namespace of namespaces) await node.call('ready', { namespace, timeoutMs: WAIT_MS })
  return node
}

export async function makeLeader (mesh: Mesh, node: NodeProcess, namespaces: readonly string[]): Promise<void> {
  for (const namespace of namespaces) {
    const leader = await mesh.leader(namespace)
    if (leader !== node) await leader.call('transferLeadership', { namespace, to: node.peer })
  }
}

/** Starts a stopped member again when the others have compacted their logs, and checks that it installs their snapshots. */
export async function returnBySnapshot (
  mesh: Mesh, namespaces: readonly string[], progress: () => Promise<void>, name: string, program?: string
): Promise<void> {
  const taken = async (): Promise<number[]> => await Promise.all(mesh.nodes.flatMap(node => {
    return namespaces.map(async namespace => (await node.call('stats', { namespace })).snapshotsTaken)
  }))
  const before = await taken()
  // The first may have been under way already, and a few entries before a snapshot stay in the log.
  while ((await taken()).some((count, i) => count < (before[i] ?? 0) + 3)) await progress()
  console.warn(`The others have new snapshots: starting ${name}`)
  const node = await startAgain(mesh, name, namespaces, program)
  for (const namespace of namespaces) expect((await node.call('stats', { namespace })).snapshotsInstalled).toBeGreaterThan(0)
}

/** Checks that all members have the same rows, and every acknowledged write. */
export async function expectEqualRows (mesh: Mesh, acknowledged: readonly string[]): Promise<void> {
  const dumps = await Promise.all(mesh.nodes.map(async node => {
    await node.call('barrier', { namespace: KV })
    return new Map(await node.call('dump', { namespace: KV, prefix: '' }))
  }))
  for (const rows of dumps) {
    expect(acknowledged.filter(key => rows.get(key) !== key)).toEqual([])
    expect(rows).toEqual(dumps[0])
  }
}

/** Work that clients of several versions do during an upgrade. */
export interface Work extends AsyncDisposable {
  add: (version: string, client: Client) => Promise<void>
  /** Resolves when each client has done some more of it. */
  progress: () => Promise<void>
  /** Ends the work, and checks that nothing of it is lost. */
  finish: () => Promise<void>
}

export interface Release {
  readonly commit: string
  readonly commandSet: number
  /** Whether its clients learn the new ports on which members return. */
  readonly tracksMembers: boolean
}

/** Sets a quota that is never reached. It uses a client of its own, so that the others stay without the role `admin`. */
async function setQuota (mesh: Mesh, bootstrap: string[]): Promise<void> {
  await using node = await createNode({ bootstrap })
  await (await mesh.leader(KV)).call('setRole', { namespace: KV, peer: node.peerId.toString(), role: 'admin' })
  await node.client(KV).setQuota({ keys: 1_000_000_000 })
}

/** Upgrades three members node by node, while an old and a new client do {@link TimedWork} and `moreWork`, which is disposed at the end. */
export async function upgradeUnderWork (release: Release, moreWork?: Work): Promise<void> {
  await using mesh = await Mesh.create({ prefix: 'raftmesh-upgrade-' })
  const checkout = await builtCheckout(release.commit)
  const program = join(checkout, 'dist/test/support/node-process.js')
  for (const name of NAMES) await mesh.start(name, { program })
  await mesh.joinAll(KV, options)
  await mesh.leader(KV)

  const bootstrap = mesh.nodes.map(({ address }) => address)
  // Handlers fail and members stop on purpose. The log would report each of them.
  const logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} }
  await using oldNode = await (await importBuilt<Raftmesh>(checkout, 'index.js')).createNode({ bootstrap, logger })
  await using newNode = await createNode({ bootstrap, logger })
  const clients = { old: oldNode.client(KV), new: newNode.client(KV) }
  // The usage is part of the state, so `verify` also shows that both versions count alike.
  await setQuota(mesh, bootstrap)
  for (const [version, client] of Object.entries(clients)) {
    await client.set(`lasting/${version}`, version, { ttl: '1d' })
    await client.queue('lasting').pushMany([{ value: version, delay: '1d' }, { value: version, at: new Date(Date.now() + 24 * 60 * 60_000) }])
  }
  await using writer = new Writer(mesh, KV)
  await using timed = new TimedWork()
  await using more = moreWork
  const works = more === undefined ? [timed] : [timed, more]
  for (const work of works) for (const [version, client] of Object.entries(clients)) await work.add(version, client)
  const progress = async (): Promise<void> => {
    if (!release.tracksMembers) for (const { address } of mesh.nodes) await oldNode.libp2p.dial(multiaddr(address))
    await Promise.all(works.map(async work => { await work.progress() }))
  }

  /** Lets each member lead, and checks that all have the same state and this command set. */
  async function expectEachLeads (commandSet: number): Promise<void> {
    for (const node of mesh.nodes) {
      await makeLeader(mesh, node, [KV])
      await expect.poll(async () => (await node.call('stats', { namespace: KV })).commandSet, POLL).toBe(commandSet)
      await Promise.all([writer.written(10), progress()])
    }
    expect(await asNew(mesh.node('a')).call('verify', KV)).toMatchObject({ ok: true, members: NAMES.map(() => ({ result: 'equal' })) })
    // If the versions computed different fingerprints, a member would repair itself, and the states would be equal all the same.
    for (const node of mesh.nodes) expect((await node.call('stats', { namespace: KV })).repairs).toBeUndefined()
  }

  await progress()
  for (const name of NAMES) {
    console.warn(`Upgrading ${name}`)
    // `b` stops cleanly. The others are killed, so that the new version has to replay the old one's log.
    if (name === 'b') await mesh.node(name).call('close', null)
    await mesh.node(name).kill()
    await returnBySnapshot(mesh, [KV], progress, name, NEW_MEMBER)
    if (name === 'b') {
      console.warn('Restarting c with the old version, among new members only')
      await mesh.node('c').kill()
      await returnBySnapshot(mesh, [KV], progress, 'c', program)
    }
    await expectEachLeads(name === 'c' ? COMMAND_SET : release.commandSet)
  }

  await Promise.all([writer.stop(), ...works.map(async work => { await work.finish() })])
  await expectEqualRows(mesh, writer.acknowledged)
  for (const client of Object.values(clients)) {
    expect(await client.keys({ prefix: 'lasting/' })).toEqual(['lasting/new', 'lasting/old'])
    expect(await client.queue('lasting').counts()).toMatchObject({ ready: 0, delayed: 4 })
    expect(await client.queue('lasting').list('delayed')).toHaveLength(4)
  }
}
