/** The loads of the part `growth`, which are the same for all systems. */
import { setTimeout as pause } from 'node:timers/promises'
import { percentile } from '../../test/support/table.js'
import { randomValue } from './random-value.js'

export interface Pair { readonly key: string, readonly value: Uint8Array }

/** `p99` is in ms, and includes the writes that failed. */
export interface QuietResult { readonly writes: number, readonly p99: number, readonly errors: Record<string, number> }

export const KEYS_PER_TRANSACTION = 100
/** Number of keys that the orders change. */
export const STOCK_KEYS = 100
export const ORDERS_AT_A_TIME = 16
export const MARK_KEY = 'mark'
const TRANSACTIONS_AT_A_TIME = 8
const ORDER_BYTES = 64
const SMALL_VALUE_BYTES = 8
const QUIET_EVERY_MS = 20
const POLL_MS = 10
const WAIT_MS = 600_000

export const stockPair = (n: number): Pair => ({ key: `stock/${n % STOCK_KEYS}`, value: randomValue(SMALL_VALUE_BYTES) })
export const orderValue = (): Uint8Array => randomValue(ORDER_BYTES)

/** Calls `task` with each number below `count`. */
export async function repeat (count: number, concurrency: number, task: (n: number) => Promise<unknown>): Promise<void> {
  let next = 0
  await Promise.all(Array.from({ length: concurrency }, async () => {
    while (next < count) await task(next++)
  }))
}

/** Writes random values, which no store can compress, to keys in ascending order. */
export async function writeValues (
  transact: (pairs: Pair[]) => Promise<unknown>, { count, valueBytes }: { count: number, valueBytes: number }
): Promise<void> {
  await repeat(Math.ceil(count / KEYS_PER_TRANSACTION), TRANSACTIONS_AT_A_TIME, async n => {
    const first = n * KEYS_PER_TRANSACTION
    const length = Math.min(KEYS_PER_TRANSACTION, count - first)
    await transact(Array.from({ length }, (_, i) => ({ key: `key/${String(first + i).padStart(9, '0')}`, value: randomValue(valueBytes) })))
  })
}

/** Writes the keys that the orders change. */
export async function writeStock (transact: (pairs: Pair[]) => Promise<unknown>): Promise<void> {
  await transact(Array.from({ length: STOCK_KEYS }, (_, n) => stockPair(n)))
}

/**
 * Begins a write every 20 ms, until the returned function is called. Latency counts from the planned start, so it includes the time for
 * which the writer's own event loop was blocked.
 */
export function startQuietWriter (write: (key: string, value: Uint8Array) => Promise<unknown>): () => Promise<QuietResult> {
  const errors: Record<string, number> = {}
  const latencies: Array<Promise<number>> = []
  const first = performance.now()
  const timeWrite = async (planned: number): Promise<number> => {
    try {
      await write('quiet', randomValue(SMALL_VALUE_BYTES))
    } catch (error) {
      errors[String(error)] = (errors[String(error)] ?? 0) + 1
    }
    return performance.now() - planned
  }
  let timer: NodeJS.Timeout | undefined
  const nextStart = (): number => first + latencies.length * QUIET_EVERY_MS
  const beginDueWrites = (): void => {
    clearTimeout(timer)
    while (nextStart() <= performance.now()) latencies.push(timeWrite(nextStart()))
    timer = setTimeout(beginDueWrites, Math.ceil(nextStart() - performance.now())).unref()
  }
  beginDueWrites()
  return async () => {
    beginDueWrites()
    clearTimeout(timer)
    const sorted = (await Promise.all(latencies)).sort((a, b) => a - b)
    return { writes: sorted.length, p99: percentile(sorted, 0.99), errors }
  }
}

/** Polls until `test` passes. Throws after ten minutes. */
export async function waitFor (what: string, test: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = performance.now() + WAIT_MS
  while (!await test()) {
    if (performance.now() > deadline) throw new Error(`Waited ${WAIT_MS / 1_000} s in vain for ${what}`)
    await pause(POLL_MS)
  }
}
