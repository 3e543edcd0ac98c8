import { setMaxListeners } from 'node:events'
import {
  ClosedError, EncryptionKeyError, ForeignClusterError, MembershipError, NoLeaderError, NotLeaderError, UnavailableError
} from '../../errors.js'
import { hideSecrets } from '../../secrets.js'
import { hex } from '../../base/bytes.js'
import { bounded } from '../../base/async/signals.js'
import { LazyAbortController } from '../../base/async/lazy-abort-controller.js'
import { deletedError } from '../../requests/protocol/deletion.js'
import { isMember } from '../../requests/protocol/group-view.js'
import { HandleClosedError } from '../../base/request-errors.js'
import { peerIdOf } from '../../wire/index.js'
import { LazySet } from '../../base/memory/lazy-collections.js'
import { DirectoryLostError } from '../../storage/index.js'
import type { ClusterState } from '../../api/api.js'
import type { ResolvedJoinOptions } from '../../api/options.js'
import type { NodeContext } from './node-context.js'
import type { GroupHandle } from '../../engine/index.js'
import type { RaftStatus } from '../../raft/types.js'
import type { PeerId } from '@libp2p/interface'

/** Says why a node that follows no leader is still joining, and what to do, if no peer has given a reason. */
export const NOT_ADMITTED = 'has not heard from a leader, and only a leader can admit it. If this lasts, the group may have lost its ' +
  'majority: start its missing voters with their data. "raftmesh status" on a member names them'

/** Returns the error for a request to a node that is outside its group and follows no leader. */
export function guestError ({ namespace, joinRefusal }: Pick<MemberState, 'joinRefusal' | 'namespace'>): NoLeaderError {
  const why = joinRefusal === undefined ? `This node ${NOT_ADMITTED}` : `It is not admitted, because ${joinRefusal}`
  return new NoLeaderError(`This node is still joining ${namespace}: ask a member. ${why}`)
}

export interface MemberStateInit {
  readonly namespace: string
  readonly options: Pick<ResolvedJoinOptions, 'requestMs' | 'timings'>
  readonly node: Pick<NodeContext, 'self' | 'clock' | 'deadlines'> & Partial<Pick<NodeContext, 'isStopping'>>
  /** Says why there is no group yet. */
  readonly notFormed: () => string
  /** Says why the group does not serve a call. `origin`: the peer that gets the text. */
  readonly whyUnserved: (origin?: string) => string
  /** See `NamespacePeers.keyTrouble`. */
  readonly keyTrouble: () => string | undefined
  /** See `Membership.joinRefusal`. */
  readonly joinRefusal: () => string | undefined
  /** Called when a call begins to wait while this node has no group open. */
  readonly onWait?: () => void
  /** Called when this node's group has another cluster id. */
  readonly onGroupId: () => void
  readonly onState: (change: { readonly state: ClusterState, readonly previous: ClusterState }) => void
}

/** How often a wait for a change of the configuration looks again, in ms. The configuration commits without waking anybody. */
const CONFIGURATION_POLL_MS = 50

/** A read-only view of {@link MemberState}. Only `NamespaceHost` and `OpenGroup` may change the state. */
export type MemberView = Readonly<Omit<MemberState, 'follow' | 'setBarred' | 'setFailure' | 'setState' | 'stop' | 'updateRole'>>

/** The present state of this node in one namespace: its group, the leader and its own role. Lets callers wait for a change of these. */
export class MemberState {
  readonly namespace: string
  /** Undefined while there is none: while forming, and for a moment while this node comes back as a new member. */
  group: GroupHandle | undefined
  /** This member leads, and has applied an entry of its own term. */
  leading = false
  /** Peer id of the leader. It is this node's own id if it leads. */
  leader: PeerId | undefined
  /**
   * Time (monotonic, ms) up to which this member is known to have applied everything committed. It is the start of the newest call that
   * confirmed this with the leader.
   */
  upToDateAt = -Infinity
  /** Says what is damaged and what the repair waits for, from the moment when damage is found until the data is set aside. */
  damage: string | undefined
  /** The deletion of the group is known to be committed. */
  isDeleted = false
  /** This node has opened its group from the disk, and has had no leader since. */
  isRestarted = false
  /** This node has founded its group, and has had no leader since. */
  isJustFounded = false
  #groupId: Uint8Array | undefined
  #clusterId: string | undefined
  #state: ClusterState = 'forming'
  #failure: Error | undefined
  readonly #stopping = new LazyAbortController()
  readonly #waiting = new LazySet<() => void>()

  constructor (private readonly init: MemberStateInit) {
    this.namespace = init.namespace
  }

