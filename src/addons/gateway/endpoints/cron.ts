import { z } from 'zod'
import { ConflictError, NotFoundError } from '../../../errors.js'
import { checkMayWrite } from '../caller-rights.js'
import { namespaceEndpoint } from '../endpoint.js'
import { bytesSchema, durationSchema, optionalBytes, queryFlag, queryNumber, timeSchema, toBytesFields } from '../schemas.js'
import { Cron } from '../../../recipes/cron/cron.js'
import { jobKey } from '../../../recipes/cron/rows.js'
import { checkExistence, failedExistence } from '../preconditions.js'
import { jsonList } from '../json-list.js'
import { json, noContent } from '../reply.js'
import type { Endpoint, NamespaceCall } from '../endpoint.js'
import type { Job, Run } from '../../../recipes/cron/types.js'

const tag = 'Cron jobs'

const time = z.iso.datetime({ offset: true })
const schedule = z.union([
  z.string().describe('A cron expression, such as "0 3 * * *"'),
  z.strictObject({ every: durationSchema(z.int().min(1_000)).describe('An interval in ms') }),
  z.strictObject({ at: timeSchema.describe('A single time') })
], 'must be a cron expression, {"every": a duration from 1s} or {"at": a time with a zone}')

const retries = z.strictObject({ max: z.int(), backoff: durationSchema(), maxBackoff: durationSchema() }).partial()

const settings = z.strictObject({
  schedule,
  timeZone: z.string().optional().describe('Time zone of a cron expression, such as Europe/Berlin. Default UTC'),
  delivery: z.enum(['at-most-once', 'at-least-once']),
  missed: z.enum(['skip', 'once', 'all']).optional(),
  grace: durationSchema().optional(),
  overlap: z.enum(['skip', 'queue', 'allow']).optional(),
  retries: retries.optional(),
  maxExpiries: z.int().optional().describe('A run ends as lost when it has lost its worker this many times. Default 0: no limit'),
  timeout: durationSchema().optional().describe('Longest duration of a run in ms'),
  history: z.int().optional().describe('Number of finished runs to keep'),
  paused: z.boolean().optional(),
  ...bytesSchema('data', 'Input for the workers')
})

/** In a request, null removes an option. */
const changes = z.strictObject({
  ...nullable(settings.shape),
  schedule,
  delivery: settings.shape.delivery,
  retries: z.strictObject(nullable(retries.shape)).nullish()
})

function nullable<T extends Record<string, z.ZodType>> (shape: T): { [K in keyof T]: z.ZodNullable<T[K]> } {
  return Object.fromEntries(Object.entries(shape).map(([name, field]) => [name, field.nullable()])) as never
}

const run = z.object({
  tick: time.describe('When the run was due'),
  state: z.enum(['waiting', 'claimed', 'running', 'done', 'failed', 'lost']),
  attempt: z.int(),
  startedAt: time.optional(),
  endedAt: time.optional(),
  error: z.string().optional()
})
const job = settings.extend({
  name: z.string(),
  version: z.int(),
  next: time.optional().describe('When the job is due next. Absent while it is paused'),
  aheadBy: z.int().optional().describe('Only if the job rests because a clock was ahead: for how many more ms its ticks are decided'),
  overdueBy: z.int().optional().describe('Only in a GET, if the job has no worker and has been due for more than 10 s: for how many ms'),
  skipped: z.int().describe('Number of ticks that were skipped')
})

function toJobJson ({ schedule, next, data, decidedUpTo: _, skips: __, ...rest }: Job): object {
  const plain = typeof schedule === 'object' && 'at' in schedule ? { at: timeOf(schedule.at) } : schedule
  return { ...rest, schedule: plain, next: timeOf(next), ...toBytesFields('data', data) }
}

function toRunJson ({ tick, state, attempt, startedAt, endedAt, error }: Run): object {
  return { tick: timeOf(tick), state, attempt, startedAt: timeOf(startedAt), endedAt: timeOf(endedAt), error }
}

/** Another program may have written a time that no Date can represent. */
const timeOf = (date: Date | undefined): string | undefined => {
  return date === undefined || Number.isNaN(date.getTime()) ? undefined : date.toISOString()
}

