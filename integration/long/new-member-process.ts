/** A member of the upgrade test that runs this version. */
import { cluster, served } from '../../test/support/node-process.js'
import { ExactlyOnce } from '../../src/index.js'
import { addLedger } from './ledger-member.js'
import type { NewMemberMethods } from './ledger-member.js'

addLedger(served, { ExactlyOnce })
Object.assign(served, { verify: async namespace => await cluster(namespace).verify() } satisfies NewMemberMethods)
