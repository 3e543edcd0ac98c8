/** Runs a row of the matrix beside a bystander and a twin. bench/README.md describes the method. */
import { setTimeout as pause } from 'node:timers/promises'
import { percentile } from '../../../test/support/table.js'
import { Applications } from './applications.js'
import { ROWS } from './rows.js'
import type { Work } from './application.js'
import type { MemberReport, QuietReport } from './application-process.js'
import type { Setting } from './applications.js'
import type { Rounds } from './meter.js'

/** The latencies and failures that a bystander measured during an event. Times are in ms. */
export interface Service {
  /** Median duration of a write. */
  readonly medianMs: number
  /** Duration of the slowest call of any kind. */
  readonly longestMs: number
  /** Longest time without a cron run. */
  readonly cronGapMs: number
  readonly ticks: number
  readonly missedTicks: number
  /** A sentence for each lost lock or job, and for failed calls. */
  readonly harm: readonly string[]
}

/** The course of a restart. Times are in ms. */
export interface Outage {
  /** Time until all nodes run again. */
  readonly startMs: number
  /** Time after `startMs` until both bystanders hold a lock and have run a cron job. */
  readonly joinMs: number
  /** Number of neighbours that a node has opened before the bystander. */
  readonly openedBefore: number
}

export interface Observation {
  readonly member: Service
  readonly client: Service
  readonly outage?: Outage
}

export interface RowResult extends Work {
  readonly row: string
  readonly size: number
  readonly eventMs: number
  readonly bystander: Observation
  readonly twin?: Observation
  /** The longest round of any of the three, and the sums of the other figures. */
  readonly nodes: Rounds
  readonly applications: Rounds
  readonly unready: number
  readonly newTerms: number
}

/** A shorter event is observed for this long, so that it meets some calls. */
const MIN_WINDOW_MS = 1_000
/** Interval of the bystander's cron job. */
const TICK_MS = 1_000
/** A gap between cron runs may be this much longer than the twin's gap, or than a tick if there is no twin. */
const CRON_SLACK_MS = 3_000

/** Runs rows one after the other. Each gets new applications, but they share the twin. */
export class Matrix implements AsyncDisposable {
  #twin: Applications | undefined

  constructor (private readonly setting: Setting & { readonly twin: boolean }) {}

  /** @param profiles - files for the CPU profiles of the three nodes */
  async run (row: string, size: number, profiles: readonly string[] = []): Promise<RowResult> {
    await using own = new Applications('application', this.setting)
    if (this.setting.twin) this.#twin ??= new Applications('twin', this.setting)
    try {
      return await this.#measure(own, row, size, profiles)
    } catch (error) {
      // The twin may be in the middle of a restart.
      await this[Symbol.asyncDispose]()
      throw error
    }
  }

  async #measure (own: Applications, row: string, size: number, profiles: readonly string[]): Promise<RowResult> {
    const groups = this.#twin === undefined ? [own] : [own, this.#twin]
    const runSteps = async (phase: 'prepare' | 'event'): Promise<Work[]> => {
      let work: Work[] = []
      for (const step of ROWS[row][phase]?.keys() ?? []) {
        work = await Promise.all(own.processes.map(async each => await each.call('step', { row, phase, step, size })))
      }
      return work
    }
    const runEvent = async (since: number): Promise<{ work: Work[], eventMs: number }> => ({ work: await runSteps('event'), eventMs: Date.now() - since })
    const startWatch = async (): Promise<void> => {
      await Promise.all(own.members.map(async (member, i) => { await member.call('startWatch', { profile: profiles.at(i) }) }))
    }

    await Promise.all(groups.filter(({ processes }) => processes.length === 0).map(async group => {
      await group.start()
      await group.openBystander()
    }))
    await runSteps('prepare')
    await Promise.all(groups.map(async group => { await group.chooseLeader() }))
    let ends = await Promise.all(groups.map(async group => await group.startBystanders()))

    let event: ReturnType<typeof runEvent> | undefined
    const outages: Outage[] = []
    if (ROWS[row].restarts === true) {
      await Promise.all(groups.map(async group => { await group.stop() }))
      const stoppedAt = Date.now()
      ends = await Promise.all(groups.map(async (group, i) => {
        await group.start()
        const startedAt = Date.now()
        if (group === own) {
          await startWatch()
          // The bystander joins last. A failure of the event is thrown below.
          event = runEvent(startedAt)
          event.catch(() => {})
        }
        const openedBefore = await group.openBystander()
        const end = await group.startBystanders()
        outages[i] = { startMs: startedAt - stoppedAt, joinMs: Date.now() - startedAt, openedBefore }
        await group.chooseLeader()
        return end
      }))
    } else {
      await startWatch()
    }

