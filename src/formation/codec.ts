import { commandSetField, commandSetOf } from '../base/command-set.js'
import { machineVersionField } from '../base/machine-version.js'
import { FormationError, MalformedFrameError, ProtocolVersionError, StoreCorruptError } from '../errors.js'
import { decoding } from '../wire/stream/checks.js'
import { checkedIncarnation, isIncarnation } from '../wire/link/member-id.js'
import { FormationRecord as RecordPb, FormationView as ViewPb, Vote as VotePb } from './pb/formation.js'
import { MAX_ATTEMPT } from './pure/proposal.js'
import type { Proposal as ProposalPb } from './pb/formation.js'
import type { FormationRecord, Proposal, Vote } from './pure/proposal.js'
import type { PeerView } from './pure/view.js'

/**
 * Version of the messages. Nodes with different versions never found a group together, because they would write different first entries.
 */
const VIEW_VERSION = 2
/** Version of the record on disk. */
const VERSION = 1
const MAX_PEER_LENGTH = 128
const MAX_DURATION = 0xffff_ffff
/** Maximum size of a message, enough for 256 contacts and 64 founders. Longer messages are not even decoded. */
const MAX_VIEW_BYTES = 64 * 1024

const REPAIR = 'delete this namespace\'s data on this node and restart it; it then joins as a new member'

const VOTES: Readonly<Record<Vote, VotePb>> = { found: VotePb.FOUND, abandon: VotePb.ABANDON }

export function encodeView (view: PeerView): Uint8Array {
  return ViewPb.encode({
    version: VIEW_VERSION,
    incarnation: view.record.incarnation,
    policy: view.policy,
    contacts: view.contacts.map(c => ({ ...c, ageMs: duration(c.ageMs) })),
    readyMs: view.readyMs === undefined ? undefined : duration(view.readyMs),
    commandSet: view.commandSet,
    machineVersion: view.machineVersion,
    isBuiltIn: view.isBuiltIn,
    knowsGroup: view.knowsGroup,
    hasBacklog: view.hasBacklog,
    groupWaits: view.groupWaits,
    floor: view.record.floor,
    promise: toPb(view.record.promise),
    vote: view.record.vote === undefined ? undefined : VOTES[view.record.vote],
    clusterId: view.clusterId?.slice() ?? new Uint8Array(0)
  })
}

/** Throws MalformedFrameError, or ProtocolVersionError for a version that this node may misread. */
export function decodeView (bytes: Uint8Array): PeerView {
  if (bytes.length > MAX_VIEW_BYTES) {
    throw new MalformedFrameError(
      `a formation message has ${bytes.length} bytes, over the limit of ${MAX_VIEW_BYTES}: the peer sent an invalid message`
    )
  }
  const pb = decoding('a formation message', () => ViewPb.decode(bytes))
  if (pb.version !== VIEW_VERSION) {
    throw new ProtocolVersionError(
      `the peer uses version ${pb.version} of the formation protocol, this node version ${VIEW_VERSION}: run the same release on all nodes`
    )
  }
  checkedIncarnation(pb.incarnation)
  checkPolicy(pb.policy)
  for (const contact of pb.contacts) {
    checkPeer(contact.peer)
    checkedIncarnation(contact.incarnation)
  }
  check(pb.clusterId.length === 0 || pb.clusterId.length === 32, `a cluster id of ${pb.clusterId.length} bytes`)
  return {
    record: { incarnation: pb.incarnation, ...checkPromise(pb) },
    policy: pb.policy,
    contacts: pb.contacts,
    readyMs: pb.readyMs,
    ...commandSetField(commandSetOf(pb)),
    ...machineVersionField(pb.machineVersion),
    ...(pb.isBuiltIn === undefined ? {} : { isBuiltIn: pb.isBuiltIn }),
    ...(pb.knowsGroup === true ? { knowsGroup: true } : {}),
    ...(pb.hasBacklog === true ? { hasBacklog: true } : {}),
    ...(pb.groupWaits === true ? { groupWaits: true } : {}),
    // Copied, because the message may be a view of a socket's buffer.
    clusterId: pb.clusterId.length === 0 ? undefined : pb.clusterId.slice()
  }
}

