import { setTimeout as pause } from 'node:timers/promises'
import { systemClock } from '../base/async/clock.js'
import { MAX_REQUEST_MS } from '../api/presets.js'
import { dataDirOf } from './data-dir.js'
import { NotRunningError } from './reached-node.js'
import type { Parsed } from './command.js'
import type { Output } from './output.js'
import type { ReachedNode } from './reached-node.js'

/** Default timeout of a request, in ms. */
export const REQUEST_MS = 10_000

/** Returns the timeout of a single request, in whole ms. A longer --timeout than a client accepts is not an error. */
export function requestTimeout (parsed: Parsed): number {
  return Math.min(Math.ceil(parsed.number('timeout') ?? REQUEST_MS), MAX_REQUEST_MS)
}

/** Returns --timeout, or `most` if it is longer. As in other commands, a longer one than a client accepts is not an error. */
export function timeoutUpTo (parsed: Parsed, most: number): number | undefined {
  const timeout = parsed.number('timeout')
  return timeout === undefined ? undefined : Math.min(timeout, most)
}

/** Connects to the node of --peer, or else to that of --data. Only the first needs libp2p. */
export async function reachNode (
  parsed: Parsed, { signal, timeoutMs = requestTimeout(parsed) }: { signal: AbortSignal, timeoutMs?: number }
): Promise<ReachedNode> {
  const peers = parsed.list('peer')
  if (peers.length > 0) return await (await import('./remote-node.js')).RemoteNode.connect(parsed, { signal, timeoutMs })
  return await (await import('./local-node.js')).LocalNode.connect(await dataDirOf(parsed), { signal })
}

/**
 * How long `raftmesh ready` waits, in ms. A replacement waits until the others no longer expect the old node, and then has to catch up.
 */
export const READY_MS = 5 * 60_000
const POLL_MS = 100

/**
 * Like {@link reachNode}, but waits up to `ms` for a node on this machine that is starting, until it has joined a namespace, or the
 * pool `namespace` (default: any). A deploy script runs its next command before that.
 */
export async function reachStartingNode (
  parsed: Parsed, { ms, namespace, signal, output }: { ms: number, namespace?: string, signal: AbortSignal, output: Output }
): Promise<ReachedNode> {
  const endsAt = systemClock.now() + ms
  for (let waits = 0; ; waits++) {
    const isOver = systemClock.now() >= endsAt
    try {
      const node = await reachNode(parsed, { signal })
      const mayBeInPool = namespace === undefined ? node.used?.length !== 0 : node.mayBeIn(namespace)
      if (isOver || node.namespaces?.length !== 0 || mayBeInPool) return node
      await node[Symbol.asyncDispose]()
    } catch (error) {
      if (isOver || !(error instanceof NotRunningError)) throw error
    }
    if (waits === 0 && !parsed.flag('json')) {
      output.err(`raftmesh: waiting for the node on ${await dataDirOf(parsed)} to start`)
    }
    // Not with the system clock, whose timers do not keep the process alive.
    await pause(POLL_MS, undefined, { signal })
  }
}
