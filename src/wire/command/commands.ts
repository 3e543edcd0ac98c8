import {
  BusyError, deletedOnWire, DiskFullError, factsOf, isError, MalformedFrameError, NamespaceDeletedError, NotLeaderError,
  ProtocolVersionError, QuotaExceededError, RaftMeshError, SHORT_OF_SPACE, TooLargeError, UnknownOutcomeError
} from '../../errors.js'
import { checkedInteger } from '../stream/checks.js'
import { checkLists } from '../stream/list-budget.js'
import { CommandFrame } from './pb/command.js'
import { checkKeyId, checkSalt } from '../stream/stream-seal.js'
import { decodeFrame } from '../stream/reader.js'
import { encodeFrame } from '../stream/writer.js'
import type { Lists } from '../stream/list-budget.js'
import type { Failure, LeaderLoad, LeaseClaims, Refused, Request, Response, Row, WriteId } from './pb/command.js'

export const COMMAND_MAJOR = 1
export const COMMAND_MINOR = 12
/** The minor version of 0.8.0. An older raftmesh neither serves nor is served: see {@link suitsAnyRelease}. */
export const LEAST_COMMAND_MINOR = 12

/** Maximum number of requests, of responses and of cancellations in one frame. */
const MAX_ITEMS = 16_384
/** Maximum length of a list in one response: rows, changes, leases, keys or published messages. */
const MAX_LIST = 65_536
/** Maximum number of keys that one request reads. */
const MAX_READ_KEYS = 1_024
/** Maximum number of leases that one request keeps alive. */
const MAX_KEEP_ALIVE_LEASES = 1_024

/** Maximum number of waits that one request adds to a set, and that it cancels. */
export const MAX_WAITS = 512

/** Maximum number of digests in the field `places` of a request. A namespace has one for each of its encryption keys. */
export const MAX_DIGESTS = 1_024
/** Maximum number of forming namespaces that one request asks about. Each may cost the receiver a read from its disk. */
export const MAX_NAMES = 64

/** Maximum number of groups in one request to take over their leadership. */
const MAX_HANDED_GROUPS = 1_024

const PROPOSE_LIMITS = { claims: { list: MAX_ITEMS }, once: { leftOut: MAX_ITEMS } }
const limits = {
  requests: MAX_ITEMS,
  responses: MAX_ITEMS,
  cancels: MAX_ITEMS,
  sealed: { boxes: MAX_ITEMS, refusals: MAX_ITEMS },
  requests$: {
    changeMembers: { changes: 1_024 },
    getMany: { keys: MAX_READ_KEYS },
    keepAlive: { leases: MAX_KEEP_ALIVE_LEASES, claims: { list: MAX_KEEP_ALIVE_LEASES } },
    propose: PROPOSE_LIMITS,
    proposeOnce: PROPOSE_LIMITS,
    updateWaits: { add: MAX_WAITS, cancel: MAX_WAITS },
    meet: { places: MAX_DIGESTS, reports: MAX_DIGESTS, forming: { names: MAX_NAMES } },
    findHosts: { places: MAX_DIGESTS },
    stopHosting: { places: MAX_DIGESTS },
    leaderLoad: { groups: MAX_HANDED_GROUPS, chosen: MAX_HANDED_GROUPS }
  },
  responses$: {
    proposed: { refused: MAX_ITEMS },
    gotMany: { values: MAX_READ_KEYS, refused: MAX_READ_KEYS },
    joined: { members: { members: 4_096, members$: { addresses: 256 } } },
    rowList: { rows: MAX_LIST },
    changeList: { changes: MAX_LIST },
    waitAnswers: { answers: MAX_WAITS, answers$: { changeList: { changes: MAX_LIST }, messageList: { messages: MAX_LIST } } },
    leaseList: { leases: MAX_LIST },
    leaseState: { keys: MAX_LIST },
    backlogList: { queues: MAX_LIST },
    messageList: { messages: MAX_LIST },
    memberList: { members: 4_096, members$: { addresses: 256 } },
    peerList: { peers: 4_096 },
    hosts: { peers: 4_096 },
    met: { peers: 4_096, places: MAX_DIGESTS, places$: { peers: 64 } },
    leaderLoad: { groups: MAX_HANDED_GROUPS, chosen: MAX_HANDED_GROUPS }
  }
}

