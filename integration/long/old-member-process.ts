/** A member of the upgrade test that runs the version in `BASELINE_CHECKOUT`. */
import { importBuilt } from '../../test/compatibility/old-version.js'
import { addLedger } from './ledger-member.js'
import type { OldMemberMethods } from './ledger-member.js'
import type * as nodeProcess from '../../examples/support/node-process.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'

const checkout = process.env.BASELINE_CHECKOUT
if (checkout === undefined) throw new Error('BASELINE_CHECKOUT is not set: start this program through upgrade.test.ts')
const raftmesh = await importBuilt<Raftmesh>(checkout, 'index.js')
const { cluster, served } = await importBuilt<typeof nodeProcess>(checkout, '../examples/support/node-process.js')
addLedger(served, raftmesh)
Object.assign(served, {
  // The API tells the incarnations of members only. The internals of that version do not change any more.
  incarnation: async namespace => (cluster(namespace) as unknown as { host: { incarnation: string } }).host.incarnation
} satisfies OldMemberMethods)
