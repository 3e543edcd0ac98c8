import { timingSafeEqual } from 'node:crypto'
import type { EncryptionKey } from '../../crypto/index.js'

const PROOF_BYTES = 32
/** Size of a proof and a cluster id. */
export const MAX_REPORT_BYTES = PROOF_BYTES + 32
const NO_GROUP = new Uint8Array(0)

/** Who reports its group: the namespace, and the peer id of the reporting node. */
export interface Reporter { readonly namespace: string, readonly peer: string }

/**
 * Encodes the cluster id that a node reports for a namespace; undefined means that it has no group yet. With an encryption key, the report
 * proves that the node holds the key. Otherwise anybody could make the members believe that there is a second group.
 */
export function encodeReport (clusterId: Uint8Array = NO_GROUP, key: EncryptionKey | undefined, reporter: Reporter): Uint8Array {
  return key === undefined ? clusterId : Buffer.concat([proofOf(clusterId, key, reporter), clusterId])
}

/** Returns the reported cluster id, which is empty if there is no group yet. Returns undefined if the proof is wrong. */
export function decodeReport (report: Uint8Array, key: EncryptionKey | undefined, reporter: Reporter): Uint8Array | undefined {
  if (key === undefined) return report
  if (report.byteLength < PROOF_BYTES) return undefined
  const clusterId = report.subarray(PROOF_BYTES)
  return timingSafeEqual(report.subarray(0, PROOF_BYTES), proofOf(clusterId, key, reporter)) ? clusterId : undefined
}

function proofOf (clusterId: Uint8Array, key: EncryptionKey, { namespace, peer }: Reporter): Uint8Array {
  return key.derive('group report', clusterId, [namespace, peer])
}
