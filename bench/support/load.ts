import { measure } from './measure.js'
import { randomValue } from './random-value.js'
import type { Driver } from '../systems/driver.js'
import type { FillOptions, LoadOptions } from './load-api.js'
import type { Measurement } from './measure.js'

const FILL_CONCURRENCY = 1_024

const keyOf = (n: number, keys: number): string => `bench/${String(n % keys).padStart(8, '0')}`

/** Writes every key once, so that reads find them. */
export async function fill (driver: Driver, { from = 0, keys, valueBytes }: FillOptions): Promise<void> {
  let next = from
  await Promise.all(Array.from({ length: FILL_CONCURRENCY }, async () => {
    while (next < keys) await driver.put(keyOf(next++, keys), randomValue(valueBytes))
  }))
}

/** Returns a function that gives the key of the nth request. */
export function scatteredKeys (keys: number): (n: number) => string {
  // Each measurement starts at a random key, because the keys of the previous measurement are still in the caches.
  const first = Math.floor(Math.random() * keys)
  // The step has no common factor with the number of keys, so all keys are used, but not in order.
  return n => keyOf((first + n) * 7_919, keys)
}

/** The workers of the load are spread over the drivers. */
export async function measureLoad (drivers: readonly Driver[], { operation, keys, valueBytes, ...options }: LoadOptions): Promise<Measurement> {
  const key = scatteredKeys(keys)
  const write = async (n: number, worker: number): Promise<void> => { await drivers[worker % drivers.length].put(key(n), randomValue(valueBytes)) }
  const read = async (n: number, worker: number): Promise<void> => { await drivers[worker % drivers.length].get(key(n)) }
  return await measure(operation === 'write' ? write : read, options)
}
