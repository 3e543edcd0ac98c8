/** Measures the rounds of this process's event loop in CPU time, which other processes do not lengthen. */
import { PerformanceObserver } from 'node:perf_hooks'
import { setImmediate as nextRound } from 'node:timers/promises'
import { binarySearch } from '../../../src/raft/binary-search.js'
import { profilerMethods } from '../../../test/support/profiler.js'
import { percentile } from '../../../test/support/table.js'
import type { PerformanceEntry } from 'node:perf_hooks'

export interface Rounds {
  /** CPU time of the longest round without garbage collection, in ms. */
  readonly longestMs: number
  /** Number of rounds above {@link ROUND_TARGET_MS}. */
  readonly long: number
  /** CPU time of all rounds with garbage collection, in ms. */
  readonly cpuMs: number
}

/** `busyMs` is the wall time without the wait for events. */
interface Round { readonly from: number, readonly to: number, readonly busyMs: number, readonly cpuMs: number }

export const ROUND_TARGET_MS = 25
/** Shorter rounds are not kept. */
const SHORT_MS = 2

/** Returns the CPU time of this thread, in ms. */
function threadCpuMs (): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}

/** CPU time of the work in {@link watchSlowness} on a usual server, in ms. */
const USUAL_SAMPLE_MS = 12

/**
 * Times the same work once a second, because the CPU time of a virtual machine also depends on its host. The returned function ends
 * that. It says how many times slower than usual the machine was in its slowest tenth, and returns at least 1.
 */
export function watchSlowness (): () => number {
  const samples = [USUAL_SAMPLE_MS]
  const timer = setInterval(() => {
    const began = threadCpuMs()
    for (let i = 0; i < 10_000; i++) JSON.parse(JSON.stringify({ id: i, list: [1, 2, 3], name: `id${i}` }))
    samples.push(threadCpuMs() - began)
  }, 1_000).unref()
  return () => {
    clearInterval(timer)
    return Math.max(1, percentile(samples.sort((a, b) => a - b), 0.9) / USUAL_SAMPLE_MS)
  }
}

/** Node reports collections in wall time. So the round loses the same share of its CPU time. */
function withoutCollections ({ from, to, busyMs, cpuMs }: Round, collections: readonly PerformanceEntry[]): number {
  // A search, because a long event has thousands of both, and the node still serves the bystander.
  const firstFrom = (time: number): number => binarySearch(0, collections.length, at => collections[at].startTime < time)
  const collectingMs = collections.slice(firstFrom(from), firstFrom(to)).reduce((sum, { duration }) => sum + duration, 0)
  return cpuMs * Math.max(0, 1 - collectingMs / busyMs)
}

/** Starts to measure, and to profile if `profile` names a file. Call the returned function to end both. */
export async function startMeter (profile?: string): Promise<() => Promise<Rounds>> {
  if (profile !== undefined) await profilerMethods.startProfile(null)
  const rounds: Round[] = []
  const collections: PerformanceEntry[] = []
  const observer = new PerformanceObserver(list => { collections.push(...list.getEntries()) })
  observer.observe({ entryTypes: ['gc'] })
  const sample = (): { at: number, idle: number, cpu: number } => ({ at: performance.now(), idle: performance.nodeTiming.idleTime, cpu: threadCpuMs() })
  const first = sample()
  let last = first
  // An immediate without a reference runs once in each round, but does not keep the loop from sleeping.
  let immediate = setImmediate(function endRound () {
    const next = sample()
    const cpuMs = next.cpu - last.cpu
    if (cpuMs > SHORT_MS) rounds.push({ from: last.at, to: next.at, busyMs: next.at - last.at - (next.idle - last.idle), cpuMs })
    last = next
    immediate = setImmediate(endRound).unref()
  }).unref()
  return async () => {
    clearImmediate(immediate)
    // Node reports a collection in a later round.
    await nextRound()
    collections.push(...observer.takeRecords())
    observer.disconnect()
    if (profile !== undefined) await profilerMethods.endProfile({ path: profile })
    const times = rounds.map(round => withoutCollections(round, collections))
    return {
      longestMs: times.reduce((a, b) => Math.max(a, b), 0),
      long: times.filter(ms => ms > ROUND_TARGET_MS).length,
      cpuMs: last.cpu - first.cpu
    }
  }
}
