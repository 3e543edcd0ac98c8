/** A member of the upgrade test. The old members run this program as their release has built it. */
import { cluster, served } from '../../test/support/node-process.js'
import { ExactlyOnce } from '../../src/index.js'
import { Ledger } from '../../test/compatibility/ledger.js'
import { LEDGER } from './ledger-member.js'
import type { MemberMethods } from './ledger-member.js'
import type { NodeMethods } from '../../test/support/node-api.js'

const ledger = new Ledger()
const join = served.join as NodeMethods['join']

const methods: MemberMethods & Pick<NodeMethods, 'join'> = {
  ledger: async () => ledger.entries,
  verify: async namespace => await cluster(namespace).verify(),
  join: async ({ namespace, options }) => {
    await join({ namespace, options: { ...options, ...namespace === LEDGER && { machine: new ExactlyOnce(ledger) } } })
  }
}
Object.assign(served, methods)
