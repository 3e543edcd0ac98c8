/** Where the newest value of a key is: the number of the file, the offset of the operation in it, and the operation's size. */
export interface Location { readonly file: number, readonly offset: number, readonly size: number }

/** Every operation begins at a multiple of this. */
export const ALIGNMENT = 8
/** Sizes are rounded up to a multiple of the fine unit, and from 1 MiB on to one of the coarse unit. The largest is just below 1 GiB. */
const FINE_UNIT = 64
const COARSE_UNIT = 64 * 1024
const FINE_SIZES = 2 ** 14
const SIZES = 2 ** 15
const OFFSETS = 2 ** 26
const FILES = 2 ** 12

/** Returns the location as one number. An object would take three times the memory, and a log may have a million log records. */
export function pack ({ file, offset, size }: Location): number {
  const fine = Math.ceil(size / FINE_UNIT)
  const units = fine < FINE_SIZES ? fine : FINE_SIZES + Math.ceil(size / COARSE_UNIT)
  if (file >= FILES || offset >= OFFSETS * ALIGNMENT || units >= SIZES) {
    throw new Error(`The journal has no place for ${size} bytes at offset ${offset} of file ${file}`)
  }
  return (file * OFFSETS + offset / ALIGNMENT) * SIZES + units
}

export function unpack (packed: number): Location {
  const at = Math.floor(packed / SIZES)
  const units = packed % SIZES
  const size = units < FINE_SIZES ? units * FINE_UNIT : (units - FINE_SIZES) * COARSE_UNIT
  return { file: Math.floor(at / OFFSETS), offset: (at % OFFSETS) * ALIGNMENT, size }
}
