import { setMaxListeners } from 'node:events'
import { fromString } from 'uint8arrays/from-string'
import { ForeignClusterError, NotLeaderError, RaftMeshError, UnknownNamespaceError } from '../../errors.js'
import { blamesPeer, meaningOf, reasonOf } from '../../base/failures.js'
import { HandleClosedError, NODE_HAS_STOPPED, NoPeerError } from '../../base/request-errors.js'
import { peerOfAddress } from '../../mesh/peers/addresses.js'
import { sharedCheck } from '../handle/shared-check.js'
import { deletedError } from '../protocol/deletion.js'
import { RepeatedWrite, WriteSender } from '../protocol/repeated-write.js'
import { retryRequest } from '../protocol/retry.js'
import { ClientAttempts } from './client-attempts.js'
import { ClientGroup, trustedPeers } from './client-group.js'
import { ClientRouting } from './client-routing.js'
import { CommittedIndex } from './committed-index.js'
import { isClientCutOff } from './cut-off-check.js'
import { FormingWait } from './forming-wait.js'
import { OutageWatch } from './outage-watch.js'
import { PeerSearch } from './peer-search.js'
import { claimCheckOf } from './successor.js'
import type { Sending } from './client-attempts.js'
import type { ClientInit } from './client-init.js'
import type { Action, ClientRequestOptions, Read, RequestParts } from './request-types.js'
import type { Attempt } from '../protocol/retry.js'
import type { PeerId } from '@libp2p/interface'

/** Repeats the attempts of a client's requests until a peer has served them. */
export class ClientRequests {
  readonly routing: ClientRouting
  /** See `RecipeContext.isCutOff`. */
  readonly isCutOff: () => Promise<boolean>
  readonly #group: ClientGroup
  readonly #search: PeerSearch
  readonly #attempts: ClientAttempts
  readonly #forming: FormingWait
  readonly #sender: WriteSender
  readonly #closing = new AbortController()
  readonly #outage: OutageWatch | undefined

