import type { EntryPoint } from './entries.js'
import type { FormationRecord, Proposal } from './proposal.js'
import type { FormationTimings } from './timings.js'
import type { WitnessedPeer } from './witnesses.js'

/** A node's knowledge of its namespace's group from outside formation. It may change at any time. Ids are cluster ids in hex. */
export interface KnownGroup {
  /** Whether there is a group. The node then founds none, whatever its policy. */
  readonly exists: boolean
  /** The only group that the node may join. Undefined: any. */
  readonly id: string | undefined
  readonly isDeleted: (id: string) => boolean
}

/** The node's memory of peers and entry addresses that do not answer. All its namespaces share it. */
export interface PeerSilences {
  /** Call it before each request to a peer. `isRollCall`: the dial must not rely on what an earlier one has found. */
  tried: (peer: string, isRollCall: boolean) => void
  /** Call it when a peer has responded, whatever it has said. */
  answered: (peer: string) => void
  /** Returns for how long the node has tried a peer in vain, in ms. */
  ofPeer: (peer: string) => number
  /** Returns for how long an entry address has accepted connections without a handshake, in ms. */
  ofAddress: (address: string) => number
  /** Returns whether other nodes hold all addresses of a peer, and no entry peer is connected to it. */
  isReplaced: (peer: string) => boolean
}

export interface CoreOptions extends FormationTimings {
  readonly namespace: string
  readonly self: string
  /** The record on disk. A new node's record only has an incarnation. */
  readonly record: FormationRecord
  readonly policy: string
  readonly known?: KnownGroup | undefined
  /** Number of the newest command set that this node knows. Default 1. */
  readonly commandSet?: number
  /** Highest version of its own state machine that the node's program knows. Absent: 0. */
  readonly machineVersion?: number | undefined
  /** Whether the node has the built-in state machine. Absent if it does not say so. */
  readonly isBuiltIn?: boolean | undefined
  /** `expect:n` only: the number of founders. */
  readonly expect?: number
  /** `founders:…` only: peer ids of the founders, sorted. */
  readonly founders?: readonly string[]
  /** `auto` only: maximum number of founders. */
  readonly maxFounders?: number
  /** Length of the formation phase, in ms. */
  readonly timeout: number
  /** Fraction of `timeout` after which nodes that have found each other found the group. */
  readonly threshold: number
  /** Returns the current state of the addresses through which this node connects to the mesh. */
  readonly entries: () => readonly EntryPoint[]
  /** Absent: this founding waits for each silent peer itself. */
  readonly silences?: Omit<PeerSilences, 'answered' | 'tried'> | undefined
  /** Whether the caller carries out `Effects.search`. */
  readonly usesDht?: boolean
  readonly random: () => number
  /** See `FormationPorts.load`. */
  readonly load: () => number
}

/** Nodes that exist, and between which there is no path. */
export type Gap =
  /** This node does not reach these peers. */
  | { readonly unreached: readonly WitnessedPeer[] }
  /** This node reaches both peers, but they do not reach each other. */
  | { readonly apart: readonly [string, string] }

/** The answers of the peers to a node that is still forming. */
export interface Survey {
  /** A majority of the entry peers has answered, blocked peers have had their time, and no peer knows a group. */
  readonly findsNoGroup: boolean
  /** The bootstrap addresses that have not answered. Empty unless the mode is `join`. */
  readonly unanswered: readonly string[]
  /** Peers that run without the namespace. */
  readonly absent: readonly string[]
  /** Those of them that have data of a group on disk. */
  readonly dormant: readonly string[]
}

/** The step that formation has reached, for progress reports. */
export type FormationPhase = 'discovering' | 'agreeing' | 'promising' | 'founded' | 'joining' | 'conflict' | 'waiting'

/** How formation ends. */
export type CoreOutcome =
  | { readonly kind: 'founded', readonly clusterId: Uint8Array } & Omit<Proposal, 'attempt'>
  | { readonly kind: 'join', readonly clusterId: Uint8Array, readonly via: readonly string[] }
  /** Every reached peer that hosts the namespace refuses this node. */
  | { readonly kind: 'refused', readonly by: readonly string[] }

/**
 * The effects of a step. The caller carries them out in this order:
 *
 * 1. If `save` is set, it writes `core.record` to disk.
 * 2. It responds, and sends `core.view()` to the peers in `send`. It asks the entry peers in `witnesses` who is connected to them.
 * 3. It acts on the outcome.
 */
export interface Effects {
  /** An entry peer that may have a group refuses this node, which therefore founds none with the peers that accept it. */
  readonly isKeptOut?: true
  /** The caller announces this node in the DHT, searches there, passes on the peers that it finds, and then calls `searched`. */
  readonly search?: true
  readonly save: boolean
  readonly send: readonly string[]
  readonly witnesses?: readonly string[]
  readonly outcome?: CoreOutcome
  readonly progress: ReadonlyArray<readonly [FormationPhase, string]>
}

/** The answer of a node that doesn't host the namespace. */
export interface Absence {
  /** The node has data of a group of this namespace on disk. */
  readonly dormant: boolean
  /** Peers that have recently asked the node about the namespace. */
  readonly peers: readonly string[]
}
