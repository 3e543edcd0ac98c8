import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { Child } from '../../test/support/child.js'
import { Mesh } from '../../test/support/mesh.js'
import { NodeProcess } from '../../test/support/node.js'
import { programPath } from '../../test/support/program.js'
import { COMMAND_SET } from '../../src/base/command-set.js'
import { BASELINE, builtCheckout, hasCheckout, importBuilt, OLDER_COMMIT, SET_5_RELEASE } from '../../test/compatibility/old-version.js'
import { LocalNodes } from '../support/local-nodes.js'
import { KV, LEDGER } from './ledger-member.js'
import {
  asNew, expectEqualRows, makeLeader, NAMES, NEW_MEMBER, options, POLL, returnBySnapshot, startAgain, upgradeUnderWork, WAIT_MS
} from './rolling-upgrade.js'
import { Writer } from './writer.js'
import type { LedgerMethods, OldMemberMethods } from './ledger-member.js'
import type { Observations, OldClientMethods } from './old-client-process.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'
import type { Verification } from '../../src/index.js'

const OLD_MEMBER = 'integration/long/old-member-process.js'

// Without git, or in a shallow clone, there is nothing to upgrade from.
describe.runIf(await hasCheckout(BASELINE))(`a group with members of ${BASELINE}`, () => {
  const namespaces = [KV, LEDGER]
  let checkout: string

  beforeAll(async () => {
    checkout = await builtCheckout(BASELINE)
    vi.stubEnv('BASELINE_CHECKOUT', checkout)
  }, 15 * 60_000)
  afterAll(() => { vi.unstubAllEnvs() })

  async function verify (node: NodeProcess, namespace: string): Promise<Verification> {
    return await asNew(node).call('verify', namespace)
  }

  /** Checks that the new members hold the lock in turn with the old client, which fails if it ever sees a later holder. */
  async function expectOneHolder (nodes: readonly NodeProcess[], client: Child<OldClientMethods>): Promise<void> {
    await Promise.all([client.call('progress', 4), ...nodes.map(async node => { await asNew(node).call('contend', 4) })])
  }

  /** Checks that a new command is refused with the name of the old member, whichever version leads. */
  async function expectNewCommandRefused (mesh: Mesh, old: NodeProcess): Promise<void> {
    for (const leader of mesh.nodes) {
      await makeLeader(mesh, leader, [KV])
      for (const node of mesh.nodes.filter(each => each !== old)) {
        for (const through of ['member', 'client'] as const) {
          await expect(asNew(node).call('useNewCommand', through))
            .rejects.toMatchObject({ name: 'MembershipError', message: expect.stringContaining(old.peer) })
        }
      }
    }
  }

  /** Checks that an old member keeps the group at the first command set, and is named as the reason. `leader` runs this version. */
  async function expectHeldUp (mesh: Mesh, leader: NodeProcess, old: NodeProcess): Promise<void> {
    await makeLeader(mesh, leader, namespaces)
    for (const namespace of namespaces) {
      await expect.poll(async () => (await leader.call('stats', { namespace })).outdated, POLL).toEqual([old.peer])
      for (const node of mesh.nodes.filter(each => each !== old)) {
        await expect(verify(node, namespace)).rejects.toMatchObject({ name: 'MembershipError', message: expect.stringContaining(old.peer) })
        expect((await node.call('stats', { namespace })).commandSet).toBe(1)
      }
    }
  }

  /** Checks that the group moves to the newest command set by itself, and that its members then have equal states. */
  async function expectNewestSet (mesh: Mesh): Promise<void> {
    for (const namespace of namespaces) {
      for (const node of mesh.nodes) await expect.poll(async () => (await node.call('stats', { namespace })).commandSet, POLL).toBe(COMMAND_SET)
      expect(await verify(mesh.node('a'), namespace)).toMatchObject({ ok: true, members: mesh.nodes.map(() => ({ result: 'equal' })) })
    }
  }

  /** Checks that a group with the newest command set refuses an old node, which applies nothing of that set even if it is forced in. */
  async function expectOldNodeKeptOut (mesh: Mesh): Promise<void> {
    const config = { dataDir: mesh.dataDir('old'), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: mesh.nodes.map(({ address }) => address) }
    const old = await NodeProcess.start('old', config, OLD_MEMBER)
    const internals = old as unknown as Child<OldMemberMethods>
    onTestFinished(async () => { await old.kill() })
    for (const namespace of namespaces) {
      await old.call('join', { namespace, options: { bootstrap: { mode: 'join' } } })
      const signal = AbortSignal.timeout(WAIT_MS)
      await old.untilEvent('formation', event => event.namespace === namespace && event.detail.includes('Upgrade that node'), { signal })
      const leader = await mesh.leader(namespace)
      expect(await leader.call('members', { namespace })).toHaveLength(mesh.nodes.length)

      // The newest configuration is the one that requires the set.
      const { configuration, configurationIndex } = await leader.call('stats', { namespace })
      const incarnation = await internals.call('incarnation', namespace)
      await leader.call('addLearner', { namespace, peer: old.peer, incarnation })
      // The old node was never admitted, so it does not know the leader and drops its messages.
      await expect.poll(async () => (await old.call('stats', { namespace })).strangers, POLL).toBeGreaterThan(10)
      expect(await old.call('stats', { namespace })).toMatchObject({ appliedIndex: 0, lastIndex: 0, snapshotsInstalled: 0 })

      // Even if it accepts them, it cannot read past the configuration with the set.
      const malformed = async (): Promise<number> => (await old.call('nodeStats', null)).links.malformed
      const before = await malformed()
      await internals.call('trust', { namespace, members: configuration.voters, index: configurationIndex })
      await expect.poll(async () => (await old.call('stats', { namespace })).state === 'failed' || await malformed() > before, POLL).toBe(true)
      expect((await old.call('stats', { namespace })).appliedIndex).toBeLessThan(configurationIndex)
      await leader.call('removeServer', { namespace, peer: old.peer })
      await old.call('leave', { namespace })
    }
  }

  async function startOldClient (mesh: Mesh, name: string): Promise<Child<OldClientMethods> & AsyncDisposable> {
    const child = new Child<OldClientMethods>({ name, script: programPath('integration/long/old-client-process.js') })
    const peer = await child.call('start', { checkout, name, bootstrap: mesh.nodes.map(({ address }) => address) })
    // With a role in it, the policy that the client and the old members must read is not empty.
    await (await mesh.leader(KV)).call('setRole', { namespace: KV, peer, role: 'admin' })
    return Object.assign(child, { [Symbol.asyncDispose]: async () => { await child.kill() } })
  }

  function expectConsistent ({ written, watched, tokens }: Observations): void {
    // A write with an unknown outcome may be watched too.
    const acknowledged = new Set(written.map(({ key }) => key))
    expect(watched.filter(({ key }) => acknowledged.has(key))).toEqual(written)
    for (const rising of [watched.map(({ revision }) => revision), tokens]) expect(rising).toEqual([...new Set(rising)].sort((a, b) => a - b))
  }

  async function expectEqualLedgers (mesh: Mesh, applied: Observations['applied']): Promise<void> {
    const ledgers = await Promise.all(mesh.nodes.map(async node => {
      await node.call('barrier', { namespace: LEDGER })
      return await (node as unknown as Child<LedgerMethods>).call('ledger', null)
    }))
    for (const entries of ledgers) {
      expect(entries.map(({ text }, i) => ({ text, result: i + 1 }))).toEqual(applied.toSorted((a, b) => a.result - b.result))
      expect(entries).toEqual(ledgers[0])
    }
  }

  it('gets no quota, and an old client of a group with a quota gets a refusal that it knows', async () => {
    await using nodes = await LocalNodes.start(['new'])
    const [node] = nodes.all
    const { createNode } = await importBuilt<Raftmesh>(checkout, 'index.js')
    const old = await createNode({ dataDir: join(nodes.directory, 'old'), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: node.addresses().map(String) })
    nodes.all.push(old)
    const [mixed] = await Promise.all([node, old].map(async each => await each.join('/raft/mixed', { bootstrap: { mode: 'expect', expect: 2 } })))
    await expect(mixed.setQuota({ keys: 1 })).rejects.toMatchObject({ name: 'MembershipError', message: expect.stringContaining(old.peerId.toString()) })

    const cluster = await node.join(KV, { bootstrap: { mode: 'force' } })
    await cluster.setQuota({ bytes: 10 })
    await cluster.setRole(old.peerId.toString(), 'write')
    await using client = old.client(KV, { peers: node.addresses() })
    await using session = await client.session()
    const reason = { name: 'TooLargeError', outcome: 'refused', message: expect.stringContaining('of its 10 bytes') }
    for (const handle of [client, session]) {
      await expect(handle.set('a', 'far too large')).rejects.toMatchObject(reason)
      expect(await Promise.allSettled([handle.set('a', 'far too large'), handle.set('b', '1')])).toMatchObject([{ reason }, { status: 'fulfilled' }])
    }
  })

  it('is upgraded node by node without a loss, and old clients keep working, whichever version leads', async () => {
    await using mesh = await Mesh.create({ prefix: 'raftmesh-upgrade-' })
    const { address } = await mesh.start('a', { program: OLD_MEMBER })
    await Promise.all(['b', 'c'].map(async name => await mesh.start(name, { program: OLD_MEMBER, bootstrap: [address] })))
    for (const namespace of namespaces) await mesh.joinAll(namespace, options)
    for (const namespace of namespaces) await mesh.leader(namespace)

    await using writer = new Writer(mesh, KV)
    await using client = await startOldClient(mesh, 'early')
    const progress = async (): Promise<void> => { await client.call('progress', 1) }
    await client.call('progress', 5)
    for (const name of NAMES) {
      console.warn(`Upgrading ${name}`)
      // `b` stops cleanly. The others are killed, so that the new version has to replay the old one's log.
      if (name === 'b') await mesh.node(name).call('close', null)
      await mesh.node(name).kill()
      await returnBySnapshot(mesh, namespaces, progress, name, NEW_MEMBER)
      for (const node of mesh.nodes) {
        await makeLeader(mesh, node, namespaces)
        await Promise.all([writer.written(10), client.call('progress', 4)])
        expect(await client.call('inspect', null)).toEqual({ roles: ['admin'], voters: 3, namespace: KV })
      }
      if (name === 'b') {
        console.warn('Restarting c with the old version, among new members only')
        await mesh.node('c').kill()
        await returnBySnapshot(mesh, namespaces, progress, 'c', OLD_MEMBER)
        await expectHeldUp(mesh, mesh.node('a'), mesh.node('c'))
        await expectOneHolder([mesh.node('a'), mesh.node('b')], client)
        await expectNewCommandRefused(mesh, mesh.node('c'))
      }
    }

    console.warn('All members are upgraded')
    await expectNewestSet(mesh)
    for (const through of ['member', 'client'] as const) await asNew(mesh.node('a')).call('useNewCommand', through)
    await expectOneHolder(mesh.nodes, client)
    // The logs are compacted, so the old node is sent snapshots.
    await expectOldNodeKeptOut(mesh)

    // The policy now has a field that old clients do not know.
    await mesh.node('a').call('addVoter', { namespace: KV, peer: mesh.node('b').peer })
    expect(await client.call('inspect', null)).toEqual({ roles: ['admin'], voters: 3, namespace: KV })

    // A client that starts only now has learned nothing from an old member.
    await using lateClient = await startOldClient(mesh, 'late')
    for (const node of mesh.nodes) {
      await makeLeader(mesh, node, namespaces)
      await Promise.all([client.call('progress', 4), lateClient.call('progress', 4)])
      expect(await lateClient.call('inspect', null)).toEqual({ roles: ['admin', 'admin'], voters: 3, namespace: KV })
    }
    await writer.stop()
    const observations = [await client.call('finish', null), await lateClient.call('finish', null)]

    observations.forEach(expectConsistent)
    await expectEqualRows(mesh, [...writer.acknowledged, ...observations.flatMap(({ written }) => written.map(({ key }) => key))])
    await expectEqualLedgers(mesh, observations.flatMap(({ applied }) => applied))
  })

  it('can be founded by both versions, and gets the newest command set when the old member is removed', async () => {
    await using mesh = await Mesh.create({ prefix: 'raftmesh-upgrade-', program: NEW_MEMBER })
    await mesh.startAll(['a', 'b'])
    const old = await mesh.start('c', { program: OLD_MEMBER })
    for (const namespace of namespaces) await mesh.joinAll(namespace, { bootstrap: options.bootstrap })
    for (const namespace of namespaces) {
      for (const node of mesh.nodes) await node.call('waitForMembers', { namespace, voters: 3, timeoutMs: WAIT_MS })
      const ids = await Promise.all(mesh.nodes.map(async node => (await node.call('stats', { namespace })).clusterId))
      expect(new Set(ids).size).toBe(1)
    }
    await old.call('set', { namespace: KV, key: 'early', value: 'early' })
    await expectHeldUp(mesh, mesh.node('a'), old)
    await expectEqualRows(mesh, ['early'])
    const upgraded = [mesh.node('a'), mesh.node('b')]
    await expectNewCommandRefused(mesh, old)
    await using client = await startOldClient(mesh, 'locker')
    await expectOneHolder(upgraded, client)
    await makeLeader(mesh, mesh.node('a'), namespaces)
    await expectOneHolder(upgraded, client)

    for (const namespace of namespaces) await mesh.node('a').call('removeServer', { namespace, peer: old.peer, force: true })
    await old.kill()
    await expectNewestSet(mesh)
    await asNew(mesh.node('b')).call('useNewCommand', 'member')
    await expectOneHolder(upgraded, client)
    expectConsistent(await client.call('finish', null))
    // No log is compacted, so the old node is sent entries.
    await expectOldNodeKeptOut(mesh)
  })
})