/**
 * The lists in a frame by field number, for {@link checkLists}. 1: requests, with claims, changes of members, digests, groups and keys. 2:
 * responses, with refused commands, rows, members, peers, changes of rows, leases, keys of a lease, published messages, digests, groups,
 * values and queues. Both have waits in field 150, and digests or peers in fields 160 and 161. 5: sealed boxes and refusals.
 */
export const COMMAND_LISTS: Lists = {
  1: {
    16: { 1: {} }, 25: { 4: { 1: {} } }, 35: { 1: {}, 4: {}, 6: { 1: {} } }, 39: { 2: {}, 3: {} }, 40: { 1: {} }, 150: { 4: {} },
    160: { 1: {} }, 161: { 1: {} }, 10: { 3: { 1: {} }, 5: { 3: {} } }, 170: { 3: { 1: {} }, 5: { 3: {} } }
  },
  2: {
    10: { 3: {} }, 12: { 1: {} }, 14: { 1: { 4: {} } }, 16: { 3: { 1: { 4: {} } } }, 17: { 1: {} },
    20: { 1: {} }, 21: { 1: {} }, 22: { 3: {} }, 24: { 1: {} }, 30: { 1: {}, 3: {} }, 34: { 2: {}, 3: {} },
    35: { 1: {}, 3: {} }, 142: { 1: {} }, 150: { 1: { 3: { 1: {} }, 4: { 1: {} } } }, 160: { 1: {} }
  },
  5: { 1: {}, 2: {} }
}
/** Maximum number of elements in all lists of a frame together. */
export const MAX_ELEMENTS = 262_144
/** Smallest size that a sender counts for an element. With it, a full frame of 8 MiB has no more than {@link MAX_ELEMENTS} elements. */
const ELEMENT_BYTES = 32
/** Smaller frames are not checked for the number of elements, because they cannot contain enough to matter. Most frames are smaller. */
const SMALL_BYTES = 64 * 1024

/** Decodes and checks a frame. Its `bytes` fields are views of `bytes`. Throws MalformedFrameError. */
export function decodeCommandFrame (bytes: Uint8Array): CommandFrame {
  if (bytes.length > SMALL_BYTES) checkLists(bytes, COMMAND_LISTS, MAX_ELEMENTS)
  const frame = decodeFrame('a command frame', CommandFrame, bytes, limits)
  for (const r of frame.requests) {
    checkedInteger(r.id, 'id of a request', 1)
    if (r.proposeOnce === undefined) continue
    r.propose = r.proposeOnce
    r.proposeOnce = undefined
  }
  for (const r of frame.responses) checkedInteger(r.id, 'id of a response', 1)
  if (frame.sealed !== undefined) for (const box of [...frame.sealed.boxes, ...frame.sealed.refusals]) checkBox(box)
  return frame
}

/** Returns a request as it is encoded. Only the wire has the field `proposeOnce`, and {@link decodeCommandFrame} takes it back. */
export function onWire (request: Request): Request {
  const { propose } = request
  const isForAll = propose?.once === undefined && propose?.needsVersion === undefined
  return isForAll ? request : { ...request, propose: undefined, proposeOnce: propose }
}

function checkBox ({ keyId, sequence }: { keyId: Uint8Array, sequence: number }): void {
  checkKeyId(keyId)
  checkedInteger(sequence, 'sequence of a sealed box')
}

export function encodeCommandHello (major = COMMAND_MAJOR, minor = COMMAND_MINOR, salt?: Uint8Array): Uint8Array {
  return encodeFrame(CommandFrame, { requests: [], responses: [], cancels: [], hello: { major, minor, salt } })
}

/**
 * Checks the first frame that a peer sends on a stream. Returns the peer's salt, or undefined if the peer does not support encryption.
 * Throws MalformedFrameError or ProtocolVersionError.
 */
