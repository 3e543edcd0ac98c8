import { z } from 'zod'
import { NotFoundError } from '../../errors.js'
import { checkMayWrite, checkStillValid } from '../caller-rights.js'
import { namespaceEndpoint } from '../endpoint.js'
import { listNames } from '../names.js'
import { bytesSchema, durationSchema, queryFlag, queryNumber, toBytesFields, waitSchema } from '../schemas.js'
import { queueKeys } from '../../machine/kv/rules/queue-rows.js'
import type { Endpoint } from '../endpoint.js'
import type { QueueEntry } from '../../index.js'

const tag = 'Queues'

const length = z.object({ ready: z.int(), taken: z.int(), dead: z.int().describe('Items that failed too often') })
const item = z.object({
  sequence: z.int().describe('Place in the queue'),
  id: z.string().optional(),
  attempts: z.int().describe('How often the item was taken'),
  ...bytesSchema('value', 'The value')
})
const held = z.strictObject({ token: z.int().min(1), items: z.array(z.int().min(0)).min(1).max(100).describe('Sequences of the items') })

const toItemJson = ({ sequence, id, attempts, value }: QueueEntry): z.output<typeof item> => {
  return { sequence, ...(id === undefined ? {} : { id }), attempts, ...toBytesFields('value', value) }
}
const settled = {
  200: { description: 'Done', body: z.object({ items: z.int().describe('How many of the items were still held') }) },
  409: { description: 'No item is held any more: another consumer may have them' }
}

export const queueEndpoints: readonly Endpoint[] = [
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/queues',
    tag,
    summary: 'List queues with the numbers of their items',
    answers: { 200: { description: 'At most 200 queues', body: z.object({ queues: z.array(length.extend({ name: z.string() })) }) } },
    handle: async ({ client, signal }) => {
      // The keys of a queue have a slash after its name.
      const names = (await listNames(client, 'queue', signal)).map(name => name.replace(/\/$/, ''))
      return { queues: await Promise.all(names.map(async name => ({ name, ...await client.queue(name).length({ signal }) }))) }
    }
  }),
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/queues/{name}',
    tag,
    summary: 'Look at the next items of a queue without taking them',
    query: z.strictObject({
      dead: queryFlag.default(false).describe('List the dead letters instead'),
      after: queryNumber(0).optional().describe('Only items after this sequence'),
      limit: queryNumber(1, 1_000).prefault(20)
    }),
    answers: { 200: { description: 'The numbers of items, and the items', body: length.extend({ items: z.array(item) }) } },
    handle: async ({ client, params, query: { dead, ...page }, signal }) => {
      const queue = client.queue(params.text('name'))
      const items = dead ? await queue.deadLetters.list({ ...page, signal }) : await queue.peek({ ...page, signal })
      return { ...await queue.length({ signal }), items: items.map(toItemJson) }
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}',
    tag,
    summary: 'Add an item. The body is its value',
    query: z.strictObject({ id: z.string().optional().describe('Adding the same id again adds nothing') }),
    body: 'bytes',
    answers: {
      200: {
        description: 'The item is stored',
        body: z.object({ sequence: z.int(), fresh: z.boolean().describe('False if the id was known') })
      }
    },
    handle: async ({ client, params, query, body, signal }) => await client.queue(params.text('name')).push(body, { ...query, signal })
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/take',
    tag,
    summary: 'Take items. Acknowledge them before "visibility" is over, or hold them longer with PUT /v1/leases/{token}',
    body: z.strictObject({
      limit: z.int().min(1).max(100).default(1),
      visibility: durationSchema().prefault(30_000).describe('How long the items are yours, in ms'),
      wait: waitSchema.describe('How long to wait if the queue is empty, in ms')
    }),
    answers: {
      200: {
        description: 'The items, possibly none',
        body: z.object({ token: z.int().optional().describe('Names the hold on these items, and rises with each'), items: z.array(item) })
      }
    },
    handle: async ({ caller, client, params, body, signal }) => {
      const items = await client.queue(params.text('name')).pop({ ...body, signal })
      if (!caller.isValid()) await Promise.all(items.map(async item => { await item.release({ untried: true }) }))
      checkStillValid({ caller })
      return { token: items[0]?.token, items: items.map(toItemJson) }
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/ack',
    tag,
    summary: 'Acknowledge items, which deletes them',
    body: held,
    answers: settled,
    handle: async ({ client, params, body: { token, items }, signal }) => {
      return { items: await client.queue(params.text('name')).taken.ack(token, items, { signal }) }
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/release',
    tag,
    summary: 'Return items to their places in the queue',
    body: held.extend({ untried: z.boolean().default(false).describe('This attempt does not count') }),
    answers: settled,
    handle: async ({ client, params, body: { token, items, untried }, signal }) => {
      return { items: await client.queue(params.text('name')).taken.release(token, items, { untried, signal }) }
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/queues/{name}/redrive',
    tag,
    summary: 'Return dead letters to the queue',
    body: z.strictObject({ limit: z.int().min(1).optional().describe('Only the first ones') }),
    answers: { 200: { description: 'How many were returned', body: z.object({ redriven: z.int() }) } },
    handle: async ({ caller, cluster, client, params, body, signal }) => {
      const queue = client.queue(params.text('name'))
      checkMayWrite({ caller, cluster }, queueKeys(queue.name).counters, `change the queue "${queue.name}"`)
      return { redriven: await queue.deadLetters.redrive({ ...body, signal }) }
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
      return new Response(null, { status: 204 })
    }
  })
]
