import type { NewJob, RemovableOptions } from '../../../src/index.js'

/** Time in ms that a message or a step of the group may take, when nothing is wrong. */
export const SLACK = 250

/** The expressions that are drawn, with their periods in ms. They are the same in each time zone that is drawn. */
export const PERIODS: Readonly<Record<string, number>> = {
  '*/2 * * * * *': 2_000, '*/2 * * * * 0-6': 2_000, '*/15 * * * * *': 15_000, '* * * * *': 60_000, '@hourly': 3_600_000
}

/** The beginning and the end of a call. It has taken effect in between. */
export interface Window { readonly from: number, readonly to: number }

export type Schedule = string | { readonly every: number } | { readonly at: number }

/** The options that the program has written. */
export interface Options extends Pick<NewJob, 'delivery' | 'missed' | 'overlap' | 'history' | 'maxExpiries' | 'paused'> {
  readonly schedule: Schedule
  readonly grace?: number
  readonly timeout?: number
  readonly retries?: { readonly max?: number, readonly backoff?: number, readonly maxBackoff?: number }
}
export type Changes = Partial<RemovableOptions<Options>>

/** A time at which the job is due. It is not `sure` if it is close to a change of the schedule, or to now. */
export interface Tick extends Window { readonly isSure: boolean, readonly isSingle: boolean }

/** One call of a handler. */
export interface Call {
  readonly tick: number
  readonly signal: AbortSignal
  endedAt?: number
  hasThrown?: boolean
  /** Its worker was stopped or cut off, so the group may not know its result. */
  isDisturbed: boolean
}

/** The program's record of a job, from `add` to `remove`. */
export class Life {
  readonly calls: Call[] = []
  readonly triggers: Array<{ readonly tick: number, readonly whilePaused: boolean }> = []
  /** The ticks of the runs that have ended, as `history` has shown them. */
  readonly ended = new Set<number>()
  /** Whether a worker or the leader has failed during this life. */
  hasFaults = false
  /** Number of runs that may have ended without a call of the handler, and have left a short history since. */
  unseen = 0
  readonly #versions: Array<{ readonly options: Options, readonly call: { from: number, to: number } }> = []

  constructor (readonly name: string, readonly id: string) {}

  get options (): Options { return this.#versions[this.#versions.length - 1].options }

  /** Notes the options of a call. Handlers may see them before it returns. */
  async write<T> (options: Options, call: () => Promise<T>): Promise<T> {
    const version = { options, call: { from: Date.now(), to: Infinity } }
    this.#versions.push(version)
    const result = await call()
    version.call.to = Date.now()
    return result
  }

  /** Returns the options that may have been in force at some time between the two. */
  optionsIn (from: number, to = Infinity): Options[] {
    return this.#versions.filter(({ call }, i) => call.from <= to && (this.#versions.at(i + 1)?.call.to ?? Infinity) >= from)
      .map(({ options }) => options)
  }

  /** Returns the ticks of all schedules that the job has had, oldest schedule first. */
  ticks (now: number): Tick[] {
    const changes = this.#versions.filter(({ options }, i) =>
      i === 0 || JSON.stringify(options.schedule) !== JSON.stringify(this.#versions[i - 1].options.schedule))
    return changes.flatMap(({ options: { schedule }, call }, i) =>
      [...ticksOf(schedule, call, changes.at(i + 1)?.call ?? { from: now - 4 * SLACK, to: now })])
  }
}

function * ticksOf (schedule: Schedule, begin: Window, end: Window): Generator<Tick> {
  const last = end.to + SLACK
  if (typeof schedule === 'string') {
    const period = PERIODS[schedule]
    for (let at = Math.ceil(begin.from / period) * period; at <= last; at += period) {
      yield { from: at, to: at, isSure: at > begin.to + SLACK && at < end.from, isSingle: false }
    }
  } else if ('every' in schedule) {
    for (let ms = schedule.every; begin.from + ms <= last; ms += schedule.every) {
      const to = begin.to + SLACK + ms
      yield { from: begin.from + ms, to, isSure: to < end.from, isSingle: false }
    }
  } else if (schedule.at <= last) yield { from: schedule.at, to: schedule.at, isSure: schedule.at < end.from, isSingle: true }
}

/** Applies the changes of `update`: null removes an option. */
export function changed (options: Options, changes: Changes): Options {
  const merge = (old: object | undefined, given: object | undefined): object =>
    Object.fromEntries(Object.entries({ ...old, ...given }).filter(([, value]) => value !== null))
  return merge(options, { ...changes, retries: changes.retries === null ? null : merge(options.retries, changes.retries) }) as Options
}
