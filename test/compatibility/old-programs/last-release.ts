/** Lists where the tests of the last release do not run as they were written, and why. */
import { root, SET_14_RELEASE } from '../old-version.js'

/** The release to which these lists belong. When a newer one takes its place, it needs fixed programs in `programs/`. */
export const TESTED_RELEASE = SET_14_RELEASE

const FRAMES = 'builds or reads frames with internal encoders'
const TRANSPORT = 'builds a peer from internal classes of the transport'
const TOOLS = 'tests the tools of the tests, which are no part of the package'
const OTHER_COMMIT = 'needs another commit from git. The test of today does the same'
const PACKS = 'packs the sources of its own repository'

/** The reasons why files do not run, by the start of their path. */
export const EXCLUDED: Readonly<Record<string, string>> = {
  'integration/wire/wire-': TRANSPORT,
  'integration/long/wire/wire-': TRANSPORT,
  'integration/long/membership/false-': TRANSPORT,
  'integration/security/admission.test.ts': FRAMES,
  'integration/security/flood.test.ts': FRAMES,
  'integration/security/impostors.test.ts': FRAMES,
  'integration/long/api/bad-input.test.ts': FRAMES,
  'integration/long/security/input-limits.test.ts': FRAMES,
  'integration/long/security/sealed.test.ts': FRAMES,
  'integration/long/wire/protocols.test.ts': FRAMES,
  'integration/api/tentative-group.test.ts': 'sets an internal option of join',
  'integration/cli/cli-child.test.ts': 'tests an internal function of the command line',
  'integration/wire/other-peer.test.ts': 'tests an internal function of the transport',
  'integration/long/backups/s3-': 'tests the internal client for S3',
  'integration/long/pool/planner-size.test.ts': 'tests the internal planner',
  'integration/long/simulation/': 'assembles nodes from internal classes',
  'integration/long/spawn/idle-reports.test.ts': 'assembles the child of spawnNode from internal classes',
  'integration/long/storage/expiring-keys.test.ts': 'drives the internal state machine',
  'integration/long/storage/power-cuts.test.ts': 'drives the internal store',
  'integration/long/cli/long-timeouts.test.ts': 'replaces an internal module with a mock',
  'integration/long/wire/mdns.test.ts': 'replaces a dependency with a mock, which does not reach the build',
  'integration/faults/judge.test.ts': TOOLS,
  'integration/faults/proxy-network.test.ts': TOOLS,
  'integration/faults/shaping.test.ts': TOOLS,
  'integration/faults/shop/judge.test.ts': TOOLS,
  'integration/support/': TOOLS,
  'integration/long/bench/': TOOLS,
  'integration/long/faults/namespace-network.test.ts': TOOLS,
  'integration/long/networks/routed-network.test.ts': TOOLS,
  'integration/long/runtimes/ci-script.test.ts': TOOLS,
  'integration/api/bundled-programs.test.ts': 'checks the build of its own repository',
  'integration/api/public-api.test.ts': 'needs the build of its own tools. released-api.test.ts of today makes the comparison',
  'integration/long/api/caller-lines.test.ts': 'needs the build of its own tools. public-objects.test.ts of today makes the comparison',
  'integration/long/generated-code.test.ts': 'checks the sources of its own repository',
  'integration/long/api/helia.test.ts': PACKS,
  'integration/long/docs/install.test.ts': PACKS,
  'integration/long/docs/libp2p-versions.test.ts': PACKS,
  'integration/long/docs/lowest-versions.test.ts': PACKS,
  'integration/long/docs/npm-versions.test.ts': PACKS,
  'integration/long/runtimes/tools.test.ts': PACKS,
  'integration/long/api/public-objects.test.ts': OTHER_COMMIT,
  'integration/long/api/released-': OTHER_COMMIT,
  'integration/long/backups/stored-rule.test.ts': OTHER_COMMIT,
  'integration/long/membership/claimed-clients-upgrade.test.ts': OTHER_COMMIT,
  'integration/long/membership/old-group.test.ts': OTHER_COMMIT,
  'integration/long/old-programs/': OTHER_COMMIT,
  'integration/long/pool/upgrade.test.ts': OTHER_COMMIT,
  'integration/long/upgrade': OTHER_COMMIT
}

/** A change of one expectation, so that the rest of its file still runs. If programs notice the change too, it needs an upgrade step. */
export interface Edit { readonly file: string, readonly from: string, readonly to: string, readonly reason: string }

/** Returns an edit that leaves out the test whose title begins like this. */
const skip = (file: string, title: string, reason: string): Edit => ({ file, from: `it('${title}`, to: `it.skip('${title}`, reason })

export const EDITS: readonly Edit[] = [
  skip('integration/long/api/durations.test.ts', 'and this test has all of them', 'it searches the sources of its own repository'),
  {
    file: 'integration/long/storage/members-differ.test.ts',
    from: 'expect(disputes([late])).toBe(0)',
    to: '',
    reason: 'members keep their logs during a dispute, so a new member replays the mark and learns of the dispute'
  },
  ...['Missing are 2 of 3: web-[23] .*, web-[23] .*knew when it stopped', 'Missing are 2 of 3: web-[23] .*--min-voters 1'].map(from => ({
    file: 'integration/long/membership/waiting-calls.test.ts',
    from,
    to: '2 of 3: web-[23] .*, web-[23] .*lost-majority',
    reason: 'a restarted node names a page in the place of the ways out that can lose data'
  })),
  ...['integration/long/membership/outside.test.ts', 'integration/membership/ended-namespaces.test.ts'].map(file => ({
    file,
    from: 'import { MemberOperations }',
    to: 'import { MemberAdmin as MemberOperations }',
    reason: 'it spies on an internal class, whose administration is a class of its own now'
  })),
  {
    file: 'test/support/pool-nodes.ts',
    from: "'../../src/recipes/shared/waiting.js'",
    to: JSON.stringify(`${root}dist/src/base/failures.js`),
    reason: 'the internal function isTransient has moved to the table of failures'
  },
  {
    file: 'integration/api/spawn.test.ts',
    from: 'child.pipe.send(0 as never)',
    to: "child.pipe.send(0 as never, { lane: '' })",
    reason: 'it writes to the internal pipe, whose messages have lanes now'
  },
  {
    file: 'integration/cli/terminal.test.ts',
    from: '.groups).toEqual([{ namespace: NS, clusterId: null, setAside: [] }])',
    to: '.groups).toEqual([])',
    reason: 'a node that has only waited alone keeps no encrypted record, which would refuse the right key after a wrong one'
  },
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
  },
  {
    file: 'integration/long/kubernetes/images.ts',
    from: "[version, 'next']",
    to: "['0.6.0', 'next']",
    reason: "the release's manifest names the image by its own version, but the project has today's package.json"
  },
  {
    file: 'integration/long/kubernetes/kubernetes.test.ts',
    from: "'../../../test/compatibility/old-version.js'",
    to: JSON.stringify(`${root}dist/test/compatibility/old-version.js`),
    reason: 'one story needs a build of 0.5.0, and the project is no clone'
  }
]

/** Today's paths of the sources that have moved since the release, by their old paths. */
export const MOVED: Readonly<Record<string, string>> = {
  'src/node/member/requests/member-operations.ts': 'src/node/member/requests/member-admin.ts'
}
