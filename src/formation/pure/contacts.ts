import { backoffMs } from '../../base/async/backoff.js'
import { memberId } from '../../wire/link/member-id.js'
import type { MemberId } from '../../raft/types.js'
import type { PeerView } from './view.js'

/** A peer whose view this node has received directly, over an authenticated connection. */
export interface Contact {
  readonly peer: string
  readonly member: MemberId
  readonly firstHeard: number
  readonly heardAt: number
  readonly view: PeerView
}

export function newContact (now: number, peer: string, view: PeerView): Contact {
  return { peer, member: memberId(peer, view.record.incarnation), firstHeard: now, heardAt: now, view }
}

export interface ContactsOptions {
  /** Pause between two exchanges with a peer that responds, in ms. */
  readonly interval: number
  /** Silence after which a peer counts as gone, in ms. */
  readonly patience: number
  /** Longest back-off for a peer that doesn't respond or doesn't host the namespace, in ms. */
  readonly maxBackoff: number
  readonly random: () => number
  /** Returns how much less often to contact peers whose last exchange brought nothing new. At least 1. */
  readonly load: () => number
  /** Returns whether a peer is at one of this node's bootstrap addresses. */
  readonly isEntry: (peer: string) => boolean
}

interface Known {
  /** The time at which this node has heard of the peer, or has ceased to take it for a bystander. */
  knownSince: number
  /** Times of the first and the latest refusal in a row. Undefined if the peer does not refuse this node. */
  refused?: { readonly since: number, readonly until: number }
  /** The text of the latest refusal, if the peer may have a group. */
  signOfGroup?: string | undefined
  contact?: Contact
  /** Time of the last message or response. */
  heardAt: number
  /** Number of the latest question that the peer has answered, even with a refusal. */
  answered: number
  /** The peer has data of a group of this namespace on disk, but doesn't run the group now. */
  dormant: boolean
  /** Number of the latest question in which a request to the peer has failed. */
  failedIn: number
  nextAt: number
  failures: number
  absences: number
  /** Number of exchanges since the last one that brought something new to either side. */
  quiet: number
}

/** Maximum number of peers remembered. Many are dead, because provider records live for two days. */
export const MAX_KNOWN = 512
/**
 * With more peers than this, each peer is contacted less often. Otherwise the total number of exchanges would grow with the square of the
 * number of peers.
 */
const PEERS_AT_FULL_PACE = 4
/** Exchanges that bring nothing new become up to this many times rarer, and rarer still if many namespaces are waiting. */
const MAX_QUIET = 8
/** The node that proposes the founders contacts the others this many times sooner after it has heard something new. */
const PROPOSER_HURRY = 8
/** Number of exchanges with a peer in the time of silence after which it counts as gone, however busy this node is. */
const MIN_EXCHANGES = 4

/** Keeps the peers that may serve the namespace, when to contact each of them, and the last view of each. */
export class Contacts {
  readonly #known = new Map<string, Known>()
  /** The peers that have answered that they have nothing of the namespace, and were not named since. See {@link absent}. */
  readonly #bystanders = new Set<Known>()
  /** Last result of `alive`, and the time until which it holds. Dropped whenever a contact changes. */
  #alive: { readonly contacts: readonly Contact[], readonly until: number } | undefined

  /** Number of the current question. */
  #question = 0
  /** Number of the first question of the last roll call, and time of its last one. */
  #firstQuestion = 0
  #askedAt = 0

  constructor (private readonly self: string, private readonly options: ContactsOptions) {}

