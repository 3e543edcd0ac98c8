import { z } from 'zod'
import { whenAborted } from '../../../base/async/signals.js'
import { CompactedError } from '../../../errors.js'
import { EventLog } from '../../../recipes/event-log/event-log.js'
import { accepts } from '../accepts.js'
import { namespaceEndpoint } from '../endpoint.js'
import { encodeEvent } from '../event-stream.js'
import { bytesSchema, queryFlag, queryNumber, toBytesFields } from '../schemas.js'
import { isOver, lastEventId, overAnswer, resumes, toCompactedEvent } from './watch.js'
import { firstNames, moreNames, namesQuery } from '../first-names.js'
import { noContent } from '../reply.js'
import type { Endpoint } from '../endpoint.js'
import type { ServerEvent } from '../event-stream.js'
import type { Chunk } from '../reply.js'
import type { Listening } from '../../../recipes/event-log/event-log-listening.js'

const tag = 'Events'
const log = z.string().default('events').describe('Name of the event log')
const event = z.object({ index: z.int().describe('Events are ordered by it'), ...bytesSchema('event', 'The event') })
const more = z.literal(true).optional().describe('Further events follow. A page of large events has fewer than limit')

async function * eventsOf (heard: Listening, after: number): AsyncGenerator<ServerEvent | Chunk> {
  try {
    // With an id, so that a client which loses its connection before the first event misses nothing either.
    yield { event: 'ready', id: after, data: { index: after } }
    let missed = 0
    for await (const message of heard) {
      if (heard.missed > missed) yield { event: 'missed', data: { missed: missed = heard.missed } }
      const index = message.kind === 'appended' ? message.index : undefined
      const event = index === undefined ? 'live' : 'event'
      yield () => encodeEvent({ event, id: index, data: { index, ...toBytesFields('event', message.value) } })
    }
  } catch (error) {
    if (!(error instanceof CompactedError)) throw error
    yield toCompactedEvent(error)
  } finally {
    await heard.return()
  }
}

export const eventEndpoints: readonly Endpoint[] = [
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/logs',
    tag,
    summary: 'List the event logs',
    query: namesQuery,
    answers: { 200: { description: 'At most 200 names', body: z.object({ logs: z.array(z.string()), more: moreNames }) } },
    handle: async ({ client, query, signal }) => {
      const { names, more } = await firstNames(client, 'log', { ...query, signal })
      return { logs: names, more }
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/events',
    tag,
    summary: 'Add an event. The body is the event',
    query: z.strictObject({ log, live: queryFlag.default(false).describe('Only send it to those who listen now, and store nothing') }),
    body: 'bytes',
    answers: {
      200: {
        description: 'The event is stored or sent',
        body: z.object({ index: z.int().optional(), listeners: z.int().optional().describe('How many get a live event') })
      }
    },
    handle: async ({ client, query: { log, live }, body, signal }) => {
      const events = client.eventLog(log)
      return live ? { listeners: await events.emit(body, { signal }) } : await events.append(body, { signal })
    }
  }),
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/events',
    tag,
    summary: 'Read events in order. With "Accept: text/event-stream", follow new ones, too',
    query: z.strictObject({
      log,
      after: queryNumber(0).optional().describe('Only events after this index'),
      limit: queryNumber(1, 10_000).prefault(100)
    }),
    headers: resumes,
    answers: {
      200: {
        description: 'The oldest events. A stream has "event" for stored ones, whose id is their index, and "live" for others. ' +
          '"missed" says that live ones may have been lost',
        body: [z.object({ events: z.array(event), more }), 'events']
      },
      ...overAnswer
    },
    handle: async ({ client, query, request, signal, stream }) => {
      // Otherwise each stream that waits for room would hold a copy of the newest event.
      const events = EventLog.withoutCopies(client.eventLog(query.log))
      if (accepts(request, 'text/event-stream')) {
        if (isOver(request)) return noContent()
        const position = lastEventId(request) ?? query.after
        const after = position ?? await events.lastIndex({ signal })
        // Before the response, so that missing rights become its status.
        const heard = await events.listen({ after })
        try {
          return stream(ending => {
            whenAborted(ending, () => { void heard.return() })
            return eventsOf(heard, after)
          }, position === undefined ? 'none' : 'unread')
        } catch (error) {
          await heard.return()
          throw error
        }
      }
      const { after, limit } = query
      const found = await EventLog.pageOf(events, { after, limit, signal })
      const page = { events: found.events.map(({ index, value }) => ({ index, ...toBytesFields('event', value) })) }
      return found.more ? { ...page, more: true } : page
    }
  })
]
