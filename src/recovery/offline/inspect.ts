import { hex } from '../../base/bytes.js'
import { KvMachine } from '../../kv/index.js'
import { decodeKvSnapshot } from '../../kv/store/kv-snapshot.js'
import { CopyOnWriteStore } from '../../storage/index.js'
import { peerOf } from '../../wire/index.js'
import { readStates, waitingOf } from './migration/states.js'
import { identityOf, openExistingStore } from './node-identity.js'
import { openAsStored, readStoredGroup } from '../restore/stored-group.js'
import { storedNamespaces } from '../restore/stored-groups.js'
import type { StoredGroup } from '../restore/stored-group.js'
import type { KeyRing } from '../../crypto/index.js'
import type { OrderedStore, SetAside } from '../../storage/index.js'
import type { AbortOptions } from '../../base/async/signals.js'

export interface InspectOptions extends AbortOptions {
  readonly dataDir: string
  readonly keys?: KeyRing | undefined
}

/** Groups in the data directory of a node that is not running. */
export interface NodeReport { readonly peer: string, readonly groups: readonly NamespaceReport[] }

export type NamespaceReport = GroupReport | NoGroup | DamagedGroup

/** A namespace in which the node belongs to no group: it was stopped before it founded or joined one, or it has left. */
export interface NoGroup { readonly namespace: string, readonly clusterId: null, readonly setAside: readonly SetAside[] }

/** A group whose data cannot be read. `problem` says what is wrong, and what to do. */
export interface DamagedGroup { readonly namespace: string, readonly problem: string }

export interface StoredKv {
  readonly revision: number
  /** Index of the last log entry that the state contains. */
  readonly applied: number
  readonly rows: number
  readonly leases: number
  readonly sessions: number
}

export interface GroupReport {
  readonly namespace: string
  readonly clusterId: string
  readonly incarnation: string
  readonly term: number
  /** Peer id of the member that this one voted for in that term. */
  readonly vote?: string | undefined
  /** First and last index of the log, and its size in bytes. */
  readonly log: { readonly first: number, readonly last: number, readonly lastTerm: number, readonly bytes: number }
  /** Known to be committed. Later entries may be, too. */
  readonly committed: number
  /** Peer ids. */
  readonly voters: readonly string[]
  readonly learners: readonly string[]
  readonly snapshots: ReadonlyArray<{ readonly index: number, readonly bytes: number }>
  /** Data of earlier memberships. */
  readonly setAside: readonly SetAside[]
  /** State of the built-in KV as it is on disk. It may lack the end of the log. Absent for another state machine. */
  readonly kv?: StoredKv
}

/**
 * Reads and checks everything that a node keeps on disk. The node must be stopped. It changes no data.
 *
 * @throws StoreInUseError if the node is running; the other errors of `openNodeStore`
 */
export async function inspectNode ({ dataDir, keys, signal }: InspectOptions): Promise<NodeReport> {
  await using store = await openExistingStore(dataDir, { signal, keepFormat: true })
  const unchanged = new CopyOnWriteStore(store.store)
  const groups: NamespaceReport[] = []
  // A namespace that waits for its migration has no records. Opening it gives the advice.
  const waiting = waitingOf(await readStates(store.store))
  for (const namespace of [...new Set([...await storedNamespaces(store.store), ...waiting])].sort()) {
    signal?.throwIfAborted()
    try {
      const storage = await openAsStored(unchanged, namespace, keys)
      try {
        if (storage.identity === undefined) groups.push({ namespace, clusterId: null, setAside: storage.setAsideData })
        else groups.push(await report(unchanged, await readStoredGroup(storage)))
      } finally {
        await storage.close()
      }
    } catch (error) {
      // The other groups may be intact.
      groups.push({ namespace, problem: (error as Error).message })
    }
  }
  return { peer: await identityOf(store), groups }
}

async function report (store: OrderedStore, group: StoredGroup): Promise<GroupReport> {
  const { storage, initial, isKv } = group
  const { hardState: { term, vote, commit }, prevIndex, lastIndex, terms } = initial
  const { voters = [], outgoing = [], learners = [] } = initial.configurations.at(-1)?.configuration ?? {}
  const { clusterId, incarnation } = storage.identity as NonNullable<typeof storage.identity>
  return {
    namespace: storage.namespace,
    clusterId: hex(clusterId),
    incarnation,
    term,
    vote: vote === undefined ? undefined : peerOf(vote),
    log: { first: prevIndex + 1, last: lastIndex, lastTerm: terms.at(-1)?.term ?? initial.prevTerm, bytes: storage.logBytes },
    committed: commit,
    voters: [...new Set([...voters, ...outgoing].map(peerOf))].sort(),
    learners: learners.map(peerOf),
    snapshots: storage.snapshots().map(({ meta: { index }, bytes }) => ({ index, bytes })),
    setAside: storage.setAsideData,
    ...(isKv ? { kv: await readKv(store, group) } : {})
  }
}

/** Length of the key of a session's record. Those of its results are longer. */
const SESSION_KEY = 8

/** Reads the whole state, which also checks it. */
async function readKv (store: OrderedStore, { storage }: StoredGroup): Promise<StoredKv> {
  const machine = new KvMachine({ store, namespace: storage.namespace, vault: storage.vault, slot: storage.slot, log: storage })
  const applied = await machine.open()
  try {
    const { source, close } = await machine.snapshot()
    const counts = { rows: 0, leases: 0, sessions: 0 }
    try {
      for await (const items of decodeKvSnapshot(source)) {
        for (const item of items) {
          if (item.type === 'row') counts.rows++
          else if (item.type === 'record' && item.table === 'lease') counts.leases++
          else if (item.type === 'record' && item.table === 'answer' && item.key.length === SESSION_KEY) counts.sessions++
        }
      }
    } finally {
      await close()
    }
    return { revision: machine.revision, applied, ...counts }
  } finally {
    await machine.close()
  }
}
