import { pause } from '../../../src/base/async/signals.js'
import type { Clock } from '../../../src/base/async/clock.js'
import type { Client } from '../../../src/index.js'

export interface BystanderOptions {
  /** Name of its lock, queue, cron job and key. */
  readonly name: string
  /** Time to live of the lock, in ms. Default: that of the library. */
  readonly ttl?: number
  /** Visibility timeout of the job, in ms. Default: that of the library. */
  readonly visibility?: number
  /** Interval of the cron job. It must divide 60. Default: 1. */
  readonly tickSeconds?: number
}

export interface QuietWrite {
  /** Wall time in ms. */
  readonly began: number
  readonly ms: number
  readonly error?: string
}

export interface BystanderReport {
  /** Why it lost its lock or its job. Empty if it kept both. */
  readonly losses: { lock?: string, job?: string }
  /** Number of cron ticks that ran. */
  readonly ticks: number
  readonly missedTicks: number
  /** Wall time of each cron run, in ms. */
  readonly runs: readonly number[]
  /** The reasons that the cron job gives for its latest skipped ticks. */
  readonly skipReasons: readonly string[]
  readonly writes: readonly QuietWrite[]
}

type Handle = Pick<Client, 'lock' | 'queue' | 'cron' | 'set' | 'txn'>

const WRITE_EVERY_MS = 200
/** Longest wait for the next cron tick. */
const TICK_LIMIT_MS = 30_000

/**
 * Starts a modest user of a group. It holds a lock and a job, runs a cron job every second, and writes five times a second. Resolves when
 * all of these work. Call the returned function to end them and get the report.
 */
export async function startBystander (handle: Handle, clock: Clock, options: BystanderOptions): Promise<() => Promise<BystanderReport>> {
  const endLock = await holdLock(handle, options)
  const endJob = await holdJob(handle, options)
  const endTicks = await countTicks(handle, clock, options)
  const endWrites = callQuietly(clock, async n => await handle.set(options.name, `${options.name} ${n}`))
  return async () => {
    const [writes, ticks] = await Promise.all([endWrites(), endTicks()])
    const losses: BystanderReport['losses'] = {}
    await endLock().catch((error: unknown) => { losses.lock = String(error) })
    await endJob().catch((error: unknown) => { losses.job = String(error) })
    return { losses, ...ticks, writes }
  }
}

/** Returns a sentence for each thing that the bystander has lost. */
export function harmTo ({ losses, ticks, missedTicks, skipReasons, writes }: BystanderReport): string[] {
  const failed = writes.filter(({ error }) => error !== undefined)
  return [
    ...Object.entries(losses).map(([what, why]) => `the ${what} was lost: ${why}`),
    ...missedTicks > 0 ? [`${missedTicks} of ${ticks + missedTicks} cron ticks did not run: ${skipReasons.join(', ')}`] : [],
    ...failed.length > 0 ? [`${failed.length} of ${writes.length} quiet writes failed: ${failed[0].error}`] : []
  ]
}

/** Returns the latency in ms that this share of the writes did not exceed. */
export function latencyOf (writes: readonly QuietWrite[], share: number): number {
  return writes.map(({ ms }) => ms).sort((a, b) => a - b)[Math.ceil(share * writes.length) - 1] ?? NaN
}

/** The returned function releases the lock, and rejects if it was lost. */
async function holdLock (handle: Handle, { name, ttl }: BystanderOptions): Promise<() => Promise<void>> {
  const lock = await handle.lock(name, { ttl })
  return async () => {
    lock.signal.throwIfAborted()
    const { succeeded } = await handle.txn({ compare: [lock.fence()], then: [{ type: 'set', key: name, value: 'held' }] })
    await lock.release()
    if (!succeeded) throw new Error('Its key is gone, although its signal has not aborted')
  }
}

/** The returned function finishes the job, and rejects if it was lost. */
async function holdJob (handle: Handle, { name, visibility }: BystanderOptions): Promise<() => Promise<void>> {
  const queue = handle.queue(name)
  await queue.push('job')
  const stop = new AbortController()
  return await new Promise((resolve, reject) => {
    const consuming = queue.consume(async item => {
      await new Promise<void>(finish => {
        resolve(async () => {
          try {
            item.signal.throwIfAborted()
            await item.ack()
          } finally {
            stop.abort()
            finish()
            await consuming
          }
        })
      })
    }, { visibility, signal: stop.signal })
    consuming.catch(reject)
  })
}

async function countTicks (
  handle: Handle, clock: Clock, { name, tickSeconds = 1 }: BystanderOptions
): Promise<() => Promise<Pick<BystanderReport, 'ticks' | 'missedTicks' | 'runs' | 'skipReasons'>>> {
  const slotOf = (time: number): number => Math.floor(time / 1_000 / tickSeconds)
  const slots: number[] = []
  const runs: number[] = []
  let onTick = (): void => {}
  const untilTick = async (slot: number): Promise<void> => {
    await new Promise<void>(resolve => {
      const limit = clock.setTimer(TICK_LIMIT_MS, resolve)
      onTick = () => {
        if (slots[slots.length - 1] < slot) return
        limit.cancel()
        resolve()
      }
    })
  }
  const subscription = await handle.cron.run(name, ({ tick }) => {
    slots.push(slotOf(tick.getTime()))
    runs.push(clock.wall())
    onTick()
  })
  await Promise.all([untilTick(0), handle.cron.add({ name, schedule: `*/${tickSeconds} * * * * *`, delivery: 'at-most-once' })])
  if (slots.length === 0) throw new Error(`The cron job ${name} did not run within ${TICK_LIMIT_MS} ms`)
  return async () => {
    // Ticks come in order, so a later one shows that those in between are missed and not only late.
    const next = slotOf(clock.wall()) + 1
    await untilTick(next)
    const skipReasons = [...new Set((await handle.cron.get(name))?.skips.map(({ reason }) => reason))]
    await subscription.close()
    await handle.cron.remove(name)
    const ticks = slots.filter(slot => slot <= next).length
    return { ticks, missedTicks: next - slots[0] + 1 - ticks, runs, skipReasons }
  }
}

/** Makes a call at each interval, whether the earlier ones have ended or not. The returned function ends that, and waits for all calls. */
export function callQuietly (clock: Clock, call: (n: number) => Promise<unknown>, everyMs = WRITE_EVERY_MS): () => Promise<QuietWrite[]> {
  const writes: Array<Promise<QuietWrite>> = []
  const stop = new AbortController()
  const write = async (): Promise<QuietWrite> => {
    const [began, start] = [clock.wall(), clock.now()]
    const error = await call(writes.length).then(() => undefined, String)
    return { began, ms: clock.now() - start, error }
  }
  const writing = (async () => {
    for (; !stop.signal.aborted; await pause(clock, everyMs)) writes.push(write())
  })()
  return async () => {
    stop.abort()
    await writing
    return await Promise.all(writes)
  }
}
