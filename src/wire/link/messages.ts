import { Arena } from '../../base/memory/arena.js'
import { unshared } from '../../base/bytes.js'
import { MalformedFrameError, RaftMeshError } from '../../errors.js'
import { blockHeader, decodeBlock, encodeBlock } from '../../raft/block.js'
import { checkedInteger, decoding } from '../stream/checks.js'
import { incarnationOf, receivedMemberId } from './member-id.js'
import { GroupMessages } from './pb/transport.js'
import { decodeFrame, MAX_FRAME_VALUES } from '../stream/reader.js'
import { encodeFrame } from '../stream/writer.js'
import type { FrameBudget } from '../stream/reader.js'
import type { RaftMessage } from './pb/transport.js'
import type { Fingerprint } from '../../base/fingerprint.js'
import type { Append, Entry, MemberId, Message } from '../../raft/types.js'

/** Maximum number of messages of one group in one frame. A normal frame has a few. */
export const MAX_GROUP_MESSAGES = GroupMessages.limits.messages

/**
 * Maximum number of log entries in one frame. An honest sender never reaches it, because it counts at least 48 bytes for each entry (see
 * `messageBytesBound`). But the smallest entry has two bytes, and 8 MiB of those would take 700 MB of memory when decoded.
 */
export const MAX_FRAME_ENTRIES = 262_144

/** The most bytes that a message takes without its entries. */
export const MESSAGE_BYTES = 96

/** The budget of a link frame, with the number of log entries that may still be decoded from it. */
export interface LinkBudget extends FrameBudget { entries: number }

export const linkBudget = (): LinkBudget => ({ values: MAX_FRAME_VALUES, entries: MAX_FRAME_ENTRIES })

/**
 * Numbers of the message kinds on the wire. Never reuse one. `install-snapshot` has none, because the engine creates it locally when a
 * snapshot has been received.
 */
const kinds = {
  'pre-vote': 1,
  'pre-vote-reply': 2,
  vote: 3,
  'vote-reply': 4,
  append: 5,
  'append-reply': 6,
  heartbeat: 7,
  'heartbeat-reply': 8,
  'timeout-now': 9,
  'read-index': 10,
  'read-index-reply': 11,
  quiesce: 12,
  commit: 13,
  offer: 14
} as const

type WireType = keyof typeof kinds
const byKind = new Map<number, WireType>(Object.entries(kinds).map(([type, kind]) => [kind, type as WireType]))

const noBytes = new Uint8Array(0)
/** Holds blocks of entries until they are copied into their frame. */
const blocks = new Arena(3 * 1024 * 1024)

/**
 * Encodes the messages of one member to another as the body of a GroupBatch. Throws if a message cannot be sent.
 *
 * @param into - see {@link encodeFrame}
 */
export function encodeGroupMessages (
  from: MemberId, to: MemberId, messages: readonly Message[], into?: Uint8Array, fingerprint?: Fingerprint
): Uint8Array {
  blocks.clear()
  return encodeFrame(GroupMessages, {
    fromIncarnation: incarnationOf(from),
    toIncarnation: incarnationOf(to),
    messages: messages.map(toWire),
    fingerprintIndex: fingerprint?.index ?? 0,
    fingerprint: fingerprint?.value ?? 0
  }, into)
}

/** Returns the most bytes that a message can take on the wire, without encoding it. There is room for a fingerprint, too. */
export function messageBytesBound (message: Message): number {
  let size = MESSAGE_BYTES
  if (message.type === 'append') for (const e of message.entries) size += e.data.byteLength + (e.note?.byteLength ?? 0) + 48
  return size
}

/**
 * Every message is created with all fields and then changed. An object literal that spreads another one costs several times as much, and
 * this runs for each message.
 */
