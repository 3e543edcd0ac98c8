import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { whenAborted } from '../../../src/base/async/signals.js'
import { SPACE_OVERRIDES } from '../../../src/api/options.js'
import { systemClock } from '../../../src/base/async/clock.js'
import { serveHttp } from '../../../src/addons/gateway/index.js'
import { createNode } from '../../../src/index.js'
import { alertRules, alertsFile, firingAlerts, parseMetrics } from '../../support/promql.js'
import type { HttpServer } from '../../../src/addons/gateway/index.js'
import type { Cluster, JoinOptions, Pool, PoolOptions, RaftNode, StateMachine } from '../../../src/index.js'
import type { Scrape } from '../../support/promql.js'

const wait = { timeout: 60_000, interval: 100 }

interface Target { readonly instance: string, readonly node: RaftNode, readonly web: HttpServer }

let directory: string
const targets: Target[] = []
let scrapes: Scrape[] = []
/** The node whose disk is nearly full. */
let short: string | undefined

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-alerts-'))
  for (const instance of ['a', 'b', 'c']) {
    const bootstrap = targets.flatMap(({ node }) => node.addresses())
    const diskSize = async (): Promise<object> => ({ freeBytes: instance === short ? 300e6 : 2e9, totalBytes: 100e9 })
    const overrides = { [SPACE_OVERRIDES]: { diskSize } }
    const node = await createNode({ dataDir: join(directory, instance), bootstrap, balanceLeaders: false, ...overrides })
    targets.push({ instance, node, web: await serveHttp(node, { secret: false }) })
  }
})
afterAll(async () => {
  await Promise.all(targets.map(stop))
  await rm(directory, { recursive: true, force: true })
})

async function stop ({ node, web }: Target): Promise<void> {
  await web.close()
  await node.stop()
}

/** Scrapes all nodes as Prometheus does. Returns the alerts that fire. */
async function alerts (): Promise<string[]> {
  scrapes.push((await Promise.all(targets.map(async ({ instance, web }) => {
    const text = await fetch(`${web.url}/metrics`).then(async response => `up 1\n${await response.text()}`, () => 'up 0')
    return parseMetrics(text, { job: 'raftmesh', instance })
  }))).flat())
  return firingAlerts(scrapes)
}

async function alertsInAnHour (): Promise<string[]> {
  const wall = vi.spyOn(systemClock, 'wall').mockImplementation(() => Date.now() + 3_600_000)
  return await alerts().finally(() => { wall.mockRestore() })
}

/** Forms a group of all three nodes, which the first one leads. No alert fires for it. */
async function form (namespace: string, optionsOf: (instance: string) => JoinOptions = () => ({})): Promise<Cluster[]> {
  const clusters = await Promise.all(targets.map(async ({ instance, node }) => {
    return await node.join(namespace, { preset: 'local', timeouts: { election: 1_000 }, bootstrap: { mode: 'expect', expect: 3 }, ...optionsOf(instance) })
  }))
  await clusters[0].ready()
  if (!clusters[0].isLeader()) await clusters[0].transferLeadership(targets[0].node.peerId)
  await expect.poll(() => clusters.map(cluster => cluster.stats().faultTolerance), wait).toEqual([1, 1, 1])
  scrapes = []
  await expect.poll(alerts, wait).toEqual([])
  return clusters
}

/** Opens a pool on all three nodes. No alert fires for it. */
async function openPools (name: string, options: PoolOptions = {}): Promise<Pool[]> {
  const pools = await Promise.all(targets.map(async ({ node }) => {
    return await node.pool(name, { ...options, directory: { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } } })
  }))
  await expect.poll(async () => (await pools[0].status()).nodes.length, wait).toBe(3)
  await expect.poll(alerts, wait).toEqual([])
  return pools
}

/** A state machine without state. The one on node c calls `onApply` first. */
const machineWith = (onApply: () => Promise<void>) => (instance: string): JoinOptions => {
  const machine: StateMachine = {
    apply: async commands => {
      if (instance === 'c') await onApply()
      return commands.map(() => new Uint8Array(0))
    },
    snapshot: async function * () { yield new Uint8Array(1) },
    restore: async () => {}
  }
  return { machine }
}

const machineWithDigest = (digestOf: (instance: string) => string) => (instance: string): JoinOptions => {
  const machine = machineWith(async () => {})(instance).machine as StateMachine
  return { machine: { ...machine, reset: async () => {}, digest: () => digestOf(instance) } }
}

const status = async (at: number, path: string): Promise<number> => (await fetch(`${targets[at].web.url}${path}`)).status

