import { systemClock } from '../base/async/clock.js'
import { LinkedSignal } from '../base/async/signals.js'
import { RaftMeshError, UnavailableError, UnknownNamespaceError } from '../errors.js'
import { PoolAdmin } from '../pool/admin.js'
import { Directory, SETTINGS } from '../pool/directory.js'
import type { Client } from '../api/api.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { ClientInit, ReachedNode } from './reach.js'

/** How long a command looks for a pool that a namespace may belong to, in ms. A mistyped name has to wait as long for its error. */
const SEARCH_MS = 3_000

/** Runs `task` with the administration of a pool. Any node of the pool will do, also one that is no member of its directory. */
export async function withPoolAdmin<T> (
  node: ReachedNode, pool: string, init: ClientInit, task: (admin: PoolAdmin) => Promise<T>
): Promise<T> {
  await using directory = await node.client(pool, init).catch(async (error: unknown) => {
    if (!(error instanceof UnknownNamespaceError)) throw error
    return await findDirectory(node, pool, init, error)
  })
  if (!await isDirectory(directory, init)) {
    throw new UnknownNamespaceError(`${pool} is a namespace, but no pool: check the name, or wait until "raftmesh start --pool" is ready`)
  }
  return await task(new PoolAdmin({ directory, clock: systemClock, random: Math.random }))
}

/**
 * Returns a client for a namespace that the node does not host, if it belongs to a pool in the node's mesh. The client has the rights of
 * any peer, not those of the node.
 *
 * @throws `notHosted` if there is no such pool
 */
export async function clientInPool (node: ReachedNode, namespace: string, init: ClientInit, notHosted: Error): Promise<Client> {
  const end = namespace.lastIndexOf('/')
  const [pool, name] = [namespace.slice(0, end), namespace.slice(end + 1)]
  const { encryptionKey, timeoutMs, signal } = init
  await using directory = await findDirectory(node, pool, { ...init, timeoutMs: Math.min(timeoutMs, SEARCH_MS) }, notHosted)
  if (!await isDirectory(directory, init)) throw notHosted
  const opened = await (await node.guest(init)).pool(pool, { hosts: false, encryptionKey, signal })
  return await opened.client(name, { timeouts: { request: timeoutMs }, signal })
}

async function findDirectory (node: ReachedNode, pool: string, init: ClientInit, notHosted: Error): Promise<Client> {
  const { encryptionKey, timeoutMs, signal } = init
  using limit = new LinkedSignal([signal])
  try {
    const client = (await node.guest(init)).client(pool, { encryptionKey, timeouts: { request: timeoutMs } })
    limit.limit(systemClock, timeoutMs, () => new UnavailableError('no member has responded'))
    await client.members({ signal: limit.signal })
    return client
  } catch (error) {
    if (signal.aborted || !(error instanceof RaftMeshError)) throw error
    throw new UnknownNamespaceError(`${notHosted.message}. No pool ${pool} was found in its mesh either: ${error.message}`)
  }
}

async function isDirectory (client: Client, { signal }: AbortOptions): Promise<boolean> {
  return await new Directory(client).read(SETTINGS, { signal }) !== undefined
}
