import { monitorEventLoopDelay } from 'node:perf_hooks'

/** How late the event loop ran a timer, in ms. */
export interface LoopDelay { readonly p50: number, readonly p99: number, readonly max: number }

const RESOLUTION_MS = 5

/** Starts to sample the delay of this process's event loop. Call the returned function to end it and get the result. */
export function watchLoopDelay (): () => LoopDelay {
  const histogram = monitorEventLoopDelay({ resolution: RESOLUTION_MS })
  histogram.enable()
  return () => {
    histogram.disable()
    // Node records the whole time between two runs of its timer.
    const delay = (nanoseconds: number): number => histogram.count === 0 ? NaN : Math.max(0, nanoseconds / 1e6 - RESOLUTION_MS)
    return { p50: delay(histogram.percentile(50)), p99: delay(histogram.percentile(99)), max: delay(histogram.max) }
  }
}
