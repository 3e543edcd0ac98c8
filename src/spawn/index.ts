/**
 * This entry point also exports the error classes, `KeyRing`, `generateEncryptionKey` and `presets` of `raftmesh`, and its types for nodes,
 * handles and recipes, such as `Cluster`. It does not load libp2p or LevelDB.
 *
 * @module
 */
import '../base/polyfill.js'

export { spawnNode } from './spawn-node.js'
export type { SpawnedJoinOptions, SpawnedNode, SpawnedPoolOptions, SpawnedRaft, SpawnNodeOptions } from './types.js'
export type * from '../handle-types.js'
export { presets } from '../api/presets.js'
export { generateEncryptionKey, KeyRing } from '../crypto/key-ring.js'
export { FinalError } from '../recipes/queue/queue-failures.js'
export {
  BackupError, BackupStoreError, BootstrapError, BusyError, ClosedError, CompactedError, ConflictError, DiskFullError, EncryptionKeyError,
  ForeignClusterError, FormationError, GroupFailedError, InvalidArgumentError, InvalidNamespaceError, InvalidValueError, LeaseLostError,
  LeaseNotFoundError, LockLostError, MalformedFrameError, MembershipError, NamespaceDeletedError, NoLeaderError, NoResultError,
  NotAuthorizedError, NotFoundError, NotLeaderError, OutOfBoundsError, ProtocolVersionError, QuotaExceededError, RaftMeshError,
  RemovedError, SessionExpiredError, StoreCorruptError, StoreIOError, StoreIdentityError, StoreInUseError, StorePermissionError,
  StorePoisonedError, TooLargeError, TooManyOpenFilesError, UnavailableError, UnknownNamespaceError, UnknownOutcomeError
} from '../errors.js'
