/** Number of places that are examined. More would cost time, and fewer would misjudge data near the limit. */
const PROBES = 256
/** Data is compressed if more than this part of its probes is redundant. Random values of 256 bytes with their headers stay below it. */
const WORTHWHILE = 1 / 5
const PROBE_BYTES = 256
/** A probe of random bytes has about 162 different ones. With fewer than this, Huffman coding saves about a fifth or more. */
const RANDOM_VARIETY = 128
/** How far back deflate finds a repeat. */
const WINDOW_BYTES = 32 * 1024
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
  const repeats = new RepeatFinder(data, starts)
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

/** Looks for the first four bytes of all probes in one pass. A search for each probe would take several times as long. */
class RepeatFinder {
  readonly #view: DataView
  /** Has a 1 for the first two bytes of each probe, which keeps nearly all other positions out of the map. */
  readonly #wanted = new Uint8Array(2 ** 16)
  readonly #lastPositions = new Map<number, number>()
  #scanned = 0

  constructor (data: Uint8Array, starts: readonly number[]) {
    this.#view = new DataView(data.buffer, data.byteOffset, data.length)
    for (const start of starts) this.#wanted[this.#view.getUint16(start, true)] = 1
  }

  /** Returns whether the four bytes also occur in the window before them. The calls must come in the order of their positions. */
  isRepeat (start: number): boolean {
    const [view, wanted] = [this.#view, this.#wanted]
    for (let i = Math.max(this.#scanned, start - WINDOW_BYTES); i < start; i++) {
      if (wanted[view.getUint16(i, true)] === 1) this.#lastPositions.set(view.getInt32(i, true), i)
    }
    this.#scanned = start
    return (this.#lastPositions.get(view.getInt32(start, true)) ?? -Infinity) >= start - WINDOW_BYTES
  }
}
