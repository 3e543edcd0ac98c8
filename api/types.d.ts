declare module 'raftmesh' {
  const ON_RESULT: any;
  const ON_SKIPPED: any;
  const SECRET: any;
  import type { AddressManager } from '@libp2p/interface-internal';
  import type { ComponentLogger } from '@libp2p/interface';
  import type { ConnectionManager } from '@libp2p/interface-internal';
  import type { ContentRouting } from '@libp2p/interface';
  import type { Libp2p } from '@libp2p/interface';
  import type { Libp2pEvents } from '@libp2p/interface';
  import type { Libp2pOptions } from 'libp2p';
  import type { Metrics } from '@libp2p/interface';
  import type { Multiaddr } from '@multiformats/multiaddr';
  import type { PeerId } from '@libp2p/interface';
  import type { PeerRouting } from '@libp2p/interface';
  import type { PeerStore } from '@libp2p/interface';
  import type { PrivateKey } from '@libp2p/interface';
  import type { Registrar } from '@libp2p/interface-internal';
  import type { ServiceMap } from '@libp2p/interface';
  import type { TypedEventTarget } from '@libp2p/interface';
  import type { Upgrader } from '@libp2p/interface';
  type OrderedDatastore = any;
  export {};
  export interface AbortOptions {
    signal?: AbortSignal | undefined;
  }
  export interface AckOptions<Result = Value> extends AbortOptions {
    result?: Result | undefined;
  }
  export type AdmissionFunction = (claim: {
    readonly peer: string;
    readonly voter: boolean;
    readonly addresses: readonly string[];
  }, options: {
    signal: AbortSignal;
  }) => boolean | Promise<boolean>;
  export interface ApplyOptions extends AbortOptions {
    needsVersion?: number | undefined;
  }
  export type AsJson<T> = T extends {
    toJSON: () => infer Json;
  } ? Json : T extends (...args: never) => unknown ? T : T extends object ? {
    [K in keyof T]: AsJson<T[K]>;
  } : T;
  export interface AtRest {
    readonly key?: string | undefined;
    readonly needs: readonly string[];
    readonly plain: boolean;
    readonly rewritten: number;
    readonly failure?: string | undefined;
  }
  export interface BackupChoice extends AbortOptions {
    readonly clusterId?: string | undefined;
  }
  export class BackupError extends RaftMeshError {
    static readonly name: string;
  }
  export interface BackupHeader {
    readonly raftmesh: 'backup';
    readonly version: number;
    readonly namespace: string;
    readonly clusterId: string;
    readonly revision?: number | undefined;
    readonly createdAt: string;
    readonly poolSettings?: object | undefined;
    readonly disputed?: boolean | undefined;
    readonly setAside?: {
      readonly incarnation: string;
      readonly index: number;
      readonly committed: number;
      readonly committedRevision?: number | undefined;
    } | undefined;
    readonly key?: {
      readonly id: string;
      readonly salt: string;
    } | undefined;
  }
  export type BackupKeep = number | string | {
    readonly count?: number | undefined;
    readonly age?: Duration | undefined;
  };
  export interface BackupName {
    readonly namespace: string;
    readonly clusterId: string;
    readonly createdAt: string;
    readonly index: number;
    readonly revision?: number | undefined;
  }
  export interface BackupOperations {
    backup: (options?: AbortOptions) => AsyncIterable<Uint8Array>;
  }
  export interface BackupOptions {
    to: string;
    every?: Duration | undefined;
    keep?: BackupKeep | undefined;
  }
  export interface BackupProgress {
    readonly step: 'write' | 'read';
    readonly bytes: number;
    readonly total: number;
  }
  export interface BackupProgressOptions extends AbortOptions {
    readonly onProgress?: ((progress: BackupProgress) => void) | undefined;
  }
  export interface BackupSelection extends AbortOptions {
    readonly namespace?: string | undefined;
    readonly pool?: string | undefined;
  }
  export type BackupStanding = 'current' | 'rival' | 'replaced' | 'deleted';
  export interface BackupStats {
    readonly state: 'current' | 'pending' | 'failing' | 'overdue' | 'unknown';
    readonly lagMs: number;
    readonly last?: {
      readonly at: number;
      readonly ageMs: number;
      readonly peer: string;
      readonly path: string;
      readonly bytes: number;
      readonly revision?: number | undefined;
    } | undefined;
    readonly lastFailure?: {
      readonly at: number;
      readonly peer: string;
      readonly message: string;
    } | undefined;
    readonly rivalry?: string | undefined;
  }
  export class BackupStoreError extends RaftMeshError {
    static readonly name: string;
  }
  export interface BackupStoreOptions {
    readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  }
  export interface Backups {
    readonly location: string;
    list: (selection?: BackupSelection) => Promise<ListedBackup[]>;
    newest: (namespace: string, options?: BackupChoice) => Promise<ListedBackup | undefined>;
    read: (backup: StoredBackup, options?: BackupProgressOptions) => AsyncIterable<Uint8Array>;
    verify: (backup: StoredBackup, options?: BackupProgressOptions) => Promise<BackupHeader>;
    add: (backup: AsyncIterable<Uint8Array>, options?: BackupProgressOptions) => Promise<StoredBackup>;
    prune: (group: Pick<StoredBackup, 'namespace' | 'clusterId'>, keep: BackupKeep, options?: AbortOptions) => Promise<StoredBackup[]>;
  }
  export type BatchOperation = {
    type: 'set';
    key: Key;
    value: Value;
    lease?: number | undefined;
    ttl?: Duration | undefined;
  } | {
    type: 'delete';
    key: Key;
  } | {
    type: 'increment';
    key: Key;
    by?: number | undefined;
    ttl?: Duration | undefined;
    min?: number | undefined;
    max?: number | undefined;
  };
  export class BootstrapError extends RaftMeshError {
    static readonly name: string;
  }
  export interface BootstrapOptions {
    timeout?: Duration | undefined;
    threshold?: number | undefined;
    mode?: 'auto' | 'expect' | 'join' | 'force' | 'founders' | undefined;
    expect?: number | undefined;
    founders?: Array<PeerId | string> | undefined;
    waitForAddresses?: boolean | undefined;
  }
  export interface BootstrapStatus {
    readonly address: string;
    readonly connected: boolean;
    readonly failures: number;
    readonly error?: Error | undefined;
  }
  export class BusyError extends RaftMeshError {
    static readonly name: string;
  }
  export interface BytesMirror extends Mirror<Uint8Array> {
    getText: (key: string | Uint8Array) => string | undefined;
  }
  export interface CatchUpProgress {
    readonly phase: 'waiting' | 'building' | 'receiving' | 'reading' | 'applying';
    readonly done: number;
    readonly total?: number | undefined;
    readonly lacksRoom?: boolean | undefined;
  }
  export interface ChangeItemOptions extends WriteOptions {
    listed?: boolean | undefined;
  }
  export interface ChangeOptions extends AbortOptions {
    expectedIndex?: number | undefined;
  }
  export type Changes<T> = {
    [K in keyof T]?: T[K] | undefined;
  };
  export interface Client extends KeyValue, Recipes, PolicyOperations, MemberOperations, BackupOperations, VerifyOperations, AsyncDisposable, DeletionOperations, QuotaOperations {
    readonly namespace: string;
    readonly clusterId: string | undefined;
    readonly closed: boolean;
    readonly deleted: boolean;
    query: (query: Uint8Array, options?: ReadOptions) => Promise<Uint8Array>;
    apply: (command: Uint8Array, options?: Pick<ReadOptions, 'peer'> & ApplyOptions) => Promise<{
      index: number;
      result: Uint8Array;
    }>;
    session: (options?: SessionOptions) => Promise<Session>;
    barrier: (options?: Pick<ReadOptions, 'signal' | 'peer'>) => Promise<number>;
    members: (options?: Pick<ReadOptions, 'signal' | 'peer'>) => Promise<RemoteMembers>;
    stats: (options?: AbortOptions & {
      member?: PeerId | string | undefined;
    }) => Promise<ClusterStats>;
    policy: (options?: Pick<ReadOptions, 'signal' | 'peer'>) => Promise<GroupPolicy>;
    leave: (member: PeerId | string, options?: LeaveOptions) => Promise<void>;
    ready: (options?: ReadyOptions & {
      member?: PeerId | string | undefined;
    }) => Promise<void>;
    joinVoter: (options?: Pick<ReadOptions, 'signal' | 'peer'> & {
      incarnation?: string | undefined;
    }) => Promise<VoteResult>;
    exchangePeers: (options?: Pick<ReadOptions, 'signal' | 'peer'>) => Promise<Array<{
      peer: PeerId;
      addresses: Multiaddr[];
    }>>;
    peers: () => PeerId[];
    close: () => Promise<void>;
  }
  export interface ClientOptions {
    encryptionKey?: Secret | KeyRingInit | KeyRing | undefined;
    peers?: Array<PeerId | Multiaddr | string> | undefined;
    findPeers?: ((options: {
      signal: AbortSignal;
    }) => Promise<Array<PeerId | Multiaddr | string>>) | undefined;
    clusterId?: string | undefined;
    trust?: 'named' | 'any' | undefined;
    preset?: Preset | undefined;
    timeouts?: {
      request?: Duration | undefined;
      attempt?: Duration | undefined;
    } | undefined;
    operatorToken?: string | undefined;
    accessToken?: string | undefined;
  }
  export class ClosedError extends RaftMeshError {
    static readonly name: string;
  }
  export interface Cluster extends KeyValue, Recipes, PolicyOperations, MemberOperations, BackupOperations, VerifyOperations, AsyncDisposable, DeletionOperations, QuotaOperations, TypedEventTarget<ClusterEvents> {
    readonly namespace: string;
    readonly clusterId: string | undefined;
    readonly isEncrypted: boolean;
    readonly limits: Readonly<Record<keyof LimitOptions, number>>;
    apply: (command: Uint8Array, options?: WriteOptions & ApplyOptions) => Promise<{
      index: number;
      result: Uint8Array;
    }>;
    raiseMachineVersion: (version: number, options?: AbortOptions) => Promise<void>;
    query: (query: Uint8Array, options?: ReadOptions) => Promise<Uint8Array>;
    session: (options?: SessionOptions) => Promise<Session>;
    barrier: (options?: AbortOptions) => Promise<number>;
    isLeader: () => boolean;
    leader: () => PeerId | undefined;
    state: () => ClusterState;
    waitForLeader: (options?: AbortOptions) => Promise<PeerId>;
    members: () => Member[];
    joinVoter: (options?: AbortOptions) => Promise<VoteResult>;
    leave: (options?: LeaveOptions) => Promise<void>;
    ready: (options?: ReadyOptions) => Promise<void>;
    policy: () => GroupPolicy;
    localQuota: () => QuotaStatus;
    stats: () => ClusterStats;
    dropSetAside: (incarnation?: string) => Promise<void>;
    close: (options?: AbortOptions) => Promise<void>;
  }
  export interface ClusterEvents {
    'leader': CustomEvent<{
      leader?: PeerId | undefined;
      term: number;
    }>;
    'members': CustomEvent<{
      members: Member[];
      index: number;
    }>;
    'state': CustomEvent<{
      state: ClusterState;
      previous: ClusterState;
    }>;
    'formation': CustomEvent<{
      phase: string;
      detail: string;
      elapsedMs: number;
    }>;
    'split': CustomEvent<{
      clusterId: string;
      otherGroups: readonly OtherGroup[];
    }>;
    'deleted': CustomEvent<{
      clusterId: string;
    }>;
    'failed': CustomEvent<Error>;
  }
  export type ClusterState = 'forming' | 'joining' | 'follower' | 'candidate' | 'leader' | 'removed' | 'failed' | 'closed';
  export interface ClusterStats {
    readonly namespace: string;
    readonly clusterId: string;
    readonly state: ClusterState;
    readonly conditions?: readonly HealthCondition[] | undefined;
    readonly term: number;
    readonly leader?: string | undefined;
    readonly servedThrough?: string | undefined;
    readonly commitIndex: number;
    readonly appliedIndex: number;
    readonly lastIndex: number;
    readonly firstIndex: number;
    readonly storedIndex: number;
    readonly configuration: Configuration;
    readonly configurationIndex: number;
    readonly provisional: boolean;
    readonly otherGroups: readonly OtherGroup[];
    readonly waitsFor?: string | undefined;
    readonly hasGivenWay?: true | undefined;
    readonly pendingMerges?: readonly string[] | undefined;
    readonly faultTolerance?: number | undefined;
    readonly faults?: readonly string[] | undefined;
    readonly lacksOnlySpace?: boolean | undefined;
    readonly cutOff?: boolean | undefined;
    readonly relayed?: readonly RelayedLink[] | undefined;
    readonly diskStalled?: boolean | undefined;
    readonly machineHang?: string | undefined;
    readonly late?: Lateness | undefined;
    readonly unreachable?: readonly string[] | undefined;
    readonly unreachableSince?: Readonly<Record<string, number>> | undefined;
    readonly optional?: boolean | undefined;
    readonly missingPath?: string | undefined;
    readonly joinRefusal?: string | undefined;
    readonly needsDecision?: string | undefined;
    readonly damage?: string | undefined;
    readonly dispute?: string | undefined;
    readonly snapshotFailure?: string | undefined;
    readonly digestFailure?: string | undefined;
    readonly comparedAt?: number | undefined;
    readonly repairs?: number | undefined;
    readonly commandSet?: number | undefined;
    readonly machineVersion?: number | undefined;
    readonly knownMachineVersion?: number | undefined;
    readonly machineKind?: 'plain' | 'exactly-once' | undefined;
    readonly outdated?: readonly string[] | undefined;
    readonly quota?: QuotaStatus | undefined;
    readonly backups?: BackupStats | undefined;
    readonly quiesced: boolean;
    readonly logBytes: number;
    readonly proposals: number;
    readonly applyLatency: LatencyStats;
    readonly applyLagMs?: number | undefined;
    readonly waitingCalls?: number | undefined;
    readonly refusedCalls?: number | undefined;
    readonly reads: number;
    readonly elections: number;
    readonly leaderChanges: number;
    readonly snapshotsTaken: number;
    readonly snapshotsInstalled: number;
    readonly snapshotProgress?: number | undefined;
    readonly catchUp?: CatchUpProgress | undefined;
    readonly cronJobsAhead?: number | undefined;
    readonly refused: number;
    readonly strangers: number;
    readonly disk?: DiskStats | undefined;
    readonly atRest?: AtRest | undefined;
    readonly setAside?: readonly SetAside[] | undefined;
    readonly progress: ReadonlyArray<{
      peer: string;
      match: number;
      state: string;
      active: boolean;
      catchUp?: CatchUpProgress | undefined;
    }>;
    readonly connections: Readonly<Record<string, number | null>>;
  }
  export interface Command {
    readonly index: number;
    readonly term: number;
    readonly time: number;
    readonly data: Uint8Array;
    readonly version?: number | undefined;
  }
  export interface CommandServerStats {
    readonly streams: number;
    readonly inflight: number;
    readonly requests: number;
    readonly busy: number;
    readonly malformed: number;
    readonly refused: number;
    readonly sealRefused: number;
    readonly sealBroken: number;
  }
  class CommandSession {
    readonly id: number;
    apply(command: Uint8Array, options?: SessionCommandOptions): Promise<Uint8Array>;
  }
  export type { CommandSession };
  export interface CommandTarget {
    apply: (command: Uint8Array, options?: AbortOptions) => Promise<{
      index: number;
      result: Uint8Array;
    }>;
  }
  export interface CompactOptions extends AbortOptions {
    onProgress?: ((progress: CompactProgress) => void) | undefined;
  }
  export interface CompactProgress {
    readonly phase: 'logs' | 'journal' | 'tables';
    readonly done: number;
    readonly total: number;
  }
  export interface Compacted {
    readonly bytesBefore: number;
    readonly bytesAfter: number;
    readonly held?: {
      readonly bytes: number;
      readonly namespaces: string[];
    } | undefined;
  }
  export class CompactedError extends RaftMeshError {
    readonly compacted?: number | undefined;
    static readonly name: string;
    constructor(message: string, compacted?: number | undefined, options?: ErrorOptions);
  }
  export interface Comparison {
    key: Key;
    exists?: boolean | undefined;
    version?: Condition | undefined;
    createRevision?: Condition | undefined;
    modRevision?: Condition | undefined;
    lease?: Condition | undefined;
    counter?: Condition | undefined;
    value?: Value | undefined;
  }
  export type Complete<T> = {
    [K in keyof T]-?: Exclude<T[K], undefined>;
  };
  export type Condition = number | {
    is?: number;
    not?: number;
    above?: number;
    below?: number;
  };
  class Config {
    readonly project: string;
    create(key: string, value: Value, options?: ConfigWriteOptions): Promise<ConfigWritten>;
    update(key: string, value: Value, changing: ConfigUpdateOptions): Promise<ConfigWritten>;
    delete(key: string, deleting?: ConfigDeleteOptions): Promise<ConfigWritten>;
    batch(changes: readonly ConfigChange[], options?: WriteOptions): Promise<ConfigWritten[]>;
    get(key: string, options?: ReadOptions): Promise<ConfigEntry | undefined>;
    list(options?: {
      prefix?: string | undefined;
    } & ReadOptions): Promise<ConfigList>;
    history(key: string, reading?: {
      limit?: number | undefined;
    } & ReadOptions): Promise<ConfigVersion[]>;
    getVersion(key: string, version: number, options?: ReadOptions): Promise<ConfigVersion>;
    watch(options?: ConfigWatchOptions): Promise<AsyncIterableIterator<ConfigEvent>>;
  }
  export type { Config };
  export type ConfigChange = {
    key: string;
    metadata?: Changes<ConfigMetadata> | undefined;
  } & ({
    type: 'create';
    value: Value;
  } | {
    type: 'update';
    value: Value;
    expectedVersion: number;
  } | {
    type: 'delete';
    expectedVersion?: number | undefined;
  });
  export interface ConfigDeleteOptions extends ConfigWriteOptions {
    expectedVersion?: number | undefined;
  }
  export interface ConfigEntry {
    readonly key: string;
    readonly value: Uint8Array;
    readonly version: number;
    readonly revision: number;
    readonly metadata: ConfigMetadata;
  }
  export type ConfigEvent = ({
    readonly type: 'set';
  } & ConfigEntry) | ({
    readonly type: 'delete';
  } & Omit<ConfigEntry, 'value'>);
  export interface ConfigList {
    readonly entries: readonly ConfigEntry[];
    readonly revision: number;
  }
  export type ConfigMetadata = Readonly<Record<string, string>>;
  export interface ConfigOptions {
    history?: number | undefined;
  }
  export interface ConfigUpdateOptions extends ConfigWriteOptions {
    expectedVersion: number;
  }
  export interface ConfigVersion {
    readonly version: number;
    readonly revision: number;
    readonly value: Uint8Array | undefined;
    readonly metadata: ConfigMetadata;
  }
  export interface ConfigWatchOptions extends AbortOptions {
    prefix?: string | undefined;
    revision?: number | undefined;
  }
  export interface ConfigWriteOptions extends WriteOptions {
    metadata?: Changes<ConfigMetadata> | undefined;
  }
  export interface ConfigWritten {
    readonly version: number;
    readonly revision: number;
  }
  export interface Configuration {
    readonly voters: readonly MemberId[];
    readonly outgoing: readonly MemberId[];
    readonly learners: readonly MemberId[];
    readonly learnersNext: readonly MemberId[];
    readonly policy?: string | undefined;
    readonly commandSet?: number | undefined;
  }
  export class ConflictError extends RaftMeshError {
    static readonly name: string;
  }
  export type Consistency = 'linearizable' | 'lease' | 'bounded' | 'stale';
  export interface ConsumeOptions extends AbortOptions {
    concurrency?: number | undefined;
    visibility?: Duration | undefined;
    timeout?: Duration | undefined;
    backoff?: Duration | undefined;
    retry?: RetryOptions | undefined;
    onError?: ((error: unknown, item: QueueItem) => unknown) | undefined;
    worker?: string | undefined;
  }
  export interface CreateNodeOptions extends AbortOptions {
    name?: string | undefined;
    logger?: Logger | undefined;
    dataDir?: string | undefined;
    waitForDataDir?: Duration | undefined;
    diskReserve?: Size | undefined;
    listen?: Array<string | Multiaddr> | undefined;
    announce?: Array<string | Multiaddr> | undefined;
    bootstrap?: Array<string | Multiaddr> | undefined;
    privateKey?: PrivateKey | undefined;
    relay?: boolean | RelayOptions | undefined;
    mdns?: boolean | undefined;
    advertise?: number | undefined;
    balanceLeaders?: boolean | undefined;
    patchLibp2p?: boolean | undefined;
    operatorToken?: string | undefined;
    limits?: NodeLimitOptions | undefined;
    libp2p?: Libp2pOptions | undefined;
  }
  export interface CronAddOptions extends AbortOptions {
    readonly ifExists?: 'replace' | 'update' | 'keep' | undefined;
  }
  export interface CronApi {
    add: (job: RemovableOptions<NewJob>, options?: CronAddOptions) => Promise<Job>;
    update: (name: string, changes: Changes<RemovableOptions<JobOptions>>, options?: CronUpdateOptions) => Promise<Job>;
    remove: (name: string, options?: CronUpdateOptions) => Promise<void>;
    get: (name: string, options?: AbortOptions) => Promise<Job | undefined>;
    list: (options?: AbortOptions) => Promise<Job[]>;
    history: (name: string, options?: CronHistoryOptions) => Promise<Run[]>;
    pause: (name: string, options?: CronUpdateOptions) => Promise<Job>;
    resume: (name: string, options?: CronUpdateOptions) => Promise<Job>;
    rewind: (name: string, options?: AbortOptions) => Promise<Job>;
    trigger: (name: string, options?: CronTriggerOptions) => Promise<Run>;
    run: (name: string, handler: RunHandler, options?: RunOptions) => Promise<Subscription>;
  }
  export interface CronHistoryOptions extends AbortOptions {
    readonly limit?: number | undefined;
  }
  export interface CronTriggerOptions extends AbortOptions {
    readonly whilePaused?: boolean | undefined;
  }
  export interface CronUpdateOptions extends AbortOptions {
    readonly version?: number | undefined;
  }
  export interface DeadLetters {
    list: (options?: PeekOptions) => Promise<QueueEntry[]>;
    redrive: (options?: {
      limit?: number | undefined;
    } & WriteOptions) => Promise<number>;
    retry: (sequences: readonly number[], options?: WriteOptions) => Promise<number>;
    remove: (sequences: readonly number[], options?: WriteOptions) => Promise<number>;
  }
  export interface DeleteOptions extends WriteOptions {
    version?: number | undefined;
  }
  export interface DeleteRangeOptions extends WriteOptions, KeyRange {
    all?: boolean | undefined;
    limit?: number | undefined;
  }
  export interface Deleted extends Written {
    readonly deleted: number;
  }
  export interface DeletionOperations {
    destroy: (options?: AbortOptions) => Promise<void>;
  }
  export type Delivery = 'at-most-once' | 'at-least-once';
  export class DiskFullError extends RaftMeshError {
    static readonly name: string;
  }
  export interface DiskStats {
    readonly state: 'ok' | 'short' | 'full';
    readonly freeBytes?: number | undefined;
    readonly totalBytes?: number | undefined;
    readonly reserveBytes: number;
    readonly directoryBytes: number;
  }
  export interface DoubleBarrier {
    readonly name: string;
    readonly count: number;
    enter: (options?: LeaseOptions) => Promise<AbortSignal>;
    leave: (options?: AbortOptions) => Promise<void>;
  }
  export interface DrainOptions {
    grace?: Duration | undefined;
  }
  export interface Drained {
    readonly finished: boolean;
    readonly abandoned: number;
  }
  export type DropReason = 'too-large' | 'quota' | 'disk' | 'invalid';
  export type Duration = number | string;
  export interface Election {
    readonly name: string;
    lead: (value: Value, handler: (leadership: Leadership) => unknown, options?: LeaseOptions) => Promise<void>;
    campaign: (value: Value, options?: TurnOptions) => Promise<Leadership>;
    leader: (options?: AbortOptions) => Promise<Leader | undefined>;
    observe: (options?: AbortOptions) => AsyncIterableIterator<Leader | undefined>;
  }
  class EncryptionKey {
    readonly id: string;
    get [SECRET](): Uint8Array;
  }
  export type { EncryptionKey };
  export class EncryptionKeyError extends RaftMeshError {
    static readonly name: string;
  }
  export type EntryFormat = 'plain' | 'etcd' | 'consul';
  export interface EntryPoint {
    readonly address: string;
    readonly peer?: string | undefined;
    readonly tried: boolean;
    readonly isSilent?: boolean | undefined;
  }
  export type EntryToImport = Omit<ImportedEntry, 'ttl'> & {
    readonly ttl?: Duration | null | undefined;
  };
  class EventLog {
    readonly name: string;
    append(event: Value, options?: WriteOptions): Promise<{
      index: number;
    }>;
    read(options?: EventReadOptions): Promise<LogEvent[]>;
    lastIndex(options?: AbortOptions): Promise<number>;
    count(options?: ReadOptions): Promise<number>;
    follow(options?: FollowOptions): AsyncIterableIterator<LogEvent>;
    trim(before: number, options?: AbortOptions): Promise<void>;
    emit(event: Value, options?: AbortOptions): Promise<number>;
    listen(options?: FollowOptions): Promise<Listening>;
  }
  export type { EventLog };
  export interface EventLogOptions {
    retain?: number | undefined;
  }
  export interface EventReadOptions extends AbortOptions {
    after?: number | undefined;
    limit?: number | undefined;
  }
  export class ExactlyOnce implements StateMachine {
    readonly isExactlyOnce?: boolean | undefined;
    [ON_SKIPPED]?: (() => void) | undefined;
    [ON_RESULT]?: ((result?: unknown) => void) | undefined;
    readonly reset?: (() => Promise<void>) | undefined;
    readonly digest?: (() => Promise<Uint8Array>) | undefined;
    constructor(machine: StateMachine, options?: ExactlyOnceOptions);
    apply(commands: readonly Command[]): Promise<Uint8Array[]>;
    snapshot(context?: SnapshotContext): AsyncIterable<Uint8Array>;
    restore(source: AsyncIterable<Uint8Array>, meta: SnapshotMeta): Promise<void>;
    close(): Promise<void>;
  }
  export interface ExactlyOnceOptions {
    sessions?: number | undefined;
    answers?: number | undefined;
  }
  export interface FailOptions extends AbortOptions {
    final?: boolean | undefined;
    delay?: Duration | undefined;
    worker?: string | undefined;
  }
  export class FinalError extends Error {
    readonly name: string;
  }
  export interface FinishedItems {
    list: (options?: ListFinishedOptions) => Promise<QueueItemStatus[]>;
    purge: (options?: WriteOptions) => Promise<number>;
    remove: (item: ItemName, options?: ChangeItemOptions) => Promise<boolean>;
  }
  export interface FollowOptions extends AbortOptions {
    after?: number | undefined;
  }
  export class ForeignClusterError extends RaftMeshError {
    static readonly name: string;
  }
  export class FormationError extends RaftMeshError {
    static readonly name: string;
  }
  export interface GatewayLimits {
    body?: Size | undefined;
    requests?: number | undefined;
    streams?: number | undefined;
    failedLogins?: number | undefined;
    namespaceRequests?: number | undefined;
    namespaceStreams?: number | undefined;
    namespaceBytes?: Size | undefined;
    namespaceRate?: number | undefined;
  }
  export interface GatewayOptions {
    secret?: string | false | undefined;
    namespaces?: readonly string[] | undefined;
    pools?: readonly string[] | undefined;
    admin?: boolean | undefined;
    proxies?: readonly string[] | undefined;
    dashboard?: boolean | undefined;
    limits?: GatewayLimits | undefined;
  }
  export interface GetItemOptions extends AbortOptions {
    wait?: Duration | undefined;
  }
  export class GroupFailedError extends RaftMeshError {
    static readonly name: string;
    readonly outcome: 'unknown';
  }
  export interface GroupPolicy {
    readonly admission?: 'allow-list' | undefined;
    readonly authorized: readonly string[];
    readonly roles: ReadonlyArray<{
      readonly peer: string;
      readonly prefix: Uint8Array;
      readonly role: Role;
    }>;
    readonly removed?: readonly string[] | undefined;
  }
  export type HealthCode = 'failed' | 'disk-stalled' | 'machine-hangs' | 'damaged' | 'disputed' | 'needs-decision' | 'not-admitted' | 'no-path' | 'not-serving' | 'no-majority' | 'no-leader' | 'leader-change' | 'waiting' | 'second-group' | 'catching-up' | 'behind' | 'disk-full' | 'disk-short' | 'voter-fault' | 'no-spare-voter' | 'snapshot-failing' | 'digest-failing' | 'backups-behind' | 'quota-full' | 'quota-near' | 'cron-ahead';
  export interface HealthCondition {
    readonly code: HealthCode;
    readonly level: 'error' | 'warning' | 'notice';
    readonly message: string;
  }
  export interface Held extends AsyncDisposable {
    readonly name: string;
    readonly key: Uint8Array;
    readonly token: number;
    readonly signal: AbortSignal;
    fence: () => Comparison;
  }
  export interface HistoryOptions {
    revisions?: number | undefined;
    age?: Duration | undefined;
    bytes?: Size | undefined;
  }
  export interface HttpServer extends AsyncDisposable {
    readonly url: string;
    close: () => Promise<void>;
  }
  export interface HttpServerOptions extends GatewayOptions {
    host?: string | undefined;
    port?: number | undefined;
    tls?: {
      readonly cert: string | Uint8Array;
      readonly key: string | Uint8Array;
    } | undefined;
    tlsFiles?: {
      readonly cert: string;
      readonly key: string;
    } | undefined;
    metricsOnly?: boolean | undefined;
  }
  export interface ImportOptions extends AbortOptions {
    readonly ignoreTtl?: boolean | undefined;
    readonly onTtls?: ((ttls: {
      readonly count: number;
      readonly shortestMs: number;
    }) => void) | undefined;
    readonly onProgress?: ((written: number) => void) | undefined;
  }
  export interface ImportedEntry {
    readonly key: string | Uint8Array;
    readonly value: Value;
    readonly ttl?: Duration | undefined;
  }
  export interface IncrementOptions extends WriteOptions {
    ttl?: Duration | undefined;
    min?: number | undefined;
    max?: number | undefined;
  }
  export interface Incremented extends Written {
    readonly value: number;
    readonly ttl?: number | undefined;
  }
  export class InvalidArgumentError extends RaftMeshError {
    static readonly name: string;
  }
  export class InvalidNamespaceError extends InvalidArgumentError {
    static readonly name: string;
  }
  export class InvalidValueError extends InvalidArgumentError {
    static readonly name: string;
    readonly key?: string | undefined;
  }
  export type ItemName = number | string | {
    readonly pendingId: string;
  };
  export interface ItemOptions {
    id?: string | undefined;
    pendingId?: string | undefined;
    key?: string | undefined;
    priority?: number | undefined;
    delay?: Duration | undefined;
    at?: Date | number | undefined;
  }
  export interface Job extends Complete<Omit<JobOptions, 'schedule' | 'grace' | 'retries' | 'data' | 'timeout' | 'maxExpiries'>> {
    readonly name: string;
    readonly schedule: string | {
      readonly every: number;
    } | {
      readonly at: Date;
    };
    readonly grace: number;
    readonly retries: {
      readonly max: number;
      readonly backoff: number;
      readonly maxBackoff: number;
    };
    readonly data: Uint8Array;
    readonly timeout?: number | undefined;
    readonly maxExpiries?: number | undefined;
    readonly version: number;
    readonly decidedUpTo: Date;
    readonly aheadBy?: number | undefined;
    readonly overdueBy?: number | undefined;
    readonly next: Date | undefined;
    readonly skipped: number;
    readonly skips: readonly Skip[];
  }
  export interface JobOptions {
    readonly schedule: Schedule;
    readonly timeZone?: string | undefined;
    readonly delivery: Delivery;
    readonly missed?: Missed | undefined;
    readonly grace?: Duration | undefined;
    readonly overlap?: Overlap | undefined;
    readonly retries?: Retries | undefined;
    readonly maxExpiries?: number | undefined;
    readonly data?: Value | undefined;
    readonly history?: number | undefined;
    readonly paused?: boolean | undefined;
    readonly timeout?: Duration | undefined;
  }
  export interface JoinOptions extends AbortOptions {
    bootstrap?: BootstrapOptions | undefined;
    preset?: Preset | undefined;
    timeouts?: TimeoutOptions | undefined;
    snapshots?: SnapshotOptions | undefined;
    limits?: LimitOptions | undefined;
    history?: HistoryOptions | undefined;
    machine?: StateMachine | undefined;
    machineVersion?: number | undefined;
    query?: ((query: Uint8Array) => Uint8Array) | undefined;
    role?: 'voter' | 'learner' | undefined;
    maxVoters?: number | undefined;
    minVoters?: number | undefined;
    replaceAfter?: Duration | undefined;
    removeAfter?: Duration | undefined;
    leaseReads?: boolean | undefined;
    repair?: boolean | undefined;
    optional?: boolean | undefined;
    advertise?: boolean | undefined;
    useDht?: boolean | undefined;
    encryptionKey?: Secret | KeyRingInit | KeyRing | undefined;
    admission?: 'open' | 'key' | 'allow-list' | AdmissionFunction | undefined;
    encryptAtRest?: boolean | undefined;
    clusterId?: string | undefined;
    onSplit?: OnSplit | undefined;
    backups?: BackupOptions | undefined;
  }
  export type JsonBatchOperation<T> = {
    type: 'set';
    key: Key;
    value: T;
    lease?: number | undefined;
    ttl?: SetOptions['ttl'];
  } | Exclude<BatchOperation, {
    type: 'set';
  }>;
  export interface JsonComparison<T> extends Omit<Comparison, 'value'> {
    value?: T | undefined;
  }
  export interface JsonConsumeOptions<T> extends Omit<ConsumeOptions, 'onError'> {
    onError?: ((error: unknown, item: JsonQueueItem<T>) => unknown) | undefined;
  }
  export interface JsonContent<T> {
    readonly value: T;
    readonly error: InvalidValueError | undefined;
  }
  export interface JsonCron<T = unknown, Input = T> extends Pick<CronApi, 'remove' | 'history' | 'trigger'> {
    add: (job: RemovableOptions<Omit<NewJob, 'data'>> & {
      readonly data: Input;
    }, options?: CronAddOptions) => Promise<JsonJob<T>>;
    update: (name: string, changes: Changes<RemovableOptions<Omit<JobOptions, 'data'>> & {
      data: Input;
    }>, options?: CronUpdateOptions) => Promise<JsonJob<T>>;
    get: (name: string, options?: AbortOptions) => Promise<JsonJob<T> | undefined>;
    list: (options?: AbortOptions) => Promise<Array<JsonJob<T>>>;
    pause: (name: string, options?: CronUpdateOptions) => Promise<JsonJob<T>>;
    resume: (name: string, options?: CronUpdateOptions) => Promise<JsonJob<T>>;
    rewind: (name: string, options?: AbortOptions) => Promise<JsonJob<T>>;
    run: (name: string, handler: (run: JsonRunContext<T>) => unknown, options?: RunOptions) => Promise<Subscription>;
  }
  export interface JsonData<T> {
    readonly data: T;
    readonly error: InvalidValueError | undefined;
  }
  export interface JsonJob<T> extends Omit<Job, 'data'>, JsonData<T> {
  }
  export interface JsonKey {
    readonly key: string;
    readonly keyBytes: Uint8Array;
  }
  export interface JsonKeyValue<T = unknown, Input = T> extends Pick<KeyValue, 'delete' | 'deleteRange' | 'increment' | 'keys' | 'touch'> {
    set: (key: Key, value: Input, options?: SetOptions) => Promise<Written>;
    get: (key: Key, options?: ReadOptions) => Promise<T | undefined>;
    read: (key: Key, options?: ReadRowOptions) => Promise<JsonReadResult<T>>;
    update: (key: Key, change: (current: T | undefined) => Input | Promise<Input>, options?: JsonUpdateOptions) => Promise<T>;
    batch: (operations: ReadonlyArray<JsonBatchOperation<Input>>, options?: WriteOptions) => Promise<Written>;
    txn: <Then extends readonly unknown[] = string[], Else extends readonly unknown[] = string[]>(txn: JsonTxn<Input, Then, Else>, options?: WriteOptions) => Promise<JsonTxnResult<T>>;
    scan: (options?: JsonScanOptions) => Promise<JsonPage<T>>;
    rows: (options?: JsonScanOptions) => AsyncIterableIterator<JsonRow<T>>;
    watch: (options?: WatchOptions) => Promise<JsonWatch<T>>;
    mirror: (options?: MirrorOptions) => Promise<Mirror<T>>;
    publish: (topic: string, data: Input, options?: AbortOptions) => Promise<number>;
    subscribe: (topic: string, options?: AbortOptions) => Promise<JsonLiveSubscription<T>>;
  }
  export interface JsonLiveEvent<T> extends Omit<LiveEvent, 'data'>, JsonData<T> {
  }
  export interface JsonLiveSubscription<T> extends AsyncIterableIterator<JsonLiveEvent<T>>, AsyncDisposable {
    readonly missed: number;
  }
  export interface JsonNewItem<T> extends ItemOptions {
    value: T;
  }
  export interface JsonPage<T> extends Omit<Page, 'rows'> {
    readonly rows: ReadonlyArray<JsonRow<T>>;
  }
  export interface JsonQueue<T = unknown, Input = T, Result = unknown> extends Pick<Queue, 'name' | 'counts' | 'settings' | 'configure' | 'limits' | 'setLimits' | 'pause' | 'resume' | 'remove' | 'purge' | 'delete' | 'promote' | 'promoteAll'> {
    push: (value: Input, options?: PushOptions) => Promise<Pushed>;
    pushMany: (items: ReadonlyArray<JsonNewItem<Input>>, options?: WriteOptions) => Promise<Pushed[]>;
    pop: (options?: PopOptions) => Promise<Array<JsonQueueItem<T, Result>>>;
    consume: (handler: (item: JsonQueueItem<T, Result>) => Result | void | PromiseLike<Result | void>, options?: JsonConsumeOptions<T>) => Promise<void>;
    get: (item: ItemName, options?: GetItemOptions) => Promise<JsonQueueItemStatus<T, Result> | undefined>;
    result: (item: ItemName, options?: AbortOptions) => Promise<AsJson<Result>>;
    readonly taken: Omit<TakenItems, 'ack'> & {
      ack: (token: number, sequences: readonly number[], options?: AckOptions<Result> & WriteOptions) => Promise<number>;
    };
    readonly finished: Omit<FinishedItems, 'list'> & {
      list: (options?: ListFinishedOptions) => Promise<Array<JsonQueueItemStatus<T, Result>>>;
    };
    list: (state: QueueState, options?: PeekOptions) => Promise<Array<JsonQueueEntryDetails<T>>>;
    peek: (options?: PeekOptions) => Promise<Array<JsonQueueEntry<T>>>;
    readonly deadLetters: Omit<DeadLetters, 'list'> & {
      list: (options?: PeekOptions) => Promise<Array<JsonQueueEntry<T>>>;
    };
  }
  export interface JsonQueueEntry<T> extends Omit<QueueEntry, 'value'>, JsonContent<T> {
  }
  export interface JsonQueueEntryDetails<T> extends Omit<QueueEntryDetails, 'value'>, JsonContent<T> {
  }
  export interface JsonQueueItem<T, Result = unknown> extends Omit<QueueItem, 'value' | 'ack'>, JsonContent<T> {
    ack(options?: AckOptions<Result>): Promise<void>;
  }
  export interface JsonQueueItemStatus<T, Result = unknown> extends Omit<QueueItemStatus, 'value' | 'result'>, JsonContent<T> {
    readonly result?: AsJson<Result> | undefined;
  }
  export interface JsonReadResult<T> extends Omit<ReadResult, 'row'> {
    readonly row: JsonRow<T> | undefined;
  }
  export interface JsonRow<T> extends Omit<Row, 'key' | 'value'>, JsonKey, JsonContent<T> {
  }
  export interface JsonRunContext<T> extends Omit<RunContext, 'data'> {
    readonly data: T;
  }
  export type JsonScanOptions = Omit<ScanOptions, 'keysOnly'>;
  export interface JsonTxn<T, Then extends readonly unknown[] = string[], Else extends readonly unknown[] = string[]> {
    compare?: ReadonlyArray<JsonComparison<T> | Comparison> | undefined;
    then?: readonly [
      ...{
        [I in keyof Then]: JsonTxnOperation<T, Then[I]>;
      }
    ] | undefined;
    else?: readonly [
      ...{
        [I in keyof Else]: JsonTxnOperation<T, Else[I]>;
      }
    ] | undefined;
  }
  export type JsonTxnOperation<T, Target = string> = {
    type: 'set';
    key: Key;
    value: T;
    lease?: number | undefined;
    ttl?: SetOptions['ttl'];
    keepTtl?: boolean | undefined;
  } | Exclude<TxnOperation, {
    type: 'set' | 'append' | 'scan' | 'push' | 'ack';
  }> | {
    type: 'ack';
    item: Extract<TxnOperation, {
      type: 'ack';
    }>['item'];
    result?: unknown;
  } | {
    type: 'append';
    prefix: Key;
    value: T;
    lease?: number | undefined;
  } | ({
    type: 'scan';
    limit?: number | undefined;
  } & KeyRange) | ({
    type: 'push';
    queue: Target;
    value: Target extends {
      push: (value: infer Item) => unknown;
    } ? Item : T;
  } & Omit<Extract<TxnOperation, {
    type: 'push';
  }>, 'type' | 'queue' | 'value'>);
  export type JsonTxnOperationResult<T> = Exclude<TxnOperationResult, {
    type: 'get' | 'scan';
  }> | {
    readonly type: 'get';
    readonly row: JsonRow<T> | undefined;
  } | {
    readonly type: 'scan';
    readonly rows: ReadonlyArray<JsonRow<T>>;
    readonly more: boolean;
  };
  export interface JsonTxnResult<T> extends Omit<TxnResult, 'results'> {
    readonly results: ReadonlyArray<JsonTxnOperationResult<T>>;
  }
  export interface JsonUpdateOptions extends WriteOptions {
    maxAttempts?: number | undefined;
    lease?: number | undefined;
    ttl?: SetOptions['ttl'];
  }
  export interface JsonView<T = unknown, Input = T> extends JsonKeyValue<T, Input> {
    queue: <Result = unknown>(name: string) => JsonQueue<T, Input, Result>;
    readonly cron: JsonCron<T, Input>;
  }
  export interface JsonWatch<T> extends AsyncIterableIterator<JsonWatchEvent<T>>, AsyncDisposable {
    readonly revision: number;
    nextBatch: () => Promise<ReadonlyArray<JsonWatchEvent<T>>>;
  }
  export type JsonWatchEvent<T> = JsonKey & ({
    readonly type: 'set';
    readonly revision: number;
    readonly row: JsonRow<T>;
  } | {
    readonly type: 'delete';
    readonly revision: number;
    readonly row?: undefined;
  });
  export interface KeepSetting<Age = number> {
    readonly count?: number | undefined;
    readonly age?: Age | undefined;
  }
  export type Key = string | Uint8Array;
  export interface KeyRange {
    key?: Key | undefined;
    prefix?: Key | undefined;
    from?: Key | undefined;
    to?: Key | undefined;
  }
  export class KeyRing {
    constructor(init: Secret | KeyRingInit);
    get current(): EncryptionKey;
    get keys(): EncryptionKey[];
    get ids(): string;
    get(id: string): EncryptionKey | undefined;
    add(secret: Secret): string;
    use(id: string): void;
    drop(id: string): void;
  }
  export interface KeyRingInit {
    readonly keys: readonly Secret[];
    readonly current?: string | undefined;
  }
  export interface KeyValue {
    readonly namespace: string;
    set: (key: Key, value: Value, options?: SetOptions) => Promise<Written>;
    increment: (key: Key, by?: number, options?: IncrementOptions) => Promise<Incremented>;
    touch: (key: Key, ttl: Duration, options?: WriteOptions) => Promise<Touched>;
    get: (key: Key, options?: ReadOptions) => Promise<Uint8Array | undefined>;
    getText: (key: Key, options?: ReadOptions) => Promise<string | undefined>;
    read: (key: Key, options?: ReadRowOptions) => Promise<ReadResult>;
    delete: (key: Key, options?: DeleteOptions) => Promise<Deleted>;
    deleteRange: (options: DeleteRangeOptions) => Promise<Deleted>;
    keys: (options?: KeysOptions) => Promise<string[]>;
    scan: (options?: ScanOptions) => Promise<Page>;
    rows: (options?: ScanOptions) => AsyncIterableIterator<Row>;
    batch: (operations: readonly BatchOperation[], options?: WriteOptions) => Promise<Written>;
    txn: (txn: Txn, options?: WriteOptions) => Promise<TxnResult>;
    watch: (options?: WatchOptions) => Promise<Watch>;
    mirror: (options?: MirrorOptions) => Promise<BytesMirror>;
    compact: (revision: number, options?: WriteOptions) => Promise<Written>;
    lease: (options?: LeaseOptions) => Promise<Lease>;
    readonly leases: LeaseOperations;
    publish: (topic: string, data: Value, options?: AbortOptions) => Promise<number>;
    subscribe: (topic: string, options?: AbortOptions) => Promise<LiveSubscription>;
  }
  export interface KeysOptions extends ReadOptions {
    prefix?: Key | undefined;
    after?: Key | undefined;
    limit?: number | undefined;
  }
  export type LateCause = 'event-loop' | 'thread-pool' | 'disk';
  export interface LatencyStats {
    readonly counts: readonly number[];
    readonly sum: number;
  }
  export interface Lateness {
    readonly cause: LateCause;
    readonly advice: string;
    readonly eventLoopMs: number;
    readonly threadPoolMs: number;
    readonly diskMs: number;
  }
  export interface Leader {
    readonly value: Uint8Array;
    readonly token: number;
  }
  export interface Leadership extends Held {
    proclaim: (value: Value, options?: AbortOptions) => Promise<void>;
    resign: (options?: AbortOptions) => Promise<void>;
  }
  export interface Lease extends AsyncDisposable {
    readonly id: number;
    readonly ttl: number;
    readonly signal: AbortSignal;
    remaining: () => number;
    revoke: (options?: AbortOptions) => Promise<void>;
  }
  export class LeaseLostError extends RaftMeshError {
    static readonly name: string;
  }
  export class LeaseNotFoundError extends RaftMeshError {
    static readonly name: string;
  }
  export interface LeaseOperations {
    grant: (options?: LeaseOptions) => Promise<{
      id: number;
      ttl: number;
    }>;
    keepAlive: (id: number, options?: AbortOptions) => Promise<{
      ttl: number;
    }>;
    revoke: (id: number, options?: AbortOptions) => Promise<void>;
    timeToLive: (id: number, options?: AbortOptions) => Promise<LeaseStatus>;
    list: (options?: AbortOptions) => Promise<Array<{
      id: number;
      ttl: number;
    }>>;
  }
  export interface LeaseOptions extends AbortOptions {
    ttl?: Duration | undefined;
  }
  export interface LeaseStatus {
    readonly id: number;
    readonly ttl: number;
    readonly remaining: number;
    readonly keys: readonly Uint8Array[];
    readonly holder?: string | undefined;
  }
  export interface LeaveOptions extends AbortOptions {
    timeout?: Duration | undefined;
    force?: boolean | undefined;
  }
  export interface LimitOptions {
    key?: Size | undefined;
    value?: Size | undefined;
    command?: Size | undefined;
    batch?: number | undefined;
    uncommitted?: Size | undefined;
    append?: Size | undefined;
  }
  export interface LinkCounters {
    sends: number;
    framesOut: number;
    bytesOut: number;
    framesIn: number;
    bytesIn: number;
    messagesIn: number;
    messagesOut: number;
    droppedNoLink: number;
    droppedFull: number;
    unencodable: number;
    unknownKinds: number;
    malformed: number;
    sealedOut: number;
    sealedIn: number;
    sealRefused: number;
    sealBroken: number;
    droppedUnsealed: number;
    refusalsOut: number;
    refusalsIn: number;
    lanesOpened: number;
    lanesLost: number;
    dials: number;
    dialFailures: number;
    silences: number;
    abandoned: number;
    snapshotsOut: number;
    snapshotsIn: number;
  }
  export interface LinkStats extends LinkCounters {
    readonly links: number;
    readonly up: number;
    readonly queuedBytes: number;
  }
  export interface ListFinishedOptions extends PeekOptions {
    newest?: boolean | undefined;
    before?: number | undefined;
  }
  export interface ListedBackup extends StoredBackup {
    readonly standing: BackupStanding;
    readonly history?: string | undefined;
  }
  class Listening implements AsyncIterableIterator<LogMessage> {
    get missed(): number;
    next(): Promise<IteratorResult<LogMessage, void>>;
    return(): Promise<IteratorResult<LogMessage, void>>;
    [Symbol.asyncIterator](): this;
  }
  export type { Listening };
  export interface LiveEvent {
    readonly topic: string;
    readonly data: Uint8Array;
    readonly publisher: string;
  }
  export interface LiveSubscription extends AsyncIterableIterator<LiveEvent>, AsyncDisposable {
    readonly missed: number;
  }
  export interface Lock extends Held {
    release: (options?: AbortOptions) => Promise<void>;
  }
  export class LockLostError extends LeaseLostError {
    static readonly name: string;
  }
  export type LockOptions = TurnOptions;
  export interface LogEvent {
    readonly index: number;
    readonly value: Uint8Array;
  }
  export type LogMessage = ({
    readonly kind: 'appended';
  } & LogEvent) | {
    readonly kind: 'emitted';
    readonly value: Uint8Array;
    readonly publisher: string;
  };
  export interface Logger {
    debug: (message: string) => void;
    info: (message: string) => void;
    warn: (message: string) => void;
    error: (message: string) => void;
  }
  export type MachineKind = 'built-in' | 'own';
  export class MalformedFrameError extends RaftMeshError {
    static readonly name: string;
  }
  export interface Member {
    readonly peer: PeerId;
    readonly name?: string | undefined;
    readonly incarnation: string;
    readonly voter: boolean;
    readonly leader: boolean;
    readonly self: boolean;
    readonly addresses: Multiaddr[];
  }
  export interface MemberChangeOptions extends ChangeOptions {
    force?: boolean | undefined;
  }
  export type MemberId = string;
  export interface MemberOperations {
    addVoter: (peer: PeerId | string, incarnation?: string, options?: MemberChangeOptions) => Promise<VoteResult>;
    addLearner: (peer: PeerId | string, incarnation?: string, options?: MemberChangeOptions) => Promise<void>;
    promote: (peer: PeerId | string, options?: MemberChangeOptions) => Promise<VoteResult>;
    demote: (peer: PeerId | string, options?: MemberChangeOptions) => Promise<void>;
    replace: (old: PeerId | string, successor: PeerId | string, options?: MemberChangeOptions) => Promise<void>;
    removeServer: (peer: PeerId | string, options?: MemberChangeOptions) => Promise<void>;
    transferLeadership: (to?: PeerId | string, options?: AbortOptions) => Promise<void>;
  }
  export class MembershipError extends RaftMeshError {
    static readonly name: string;
  }
  export interface MigrateOptions extends MigrationReportOptions {
    readonly keep?: readonly string[] | undefined;
    readonly reports?: readonly MigrationReport[] | undefined;
    readonly follow?: Readonly<Record<string, string>> | undefined;
    readonly machine?: MachineKind | undefined;
    readonly onProgress?: ((progress: MigrationProgress) => void) | undefined;
  }
  export interface Migrated {
    readonly kept: Readonly<Record<string, string>>;
    readonly followed: Readonly<Record<string, string>>;
    readonly waiting: readonly string[];
    readonly oldDirectory: string;
  }
  export interface MigrationProgress {
    readonly step: 'copy' | 'switch' | 'clear' | 'state' | 'log' | 'leases' | 'finish';
    readonly namespace?: string | undefined;
    readonly done: number;
    readonly total?: number | undefined;
  }
  export interface MigrationReport {
    readonly format: 1;
    readonly peer: string;
    readonly namespaces: readonly NamespaceMigration[];
  }
  export interface MigrationReportOptions extends AbortOptions {
    readonly dataDir: string;
    readonly encryptionKey?: JoinOptions['encryptionKey'];
  }
  export interface Mirror<V> extends Iterable<[
    string,
    V
  ]>, AsyncDisposable {
    readonly revision: number;
    readonly age: number;
    readonly size: number;
    get: (key: string | Uint8Array) => V | undefined;
    has: (key: string | Uint8Array) => boolean;
    keys: () => IteratorObject<string, undefined>;
    values: () => IteratorObject<V, undefined>;
    entries: () => IteratorObject<[
      string,
      V
    ], undefined>;
    close: () => Promise<void>;
  }
  export interface MirrorOptions extends AbortOptions {
    prefix?: string | Uint8Array | undefined;
    maxBytes?: Size | undefined;
    confirmEvery?: Duration | undefined;
    consistency?: 'linearizable' | 'stale' | undefined;
  }
  export type Missed = 'skip' | 'once' | 'all';
  export interface NamedBarrier {
    readonly name: string;
    hold: (options?: AbortOptions) => Promise<void>;
    release: (options?: AbortOptions) => Promise<void>;
    wait: (options?: AbortOptions) => Promise<void>;
  }
  export class NamespaceDeletedError extends ClosedError {
    static readonly name: string;
  }
  export interface NamespaceMigration {
    readonly namespace: string;
    readonly state: 'waiting' | 'kept' | 'followed';
    readonly successor?: string | undefined;
    readonly group?: OldGroup | undefined;
    readonly problem?: string | undefined;
  }
  export interface NewItem extends ItemOptions {
    value: Value;
  }
  export interface NewJob extends JobOptions {
    readonly name: string;
  }
  export class NoLeaderError extends RaftMeshError {
    static readonly name: string;
  }
  export class NoResultError extends NotFoundError {
    readonly reason: 'dead' | 'gone' | 'not-kept' | 'dropped' | 'ambiguous';
    static readonly name: string;
    constructor(message: string, reason: 'dead' | 'gone' | 'not-kept' | 'dropped' | 'ambiguous', options?: ErrorOptions);
  }
  export interface NodeLimitOptions {
    frameBytes?: Size | undefined;
    partialBytes?: Size | undefined;
    streams?: number | undefined;
    requests?: number | undefined;
    requestBytes?: Size | undefined;
    controlQueueBytes?: Size | undefined;
    logQueueBytes?: Size | undefined;
    snapshots?: number | undefined;
    joins?: number | undefined;
    watches?: number | undefined;
    scans?: number | undefined;
    connections?: number | undefined;
  }
  export interface NodeStats {
    readonly commands: CommandServerStats;
    readonly links: LinkStats;
    readonly disk?: DiskStats | undefined;
    readonly diskStalled?: boolean | undefined;
    readonly late?: Lateness | undefined;
    readonly relay?: RelayStats | undefined;
    readonly used: {
      readonly partialBytes: number;
      readonly partialEvicted: number;
      readonly streams: number;
      readonly requests: number;
      readonly queuedBytes: number;
      readonly joinsRefused: number;
      readonly watches: number;
      readonly watchesRefused: number;
      readonly scans: number;
      readonly scansRefused: number;
      readonly waitingCalls?: number | undefined;
      readonly refusedCalls?: number | undefined;
    };
  }
  class NodeStore implements AsyncDisposable {
    readonly dataDir: string;
    readonly datastore: OrderedDatastore;
    peerId(): Promise<string | undefined>;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
  }
  export type { NodeStore };
  export interface NodeStoreOptions {
    readonly peerId?: string | undefined;
    readonly waitForDataDir?: Duration | undefined;
    readonly signal?: AbortSignal | undefined;
  }
  export class NotAuthorizedError extends RaftMeshError {
    static readonly name: string;
  }
  export class NotFoundError extends RaftMeshError {
    static readonly name: string;
  }
  export class NotLeaderError extends RaftMeshError {
    readonly leader?: string | undefined;
    static readonly name: string;
    constructor(message: string, leader?: string | undefined, options?: ErrorOptions);
  }
  export interface OldGroup {
    readonly clusterId: string;
    readonly incarnation: string;
    readonly voters: readonly string[];
    readonly lastTerm: number;
    readonly lastIndex: number;
  }
  export type OnSplit = 'keep-both' | 'winner' | 'last-writer' | SplitFunction;
  export interface OpenBackupsOptions extends BackupStoreOptions {
    readonly encryptionKey?: JoinOptions['encryptionKey'];
  }
  export interface OtherGroup {
    readonly clusterId: string;
    readonly peers: readonly string[];
  }
  export class OutOfBoundsError extends RaftMeshError {
    static readonly name: string;
    readonly key?: string | undefined;
  }
  export type Outcome = 'refused' | 'unknown';
  export type Overlap = 'skip' | 'queue' | 'allow';
  export interface Page {
    readonly rows: readonly Row[];
    readonly revision: number;
    readonly age: number;
    readonly next: Uint8Array | undefined;
  }
  export interface ParseEntriesOptions extends AbortOptions {
    readonly format?: EntryFormat | undefined;
    readonly encoding?: string | undefined;
    readonly ignoreFields?: readonly string[] | undefined;
    readonly ttlUnit?: 'ms' | 's' | undefined;
  }
  export interface PeekOptions extends AbortOptions {
    limit?: number | undefined;
    after?: number | undefined;
  }
  export interface Permit extends Held {
    release: (options?: AbortOptions) => Promise<void>;
  }
  export interface PolicyOperations {
    authorize: (peer: PeerId | string, options?: ChangeOptions) => Promise<void>;
    deauthorize: (peer: PeerId | string, options?: ChangeOptions) => Promise<void>;
    setRole: (peer: PeerId | string, role: Role | 'default', options?: RoleOptions) => Promise<void>;
    cancelMerge: (clusterId: string, options?: ChangeOptions) => Promise<void>;
  }
  export interface Pool extends AsyncDisposable, PoolRestoreOperations {
    readonly name: string;
    open: (name: string, options?: PoolOpenOptions) => Promise<Client>;
    client: (name: string, options?: PoolClientOptions) => Promise<Client>;
    work: (work: string, run: PoolWorkFunction, options?: PoolWorkOptions) => Promise<PoolWorker>;
    isEncrypted: (name?: string) => boolean;
    find: (name: string, options?: AbortOptions) => Promise<PoolPlacement | undefined>;
    list: (options?: PoolListOptions) => Promise<PoolPlacement[]>;
    delete: (name: string, options?: PoolDeleteOptions) => Promise<boolean>;
    drain: (node: PeerId | string, options?: PoolDrainOptions) => Promise<void>;
    drained: (node: PeerId | string, options?: ReadyOptions) => Promise<void>;
    leave: (options?: ReadyOptions) => Promise<void>;
    ready: (options?: ReadyOptions) => Promise<void>;
    backup: (options?: PoolBackupOptions) => Promise<PoolBackupProgress>;
    status: (options?: AbortOptions) => Promise<PoolStatus>;
    close: () => Promise<void>;
  }
  export interface PoolAdoptOptions extends AbortOptions {
    missingStayOff?: boolean | undefined;
    maxLeaseWait?: Duration | undefined;
    countTime?: boolean | undefined;
    onProgress?: ((progress: PoolAdoptProgress) => void) | undefined;
  }
  export interface PoolAdoptProgress {
    readonly name: string;
    readonly step: 'sending' | 'closing' | 'leases' | 'copying' | 'backup' | 'done';
    readonly bytes?: number | undefined;
    readonly total?: number | undefined;
    readonly waitMs?: number | undefined;
    readonly result?: PoolRestoreResult | undefined;
    readonly done?: number | undefined;
    readonly count?: number | undefined;
  }
  export interface PoolAdopted {
    readonly name: string;
    readonly clusterId: string;
    readonly backup?: PoolBackupOrigin | undefined;
    readonly countedMs?: number | undefined;
    readonly backedUp?: boolean | undefined;
  }
  export interface PoolBackupOptions extends AbortOptions {
    onProgress?: ((progress: PoolBackupProgress) => void) | undefined;
  }
  export interface PoolBackupOrigin {
    readonly namespace: string;
    readonly clusterId: string;
    readonly createdAt: string;
    readonly revision?: number | undefined;
  }
  export interface PoolBackupProgress {
    readonly total: number;
    readonly done: number;
    readonly failed: number;
  }
  export interface PoolClientOptions extends Pick<ClientOptions, 'preset' | 'timeouts' | 'accessToken'>, AbortOptions {
  }
  export interface PoolDeleteOptions extends AbortOptions {
    force?: boolean | undefined;
  }
  export interface PoolDirectoryOptions extends Pick<JoinOptions, 'bootstrap' | 'preset' | 'timeouts'> {
    admission?: 'open' | 'key' | 'allow-list' | undefined;
    clusterId?: string | undefined;
  }
  export interface PoolDrainOptions extends AbortOptions {
    cancel?: boolean | undefined;
  }
  export interface PoolListOptions extends AbortOptions {
    after?: string | undefined;
    limit?: number | undefined;
  }
  export interface PoolNamespaceOptions extends PoolNamespaceSettings, Pick<JoinOptions, 'timeouts' | 'snapshots' | 'limits' | 'history' | 'leaseReads' | 'encryptionKey' | 'encryptAtRest'> {
  }
  export interface PoolNamespaceSettings {
    quota?: QuotaOptions | undefined;
    preset?: Preset | undefined;
  }
  export interface PoolNode {
    readonly peer: string;
    readonly name?: string | undefined;
    readonly zone?: string | undefined;
    readonly state: 'up' | 'down' | 'lost';
    readonly draining: boolean;
    readonly copies: number;
    readonly disk?: {
      readonly state: DiskStats['state'];
      readonly freeBytes: number;
      readonly reserveBytes: number;
    } | undefined;
    readonly diskStalled?: boolean | undefined;
    readonly failedCopies?: number | undefined;
    readonly failure?: string | undefined;
  }
  export interface PoolOpenOptions extends PoolNamespaceSettings, AbortOptions {
    create?: boolean | undefined;
  }
  export interface PoolOptions extends AbortOptions {
    replicas?: number | undefined;
    zone?: string | undefined;
    repairAfter?: Duration | undefined;
    hosts?: boolean | undefined;
    optional?: boolean | undefined;
    encryptionKey?: JoinOptions['encryptionKey'];
    directory?: PoolDirectoryOptions | undefined;
    backups?: BackupOptions | undefined;
    namespaces?: PoolNamespaceOptions | ((name: string) => PoolNamespaceOptions) | undefined;
  }
  export interface PoolPlacement {
    readonly name: string;
    readonly namespace: string;
    readonly state: 'creating' | 'ready' | 'deleting';
    readonly clusterId?: string | undefined;
    readonly nodes: readonly string[];
    readonly leaving: readonly string[];
    readonly moving: boolean;
    readonly restoring?: boolean | undefined;
  }
  export interface PoolRecoverOptions extends PoolAdoptOptions {
    force?: boolean | undefined;
  }
  export interface PoolRestoreAllOptions extends PoolAdoptOptions, Pick<PoolRestoreOptions, 'replace'> {
    from: string;
    names?: readonly string[] | undefined;
  }
  export interface PoolRestoreOperations {
    restore: (name: string, options: PoolRestoreOptions) => Promise<PoolAdopted>;
    restoreAll: (options: PoolRestoreAllOptions) => Promise<PoolRestoreResult[]>;
    recover: (name: string, options?: PoolRecoverOptions) => Promise<PoolAdopted>;
    cancelRestore: (name: string, options?: AbortOptions) => Promise<boolean>;
  }
  export interface PoolRestoreOptions extends PoolAdoptOptions {
    from: string | AsyncIterable<Uint8Array>;
    backup?: string | undefined;
    clusterId?: string | undefined;
    replace?: boolean | undefined;
  }
  export type PoolRestoreResult = (PoolAdopted & {
    readonly outcome: 'restored' | 'skipped';
  }) | {
    readonly name: string;
    readonly outcome: 'deleted';
  } | {
    readonly name: string;
    readonly outcome: 'failed';
    readonly error: Error;
  };
  export interface PoolStatus {
    readonly name: string;
    readonly replicas: number;
    readonly planner?: string | undefined;
    readonly nodes: readonly PoolNode[];
    readonly namespaces: number;
    readonly lacking: ReadonlyArray<{
      readonly name: string;
      readonly copies: number;
      readonly hasMajority: boolean;
    }>;
    readonly lackingCount: number;
    readonly moves: ReadonlyArray<{
      readonly name: string;
      readonly from: readonly string[];
      readonly to: readonly string[];
    }>;
    readonly moveCount: number;
    readonly backups?: {
      readonly behind: readonly string[];
      readonly behindCount: number;
    } | undefined;
    readonly alarms: readonly string[];
  }
  export type PoolWorkFunction = (tenant: Client, name: string, signal: AbortSignal) => unknown;
  export interface PoolWorkOptions extends AbortOptions {
    onError?: ((error: Error, name: string) => unknown) | undefined;
    ttl?: Duration | undefined;
    grace?: Duration | undefined;
  }
  export interface PoolWorker extends AsyncDisposable {
    names: () => string[];
    close: () => Promise<void>;
  }
  export interface PopOptions extends AbortOptions {
    visibility?: Duration | undefined;
    wait?: Duration | undefined;
    limit?: number | undefined;
    worker?: string | undefined;
  }
  export type Preset = 'local' | 'regional' | 'global';
  export class ProtocolVersionError extends RaftMeshError {
    static readonly name: string;
  }
  export interface PurgeOptions extends WriteOptions {
    states?: readonly QueueState[] | undefined;
  }
  export interface PushOptions extends ItemOptions, WriteOptions {
  }
  export interface Pushed {
    readonly sequence: number;
    readonly fresh: boolean;
  }
  class Queue {
    readonly name: string;
    readonly deadLetters: DeadLetters;
    readonly taken: TakenItems;
    readonly finished: FinishedItems;
    push(value: Value, options?: PushOptions): Promise<Pushed>;
    pushMany(items: readonly NewItem[], options?: WriteOptions): Promise<Pushed[]>;
    pop(options?: PopOptions): Promise<QueueItem[]>;
    consume(handler: (item: QueueItem) => unknown, options?: ConsumeOptions): Promise<void>;
    get(item: ItemName, options?: GetItemOptions): Promise<QueueItemStatus | undefined>;
    result(item: ItemName, options?: AbortOptions): Promise<Uint8Array | undefined>;
    peek(options?: PeekOptions): Promise<QueueEntry[]>;
    list(state: QueueState, options?: PeekOptions): Promise<QueueEntryDetails[]>;
    counts(options?: AbortOptions): Promise<QueueCounts>;
    settings(options?: AbortOptions): Promise<QueueSettings>;
    configure(settings: Changes<Removable<Omit<QueueSettings, 'keep' | 'keepDead'> & Record<'keep' | 'keepDead', KeepSetting<Duration>>>>, options?: WriteOptions): Promise<void>;
    limits(options?: AbortOptions): Promise<QueueLimits>;
    setLimits(limits: Changes<Removable<Omit<QueueLimits, 'period'> & {
      period: Duration;
    }>>, options?: WriteOptions): Promise<void>;
    pause(options?: WriteOptions): Promise<void>;
    resume(options?: WriteOptions): Promise<void>;
    remove(item: ItemName, options?: ChangeItemOptions): Promise<boolean>;
    promote(item: ItemName, options?: ChangeItemOptions): Promise<boolean>;
    promoteAll(options?: WriteOptions): Promise<number>;
    purge(options?: PurgeOptions): Promise<number>;
    delete(options?: WriteOptions): Promise<number>;
  }
  export type { Queue };
  export interface QueueCounts {
    readonly ready: number;
    readonly taken: number;
    readonly dead: number;
    readonly delayed: number;
    readonly blocked?: number | undefined;
    readonly heldKeys?: number | undefined;
    readonly paused: boolean;
    readonly done?: number | undefined;
    readonly unattendedFor?: number | undefined;
    readonly oldestReadyFor?: number | undefined;
  }
  export interface QueueEntry {
    readonly sequence: number;
    readonly id: string | undefined;
    readonly value: Uint8Array;
    readonly attempts: number;
  }
  export interface QueueEntryDetails extends QueueEntry {
    readonly state: QueueState;
    readonly priority: number;
    readonly errors: readonly QueueFailure[];
    readonly key?: string | undefined;
    readonly pendingId?: string | undefined;
    readonly behind?: number | undefined;
    readonly dueIn: number | undefined;
    readonly holder?: string | undefined;
    readonly age?: number | undefined;
    readonly progress?: unknown;
    readonly pushedAt?: number | undefined;
    readonly readyAt?: number | undefined;
    readonly startedAt?: number | undefined;
    readonly diedAt?: number | undefined;
  }
  export interface QueueFailure {
    readonly attempt: number;
    readonly message: string;
    readonly time: number | undefined;
    readonly worker: string | undefined;
    readonly expired: boolean;
    readonly stack?: string | undefined;
  }
  export interface QueueItem extends QueueEntry {
    readonly queue: string;
    readonly key?: string | undefined;
    readonly errors: readonly QueueFailure[];
    readonly token: number;
    readonly signal: AbortSignal;
    ack: (options?: AckOptions) => Promise<void>;
    progress: (progress: unknown) => void;
    extend: (options?: AbortOptions) => Promise<void>;
    release: (options?: ReleaseOptions) => Promise<void>;
    fail: (error: unknown, options?: FailOptions) => Promise<void>;
  }
  export interface QueueItemStatus extends Omit<QueueEntryDetails, 'state'> {
    readonly state: QueueState | 'done';
    readonly result?: Uint8Array | undefined;
    readonly dropped?: DropReason | undefined;
    readonly finishedAt?: number | undefined;
    readonly place?: number | undefined;
  }
  export interface QueueLimits {
    readonly concurrency: number;
    readonly rate: number;
    readonly period: number;
  }
  export type QueueOperation = ({
    type: 'push';
    queue: string;
    value: Value;
  } & ItemOptions) | {
    type: 'ack';
    item: {
      readonly queue: string;
      readonly token: number;
      readonly sequence: number;
    };
    result?: Value | undefined;
  };
  export interface QueueSettings {
    readonly maxAttempts: number;
    readonly maxLength: number;
    readonly dedupe: number;
    readonly keep?: KeepSetting | undefined;
    readonly maxExpiries?: number | undefined;
    readonly keepDead?: KeepSetting | undefined;
  }
  export type QueueState = 'ready' | 'delayed' | 'taken' | 'dead';
  export class QuotaExceededError extends TooLargeError {
    static readonly name: string;
  }
  export interface QuotaOperations {
    setQuota: (limits: QuotaOptions, options?: AbortOptions) => Promise<void>;
    quota: (options?: AbortOptions) => Promise<QuotaStatus>;
  }
  export interface QuotaOptions {
    bytes?: Size | undefined;
    keys?: number | undefined;
  }
  export interface QuotaStatus {
    readonly limits: {
      readonly bytes?: number | undefined;
      readonly keys?: number | undefined;
    };
    readonly usage?: {
      readonly bytes: number;
      readonly keys: number;
    } | undefined;
    readonly counting: boolean;
  }
  export interface Raft extends TypedEventTarget<RaftEvents> {
    readonly failure: Error | undefined;
    join: (namespace: string, options?: JoinOptions) => Promise<Cluster>;
    client: (namespace: string, options?: ClientOptions) => Client;
    drain: (options?: DrainOptions) => Promise<Drained>;
    readonly isDraining: boolean;
    leaveAll: (options?: LeaveOptions) => Promise<void>;
    dropData: (namespace: string) => Promise<void>;
    isDeleted: (namespace: string) => boolean;
    namespaces: () => string[];
    joined: (namespace: string) => Cluster | undefined;
    clientFor: (principal: PeerId | string, namespace: string) => Client;
    compact: (options?: CompactOptions) => Promise<Compacted>;
    stats: () => NodeStats;
  }
  export interface RaftComponents {
    readonly peerId: PeerId;
    readonly privateKey: PrivateKey;
    readonly registrar: Registrar;
    readonly connectionManager: ConnectionManager;
    readonly upgrader: Pick<Upgrader, 'getConnectionEncrypters' | 'getStreamMuxers'>;
    readonly addressManager: AddressManager;
    readonly peerStore: PeerStore;
    readonly contentRouting: ContentRouting;
    readonly peerRouting: PeerRouting;
    readonly events: TypedEventTarget<Libp2pEvents>;
    readonly logger: ComponentLogger;
    readonly metrics?: Metrics | undefined;
  }
  export interface RaftEvents {
    'failed': CustomEvent<Error>;
    'name': CustomEvent<{
      peer: PeerId;
      name: string;
      addresses: Multiaddr[];
    }>;
  }
  export interface RaftInit {
    name?: string | undefined;
    logger?: Logger | undefined;
    limits?: NodeLimitOptions | undefined;
    dataDir?: string | undefined;
    store?: NodeStore | undefined;
    diskReserve?: Size | undefined;
    advertise?: number | undefined;
    balanceLeaders?: boolean | undefined;
    patchLibp2p?: boolean | undefined;
    entryPoints?: (() => readonly EntryPoint[]) | undefined;
    operatorToken?: string | undefined;
  }
  export class RaftMeshError extends Error {
    static readonly name: string;
    readonly outcome: Outcome;
    constructor(message: string, options?: ErrorOptions);
  }
  export interface RaftNode extends AsyncDisposable, TypedEventTarget<RaftNodeEvents> {
    readonly libp2p: Libp2p<ServiceMap & {
      raft: Raft;
    }>;
    readonly raft: Raft;
    readonly peerId: PeerId;
    addresses: () => Multiaddr[];
    bootstrap: () => BootstrapStatus[];
    join: Raft['join'];
    client: Raft['client'];
    compact: Raft['compact'];
    pool: (name: string, options?: PoolOptions) => Promise<Pool>;
    pools: () => Pool[];
    serveHttp: (options?: HttpServerOptions) => Promise<HttpServer>;
    stop: (options?: StopOptions) => Promise<void>;
    safeToStop: (options?: AbortOptions) => Promise<StopCheck>;
    shutdown: (options?: ShutdownOptions) => Promise<Drained>;
    isReady: () => boolean;
  }
  export interface RaftNodeEvents extends RaftEvents {
    'bootstrap': CustomEvent<BootstrapStatus>;
  }
  export interface ReadOptions extends AbortOptions {
    consistency?: Consistency | undefined;
    maxAge?: Duration | undefined;
    barrier?: boolean | Duration | undefined;
    peer?: PeerId | Multiaddr | string | undefined;
  }
  export interface ReadResult {
    readonly row: Row | undefined;
    readonly revision: number;
    readonly age: number;
  }
  export interface ReadRowOptions extends ReadOptions {
    ttls?: boolean | undefined;
  }
  export interface ReadyOptions extends AbortOptions {
    timeout?: Duration | undefined;
    onProgress?: ((missing: string) => void) | undefined;
  }
  export interface Recipes {
    lock: (name: string, options?: LockOptions) => Promise<Lock>;
    tryLock: (name: string, options?: LeaseOptions) => Promise<Lock | undefined>;
    semaphore: (name: string, permits: number) => Semaphore;
    election: (name: string) => Election;
    namedBarrier: (name: string) => NamedBarrier;
    doubleBarrier: (name: string, count: number) => DoubleBarrier;
    queue: (name: string) => Queue;
    config: (project: string, options?: ConfigOptions) => Config;
    eventLog: (name: string, options?: EventLogOptions) => EventLog;
    json: <T = unknown, Input = T>(schema?: StandardSchema<Input, T>) => JsonView<T, Input>;
    readonly cron: CronApi;
  }
  export interface RelayOptions {
    encryptionKey?: Secret | KeyRingInit | KeyRing | undefined;
    open?: boolean | undefined;
    maxCircuits?: number | undefined;
    maxReservations?: number | undefined;
  }
  export interface RelayStats {
    readonly circuits: number;
    readonly reservations: number;
    readonly bytes: number;
    readonly refusedForKey: number;
    readonly refusedAtLimit: number;
  }
  export interface RelayedLink {
    readonly between: readonly [
      string,
      string
    ];
    readonly relay: string;
    readonly spares: readonly string[];
  }
  export interface ReleaseOptions extends AbortOptions {
    untried?: boolean | undefined;
    delay?: Duration | undefined;
  }
  export interface RemoteMembers {
    readonly clusterId: string;
    readonly leader?: PeerId | undefined;
    readonly term: number;
    readonly configurationIndex: number;
    readonly provisional: boolean;
    readonly members: ReadonlyArray<{
      peer: PeerId;
      name?: string | undefined;
      incarnation: string;
      voter: boolean;
      addresses: Multiaddr[];
    }>;
  }
  export type Removable<T> = {
    [K in keyof T]: T[K] | null;
  };
  export type RemovableOptions<T> = {
    [K in keyof T]: K extends 'retries' ? {
      [R in keyof Retries]: Retries[R] | null;
    } | null | undefined : undefined extends T[K] ? T[K] | null : T[K];
  };
  export class RemovedError extends MembershipError {
    static readonly name: string;
  }
  export interface RestoreOptions extends AbortOptions {
    readonly dataDir: string;
    readonly namespace: string;
    readonly encryptionKey?: JoinOptions['encryptionKey'];
    readonly countTime?: boolean | undefined;
  }
  export interface Restored {
    readonly clusterId: string;
    readonly header: BackupHeader;
    readonly countedMs: number;
  }
  export interface Retries {
    readonly max?: number | undefined;
    readonly backoff?: Duration | undefined;
    readonly maxBackoff?: Duration | undefined;
  }
  export interface RetryOptions {
    delay?: Duration | undefined;
    maxDelay?: Duration | undefined;
    jitter?: number | undefined;
  }
  export type Role = 'none' | 'read' | 'write' | 'admin';
  export interface RoleOptions extends ChangeOptions {
    prefix?: Key | undefined;
    queue?: string | undefined;
    lock?: string | undefined;
    log?: string | undefined;
    config?: string | undefined;
    cron?: true | undefined;
  }
  export interface Row {
    readonly key: Uint8Array;
    readonly value: Uint8Array;
    readonly createRevision: number;
    readonly modRevision: number;
    readonly version: number;
    readonly lease: number;
    readonly ttl?: number | undefined;
  }
  export interface Run {
    readonly job: string;
    readonly tick: Date;
    readonly state: RunState;
    readonly attempt: number;
    readonly worker: number | undefined;
    readonly claimedAt: Date | undefined;
    readonly startedAt: Date | undefined;
    readonly endedAt: Date | undefined;
    readonly error: string | undefined;
  }
  export interface RunContext {
    readonly job: string;
    readonly tick: Date;
    readonly attempt: number;
    readonly token: number;
    readonly data: Uint8Array;
    readonly signal: AbortSignal;
  }
  export type RunHandler = (run: RunContext) => unknown;
  export interface RunOptions extends LeaseOptions {
    readonly concurrency?: number | undefined;
  }
  export type RunState = 'waiting' | 'claimed' | 'running' | 'done' | 'failed' | 'lost';
  export interface ScanOptions extends ReadRowOptions, KeyRange {
    after?: Key | undefined;
    limit?: number | undefined;
    keysOnly?: boolean | undefined;
    reverse?: boolean | undefined;
  }
  export type Schedule = string | {
    readonly every: Duration;
  } | {
    readonly at: Date | number | string;
  };
  export interface SchemaIssue {
    readonly message: string;
    readonly path?: ReadonlyArray<PropertyKey | {
      readonly key: PropertyKey;
    }> | undefined;
  }
  export type SchemaResult<Output> = {
    readonly value: Output;
    readonly issues?: undefined;
  } | {
    readonly issues: readonly SchemaIssue[];
  };
  export type Secret = Uint8Array | string;
  export interface Semaphore {
    readonly name: string;
    readonly permits: number;
    acquire: (options?: TurnOptions) => Promise<Permit>;
    tryAcquire: (options?: LeaseOptions) => Promise<Permit | undefined>;
  }
  export interface Session extends KeyValue, Pick<Recipes, 'config' | 'eventLog'>, AsyncDisposable {
    readonly id: number;
    readonly signal: AbortSignal;
    json: <T = unknown, Input = T>(schema?: StandardSchema<Input, T>) => JsonKeyValue<T, Input>;
    close: (options?: AbortOptions) => Promise<void>;
  }
  export interface SessionCommandOptions extends AbortOptions {
    timeout?: Duration | undefined;
    needsVersion?: number | undefined;
  }
  export class SessionExpiredError extends RaftMeshError {
    readonly outcome: Outcome;
    static readonly name: string;
    constructor(message: string, outcome?: Outcome, options?: ErrorOptions);
  }
  export interface SessionOptions extends AbortOptions {
    ttl?: Duration | undefined;
  }
  export interface SetAside {
    readonly clusterId: string;
    readonly incarnation: string;
    readonly at: number;
    readonly reason: string;
  }
  export interface SetOptions extends WriteOptions {
    version?: number | undefined;
    lease?: number | undefined;
    ttl?: Duration | undefined;
  }
  export interface ShutdownOptions extends DrainOptions, StopOptions {
  }
  export type Size = number | string;
  export interface Skip {
    readonly reason: SkipReason;
    readonly from: Date;
    readonly to: Date;
    readonly count: number | undefined;
    readonly paused?: true | undefined;
  }
  export type SkipReason = 'busy' | 'full' | 'late' | 'missed';
  export interface SnapshotContext {
    readonly version: number;
  }
  export interface SnapshotMeta {
    readonly index: number;
    readonly term: number;
    readonly time: number;
    readonly configuration: Configuration;
    readonly configurationIndex: number;
    readonly version?: number | undefined;
  }
  export interface SnapshotOptions {
    interval?: Duration | undefined;
    threshold?: number | undefined;
    trailing?: number | undefined;
    retain?: number | undefined;
  }
  export interface SplitConflict {
    readonly key: Uint8Array;
    readonly own: Uint8Array;
    readonly other: Uint8Array;
  }
  export type SplitFunction = (conflict: SplitConflict) => Uint8Array | undefined | Promise<Uint8Array | undefined>;
  export interface StandardSchema<Input = unknown, Output = Input> {
    readonly '~standard': {
      readonly version: 1;
      readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
      readonly types?: {
        readonly input: Input;
        readonly output: Output;
      } | undefined;
    };
  }
  export interface StateMachine {
    readonly isExactlyOnce?: boolean | undefined;
    apply: (commands: readonly Command[]) => Uint8Array[] | Promise<Uint8Array[]>;
    snapshot: (context?: any) => AsyncIterable<Uint8Array>;
    restore: (source: AsyncIterable<Uint8Array>, meta: SnapshotMeta) => Promise<void>;
    appliedIndex?: (() => Promise<number>) | undefined;
    reset?: (() => Promise<void>) | undefined;
    digest?: (() => Uint8Array | string | Promise<Uint8Array | string>) | undefined;
    close?: (() => Promise<void>) | undefined;
  }
  export interface StopCheck {
    readonly ok: boolean;
    readonly reasons: Readonly<Record<string, string>>;
  }
  export interface StopOptions {
    leave?: boolean | undefined;
    onProgress?: ((missing: string) => void) | undefined;
  }
  export class StoreCorruptError extends RaftMeshError {
    static readonly name: string;
  }
  export class StoreIOError extends RaftMeshError {
    static readonly name: string;
  }
  export class StoreIdentityError extends RaftMeshError {
    static readonly name: string;
  }
  export class StoreInUseError extends RaftMeshError {
    static readonly name: string;
  }
  export class StorePermissionError extends InvalidArgumentError {
    static readonly name: string;
  }
  export class StorePoisonedError extends RaftMeshError {
    static readonly name: string;
    readonly outcome: 'unknown';
  }
  export interface StoredBackup extends BackupName {
    readonly bytes: number;
    readonly path: string;
  }
  export interface Subscription extends AsyncDisposable {
    close: () => Promise<void>;
    readonly closed: Promise<void>;
  }
  export interface TakenItems {
    ack: (token: number, sequences: readonly number[], options?: AckOptions & WriteOptions) => Promise<number>;
    progress: (token: number, sequence: number, progress: unknown, options?: WriteOptions) => Promise<void>;
    release: (token: number, sequences: readonly number[], options?: ReleaseOptions & WriteOptions) => Promise<number>;
    fail: (token: number, sequence: number, error: unknown, options?: FailOptions & WriteOptions) => Promise<void>;
  }
  export interface TimeoutOptions {
    heartbeat?: Duration | undefined;
    election?: Duration | undefined;
    request?: Duration | undefined;
  }
  export class TooLargeError extends InvalidArgumentError {
    static readonly name: string;
  }
  export class TooManyOpenFilesError extends RaftMeshError {
    static readonly name: string;
  }
  export interface Touched extends Written {
    readonly touched: boolean;
  }
  export interface TurnOptions extends LeaseOptions {
    wait?: Duration | undefined;
  }
  export interface Txn {
    compare?: readonly Comparison[] | undefined;
    then?: readonly TxnOperation[] | undefined;
    else?: readonly TxnOperation[] | undefined;
  }
  export type TxnOperation = Exclude<BatchOperation, {
    type: 'set';
  }> | QueueOperation | {
    type: 'set';
    key: Key;
    value: Value;
    lease?: number | undefined;
    ttl?: Duration | undefined;
    keepTtl?: boolean | undefined;
  } | {
    type: 'get';
    key: Key;
  } | {
    type: 'touch';
    key: Key;
    ttl: Duration;
  } | ({
    type: 'scan';
    limit?: number | undefined;
    keysOnly?: boolean | undefined;
  } & KeyRange) | ({
    type: 'count';
    limit?: number | undefined;
  } & KeyRange) | ({
    type: 'deleteRange';
    all?: boolean | undefined;
    limit?: number | undefined;
  } & KeyRange) | {
    type: 'append';
    prefix: Key;
    value: Value;
    lease?: number | undefined;
  };
  export type TxnOperationResult = {
    readonly type: 'push';
    readonly sequence: number;
    readonly fresh: boolean;
  } | {
    readonly type: 'ack';
  } | {
    readonly type: 'set';
  } | {
    readonly type: 'increment';
    readonly value: number;
    readonly ttl?: number | undefined;
  } | {
    readonly type: 'touch';
    readonly touched: boolean;
  } | {
    readonly type: 'scan';
    readonly rows: readonly Row[];
    readonly more: boolean;
  } | {
    readonly type: 'count';
    readonly count: number;
  } | {
    readonly type: 'delete' | 'deleteRange';
    readonly deleted: number;
  } | {
    readonly type: 'get';
    readonly row: Row | undefined;
  } | {
    readonly type: 'append';
    readonly key: Uint8Array;
  };
  export interface TxnResult extends Written {
    readonly succeeded: boolean;
    readonly results: readonly TxnOperationResult[];
  }
  export class UnavailableError extends RaftMeshError {
    static readonly name: string;
    readonly code?: string | undefined;
  }
  export class UnknownNamespaceError extends RaftMeshError {
    static readonly name: string;
  }
  export class UnknownOutcomeError extends RaftMeshError {
    static readonly name: string;
    readonly outcome: 'unknown';
  }
  export type Value = string | Uint8Array;
  export interface Verification {
    readonly index: number;
    readonly ok: boolean;
    readonly members: readonly VerifiedMember[];
  }
  export interface VerifiedMember {
    readonly peer: string;
    readonly result: 'equal' | 'differs' | 'disputed' | 'no-digest' | 'no-response';
    readonly digest?: string | undefined;
    readonly copy?: 'unconfirmed' | 'replaces-party' | undefined;
  }
  export interface VerifyOperations {
    verify: (options?: VerifyOptions) => Promise<Verification>;
  }
  export interface VerifyOptions extends AbortOptions {
    timeout?: Duration | undefined;
  }
  export interface VoteResult {
    readonly voter: boolean;
    readonly reason?: string | undefined;
  }
  export interface Watch extends AsyncIterableIterator<WatchEvent>, AsyncDisposable {
    readonly revision: number;
    nextBatch: () => Promise<readonly WatchEvent[]>;
  }
  export type WatchEvent = {
    readonly type: 'set';
    readonly revision: number;
    readonly key: Uint8Array;
    readonly row: Row;
  } | {
    readonly type: 'delete';
    readonly revision: number;
    readonly key: Uint8Array;
    readonly row?: undefined;
  };
  export interface WatchOptions extends AbortOptions, KeyRange {
    revision?: number | undefined;
  }
  export interface WriteOptions extends AbortOptions {
    forward?: boolean | undefined;
    peer?: PeerId | Multiaddr | string | undefined;
  }
  export interface Written {
    readonly revision: number;
  }
  export function createNode(options?: CreateNodeOptions): Promise<RaftNode>;
  export function generateEncryptionKey(): string;
  export function importEntries(target: Pick<KeyValue, 'batch'>, entries: AsyncIterable<EntryToImport>, options?: ImportOptions): Promise<number>;
  export function migrateNode(options: MigrateOptions): Promise<Migrated>;
  export function migrationReport(options: MigrationReportOptions): Promise<MigrationReport>;
  export function openBackups(place: string, options?: OpenBackupsOptions): Backups;
  export function openCommandSession(group: CommandTarget, options?: AbortOptions): Promise<CommandSession>;
  export function openNodeStore(dataDir: string, options?: NodeStoreOptions): Promise<NodeStore>;
  export function parseEntries(source: AsyncIterable<Uint8Array | string>, options?: ParseEntriesOptions): AsyncGenerator<ImportedEntry>;
  export const presets: Readonly<Record<Preset, Readonly<Record<keyof TimeoutOptions, number>>>>;
  export function raft(init?: RaftInit): (components: RaftComponents) => Raft;
  export function restoreGroup(source: AsyncIterable<Uint8Array>, options: RestoreOptions): Promise<Restored>;
}

