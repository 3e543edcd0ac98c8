import { rm } from 'node:fs/promises'
import { setTimeout as pause } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { runCli } from '../../support/cli-process.js'
import { DelayingProxy } from '../../support/delaying-proxy.js'
import { LocalNodes } from '../../support/local-nodes.js'
import { Machines, WAIT } from './apps.js'
import { keyOption } from '../../../src/api/protections.js'
import type { App } from './apps.js'
import type { JoinOptions, RaftNode } from '../../../src/index.js'

const [BLUE, GREEN] = [[0, 1, 2], [3, 4, 5]]
const ALL = [...BLUE, ...GREEN]
const keyOf = (byte: number): string => Buffer.alloc(32, byte).toString('base64')
const THREE: JoinOptions = { encryptionKey: keyOf(1), bootstrap: { mode: 'expect', expect: 3 } }

const clusterIds = async (apps: readonly App[]): Promise<Set<string>> => new Set(await Promise.all(apps.map(async app => (await app.call('stats')).clusterId)))

describe('new nodes', () => {
  it.each([['a wrong key', keyOf(2)], ['no key', undefined]])('with %s never get ready, and name the key', async (_what, encryptionKey) => {
    await using machines = await Machines.open()
    const blue = await machines.launch(BLUE, BLUE, THREE)
    // They meet each other first. A node that only meets refusals ends at once.
    for (const app of blue) app.signal('SIGSTOP')
    const green = GREEN.map(machine => machines.start(machine, ALL, { bootstrap: THREE.bootstrap, ...keyOption(encryptionKey) }))
    await Promise.all(green.map(async ({ joined }) => await joined))
    for (const app of blue) app.signal('SIGCONT')
    for (const app of green) await app.untilPrinted(/founds no group, because the node at the bootstrap address .* is sealed with key/)
    // Time for a roll call and a founding, several times over.
    await pause(5_000)
    expect(await Promise.all(green.map(async app => await app.call('isReady')))).toEqual([false, false, false])
    expect(await clusterIds(green)).toEqual(new Set(['']))
  })

  it('found a group although a node without data has a wrong key', async () => {
    await using machines = await Machines.open()
    await machines.start(3, [3], { ...THREE, encryptionKey: keyOf(2) }).joined
    // Without a peer that accepts it, the first one would end with the refusal.
    machines.apps[0].signal('SIGSTOP')
    const blue = BLUE.map(machine => machines.start(machine, [...BLUE, 3], THREE))
    await Promise.all(blue.map(async ({ joined }) => await joined))
    machines.apps[0].signal('SIGCONT')
    for (const app of blue) await app.untilReady()
  })

  it('wait for old ones that are blocked, and join their group', async () => {
    await using machines = await Machines.open()
    const [a, b, c] = await machines.launch(BLUE, BLUE, THREE)
    await machines.discard([c], 'SIGTERM')
    for (const app of [a, b]) app.signal('SIGSTOP')
    const green = GREEN.map(machine => machines.start(machine, [0, 1, ...GREEN], THREE))
    await Promise.all(green.map(async ({ joined }) => await joined))
    await pause(8_000)
    for (const app of [a, b]) app.signal('SIGCONT')
    for (const app of green) await app.untilReady()
    expect((await clusterIds([a, b, ...green])).size).toBe(1)
  })

  it.each([[1, 1], [2, 3]])('that crash and lose their disks leave %i old ones working', async (olds, news) => {
    await using machines = await Machines.open()
    const [old, fresh] = [BLUE.slice(0, olds), GREEN.slice(0, news)]
    const options: JoinOptions = { minVoters: 1, bootstrap: { mode: 'expect', expect: olds } }
    // A group that a process has not founded itself counts as old at once.
    await Promise.all((await machines.launch(old, old, options)).map(async app => await app.end('SIGKILL')))
    const blue = await machines.launch(old, old, options)
    const green = await machines.launch(fresh, [...old, ...fresh], { ...options, bootstrap: { mode: 'join' } })
    // Three times as long as a learner must keep up.
    await pause(6_000)
    await machines.discard(green, 'SIGKILL')
    await blue[0].call('set', 'after', 1)
    expect(await blue[0].call('count')).toBe(1)
  })
})

