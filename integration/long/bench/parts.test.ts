import { execFile, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFile, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { GoProgram } from '../../../bench/support/go-program.js'
import { hasWrk, measureHttp } from '../../../bench/support/http-load.js'
import { ETCD_HTTP } from '../../../bench/systems/etcd-system.js'
import { buildHttpLoad } from '../../../bench/systems/peers.js'
import { RAFTMESH_HTTP } from '../../../bench/systems/raftmesh-system.js'
import { root } from '../../api/linked-project.js'
import { hasGo } from '../../support/go.js'
import type { ExpressRow } from '../../../bench/scenarios/express.js'
import type { CallerResult } from '../../../bench/scenarios/callers.js'
import type { CallCost } from '../../../bench/scenarios/calls.js'
import type { GroupsResult } from '../../../bench/scenarios/groups.js'
import type { GrowthResult } from '../../../bench/scenarios/growth.js'
import type { HostedResult } from '../../../bench/scenarios/hosted.js'
import type { OverloadResult } from '../../../bench/scenarios/overload.js'
import type { RecipeResult } from '../../../bench/scenarios/recipes.js'
import type { AddressInfo } from 'node:net'

interface Report {
  readonly calls: CallCost[]
  readonly express: ExpressRow[]
  readonly callers: CallerResult[]
  readonly groups: GroupsResult[]
  readonly growth: GrowthResult
  readonly hosted: HostedResult
  readonly locks: RecipeResult[]
  readonly overload: OverloadResult[]
  readonly queues: RecipeResult[]
}

const isInstalled = (program: string): boolean => spawnSync(program, ['--version']).status === 0

/** The build that `npm run bench` runs. A bundle would not show which functions are in `src/`. */
const MAIN = join(root, 'dist/bench/main.js')

async function bench (...flags: string[]): Promise<Report> {
  const shortest = ['--seconds', '0.5', '--rounds', '1', '--warmup', '0.5', '--keys', '100']
  const { stdout } = await promisify(execFile)(process.execPath, [MAIN, ...shortest, ...flags])
  const path = /as JSON: (\S+)/.exec(stdout)?.[1] ?? ''
  onTestFinished(async () => { await rm(path) })
  return JSON.parse(await readFile(path, 'utf8')) as Report
}

it.runIf(hasGo && hasWrk()).each([undefined, 200])('the HTTP load at the rate %s reports each kind of bad response', async rate => {
  let n = 0
  const server = createServer((_, response) => {
    const [status, body] = ([[200, '{"kvs":[]}'], [200, '{}'], [302, ''], [503, '']] as const)[n++ % 4]
    response.writeHead(status, { 'Content-Length': body.length }).end(body)
  }).listen(0, '127.0.0.1')
  onTestFinished(() => { server.close() })
  await once(server, 'listening')
  await using paced = new GoProgram('HTTP load', buildHttpLoad(console.warn) ?? '')
  const load = { operation: 'read', keys: 10, valueBytes: 8, concurrency: 2, warmupMs: 0, measureMs: 500, rate } as const
  const { operations, errors } = await measureHttp(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, ETCD_HTTP, load, { paced })
  expect(Object.keys(errors).sort()).toEqual(['HTTP 302', 'HTTP 503', 'a response without "kvs"'])
  expect(Math.abs(operations - errors['HTTP 503'])).toBeLessThanOrEqual(3)
})

it.runIf(hasGo && hasWrk()).each([
  ['raftmesh', undefined], ['raftmesh', 200], ['etcd', undefined], ['etcd', 200]
] as const)('the HTTP load of %s at the rate %s sends a new random value in each request', async (system, rate) => {
  const bodies: Buffer[] = []
  const server = createServer((request, response) => {
    const chunks: Buffer[] = []
    request.on('data', (chunk: Buffer) => chunks.push(chunk)).on('end', () => {
      bodies.push(Buffer.concat(chunks))
      response.end()
    })
  }).listen(0, '127.0.0.1')
  onTestFinished(() => { server.close() })
  await once(server, 'listening')
  await using paced = new GoProgram('HTTP load', buildHttpLoad(console.warn) ?? '')
  const load = { operation: 'write', keys: 10, valueBytes: 256, concurrency: 2, warmupMs: 0, measureMs: 500, rate } as const
  await measureHttp(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, system === 'etcd' ? ETCD_HTTP : RAFTMESH_HTTP, load, { paced })
  const values = system === 'etcd' ? bodies.map(body => Buffer.from((JSON.parse(String(body)) as { value: string }).value, 'base64')) : bodies
  expect(values.length).toBeGreaterThan(load.keys)
  expect(new Set(values.map(({ length }) => length))).toEqual(new Set([load.valueBytes]))
  expect(gzipSync(Buffer.concat(values)).length).toBeGreaterThan(values.length * load.valueBytes)
})

it.runIf(hasWrk())('the HTTP load measures a server whose first responses take longer than the measurement', async () => {
  let started: Promise<void> | undefined
  const server = createServer((_, response) => { void (started ??= pause(2_000)).then(() => response.end()) }).listen(0, '127.0.0.1')
  onTestFinished(() => { server.close() })
  await once(server, 'listening')
  const load = { operation: 'write', keys: 10, valueBytes: 8, concurrency: 2, warmupMs: 200, measureMs: 500 } as const
  const { operations, errors, wrk } = await measureHttp(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, RAFTMESH_HTTP, load)
  expect(errors).toEqual({})
  expect(operations).toBeGreaterThan(0)
  expect(operations).toBeLessThan(wrk?.requests ?? 0)
})

it('with --key, the parts callers and locks also measure raftmesh without a key', async () => {
  const { callers, locks } = await bench('--key', '--only', 'callers', '--only', 'locks', '--load', 'PUT|one request at a time: reads|^1$')
  expect([callers.length, locks.length]).toEqual([hasWrk() ? 2 : 1, 1])
  for (const { load, systems } of [...callers, ...locks]) {
    expect(systems.map(({ name }) => name.split(' ')[0]), load).toEqual(['raftmesh', 'plain', ...hasGo ? ['etcd'] : []])
    for (const { name, rounds } of systems) expect(rounds[0], `${load}, ${name}`).toBeGreaterThan(0)
  }
  for (const { name, errors, cpu } of callers.flatMap(({ systems }) => systems)) {
    expect(errors, name).toEqual({})
    if (process.platform === 'linux') expect(Math.min(cpu.members, cpu.load), name).toBeGreaterThan(0)
  }
})

it('the part callers measures each load at its maximum and at half that of the slowest system', async () => {
  const { callers } = await bench('--only', 'callers')
  expect(callers).toHaveLength(hasWrk() ? 9 : 7)
  for (const { load, rate, systems } of callers) {
    expect(systems.map(({ name }) => name)).toEqual(hasGo ? ['raftmesh', 'etcd'] : ['raftmesh'])
    expect(rate, load).toBe(Math.min(...systems.map(({ maximum }) => maximum.perSecond)) / 2)
    expect(systems[0].maximum.loopDelay?.max, load).toBeGreaterThanOrEqual(0)
    for (const { maximum, paced, errors } of systems) {
      expect(errors, load).toEqual({})
      expect(maximum.operations, load).toBeGreaterThan(0)
      if (hasGo) expect(Math.abs((paced?.operations ?? NaN) - rate / 2), load).toBeLessThanOrEqual(1.01)
    }
  }
})

it('the part express finds the user of every request', async () => {
  const { express } = await bench('--only', 'express', '--sessions', '1000', '--rounds', '1', '--seconds', '0.5', '--warmup', '0.5')
  expect(express.filter(({ system }) => system === 'spawnNode').map(({ route }) => route)).toEqual(['unchanged', 'limited', 'changed'])
  for (const { busy, paced } of express) expect([busy.errors, paced.errors, paced.operations > 0]).toEqual([{}, {}, true])
})

it('the part calls counts more work for a lock and for a job than for a write', async () => {
  const { calls: [write, lock, job] } = await bench('--only', 'calls', '--load', 'write|lock|job')
  for (const name of ['functions', 'ownFunctions', 'messages', 'promises'] as const) {
    expect(write[name], name).toBeGreaterThan(1)
    expect(lock[name], name).toBeGreaterThan(write[name])
    // A job's acknowledgement shares its log entry with the next push. So a job needs as many messages as a write.
    expect(job[name], name).toBeGreaterThan(name === 'messages' ? 1 : write[name])
  }
})

it('the part groups measures writes to many namespaces and buckets', async () => {
  const { groups: [{ systems }] } = await bench('--only', 'groups', '--groups', '5')
  expect(systems).toHaveLength(hasGo ? 2 : 1)
  for (const { name, operations, errors } of systems) {
    expect(errors, name).toEqual({})
    expect(operations, name).toBeGreaterThan(0)
  }
})

it('the part growth times a new member after orders, with the log and without it', async () => {
  const { growth: { orders } } = await bench('--only', 'growth', '--orders', '20', '--values', 'none')
  expect(orders.map(({ system }) => system.split(' ')[0])).toEqual(hasGo || isInstalled('etcd') ? ['raftmesh', 'etcd'] : ['raftmesh'])
  for (const { system, join, withoutLog } of orders) {
    expect(withoutLog.members.map(({ source }) => source), system).toEqual(['snapshot'])
    for (const { ms } of [join, withoutLog]) expect(ms, system).toBeGreaterThan(0)
  }
})

it('the part growth times new members, a backup and a restart with many values', async () => {
  const [count, valueBytes] = [1_050, 256]
  const { growth: { values } } = await bench('--only', 'growth', '--orders', 'none', '--values', String(count))
  const [raftmesh, ...others] = values
  expect(raftmesh.joinOfThree?.members).toHaveLength(3)
  expect(raftmesh.backup?.bytes).toBeGreaterThan(count * valueBytes)
  expect(others.map(({ join }) => join.members[0].source)).toEqual(hasGo || isInstalled('etcd') ? ['snapshot'] : [])
  for (const { system, writeMs, quietBefore, join, restartMs } of values) {
    for (const measured of [writeMs, join.ms, restartMs, quietBefore.p99, join.quiet?.p99]) expect(measured, system).toBeGreaterThan(0)
    expect({ ...quietBefore.errors, ...join.quiet?.errors }, system).toEqual({})
    for (const { diskBytes, usage } of [join.leader, ...join.members]) {
      expect(diskBytes, system).toBeGreaterThan(count * valueBytes)
      if (process.platform === 'linux') expect(usage?.peakRss, system).toBeGreaterThan(0)
    }
  }
})

it.runIf(isInstalled('redis-server'))('the part queues compares with one Redis, and with one that has two replicas', async () => {
  const { queues: [{ systems }] } = await bench('--only', 'queues', '--load', '^16$')
  expect(systems.map(({ name, label }) => label ?? name)).toEqual(['raftmesh', 'one Redis', 'two replicas'])
  for (const { name, perSecond } of systems) expect(perSecond, name).toBeGreaterThan(0)
})

it('the ordinary application of the part hosted runs alone, and times each call equally often on each system', async () => {
  const { hosted: { ordinary, systems } } = await bench('--only', 'hosted', '--load', 'ordinary', '--minutes', '0.05', '--key', '--peers', 'bullmq')
  const expected = [
    ...['spawnNode', 'createNode'].flatMap(system => ['write', 'read', 'lock', 'job'].map(call => ({ system, call }))),
    ...isInstalled('redis-server') ? ['BullMQ, one Redis', 'BullMQ, two replicas'].map(system => ({ system, call: 'job' })) : []
  ]
  expect(ordinary?.rows).toMatchObject(expected.map(row => ({ ...row, samples: 8 })))
  for (const { system, call, p50, errors } of ordinary?.rows ?? []) {
    expect(errors, `${system}, ${call}`).toEqual({})
    expect(p50, `${system}, ${call}`).toBeGreaterThan(0)
  }
  expect(systems).toEqual([])
})

it('the benchmark measures writes, reads and a failover, and prints tables and JSON', async () => {
  const { stdout } = await promisify(execFile)(
    process.execPath,
    [
      MAIN, '--only', 'writes', '--only', 'reads', '--only', 'failover', '--seconds', '0.3', '--concurrency', '16', '--warmup', '0.1',
      '--failovers', '1', '--peers', 'none'
    ],
    { timeout: 90_000 }
  )
  const path = /as JSON: (\S+)/.exec(stdout)?.[1] ?? ''
  const { loads, failovers } = JSON.parse(await readFile(path, 'utf8')) as { loads: Array<{ operations: number, errors: object, usage: object }>, failovers: Array<{ errors: object }> }
  await rm(path)
  expect(loads).toHaveLength(2)
  for (const load of loads) {
    expect(load.operations).toBeGreaterThan(0)
    expect(load.errors).toEqual({})
  }
  expect(failovers).toMatchObject(['killed', 'frozen'].map(fault => ({ fault, outages: [expect.any(Number)] })))
  expect(failovers.map(({ errors }) => errors)).toEqual([{}, {}])
})

it('the part overload accounts for every call, and watches a bystander', async () => {
  const { overload } = await bench('--only', 'overload', '--factors', '2', '--seconds', '4')
  expect(overload.map(({ system }) => system.split(' ')[0])).toEqual(hasGo ? ['raftmesh', 'etcd'] : ['raftmesh'])
  for (const { system, offered, acknowledged, refused, unknown, usefulRate, quiet, recoveryMs } of overload) {
    expect(acknowledged + refused + unknown, system).toBe(offered)
    for (const measured of [usefulRate, quiet.p50, recoveryMs]) expect(measured, system).toBeGreaterThan(0)
  }
})
