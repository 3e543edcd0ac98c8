import { execFileSync } from 'node:child_process'
import { readFile } from 'node:fs/promises'

/** CPU and memory that one process used during a measurement. */
export interface Usage {
  /** Average number of cores that were busy. */
  readonly cpu: number
  /** CPU time of all threads, in seconds. */
  readonly cpuSeconds: number
  /** Resident memory at the end, in bytes. */
  readonly rss: number
  /** The same without the pages of files, which the system takes back when it needs memory. */
  readonly anonymous: number
  /** Highest value of `anonymous` in all samples. */
  readonly peak: number
  /** Highest value of `rss` in all samples. */
  readonly peakRss: number
}

/** Interval between two samples of the memory, in ms. */
const PEAK_MS = 100

interface Sample extends Omit<Usage, 'cpu' | 'peak' | 'peakRss'> { readonly at: number }

let ticksPerSecond: number | undefined

/**
 * Reads the values from /proc, which works for any program and costs the measured process nothing. Returns undefined if there is no /proc.
 */
async function sample (pid: number): Promise<Sample | undefined> {
  try {
    const [stat, status] = await Promise.all([readFile(`/proc/${pid}/stat`, 'utf8'), readFile(`/proc/${pid}/status`, 'utf8')])
    ticksPerSecond ??= Number(execFileSync('getconf', ['CLK_TCK'], { encoding: 'utf8' }))
    // The second field is the program's name, which may contain spaces and parentheses. So count the other fields from its end.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    const ticks = Number(fields[11]) + Number(fields[12])
    const bytes = (field: string): number => Number(new RegExp(`${field}:\\s+(\\d+) kB`).exec(status)?.[1] ?? NaN) * 1_024
    return { at: performance.now(), cpuSeconds: ticks / ticksPerSecond, rss: bytes('VmRSS'), anonymous: bytes('RssAnon') }
  } catch {
    return undefined // the process has ended, or this is not Linux
  }
}

/**
 * Starts a measurement of these processes. Call the returned function to end it and get the results. With `peaks`, it samples their
 * memory every 100 ms. Otherwise, it samples only at the start and the end.
 */
export async function watchUsage (
  processes: ReadonlyArray<{ name: string, pid: number }>, { peaks: watchesPeaks = false } = {}
): Promise<() => Promise<Record<string, Usage>>> {
  const peaks = processes.map(() => ({ peak: 0, peakRss: 0 }))
  const sampleAll = async (): Promise<Array<Sample | undefined>> => {
    const samples = await Promise.all(processes.map(async ({ pid }) => await sample(pid)))
    for (const [i, each] of samples.entries()) {
      peaks[i] = { peak: Math.max(peaks[i].peak, each?.anonymous ?? 0), peakRss: Math.max(peaks[i].peakRss, each?.rss ?? 0) }
    }
    return samples
  }
  const before = await sampleAll()
  const timer = watchesPeaks ? setInterval(() => { void sampleAll() }, PEAK_MS).unref() : undefined
  return async () => {
    clearInterval(timer)
    const usage: Record<string, Usage> = {}
    const after = await sampleAll()
    for (const [i, { name }] of processes.entries()) {
      const [a, b] = [before[i], after[i]]
      if (a === undefined || b === undefined) continue
      const cpuSeconds = b.cpuSeconds - a.cpuSeconds
      usage[name] = { cpu: cpuSeconds / ((b.at - a.at) / 1_000), cpuSeconds, rss: b.rss, anonymous: b.anonymous, ...peaks[i] }
    }
    return usage
  }
}
