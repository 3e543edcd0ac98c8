import { UnavailableError, UnknownOutcomeError } from '../../errors.js'
import { Consistency as WireConsistency } from '../../wire/command/pb/command.js'
import type { Consistency } from '../../api/api.js'
import type { KeyRing } from '../../crypto/index.js'
import type { RequestBody, Response } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

/**
 * Sends requests to peers, over one long-lived stream to each that is opened on demand. Rejects with the error in the peer's response, or
 * with RequestLostError if there is no response within `timeoutMs`. Requests are encrypted with `keys`. Default: the keys with which this
 * node hosts the namespace, if it does.
 */
export interface CommandPort {
  /** Returns the round trip to a peer in ms, or 0 if it is short or unknown. */
  roundTripMs?: (peer: PeerId) => number
  /** Returns whether that round trip takes 10 ms or more. */
  isFar?: (peer: PeerId) => boolean
  /** Returns whether the peer is this node, or has an open stream. Only then is its round trip known. */
  hasStream?: (peer: PeerId) => boolean
  /** Returns the most bytes to gather into one request to a peer. Infinity unless the path is slow. */
  slowPathBytes?: (peer: PeerId) => number
  request: (peer: PeerId, body: RequestBody, options: SendOptions) => Promise<Response>
  /** Whether `request` calls `SendOptions.release`. */
  readonly callsRelease?: boolean
  /** Absent if the port reaches only one node, so that a request has nowhere else to go. */
  readonly watch?: PeerWatching
}

export interface PeerWatching {
  /** Returns whether a peer has sent no byte for about this election timeout, although it was probed. */
  isSilent: (peer: PeerId, electionMs: number) => boolean
  /** Begins to find out whether a peer is silent, before a request waits at it. */
  probeSoon: (peer: PeerId) => void
  /** Watches a peer, and settles like its `response`. Calls `whyLeave` a few times a second, and rejects if that returns an error. */
  during: <T>(peer: PeerId, response: Promise<T>, whyLeave: () => Error | undefined) => Promise<T>
}

/** Longest timeout that a peer can ask for, in ms. */
export const MAX_TIMEOUT_MS = 10 * 60_000

/** Part of its remaining time that a write may wait in a queue before it is refused. A write that begins later may end as unknown. */
export const QUEUED_PART = 1 / 2

export interface SendOptions {
  readonly timeoutMs: number
  /**
   * Longest wait for a stream to the peer, if none is open, in ms. The request has not been sent by then, so it may go to another peer.
   * Default: `timeoutMs`.
   */
  readonly connectMs?: number
  /** The timeout grows up to this time in ms, while the peer is watched and keeps sending data. Default: `timeoutMs`. */
  readonly downloadMs?: number | undefined
  readonly signal?: AbortSignal
  readonly keys?: KeyRing
  /** Called right before a stream gets the request. Returns the request to send, or throws to send none. */
  readonly release?: ((body: RequestBody) => RequestBody) | undefined
}

/** Returns whether a request may go to another peer while one still has it. Checks and snapshots are too much work to begin twice. */
export function mayMove ({ propose, verify, readSnapshot }: Partial<RequestBody>, isWrite: boolean): boolean {
  return isWrite ? propose?.once !== undefined : verify === undefined && readSnapshot === undefined
}

/** Returns a request to the node itself, and not to one of its namespaces. */
export function nodeRequest (timeoutMs: number, action: Omit<RequestBody, 'namespace' | 'forwarded' | 'timeoutMs'>): RequestBody {
  return { namespace: '', forwarded: false, timeoutMs, ...action }
}

/** An empty request that shows whether a peer runs. Every version refuses it at once. */
export const PROBE = nodeRequest(4_000, {})

/**
 * Returns the timeout to send to a peer. It is a little shorter than this node's own, so that the peer's error arrives in time. That error
 * tells whether a write was refused, which this node cannot know by itself.
 */
export function peerTimeout (remainingMs: number): number {
  return Math.max(1, Math.floor(remainingMs - Math.min(250, remainingMs / 10)))
}

/**
 * Returns a field that the response must have. `name`: what is missing, for the error message.
 *
 * @throws UnavailableError if it is missing, or for a write UnknownOutcomeError
 */
export function requireField<T> (value: T | undefined, name: string, peer: PeerId | string, write = false): T {
  if (value !== undefined) return value
  const message = `The response of peer ${peer.toString()} lacks ${name}: it may run an incompatible version`
  throw write ? new UnknownOutcomeError(message) : new UnavailableError(message)
}

const toWireConsistency: Readonly<Record<Consistency, WireConsistency>> = {
  linearizable: WireConsistency.LINEARIZABLE,
  lease: WireConsistency.LEASE,
  bounded: WireConsistency.BOUNDED,
  stale: WireConsistency.STALE
}
const fromWireConsistency: Readonly<Record<WireConsistency, Consistency>> = {
  [WireConsistency.LINEARIZABLE]: 'linearizable',
  [WireConsistency.LEASE]: 'lease',
  [WireConsistency.BOUNDED]: 'bounded',
  [WireConsistency.STALE]: 'stale'
}

export function encodeConsistency (consistency: Consistency): WireConsistency { return toWireConsistency[consistency] }

/** An unknown value, from a newer version, counts as the strictest one. */
export function decodeConsistency (consistency: WireConsistency | undefined): Consistency {
  return consistency === undefined ? 'linearizable' : fromWireConsistency[consistency] ?? 'linearizable'
}
