import { NotFoundError } from '../../errors.js'
import { UsageError } from '../args.js'
import { runCommand } from '../child.js'
import { printLines, table, textField, toJson } from '../output.js'
import { MAX_WAITING } from '../../recipes/cron/types.js'
import { LinkedSignal } from '../../base/async/signals.js'
import { FORMS, parseTime } from '../../base/values.js'
import type { Delivery, Job, Missed, Overlap, Run, RunContext, Schedule, Skip, SkipReason } from '../../recipes/cron/types.js'
import type { Recipes } from '../../recipes/recipes.js'
import type { Parsed } from '../args.js'
import type { Output } from '../output.js'

interface Context { readonly signal: AbortSignal, readonly output: Output, readonly json: boolean }

export async function addJob (client: Recipes, parsed: Parsed, { signal, output, json }: Context): Promise<number> {
  const [, name = ''] = parsed.positionals
  const [max, backoff, delivery] = [parsed.number('retries'), parsed.number('backoff'), parsed.text('delivery')]
  // There is no default, because neither kind of delivery is safe for all jobs.
  if (delivery === undefined) throw new UsageError('cron add needs --delivery at-most-once or at-least-once', 'cron add')
  if (delivery === 'at-most-once' && (max !== undefined || backoff !== undefined)) {
    throw new UsageError('--retries and --backoff need --delivery at-least-once: an at-most-once job is never retried', 'cron add')
  }
  const job = await client.cron.add({
    name,
    schedule: scheduleOf(parsed),
    timeZone: parsed.text('time-zone'),
    delivery: delivery as Delivery,
    missed: parsed.text('missed') as Missed | undefined,
    overlap: parsed.text('overlap') as Overlap | undefined,
    retries: { ...(max === undefined ? {} : { max }), ...(backoff === undefined ? {} : { backoff }) },
    timeout: parsed.number('timeout-run'),
    history: parsed.number('history'),
    data: parsed.text('input'),
    paused: parsed.flag('paused')
  }, { signal })
  output.out(json ? toJson(plain(job)) : `added ${name}, next at ${time(job.next)}`)
  return 0
}

/** Changes only the options that were given. */
export async function updateJob (client: Recipes, parsed: Parsed, { signal, output, json }: Context): Promise<number> {
  const [, name = ''] = parsed.positionals
  const [max, backoff] = [parsed.number('retries'), parsed.number('backoff')]
  const isScheduled = ['schedule', 'every', 'at'].some(option => parsed.text(option) !== undefined)
  const retries = { ...(max === undefined ? {} : { max }), ...(backoff === undefined ? {} : { backoff }) }
  const job = await client.cron.update(name, {
    ...(isScheduled ? { schedule: scheduleOf(parsed) } : {}),
    timeZone: parsed.text('time-zone'),
    delivery: parsed.text('delivery') as Delivery | undefined,
    missed: parsed.text('missed') as Missed | undefined,
    overlap: parsed.text('overlap') as Overlap | undefined,
    ...(Object.keys(retries).length === 0 ? {} : { retries }),
    timeout: parsed.number('timeout-run'),
    history: parsed.number('history'),
    data: parsed.text('input')
  }, { signal })
  output.out(json ? toJson(plain(job)) : `changed ${name}, next at ${time(job.next)}`)
  return 0
}

export async function removeJob (
  client: Recipes, { positionals: [, name = ''] }: Parsed, { signal, output, json }: Context
): Promise<number> {
  await client.cron.remove(name, { signal })
  output.out(json ? toJson({ removed: name }) : `removed ${name}`)
  return 0
}

export async function listJobs (client: Recipes, _parsed: Parsed, { signal, output, json }: Context): Promise<number> {
  const jobs = await client.cron.list({ signal })
  if (json) output.out(toJson(jobs.map(plain)))
  else if (jobs.length > 0) printLines(output, table([
    ['NAME', 'SCHEDULE', 'TIME ZONE', 'DELIVERY', 'NEXT', 'LAST SKIPPED'],
    ...jobs.map(job => [job.name, scheduleText(job), job.timeZone, job.delivery, job.paused ? 'paused' : time(job.next), lastSkipText(job)])
  ]))
  return 0
}

