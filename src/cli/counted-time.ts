import { durationText } from '../base/duration-text.js'

/** The flag of the commands that restore or recover. */
export const noCountTime = {
  'no-count-time': { type: 'boolean', help: 'do not count the time since the state was taken for ttls and delays' }
} as const

/** Returns the sentence that says how much time a restore or a recovery counts. */
export function countedLine (countedMs: number): string {
  return countedMs === 0
    ? 'No time counts for ttls and delays'
    : `The ${durationText(countedMs)} since the state was taken count for ttls and delays (--no-count-time turns that off)`
}
