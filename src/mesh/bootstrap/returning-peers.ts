import { peerIdOf } from '../../wire/index.js'
import { RETRY } from './bootstrap-target.js'
import type { Clock } from '../../base/async/clock.js'
import type { EntryPoint } from '../../formation/index.js'
import type { RaftComponents } from '../peers/raft-components.js'

/** Time in which the nodes that have this one as their bootstrap node dial it again and report their namespaces, in ms. */
const RETURN_MS = RETRY.maxMs + 2_000

export interface ReturningPeersInit {
  readonly components: Pick<RaftComponents, 'connectionManager'>
  readonly clock: Pick<Clock, 'now'>
  readonly entryPoints: (() => readonly EntryPoint[]) | undefined
}

/**
 * Returns a function that tells whether this node still awaits the peers of an earlier run. Without a disk, it cannot know whether there
 * was one. Until they are back, its word that a namespace has no hosts means nothing, unless it has found the mesh by itself.
 */
export function awaitReturningPeers ({ components: { connectionManager }, clock, entryPoints }: ReturningPeersInit): () => boolean {
  const until = clock.now() + RETURN_MS
  const isConnected = ({ peer }: EntryPoint): boolean => peer !== undefined && connectionManager.getConnections(peerIdOf(peer)).length > 0
  return () => clock.now() < until && entryPoints?.().some(isConnected) !== true
}
