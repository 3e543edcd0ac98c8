import { peerIdFromString } from '@libp2p/peer-id'
import { hex } from '../../base/bytes.js'
import { limited } from '../../base/async/signals.js'
import { prove, WILLINGNESS } from '../../recovery/lineage/facts.js'
import { requireField, peerTimeout } from './requests.js'
import { decodeUptime, MAX_ROUND_TRIP_MS } from './uptime-codec.js'
import type { CommandPort } from './requests.js'
import type { Clock } from '../../base/async/clock.js'
import type { KeyRing } from '../../crypto/index.js'
import type { GroupFacts, Proven, Witness } from '../../recovery/lineage/facts.js'
import type { Span } from '../../recovery/lineage/uptime.js'
import type { GroupFacts as GroupFactsMessage, RequestBody, Response } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

const TIMEOUT_MS = 3_000
/** Peers of one group that are asked at a time. It is more than a group has voters. */
const MAX_ASKED = 32

export interface ClaimWitnessesInit {
  readonly namespace: string
  /** Peer id of this node. `prove` does not ask it as a voter that others have named. */
  readonly self?: string
  readonly clock: Clock
  readonly port: CommandPort
  /** Default: the keys with which this node has joined the namespace. */
  readonly keys?: () => KeyRing | undefined
}

/** Asks the peers of a namespace what their groups have committed. */
export class ClaimWitnesses {
  constructor (private readonly init: ClaimWitnessesInit) {}

  /**
   * Asks `peers`, which are known to be in the group, and then the voters that they name. Returns undefined if their answers prove nothing.
   */
  async prove (clusterId: string, peers: readonly string[], signal: AbortSignal): Promise<Proven | undefined> {
    const first = await this.ask(peers, signal)
    const named = first.filter(({ facts }) => facts.clusterId === clusterId).flatMap(({ voters }) => voters)
    const others = new Set(named.filter(peer => peer !== this.init.self && !peers.includes(peer)))
    return prove(clusterId, [...first, ...await this.ask([...others], signal)])
  }

  /** Asks each peer for what its group has committed. Leaves out peers that do not answer. */
  async ask (peers: readonly string[], signal: AbortSignal): Promise<Witness[]> {
    const { clock } = this.init
    const witnesses = await Promise.all(peers.slice(0, MAX_ASKED).map(async (peer): Promise<Witness[]> => {
      try {
        const id = peerIdFromString(peer)
        const from = clock.now()
        const response = await this.request(id, { forwarded: false, readGroupFacts: {} }, signal)
        const made = { from, to: clock.now() }
        // After a pause of this process, a response can come before its timeout fires.
        if (made.to - from > MAX_ROUND_TRIP_MS) return []
        return [witnessOf(peer, requireField(response.groupFacts, 'what its group has committed', id), made, clock)]
      } catch {
        signal.throwIfAborted()
        // The peer is out of reach or has another key, so it proves nothing.
        return []
      }
    }))
    return witnesses.flat()
  }

  /** Sends a request with a short timeout, because the peer may be lost. */
  async request (peer: PeerId, request: Omit<RequestBody, 'namespace' | 'timeoutMs'>, signal: AbortSignal): Promise<Response> {
    const { namespace, clock, port, keys } = this.init
    const body = { namespace, timeoutMs: peerTimeout(TIMEOUT_MS), ...request }
    const options = { timeoutMs: TIMEOUT_MS, ...(keys === undefined ? {} : { keys: keys() }) }
    return await limited(clock, TIMEOUT_MS, signal, async limit => await port.request(peer, body, { ...options, signal: limit }))
  }
}

/** Converts a past wall time to the monotonic clock. A time in the future becomes the present, because a wall clock is wrong. */
export const monotonicTime = (clock: Clock, wallTime: number): number => clock.now() - Math.max(0, clock.wall() - wallTime)

/** Returns the facts in a peer's response. */
export function factsIn (message: GroupFactsMessage): GroupFacts {
  const { clusterId, willingness, provisional, rules, accepts, declines, absorbed, replaced, retired, ancestors } = message
  const merge = { accepts, declines, absorbed, replaced, ancestors, ...(retired === undefined ? {} : { retired }) }
  const facts = { ...merge, clusterId: hex(clusterId), provisional, willingness: WILLINGNESS[willingness] ?? 'never', rules }
  if (message.precedence === undefined) return facts
  const { waitsFor, waitsToMerge, ...precedence } = message.precedence
  const wait = waitsFor === undefined ? undefined : { clusterId: waitsFor, voters: [], ...waitsToMerge ? { toMerge: true as const } : {} }
  return { ...facts, ...precedence, waitsFor: wait }
}

/** Returns the part of a response that decides which of two groups waits. */
export function precedenceOf (facts: GroupFacts): GroupFactsMessage['precedence'] {
  const { founded, restoredAt, isWritten, waitsFor, conflicts = [], outlived = [] } = facts
  if (founded === undefined) return undefined
  const wait = { waitsFor: waitsFor?.clusterId, waitsToMerge: waitsFor?.toMerge === true }
  return { founded, restoredAt, isWritten, ...wait, conflicts: [...conflicts], outlived: [...outlived] }
}

/** `made`: the time from the request to the response. */
function witnessOf (peer: string, message: GroupFactsMessage, made: Span, clock: Clock): Witness {
  const { configurationIndex, settled, voters, hasLeader, majorities } = message
  const uptime = message.uptime && decodeUptime(message.uptime, made)
  const recovery = message.recovery && { ...message.recovery, at: uptime?.recoveredAt }
  // A time in the future shows a wrong clock. It counts as unknown, or the old group would seem to have done nothing since.
  const lastEntries = message.lastEntries.filter(({ time }) => time <= clock.wall())
    .map(({ clusterId, time }) => ({ clusterId, at: monotonicTime(clock, time) }))
  return { peer, configurationIndex, settled, voters, facts: factsIn(message), hasLeader, majorities, uptime, recovery, lastEntries }
}
