import { NotAuthorizedError, UnknownNamespaceError } from '../../errors.js'
import { resolveKeyRing } from '../../api/options.js'
import { hex } from '../../base/bytes.js'
import { deletedError } from '../../requests/protocol/deletion.js'
import { MAX_TIMEOUT_MS } from '../../requests/protocol/requests.js'
import type { Client } from '../../requests/client/client.js'
import type { Action } from '../../requests/client/request-types.js'
import type { RequestSender } from '../../requests/member/command-handlers.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { KeyRing } from '../../crypto/index.js'
import type { Pool } from '../../addons/pool/pool.js'
import type { Request, Response } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

/** A pool that this node has opened. */
export interface PassingPool {
  /** Keys of its directory. */
  readonly keys: KeyRing | undefined
  /** Returns whether a name has other keys than the directory. */
  hasOwnKeys: (name: string) => boolean
  /** Returns this node's handle on a name. The empty name stands for the directory. */
  handleOf: (name: string, options: AbortOptions) => Promise<Client>
}

/** Returns what a node needs from an open pool to pass requests on. */
export function passingPool (pool: Pool | undefined): PassingPool | undefined {
  if (pool?.isClosed !== false) return undefined
  const keys = pool.keyOf() as KeyRing | undefined
  return {
    keys,
    hasOwnKeys: name => resolveKeyRing(pool.keyOf(name))?.current.id !== keys?.current.id,
    handleOf: async (name, { signal }) => (name === '' ? pool.directoryClient : await pool.open(name, { create: false, signal })) as Client
  }
}

export interface PoolPassageInit {
  /** Peer id of this node. Requests on the control socket come from it. */
  readonly self: string
  readonly isOperator: (token: string) => boolean
  readonly poolOf: (name: string) => PassingPool | undefined
}

/** Fields that concern only the way of a request to this node. */
const ENVELOPE = new Set([
  'id', 'namespace', 'timeoutMs', 'clusterId', 'operatorToken', 'passTo', 'forwarded', 'relayed', 'movable', 'origin'
])
/** Maximum number of backups whose member is remembered. */
const MAX_SNAPSHOTS = 256
/** Part of the caller's timeout that a member may work on a long request. */
const WORKING_PART = 0.9

/** Passes the requests of this node's operator to the groups of a pool. Their members judge them by the rights of this node. */
export class PoolPassage {
  /** The member that has taken each snapshot, by its id. Only that member has the chunks. */
  readonly #snapshots = new Map<string, PeerId>()

  constructor (private readonly init: PoolPassageInit) {}

  /** Serves a request with `passTo`. One that asks for nothing gets an empty response, which tells the caller that this node passes. */
  async pass (request: Omit<Request, 'id'>, from: RequestSender): Promise<Omit<Response, 'id'>> {
    const { namespace, timeoutMs: given, clusterId, operatorToken, passTo: name = '' } = request
    const action: Action = Object.fromEntries(Object.entries(request).filter(([field]) => !ENVELOPE.has(field)))
    const pool = this.#poolFor(namespace, from.peer, operatorToken)
    if (Object.values(action).every(field => field === undefined)) return {}
    const { signal } = from
    const client = await pool.handleOf(name, { signal }).catch((error: unknown) => {
      // The caller has met a group of this name.
      throw error instanceof UnknownNamespaceError && clusterId !== undefined ? deletedError(`${namespace}/${name}`) : error
    })
    // The caller has proved only the key of the directory.
    if (name !== '' && pool.hasOwnKeys(name)) {
      throw new NotAuthorizedError(`${client.namespace} has a key of its own: run this on one of the nodes that have a copy of it`)
    }
    // The name was deleted and created again since the caller's first request.
    if (name !== '' && clusterId !== undefined && hex(clusterId) !== client.clusterId) throw deletedError(client.namespace)
    const timeoutMs = Math.min(given, MAX_TIMEOUT_MS)
    const waitMs = Math.min(waitOf(action), timeoutMs * WORKING_PART)
    const at = action.readSnapshot?.id === undefined ? undefined : this.#snapshots.get(action.readSnapshot.id)
    const { response, peer } = await client.passOn(action, { signal, at, waitMs, timeoutMs: timeoutMs - waitMs, write: isWrite(action) })
    const { snapshotPart } = response
    if (snapshotPart !== undefined && action.readSnapshot?.id === undefined) this.#noteSnapshot(snapshotPart.manifest, peer)
    // The caller must not go to the leader, where it has no rights. It must make no ids either, because this node does that.
    return { ...response, leader: undefined, peerList: response.peerList && { ...response.peerList, committed: undefined } }
  }

  #poolFor (name: string, peer: string, token: string | undefined): PassingPool {
    const { self, isOperator, poolOf } = this.init
    if (peer !== self && (token === undefined || !isOperator(token))) {
      throw new NotAuthorizedError('A node passes requests on only for its operator: run the command on its machine with --data DIR, ' +
        'or pass its operator token with --token-file')
    }
    const pool = poolOf(name)
    if (pool === undefined) throw new UnknownNamespaceError(`This node is in no pool ${name.slice(0, 255)}: ask another`)
    return pool
  }

  #noteSnapshot (manifest: string, peer: PeerId): void {
    this.#snapshots.set((JSON.parse(manifest) as { id: string }).id, peer)
    const [oldest] = this.#snapshots.keys()
    if (this.#snapshots.size > MAX_SNAPSHOTS) this.#snapshots.delete(oldest)
  }
}

/** Returns whether a request must not be sent twice. */
function isWrite ({ propose, publish, changeMembers, changePolicy, transfer, destroy }: Action): boolean {
  return (propose ?? publish ?? changeMembers ?? changePolicy ?? transfer ?? destroy) !== undefined
}

/** Returns how long a member may wait or work before it responds, in ms. */
function waitOf ({ changes, listen, waitForItems, pollWaits, verify, readSnapshot }: Action): number {
  const isLong = verify !== undefined || (readSnapshot !== undefined && readSnapshot.id === undefined)
  return isLong ? Infinity : (changes ?? listen ?? waitForItems ?? pollWaits)?.waitMs ?? 0
}
