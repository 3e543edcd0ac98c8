// @module-tag release
/** A node that stays `joining` says why. It blames the majority only if no peer gives a reason. */
import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { ExactlyOnce, generateEncryptionKey } from '../../src/index.js'
import { KvMachine } from '../../src/kv/index.js'
import { runCli } from '../support/cli-process.js'
import { Account, TOO_OLD } from '../support/versioned-account.js'
import { ALONE, keepingWarnings, Nodes, WAIT } from './kinds.js'
import { keyOption } from '../../src/api/protections.js'
import type { Cluster, RaftNode } from '../../src/index.js'

const NS = '/raft/shop'
const JOINER = { bootstrap: { mode: 'join' } } as const

afterEach(() => { vi.restoreAllMocks() })

const whyNotReady = async (cluster: Pick<Cluster, 'ready'>): Promise<string> =>
  await cluster.ready({ timeout: 100 }).then(() => 'ready', String)

async function cli (nodes: Nodes, ...args: string[]): Promise<string> {
  const { out, err } = await runCli([...args, '--data', join(nodes.directory, 'new')])
  return out + err
}

it('an old program shows the refusal everywhere, and a lost majority once that is the reason', async () => {
  await using nodes = await Nodes.create()
  const options = { machineVersion: 1, bootstrap: { mode: 'expect', expect: 2 } } as const
  const members = [await nodes.add('createNode', 'a'), await nodes.add('createNode', 'b')] as RaftNode[]
  const [group] = await Promise.all(members.map(async node => await node.join(NS, { ...options, machine: new Account(1) })))
  await group.ready()
  await group.raiseMachineVersion(1)

  const warnings: string[] = []
  const node = await nodes.add('createNode', 'new', { logger: keepingWarnings(warnings) }) as RaftNode
  const old = await node.join(NS, { ...JOINER, machine: new Account(0) })
  await expect.poll(async () => await whyNotReady(old), WAIT).toMatch(TOO_OLD)
  const texts = [
    await (await (await nodes.mount(node, { namespaces: [NS] })).call('/ready')).text(),
    await cli(nodes, 'status', NS), await cli(nodes, 'status')
  ]
  await expect.poll(async () => await cli(nodes, 'ready', NS, '--timeout', '3s'), WAIT).toMatch(TOO_OLD)
  await expect.poll(() => warnings.join(), WAIT).toMatch(TOO_OLD)
  for (const text of [...texts, warnings.join()]) {
    expect(text).toMatch(TOO_OLD)
    expect(text).not.toMatch(/majority/)
  }

  await members[1].stop()
  await expect.poll(async () => await whyNotReady(old), WAIT).toMatch(/may have lost its majority/)
  expect(old.stats().joinRefusal).toBeUndefined()
})

it('a node that the admission refuses says so until it is admitted', async () => {
  await using nodes = await Nodes.create()
  let admits = false
  await (await (await nodes.add('createNode', 'a')).join(NS, { ...ALONE, admission: () => admits })).ready()
  const cluster = await (await nodes.add('spawnNode', 'new')).join(NS, JOINER)
  await expect.poll(async () => await whyNotReady(cluster), WAIT).toMatch(/the group refuses this node.*admission function/)
  await expect.poll(() => cluster.stats().joinRefusal, WAIT).toMatch(/admission function/)
  admits = true
  await cluster.ready()
  expect(cluster.stats().joinRefusal).toBeUndefined()
})

it('a node with another kind of machine names that', async () => {
  await using nodes = await Nodes.create()
  const founder = await nodes.add('createNode', 'a') as RaftNode
  await (await founder.join(NS, { ...ALONE, machine: new Account(0) })).ready()
  for (const machine of [undefined, new ExactlyOnce(new Account(0))]) {
    const node = await nodes.add('createNode', machine === undefined ? 'kv' : 'wrapped', { logger: keepingWarnings([]) }) as RaftNode
    const joining = node.join(NS, { ...JOINER, role: 'learner', machine })
    await expect.poll(async () => await joining.then(whyNotReady, String), WAIT).toMatch(/Nothing is lost: (run|start) this node/)
  }
})

it.each([
  { kind: 'createNode', encryptionKey: undefined }, { kind: 'spawnNode', encryptionKey: generateEncryptionKey() }
] as const)('a new member of $kind reports a deletion during its first stream, and erases nothing', async ({ kind, encryptionKey }) => {
  await using nodes = await Nodes.create()
  const quiet = { logger: keepingWarnings([]) }
  const founder = await nodes.add('createNode', 'a', quiet)
  const leader = await founder.join(NS, { ...ALONE, ...keyOption(encryptionKey), snapshots: { interval: 10, threshold: 1, trailing: 0 } })
  for (let i = 0; i < 40; i++) await leader.set(`key/${i}`, randomBytes(100_000))
  await expect.poll(() => leader.stats().firstIndex, WAIT).toBeGreaterThan(1)
  const [{ snapshot }, sent] = [KvMachine.prototype, Promise.withResolvers<void>()]
  onTestFinished(() => { sent.resolve() })
  vi.spyOn(KvMachine.prototype, 'snapshot').mockImplementation(async function (this: KvMachine) {
    const view = await snapshot.call(this)
    async function * held (): AsyncGenerator<Uint8Array> {
      let bytes = 0
      for await (const part of view.source) {
        yield part
        if ((bytes += part.length) >= 3e6) await sent.promise
      }
    }
    return { ...view, source: held() }
  })
  const first = await nodes.add(kind, 'new', quiet)
  const cluster = await first.join(NS, { ...JOINER, ...keyOption(encryptionKey) })
  await expect.poll(async () => await whyNotReady(cluster), WAIT).toMatch(/receiving a snapshot/)
  const destroyed = leader.destroy()
  await expect.poll(async () => await leader.get('key/0').then(() => '', String), WAIT).toMatch(/was deleted/)
  sent.resolve()
  await destroyed

  const REPORT = /reports that \/raft\/shop was deleted.*call dropData/
  await expect.poll(async () => await whyNotReady(cluster), WAIT).toMatch(REPORT)
  await first.stop()
  const node = await nodes.add(kind, 'new', quiet)
  const restarted = await node.join(NS, { ...JOINER, ...keyOption(encryptionKey) })
  await expect.poll(async () => await whyNotReady(restarted), WAIT).toMatch(REPORT)
  expect([restarted.state(), restarted.clusterId]).toEqual(['joining', leader.clusterId])
  const keyFile = join(nodes.directory, 'key')
  await writeFile(keyFile, encryptionKey ?? '', { mode: 0o600 })
  expect(await cli(nodes, 'status', NS, ...encryptionKey === undefined ? [] : ['--key-file', keyFile]))
    .toMatch(/was deleted.*run "raftmesh drop-data \/raft\/shop --yes"/)

  await node.raft.dropData(NS)
  expect(node.raft.namespaces()).toEqual([])
  await founder.raft.dropData(NS)
  await (await founder.join(NS, { ...ALONE, ...keyOption(encryptionKey) })).set('key/0', 'new')
  const again = await node.join(NS, { ...JOINER, ...keyOption(encryptionKey) })
  await again.ready()
  expect(await again.getText('key/0')).toBe('new')
})
