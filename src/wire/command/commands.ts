import { copyOf } from '../../base/bytes.js'
import {
  BusyError, deletedOnWire, DiskFullError, factsOf, isError, MalformedFrameError, NamespaceDeletedError, NotLeaderError,
  ProtocolVersionError, QuotaExceededError, RaftMeshError, SHORT_OF_SPACE, TooLargeError, UnknownOutcomeError
} from '../../errors.js'
import { checkedInteger } from '../stream/checks.js'
import { CommandFrame, Forming, Meet, Request, Response, UpdateWaits } from './pb/command.js'
import { checkKeyId, checkSalt } from '../stream/stream-seal.js'
import { decodeFrame } from '../stream/reader.js'
import { encodeFrame } from '../stream/writer.js'
import type { FrameBudget } from '../stream/reader.js'
import type { Failure } from './pb/command.js'

export const COMMAND_MAJOR = 1
export const COMMAND_MINOR = 13
/** The minor version of 0.8.0. An older raftmesh neither serves nor is served: see {@link suitsAnyRelease}. */
export const LEAST_COMMAND_MINOR = 12

/** Maximum number of waits that one request adds to a set, and that it cancels. */
export const MAX_WAITS = UpdateWaits.limits.add
/** Maximum number of digests in the field `places` of a request. A namespace has one for each of its encryption keys. */
export const MAX_DIGESTS = Meet.limits.places
/** Maximum number of forming namespaces that one request asks about. */
export const MAX_NAMES = Forming.limits.names

/** Decodes and checks a frame. Its `bytes` fields are views of `bytes`. Its boxes share its `budget`. Throws MalformedFrameError. */
export function decodeCommandFrame (bytes: Uint8Array, budget?: FrameBudget): CommandFrame {
  const frame = decodeFrame('a command frame', CommandFrame, bytes, budget)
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

/** Returns the most bytes that a request can take in a frame. */
export const requestBytes = Request.size
/** Returns the most bytes that a response can take in a frame. */
export const responseBytes = Response.size

/**
 * Replaces the bytes in a response with copies that belong to its receiver. A response from a peer has views of the socket's buffer, and a
 * value that the caller keeps would keep all of it. A response of this node itself has the bytes of its state.
 */
export const copyResponseBytes = (response: Response): Response => Response.replaceBytes(response, copyOf)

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
