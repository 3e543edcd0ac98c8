import '../base/polyfill.js'

export { spawnNode } from './spawn-node.js'
export type { SpawnedJoinOptions, SpawnedNode, SpawnedRaft, SpawnNodeOptions } from './types.js'
// The same as in the main entry point, which would load libp2p and LevelDB.
export { generateEncryptionKey, KeyRing } from '../crypto/key-ring.js'
export { FinalError } from '../recipes/queue/queue-failures.js'
export {
  BackupError, BackupStoreError, BootstrapError, BusyError, ClosedError, CompactedError, ConflictError, DiskFullError, EncryptionKeyError,
  ForeignClusterError, FormationError, GroupFailedError, InvalidArgumentError, InvalidNamespaceError, InvalidValueError, LeaseLostError,
  LeaseNotFoundError, LockLostError, MalformedFrameError, MembershipError, NamespaceDeletedError, NoLeaderError, NoResultError,
  NotAuthorizedError, NotFoundError, NotLeaderError, ProtocolVersionError, QuotaExceededError, RaftMeshError, RemovedError,
  SessionExpiredError, StoreCorruptError, StoreIOError, StoreIdentityError, StoreInUseError, StorePermissionError, StorePoisonedError,
  TooLargeError, TooManyOpenFilesError, UnavailableError, UnknownNamespaceError, UnknownOutcomeError
} from '../errors.js'
