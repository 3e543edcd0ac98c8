/**
 * Calls for holders outside this process, such as those of the HTTP gateway. They have only the number of their lease, and after a merge
 * the same number may be another holder's lease.
 *
 * An id counts if its holder names the group that the handle uses. A *bare* id, whose holder names no group, counts only if it is above
 * the last revision of every group that was absorbed. Any other id is treated as ended, and the lease of that number is left alone.
 *
 * A handle remembers that revision, and sends it with each write for a bare id. The leader refuses the write if that is out of date.
 */
import { LeaseNotFoundError, LockLostError } from '../../errors.js'
import { readResultOf } from '../protocol/kv-results.js'
import { checkSameGroup } from '../protocol/retry.js'
import { sendToKnownGroup } from './group-bound.js'
import { KvHandle, noLease } from './handle.js'
import { checkLease, encode, toGrant } from './kv-operations.js'
import { CutOffLimit } from '../../recipes/lock/cut-off-limit.js'
import type { Lock } from '../../recipes/lock/lock.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { Proposed } from '../protocol/proposed.js'
import type { Answer, Query, QueryType } from '../protocol/queries.js'
import type { KeyValue } from '../../recipes/key-value.js'
import type { Recipes } from '../../recipes/recipes.js'
import type { OfGroup } from '../../recipes/shared/granting-group.js'
import type { AskOptions, HandleContext, ProposeOptions } from './handle-context.js'

/** A handle that a program has implemented itself is used as it is, because its public methods cannot tell groups apart. */
type Handle = KeyValue & Pick<Recipes, 'queue'>

/** `clusterId` is the group that the holder has named. */
export type HolderOptions = AbortOptions & OfGroup

export interface HolderScope {
  /** Writes only in the group for which `hasEnded` holds. After a move, it refuses like a group that lacks the lease. */
  readonly handle: Handle
  /** Returns whether an id of the holder must be treated as ended. */
  readonly hasEnded: (id: number) => boolean
}

/** Runs one write of a holder. If a merge has come in between, nothing was written, and `write` runs again with a new scope. */
export async function writeForHolder<T> (handle: Handle, options: HolderOptions, write: (scope: HolderScope) => Promise<T>): Promise<T> {
  if (!(handle instanceof KvHandle)) return await write({ handle, hasEnded: () => false })
  const { clusterId: named, signal } = options
  if (named !== undefined) {
    // The query makes a client find its group, or follow it.
    const present = named === groupOf(handle) ? named : (await askAbsorbed(handle, signal)).clusterId
    return await write({ handle: viewOf(handle, present), hasEnded: id => id > 0 && named !== present })
  }
  const writeBy = async ({ clusterId, revision }: Absorbed): Promise<T> =>
    await write({ handle: viewOf(handle, clusterId, revision), hasEnded: id => id > 0 && id <= revision })
  const known = lastAbsorbed.get(handle)
  const clusterId = groupOf(handle)
  // Most groups have absorbed none, so a guess saves the round trips of the query.
  const guess = clusterId === undefined ? undefined : { clusterId, revision: 0 }
  const used = (known?.clusterId === clusterId ? known : undefined) ?? guess ?? await askAbsorbed(handle, signal)
  try {
    return await writeBy(used)
  } catch (error) {
    if (!(error instanceof LeaseNotFoundError || error instanceof LockLostError)) throw error
    const present = await askAbsorbed(handle, signal)
    if (present.revision === used.revision && present.clusterId === used.clusterId) throw error
    return await writeBy(present)
  }
}

/** The absorbed revision of a group. */
interface Absorbed extends Answer<'absorbed'>, OfGroup {}

const lastAbsorbed = new WeakMap<KvHandle, Absorbed>()

async function askAbsorbed (handle: KvHandle, signal: AbortSignal | undefined): Promise<Absorbed> {
  for (;;) {
    const clusterId = groupOf(handle)
    const absorbed = { ...await handle.ask({ type: 'absorbed' }, { signal }), clusterId }
    if (groupOf(handle) !== clusterId) continue
    lastAbsorbed.set(handle, absorbed)
    return absorbed
  }
}

/**
 * Renews the lease of a holder. The leader judges a bare id in the same request.
 *
 * @throws LeaseNotFoundError if the lease has ended, or must be treated so
 */