export function checkCommandHello (frame: CommandFrame): Uint8Array | undefined {
  if (frame.hello === undefined) throw new MalformedFrameError('the command stream does not begin with a hello')
  const { major, minor, salt } = frame.hello
  if (major !== COMMAND_MAJOR) {
    throw new ProtocolVersionError(
      `the peer uses version ${major}.${minor} of the command service, but this node uses ${COMMAND_MAJOR}.${COMMAND_MINOR}: ` +
      'upgrade the older node')
  }
  return salt === undefined ? undefined : checkSalt(salt)
}

/**
 * Returns the failure that tells a peer about an error. An error of another library does not say whether the request was carried out, so
 * the failure says that the outcome is unknown.
 */
export function failureOf (err: unknown): Failure {
  const message = (isError(err) ? err.message : String(err)).slice(0, MAX_MESSAGE)
  if (err instanceof NotLeaderError) return { name: err.name, message, leader: err.leader }
  if (err instanceof NamespaceDeletedError) return deletedOnWire(message)
  if (err instanceof QuotaExceededError) return { name: TooLargeError.name, message }
  if (err instanceof DiskFullError && message.startsWith(SHORT_OF_SPACE)) return { name: BusyError.name, message }
  const facts = factsOf(err)
  if (err instanceof RaftMeshError) return { name: err.name, message, ...facts, reason: facts.reason?.slice(0, MAX_MESSAGE) }
  return { name: UnknownOutcomeError.name, message: `the peer failed: ${message}` }
}

/** Maximum length of a failure's message, in characters. */
const MAX_MESSAGE = 4_096

/**
 * Estimates how many bytes a request takes in a frame. The result is never much too low. Called for every request, so the
 * most common kinds come first.
 */
export function requestBytes (r: Request): number {
  let size = 128 + r.namespace.length + (r.origin?.length ?? 0) + (r.clusterId?.byteLength ?? 0) + textBytes(r.operatorToken ?? '')
  if (r.accessToken !== undefined) size += textBytes(r.accessToken)
  if (r.passTo !== undefined) size += textBytes(r.passTo)
  if (r.propose !== undefined) return size + r.propose.command.byteLength + claimBytes(r.propose) + idBytes(r.propose.once)
  if (r.get !== undefined) return size + r.get.key.byteLength
  if (r.getMany !== undefined) return r.getMany.keys.reduce((sum, key) => sum + key.byteLength + ELEMENT_BYTES, size)
  if (r.changes !== undefined) return size + changesBytes(r.changes)
  if (r.machineQuery !== undefined) return size + r.machineQuery.data.byteLength
  if (r.scan !== undefined) size += r.scan.from.byteLength + (r.scan.to?.byteLength ?? 0) + (r.scan.view?.length ?? 0)
  if (r.keepAlive !== undefined) size += 10 * r.keepAlive.leases.length + claimBytes(r.keepAlive)
  if (r.publish !== undefined) size += r.publish.data.byteLength + textBytes(r.publish.topic)
  if (r.waitForItems !== undefined) size += textBytes(r.waitForItems.queue)
  if (r.readUnattended !== undefined) size += textBytes(r.readUnattended.queue)
  if (r.countTickets !== undefined) size += textBytes(r.countTickets.semaphore)
  if (r.pollWaits !== undefined) size += textBytes(r.pollWaits.set)
  if (r.updateWaits !== undefined) {
    size += textBytes(r.updateWaits.set) + 10 * r.updateWaits.cancel.length
    for (const { changes, listen, waitForItems } of r.updateWaits.add) {
      size += (changes === undefined ? 0 : changesBytes(changes)) + textBytes(listen?.topic ?? '', waitForItems?.queue ?? '')
    }
  }
  if (r.listen !== undefined) size += textBytes(r.listen.topic)
  if (r.formation !== undefined) size += r.formation.message.byteLength
  if (r.join !== undefined) size += r.join.body.byteLength + r.join.publicKey.byteLength + r.join.signature.byteLength
  if (r.poolQuestion !== undefined) size += textBytes(r.poolQuestion.pool, r.poolQuestion.drain ?? '', r.poolQuestion.leave ?? '')
  if (r.members?.name !== undefined) size += textBytes(r.members.name)
  if (r.transfer?.peer !== undefined) size += textBytes(r.transfer.peer)
  if (r.changePolicy !== undefined) size += r.changePolicy.prefix.byteLength + textBytes(r.changePolicy.peer, r.changePolicy.role)
  if (r.changeMembers !== undefined) for (const c of r.changeMembers.changes) size += textBytes(c.peer, c.incarnation)
  if (r.introduce !== undefined) size += textBytes(r.introduce.peer) + (r.introduce.record?.byteLength ?? 0)
  if (r.dialBack !== undefined) size += textBytes(r.dialBack.peer, r.dialBack.observed ?? '') + r.dialBack.record.byteLength
  if (r.meet !== undefined) {
    size += r.meet.record.byteLength + textBytes(...r.meet.forming?.names ?? [])
    for (const bytes of [...r.meet.places, ...r.meet.reports]) size += bytes.byteLength + ELEMENT_BYTES
  }
  const { backupPiece: piece } = r
  if (piece !== undefined) size += piece.data.byteLength + textBytes(piece.pool, piece.name, piece.ticket)
  if (r.leaderLoad !== undefined) size += groupsBytes(r.leaderLoad)
  return size + healthBytes(r)
}

