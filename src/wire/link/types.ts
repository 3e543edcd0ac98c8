import type { Fingerprint } from '../../base/fingerprint.js'
import type { MemberId, Message } from '../../raft/types.js'
import type { SnapshotChunk, SnapshotManifest, SnapshotStaging } from '../../storage/types.js'

/**
 * The messages of one member of a group to another in one turn. They are sent, and if the namespace has a key also sealed, as one piece.
 *
 * `from` and `to` have the form `<peer id>.<incarnation>`. Only the incarnations are sent. The receiver takes the peer id of `from` from
 * the authenticated connection.
 */
export interface GroupFrame {
  /** 32 bytes. Frames for a cluster id that is not on this node are dropped and counted. */
  readonly clusterId: Uint8Array
  readonly from: MemberId
  readonly to: MemberId
  readonly messages: readonly Message[]
  /** The sender's, if its state machine has one. */
  readonly fingerprint?: Fingerprint | undefined
}

/** A leader's offer to send a snapshot to a member. */
export interface SnapshotOffer {
  readonly clusterId: Uint8Array
  readonly from: MemberId
  readonly to: MemberId
  readonly term: number
  readonly manifest: SnapshotManifest
  /** Whether the leader reads its state while it sends. The manifest then counts no chunks, and the last chunk has the digest. */
  readonly isStreamed?: boolean | undefined
  /** See `CopyPorts.isDisputed`. */
  readonly isDisputed?: boolean | undefined
}

/** The engine's handlers for events of the network. They may be called at any time between `setHandler` and `close`. */
export interface NetworkHandler {
  /** Called with received messages. They are checked, and have their own copy of all bytes. */
  onFrame: (frame: GroupFrame) => void
  /** The link to the peer works in both directions. */
  onPeerUp: (peer: string) => void
  /** The connection to the peer has closed, or the peer has been silent for too long. */
  onPeerDown: (peer: string) => void
  /** Returns where to store an offered snapshot. Undefined refuses it, because its group is not here, does not need it or is busy. */
  onSnapshotOffer: (offer: SnapshotOffer) => Promise<SnapshotStaging | undefined>
  /** Called when all chunks are stored and verified. Resolves when the snapshot is installed or dropped. */
  onSnapshotReceived: (offer: SnapshotOffer) => Promise<void>
}

/**
 * Sends Raft messages and snapshots to other nodes. All groups of a node share one link to each peer. Implemented by
 * `LinkManager` and by simulations.
 */
export interface Network {
  setHandler: (handler: NetworkHandler) => void
  /**
   * Queues a frame. Everything that is queued in a turn for the same peer and lane leaves in one send. Appends go on the log lane and all
   * other messages on the control lane, so that large appends never delay a heartbeat.
   *
   * Never throws. Without a link, or if the queue is full, the messages are dropped and counted, which Raft allows.
   */
  send: (frame: GroupFrame) => void
  /** Sends the queued frames now. Without this call, they leave in the next round of the event loop. */
  flush?: () => void
  /** Sends the queued frames and the pings that are due, although the event loop is blocked. */
  flushWhileBlocked?: (options: { pings: boolean }) => void
  /** Sets the peers to keep a link to, which are the members of all groups. They are dialled with a back-off until they can be reached. */
  setPeers: (peers: ReadonlySet<string>) => void
  isUp: (peer: string) => boolean
  /** Returns whether the link to a peer is refused, because the peer runs a release that is too old. */
  isTooOld?: (peer: string) => boolean
  /** Returns the time of day since which the link to a peer is down. Undefined if it is up, or if there is none. */
  downSince?: (peer: string) => number | undefined
  /** Returns the round trip to a peer in ms, or 0 if it is short or unknown. */
  roundTripMs?: (peer: string) => number
  /**
   * Sends a snapshot, starting with the first chunk that the receiver lacks. Rejects if the receiver refuses, the signal aborts or the
   * stream breaks. After a broken stream, the next attempt continues where this one stopped.
   */
  sendSnapshot: (
    offer: SnapshotOffer, chunks: (from: number) => AsyncIterable<SnapshotChunk>, options: { signal: AbortSignal }
  ) => Promise<void>
}
