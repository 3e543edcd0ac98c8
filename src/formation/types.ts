import type { FormingSlots } from './forming-slots.js'
import type { KnownGroup } from './pure/core-types.js'
import type { Absence, FormationPhase, Gap, PeerSilences } from './pure/core-types.js'
import type { EntryPoint } from './pure/entries.js'
import type { WitnessedPeer } from './pure/witnesses.js'
import type { Clock } from '../base/async/clock.js'
import type { TimedShare } from '../scheduling/timed-share.js'
import type { Entry, MemberChange, MemberId, RaftStatus } from '../raft/types.js'

/** Bootstrap options with every default filled in. */
export interface FormationOptions {
  readonly mode: 'auto' | 'expect' | 'join' | 'force' | 'founders'
  /** Length of the formation phase, in ms. */
  readonly timeout: number
  /** Fraction of `timeout`, from 0 to 1, after which peers that have found each other found the group. */
  readonly threshold: number
  /** The newest command set that this node knows. Default: that of this version. */
  readonly commandSet?: number | undefined
  /** Highest version of its own state machine that the node's program knows. Absent: 0. */
  readonly machineVersion?: number | undefined
  /** Whether the node has the built-in state machine. Absent if it does not say so. */
  readonly isBuiltIn?: boolean | undefined
  /** Returns the policy of a new group that begins with a version above 0. `policy`: the one that it would have otherwise. */
  readonly withMachineVersion?: (policy: string | undefined, version: number) => string
  /** Returns the policy of a new group that records the built-in state machine. `policy`: the one that it would have otherwise. */
  readonly withBuiltIn?: (policy: string | undefined) => string
  /** `expect` only: the exact number of founders. */
  readonly expect?: number
  /** `founders` only: peer ids of the founders, sorted. */
  readonly founders?: readonly string[]
  /** `auto` only: maximum number of founders. The founders are the first voters; other nodes join. Default 9. */
  readonly maxFounders?: number
  /** `auto` only: policy that the new group starts with, as text. It must be the same at all founders. Default: none. */
  readonly provisionalPolicy?: string
  readonly known?: KnownGroup | undefined
}

/** Source of candidates: peers that may serve the namespace. Candidates are hints and never make a peer a member. */
export interface CandidateSource {
  /** Returns the peers found so far. */
  candidates: () => string[]
  /** Calls `listener` for each new candidate, and again when a known one reconnects. Returns a function that removes the listener. */
  onCandidate: (listener: CandidateListener) => () => void
}

/** `isNamed`: something says that the peer serves the namespace. Otherwise it is only connected. */
export type CandidateListener = (peer: string, isNamed: boolean) => void

interface RequestOptions { readonly timeoutMs: number }

/** Options of a question that waits for those of other namespaces. Its timeout begins when it is sent. */
export interface QuestionOptions extends RequestOptions {
  /** Longest time that the question may wait on this node, in ms. */
  readonly maxDelayMs: number
  /** Called just before the question is sent. */
  readonly onSent: () => void
}

/** Everything that formation needs from outside: clock, network, disk and discovery. */
export interface FormationPorts {
  /** This node. `incarnation` is used for fresh storage only. If a formation record on disk has another one, that one wins. */
  readonly self: { readonly peer: string, readonly incarnation: string }
  readonly namespace: string
  readonly clock: Clock
  /** Each step takes a turn of it. */
  readonly share: TimedShare
  /** Returns a random number in [0, 1). Used only for the jitter of retries. */
  readonly random: () => number
  /**
   * Sends a formation message to the peer's namespace handler and resolves with the response. Rejects if the peer is unreachable, and with
   * UnknownNamespaceError if the peer doesn't host the namespace.
   */
  request: (peer: string, message: Uint8Array, options: RequestOptions) => Promise<Uint8Array>
  /** Asks a peer that doesn't host the namespace what it knows about it. */
  meet: (peer: string, options: RequestOptions) => Promise<Absence>
  /**
   * Takes the place of `request` and `meet` for a peer that probably doesn't host the namespace, in a request that other namespaces share.
   * Resolves with undefined if the peer must get a `request` after all. Returns undefined if that is known at once.
   */
  readonly askTogether?: (peer: string, options: QuestionOptions) => Promise<Absence | undefined> | undefined
  /** Asks an entry peer which other nodes are connected to it now and want the namespace. */
  witness: (peer: string, options: RequestOptions) => Promise<readonly WitnessedPeer[]>
  /** Announces this node in the DHT and then searches there, for at most `limitMs`. Never rejects. Absent: the DHT is not used. */
  readonly search?: ((limitMs: number) => Promise<void>) | undefined
  /** Returns the current state of the addresses through which this node connects to the mesh. */
  entryPoints: () => readonly EntryPoint[]
  /** Returns whether the group of this node waits for another one of its name. Absent: it never does. */
  readonly groupWaits?: () => boolean
  /** Shared by all namespaces of the node. */
  readonly slots: Pick<FormingSlots, 'batcher' | 'hasBacklog' | 'isCongested' | 'load' | 'notePeerBacklog' | 'noteResponse'>
  /** Shared likewise. Absent: each founding waits for a silent peer anew. */
  readonly silences?: PeerSilences | undefined
  /** The formation record on disk. `save` resolves once the record is synced. */
  readonly promises: {
    load: () => Promise<Uint8Array | undefined>
    save: (record: Uint8Array) => Promise<void>
  }
  readonly discovery: CandidateSource
  /** Called after each step, with the missing path that keeps this node from forming a group. Must not throw. */
  onGap: (gap: Gap | undefined) => void
  /** Called after each step in which the refusal of an entry peer keeps this node from founding a group with others. Must not throw. */
  onRefusingEntry?: () => void
  /** Reports progress as text for people. Must not throw. */
  onProgress: (phase: FormationPhase, detail: string) => void
}