/** Estimates how many bytes a response takes in a frame, like {@link requestBytes}. */
export function responseBytes (r: Response): number {
  let size = 128
  if (r.got !== undefined) return size + r.got.value.byteLength
  if (r.proposed !== undefined) return size + r.proposed.result.byteLength + refusedBytes(r.proposed.refused)
  if (r.gotMany !== undefined) {
    return r.gotMany.values.reduce((sum, { value }) => sum + value.byteLength + 2 * ELEMENT_BYTES, size) + refusedBytes(r.gotMany.refused)
  }
  if (r.machineAnswer !== undefined) return size + r.machineAnswer.result.byteLength
  if (r.failure !== undefined) size += failureBytes(r.failure)
  if (r.compaction !== undefined) size += textBytes(r.compaction.phase, r.compaction.error ?? '')
  if (r.outstanding !== undefined) size += textBytes(...r.outstanding.missing, ...r.outstanding.alarms)
  if (r.stats !== undefined) size += textBytes(r.stats.json)
  if (r.snapshotPart !== undefined) size += textBytes(r.snapshotPart.manifest) + r.snapshotPart.data.byteLength
  if (r.formation !== undefined) size += r.formation.message.byteLength
  if (r.rowList !== undefined) for (const row of r.rowList.rows) size += rowBytes(row)
  if (r.changeList !== undefined) {
    for (const { row, deleted } of r.changeList.changes) size += row === undefined ? deleted.byteLength + ELEMENT_BYTES : rowBytes(row) + 16
  }
  if (r.waitAnswers !== undefined) for (const answer of r.waitAnswers.answers) size += responseBytes(answer)
  if (r.leaseList !== undefined) size += ELEMENT_BYTES * r.leaseList.leases.length
  if (r.backlogList !== undefined) for (const queue of r.backlogList.queues) size += textBytes(queue) + ELEMENT_BYTES
  if (r.leaseState !== undefined) for (const k of r.leaseState.keys) size += k.byteLength + ELEMENT_BYTES
  if (r.messageList !== undefined) for (const { data, publisher } of r.messageList.messages) size += data.byteLength + textBytes(publisher)
  if (r.groupFacts?.uptime !== undefined) size += r.groupFacts.uptime.byteLength
  if (r.policy !== undefined) size += textBytes(r.policy.text)
  if (r.introduction !== undefined) size += textBytes(r.introduction.observed ?? '')
  if (r.peerList?.missingPath !== undefined) size += textBytes(r.peerList.missingPath)
  if (r.readiness !== undefined) size += textBytes(r.readiness.why)
  for (const m of [...r.memberList?.members ?? [], ...r.joined?.members?.members ?? []]) {
    size += textBytes(m.peer, m.incarnation, m.name ?? '', ...m.addresses)
  }
  for (const p of [...r.peerList?.peers ?? [], ...r.met?.peers ?? []]) {
    size += textBytes(p.peer) + p.record.byteLength + (p.report?.byteLength ?? 0) + 20
  }
  for (const { peers, report } of r.met?.places ?? []) size += 2 * ELEMENT_BYTES + 4 * peers.length + (report?.byteLength ?? 0)
  size += r.met?.hosted?.byteLength ?? 0
  if (r.leaderLoad !== undefined) size += groupsBytes(r.leaderLoad)
  return size + healthBytes(r)
}

