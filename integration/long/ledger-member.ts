import type { Verification } from '../../src/index.js'
import type { Ledger } from '../../test/compatibility/ledger.js'

/** The namespaces of the upgrade test: one with the built-in KV, and one with a {@link Ledger}. */
export const KV = '/raft/upgrade'
export const LEDGER = '/raft/upgrade-ledger'

/** Errors that the documentation allows while a member dies or the leader changes. Any other error fails the test. */
export const EXPECTED_ERRORS = new Set(['UnknownOutcomeError', 'NoLeaderError', 'UnavailableError', 'LockLostError'])
/** Makes the logs grow faster than the states. A member takes a snapshot only when its log has outgrown the last one. */
export const PADDING = ' '.repeat(32 * 1024)

/** The methods that the members of both versions have besides those of every node process. */
export interface MemberMethods {
  ledger: (args: null) => Promise<Ledger['entries']>
  verify: (namespace: string) => Promise<Verification>
}
