import { warnOnce } from '../../base/warn.js'

/** Returns whether a number is a date from 2017 to 2039 in seconds since 1970, as other tools count. */
export const isUnixSeconds = (value: unknown): boolean => typeof value === 'number' && value >= 1.5e9 && value < 2.2e9

/** Warns of a date that was probably meant in seconds. `what` begins the message. */
export function warnIfUnixSeconds (date: unknown, what: string): void {
  if (!isUnixSeconds(date)) return
  warnOnce('RAFTMESH_DURATION_UNIT', `${what} is read as ms since 1970, so it has passed long ago. ` +
    'If it is in seconds, multiply it by 1,000')
}
