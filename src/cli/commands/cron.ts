import { LeaseNotFoundError, NotAuthorizedError, NotFoundError } from '../../errors.js'
import { UsageError } from '../usage-error.js'
import { addLeaseGrace } from '../../recipes/shared/lease-ttl.js'
import { GRACE_MS, runCommand } from '../child.js'
import { printLines, table, textField, toJson } from '../output.js'
import { MAX_WAITING } from '../../recipes/cron/types.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { FORMS, parseTime } from '../../base/values.js'
import { shell } from '../../base/shell.js'
import { reach } from '../shared-options.js'
import { unsetOptions } from '../unset-options.js'
import { withClient } from '../with-client.js'
import type { Client } from '../../api/api.js'
import type {
  Delivery, Job, JobOptions, Missed, Overlap, RemovableOptions, Run, RunContext, Schedule, Skip, SkipReason
} from '../../recipes/cron/types.js'
import type { Changes, KeyValue } from '../../recipes/key-value.js'
import type { Recipes } from '../../recipes/recipes.js'
import type { Command, DataContext, Handler, OptionSpec, Parsed, RecipeHandler } from '../command.js'
import type { Output } from '../output.js'

export const addJob: RecipeHandler = async (client, parsed, { signal, output, json }) => {
  const [, name = ''] = parsed.positionals
  const { delivery, ...options } = optionsOf(parsed)
  // There is no default, because neither kind of delivery is safe for all jobs.
  if (delivery === undefined) throw new UsageError('cron add needs --delivery at-most-once or at-least-once', 'cron add')
  if (delivery === 'at-most-once' && Object.values(options.retries ?? {}).some(value => value !== undefined)) {
    throw new UsageError('--retries, --backoff and --max-backoff need --delivery at-least-once: an at-most-once job is never retried',
      'cron add')
  }
  const job = await client.cron.add({ ...options, name, schedule: scheduleOf(parsed), delivery, paused: parsed.flag('paused') }, { signal })
  output.out(json ? toJson(plain(job)) : `added ${name}, next at ${time(job.next)}`)
  return 0
}

/** Changes only the options that were given. */
export const updateJob: RecipeHandler = async (client, parsed, { signal, output, json }) => {
  const [, name = ''] = parsed.positionals
  const isScheduled = ['schedule', 'every', 'at'].some(option => parsed.text(option) !== undefined)
  const removable = Object.keys(cronOptions).filter(flag => !['schedule', 'every', 'at', 'delivery'].includes(flag))
  const changes = { ...optionsOf(parsed, unsetOptions(parsed, removable)), schedule: isScheduled ? scheduleOf(parsed) : undefined }
  const job = await client.cron.update(name, changes, { signal })
  output.out(json ? toJson(plain(job)) : `changed ${name}, next at ${time(job.next)}`)
  return 0
}

/** Converts flags to the options of a job. The flags in `unset` become null. */
function optionsOf (parsed: Parsed, unset: readonly string[] = []): Changes<RemovableOptions<Omit<JobOptions, 'schedule'>>> {
  const text = (flag: string): string | null | undefined => unset.includes(flag) ? null : parsed.text(flag)
  const number = (flag: string): number | null | undefined => unset.includes(flag) ? null : parsed.number(flag)
  return {
    timeZone: text('time-zone'),
    delivery: parsed.text('delivery') as Delivery | undefined,
    missed: text('missed') as Missed | null | undefined,
    grace: number('grace'),
    overlap: text('overlap') as Overlap | null | undefined,
    retries: { max: number('retries'), backoff: number('backoff'), maxBackoff: number('max-backoff') },
    maxExpiries: number('max-expiries'),
    timeout: number('timeout-run'),
    history: number('history'),
    data: text('input')
  }
}

const removeJob: RecipeHandler = async (client, { positionals: [, name = ''] }, { signal, output, json }) => {
  await client.cron.remove(name, { signal })
  output.out(json ? toJson({ removed: name }) : `removed ${name}`)
  return 0
}

