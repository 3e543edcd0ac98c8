import { LinkedSignal } from '../../base/async/signals.js'
import { asError, UnavailableError } from '../../errors.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { Dialer } from '../../wire/index.js'
import type { RaftComponents } from '../peers/raft-components.js'
import type { Libp2pEvents, PeerId } from '@libp2p/interface'

type Components = Pick<RaftComponents, 'connectionManager' | 'events' | 'peerRouting' | 'peerStore'>

/**
 * Opens connections and streams like libp2p's connection manager, but as soon as an address of the peer is known.
 *
 * For a peer without an address, libp2p searches the DHT, which can take many seconds. All later calls for that peer would wait for the
 * search too, although another node has named the address meanwhile, or the peer itself has connected.
 */
export function promptDialer (components: Components): Dialer {
  const { connectionManager } = components
  return {
    getConnections: peer => connectionManager.getConnections(peer),
    openConnection: async (peer, options) => {
      await untilReachable(components, peer, options)
      return await connectionManager.openConnection(peer, options)
    },
    openStream: async (peer, protocol, options) => {
      await untilReachable(components, peer, options)
      return await connectionManager.openStream(peer, protocol, options)
    }
  }
}

/** Resolves when the peer is connected or has an address. Searches the DHT for one if necessary. */
async function untilReachable (
  { connectionManager, events, peerRouting, peerStore }: Components, peer: PeerId, { signal }: AbortOptions = {}
): Promise<void> {
  if (connectionManager.getConnections(peer).length > 0) return
  const reachable = new AbortController()
  const onUpdate = ({ detail }: Libp2pEvents['peer:update']): void => {
    if (detail.peer.addresses.length > 0 && detail.peer.id.equals(peer)) reachable.abort()
  }
  const onConnect = ({ detail }: Libp2pEvents['peer:connect']): void => { if (detail.equals(peer)) reachable.abort() }
  events.addEventListener('peer:update', onUpdate)
  events.addEventListener('peer:connect', onConnect)
  using ending = new LinkedSignal([signal, reachable.signal])
  try {
    const known = await peerStore.get(peer).catch(() => undefined)
    if (known === undefined || known.addresses.length === 0) await peerRouting.findPeer(peer, { signal: ending.signal })
  } catch (error) {
    signal?.throwIfAborted()
    if (!reachable.signal.aborted) {
      const reason = asError(error).message
      throw new UnavailableError(`No address of peer ${peer.toString()} is known, and the DHT has none: ${reason}`, { cause: error })
    }
  } finally {
    events.removeEventListener('peer:update', onUpdate)
    events.removeEventListener('peer:connect', onConnect)
  }
}
