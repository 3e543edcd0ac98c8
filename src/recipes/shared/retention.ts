import { checkInteger } from '../../base/arguments.js'
import { utf8Bytes } from '../../base/bytes.js'
import { warnOnce } from '../../base/warn.js'

/** The option by which a recipe keeps its old entries. */
export interface RetentionOption {
  readonly name: string
  /** Number of entries that a handle without the option keeps at least. */
  readonly fallback: number
  readonly max: number
}

/** The last byte of the key of a stored retention. It sorts before the entries, so a merge imports it before them. */
export const RETENTION_ROW = 'a'

/** The stored form of Infinity. It is a large number and not 0, because 0.7.0 reads 0 as its default, and would trim. */
export const NO_LIMIT = '999999999999999'

/**
 * Returns undefined if the row is missing or holds no positive number. Versions up to 0.7.0 stored 0 in a log whose handles had no
 * option.
 */
export function decodeRetention (value: Uint8Array | undefined): number | undefined {
  const text = value === undefined || value.length > NO_LIMIT.length ? '' : Buffer.from(value).toString()
  return text === NO_LIMIT ? Infinity : /^[1-9]\d*$/.test(text) ? Number(text) : undefined
}

/**
 * Decides how many entries a handle keeps. The number belongs to the data, because handles without the option write there too.
 * Versions up to 0.3.0 stored no number.
 */
export class Retention {
  /** The handle's option, if it has one. */
  readonly given: number | undefined

  /** @param what - names the data in messages, for example `The log "orders"` */
  constructor (private readonly option: RetentionOption, given: number | undefined, private readonly what: string) {
    this.given = given ?? undefined
    if (this.given !== undefined && this.given !== Infinity) checkInteger(this.given, 1, option.max, option.name)
  }

  /** Returns the number of entries to keep: the handle's option, or else the larger of the stored number and the default. */
  kept (stored: number | undefined): number {
    const { fallback, max } = this.option
    return this.given ?? (stored === undefined || stored === Infinity ? Infinity : Math.min(Math.max(stored, fallback), max))
  }

  /** Returns the value that a write must store, if any. */
  toStore (stored: number | undefined): Uint8Array | undefined {
    const { given } = this
    return given === undefined || given === stored ? undefined : utf8Bytes(given === Infinity ? NO_LIMIT : String(given))
  }

  /** Call this after a write has replaced the stored number. `hadMore`: there were more entries than this handle keeps. */
  warnIfLowered (stored: number | undefined, hadMore: boolean): void {
    const { given, option: { name }, what } = this
    const wasGiven = stored !== undefined && stored !== Infinity
    if (given === undefined || !(wasGiven ? given < stored : hadMore)) return
    const before = wasGiven ? `${name}: ${stored}` : `a larger ${name}`
    warnOnce('RAFTMESH_RETENTION', `${what} had ${before}, and this handle has lowered it to ${given}, so older entries are ` +
      `deleted. If you did not mean that, pass the same ${name} everywhere, or leave it out`)
  }
}
