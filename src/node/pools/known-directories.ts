import { fromString } from 'uint8arrays/from-string'
import type { KnownDirectories } from '../../addons/pool/ports.js'
import type { NodeContext } from '../../member/context/node-context.js'

/** How long a peer has to name the directory, in ms. */
const ASK_MS = 1_000
/** Maximum number of peers that are asked at a time. */
const MAX_ASKED = 32

type Node = Pick<NodeContext, 'components' | 'deletions' | 'entryPoints' | 'exchange' | 'random'>

/** Returns the port through which a pool exchanges the id of its directory with peers. */
export function knownDirectories (node: Node, pool: string, isLocalOnly = (): boolean => false): KnownDirectories {
  const { components, deletions, entryPoints, exchange: { known }, random } = node
  return {
    tell: (keys, id) => { known.tell({ namespace: pool, keys }, id) },
    keep: async () => { await known.keep(pool) },
    ask: async (keys, heard, { signal }) => {
      const connected = new Map(components.connectionManager.getConnections().map(({ remotePeer }) => [remotePeer.toString(), remotePeer]))
      const peers = [...connected.values()].filter(peer => !node.exchange.excludes(peer.toString(), { isLocalOnly: isLocalOnly() }))
      while (peers.length > MAX_ASKED) peers.splice(Math.floor(random() * peers.length), 1)
      await new Promise<void>((resolve, reject) => {
        Promise.all(peers.map(async peer => {
          const id = await known.ask(peer, { namespace: pool, keys }, { timeoutMs: ASK_MS, signal })
          if (id !== undefined && heard(id)) resolve()
        })).then(() => { resolve() }, reject)
      })
      signal?.throwIfAborted()
    },
    provesKey: async (keys, peer) => {
      return peer.equals(components.peerId) || await known.ask(peer, { namespace: pool, keys }, { timeoutMs: ASK_MS }) !== undefined
    },
    isDialing: () => entryPoints?.().some(({ tried }) => !tried) === true,
    isDeleted: async id => await (id === undefined ? deletions?.hasName(pool) : deletions?.has(fromString(id, 'base16'))) === true
  }
}
