import { z } from 'zod'
import { NotFoundError } from 'raftmesh'
import { createApp, sendEvents } from '../shared/http-app.js'
import { lastingSession } from '../shared/lasting-session.js'
import { decodeEvent, encodeEvent, gameEvent } from './events.js'
import { parseJson, toJson } from './json.js'
import { workerNumber } from './worker-number.js'
import type { PeerId } from '@libp2p/interface'
import type { Context, Hono } from 'hono'
import type { Cluster, EventLog, LogEvent } from 'raftmesh'
import type { NodeDirectory } from '../shared/node-directory.js'

/** Number of critical events to keep. */
const RETAIN = 100_000

const submission = z.strictObject({ event: gameEvent })
const range = z.object({ after: z.coerce.number().int().nonnegative().optional() })

export interface GameApiOptions {
  readonly cluster: Cluster
  /** The ids of all workers. */
  readonly directory: NodeDirectory
  /** Secret that every request must have. Default: none. */
  readonly token?: string
}

/** The HTTP API of a worker. */
export function gameApi ({ cluster, directory, token }: GameApiOptions): Hono {
  const log = cluster.eventLog('game', { retain: RETAIN })
  const session = lastingSession(cluster)
  const numberOf = async (peer: PeerId): Promise<bigint> => workerNumber(await directory.find(peer) ?? peer.toString())
  const app = createApp({ token, describeError: message => ({ success: false, message, log_index: null }) })

  // Any worker accepts events. raftmesh passes them on to the leader.
  app.post('/events', async c => {
    const { event } = submission.parse(parseJson(await c.req.text()))
    if ('Ephemeral' in event) {
      const listeners = await log.emit(encodeEvent(event))
      return respond(c, { success: true, message: `Event sent to ${listeners} listeners`, log_index: null })
    }
    const { index } = await (await session()).eventLog('game', { retain: RETAIN }).append(encodeEvent(event))
    return respond(c, { success: true, message: `Event committed at log index ${index}`, log_index: index })
  })

  app.get('/events', async c => {
    const stored = await readAll(log, range.parse(c.req.query()).after)
    return respond(c, { events: stored.map(({ value }) => decodeEvent(value)), count: stored.length, last_index: stored.at(-1)?.index ?? null })
  })

  // Both kinds of events as they happen, as server-sent events. A browser that reconnects misses no critical event.
  app.get('/events/live', c => {
    const { after } = range.parse({ after: c.req.header('Last-Event-ID') ?? c.req.query('after') })
    return sendEvents(c, async signal => await log.listen({ after, signal }), message => {
      const data = encodeEvent(decodeEvent(message.value))
      return message.kind === 'appended' ? { event: 'critical', id: String(message.index), data } : { event: 'ephemeral', data }
    })
  })

  app.get('/status', async c => {
    const leader = cluster.leader()
    return respond(c, {
      node_id: workerNumber(directory.text),
      is_leader: cluster.isLeader(),
      current_leader: leader === undefined ? null : await numberOf(leader),
      current_term: cluster.stats().term,
      event_count: cluster.clusterId === undefined ? 0 : await log.count({ consistency: 'stale' })
    })
  })

  // A new worker is a learner until it has caught up. Then it gets a vote, if that makes the group safer.
  app.get('/workers', async c => {
    const members = cluster.members().map(async ({ peer, voter, leader }) => ({ node_id: await numberOf(peer), voter, leader }))
    return respond(c, { workers: (await Promise.all(members)).sort((a, b) => Number(a.node_id - b.node_id)) })
  })

  app.delete('/workers/:node_id', async c => {
    const id = c.req.param('node_id')
    const peers = cluster.members().map(({ peer }) => peer)
    const worker = peers[(await Promise.all(peers.map(numberOf))).indexOf(workerNumber(id))]
    if (worker === undefined) throw new NotFoundError(`There is no worker ${id}`)
    await cluster.removeServer(worker, { force: c.req.query('force') === 'true' })
    return respond(c, { success: true, message: `Worker ${id} is removed`, log_index: null })
  })

  return app
}

/** Like `c.json`, which cannot write a bigint. */
function respond (c: Context, body: object): Response { return c.body(toJson(body), 200, { 'Content-Type': 'application/json' }) }

async function readAll (log: EventLog, after: number | undefined): Promise<LogEvent[]> {
  const all: LogEvent[] = []
  for (;;) {
    const page = await log.read({ after: all.at(-1)?.index ?? after, limit: 10_000 })
    if (page.length === 0) return all
    all.push(...page)
  }
}
