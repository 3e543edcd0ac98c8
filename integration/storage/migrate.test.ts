import { afterEach, describe, expect, it } from 'vitest'
import { CompactedError, createNode, EncryptionKeyError, StoreIdentityError, StoreInUseError } from '../../src/index.js'
import { migrateNode } from '../../src/recovery/offline/migrate.js'
import { APP, expected, latin1, LIST, SECRET, useFixtures } from '../../test/recovery/offline/format-1.js'
import type { Cluster, Command, JoinOptions, RaftNode, StateMachine } from '../../src/index.js'
import type { ExpectedKv, TextRow } from '../../test/recovery/offline/format-1.js'

const fixtures = useFixtures()
const { key: encryptionKey, single, three } = expected
const soon = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(60_000) })

const nodes = new Set<RaftNode>()
afterEach(async () => {
  await Promise.all([...nodes].map(async node => { await node.stop() }))
  nodes.clear()
})

async function start (dataDir: string, known: readonly RaftNode[] = []): Promise<RaftNode> {
  const node = await createNode({ dataDir, bootstrap: known.flatMap(other => other.addresses()) })
  nodes.add(node)
  return node
}

async function join (node: RaftNode, namespace: string, options: JoinOptions = {}): Promise<Cluster> {
  return await node.join(namespace, { preset: 'local', ...options })
}

/** The state machine of the fixtures. */
class List implements StateMachine {
  items: string[] = []
  apply (commands: readonly Command[]): Uint8Array[] {
    return commands.map(({ index, data }) => Uint8Array.of(this.items.push(`${index}:${latin1(data)}`)))
  }

  snapshot (): AsyncIterable<Uint8Array> {
    const state = Buffer.from(JSON.stringify(this.items))
    return (async function * () { yield state })()
  }

  async restore (source: AsyncIterable<Uint8Array>): Promise<void> {
    const pieces: Uint8Array[] = []
    for await (const piece of source) pieces.push(piece)
    this.items = JSON.parse(Buffer.concat(pieces).toString()) as string[]
  }
}

/** Compares everything in a member's own state with what the old version read. */
async function expectMigrated (cluster: Cluster, old: ExpectedKv, rounds: readonly string[]): Promise<void> {
  await cluster.barrier(soon())
  const rows: TextRow[] = []
  for await (const { key, value, createRevision, modRevision, version, lease } of cluster.rows({ from: '\0', ...soon() })) {
    rows.push({ key: latin1(key) as string, value: latin1(value) as string, createRevision, modRevision, version, lease })
  }
  // Rows of leases are gone, and taken items are back in their queues. Configurations have another encoding, and are compared below.
  const returned = rounds.flatMap(round => [`\0queue/${round}/\0c`, `\0queue/${round}/\0r${'\0'.repeat(7)}\x03`])
  const lasting = (all: TextRow[]): TextRow[] => all
    .filter(({ key }) => !returned.includes(key)).map(row => row.key.startsWith('\0config/') ? { ...row, value: '' } : row)
  expect(lasting(rows)).toEqual(lasting(old.rows.filter(({ lease }) => lease === 0)))
  expect(await cluster.leases.list(soon())).toEqual([])

  const config = cluster.config('shop')
  const { entries } = await config.list()
  expect(entries.map(({ key, version, revision, value }) => ({ key, version, revision, value: latin1(value) }))).toEqual(old.config)
  for (const [key, versions] of Object.entries(old.history)) {
    expect((await config.history(key)).map(({ version, revision, value }) => ({ version, revision, value: latin1(value) }))).toEqual(versions)
  }
  expect((await cluster.eventLog('audit').read()).map(({ index, value }) => ({ index, value: latin1(value) }))).toEqual(old.events)
  expect((await cluster.cron.list()).map(job => JSON.parse(JSON.stringify({ ...job, data: latin1(job.data) })) as unknown)).toMatchObject(old.jobs)
  for (const round of rounds) {
    const queue = cluster.queue(round)
    expect(await queue.counts()).toMatchObject({ ready: 2, taken: 0, dead: 1 })
    expect((await queue.peek()).map(({ value, attempts }) => [latin1(value), attempts])).toEqual([['item taken', 1], ['item ready', 0]])
    expect((await queue.deadLetters.list()).map(({ value }) => latin1(value))).toEqual(['item dead'])
  }
  const { admission, authorized, roles } = cluster.policy()
  expect({ admission, authorized, roles: roles.map(rule => ({ ...rule, prefix: latin1(rule.prefix) })) }).toEqual(old.policy)
}