it('a new node of a pool is not ready before it has found the directory', async () => {
  await using nodes = await LocalNodes.start(['a', 'b', 'c'])
  const open = async (node: RaftNode): Promise<unknown> => await node.pool('/raft/tenants', { directory: { bootstrap: { mode: 'expect', expect: 3 } } })
  const [first, ...others] = nodes.all
  await open(first)
  expect(first.isReady()).toBe(false)
  await Promise.all(others.map(open))
  await vi.waitFor(() => { expect(nodes.all.map(node => node.isReady())).toEqual([true, true, true]) }, WAIT)
})

it('two groups of one name warn, and fail "raftmesh ready", but only the younger one fails its probe', async () => {
  await using machines = await Machines.open()
  const [first] = await machines.launch([0], [0], { bootstrap: { mode: 'force' } })
  const second = machines.start(1, [0], { bootstrap: { mode: 'force' } })
  for (const app of [first, second]) await app.untilPrinted(/RAFTMESH_SPLIT.*2 groups are named/)
  await second.untilPrinted(/RAFTMESH_SPLIT.*waits, because cluster/)
  const { clusterId } = await second.call('stats')
  const ready = async (timeout: string): ReturnType<typeof runCli> => await runCli(['ready', '/raft/shop', '--data', first.init.dataDir, '--timeout', timeout])
  expect(await ready('3s')).toMatchObject({ code: 1, err: expect.stringContaining(`others are in cluster ${clusterId}`) as string })
  expect([await first.call('isReady'), await second.call('isReady')]).toEqual([true, false])
  await second.end('SIGKILL')
  expect(await ready('90s')).toMatchObject({ code: 0 })
})

it('a rollback to disks that are far behind keeps every key', async () => {
  await using machines = await Machines.open()
  await using proxy = new DelayingProxy(0)
  // All links to a node pass the proxy.
  const ports = await Promise.all(ALL.map(async machine => await proxy.forward(() => machines.port(machine))))
  const launch = async (some: readonly number[]): Promise<App[]> => {
    return (await Promise.all(some.map(async machine => await machines.launch([machine], [], THREE, {
      announce: ports[machine], peers: some === BLUE && machines.apps.length < 3 ? ports.slice(0, 3) : ports
    })))).flat()
  }
  const blue = await launch(BLUE)
  const green = await launch(GREEN)
  await Promise.all(blue.map(async app => await app.end('SIGTERM')))
  for (let i = 0; i < 640; i += 16) await Promise.all(Array.from({ length: 16 }, async (_, j) => { await green[0].call('set', `k${i + j}`, 64 << 10) }))
  const { commitIndex } = await green[0].call('stats')
  proxy.roundTripMs = 200
  const returned = await launch(BLUE)
  for (const app of returned) expect((await app.call('stats')).appliedIndex).toBeGreaterThanOrEqual(commitIndex)
  await machines.discard(green, 'SIGTERM')
  await returned[0].untilReady()
  expect(await returned[0].call('count')).toBe(640)
})

it('a blue-green deploy ends with three running voters, of which one may fail', async () => {
  await using machines = await Machines.open()
  const blue = await machines.launch(BLUE, BLUE, THREE)
  const green = await machines.launch(GREEN, ALL, THREE)
  await vi.waitFor(async () => { expect((await green[0].call('stats')).configuration.voters).toHaveLength(5) }, WAIT)
  await machines.discard(blue, 'SIGTERM')
  await green[2].end('SIGKILL')
  await green[0].call('set', 'after', 1)
  expect((await green[0].call('stats')).configuration.voters).toHaveLength(3)
})

