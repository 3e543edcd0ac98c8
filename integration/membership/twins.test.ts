import { once } from 'node:events'
import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { describe, expect, it, vi } from 'vitest'
import { StoreIdentityError } from '../../src/index.js'
import { spawnNode } from '../../src/spawn/index.js'
import { CliNode } from '../support/cli-process.js'
import { DeadPorts } from '../support/dead-ports.js'
import { DelayingProxy } from '../support/delaying-proxy.js'
import { LocalNodes } from '../support/local-nodes.js'
import type { RaftNode } from '../../src/index.js'

const NS = '/raft/invoices'
const OPTIONS = { preset: 'local', bootstrap: { mode: 'force' } } as const
const WHY = /another process has been running with the key of .* empty data directory/

const portOf = (node: Pick<RaftNode, 'addresses'>): number => Number(/tcp\/(\d+)/.exec(String(node.addresses()[0]))?.[1])
const at = (port: number): string => `127.0.0.1:${port}`

/** Returns the directories a, b and c, which are copies of a group with one member. */
async function copies (): Promise<LocalNodes> {
  const nodes = await LocalNodes.start(['a'])
  await (await nodes.all[0].join(NS, OPTIONS)).set('key', 'value')
  await nodes.all.pop()?.stop()
  for (const name of ['b', 'c']) await cp(join(nodes.directory, 'a'), join(nodes.directory, name), { recursive: true })
  return nodes
}

describe('of the members with one key', () => {
  it('the later ones are refused before they serve, with or without a peer id in the address', async () => {
    await using nodes = await copies()
    const a = await nodes.add('a')
    const cluster = await a.join(NS, OPTIONS)
    for (const [name, address] of [['b', at(portOf(a))], ['c', String(a.addresses()[0])]]) {
      const copy = await nodes.add(name, { bootstrap: [address] })
      const failed = once(copy, 'failed')
      await expect(copy.join(NS, OPTIONS)).rejects.toThrow(WHY)
      await failed
      expect(copy.raft.failure).toBeInstanceOf(StoreIdentityError)
      expect(copy.isReady()).toBe(false)
    }
    await cluster.set('key', 'still here')
    expect(a.raft.failure).toBeUndefined()
  })

  it('only the first goes on if all list each other and join at once', async () => {
    await using nodes = await copies()
    await using proxy = new DelayingProxy(0)
    await using dead = await DeadPorts.open()
    const ports = await Promise.all([0, 1, 2].map(async i => await proxy.forward(() => i in nodes.all ? portOf(nodes.all[i]) : dead.ports[0])))
    for (const name of ['a', 'b', 'c']) await nodes.add(name, { bootstrap: ports.map(at) })
    const failures = nodes.all.slice(1).map(async node => await once(node, 'failed'))
    const [first] = await Promise.allSettled(nodes.all.map(async node => await node.join(NS, OPTIONS)))
    await Promise.all(failures)
    expect(nodes.all[0].raft.failure).toBeUndefined()
    expect(first.status).toBe('fulfilled')
    await nodes.all[0].raft.joined(NS)?.set('key', 'still here')
  })

  it('a later one that serves already stops when the first one dials it, and leaves its peers', async () => {
    await using nodes = await copies()
    const other = await nodes.add('other')
    await using proxy = new DelayingProxy(0)
    let target = portOf(other)
    const a = await nodes.add('a', { bootstrap: [at(await proxy.forward(() => target))] })
    const b = await nodes.add('b', { bootstrap: [at(portOf(other))] })
    const cluster = await b.join(NS, OPTIONS)
    await a.join(NS, OPTIONS)
    await cluster.set('key', 'apart')
    const failed = once(b, 'failed')
    target = portOf(b)
    await Promise.all(a.libp2p.getConnections().map(async connection => { await connection.close() }))
    await failed
    await expect(cluster.set('key', 'too late')).rejects.toThrow(WHY)
    expect(b.libp2p.getConnections().filter(({ status }) => status === 'open')).toEqual([])
    expect(a.raft.failure).toBeUndefined()
  })

  it('the child of spawnNode and "raftmesh start" stop too', async () => {
    await using nodes = await copies()
    const a = await nodes.add('a')
    await a.join(NS, OPTIONS)
    const command = new CliNode(join(nodes.directory, 'c'), ['--namespace', NS, '--join', at(portOf(a))])
    await using b = await spawnNode({ dataDir: join(nodes.directory, 'b'), bootstrap: [at(portOf(a))] })
    const failed = once(b, 'failed')
    await b.join(NS, OPTIONS).catch((error: Error) => { expect(error.message).toMatch(WHY) })
    await failed
    expect(b.raft.failure?.message).toMatch(WHY)
    expect(await command.exit).toBe(1)
    expect(command.errors + JSON.stringify(command.told)).toMatch(WHY)
  })
})

describe('no node stops', () => {
  it('that reaches itself through a proxy', async () => {
    await using nodes = await copies()
    await using proxy = new DelayingProxy(0)
    const port = await proxy.forward(() => portOf(nodes.all[0]))
    const a = await nodes.add('a', { bootstrap: [at(port)] })
    await (await a.join(NS, OPTIONS)).set('key', 'alone')
    await vi.waitFor(() => { expect(a.bootstrap()).toEqual([]) }, 20_000)
    expect(a.raft.failure).toBeUndefined()
  })

  it('that is only a client, or for a client', async () => {
    await using nodes = await LocalNodes.start([])
    const privateKey = await generateKeyPair('Ed25519')
    const early = await nodes.add('early', { privateKey })
    const member = await nodes.add('member', { privateKey, bootstrap: [at(portOf(early))] })
    const cluster = await member.join(NS, OPTIONS)
    const late = await nodes.add('late', { privateKey, bootstrap: [at(portOf(member))] })
    late.client(NS)
    for (const node of [member, late]) {
      await vi.waitFor(() => { expect(node.bootstrap()[0].error?.message).toMatch('another process with the key') }, 20_000)
    }
    await cluster.set('key', 'value')
    expect(nodes.all.map(node => node.raft.failure)).toEqual([undefined, undefined, undefined])
  })

  it('for a process that sends no greeting, as earlier releases', async () => {
    await using nodes = await copies()
    const old = await nodes.add('a', { patchLibp2p: false })
    const b = await nodes.add('b', { bootstrap: [at(portOf(old))] })
    for (const node of [old, b]) await (await node.join(NS, OPTIONS)).set('key', 'value')
    await vi.waitFor(() => { expect(b.bootstrap()).toEqual([]) }, 20_000)
    expect(nodes.all.map(node => node.raft.failure)).toEqual([undefined, undefined])
  })
})