  constructor (private readonly init: ClientInit) {
    const { namespace, port, clock, random, options, trusts = trustedPeers(options) } = init
    const clusterId = init.clusterId ?? (options.clusterId === undefined ? undefined : fromString(options.clusterId, 'base16'))
    const { signal } = this
    // Each watch and lease of the program adds a listener.
    setMaxListeners(0, signal)
    const outage = this.#outage = init.outages && new OutageWatch({ namespace, clock, log: init.log, notice: init.outages })
    const isSilent = (peer: PeerId): boolean => port.watch?.isSilent(peer, this.#group.electionMs) === true
    const routing = this.routing = new ClientRouting(clock, random, peer => this.#group.trusts(peer), isSilent)
    const committed = new CommittedIndex(clock)
    const claims = claimCheckOf({ init, routing, signal }, message => { this.#search.finder.warnOfSplit?.(message) })
    const group = this.#group = new ClientGroup({
      namespace, port, clusterId, trusts, committed, binding: options.binding, claims, onChange: () => { routing.dropUntrusted() },
      clock: init.followsNode === true ? undefined : clock
    })
    const parts: RequestParts = { init, routing, group, outage, signal, checkOpen: () => { this.#checkOpen() } }
    this.isCutOff = sharedCheck(clock, async () => await isClientCutOff(parts))
    this.#sender = new WriteSender(init)
    this.#search = new PeerSearch(parts)
    this.#attempts = new ClientAttempts(parts, this.#search, committed, this.#sender)
    this.#forming = new FormingWait(parts, this.#search, this.#attempts)
  }

  /** Aborts when the client is closed. */
  get signal (): AbortSignal { return this.#closing.signal }

  /** Cluster id of the client's group. Undefined until a peer has named it. */
  get clusterId (): string | undefined { return this.#group.hexId }

  get isForming (): boolean { return this.#forming.isForming }

  get isDeleted (): boolean { return this.#group.isDeleted }

  /** The client's group is deleted. All further requests fail at once. */
  setDeleted (): void { this.#group.setDeleted() }

  close (): void {
    if (this.#closing.signal.aborted) return
    this.#closing.abort(this.#closed())
    this.#search.finder.close()
    this.init.onClose?.()
  }

  /** Sends a request, and tries again until it succeeds or the timeout has passed. `read` takes the result out of the response. */
  async request<T> (what: string, action: Action, read: Read<T>, options: ClientRequestOptions = {}): Promise<T> {
    const { signal, write = false, waitMs = 0, at } = options
    const { formingNotice, options: { requestMs } } = this.init
    signal?.throwIfAborted()
    const timeoutMs = (options.timeoutMs ?? requestMs) + waitMs
    // A client that is tied to one member needs no ids, because that member repeats its writes.
    const repeats = action.propose !== undefined && at === undefined && this.init.port.watch !== undefined && this.init.followsNode !== true
    const copies = repeats ? new RepeatedWrite(this.#sender, `${what} in ${this.init.namespace}`) : undefined
    const sending: Sending<T> = { action, read, options, copies, index: 0 }
    const attempt: Attempt<T> = remainingMs => {
      const startedAt = this.init.clock.now()
      return this.#attempts.attempt(sending, remainingMs).catch((error: unknown) => {
        const failure = at === undefined ? this.#forGroup(error, write) : error
        this.#noteFailure(failure, startedAt, options)
        options.onFailedAttempt?.(failure as Error)
        throw copies === undefined ? failure : copies.failed(failure)
      })
    }
    let formed: Promise<void> | undefined
    if (this.#group.id === undefined && formingNotice !== undefined && options.timeoutMs === undefined) {
      // Each request waits by itself, and a later one may be the first to find the group.
      copies?.holdLater()
      formed = this.#forming.whenFormed(formingNotice, options, meet => this.#retry(what, meet, requestMs, options))
    }
    const send = (): Promise<T> => this.#retry(what, attempt, timeoutMs, options)
    const retried = formed?.then(send) ?? send()
    return await (copies?.outcome(retried, () => sending.index) ?? retried)
  }

  #noteFailure (error: unknown, startedAt: number, { at, signal, anyone = false }: ClientRequestOptions): void {
    if (at !== undefined || signal?.aborted === true || this.signal.aborted || !(error instanceof RaftMeshError)) return
    if (!blamesPeer(error) && !(error instanceof NotLeaderError) && !(error instanceof UnknownNamespaceError)) return
    this.#outage?.failed(startedAt, anyone === false, () => reasonOf(error))
  }

  /**
   * Returns what the failure of one peer means for the whole group. It is a ForeignClusterError exactly if only another group is left. A
   * single request cannot tell that, because its timeout may end before it has tried every peer.
   */
  #forGroup (error: unknown, write: boolean): unknown {
    const refusal = this.routing.onlyForeign()
    const foreign = refusal === undefined ? undefined : this.#group.explain(refusal)
    if (error instanceof ForeignClusterError) return foreign ?? new NoPeerError(error.message, { cause: error })
    const mayBeDone = write && error instanceof RaftMeshError && error.outcome === 'unknown'
    return meaningOf(error).isUnserved && !mayBeDone ? foreign ?? error : error
  }

  #retry<T> (what: string, attempt: Attempt<T>, timeoutMs: number, options: ClientRequestOptions): Promise<T> {
    const { signal, write = false, at, failsIfBusy } = options
    const { clock, random, namespace } = this.init
    const report = (stated: Error): string => this.routing.report(stated)
    const where = at === undefined ? namespace : `${namespace} at peer ${peerOfAddress(at).toString()}`
    return retryRequest(attempt, { clock, random, signal, timeoutMs, what: `${what} in ${where}`, write, report, failsIfBusy })
  }

  #checkOpen (): void {
    if (this.#group.isDeleted) throw deletedError(this.init.namespace)
    if (this.#closing.signal.aborted) throw this.#closed()
  }

  #closed (): HandleClosedError {
    const closed = `The client of ${this.init.namespace} is closed`
    if (this.init.isNodeStopping?.() === true) return new HandleClosedError(`${closed}, because ${NODE_HAS_STOPPED}`)
    return new HandleClosedError(`${closed}: try again with a new client of the node`)
  }
}
