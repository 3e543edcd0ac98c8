import { CodecError, Reader, Writer } from '../../base/codec.js'
import { MAX_REMOVALS, MAX_SPANS } from '../../recovery/lineage/uptime.js'
import type { Span, Uptime } from '../../recovery/lineage/uptime.js'

/** Longest time from a request to its response, in ms. The ages in a later response are too uncertain. */
export const MAX_ROUND_TRIP_MS = 3_000
const MAX_PEER_LENGTH = 128

/**
 * Encodes each time as its age at `now`, in ms as u64. First come the spans, then the removals, the time of the recovery if there is one,
 * and that of the last write if there is one. Each of the four begins with its count as u8. Later versions may append fields.
 */
export function encodeUptime ({ spans, removals, recoveredAt, wroteAt }: Uptime, now: number): Uint8Array {
  const age = (time: number): number => Math.max(0, Math.round(now - time))
  const out = new Writer().u8(spans.length)
  for (const { from, to } of spans) out.u64(age(from)).u64(age(to))
  out.u8(removals.length)
  for (const [peer, at] of removals) out.text(peer).u64(age(at))
  for (const time of [recoveredAt, wroteAt]) {
    if (time === undefined) out.u8(0)
    else out.u8(1).u64(age(time))
  }
  return out.finish()
}

/**
 * Decodes a record that was encoded at an unknown moment within `made`. Each span is cut to the part that is certain. Otherwise a delay
 * would move time with a leader into an outage.
 *
 * @throws CodecError
 */
export function decodeUptime (bytes: Uint8Array, made: Span): Uptime {
  const input = new Reader(bytes)
  const list = <T>(most: number, read: () => T): T[] => {
    const length = input.u8()
    if (length > most) throw new CodecError(`the uptime of a group has a list of ${length}, and at most ${most} are allowed`)
    return Array.from({ length }, read)
  }
  const spans = list(MAX_SPANS, () => ({ from: made.to - input.u64(), to: made.from - input.u64() })).filter(({ from, to }) => from <= to)
  const removals = list(MAX_REMOVALS, () => [input.text(), made.from - input.u64()] as const)
  if (removals.some(([peer]) => peer.length > MAX_PEER_LENGTH)) throw new CodecError('the uptime of a group has a name that is no peer id')
  const recoveredAt = list(1, () => (made.from + made.to) / 2 - input.u64()).at(0)
  // A record of 0.3.0 ends here. Its group may have taken writes for as long as it had a leader.
  const wroteAt = input.left === 0 ? spans.at(-1)?.to : list(1, () => made.from - input.u64()).at(0)
  return { spans, removals, recoveredAt, wroteAt }
}
