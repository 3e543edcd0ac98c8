import { z } from 'zod'
import { InvalidArgumentError } from '../../../errors.js'

/** Summary of one node's data in format 1. It can be written as JSON. */
export interface MigrationReport {
  /** Format of the data that the report describes. */
  readonly format: 1
  /** Peer id of the node. */
  readonly peer: string
  readonly namespaces: readonly NamespaceMigration[]
}

/** One namespace in a {@link MigrationReport}. */
export interface NamespaceMigration {
  readonly namespace: string
  /** `waiting` until the namespace is migrated on this node. */
  readonly state: 'waiting' | 'kept' | 'followed'
  /** Cluster id of the new group, once the namespace is kept or followed. */
  readonly successor?: string | undefined
  /** The old group. Absent if the node had none, or if its data cannot be read or was deleted after the migration. */
  readonly group?: OldGroup | undefined
  /** Why the data cannot be read, and what to do. */
  readonly problem?: string | undefined
}

/** A group of format 1, as one of its members has it. */
export interface OldGroup {
  readonly clusterId: string
  /** The node's incarnation in the group. */
  readonly incarnation: string
  /** Peer ids. */
  readonly voters: readonly string[]
  /** Term and index of the last entry of the log. The higher term is more up to date, and with equal terms the higher index. */
  readonly lastTerm: number
  readonly lastIndex: number
}

const clusterId = z.string().regex(/^[0-9a-f]{64}$/, 'expected 64 hex digits')
const count = z.int().nonnegative()

/** Like `z.array`, but stops at the first invalid item. Zod would build an issue for every field of every item. */
function listOf<T> (item: z.ZodType<T>): z.ZodType<T[]> {
  return z.custom<unknown[]>(Array.isArray, 'expected an array').transform((values, context) => {
    const items: T[] = []
    for (const value of values) {
      const result = item.safeParse(value)
      if (!result.success) {
        const [{ path, message }] = result.error.issues
        context.issues.push({ code: 'custom', input: value, path: [items.length, ...path], message })
        return z.NEVER
      }
      items.push(result.data)
    }
    return items
  })
}

const schema: z.ZodType<MigrationReport> = z.object({
  format: z.literal(1),
  peer: z.string().min(1),
  namespaces: listOf(z.object({
    namespace: z.string(),
    state: z.enum(['waiting', 'kept', 'followed']),
    successor: clusterId.optional(),
    group: z.object({ clusterId, incarnation: z.string(), voters: listOf(z.string()), lastTerm: count, lastIndex: count }).optional(),
    problem: z.string().optional()
  }))
})

/** @throws InvalidArgumentError if the value is not a report. `what` names it in the message. */
export function checkReport (value: unknown, what: string): MigrationReport {
  const result = schema.safeParse(value)
  if (result.success) return result.data
  const [{ path, message }] = result.error.issues
  throw new InvalidArgumentError(`${what} is not a report of a migration (${path.length === 0 ? '' : `${path.join('.')}: `}${message}): ` +
    'make it with "raftmesh migrate --data DIR --json" or migrationReport(), and pass it on unchanged')
}
