/** The client of a system under test. The load process makes the same calls to raftmesh and HashiCorp Raft. */
export interface Driver {
  put: (key: string, value: Uint8Array) => Promise<void>
  /** Makes a linearizable read. Rejects if the key does not exist. */
  get: (key: string) => Promise<void>
  close: () => Promise<void>
}

export interface RaftmeshTarget { readonly system: 'raftmesh', readonly addresses: readonly string[], readonly namespace: string }
export interface GroupsTarget { readonly system: 'raftmesh-groups', readonly addresses: readonly string[], readonly namespaces: readonly string[] }
export interface ServerTarget { readonly system: 'etcd' | 'hashicorp-raft' | 'nats', readonly endpoints: readonly string[], readonly leader: string }
export type Target = RaftmeshTarget | GroupsTarget | ServerTarget
