import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { machineVersionOf } from '../../src/base/machine-version.js'
import { resolveRelay } from '../../src/api/relay.js'
import { resolveClientOptions, resolveInit, resolveJoinOptions } from '../../src/api/options.js'
import { presets } from '../../src/api/presets.js'
import { COMMAND_SET } from '../../src/base/command-set.js'
import { commands } from '../../src/cli/args.js'
import { QUEUE_SETTINGS } from '../../src/kv/commands/queue-options.js'
import { newDefinition } from '../../src/recipes/cron/job.js'
import { COMMAND_MAJOR, COMMAND_MINOR } from '../../src/wire/command/commands.js'
import { MAJOR, MINOR } from '../../src/wire/link/link-frames.js'
import { DEFAULT_RESERVE } from '../../src/health/space/disk-gauge.js'
import { DEFAULT_REPLICAS, resolvePoolOptions } from '../../src/addons/pool/options.js'
import { TRACK_MS } from '../../src/requests/client/member-tracker.js'
import { FIRST_LEADER_MS } from '../../src/requests/member/first-leader-wait.js'
import { MIRROR_DEFAULTS } from '../../src/requests/handle/mirror/mirror.js'
import { root } from './program.js'
import { namesIn, numbersIn, page, rowsOf } from './tables.js'

const join = resolveJoinOptions()
const { snapshots, history, limits, bootstrap } = join

/** Returns a constant that its file does not export. */
function constantIn (path: string, name: string): string | undefined {
  return new RegExp(`const ${name} = ([\\d_]+)$`, 'm').exec(readFileSync(root + path, 'utf8'))?.[1].replaceAll('_', '')
}

/** Returns the numbers in the column "default", by the name in the first column. Leaves out the rows without numbers. */
function defaultsIn (markdown: string, header: string): Record<string, number[]> {
  const rows = rowsOf(markdown, header, 'default').map(([name, value]) => [namesIn(name)[0], numbersIn(value)] as const)
  return Object.fromEntries(rows.filter(([, numbers]) => numbers.length > 0))
}

