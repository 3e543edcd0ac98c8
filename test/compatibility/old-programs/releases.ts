/** Lists the releases whose tests run against today's build, and where those tests do not run as they were written. */
import { root, SET_5_RELEASE, SET_7_RELEASE, SET_10_RELEASE, SET_11_RELEASE } from '../old-version.js'
import { baseline } from './baseline.js'
import { reexport } from './project.js'
import type { Release } from './project.js'

const FRAMES = 'builds or reads frames with internal encoders'
const TRANSPORT = 'builds a peer from internal classes of the transport'
const FAULT_TOOLS = 'tests the tools that inject faults, which are no part of the package'
const OTHER_COMMIT = 'needs another commit from git. The test of today does the same'

/** Returns an edit that leaves out the test whose title begins like this. */
const skip = (file: string, title: string, reason: string): Release['edits'][number] => ({ file, from: `it('${title}`, to: `it.skip('${title}`, reason })

const layout = {
  taken: ['integration', 'examples', 'demo', 'bench', 'docs', 'test', 'api', 'README.md', 'tsconfig.json'],
  bundler: 'integration/support/bundle.ts'
}

const excludedSinceSet5: Release['excluded'] = {
  'integration/wire/wire-': TRANSPORT,
  'integration/long/membership/false-': TRANSPORT,
  'integration/security/admission.test.ts': FRAMES,
  'integration/security/flood.test.ts': FRAMES,
  'integration/security/impostors.test.ts': FRAMES,
  'integration/long/security/input-limits.test.ts': 'calls internal decoders',
  'integration/faults/judge.test.ts': FAULT_TOOLS,
  'integration/faults/proxy-network.test.ts': FAULT_TOOLS,
  'integration/faults/shaping.test.ts': FAULT_TOOLS,
  'integration/long/faults/namespace-network.test.ts': FAULT_TOOLS,
  'integration/support/harness.test.ts': 'tests the helpers of the tests and the benchmark',
  'integration/long/bench/': 'tests the benchmark',
  'integration/long/simulation/': 'assembles nodes from internal classes',
  'integration/cli/cli-child.test.ts': 'tests an internal function of the command line',
  'integration/long/pool/planner-size.test.ts': 'tests the internal planner',
  'integration/long/storage/expiring-keys.test.ts': 'drives the internal state machine',
  'integration/api/public-api.test.ts': 'needs the build of its own tools. released-api.test.ts of today makes the comparison',
  'integration/long/docs/install.test.ts': 'packs the sources of its own repository',
  'integration/long/upgrade.test.ts': OTHER_COMMIT
}

const FLOOR = 'after the deletion of a queue, new queues do not begin at the sequence 1'

const purgeInstead = (queue: string): Release['edits'][number] => ({
  file: 'integration/gateway/gateway-queues.test.ts',
  from: `http.json('/v1/queues/${queue}', { method: 'DELETE' })`,
  to: `post('queues/${queue}/purge')`,
  reason: FLOOR
})

const pagesFromFloor = (file: string): Release['edits'] => [
  { file, from: 'const pages:', to: 'const [{ sequence: first }] = await queue.peek()\nconst pages:', reason: FLOOR },
  { file, from: 'pages.flat().length + 1}', to: 'pages.flat().length + first}', reason: FLOOR },
  { file, from: '{i + 1}`))', to: '{i + first}`))', reason: FLOOR }
]

const emptyParameter: Release['edits'][number] = {
  file: 'integration/api/values.test.ts', from: ", 'consistency=bounded&maxAge='", to: '', reason: 'an empty parameter of a read is absent, as in 078fb78'
}

const countsWithoutWaits: Release['edits'][number] = {
  file: 'integration/long/storage/queue-state.test.ts',
  from: 'counts: await queue.counts()',
  to: 'counts: { ...await queue.counts(), unattendedFor: undefined, oldestReadyFor: undefined }',
  reason: 'the counts have new fields once items have waited for 10 s'
}

const costOfQuietWatchers: Release['edits'][number] = {
  file: 'integration/long/api/watchers.test.ts',
  from: 'toBeLessThan(alone * 2 + 2)',
  to: 'toBeLessThan(watched / 3)',
  reason: 'its mean includes the positions that quiet watchers get every few seconds. The test of today has this limit for the median'
}

