import { z } from 'zod'
import { namespaceEndpoint } from '../endpoint.js'
import { noContent } from '../reply.js'
import type { Endpoint } from '../endpoint.js'

const tag = 'Quota'

export const quotaSchema = z.object({
  limits: z.object({ bytes: z.int().optional(), keys: z.int().optional() }).describe('Empty if there is no quota'),
  usage: z.object({ bytes: z.int(), keys: z.int() }).optional().describe('Absent if there is no quota'),
  counting: z.boolean().describe('Whether the data from before the quota is still being counted. Until then, the usage is too low')
})

export const quotaEndpoints: readonly Endpoint[] = [
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/quota',
    tag,
    summary: 'See the quota of a namespace, and how much of it is used',
    answers: { 200: { description: 'Limits and usage', body: quotaSchema } },
    handle: async ({ client, signal }) => await client.quota({ signal })
  }),
  namespaceEndpoint({
    method: 'PUT',
    path: '/v1/quota',
    tag,
    summary: 'Replace the quota. Writes that would exceed it get the status 507',
    admin: true,
    // An empty body must not remove the quota.
    body: z.strictObject({
      bytes: z.union([z.int().min(0), z.string()]).optional().describe('Size of all keys and values, in bytes or such as "100MiB"'),
      keys: z.int().min(0).optional().describe('Number of keys, with the rows of queues and other recipes')
    }).refine(({ bytes, keys }) => bytes !== undefined || keys !== undefined, 'Name bytes, keys or both. DELETE removes the quota'),
    answers: { 204: { description: 'The quota is committed' } },
    handle: async ({ client, body, signal }) => {
      await client.setQuota(body, { signal })
      return noContent()
    }
  }),
  namespaceEndpoint({
    method: 'DELETE',
    path: '/v1/quota',
    tag,
    summary: 'Remove the quota',
    admin: true,
    answers: { 204: { description: 'There is no quota any more' } },
    handle: async ({ client, signal }) => {
      await client.setQuota({}, { signal })
      return noContent()
    }
  })
]
