import { hex } from '../../base/bytes.js'
import { policyOf } from '../../access/policy-edits.js'
import type { BackupManifest, ManifestBase, SnapshotTotals } from '../backup-file.js'
import type { SnapshotManifest } from '../../storage/index.js'

/** Returns what a backup file says about a snapshot whose chunks are all known. */
export function describeSnapshot (snapshot: SnapshotManifest): BackupManifest {
  return { ...describeState(snapshot), ...totalsOf(snapshot) }
}

export function describeState ({ id, meta }: Pick<SnapshotManifest, 'id' | 'meta'>): ManifestBase {
  const { index, term, time, configuration: { policy, commandSet } } = meta
  return { id, index, term, time, policy, commandSet, origin: policyOf(meta.configuration).origin }
}

export function totalsOf ({ chunks, bytes, storedBytes, digest }: SnapshotManifest): SnapshotTotals {
  return { chunks, bytes, storedBytes, digest: hex(digest) }
}