export const listJobs: RecipeHandler = async (client, _parsed, { signal, output, json }) => {
  const jobs = await client.cron.list({ signal })
  if (json) output.out(toJson(jobs.map(plain)))
  else if (jobs.length > 0) printLines(output, table([
    ['NAME', 'SCHEDULE', 'TIME ZONE', 'DELIVERY', 'NEXT', 'LAST SKIPPED'],
    ...jobs.map(job => [job.name, scheduleText(job), job.timeZone, job.delivery, nextText(job), lastSkipText(job)])
  ]))
  if (!json && jobs.some(({ aheadBy }) => aheadBy !== undefined)) {
    output.err('A job that is marked "ahead" rests, because a clock was ahead. Correct the clock, and then run "raftmesh cron rewind"')
  }
  for (const { name, overdueBy } of json ? [] : jobs) {
    if (overdueBy === undefined) continue
    output.err(`The job ${name} has been due for ${Math.round(overdueBy / 1_000)} s, and has no worker. Start one, or remove the job`)
  }
  return 0
}

export async function jobHistory (client: Recipes & KeyValue, parsed: Parsed, { signal, output, json }: DataContext): Promise<number> {
  const [namespace, name = ''] = parsed.positionals
  const limit = parsed.number('limit')
  const runs = await client.cron.history(name, { limit, signal })
  const job = await client.cron.get(name, { signal })
  // Without this check, a misspelt name would look like a job that has not run yet.
  if (runs.length === 0 && job === undefined) throw new NotFoundError(`There is no job "${name}"`)
  const entries = [...runs, ...(job?.skips ?? []).map(skip => skippedRun(name, skip))]
    .sort((a, b) => b.tick.getTime() - a.tick.getTime()).slice(0, limit)
  if (json) output.out(toJson(entries))
  else if (entries.length > 0) printLines(output, table([
    ['TICK', 'STATE', 'ATTEMPT', 'ENDED', 'ERROR'],
    ...entries.map(({ tick, state, attempt, endedAt, error }) => [time(tick), state, String(attempt), time(endedAt), error ?? ''])
  ]))
  if (json || job === undefined) return 0
  // An unfinished run may be older than those that are shown.
  const all = runs.length === limit ? await client.cron.history(name, { signal }) : runs
  const reasons = [...await obstacles(client, namespace, job, signal), ...await unfinishedRun(client, job, all, signal)]
  if (runs.length === 0 && !job.paused) {
    if (!await isDue(job)) reasons.push(job.next === undefined ? 'has no tick left' : `is not due until ${time(job.next)}`)
    else if (reasons.length === 0) reasons.push('is due, and waits for its run to begin')
  }
  for (const reason of reasons) output.err(`The job ${name} ${reason}`)
  return 0
}

/** Returns whether a tick has passed without a decision. `next` does not show that, because it leaves out such ticks if more follow. */
async function isDue ({ schedule, timeZone, next, decidedUpTo, overdueBy }: Job): Promise<boolean> {
  if (overdueBy !== undefined) return true
  if (next === undefined) return false
  if (next.getTime() <= Date.now()) return true
  if (typeof schedule !== 'string') return 'every' in schedule && next.getTime() - Number(schedule.every) > decidedUpTo.getTime()
  // Imported late, like rows.js below.
  const { ticksOf } = await import('../../recipes/cron/schedule.js')
  return (ticksOf({ cron: schedule, timeZone }).next(decidedUpTo.getTime()) ?? Infinity) < next.getTime()
}

/** Describes the oldest run that a worker has not finished. It continues the sentence "The job NAME …". */
async function unfinishedRun (client: KeyValue, job: Job, runs: readonly Run[], signal: AbortSignal): Promise<string[]> {
  const { overlap, timeout = Infinity } = job
  const run = runs.filter(({ state }) => state === 'claimed' || state === 'running')
    .sort((a, b) => a.tick.getTime() - b.tick.getTime()).at(0)
  if (run === undefined) return []
  const ms = Math.max(0, Date.now() - (run.startedAt ?? run.claimedAt ?? run.tick).getTime())
  const effect = overlap === 'allow' ? '' : `, so later ticks ${overlap === 'queue' ? 'wait' : 'are skipped'}`
  const isLate = run.state === 'running' && ms > timeout
  const late = isLate ? '. The run is past its timeout: restart a worker whose handler ignores its signal' : ''
  const silent = await isSilent(client, run.worker, signal)
    ? `. Its worker has missed a renewal. If it has died, it keeps the run until its lease ${run.worker} ends`
    : ''
  return [`has had the run of ${time(run.tick)} ${run.state} for ${Math.round(ms / 1_000)} s${effect}${late}${silent}`]
}

