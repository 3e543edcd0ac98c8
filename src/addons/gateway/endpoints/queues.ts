import { z } from 'zod'
import { InvalidArgumentError, LockLostError, NotFoundError } from '../../../errors.js'
import { BODY_SHAPE } from '../body.js'
import { checkMayWrite, checkStillValid } from '../caller-rights.js'
import { namespaceEndpoint } from '../endpoint.js'
import { firstNames, moreNames, namesQuery } from '../first-names.js'
import { fromGroup, namesGroup, withGroup, writeWithLease } from '../holders.js'
import { newItemSchema, pushedSchema, pushQuery, toNewItem } from '../queue-schemas.js'
import {
  bytesSchema, durationSchema, listOf, MAX_WAIT, optionalBytes, queryDuration, queryFlag, queryNumber, toBytesFields, waitSchema
} from '../schemas.js'
import { CONSUMER_LIMITS } from '../../../kv/commands/queue-options.js'
import { DROP_REASONS } from '../../../kv/commands/result-codec.js'
import { MAX_TAKE_BYTES, queueKeys } from '../../../kv/rules/queue-rows.js'
import { Queue } from '../../../recipes/queue/queue.js'
import { TakenItem } from '../../../recipes/queue/queue-item.js'
import { describeItem } from '../../../recipes/queue/queue-operations.js'
import { PAGE_BYTES } from '../../../recipes/queue/queue-pages.js'
import { purgeStates } from '../../../recipes/queue/queue-purging.js'
import { groupOfMark } from '../../../recipes/shared/granting-group.js'
import { noContent } from '../reply.js'
import type { Endpoint, NamespaceCall } from '../endpoint.js'
import type { ListFinishedOptions, QueueEntry, QueueFailure, QueueItemStatus } from '../../../recipes/queue/queue.js'

const tag = 'Queues'

const state = z.enum(['ready', 'delayed', 'taken', 'dead', 'done'])
const counts = z.object({
  ready: z.int(),
  delayed: z.int().describe('Items that wait for their time, their next attempt or their key'),
  blocked: z.int().optional().describe('Those delayed items that wait behind another item with their key. Missing if there are none'),
  heldKeys: z.int().optional().describe('Dead letters that hold their keys, so that later items wait. Missing if there are none'),
  taken: z.int(),
  dead: z.int().describe('Items that failed too often'),
  done: z.int().optional().describe('Finished items. Missing if the queue keeps none'),
  unattendedFor: z.int().optional().describe('Only if nobody has taken the ready items for more than 10 s: for how many ms'),
  oldestReadyFor: z.int().optional().describe('Only if the oldest item has been ready for more than 10 s: for how many ms'),
  paused: z.boolean()
})
const LIMIT_TEXTS = {
  concurrency: 'Maximum number of items that all consumers together hold; 0 for no limit',
  rate: 'Maximum number of items that are taken in one period; 0 for no limit',
  period: 'In ms'
}
const limits = z.object(CONSUMER_LIMITS.map(({ min, isDuration }, name) => {
  return (isDuration === true ? z.int() : z.int().min(min)).describe(LIMIT_TEXTS[name])
}))
const failure = z.object({
  attempt: z.int(),
  message: z.string(),
  stack: z.string().optional().describe('Only for the last failure, and not in a take'),
  time: z.iso.datetime().optional(),
  worker: z.string().optional(),
  expired: z.boolean().describe('The visibility ended before the consumer reported anything')
})
const item = z.object({
  sequence: z.int().describe('Place in the queue'),
  id: z.string().optional(),
  attempts: z.int().describe('How often the item was taken'),
  ...bytesSchema('value', 'The value')
})
const errors = z.array(failure).describe('The last failures, oldest first')
const details = item.extend({
  state,
  priority: z.int(),
  key: z.string().optional(),
  pendingId: z.string().optional(),
  behind: z.int().optional().describe('Sequence of the item with the same key that a delayed item waits for'),
  errors,
  dueIn: z.number().optional().describe('Time in ms until a delayed item is ready'),
  holder: z.string().optional().describe('Name of the consumer that holds a taken item'),
  age: z.number().optional().describe('Time in ms since a taken item was taken'),
  progress: z.unknown().optional().describe('The last progress that the holder has reported'),
  ...bytesSchema('result', 'The result of a finished item'),
  dropped: z.enum(DROP_REASONS).optional().describe('Why the result was not stored'),
  pushedAt: z.iso.datetime().optional(),
  readyAt: z.iso.datetime().optional().describe('When it last became ready'),
  startedAt: z.iso.datetime().optional().describe('When its last attempt began'),
  diedAt: z.iso.datetime().optional().describe('When it became a dead letter'),
  finishedAt: z.iso.datetime().optional(),
  place: z.int().optional().describe('With newest: position in the order in which the items have finished')
})
const keep = z.object({ count: z.int().optional(), age: z.int().optional().describe('In ms') })
const itemName = z.union([z.string(), z.int().min(0), z.strictObject({ pendingId: z.string() })])
  .describe('Its id as a text, its sequence as a number, or its pending id in an object')
