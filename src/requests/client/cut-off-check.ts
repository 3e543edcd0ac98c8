import { LinkedSignal } from '../../base/async/signals.js'
import { meaningOf } from '../../base/failures.js'
import { RequestLostError } from '../../base/request-errors.js'
import type { RequestParts } from './request-types.js'
import type { ClusterStats } from '../../api/api.js'
import type { RequestBody } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

/**
 * Returns whether each peer that a client knows is out of its reach, or is cut off itself. It asks them now, because the failures that an
 * idle client remembers may be long over.
 */
export async function isClientCutOff (parts: RequestParts): Promise<boolean> {
  const peers = parts.routing.all()
  const decided = new AbortController()
  using asking = new LinkedSignal([parts.signal, decided.signal])
  await Promise.all(peers.map(async peer => { if (await mayServe(parts, peer, asking.signal)) decided.abort() }))
  return peers.length > 0 && !asking.signal.aborted
}

async function mayServe ({ init, routing, group }: RequestParts, peer: PeerId, signal: AbortSignal): Promise<boolean> {
  const { port, namespace, options: { attemptMs: timeoutMs, keys, accessToken } } = init
  // The first dial over a slow path looks like silence.
  const whyLeave = (): Error | undefined =>
    group.id !== undefined && routing.isSilent(peer) ? new RequestLostError(`peer ${peer.toString()} has gone silent`, false) : undefined
  if (whyLeave() !== undefined) return false
  const body: RequestBody = { namespace, clusterId: group.id, forwarded: false, timeoutMs, stats: {} }
  if (accessToken !== undefined) body.accessToken = accessToken
  try {
    const sent = port.request(peer, body, { timeoutMs, signal, keys })
    const { stats } = await (port.watch?.during(peer, sent, whyLeave) ?? sent)
    return stats === undefined || (JSON.parse(stats.json) as ClusterStats).cutOff !== true
  } catch (error) {
    // A peer that has got the request may be only slow.
    return !meaningOf(error).isUnserved || (error instanceof RequestLostError && error.sent)
  }
}
