/** The loads of the parts `distance` and `round-trips`, for any system. */
import { setTimeout as pause } from 'node:timers/promises'
import { median } from './measure.js'
import { randomValue } from './random-value.js'

export const LARGE_VALUE_BYTES = 256 * 1024
const WRITERS = 64

export const smallValue = (): Uint8Array => randomValue(8)

/** The rows of the part `round-trips`. */
export const FOLLOWER_CALLS = ['write', 'lock and release', 'job, from push to handler', 'read', 'read while others write'] as const
/** Time in which the wait of a consumer reaches the leader, and time between the writes of each other member, in ms. */
const IDLE_MS = 300
const OTHER_WRITES_MS = 30

/** Milliseconds that each kind of call takes. */
export type CallTimes = Partial<Record<typeof FOLLOWER_CALLS[number] | 'lock' | 'release' | 'push' | 'take', number>>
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

type Call = () => Promise<unknown>

export interface FollowerCalls {
  readonly write: Call
  readonly read: Call
  readonly lockAndRelease: Call
  /** `take` waits for an item, and returns a function that acknowledges it. */
  readonly queue?: { readonly push: Call, readonly take: () => Promise<Call> }
}

/** Times the calls of a follower. `otherWrites` has a write for each of the other members. */
export async function timeFollowerCalls (calls: FollowerCalls, otherWrites: readonly Call[], rounds: number): Promise<CallTimes> {
  const { write, read, lockAndRelease, queue } = calls
  const alone = await timeCalls(rounds, async time => {
    await time('write', write)
    await time('lock and release', lockAndRelease)
    await time('read', read)
    if (queue === undefined) return
    const taking = queue.take()
    await Promise.race([taking, pause(IDLE_MS)])
    const [ack] = await time('job, from push to handler', async () => await Promise.all([taking, queue.push()]))
    await ack()
  })
  const writes: Array<Promise<unknown>> = []
  const writer = setInterval(() => { writes.push(...otherWrites.map(async each => await each())) }, OTHER_WRITES_MS)
  try {
    return { ...alone, ...await timeCalls(rounds, async time => { await time('read while others write', read) }) }
  } finally {
    clearInterval(writer)
    await Promise.all(writes)
  }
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