declare module 'raftmesh/express-rate-limit' {
  import { KeyValue } from 'raftmesh';
  export {};
  export class RaftmeshRateLimitStore {
    readonly localKeys = false;
    readonly prefix: string;
    constructor(handle: KeyValue, options?: RaftmeshRateLimitStoreOptions);
    init(options: {
      readonly windowMs: number;
      readonly skipFailedRequests?: boolean;
      readonly skipSuccessfulRequests?: boolean;
    }): void;
    increment(key: string): Promise<RateLimitHits>;
    decrement(key: string): Promise<void>;
    get(key: string): Promise<RateLimitHits | undefined>;
    resetKey(key: string): Promise<void>;
    resetAll(): Promise<void>;
  }
  export interface RaftmeshRateLimitStoreOptions {
    readonly prefix?: string | undefined;
  }
  export interface RateLimitHits {
    totalHits: number;
    resetTime: Date;
  }
}

declare module 'raftmesh/express-session' {
  import type { EventEmitter } from 'node:events';
  import { KeyValue } from 'raftmesh';
  export {};
  export class RaftmeshSessionStore extends EventEmitter {
    constructor(handle: KeyValue, options?: RaftmeshSessionStoreOptions);
    get<Session = Record<string, unknown>>(id: string, callback: SessionCallback<Session | null>): void;
    set(id: string, session: object, callback?: SessionCallback): void;
    compareAndSet(id: string, expectedGeneration: string, session: object, callback?: SessionCallback): void;
    touch(id: string, session: object, callback?: SessionCallback): void;
    destroy(id: string, callback?: SessionCallback): void;
    all<Session = Record<string, unknown>>(callback: SessionCallback<Session[]>): void;
    length(callback: SessionCallback<number>): void;
    clear(callback?: SessionCallback): void;
    regenerate(request: object, callback?: SessionCallback): void;
    load<Session = Record<string, unknown>>(id: string, callback: SessionCallback<Session>): void;
    createSession<Session = Record<string, unknown>>(request: object, data: object): Session;
  }
  export interface RaftmeshSessionStoreOptions {
    readonly prefix?: string | undefined;
    readonly ttl?: string | undefined;
  }
  export type SessionCallback<Result = undefined> = (error: Error | null, result?: Result) => void;
}