function healthBytes ({ groupHealth, healthReport }: Request | Response): number {
  let size = groupHealth?.uptime?.byteLength ?? 0
  for (const text of [...groupHealth?.faults ?? [], ...groupHealth?.uncounted?.peers ?? []]) size += textBytes(text)
  for (const relay of healthReport?.relays ?? []) size += textBytes(relay)
  for (const { peer, relay = '' } of healthReport?.paths ?? []) size += textBytes(peer, relay) + ELEMENT_BYTES
  return size
}

function idBytes (once: WriteId | undefined): number {
  return once === undefined ? 0 : textBytes(once.id) + (once.caller?.length ?? 0) + refusedBytes(once.leftOut)
}

function refusedBytes (refused: readonly Refused[]): number {
  return refused.reduce((sum, { failure }) => sum + (failure === undefined ? 0 : failureBytes(failure)), 0)
}

function failureBytes ({ name, message, leader = '', missing = '' }: Failure): number { return textBytes(name, message, leader, missing) }

/** Size of the key, the value and the numbers of a row. */
function rowBytes ({ key, value }: Row): number { return key.byteLength + value.byteLength + 2 * ELEMENT_BYTES }

function groupsBytes ({ groups, chosen }: LeaderLoad): number {
  return [...groups, ...chosen].reduce((sum, id) => sum + id.byteLength + ELEMENT_BYTES, 0)
}

/** The most bytes that these strings can take: three for each UTF-16 unit, and some for tags and lengths. */
function textBytes (...texts: string[]): number {
  let size = 16
  for (const t of texts) size += 3 * t.length + ELEMENT_BYTES
  return size
}

const claimBytes = ({ claims }: { claims?: LeaseClaims }): number =>
  claims?.list.reduce((sum, { claim }) => sum + 10 + ELEMENT_BYTES + textBytes(claim), 0) ?? 0

/** Returns whether a request renews leases. It overtakes queued requests, because a flood must not cost a lease. */
export const isRenewal = ({ keepAlive, propose }: Partial<Request>): boolean => keepAlive !== undefined && propose === undefined

/** Returns whether a request may pass all earlier ones on a second stream: a renewal, or a probe, which has no namespace and no action. */
export const mayBypass = (body: Omit<Request, 'id'>): boolean => isRenewal(body) || isProbe(body)

const isProbe = (body: Omit<Request, 'id'>): boolean =>
  body.namespace === '' && Object.values(body).every(field => typeof field !== 'object')

/** The requests by which nodes find each other and their groups. */
const SEARCHES = [
  'exchangePeers', 'meet', 'introduce', 'dialBack', 'formation', 'join', 'readGroupFacts', 'readKnownGroup', 'readDeletion'
] as const satisfies ReadonlyArray<keyof Request>

/** Returns whether a request also works with a peer that is too old. Otherwise a node would overlook its group, and found a second one. */
export const suitsAnyRelease = (body: Omit<Request, 'id'>): boolean => isProbe(body) || SEARCHES.some(name => body[name] !== undefined)

/** Returns the factor for the limits on what is in flight. Renewals have a reserve, which other requests cannot use up. */
export const limitFactor = (request: Request): number => isRenewal(request) ? 1.25 : 1

function changesBytes ({ from, to, expiredFrom }: NonNullable<Request['changes']>): number {
  return from.byteLength + (to?.byteLength ?? 0) + (expiredFrom?.byteLength ?? 0)
}