const set5: Release = {
  ...layout,
  commit: SET_5_RELEASE,
  modules: {
    'src/machine/kv/commands/kv-command.ts': reexport('src/machine/kv/definitions/kv-command.js'),
    'src/machine/kv/commands/kv-result.ts': reexport('src/machine/kv/definitions/kv-result.js'),
    'src/storage/index.ts': reexport('src/storage/index.js') + reexport('src/base/bytes.js', '{ prefixRange }'),
    'src/offline/stored-group.ts': reexport('src/node/restore/stored-group.js')
  },
  excluded: {
    ...excludedSinceSet5,
    'integration/membership/false-removal.test.ts': TRANSPORT,
    'integration/api/bad-input.test.ts': FRAMES,
    'integration/security/sealed.test.ts': FRAMES,
    'integration/wire/protocols.test.ts': FRAMES
  },
  edits: [
    ...baseline.edits.filter(({ file }) => file === 'integration/gateway-security.test.ts')
      .map(edit => ({ ...edit, file: 'integration/gateway/gateway-security.test.ts' })),
    { file: 'integration/api/import-export.test.ts', from: '"ttl"', to: '"owner"', reason: 'an import accepts "ttl" now, so the test needs another unknown field' },
    {
      file: 'integration/api/sessions.test.ts',
      from: "back.call('barrier'",
      to: "back.call('ready'",
      reason: 'the test must wait until the restarted member is back in its group'
    },
    {
      file: 'integration/gateway/gateway-dashboard.test.ts',
      from: 'await queue.counts(), wait).toEqual(',
      to: 'await queue.counts(), wait).toMatchObject(',
      reason: 'the counts have new fields'
    },
    {
      file: 'integration/long/wire/dns-names.test.ts',
      from: 'RemoteNode.connect(parsed, soon())',
      to: 'RemoteNode.connect(parsed, { ...soon(), timeoutMs: 10_000 })',
      reason: 'this internal class of the command line now needs a timeout'
    },
    emptyParameter,
    { ...countsWithoutWaits, file: 'integration/storage/queue-state.test.ts' },
    costOfQuietWatchers,
    purgeInstead('large'),
    ...pagesFromFloor('integration/gateway/gateway-dashboard.test.ts'),
    skip('integration/api/values.test.ts', 'refuses options for a recipe', 'they only cause a warning, because 078fb78 accepted them'),
    skip('integration/long/membership/ill-node.test.ts', 'an embedded node emits', 'a node outlives its deleted directory, so that a backup can be taken'),
    skip('integration/gateway/gateway-roles.test.ts', 'are tested for every endpoint', 'there are new endpoints'),
    skip('integration/long/gateway/gateway-pool.test.ts', 'is sent to the hosts for a change', 'a node without a copy now makes the change')
  ]
}

const excludedSinceSet7: Release['excluded'] = {
  ...excludedSinceSet5,
  'integration/long/wire/wire-': TRANSPORT,
  'integration/long/api/bad-input.test.ts': FRAMES,
  'integration/long/security/sealed.test.ts': FRAMES,
  'integration/long/wire/protocols.test.ts': FRAMES,
  'integration/long/backups/s3-': 'tests the internal client for S3',
  'integration/long/cli/long-timeouts.test.ts': 'replaces an internal module with a mock',
  'integration/long/networks/routed-network.test.ts': FAULT_TOOLS,
  'integration/long/api/helia.test.ts': 'packs the sources of its own repository',
  'integration/long/generated-code.test.ts': 'checks the sources of its own repository',
  'integration/long/api/released-api.test.ts': OTHER_COMMIT,
  'integration/long/pool/upgrade.test.ts': OTHER_COMMIT,
  'integration/long/old-programs.test.ts': OTHER_COMMIT
}

const searchOfDurations = skip('integration/long/api/durations.test.ts', 'and this test has all of them', 'it searches the sources of its own repository')

const newDurationFlag: Release['edits'][number] = {
  file: 'integration/long/api/durations.test.ts',
  from: "command !== 'start' &&",
  to: "command !== 'start' && command !== 'queue keep-dead' &&",
  reason: "it tries the flags of today's commands, and does not know this one"
}

