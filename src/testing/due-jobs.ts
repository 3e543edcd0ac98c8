import { JobStates } from '../recipes/cron/job-states.js'
import { isIdle, plan } from '../recipes/cron/plan.js'
import { encodeRecord, progressKey, ROOT } from '../recipes/cron/rows.js'
import { waitFor } from './wait.js'
import type { JobView } from '../recipes/cron/plan.js'
import type { KeyValue } from '../recipes/key-value.js'
import type { WaitLimits } from './wait.js'

/** Wakes the scheduler for each job that is due, and waits until no job is due or active. */
export async function runDueJobs (kv: KeyValue, limits: WaitLimits): Promise<void> {
  const { signal } = limits
  const woken = new Set<string>()
  await waitFor('Cron jobs are not done', limits, async () => {
    const open = (await readJobs(kv, signal)).filter(([, view]) => isDue(view) || isActive(view))
    for (const [name, { progress }] of open.filter(([name]) => !woken.has(name))) {
      woken.add(name)
      // The scheduler does not notice that the clock was set, but it plans again after every change of a row. If the comparison fails,
      // there was such a change.
      const key = progressKey(name)
      await kv.txn({
        compare: [{ key, modRevision: progress.revision }], then: [{ type: 'set', key, value: encodeRecord(progress.record) }]
      }, { signal })
    }
    if (open.length === 0) return { value: undefined }
    return { missing: `${open.map(([name]) => `"${name}"`).join(', ')}. Check whether a handler waits for a fake timer` }
  })
}

async function readJobs (kv: KeyValue, signal: AbortSignal): Promise<Array<readonly [string, JobView]>> {
  const jobs = new JobStates()
  for await (const row of kv.rows({ prefix: ROOT, signal })) jobs.put(row.key, row, row.modRevision, 0)
  return [...jobs.entries].flatMap(([name, { view }]) => view === undefined ? [] : [[name, view] as const])
}

/** With the same monotonic time as in `readJobs`, the pause before a retry has only just begun. So retries are not due. */
const isDue = (view: JobView): boolean => !isIdle(plan(view, { wall: Date.now(), now: 0, random: Math.random }), view)

const isActive = ({ runs }: JobView): boolean => [...runs.values()].some(({ record }) => ['claimed', 'running'].includes(record.state))
