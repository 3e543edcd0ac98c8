import { HTTPException } from 'hono/http-exception'
import { z } from 'zod'
import { InvalidArgumentError, MembershipError } from 'raftmesh'
import { toUrl } from '../shared/address.js'
import { discoverAddresses } from './discovery.js'
import { nodeId, peerOf, publicKeyOf } from './identity.js'
import { SECRET_HEADER } from './secret.js'
import type { Hono, MiddlewareHandler } from 'hono'
import type { Cluster, RaftNode } from 'raftmesh'
import type { ScoreMachine } from './score-machine.js'
import type { SecretCheck } from './secret.js'
import type { Credentials } from './tls.js'

export interface ClusterApiOptions {
  readonly node: RaftNode
  readonly cluster: Cluster
  readonly machine: ScoreMachine
  readonly isSecret: SecretCheck
  readonly credentials: Credentials
}

/** How long to wait for a node that should join, in ms. */
const CONTACT_MS = 10_000

const joinRequest = z.strictObject({
  httpAddr: z.string().transform(address => toUrl(address, 'https')).pipe(z.url({ protocol: /^https?$/ })),
  pubKey: z.string(),
  nonVoter: z.boolean().default(false)
})

/** Returns the nodes as the pages and the status API show them. `online`: whether this node is connected to them. */
export function describeNodes ({ node, cluster, machine }: Pick<ClusterApiOptions, 'node' | 'cluster' | 'machine'>): object[] {
  return cluster.members().map(({ peer, voter, leader, self }) => {
    const id = nodeId(peer)
    const online = self || node.libp2p.getConnections(peer).length > 0
    return { id, httpAddr: machine.nodes[id]?.httpAddr, pubKey: publicKeyOf(peer), voter, leader, online, self }
  }).sort((a, b) => (a.httpAddr ?? '').localeCompare(b.httpAddr ?? ''))
}

/** Adds the routes with which operators manage the cluster. */
export function addClusterApi (app: Hono, { node, cluster, machine, isSecret, credentials }: ClusterApiOptions): void {
  const requireSecret: MiddlewareHandler = async (c, next) => {
    if (!isSecret(c.req.header(SECRET_HEADER))) {
      throw new HTTPException(403, { message: `The secret of the cluster is missing or wrong (header ${SECRET_HEADER})` })
    }
    await next()
  }
  const status = (): object => {
    const { term, faultTolerance, commitIndex } = cluster.stats()
    return { nodeId: nodeId(node.peerId), term, commitIndex, faultTolerance, nodes: describeNodes({ node, cluster, machine }) }
  }

  app.get('/api/cluster/status', requireSecret, c => c.json(status()))

  // What the cluster needs to know of a node that should join. None of it is secret.
  app.get('/api/cluster/node', c => {
    return c.json({ id: nodeId(node.peerId), pubKey: publicKeyOf(node.peerId), raftAddrs: node.addresses().map(String) })
  })

  // Adds a node. It trusts the first cluster that contacts it and has the same secret, and from then on only nodes on the cluster's list.
  app.post('/api/cluster/join', requireSecret, async c => {
    const { httpAddr, pubKey, nonVoter } = joinRequest.parse(await c.req.json())
    const peer = peerOf(pubKey)
    const addresses = await discoverAddresses(httpAddr, peer, credentials, AbortSignal.timeout(CONTACT_MS)).catch(unreachable(
      httpAddr, 'Check that the node runs with --raft, that this is its --cluster-advertise address, and that it is in no other cluster'
    ))
    await cluster.authorize(peer)
    await node.libp2p.dial(addresses, { signal: AbortSignal.timeout(CONTACT_MS) }).catch(unreachable(
      addresses.join(' or '), 'Check its --raft-advertise and --raft-bind'
    ))
    if (nonVoter) await cluster.addLearner(peer)
    else {
      const { voter, reason } = await cluster.addVoter(peer)
      if (!voter) throw new MembershipError(`Node ${nodeId(peer)} has joined, but has no vote yet: ${reason}. Repeat the request to ask again`)
    }
    return c.json(status())
  })
}

/** Returns a function that turns the failure to reach a new node into a response with status 502. */
function unreachable (address: string, advice: string): (error: Error) => never {
  return cause => {
    if (cause instanceof InvalidArgumentError) throw cause
    const error = `Cannot reach a node at ${address}: ${cause.message}. ${advice}`
    throw new HTTPException(502, { res: Response.json({ error }, { status: 502 }), cause })
  }
}
