import { LazyAbortController } from '../../base/async/lazy-abort-controller.js'
import { ClosedError, messageOf, StoreCorruptError, UnavailableError } from '../../errors.js'
import { KvMachine } from '../../kv/index.js'
import { allMembers } from '../../requests/protocol/group-view.js'
import { peerOf } from '../../wire/index.js'
import { MachineAlarm } from './machine-alarm.js'
import { compareDigests, confirms, responseOf, verdictOf } from './comparison.js'
import { putCopy, writeComparedAt, writeDispute } from './comparison-notes.js'
import { digestIn, disputeAfter, isSettledByRemoval, partiesOf } from './dispute.js'
import { FingerprintWatch } from './fingerprint-watch.js'
import type { ComparisonNotes, CopyNote } from './comparison-notes.js'
import type { Answers, MemberDigest } from './comparison.js'
import type { Dispute } from './dispute.js'
import type { MemberView } from '../context/member-state.js'
import type { NamespacePeers } from '../membership/namespace-peers.js'
import type { Verification } from '../../api/api.js'
import type { NodeContext } from '../context/node-context.js'
import type { Log } from '../../base/log.js'
import type { Visited } from '../../scheduling/periodic-sweep.js'
import type { GroupHandle } from '../../engine/index.js'
import type { Entry } from '../../raft/types.js'
import type { GroupStorage, OrderedStore, StoreOp } from '../../storage/index.js'
import type { SnapshotOffer } from '../../wire/link/types.js'
import type { MachineAdapter } from '../../machine/machine-adapter.js'

export interface ScrubberInit {
  readonly group: GroupHandle
  readonly machine: KvMachine | MachineAdapter
  readonly storage: GroupStorage
  readonly notes: ComparisonNotes
  readonly member: Pick<MemberView, 'leading'>
  readonly peers: Pick<NamespacePeers, 'request'>
  readonly node: Pick<NodeContext, 'clock' | 'scrubs' | 'store' | 'warn'>
  readonly log: Log
}

/** The check of the state at one mark of the log. */
interface MarkCheck {
  readonly index: number
  readonly stopping: LazyAbortController
  /** Set if the state at the mark was an unconfirmed copy. */
  readonly copy: CopyNote | undefined
  /** Undefined until it is computed. Empty if the state machine offers none. */
  digest?: string
  result?: Promise<Verification>
}

/**
 * Looks for damage in one open group, regularly and on request. The leader appends a mark. Each member scrubs its state at that index, and
 * compares its digest with the others'. A member that gets no marks scrubs alone. Damage stops the group on this node.
 */
export class Scrubber implements Visited {
  /** Undefined for a program's own state machine. */
  readonly fingerprints: FingerprintWatch | undefined
  /** When this member last compared its whole state with the others, in ms since 1970. */
  comparedAt: number | undefined
  /** Exists once `digest` has thrown. */
  digestAlarm: MachineAlarm | undefined
  #dispute: Dispute | undefined
  #copy: CopyNote | undefined
  /** When this member last began a comparison as leader. In a new group, the time of the founding counts as the first one. */
  #triedAt: number | undefined
  /** The term in which this member has appended a mark because fingerprints differ. */
  #disputedTerm: number | undefined
  readonly #closing = new LazyAbortController()
  /** Marks up to this index are only replayed, and the other members have dealt with them long ago. */
  readonly #openedAt: number
  #check: MarkCheck | undefined
  #hasMarkSinceVisit = false
  #isQueued = false
  /** Number of scrubs and comparisons that run or wait. */
  #running = 0
  /** Resolves when all work has ended. */
  #idle: Promise<unknown> | undefined

