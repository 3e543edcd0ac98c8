import { LeaseNotFoundError, NotAuthorizedError } from '../../errors.js'
import { ownPrefix } from '../shared/names.js'
import type { KvRow } from '../../kv/commands/kv-types.js'
import type { KeyValue } from '../key-value.js'

type Reader = Pick<KeyValue, 'rows' | 'leases'>

/** The holder of a lock, or one that waits for it. `by` names the owner of the lease, and `remaining` is its time left in ms. */
interface Contender { lease: number, token: number, by?: string | undefined, remaining?: number | undefined }

/** `heldSince` is a time of day by the clock of a leader, as ISO text. */
export interface LockState { name: string, holder: Contender | undefined, heldSince?: string, waiting: number, waiters?: Contender[] }

/** Returns who holds a lock and how many wait for it. The oldest key holds it. With `named`, it names the holder and that many waiters. */
export async function lockState (client: Reader, name: string, signal: AbortSignal, named?: number): Promise<LockState> {
  return { name, ...await waitQueueState(client, ownPrefix('lock', name), signal, named) }
}

/** Like {@link lockState}, for the wait queue under a prefix. */
export async function waitQueueState (
  client: Reader, prefix: Uint8Array, signal: AbortSignal, named?: number
): Promise<Omit<LockState, 'name'>> {
  const rows: KvRow[] = []
  for await (const row of client.rows({ prefix, keysOnly: true, signal })) rows.push(row)
  const first = rows.sort((a, b) => a.createRevision - b.createRevision).slice(0, 1 + (named ?? 0))
  const [holder, ...waiters] = await Promise.all(first.map(async ({ lease, createRevision: token }) => {
    return { lease, token, ...(named === undefined || lease === 0 ? {} : await aboutLease(client, lease, signal)) }
  }))
  const since = first.at(0)?.modTime
  const held = since === undefined ? {} : { heldSince: new Date(since).toISOString() }
  return { holder, ...held, waiting: Math.max(0, rows.length - 1), ...(named === undefined ? {} : { waiters }) }
}

async function aboutLease (client: Reader, lease: number, signal: AbortSignal): Promise<Pick<Contender, 'by' | 'remaining'>> {
  try {
    const { holder, remaining } = await client.leases.timeToLive(lease, { signal })
    return { by: holder, remaining: Math.floor(remaining) }
  } catch (error) {
    // The lease has ended since the wait queue was read, or has other keys that the caller may not read.
    if (error instanceof LeaseNotFoundError || error instanceof NotAuthorizedError) return {}
    throw error
  }
}
