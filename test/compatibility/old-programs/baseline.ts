/** Lists where the tests of 078fb78 do not run as they were written, and why. */
import { BASELINE } from '../old-version.js'
import { reexport } from './project.js'
import type { Release } from './project.js'

const excluded: Release['excluded'] = {
  'integration/wire-': 'tests internal classes of the transport',
  'integration/faults/': 'tests the tools that inject faults, which are no part of the package',
  'integration/harness.test.ts': 'tests the helpers of the tests and the benchmark',
  'integration/cli-child.test.ts': 'tests an internal function of the command line',
  'integration/admission.test.ts': 'builds frames with internal encoders',
  'integration/bad-input.test.ts': 'builds frames with internal encoders',
  'integration/flood.test.ts': 'builds frames with internal encoders',
  'integration/impostors.test.ts': 'builds frames with internal encoders',
  'integration/sealed.test.ts': 'reads frames with internal decoders',
  'integration/false-removal.test.ts': 'builds a peer from internal classes of the transport',
  'integration/long/false-removal.test.ts': 'builds a peer from internal classes of the transport',
  'integration/long/memory.test.ts': 'measures with the benchmark of the release',
  'integration/long/upgrade.test.ts': 'builds another commit. integration/long/upgrade.test.ts of today does that'
}

const edits: Release['edits'] = [
  ...['integration/service-cli.test.ts', 'integration/start-order.test.ts'].map(file => ({
    file,
    from: "'/ip4/127.0.0.1/tcp/1",
    to: "process.env.DEAD_ADDRESS + '",
    reason: 'another program may listen on port 1, so the test gets a port that we hold'
  })),
  {
    file: 'integration/gateway.test.ts',
    from: `'if-match': 'W/"1"' } })).toBe(400)`,
    to: `'if-match': 'W/"1"' } })).toBe(412)`,
    reason: 'a weak ETag is valid and never matches, as RFC 9110 says. The write is still refused'
  },
  {
    file: 'integration/gateway.test.ts',
    from: "http.json('/v1/queues')).toEqual(",
    to: "http.json('/v1/queues')).toMatchObject(",
    reason: 'the response has new fields'
  },
  {
    file: 'integration/gateway-security.test.ts',
    from: "'no voter may fail now' } }])",
    to: "'no voter may fail now', '/raft/missing': 'this node has not joined it yet' } }])",
    reason: 'a namespace that is not joined yet may need this node, so it is one more reason against a stop'
  },
  {
    file: 'integration/gateway-cli.test.ts',
    from: "toEqual(['letters'])",
    to: "toContain('letters')",
    reason: 'the sample data of raftmesh dev has more queues'
  },
  {
    file: 'integration/quick-start.test.ts',
    from: String.raw`until(/\[[^]*?\]/)`,
    to: String.raw`until(/\[\s*'seen[^]*?\]/)`,
    reason: 'a node that waits for its group prints the warning [RAFTMESH_WAITING], which the test would take for the list of keys'
  },
  {
    file: 'integration/sessions.test.ts',
    from: "await back.call('join', { namespace: NS, options })",
    to: "await back.call('join', { namespace: NS, options: { ...options, timeouts: { request: 20_000 } } })",
    reason: 'the test gives a restarted member 20 s to catch up, but in that release too, a read ends with the timeout of requests'
  },
  {
    file: 'integration/recovery.test.ts',
    from: "['raftmesh 3', 'raftmesh 5']",
    to: "['raftmesh 3', expect.stringMatching(/^raftmesh ([6-9]|[1-9][0-9]+)$/)]",
    reason: 'the data directory has a newer format'
  }
]

const modules: Release['modules'] = {
  'src/keys/index.ts': reexport('src/index.js'),
  // Some tests run the command line in their own process.
  'src/cli/client-commands.ts': reexport('src/cli/args.js', '{ execute as runClientCommand }'),
  'src/cli/start.ts': reexport('src/cli/commands/start.js'),
  // Tests of the public API prepare or examine their data with these internals.
  'src/async/clock.ts': reexport('src/base/async/clock.js'),
  'src/machine/kv-command.ts': reexport('src/machine/kv/definitions/kv-command.js'),
  'src/machine/kv-result.ts': reexport('src/machine/kv/definitions/kv-result.js'),
  'src/service/protocol/kv-results.ts': reexport('src/protocol/kv-results.js'),
  'test/storage/support.ts': reexport('test/storage/support.js')
}

export const baseline: Release = {
  commit: BASELINE,
  taken: ['integration', 'examples', 'docs', 'test/recipes/support', 'README.md', 'tsconfig.json'],
  emptied: ['integration/faults', 'bench'],
  bundler: 'integration/bundle.ts',
  modules,
  excluded,
  edits
}
