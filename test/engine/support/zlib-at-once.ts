import type * as Zlib from 'node:zlib'

type Done = (error: Error | null, result?: Buffer) => void

/** Returns a zlib that works in the caller's thread. Compression in real threads takes real time, while simulated time goes by. */
export function zlibAtOnce (zlib: typeof Zlib): object {
  const now = (work: (data: Uint8Array, options: object) => Buffer) => (data: Uint8Array, options: object, done: Done): void => {
    try {
      done(null, work(data, options))
    } catch (error) {
      done(error as Error)
    }
  }
  return { ...zlib, deflateRaw: now(zlib.deflateRawSync), inflateRaw: now(zlib.inflateRawSync) }
}