function toWire (m: Message): RaftMessage {
  if (m.type === 'install-snapshot') {
    throw new RaftMeshError('install-snapshot cannot be sent as a message: snapshots have a stream of their own')
  }
  const wire: RaftMessage = {
    kind: kinds[m.type], term: m.term, index: 0, logTerm: 0, commit: 0, granted: false, rejected: false, transfer: false, hintIndex: 0,
    context: 0, block: noBytes
  }
  switch (m.type) {
    case 'pre-vote':
    case 'vote':
      wire.index = m.lastIndex
      wire.logTerm = m.lastTerm
      wire.transfer = m.type === 'vote' && m.transfer
      break
    case 'pre-vote-reply':
    case 'vote-reply':
      wire.granted = m.granted
      break
    case 'append':
      wire.index = m.prevIndex
      wire.logTerm = m.prevTerm
      wire.commit = m.commit
      if (m.entries.length > 0) wire.block = encodeBlock(m.entries, length => blocks.allocate(length))
      break
    case 'append-reply':
      wire.index = m.index
      wire.rejected = m.rejected
      wire.hintIndex = m.hintIndex
      wire.logTerm = m.hintTerm
      break
    case 'heartbeat':
      wire.commit = m.commit
      wire.context = m.read
      break
    case 'heartbeat-reply':
      wire.context = m.read
      wire.index = m.stored ?? 0
      break
    case 'offer':
      wire.index = m.index
      break
    case 'timeout-now':
      break
    case 'read-index':
      wire.context = m.context
      break
    case 'read-index-reply':
      wire.context = m.context
      wire.index = m.index
      wire.rejected = m.refused
      wire.granted = m.isOffer === true
      break
    case 'commit':
    case 'quiesce':
      wire.commit = m.commit
      break
  }
  return wire
}

export interface DecodedGroup {
  readonly from: MemberId
  readonly to: MemberId
  readonly messages: Message[]
  readonly fingerprint: Fingerprint | undefined
  /** Number of messages that were skipped because this version does not know their kind. */
  readonly unknown: number
}

/**
 * Decodes the body of a GroupBatch. `fromPeer` is the authenticated peer id of the connection and `toPeer` that of this node. Neither is
 * read from the frame. All groups of a frame share one `budget`. Large entries may be views of `body`. Throws MalformedFrameError.
 */
export function decodeGroupMessages (body: Uint8Array, fromPeer: string, toPeer: string, budget = linkBudget()): DecodedGroup {
  const wire = decodeFrame('a group\'s messages', GroupMessages, body, budget)
  const from = receivedMemberId(fromPeer, wire.fromIncarnation)
  const to = receivedMemberId(toPeer, wire.toIncarnation)
  const messages: Message[] = []
  let unknown = 0
  for (const m of wire.messages) {
    const message = fromWire(m, from, to, budget)
    if (message === undefined) unknown++
    else messages.push(message)
  }
  const index = checkedInteger(wire.fingerprintIndex, 'index of the fingerprint')
  return { from, to, messages, unknown, fingerprint: index === 0 ? undefined : { index, value: wire.fingerprint } }
}

