import type { Requests } from './api.js'

/** Returns the sum of the terms, each multiplied by its factor. */
export function weightedSum (terms: ReadonlyArray<readonly [requests: Requests, factor: number]>): Requests {
  const sum: Record<keyof Requests, Record<string, number>> = { raftmesh: {}, dht: {} }
  for (const [requests, factor] of terms) {
    for (const service of ['raftmesh', 'dht'] as const) {
      for (const [kind, count] of Object.entries(requests[service])) sum[service][kind] = (sum[service][kind] ?? 0) + count * factor
    }
  }
  return sum
}

/** Returns the number of requests of all kinds, to one service or to both. */
export function total (requests: Requests, service?: keyof Requests): number {
  if (service === undefined) return total(requests, 'raftmesh') + total(requests, 'dht')
  return Object.values(requests[service]).reduce((sum, count) => sum + count, 0)
}
