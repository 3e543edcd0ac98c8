import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { accepts } from '../accepts.js'
import { nodeEndpoint } from '../endpoint.js'
import { unknownNamespace } from '../http-errors.js'
import { readPools } from '../pool-metrics.js'
import { Reply } from '../reply.js'
import { queryNumber } from '../schemas.js'
import { quotaSchema } from './quota.js'
import type { Call, Endpoint } from '../endpoint.js'
import type { ServerEvent } from '../event-stream.js'
import type { MeshSnapshot } from '../mesh-view.js'

const tag = 'Status'

const stats = z.looseObject({
  namespace: z.string(),
  clusterId: z.string(),
  state: z.string().describe('What this node is in the namespace, such as "leader" or "follower"'),
  conditions: z.array(z.object({ code: z.string(), level: z.enum(['error', 'warning', 'notice']), message: z.string() }))
    .readonly().optional().describe('All that is wrong with this member or its group'),
  term: z.int(),
  leader: z.string().optional().describe('Peer id. Absent while there is no leader'),
  commitIndex: z.int(),
  appliedIndex: z.int(),
  lastIndex: z.int(),
  faultTolerance: z.int().optional().describe('Number of voters that may fail now'),
  faults: z.array(z.string()).readonly().optional().describe('What lowers `faultTolerance`: which node, and why'),
  relayed: z.array(z.object({ between: z.array(z.string()).readonly(), relay: z.string(), spares: z.array(z.string()).readonly() }))
    .readonly().optional().describe('Links between two members that run through a relay'),
  quota: quotaSchema.optional(),
  backups: z.object({
    state: z.enum(['current', 'pending', 'failing', 'overdue', 'unknown']),
    lagMs: z.number(),
    last: z.object({
      at: z.number(), ageMs: z.number(), peer: z.string(), path: z.string(), bytes: z.int(), revision: z.int().optional()
    }).optional(),
    lastFailure: z.object({ at: z.number(), peer: z.string(), message: z.string() }).optional(),
    rivalry: z.string().optional().describe('Why a restore would not take the backups of this group by itself')
  }).optional().describe('Scheduled backups, as this node knows them'),
  members: z.array(z.object({ peer: z.string(), voter: z.boolean(), leader: z.boolean() }))
})

/** How often a stream shows the state of the mesh, in ms. */
const EVERY_MS = 1_000

const isOpenTo = ({ caller, context: { served } }: Call) => (namespace: string): boolean => served.isOpenTo(caller, namespace)

const access = z.object({
  admin: z.boolean().describe('Whether you may change members, leadership and access tokens of any of these namespaces'),
  needsLogin: z.boolean(),
  pools: z.array(z.string()).describe('Names of the pools that you may use')
})

function describeAccess ({ caller, context }: Call, namespaces: ReadonlyArray<{ namespace: string }>): z.output<typeof access> {
  const { served, options, callers, pools } = context
  const names = caller.isOperator ? pools.all().map(({ name }) => name) : []
  const admin = options.admin && (names.length > 0 || namespaces.some(({ namespace }) => served.isAdmin(caller, namespace)))
  return { admin, needsLogin: callers.needsLogin, pools: names }
}

/** Each event has only the group events that the client does not know yet. */
async function * snapshots (next: () => MeshSnapshot, signal: AbortSignal): AsyncGenerator<ServerEvent> {
  for (let seen = 0; !signal.aborted;) {
    const snapshot = next()
    yield { event: 'mesh', data: { ...snapshot, events: snapshot.events.filter(({ sequence }) => sequence > seen) } }
    seen = snapshot.events.at(-1)?.sequence ?? seen
    await sleep(EVERY_MS, undefined, { signal, ref: false }).catch(() => { /* the stream has ended */ })
  }
}

export const statusEndpoints: readonly Endpoint[] = [
  nodeEndpoint({
    method: 'GET',
    path: '/v1/status',
    tag,
    summary: 'See how this node and its groups are',
    query: z.strictObject({ ns: z.string().optional().describe('Only this namespace') }),
    answers: {
      200: {
        description: 'The node and its namespaces',
        body: access.extend({ peer: z.string(), addresses: z.array(z.string()), namespaces: z.array(stats) })
      }
    },
    handle: async call => {
      const { context: { node, served }, query: { ns } } = call
      const open = served.all().filter(({ namespace }) => isOpenTo(call)(namespace) && (ns === undefined || namespace === ns))
      if (ns !== undefined && open.length === 0) throw unknownNamespace(ns)
      return {
        peer: node.peerId.toString(),
        addresses: node.addresses().map(String),
        ...describeAccess(call, open),
        namespaces: open.map(cluster => ({
          ...cluster.stats(),
          members: cluster.members().map(({ peer, voter, leader }) => ({ peer: peer.toString(), voter, leader }))
        }))
      }
    }
  }),
  nodeEndpoint({
    method: 'GET',
    path: '/v1/mesh',
    tag,
    summary: 'Follow the state of all members, with one event a second. With "Accept: application/json", read it once',
    query: z.strictObject({
      ns: z.string().optional().describe('Include this namespace, although only the first 50 are listed'),
      since: queryNumber(0).optional().describe('Leave out the events from before this time, in ms since 1970')
    }),
    answers: { 200: { description: 'Events "mesh", or the data of one', body: [access.loose(), 'events'] } },
    handle: async call => {
      const { query: { ns, since = 0 }, context: { mesh } } = call
      const next = (): MeshSnapshot => {
        const snapshot = mesh.snapshot(isOpenTo(call), ns)
        return { ...snapshot, events: snapshot.events.filter(({ at }) => at >= since) }
      }
      if (!accepts(call.request, 'application/json')) return call.stream(signal => snapshots(next, signal), 'none')
      const snapshot = next()
      return { ...snapshot, ...describeAccess(call, snapshot.namespaces) }
    }
  }),
  nodeEndpoint({
    method: 'POST',
    path: '/v1/compact',
    tag,
    summary: 'Free the disk space of deleted data on this node now. The response comes when it is done',
    admin: true,
    answers: {
      200: {
        description: 'Sizes of the data directory. `held` is the part that long reads of these namespaces keep until they end',
        body: z.object({
          bytesBefore: z.int(), bytesAfter: z.int(), held: z.object({ bytes: z.int(), namespaces: z.array(z.string()) }).optional()
        })
      }
    },
    handle: async ({ context: { node }, signal }) => await node.raft.compact({ signal })
  }),
  nodeEndpoint({
    method: 'GET',
    path: '/metrics',
    lane: 'metrics',
    tag,
    summary: 'Metrics in the text format of Prometheus',
    answers: { 200: { description: 'The metrics', body: 'text' } },
    handle: async call => {
      const { caller, context: { metrics, pools, clock } } = call
      const text = await metrics(isOpenTo(call), caller.isOperator ? await readPools(pools, clock) : [])
      return new Reply(200, { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' }, text)
    }
  })
]