declare module 'raftmesh/gateway' {
  import type { IncomingMessage } from 'node:http';
  import type { ServerResponse } from 'node:http';
  import { GatewayLimits } from 'raftmesh';
  import { GatewayOptions } from 'raftmesh';
  import { HttpServer } from 'raftmesh';
  import { HttpServerOptions } from 'raftmesh';
  import { RaftNode } from 'raftmesh';
  export {};
  export interface Gateway extends AsyncDisposable {
    readonly listener: (request: IncomingMessage, response: ServerResponse) => void;
    readonly fetch: (request: Request, bindings?: {
      readonly incoming?: IncomingMessage | undefined;
    }) => Promise<Response>;
    close: () => void;
  }
  export { GatewayLimits };
  export type GatewayNode = Pick<RaftNode, 'raft' | 'peerId' | 'addresses'> & Partial<Pick<RaftNode, 'pools'>>;
  export { GatewayOptions };
  export { HttpServer };
  export { HttpServerOptions };
  export function gateway(node: GatewayNode, options?: GatewayOptions): Gateway;
  export function serveHttp(node: GatewayNode, given?: HttpServerOptions): Promise<HttpServer>;
}

declare module 'raftmesh/keyv' {
  import type { EventEmitter } from 'node:events';
  import { KeyValue } from 'raftmesh';
  export {};
  export class RaftmeshStore extends EventEmitter {
    readonly opts: {
      dialect: string;
    };
    constructor(handle: KeyValue, options?: RaftmeshStoreOptions);
    get namespace(): string | undefined;
    set namespace(namespace: string | undefined);
    get<Value = string>(key: string): Promise<Value | undefined>;
    getMany<Value = string>(keys: readonly string[]): Promise<Array<Value | undefined>>;
    has(key: string): Promise<boolean>;
    hasMany(keys: readonly string[]): Promise<boolean[]>;
    set(key: string, value: string, ttl?: number): Promise<boolean>;
    setMany(entries: ReadonlyArray<{
      key: string;
      value: unknown;
      ttl?: number | undefined;
      expires?: number | undefined;
    }>): Promise<boolean[]>;
    setMany(entries: ReadonlyArray<{
      key: string;
      value: unknown;
      ttl?: number | undefined;
    }>): Promise<void>;
    delete(key: string): Promise<boolean>;
    deleteMany(keys: readonly string[]): Promise<boolean[]>;
    deleteMany(keys: string[]): Promise<boolean>;
    clear(): Promise<void>;
    iterator<Value = string>(): AsyncGenerator<[
      string,
      Awaited<Value>
    ], void>;
  }
  export interface RaftmeshStoreOptions {
    readonly prefix?: string | undefined;
    readonly throwOnErrors?: boolean | undefined;
  }
}

