/** Number of places that are examined. More would cost time, and fewer would misjudge data near the limit. */
const PROBES = 256
/** Data is compressed if more than this part of its probes is redundant. Random values of 256 bytes with their headers stay below it. */
const WORTHWHILE = 1 / 5
const PROBE_BYTES = 256
/** A probe of random bytes has about 162 different ones. With fewer than this, Huffman coding saves about a fifth or more. */
const RANDOM_VARIETY = 128
/** How far back deflate finds a repeat. */
const WINDOW_BYTES = 32 * 1024
/** Distance between the positions that are remembered for repeats. A repeat is found if it is three bytes longer than this. */
const STRIDE = 8
const SLOT_BITS = 15
/** Shifts each probe by another amount, because a fixed step could hit the same part of each row. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2

/**
 * Estimates whether deflate would shrink the data by a fifth. Text and base64 shrink that much, and random or encrypted values do not.
 * It does not compress a sample: one piece misses the text between pictures, and scattered pieces miss a value that is stored twice.
 *
 * The data must have at least {@link PROBE_BYTES}.
 */
export function isCompressible (data: Uint8Array): boolean {
  const step = (data.length - PROBE_BYTES) / PROBES
  const view = new DataView(data.buffer, data.byteOffset, data.length)
  const repeats = new RepeatFinder(view)
  let missing = Math.floor(PROBES * WORTHWHILE) + 1
  // Stops as soon as the remaining probes cannot change the result.
  for (let i = 0; missing > 0 && missing <= PROBES - i; i++) {
    const start = Math.floor((i + i * GOLDEN_RATIO % 1) * step)
    if (varietyAt(view, start) < RANDOM_VARIETY || repeats.isRepeat(start)) missing--
  }
  return missing === 0
}

/** Has a 1 for each byte that occurs in the present probe. */
const seen = new Uint8Array(256)
const seenWords = new Int32Array(seen.buffer)

/** Returns the number of different bytes in a probe. It works on four bytes at a time, which is twice as fast. */
function varietyAt (view: DataView, start: number): number {
  for (let at = start; at < start + PROBE_BYTES; at += 4) {
    const word = view.getInt32(at, true)
    seen[word & 0xff] = seen[word >>> 8 & 0xff] = seen[word >>> 16 & 0xff] = seen[word >>> 24] = 1
  }
  // Each byte of the sum counts up to 64, so none overflows into the next.
  let sum = 0
  for (let i = 0; i < seenWords.length; i++) {
    sum += seenWords[i]
    seenWords[i] = 0
  }
  return (sum & 0xff) + (sum >>> 8 & 0xff) + (sum >>> 16 & 0xff) + (sum >>> 24)
}

/** The last remembered position of four bytes, by their hash. It is reused, because it is half as large as a chunk. */
const lastPositions = new Int32Array(2 ** SLOT_BITS)

/** Finds repeats in one pass over the data. A search for each probe would take several times as long. Use only one at a time. */
class RepeatFinder {
  readonly #view: DataView
  #scanned = 0

  constructor (view: DataView) {
    this.#view = view
    lastPositions.fill(-1)
  }

  /** Returns whether the bytes at `start` also occur in the window before them. The calls must come in the order of their positions. */
  isRepeat (start: number): boolean {
    const view = this.#view
    let position = this.#scanned
    for (; position < start; position += STRIDE) lastPositions[slotAt(view, position)] = position
    this.#scanned = position
    // One of the first positions of an earlier copy is remembered.
    for (let shift = 0; shift < STRIDE; shift++) {
      const copy = lastPositions[slotAt(view, start + shift)] - shift
      if (copy >= Math.max(0, start - WINDOW_BYTES) && view.getInt32(copy, true) === view.getInt32(start, true)) return true
    }
    return false
  }
}

const slotAt = (view: DataView, position: number): number => Math.imul(view.getInt32(position, true), 0x9e3779b1) >>> (32 - SLOT_BITS)
