import { pbkdf2 } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { afterEach, expect, it, vi } from 'vitest'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { JournaledStore } from '../../../src/storage/node/journaled-store.js'
import { Nodes } from '../../kinds/kinds.js'
import { LocalNodes } from '../../support/local-nodes.js'
import type { LateCause } from '../../../src/index.js'
import type { SpawnedNode } from '../../../src/spawn/index.js'

const CAUSES: Record<LateCause, { remedy: RegExp, disturb: () => Promise<unknown> }> = {
  'event-loop': {
    remedy: /event loop was blocked .*spawnNode/,
    disturb: async () => { Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 900) }
  },
  'thread-pool': {
    remedy: /UV_THREADPOOL_SIZE.*spawnNode/,
    disturb: async () => await Promise.all(Array.from({ length: 24 }, async () => await promisify(pbkdf2)('a', 'b', 300_000, 32, 'sha512')))
  },
  'disk': {
    remedy: /waited for its disk .*faster disk/,
    disturb: async () => {
      const batch = Reflect.get(JournaledStore.prototype, 'batch')
      const slow = vi.spyOn(JournaledStore.prototype, 'batch').mockImplementation(async function (this: JournaledStore, ...args) {
        await pause(900)
        await batch.apply(this, args)
      })
      await pause(2_000)
      slow.mockRestore()
    }
  }
}

afterEach(() => { vi.restoreAllMocks() })

it.each(Object.keys(CAUSES) as LateCause[])('a late node names the cause %s and its remedy in its warning, stats and metrics', async cause => {
  await using nodes = await LocalNodes.start([])
  const warnings: string[] = []
  const logger = { debug: () => {}, info: () => {}, warn: (line: string) => { warnings.push(line) }, error: () => {} }
  for (const name of ['a', 'b']) await nodes.add(name, { logger })
  const [node] = nodes.all
  const [cluster] = await Promise.all(nodes.all.map(async each => await each.join('/raft/shop', { bootstrap: { mode: 'expect', expect: 2 } })))
  await cluster.set('a', '1')
  expect(cluster.stats().late).toBeUndefined()

  const done = new AbortController()
  const writing = (async () => { while (!done.signal.aborted) await Promise.allSettled([cluster.set('a', '1'), pause(20)]) })()
  const isTold = (): boolean => node.raft.stats().late !== undefined && warnings.some(line => CAUSES[cause].remedy.test(line))
  for (let round = 0; round < 40 && !isTold(); round++) await CAUSES[cause].disturb().then(async () => await pause(20))
  done.abort()
  await writing

  expect(cluster.stats().late).toMatchObject({ cause, advice: expect.stringMatching(CAUSES[cause].remedy) as string })
  expect(warnings.filter(line => /disk/.test(line)).length > 0).toBe(cause === 'disk')
  expect(isTold()).toBe(true)
  await using server = await serveHttp(node, { secret: false, port: 0 })
  expect(await (await fetch(`${server.url}/metrics`)).text()).toMatch(new RegExp(`raft_late_seconds\\{cause="${cause}"\\} [1-9]`))
})

it('a late node of spawnNode does not advise spawnNode', async () => {
  await using nodes = await Nodes.create()
  const warnings: string[] = []
  const logger = { debug: () => {}, info: () => {}, warn: (line: string) => { warnings.push(line) }, error: () => {} }
  const node = await nodes.add('spawnNode', 'a', { logger }) as SpawnedNode
  const both = [node, await nodes.add('createNode', 'b')]
  const [cluster] = await Promise.all(both.map(async each => await each.join('/raft/shop', { bootstrap: { mode: 'expect', expect: 2 } })))
  const advice = (): string | undefined => warnings.find(line => line.includes('event loop was blocked'))
  for (let round = 0; round < 20 && advice() === undefined; round++) {
    await Promise.allSettled([cluster.set('a', '1')])
    process.kill(node.pid, 'SIGSTOP')
    await pause(1_500).finally(() => process.kill(node.pid, 'SIGCONT'))
  }
  expect(advice()).toMatch(/blocked for \d+ s. It has a process of its own/)
})
