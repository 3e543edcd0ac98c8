import { contentRoutingSymbol } from '@libp2p/interface'
import type { ContentRouting, PeerStore } from '@libp2p/interface'

export type ContentRouter = Pick<ContentRouting, 'cancelReprovide' | 'findProviders' | 'provide'>

export interface ContentRouters {
  /** The router of the mesh's DHT. Undefined if the node has no such DHT. */
  readonly own: ContentRouter | undefined
  readonly others: readonly ContentRouter[]
}

/**
 * Returns the content routers of a node one by one. libp2p's `contentRouting` waits for all of them, and fails with the first. A version
 * that hides its routers counts as one DHT.
 */
export function splitRouters (
  { contentRouting, peerStore }: { contentRouting: ContentRouting, peerStore: PeerStore }, kad: object | undefined
): ContentRouters {
  const { routers } = contentRouting as { routers?: Array<Partial<ContentRouter>> }
  if (!Array.isArray(routers)) return { own: contentRouting, others: [] }
  const own = routers.find(router => router === (kad as { [contentRoutingSymbol]?: unknown } | undefined)?.[contentRoutingSymbol])
  const others = routers.filter(router => router !== own).map(router => storingAddresses(router, peerStore))
  return { own: own && (others.length === 0 ? contentRouting : storingAddresses(own, peerStore)), others }
}

/** Does for one router what libp2p does for all: it skips missing methods, and stores the addresses of providers. */
function storingAddresses (router: Partial<ContentRouter>, peerStore: PeerStore): ContentRouter {
  return {
    provide: async (cid, options) => { await router.provide?.(cid, options) },
    cancelReprovide: async (cid, options) => { await router.cancelReprovide?.(cid, options) },
    async * findProviders (cid, options) {
      for await (const provider of router.findProviders?.(cid, options) ?? []) {
        if (provider.multiaddrs.length > 0) await peerStore.merge(provider.id, { multiaddrs: provider.multiaddrs }, options)
        yield provider
      }
    }
  }
}
