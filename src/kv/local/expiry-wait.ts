import { bounded } from '../../base/async/signals.js'
import { byteString, isWithin } from '../../base/bytes.js'
import { UnavailableError } from '../../errors.js'
import { FEW_ITEMS } from '../../scheduling/steps.js'
import { AFTER_CLOCK_ROWS, CLOCK_ROWS, dueSpan, TIMES } from '../rules/clock.js'
import { dueTimeOf, keyOfEntry } from '../rules/expiry.js'
import type { Bounds } from '../../base/async/signals.js'
import type { ClockKeeper } from '../leader/clock-keeper.js'
import type { ChangeFeed } from './change-feed.js'
import type { RequiredFreshness } from '../../requests/protocol/queries.js'
import type { KeySpan, KvState } from '../../machine/types.js'

/** The keys of a read: a list, or a range. */
export type ReadKeys = readonly Uint8Array[] | KeySpan

export interface ExpiringState {
  readonly state: Pick<KvState, 'rowNow' | 'rows'>
  readonly feed: Pick<ChangeFeed, 'wait'>
  readonly time: Pick<ClockKeeper, 'firstExpiry' | 'storedTime' | 'time'>
}

export interface ExpiryWait extends Pick<Bounds, 'deadlines' | 'signal'> {
  readonly namespace: string
  readonly keys: ReadKeys
  readonly wanted: RequiredFreshness
  /** Returns the ms that the read has left. */
  readonly timeLeft: () => number
  readonly checkOpen: () => void
}

/** With more due entries than these, a read of many keys waits without looking for its own keys among them. */
const MAX_ENTRIES = 100
const CLOCK_SPAN = { from: CLOCK_ROWS, to: AFTER_CLOCK_ROWS }

/**
 * Resolves with the stored time, by which a read must leave out expired keys. Undefined if no key has expired by it.
 *
 * A key that is due only by this member's estimate can be neither shown nor left out, because the next leader's clock may be behind and
 * show it again. So a read of such a key waits until the time is stored, unless it accepts an old state.
 *
 * @throws UnavailableError if the time is not stored before the read's timeout
 */
export async function whenExpiriesStored ({ state, feed, time }: ExpiringState, wait: ExpiryWait): Promise<number | undefined> {
  const { namespace, keys, wanted: { consistency, maxAge }, deadlines, signal, timeLeft, checkOpen } = wait
  const late = (): Error => new UnavailableError(`A key of ${namespace} is at the end of its ttl, and the group could not store that ` +
    'in time: try again')
  const allowedAge = consistency === 'stale' ? Infinity : consistency === 'bounded' ? Math.floor(maxAge) : 0
  // The estimate falls if a new leader's clock is behind.
  for (let until = time.time() - allowedAge; until > time.storedTime; until = Math.min(until, time.time())) {
    const next = feed.wait(CLOCK_SPAN)
    try {
      const mustWait = await expiresBetween(state, keys, time.storedTime, until)
      if (mustWait) await bounded(next.changed, { deadlines, ms: timeLeft(), signal, late })
      checkOpen()
      if (!mustWait) break
    } finally {
      next.end()
    }
  }
  const { storedTime, firstExpiry } = time
  return firstExpiry <= storedTime ? storedTime : undefined
}

/** Returns whether one of the keys expires after `stored`, and not after `until`. */
async function expiresBetween (state: ExpiringState['state'], keys: ReadKeys, stored: number, until: number): Promise<boolean> {
  const view = { row: (key: Uint8Array) => state.rowNow(key) }
  const expires = (key: Uint8Array): boolean => {
    const row = state.rowNow(key)
    const due = row === undefined ? 0 : dueTimeOf(view, row) ?? 0
    return due > stored && due <= until
  }
  if (!('from' in keys) && keys.length <= FEW_ITEMS) return keys.some(expires)
  const { rows, more } = await state.rows({ ...dueSpan(TIMES, stored + 1, until), limit: MAX_ENTRIES, keysOnly: true })
  const due = rows.map(({ key }) => keyOfEntry(key)).filter(key => key !== undefined)
  if ('from' in keys) return more || due.some(key => isWithin(key, keys) && expires(key))
  const named = new Set(due.length === 0 ? [] : keys.map(key => byteString(key)))
  return more || due.some(key => named.has(byteString(key)) && expires(key))
}
