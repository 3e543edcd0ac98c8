import { fromString } from 'uint8arrays/from-string'
import { peerIdFromString } from '@libp2p/peer-id'
import { InvalidArgumentError, UnavailableError } from '../../errors.js'
import { hex } from '../../base/bytes.js'
import { limited } from '../../base/async/signals.js'
import { prove, WILLINGNESS } from '../../formation/index.js'
import { queryCodecs } from '../../protocol/query-codec.js'
import { requireField, peerTimeout } from '../../protocol/requests.js'
import { decodeUptime, MAX_ROUND_TRIP_MS } from './uptime-codec.js'
import type { CommandPort } from '../../protocol/requests.js'
import type { Query } from '../../protocol/queries.js'
import type { Clock } from '../../base/async/clock.js'
import type { Proven, Span, Witness } from '../../formation/index.js'
import type { KvRow, QuotaLimits } from '../../machine/kv/commands/kv-types.js'
import type { GroupFacts, RequestBody, Response } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

const TIMEOUT_MS = 3_000
/** Peers of one group that are asked at a time. It is more than a group has voters. */
const MAX_ASKED = 32
const PAGE = 500
const STALE = { consistency: 'stale', maxAge: 0 } as const

export interface OtherGroupReaderInit {
  readonly namespace: string
  /** Peer id of this node. */
  readonly self: string
  readonly clock: Clock
  readonly port: CommandPort
}

/** Reads what other groups of the same name have committed, from their members. */
export class OtherGroupReader {
  constructor (private readonly init: OtherGroupReaderInit) {}

  /**
   * Asks `peers`, which are known to be in the group, and then the voters that they name. Returns undefined if their answers prove nothing.
   */
  async prove (clusterId: string, peers: readonly string[], signal: AbortSignal): Promise<Proven | undefined> {
    const first = await this.ask(peers, signal)
    const named = new Set(first.filter(({ facts }) => facts.clusterId === clusterId).flatMap(({ voters }) => voters))
    for (const peer of [...peers, this.init.self]) named.delete(peer)
    return prove(clusterId, [...first, ...await this.ask([...named], signal)])
  }

  /** Asks each peer for what its group has committed. Leaves out peers that do not answer. */
  async ask (peers: readonly string[], signal: AbortSignal): Promise<Witness[]> {
    const witnesses = await Promise.all(peers.slice(0, MAX_ASKED).map(async (peer): Promise<Witness[]> => {
      try {
        const id = peerIdFromString(peer)
        const from = this.init.clock.now()
        const response = await this.#request(id, { forwarded: false, readGroupFacts: {} }, signal)
        const made = { from, to: this.init.clock.now() }
        // After a pause of this process, a response can come before its timeout fires.
        if (made.to - from > MAX_ROUND_TRIP_MS) return []
        return [witnessOf(peer, requireField(response.groupFacts, 'what its group has committed', id), made)]
      } catch {
        signal.throwIfAborted()
        // The peer is out of reach or has another key, so it proves nothing.
        return []
      }
    }))
    return witnesses.flat()
  }

  /** Returns the last revision of a group whose log is closed. */
  async lastRevision (group: Proven, signal: AbortSignal): Promise<number> { return (await this.rows(group, undefined, signal)).revision }

  /** Returns rows behind the key `after`, from any voter of the group that has applied all that there is. */
  async rows (
    group: Proven, after: Uint8Array | undefined, signal: AbortSignal
  ): Promise<{ rows: readonly KvRow[], more: boolean, revision: number }> {
    const from = after === undefined ? new Uint8Array(0) : Buffer.concat([after, Uint8Array.of(0)])
    const query: Query<'rows'> = { type: 'rows', span: { from }, limit: PAGE, keysOnly: false, reverse: false, ...STALE }
    const { rows, more, revision } = await this.#fromVoter(group, signal, async (id, send) => {
      return queryCodecs.rows.decodeResponse(await send(queryCodecs.rows.encodeRequest(query)), id, query)
    })
    return { rows, more, revision }
  }

  /** Returns the limits of a group whose log is closed. Undefined if it has no quota. */
  async quota (group: Proven, signal: AbortSignal): Promise<QuotaLimits | undefined> {
    const query: Query<'quota'> = { type: 'quota', ...STALE }
    const { status } = await this.#fromVoter(group, signal, async (id, send) => {
      try {
        return queryCodecs.quota.decodeResponse(await send(queryCodecs.quota.encodeRequest(query)), id, query)
      } catch (error) {
        // The voter does not know this request, so its group cannot have a quota.
        if (error instanceof InvalidArgumentError) return { status: undefined, index: Infinity }
        throw error
      }
    })
    return status?.usage === undefined ? undefined : status.limits
  }

  /** Returns the first answer of a voter that has applied all that there is. */
  async #fromVoter<T extends { index: number }> (
    { facts, voters, configurationIndex }: Proven, signal: AbortSignal,
    ask: (voter: PeerId, send: (action: Partial<RequestBody>) => Promise<Response>) => Promise<T>
  ): Promise<T> {
    const clusterId = fromString(facts.clusterId, 'base16')
    let problem = 'it is behind'
    for (const peer of voters) {
      try {
        const id = peerIdFromString(peer)
        const answer = await ask(id, async action => await this.#request(id, { clusterId, forwarded: true, ...action }, signal))
        if (answer.index >= configurationIndex) return answer
      } catch (error) {
        signal.throwIfAborted()
        problem = (error as Error).message
      }
    }
    throw new UnavailableError(`No voter of cluster ${facts.clusterId} could be read (${problem})`)
  }

  async #request (peer: PeerId, request: Omit<RequestBody, 'namespace' | 'timeoutMs'>, signal: AbortSignal): Promise<Response> {
    const { namespace, clock, port } = this.init
    const body = { namespace, timeoutMs: peerTimeout(TIMEOUT_MS), ...request }
    return await limited(clock, TIMEOUT_MS, signal, async limit => await port.request(peer, body, { timeoutMs: TIMEOUT_MS, signal: limit }))
  }
}

function witnessOf (peer: string, message: GroupFacts, made: Span): Witness {
  const {
    clusterId, configurationIndex, settled, voters, willingness, accepts, declines, absorbed, replaced, retired, provisional, rules
  } = message
  const merge = { accepts, declines, absorbed, replaced, ...(retired === undefined ? {} : { retired }) }
  const facts = { ...merge, clusterId: hex(clusterId), provisional, willingness: WILLINGNESS[willingness] ?? 'never', rules }
  const uptime = message.uptime && decodeUptime(message.uptime, made)
  const recovery = message.recovery && { ...message.recovery, at: uptime?.recoveredAt }
  return { peer, configurationIndex, settled, voters, facts, uptime, recovery }
}
