import { isDeepStrictEqual } from 'node:util'
import { SLACK } from './life.js'
import type { Call, Life, Options } from './life.js'
import type { Job, Run, RunContext } from '../../../src/index.js'
import type { World } from '../support/world.js'

/** A handler may be called this long after its start was committed, if the response is delayed. The lease has ended by then. */
const LONGEST_DELAY = 15_000

const runsLate = ({ missed, delivery }: Options): boolean => (missed ?? (delivery === 'at-least-once' ? 'once' : 'skip')) !== 'skip'
const isOver = ({ state }: Run): boolean => ['done', 'failed', 'lost'].includes(state)

/** Checks a call of a handler as it begins. `active`: the calls for jobs of that name that have not returned. */
export function checkStart (world: World, life: Life, run: Pick<RunContext, 'tick'>, active: readonly Call[], isDisturbed: boolean): void {
  const [now, tick] = [Date.now(), run.tick.getTime()]
  const what = `the run of ${life.name} at ${run.tick.toISOString()}`
  const recent = life.optionsIn(now - (life.hasFaults ? LONGEST_DELAY : SLACK))
  const all = life.optionsIn(0)
  const earlier = life.calls.filter(call => call.tick === tick)

  world.check('time', tick <= now + SLACK, `${what} begins ${tick - now} ms early`)
  world.check('one holder', recent.some(({ overlap }) => overlap === 'allow') || active.every(({ signal }) => signal.aborted),
    `${what} begins while the signal of another run is live`)
  if (!isDisturbed && recent.every(({ paused }) => paused === true)) {
    world.check('limit', life.triggers.some(({ whilePaused }) => whilePaused), `${what} begins during a pause`)
  }

  const attempts = Math.max(...all.map(({ delivery, retries }) => delivery === 'at-most-once' ? 1 : 1 + (retries?.max ?? 5)))
  const failures = earlier.filter(({ hasThrown, isDisturbed }) => hasThrown === true && !isDisturbed)
  const losses = Math.max(...all.map(({ delivery, maxExpiries }) => delivery === 'at-most-once' ? 0 : maxExpiries || Infinity))
  world.check('limit', failures.length < attempts && earlier.length < attempts + losses, `${what} gets attempt ${earlier.length + 1}`)

  const last = earlier.at(-1)
  if (last?.endedAt === undefined || !failures.includes(last)) return
  const pause = Math.min(...life.optionsIn(last.endedAt).map(({ retries }) => Math.min(retries?.backoff ?? 0, retries?.maxBackoff ?? Infinity)))
  world.check('limit', now - last.endedAt >= pause - 1, `${what} is retried after ${now - last.endedAt} ms, and its backoff is ${pause} ms`)
}

/** Checks that each run was triggered, or belongs to a tick outside a pause. */
export function checkTicksOfRuns (world: World, life: Life): void {
  const ticks = life.ticks(Date.now())
  for (const tick of new Set(life.calls.map(call => call.tick))) {
    if (life.triggers.some(trigger => trigger.tick === tick)) continue
    const what = `${life.name} has run for ${new Date(tick).toISOString()}`
    const own = ticks.filter(({ from, to }) => from <= tick && tick <= to)
    world.check('time', own.length > 0, `${what}, which is not a time of its schedule`)
    const isPaused = life.optionsIn(tick - SLACK, tick + SLACK).every(({ paused }) => paused === true)
    world.check('limit', !isPaused || own.some(({ isSingle }) => isSingle), `${what}, which is in a pause`)
  }
}

/** Checks that a job shows the options that the program has written. */
export function checkOptions (world: World, life: Life, job: Omit<Job, 'data'> | undefined): void {
  const { schedule, retries, maxExpiries, ...written } = life.options
  const shown = { ...job, ...job?.retries, schedule: JSON.stringify(job?.schedule), maxExpiries: job?.maxExpiries ?? 0 }
  const plain = JSON.stringify(typeof schedule === 'object' && 'at' in schedule ? { at: new Date(schedule.at) } : schedule)
  for (const [option, value] of Object.entries({ ...written, ...retries, schedule: plain, maxExpiries: maxExpiries ?? 0 })) {
    const found = shown[option as keyof typeof shown]
    world.check('limit', isDeepStrictEqual(found, value), `${life.name} has ${option} ${String(found)}, not ${String(value)}`)
  }
}

/** Checks that the history has as many of the runs as the job is to keep. `handled`: the number of ticks that handlers have seen. */
export function checkHistory (world: World, life: Life, runs: readonly Run[], handled: number, limit = Infinity): void {
  const least = Math.min(limit, handled, ...life.optionsIn(0).map(({ history }) => history ?? 20))
  world.check('whole', runs.length >= least, `the history of ${life.name} has ${runs.length} of ${least} runs`)
  world.check('limit', runs.length <= limit, `the history of ${life.name} has ${runs.length} runs, and the limit is ${limit}`)
  for (const run of runs.filter(isOver)) life.ended.add(run.tick.getTime())
}

/** Checks that each tick has a run or is counted as skipped. The job is not paused, and has had a worker for a while before `since`. */
export function checkAccounts (world: World, life: Life, job: Job, runs: readonly Run[], since: number): void {
  const [ticks, sure] = [life.ticks(Date.now()), life.ticks(since).filter(({ isSure }) => isSure)]
  const run = new Set([...life.calls.map(({ tick }) => tick), ...life.ended, ...runs.map(({ tick }) => tick.getTime())])
  const uncounted = job.skips.filter(({ count }) => count === undefined)
  const skipped = job.skipped + ticks.filter(tick => uncounted.some(({ from, to }) => +from <= tick.to && tick.from <= +to)).length
  const what = (due: number): string =>
    `${life.name} has had ${due} ticks and ${life.triggers.length} triggers, but ${run.size} runs and ${skipped} skipped ticks`
  world.check('nothing vanishes', run.size + skipped + life.unseen >= sure.length + life.triggers.length, what(sure.length))
  world.check('whole', run.size + skipped <= ticks.length + life.triggers.length, what(ticks.length))

  // With `once` and `all`, only another run keeps the last tick from its own.
  const last = ticks.at(-1)
  if (last === undefined || ticks.length !== sure.length || life.unseen > 0 || !life.optionsIn(last.from).every(runsLate)) return
  if (!last.isSingle && life.optionsIn(last.from - SLACK, last.to + SLACK).some(({ paused }) => paused === true)) return
  const wasBusy = job.skips.some(({ reason, from, to }) => reason !== 'missed' && +from <= last.to && last.from <= +to)
  world.check('nothing vanishes', wasBusy || [...run].some(tick => last.from <= tick && tick <= last.to),
    `${life.name} is to run missed ticks, but has not run its last one, ${new Date(last.from).toISOString()}`)
}
