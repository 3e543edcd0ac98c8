import { z } from 'zod'
import { InvalidArgumentError, UnknownNamespaceError } from '../../../errors.js'
import { nodeEndpoint } from '../endpoint.js'
import { HttpError, stillStarting } from '../http-errors.js'
import { checkExistence } from '../preconditions.js'
import { noContent } from '../reply.js'
import { queryFlag, queryNumber } from '../schemas.js'
import type { Call, Endpoint } from '../endpoint.js'
import type { Pool, PoolNamespaceSettings } from '../../../api/api.js'

const tag = 'Pools'
const MAX_PAGE = 1_000

const inPool = z.strictObject({
  pool: z.string().optional().describe('The pool, such as /raft/tenants. It may be left out if the node has only one')
})

const placement = z.object({
  name: z.string(),
  namespace: z.string().describe('The value for the parameter ns of other requests'),
  state: z.enum(['creating', 'ready', 'deleting']),
  clusterId: z.string().optional(),
  nodes: z.array(z.string()).describe('Peer ids of the nodes that should have a copy'),
  leaving: z.array(z.string()).describe('Peer ids of the nodes that still have a copy to give up'),
  moving: z.boolean(),
  restoring: z.boolean().optional().describe('Whether a restore or a recovery is under way, or has failed')
})

const status = z.object({
  name: z.string(),
  replicas: z.int(),
  planner: z.string().optional().describe('Peer id of the node that plans the moves'),
  nodes: z.array(z.object({
    peer: z.string(),
    name: z.string().optional(),
    zone: z.string().optional(),
    state: z.enum(['up', 'down', 'lost']),
    draining: z.boolean(),
    copies: z.int(),
    disk: z.object({ state: z.enum(['ok', 'short', 'full']), freeBytes: z.number(), reserveBytes: z.number() }).optional(),
    diskStalled: z.boolean().optional(),
    failedCopies: z.int().optional(),
    failure: z.string().optional().describe('Why its store has failed')
  })),
  namespaces: z.int(),
  lacking: z.array(z.object({ name: z.string(), copies: z.int(), hasMajority: z.boolean() })).describe('The first 100 that lack a copy'),
  lackingCount: z.int(),
  moves: z.array(z.object({ name: z.string(), from: z.array(z.string()), to: z.array(z.string()) })).describe('The first 100'),
  moveCount: z.int(),
  backups: z.object({ behind: z.array(z.string()), behindCount: z.int() }).optional()
    .describe('The first 100 namespaces whose backups are overdue or failing. Absent if no node makes backups'),
  alarms: z.array(z.string()),
  ageMs: z.int().describe('Time since the directory was asked for this status, in ms')
})

const noSuchName = { description: 'The pool has no such namespace' }

type PoolCall = Call<z.output<typeof inPool>>

/** Returns the pool of a request. A pool is used with the rights of the node, so tokens may not use it. */
function poolOf ({ caller, context: { pools }, query: { pool: name } }: PoolCall): Pool {
  if (!caller.isOperator) throw new HttpError(403, 'NotAuthorizedError', 'Access tokens may not use a pool: use the secret of the gateway')
  const found = pools.all().filter(pool => name === undefined || pool.name === name)
  const isMissing = pools.missing().some(missing => name === undefined || missing === name)
  if (isMissing) throw stillStarting()
  if (found.length === 1) return found[0]
  if (found.length > 1) throw new InvalidArgumentError(`The parameter pool is missing: name a pool, such as ?pool=${found[0].name}`)
  const which = name === undefined ? '' : ` ${JSON.stringify(name.slice(0, 255))}`
  throw new UnknownNamespaceError(`This gateway serves no pool${which}: GET /v1/status lists its pools`)
}

/** Runs a change of the pool of a request. */
async function change<T> (call: PoolCall, task: (pool: Pool) => Promise<T>): Promise<T> {
  const pool = poolOf(call)
  try {
    return await task(pool)
  } finally {
    call.context.pools.changed(pool)
  }
}

function notInPool (pool: Pool, name: string): UnknownNamespaceError {
  return new UnknownNamespaceError(`The pool ${pool.name} has no namespace "${name}": GET /v1/pool/namespaces lists the names`)
}

async function placementOf (pool: Pool, { params, signal }: Call): Promise<object> {
  const found = await pool.find(params.text('name'), { signal })
  if (found === undefined) throw notInPool(pool, params.text('name'))
  return found
}

function drainEndpoint (method: 'PUT' | 'DELETE', summary: string): Endpoint {
  return nodeEndpoint({
    method,
    path: '/v1/pool/nodes/{node}/drain',
    tag,
    summary,
    admin: true,
    query: inPool,
    answers: { 204: { description: 'The change is stored. GET /v1/pool shows how many copies the node has' } },
    handle: async call => await change(call, async pool => {
      await pool.drain(call.params.text('node'), { cancel: method === 'DELETE', signal: call.signal })
      return noContent()
    })
  })
}

