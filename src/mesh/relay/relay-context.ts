import type { RaftComponents } from '../peers/raft-components.js'
import type { Clock } from '../../base/async/clock.js'
import type { KeyRing } from '../../crypto/index.js'
import type { ConnectionGater, Logger } from '@libp2p/interface'
import type { TransportManager } from '@libp2p/interface-internal'

export interface RelayComponents extends RaftComponents {
  readonly transportManager: TransportManager
  readonly connectionGater: ConnectionGater
}

/** The keys of a node, with one entry for each namespace or client. The entry is undefined if that has no key. */
export interface NodeKeys { readonly joined: Array<KeyRing | undefined>, readonly clients: Array<KeyRing | undefined> }

/** Shared by all parts that serve or use relays. */
export interface RelayContext {
  readonly components: RelayComponents
  readonly clock: Clock
  readonly log: Logger
  /** Aborts when the node stops. */
  readonly signal: AbortSignal
  readonly keys: () => NodeKeys
  /** Warns the operator, but only once for each subject. */
  readonly warnOnce: (subject: string, message: string) => void
}
