import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { systemClock } from '../base/async/clock.js'
import { leasesOf } from '../member/membership/deleted-name.js'
import { IDENTITY_KEYS } from '../addons/pool/identity.js'
import { forgetKnownGroup } from '../mesh/peers/known-groups.js'
import { prefixRange } from '../base/bytes.js'
import { nodeKey } from '../storage/keys.js'
import { NodeAdoptionPorts } from './adoption-ports.js'
import { knownDirectories } from './pools/known-directories.js'
import { requireRunning } from './raft-service.js'
import type { RaftService } from './raft-service.js'
import type { Log } from '../base/log.js'
import type { PoolMemory, PoolPorts } from '../addons/pool/ports.js'
import type { OrderedStore } from '../storage/index.js'
import type { Libp2p, ServiceMap } from '@libp2p/interface'

export interface PoolNodeParts {
  readonly libp2p: Libp2p<ServiceMap & { raft: RaftService }>
  readonly store: OrderedStore | undefined
  readonly nodeName: string
  readonly log: Log
}

/** Returns what a pool needs from a node of `createNode`. */
export function poolPorts ({ libp2p, store, nodeName, log }: PoolNodeParts, pool: string): PoolPorts {
  const { raft } = libp2p.services
  const { node } = raft.parts
  return {
    raft,
    adoption: new NodeAdoptionPorts(() => raft.parts, pool),
    self: libp2p.peerId.toString(),
    nodeName,
    clock: systemClock,
    scheduler: node.scheduler,
    random: Math.random,
    log,
    memory: store === undefined ? undefined : poolMemory(store, pool),
    leasesOf: async namespace => await leasesOf(namespace, raft.parts.hosts.get(namespace), node),
    discardData: async namespace => { await (await raft.release(namespace))?.discard(namespace) },
    directories: knownDirectories(node, pool, () => raft.isLocalOnly(pool)),
    setLocalOnly: isLocalOnly => { raft.setPoolLocalOnly(pool, isLocalOnly) },
    isDiskStalled: () => raft.isDiskStalled,
    disk: () => raft.running?.node.space?.stats(),
    isShortOfSpace: peer => raft.running?.node.space?.reports.isShort(peer) === true,
    shutdown: node.work.overdue,
    markDeleted: async (...marker) => { await requireRunning(raft.running?.node.backups).markDeleted(...marker) },
    addresses: () => libp2p.getMultiaddrs().map(String),
    reach: async (peer, addresses, { signal }) => {
      const id = peerIdFromString(peer)
      if (id.equals(libp2p.peerId)) return true
      try {
        await raft.dial(id, { signal, addresses: addresses.map(address => multiaddr(address)) })
        return true
      } catch (error) {
        log('peer %s cannot be reached: %s', peer, (error as Error).message)
        return false
      }
    }
  }
}

/** Makes a stopped node forget which group is the directory of a pool, so that it may found or join another one. */
export async function forgetDirectory (store: OrderedStore, pool: string): Promise<void> {
  const keys = IDENTITY_KEYS.map(key => ({ type: 'del' as const, key: memoryKey(pool, key) }))
  await store.batch([forgetKnownGroup(pool), ...keys], { sync: true })
}

const memoryKey = (pool: string, key: string): Uint8Array => nodeKey(`pool${pool} ${key}`)

/** Keeps the texts of a pool among the node's own keys. */
export function poolMemory (store: OrderedStore, pool: string): PoolMemory {
  const keyOf = (key: string): Uint8Array => memoryKey(pool, key)
  const decoder = new TextDecoder()
  return {
    get: async key => {
      const value = await store.get(keyOf(key))
      return value === undefined ? undefined : decoder.decode(value)
    },
    list: async prefix => {
      const [found, first] = [new Map<string, string>(), keyOf(prefix)]
      for await (const page of store.range(prefixRange(first))) {
        for (const [key, value] of page) found.set(decoder.decode(key.subarray(first.length)), decoder.decode(value))
      }
      return found
    },
    set: async (name, text) => {
      const key = keyOf(name)
      await store.batch([text === undefined ? { type: 'del', key } : { type: 'put', key, value: Buffer.from(text) }], { sync: true })
    }
  }
}
