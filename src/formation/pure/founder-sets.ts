import { peerOf } from '../../wire/link/member-id.js'
import { AUTO } from './view.js'
import { voterCount } from './voters.js'
import type { Contact } from './contacts.js'
import type { MemberId } from '../../raft/types.js'

/** The nodes that should found a group. Only `proposer` proposes the set, so that founders don't compete. */
export interface FounderSet { readonly founders: readonly MemberId[], readonly proposer: MemberId }

export interface AutoOptions {
  readonly timeout: number
  readonly threshold: number
  /** Time without a new peer that is needed before founding, in ms. A node that has just met a peer may be about to meet more. */
  readonly moment: number
  /** Time since this node became ready to found, in ms. */
  readonly readyMs: number
  readonly maxFounders?: number
}

/** Returns whether the contact can be a founder: it is not a member yet, and has reached enough of its own entry peers. */
function isReady ({ view }: Contact): boolean { return view.clusterId === undefined && view.readyMs !== undefined }

/**
 * Returns the founder set of `auto`: the ready nodes with the lowest ids, as many as a group of this size has voters. The other nodes join
 * later. The time that counts is that of the node that has been ready for longest.
 */
export function autoFounders (now: number, self: MemberId, contacts: readonly Contact[], options: AutoOptions): FounderSet | undefined {
  const ready = contacts.filter(contact => contact.view.policy === AUTO && isReady(contact))
  const elapsed = Math.max(options.readyMs, ...ready.map(({ heardAt, view }) => view.readyMs! + now - heardAt))
  // A node without ready peers waits for the whole phase.
  if (elapsed < options.timeout * (ready.length === 0 ? 1 : options.threshold)) return undefined
  // Bounded, because a steady stream of newcomers could otherwise delay founding forever.
  if (elapsed < 2 * options.timeout && ready.some(({ firstHeard }) => now - firstHeard < options.moment)) return undefined
  const members = [self, ...ready.map(({ member }) => member)].sort()
  return { founders: members.slice(0, voterCount(members.length, options.maxFounders)), proposer: members[0] }
}

/**
 * Returns the founder set of `expect: n`: the n nodes with the lowest ids that have all heard from each other. Candidates are this node,
 * peers of the same policy, and peers in `auto`, which adopt the number of others. Returns undefined while there are fewer than n, or if
 * this node is not among them and so joins later.
 */
export function expectedFounders (self: MemberId, policy: string, n: number, contacts: readonly Contact[]): FounderSet | undefined {
  const peers = new Map(contacts.filter(contact => takesPart(contact, policy)).map(contact => [contact.member, contact]))
  const founders: MemberId[] = []
  for (const member of [self, ...peers.keys()].sort()) {
    if (founders.length === n) break
    if (founders.every(other => acknowledges(peers.get(member), other) && acknowledges(peers.get(other), member))) founders.push(member)
  }
  return founders.length === n && founders.includes(self) ? { founders, proposer: proposerOf(self, founders, peers) } : undefined
}

/**
 * Returns the founder set of `founders`: the named peers with their current incarnations. Returns undefined until all of them are in
 * contact.
 */
export function namedFounders (
  self: MemberId, policy: string, names: readonly string[], contacts: readonly Contact[]
): FounderSet | undefined {
  const peers = new Map(contacts.filter(contact => takesPart(contact, policy)).map(contact => [contact.member, contact]))
  const founders = [self, ...peers.keys()].filter(member => names.includes(peerOf(member))).sort()
  return founders.length === names.length && founders.includes(self) ? { founders, proposer: proposerOf(self, founders, peers) } : undefined
}

/** Returns two contacts that have not heard from each other, although this node had known both for `ms` when they last said so. */
export function pairApart (contacts: readonly Contact[], ms: number): [string, string] | undefined {
  const misses = (one: Contact, other: Contact): boolean =>
    isReady(one) && one.heardAt - Math.max(one.firstHeard, other.firstHeard) >= ms && !acknowledges(one, other.member)
  for (const [i, one] of contacts.entries()) {
    const other = contacts.slice(i + 1).find(other => misses(one, other) && misses(other, one))
    if (other !== undefined) return [one.peer, other.peer]
  }
  return undefined
}

function takesPart (contact: Contact, policy: string): boolean {
  return isReady(contact) && (contact.view.policy === policy || contact.view.policy === AUTO)
}

/** Returns the founder that proposes the set. Nodes in `auto` don't, because they don't know how many founders there should be. */
function proposerOf (self: MemberId, founders: readonly MemberId[], peers: ReadonlyMap<MemberId, Contact>): MemberId {
  return founders.find(member => peers.get(member)?.view.policy !== AUTO) ?? self
}

/** Returns whether the contact has heard from `member` directly. An undefined contact is this node, which has heard from all of them. */
function acknowledges (contact: Contact | undefined, member: MemberId): boolean {
  return contact === undefined || contact.view.contacts.some(seen => `${seen.peer}.${seen.incarnation}` === member)
}