const LISTED = 'The sequence comes from a current list. One from before a merge of two groups needs this'
const held = z.strictObject({ token: z.int().min(1), items: z.array(z.int().min(0)).min(1).max(100).describe('Sequences of the items') })

const toIso = (time: number | undefined): string | undefined => time === undefined ? undefined : new Date(time).toISOString()
const toItemJson = ({ sequence, id, attempts, value }: QueueEntry): z.output<typeof item> => {
  return { sequence, ...(id === undefined ? {} : { id }), attempts, ...toBytesFields('value', value) }
}
const toFailureJson = ({ time, ...rest }: QueueFailure): z.output<typeof failure> => {
  return { ...rest, time: toIso(time) }
}
const toDetailsJson = (entry: QueueItemStatus): z.output<typeof details> => {
  const { state, priority, key, pendingId, behind, dueIn, holder, age, progress, result, dropped, place } = entry
  return {
    ...toItemJson(entry), state, priority, key, pendingId, behind, errors: entry.errors.map(toFailureJson), dueIn, holder, age,
    progress, dropped, ...result === undefined ? {} : toBytesFields('result', result),
    pushedAt: toIso(entry.pushedAt), readyAt: toIso(entry.readyAt), startedAt: toIso(entry.startedAt), diedAt: toIso(entry.diedAt),
    finishedAt: toIso(entry.finishedAt), place
  }
}

/** Returns the queue that a call changes. Throws NotAuthorizedError if the caller may not change it. */
function queueToChange (call: NamespaceCall): Queue {
  const queue = call.client.queue(call.params.text('name'))
  checkMayWrite(call, queueKeys(queue.name).counters, `change the queue "${queue.name}"`)
  return queue
}

/** Runs a write for items that the caller has taken. Throws LockLostError if its token must be treated as ended. */
async function withTaken<T> (call: NamespaceCall<unknown, { token: number }>, write: (taken: Queue['taken']) => Promise<T>): Promise<T> {
  return await writeWithLease(call, call.body.token, LockLostError, handle => write(handle.queue(call.params.text('name')).taken))
}

/** Number of JSON values in the largest item of a batch. */
const VALUES_PER_ITEM = 8

const deleted = z.object({ deleted: z.int().describe('Number of items') })
const settled = {
  200: { description: 'Done', body: z.object({ items: z.int().describe('How many of the items were still held') }) },
  409: { description: 'No item is held any more: another consumer may have them' }
}

// Not converted, because the queue must see whether it has a unit.
const keepAge = z.union([z.int(), z.string()]).describe('In ms, or such as 7d')
const keepFrom = z.int().min(1).nullable().describe('The value that you have read')

