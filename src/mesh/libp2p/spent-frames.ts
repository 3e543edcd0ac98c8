/** Frees large frames when they have been encrypted. Until then, their parts may wait in the queues of yamux and noise. */
import { free } from '../../base/memory/free.js'

/** For the buffer of each such frame, the offset at which the frame ends. */
const ends = new WeakMap<ArrayBufferLike, number>()

/** Call it before a frame is sent. The frame must be alone in its buffer, and nothing may use it after the send. */
export function freeWhenEncrypted (frame: Uint8Array): void { ends.set(frame.buffer, frame.byteOffset + frame.length) }

/** Frees the frames that end in these parts. A stream keeps the order of its data, so their other parts are encrypted too. */
export function onEncrypted (parts: Iterable<Uint8Array>): void {
  for (const { buffer, byteOffset, length } of parts) {
    // Not at once, because the streams still look at the lengths of the parts when this returns.
    if (ends.get(buffer) === byteOffset + length) queueMicrotask(() => { free(new Uint8Array(buffer)) })
  }
}