/** Returns whether a worker has not renewed its lease in time. A healthy one does so after a third of the ttl. */
async function isSilent (client: KeyValue, lease: number | undefined, signal: AbortSignal): Promise<boolean> {
  try {
    const status = lease === undefined ? undefined : await client.leases.timeToLive(lease, { signal })
    return status !== undefined && status.remaining < status.ttl / 2
  } catch (error) {
    // The run has just ended or is being handed on, or the right to read a job does not cover its workers.
    if (error instanceof LeaseNotFoundError || error instanceof NotAuthorizedError) return false
    throw error
  }
}

/** Returns the reasons why a job does not run. Each one continues the sentence "The job NAME …". */
async function obstacles (client: KeyValue, namespace: string, job: Job, signal: AbortSignal): Promise<string[]> {
  const { name, paused, aheadBy, overdueBy, next } = job
  // Imported late, because rows.js loads the parser of schedules, and `raftmesh --help` should start without it.
  const { workersPrefix } = await import('../../recipes/cron/rows.js')
  const workers = await client.scan({ prefix: workersPrefix(name), limit: 1, signal }).catch((error: unknown) => {
    // The right to read a job need not cover its workers.
    if (!(error instanceof NotAuthorizedError)) throw error
  })
  const needsWorker = workers?.rows.length === 0 && (paused || next !== undefined || overdueBy !== undefined)
  const overdue = overdueBy === undefined ? '' : `, and has been due for ${Math.round(overdueBy / 1_000)} s`
  return [
    paused && shell`is paused. Resume it with "raftmesh cron resume ${namespace} ${name}"`,
    aheadBy !== undefined &&
      shell`rests, because a clock was ahead. Correct the clock, and run "raftmesh cron rewind ${namespace} ${name}"`,
    needsWorker && `has no worker${overdue}. ` + shell`Start one with "raftmesh cron run ${namespace} ${name} -- CMD"`
  ].filter(reason => reason !== false)
}

const pauseJob: RecipeHandler = async (client, { positionals: [, name = ''] }, { signal, output, json }) => {
  const job = await client.cron.pause(name, { signal })
  output.out(json ? toJson(plain(job)) : `paused ${name}`)
  return 0
}

const resumeJob: RecipeHandler = async (client, { positionals: [, name = ''] }, { signal, output, json }) => {
  const job = await client.cron.resume(name, { signal })
  output.out(json ? toJson(plain(job)) : `resumed ${name}, next at ${time(job.next)}`)
  return 0
}

export const rewindJob: RecipeHandler = async (client, { positionals: [, name = ''] }, { signal, output, json }) => {
  const job = await client.cron.rewind(name, { signal })
  output.out(json ? toJson(plain(job)) : `rewound ${name}, next at ${time(job.next)}`)
  if (!json && job.aheadBy !== undefined) {
    output.err(`The ticks up to ${time(job.decidedUpTo)} may have had their run. To run them again, remove the job and add it again`)
  }
  return 0
}

export const triggerJob: RecipeHandler = async (client, { positionals: [, name = ''], ...parsed }, { signal, output, json }) => {
  const run = await client.cron.trigger(name, { whilePaused: parsed.flag('while-paused'), signal })
  output.out(json ? toJson(run) : `triggered ${name}, as the run of ${time(run.tick)}`)
  return 0
}

/**
 * Subscribes to a job and runs a command for each run. The run succeeds if the command ends with 0. After a stop signal, no more runs are
 * taken, and the current ones continue to their end.
 */
export const runJob: Handler = async (client, parsed, { signal, output }) => {
  const [, name = ''] = parsed.positionals
  addLeaseGrace(client, GRACE_MS)
  // `signal` only aborts the start of the subscription. Later it must not abort current runs.
  using beginning = new LinkedSignal([signal])
  const subscription = await client.cron.run(name, async run => {
    const code = await runFor(client, run, parsed.rest, output)
    output.err(`raftmesh: ${name} of ${time(run.tick)}, attempt ${run.attempt}: ended with ${code}`)
    if (code !== 0) throw new Error(`the command ended with ${code}`)
  }, { concurrency: parsed.number('concurrency'), ttl: parsed.number('ttl'), signal: beginning.signal })
  beginning[Symbol.dispose]()
  const leave = (): void => { void subscription.close().catch(() => { /* reported by `closed` */ }) }
  signal.addEventListener('abort', leave, { once: true })
  if (signal.aborted) leave()
  output.err(`raftmesh: subscribed to ${name}`)
  await subscription.closed
  // A subscription also ends with its namespace. Any call then fails with the reason.
  if (!signal.aborted) await client.barrier({ signal })
  return 0
}

