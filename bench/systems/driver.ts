/** The client of a system under test. The load process makes the same calls to raftmesh and HashiCorp Raft. */
export interface Driver {
  put: (key: string, value: Uint8Array) => Promise<void>
  /** Makes a linearizable read. Rejects if the key does not exist. */
  get: (key: string) => Promise<void>
  close: () => Promise<void>
}

interface Members { readonly addresses: readonly string[], readonly encryptionKey?: string }
export interface RaftmeshTarget extends Members { readonly system: 'raftmesh', readonly namespace: string }
export interface GroupsTarget extends Members { readonly system: 'raftmesh-groups', readonly namespaces: readonly string[] }

export interface ServerTarget {
  readonly system: 'etcd' | 'hashicorp-raft' | 'nats'
  readonly endpoints: readonly string[]
  readonly leader: string
  /** The certificate to trust, if the servers use TLS. */
  readonly certFile?: string
}

export type Target = RaftmeshTarget | GroupsTarget | ServerTarget
