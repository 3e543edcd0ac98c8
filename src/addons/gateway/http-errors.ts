import { ZodError } from 'zod'
import {
  BusyError, ClosedError, CompactedError, ConflictError, DiskFullError, InvalidArgumentError, LeaseNotFoundError, LockLostError,
  MembershipError, messageOf, NamespaceDeletedError, NoLeaderError, NotAuthorizedError, NotFoundError, OutOfBoundsError, QuotaExceededError,
  RaftMeshError, StorePermissionError, TooLargeError, UnavailableError, UnknownNamespaceError, UnknownOutcomeError
} from '../../errors.js'
import { json } from './reply.js'
import { hideSecrets } from '../../secrets.js'
import type { Reply } from './reply.js'

/** A refusal by the gateway itself, with the HTTP status and headers of its response. The request has had no effect. */
export class HttpError extends Error {
  constructor (
    readonly status: number, name: string, message: string, readonly headers: Readonly<Record<string, string>> = {},
    readonly code?: string
  ) {
    super(hideSecrets(message))
    this.name = name
  }
}

/** The first class that fits an error decides, so subclasses come before their base classes. */
const statuses: ReadonlyArray<readonly [new (...args: never[]) => Error, number]> = [
  [QuotaExceededError, 507],
  [TooLargeError, 413],
  // An argument that is wrong for the node's operator, not for the client.
  [StorePermissionError, 500],
  [InvalidArgumentError, 400],
  [NotAuthorizedError, 403],
  [UnknownNamespaceError, 404],
  [NotFoundError, 404],
  [LeaseNotFoundError, 404],
  [LockLostError, 409],
  [ConflictError, 409],
  [OutOfBoundsError, 409],
  [MembershipError, 409],
  [CompactedError, 410],
  [NamespaceDeletedError, 410],
  [BusyError, 429],
  [DiskFullError, 507],
  [NoLeaderError, 503],
  [UnavailableError, 503],
  [ClosedError, 503],
  [UnknownOutcomeError, 504]
]

/** Statuses after which the same request may succeed a moment later. */
const PASSING: readonly number[] = [429, 503]
/** Maximum length of the description of one wrong field. It may quote a name from the request. */
const MAX_ISSUE = 300

const statusOf = (error: unknown): number | undefined => {
  return error instanceof HttpError ? error.status : statuses.find(([type]) => error instanceof type)?.[1]
}

/** Returns name and message of an error after which the same request may succeed a moment later. Undefined for other errors. */
export function describeTemporary (error: unknown): { name: string, message: string } | undefined {
  if (!PASSING.includes(statusOf(error) ?? 0)) return undefined
  return { name: (error as Error).name, message: messageOf(error) }
}

/** Returns the response for an error. `report` gets errors that nobody expected; clients do not see their messages. */
export function errorResponse (error: unknown, report: (error: unknown) => void): Reply {
  if (error instanceof HttpError) return respond(error.status, error.name, error.message, 'refused', error.headers, error.code)
  if (error instanceof ZodError) return respond(400, InvalidArgumentError.name, describeIssues(error), 'refused')
  const status = statusOf(error)
  if (status === undefined && !(error instanceof RaftMeshError)) {
    report(error)
    return respond(500, 'InternalError', 'The gateway failed: its log has the reason')
  }
  const { name, outcome } = error as RaftMeshError
  const headers: Record<string, string> = PASSING.includes(status ?? 0) ? { 'Retry-After': '1' } : {}
  return respond(status ?? 500, name, messageOf(error), outcome, headers)
}

function respond (
  status: number, name: string, message: string, outcome?: string, headers?: Readonly<Record<string, string>>, code?: string
): Reply {
  const own = Object.fromEntries(Object.entries(headers ?? {}).map(([header, value]) => [header.toLowerCase(), value]))
  return json({ error: { name, message, outcome, code } }, status, own)
}

/** Says which fields of a request are wrong. */
function describeIssues ({ issues }: ZodError): string {
  return issues.slice(0, 5).map(({ path, message }) => {
    return (path.length === 0 ? message : `${path.join('.')}: ${message}`).slice(0, MAX_ISSUE)
  }).join('; ')
}

export const clientGone = (): HttpError => new HttpError(400, 'AbortedError', 'The client has closed the connection')

/** The client is gone and gets no response. But an unexpected error would be logged, and this one is not. */
export function incompleteBody (reason: string): HttpError {
  return new HttpError(400, 'AbortedError', `The request ended before its body was complete: ${reason}`)
}

export function stillStarting (): UnavailableError {
  return new UnavailableError('This node has not joined all of its namespaces yet, or is stopping: ' +
    'try again in a moment, or use another node')
}

/** The answer is the same for a namespace that does not exist and for one that the caller may not use. */
export function unknownNamespace (namespace: string): HttpError {
  const name = JSON.stringify(namespace.slice(0, 255))
  return new HttpError(404, UnknownNamespaceError.name, `There is no namespace ${name} here that you may use`)
}