export function encodeRecord (record: FormationRecord): Uint8Array {
  const { incarnation, floor, promise, vote } = record
  return RecordPb.encode({
    version: VERSION, incarnation, floor, promise: toPb(promise), vote: vote === undefined ? undefined : VOTES[vote]
  })
}

/** Throws StoreCorruptError, or FormationError for a record of a newer version. To ignore such a record could create a second group. */
export function decodeRecord (bytes: Uint8Array, namespace: string): FormationRecord {
  let version
  try {
    const pb = RecordPb.decode(bytes)
    version = pb.version
    if (version === VERSION && isIncarnation(pb.incarnation)) return { incarnation: pb.incarnation, ...checkPromise(pb) }
  } catch (cause) {
    throw new StoreCorruptError(`The formation record of ${namespace} cannot be read: ${REPAIR}`, { cause })
  }
  if (version > VERSION) {
    throw new FormationError(
      `The formation record of ${namespace} has version ${version}, but this release only knows ${VERSION}: run the newer release again`
    )
  }
  throw new StoreCorruptError(`The formation record of ${namespace} is damaged: ${REPAIR}`)
}

function toPb (proposal: Proposal | undefined): ProposalPb | undefined {
  return proposal === undefined ? undefined : { ...proposal, founders: [...proposal.founders] }
}

function checkPromise ({ floor, promise, vote }: Pick<RecordPb, 'floor' | 'promise' | 'vote'>): Omit<FormationRecord, 'incarnation'> {
  check(floor <= MAX_ATTEMPT, `a floor of ${floor}`)
  if (promise === undefined) {
    check(vote === undefined, 'a vote without a promise')
    return { floor }
  }
  check(promise.attempt >= 1 && promise.attempt <= floor, `a promise to attempt ${promise.attempt} under a floor of ${floor}`)
  check(promise.founders.length > 0, 'a promise without founders')
  check(promise.commandSet === undefined || promise.commandSet > 1, `a promise of command set ${promise.commandSet}`)
  checkPolicy(promise.policy)
  checkMembers(promise.founders)
  return { floor, promise, ...(vote === undefined ? {} : { vote: voteOf(vote) }) }
}

function voteOf (vote: VotePb): Vote {
  const found = (Object.keys(VOTES) as Vote[]).find(name => VOTES[name] === vote)
  check(found !== undefined, 'an invalid vote')
  return found as Vote
}

/** Checks that the member ids are sorted and contain each peer once. Two incarnations of a peer are one node, which would count twice. */
function checkMembers (members: readonly string[]): void {
  let before = ''
  let peerBefore = ''
  for (const member of members) {
    const dot = member.indexOf('.')
    const peer = member.slice(0, dot)
    check(dot > 0 && isIncarnation(member.slice(dot + 1)), 'an invalid member id of a founder')
    checkPeer(peer)
    check(member > before && peer !== peerBefore, 'unsorted or duplicate founders')
    before = member
    peerBefore = peer
  }
}

function checkPeer (peer: string): void {
  check(peer.length > 0 && peer.length <= MAX_PEER_LENGTH && /^[A-Za-z0-9]+$/.test(peer), 'an invalid peer id')
}

/** Accepts unknown policies of newer versions: they never equal this node's own. */
function checkPolicy (policy: string): void {
  check(/^[a-z]{1,16}(:[0-9a-z]{1,64})?$/.test(policy), 'an invalid policy')
}

function check (ok: boolean, what: string): void {
  if (!ok) throw new MalformedFrameError(`${what} in a formation message: the peer sent an invalid message`)
}

function duration (ms: number): number { return Math.max(0, Math.min(MAX_DURATION, Math.round(ms))) }