/** The test of each rule, by its name. The last ones stop nodes. */
const situations: Record<string, () => Promise<void>> = {
  RaftManyLeaderChanges: async () => {
    const [first] = await form('/raft/restless')
    await first.transferLeadership(targets[1].node.peerId)
    for (let scrape = 0; scrape < 7; scrape++) expect(await alerts()).not.toContain('RaftManyLeaderChanges /raft/restless')
    for (let change = 2; change <= 6; change++) await first.transferLeadership(targets[change % 3].node.peerId)
    await expect.poll(alerts, wait).toEqual(['RaftManyLeaderChanges /raft/restless'])
  },

  RaftQuotaNearlyUsed: async () => {
    const [leader] = await form('/raft/tenant')
    await leader.setQuota({ bytes: 100 })
    await leader.set('k', 'v'.repeat(89))
    expect(await alerts()).toEqual([])
    await leader.set('k', 'v'.repeat(90))
    await expect.poll(alerts, wait).toEqual(['RaftQuotaNearlyUsed /raft/tenant'])
  },

  RaftCronJobAhead: async () => {
    const [{ cron }] = await form('/raft/early')
    let tick = 0
    await cron.add({ name: 'job', schedule: { every: 1_000 }, delivery: 'at-most-once' })
    await cron.run('job', run => { tick = run.tick.getTime() })
    const wall = vi.spyOn(systemClock, 'wall').mockImplementation(() => Date.now() + 8 * 3_600_000)
    await expect.poll(() => tick, wait).toBeGreaterThan(Date.now() + 3_600_000).finally(() => { wall.mockRestore() })
    await expect.poll(alerts, wait).toEqual(['RaftCronJobAhead /raft/early'])
    await cron.rewind('job')
    await expect.poll(alerts, wait).toEqual([])
  },

  RaftCronJobOverdue: async () => {
    const [, { cron }] = await form('/raft/forgotten')
    await cron.add({ name: 'job', schedule: { at: Date.now() - 60_000 }, missed: 'once', delivery: 'at-most-once' })
    await expect.poll(alerts, wait).toEqual(['RaftCronJobOverdue /raft/forgotten job'])
    await cron.run('job', () => {})
    await expect.poll(alerts, wait).toEqual([])
  },

  RaftQueueUnattended: async () => {
    const queue = (await form('/raft/renamed'))[1].queue('old')
    await queue.push('stranded')
    expect(await alerts()).toEqual([])
    const wall = vi.spyOn(systemClock, 'wall').mockImplementation(() => Date.now() + 400_000)
    try {
      expect(await alerts()).toContain('RaftQueueUnattended /raft/renamed old')
      expect((await queue.counts()).unattendedFor).toBeGreaterThan(300_000)
      await (await queue.pop())[0].ack()
      expect(await alerts()).not.toContain('RaftQueueUnattended /raft/renamed old')
    } finally {
      wall.mockRestore()
    }
  },

  RaftQueueBacklog: async () => {
    const queue = (await form('/raft/swamped'))[1].queue('mail')
    await queue.pushMany([{ value: 'in work' }, { value: 'waiting' }])
    await queue.pop({ visibility: '5m' })
    expect(await alerts()).toEqual([])
    expect(await alertsInAnHour()).toContain('RaftQueueBacklog /raft/swamped mail')
    expect([await status(0, '/health'), await status(0, '/ready')]).toEqual([200, 200])
    await queue.pause()
    expect(await alertsInAnHour()).not.toContain('RaftQueueBacklog /raft/swamped mail')
  },

  RaftLockHeldLong: async () => {
    const lock = await (await form('/raft/blocked'))[1].lock('backup')
    expect(await alerts()).toEqual([])
    expect(await alertsInAnHour()).toEqual([expect.stringMatching(/^RaftLockHeldLong \/raft\/blocked/)])
    await lock.release()
    expect(await alertsInAnHour()).toEqual([])
  },

  RaftCronRunStuck: async () => {
    const [, { cron }] = await form('/raft/failing')
    await cron.add({ name: 'job', schedule: { at: Date.now() - 1_000 }, missed: 'once', delivery: 'at-least-once', retries: { max: 100 } })
    const handler = vi.fn(() => { throw new Error('no luck') })
    await cron.run('job', handler)
    await expect.poll(() => handler.mock.calls.length, wait).toBeGreaterThan(1)
    expect(await alertsInAnHour()).toContain('RaftCronRunStuck /raft/failing job')
  },

  RaftCronRunLosesWorkers: async () => {
    const [, cluster] = await form('/raft/deadly')
    await cluster.cron.add({ name: 'job', schedule: { at: Date.now() - 1_000 }, missed: 'once', delivery: 'at-least-once', maxExpiries: 2 })
    await cluster.cron.run('job', async ({ signal }) => {
      await cluster.leases.revoke((await cluster.cron.history('job'))[0].worker!)
      // A handler that returns at once may store its result before the scheduler notices the loss.
      await new Promise<void>(resolve => whenAborted(signal, resolve))
    })
    await expect.poll(alerts, wait).toContain('RaftCronRunLosesWorkers /raft/deadly job')
  },

  RaftQueueItemStuck: async () => {
    const queue = (await form('/raft/hung'))[1].queue('mail')
    await queue.push('slow')
    await queue.pop()
    expect(await alerts()).toEqual([])
    expect(await alertsInAnHour()).toContain('RaftQueueItemStuck /raft/hung mail')
  },

  RaftQueueDeadLetters: async () => {
    const pools = await openPools('/raft/shops')
    const queue = (await pools[0].open('one')).queue('mail')
    await queue.push('bad')
    await (await queue.pop())[0].fail(new Error('no such address'), { final: true })
    await expect.poll(alerts, wait).toEqual(['RaftQueueDeadLetters /raft/shops/one mail'])
    await queue.purge({ states: ['dead'] })
    await expect.poll(alerts, wait).toEqual([])
  },

  RaftQueueKeyHeld: async () => {
    const queue = (await (await openPools('/raft/banks'))[0].open('one')).queue('events')
    await queue.push('opened', { key: 'account' })
    await (await queue.pop())[0].fail(new Error('an outage'), { final: true })
    await expect.poll(alerts, wait).toContain('RaftQueueKeyHeld /raft/banks/one events')
    await queue.deadLetters.redrive()
    await expect.poll(alerts, wait).not.toContain('RaftQueueKeyHeld /raft/banks/one events')
    await queue.delete()
  },

  RaftMemberFarBehind: async () => {
    let release = (): void => {}
    const released = new Promise<void>(resolve => { release = resolve })
    const [leader] = await form('/raft/slow', machineWith(async () => { await released }))
    try {
      for (let round = 0; round < 11; round++) await Promise.all(Array.from({ length: 1_000 }, async () => await leader.apply(Uint8Array.of(1))))
      await expect.poll(alerts, wait).toEqual(['RaftNoFaultTolerance /raft/slow', 'RaftMemberFarBehind /raft/slow c'])
    } finally {
      release()
    }
    await expect.poll(alerts, wait).toEqual([])
  },

  RaftGroupFailed: async () => {
    const [, , healthy] = await form('/raft/healthy')
    const [leader] = await form('/raft/buggy', machineWith(async () => { throw new Error('a bug') }))
    await leader.apply(Uint8Array.of(1))
    await expect.poll(alerts, wait).toEqual(['RaftNoFaultTolerance /raft/buggy', 'RaftGroupFailed /raft/buggy c'])
    expect([await status(2, '/health'), await status(2, '/ready'), await status(0, '/safe-to-stop')]).toEqual([200, 503, 503])
    await healthy.set('key', 'value')
    await healthy.close()
    expect(await status(2, '/health')).toBe(503)
  },

  RaftDamage: async () => {
    const [leader] = await form('/raft/disputed', machineWithDigest(instance => instance))
    await leader.verify()
    await expect.poll(alerts, wait).toEqual(['a', 'b', 'c'].map(instance => `RaftDamage /raft/disputed ${instance}`))
  },

  RaftSnapshotFailing: async () => {
    const [leader] = await form('/raft/unsaved', instance => ({
      machine: { ...machineWith(async () => {})(instance).machine as StateMachine, snapshot: () => { throw new Error('a bug') } }
    }))
    await expect(leader.backup()[Symbol.asyncIterator]().next()).rejects.toThrow('a bug')
    await expect.poll(alerts, wait).toEqual(['RaftSnapshotFailing /raft/unsaved a'])
  },

  RaftDigestFailing: async () => {
    const [leader] = await form('/raft/uncompared', machineWithDigest(instance => {
      if (instance === 'c') throw new Error('a bug')
      return 'right'
    }))
    await leader.verify()
    await expect.poll(alerts, wait).toEqual(['RaftDigestFailing /raft/uncompared c'])
  },

  RaftRepaired: async () => {
    const [leader] = await form('/raft/repaired', machineWithDigest(instance => instance === 'c' ? 'wrong' : 'right'))
    await leader.verify()
    await expect.poll(alerts, wait).toContain('RaftRepaired /raft/repaired c')
  },

  RaftDiskShort: async () => {
    short = 'c'
    await expect.poll(alerts, wait).toEqual(['RaftDiskShort c'])
    short = undefined
    await expect.poll(alerts, wait).toEqual([])
  },

  RaftTwoGroups: async () => {
    const [a, b] = targets
    // These two nodes found their groups before they can meet.
    await using apart = await createNode({ dataDir: join(directory, 'apart') })
    await Promise.all([a.node, apart].map(async node => {
      await (await node.join('/raft/twice', { preset: 'local', bootstrap: { mode: 'force' } })).waitForLeader()
    }))
    await (await b.node.join('/raft/twice', { preset: 'local', bootstrap: { mode: 'join' } })).waitForLeader()
    await expect.poll(alerts, wait).toEqual([])
    await apart.libp2p.dial(a.node.addresses())
    await expect.poll(alerts, wait).toEqual(['RaftTwoGroups /raft/twice'])
  },

  RaftNoLeader: async () => {
    const [alone, ...others] = await form('/raft/left')
    // Their nodes stay connected, so only the failing elections show that the votes are missing.
    await Promise.all(others.map(async cluster => { await cluster.close() }))
    await expect.poll(alerts, wait).toEqual(['RaftNoLeader /raft/left'])
    await expect.poll(() => alone.stats().faultTolerance, wait).toBe(-1)
    expect(await alerts()).toEqual(['RaftNoLeader /raft/left'])
  },

  RaftOptionalNoLeader: async () => {
    const [, ...others] = await form('/raft/dropped', () => ({ optional: true }))
    await Promise.all(others.map(async cluster => { await cluster.close() }))
    await expect.poll(alerts, wait).toEqual(['RaftOptionalNoLeader /raft/dropped'])
  },

  RaftBackupOverdue: async () => {
    const to = join(directory, 'backups')
    const [first] = await form('/raft/saved', () => ({ backups: { to, every: '1s' } }))
    await expect.poll(() => first.stats().backups?.state, wait).toBe('current')
    await rename(to, `${to}.away`)
    await writeFile(to, 'not a directory')
    await first.set('key', 'value')
    await expect.poll(alerts, wait).toEqual(['RaftBackupOverdue /raft/saved'])
  },

  RaftBackupsStopped: async () => {
    const clusters = await form('/raft/backups-stopped', () => ({ backups: { to: join(directory, 'earlier-backups') } }))
    await expect.poll(() => clusters[0].stats().backups?.state, wait).toBe('current')
    expect(await alerts()).toEqual([])
    await Promise.all(clusters.map(async cluster => { await cluster.close() }))
    await Promise.all(targets.map(async ({ node }) => await node.join('/raft/backups-stopped', { preset: 'local' })))
    await expect.poll(alerts, wait).toEqual(['RaftBackupsStopped /raft/backups-stopped'])
  },

  RaftPoolBackupsBehind: async () => {
    const to = join(directory, 'a-file')
    await writeFile(to, 'not a directory')
    await (await openPools('/raft/no-backup', { backups: { to } }))[0].open('anna')
    await expect.poll(alerts, wait).toContain('RaftPoolBackupsBehind /raft/no-backup')
  },

  RaftPoolLacksCopies: async () => {
    const pools = await openPools('/raft/short')
    await pools[0].open('anna')
    await expect.poll(alerts, wait).toEqual([])
    await pools[2].close()
    await expect.poll(alerts, wait).toContain('RaftPoolLacksCopies /raft/short')
  },

  RaftPoolNoDirectory: async () => {
    const [, ...others] = await openPools('/raft/headless')
    await Promise.all(others.map(async pool => { await pool.close() }))
    await expect.poll(alerts, wait).toContain('RaftPoolNoDirectory /raft/headless')
  },

  RaftNoFaultTolerance: async () => {
    const [first] = await form('/raft/pair')
    await targets[2].node.stop()
    await expect.poll(alerts, wait).toEqual(['RaftNoFaultTolerance /raft/pair'])
    await first.removeServer(targets[2].node.peerId)
    await expect.poll(() => first.members().length, wait).toBe(2)
    await expect.poll(alerts, wait).toEqual(['RaftNoFaultTolerance /raft/pair'])
  },

  RaftNodeDown: async () => {
    await targets[2].web.close()
    expect(await alerts()).toEqual(['RaftNodeDown c'])
  }
}

describe('the shipped alert rules', () => {
  afterEach(async () => {
    await Promise.all(targets.flatMap(({ node }) => node.pools().map(async pool => { await pool.close() })))
    await Promise.all(targets.flatMap(({ node: { raft } }) => raft.namespaces().map(async namespace => { await raft.joined(namespace)?.close() })))
    scrapes = []
  })

  it('have a situation each', () => {
    expect(alertRules).toHaveLength(alertsFile.split('- alert:').length - 1)
    expect(Object.keys(situations).sort()).toEqual(alertRules.map(({ name }) => name).sort())
  })

  it.each(Object.entries(situations))('%s fires in its situation', async (_name, cause) => { await cause() })
})
