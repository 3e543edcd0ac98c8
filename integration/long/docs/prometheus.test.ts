/** A real Prometheus scrapes nodes of `raftmesh start`, and evaluates the shipped rules. Only their durations are shorter. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { generateEncryptionKey } from '../../../src/crypto/index.js'
import { root } from '../../../test/docs/program.js'
import { killPrograms, start } from '../../api/readme-programs.js'
import { CLI } from './shop-project.js'

const [, major, minor] = /version (\d+)\.(\d+)/.exec(spawnSync('prometheus', ['--version']).output?.join('') ?? '') ?? []
/** Older versions may not log which port they got. */
const hasPrometheus = Number(major) * 1_000 + Number(minor) >= 2_042
const WAIT = { timeout: 90_000, interval: 250 }
/** The durations of the rules are divided by this. */
const SCALE = 10
const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 }
const NAMESPACES = ['/raft/audit', '/raft/shop']
const JOBS = ['production', 'staging']

interface Node { readonly address: string, readonly target: string, readonly kill: () => Promise<void> }
interface Series { readonly metric: Record<string, string>, readonly value: [number, string] }

let directory: string
let prometheus: string

async function startNode (name: string, flags: string): Promise<Node> {
  const { child, exit, until } = start(directory, `node ${CLI} start --data ${name} --listen /ip4/127.0.0.1/tcp/0 --key-file key ` +
    `--metrics 127.0.0.1:0 --metrics-secret-file secret ${NAMESPACES.map(one => `--namespace ${one}`).join(' ')} ${flags}`)
  const [[, address], [, target]] = [await until(/listening on (\S+)/), await until(/metrics at http:\/\/(\S+)\/metrics/)]
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL')
    await exit
  }
  return { address, target, kill }
}

async function setTargets (job: string, nodes: readonly Node[]): Promise<void> {
  await writeFile(join(directory, 'next'), JSON.stringify([{ targets: nodes.map(({ target }) => target) }]))
  await rename(join(directory, 'next'), join(directory, `${job}.json`))
}

/** Resolves with its URL. It ends with the test. */
async function startPrometheus (): Promise<string> {
  const rules = await readFile(`${root}examples/monitoring/alerts.yml`, 'utf8')
  await writeFile(join(directory, 'alerts.yml'),
    rules.replace(/\b(\d+)([smhdw])\b/g, (_, count: string, unit: string) => `${Number(count) * UNIT_MS[unit] / SCALE}ms`))
  await writeFile(join(directory, 'prometheus.yml'), JSON.stringify({
    global: { scrape_interval: '2s', evaluation_interval: '1s' },
    rule_files: ['alerts.yml'],
    scrape_configs: JOBS.map(job => ({
      job_name: job, authorization: { credentials_file: 'secret' }, file_sd_configs: [{ files: [`${job}.json`], refresh_interval: '1s' }]
    }))
  }))
  const flags = ['--config.file=prometheus.yml', '--storage.tsdb.path=tsdb', '--web.listen-address=127.0.0.1:0']
  const child = spawn('prometheus', [...flags, `--query.lookback-delta=${300 / SCALE}s`], { cwd: directory })
  const closed = once(child, 'close')
  onTestFinished(async () => {
    child.kill('SIGKILL')
    await closed
  })
  return await new Promise((resolve, reject) => {
    let log = ''
    createInterface({ input: child.stderr }).on('line', line => {
      log += `${line}\n`
      const address = /"Listening on".* address=(\S+)/.exec(log)?.[1]
      if (address !== undefined && log.includes('ready to receive')) resolve(`http://${address}`)
    })
    closed.then(() => { reject(new Error(`Prometheus has ended: ${log}`)) }, reject)
  })
}

async function get<T> (path: string): Promise<T> {
  const response = await fetch(`${prometheus}/api/v1/${path}`)
  if (!response.ok) throw new Error(await response.text())
  return (await response.json() as { data: T }).data
}

const query = async (text: string): Promise<Series[]> => (await get<{ result: Series[] }>(`query?query=${encodeURIComponent(text)}`)).result
const firing = (alert: string): string => `ALERTS{alertname="${alert}", alertstate="firing"}`
const both = (job: string): string[] => NAMESPACES.map(namespace => `${job} ${namespace}`)

/** Waits until a query has exactly these jobs and namespaces. */
async function until (text: string, expected: string[]): Promise<void> {
  await vi.waitFor(async () => {
    expect((await query(text)).map(({ metric: { job, namespace = '' } }) => `${job} ${namespace}`.trim()).sort(), text).toEqual(expected)
  }, WAIT)
}

/** Returns since when each RaftNoLeader is active. An alert that resolves and comes back has another time. */
async function noLeaderSince (): Promise<string[]> {
  return (await query('ALERTS_FOR_STATE{alertname="RaftNoLeader", job="production"}')).map(({ value }) => value[1]).sort()
}

describe.skipIf(!hasPrometheus)(`a real Prometheus${hasPrometheus ? '' : ' (skipped: no prometheus 2.42 or later is on the PATH)'}`, () => {
  beforeAll(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-prometheus-')) })
  afterAll(async () => {
    await killPrograms()
    await rm(directory, { recursive: true })
  })

  it('alerts for every namespace of production while its nodes die, beside a staging with the same names', async () => {
    for (const file of ['key', 'secret']) await writeFile(join(directory, file), generateEncryptionKey(), { mode: 0o600 })
    const [staging, a] = await Promise.all([startNode('staging', '--expect 1'), startNode('a', '--expect 3')])
    const [b, c] = await Promise.all(['b', 'c'].map(async name => await startNode(name, `--expect 3 --join ${a.address}`)))
    await setTargets('staging', [staging])
    await setTargets('production', [a, b, c])
    prometheus = await startPrometheus()

    // The single voter of staging tolerates no fault, which says nothing about the three of production.
    await until('count by (job, namespace) (raft_fault_tolerance == 1) == 3', both('production'))
    await until('raft_fault_tolerance offset 5s == 0', both('staging'))
    await until('ALERTS', [])

    await a.kill()
    await until(firing('RaftNoFaultTolerance'), both('production'))
    await until(firing('RaftNodeDown'), ['production'])

    await b.kill()
    await until(firing('RaftNoLeader'), both('production'))
    const since = await noLeaderSince()
    expect(since).toHaveLength(2)

    // Each step lasts until Prometheus no longer looks back at the samples before it.
    await c.kill()
    await until(`count by (job) (last_over_time(raft_has_leader[${300 / SCALE}s]))`, ['staging'])
    expect(await noLeaderSince()).toEqual(since)
    await setTargets('production', [])
    await until(`count by (job) (last_over_time(up[${300 / SCALE}s]))`, ['staging'])
    expect(await noLeaderSince()).toEqual(since)
    await until('ALERTS{severity="critical", alertstate="firing"}', both('production'))

    const first = await startNode('a', '--expect 3')
    const others = await Promise.all(['b', 'c'].map(async name => await startNode(name, `--expect 3 --join ${first.address}`)))
    await setTargets('production', [first, ...others])
    await until('ALERTS', [])

    expect(await query('last_over_time(ALERTS{job="staging", alertname="RaftNoFaultTolerance"}[1h])')).toEqual([])
    expect(await (await fetch(`${prometheus}/metrics`)).text()).toMatch(/^prometheus_rule_evaluation_failures_total\S+ 0$/m)
  }, 480_000)
})