describe('a migration from format 1', () => {
  it('makes a group of one run with all its data, and with revisions above the old ones', async () => {
    const dataDir = await fixtures.copy('single')
    await expect(start(dataDir)).rejects.toThrow(`raftmesh migrate --data ${dataDir}`)
    const { kept, waiting } = await migrateNode({ dataDir, keep: [APP, '/raft/lookalike'], machine: 'own' })
    expect(waiting).toEqual(['/raft/unformed'])

    const node = await start(dataDir)
    expect(node.peerId.toString()).toBe(single.peer)
    await expect(migrateNode({ dataDir, keep: [APP] })).rejects.toThrow(StoreInUseError)
    const cluster = await join(node, APP)
    await expectMigrated(cluster, single.app, ['early'])
    expect(cluster.clusterId).toBe(kept[APP])
    expect(await cluster.cron.history('ticks')).toMatchObject([{ state: 'done' }])

    const lock = await cluster.tryLock('early')
    expect(lock?.token).toBeGreaterThan(single.app.lastIndex)
    expect(await cluster.queue('early').push('again', { id: 'done' })).toMatchObject({ fresh: false })
    expect(await cluster.config('shop').update('early-price', '14', { expectedVersion: 2 })).toMatchObject({ version: 3 })
    expect((await cluster.eventLog('audit').append('new')).index).toBeGreaterThan(single.app.lastIndex)
    await expect(cluster.watch({ revision: 1 }).then(async watch => await watch.next())).rejects.toThrow(CompactedError)

    const list = new List()
    await (await join(node, '/raft/lookalike', { machine: list })).barrier(soon())
    expect(list.items).toEqual(single.lookalike)
  })

  it('makes a group of three run, with namespaces kept on different nodes', async () => {
    const [a, b, c] = [await fixtures.copy('a'), await fixtures.copy('b'), await fixtures.copy('c')]
    const reports = [await fixtures.report('c')]
    // `b` was a follower, and has acknowledged entries that it does not know to be committed.
    const onB = await migrateNode({ dataDir: b, keep: [APP, LIST], reports })
    const onA = await migrateNode({ dataDir: a, keep: [SECRET], follow: onB.kept, reports, encryptionKey })
    await migrateNode({ dataDir: b, follow: onA.kept })
    await migrateNode({ dataDir: c, follow: { ...onA.kept, ...onB.kept } })

    const started: RaftNode[] = []
    for (const dataDir of [a, b, c]) started.push(await start(dataDir, started))
    expect(started.map(({ peerId }) => peerId.toString())).toEqual(Object.values(three.peers))
    await expect(join(started[0], SECRET)).rejects.toThrow(EncryptionKeyError)
    const members = await Promise.all(started.map(async node => {
      const machine = new List()
      const clusters = [join(node, APP), join(node, SECRET, { encryptionKey, encryptAtRest: true }), join(node, LIST, { machine })]
      return { machine, clusters: await Promise.all(clusters) }
    }))
    await Promise.all(members.flatMap(({ clusters }) => clusters).map(async cluster => { await cluster.ready(soon()) }))

    for (const { machine, clusters: [app, secret, list] } of members) {
      expect([app.clusterId, secret.clusterId, list.clusterId]).toEqual([onB.kept[APP], onA.kept[SECRET], onB.kept[LIST]])
      await expectMigrated(app, three.app, ['early', 'late'])
      await expectMigrated(secret, three.secret, ['early', 'late'])
      await list.barrier(soon())
      expect(machine.items).toEqual(three.list.items)
      expect(secret.stats().atRest).toMatchObject({ plain: false })
    }
    const [app] = members[2].clusters
    expect((await app.set('counted', 'new')).revision).toBeGreaterThan(three.app.lastIndex)
    await expect.poll(() => app.members().filter(({ voter }) => voter).length, { timeout: 60_000 }).toBe(3)
  })

  it('never lets a node found a namespace that it follows, or that is not migrated yet', async () => {
    const dataDir = await fixtures.copy('c')
    const clusterId = 'ab'.repeat(32)
    await migrateNode({ dataDir, follow: { [APP]: clusterId } })
    const node = await start(dataDir)
    const force: JoinOptions = { bootstrap: { mode: 'force' } }
    const refused = join(node, LIST, force)
    await expect(refused).rejects.toThrow(StoreIdentityError)
    await expect(refused).rejects.toThrow('raftmesh migrate')

    const followed = await join(node, APP, force)
    await (await join(node, '/raft/new', force)).set('key', 'value', soon())
    expect(followed.stats()).toMatchObject({ clusterId, state: 'joining', lastIndex: 0 })
  })
})
