import { createHash, timingSafeEqual } from 'node:crypto'
import { multiaddr } from '@multiformats/multiaddr'
import { HTTPException } from 'hono/http-exception'
import { z } from 'zod'
import { InvalidArgumentError } from 'raftmesh'
import { nodeId, peerOf, publicKeyOf } from './identity.js'
import type { Hono, MiddlewareHandler } from 'hono'
import type { Cluster, RaftNode } from 'raftmesh'
import type { ScoreMachine } from './score-machine.js'

export interface ClusterApiOptions {
  readonly node: RaftNode
  readonly cluster: Cluster
  readonly machine: ScoreMachine
  /** Secret that requests must have in the header `X-Raft-Secret`. */
  readonly secret: string
}

/** How long to wait for a node that should join, in ms. */
const CONTACT_MS = 10_000

const joinRequest = z.strictObject({ httpAddr: z.url(), pubKey: z.string(), nonVoter: z.boolean().default(false) })
const nodeInfo = z.object({ raftAddrs: z.array(z.string()) })

/** Returns the nodes as the pages and the status API show them. `online`: whether this node is connected to them. */
export function describeNodes ({ node, cluster, machine }: Pick<ClusterApiOptions, 'node' | 'cluster' | 'machine'>): object[] {
  return cluster.members().map(({ peer, voter, leader, self }) => {
    const id = nodeId(peer)
    const online = self || node.libp2p.getConnections(peer).length > 0
    return { id, httpAddr: machine.nodes[id]?.httpAddr, pubKey: publicKeyOf(peer), voter, leader, online, self }
  }).sort((a, b) => (a.httpAddr ?? '').localeCompare(b.httpAddr ?? ''))
}

/** Adds the routes with which operators manage the cluster. */
export function addClusterApi (app: Hono, { node, cluster, machine, secret }: ClusterApiOptions): void {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
  const requireSecret: MiddlewareHandler = async (c, next) => {
    if (!timingSafeEqual(digest(c.req.header('X-Raft-Secret') ?? ''), digest(secret))) {
      throw new HTTPException(403, { message: 'The secret of the cluster is missing or wrong (header X-Raft-Secret)' })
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
    const response = await fetch(new URL('/api/cluster/node', httpAddr), { signal: AbortSignal.timeout(CONTACT_MS) })
    const { raftAddrs } = nodeInfo.parse(await response.json())
    const addresses = raftAddrs.filter(address => address.endsWith(`/p2p/${peer.toString()}`))
    if (addresses.length === 0) throw new InvalidArgumentError(`The node at ${httpAddr} has another public key than ${pubKey}`)
    await cluster.authorize(peer)
    await node.libp2p.dial(addresses.map(address => multiaddr(address)), { signal: AbortSignal.timeout(CONTACT_MS) })
    await (nonVoter ? cluster.addLearner(peer) : cluster.addVoter(peer))
    return c.json(status())
  })
}
