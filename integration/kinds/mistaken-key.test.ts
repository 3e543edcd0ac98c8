/** A node that has never had a group must not insist on the key with which it has waited. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Formation } from '../../src/formation/index.js'
import { generateEncryptionKey } from '../../src/index.js'
import { KINDS } from '../../test/docs/either-kind.js'
import { CliNode, runCli } from '../support/cli-process.js'
import { ALONE, Nodes, WAIT } from './kinds.js'
import { keyOption } from '../../src/api/protections.js'

const NS = '/raft/shop'
const [WRONG, RIGHT] = [generateEncryptionKey(), generateEncryptionKey()]
const WAITING = { bootstrap: { mode: 'expect', expect: 3 } } as const
const OFFLINE = { bootstrap: [] }

describe.each(KINDS)('a node of %s', kind => {
  it('takes another key after each stop or close, until it has a group', async () => {
    await using nodes = await Nodes.create()
    const first = await nodes.add(kind, 'a')
    await first.join(NS, { ...WAITING, encryptionKey: WRONG })
    await first.pool('/raft/pool', { encryptionKey: WRONG, directory: WAITING })
    await first.stop()

    const node = await nodes.add(kind, 'a', OFFLINE)
    for (const encryptionKey of [undefined, generateEncryptionKey(), undefined, WRONG]) {
      await (await node.join(NS, { ...WAITING, ...keyOption(encryptionKey) })).close()
    }
    const cluster = await node.join(NS, { ...ALONE, encryptionKey: RIGHT })
    await cluster.ready()
    await cluster.close()
    await expect(node.join(NS, { encryptionKey: WRONG })).rejects.toThrow(/is encrypted with key(?!.*dropData)/)
    await (await node.pool('/raft/pool', { encryptionKey: RIGHT, replicas: 1, directory: ALONE })).ready()
  })

  it('takes another key after it has waited for a chosen group', async () => {
    await using nodes = await Nodes.create()
    const founder = await (await nodes.add('createNode', 'a')).join(NS, { ...ALONE, encryptionKey: RIGHT })
    await founder.set('stock', '99')
    const node = await nodes.add(kind, 'b')
    const mistaken = await node.join(NS, { clusterId: founder.clusterId, encryptionKey: WRONG })
    await expect.poll(() => mistaken.stats().joinRefusal, WAIT).toMatch(/refuses this node.*key/)
    await mistaken.close()
    const cluster = await node.join(NS, { clusterId: founder.clusterId, encryptionKey: RIGHT })
    await cluster.ready()
    expect(await cluster.getText('stock', { consistency: 'stale' })).toBe('99')
  })
})

it('nodes that have met with a wrong key found a group with the right one', async () => {
  await using nodes = await Nodes.create()
  using handled = vi.spyOn(Formation.prototype, 'handle')
  const all = [await nodes.add('createNode', 'a'), await nodes.add('createNode', 'b'), await nodes.add('createNode', 'c')]
  const waiting = await Promise.all(all.slice(0, 2).map(async node => await node.join(NS, { ...WAITING, encryptionKey: WRONG })))
  await vi.waitFor(() => { expect(handled).toHaveResolved() }, WAIT)
  for (const cluster of waiting) await cluster.close()
  await Promise.all(all.map(async node => { await (await node.join(NS, { ...WAITING, encryptionKey: RIGHT })).ready() }))
})

it.each(['SIGTERM', 'SIGKILL'] as const)('`raftmesh start` gets to the right key after %s', async signal => {
  await using nodes = await Nodes.create()
  const [data, file] = [join(nodes.directory, 'a'), join(nodes.directory, 'key')]
  const start = async (key: string, mode: string): Promise<CliNode> => {
    await writeFile(file, key, { mode: 0o600 })
    const node = new CliNode(data, ['-n', NS, '--key-file', file, '--bootstrap-mode', mode, '--listen', '/ip4/127.0.0.1/tcp/0'])
    onTestFinished(async () => { await node.kill() })
    return node
  }
  const mistaken = await start(WRONG, 'join')
  const status = async (): Promise<string> => (await mistaken.run('status', '--key-file', file, '--timeout', '2s')).out
  await expect.poll(status, WAIT).toContain('has not formed yet')
  mistaken.signal(signal)
  await mistaken.exit
  if (signal === 'SIGKILL') {
    const refusing = await start(RIGHT, 'force')
    expect(await refusing.exit).not.toBe(0)
    expect(refusing.errors).toContain(`raftmesh drop-data ${NS} --yes`)
    expect(await runCli(['drop-data', NS, '--yes', '--data', data])).toMatchObject({ code: 0 })
  }
  const node = await start(RIGHT, 'force')
  expect(await node.run('ready', '--key-file', file)).toMatchObject({ code: 0 })
  await node.kill()
})
