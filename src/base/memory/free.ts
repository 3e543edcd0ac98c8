/**
 * Frees large buffers at once, without a garbage collection.
 *
 * V8 starts a full collection after each few MB of new buffers, however soon they die. And until then, each new buffer needs fresh pages.
 */

/** Size below which freeing a buffer costs more than it saves. */
const MIN_BYTES = 8 * 1024

const freeable = new WeakSet<Uint8Array>()

/** Returns whether an array is large and fills its buffer, so that the buffer has no other data. */
export const isWorthFreeing = (bytes: Uint8Array): boolean => bytes.length >= MIN_BYTES && bytes.length === bytes.buffer.byteLength

/** Frees an array if that is worth it. The array and all of its views are then empty, so only its owner may call this. */
export function free (bytes: Uint8Array): void {
  if (isWorthFreeing(bytes)) detach(bytes)
}

/** Allows the code that gets this array next to free it with {@link freeIfMarked}. The caller must own the array, and keep no view. */
export function markFreeable (bytes: Uint8Array): Uint8Array {
  if (isWorthFreeing(bytes)) freeable.add(bytes)
  return bytes
}

/** Like {@link markFreeable}, for a view. Freeing it frees its whole buffer, so the caller must own all of that. */
export function markViewFreeable (view: Uint8Array): Uint8Array {
  if (view.length >= MIN_BYTES) freeable.add(view)
  return view
}

/** Returns an array without its header, which the caller has read. The result is marked if the array was. */
export function withoutHeader (bytes: Uint8Array, headerBytes: number): Uint8Array {
  const body = bytes.subarray(headerBytes)
  if (bytes.length >= MIN_BYTES && freeable.delete(bytes)) freeable.add(body)
  return body
}

/** Frees an array if it was marked as freeable, and returns whether it was. Other views of such an array do not count. */
export function freeIfMarked (bytes: Uint8Array): boolean {
  const isMarked = freeable.delete(bytes)
  if (isMarked) detach(bytes)
  return isMarked
}

function detach (bytes: Uint8Array): void {
  const buffer = bytes.buffer as ArrayBuffer
  // The owner of a marked array may have freed it already.
  if (!buffer.detached) buffer.transfer(0)
}