/** Returns the endpoints that set, change and remove the setting `keep` or `keepDead`. */
function keepEndpoints (setting: 'keep' | 'keepDead', route: string, summaries: { set: string, remove: string }): Endpoint[] {
  const shared = { path: `/v1/queues/{name}/${route}`, tag, answers: { 204: { description: 'Done' } } } as const
  return [
    namespaceEndpoint({
      ...shared,
      method: 'POST',
      summary: summaries.set,
      body: z.strictObject({ count: z.int().min(1).optional(), age: keepAge.optional() }),
      needsBody: true,
      handle: async call => {
        const { body: { count, age }, signal } = call
        await queueToChange(call).configure({ [setting]: { count, age } }, { signal })
        return noContent()
      }
    }),
    namespaceEndpoint({
      ...shared,
      method: 'PATCH',
      summary: 'Change only the given limits, unless one of them has changed meanwhile. null is no limit, and two of them act like DELETE',
      body: z.strictObject({
        count: z.strictObject({ from: keepFrom, to: z.int().min(1).nullable() }).optional(),
        age: z.strictObject({ from: keepFrom, to: keepAge.nullable() }).optional()
      }),
      needsBody: true,
      answers: { ...shared.answers, 409: { description: 'A limit is not "from" any more. Nothing was changed' } },
      handle: async call => {
        await Queue.swapKeep(queueToChange(call), setting, call.body, { signal: call.signal })
        return noContent()
      }
    }),
    namespaceEndpoint({
      ...shared,
      method: 'DELETE',
      summary: summaries.remove,
      handle: async call => {
        await queueToChange(call).configure({ [setting]: null }, { signal: call.signal })
        return noContent()
      }
    })
  ]
}

