/** Upgrades three members of the last release node by node, while clients of both versions work. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { COMMAND_SET } from '../../src/base/command-set.js'
import * as current from '../../src/index.js'
import { builtCheckout, hasCheckout, importBuilt, LAST_COMMAND_SET, LAST_RELEASE } from '../../test/compatibility/old-version.js'
import { Mesh } from '../../test/support/mesh.js'
import { FollowedWork } from './followed-work.js'
import { KV, LEDGER, PADDING } from './ledger-member.js'
import { expectEqualRows, LEDGER_KEY, makeLeader, NAMES, optionsOf, POLL, returnBySnapshot, WAIT_MS } from './rolling-upgrade.js'
import { TimedWork } from './timed-work.js'
import { Writer } from './writer.js'
import type { MemberMethods } from './ledger-member.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'
import type { Child } from '../../test/support/child.js'
import type { NodeProcess } from '../../test/support/node.js'

const MEMBER = 'integration/long/new-member-process.js'
const NAMESPACES = [KV, LEDGER]
/** Handlers fail and members stop on purpose. The log would report each of them. */
const logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} }

const asMember = (node: NodeProcess): Child<MemberMethods> => node as unknown as Child<MemberMethods>
const addressesOf = (mesh: Mesh): string[] => mesh.nodes.map(({ address }) => address)

/** Sets a quota that is never reached. It uses a client of its own, so that the others stay without the role `admin`. */
async function setQuota (mesh: Mesh): Promise<void> {
  await using node = await current.createNode({ bootstrap: addressesOf(mesh) })
  await (await mesh.leader(KV)).call('setRole', { namespace: KV, peer: node.peerId.toString(), role: 'admin' })
  await node.client(KV).setQuota({ keys: 1_000_000_000 })
}

/** Lets each member lead, and checks that all have the same state and this command set. */
async function expectEachLeads (mesh: Mesh, commandSet: number, progress: () => Promise<unknown>): Promise<void> {
  for (const node of mesh.nodes) {
    await makeLeader(mesh, node, NAMESPACES)
    for (const namespace of NAMESPACES) {
      await expect.poll(async () => (await node.call('stats', { namespace })).commandSet, POLL).toBe(commandSet)
    }
    await progress()
  }
  for (const namespace of NAMESPACES) {
    const members = NAMES.map(() => ({ result: 'equal' }))
    expect(await asMember(mesh.node('a')).call('verify', namespace)).toMatchObject({ ok: true, members })
    // If the versions computed different fingerprints, a member would repair itself, and the states would be equal all the same.
    for (const node of mesh.nodes) expect((await node.call('stats', { namespace })).repairs).toBeUndefined()
  }
}

/** Checks that an old client which has never met an old member can read the policy and the status of the upgraded groups. */
async function expectLateClientWorks (mesh: Mesh, old: Raftmesh): Promise<void> {
  await using node = await old.createNode({ bootstrap: addressesOf(mesh), logger })
  const peer = node.peerId.toString()
  for (const namespace of NAMESPACES) {
    await (await mesh.leader(namespace)).call('setRole', { namespace, peer, role: 'admin' })
    await using client = node.client(namespace, namespace === LEDGER ? { encryptionKey: LEDGER_KEY } : {})
    expect((await client.policy()).roles).toContainEqual(expect.objectContaining({ peer, role: 'admin' }))
    expect((await client.members()).members).toMatchObject(NAMES.map(() => ({ voter: true })))
    expect(await client.stats()).toMatchObject({ namespace, commandSet: COMMAND_SET })
  }
}

async function expectOldNodeRefused (mesh: Mesh, program: string): Promise<void> {
  const old = await mesh.start('old', { program })
  await old.call('join', { namespace: KV, options: { bootstrap: { mode: 'join' } } })
  await old.untilEvent('formation', ({ detail }) => detail.includes('Upgrade that node'), { signal: AbortSignal.timeout(WAIT_MS) })
  await old.kill()
  expect(await (await mesh.leader(KV)).call('members', { namespace: KV })).toHaveLength(NAMES.length)
}