describe('the numbers in the manual are those of the code', () => {
  it('for the wait after a restart, and for clients that track the members', () => {
    expect([FIRST_LEADER_MS, page('guide/forming.md')]).toEqual([2 * 60_000, expect.stringContaining('up to two minutes')])
    expect(page('internals/security.md')).toContain(`for the others every ${TRACK_MS / 1_000} s`)
  })

  it('for the threshold of formation', () => {
    const seconds = bootstrap.timeout / 1_000
    expect(page('../README.md').replaceAll(/\s+/g, ' ')).toContain(`threshold: ${bootstrap.threshold * 100} % of a timeout of ${seconds} s`)
    expect(page('guide/forming.md')).toContain(`\`bootstrap.timeout\` (${seconds} s)`)
    expect(page('guide/forming.md')).toContain(`\`bootstrap.threshold\`, by default ${bootstrap.threshold}.`)
  })

  it('for the versions of formats and protocols', () => {
    const rows = rowsOf(page('internals/versions.md'), 'what', 'number now')
    expect(Object.fromEntries(rows.map(([what, number]) => [what, number]))).toEqual({
      'requests of clients and members': `${COMMAND_MAJOR}.${COMMAND_MINOR}`,
      'Raft messages': `${MAJOR}.${MINOR}`,
      'data directory': constantIn('src/storage/node/node-store.ts', 'FORMAT'),
      'command set': String(COMMAND_SET),
      'snapshots': constantIn('src/kv/store/kv-snapshot.ts', 'SEGMENTS_VERSION'),
      'backups': constantIn('src/backup/backup-file.ts', 'VERSION')
    })
  })

  it('for the newest release in the changelog', () => {
    const { version } = JSON.parse(readFileSync(`${root}package.json`, 'utf8')) as { version: string }
    const [, ...newest] = /^## ([\d.]+).*\n\nCommand set (\d+), data format (\d+)/m.exec(page('../CHANGELOG.md')) ?? []
    expect(newest).toEqual([version, String(COMMAND_SET), constantIn('src/storage/node/node-store.ts', 'FORMAT')])
  })

  it('for the defaults of options', () => {
    const { listen, host, port, ...defaults } = defaultsIn(page('reference/options.md'), 'option')
    const client = resolveClientOptions()
    expect(listen?.at(-1)).toBe(0)
    expect(readFileSync(`${root}src/addons/gateway/server.ts`, 'utf8')).toContain(`host = '127.0.0.1', port = ${port?.[0]},`)
    expect(host).toEqual(numbersIn('127.0.0.1'))
    expect(defaults).toEqual({
      advertise: [resolveInit().advertise],
      machineVersion: [machineVersionOf({})],
      'relay.maxCircuits': [resolveRelay(true)?.maxCircuits],
      'relay.maxReservations': [resolveRelay(true)?.maxReservations],
      bootstrap: [bootstrap.timeout, bootstrap.threshold],
      diskReserve: [DEFAULT_RESERVE],
      grace: [Number(constantIn('src/node/stop/end-work.ts', 'GRACE_MS'))],
      maxAge: [Number(constantIn('src/requests/handle/kv-operations.ts', 'DEFAULT_MAX_AGE'))],
      maxBytes: [MIRROR_DEFAULTS.maxBytes],
      confirmEvery: [MIRROR_DEFAULTS.confirmMs],
      maxVoters: [join.maxVoters],
      minVoters: [join.minVoters],
      replaceAfter: [join.replaceMs],
      repairAfter: [resolvePoolOptions({}, true).repairMs],
      replicas: [DEFAULT_REPLICAS],
      removeAfter: [join.removeMs, join.removeMs / 3_600_000],
      snapshots: [snapshots.intervalMs, snapshots.threshold, snapshots.trailing, snapshots.retain],
      history: [history.revisions, history.bytes],
      limits: [limits.key, limits.value, limits.command, limits.batch, limits.uncommitted, limits.append],
      timeouts: [client.requestMs, Math.round(client.requestMs / client.attemptMs)]
    })
  })

  it('for the presets', () => {
    const rows = rowsOf(page('reference/options.md'), 'preset').map(([name, ...cells]) => {
      const [heartbeat, election, request] = cells.flatMap(numbersIn)
      return [namesIn(name)[0], { heartbeat, election, request }]
    })
    expect(Object.fromEntries(rows)).toEqual(presets)
  })

  it('for the defaults in the help of raftmesh start', () => {
    const help = Object.entries(commands.start.options).map(([flag, { help }]) => `${flag} ${help}`).join('\n')
    const found = help.matchAll(/^([\w-]+).*\(default ([\d.]+)\)$/mg)
    expect(Object.fromEntries([...found].map(([, flag, value]) => [flag, Number(value)]))).toEqual({
      'relay-circuits': resolveRelay(true)?.maxCircuits,
      'relay-reservations': resolveRelay(true)?.maxReservations,
      'repair-after': resolvePoolOptions({}, true).repairMs,
      'bootstrap-timeout': bootstrap.timeout,
      'bootstrap-threshold': bootstrap.threshold,
      'max-voters': join.maxVoters,
      'min-voters': join.minVoters,
      'replace-after': join.replaceMs,
      'remove-after': join.removeMs,
      'snapshot-interval': snapshots.intervalMs,
      'snapshot-threshold': snapshots.threshold,
      'snapshot-trailing': snapshots.trailing,
      'snapshot-retain': snapshots.retain,
      'max-connections': resolveInit().limits.connections
    })
  })

  it('for the advertised namespaces', () => {
    expect(page('internals/protocols.md')).toContain(`\`advertise\` namespaces with names (default ${resolveInit().advertise})`)
    expect(page('guide/from-taubyte.md')).toContain(`The first ${resolveInit().advertise} namespaces also get`)
  })

  it('for the options of a cron job', () => {
    const { grace, retries, history } = newDefinition({ name: 'job', schedule: '@daily', delivery: 'at-least-once' }, 0)
    expect(defaultsIn(page('reference/options.md'), 'option of a job')).toEqual({
      grace: [grace], maxExpiries: [0], retries: [retries.max, retries.backoff, retries.maxBackoff], history: [history]
    })
  })

  it('for the settings of a queue', () => {
    const expected = Object.entries(QUEUE_SETTINGS.defaults).map(([name, value]) => [name, [value]])
    expect(defaultsIn(page('reference/options.md'), 'setting')).toEqual(Object.fromEntries(expected))
  })
})

it('each figure of the README is on the page on performance, in one row with that of etcd', () => {
  const measured = page('performance.md').split('\n').filter(line => line.startsWith('|')).map(numbersIn)
  const rows = rowsOf(page('../README.md'), 'three members with a key, on two shared cores')
  const pairs = rows.flatMap(([, ours, etcd]) => numbersIn(ours).map((figure, i) => [figure, numbersIn(etcd)[i]]))
  expect(pairs.length).toBeGreaterThan(3)
  expect(pairs.filter(pair => !measured.some(row => pair.every(figure => row.includes(figure))))).toEqual([])
})
