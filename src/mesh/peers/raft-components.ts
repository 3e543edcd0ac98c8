import type {
  ComponentLogger, ContentRouting, Libp2pEvents, Metrics, PeerId, PeerRouting, PeerStore, PrivateKey, Upgrader
} from '@libp2p/interface'
import type { AddressManager, ConnectionManager, Registrar } from '@libp2p/interface-internal'
import type { TypedEventTarget } from 'main-event'

/** The libp2p components that the raft service uses. */
export interface RaftComponents {
  readonly peerId: PeerId
  readonly privateKey: PrivateKey
  readonly registrar: Registrar
  readonly connectionManager: ConnectionManager
  readonly upgrader: Pick<Upgrader, 'getConnectionEncrypters' | 'getStreamMuxers'>
  readonly addressManager: AddressManager
  readonly peerStore: PeerStore
  readonly contentRouting: ContentRouting
  readonly peerRouting: PeerRouting
  readonly events: TypedEventTarget<Libp2pEvents>
  readonly logger: ComponentLogger
  /** Absent if the program collects no metrics. */
  readonly metrics?: Metrics | undefined
}
