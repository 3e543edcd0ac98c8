import type { PartialFrames } from '../stream/partial-frames.js'
import type { Clock } from '../../base/async/clock.js'
import type { Scheduler } from '../../scheduling/scheduler.js'
import type { ComponentLogger, Connection, Libp2pEvents, PeerId, PeerStore, TypedEventTarget } from '@libp2p/interface'
import type { Registrar } from '@libp2p/interface-internal'
import type { Dialer } from '../stream/dialer.js'

/** The components of a libp2p node that {@link LinkManager} needs. */
export interface LinkComponents {
  readonly registrar: Registrar
  readonly connectionManager: Dialer
  readonly peerStore: PeerStore
  readonly events: TypedEventTarget<Libp2pEvents>
  readonly peerId: PeerId
  readonly logger: ComponentLogger
}

export interface LinkOptions {
  /** Time without other traffic to a peer after which it gets a ping. Default 500 ms. */
  livenessMs?: number
  /** Time without traffic from a peer after which it counts as down. Default 4 × `livenessMs`. */
  deadMs?: number
  /**
   * Closes the connections to a peer that is down if it stays silent. With `redials`, it does so as soon as a new dial succeeds.
   * Resolves with whether it has closed them. Default: they stay open.
   */
  checkSilent?: ((connections: Connection[], isSilent: () => boolean, redials: boolean) => Promise<boolean>) | undefined
  /** Time limit for one attempt to dial a peer and open the lanes. Default 10,000 ms. */
  dialTimeoutMs?: number
  /** First pause after a failed attempt. It doubles with each failure, and is shortened at random. Default 50 ms. */
  redialMinMs?: number
  /** Longest pause after a failed attempt. Default 5,000 ms. */
  redialMaxMs?: number
  /** Maximum size of a frame in either direction. Must be the same on all nodes. Default 8 MiB. */
  maxFrameBytes?: number
  /** Maximum number of bytes that may wait on the control lane of one peer. More messages are dropped and counted. Default 4 MiB. */
  maxControlQueueBytes?: number
  /** Maximum number of bytes that may wait on the log lane of one peer. More messages are dropped and counted. Default 64 MiB. */
  maxLogQueueBytes?: number
  /** Maximum number of snapshots that one peer may send to this node at the same time. Default 4. */
  maxSnapshotStreams?: number
  /** Limits the memory for incomplete frames. Shared by everything on this node that reads streams of peers. */
  partial?: PartialFrames
  /** Also use relayed connections, which are limited in time and bytes. Default false. */
  runOnLimitedConnection?: boolean
  clock?: Clock
  /** Gives turns to backlogs of log entries. Without it, they are sent at once. */
  scheduler?: Pick<Scheduler, 'serving'>
  /** Returns a number in [0, 1), which varies the pauses between attempts. Default: `Math.random`. */
  random?: () => number
  /** Generates the salts of streams. Default: `randomBytes` of node:crypto. */
  randomBytes?: (length: number) => Uint8Array
}
