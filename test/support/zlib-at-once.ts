import { syncBuiltinESMExports } from 'node:module'
import zlib from 'node:zlib'
import type { CompressCallback, InputType, ZlibOptions } from 'node:zlib'

function atOnce (run: (input: InputType, options?: ZlibOptions) => ReturnType<typeof zlib.deflateRawSync>) {
  return (input: InputType, options: ZlibOptions, callback: CompressCallback): void => {
    let result: ReturnType<typeof zlib.deflateRawSync>
    try {
      result = run(input, options)
    } catch (error) {
      queueMicrotask(() => { callback(error as Error, Buffer.alloc(0)) })
      return
    }
    queueMicrotask(() => { callback(null, result) })
  }
}

/**
 * Makes zlib work in the caller's thread, and returns a function that undoes it. Large snapshots are compressed on Node's thread pool,
 * which takes real time while simulated time goes by. A simulation that never returns to the event loop would wait forever.
 */
export function useZlibAtOnce (): () => void {
  const { deflateRaw, inflateRaw } = zlib
  Object.assign(zlib, { deflateRaw: atOnce(zlib.deflateRawSync), inflateRaw: atOnce(zlib.inflateRawSync) })
  syncBuiltinESMExports()
  return () => {
    Object.assign(zlib, { deflateRaw, inflateRaw })
    syncBuiltinESMExports()
  }
}
