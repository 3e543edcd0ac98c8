import { setTimeout as pause } from 'node:timers/promises'
import { systemClock } from '../base/async/clock.js'
import { silentLog } from '../base/log.js'
import { NoLeaderError, UnavailableError, UnknownNamespaceError } from '../errors.js'
import { FOR_POOL } from '../api/pool-hooks.js'
import { PoolAdmin } from '../addons/pool/admin.js'
import { Directory, SETTINGS } from '../addons/pool/directory.js'
import { passedClient } from './passed-client.js'
import { keyOption } from '../api/protections.js'
import type { Client } from '../api/api.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { PoolRestorer } from '../addons/pool/restore/restorer.js'
import type { ClientInit, ReachedNode } from './reached-node.js'

const POLL_MS = 100

/** Runs `task` with the administration of a pool. Any node of the pool will do, also one that is no member of its directory. */
export async function withPoolAdmin<T> (
  node: ReachedNode, pool: string, init: ClientInit, task: (admin: PoolAdmin, directory: Client) => Promise<T>
): Promise<T> {
  await using directory = await node.client(pool, init).catch(async (error: unknown) => {
    if (!(error instanceof UnknownNamespaceError) || !node.mayBeIn(pool)) throw error
    return await passedClient(node, pool, '', init) ?? await findDirectory(node, pool, init, error)
  })
  // The first planner of a new pool marks its directory, a moment after that has formed.
  for (const endsAt = systemClock.now() + init.timeoutMs; !await isDirectory(directory, init);) {
    if (systemClock.now() >= endsAt) {
      throw new UnknownNamespaceError(`${pool} is a namespace, but no pool: check the name, and that its nodes were started with --pool`)
    }
    await pause(POLL_MS, undefined, { signal: init.signal })
  }
  return await task(new PoolAdmin({ directory, clock: systemClock, random: Math.random }), directory)
}

/** Runs `task` with the restores of a pool. A node of this process sends the backups to the nodes that the directory has chosen. */
export async function withPoolRestorer<T> (
  node: ReachedNode, pool: string, init: ClientInit, task: (restorer: PoolRestorer) => Promise<T>
): Promise<T> {
  const [{ PoolRestorer }, { poolPorts }] = await Promise.all([
    import('../addons/pool/restore/restorer.js'), import('../node/pool-ports.js')
  ])
  return await withPoolAdmin(node, pool, init, async (_admin, caller) => {
    const { libp2p } = await node.guest(init)
    const ports = poolPorts({ libp2p, store: undefined, nodeName: '', log: silentLog }, pool)
    return await task(new PoolRestorer({ ...ports, caller, directory: new Directory(caller), keysOf: () => init.encryptionKey }))
  })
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
  await using directory = await findDirectory(node, pool, init, notHosted)
  if (!await isDirectory(directory, init)) throw notHosted
  const opened = await (await node.guest(init)).pool(pool, { hosts: false, ...keyOption(encryptionKey), signal })
  return await opened.client(name, { timeouts: { request: timeoutMs }, signal, ...{ [FOR_POOL]: false } })
}

async function findDirectory (node: ReachedNode, pool: string, init: ClientInit, notHosted: Error): Promise<Client> {
  const { encryptionKey, timeoutMs, signal } = init
  const client = (await node.guest(init)).client(pool, { ...keyOption(encryptionKey), timeouts: { request: timeoutMs } })
  try {
    await client.members({ signal })
    return client
  } catch (error) {
    if (!(error instanceof UnavailableError || error instanceof NoLeaderError)) throw error
    throw new UnknownNamespaceError(`${notHosted.message}. No pool ${pool} has responded in its mesh either`)
  }
}

async function isDirectory (client: Client, { signal }: AbortOptions): Promise<boolean> {
  return await new Directory(client).read(SETTINGS, { signal }) !== undefined
}
