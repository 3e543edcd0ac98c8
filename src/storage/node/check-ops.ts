import { isBytes } from '../../base/realms.js'
import type { StoreOp } from '../types.js'

/**
 * Throws a TypeError if an operation is invalid. A store calls this before it accepts any operation of a batch: other callers' batches may
 * share the same write, and half of this one must not be in it.
 */
export function checkOps (ops: readonly StoreOp[]): void {
  for (const op of ops) {
    if (!isBytes(op.key) || op.key.length === 0 || (op.type === 'put' && !isBytes(op.value))) {
      throw new TypeError('a store operation needs a key of at least one byte, and a put a value, as Uint8Array')
    }
  }
}
