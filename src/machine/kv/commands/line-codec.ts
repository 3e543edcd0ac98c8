import { CLAIM_BYTES, MAX_OWNER_BYTES } from './kv-types.js'
import type { Input, Output } from './kv-bytes.js'
import type { LineCommand } from './kv-types.js'

/**
 * Commands of waiting lines, as they are in the log:
 *
 *   join    64, 0, claim (16 bytes), ttl, 1 with values or else 0, peer length, peer, prefix length, prefix, value to the end
 *   cancel  64, 1, claim (16 bytes), ttl
 */
export const LINE = 64
const JOIN = 0
const CANCEL = 1

export function writeClaim (out: Output, claim: Uint8Array): Output {
  if (claim.length !== CLAIM_BYTES) throw new RangeError(`a claim has ${claim.length} bytes, not ${CLAIM_BYTES}`)
  return out.raw(claim)
}

export function writeLineCommand (out: Output, command: LineCommand): Output {
  writeClaim(out.byte(LINE).byte(command.type === 'line-join' ? JOIN : CANCEL), command.claim).number(command.ttl)
  if (command.type === 'line-cancel') return out
  return out.byte(command.withValues ? 1 : 0).text(command.peer).bytes(command.prefix).raw(command.value)
}

/** Reads what follows the tag. */
export function readLineCommand (input: Input): LineCommand {
  const kind = input.byte()
  if (kind > CANCEL) throw input.fail(`command ${kind} of a line is unknown`)
  const [claim, ttl] = [input.raw(CLAIM_BYTES), input.number()]
  if (kind === CANCEL) return { type: 'line-cancel', claim, ttl }
  const [withValues, peer, prefix] = [input.flag(), input.text(MAX_OWNER_BYTES), input.key()]
  if (prefix[0] !== 0) throw input.fail('the prefix of a line does not begin with a zero byte')
  return { type: 'line-join', claim, ttl, withValues, peer, prefix, value: input.rest() }
}
