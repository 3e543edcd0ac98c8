import { BATCH_OVERHEAD, BOX_OVERHEAD, MAX_BATCHES, encodeBatches } from './link-frames.js'
import { encodeGroupMessages, MAX_GROUP_MESSAGES, MESSAGE_BYTES, messageBytesBound } from './messages.js'
import { Arena } from '../../base/memory/arena.js'
import { asError } from '../../errors.js'
import { FairQueue } from '../../scheduling/fair-queue.js'
import { SharedLimit } from '../../scheduling/shared-limit.js'
import { GATHERED_FRAME_BYTES, LARGE_FRAME_BYTES } from '../stream/frames.js'
import type { GroupKeyRings, SealedGroup } from './group-key-rings.js'
import type { Batch } from './link-frames.js'
import type { LinkSeal } from './link-seal.js'
import type { Fingerprint } from '../../base/fingerprint.js'
import type { MemberId, Message } from '../../raft/types.js'

/** Messages of one group, from one member to another. */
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

const MAX_OVERHEAD = BATCH_OVERHEAD + BOX_OVERHEAD

/**
 * The messages that wait for one lane to one peer. Groups take turns by bytes. If there are too many bytes, new messages of the groups that
 * fill the queue are dropped, which Raft allows. The older ones stay, because without them the receiver could not use the new ones.
 */
export class LaneQueue {
  /** Each item is one message. The key is the array itself, because the engine uses one array for each cluster id. */
  readonly #queue: FairQueue<Uint8Array, Pending>
  /** Messages whose turn came before they could be sealed. */
  readonly #held: FairQueue<Uint8Array, Pending>
  readonly #limit: SharedLimit<Uint8Array>
  /** Size of the messages in one frame. It leaves room for a batch and a box around each, even if all are of the smallest kind. */
  readonly #gatheredBytes: number

  constructor (
    readonly maxBytes: number,
    readonly maxFrameBytes: number,
    private readonly groups: Pick<GroupKeyRings, 'sealed'>,
    /** Called when a batch cannot be encoded, which is a bug in the sender. The batch is dropped, which Raft allows. */
    private readonly onUnencodable: (error: Error, messages: number) => void
  ) {
    this.#limit = new SharedLimit(maxBytes)
    this.#queue = new FairQueue(this.#limit)
    this.#held = new FairQueue(this.#limit)
    this.#gatheredBytes = Math.min(maxFrameBytes * MESSAGE_BYTES / (MESSAGE_BYTES + MAX_OVERHEAD), GATHERED_FRAME_BYTES)
  }

  get bytes (): number { return this.#limit.total }
  /** Size of the message whose turn it is. */
  get nextBytes (): number { return this.#queue.nextBytes }
  get empty (): boolean { return this.#queue.length + this.#held.length === 0 }

  /** Queues a message. Returns false if it was dropped, because its group fills the queue or the message is too large for a frame. */
  push (clusterId: Uint8Array, from: MemberId, to: MemberId, message: Message, fingerprint?: Fingerprint): boolean {
    // The engine creates this message for itself. It is never sent.
    if (message.type === 'install-snapshot') return false
    const bytes = messageBytesBound(message)
    if (bytes + 2 * MAX_OVERHEAD > this.maxFrameBytes || !this.#limit.admits(clusterId, bytes)) return false
    const group = this.groups.sealed(clusterId)
    this.#queue.push(clusterId, { clusterId, from, to, messages: [message], group, fingerprint, bytes }, bytes)
    return true
  }

  /**
   * Removes the messages of the next frame and returns it encoded. Undefined if there is none. Without a `seal`, messages to be
   * sealed stay in the queue. The first message may exceed `maxBytes`.
   */
  takeFrame (seal?: LinkSeal, maxBytes = Infinity): Uint8Array | undefined {
    if (seal !== undefined && this.#held.length > 0) for (const p of this.#drain()) this.#queue.push(p.clusterId, p, p.bytes)
    const packed = new FramePacker()
    while (packed.count === 0 && this.#queue.length > 0) {
      const sendable: Pending[] = []
      for (const p of this.#queue.take(Math.min(maxBytes, this.#gatheredBytes), Math.min(MAX_GROUP_MESSAGES, MAX_BATCHES))) {
        if (p.group === undefined || seal !== undefined) sendable.push(p)
        else this.#held.push(p.clusterId, p, p.bytes)
      }
      for (const batch of joinByGroup(sendable)) this.#pack(batch, packed)
    }
    try {
      return packed.frame(seal)
    } finally {
      bodies.clear()
    }
  }

  /** Drops all messages that must be sealed. Returns their number. */
  dropSealed (): number { return this.dropIf(({ group }) => group !== undefined) }

  /** Drops the messages that pass the test. Returns their number. */
  dropIf (test: (message: Pick<Pending, 'clusterId' | 'group'>) => boolean): number {
    const all = this.#drain()
    for (const p of all) if (!test(p)) this.#queue.push(p.clusterId, p, p.bytes)
    return all.length - this.#queue.length
  }

  /** Drops all messages. Returns their number. */
  clear (): number { return this.#drain().length }

  /** Removes and returns all messages, those of each group in order. */
  #drain (): Pending[] { return [...this.#held.drain(), ...this.#queue.drain()] }

  #pack (p: Pending, packed: FramePacker): void {
    try {
      const into = p.bytes < LARGE_FRAME_BYTES ? undefined : bodies.allocate(p.bytes + MAX_OVERHEAD)
      packed.add(p.group, { clusterId: p.clusterId, body: encodeGroupMessages(p.from, p.to, p.messages, into, p.fingerprint) })
    } catch (err) {
      this.onUnencodable(asError(err), p.messages.length)
    }
  }
}

/** Moves the messages of each group into its first item, as long as they have the same members and keys. Returns those items. */
function joinByGroup (items: Pending[]): Pending[] {
  if (items.length < 2) return items
  const batches: Pending[] = []
  const open = new Map<Uint8Array, Pending>()
  for (const p of items) {
    const batch = open.get(p.clusterId)
    if (batch?.from === p.from && batch.to === p.to && batch.group === p.group) {
      batch.messages.push(...p.messages)
      batch.fingerprint = p.fingerprint
      batch.bytes += p.bytes
    } else {
      open.set(p.clusterId, p)
      batches.push(p)
    }
  }
  return batches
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