/** Runs the command with the job's data as standard input. Ends it if the run is over for the group. */
async function runFor (
  client: Client, { job, tick, attempt, token, data, signal }: RunContext, command: readonly string[], output: Output
): Promise<number> {
  const env = {
    RAFTMESH_CRON_JOB: job, RAFTMESH_CRON_TICK: tick.toISOString(),
    RAFTMESH_CRON_ATTEMPT: String(attempt), RAFTMESH_CRON_TOKEN: String(token)
  }
  const renew = async (): Promise<void> => {
    const runs = await client.cron.history(job, { signal })
    const own = runs.find(run => run.tick.getTime() === tick.getTime() && run.attempt === attempt && run.state === 'running')
    if (own?.worker === undefined) throw new NotFoundError(`The run of "${job}" is over`)
    await client.leases.keepAlive(own.worker, { signal })
  }
  return await runCommand(command, { env, input: data, until: [signal], renew, output })
}

function scheduleOf (parsed: Parsed): Schedule {
  const [cron, every, at] = [parsed.text('schedule'), parsed.number('every'), parsed.text('at')]
  if ([cron, every, at].filter(given => given !== undefined).length !== 1) {
    throw new UsageError(`${parsed.command} needs one of --schedule, --every and --at`, parsed.command)
  }
  if (cron !== undefined) return cron
  return every !== undefined ? { every } : { at: timeOf(at ?? '', parsed) }
}

function timeOf (text: string, parsed: Parsed): Date {
  const time = parseTime(text)
  if (time === undefined) throw new UsageError(`--at must be ${FORMS.time}, got "${text}"`, parsed.command)
  // The default of `missed` does not count, or a wrong year would run an `at-least-once` job at once.
  if (time.getTime() < Date.now() && (parsed.text('missed') ?? 'skip') === 'skip') {
    throw new UsageError(`${text} has passed: add --missed once to run the job anyway`, parsed.command)
  }
  return time
}

function scheduleText ({ schedule }: Job): string {
  if (typeof schedule === 'string') return schedule
  return 'every' in schedule ? `every ${schedule.every} ms` : `at ${time(schedule.at)}`
}

function nextText ({ paused, next, aheadBy }: Job): string {
  return `${paused ? 'paused' : time(next)}${aheadBy === undefined ? '' : ' (ahead)'}`
}

const SKIP_REASONS: Readonly<Record<SkipReason, string>> = {
  busy: 'an earlier run had not ended',
  full: `${MAX_WAITING} runs were waiting`,
  late: 'no worker had begun it in time',
  missed: 'there was no worker or no leader'
}

const skipText = ({ reason, paused }: Skip): string => paused === true ? 'the job was paused' : SKIP_REASONS[reason]

function lastSkipText ({ skips }: Job): string {
  const last = skips.at(-1)
  return last === undefined ? '-' : `${time(last.to)}: ${skipText(last)}`
}

/** Converts skipped ticks to a line of the history. */
function skippedRun (job: string, skip: Skip): Omit<Run, 'state'> & { state: 'skipped' } {
  const { from, to, count } = skip
  const more = from.getTime() === to.getTime() ? '' : ` (${count === undefined ? 'all' : count} ticks since ${time(from)})`
  return {
    job, tick: to, state: 'skipped', attempt: 0, worker: undefined, claimedAt: undefined, startedAt: undefined, endedAt: undefined,
    error: `${skipText(skip)}${more}`
  }
}

function plain ({ data, ...job }: Job): object { return { ...job, ...textField('data', data) } }

/** Formats a time. Another program may have written one that no Date can represent. */
function time (date: Date | undefined): string { return date === undefined || Number.isNaN(date.getTime()) ? '-' : date.toISOString() }