declare module 'raftmesh/nestjs' {
  import type { DynamicModule } from '@nestjs/common';
  import type { FactoryProvider } from '@nestjs/common';
  import { ClientOptions } from 'raftmesh';
  import { CreateNodeOptions } from 'raftmesh';
  import { DrainOptions } from 'raftmesh';
  import { Duration } from 'raftmesh';
  import { JobOptions } from 'raftmesh';
  import { JoinOptions } from 'raftmesh';
  import { JsonConsumeOptions } from 'raftmesh';
  import { Queue } from 'raftmesh';
  import { RunOptions } from 'raftmesh';
  import { StandardSchema } from 'raftmesh';
  import { StopOptions } from 'raftmesh';
  export {};
  export function CronHandler(name: string, options: CronHandlerOptions): MethodDecorator;
  export interface CronHandlerOptions extends Omit<JobOptions, 'data' | 'paused'>, Pick<RunOptions, 'concurrency' | 'ttl'> {
  }
  export interface HealthOptions {
    timeout?: Duration | undefined;
  }
  export function InjectRaftNode(): PropertyDecorator & ParameterDecorator;
  export function InjectRaftmesh(): PropertyDecorator & ParameterDecorator;
  export function QueueHandler<T = unknown>(name: string, options?: QueueHandlerOptions<T>): MethodDecorator;
  export interface QueueHandlerOptions<T = unknown> extends Omit<JsonConsumeOptions<T>, 'signal'> {
    schema?: StandardSchema<unknown, T> | undefined;
    bytes?: boolean | undefined;
    settings?: Parameters<Queue['configure']>[0] | undefined;
    limits?: Parameters<Queue['setLimits']>[0] | undefined;
  }
  export const RAFTMESH_HANDLE = "raftmesh:handle";
  export const RAFTMESH_NODE = "raftmesh:node";
  export type RaftmeshHealth<Key extends string = string> = Record<Key, {
    status: 'up' | 'down';
    message?: string | undefined;
  }>;
  export class RaftmeshHealthIndicator {
    isHealthy<Key extends string>(key: Key, options?: HealthOptions): Promise<RaftmeshHealth<Key>>;
  }
  export class RaftmeshModule {
    static forRoot(options: RaftmeshModuleOptions): DynamicModule;
    static forRootAsync(options: RaftmeshModuleAsyncOptions): DynamicModule;
  }
  export interface RaftmeshModuleAsyncOptions {
    imports?: DynamicModule['imports'] | undefined;
    inject?: FactoryProvider['inject'] | undefined;
    useFactory: FactoryProvider<RaftmeshModuleOptions>['useFactory'];
  }
  export interface RaftmeshModuleOptions extends DrainOptions, Pick<StopOptions, 'leave'> {
    namespace: string;
    node: CreateNodeOptions;
    spawn?: boolean | undefined;
    join?: JoinOptions | undefined;
    client?: ClientOptions | undefined;
    workers?: boolean | undefined;
  }
}

