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
  const starts = Array.from({ length: PROBES }, (_, i) => Math.floor((i + i * GOLDEN_RATIO % 1) * step))
  const repeats = new RepeatFinder(data)
  let redundant = 0
  return starts.some(start => (varietyAt(data, start) < RANDOM_VARIETY || repeats.isRepeat(start)) && ++redundant > PROBES * WORTHWHILE)
}

const seen = new Uint8Array(256)

/** Returns the number of different bytes in a probe. */
function varietyAt (data: Uint8Array, start: number): number {
  seen.fill(0)
  let variety = 0
  for (let i = start; i < start + PROBE_BYTES; i++) {
    variety += 1 - seen[data[i]]
    seen[data[i]] = 1
  }
  return variety
}

/** The last remembered position of four bytes, by their hash. It is reused, because it is half as large as a chunk. */
const lastPositions = new Int32Array(2 ** SLOT_BITS)

/** Finds repeats in one pass over the data. A search for each probe would take several times as long. Use only one at a time. */
class RepeatFinder {
  readonly #view: DataView
  #scanned = 0

  constructor (data: Uint8Array) {
    this.#view = new DataView(data.buffer, data.byteOffset, data.length)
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
