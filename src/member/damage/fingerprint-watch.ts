import { backoffMs } from '../../base/async/backoff.js'
import { Repeater } from '../../base/async/repeater.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { LazyMap, LazySet } from '../../base/memory/lazy-collections.js'
import { allMembers } from '../../requests/protocol/group-view.js'
import { isVoter } from '../../raft/configuration.js'
import { corruptError } from '../../storage/index.js'
import { incarnationOf, peerOf } from '../../wire/index.js'
import { DAMAGED, gatherDigests, majorityDigest, responseOf } from './comparison.js'
import { writeDoubt } from './comparison-notes.js'
import type { Answers, CopiedState, MemberDigest } from './comparison.js'
import type { NamespacePeers } from '../membership/namespace-peers.js'
import type { NodeContext } from '../context/node-context.js'
import type { Fingerprint } from '../../base/fingerprint.js'
import type { Log } from '../../base/log.js'
import type { GroupHandle } from '../../engine/index.js'
import type { KvMachine } from '../../kv/index.js'
import type { MemberId } from '../../raft/types.js'
import type { GroupStorage, OrderedStore } from '../../storage/index.js'

export interface FingerprintWatchInit {
  readonly group: Pick<GroupHandle, 'namespace' | 'self' | 'status' | 'stopDamaged'>
  readonly machine: Pick<KvMachine, 'fingerprint'>
  readonly storage: Pick<GroupStorage, 'putStable' | 'identity'>
  readonly peers: Pick<NamespacePeers, 'request'>
  readonly node: Pick<NodeContext, 'clock' | 'store' | 'warn'>
  readonly log: Log
  /** The members that contradicted this one when it last ran. */
  readonly contradicting: readonly MemberId[]
  /** Returns a value while this member's state is an unconfirmed copy. */
  readonly copy: () => CopiedState | undefined
  /** Called after each round of questions that has not settled who is right. */
  readonly onDispute: () => void
}

/** Longest time that a round of questions waits for a member, in ms. */
const ROUND_MS = 2_000
/** Pauses between the rounds of a member in doubt. */
const ROUNDS = { minMs: 100, maxMs: 2_000 }
/** A member that a majority has contradicted gets this many ms to stop, in which it raises no new doubt. */
const OUTVOTED_MS = 5_000

const textOf = (value: number): string => value.toString(16)

/**
 * Compares the fingerprint of one member with those that the others send along with their messages. After a difference, it asks all members
 * until it knows who is right. It stops this member if a majority of the voters contradicts it, and never another one.
 */
export class FingerprintWatch {
  /** Set while members contradict this one, and no majority has decided. */
  dispute: string | undefined
  /** Fingerprints of entries that this member has not applied yet. The first one stays, or a member that lags would never compare. */
  readonly #ahead = new LazyMap<MemberId, { first: Fingerprint, last: Fingerprint }>()
  readonly #contradicting = new LazySet<MemberId>()
  /** Until when each member is ignored. */
  readonly #outvoted = new LazyMap<MemberId, number>()
  /** The last revision at which a voter had the same fingerprint. Undefined if none has had it since the group was opened. */
  #agreedRevision: number | undefined
  #rounds: Repeater | undefined
  #roundCount = 0
  #isClosed = false
  /** Resolves when the note of the doubt is written. */
  #noting: Promise<void> | undefined

