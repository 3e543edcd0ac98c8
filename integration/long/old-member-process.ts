/** A member of the upgrade test that runs the version in `BASELINE_CHECKOUT`. */
import { importBuilt } from '../../test/compatibility/old-version.js'
import { addLedger } from './ledger-member.js'
import type { OldMemberMethods } from './ledger-member.js'
import type * as nodeProcess from '../../test/support/node-process.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'

const checkout = process.env.BASELINE_CHECKOUT
if (checkout === undefined) throw new Error('BASELINE_CHECKOUT is not set: start this program through upgrade.test.ts')
const raftmesh = await importBuilt<Raftmesh>(checkout, 'index.js')
const { cluster, served } = await importBuilt<typeof nodeProcess>(checkout, '../examples/support/node-process.js')
addLedger(served, raftmesh)

/** Internals of a `Cluster` that its API does not offer. They do not change any more in that version. */
interface Internals { host: { incarnation: string, group: { vouch: (members: readonly string[], index: number) => void } } }
const hostOf = (namespace: string): Internals['host'] => (cluster(namespace) as unknown as Internals).host

Object.assign(served, {
  incarnation: async namespace => hostOf(namespace).incarnation,
  trust: async ({ namespace, members, index }) => { hostOf(namespace).group.vouch(members, index) }
} satisfies OldMemberMethods)
