import { Ledger } from '../../test/compatibility/ledger.js'
import type { NodeMethods } from '../../test/support/node-api.js'
import type { Method } from '../../test/support/rpc.js'
import type { Verification } from '../../src/index.js'
import type { Raftmesh } from '../../test/compatibility/old-version.js'

/** The namespaces of the upgrade test: one with the built-in KV, and one with a {@link Ledger}. */
export const KV = '/raft/upgrade'
export const LEDGER = '/raft/upgrade-ledger'

/** Errors that the documentation allows while a member dies or the leader changes. Any other error fails the test. */
export const EXPECTED_ERRORS = new Set(['UnknownOutcomeError', 'NoLeaderError', 'UnavailableError', 'LockLostError'])
/** Makes the logs grow faster than the states. A member takes a snapshot only when its log has outgrown the last one. */
export const PADDING = ' '.repeat(32 * 1024)

export interface LedgerMethods { ledger: (args: null) => Promise<Ledger['entries']> }

/** The methods that only members of this version have. */
export interface NewMemberMethods {
  verify: (namespace: string) => Promise<Verification>
  /** Proposes a command of set 4 to {@link KV}, as this member or through a client. */
  useNewCommand: (through: 'member' | 'client') => Promise<void>
  /** Holds the lock of the old clients this many times, as this member and through a client. */
  contend: (rounds: number) => Promise<void>
}

/** The methods that only members of the old version have. */
export interface OldMemberMethods {
  incarnation: (namespace: string) => Promise<string>
  /** Accepts Raft messages from these member ids, as if they had admitted this node. */
  trust: (args: { namespace: string, members: readonly string[], index: number }) => Promise<void>
}

/** Extends the methods of a node process of any version, so that it joins {@link LEDGER} with its state machine. */
export function addLedger (served: Record<string, Method>, { ExactlyOnce }: Pick<Raftmesh, 'ExactlyOnce'>): void {
  let ledger = new Ledger()
  const join = served.join as NodeMethods['join']
  const methods: LedgerMethods & Pick<NodeMethods, 'join'> = {
    ledger: async () => ledger.entries,
    join: async ({ namespace, options }) => {
      if (namespace === LEDGER) ledger = new Ledger()
      const withMachine = { ...options, machine: namespace === LEDGER ? new ExactlyOnce(ledger) : undefined }
      await join({ namespace, options: withMachine })
    }
  }
  Object.assign(served, methods)
}
