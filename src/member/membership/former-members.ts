import { Repeater } from '../../base/async/repeater.js'
import { readReplacedMembers } from '../../mesh/peers/stored-members.js'
import type { NamespacePeers } from './namespace-peers.js'
import type { NodeContext } from '../context/node-context.js'
import type { Log } from '../../base/log.js'
import type { OrderedStore } from '../../storage/index.js'

/** Pause between two calls, in ms. It grows by a tenth each time, and stays below the minute in which an old group goes on. */
const PAUSE = { minMs: 2_000, maxMs: 30_000 }

/**
 * Keeps calling the members that a recovered group has left behind. They may return without knowing any present address of this group,
 * and would then run as a second group that nobody reports.
 */
export function callFormerMembers (
  { clock, exchange, store }: Pick<NodeContext, 'clock' | 'exchange' | 'store'>,
  peers: Pick<NamespacePeers, 'ask' | 'members' | 'namespace'>, log: Log
): Repeater {
  let pauseMs = PAUSE.minMs
  const call = async (): Promise<number> => {
    const members = peers.members()
    const former = await readReplacedMembers(store as OrderedStore, peers.namespace, clock.wall())
    for (const peer of former) if (!members.includes(peer) && !exchange.isConnected(peer)) peers.ask(peer)
    // The first read may come before the members are stored.
    if (former.length === 0 && pauseMs > PAUSE.minMs * 2) return Infinity
    return pauseMs = Math.min(PAUSE.maxMs, pauseMs * 1.1)
  }
  const onError = (error: unknown): void => { log('the members of the old group could not be called: %e', error) }
  const repeater = new Repeater(clock, call, onError, PAUSE.maxMs)
  repeater.kick()
  return repeater
}
