import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { createNode } from '../../../src/index.js'
import { Mesh } from '../../../test/support/mesh.js'
import type { NodeProcess } from '../../../test/support/node.js'
import type { RemoteJoinOptions } from '../../../test/support/node-api.js'

const namespace = '/raft/shop'
const FOUNDING: RemoteJoinOptions = { bootstrap: { mode: 'expect', expect: 3 } }
const JOINING: RemoteJoinOptions = { bootstrap: { mode: 'join' } }
/** Time for which old and new members run together. */
const OVERLAP_MS = 3_000

let mesh: Mesh
let founders: NodeProcess[]

async function start (name: string, options: RemoteJoinOptions): Promise<NodeProcess> {
  const node = await mesh.start(name, { name })
  await node.call('join', { namespace, options })
  return node
}

const untilReady = async (nodes: NodeProcess[]): Promise<unknown> => await Promise.all(nodes.map(async node => { await node.call('ready', { namespace }) }))
const messageOf = async (call: Promise<unknown>): Promise<string> => await call.then(() => 'no error', (error: Error) => error.message)

beforeEach(async () => {
  mesh = await Mesh.create({ prefix: 'raftmesh-waiting-calls-' })
  founders = [await start('web-1', FOUNDING), ...await Promise.all(['web-2', 'web-3'].map(async name => await start(name, FOUNDING)))]
  await untilReady(founders)
  await founders[0].call('set', { namespace, key: 'k', value: 'v' })
}, 90_000)
afterEach(async () => { await mesh[Symbol.asyncDispose]() }, 60_000)

describe('calls during a deploy', { timeout: 600_000 }, () => {
  it('wait on a restarted member whose peers start 15 s later, and say once which are missing', async () => {
    await Promise.all(founders.map(async node => { await node.stop() }))
    const first = await start('web-1', FOUNDING)
    const calls = Promise.all([messageOf(first.call('lock', { namespace, name: 'l' })), first.call('get', { namespace, key: 'k' })])
    expect(await first.call('get', { namespace, key: 'none', consistency: 'stale' })).toBeUndefined()
    await sleep(15_000)
    await Promise.all(['web-2', 'web-3'].map(async name => await start(name, FOUNDING)))
    expect(await calls).toEqual(['no error', 'v'])
    expect(first.output.match(/Calls wait for .*/g)).toEqual([expect.stringMatching(/2 of 3: web-[23] .*, web-[23] .*lost-majority/)])
  })

  it.each(['leader', 'follower'])('name the missing voters and the remedies when only the %s is left', async role => {
    const leader = await mesh.leader(namespace)
    const last = role === 'leader' ? leader : mesh.followers(leader)[0]
    const gone = mesh.followers(last)
    await using outsider = await createNode({ bootstrap: [last.address] })
    const client = outsider.client(namespace, { peers: [last.address] })
    await client.get('k')
    await Promise.all(gone.map(async node => { await node.stop() }))
    const messages = await Promise.all([
      last.call('set', { namespace, key: 'k', value: 'w' }), last.call('get', { namespace, key: 'k' }), last.call('barrier', { namespace }),
      last.call('lock', { namespace, name: 'l' }), last.call('lock', { namespace, name: 'l', wait: 100 }),
      client.set('k', 'w'), client.get('k'), client.lock('l'), client.lock('l', { wait: 100 })
    ].map(messageOf))
    const advice = [...gone.map(({ name }) => name), 'may be the one that is cut off', 'Start the missing voters', 'lost-majority.md']
    expect(messages.filter(message => !advice.every(part => message.includes(part)))).toEqual([])
  })

  it('name the missing voters over HTTP, where a restart makes no request wait longer', async () => {
    await Promise.all(founders.map(async node => { await node.stop() }))
    await using node = await createNode({ dataDir: mesh.dataDir('web-1'), name: 'web-1' })
    await node.join(namespace, FOUNDING)
    await using server = await serveHttp(node, { secret: false, port: 0 })
    const responses = await Promise.all([{ method: 'PUT', body: 'w' }, {}].map(async init => await fetch(new URL('/v1/kv/k', server.url), init)))
    for (const response of responses) {
      expect(response.status).toBe(503)
      expect(await response.text()).toMatch(/gave up after 10000 ms.*2 of 3: web-[23] .*lost-majority/)
    }
  })

  it('are served by another member while a new one copies 250 MB', async () => {
    const leader = await mesh.leader(namespace)
    for (let i = 0; i < 250; i += 5) {
      await Promise.all([0, 1, 2, 3, 4].map(async j => await leader.call('set', { namespace, key: `large/${i + j}`, value: randomBytes(1_000_000) })))
    }
    const { commitIndex } = await leader.call('stats', { namespace })
    const fresh = await start('web-4', JOINING)
    await fresh.call('waitForLeader', { namespace })
    await fresh.call('set', { namespace, key: 'own', value: 'write' })
    expect(await fresh.call('get', { namespace, key: 'own' })).toBe('write')
    expect(await fresh.call('get', { namespace, key: 'k', consistency: 'stale' })).toBe('v')
    await fresh.call('lock', { namespace, name: 'l' })
    expect((await fresh.call('stats', { namespace })).appliedIndex).toBeLessThan(commitIndex)
    // On a busy machine, the leader alone may need two minutes to build the snapshot.
    await fresh.call('ready', { namespace, timeoutMs: 420_000 })
    expect(await fresh.call('get', { namespace, key: 'own', consistency: 'stale' })).toBe('write')
  })

  it('succeed as the first calls of nodes that join at once, each through the one before', async () => {
    const joiners: NodeProcess[] = []
    for (const name of ['web-4', 'web-5', 'web-6']) joiners.push(await mesh.start(name, { bootstrap: [(joiners.at(-1) ?? founders[0]).address] }))
    const outcomes = await Promise.all(joiners.map(async node => {
      await node.call('join', { namespace, options: JOINING })
      return await messageOf(node.call('set', { namespace, key: node.name, value: 'first' }))
    }))
    expect(outcomes).toEqual(['no error', 'no error', 'no error'])
  })
})