/**
 * Result of formation.
 *
 * - `founded`: create storage with (clusterId, incarnation, genesis), then start Raft.
 * - `join`: create storage with (clusterId, incarnation) and an empty log, start Raft, then send join requests.
 *
 * In both cases use this `incarnation`, which may differ from the one in FormationPorts.
 */
export type FormationOutcome =
  | {
    readonly kind: 'founded'
    readonly clusterId: Uint8Array
    readonly incarnation: string
    readonly founders: readonly MemberId[]
    /** Another group of the namespace may exist, because the founders did not know how many nodes to expect. */
    readonly provisional: boolean
    readonly genesis: Entry
  }
  | { readonly kind: 'join', readonly clusterId: Uint8Array, readonly incarnation: string, readonly via: readonly string[] }

/** Contents of a join request, after its signature was verified: `peer` has signed it. */
export interface JoinClaim {
  readonly namespace: string
  /** 32 bytes. */
  readonly clusterId: Uint8Array
  readonly peer: string
  readonly incarnation: string
  /** False if the node wants to stay a learner. */
  readonly voter: boolean
  readonly addresses: readonly string[]
  /** 16 random bytes. */
  readonly nonce: Uint8Array
  /** Index of the group's latest configuration that `peer` knew when it signed the request. */
  readonly configurationIndex: number
  /** A person made this request. It lets a peer return that an operator removed. */
  readonly byHand: boolean
  /** Number of the newest command set that the node knows. Absent: 1. */
  readonly commandSet?: number
  /** Highest version of its own state machine that the node's program knows. Absent: 0. */
  readonly machineVersion?: number | undefined
  /** Whether the node has the built-in state machine. Absent if it does not say so. */
  readonly isBuiltIn?: boolean | undefined
}

/** A signed {@link JoinClaim} as it is sent (`Join` in command.proto). */
export interface SignedJoin {
  readonly body: Uint8Array
  readonly publicKey: Uint8Array
  readonly signature: Uint8Array
}

/** The part of the engine's GroupHandle that the steward uses. */
export interface StewardGroup {
  readonly self: MemberId
  status: () => RaftStatus
  changeMembers: (
    changes: readonly MemberChange[], options?: { signal?: AbortSignal, expectedIndex?: number, policy?: string }
  ) => Promise<number>
  /**
   * Sends a request to all members and returns those that respond. With `skips`, it waits neither for the members that `skips` selects nor
   * for those that seem to be down.
   */
  liveMembers: (options?: { signal?: AbortSignal, skips?: (member: MemberId) => boolean }) => Promise<ReadonlySet<MemberId>>
}

/** The part of the engine's GroupHandle that the joiner uses. */
export interface JoinerGroup {
  readonly self: MemberId
  status: () => Pick<
    RaftStatus,
    'configuration' | 'configurationPending' | 'committedConfiguration' | 'committedConfigurationIndex' | 'lastTerm' | 'leader'
  >
  trustedPeers: () => ReadonlySet<string>
  readIndex: (options: { signal: AbortSignal }) => Promise<number>
}
