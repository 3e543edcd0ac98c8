import {
  EncryptionKeyError, ForeignClusterError, LeaseNotFoundError, MembershipError, NamespaceDeletedError, NoLeaderError, RaftMeshError,
  UnknownNamespaceError
} from '../../errors.js'
import { nodeRequest } from './requests.js'
import { shell } from '../../base/shell.js'
import type { CommandPort, SendOptions } from './requests.js'
import type { Clock } from '../../base/async/clock.js'
import type { Response } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

/** Maximum number of requests of one deletion whose outcome may be unknown. */
const MAX_TRIES = 5

export const takenOverError = (): MembershipError => new MembershipError('The namespace was not deleted, because another group has ' +
  'taken it over. That group may have more data than the former one: check it, and then delete it again')

/** Returns the refusal of every call on a deleted namespace. */
export function deletedError (namespace: string): NamespaceDeletedError {
  return new NamespaceDeletedError(`${namespace} was deleted with all its data, or its pool has restored or recovered it. In a pool, ` +
    `open the name again. To use any other name again, call dropData('${namespace}') ` +
    shell`or run "raftmesh drop-data ${namespace}" on each of its nodes, and join it again. ` +
    "Or join it with bootstrap.mode 'force' (--bootstrap-mode force) on one node, and with the new clusterId (--cluster) on the others")
}

/** Returns whether a peer that refuses a request with this error may have the marker of the group. */
export function mayHideDeletion (error: unknown): boolean {
  return [UnknownNamespaceError, ForeignClusterError, EncryptionKeyError, NoLeaderError].some(type => error instanceof type)
}

/**
 * Asks a peer whether it has the marker of a group. The request names no namespace and is not sealed, because a node that has erased a
 * namespace does not have its key any more. Resolves with false if the peer does not respond.
 */
export async function hasMarker (port: CommandPort, peer: PeerId, clusterId: Uint8Array, options: SendOptions): Promise<boolean> {
  return await readMarker(port, peer, clusterId, options) !== undefined
}

/** Like {@link hasMarker}, but resolves with what the marker says. */
export async function readMarker (
  port: CommandPort, peer: PeerId, clusterId: Uint8Array, { timeoutMs, signal }: SendOptions
): Promise<Response['deleted']> {
  try {
    return (await port.request(peer, nodeRequest(timeoutMs, { clusterId, readDeletion: {} }), { timeoutMs, signal })).deleted
  } catch (error) {
    if (error instanceof RaftMeshError) return undefined
    throw error
  }
}

/**
 * Requests the deletion of a namespace until it is known to be deleted. A second request does no harm, so one with an unknown outcome is
 * repeated within the timeout. `request` gets the time that is left, in ms. It must be bound to the caller's group by `clusterId`.
 */
export async function untilDeleted (request: (ms: number) => Promise<unknown>, clock: Clock, timeoutMs: number): Promise<void> {
  const endsAt = clock.now() + timeoutMs
  let unknown: RaftMeshError | undefined
  for (let tries = 1; ; tries++) {
    try {
      await request(endsAt - clock.now())
      return
    } catch (error) {
      if (error instanceof NamespaceDeletedError) return
      if (error instanceof LeaseNotFoundError) throw takenOverError()
      if (!(error instanceof RaftMeshError) || error.outcome !== 'unknown') throw unknown ?? error
      if (clock.now() >= endsAt || tries === MAX_TRIES) throw error
      unknown = error
    }
  }
}