  get state (): ClusterState { return this.#state }
  /** Cluster id of the group that this node is in, joins, or comes back to. Undefined while forming. */
  get groupId (): Uint8Array | undefined { return this.#groupId }
  set groupId (id: Uint8Array | undefined) {
    this.#groupId = id
    this.#clusterId = id === undefined ? undefined : hex(id)
    this.init.onGroupId()
  }

  get clusterId (): string | undefined { return this.#clusterId }
  get failure (): Error | undefined { return this.#failure }
  /** See `Membership.joinRefusal`. */
  get joinRefusal (): string | undefined { return this.init.joinRefusal() }
  get isForming (): boolean { return this.#state === 'forming' }

  /** Whether this node is not a member yet, or not any more, and follows no leader. The members then serve its callers. */
  get isGuest (): boolean { return (this.#state === 'joining' || this.#state === 'removed') && this.leader === undefined }

  /** Whether this node is a member that still waits for its first leader after a restart. */
  get isResuming (): boolean { return this.isRestarted && !this.isGuest }

  /** Whether this node is a member that waits for its first leader, after a restart or a founding. */
  get awaitsFirstLeader (): boolean { return (this.isRestarted || this.isJustFounded) && !this.isGuest }

  get isStopping (): boolean { return this.#stopping.aborted }
  /** Aborts when the handle is closed. Use `isStopping` if that is enough, because thousands of signals take much memory. */
  get signal (): AbortSignal {
    const { signal } = this.#stopping
    // Each watch and lease of the program adds a listener.
    setMaxListeners(0, signal)
    return signal
  }

  /** Whether the group has failed with the loss of the data directory. It still serves backups then. */
  get isDirectoryLost (): boolean { return this.group?.failure instanceof DirectoryLostError && !this.isStopping }

  /** Whether this member leads that very group, and can still do something for it. */
  leads (group: GroupHandle): boolean { return this.leading && this.group === group && group.failure === undefined && !this.isStopping }

  /** Records that this member has applied everything that was committed at the time `at`. */
  confirmUpToDate (group: GroupHandle, at: number): void {
    if (this.group === group) this.upToDateAt = Math.max(this.upToDateAt, at)
  }

  setState (state: ClusterState): void {
    const previous = this.#state
    if (previous === state) return
    this.#state = state
    this.init.onState({ state, previous })
    this.wake()
  }

  /** Raft follows another leader now, or none. */
  follow (peer: string | undefined, leading: boolean): void {
    this.leading = leading
    if (peer !== undefined) this.isRestarted = this.isJustFounded = false
    if (this.leader?.toString() !== peer) this.leader = peer === undefined ? undefined : peerIdOf(peer)
  }

  /** Derives the state from the group's configuration and this member's role. */
  updateRole (group: GroupHandle): void {
    if (this.#state === 'failed' || this.#state === 'closed') return
    const { configuration, role } = group.status()
    if (!isMember(configuration, group.self)) this.setState(this.#state === 'removed' ? 'removed' : 'joining')
    else this.setState(this.leading ? 'leader' : role === 'candidate' || role === 'pre-candidate' ? 'candidate' : 'follower')
  }

  /** `barred`: an operator removed this node, and it may not join again until a person allows it. */
  setBarred (barred: boolean): void {
    if (barred && this.#state === 'joining') this.setState('removed')
    else if (!barred && this.#state === 'removed') this.setState('joining')
  }

  /** Refuses all further calls with this error. */
  setFailure (error: Error): void {
    this.#failure = error
    this.follow(undefined, false)
  }

  /** Refuses new calls, and ends the waits under way. */
  stop (): void {
    const why = this.init.node.isStopping?.() === true ? ', because its node stops' : ''
    this.#stopping.abort(this.isDeleted ? deletedError(this.namespace) : new ClosedError(`${this.namespace} is closing${why}`))
  }

  checkOpen (): void {
    if (this.isDeleted) throw deletedError(this.namespace)
    if (this.#state === 'closed' || this.isStopping) {
      const why = this.init.node.isStopping?.() === true ? ', because its node has stopped: start it' : ' on this node: join it again'
      throw new HandleClosedError(`${this.namespace} is closed${why}, or use another node`)
    }
    if (this.#failure !== undefined) throw this.#failure
    if (this.#state === 'removed' && this.group === undefined) {
      throw new HandleClosedError(`This node was removed from ${this.namespace}: use another node. To come back, ` +
        'close the handle and join again, or use "raftmesh member add"')
    }
  }

  /** Refuses a request that is meant for another group with the same name. */
  checkGroup (clusterId: Uint8Array): void {
    const own = this.groupId
    if (own === undefined) throw new NoLeaderError(`${this.namespace} has not formed yet on this node: ask a member`)
    if (Buffer.compare(own, clusterId) === 0) return
    // A node that joins follows a leader before it has the configuration, which says whether this group has replaced the caller's.
    if (this.isGuest) throw guestError(this)
    if (this.state === 'joining') throw new NoLeaderError(`This node is still joining ${this.namespace}: ask a member`)
    throw new ForeignClusterError(`This node is in cluster ${hex(own)} of ${this.namespace}, ` +
      `and the request is for cluster ${hex(clusterId.subarray(0, own.byteLength))}: ` +
      'two groups have this name. To use this group, make a new client; to make one group of the two, see docs/operating/two-groups.md')
  }

  /**
   * Resolves once formation has ended. A request's own timeout starts then, because forming takes longer than any one request should.
   *
   * @throws NoLeaderError after `ms`, with what formation waits for
   */
  async whenFormed (signal?: AbortSignal, ms = Infinity): Promise<void> {
    await this.until(() => this.isForming ? undefined : true, ms, signal, () => this.#unavailable(this.init.notFormed()))
  }

  async whenGroup (ms: number, signal?: AbortSignal): Promise<GroupHandle> {
    return await this.until(() => this.group, ms, signal, () => this.#unavailable(this.init.notFormed()))
  }

  /** Resolves with the leader. If that is this member, it has applied an entry of its own term. */
  async whenLeader (ms: number, signal?: AbortSignal): Promise<PeerId> {
    return await this.until(() => {
      const { leader } = this
      return leader !== undefined && (this.leading || !leader.equals(this.init.node.self)) ? leader : undefined
    }, ms, signal, () => this.isForming ? this.#unavailable(this.init.notFormed()) : this.leaderless())
  }

  /** Waits until a committed configuration has this node. Resolves with whether `isConfirmed` also became true within `ms`. */
  async whenMember (isConfirmed: () => boolean, ms: number, signal?: AbortSignal): Promise<boolean> {
    const endsAt = this.init.node.clock.now() + ms
    const late = (): Error => {
      return new UnavailableError(`This node is not a member of ${this.namespace} again after ${Math.round(ms)} ms: it goes on asking`)
    }
    return await this.until(() => {
      const status = this.group?.status()
      if (status === undefined || status.configurationPending || !isMember(status.configuration, status.id)) return undefined
      return isConfirmed() || (this.init.node.clock.now() < endsAt ? undefined : false)
    }, ms, signal, late, CONFIGURATION_POLL_MS)
  }

  /**
   * Resolves once no change of the membership is under way.
   *
   * @throws NotLeaderError if this member does not lead; MembershipError if the change takes longer than a request may
   */
  async configurationSettled (): Promise<RaftStatus> {
    const late = (): Error => new MembershipError(`Another change of the membership of ${this.namespace} does not end: try again later`)
    return await this.until(() => {
      const status = this.group?.status()
      if (status === undefined || !this.leading) {
        throw new NotLeaderError(`This member does not lead ${this.namespace} any more`, this.leader?.toString())
      }
      return status.configurationPending || status.configuration.outgoing.length > 0 ? undefined : status
    }, this.init.options.requestMs, this.signal, late, CONFIGURATION_POLL_MS)
  }

  /** Says why the group does not serve a call, and what to do. `origin`: the peer that gets the text. Default: the program. */
  whyUnserved (origin?: string): string { return this.joinRefusal ?? this.init.whyUnserved(origin) }

  /** The error for a request that no leader could serve. */
  leaderless (origin?: string): Error { return this.#unavailable(this.#describeLeaderless(origin)) }

  /** Returns the message of {@link leaderless}, without the cost of a stack. */
  whyLeaderless (): string { return hideSecrets(this.init.keyTrouble() ?? this.#describeLeaderless()) }

  #describeLeaderless (origin?: string): string {
    const { namespace, joinRefusal } = this
    if (joinRefusal !== undefined) return `This node cannot join ${namespace}, because ${joinRefusal}`
    return this.#state === 'removed'
      ? `An operator has removed this node from ${this.namespace}, so it follows no leader: make this call on a member`
      : `${this.namespace} has no leader: ${this.whyUnserved(origin)}`
  }

  #unavailable (message: string): Error {
    const keyTrouble = this.init.keyTrouble()
    return keyTrouble === undefined ? new NoLeaderError(message) : new EncryptionKeyError(keyTrouble)
  }

  /**
   * Resolves with what `look` returns, once that is not undefined. Looks again whenever something changes here, and every `everyMs` if
   * given. Rejects with the error of `late` after `ms`.
   */
  async until<T> (look: () => T | undefined, ms: number, signal: AbortSignal | undefined, late: () => Error, everyMs?: number): Promise<T> {
    const { clock, deadlines } = this.init.node
    const endsAt = clock.now() + ms
    for (;;) {
      this.checkOpen()
      const found = look()
      if (found !== undefined) return found
      const left = endsAt - clock.now()
      if (left <= 0) throw late()
      if (this.group === undefined) this.init.onWait?.()
      let wake = (): void => {}
      const changed = new Promise<void>(resolve => { wake = resolve })
      this.#waiting.add(wake)
      try {
        if (left === Infinity && everyMs === undefined && signal === undefined) await changed
        else await bounded(changed, { deadlines, ms: Math.min(left, everyMs ?? Infinity, 1e9), signal })
      } finally {
        this.#waiting.delete(wake)
      }
    }
  }

  /** Has all waits look again. */
  wake (): void {
    for (const wake of [...this.#waiting]) wake()
  }
}
