export { decodeBundle, encodeBundle, isBundle, MAX_BUNDLE_BYTES, MAX_BUNDLE_COMMANDS } from './commands/bundle.js'
export {
  decodeKvCommand, encodeKvCommand, featureOf, isPlainWrite, KvCommandError, neededSet, takesSpace
} from './definitions/kv-command.js'
export { TooManyItemsError } from './commands/kv-bytes.js'
export { KvBudgets } from './kv-budgets.js'
export { KvMachine } from './kv-machine.js'
export type { KvMachineOptions, ScrubAllowance } from './kv-options.js'
export { decodeKvResult } from './definitions/kv-result.js'
export * from './commands/kv-types.js'
export { migrateSlot } from './store/migrate-rows.js'
export { quotaBudget } from './quota-budget.js'
