import { rm } from 'node:fs/promises'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { Mesh } from '../../../test/support/mesh.js'
import type { NodeProcess } from '../../../test/support/node.js'
import type { RemoteJoinOptions } from '../../../test/support/node-api.js'

const namespace = '/raft/shop'
const timeoutMs = 60_000

let mesh: Mesh
let written: string[]

beforeEach(async () => {
  mesh = await Mesh.create({ prefix: 'raftmesh-stops-' })
  written = []
})
afterEach(async () => { await mesh[Symbol.asyncDispose]() })

async function form (count: number, options: RemoteJoinOptions = {}): Promise<NodeProcess[]> {
  const nodes = await mesh.startAll(Array.from({ length: count }, (_, i) => `old${i}`))
  await mesh.joinAll(namespace, { ...options, bootstrap: { mode: 'expect', expect: count } })
  for (const node of nodes) await node.call('ready', { namespace, timeoutMs })
  await expectWorks(nodes[0])
  return nodes
}

/** Starts a node, and resolves as soon as a readiness probe would pass. */
async function add (name: string, options: RemoteJoinOptions = {}): Promise<NodeProcess> {
  const node = await mesh.start(name)
  await node.call('join', { namespace, options: { ...options, bootstrap: { mode: 'join' } } })
  await node.call('waitForState', { namespace, states: ['follower', 'leader'], timeoutMs })
  await node.call('waitForLeader', { namespace, timeoutMs })
  return node
}

/** Stops nodes at the same moment, and deletes their disks. */
async function retire (...nodes: NodeProcess[]): Promise<void> {
  await Promise.all(nodes.map(async node => {
    await node.stop()
    await rm(mesh.dataDir(node.name), { recursive: true })
  }))
}

/** Checks that the node can write, and has all earlier writes. */
async function expectWorks (node: NodeProcess): Promise<void> {
  await node.call('barrier', { namespace, timeoutMs: 20_000 })
  const key = `k${written.length}`
  await node.call('set', { namespace, key, value: 'v' })
  written.push(key)
  expect(await node.call('keys', { namespace })).toEqual(written.toSorted())
}

const votersOf = async (node: NodeProcess): Promise<number> => (await node.call('members', { namespace })).filter(({ voter }) => voter).length

describe('a group with the default options', () => {
  it('survives blue-green deploys whose old nodes stop at once', async () => {
    let old = await form(3)
    for (const colour of ['green', 'blue']) {
      const fresh = await Promise.all([0, 1, 2].map(async i => await add(`${colour}${i}`)))
      // Once the learners have got their votes, and once before.
      if (colour === 'green') for (const node of fresh) await node.call('ready', { namespace, timeoutMs })
      await retire(...old)
      for (const node of fresh) await expectWorks(node)
      old = fresh
    }
  })

  it('survives two rounds of replacements at the pace of the probe', async () => {
    const running = await form(3)
    for (let i = 0; i < 6; i++) {
      running.push(await add(`new${i}`))
      await retire(running.shift() as NodeProcess)
    }
    for (const node of running) await expectWorks(node)
  })

  it.each(['at once', 'in turn'])('scales from five nodes to two that stop %s, and grows again', async pace => {
    await form(5)
    const leader = await mesh.leader(namespace)
    const [a, b, ...rest] = mesh.followers(leader)
    if (pace === 'at once') await retire(leader, a, b)
    else for (const node of [leader, a, b]) await retire(node)
    for (const node of rest) await expectWorks(node)
    expect(await votersOf(rest[0])).toBe(3)
    await (await add('later')).call('ready', { namespace, timeoutMs })
    await rest[0].kill()
    await expectWorks(rest[1])
  })

  it('changes no configuration in a rolling restart of five nodes', async () => {
    const nodes = await form(5)
    const indexAt = async (node: NodeProcess): Promise<number> => (await node.call('stats', { namespace })).configurationIndex
    const before = await indexAt(nodes[0])
    for (const node of nodes) {
      await node.stop()
      await add(node.name)
    }
    await expectWorks(mesh.nodes[0])
    expect(await indexAt(mesh.nodes[0])).toBe(before)
  })
})

describe('a group with minVoters 1', () => {
  it('scales from three nodes to one, which can restart alone, and gives the votes back', async () => {
    const options = { minVoters: 1 }
    const [last, ...others] = await form(3, options)
    await Promise.all(others.map(async node => { await node.stop() }))
    await expectWorks(last)
    await last.stop()
    const alone = await add(last.name, options)
    await expectWorks(alone)
    for (const { name } of others) await add(name, options)
    await alone.call('ready', { namespace, timeoutMs })
    expect(await votersOf(alone)).toBe(3)
    await alone.kill()
    await expectWorks(mesh.nodes[0])
  })
})
