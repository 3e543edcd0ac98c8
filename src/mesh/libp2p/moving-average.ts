import { hasFields } from './known-object.js'

const guarded = new WeakSet<object>()

/**
 * Lets the adaptive timeouts of kad-dht and libp2p survive a step back of the wall clock. Their averages weigh a sample by the wall time
 * since the last one. After a step of an hour, they become NaN for good, and every request of the DHT throws.
 *
 * This changes the class of the averages, and only its result for a negative time. A version without that method is left as it is.
 */
export function guardAverages (kad: object): void {
  const { network } = kad as { network?: { timeout?: { next?: object } } }
  const prototype: unknown = Object.getPrototypeOf(network?.timeout?.next ?? {})
  if (!hasFields(prototype, { alpha: 'function' }) || guarded.has(prototype)) return
  guarded.add(prototype)
  const stock = prototype['alpha'] as (time: number, previous: number) => number
  prototype['alpha'] = function (this: object, time: number, previous: number): number {
    return stock.call(this, Math.max(time, previous), previous)
  }
}
