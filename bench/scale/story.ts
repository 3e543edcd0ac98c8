import type { Cluster, RaftNode } from '../../src/index.js'

export interface Stage {
  readonly node: RaftNode
  readonly cluster: Cluster
  readonly size: number
  readonly value: () => Uint8Array
  /** An empty directory. */
  readonly directory: string
  readonly encryptionKey: string | undefined
  /** Is disposed after the last step. */
  readonly stack: AsyncDisposableStack
}

/** Returns the number of events, items, keys or calls that it has handled. */
export type Step = () => Promise<number>
export type Story = (stage: Stage) => Record<string, Step>
/** Each story, and its usual size. It also runs at ten times that size, which must be within the limits of its calls. */
export type Stories = Record<string, readonly [Story, number]>

export const BATCH = 100
/** Number of calls of a step whose work should not depend on the size. */
export const CALLS = 200
const CONCURRENCY = 64

export async function times (count: number, run: (n: number) => Promise<unknown>, concurrency = CONCURRENCY): Promise<number> {
  let next = 0
  await Promise.all(Array.from({ length: concurrency }, async () => { while (next < count) await run(next++) }))
  return count
}

export async function inBatches<T> (size: number, make: (n: number) => T, send: (batch: T[]) => Promise<unknown>): Promise<number> {
  return BATCH * await times(size / BATCH, async n => await send(Array.from({ length: BATCH }, (_, i) => make(n * BATCH + i))), 8)
}

/** Returns a step that makes `count` calls. */
export const calls = (run: (n: number) => unknown, count = CALLS, concurrency = CONCURRENCY): Step =>
  async () => await times(count, async n => await run(n), concurrency)

/** Returns a step that makes one call, which handles `units` things. */
export const once = (units: number, run: () => Promise<unknown>): Step => async () => await run().then(() => units)

/** Reads `source` to its end, or up to `most` values, and returns their number. */
export async function drain (source: AsyncIterable<unknown>, most = Infinity): Promise<number> {
  let count = 0
  const iterator = source[Symbol.asyncIterator]()
  while (count < most && (await iterator.next()).done !== true) count++
  await iterator.return?.()
  return count
}

/** Returns a name that sorts by `n`. */
export const nameOf = (n: number): string => String(n).padStart(7, '0')