    const firstTerm = await own.term()
    const from = Date.now()
    const [{ work, eventMs }] = await Promise.all([event ?? runEvent(from), pause(MIN_WINDOW_MS)])
    const to = Date.now()
    const [term, members, observations] = await Promise.all([
      own.term(),
      Promise.all(own.members.map(async member => await member.call('endWatch', undefined))),
      Promise.all(ends.map(async (end, i): Promise<Observation> => {
        const [member, client] = (await end()).map(report => serviceOf(report, from, to))
        return { member, client, outage: outages.at(i) }
      }))
    ])
    const [bystander, twin] = [observations[0], observations.at(1)]
    return { row, size, eventMs, ...totalOf(work), bystander, twin, newTerms: term - firstTerm, ...summaryOf(members) }
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    await this.#twin?.[Symbol.asyncDispose]()
    this.#twin = undefined
  }
}

/**
 * Returns a sentence for each promise to the bystander that was broken. Without a twin, its missed ticks are counted. A restart has too few
 * ticks for that, and its two handovers already cost some.
 *
 * @param slowness - how many times slower than usual the machine has run. It excuses late cron runs, and nothing else
 */
export function faultsOf ({ bystander, twin, unready, newTerms }: RowResult, slowness = 1): string[] {
  return [
    ...(['member', 'client'] as const).flatMap(who => {
      const { harm, cronGapMs, ticks, missedTicks } = bystander[who]
      const isCounted = twin === undefined && bystander.outage === undefined
      const gapLimitMs = (twin?.[who].cronGapMs ?? TICK_MS) + slowness * CRON_SLACK_MS
      const hasCronStalled = isCounted ? missedTicks > slowness * ticks / 2 : cronGapMs > gapLimitMs
      const cron = `no cron run for ${Math.round(cronGapMs)} ms, and ${missedTicks} of ${ticks + missedTicks} ticks did not run`
      return [...harm, ...hasCronStalled ? [cron] : []].map(fault => `${who}: ${fault}`)
    }),
    ...newTerms > 0 ? [`the leader was lost: ${newTerms} new terms`] : [],
    ...unready > 0 ? [`${unready} probes found a node unready`] : []
  ]
}

/** Times count between `from` and `to`, and harm counts whenever it happened. */
function serviceOf ({ writes, reads, pushes, runs, losses, consumerErrors, ticks, missedTicks }: QuietReport, from: number, to: number): Service {
  const calls = [...writes, ...reads, ...pushes]
  const latencies = (some: typeof writes): number[] =>
    some.filter(({ began, ms }) => began + ms >= from && began <= to).map(({ ms }) => ms).sort((a, b) => a - b)
  const errors = [...calls.flatMap(({ error }) => error ?? []), ...consumerErrors]
  const gaps = runs.map((at, i) => ({ at, next: runs.at(i + 1) ?? to })).filter(({ at, next }) => next >= from && at <= to)
  return {
    medianMs: percentile(latencies(writes), 0.5),
    longestMs: percentile(latencies(calls), 1),
    // After a restart, the handovers of `chooseLeader` end at `from`. The ticks that they have cost are not the neighbours' doing.
    cronGapMs: Math.max(...gaps.map(({ at, next }) => next - Math.max(at, from - TICK_MS))),
    ticks,
    missedTicks,
    harm: [
      ...Object.entries(losses).map(([what, why]) => `the ${what} was lost: ${why}`),
      ...errors.length > 0 ? [`${errors.length} of ${calls.length} calls failed: ${errors[0]}`] : []
    ]
  }
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)

function totalOf (work: readonly Work[]): Work {
  const errors: Work['errors'] = {}
  for (const [name, count] of work.flatMap(each => Object.entries(each.errors))) errors[name] = (errors[name] ?? 0) + count
  return { calls: sum(work.map(({ calls }) => calls)), errors }
}

function summaryOf (members: readonly MemberReport[]): Pick<RowResult, 'nodes' | 'applications' | 'unready'> {
  const merge = (all: Rounds[]): Rounds => ({
    longestMs: Math.max(...all.map(({ longestMs }) => longestMs)), long: sum(all.map(({ long }) => long)), cpuMs: sum(all.map(({ cpuMs }) => cpuMs))
  })
  return {
    nodes: merge(members.map(({ node }) => node)),
    applications: merge(members.map(({ application }) => application)),
    unready: sum(members.map(({ unready }) => unready))
  }
}