export async function renewForHolder (handle: Handle, id: number, { clusterId, signal }: HolderOptions): Promise<{ ttl: number }> {
  if (!(handle instanceof KvHandle)) return await handle.leases.keepAlive(id, { signal })
  if (clusterId !== undefined) {
    return await writeForHolder(handle, { clusterId, signal }, async scope => {
      if (scope.hasEnded(id)) throw new LeaseNotFoundError(whyEnded(id, clusterId))
      return await scope.handle.leases.keepAlive(id, { signal })
    })
  }
  const [{ ttl }] = await handle.ask({ type: 'keepAlive', leases: [checkLease(id)], bare: true }, { signal })
  if (ttl > 0) return { ttl }
  const { revision } = await askAbsorbed(handle, signal)
  throw id <= revision ? new LeaseNotFoundError(whyEnded(id, undefined)) : noLease(handle, id)
}

/** Grants a lease, and says which group has done so. */
export async function grantForHolder (
  handle: Handle, { ttl, signal }: AbortOptions & { ttl: number }
): Promise<{ id: number, ttl: number } & OfGroup> {
  if (!(handle instanceof KvHandle)) return await handle.leases.grant({ ttl, signal })
  const command = encode(toGrant(ttl))
  const send = (clusterId: string | undefined): Promise<Proposed> => handle.propose('grant', command, { signal, clusterId })
  const { result, clusterId } = await sendToKnownGroup(() => groupOf(handle), send)
  return { id: readResultOf('written', result).revision, ttl, clusterId }
}

/** Returns the message for an id that is treated as ended. `named` is the group that its holder has named. */
export function whyEnded (id: number, named: string | undefined): string {
  return named === undefined
    ? `Lease ${id} counts as ended, because two groups have merged, and both may have used this id. ` +
      'To reach the lease of the present group, send its cluster id in the header Raft-Cluster-Id'
    : `Lease ${id} counts as ended, because it is from cluster ${named}, and another group serves the namespace here`
}

/** Returns the cluster id of the group that a handle uses now, if that is known. */
export function groupOf (handle: Handle): string | undefined {
  return handle instanceof KvHandle ? KvHandle.contextOf(handle).clusterId?.() : undefined
}

/** The last views of each handle. Reports of progress are limited for each handle, so they need the same view each time. */
const views = { named: new WeakMap<KvHandle, GroupView>(), bare: new WeakMap<KvHandle, GroupView>() }

/** Returns the view of a handle for one group. For bare ids, `absorbed` is the revision that each write sends to the leader. */
function viewOf (handle: KvHandle, clusterId: string | undefined, absorbed?: number): GroupView {
  const last = absorbed === undefined ? views.named : views.bare
  const known = last.get(handle)
  if (known !== undefined && known.clusterId === clusterId && known.absorbed === absorbed) return known
  const view = new GroupView(handle, clusterId, absorbed)
  last.set(handle, view)
  return view
}

/** A handle whose writes and renewals do not follow to another group. */
class GroupView extends KvHandle {
  readonly namespace: string
  protected readonly context: HandleContext
  /** A view is not used for waits. */
  protected readonly pollMs = 0

  constructor (private readonly handle: KvHandle, readonly clusterId: string | undefined, readonly absorbed: number | undefined) {
    super()
    this.namespace = handle.namespace
    this.context = KvHandle.contextOf(handle)
  }

  propose (what: string, command: Uint8Array, options?: ProposeOptions): Promise<Proposed> {
    return this.handle.propose(what, command, { ...options, clusterId: this.clusterId, absorbed: this.absorbed })
  }

  async ask<K extends QueryType> (query: Query<K>, options?: AskOptions): Promise<Answer<K>> {
    const answer = await this.handle.ask(query, { ...options, clusterId: this.clusterId })
    // Only a client looks at that option.
    checkSameGroup(this.namespace, this.clusterId, groupOf(this.handle))
    return answer
  }

  async barrier (options?: AbortOptions): Promise<number> { return await this.handle.barrier(options) }
  async latestRevision (options?: AbortOptions): Promise<number> { return await this.handle.latestRevision(options) }
}

/** Like `lock` with `wait: 0`, but a lock that others hold costs no log entry. */
export async function tryLockForHolder (
  handle: Pick<Recipes, 'tryLock'>, name: string, { ttl, signal }: AbortOptions & { ttl: number }
): Promise<Lock | undefined> {
  if (!(handle instanceof KvHandle)) return await handle.tryLock(name, { ttl, signal })
  using limit = new CutOffLimit({ ...KvHandle.contextOf(handle), kv: handle }, `The lock "${name}"`, signal, 0)
  return await limit.race(handle.tryLock(name, { ttl, signal: limit.signal }), async lock => { await lock?.release() })
}