it(`a rolling upgrade from ${LAST_RELEASE} costs no client of either version a write, a lock, a job or a result`, async ({ skip }) => {
  if (!await hasCheckout(LAST_RELEASE)) skip(`This test needs git, and a clone that has ${LAST_RELEASE}`)
  await using mesh = await Mesh.create({ prefix: 'raftmesh-upgrade-' })
  const checkout = await builtCheckout(LAST_RELEASE)
  const [old, oldMember] = [await importBuilt<Raftmesh>(checkout, 'index.js'), join(checkout, 'dist', MEMBER)]
  for (const name of NAMES) await mesh.start(name, { program: oldMember })
  for (const namespace of NAMESPACES) await mesh.joinAll(namespace, optionsOf(namespace))
  for (const namespace of NAMESPACES) await mesh.leader(namespace)

  await using oldNode = await old.createNode({ bootstrap: addressesOf(mesh), logger })
  await using newNode = await current.createNode({ bootstrap: addressesOf(mesh), logger })
  const clients = { old: oldNode.client(KV), new: newNode.client(KV) }
  const sessions = [
    await old.openCommandSession(oldNode.client(LEDGER, { encryptionKey: LEDGER_KEY })),
    await current.openCommandSession(newNode.client(LEDGER, { encryptionKey: LEDGER_KEY }))
  ]
  // The usage is part of the state, so `verify` also shows that both versions count alike.
  await setQuota(mesh)
  for (const [version, client] of Object.entries(clients)) {
    await client.set(`lasting/${version}`, version, { ttl: '1d' })
    await client.queue('lasting').pushMany([{ value: version, delay: '1d' }, { value: version, at: new Date(Date.now() + 24 * 60 * 60_000) }])
  }
  await using writer = new Writer(mesh, KV)
  await using timed = new TimedWork()
  await using followed = new FollowedWork()
  for (const work of [timed, followed]) for (const [version, client] of Object.entries(clients)) await work.add(version, client)

  const commands: string[] = []
  async function applyCommands (): Promise<void> {
    for (const session of [...sessions, ...sessions, ...sessions]) {
      const text = `command/${commands.length}`
      const result = await session.apply(Buffer.from(text + PADDING), { timeout: WAIT_MS })
      expect(Number(Buffer.from(result))).toBe(commands.push(text))
    }
  }
  const progress = async (): Promise<void> => { await Promise.all([writer.written(10), timed.progress(), followed.progress(), applyCommands()]) }

  await progress()
  for (const name of NAMES) {
    console.warn(`Upgrading ${name}`)
    // `b` stops cleanly. The others are killed, so that the new version has to replay the old one's log.
    if (name === 'b') await mesh.node(name).call('close', null)
    await mesh.node(name).kill()
    await returnBySnapshot(mesh, NAMESPACES, progress, name, MEMBER)
    if (name === 'b') {
      console.warn('Restarting c with the old version, among new members only')
      await mesh.node('c').kill()
      await returnBySnapshot(mesh, NAMESPACES, progress, 'c', oldMember)
    }
    await expectEachLeads(mesh, name === 'c' ? COMMAND_SET : LAST_COMMAND_SET, progress)
  }

  await Promise.all([writer.stop(), timed.finish(), followed.finish()])
  await expectEqualRows(mesh, writer.acknowledged)
  for (const node of mesh.nodes) {
    await node.call('barrier', { namespace: LEDGER })
    expect((await asMember(node).call('ledger', null)).map(({ text }) => text)).toEqual(commands)
  }
  for (const client of Object.values(clients)) {
    expect(await client.keys({ prefix: 'lasting/' })).toEqual(['lasting/new', 'lasting/old'])
    expect(await client.queue('lasting').counts()).toMatchObject({ ready: 0, delayed: 4 })
    expect(await client.queue('lasting').list('delayed')).toHaveLength(4)
  }
  await expectLateClientWorks(mesh, old)
  await expectOldNodeRefused(mesh, oldMember)
})
