import { InvalidArgumentError, NotAuthorizedError } from '../../errors.js'
import { whyNotServing } from '../../node/readiness/node-readiness.js'
import { HttpError, stillStarting, unknownNamespace } from './http-errors.js'
import type { Caller } from './callers.js'
import type { GatewayContext } from './gateway-context.js'
import type { Pooled } from './served-pools.js'
import type { TokenUse } from './pool-tokens.js'
import type { SharedClient } from './shared-clients.js'
import type { Client, Cluster } from '../../api/api.js'

/** The way of one caller to one namespace. All its clients have the rights of that caller. */
export interface NamespaceAccess {
  readonly namespace: string
  /** The member on this node. Undefined if other nodes of a pool serve the request. */
  readonly cluster: Cluster | undefined
  /** Returns a client that other requests use, too. */
  readonly share: () => SharedClient | Promise<SharedClient>
  /** Returns a new client, which the caller must close. */
  readonly connect: () => Promise<Client>
  /** Returns whether the caller may change members, leadership and access tokens. */
  readonly isAdmin: () => boolean | Promise<boolean>
}

const keep = (): void => {}

/** Returns the way to the namespace of a request. Without the parameter `ns`, it is the only one that the caller may use. */
export function accessOf (context: GatewayContext, caller: Caller, ns: string | undefined): NamespaceAccess {
  const { served, pools, clients, node } = context
  const namespace = ns ?? onlyNamespace(context, caller)
  const pooled = caller.isOperator ? pools.locate(namespace) : undefined
  // A copy on this node may be arriving, leaving or deleted. Only the pool knows which group has the name now.
  if (pooled !== undefined) return operatorAccess(context, namespace, pooled)
  const cluster = served.find(namespace)
  if (cluster === undefined || !served.isOpenTo(caller, namespace)) {
    // Tokens get this for every name, because they must not learn which namespaces exist.
    throw served.isStarting(caller.isOperator ? namespace : undefined) ? stillStarting() : unknownNamespace(namespace)
  }
  return {
    namespace,
    cluster,
    share: () => clients.take(caller.principal, cluster),
    connect: async () => node.raft.clientFor(caller.principal, namespace),
    isAdmin: () => served.isAdmin(caller, namespace)
  }
}

/** Returns the way of an access token to a namespace of a pool on other nodes. `client` shows the token to them. */
export function tokenAccess (namespace: string, { pool, name }: Pooled, accessToken: string, { client, share }: TokenUse): NamespaceAccess {
  return {
    namespace,
    cluster: undefined,
    share,
    connect: async () => await pool.client(name, { accessToken }),
    isAdmin: async () => await hasAdminRole(client)
  }
}

/** Returns the member of a namespace on this node, if it serves requests now. */
export function servingMember ({ served }: Pick<GatewayContext, 'served'>, namespace: string): Cluster | undefined {
  const cluster = served.find(namespace)
  return cluster !== undefined && whyNotServing(cluster) === undefined ? cluster : undefined
}

function operatorAccess (context: GatewayContext, namespace: string, { pool, name }: Pooled): NamespaceAccess {
  const open = async (): Promise<Client> => await pool.open(name, { create: false })
  return {
    namespace,
    cluster: servingMember(context, namespace),
    share: async () => ({ client: await open(), release: keep }),
    connect: async () => await pool.client(name),
    isAdmin: async () => {
      if (await hasAdminRole(await open())) return true
      const [placement, { nodes }] = await Promise.all([pool.find(name), context.pools.status(pool)])
      const hosts = nodes.filter(({ peer }) => placement?.nodes.includes(peer))
        .map(node => node.name === undefined ? node.peer : `${node.name} (${node.peer})`)
      throw new HttpError(421, NotAuthorizedError.name, `This node may not administer ${namespace}: ` +
        `give it the role admin in ${pool.name}, or send this request to one of ${hosts.join(', ')}`)
    }
  }
}

/** Asks a member. It shows the policy only to admins. */
async function hasAdminRole (client: Client): Promise<boolean> {
  try {
    await client.policy()
    return true
  } catch (error) {
    if (error instanceof NotAuthorizedError) return false
    throw error
  }
}

function onlyNamespace ({ served, pools }: GatewayContext, caller: Caller): string {
  // Which namespaces of a pool are on this node is chance, so none of them is a default.
  const open = served.openTo(caller).filter(namespace => !caller.isOperator || !pools.contains(namespace))
  if (open.length === 1) return open[0]
  if (open.length === 0 && served.isStarting()) throw stillStarting()
  const pool = caller.isOperator ? pools.all().at(0) : undefined
  const example = open.sort()[0] ?? (pool === undefined ? '/raft/demo' : `${pool.name}/NAME`)
  throw new InvalidArgumentError(`The parameter ns is missing: name a namespace, such as ?ns=${example}`)
}
