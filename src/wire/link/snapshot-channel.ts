import { EncryptionKeyError, MalformedFrameError, UnavailableError } from '../../errors.js'
import { encodeBatches } from './link-frames.js'
import { unsealedFrame } from './link-seal.js'
import type { FramedStream } from '../stream/framed-stream.js'
import type { GroupKeyRings, SealedGroup } from './group-key-rings.js'
import type { LinkSeal } from './link-seal.js'
import type { LinkFrame } from './pb/transport.js'

/**
 * Opens and seals the frames at the receiver's end of a snapshot stream. If the offer is sealed, all later frames in both directions must
 * be sealed for the same group.
 */
export class SnapshotChannel {
  #group: SealedGroup | undefined

  constructor (
    private readonly framed: FramedStream,
    private readonly peer: string,
    private readonly seal: LinkSeal | undefined,
    private readonly groups: GroupKeyRings
  ) {}

  send (frame: Uint8Array): void {
    this.framed.send([this.#group === undefined || this.seal === undefined
      ? frame
      : encodeBatches([], [this.seal.box(this.#group, frame)])])
  }

  /**
   * Returns the frame, opened if it is sealed. Throws EncryptionKeyError or UnavailableError if this node cannot accept the snapshot. The
   * stream must then be refused.
   */
  read (frame: LinkFrame): LinkFrame {
    const [box] = frame.sealed?.boxes ?? []
    if (box === undefined) {
      const group = this.#group ?? (frame.offer === undefined ? undefined : this.groups.sealed(frame.offer.clusterId))
      if (group !== undefined) throw new EncryptionKeyError(unsealedFrame(this.peer, group).text)
      return frame
    }
    if (this.seal === undefined) throw new MalformedFrameError('the peer sent a sealed box, but no salt in its hello')
    const opened = this.seal.open(box)
    if (!('frame' in opened)) {
      if (opened.text !== undefined) throw new EncryptionKeyError(opened.text)
      throw new UnavailableError('this node does not host that group now: try again later')
    }
    if (this.#group !== undefined && this.#group !== opened.group) {
      throw new MalformedFrameError('a snapshot stream has sealed boxes of two groups')
    }
    this.#group = opened.group
    return opened.frame
  }
}
