import { InvalidArgumentError, NoLeaderError, UnknownOutcomeError } from '../../errors.js'
import { Fifo } from '../../base/async/fifo.js'
import { withHint } from '../../wire/index.js'
import { RememberedEntries } from '../protocol/remembered-entries.js'
import { EarlyAnswers } from './early-answers.js'
import { idsIn, recordedOutcome } from './write-notes.js'
import { senderOfId } from '../protocol/repeated-write.js'
import type { NewWrite } from './write-notes.js'
import type { WriteMemory } from '../protocol/write-memory.js'
import type { GroupHandle } from '../../engine/index.js'
import type { Proposed } from '../protocol/proposed.js'
import type { Entry } from '../../raft/types.js'
import type { WriteId } from '../../wire/index.js'

type Group = Pick<GroupHandle, 'namespace' | 'readIndex' | 'status'>

/** Returns the refusal of a copy whose id cannot be checked. No member retries this class of error. */
export const idRefusal = (why: string): Error => withHint(new InvalidArgumentError(`The id of a write was refused: ${why}`), 'no-id')

const MAX_SENDERS = 4_096

/**
 * The highest id of each sender that a leader has let through in one term. Nobody else appends in that term. So this shows for nearly
 * every write that it is new, without an index of all ids.
 */
class ServedIds {
  readonly #highest = new Map<string, string>()

  /** `after`: the last applied index. The entries up to it are not covered. */
  constructor (readonly term: number, private readonly after: number) {}

  get isFull (): boolean { return this.#highest.size >= MAX_SENDERS }

  /** Returns true only if no settled entry has this id. */
  isNew ({ id, after }: WriteId): boolean { return after >= this.after && this.#isHighest(id) }

  add (id: string): void { if (this.#isHighest(id)) this.#highest.set(senderOfId(id), id) }

  #isHighest (id: string): boolean {
    const highest = this.#highest.get(senderOfId(id)) ?? ''
    return id.length === highest.length ? id > highest : id.length > highest.length
  }
}

/**
 * The ids and results of the recent writes of one group. Every member keeps them, because it may be the next leader.
 *
 * A leader appends a write only if its log has no entry with that id. It need not read its log for that. Once it has applied an entry of
 * its own term, each entry of its log is either applied, or one that it has appended itself and still waits for. So a write is checked
 * against both, and may be appended only in the term of the entry that was applied last.
 */
export class RecentWrites {
  #applied = 0
  #appliedTerm = 0
  /** The ids of all applied entries above this index are remembered. */
  #knownAfter = 0
  #committed = 0
  // The collections are made on first use, because a node may have thousands of idle groups.
  /** The newest entries, which `#byId` lacks. Their notes are read only for a write that may be a repetition. */
  #unread: Fifo<RememberedEntries> | undefined
  #byId: Map<string, RememberedEntries> | undefined
  #served: ServedIds | undefined
  /** The ids that this leader has let through and that are not settled, each with the later copies that wait for that. */
  #underWay: Map<string, Array<() => void> | undefined> | undefined
  #early: EarlyAnswers | undefined

  constructor (private readonly memory: WriteMemory) {}

  get early (): EarlyAnswers { return this.#early ??= new EarlyAnswers() }

  /** Returns an index that the group has committed, or undefined if this member knows none. */
  committedIn (group: Group): number | undefined {
    if (this.#committed === 0) this.noteCommitted(group.status().commit)
    return this.#committed === 0 ? undefined : this.#committed
  }

  noteCommitted (index: number): void { this.#committed = Math.max(this.#committed, index) }

  /** Call it with each applied page, before its writes are settled. */
  applied (entries: readonly Entry[], results: readonly Uint8Array[]): void {
    // The entries before a gap came in a snapshot, or were applied by an earlier process.
    if (entries[0].index !== this.#applied + 1) this.#knownAfter = entries[0].index - 1
    const { index, term } = entries[entries.length - 1]
    this.#applied = index
    this.#appliedTerm = term
    for (const remembered of RememberedEntries.of(this, this.memory.advance(), entries, results)) {
      this.#unread ??= new Fifo()
      this.#unread.push(remembered)
      this.memory.add(remembered)
    }
    this.noteCommitted(this.#applied)
    this.#early?.applied(entries, results)
  }

  /** The node's memory calls it with the oldest entries of this group. */
  forget (entries: RememberedEntries): void {
    this.#knownAfter = Math.max(this.#knownAfter, entries.lastIndex)
    if (this.#unread?.first === entries) this.#unread.shift()
    else for (const id of entries.notes().flatMap(idsIn)) this.#byId?.delete(id)
    // The senders of a group that has gone quiet must not stay in memory.
    if (this.#unread?.length === 0 && (this.#byId?.size ?? 0) === 0) this.#served = undefined
  }

  /**
   * Serves a copy of a write on the leader: with the outcome of an earlier copy, or else by calling `append`. That must not settle before
   * its entry is applied or ruled out.
   */
  async once (group: Group, once: WriteId, principal: string, append: (checked: NewWrite) => Promise<Proposed>): Promise<Proposed> {
    const { id, caller = principal } = once
    const underWay = this.#underWay ??= new Map<string, Array<() => void> | undefined>()
    while (underWay.has(id)) await new Promise<void>(resolve => { underWay.set(id, [...underWay.get(id) ?? [], resolve]) })
    const earlier = this.#find(once)
    if (earlier !== undefined) return outcomeIn(earlier, id, caller, group.namespace)
    if (once.after > this.#applied && once.after > group.status().lastIndex) throw await beyondLog(group, once.after)
    if (once.after < this.#knownAfter) {
      throw idRefusal(`the leader of ${group.namespace} does not remember the writes after index ${once.after}`)
    }
    underWay.set(id, undefined)
    try {
      return await append({ once, principal: caller, term: this.#appliedTerm })
    } finally {
      underWay.get(id)?.forEach(wake => { wake() })
      underWay.delete(id)
      this.#served?.add(id)
    }
  }

  #find (once: WriteId): RememberedEntries | undefined {
    if (this.#served?.term !== this.#appliedTerm || this.#served.isFull) this.#served = new ServedIds(this.#appliedTerm, this.#applied)
    if (this.#served.isNew(once)) return undefined
    const byId = this.#byId ??= new Map<string, RememberedEntries>()
    for (const entries of this.#unread?.drain() ?? []) for (const id of entries.notes().flatMap(idsIn)) byId.set(id, entries)
    return byId.get(once.id)
  }
}

/**
 * Returns the refusal of a write whose sender knows more of the log than this leader. Either another member leads by now, or the group has
 * started from an older copy of its data. In that case no member has the index, and the write must go on without an id.
 */
async function beyondLog (group: Group, after: number): Promise<Error> {
  const { namespace } = group
  return await group.readIndex() < after
    ? idRefusal(`the log of ${namespace} ends before index ${after}`)
    : new NoLeaderError(`This member of ${namespace} was behind its group: try again`)
}

function outcomeIn (entries: RememberedEntries, id: string, caller: string, namespace: string): Proposed {
  const notes = entries.notes()
  const position = notes.findIndex(note => idsIn(note).includes(id))
  const index = entries.lastIndex - (notes.length - 1 - position)
  const result = entries.resultAt(position)
  const outcome = result === undefined ? undefined : recordedOutcome(notes[position], { index, result }, id, caller)
  if (outcome !== undefined) return outcome
  throw withHint(new UnknownOutcomeError(`A write in ${namespace} was sent again, and the leader does not have the result of its ` +
    'first copy: it may have happened. Read the data to find out'), 'no-result')
}