export const queueEndpoints: readonly Endpoint[] = [
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/queues',
    tag,
    summary: 'List queues with the numbers of their items',
    query: namesQuery,
    answers: {
      200: {
        description: 'At most 200 queues',
        body: z.object({ queues: z.array(counts.extend({ name: z.string() })), more: moreNames.optional() })
      }
    },
    handle: async ({ client, query, signal }) => {
      const { names, more } = await firstNames(client, 'queue', { ...query, consistency: 'bounded', maxAge: '1s', signal })
      const queues = await Promise.all(names.map(async name => ({ name, ...await client.queue(name).counts({ signal }) })))
      return more ? { queues, more } : { queues }
    }
  }),
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/queues/{name}',
    tag,
    summary: 'Look at the ready items of a queue in the order of their pushes, without taking them',
    query: z.strictObject({
      state: state.optional().describe('List the items in this state instead, with their errors, in the order of their sequences'),
      dead: queryFlag.default(false).describe('The same as state=dead'),
      after: queryNumber(0).optional().describe('Only items after this sequence'),
      newest: queryFlag.optional().describe('With state=done: begin with the item that has finished last'),
      before: queryNumber(0).optional().describe('With newest, instead of after: only items before this place'),
      limit: queryNumber(1, 1_000).prefault(20)
    }),
    answers: {
      200: {
        description: 'The numbers of items, the limits, and the items',
        body: counts.extend({
          limits,
          keep: keep.optional().describe('Which finished items are kept'),
          keepDead: keep.optional().describe('Which dead letters are kept. Missing if all are'),
          items: z.array(details.partial({ state: true, priority: true, errors: true })),
          more: z.boolean().describe('Whether further items follow. A page of large values has fewer items than limit')
        })
      }
    },
    handle: async ({ client, params, query: { dead, state = dead ? 'dead' : undefined, ...page }, signal }) => {
      if (dead && state !== 'dead') throw new InvalidArgumentError('Give either state or dead, not both')
      if (state !== 'done' && (page.newest ?? page.before) !== undefined) {
        throw new InvalidArgumentError('Only finished items can be listed with newest and before: add state=done')
      }
      const queue = client.queue(params.text('name'))
      const list = async (options: ListFinishedOptions): Promise<QueueItemStatus[]> => {
        const bounded = { ...options, [PAGE_BYTES]: MAX_TAKE_BYTES }
        return await (state === 'done' ? queue.finished.list(bounded) : queue.list(state ?? 'ready', bounded))
      }
      const items: Array<z.output<typeof item> & { place?: number }> =
        (await list({ ...page, signal })).map(state === undefined ? toItemJson : toDetailsJson)
      const last = items.at(-1)
      const rest = page.newest === true ? { newest: true, before: last?.place } : { after: last?.sequence }
      const more = last !== undefined && (await list({ ...rest, limit: 1, signal })).length > 0
      const { keep, keepDead } = await queue.settings({ signal })
      return { ...await queue.counts({ signal }), limits: await queue.limits({ signal }), keep, keepDead, items, more }
    }
  }),
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/queues/{name}/item',
    tag,
    summary: 'Look up an item in any state, with its progress or its result',
    query: z.strictObject({
      sequence: queryNumber(0).optional(),
      id: z.string().optional().describe('Instead of sequence'),
      pendingId: z.string().optional().describe('Instead of sequence, until the item is taken'),
      wait: queryDuration.pipe(z.number().max(MAX_WAIT)).optional().describe('How long to wait until it is done or dead, in ms')
    }),
    answers: { 200: { description: 'The item', body: details }, 404: { description: 'It was removed, pruned or never pushed' } },
    handle: async ({ caller, client, params, query: { sequence, id, pendingId, wait }, signal }) => {
      const names = [sequence, id, pendingId === undefined ? undefined : { pendingId }].filter(name => name !== undefined)
      if (names.length !== 1) throw new InvalidArgumentError('Give either sequence, id or pendingId')
      const [item] = names
      const status = await client.queue(params.text('name')).get(item, { wait, signal })
      checkStillValid({ caller })
      if (status === undefined) throw new NotFoundError(`The queue has no item ${describeItem(item)}`)
      return toDetailsJson(status)
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}',
    tag,
    summary: 'Add an item. The body is its value',
    query: pushQuery,
    body: 'bytes',
    answers: { 200: { description: 'The item is stored', body: pushedSchema } },
    handle: async ({ client, params, query, body, signal }) => await client.queue(params.text('name')).push(body, { ...query, signal })
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/batch',
    tag,
    summary: 'Add several items, all or none',
    body: z.strictObject({ items: listOf(newItemSchema) }),
    needsBody: true,
    shapeOf: ({ limits: { batch } }) => ({ ...BODY_SHAPE, items: batch, values: BODY_SHAPE.values + VALUES_PER_ITEM * batch }),
    answers: { 200: { description: 'The items are stored', body: z.object({ items: z.array(pushedSchema) }) } },
    handle: async call => ({ items: await queueToChange(call).pushMany(call.body.items.map(toNewItem), { signal: call.signal }) })
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/take',
    tag,
    summary: 'Take items. Acknowledge them before "visibility" is over, or hold them longer with PUT /v1/leases/{token}',
    body: z.strictObject({
      limit: z.int().min(1).max(100).default(1),
      visibility: durationSchema().prefault(30_000).describe('How long the items are yours, in ms'),
      wait: waitSchema.describe('How long to wait if the queue is empty, in ms'),
      worker: z.string().optional().describe('Name under which the holder of the items is shown. Default: the peer id of this node')
    }),
    answers: {
      200: {
        description: 'The items, possibly none',
        headers: fromGroup,
        body: z.object({
          token: z.int().optional().describe('Names the hold on these items, and rises with each'),
          items: z.array(item.extend({ key: details.shape.key, errors }))
        })
      }
    },
    ownClient: true,
    handle: async ({ caller, client, params, body, signal }) => {
      const items = await client.queue(params.text('name')).pop({ ...body, signal })
      if (!caller.isValid()) await Promise.all(items.map(async item => { await TakenItem.giveBack(item) }))
      checkStillValid({ caller })
      const taken = items.map(item => ({ ...toItemJson(item), key: item.key, errors: item.errors.map(toFailureJson) }))
      const first = items.at(0)
      return withGroup({ token: first?.token, items: taken }, first && groupOfMark(first.signal))
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/ack',
    lane: 'endings',
    tag,
    summary: 'Acknowledge items, which deletes them unless the queue keeps finished items',
    headers: namesGroup,
    body: held.extend(bytesSchema('result', 'The result of a single item')),
    answers: settled,
    handle: async call => {
      const { body, signal } = call
      const result = optionalBytes(body, 'result')
      return { items: await withTaken(call, taken => taken.ack(body.token, body.items, { result, signal })) }
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/progress',
    tag,
    summary: 'Report the progress of an item that you hold. The newest value is written at most twice a second',
    headers: namesGroup,
    body: z.strictObject({
      token: held.shape.token,
      item: z.int().min(0).describe('Sequence of the item'),
      progress: z.unknown().describe('Any JSON value of at most 1,024 bytes')
    }),
    answers: { 204: { description: 'Done' }, 409: { description: 'The item is not held any more: another consumer may have it' } },
    handle: async call => {
      const { body: { token, item, progress }, signal } = call
      await withTaken(call, taken => taken.progress(token, item, progress, { signal }))
      return noContent()
    }
  }),
  ...keepEndpoints('keep', 'keep', {
    set: 'Keep finished items with their results, up to a count, an age or both',
    remove: 'Keep no finished items, and delete those that are there'
  }),
  ...keepEndpoints('keepDead', 'keep-dead', { set: 'Delete the dead letters beyond a count or an age', remove: 'Keep all dead letters' }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/release',
    lane: 'endings',
    tag,
    summary: 'Return items to their places in the queue',
    headers: namesGroup,
    body: held.extend({
      untried: z.boolean().default(false).describe('This attempt does not count towards maxAttempts, but towards the rate'),
      delay: durationSchema().optional().describe('Time in ms until the items can be taken again')
    }),
    answers: settled,
    handle: async call => {
      const { body: { token, items, ...options }, signal } = call
      return { items: await withTaken(call, taken => taken.release(token, items, { ...options, signal })) }
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/fail',
    lane: 'endings',
    tag,
    summary: 'Return an item to the queue, and keep the error of this attempt',
    headers: namesGroup,
    body: z.strictObject({
      token: held.shape.token,
      item: z.int().min(0).describe('Sequence of the item'),
      error: z.string().describe('What went wrong'),
      stack: z.string().optional().describe('Where it went wrong. The first 2,048 bytes are kept'),
      final: z.boolean().optional().describe('The item becomes a dead letter at once'),
      delay: durationSchema().optional().describe('Time in ms until the next attempt'),
      worker: z.string().optional().describe('Name of the consumer, which is kept with the error')
    }),
    answers: { 204: { description: 'Done' }, 409: { description: 'The item is not held any more: another consumer may have it' } },
    handle: async call => {
      const { body: { token, item, error: message, stack, ...options }, signal } = call
      const error = stack === undefined ? message : { message, stack }
      await withTaken(call, taken => taken.fail(token, item, error, { ...options, signal }))
      return noContent()
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/redrive',
    tag,
    summary: 'Return dead letters to the queue',
    body: z.strictObject({ limit: z.int().min(1).optional().describe('Only the first ones') }),
    answers: { 200: { description: 'How many were returned', body: z.object({ redriven: z.int() }) } },
    handle: async call => ({ redriven: await queueToChange(call).deadLetters.redrive({ ...call.body, signal: call.signal }) })
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/dead/{sequence}/retry',
    tag,
    summary: 'Return one dead letter to the queue',
    answers: { 204: { description: 'It is ready again' }, 404: { description: 'There is no such dead letter' } },
    handle: async ({ client, params, signal }) => {
      const sequence = params.number('sequence')
      const retried = await client.queue(params.text('name')).deadLetters.retry([sequence], { signal })
      if (retried === 0) throw new NotFoundError(`The queue has no dead letter ${sequence}`)
      return noContent()
    }
  }),
  namespaceEndpoint({
    method: 'DELETE',
    path: '/v1/queues/{name}/dead/{sequence}',
    tag,
    summary: 'Delete a dead letter',
    answers: { 204: { description: 'It is deleted' }, 404: { description: 'There is no such dead letter' } },
    handle: async ({ client, params, signal }) => {
      const sequence = params.number('sequence')
      const removed = await client.queue(params.text('name')).deadLetters.remove([sequence], { signal })
      if (removed === 0) throw new NotFoundError(`The queue has no dead letter ${sequence}`)
      return noContent()
    }
  }),
  namespaceEndpoint({
    method: 'DELETE',
    path: '/v1/queues/{name}/done/{sequence}',
    tag,
    summary: 'Delete a finished item with its result',
    query: z.strictObject({ listed: queryFlag.optional().describe(LISTED) }),
    answers: { 204: { description: 'It is deleted' }, 404: { description: 'There is no such finished item' } },
    handle: async ({ client, params, query: { listed }, signal }) => {
      const sequence = params.number('sequence')
      if (await client.queue(params.text('name')).finished.remove(sequence, { listed, signal })) return noContent()
      throw new NotFoundError(`The queue has no finished item ${sequence}`)
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/remove',
    tag,
    summary: 'Delete an item that is ready or delayed',
    body: z.strictObject({ item: itemName, listed: z.boolean().optional().describe(LISTED) }),
    answers: { 204: { description: 'It is deleted' }, 404: { description: 'No such item is waiting' } },
    handle: async call => {
      const { body: { item, listed }, signal } = call
      if (await queueToChange(call).remove(item, { listed, signal })) return noContent()
      throw new NotFoundError(`No item ${describeItem(item)} is waiting in the queue`)
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/promote',
    tag,
    summary: 'End the delay of an item. It still waits for earlier items with its key',
    body: z.strictObject({ item: itemName, listed: z.boolean().optional().describe(LISTED) }),
    answers: { 204: { description: 'Its delay is over' }, 404: { description: 'No such item waits for a time' } },
    handle: async call => {
      const { body: { item, listed }, signal } = call
      if (await queueToChange(call).promote(item, { listed, signal })) return noContent()
      throw new NotFoundError(`No item ${describeItem(item)} waits for a time in the queue`)
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/promote-all',
    tag,
    summary: 'End the delays of all items',
    body: z.strictObject({}),
    answers: { 200: { description: 'Their delays are over', body: z.object({ promoted: z.int().describe('Number of items') }) } },
    handle: async call => ({ promoted: await queueToChange(call).promoteAll({ signal: call.signal }) })
  }),
  ...(['pause', 'resume'] as const).map(action => namespaceEndpoint({
    method: 'POST',
    path: `/v1/queues/{name}/${action}`,
    tag,
    summary: action === 'pause' ? 'Hand out no more items. Pushes and acknowledgements go on' : 'End the pause of a queue',
    answers: { 204: { description: 'Done' } },
    handle: async call => {
      await queueToChange(call)[action]({ signal: call.signal })
      return noContent()
    }
  })),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/limits',
    tag,
    summary: 'Change the given limits for all consumers of a queue together. null removes one',
    body: z.strictObject(CONSUMER_LIMITS.map(({ isDuration }, name) => {
      return (isDuration === true ? durationSchema().describe(LIMIT_TEXTS[name]) : limits.shape[name]).nullish()
    })),
    needsBody: true,
    answers: { 200: { description: 'The limits as they are now', body: limits } },
    handle: async call => {
      const { body, signal } = call
      const queue = queueToChange(call)
      await queue.setLimits(body, { signal })
      return await queue.limits({ signal })
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/purge',
    tag,
    summary: 'Delete all items in some states',
    body: z.strictObject({ states: z.array(state).min(1).max(state.options.length).optional().describe('Default: ready and delayed') }),
    answers: { 200: { description: 'They are deleted', body: deleted } },
    handle: async call => ({ deleted: await purgeStates(queueToChange(call), call.body.states, call.signal) })
  }),
  namespaceEndpoint({
    method: 'DELETE',
    path: '/v1/queues/{name}',
    tag,
    summary: 'Delete a queue with its items, ids, settings and limits',
    answers: { 200: { description: 'It is deleted', body: deleted } },
    handle: async call => ({ deleted: await queueToChange(call).delete({ signal: call.signal }) })
  })
]
