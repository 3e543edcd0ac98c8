/** The systems that an application of the part `hosted` can use, behind one interface. Each imports its library only when it starts. */
import { randomValue } from '../support/random-value.js'
import { keyOption } from '../support/key-option.js'
import type { Client, Cluster } from '../../src/index.js'

export type Kind = 'createNode' | 'spawnNode' | 'etcd' | 'bullmq'

/** `peers` are the addresses of other nodes or of the servers. `cert` is the certificate of etcd, if it uses TLS. */
export interface StoreOptions { kind: Kind, dataDir?: string, peers: string[], encryptionKey?: string, cert?: string }

export interface Keys {
  readonly set: (key: string) => Promise<unknown>
  /** Reads linearizably. Resolves with whether the key exists. */
  readonly get: (key: string) => Promise<boolean>
  readonly lockAndRelease: (name: string) => Promise<void>
  /** Takes a lock for a long time. Resolves with a function that releases the lock, and returns whether it was lost. */
  readonly hold: () => Promise<() => Promise<boolean>>
}

/** The worker calls `onDone` when the system has confirmed the acknowledgement of a job. */
export interface JobListener { readonly onDone: (value: string) => void, readonly onError: (error: unknown) => void }
export type Push = (value: string) => Promise<unknown>

export interface Store {
  /** The address and the child process of a node. */
  readonly address?: string
  readonly childPid?: number
  /** Resolves when the group is ready. */
  readonly join?: () => Promise<void>
  readonly elections?: () => number
  readonly keys?: Keys
  /** Starts a worker that handles one job at a time. */
  readonly openQueue?: (listener: JobListener) => Promise<Push>
}

export const VALUE_BYTES = 256
const NAMESPACE = '/raft/hosted'

export async function startStore (options: StoreOptions): Promise<Store> {
  if (options.kind === 'bullmq') return await startBullmq(options)
  return options.kind === 'etcd' ? await startEtcd(options) : await startRaftmesh(options)
}

async function startRaftmesh ({ kind, dataDir, peers: bootstrap, encryptionKey }: StoreOptions): Promise<Store> {
  const start = kind === 'spawnNode' ? (await import('../../src/spawn/index.js')).spawnNode : (await import('../../src/index.js')).createNode
  const node = await start({ dataDir, bootstrap })
  let cluster: Cluster | undefined
  let handle: Cluster | Client
  return {
    address: String(node.addresses().at(0)),
    childPid: 'pid' in node ? node.pid : undefined,
    join: async () => {
      if (dataDir !== undefined) cluster = await node.join(NAMESPACE, { bootstrap: { mode: 'expect', expect: 3 }, ...keyOption(encryptionKey) })
      handle = cluster ?? node.client(NAMESPACE, { ...keyOption(encryptionKey) })
      await handle.ready()
    },
    elections: () => cluster?.stats().elections ?? 0,
    keys: {
      set: async key => await handle.set(key, randomValue(VALUE_BYTES)),
      get: async key => await handle.get(key) !== undefined,
      lockAndRelease: async name => { await (await handle.lock(name)).release() },
      hold: async () => {
        const lock = await handle.lock('held')
        return async () => lock.signal.aborted || await lock.release().then(() => false, () => true)
      }
    },
    openQueue: async ({ onDone, onError }) => {
      const queue = handle.queue('bench')
      queue.consume(async item => {
        // `consume` would acknowledge the item by itself, but does not report when.
        await item.ack()
        onDone(Buffer.from(item.value).toString())
      }, { onError }).catch(onError)
      return async value => await queue.push(value)
    }
  }
}

async function startEtcd ({ peers: hosts, cert }: StoreOptions): Promise<Store> {
  // The name of a TLS server must not be an IP address.
  const tls = cert === undefined ? {} : { credentials: { rootCertificate: Buffer.from(cert) }, grpcOptions: { 'grpc.ssl_target_name_override': 'localhost' } }
  const client = new (await import('etcd3')).Etcd3({ hosts, ...tls })
  return {
    keys: {
      set: async key => await client.put(key).value(Buffer.from(randomValue(VALUE_BYTES))).exec(),
      get: async key => await client.get(key).buffer() !== null,
      lockAndRelease: async name => { await (await client.lock(name).acquire()).release() },
      hold: async () => {
        const lease = client.lease(10)
        await lease.put('held').value('').exec()
        return async () => lease.revoked() || await lease.revoke().then(() => false)
      }
    }
  }
}

async function startBullmq ({ peers: [url] }: StoreOptions): Promise<Store> {
  const { openBullmq } = await import('./bullmq-queue.js')
  return { openQueue: async listener => (await openBullmq(Number(new URL(url).port), { concurrency: 1, onJob: () => {}, ...listener })).push }
}