  constructor (private readonly init: ScrubberInit) {
    const { group, machine, notes: { comparedAt, contradicting, copy, dispute }, node: { scrubs, warn } } = init
    this.#openedAt = group.status().lastIndex
    this.comparedAt = comparedAt
    this.#dispute = dispute
    this.#copy = copy
    if (dispute !== undefined) warn(this.#describe(dispute), 'damage')
    if (machine instanceof KvMachine) {
      this.fingerprints = new FingerprintWatch({
        ...init, machine, contradicting, copy: () => this.#copy, onDispute: () => { this.#onDispute() }
      })
    }
    scrubs.sweep.add(this)
    if (machine instanceof KvMachine && !machine.isScrubbed) this.#scrubAlone()
  }

  get dispute (): string | undefined { return this.fingerprints?.dispute ?? (this.#dispute && this.#describe(this.#dispute)) }

  /** See `CopyPorts.isDisputed`. A key-value state is an unconfirmed copy only if its source was disputed. */
  get isDisputed (): boolean {
    const { fingerprints } = this
    return this.#dispute !== undefined || (fingerprints !== undefined && (fingerprints.isInDoubt || this.#copy !== undefined))
  }

  get isBusy (): boolean { return this.#running > 0 }

  /** A date in the future comes from a clock that was wrong, and must not put the comparison off. */
  get isOverdue (): boolean {
    const { clock, scrubs: { intervalMs } } = this.init.node
    const now = clock.wall()
    const isRecent = (at = -Infinity): boolean => at <= now && now - at < intervalMs
    return !isRecent(this.comparedAt) && !isRecent(this.#triedAt) && !this.isBusy && this.init.member.leading
  }

  /** See `GroupInit.onApplied`. */
  onApplied (entries: readonly Entry[]): void {
    // The first entry of a log has no time. The second begins the first term.
    if (entries[0].index <= 2) this.#triedAt ??= entries.find(({ index }) => index === 2)?.time
    const { index } = entries[entries.length - 1]
    this.fingerprints?.onApplied(index)
    // A replay passes configurations from before the dispute.
    if (this.#dispute === undefined || index <= this.#dispute.index) return
    const { committedConfiguration } = this.init.group.status()
    // The digest in the dispute is no longer that of this member's state.
    if (this.#copy?.replacesParty === true && allMembers(committedConfiguration).length > 1) return
    if (isSettledByRemoval(this.#dispute, committedConfiguration)) this.#watch(this.#note(undefined, this.#copy), this.#closing)
  }

  /** See `CopyPorts.onInstall`. */
  onInstall (ops: StoreOp[], { isDisputed, manifest: { meta: { index } } }: SnapshotOffer): void {
    const { machine, storage } = this.init
    // A program's own machine has no fingerprint, so the sender may differ from the others without knowing it.
    const isUnwatched = !(machine instanceof KvMachine) && machine.hasDigest
    if (isDisputed !== true && !this.isDisputed && !isUnwatched) return
    this.#copy = { index, replacesParty: this.#copy?.replacesParty ?? this.#dispute !== undefined }
    putCopy(ops, storage, this.#copy)
  }

  visit (): void {
    const { group, node: { clock }, log } = this.init
    const wasChecked = this.#hasMarkSinceVisit
    this.#hasMarkSinceVisit = false
    if (this.init.member.leading) {
      this.#triedAt = clock.wall()
      group.mark().catch((error: Error) => {
        log('the members do not compare their states this time: %s', error.message)
        this.#scrubAlone()
      })
    } else if (!wasChecked) this.#scrubAlone()
  }

  /** See `GroupInit.onMark`. A check that is still running is given up. */
  onMark (index: number): Promise<void> | undefined {
    if (index <= this.#openedAt || this.#closing.aborted) return undefined
    this.#hasMarkSinceVisit = true
    this.#check?.stopping.abort(new UnavailableError(`A later check of ${this.init.group.namespace} has replaced this one: try again`))
    const check: MarkCheck = this.#check = { index, stopping: new LazyAbortController(), copy: this.#copy }
    const { machine } = this.init
    // The built-in KV takes a view of its state at once. A program's machine must apply nothing until it has its digest.
    const digest = machine instanceof KvMachine ? this.#scrubRows(machine, check.stopping.signal) : this.#ownDigest(machine)
    check.result = this.#compare(check, digest)
    this.#watch(check.result, check.stopping)
    return machine instanceof KvMachine ? undefined : digest.then(() => {})
  }

  /** Returns this member's digest at a mark, or undefined if it is not ready yet. */
  digestAt (index: number): MemberDigest | undefined {
    const { group } = this.init
    // This member computes no digest for a mark that it replays or skips. Only a stored dispute may still have one.
    const past = group.status().applied >= index ? digestIn(this.#dispute, index, group.self) : undefined
    const { digest, copy } = this.#check?.index === index ? this.#check : { digest: past, copy: this.#copy }
    return digest === undefined ? undefined : responseOf(group.self, { digest, copy })
  }

  /** Has all members check their state now. This member must lead, and the group must have the command set for marks. */
  async verify (): Promise<Verification> {
    const index = await this.init.group.mark()
    for (let check = this.#check; check?.result !== undefined && check.index >= index; check = this.#check) {
      try {
        return await check.result
      } catch (error) {
        // The check at a later mark answers this call as well.
        if (this.#check === check) throw error
      }
    }
    throw new UnavailableError(`${this.init.group.namespace} has stopped on this node during the check: ask another member`)
  }

  async close (): Promise<void> {
    const reason = new ClosedError(`${this.init.group.namespace} has stopped on this node during the check: ask another member`)
    this.init.node.scrubs.sweep.delete(this)
    this.#closing.abort(reason)
    this.#check?.stopping.abort(reason)
    await Promise.all([this.#idle, this.fingerprints?.close()])
  }

  /** Has all members scrub and compare, once in a term. That may find the damage, or show that their states are equal after all. */
  #onDispute (): void {
    const { term } = this.init.group.status()
    if (!this.init.member.leading || this.#disputedTerm === term) return
    this.#disputedTerm = term
    this.visit()
  }

  /** Begins the fingerprints anew if they differ although the states are equal. */
  #endNeedlessDispute ({ members }: Verification): void {
    const { group, log } = this.init
    const contradicting = this.fingerprints?.contradicting ?? []
    const isEqual = (member: string): boolean => members.some(({ peer, result }) => peer === peerOf(member) && result === 'equal')
    if (contradicting.length === 0 || !this.init.member.leading || ![group.self, ...contradicting].every(isEqual)) return
    this.#disputedTerm = undefined
    group.mark({ isFresh: true }).catch((error: Error) => { log('the fingerprints were not begun anew: %s', error.message) })
  }

  async #compare (check: MarkCheck, computing: Promise<string>): Promise<Verification> {
    const { group, storage, peers, node: { clock, store, warn }, log } = this.init
    const { index, copy, stopping: { signal } } = check
    // If the scrub fails, the others must not wait for its digest.
    check.digest = await computing.catch((error: unknown) => {
      check.digest = ''
      throw error
    })
    const before = this.#dispute
    const disputeOf = (answers: Answers): Dispute | undefined => disputeAfter(before, { index, answers }, group.status().configuration)
    const answers = await compareDigests({
      group, clock, log,
      // A slow member must not hide a difference, and a crash must not lose it.
      onAnswer: soFar => { this.#watch(this.#note(disputeOf(soFar), this.#copy), check.stopping) },
      ask: async (peer, index, signal) => (await peers.request(peer, { readDigest: { index } }, signal)).stateDigest
    }, index, { digest: check.digest, copy }, signal)
    const { configuration } = group.status()
    const isConfirmed = (this.#copy?.index ?? 0) < index && confirms(configuration, answers, group.self)
    const dispute = disputeOf(answers)
    if (dispute !== undefined && dispute !== before) warn(this.#describe(dispute), 'damage')
    await this.#note(dispute, isConfirmed ? undefined : this.#copy)
    const verification = verdictOf(index, configuration, answers, dispute !== undefined)
    this.#endNeedlessDispute(verification)
    // A member without the digest of another one has compared nothing.
    if (verification.members.filter(({ digest }) => digest !== undefined).length >= Math.min(2, verification.members.length)) {
      await writeComparedAt(store as OrderedStore, storage, this.comparedAt = clock.wall())
    }
    await this.#scrubSnapshot(signal)
    return verification
  }

  async #note (dispute: Dispute | undefined, copy: CopyNote | undefined): Promise<void> {
    const { storage, node: { store } } = this.init
    if (dispute === this.#dispute && copy === this.#copy) return
    this.#dispute = dispute
    this.#copy = copy && { ...copy, replacesParty: copy.replacesParty && dispute !== undefined }
    await writeDispute(store as OrderedStore, storage, dispute, this.#copy)
  }

  #describe (dispute: Dispute): string {
    const { group, machine } = this.init
    return `The states of ${group.namespace} at log index ${dispute.index} differ, and no majority of the voters agrees ` +
      `(${partiesOf(dispute).join(', ')}). A member that has copied its state from another one does not count. No member is set ` +
      'aside, and no backup is deleted. Start the missing voters and run ' +
      `"raftmesh verify", or check ${machine instanceof KvMachine ? 'the disks' : 'that the state machine is deterministic'}. ` +
      'See docs/operating/members-differ.md'
  }

  #scrubAlone (): void {
    if (this.#isQueued || this.#closing.aborted) return
    this.#isQueued = true
    const { machine, node: { scrubs } } = this.init
    const { signal } = this.#closing
    const scrubbing = scrubs.queue.run(async () => {
      if (machine instanceof KvMachine) await this.#scrubRows(machine, signal)
      await this.#scrubSnapshot(signal)
    }, signal)
    this.#watch(scrubbing.finally(() => { this.#isQueued = false }), this.#closing)
  }

  async #scrubRows (machine: KvMachine, signal: AbortSignal): Promise<string> {
    return await machine.scrub(async (bytes, rows) => { await this.init.node.scrubs.pace(bytes, rows, signal) })
  }

  /** Reads the newest snapshot. It may be all that a program's state machine has on the disk. Reading checks the hash of each chunk. */
  async #scrubSnapshot (signal: AbortSignal): Promise<void> {
    const { storage, node: { scrubs } } = this.init
    const manifest = storage.snapshots().at(0)
    if (manifest === undefined) return
    const release = storage.holdSnapshot(manifest)
    try {
      for await (const { data } of storage.chunks(manifest, 0)) await scrubs.pace(data.length, 1, signal)
    } finally {
      release()
    }
  }

  /** Never rejects: a member whose machine cannot compute a digest offers none. */
  async #ownDigest (machine: MachineAdapter): Promise<string> {
    try {
      const digest = await machine.digest()
      this.digestAlarm?.clear()
      return digest ?? ''
    } catch (error) {
      const { node, group } = this.init
      if (this.#closing.aborted) return ''
      this.digestAlarm ??= new MachineAlarm(node)
      this.digestAlarm.raise(`The state machine of ${group.namespace} is not compared, because digest() threw: ${messageOf(error)}`)
      return ''
    }
  }

  /** Lets `close` wait for the work, and stops the group if it finds damage. */
  #watch (work: Promise<unknown>, stopping: LazyAbortController): void {
    const { group, log } = this.init
    this.#running++
    const ended = work.finally(() => { this.#running-- }).then(() => {}, (error: unknown) => {
      if (error instanceof StoreCorruptError && !this.#closing.aborted) group.stopDamaged(error)
      else if (!stopping.aborted) log.error('a scrub has not finished, and the next one tries again: %s', messageOf(error))
    })
    this.#idle = this.#idle?.then(async () => { await ended }) ?? ended
  }
}