export async function jobHistory (client: Recipes, parsed: Parsed, { signal, output, json }: Context): Promise<number> {
  const [, name = ''] = parsed.positionals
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
  return 0
}

export async function pauseJob (
  client: Recipes, { positionals: [, name = ''] }: Parsed, { signal, output, json }: Context
): Promise<number> {
  const job = await client.cron.pause(name, { signal })
  output.out(json ? toJson(plain(job)) : `paused ${name}`)
  return 0
}

export async function resumeJob (
  client: Recipes, { positionals: [, name = ''] }: Parsed, { signal, output, json }: Context
): Promise<number> {
  const job = await client.cron.resume(name, { signal })
  output.out(json ? toJson(plain(job)) : `resumed ${name}, next at ${time(job.next)}`)
  return 0
}

/**
 * Subscribes to a job and runs a command for each run. The run succeeds if the command ends with 0. After a stop signal, no more runs are
 * taken, and the current ones continue to their end.
 */
export async function runJob (client: Recipes, parsed: Parsed, { signal, output }: Context): Promise<number> {
  const [, name = ''] = parsed.positionals
  // `signal` only aborts the start of the subscription. Later it must not abort current runs.
  using beginning = new LinkedSignal([signal])
  const subscription = await client.cron.run(name, async run => {
    const code = await runFor(run, parsed.rest, output)
    output.err(`raftmesh: ${name} of ${time(run.tick)}, attempt ${run.attempt}: ended with ${code}`)
    if (code !== 0) throw new Error(`the command ended with ${code}`)
  }, { concurrency: parsed.number('concurrency'), ttl: parsed.number('ttl'), signal: beginning.signal })
  beginning[Symbol.dispose]()
  const leave = (): void => { void subscription.close().catch(() => { /* reported by `closed` */ }) }
  signal.addEventListener('abort', leave, { once: true })
  if (signal.aborted) leave()
  output.err(`raftmesh: subscribed to ${name}`)
  await subscription.closed
  return 0
}

/** Runs the command with the job's data as standard input. Ends it if the run is over for the group. */
async function runFor (
  { job, tick, attempt, token, data, signal }: RunContext, command: readonly string[], output: Output
): Promise<number> {
  const env = {
    RAFTMESH_CRON_JOB: job, RAFTMESH_CRON_TICK: tick.toISOString(),
    RAFTMESH_CRON_ATTEMPT: String(attempt), RAFTMESH_CRON_TOKEN: String(token)
  }
  return await runCommand(command, { env, input: data, until: [signal], output })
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
  if (time === undefined) throw new UsageError(`--at must be ${FORMS.time}, got "${text}"`, 'cron add')
  if (time.getTime() < Date.now() && (parsed.text('missed') ?? 'skip') === 'skip') {
    throw new UsageError(`${text} has passed: add --missed once to run the job anyway`, 'cron add')
  }
  return time
}

function scheduleText ({ schedule }: Job): string {
  if (typeof schedule === 'string') return schedule
  return 'every' in schedule ? `every ${schedule.every} ms` : `at ${time(schedule.at)}`
}

const SKIP_REASONS: Readonly<Record<SkipReason, string>> = {
  busy: 'an earlier run had not ended',
  full: `${MAX_WAITING} runs were waiting`,
  late: 'no worker had begun it in time',
  missed: 'there was no worker or no leader'
}

function lastSkipText ({ skips }: Job): string {
  const last = skips.at(-1)
  return last === undefined ? '-' : `${time(last.to)}: ${SKIP_REASONS[last.reason]}`
}

/** Converts skipped ticks to a line of the history. */
function skippedRun (job: string, { reason, from, to, count }: Skip): Omit<Run, 'state'> & { state: 'skipped' } {
  const more = from.getTime() === to.getTime() ? '' : ` (${count === undefined ? 'all' : count} ticks since ${time(from)})`
  return {
    job, tick: to, state: 'skipped', attempt: 0, worker: undefined, claimedAt: undefined, startedAt: undefined, endedAt: undefined,
    error: `${SKIP_REASONS[reason]}${more}`
  }
}

function plain ({ data, ...job }: Job): object { return { ...job, ...textField('data', data) } }

/** Formats a time. Another program may have written one that no Date can represent. */
function time (date: Date | undefined): string { return date === undefined || Number.isNaN(date.getTime()) ? '-' : date.toISOString() }
