import { checkNumber, checkOptions, checkSize } from '../base/arguments.js'
import { DEFAULT_MAX_FRAME_BYTES } from '../wire/stream/frames.js'
import type { NodeLimitOptions } from './api.js'
import type { InNumbers } from '../base/values.js'

/** The checked limits of a node, with all defaults: see {@link NodeLimitOptions}. */
export type NodeLimits = InNumbers<NodeLimitOptions>

const GIB = 2 ** 30

const NAMES = [
  'frameBytes', 'partialBytes', 'streams', 'requests', 'requestBytes', 'controlQueueBytes', 'logQueueBytes', 'snapshots', 'joins',
  'watches', 'scans', 'connections'
]

/** @throws InvalidArgumentError */
export function resolveNodeLimits (own: NodeLimitOptions | undefined): NodeLimits {
  checkOptions(own, NAMES, 'limits')
  const bytes = (name: keyof NodeLimitOptions, fallback: number, min: number, max = GIB): number => {
    return checkSize(own?.[name], fallback, `limits.${name}`, { min, max, integer: true })
  }
  const count = (name: keyof NodeLimitOptions, fallback: number, max: number): number => {
    return checkNumber(own?.[name], fallback, `limits.${name}`, { min: 1, max, integer: true })
  }
  // A frame must have room for the largest command. Its length is sent as a varint of four bytes at most.
  const frameBytes = bytes('frameBytes', DEFAULT_MAX_FRAME_BYTES, DEFAULT_MAX_FRAME_BYTES, 2 ** 28 - 1)
  return {
    frameBytes,
    partialBytes: bytes('partialBytes', Math.max(256 << 20, 4 * frameBytes), frameBytes),
    streams: count('streams', 16, 1_024),
    requests: count('requests', 8_192, 1_000_000),
    requestBytes: bytes('requestBytes', 64 << 20, frameBytes),
    controlQueueBytes: bytes('controlQueueBytes', 4 << 20, 64 << 10),
    logQueueBytes: bytes('logQueueBytes', 64 << 20, frameBytes),
    snapshots: count('snapshots', 4, 64),
    joins: count('joins', 30, 10_000),
    watches: count('watches', 1_024, 1_000_000),
    scans: count('scans', 16, 1_000_000),
    connections: count('connections', 4_096, 1_000_000)
  }
}