/** Returns the name of the job that a call changes. Throws NotAuthorizedError if the caller may not change it. */
function jobToChange (call: NamespaceCall): string {
  const name = call.params.text('name')
  checkMayWrite(call, jobKey(name), `change the job "${name}"`)
  return name
}

const ACTIONS = {
  pause: 'Start no more runs of a job',
  resume: 'End the pause of a job',
  rewind: 'Let a job go on from now, after a clock was ahead'
}

export const cronEndpoints: readonly Endpoint[] = [
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/cron',
    tag,
    summary: 'List jobs',
    answers: { 200: { description: 'All jobs', body: z.object({ jobs: z.array(job) }) } },
    handle: async call => await jsonList(call, 'jobs', async function * (client) {
      for await (const { jobs, more } of Cron.pagesOf(client.cron as Cron, call.signal)) yield { items: jobs.map(toJobJson), more }
    })
  }),
  namespaceEndpoint({
    method: 'GET',
    path: '/v1/cron/{name}',
    tag,
    summary: 'Read a job and its runs',
    query: z.strictObject({ runs: queryNumber(0, 10_000).optional().describe('Maximum number of runs. Default: all that the job keeps') }),
    answers: { 200: { description: 'The job', body: job.extend({ runs: z.array(run).describe('Newest first') }) } },
    handle: async ({ client, params, query, signal }) => {
      const name = params.text('name')
      const found = await client.cron.get(name, { signal })
      if (found === undefined) throw new NotFoundError(`There is no job "${name}"`)
      const runs = query.runs === 0 ? [] : await client.cron.history(name, { limit: query.runs, signal })
      return { ...toJobJson(found), runs: runs.map(toRunJson) }
    }
  }),
  namespaceEndpoint({
    method: 'PUT',
    path: '/v1/cron/{name}',
    tag,
    summary: 'Add a job, or change it. null removes an option. Programs run the job with cron.run or "raftmesh cron run"',
    body: changes,
    mayCreate: true,
    answers: { 200: { description: 'The job as it is now', body: job } },
    handle: async call => {
      const { client, body, signal } = call
      const { schedule, data, dataBase64, ...rest } = body
      const bytes = optionalBytes({ data: data ?? undefined, dataBase64: dataBase64 ?? undefined }, 'data')
      const job = { ...rest, name: jobToChange(call), schedule, data: bytes ?? (data === null || dataBase64 === null ? null : undefined) }
      const { name, ...given } = job
      const subject = `The job "${name}"`
      const mustExist = await checkExistence(call.request, subject, async () => await client.cron.get(name, { signal }) !== undefined)
      if (mustExist === undefined) return toJobJson(await client.cron.add(job, { ifExists: 'update', signal }))
      try {
        return toJobJson(await (mustExist ? client.cron.update(name, given, { signal }) : client.cron.add(job, { signal })))
      } catch (error) {
        // The job was added or removed after the look.
        throw error instanceof (mustExist ? NotFoundError : ConflictError) ? failedExistence(subject, !mustExist) : error
      }
    }
  }),
  namespaceEndpoint({
    method: 'DELETE',
    path: '/v1/cron/{name}',
    tag,
    summary: 'Remove a job and its history',
    answers: { 204: { description: 'The job is removed' } },
    handle: async ({ client, params, signal }) => {
      await client.cron.remove(params.text('name'), { signal })
      return noContent()
    }
  }),
  namespaceEndpoint({
    method: 'POST',
    path: '/v1/cron/{name}/trigger',
    tag,
    summary: 'Run a job now, in addition to its schedule',
    query: z.strictObject({ whilePaused: queryFlag.optional().describe('Also run a paused job, which stays paused') }),
    answers: { 202: { description: 'The run, which waits for a worker', body: run } },
    handle: async call => {
      return json(toRunJson(await call.client.cron.trigger(jobToChange(call), { ...call.query, signal: call.signal })), 202)
    }
  }),
  ...(['pause', 'resume', 'rewind'] as const).map(action => namespaceEndpoint({
    method: 'POST',
    path: `/v1/cron/{name}/${action}`,
    tag,
    summary: ACTIONS[action],
    answers: { 200: { description: 'The job as it is now', body: job } },
    handle: async call => toJobJson(await call.client.cron[action](jobToChange(call), { signal: call.signal }))
  }))
]