it('old nodes that stop wait for new ones that are blocked', async () => {
  await using machines = await Machines.open()
  // A group that a process has not founded itself counts as old at once.
  await Promise.all((await machines.launch(BLUE, BLUE, THREE)).map(async app => await app.end('SIGKILL')))
  const blue = await machines.launch(BLUE, BLUE, THREE)
  const green = await machines.launch(GREEN, ALL, THREE)
  for (const app of green) app.signal('SIGSTOP')
  const stopped = machines.discard(blue, 'SIGTERM')
  await pause(6_000)
  for (const app of green) app.signal('SIGCONT')
  await stopped
  await green[0].call('set', 'after', 1)
  expect(await green[1].call('count')).toBe(1)
})

describe('a shutdown', () => {
  it('counts from its first step, but not for the probes of others', async () => {
    await using machines = await Machines.open()
    const [busy, ...others] = await machines.launch(BLUE, BLUE, THREE)
    await busy.call('push')
    await busy.call('work')
    for (const app of others) await vi.waitFor(async () => { expect(await app.call('safeToStop')).toBe(true) }, WAIT)
    busy.signal('SIGTERM')
    for (const app of others) {
      await vi.waitFor(async () => { expect(await app.call('stats')).toMatchObject({ faultTolerance: 0, faults: [expect.stringContaining('is shutting down')] }) }, WAIT)
      expect([await app.call('safeToStop'), await app.call('isReady')]).toEqual([false, true])
    }
    expect([await busy.call('safeToStop'), await busy.call('isReady')]).toEqual([true, false])
  })

  it.each([0, 300])('of all nodes lets the last job be acknowledged, with %i ms between the signals', async gapMs => {
    await using machines = await Machines.open()
    const apps = await machines.launch(BLUE, BLUE, THREE)
    await apps[2].call('push')
    await apps[2].call('work')
    await apps[2].call('finish', 4_000)
    for (const app of apps) {
      app.signal('SIGTERM')
      if (gapMs > 0) await pause(gapMs)
    }
    expect(await Promise.all(apps.map(async ({ exit }) => await exit))).toEqual([0, 0, 0])
    const [again] = await machines.launch(BLUE, BLUE, THREE)
    expect(await again.call('queued')).toMatchObject({ ready: 0, taken: 0 })
  })

  it('is waited for by the next process on its directory, while a running node is not', async () => {
    await using machines = await Machines.open()
    const options: JoinOptions = { bootstrap: { mode: 'force' } }
    const [old] = await machines.launch([0], [], options)
    await old.call('push')
    await old.call('work')
    await expect(machines.start(0, [], options).joined).rejects.toThrow('StoreInUseError')
    await old.call('finish', 5_000)
    old.signal('SIGTERM')
    const [next] = await machines.launch([0], [], options)
    expect(await old.exit).toBe(0)
    expect(await next.call('queued')).toMatchObject({ ready: 0, taken: 0 })
  })
})

it.each([['plain', 'wrapped'], ['wrapped', 'plain']] as const)('a group with a %s state machine refuses a node with a %s one', async (machine, other) => {
  await using machines = await Machines.open()
  const [a, , c] = await machines.launch(BLUE, BLUE, THREE, { machine })
  for (let i = 0; i < 4; i++) await a.call('add', 250)
  expect(await c.call('balance')).toBe(1_000)
  await c.end('SIGTERM')
  await expect(machines.start(2, BLUE, THREE, { machine: other }).joined).rejects.toThrow(/ExactlyOnce.*Nothing is lost.*new namespace/)
  await expect(machines.start(2, BLUE, THREE).joined).rejects.toThrow(/built-in key-value store. Nothing is lost/)
  const joiner = machines.start(3, BLUE, THREE, { machine: other })
  await joiner.untilPrinted(/ExactlyOnce.*Nothing is lost/)
  expect(await joiner.call('isReady')).toBe(false)
  await joiner.end('SIGKILL')
  await rm(joiner.init.dataDir, { recursive: true })
  const [back] = await machines.launch([2], BLUE, THREE, { machine })
  expect(await back.call('balance')).toBe(1_000)
})