function fromWire (m: RaftMessage, from: MemberId, to: MemberId, budget: LinkBudget): Message | undefined {
  const type = byKind.get(m.kind)
  if (type === undefined) {
    if (m.kind === 0) throw new MalformedFrameError('a message has no kind')
    return undefined
  }
  const term = checkedInteger(m.term, `term of ${type}`, termless(type) ? 0 : 1)
  switch (type) {
    case 'pre-vote':
      return { type, from, to, term, ...logEnd(m, type) }
    case 'vote':
      return { type, from, to, term, ...logEnd(m, type), transfer: m.transfer }
    case 'pre-vote-reply':
    case 'vote-reply':
      return { type, from, to, term, granted: m.granted }
    case 'append':
      return decodeAppend(m, from, to, term, budget)
    case 'append-reply':
      return {
        type, from, to, term, index: checkedInteger(m.index, 'index of append-reply'), rejected: m.rejected,
        hintIndex: checkedInteger(m.hintIndex, 'hint index of append-reply'),
        hintTerm: checkedInteger(m.logTerm, 'hint term of append-reply')
      }
    case 'heartbeat':
      return {
        type, from, to, term, commit: checkedInteger(m.commit, 'commit of heartbeat'),
        read: checkedInteger(m.context, 'read round of heartbeat')
      }
    case 'heartbeat-reply': {
      const read = checkedInteger(m.context, 'read round of heartbeat-reply')
      const stored = checkedInteger(m.index, 'synced index of heartbeat-reply')
      return stored === 0 ? { type, from, to, term, read } : { type, from, to, term, read, stored }
    }
    case 'offer':
      return { type, from, to, term, index: checkedInteger(m.index, 'index of offer') }
    case 'timeout-now':
      return { type, from, to, term }
    case 'read-index':
      return { type, from, to, term, context: checkedInteger(m.context, 'context of read-index') }
    case 'read-index-reply': {
      const reply = {
        type, from, to, term, context: checkedInteger(m.context, 'context of read-index-reply'),
        index: checkedInteger(m.index, 'index of read-index-reply'), refused: m.rejected
      }
      return m.granted ? { ...reply, isOffer: true } : reply
    }
    case 'commit':
    case 'quiesce':
      return { type, from, to, term, commit: checkedInteger(m.commit, `commit of ${type}`) }
  }
}

/** A node that has never seen a term may still say no. */
function termless (type: WireType): boolean {
  return type === 'pre-vote-reply' || type === 'vote-reply' || type === 'read-index' || type === 'read-index-reply' ||
    type === 'append-reply' || type === 'heartbeat-reply'
}

function logEnd (m: RaftMessage, type: string): { lastIndex: number, lastTerm: number } {
  const lastIndex = checkedInteger(m.index, `last index of ${type}`)
  const lastTerm = checkedInteger(m.logTerm, `last term of ${type}`)
  if (lastIndex === 0 && lastTerm !== 0) throw new MalformedFrameError(`${type} for an empty log with last term ${lastTerm}`)
  return { lastIndex, lastTerm }
}

function decodeAppend (m: RaftMessage, from: MemberId, to: MemberId, term: number, budget: LinkBudget): Append {
  const prevIndex = checkedInteger(m.index, 'previous index of append')
  const prevTerm = checkedInteger(m.logTerm, 'previous term of append')
  const commit = checkedInteger(m.commit, 'commit of append')
  if (prevIndex === 0 && prevTerm !== 0) throw new MalformedFrameError(`append after index 0 with previous term ${prevTerm}`)
  const entries = m.block.byteLength > 0 ? decoding('the entries of an append', () => decodeEntries(m.block, budget)) : []
  checkEntries(entries, prevIndex, prevTerm, term)
  return { type: 'append', from, to, term, prevIndex, prevTerm, entries, commit }
}

function decodeEntries (block: Uint8Array, budget: LinkBudget): Entry[] {
  budget.entries -= blockHeader(block).count
  if (budget.entries < 0) throw new MalformedFrameError(`a frame has more than ${MAX_FRAME_ENTRIES} log entries`)
  // The block is a view of a socket's buffer, and the log keeps its entries in memory.
  return decodeBlock(unshared(block))
}

/**
 * Checks what the core relies on and the block's decoder cannot check: the entries follow the previous one, and none has a
 * later term than the message.
 */
function checkEntries (entries: readonly Entry[], prevIndex: number, prevTerm: number, term: number): void {
  let index = prevIndex
  let last = prevTerm
  for (const e of entries) {
    if (e.index !== index + 1) throw new MalformedFrameError(`append has entry ${e.index} after ${index}`)
    if (e.term < last || e.term > term) {
      throw new MalformedFrameError(`append of term ${term} has entry ${e.index} of term ${e.term} after term ${last}`)
    }
    index = e.index
    last = e.term
  }
}
