import type { Scheduler } from './scheduler.js'

/** The node has admitted enough work when a step of upkeep waits this long, in ms. */
export const ADMISSION_DELAY_MS = 50

export type UpkeepDelay = Pick<Scheduler, 'upkeepDelayMs'>

/** The range of the number of tasks of one kind that run at the same time. */
export interface Admission { readonly least: number, readonly most: number }

/**
 * Returns whether one more task may begin. Beyond the minimum, none does while steps wait long: it would only delay those that have begun,
 * until their timeouts cause more work. Ask again whenever a task ends.
 */
export function admits (running: number, { least, most }: Admission, { upkeepDelayMs }: UpkeepDelay): boolean {
  return running < most && (running < least || upkeepDelayMs < ADMISSION_DELAY_MS)
}
