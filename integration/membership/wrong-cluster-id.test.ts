import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { generateEncryptionKey } from '../../src/index.js'
import { CliNode } from '../support/cli-process.js'
import { LocalNodes } from '../support/local-nodes.js'
import { keyOption } from '../../src/api/protections.js'
import type { Cluster, JoinOptions } from '../../src/index.js'

const NAMESPACE = '/raft/orders'
const idOf = (digit: number): string => String(digit).repeat(64)

it.each([undefined, generateEncryptionKey()])('a node gets its data back after starts with wrong cluster ids (key %#)', async encryptionKey => {
  await using nodes = await LocalNodes.start([])
  const warnings: string[] = []
  const logger = { debug: () => {}, info: () => {}, warn: (...parts: unknown[]) => { warnings.push(JSON.stringify(parts)) }, error: () => {} }
  const restart = async (options: JoinOptions): Promise<Cluster> => {
    await nodes.all.pop()?.stop()
    warnings.length = 0
    return await (await nodes.add('a', { logger })).join(NAMESPACE, { preset: 'local', ...keyOption(encryptionKey), ...options })
  }
  const first = await restart({ bootstrap: { mode: 'force' } })
  await first.set('stock', '99')
  const { clusterId } = first

  for (const round of [1, 2]) {
    for (const wrong of [idOf(1), undefined, idOf(2), idOf(3)]) {
      const waiting = await restart({ clusterId: wrong })
      expect([waiting.state(), waiting.stats().setAside]).toMatchObject(['joining', [{ clusterId }]])
      expect(warnings.join()).toContain(`start with the cluster id ${clusterId}`)
    }
    const back = await restart({ clusterId })
    expect([await back.getText('stock'), back.stats().setAside ?? [], warnings]).toEqual([String(100 - round), [], []])
    await back.set('stock', String(99 - round))
  }
  expect(await (await restart({})).getText('stock')).toBe('97')
})

it('`raftmesh start` names the way back', async () => {
  await using nodes = await LocalNodes.start(['a'])
  const cluster = await nodes.all[0].join(NAMESPACE, { preset: 'local', bootstrap: { mode: 'force' } })
  await cluster.set('stock', '99')
  await nodes.all.pop()?.stop()
  const node = new CliNode(join(nodes.directory, 'a'), ['--namespace', NAMESPACE, '--cluster', idOf(1), '--listen', '/ip4/127.0.0.1/tcp/0'])
  onTestFinished(async () => { await node.kill() })
  await expect.poll(() => node.errors, { timeout: 60_000 }).toContain(`start with the cluster id ${cluster.clusterId}`)
  await node.kill()
})

it('a node that has never had data sets none aside', async () => {
  await using nodes = await LocalNodes.start([])
  for (const clusterId of [idOf(1), idOf(2)]) {
    const cluster = await (await nodes.add('a')).join(NAMESPACE, { preset: 'local', clusterId })
    expect([cluster.state(), cluster.stats().setAside ?? []]).toEqual(['joining', []])
    await nodes.all.pop()?.stop()
  }
})

it('the old data stays aside once the chosen group has taken the node in', async () => {
  await using nodes = await LocalNodes.start([])
  const found = async (name: string): Promise<Cluster> => {
    const cluster = await (await nodes.add(name, { bootstrap: [] })).join(NAMESPACE, { preset: 'local', bootstrap: { mode: 'force' } })
    await cluster.set('owner', name)
    return cluster
  }
  const { clusterId: own } = await found('a')
  await nodes.all.pop()?.stop()
  const { clusterId: chosen } = await found('b')
  const joined = await (await nodes.add('a')).join(NAMESPACE, { preset: 'local', role: 'learner', clusterId: chosen })
  await joined.ready()
  await nodes.all.pop()?.stop()

  const again = await (await nodes.add('a', { bootstrap: [] })).join(NAMESPACE, { preset: 'local', clusterId: own })
  expect([again.state(), again.stats().setAside]).toMatchObject(['joining', [{ clusterId: chosen }, { clusterId: own }]])
})
