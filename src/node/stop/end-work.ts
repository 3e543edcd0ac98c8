import { setTimeout as pause } from 'node:timers/promises'
import { checkDuration, checkOptions } from '../../base/arguments.js'
import { ClosedError } from '../../errors.js'
import type { Drained, DrainOptions } from '../../api/node.js'
import type { RunningWork } from '../../recipes/shared/running-work.js'

const GRACE_MS = 10_000
/** Time that handlers, leaders and holders of locks get after their signals have aborted, in ms. */
const WIND_DOWN_MS = 2_000
/** Maximum of that time in a process that is too busy to send its last acknowledgements and releases. */
const BUSY_WIND_DOWN_MS = 10_000
const POLL_MS = 10

/** @throws InvalidArgumentError */
export const checkGrace = ({ grace }: DrainOptions): number => checkDuration(grace, GRACE_MS, 'grace', { min: 0, max: 24 * 3_600_000 })

/** Checks the options of `drain`, and returns its grace time. */
export function checkDrain (options: DrainOptions): number {
  checkOptions(options, ['grace'], 'the options of drain')
  return checkGrace(options)
}

const graceIsOver = (graceMs: number): Error => new ClosedError(`The node shuts down, and its grace time of ${graceMs} ms is over`)

/**
 * Ends the handlers and leaderships, and warns the holders of locks. Requests can still wait for locks and take them, until `endWork`.
 * Returns the number of handlers that still run.
 */
export async function endBackgroundWork (work: RunningWork, graceMs: number): Promise<number> {
  const sections = new Set(work.positions.filter(({ isSection }) => isSection))
  const isIdle = (): boolean => work.workers + work.handlers === 0 && !work.positions.some(position => sections.has(position))
  work.stopTaking()
  if (!await until(isIdle, graceMs)) work.abortHandlers(graceIsOver(graceMs))
  work.hasResigned = true
  for (const position of work.positions) if (position.isRole || sections.has(position)) position.warn()
  await until(() => isIdle() && !work.positions.some(({ isHeld, isRole }) => isHeld && isRole), WIND_DOWN_MS)
  if (work.handlers > 0) {
    // A handler may obey only the signal of its lock, and nothing tells that lock from those of requests.
    for (const position of work.positions) position.warn()
    await until(isIdle, WIND_DOWN_MS)
  }
  // A lock stays until `endWork`, because a request that has not ended may work under it.
  if (work.handlers === 0) await Promise.all(work.positions.filter(({ isRole }) => isRole).map(async held => { await held.giveUp() }))
  return work.handlers
}

/** Ends the handlers and locks of a process. Never rejects. */
export async function endWork (work: RunningWork, graceMs: number): Promise<Drained> {
  const isIdle = (): boolean => work.workers + work.handlers === 0 && !work.positions.some(({ isSection }) => isSection)
  work.stopTaking()
  const finished = await until(isIdle, graceMs)
  work.close()
  work.abortHandlers(graceIsOver(graceMs))
  for (const position of work.positions) position.warn()
  await windDown(work, () => isIdle() && !work.positions.some(({ isHeld }) => isHeld))
  // A handler that ignores its signal may still work under any of the locks. They end after their ttl, as after a crash.
  const abandoned = work.handlers
  const givingUp = abandoned === 0 ? work.positions.map(async held => { await held.giveUp() }) : []
  // Also wait if handlers still run: they cannot hold a lock whose request or release is still in flight.
  if (work.requests > 0) await windDown(work, () => work.requests === 0)
  await Promise.all(givingUp)
  return { finished, abandoned }
}

/** Waits for the work to end. Once no handler runs, it counts polls and not time, or a busy process would lose the ack of a job. */
async function windDown (work: RunningWork, isIdle: () => boolean): Promise<void> {
  const endsAt = performance.now() + WIND_DOWN_MS
  let polls = 0
  const isOver = (): boolean => ++polls >= WIND_DOWN_MS / POLL_MS || (work.handlers > 0 && performance.now() >= endsAt)
  await until(() => isOver() || isIdle(), BUSY_WIND_DOWN_MS)
}

/** Returns whether the condition has come true within `ms`. */
export async function until (condition: () => boolean, ms: number): Promise<boolean> {
  const endsAt = performance.now() + ms
  // Not with the system clock, whose timers do not keep the process alive.
  do await pause(POLL_MS); while (!condition() && performance.now() < endsAt)
  return condition()
}
