import { checkObject } from '../../../base/arguments.js'
import { withSummary } from '../../../base/print-as.js'
import { checkFunction } from './json-codec.js'
import type { JsonCodec } from './json-codec.js'
import type { CronApi, Job } from '../../../recipes/cron/types.js'
import type { JsonCron, JsonJob } from '../../../recipes/json-types.js'

const dataOf = (job: string): string => `The data of job "${job}"`

/** Returns the view of scheduled jobs in which their data is JSON. */
export function jsonCron<T, Input> (codec: JsonCodec<T>, cron: CronApi): JsonCron<T, Input> {
  const toJob = async (job: Job): Promise<JsonJob<T>> => await codec.decodeField(job, 'data', dataOf(job.name))
  const toText = async (name: string, data: unknown): Promise<string> => (await codec.encode(data, dataOf(name))).text

  return withSummary('JsonCron', [], {
    remove: cron.remove.bind(cron),
    history: cron.history.bind(cron),
    trigger: cron.trigger.bind(cron),
    add: async (job, options) => await toJob(await cron.add({ ...job, data: await toText(job?.name, job?.data) }, options)),
    update: async (name, changes, options) => {
      checkObject(changes, 'the changes of a job')
      const data = changes?.data === undefined ? undefined : await toText(name, changes.data)
      return await toJob(await cron.update(name, { ...changes, data }, options))
    },
    get: async (name, options) => {
      const job = await cron.get(name, options)
      return job === undefined ? undefined : await toJob(job)
    },
    list: async options => await Promise.all((await cron.list(options)).map(toJob)),
    pause: async (name, options) => await toJob(await cron.pause(name, options)),
    resume: async (name, options) => await toJob(await cron.resume(name, options)),
    rewind: async (name, options) => await toJob(await cron.rewind(name, options)),
    run: async (name, handler, options) => {
      checkFunction(handler, 'The handler of run')
      return await cron.run(name, async run => {
        const data = await codec.decode(run.data, dataOf(name))
        // The run may have ended during an asynchronous check.
        run.signal.throwIfAborted()
        return await handler({ ...run, data })
      }, options)
    }
  })
}
