import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { execute, parseCommand } from '../../../src/cli/args.js'
import { createNode } from '../../../src/index.js'
import type { RemoteJoinOptions } from '../../../test/support/node-api.js'
import type { Parsed } from '../../../src/cli/command.js'
import type { Client, Cluster, JoinOptions, RaftNode } from '../../../src/index.js'

const alone: RemoteJoinOptions = { preset: 'local', bootstrap: { mode: 'force' } }
const operatorToken = 'the token of every node in this file'
const soon = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(30_000) })

let directory: string
const nodes: RaftNode[] = []
beforeAll(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-two-groups-')) })
afterAll(async () => {
  await Promise.all(nodes.map(async node => { await node.stop() }))
  await rm(directory, { recursive: true, force: true })
})

async function startNode (name: string, known: readonly RaftNode[] = []): Promise<RaftNode> {
  const node = await createNode({ operatorToken, dataDir: join(directory, name), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: known.flatMap(other => other.addresses()) })
  nodes.push(node)
  return node
}

/** Resolves when `holds` returns true. */
async function until (cluster: Cluster, holds: () => boolean): Promise<void> {
  const { signal } = soon()
  while (!holds()) {
    signal.throwIfAborted()
    await new Promise<void>(resolve => {
      const timer = setTimeout(resolve, 50)
      cluster.addEventListener('state', () => { clearTimeout(timer); resolve() }, { once: true })
    })
  }
}

describe('two groups that meet', () => {
  const text = async (cluster: Cluster, key: string): Promise<string | undefined> => {
    const value = await cluster.get(key, soon())
    return value === undefined ? undefined : new TextDecoder().decode(value)
  }
  /** Returns the value of the other group for a key that both groups had set. */
  const quarantined = async (cluster: Cluster, from: string, key: string): Promise<string | undefined> => await text(cluster, `\0merged/${from}\0${key}`)

  /** Forms two groups of one node each. Both have a key of their own and a common one. */
  async function meet (namespace: string, options: JoinOptions): Promise<{ stays: Cluster, gives: Cluster, from: string, revision: number, client: Client }> {
    const pair = await Promise.all(['left', 'right'].map(async side => {
      const node = await startNode(`${namespace.slice(6)}-${side}`)
      const cluster = await node.join(namespace, options)
      await cluster.waitForLeader(soon())
      const { revision } = await cluster.batch([{ type: 'set', key: 'both', value: side }, { type: 'set', key: side, value: side }], soon())
      return { node, cluster, revision }
    }))
    const [stays, gives] = pair.sort((a, b) => (a.cluster.clusterId as string) < (b.cluster.clusterId as string) ? -1 : 1)
    const outside = await startNode(`${namespace.slice(6)}-outside`, [gives.node])
    const client = outside.client(namespace, { peers: gives.node.addresses() })
    await client.get('both', soon())
    const from = gives.cluster.clusterId as string
    await stays.node.libp2p.dial(gives.node.addresses())
    return { stays: stays.cluster, gives: gives.cluster, from, revision: gives.revision, client }
  }

  it.each<[string, JoinOptions]>([
    ['provisional', { preset: 'local', bootstrap: { mode: 'auto', timeout: 300 }, onSplit: 'keep-both' }],
    ['established', { preset: 'local', bootstrap: { mode: 'force' }, onSplit: 'keep-both' }]
  ])('merge without losing a write, and their clients follow: %s', async (name, options) => {
    const { stays, gives, from, revision, client } = await meet(`/raft/${name}`, options)
    await until(gives, () => gives.clusterId === stays.clusterId && gives.members().length === 2)
    for (const cluster of [stays, gives]) {
      expect(await text(cluster, 'left')).toBe('left')
      expect(await text(cluster, 'right')).toBe('right')
      expect([await text(cluster, 'both'), await quarantined(cluster, from, 'both')].sort()).toEqual(['left', 'right'])
    }
    expect((await client.set('later', 'x', soon())).revision).toBeGreaterThan(revision)
    expect(client.clusterId).toBe(stays.clusterId)
    expect(await text(gives, 'later')).toBe('x')
    expect(gives.stats().setAside).toMatchObject([{ clusterId: from }])
  })
})

describe('a group that is lost before it merges', () => {
  const namespace = '/raft/lost'
  /** The only peer that may not join. */
  let barred: string | undefined
  const options: JoinOptions = { ...alone, onSplit: 'keep-both', admission: ({ peer }) => peer !== barred }

  const cancelByCommand = async (node: RaftNode, clusterId: string): Promise<string[]> => {
    const tokenFile = join(directory, 'token')
    await writeFile(tokenFile, operatorToken, { mode: 0o600 })
    const lines: string[] = []
    const parsed = parseCommand(['cancel-merge', namespace, clusterId, '--token-file', tokenFile, '--peer', String(node.addresses()[0])]) as Parsed
    await execute(parsed, { ...soon(), output: { out: line => { lines.push(line) }, err: () => {} } })
    return lines
  }

  it('can be given up by an operator; if it returns, it is reported, and merges without losing a write', async () => {
    const groups = await Promise.all(['left', 'right'].map(async name => {
      const node = await startNode(`lost-${name}`)
      const cluster = await node.join(namespace, options)
      await cluster.set(name, name, soon())
      return { name, node, cluster, clusterId: cluster.clusterId as string }
    }))
    const [winner, loser] = groups.sort((a, b) => a.clusterId < b.clusterId ? -1 : 1)
    // The loser refuses the winner, so that the merge starts but cannot finish.
    barred = winner.node.peerId.toString()
    await winner.node.libp2p.dial(loser.node.addresses())
    await until(winner.cluster, () => winner.cluster.stats().pendingMerges?.[0] === loser.clusterId)
    await expect(winner.cluster.cancelMerge(loser.clusterId)).rejects.toThrow(new RegExp(`peer ${loser.node.peerId.toString()} is in that group, and answers`))
    await expect(winner.cluster.cancelMerge(winner.clusterId)).rejects.toThrow(/not waiting to merge/)

    await loser.node.stop()
    expect(await cancelByCommand(winner.node, loser.clusterId)).toEqual([`${namespace} no longer waits for cluster ${loser.clusterId}`])
    expect(winner.cluster.stats().pendingMerges).toBeUndefined()

    const back = await (await startNode(`lost-${loser.name}`, [winner.node])).join(namespace, options)
    await until(back, () => back.stats().otherGroups[0]?.clusterId === winner.clusterId)
    await until(winner.cluster, () => winner.cluster.stats().pendingMerges?.[0] === loser.clusterId)
    barred = undefined
    await until(back, () => back.clusterId === winner.clusterId && back.members().length === 2)
    for (const { name } of groups) expect(await back.get(name, soon())).toEqual(new TextEncoder().encode(name))
  })
})