  constructor (private readonly init: FingerprintWatchInit) {
    for (const member of init.contradicting) this.#contradicting.add(member)
    if (this.#contradicting.size > 0) this.#inquire()
  }

  /** The members whose fingerprint differs from this one's, while no majority has decided. */
  get contradicting (): MemberId[] { return [...this.#contradicting] }

  /** Whether a voter contradicts this member, and no majority confirms it. Its state must not spread then. */
  get isInDoubt (): boolean {
    if (this.#contradicting.size === 0) return false
    const { configuration } = this.init.group.status()
    return this.contradicting.some(member => isVoter(configuration, member))
  }

  heard (member: MemberId, fingerprint: Fingerprint): void {
    if (fingerprint.index <= (this.init.machine.fingerprint?.last.index ?? 0)) return this.#compare(member, fingerprint)
    const ahead = this.#ahead.get(member)
    if (ahead === undefined) this.#ahead.set(member, { first: fingerprint, last: fingerprint })
    else if (fingerprint.index > ahead.last.index) ahead.last = fingerprint
  }

  /** Call it when the entries up to `index` are applied. */
  onApplied (index: number): void {
    if (this.#ahead.size === 0) return
    for (const [member, ahead] of this.#ahead) {
      if (ahead.first.index > index) continue
      this.#compare(member, ahead.first)
      ahead.first = ahead.last
      if (ahead.last.index > index) continue
      this.#compare(member, ahead.last)
      this.#ahead.delete(member)
    }
  }

  /** Compares a peer's fingerprint, and returns the local one at the same index. Undefined if that entry is not applied yet. */
  answer (member: MemberId, fingerprint: Fingerprint): MemberDigest | undefined {
    const { group, machine } = this.init
    const { applied, configuration } = group.status()
    if (allMembers(configuration).includes(member)) this.heard(member, fingerprint)
    if (fingerprint.index > applied) return undefined
    const own = machine.fingerprint?.at(fingerprint.index)
    return responseOf(group.self, { digest: own === undefined ? '' : textOf(own.value), copy: this.init.copy() })
  }

  async close (): Promise<void> {
    this.#isClosed = true
    await Promise.all([this.#rounds?.stop(), this.#noting])
  }

  #compare (member: MemberId, { index, value }: Fingerprint): void {
    const { machine, node: { clock }, log } = this.init
    const own = machine.fingerprint?.at(index)
    if (own === undefined || this.#isClosed) return
    if (own.value === value) {
      this.#agreedRevision = Math.max(own.revision, this.#agreedRevision ?? 0)
      return
    }
    if (this.#contradicting.has(member) || clock.now() < (this.#outvoted.get(member) ?? -Infinity)) return
    log.error('the fingerprint of %s at log index %d differs from that of this member', member, index)
    this.#contradicting.add(member)
    this.#note()
    this.#inquire()
  }

  #inquire (): void {
    const { node: { clock }, log } = this.init
    this.#roundCount = 0
    this.#rounds ??= new Repeater(clock, async ({ signal }) => await this.#round(signal), error => {
      log.error('a comparison of fingerprints has failed, and is tried again: %e', error)
    })
    this.#rounds.kick()
  }

  /** Asks all members for their fingerprint at this member's last entry. Returns the pause until the next round. */
  async #round (signal: AbortSignal): Promise<number> {
    const { group, machine, peers, node: { clock }, log } = this.init
    const own = machine.fingerprint?.last
    const members = allMembers(group.status().configuration)
    // Without a fingerprint, the state has been replaced by one that nobody has contradicted.
    this.#clear(this.contradicting.filter(member => own === undefined || !members.includes(member)))
    if (own === undefined || this.#contradicting.size === 0) return Infinity
    const suspects = this.contradicting
    const fingerprint = { incarnation: incarnationOf(group.self), value: own.value }
    using limit = new LinkedSignal([signal])
    limit.limit(clock, ROUND_MS, () => new Error(`no response within ${ROUND_MS} ms`))
    await gatherDigests({
      group, clock, log,
      ask: async (peer, index, signal) => (await peers.request(peer, { readDigest: { index, fingerprint } }, signal)).stateDigest,
      onAnswer: answers => { this.#judge(own, answers, suspects) }
    }, own.index, { digest: textOf(own.value), copy: this.init.copy() }, limit.signal)
    if (signal.aborted || this.#contradicting.size === 0) return Infinity
    if (suspects.some(member => this.#contradicting.has(member))) this.#raiseAlarm()
    return backoffMs(this.#roundCount++, ROUNDS)
  }

  /** `suspects`: the members that contradicted before the round began. A later contradiction needs another round. */
  #judge ({ index, value }: Fingerprint, answers: Answers, suspects: readonly MemberId[]): void {
    const { group, node: { clock } } = this.init
    const [own, majority] = [textOf(value), majorityDigest(group.status().configuration, answers)]
    const digestOf = (member: MemberId): string => answers.get(member)?.digest ?? ''
    // The repair of a damaged member may need a voter that first needs a snapshot from this one.
    if (majority === undefined) return this.#clear(suspects.filter(member => [own, DAMAGED].includes(digestOf(member))))
    if (majority === own) {
      for (const member of suspects) if (digestOf(member) !== own) this.#outvoted.set(member, clock.now() + OUTVOTED_MS)
      return this.#clear(suspects)
    }
    const since = this.#agreedRevision === undefined ? 'since before it was started' : `from revision ${this.#agreedRevision + 1} on`
    group.stopDamaged(corruptError(group.namespace, `at or before log index ${index}, it has applied a command differently from a ` +
      `majority of the voters. Its answers may have been wrong ${since}`))
  }

  #clear (members: readonly MemberId[]): void {
    if (members.filter(member => this.#contradicting.delete(member)).length === 0) return
    if (this.#contradicting.size === 0) this.dispute = undefined
    this.#note()
  }

  #raiseAlarm (): void {
    const { group: { namespace }, node, onDispute } = this.init
    const isNew = this.dispute === undefined
    const limits = this.isInDoubt ? ' This one sends no snapshot, and its backups are marked as disputed.' : ''
    this.dispute = `This member of ${namespace} has applied a command differently from ${this.contradicting.map(peerOf).join(', ')}, and ` +
      `no majority of at least two voters says who is right. No member is set aside.${limits} Start the missing voters, and run ` +
      '"raftmesh verify". If they are gone or wait for a snapshot, remove the member with the bad disk: "raftmesh member remove --force"'
    if (isNew) node.warn(this.dispute, 'damage')
    onDispute()
  }

  #note (): void {
    const { storage, node: { store }, log } = this.init
    if (this.#isClosed) return
    const writing = writeDoubt(store as OrderedStore, storage, this.contradicting).catch((error: unknown) => {
      log.error('the doubt about this member\'s state was not stored: %e', error)
    })
    this.#noting = this.#noting?.then(async () => { await writing }) ?? writing
  }
}
