import { checkKey, checkKvCommand } from '../api/kv-limits.js'
import { GuardedEmitter } from '../base/guarded-emitter.js'
import { copyData } from '../base/realms.js'
import { INTERNALS } from '../member/context/internals.js'
import { UNTIL_SILENT } from './calls.js'
import { PipedHandle } from './piped-handle.js'
import { printAs } from '../base/print-as.js'
import { withConditions } from '../requests/protocol/health-conditions.js'
import type { PeerId } from '@libp2p/interface'
import type { HandleState, PipedHandleInit } from './piped-handle.js'
import type { ClusterReport, NodeReport } from './protocol.js'
import type { Cluster, ClusterEvents, ClusterState, ClusterStats, GroupPolicy, Member, QuotaStatus } from '../api/api.js'
import type { WorkReading } from '../kv/leader/work-reading.js'
import type { MemberInternals, WithInternals } from '../member/context/internals.js'
import type { Proposed } from '../requests/protocol/proposed.js'
import type { Answer, Query, QueryType } from '../requests/protocol/queries.js'
import type { AskOptions, CommandSource, ProposeOptions } from '../requests/handle/handle-context.js'

export interface PipedClusterInit extends PipedHandleInit, Pick<Cluster, 'isEncrypted' | 'limits'> {
  readonly node: NodeReport
}

/** The handle of a member that runs in the child. Methods that return at once answer from the last report. */
export class PipedCluster extends PipedHandle<Cluster, ClusterReport> implements Cluster, WithInternals<MemberInternals> {
  static { printAs(this, 'Cluster', ['namespace', 'state'], ['isEncrypted']) }

  readonly isEncrypted: boolean
  readonly #events = new GuardedEmitter<ClusterEvents>(this.context.log)

  constructor (private readonly joined: PipedClusterInit, known: HandleState<ClusterReport>) {
    super({ ...joined, maxOperations: joined.limits.batch, hasLeader: () => this.leader() !== undefined }, known)
    this.isEncrypted = joined.isEncrypted
  }

  readonly addEventListener: Cluster['addEventListener'] = this.#events.addEventListener.bind(this.#events)
  readonly removeEventListener: Cluster['removeEventListener'] = this.#events.removeEventListener.bind(this.#events)
  readonly listenerCount = this.#events.listenerCount.bind(this.#events)
  readonly dispatchEvent: Cluster['dispatchEvent'] = this.#events.dispatchEvent.bind(this.#events)
  readonly safeDispatchEvent: Cluster['safeDispatchEvent'] = this.#events.safeDispatchEvent.bind(this.#events)

  readonly addLearner = this.forward('addLearner')
  readonly addVoter = this.forward('addVoter')
  readonly apply = this.forward('apply')
  readonly query = this.forward('query')
  readonly authorize = this.forward('authorize')
  readonly cancelMerge = this.forward('cancelMerge')
  readonly deauthorize = this.forward('deauthorize')
  readonly demote = this.forward('demote')
  readonly destroy = this.forward('destroy')
  readonly dropSetAside = this.forward('dropSetAside')
  readonly joinVoter = this.forward('joinVoter')
  readonly leave = this.forward('leave')
  readonly promote = this.forward('promote')
  readonly quota = this.forward('quota')
  readonly raiseMachineVersion = this.forward('raiseMachineVersion')
  readonly ready = this.forward('ready')
  readonly removeServer = this.forward('removeServer')
  readonly replace = this.forward('replace')
  readonly setQuota = this.forward('setQuota')
  readonly setRole = this.forward('setRole')
  readonly transferLeadership = this.forward('transferLeadership')
  readonly verify = this.forward('verify')
  readonly waitForLeader = this.forward('waitForLeader')

  get limits (): Cluster['limits'] { return { ...this.joined.limits } }

  get [INTERNALS] (): MemberInternals {
    const { report } = this.known
    return {
      rollout: () => report.rollout, whyBehind: () => report.whyBehind, readWork: async () => await this.#readWork(),
      isChangingLeader: () => report.isChangingLeader,
      isWaiting: () => report.isWaiting
    }
  }

  isLeader (): boolean { return this.state() === 'leader' }
  // The group of a silent child has moved on, so this member is like one that is cut off.
  leader (): PeerId | undefined { return this.init.isSilent() ? undefined : this.known.report.leader }
  state (): ClusterState { return this.known.report.state === 'leader' && this.init.isSilent() ? 'follower' : this.known.report.state }
  members (): Member[] { return this.known.report.members.map(member => ({ ...member, addresses: [...member.addresses] })) }
  policy (): GroupPolicy { return copyData(this.known.report.policy) }
  localQuota (): QuotaStatus { return copyData(this.known.report.localQuota) }

  stats (): ClusterStats {
    const [{ report }, { stats: { disk, late }, roundTrips }] = [this.known, this.joined.node]
    const connections = Object.fromEntries(Object.entries(report.stats.connections).map(([peer, ms]) => [peer, roundTrips[peer] ?? ms]))
    const stats = { ...copyData(report.stats), state: this.state(), connections }
    if (report.lagsSince !== undefined) Object.assign(stats.backups ?? {}, { lagMs: Math.max(0, Date.now() - report.lagsSince) })
    if (this.init.isSilent()) Object.assign(stats, { leader: undefined, faultTolerance: undefined })
    const last = stats.backups?.last
    if (last !== undefined) Object.assign(last, { ageMs: Math.max(0, Date.now() - last.at) })
    return withConditions({ ...stats, ...disk === undefined ? {} : { disk }, ...late === undefined ? {} : { late } }, report)
  }

  /** The child gets commands in bundles, so their limits are checked here. */
  override propose (what: string, command: Uint8Array, options?: ProposeOptions, source?: CommandSource): Promise<Proposed> {
    try {
      const checked = checkKvCommand(command, this.joined.limits, source)
      return super.propose(what, command, options, checked)
    } catch (error) {
      return Promise.reject(error)
    }
  }

  override async ask<K extends QueryType> (query: Query<K>, options?: AskOptions): Promise<Answer<K>> {
    if ('key' in query) checkKey(query.key, this.joined.limits)
    return await super.ask(query, options)
  }

  protected barrierOptions ({ signal }: AskOptions): AskOptions { return { signal } }

  async #readWork (): Promise<WorkReading> {
    const { calls, id } = this.joined
    try {
      if (this.isLeader()) return await calls.call('readWork', [id], { ...UNTIL_SILENT, lane: this.namespace })
    } catch (error) {
      // A scrape still gets its other metrics if the handle has closed, or the child has hung or died.
      if (this.isLeader()) throw error
    }
    return { queues: [], jobs: [] }
  }
}
