/** One run of mesh-process.ts. */
export interface MeshPlan {
  /** `namespaces`: half as many namespaces as nodes, of 3 to 5 members. `replicas`: all nodes but the entry nodes join one namespace. */
  readonly kind: 'namespaces' | 'replicas'
  /** Number of nodes, with the entry nodes. */
  readonly nodes: number
  /** Test time over which the idle figures are averaged. */
  readonly idleMinutes: number
  /** Whether libp2p pings each connection. Otherwise the bytes of its pings are measured on one connection, and added for each. */
  readonly pings: boolean
}

export const ENTRY_NODES = 3
/** Two nodes behind each entry node are enough for a namespace of five. */
export const MIN_MESH_NODES = 3 * ENTRY_NODES

/** Numbers of requests, by kind. */
export interface Requests {
  readonly raftmesh: Readonly<Record<string, number>>
  readonly dht: Readonly<Record<string, number>>
}

/** The average of some nodes while no program makes a request. */
export interface IdleCost {
  readonly connections: number
  /** Sent and received, with pings. */
  readonly bytesPerSecond: number
  readonly dialsPerMinute: number
  readonly requestsPerMinute: Requests
}

/** The cost of one event, less the requests that the idle mesh sends in the same time. */
export interface EventCost {
  /** Test time. */
  readonly ms: number
  /** Requests of all nodes. */
  readonly mesh: Requests
  /** Requests of the new members or the new client. The periodic work of other nodes adds no noise to these. */
  readonly own: Requests
}

export interface MeshResult {
  readonly plan: MeshPlan
  readonly namespaces: number
  /** From the first join until all namespaces have all their members. */
  readonly start: Omit<EventCost, 'own'>
  /** Number of namespaces that had several groups for a while. */
  readonly splits: number
  /** Bytes per second that were added for the pings of each connection. 0 if the nodes have sent their pings. */
  readonly pingBytes: number
  readonly idle: Readonly<Record<'node' | 'client' | 'entry', IdleCost>>
  /** Samples of a new namespace. A run of replicas has none. */
  readonly formings: readonly EventCost[]
  /** Samples of a new client. */
  readonly lookUps: readonly EventCost[]
  /** Namespaces without exactly one complete group, and look-ups that failed. */
  readonly faults: readonly string[]
  readonly realSeconds: number
}

/** A line of JSON that mesh-process.ts prints. */
export type MeshMessage = { readonly progress: string } | { readonly result: MeshResult }
