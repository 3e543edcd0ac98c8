import type { Callers } from './callers.js'
import type { EventStreams } from './event-stream.js'
import type { MeshView } from './mesh-view.js'
import type { GatewayNode, ResolvedGatewayOptions } from './options.js'
import type { PoolReading } from './pool-metrics.js'
import type { PoolTokens } from './pool-tokens.js'
import type { ServedNamespaces } from './served-namespaces.js'
import type { ServedPools } from './served-pools.js'
import type { SharedClients } from './shared-clients.js'
import type { SharedWatches } from './shared-watches.js'
import type { Clock } from '../../base/async/clock.js'

/** Everything that the endpoints of a gateway share. */
export interface GatewayContext {
  readonly node: GatewayNode
  readonly options: ResolvedGatewayOptions
  readonly clock: Clock
  readonly callers: Callers
  readonly served: ServedNamespaces
  readonly pools: ServedPools
  readonly poolTokens: PoolTokens
  readonly clients: SharedClients
  readonly streams: EventStreams
  readonly watches: SharedWatches
  readonly mesh: MeshView
  /** Returns the metrics of these namespaces and pools in Prometheus' text format. */
  readonly metrics: (isOpen: (namespace: string) => boolean, pools?: readonly PoolReading[]) => Promise<string>
  /** Logs an error that nobody expected. */
  readonly report: (error: unknown) => void
}
