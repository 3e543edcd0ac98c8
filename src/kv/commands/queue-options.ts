import { MAX_QUEUE_DELAY } from './queue-codec.js'
import type { Input, Output } from './kv-bytes.js'

/** A stored option of a queue, which is an integer. `isDuration`: users may write `10s`. */
interface QueueOption { min: number, max: number, default: number, isDuration?: true }

export type OptionValues<Name extends string> = { readonly [name in Name]: number }

/** The options that one command changes. Their order is their order in the log and in the row, so it must never change. */
export class OptionTable<Name extends string> {
  readonly names: readonly Name[]
  readonly defaults: OptionValues<Name>

  constructor (readonly options: Readonly<Record<Name, Readonly<QueueOption>>>) {
    this.names = Object.keys(options) as Name[]
    this.defaults = this.map(option => option.default)
  }

  map<T> (convert: (option: QueueOption, name: Name) => T): Record<Name, T> {
    const converted = {} as Record<Name, T>
    for (const name of this.names) converted[name] = convert(this.options[name], name)
    return converted
  }

  allows (changes: Partial<OptionValues<Name>>): boolean {
    return this.#given(changes).every(({ value, min, max }) => value >= min && value <= max)
  }

  /** Returns whether `values` has each option that `expected` gives. */
  matches (values: OptionValues<Name>, expected: Partial<OptionValues<Name>>): boolean {
    return this.names.every(name => (expected[name] ?? values[name]) === values[name])
  }

  /** Writes a byte with a bit for each option that is given, and then their values. */
  write (out: Output, changes: Partial<OptionValues<Name>>): Output {
    const given = this.#given(changes)
    out.byte(given.reduce((flags, { bit }) => flags | bit, 0))
    for (const { value } of given) out.number(value)
    return out
  }

  read (input: Input): Partial<OptionValues<Name>> {
    const flags = input.byte()
    if (flags >= 1 << this.names.length) throw input.fail(`the flags ${flags} name unknown settings`)
    const given = this.names.filter((_, i) => (flags & 1 << i) !== 0)
    return Object.fromEntries(given.map(name => [name, input.number()])) as Partial<OptionValues<Name>>
  }

  #given (changes: Partial<OptionValues<Name>>): Array<QueueOption & { value: number, bit: number }> {
    return this.names.flatMap((name, i) => {
      const value: number | undefined = changes[name]
      return value === undefined ? [] : { ...this.options[name], value, bit: 1 << i }
    })
  }
}

const ANY = Number.MAX_SAFE_INTEGER

/*
 * Ranges and defaults must be the same on all members, or their states would differ. The rows of settings and limits have a fixed length,
 * so a further option needs a new row. `write` and `read` give such a row room to grow.
 */
export const QUEUE_SETTINGS = new OptionTable({
  maxAttempts: { min: 0, max: 1_000_000, default: 5 },
  maxLength: { min: 1, max: ANY, default: 1_000_000 },
  dedupe: { min: 0, max: 1_000_000, default: 10_000 }
})
/** The limits that users set. `paused` has methods of its own. */
export const CONSUMER_LIMITS = new OptionTable({
  concurrency: { min: 0, max: ANY, default: 0 },
  rate: { min: 0, max: ANY, default: 0 },
  period: { min: 1, max: 366 * 24 * 60 * 60 * 1_000, default: 1_000, isDuration: true }
})
export const QUEUE_LIMITS = new OptionTable({
  paused: { min: 0, max: 1, default: 0 },
  ...CONSUMER_LIMITS.options
})
/** Which finished items a queue keeps. 0 is no limit, and with both at 0 it keeps none. */
export const QUEUE_KEEP = new OptionTable({
  count: { min: 0, max: 1_000_000, default: 0 },
  age: { min: 0, max: MAX_QUEUE_DELAY, default: 0, isDuration: true }
})
/** The limit of expiries, with 0 if they count as attempts. And which dead letters a queue keeps, where 0 is no limit. */
export const QUEUE_DEAD = new OptionTable({
  maxExpiries: { min: 0, max: 1_000_000, default: 0 },
  ...QUEUE_KEEP.options
})

export type DeadRules = typeof QUEUE_DEAD.defaults
export type StoredKeep = typeof QUEUE_KEEP.defaults
export type StoredSettings = typeof QUEUE_SETTINGS.defaults
export type StoredLimits = typeof QUEUE_LIMITS.defaults
