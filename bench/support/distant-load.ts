/** The loads of the part `distance`, for any system. */
import { median } from './measure.js'
import { randomValue } from './random-value.js'

export const LARGE_VALUE_BYTES = 256 * 1024
const WRITERS = 64

export const smallValue = (): Uint8Array => randomValue(8)

/** Milliseconds that each kind of call takes. */
export type CallTimes = Partial<Record<'write' | 'read' | 'lock' | 'release' | 'push' | 'take', number>>
export type TimeCall = <T>(name: keyof CallTimes, call: () => Promise<T>) => Promise<T>
type Put = (key: string, value: Uint8Array) => Promise<unknown>

/** Returns the median time of each call in a round. One more round comes first, which opens streams and sessions. */
export async function timeCalls (rounds: number, round: (time: TimeCall) => Promise<void>): Promise<CallTimes> {
  const times = new Map<string, number[]>()
  await round(async (_, call) => await call())
  for (let i = 0; i < rounds; i++) {
    await round(async (name, call) => {
      const began = performance.now()
      const result = await call()
      times.set(name, [...times.get(name) ?? [], performance.now() - began])
      return result
    })
  }
  return Object.fromEntries([...times].map(([name, all]) => [name, median(all, ms => ms)]))
}

/** Writes large values, and returns the bytes per second after the warm-up. */
export async function writeLargeValues (put: Put, { warmupMs, ms }: { warmupMs: number, ms: number }): Promise<number> {
  const from = performance.now() + warmupMs
  let bytes = 0
  await Promise.all(Array.from({ length: WRITERS }, async (_, writer) => {
    while (performance.now() < from + ms) {
      await put(`large/${writer}`, randomValue(LARGE_VALUE_BYTES))
      const now = performance.now()
      if (now >= from && now < from + ms) bytes += LARGE_VALUE_BYTES
    }
  }))
  return bytes / ms * 1_000
}

/** Writes `count` large values, and then the key `mark`. */
export async function fill (put: Put, { count, mark }: { count: number, mark: string }): Promise<void> {
  let next = 0
  await Promise.all(Array.from({ length: 16 }, async () => {
    while (next < count) await put(`large/${next++}`, randomValue(LARGE_VALUE_BYTES))
  }))
  await put(mark, smallValue())
}
