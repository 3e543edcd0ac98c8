import { z } from 'zod'
import { parseTime } from '../../base/values.js'
import { bytesSchema, durationSchema, queryDuration, queryNumber, requiredBytes, timeSchema } from './schemas.js'
import type { NewItem } from '../../recipes/queue/queue.js'

/** Schemas for new items of a queue, which the endpoints of queues and of transactions share. */

const id = z.string().optional().describe('Adding the same id again adds nothing')
const pendingId = z.string().optional()
  .describe('Adding the same pending id again adds nothing until the item is taken, but can make it more urgent')
const key = z.string().optional().describe('Items with the same key are handled one at a time, in the order in which they were added')
const at = timeSchema.transform(parseTime).optional().describe('The item is not taken before this time')
const PRIORITY = 'From 0, the default, to 255. Items with a higher priority are taken first'
const DELAY = 'The item is not taken for this many ms, or for a duration such as 10s'

export const pushQuery = z.strictObject({
  id, pendingId, key, priority: queryNumber(0).optional().describe(PRIORITY), delay: queryDuration.optional().describe(DELAY), at
})

export const newItemSchema = z.strictObject({
  ...bytesSchema('value', 'The value'),
  id,
  pendingId,
  key,
  priority: z.int().optional().describe(PRIORITY),
  delay: durationSchema().optional().describe(DELAY),
  at
})

export const pushedSchema = z.object({ sequence: z.int(), fresh: z.boolean().describe('False if the id or the pending id was known') })

export function toNewItem (given: z.output<typeof newItemSchema>): NewItem {
  const { id, pendingId, key, priority, delay, at } = given
  return { value: requiredBytes(given, 'value'), id, pendingId, key, priority, delay, at }
}