declare module 'raftmesh/node-cron' {
  import { KeyValue } from 'raftmesh';
  export {};
  export class RaftmeshCoordinator {
    constructor(handle: KeyValue, options?: RaftmeshCoordinatorOptions);
    shouldRun(run: string, ttlMs: number): Promise<boolean>;
  }
  export interface RaftmeshCoordinatorOptions {
    readonly prefix?: string | undefined;
  }
}

declare module 'raftmesh/socket.io' {
  import type { Adapter } from 'socket.io-adapter';
  import { KeyValue } from 'raftmesh';
  export {};
  export interface SocketIoAdapterOptions {
    readonly topic?: string | undefined;
    readonly onError?: ((error: Error) => void) | undefined;
  }
  export function createAdapter(handle: KeyValue, options?: SocketIoAdapterOptions): (namespace: object) => Adapter;
}

declare module 'raftmesh/spawn' {
  import type { TypedEventTarget } from '@libp2p/interface';
  import { AbortOptions } from 'raftmesh';
  import { AckOptions } from 'raftmesh';
  import { AdmissionFunction } from 'raftmesh';
  import { ApplyOptions } from 'raftmesh';
  import { AsJson } from 'raftmesh';
  import { AtRest } from 'raftmesh';
  import { BackupError } from 'raftmesh';
  import { BackupKeep } from 'raftmesh';
  import { BackupOperations } from 'raftmesh';
  import { BackupOptions } from 'raftmesh';
  import { BackupStats } from 'raftmesh';
  import { BackupStoreError } from 'raftmesh';
  import { BatchOperation } from 'raftmesh';
  import { BootstrapError } from 'raftmesh';
  import { BootstrapOptions } from 'raftmesh';
  import { BootstrapStatus } from 'raftmesh';
  import { BusyError } from 'raftmesh';
  import { BytesMirror } from 'raftmesh';
  import { CatchUpProgress } from 'raftmesh';
  import { ChangeItemOptions } from 'raftmesh';
  import { ChangeOptions } from 'raftmesh';
  import { Changes } from 'raftmesh';
  import { Client } from 'raftmesh';
  import { ClientOptions } from 'raftmesh';
  import { ClosedError } from 'raftmesh';
  import { Cluster } from 'raftmesh';
  import { ClusterEvents } from 'raftmesh';
  import { ClusterState } from 'raftmesh';
  import { ClusterStats } from 'raftmesh';
  import { CommandServerStats } from 'raftmesh';
  import { CommandSession } from 'raftmesh';
  import { CommandTarget } from 'raftmesh';
  import { CompactOptions } from 'raftmesh';
  import { CompactProgress } from 'raftmesh';
  import { Compacted } from 'raftmesh';
  import { CompactedError } from 'raftmesh';
  import { Comparison } from 'raftmesh';
  import { Complete } from 'raftmesh';
  import { Condition } from 'raftmesh';
  import { Config } from 'raftmesh';
  import { ConfigChange } from 'raftmesh';
  import { ConfigDeleteOptions } from 'raftmesh';
  import { ConfigEntry } from 'raftmesh';
  import { ConfigEvent } from 'raftmesh';
  import { ConfigList } from 'raftmesh';
  import { ConfigMetadata } from 'raftmesh';
  import { ConfigOptions } from 'raftmesh';
  import { ConfigUpdateOptions } from 'raftmesh';
  import { ConfigVersion } from 'raftmesh';
  import { ConfigWatchOptions } from 'raftmesh';
  import { ConfigWriteOptions } from 'raftmesh';
  import { ConfigWritten } from 'raftmesh';
  import { Configuration } from 'raftmesh';
  import { ConflictError } from 'raftmesh';
  import { Consistency } from 'raftmesh';
  import { ConsumeOptions } from 'raftmesh';
  import { CreateNodeOptions } from 'raftmesh';
  import { CronAddOptions } from 'raftmesh';
  import { CronApi } from 'raftmesh';
  import { CronHistoryOptions } from 'raftmesh';
  import { CronTriggerOptions } from 'raftmesh';
  import { CronUpdateOptions } from 'raftmesh';
  import { DeadLetters } from 'raftmesh';
  import { DeleteOptions } from 'raftmesh';
  import { DeleteRangeOptions } from 'raftmesh';
  import { Deleted } from 'raftmesh';
  import { DeletionOperations } from 'raftmesh';
  import { Delivery } from 'raftmesh';
  import { DiskFullError } from 'raftmesh';
  import { DiskStats } from 'raftmesh';
  import { DoubleBarrier } from 'raftmesh';
  import { DrainOptions } from 'raftmesh';
  import { Drained } from 'raftmesh';
  import { DropReason } from 'raftmesh';
  import { Duration } from 'raftmesh';
  import { Election } from 'raftmesh';
  import { EncryptionKey } from 'raftmesh';
  import { EncryptionKeyError } from 'raftmesh';
  import { EntryFormat } from 'raftmesh';
  import { EntryToImport } from 'raftmesh';
  import { EventLog } from 'raftmesh';
  import { EventLogOptions } from 'raftmesh';
  import { EventReadOptions } from 'raftmesh';
  import { FailOptions } from 'raftmesh';
  import { FinalError } from 'raftmesh';
  import { FinishedItems } from 'raftmesh';
  import { FollowOptions } from 'raftmesh';
  import { ForeignClusterError } from 'raftmesh';
  import { FormationError } from 'raftmesh';
  import { GatewayLimits } from 'raftmesh';
  import { GatewayOptions } from 'raftmesh';
  import { GetItemOptions } from 'raftmesh';
  import { GroupFailedError } from 'raftmesh';
  import { GroupPolicy } from 'raftmesh';
  import { HealthCode } from 'raftmesh';
  import { HealthCondition } from 'raftmesh';
  import { Held } from 'raftmesh';
  import { HistoryOptions } from 'raftmesh';
  import { HttpServer } from 'raftmesh';
  import { HttpServerOptions } from 'raftmesh';
  import { ImportOptions } from 'raftmesh';
  import { ImportedEntry } from 'raftmesh';
  import { IncrementOptions } from 'raftmesh';
  import { Incremented } from 'raftmesh';
  import { InvalidArgumentError } from 'raftmesh';
  import { InvalidNamespaceError } from 'raftmesh';
  import { InvalidValueError } from 'raftmesh';
  import { ItemName } from 'raftmesh';
  import { ItemOptions } from 'raftmesh';
  import { Job } from 'raftmesh';
  import { JobOptions } from 'raftmesh';
  import { JoinOptions } from 'raftmesh';
  import { JsonBatchOperation } from 'raftmesh';
  import { JsonComparison } from 'raftmesh';
  import { JsonConsumeOptions } from 'raftmesh';
  import { JsonContent } from 'raftmesh';
  import { JsonCron } from 'raftmesh';
  import { JsonData } from 'raftmesh';
  import { JsonJob } from 'raftmesh';
  import { JsonKey } from 'raftmesh';
  import { JsonKeyValue } from 'raftmesh';
  import { JsonLiveEvent } from 'raftmesh';
  import { JsonLiveSubscription } from 'raftmesh';
  import { JsonNewItem } from 'raftmesh';
  import { JsonPage } from 'raftmesh';
  import { JsonQueue } from 'raftmesh';
  import { JsonQueueEntry } from 'raftmesh';
  import { JsonQueueEntryDetails } from 'raftmesh';
  import { JsonQueueItem } from 'raftmesh';
  import { JsonQueueItemStatus } from 'raftmesh';
  import { JsonReadResult } from 'raftmesh';
  import { JsonRow } from 'raftmesh';
  import { JsonRunContext } from 'raftmesh';
  import { JsonScanOptions } from 'raftmesh';
  import { JsonTxn } from 'raftmesh';
  import { JsonTxnOperation } from 'raftmesh';
  import { JsonTxnOperationResult } from 'raftmesh';
  import { JsonTxnResult } from 'raftmesh';
  import { JsonUpdateOptions } from 'raftmesh';
  import { JsonView } from 'raftmesh';
  import { JsonWatch } from 'raftmesh';
  import { JsonWatchEvent } from 'raftmesh';
  import { KeepSetting } from 'raftmesh';
  import { Key } from 'raftmesh';
  import { KeyRange } from 'raftmesh';
  import { KeyRing } from 'raftmesh';
  import { KeyRingInit } from 'raftmesh';
  import { KeyValue } from 'raftmesh';
  import { KeysOptions } from 'raftmesh';
  import { LateCause } from 'raftmesh';
  import { LatencyStats } from 'raftmesh';
  import { Lateness } from 'raftmesh';
  import { Leader } from 'raftmesh';
  import { Leadership } from 'raftmesh';
  import { Lease } from 'raftmesh';
  import { LeaseLostError } from 'raftmesh';
  import { LeaseNotFoundError } from 'raftmesh';
  import { LeaseOperations } from 'raftmesh';
  import { LeaseOptions } from 'raftmesh';
  import { LeaseStatus } from 'raftmesh';
  import { LeaveOptions } from 'raftmesh';
  import { LimitOptions } from 'raftmesh';
  import { LinkCounters } from 'raftmesh';
  import { LinkStats } from 'raftmesh';
  import { ListFinishedOptions } from 'raftmesh';
  import { Listening } from 'raftmesh';
  import { LiveEvent } from 'raftmesh';
  import { LiveSubscription } from 'raftmesh';
  import { Lock } from 'raftmesh';
  import { LockLostError } from 'raftmesh';
  import { LockOptions } from 'raftmesh';
  import { LogEvent } from 'raftmesh';
  import { LogMessage } from 'raftmesh';
  import { Logger } from 'raftmesh';
  import { MalformedFrameError } from 'raftmesh';
  import { Member } from 'raftmesh';
  import { MemberChangeOptions } from 'raftmesh';
  import { MemberId } from 'raftmesh';
  import { MemberOperations } from 'raftmesh';
  import { MembershipError } from 'raftmesh';
  import { Mirror } from 'raftmesh';
  import { MirrorOptions } from 'raftmesh';
  import { Missed } from 'raftmesh';
  import { NamedBarrier } from 'raftmesh';
  import { NamespaceDeletedError } from 'raftmesh';
  import { NewItem } from 'raftmesh';
  import { NewJob } from 'raftmesh';
  import { NoLeaderError } from 'raftmesh';
  import { NoResultError } from 'raftmesh';
  import { NodeLimitOptions } from 'raftmesh';
  import { NodeStats } from 'raftmesh';
  import { NotAuthorizedError } from 'raftmesh';
  import { NotFoundError } from 'raftmesh';
  import { NotLeaderError } from 'raftmesh';
  import { OnSplit } from 'raftmesh';
  import { OtherGroup } from 'raftmesh';
  import { OutOfBoundsError } from 'raftmesh';
  import { Outcome } from 'raftmesh';
  import { Overlap } from 'raftmesh';
  import { Page } from 'raftmesh';
  import { ParseEntriesOptions } from 'raftmesh';
  import { PeekOptions } from 'raftmesh';
  import { Permit } from 'raftmesh';
  import { PolicyOperations } from 'raftmesh';
  import { Pool } from 'raftmesh';
  import { PoolAdoptOptions } from 'raftmesh';
  import { PoolAdoptProgress } from 'raftmesh';
  import { PoolAdopted } from 'raftmesh';
  import { PoolBackupOptions } from 'raftmesh';
  import { PoolBackupOrigin } from 'raftmesh';
  import { PoolBackupProgress } from 'raftmesh';
  import { PoolClientOptions } from 'raftmesh';
  import { PoolDeleteOptions } from 'raftmesh';
  import { PoolDirectoryOptions } from 'raftmesh';
  import { PoolDrainOptions } from 'raftmesh';
  import { PoolListOptions } from 'raftmesh';
  import { PoolNamespaceOptions } from 'raftmesh';
  import { PoolNamespaceSettings } from 'raftmesh';
  import { PoolNode } from 'raftmesh';
  import { PoolOpenOptions } from 'raftmesh';
  import { PoolOptions } from 'raftmesh';
  import { PoolPlacement } from 'raftmesh';
  import { PoolRecoverOptions } from 'raftmesh';
  import { PoolRestoreAllOptions } from 'raftmesh';
  import { PoolRestoreOperations } from 'raftmesh';
  import { PoolRestoreOptions } from 'raftmesh';
  import { PoolRestoreResult } from 'raftmesh';
  import { PoolStatus } from 'raftmesh';
  import { PoolWorkFunction } from 'raftmesh';
  import { PoolWorkOptions } from 'raftmesh';
  import { PoolWorker } from 'raftmesh';
  import { PopOptions } from 'raftmesh';
  import { Preset } from 'raftmesh';
  import { ProtocolVersionError } from 'raftmesh';
  import { PurgeOptions } from 'raftmesh';
  import { PushOptions } from 'raftmesh';
  import { Pushed } from 'raftmesh';
  import { Queue } from 'raftmesh';
  import { QueueCounts } from 'raftmesh';
  import { QueueEntry } from 'raftmesh';
  import { QueueEntryDetails } from 'raftmesh';
  import { QueueFailure } from 'raftmesh';
  import { QueueItem } from 'raftmesh';
  import { QueueItemStatus } from 'raftmesh';
  import { QueueLimits } from 'raftmesh';
  import { QueueOperation } from 'raftmesh';
  import { QueueSettings } from 'raftmesh';
  import { QueueState } from 'raftmesh';
  import { QuotaExceededError } from 'raftmesh';
  import { QuotaOperations } from 'raftmesh';
  import { QuotaOptions } from 'raftmesh';
  import { QuotaStatus } from 'raftmesh';
  import { Raft } from 'raftmesh';
  import { RaftEvents } from 'raftmesh';
  import { RaftInit } from 'raftmesh';
  import { RaftMeshError } from 'raftmesh';
  import { RaftNode } from 'raftmesh';
  import { RaftNodeEvents } from 'raftmesh';
  import { ReadOptions } from 'raftmesh';
  import { ReadResult } from 'raftmesh';
  import { ReadRowOptions } from 'raftmesh';
  import { ReadyOptions } from 'raftmesh';
  import { Recipes } from 'raftmesh';
  import { RelayOptions } from 'raftmesh';
  import { RelayStats } from 'raftmesh';
  import { RelayedLink } from 'raftmesh';
  import { ReleaseOptions } from 'raftmesh';
  import { RemoteMembers } from 'raftmesh';
  import { Removable } from 'raftmesh';
  import { RemovableOptions } from 'raftmesh';
  import { RemovedError } from 'raftmesh';
  import { Retries } from 'raftmesh';
  import { RetryOptions } from 'raftmesh';
  import { Role } from 'raftmesh';
  import { RoleOptions } from 'raftmesh';
  import { Row } from 'raftmesh';
  import { Run } from 'raftmesh';
  import { RunContext } from 'raftmesh';
  import { RunHandler } from 'raftmesh';
  import { RunOptions } from 'raftmesh';
  import { RunState } from 'raftmesh';
  import { ScanOptions } from 'raftmesh';
  import { Schedule } from 'raftmesh';
  import { SchemaIssue } from 'raftmesh';
  import { SchemaResult } from 'raftmesh';
  import { Secret } from 'raftmesh';
  import { Semaphore } from 'raftmesh';
  import { Session } from 'raftmesh';
  import { SessionCommandOptions } from 'raftmesh';
  import { SessionExpiredError } from 'raftmesh';
  import { SessionOptions } from 'raftmesh';
  import { SetAside } from 'raftmesh';
  import { SetOptions } from 'raftmesh';
  import { ShutdownOptions } from 'raftmesh';
  import { Size } from 'raftmesh';
  import { Skip } from 'raftmesh';
  import { SkipReason } from 'raftmesh';
  import { SnapshotMeta } from 'raftmesh';
  import { SnapshotOptions } from 'raftmesh';
  import { SplitConflict } from 'raftmesh';
  import { SplitFunction } from 'raftmesh';
  import { StandardSchema } from 'raftmesh';
  import { StopCheck } from 'raftmesh';
  import { StopOptions } from 'raftmesh';
  import { StoreCorruptError } from 'raftmesh';
  import { StoreIOError } from 'raftmesh';
  import { StoreIdentityError } from 'raftmesh';
  import { StoreInUseError } from 'raftmesh';
  import { StorePermissionError } from 'raftmesh';
  import { StorePoisonedError } from 'raftmesh';
  import { Subscription } from 'raftmesh';
  import { TakenItems } from 'raftmesh';
  import { TimeoutOptions } from 'raftmesh';
  import { TooLargeError } from 'raftmesh';
  import { TooManyOpenFilesError } from 'raftmesh';
  import { Touched } from 'raftmesh';
  import { TurnOptions } from 'raftmesh';
  import { Txn } from 'raftmesh';
  import { TxnOperation } from 'raftmesh';
  import { TxnOperationResult } from 'raftmesh';
  import { TxnResult } from 'raftmesh';
  import { UnavailableError } from 'raftmesh';
  import { UnknownNamespaceError } from 'raftmesh';
  import { UnknownOutcomeError } from 'raftmesh';
  import { Value } from 'raftmesh';
  import { Verification } from 'raftmesh';
  import { VerifiedMember } from 'raftmesh';
  import { VerifyOperations } from 'raftmesh';
  import { VerifyOptions } from 'raftmesh';
  import { VoteResult } from 'raftmesh';
  import { Watch } from 'raftmesh';
  import { WatchEvent } from 'raftmesh';
  import { WatchOptions } from 'raftmesh';
  import { WriteOptions } from 'raftmesh';
  import { Written } from 'raftmesh';
  import { generateEncryptionKey } from 'raftmesh';
  import { presets } from 'raftmesh';
  export {};
  export { AbortOptions };
  export { AckOptions };
  export { AdmissionFunction };
  export { ApplyOptions };
  export { AsJson };
  export { AtRest };
  export { BackupError };
  export { BackupKeep };
  export { BackupOperations };
  export { BackupOptions };
  export { BackupStats };
  export { BackupStoreError };
  export { BatchOperation };
  export { BootstrapError };
  export { BootstrapOptions };
  export { BootstrapStatus };
  export { BusyError };
  export { BytesMirror };
  export { CatchUpProgress };
  export { ChangeItemOptions };
  export { ChangeOptions };
  export { Changes };
  export { Client };
  export { ClientOptions };
  export { ClosedError };
  export { Cluster };
  export { ClusterEvents };
  export { ClusterState };
  export { ClusterStats };
  export { CommandServerStats };
  export type { CommandSession };
  export { CommandTarget };
  export { CompactOptions };
  export { CompactProgress };
  export { Compacted };
  export { CompactedError };
  export { Comparison };
  export { Complete };
  export { Condition };
  export type { Config };
  export { ConfigChange };
  export { ConfigDeleteOptions };
  export { ConfigEntry };
  export { ConfigEvent };
  export { ConfigList };
  export { ConfigMetadata };
  export { ConfigOptions };
  export { ConfigUpdateOptions };
  export { ConfigVersion };
  export { ConfigWatchOptions };
  export { ConfigWriteOptions };
  export { ConfigWritten };
  export { Configuration };
  export { ConflictError };
  export { Consistency };
  export { ConsumeOptions };
  export { CreateNodeOptions };
  export { CronAddOptions };
  export { CronApi };
  export { CronHistoryOptions };
  export { CronTriggerOptions };
  export { CronUpdateOptions };
  export { DeadLetters };
  export { DeleteOptions };
  export { DeleteRangeOptions };
  export { Deleted };
  export { DeletionOperations };
  export { Delivery };
  export { DiskFullError };
  export { DiskStats };
  export { DoubleBarrier };
  export { DrainOptions };
  export { Drained };
  export { DropReason };
  export { Duration };
  export { Election };
  export type { EncryptionKey };
  export { EncryptionKeyError };
  export { EntryFormat };
  export { EntryToImport };
  export type { EventLog };
  export { EventLogOptions };
  export { EventReadOptions };
  export { FailOptions };
  export { FinalError };
  export { FinishedItems };
  export { FollowOptions };
  export { ForeignClusterError };
  export { FormationError };
  export { GatewayLimits };
  export { GatewayOptions };
  export { GetItemOptions };
  export { GroupFailedError };
  export { GroupPolicy };
  export { HealthCode };
  export { HealthCondition };
  export { Held };
  export { HistoryOptions };
  export { HttpServer };
  export { HttpServerOptions };
  export { ImportOptions };
  export { ImportedEntry };
  export { IncrementOptions };
  export { Incremented };
  export { InvalidArgumentError };
  export { InvalidNamespaceError };
  export { InvalidValueError };
  export { ItemName };
  export { ItemOptions };
  export { Job };
  export { JobOptions };
  export { JoinOptions };
  export { JsonBatchOperation };
  export { JsonComparison };
  export { JsonConsumeOptions };
  export { JsonContent };
  export { JsonCron };
  export { JsonData };
  export { JsonJob };
  export { JsonKey };
  export { JsonKeyValue };
  export { JsonLiveEvent };
  export { JsonLiveSubscription };
  export { JsonNewItem };
  export { JsonPage };
  export { JsonQueue };
  export { JsonQueueEntry };
  export { JsonQueueEntryDetails };
  export { JsonQueueItem };
  export { JsonQueueItemStatus };
  export { JsonReadResult };
  export { JsonRow };
  export { JsonRunContext };
  export { JsonScanOptions };
  export { JsonTxn };
  export { JsonTxnOperation };
  export { JsonTxnOperationResult };
  export { JsonTxnResult };
  export { JsonUpdateOptions };
  export { JsonView };
  export { JsonWatch };
  export { JsonWatchEvent };
  export { KeepSetting };
  export { Key };
  export { KeyRange };
  export { KeyRing };
  export { KeyRingInit };
  export { KeyValue };
  export { KeysOptions };
  export { LateCause };
  export { LatencyStats };
  export { Lateness };
  export { Leader };
  export { Leadership };
  export { Lease };
  export { LeaseLostError };
  export { LeaseNotFoundError };
  export { LeaseOperations };
  export { LeaseOptions };
  export { LeaseStatus };
  export { LeaveOptions };
  export { LimitOptions };
  export { LinkCounters };
  export { LinkStats };
  export { ListFinishedOptions };
  export type { Listening };
  export { LiveEvent };
  export { LiveSubscription };
  export { Lock };
  export { LockLostError };
  export { LockOptions };
  export { LogEvent };
  export { LogMessage };
  export { Logger };
  export { MalformedFrameError };
  export { Member };
  export { MemberChangeOptions };
  export { MemberId };
  export { MemberOperations };
  export { MembershipError };
  export { Mirror };
  export { MirrorOptions };
  export { Missed };
  export { NamedBarrier };
  export { NamespaceDeletedError };
  export { NewItem };
  export { NewJob };
  export { NoLeaderError };
  export { NoResultError };
  export { NodeLimitOptions };
  export { NodeStats };
  export { NotAuthorizedError };
  export { NotFoundError };
  export { NotLeaderError };
  export { OnSplit };
  export { OtherGroup };
  export { OutOfBoundsError };
  export { Outcome };
  export { Overlap };
  export { Page };
  export { ParseEntriesOptions };
  export { PeekOptions };
  export { Permit };
  export { PolicyOperations };
  export { Pool };
  export { PoolAdoptOptions };
  export { PoolAdoptProgress };
  export { PoolAdopted };
  export { PoolBackupOptions };
  export { PoolBackupOrigin };
  export { PoolBackupProgress };
  export { PoolClientOptions };
  export { PoolDeleteOptions };
  export { PoolDirectoryOptions };
  export { PoolDrainOptions };
  export { PoolListOptions };
  export { PoolNamespaceOptions };
  export { PoolNamespaceSettings };
  export { PoolNode };
  export { PoolOpenOptions };
  export { PoolOptions };
  export { PoolPlacement };
  export { PoolRecoverOptions };
  export { PoolRestoreAllOptions };
  export { PoolRestoreOperations };
  export { PoolRestoreOptions };
  export { PoolRestoreResult };
  export { PoolStatus };
  export { PoolWorkFunction };
  export { PoolWorkOptions };
  export { PoolWorker };
  export { PopOptions };
  export { Preset };
  export { ProtocolVersionError };
  export { PurgeOptions };
  export { PushOptions };
  export { Pushed };
  export type { Queue };
  export { QueueCounts };
  export { QueueEntry };
  export { QueueEntryDetails };
  export { QueueFailure };
  export { QueueItem };
  export { QueueItemStatus };
  export { QueueLimits };
  export { QueueOperation };
  export { QueueSettings };
  export { QueueState };
  export { QuotaExceededError };
  export { QuotaOperations };
  export { QuotaOptions };
  export { QuotaStatus };
  export { Raft };
  export { RaftEvents };
  export { RaftInit };
  export { RaftMeshError };
  export { RaftNode };
  export { RaftNodeEvents };
  export { ReadOptions };
  export { ReadResult };
  export { ReadRowOptions };
  export { ReadyOptions };
  export { Recipes };
  export { RelayOptions };
  export { RelayStats };
  export { RelayedLink };
  export { ReleaseOptions };
  export { RemoteMembers };
  export { Removable };
  export { RemovableOptions };
  export { RemovedError };
  export { Retries };
  export { RetryOptions };
  export { Role };
  export { RoleOptions };
  export { Row };
  export { Run };
  export { RunContext };
  export { RunHandler };
  export { RunOptions };
  export { RunState };
  export { ScanOptions };
  export { Schedule };
  export { SchemaIssue };
  export { SchemaResult };
  export { Secret };
  export { Semaphore };
  export { Session };
  export { SessionCommandOptions };
  export { SessionExpiredError };
  export { SessionOptions };
  export { SetAside };
  export { SetOptions };
  export { ShutdownOptions };
  export { Size };
  export { Skip };
  export { SkipReason };
  export { SnapshotMeta };
  export { SnapshotOptions };
  export type SpawnNodeOptions = Omit<CreateNodeOptions, 'libp2p'>;
  export type SpawnedJoinOptions = Omit<JoinOptions, 'machine' | 'machineVersion' | 'query'>;
  export interface SpawnedNode extends Pick<RaftNode, 'peerId' | 'addresses' | 'bootstrap' | 'client' | 'compact' | 'pools' | 'stop' | 'safeToStop' | 'shutdown' | 'isReady'>, AsyncDisposable, TypedEventTarget<RaftNodeEvents> {
    readonly raft: SpawnedRaft;
    readonly pid: number;
    join: (namespace: string, options?: SpawnedJoinOptions) => Promise<Cluster>;
    pool: (name: string, options?: SpawnedPoolOptions) => Promise<Pool>;
    serveHttp: (options?: HttpServerOptions) => Promise<HttpServer>;
  }
  export interface SpawnedPoolOptions extends Omit<PoolOptions, 'namespaces'> {
    namespaces?: PoolNamespaceOptions | undefined;
  }
  export interface SpawnedRaft extends Omit<Raft, 'join' | 'failure'> {
    readonly failure: Error | undefined;
    join: SpawnedNode['join'];
  }
  export { SplitConflict };
  export { SplitFunction };
  export { StandardSchema };
  export { StopCheck };
  export { StopOptions };
  export { StoreCorruptError };
  export { StoreIOError };
  export { StoreIdentityError };
  export { StoreInUseError };
  export { StorePermissionError };
  export { StorePoisonedError };
  export { Subscription };
  export { TakenItems };
  export { TimeoutOptions };
  export { TooLargeError };
  export { TooManyOpenFilesError };
  export { Touched };
  export { TurnOptions };
  export { Txn };
  export { TxnOperation };
  export { TxnOperationResult };
  export { TxnResult };
  export { UnavailableError };
  export { UnknownNamespaceError };
  export { UnknownOutcomeError };
  export { Value };
  export { Verification };
  export { VerifiedMember };
  export { VerifyOperations };
  export { VerifyOptions };
  export { VoteResult };
  export { Watch };
  export { WatchEvent };
  export { WatchOptions };
  export { WriteOptions };
  export { Written };
  export { generateEncryptionKey };
  export { presets };
  export function spawnNode(options?: SpawnNodeOptions): Promise<SpawnedNode>;
}