  /**
   * Adds a peer that may serve the namespace. If it is known but silent, it is retried immediately, because something has just reported it
   * again.
   */
  candidate (now: number, peer: string): void {
    const known = this.#ensure(now, peer)
    if (known === undefined) return
    this.#involve(now, known)
    if (known.failures + known.absences === 0) return
    // It may have joined the namespace since it has answered this roll call.
    if (known.absences > 0 && this.#question > 0) known.answered = Math.min(known.answered, this.#question - 1)
    known.nextAt = Math.min(known.nextAt, now)
    known.failures = known.absences = 0
  }

  /** Adds a peer that has connected. If it is known, it is asked again, because it may have restarted. A bystander stays one. */
  connected (now: number, peer: string): void {
    const known = this.#known.get(peer)
    if (known === undefined || !this.#bystanders.has(known)) this.candidate(now, peer)
    else [known.nextAt, known.failedIn] = [now, 0]
  }

  /**
   * Adds a peer that another peer is in contact with. If it is known but silent, its back-off stays, because perhaps only this node
   * cannot reach it.
   */
  mentioned (now: number, peer: string): void {
    const known = this.#ensure(now, peer)
    if (known !== undefined) this.#involve(now, known)
  }

  clear (): void {
    this.#known.clear()
    this.#bystanders.clear()
    this.#alive = undefined
  }

  /** Records a peer's view, from its response to a question or from its own request. */
  heard (now: number, peer: string, view: PeerView, question?: number): Contact {
    const known = this.#signOfLife(now, peer, question)
    const fresh = newContact(now, peer, view)
    const { member } = fresh
    // A peer whose disk was wiped counts as another node.
    const contact: Contact = known?.contact?.member === member ? { ...fresh, firstHeard: known.contact.firstHeard } : fresh
    if (known === undefined) return contact // There is no room, because every known peer is alive.
    if (known.contact?.member !== member) this.#tellSoon(now)
    known.quiet = isNews(known.contact?.view, view) ? 0 : known.quiet + 1
    this.#setContact(known, contact)
    known.refused = known.signOfGroup = undefined
    known.dormant = false
    known.absences = 0
    known.nextAt = now + this.#afterNews(known)
    return contact
  }

  /**
   * Records that the peer doesn't host the namespace. `dormant`: its disk has data of a group of the namespace. A sign of a group stays: a
   * peer that restarts cannot say `dormant` to a node with another key.
   *
   * Unless it is dormant or an entry peer, it is a bystander now. Only the roll call asks it again, and does not wait for it if it is gone.
   */
  absent (now: number, peer: string, question: number, dormant: boolean): void {
    const known = this.#signOfLife(now, peer, question)
    if (known === undefined) return
    this.#setContact(known, undefined)
    known.refused = undefined
    known.dormant = dormant
    known.absences++
    if (!dormant && !this.options.isEntry(peer)) this.#bystanders.add(known)
    known.nextAt = this.#bystanders.has(known) ? Infinity : now + this.#backOff(known.absences)
  }

  /**
   * Records that the peer hosts the namespace but refuses this node, because of another key or contradicting options.
   * `signOfGroup`: the text of the refusal, if the peer may have a group.
   */
  refused (now: number, peer: string, question: number, signOfGroup?: string): void {
    const known = this.#signOfLife(now, peer, question)
    if (known === undefined) return
    this.#setContact(known, undefined)
    known.refused = { since: known.refused?.since ?? now, until: now }
    known.signOfGroup = signOfGroup
    known.nextAt = now + this.#interval(known)
  }

  /** Records that a request to the peer failed. */
  failed (now: number, peer: string, question: number): void {
    const known = this.#known.get(peer)
    if (known === undefined) return
    known.failures++
    known.failedIn = Math.max(known.failedIn, question)
    const isSkipped = this.#bystanders.has(known) && known.failedIn >= this.#firstQuestion
    known.nextAt = isSkipped ? Infinity : now + this.#backOff(known.failures)
  }

  /**
   * Makes all peers due now that have not answered this question yet. `isRepeat`: the question continues a roll call, which does not wait
   * for a silent bystander twice.
   */
  askAll (now: number, question: number, isRepeat = false): void {
    this.#question = question
    if (!isRepeat) this.#firstQuestion = question
    this.#askedAt = now
    for (const known of this.#known.values()) if (known.answered < question) known.nextAt = Math.min(known.nextAt, now)
  }

  /** Returns the peers to contact now. Each is returned once, until it responds, fails, or an interval has passed. */
  due (now: number): string[] {
    const peers = [...this.#known].filter(([, known]) => known.nextAt <= now).map(([peer]) => peer)
    for (const peer of peers) {
      const known = this.#known.get(peer)!
      known.nextAt = now + this.#interval(known)
    }
    return peers
  }

  get (peer: string): Contact | undefined { return this.#known.get(peer)?.contact }

  /** Returns the contacts that are not gone, sorted by peer id. Every step needs them several times, so the result is kept. */
  alive (now: number): readonly Contact[] {
    if (this.#alive !== undefined && now < this.#alive.until) return this.#alive.contacts
    const contacts: Contact[] = []
    let until = Infinity
    for (const { contact } of this.#known.values()) {
      if (contact === undefined) continue
      const goneAt = contact.heardAt + this.options.patience
      if (now >= goneAt) continue
      contacts.push(contact)
      until = Math.min(until, goneAt)
    }
    contacts.sort((a, b) => a.peer < b.peer ? -1 : 1)
    this.#alive = { contacts, until }
    return contacts
  }

  /**
   * Returns whether the peer has responded, or has sent a request itself, and the last request to it did not fail. Its requests contain
   * the same view as its responses. While it keeps sending them, this node need not ask.
   */
  isInTouch (peer: string): boolean {
    const known = this.#known.get(peer)
    return known !== undefined && (known.answered > 0 || known.contact !== undefined) && known.failures === 0
  }

  /** Returns whether the peer is out of touch, and nothing has come from it for `ms` or more. */
  isSilent (now: number, peer: string, ms: number): boolean {
    const known = this.#known.get(peer)
    return known !== undefined && !this.isInTouch(peer) && now - Math.max(known.heardAt, known.knownSince) >= ms
  }

  hasSilent (now: number, ms: number): boolean {
    return [...this.#known].some(([peer, known]) => !this.#bystanders.has(known) && this.isSilent(now, peer, ms))
  }

  allAnswered (question: number): boolean { return [...this.#known.values()].every(known => known.answered >= question) }

  /** Returns the peers that have answered the question. */
  answerers (question: number): string[] { return [...this.#known.keys()].filter(peer => this.hasAnswered(peer, question)) }

  hasAnswered (peer: string, question: number): boolean { return (this.#known.get(peer)?.answered ?? 0) >= question }

  /**
   * Returns the peers that have not answered the question but may still do so. A peer is given up after `patience` of silence. A peer that
   * is only known by hearsay is also given up at `hearsayUntil`, so that invented peer ids can't delay founding forever.
   */
  awaited (now: number, question: number, hearsayUntil: number): string[] {
    return [...this.#known].filter(([, known]) => {
      if (known.answered >= question) return false
      // A bystander is not polled, so its silence before the roll call means nothing.
      if (this.#bystanders.has(known)) return known.failedIn < this.#firstQuestion && now < this.#askedAt + this.options.patience
      if (now - Math.max(known.heardAt, known.knownSince) >= this.options.patience) return false
      return known.contact !== undefined || now < hearsayUntil
    }).map(([peer]) => peer).sort()
  }

  /** Returns the time since which the peer is known, unless its last answer came from a node that runs the namespace. */
  strangerSince (peer: string): number | undefined {
    const known = this.#known.get(peer)
    return known === undefined || known.contact !== undefined || known.refused !== undefined ? undefined : known.knownSince
  }

  /** Returns whether a request of the last roll call to the peer has failed. */
  hasFailedRollCall (peer: string): boolean { return (this.#known.get(peer)?.failedIn ?? 0) >= this.#firstQuestion }

  /**
   * Returns the peers that refuse this node and have repeated the refusal after `ms` or more. Empty if any reached host accepts this node.
   */
  refusers (now: number, ms: number): string[] {
    if (this.alive(now).length > 0) return []
    return [...this.#known]
      .filter(([, { refused }]) => refused !== undefined && refused.until - refused.since >= ms)
      .map(([peer]) => peer).sort()
  }

  /** Returns the text with which a peer that may have a group has refused this node last. */
  signOfGroupAt (peer: string): string | undefined { return this.#known.get(peer)?.signOfGroup }

  /** Returns the peers that may have a group and refuse this node, each with its text. */
  signsOfGroups (): Array<readonly [peer: string, refusal: string]> {
    return [...this.#known].flatMap(([peer, { signOfGroup }]) => signOfGroup === undefined ? [] : [[peer, signOfGroup] as const])
  }

  get isRefused (): boolean { return [...this.#known.values()].some(known => known.refused !== undefined) }

  /** Returns the peers that have data of a group on disk but don't run it. */
  dormant (): string[] { return [...this.#known].filter(([, known]) => known.dormant).map(([peer]) => peer).sort() }

  /** Returns the peers whose last response said that they do not host the namespace. */
  absentees (): string[] {
    return [...this.#known].filter(([, { absences, failures }]) => absences > 0 && failures === 0).map(([peer]) => peer).sort()
  }

  /** Returns the peers from which nothing has ever come. */
  unheard (): string[] { return [...this.#known].filter(([, known]) => known.heardAt === -Infinity).map(([peer]) => peer).sort() }

  /** Returns whether every known peer has answered or could not be reached. */
  get allTried (): boolean { return [...this.#known.values()].every(known => known.answered > 0 || known.failures > 0) }

  /** Makes a bystander an ordinary peer again, because something has named it for the namespace. */
  #involve (now: number, known: Known): void {
    if (!this.#bystanders.delete(known)) return
    known.knownSince = now
    known.nextAt = Math.min(known.nextAt, now + this.#backOff(known.absences))
  }

  #setContact (known: Known, contact: Contact | undefined): void {
    known.contact = contact
    this.#alive = undefined
  }

  #ensure (now: number, peer: string): Known | undefined {
    if (peer === this.self) return undefined
    let known = this.#known.get(peer)
    if (known !== undefined) return known
    if (this.#known.size >= MAX_KNOWN && !this.#evict()) return undefined
    known = {
      knownSince: now, heardAt: -Infinity, answered: 0, failedIn: 0, dormant: false, nextAt: now, failures: 0, absences: 0, quiet: 0
    }
    this.#known.set(peer, known)
    return known
  }

  #signOfLife (now: number, peer: string, question: number | undefined): Known | undefined {
    const known = this.#ensure(now, peer)
    if (known === undefined) return undefined
    known.heardAt = now
    this.#bystanders.delete(known)
    known.failures = known.failedIn = 0
    known.answered = Math.max(known.answered, question ?? 0)
    return known
  }

  #interval ({ quiet }: Known): number {
    const { interval, random } = this.options
    const polled = this.#known.size - this.#bystanders.size
    const slowdown = Math.max(1, polled / PEERS_AT_FULL_PACE, Math.min(MAX_QUIET, quiet))
    return (quiet === 0 ? interval * slowdown : this.#underLoad(interval * slowdown)) * (0.75 + random() / 4)
  }

  /** Returns a longer pause if many namespaces of this node are waiting for others. Together, they would keep it busy with questions. */
  #underLoad (ms: number): number { return Math.max(ms, Math.min(ms * this.options.load(), this.options.patience / MIN_EXCHANGES)) }

  /** Contacts all peers soon, because a new contact is news for them. */
  #tellSoon (now: number): void {
    for (const known of this.#known.values()) {
      known.quiet = 0
      if (known.contact !== undefined) known.nextAt = Math.min(known.nextAt, now + this.#afterNews(known))
    }
  }

  /**
   * Returns the pause after an exchange. The node with the lowest id usually proposes the founders. It asks again soon after news, so that
   * the others need not ask at all.
   */
  #afterNews (known: Known): number {
    const isFirst = known.quiet === 0 && this.alive(known.heardAt).every(({ peer }) => this.self < peer)
    return isFirst ? this.#interval(known) / PROPOSER_HURRY : this.#interval(known)
  }

  #backOff (times: number): number {
    const { interval, maxBackoff, random } = this.options
    return backoffMs(times, { minMs: interval, maxMs: this.#underLoad(maxBackoff) }, random)
  }

  /** Makes room by dropping the peer with the most failures, or else a bystander. Returns false if there is neither. */
  #evict (): boolean {
    let worst: string | undefined
    let failures = 0
    for (const [peer, known] of this.#known) if (known.failures > failures) [worst, failures] = [peer, known.failures]
    worst ??= [...this.#known].find(([, known]) => this.#bystanders.has(known))?.[0]
    if (worst === undefined) return false
    this.#alive = undefined
    this.#bystanders.delete(this.#known.get(worst)!)
    return this.#known.delete(worst)
  }
}

function isNews (before: PeerView | undefined, view: PeerView): boolean {
  return before === undefined || before.policy !== view.policy || before.contacts.length !== view.contacts.length ||
    before.record.floor !== view.record.floor || before.record.vote !== view.record.vote ||
    (before.readyMs === undefined) !== (view.readyMs === undefined) ||
    (before.clusterId === undefined) !== (view.clusterId === undefined)
}