it(`a rolling upgrade from ${SET_5_RELEASE} loses no item, and ends no delay or ttl early, whichever version leads`, async ({ skip }) => {
  if (!await hasCheckout(SET_5_RELEASE)) skip(`This test needs git, and a clone that has ${SET_5_RELEASE}`)
  await upgradeUnderWork({ commit: SET_5_RELEASE, commandSet: 5, tracksMembers: false })
})

it(`a rolling upgrade from ${OLDER_COMMIT} loses no acknowledged write, whichever version leads`, async ({ skip }) => {
  if (!await hasCheckout(OLDER_COMMIT)) skip(`This test needs git, and a clone that has ${OLDER_COMMIT}`)
  await using mesh = await Mesh.create({ prefix: 'raftmesh-upgrade-' })
  const previous = await builtCheckout(OLDER_COMMIT)
  // Older commits have the harness in examples/.
  const harness = existsSync(join(previous, 'test/support')) ? 'test/support' : 'examples/support'
  const program = join(previous, 'dist', harness, 'node-process.js')
  for (const name of NAMES) await mesh.start(name, { program })
  await mesh.joinAll(KV, options)
  await mesh.leader(KV)

  await using writer = new Writer(mesh, KV)
  await writer.written(100)
  for (const name of NAMES) {
    // Not a clean stop, so that the new version has to replay the old one's log.
    await mesh.node(name).kill()
    await startAgain(mesh, name, [KV])
    for (const node of mesh.nodes) {
      await makeLeader(mesh, node, [KV])
      await writer.written(50)
    }
  }
  await writer.stop()
  await expectEqualRows(mesh, writer.acknowledged)
})