declare module 'raftmesh/testing' {
  import { AbortOptions } from 'raftmesh';
  import { Client } from 'raftmesh';
  import { ClientOptions } from 'raftmesh';
  import { Cluster } from 'raftmesh';
  import { CreateNodeOptions } from 'raftmesh';
  import { Duration } from 'raftmesh';
  import { JoinOptions } from 'raftmesh';
  import { RaftNode } from 'raftmesh';
  import { StateMachine } from 'raftmesh';
  export {};
  export interface CheckMachineOptions<Machine extends StateMachine = StateMachine> {
    commands: readonly TestCommand[];
    state?: ((machine: Machine) => unknown) | undefined;
  }
  export interface TestClientOptions extends ClientOptions {
    namespace?: string | undefined;
    beside?: TestNode | undefined;
  }
  export type TestCommand = Uint8Array | string | {
    readonly data: Uint8Array | string;
    readonly version: number;
  };
  export type TestJoinOptions = JoinOptions | ((index: number) => JoinOptions);
  export interface TestMesh extends AsyncDisposable {
    readonly namespace: string;
    readonly nodes: readonly TestNode[];
    readonly directory: string;
    at: (index: number) => TestNode;
    client: (options?: TestClientOptions) => Promise<Client>;
    join: (namespace: string, options?: TestJoinOptions) => Promise<Cluster[]>;
    leader: (options?: TestWaitOptions) => Promise<TestNode>;
    partition: (...sides: ReadonlyArray<ReadonlyArray<TestNode | Client>>) => Promise<void>;
    heal: () => Promise<void>;
    runDueJobs: (options?: TestWaitOptions) => Promise<void>;
    close: () => Promise<void>;
  }
  export interface TestMeshOptions extends AbortOptions {
    nodes?: number | undefined;
    namespace?: string | undefined;
    join?: TestJoinOptions | undefined;
    node?: TestNodeOptions | undefined;
    delay?: Duration | undefined;
  }
  export interface TestNode {
    readonly index: number;
    readonly isRunning: boolean;
    readonly node: RaftNode;
    readonly cluster: Cluster;
    joined: (namespace: string) => Cluster;
    stop: () => Promise<void>;
    start: () => Promise<void>;
    restart: () => Promise<void>;
  }
  export type TestNodeOptions = Omit<CreateNodeOptions, 'dataDir' | 'listen' | 'announce' | 'bootstrap' | 'mdns' | 'privateKey' | 'libp2p' | 'signal'>;
  export interface TestWaitOptions extends AbortOptions {
    namespace?: string | undefined;
    timeout?: number | undefined;
  }
  export function checkMachine<Machine extends StateMachine>(factory: (directory: string) => Machine | Promise<Machine>, options: CheckMachineOptions<Machine>): Promise<void>;
  export function testMesh(options?: TestMeshOptions): Promise<TestMesh>;
}
