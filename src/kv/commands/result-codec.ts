import { isBytes } from '../../base/realms.js'
import type { Input, Output } from './kv-bytes.js'
import type { DropReason, ItemResult } from './kv-types.js'

/** Maximum bytes of the result of an item. A larger one is dropped. */
export const MAX_RESULT_BYTES = 512 * 1024
export const MAX_PROGRESS_BYTES = 1_024

/** A result up to this size is stored also on a short disk. Its work is done and cannot be repeated, and its item's other rows go. */
const SMALL_RESULT_BYTES = 1_024

export const resultTakesSpace = ({ result }: { readonly result?: ItemResult | undefined }): boolean =>
  isBytes(result) && result.length > SMALL_RESULT_BYTES

/** Their positions are stored, and never change. */
export const DROP_REASONS: readonly DropReason[] = ['too-large', 'quota', 'disk', 'invalid']

/** Writes a byte, which is 0 before the bytes of a result, and otherwise names the reason why it was dropped. */
export function writeResult (out: Output, result: ItemResult): Output {
  return typeof result === 'string' ? out.byte(1 + DROP_REASONS.indexOf(result)) : out.byte(0).bytes(result)
}

export function readResult (input: Input): ItemResult {
  const kind = input.byte()
  if (kind > DROP_REASONS.length) throw input.fail(`the kind ${kind} of a result is unknown`)
  return kind === 0 ? input.bytes() : DROP_REASONS[kind - 1]
}