const set7: Release = {
  ...layout,
  commit: SET_7_RELEASE,
  modules: {},
  excluded: excludedSinceSet7,
  edits: [
    emptyParameter,
    countsWithoutWaits,
    costOfQuietWatchers,
    ...['keyed', 'large'].map(purgeInstead),
    ...pagesFromFloor('integration/long/gateway/gateway-dashboard.test.ts'),
    {
      file: 'integration/long/docs/from-bullmq.test.ts',
      from: "await queue.push('job')\n    expect([(await queue.get(1))",
      to: "const { sequence } = await queue.push('job')\n    expect([(await queue.get(1))",
      reason: FLOOR
    },
    { file: 'integration/long/docs/from-bullmq.test.ts', from: 'queue.get(1)', to: 'queue.get(sequence)', reason: FLOOR },
    searchOfDurations,
    newDurationFlag,
    {
      file: 'integration/long/cli/pool.test.ts',
      from: '/^a is empty, but the directory still needs it/',
      to: '/^a is empty, and may be stopped/',
      reason: 'the drained node gives up its vote in the directory'
    }
  ]
}

const set10: Release = {
  ...layout,
  commit: SET_10_RELEASE,
  modules: {},
  excluded: {
    ...excludedSinceSet7,
    'integration/faults/shop/judge.test.ts': FAULT_TOOLS,
    'integration/wire/other-peer.test.ts': 'tests an internal function of the transport',
    'integration/api/tentative-group.test.ts': 'sets an internal option of join. The test of today does the same',
    'integration/long/upgrade-set-7.test.ts': OTHER_COMMIT
  },
  edits: [
    countsWithoutWaits,
    costOfQuietWatchers,
    searchOfDurations,
    newDurationFlag,
    {
      file: 'integration/long/wire/dht.test.ts',
      from: "vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 7 * HOUR, shouldAdvanceTime: true })",
      to: 'await hub.libp2p.peerStore.delete(dead.peerId)',
      reason: 'a step of the wall clock no longer empties the peer store, which let new nodes found two groups'
    },
    skip('integration/long/gateway/gateway-roles.test.ts', 'are tested for every endpoint', 'there are new endpoints'),
    skip('integration/storage/recovery.test.ts', 'keeps its data if somebody recovers it', 'the recovered node refuses to serve beside the working group'),
    {
      file: 'integration/long/storage/permission-model.test.ts',
      from: "fileURLToPath(new URL('../../..', import.meta.url))",
      to: JSON.stringify(root),
      reason: 'the project only links to the build, and the permission model follows links'
    },
    {
      file: 'integration/long/nestjs/fleet.test.ts',
      from: "'node_modules/raftmesh', path), { recursive: true })",
      to: "'node_modules/raftmesh', path), { recursive: true, dereference: true })",
      reason: 'the project only links to the build, and a copied link would find another version of Nest'
    }
  ]
}

const set11: Release = {
  ...set10,
  commit: SET_11_RELEASE,
  excluded: {
    ...set10.excluded,
    'integration/api/bundled-programs.test.ts': 'checks the build of its own repository',
    'integration/long/docs/libp2p-versions.test.ts': 'packs the sources of its own repository',
    'integration/long/runtimes/tools.test.ts': 'packs the sources of its own repository',
    'integration/long/wire/mdns.test.ts': 'replaces a dependency with a mock, which does not reach the build',
    'integration/long/upgrade-quota.test.ts': OTHER_COMMIT,
    'integration/long/upgrade-set-10.test.ts': OTHER_COMMIT
  },
  edits: [
    ...set10.edits,
    {
      file: 'integration/kinds/routes.test.ts',
      from: 'expect(unvisited).toEqual([])',
      to: 'expect(unvisited.filter(route => !/keep-dead|promote/.test(route))).toEqual([])',
      reason: 'there are new endpoints'
    },
    {
      file: 'integration/security/lease-rights.test.ts',
      from: 'toBe(places + 4)',
      to: 'toBe(places + 5)',
      reason: 'a participant of a double barrier has a second row, with which it confirms that it is there'
    }
  ]
}

/** Matches the old tests that skip themselves on every machine, because they are meant for another row of their table. */
export const NOT_APPLICABLE = new RegExp([
  'at "" adds the slash that the dashboard needs',
  'at "/raft" shows the dashboard, also if only the proxy knows',
  'mounted by its fetch answers a health check of HTTP/1.0'
].join('|'))

export const RELEASES: readonly Release[] = [baseline, set5, set7, set10, set11]

export function releaseOf (commit: string): Release {
  const release = RELEASES.find(candidate => candidate.commit === commit)
  if (release === undefined) throw new Error(`${commit} is no release: add it to test/compatibility/old-programs/releases.ts`)
  return release
}
