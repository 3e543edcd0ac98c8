/** The time in which no member runs counts for ttls and delays. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { Nodes, WAIT } from './kinds.js'
import type { AnyNode } from './kinds.js'
import type { Kind } from '../../test/docs/either-kind.js'

const NS = '/raft/downtime'
const TTL_MS = 3_000
/** Longer than the margin of a member's note. */
const MARGIN_MS = 500

async function start (nodes: Nodes, kinds: Kind[]) {
  const all: AnyNode[] = []
  for (const [i, kind] of kinds.entries()) all.push(await nodes.add(kind, `n${i}`, { bootstrap: all[0]?.addresses() ?? [] }))
  const options = { preset: 'local', bootstrap: { mode: 'expect', expect: kinds.length } } as const
  return { all, clusters: await Promise.all(all.map(async node => await node.join(NS, options))) }
}

/** Writes things that end soon, and stops the members one after the other until those have ended. */
async function stopUntilExpired (nodes: Nodes, kinds: Kind[]): Promise<void> {
  const { all, clusters } = await start(nodes, kinds)
  for (const cluster of clusters) await cluster.ready(WAIT)
  const [kv] = clusters
  await Promise.all([
    kv.set('code', '1234', { ttl: TTL_MS }), kv.set('session', 'open', { ttl: '1h' }), kv.increment('tries', 3, { ttl: TTL_MS }),
    kv.queue('mail').push('reminder', { delay: TTL_MS })
  ])
  for (const cluster of clusters) await cluster.barrier()
  for (const node of all) await node.stop()
  await sleep(TTL_MS + MARGIN_MS)
}

const GROUPS: Array<[Kind[]]> = [[['createNode']], [['createNode', 'createNode', 'spawnNode']]]

it.concurrent.each(GROUPS)('the first calls after a stop of all members find nothing that has expired meanwhile: %j', async kinds => {
  await using nodes = await Nodes.create()
  await stopUntilExpired(nodes, kinds)
  const { clusters } = await start(nodes, kinds)
  const [tries, ...codes] = await Promise.all([clusters[0].increment('tries'), ...clusters.map(async kv => await kv.getText('code'))])
  expect([tries, codes]).toMatchObject([{ value: 1 }, kinds.map(() => undefined)])
  expect(await clusters[0].queue('mail').counts()).toMatchObject({ ready: 1, delayed: 0 })
  expect(await clusters[0].getText('session')).toBe('open')
})
