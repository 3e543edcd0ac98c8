import { nodeFailure } from '../node/service/node-failure.js'
import { explainNotServing, whyNodeNotReady, whyNotServing } from '../node/service/node-readiness.js'
import { hasOpened, poolsOf, whyNotStop } from '../node/service/raft-service.js'
import type { ServedNamespaces } from './served-namespaces.js'
import type { ServedPools } from './served-pools.js'
import type { Cluster, Raft } from '../api/api.js'

/** The result of a health check: 200 or 503, with a reason for each namespace that fails it, or for the whole `node`. */
export interface Health { readonly ok: boolean, readonly reasons: Readonly<Record<string, string>> }

/** `isServed`: whether HTTP clients may know the namespace and its members. */
type Check = (cluster: Cluster, isServed?: boolean) => string | undefined

export function checkAlive (raft: Raft): Health {
  const reason = nodeFailure(raft)
  return reason === undefined ? { ok: true, reasons: {} } : { ok: false, reasons: { node: reason } }
}

/** The namespaces of a pool do not count: copies come and go all the time, and the node also answers without a copy of its own. */
export function checkReady (raft: Raft, served: ServedNamespaces, pools: ServedPools): Health {
  const look: Check = (cluster, isServed) => {
    if (pools.contains(cluster.namespace)) return undefined
    return isServed === true ? explainNotServing(cluster) : whyNotServing(cluster)
  }
  const own = check(served, look, 'this node has not joined it yet')
  const missing = Object.fromEntries(pools.missing().map(pool => [pool, 'this node has not opened the pool yet']))
  for (const pool of poolsOf(raft).all()) {
    if (pool.lacksDirectory && pools.all().includes(pool)) missing[pool.name] = 'this node has not found the directory of the pool yet'
  }
  const node = whyNodeNotReady(raft)
  const reasons = { ...(node === undefined ? {} : { node }), ...own.reasons, ...missing }
  return { ok: Object.keys(reasons).length === 0, reasons }
}

export async function checkSafeToStop (raft: Raft, served: ServedNamespaces, pools: ServedPools): Promise<Health> {
  const objections = await whyNotStop(raft)
  const own = served.ofNode()
  const named = new Set(own.map(({ name }) => name))
  const reasons = Object.fromEntries([
    ...objections.map(({ namespace, why, summary }): [string, string] => {
      if (namespace === undefined) return ['node', why]
      return named.has(namespace) || pools.contains(namespace) ? [namespace, why] : [UNNAMED, summary]
    }),
    // A namespace that the node has left or closed needs nothing of it. One that it has yet to open may.
    ...own.flatMap(({ name, cluster }): Array<[string, string]> => {
      return name === undefined || cluster !== undefined || hasOpened(raft, name) ? [] : [[name, 'this node has not joined it yet']]
    }),
    ...pools.missing().filter(pool => !poolsOf(raft).byName.has(pool) || poolsOf(raft).opening().includes(pool))
      .map((pool): [string, string] => [pool, 'this node has not opened the pool yet'])
  ])
  return { ok: Object.keys(reasons).length === 0, reasons }
}

/** In place of the names that HTTP clients may not know. */
const UNNAMED = 'a namespace that is not served here'

/**
 * Looks at all namespaces of the node, also at those that the gateway does not serve: they need the node, too.
 *
 * @param missing - reason for a namespace that the node should have joined
 */
function check (served: ServedNamespaces, look: Check, missing: string): Health {
  const reasons = Object.fromEntries(served.ofNode().flatMap(({ name = UNNAMED, cluster }) => {
    const reason = cluster === undefined ? missing : look(cluster, name !== UNNAMED)
    return reason === undefined ? [] : [[name, reason]]
  }))
  return { ok: Object.keys(reasons).length === 0, reasons }
}
