import { setTimeout as sleep } from 'node:timers/promises'
import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it } from 'vitest'
import { DEFAULT_PRESET, presets } from '../../../src/api/presets.js'
import { createNode } from '../../../src/index.js'
import { harmTo, latencyOf } from '../../support/overload/bystander.js'
import { OverloadGroup } from '../../support/overload/overload-group.js'
import { BYSTANDER } from './expectations.js'
import type { Client } from '../../../src/index.js'
import type { OverloadProcess } from '../../support/overload/overload-group.js'

const PAGE = 1_000
/** The default election timeout. A leader whose event loop is blocked for that long can lose its term. */
const ELECTION_MS = presets[DEFAULT_PRESET].election
const DAY = 86_400_000
const VALUE = 'x'.repeat(100)

/** Writes one page of things that fall due in `ms`. */
type WritePage = (numbers: number[], ms: number) => Promise<unknown>

const range = (from: number, length: number): number[] => Array.from({ length }, (_, i) => from + i)

async function inPages (count: number, write: (numbers: number[]) => Promise<unknown>, first = 0): Promise<void> {
  for (let done = 0; done < count; done += PAGE) await write(range(first + done, PAGE))
}

/** Writes things that all fall due at one moment. To choose a moment after the last write, it first times a tenth as many, which stay. */
async function dueTogether (count: number, write: WritePage): Promise<void> {
  const start = performance.now()
  await inPages(count / 10, async numbers => await write(numbers, DAY), count)
  const due = performance.now() + 10 * (performance.now() - start)
  await inPages(count, async numbers => await write(numbers, Math.max(100, Math.round(due - performance.now()))))
}

async function until (isDone: () => Promise<boolean>): Promise<void> { while (!await isDone()) await sleep(500) }

const keyOf = (n: number): string => `k/${String(n).padStart(6, '0')}`

async function isEmptyBefore (client: Client, n: number): Promise<boolean> {
  return (await client.keys({ prefix: 'k/', limit: 1 })).every(key => Buffer.from(key).toString() >= keyOf(n))
}

const WORK: Record<string, (client: Client, member: OverloadProcess) => Promise<void>> = {
  '100,000 ttls that fall due together': async client => {
    await dueTogether(100_000, async (numbers, ttl) => await client.batch(numbers.map(n => ({ type: 'set', key: keyOf(n), value: VALUE, ttl }))))
    await until(async () => await isEmptyBefore(client, 100_000))
  },
  '100,000 delays that fall due together, and the purge of their queue': async client => {
    const queue = client.queue('q')
    await dueTogether(100_000, async (numbers, delay) => await queue.pushMany(numbers.map(() => ({ value: VALUE, delay }))))
    await until(async () => (await queue.counts()).ready === 100_000)
    expect(await queue.purge({ states: ['ready', 'delayed'] })).toBe(110_000)
  },
  '20,000 leases that expire together': async client => {
    const leases = await Promise.all(range(0, 20_000).map(async () => await client.lease({ ttl: 30_000 })))
    await inPages(leases.length, async numbers => await attach(client, numbers, n => leases[n].id))
    await sleep(leases[0].ttl)
    expect(leases.filter(({ signal }) => signal.aborted)).toHaveLength(0)
  },
  '10 leases with 10,000 keys each that expire together': async client => {
    const leases = await Promise.all(range(0, 10).map(async () => await client.lease()))
    await inPages(100_000, async numbers => await attach(client, numbers, n => leases[n % leases.length].id))
  },
  'the deletion of 300,000 keys, and the compaction of their history': async (client, member) => {
    await inPages(300_000, async numbers => await client.batch(numbers.map(n => ({ type: 'set', key: keyOf(n), value: VALUE }))))
    const deletions = await Promise.all(range(0, 30).map(async () => await client.deleteRange({ prefix: 'k/', limit: 10_000 })))
    expect(deletions.map(({ deleted }) => deleted)).toEqual(range(0, 30).map(() => 10_000))
    await member.call('compactHistory', { namespace: client.namespace, revision: Math.max(...deletions.map(({ revision }) => revision)) })
  },
  'the redrive of 30,000 dead letters': async client => {
    const queue = client.queue('q')
    await queue.configure({ maxAttempts: 1 })
    await inPages(30_000, async numbers => await queue.pushMany(numbers.map(() => ({ value: VALUE }))))
    // The takes expire, so their items are dead.
    await Promise.all(range(0, 300).map(async () => await queue.pop({ limit: 100, visibility: 1_000 })))
    await until(async () => (await queue.counts()).dead === 30_000)
    expect(await queue.deadLetters.redrive()).toBe(30_000)
  }
}

async function attach (client: Client, numbers: number[], leaseOf: (n: number) => number): Promise<unknown> {
  return await client.batch(numbers.map(n => ({ type: 'set', key: keyOf(n), value: VALUE, lease: leaseOf(n) })))
}

describe('a bystander keeps its lock, job and cron ticks, and the leader its term', () => {
  it.for(Object.keys(WORK))('during %s', async (name, { annotate }) => {
    await using group = await OverloadGroup.start()
    await using node = await createNode({ bootstrap: group.addresses })
    const connect = (): Client => node.raft.client(group.namespace, { peers: group.addresses.map(one => multiaddr(one)), timeouts: { request: 300_000 } })
    const members = group.mesh.nodes as OverloadProcess[]
    const longestTurn = async (): Promise<number> => Math.max(...await Promise.all(members.map(async member => await member.call('longestTurn', null))))
    const endObservation = await group.observe(BYSTANDER)
    await longestTurn()
    const [worker, onlooker] = [connect(), connect()]
    await WORK[name](worker, members[0])
    // Its leases expire from here on.
    await worker.close()
    await until(async () => await isEmptyBefore(onlooker, 100_000))
    const seen = await endObservation()
    const turnMs = await longestTurn()
    await annotate(`slowest quiet write: ${Math.round(latencyOf(seen.writes, 1))} ms, longest turn: ${Math.round(turnMs)} ms of CPU`)
    expect({ harm: harmTo(seen), elections: seen.elections }).toEqual({ harm: [], elections: 0 })
    expect(turnMs).toBeLessThan(ELECTION_MS)
  })
})
