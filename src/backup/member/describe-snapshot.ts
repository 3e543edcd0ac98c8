import { hex } from '../../base/bytes.js'
import { policyOf } from '../../access/policy-edits.js'
import type { BackupManifest } from '../backup-file.js'
import type { SnapshotManifest } from '../../storage/index.js'

/** Returns what a backup file says about its snapshot. */
export function describeSnapshot ({ id, chunks, bytes, storedBytes, digest, meta }: SnapshotManifest): BackupManifest {
  const { index, term, time, configuration: { policy, commandSet } } = meta
  const { origin } = policyOf(meta.configuration)
  return { id, chunks, bytes, storedBytes, digest: hex(digest), index, term, time, policy, commandSet, origin }
}
