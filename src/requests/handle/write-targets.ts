/** Tells which keys, queues and leases a write uses, so that it keeps its place among the handle's other writes. */
import { toKeyBytes } from '../../base/arguments.js'
import { isBytes } from '../../base/realms.js'
import { toSpan } from '../protocol/spans.js'
import type { KeyRange } from '../../api/api.js'
import type { KvCommand } from '../../kv/commands/kv-types.js'
import type { Target } from '../../recipes/shared/call-order.js'

type Part = KeyRange & Readonly<Partial<{
  type: string, queue: string | { readonly name: string }, lease: number, token: number, item: { readonly token?: number }
}>>

export const queueTarget = (name: string | undefined): Target => `queue ${name}`

/** Returns the targets of operations and comparisons, as a caller gives them or as a command has them. It checks only their ranges. */
export function targetsOf (parts: readonly unknown[]): Target[] {
  return (parts as ReadonlyArray<Part | undefined>).flatMap((part): Target | Target[] => {
    const { type, key, prefix, from, to, queue, lease, token, item } = part ?? {}
    if (type === 'ack') return { lease: lease ?? token ?? item?.token }
    if (type === 'push') return queueTarget(typeof queue === 'string' ? queue : queue?.name)
    if (type === 'deleteRange' || type === 'delete-range') return toSpan({ key, prefix, from, to })
    return [{ lease }, ...typeof key === 'string' ? [toKeyBytes(key, 'The key')] : isBytes(key) ? [key] : []]
  })
}

export function targetsOfCommand (command: KvCommand): Target[] {
  if (command.type === 'txn') return targetsOf([...command.compare, ...command.then, ...command.else])
  return targetsOf(command.type === 'batch' ? command.ops : [command])
}
