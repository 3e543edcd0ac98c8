import { fromString } from 'uint8arrays/from-string'
import { peerIdFromString } from '@libp2p/peer-id'
import { UnavailableError } from '../../errors.js'
import { queryCodecs } from '../../requests/protocol/query-codec.js'
import type { Query, RowWithTtl } from '../../requests/protocol/queries.js'
import type { ClaimWitnesses } from '../../requests/protocol/witnesses.js'
import type { Proven } from '../lineage/facts.js'
import type { QuotaLimits } from '../../kv/commands/kv-types.js'
import type { RequestBody, Response } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

const PAGE = 500
const STALE = { consistency: 'stale', maxAge: 0 } as const

/** Reads the state of another group of the same name from its voters. */
export class OtherGroupReader {
  constructor (private readonly peers: Pick<ClaimWitnesses, 'request'>) {}

  /** Returns the last revision of a group whose log is closed. */
  async lastRevision (group: Proven, signal: AbortSignal): Promise<number> { return (await this.rows(group, undefined, signal)).revision }

  /** Returns rows behind the key `after`, from any voter of the group that has applied all that there is. */
  async rows (
    group: Proven, after: Uint8Array | undefined, signal: AbortSignal
  ): Promise<{ rows: readonly RowWithTtl[], more: boolean, revision: number }> {
    const from = after === undefined ? new Uint8Array(0) : Buffer.concat([after, Uint8Array.of(0)])
    const query: Query<'rows'> = { type: 'rows', span: { from }, limit: PAGE, keysOnly: false, reverse: false, ttls: true, ...STALE }
    const { rows, more, revision } = await this.#fromVoter(group, signal, async (id, send) => {
      return queryCodecs.rows.decodeResponse(await send(queryCodecs.rows.encodeRequest(query)), id, query)
    })
    return { rows, more, revision }
  }

  /** Returns the limits of a group whose log is closed. Undefined if it has no quota. */
  async quota (group: Proven, signal: AbortSignal): Promise<QuotaLimits | undefined> {
    const query: Query<'quota'> = { type: 'quota', ...STALE }
    const { status } = await this.#fromVoter(group, signal, async (id, send) => {
      return queryCodecs.quota.decodeResponse(await send(queryCodecs.quota.encodeRequest(query)), id, query)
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
        const answer = await ask(id, async action => await this.peers.request(id, { clusterId, forwarded: true, ...action }, signal))
        if (answer.index >= configurationIndex) return answer
      } catch (error) {
        signal.throwIfAborted()
        problem = (error as Error).message
      }
    }
    throw new UnavailableError(`No voter of cluster ${facts.clusterId} could be read (${problem})`)
  }
}
