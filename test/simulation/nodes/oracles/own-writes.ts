import type { KvCommand, TxnOp } from '../../../../src/kv/commands/kv-types.js'

interface Put { readonly key: Uint8Array, readonly value: Uint8Array }

/** Returns the writes of programs, whose values are all different. Writes of recipes and sessions do not count, because they can repeat. */
export function ownWrites (command: KvCommand): Put[] {
  const ops: readonly TxnOp[] = command.type === 'batch' ? command.ops : command.type === 'txn' ? command.then : command.type === 'put' ? [command] : []
  return ops.filter(op => op.type === 'put').filter(({ key }) => key[0] !== 0)
}