describe('running clients follow a group', { timeout: 180_000 }, () => {
  /** Runs a deploy beside idle clients and one that watches. Each has its own node, so that none learns addresses from another. */
  async function expectFollowed (deploy: () => Promise<void>): Promise<void> {
    const peers = [founders[0].address]
    await using a = await createNode({ bootstrap: peers })
    await using b = await createNode()
    await using c = await createNode()
    const [trusting, idle, watching] = [a.client(namespace), b.client(namespace, { peers }), c.client(namespace, { peers })]
    await Promise.all([trusting.get('k'), idle.get('k')])
    await using watch = await watching.watch({ key: 'after' })
    const deployAndWrite = async (): Promise<void> => {
      await deploy()
      await mesh.nodes[0].call('set', { namespace, key: 'after', value: 'deploy' })
    }
    const [events] = await Promise.all([watch.nextBatch(), deployAndWrite()])
    for (const client of [trusting, idle]) await client.set('k', 'w')
    expect(events).toMatchObject([{ type: 'set' }])
  }

  it('whose members restart on new ports, one after another', async () => {
    await expectFollowed(async () => {
      for (const node of founders) {
        await node.stop()
        await untilReady([await start(node.name, FOUNDING)])
        await sleep(OVERLAP_MS)
      }
    })
  })

  it('whose members are replaced blue-green', async () => {
    await expectFollowed(async () => {
      await untilReady(await Promise.all(['green-1', 'green-2', 'green-3'].map(async name => await start(name, JOINING))))
      await sleep(OVERLAP_MS)
      for (const node of founders) await node.call('leaveGroup', { namespace })
      await Promise.all(founders.map(async node => { await node.stop() }))
    })
  })
})
