import { BrokenSealError } from '../stream/errors.js'
import { MalformedFrameError } from '../../errors.js'
import { equalBytes } from '../../base/bytes.js'
import { decodeLinkFrame } from './link-frames.js'
import { StreamSeal, keyName } from '../stream/stream-seal.js'
import { isSealed } from './group-key-rings.js'
import type { GroupKeyRings, SealedGroup } from './group-key-rings.js'
import type { Lane } from './link-frames.js'
import type { LinkCounters } from './link-stats.js'
import type { LinkFrame, SealedBox } from './pb/transport.js'
import type { StreamSealInit } from '../stream/stream-seal.js'

/** Why a box was dropped. `reason` is short, to group log lines. Without a `text`, nothing is logged. */
export interface DroppedBox { readonly reason: string, readonly text?: string }

/** The values from which both ends of a stream derive its keys. */
export type LaneSealInit = Omit<StreamSealInit, 'use'> & { readonly lane: Lane }

/** Seals and opens the frames of groups on one stream of the link. */
export class LinkSeal {
  readonly #stream: StreamSeal

  constructor (
    private readonly groups: GroupKeyRings,
    private readonly counters: Pick<LinkCounters, 'sealedOut' | 'sealedIn' | 'sealBroken'>,
    private readonly peer: string,
    { lane, ...init }: LaneSealInit
  ) {
    this.#stream = new StreamSeal({ ...init, use: `raft link, ${lane} lane` })
  }

  /** Seals a frame of one group, and frees it if it is large. */
  box ({ namespace, keys, clusterId }: SealedGroup, frame: Uint8Array): SealedBox {
    this.counters.sealedOut++
    const { keyId, sequence, sealed } = this.#stream.seal(namespace, keys.current, frame, clusterId)
    return { clusterId, keyId, sequence, sealed }
  }

  /** Opens a sealed box, or returns why it is dropped. Throws MalformedFrameError if the box is broken. The stream must then be closed. */
  open (box: SealedBox): { group: SealedGroup, frame: LinkFrame } | DroppedBox {
    const group = this.groups.hosted(box.clusterId)
    // The group was closed, or is not open yet. Its frames are dropped silently, as those of a group without a key are.
    if (group === undefined) return { reason: 'unknown group' }
    const id = keyName(box.keyId)
    if (!isSealed(group)) {
      const text = `dropped messages of ${this.peer} for ${group.namespace}, which are sealed with key ${id}: ` +
        'this node has no key for that namespace, give it the namespace\'s key (encryptionKey, or --key-file FILE)'
      return { reason: 'no key', text }
    }
    const key = group.keys.get(id)
    if (key === undefined) {
      const text = `dropped messages of ${this.peer} for ${group.namespace}, which are sealed with key ${id}: ` +
        `this node has key ${group.keys.ids}, give it the namespace's key (encryptionKey, or --key-file FILE)`
      return { reason: 'other key', text }
    }
    const frame = decodeLinkFrame(this.#decrypt(group, key, box))
    if (frame.sealed !== undefined || frame.hello !== undefined) {
      throw new MalformedFrameError(`a sealed box of ${group.namespace} contains more than the messages of that group`)
    }
    // The sender has proved that it holds the key of one group. It must not send messages for another.
    for (const { clusterId } of frame.offer === undefined ? frame.batches : [...frame.batches, frame.offer]) {
      if (!equalBytes(clusterId, box.clusterId)) {
        throw new MalformedFrameError(`a sealed box of ${group.namespace} contains messages of another group`)
      }
    }
    this.counters.sealedIn++
    return { group, frame }
  }

  #decrypt (group: SealedGroup, key: Parameters<StreamSeal['open']>[1], box: SealedBox): Uint8Array {
    try {
      return this.#stream.open(group.namespace, key, box, group.clusterId)
    } catch (err) {
      if (err instanceof BrokenSealError) this.counters.sealBroken++
      throw err
    }
  }
}

/** Returns why an unsealed frame is dropped that belongs to a group with keys. */
export function unsealedFrame (peer: string, { namespace, keys }: SealedGroup): DroppedBox & { text: string } {
  const text = `dropped messages of ${peer} for ${namespace}, which are not sealed: ` +
    `this node uses key ${keys.current.id}, give that node the namespace's key (encryptionKey, or --key-file FILE)`
  return { reason: 'in clear', text }
}
