export { decodeBundle, encodeBundle, isBundle, MAX_BUNDLE_BYTES, MAX_BUNDLE_COMMANDS } from '../kv/commands/bundle.js'
export {
  decodeKvCommand, encodeKvCommand, featureOf, isPlainWrite, KvCommandError, neededSet, takesSpace
} from '../kv/definitions/kv-command.js'
export { TooManyItemsError } from '../kv/commands/kv-bytes.js'
export { KvBudgets } from '../kv/kv-budgets.js'
export { KvMachine } from '../kv/kv-machine.js'
export type { KvMachineOptions, ScrubAllowance } from '../kv/kv-options.js'
export { decodeKvResult } from '../kv/definitions/kv-result.js'
export * from '../kv/commands/kv-types.js'
export { MachineAdapter } from './machine-adapter.js'
export type * from './types.js'
export { quotaBudget } from '../kv/quota-budget.js'