export const poolEndpoints: readonly Endpoint[] = [
  nodeEndpoint({
    method: 'GET',
    path: '/v1/pool',
    tag,
    summary: 'See the nodes of a pool, the namespaces that lack a copy, moves and alarms',
    query: inPool,
    answers: { 200: { description: 'A recent status', body: status } },
    handle: async call => await call.context.pools.status(poolOf(call))
  }),
  nodeEndpoint({
    method: 'GET',
    path: '/v1/pool/namespaces',
    tag,
    summary: 'List the namespaces of a pool by name',
    query: inPool.extend({
      after: z.string().optional().describe('Begin after this name'),
      limit: queryNumber(1, MAX_PAGE).prefault(100).describe('Maximum number of namespaces')
    }),
    answers: {
      200: { description: 'A page', body: z.object({ namespaces: z.array(placement), more: z.boolean().describe('Whether more follow') }) }
    },
    handle: async call => {
      const { query: { after, limit }, signal } = call
      const pool = poolOf(call)
      const namespaces = await pool.list({ after, limit, signal })
      const next = namespaces.length < limit ? [] : await pool.list({ after: namespaces.at(-1)?.name, limit: 1, signal })
      return { namespaces, more: next.length > 0 }
    }
  }),
  nodeEndpoint({
    method: 'GET',
    path: '/v1/pool/namespaces/{name}',
    tag,
    summary: 'See where a namespace of a pool lives',
    query: inPool,
    answers: { 200: { description: 'Its nodes', body: placement }, 404: noSuchName },
    handle: async call => await placementOf(poolOf(call), call)
  }),
  nodeEndpoint({
    method: 'PUT',
    path: '/v1/pool/namespaces/{name}',
    tag,
    summary: 'Create a namespace in a pool, unless it exists',
    mayCreate: true,
    admin: true,
    query: inPool,
    body: z.strictObject({
      quota: z.strictObject({
        bytes: z.union([z.int(), z.string()]).optional().describe('Bytes, or a size such as 100MB'), keys: z.int().optional()
      }).optional().describe('First quota of a new namespace'),
      preset: z.enum(['local', 'regional', 'global']).optional().describe('Timeouts of a new namespace')
    }),
    answers: { 200: { description: 'The namespace is ready', body: placement } },
    handle: async call => await change(call, async pool => {
      const { request, signal } = call
      const name = call.params.text('name')
      await checkExistence(request, `The namespace "${name}"`, async () => await pool.find(name, { signal }) !== undefined)
      await pool.open(name, { ...call.body as PoolNamespaceSettings, signal })
      return await placementOf(pool, call)
    })
  }),
  nodeEndpoint({
    method: 'DELETE',
    path: '/v1/pool/namespaces/{name}',
    tag,
    summary: 'Delete a namespace of a pool with all its data',
    admin: true,
    query: inPool.extend({ force: queryFlag.default(false).describe('Let the nodes drop their copies without a majority of the group') }),
    answers: { 204: { description: 'The namespace is deleted' }, 404: noSuchName },
    handle: async call => await change(call, async pool => {
      const name = call.params.text('name')
      if (!await pool.delete(name, { force: call.query.force, signal: call.signal })) throw notInPool(pool, name)
      return noContent()
    })
  }),
  nodeEndpoint({
    method: 'POST',
    path: '/v1/pool/backup',
    tag,
    summary: 'Back up all namespaces of a pool that have changed, and wait for that',
    admin: true,
    query: inPool,
    answers: { 200: { description: 'All are backed up', body: z.object({ total: z.int(), done: z.int(), failed: z.int() }) } },
    handle: async call => await change(call, async pool => await pool.backup({ signal: call.signal }))
  }),
  nodeEndpoint({
    method: 'POST',
    path: '/v1/pool/namespaces/{name}/recover',
    tag,
    summary: 'Continue a namespace that has lost its majority for good, from its most recent copy',
    admin: true,
    query: inPool,
    body: z.strictObject({
      missingStayOff: z.boolean().optional().describe('Confirms that the nodes of the old group that are down stay off'),
      force: z.boolean().optional().describe('Recover although a majority of the copies seems to be up'),
      maxLeaseWait: z.int().optional().describe("Longest wait for the old group's leases, in ms"),
      countTime: z.boolean().optional().describe('With false, the time since the last write does not count for ttls and delays')
    }),
    answers: {
      200: {
        description: 'The new group is ready',
        body: placement.extend({ countedMs: z.int().optional().describe('The time that has counted for ttls and delays') })
      },
      404: noSuchName
    },
    handle: async call => await change(call, async pool => {
      const { countedMs } = await pool.recover(call.params.text('name'), { ...call.body, signal: call.signal })
      return { ...await placementOf(pool, call), countedMs }
    })
  }),
  drainEndpoint('PUT', 'Move all copies off a node of a pool, given by its peer id or its name'),
  drainEndpoint('DELETE', 'Let a drained node take copies again')
]
