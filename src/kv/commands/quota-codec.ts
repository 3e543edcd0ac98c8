import type { Input, Output } from './kv-bytes.js'
import type { QuotaLimits } from './kv-types.js'

/** Writes the limit of bytes and then that of keys: each as 0 if there is none, or as 1 and the number. */
export function writeLimits (out: Output, { bytes, keys }: QuotaLimits): Output {
  for (const limit of [bytes, keys]) {
    if (limit === undefined) out.byte(0)
    else out.byte(1).number(limit)
  }
  return out
}

export function readLimits (input: Input): QuotaLimits {
  return { ...input.flag() ? { bytes: input.number() } : {}, ...input.flag() ? { keys: input.number() } : {} }
}
