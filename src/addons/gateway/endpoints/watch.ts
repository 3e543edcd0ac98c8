import { z } from 'zod'
import { CompactedError, InvalidArgumentError } from '../../../errors.js'
import { aheadError } from '../../../recipes/shared/positions.js'
import { namespaceEndpoint } from '../endpoint.js'
import { bytesSchema, checkOpenKey, optionalBytes, queryNumber, toBytesFields, toRowJson } from '../schemas.js'
import { noContent } from '../reply.js'
import type { Endpoint } from '../endpoint.js'
import type { ServerEvent } from '../event-stream.js'
import type { Chunk } from '../reply.js'
import type { Client, KeyRange, Watch, WatchEvent } from '../../../api/api.js'
import type { RequestHead } from '../exchange.js'

export const resumes = { 'Last-Event-ID': 'Id of the last event that you have seen: continue after it' }

/** Id of the event `compacted`. A browser connects again whenever a stream ends, and sends this id then. */
const OVER = 'compacted'
export const overAnswer = { 204: { description: 'The stream has ended with "compacted". This stops a browser from connecting again' } }

export const isOver = ({ headers }: RequestHead): boolean => headers.get('last-event-id') === OVER
export const toCompactedEvent = ({ message }: CompactedError): ServerEvent => ({ event: 'compacted', id: OVER, data: { message } })

/** Returns the number after which a browser resumes a stream that it had open before. */
export function lastEventId ({ headers }: RequestHead): number | undefined {
  const id = headers.get('last-event-id')
  if (id === null || id === '') return undefined
  if (!/^\d{1,16}$/.test(id)) throw new InvalidArgumentError('Last-Event-ID must be the id of an event of this stream')
  return Number(id)
}

/** Returns the event for the changes of one revision. */
export function toChangeEvent (changes: readonly WatchEvent[]): ServerEvent {
  const revision = changes[0]?.revision
  return { event: 'change', id: revision, data: { revision, changes: changes.map(toChangeJson) } }
}

async function * changesOf (first: number, follow: () => AsyncIterable<Chunk>): AsyncGenerator<ServerEvent | Chunk> {
  // Sent first, so that a client which loses its connection before the first change misses nothing either.
  yield { event: 'ready', id: first - 1, data: { revision: first - 1 } }
  try {
    yield * follow()
  } catch (error) {
    if (!(error instanceof CompactedError)) throw error
    yield toCompactedEvent(error)
  }
}

async function * refusalOf (error: CompactedError): AsyncGenerator<ServerEvent> { yield toCompactedEvent(error) }

/**
 * Returns a revision that the group has reached: at least `wanted`, or else its latest. It also needs the rights of the watch, which would
 * report their lack only when the status is sent already.
 */
async function reachedRevision (client: Client, range: KeyRange, wanted: number, signal: AbortSignal): Promise<number> {
  const page = { ...range, limit: 1, keysOnly: true, signal }
  const { revision } = await client.scan({ ...page, consistency: 'stale' })
  return revision >= wanted ? revision : (await client.scan(page)).revision
}

function toChangeJson (event: WatchEvent): object {
  return event.type === 'set' ? { type: 'set', ...toRowJson(event.row) } : { type: 'delete', ...toBytesFields('key', event.key) }
}

export const watchEndpoints: readonly Endpoint[] = [
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/watch',
    tag: 'Keys',
    summary: 'Follow changes: one event for each revision, in order and without gaps',
    query: z.strictObject({
      ...bytesSchema('key', 'Only this key'),
      ...bytesSchema('prefix', 'Only keys that begin with this'),
      revision: queryNumber(1).optional().describe('Begin with this revision. Default: with the next change')
    }),
    headers: resumes,
    answers: {
      200: {
        description: 'Events "ready" (with the revision before the first change), "change" (with a revision and its changes), and ' +
          '"compacted" at the end if the client was too slow, or its revision is from another group. The id of an event is its revision, ' +
          'so browsers resume by themselves',
        body: 'events'
      },
      ...overAnswer
    },
    handle: async call => {
      const { query, client, share, request, signal, stream, namespace, caller: { principal, isOperator }, context: { watches } } = call
      if (isOver(request)) return noContent()
      const [key, prefix] = [optionalBytes(query, 'key'), optionalBytes(query, 'prefix')]
      checkOpenKey(key)
      checkOpenKey(prefix)
      const last = lastEventId(request)
      const revision = last === undefined ? query.revision : last + 1
      const range = key !== undefined ? { key } : prefix === undefined || prefix.byteLength === 0 ? {} : { prefix }
      if (!isOperator || revision !== undefined) {
        // A shared watch would wait for a revision that is ahead.
        const wanted = (revision ?? 1) - 1
        const reached = await reachedRevision(client, range, wanted, signal)
        if (reached < wanted) return stream(() => refusalOf(aheadError(namespace, wanted + 1, reached)), 'none')
      }
      const begin = (revision: number | undefined, signal: AbortSignal): Promise<Watch> => client.watch({ ...range, revision, signal })
      await using watch = await begin(revision, signal)
      const first = watch.revision
      const scope = { namespace, principal, range, share }
      const backlog = revision === undefined ? 'none' : 'unread'
      return stream(signal => changesOf(first, () => watches.follow(scope, first, begin, signal)), backlog)
    }
  })
]
