import { z } from 'zod'
import { CompactedError } from '../../errors.js'
import { namespaceEndpoint } from '../endpoint.js'
import { bytesSchema, queryFlag, queryNumber, toBytesFields } from '../schemas.js'
import { lastEventId, resumes } from './watch.js'
import type { Endpoint } from '../endpoint.js'
import type { ServerEvent } from '../event-stream.js'
import type { EventLog } from '../../index.js'

const tag = 'Events'
const log = z.string().default('events').describe('Name of the event log')
const event = z.object({ index: z.int().describe('Events are ordered by it'), ...bytesSchema('event', 'The event') })

async function * follow (log: EventLog, after: number | undefined, signal: AbortSignal): AsyncGenerator<ServerEvent> {
  const heard = await log.listen({ after, signal })
  try {
    yield { event: 'ready', data: {} }
    for await (const message of heard) {
      const event = toBytesFields('event', message.value)
      if (message.kind === 'appended') yield { event: 'event', id: message.index, data: { index: message.index, ...event } }
      else yield { event: 'live', data: event }
    }
  } catch (error) {
    if (!(error instanceof CompactedError)) throw error
    yield { event: 'compacted', data: { message: error.message } }
  } finally {
    await heard.return()
  }
}

export const eventEndpoints: readonly Endpoint[] = [
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/events',
    aliases: ['/events'],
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
    aliases: ['/events'],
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
        description: 'The oldest events. A stream has "event" for stored ones, whose id is their index, and "live" for others',
        body: [z.object({ events: z.array(event) }), 'events']
      }
    },
    handle: async ({ client, query, request, signal, stream }) => {
      const events = client.eventLog(query.log)
      if (request.headers.get('accept')?.includes('text/event-stream') === true) {
        const after = lastEventId(request) ?? query.after
        return stream(signal => follow(events, after, signal))
      }
      const { after, limit } = query
      const found = await events.read({ after, limit, signal })
      return { events: found.map(({ index, value }) => ({ index, ...toBytesFields('event', value) })) }
    }
  })
]