/** Options of a cron job. */
const cronOptions = {
  schedule: { type: 'string', short: 's', value: 'CRON', help: 'a cron expression of five fields, or six with seconds in front' },
  every: { type: 'string', value: 'MS', help: 'or an interval' },
  at: { type: 'string', value: 'TIME', help: 'or a single time, such as 2030-01-01T00:00:00Z or 2030-01-01T09:30:00+02:00' },
  'time-zone': { type: 'string', value: 'ZONE', help: 'time zone of the expression, such as Europe/Berlin (default UTC)' },
  delivery: { type: 'string', value: 'HOW', help: 'at-most-once or at-least-once (cron add needs it)' },
  missed: { type: 'string', value: 'HOW', help: 'ticks that nothing could run: skip, once (default for at-least-once) or all' },
  grace: { type: 'string', value: 'MS', help: 'a tick counts as missed after this time (default 30000)' },
  overlap: {
    type: 'string', value: 'HOW',
    help: 'what to do with a tick while an earlier run is unfinished: skip (default), queue or allow'
  },
  retries: { type: 'string', value: 'N', help: 'number of retries of an at-least-once job (default 5)' },
  backoff: { type: 'string', value: 'MS', help: 'pause before the first retry, doubled for each further one (default 1000)' },
  'max-backoff': { type: 'string', value: 'MS', help: 'longest pause before a retry (default 60000, or --backoff if that is longer)' },
  'max-expiries': { type: 'string', value: 'N', help: 'end a run as lost when it has lost its worker N times (default 0: no limit)' },
  'timeout-run': { type: 'string', value: 'MS', help: 'abort a run that takes longer; it has then failed' },
  history: { type: 'string', value: 'N', help: 'number of finished runs to keep (default 20)' },
  input: { type: 'string', value: 'TEXT', help: 'standard input for the command' }
} as const satisfies Record<string, OptionSpec>

export const cronCommands = {
  'cron add': {
    positionals: ['NS', 'NAME'],
    summary: 'add a job, to be run by "cron run"',
    options: { ...cronOptions, paused: { type: 'boolean', help: 'add the job paused' }, ...reach },
    run: withClient(addJob)
  },
  'cron ls': { positionals: ['NS'], summary: 'list jobs', options: reach, run: withClient(listJobs) },
  'cron update': {
    positionals: ['NS', 'NAME'],
    summary: 'change the given options of a job',
    options: {
      ...cronOptions,
      unset: { type: 'string', multiple: true, value: 'NAME', help: 'remove an option, such as timeout-run (repeatable)' },
      ...reach
    },
    run: withClient(updateJob)
  },
  'cron rm': { positionals: ['NS', 'NAME'], summary: 'remove a job', options: reach, run: withClient(removeJob) },
  'cron pause': { positionals: ['NS', 'NAME'], summary: 'start no more runs of a job', options: reach, run: withClient(pauseJob) },
  'cron resume': { positionals: ['NS', 'NAME'], summary: 'end the pause of a job', options: reach, run: withClient(resumeJob) },
  'cron rewind': {
    positionals: ['NS', 'NAME'],
    summary: 'let a job go on from now, after a clock was ahead',
    options: reach,
    run: withClient(rewindJob)
  },
  'cron trigger': {
    positionals: ['NS', 'NAME'],
    summary: 'let a worker run a job now, in addition to its schedule',
    options: { 'while-paused': { type: 'boolean', help: 'also run a paused job, which stays paused' }, ...reach },
    run: withClient(triggerJob)
  },
  'cron history': {
    positionals: ['NS', 'NAME'],
    summary: 'list the runs of a job with their results',
    options: { limit: { type: 'string', value: 'N', least: 1, help: 'at most N runs (default: all)' }, ...reach },
    run: withClient(jobHistory)
  },
  'cron run': {
    positionals: ['NS', 'NAME'],
    rest: 'CMD',
    summary: 'run a command each time that a job is due; exit code 0 means success',
    options: {
      concurrency: { type: 'string', value: 'N', help: 'maximum number of commands at a time (default 1)' },
      ttl: { type: 'string', value: 'MS', help: 'if raftmesh dies, others take over after this many ms (default 10000) plus 5 s' },
      ...reach
    },
    run: withClient(runJob)
  }
} as const satisfies Record<string, Command>
