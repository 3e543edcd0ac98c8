import type { ClientGroup } from './client-group.js'
import type { ClientInit } from './client-init.js'
import type { ClientRouting } from './client-routing.js'
import type { OutageWatch } from './outage-watch.js'
import type { OutgoingWrite } from '../protocol/outgoing-write.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { RequestBody, Response } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** The part of a request that says what to do. */
export type Action = Partial<Omit<RequestBody, 'namespace' | 'forwarded' | 'timeoutMs'>>
export type Read<T> = (response: Response, peer: PeerId) => T

export interface ClientRequestOptions extends AbortOptions {
  /** True: it could happen twice. So it is not sent again once its outcome is unknown, unless it has an id. */
  readonly write?: boolean
  /** How long the peer may wait for an event before it responds, in ms. It is added to the timeout. */
  readonly waitMs?: number
  /**
   * Whether any member can serve the request as well as the leader. `same`: it should be the one that served the last such. `nearest`: it
   * should be the one with the shortest round trip.
   */
  readonly anyone?: boolean | 'same' | 'nearest'
  /** Default: the timeout of the client's options. */
  readonly timeoutMs?: number
  /** How long a write without an id waits for that peer, in ms. Its outcome is then unknown. Default: until the timeout. */
  readonly attemptMs?: number
  /** For a renewal: the client avoids a member that has not responded after this many ms, but accepts its response until the timeout. */
  readonly overdueMs?: number
  /** See `ProposeOptions.clusterId`. */
  readonly clusterId?: string | undefined
  /** See `RetryOptions.failsIfBusy`. */
  readonly failsIfBusy?: boolean
  /** Only a write for the log has it. */
  readonly outgoing?: OutgoingWrite
  /** Sends the request only to this peer. */
  readonly at?: PeerId | Multiaddr
  /** Called with the error of each attempt that fails. */
  readonly onFailedAttempt?: (error: Error) => void
  /** Returns the error to use in place of that of a peer. */
  readonly explain?: (error: unknown, peer: PeerId) => unknown
}

/** The parts of a client that it needs both to search for a member and to send requests. */
export interface RequestParts {
  readonly init: ClientInit
  readonly routing: ClientRouting
  readonly group: ClientGroup
  readonly outage: OutageWatch | undefined
  /** Aborts when the client is closed. */
  readonly signal: AbortSignal
  /** Throws if the client is closed, or its group is deleted. */
  readonly checkOpen: () => void
}
