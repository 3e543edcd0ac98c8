import { BATCH_OVERHEAD, BOX_OVERHEAD, MAX_BATCHES, encodeBatches } from './link-frames.js'
import { encodeGroupMessages, MAX_GROUP_MESSAGES, messageBytesBound } from './messages.js'
import { Arena } from '../../base/memory/arena.js'
import { asError } from '../../errors.js'
import { LazyMap } from '../../base/memory/lazy-collections.js'
import { GATHERED_FRAME_BYTES, LARGE_FRAME_BYTES } from '../stream/frames.js'
import type { GroupKeyRings, SealedGroup } from './group-key-rings.js'
import type { Batch } from './link-frames.js'
import type { LinkSeal } from './link-seal.js'
import type { Fingerprint } from '../../base/fingerprint.js'
import type { MemberId, Message } from '../../raft/types.js'

/** The queued messages from one member to another. */
interface Pending {
  readonly clusterId: Uint8Array
  readonly from: MemberId
  readonly to: MemberId
  readonly messages: Message[]
  /** Set if the messages must be sealed. */
  readonly group: SealedGroup | undefined
  /** The newest one that came with the messages. */
  fingerprint: Fingerprint | undefined
  bytes: number
}

/** Holds the bodies of large batches until they are copied into their frame. */
const bodies = new Arena(3 * 1024 * 1024)

/**
 * The messages that wait for one lane to one peer, grouped by group. If there are too many bytes, new messages are dropped, which Raft
 * allows. The older ones stay, because without them the receiver could not use the new ones.
 */
export class LaneQueue {
  readonly #pending: Pending[] = []
  /**
   * The batch of each group that still accepts messages. The key is the array itself, because the engine uses one
   * array for each cluster id. A Map that lives long would keep sent batches in memory.
   */
  readonly #open = new LazyMap<Uint8Array, Pending>()
  #queued = 0

  constructor (
    readonly maxBytes: number,
    readonly maxFrameBytes: number,
    private readonly groups: Pick<GroupKeyRings, 'sealed'>,
    /** Called when a batch cannot be encoded, which is a bug in the sender. The batch is dropped, which Raft allows. */
    private readonly onUnencodable: (error: Error, messages: number) => void
  ) {}

  get bytes (): number { return this.#queued }
  get empty (): boolean { return this.#pending.length === 0 }

  /** Queues a message. Returns false if it was dropped, because the queue is full or the message alone is too large for a frame. */
  push (clusterId: Uint8Array, from: MemberId, to: MemberId, message: Message, fingerprint?: Fingerprint): boolean {
    // The engine creates this message for itself. It is never sent.
    if (message.type === 'install-snapshot') return false
    const size = messageBytesBound(message)
    if (size + 2 * MAX_OVERHEAD > this.maxFrameBytes || this.#queued + size > this.maxBytes) return false
    let batch = this.#open.get(clusterId)
    // Each batch fits in a frame, so batches never have to be split.
    const isFull = batch !== undefined &&
      (batch.bytes + size + 2 * MAX_OVERHEAD > this.#gatheredBytes || batch.messages.length >= MAX_GROUP_MESSAGES)
    if (batch === undefined || batch.from !== from || batch.to !== to || isFull) {
      const group = this.groups.sealed(clusterId)
      batch = { clusterId, from, to, messages: [], group, fingerprint, bytes: overhead(group) }
      this.#open.set(clusterId, batch)
      this.#pending.push(batch)
    }
    batch.messages.push(message)
    batch.fingerprint = fingerprint
    batch.bytes += size
    this.#queued += size
    return true
  }

  /**
   * Removes the messages of the next frame and returns it encoded. Undefined if there is none. Without a `seal`, messages to be
   * sealed stay in the queue.
   */
  takeFrame (seal?: LinkSeal): Uint8Array | undefined {
    const packed = new FramePacker()
    const held: Pending[] = []
    let size = 0
    let visited = 0
    for (const p of this.#pending) {
      if (p.group === undefined || seal !== undefined) {
        // This uses the upper bound of each size, so that each body is encoded only once.
        if (packed.count > 0 && (size + p.bytes > this.#gatheredBytes || packed.count >= MAX_BATCHES)) break
        if (this.#pack(p, packed)) size += p.bytes
        this.#queued -= p.bytes - overhead(p.group)
        if (this.#open.get(p.clusterId) === p) this.#open.delete(p.clusterId)
      } else held.push(p)
      visited++
    }
    this.#pending.splice(0, visited, ...held)
    try {
      return packed.frame(seal)
    } finally {
      bodies.clear()
    }
  }

  /** Drops all messages that must be sealed. Returns their number. */
  dropSealed (): number {
    let dropped = 0
    for (const p of this.#pending) {
      if (p.group === undefined) continue
      dropped += p.messages.length
      this.#queued -= p.bytes - overhead(p.group)
      if (this.#open.get(p.clusterId) === p) this.#open.delete(p.clusterId)
    }
    if (dropped > 0) this.#pending.splice(0, this.#pending.length, ...this.#pending.filter(p => p.group === undefined))
    return dropped
  }

  /** Drops all messages. Returns their number. */
  clear (): number {
    let dropped = 0
    for (const p of this.#pending) dropped += p.messages.length
    this.#pending.length = 0
    this.#open.clear()
    this.#queued = 0
    return dropped
  }

  get #gatheredBytes (): number { return Math.min(this.maxFrameBytes, GATHERED_FRAME_BYTES) }

  #pack (p: Pending, packed: FramePacker): boolean {
    try {
      const into = p.bytes < LARGE_FRAME_BYTES ? undefined : bodies.allocate(p.bytes)
      packed.add(p.group, { clusterId: p.clusterId, body: encodeGroupMessages(p.from, p.to, p.messages, into, p.fingerprint) })
      return true
    } catch (err) {
      this.onUnencodable(asError(err), p.messages.length)
      return false
    }
  }
}

/** Builds one frame from unsealed batches, and one sealed box for each group that has keys. */
class FramePacker {
  count = 0
  readonly #clear: Batch[] = []
  #sealed: Map<SealedGroup, Batch[]> | undefined

  add (group: SealedGroup | undefined, batch: Batch): void {
    this.count++
    if (group === undefined) this.#clear.push(batch)
    else {
      this.#sealed ??= new Map<SealedGroup, Batch[]>()
      const batches = this.#sealed.get(group)
      if (batches === undefined) this.#sealed.set(group, [batch])
      else batches.push(batch)
    }
  }

  frame (seal: LinkSeal | undefined): Uint8Array | undefined {
    if (this.count === 0) return undefined
    if (this.#sealed === undefined || seal === undefined) return encodeBatches(this.#clear)
    return encodeBatches(this.#clear, [...this.#sealed].map(([group, batches]) => seal.box(group, encodeBatches(batches))))
  }
}

const MAX_OVERHEAD = BATCH_OVERHEAD + BOX_OVERHEAD

function overhead (group: SealedGroup | undefined): number { return group === undefined ? BATCH_OVERHEAD : MAX_OVERHEAD }
