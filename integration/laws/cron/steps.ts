import * as fc from 'fast-check'
import { often, someOf, step } from '../support/steps.js'
import { changed, Life, PERIODS, SLACK } from './life.js'
import { checkAccounts, checkHistory, checkOptions, checkTicksOfRuns } from './oracle.js'
import type { Ledger } from './ledger.js'
import type { Changes, Options, Schedule } from './life.js'
import type { Run } from '../../../src/index.js'
import type { Step } from '../support/steps.js'
import type { World } from '../support/world.js'

const name = fc.constantFrom('a', 'a', 'a', 'b')
const delivery = fc.constantFrom('at-least-once', 'at-least-once', 'at-most-once')
const schedule = fc.oneof(
  fc.record({ schedule: fc.constantFrom(...Object.keys(PERIODS)), timeZone: fc.constantFrom(undefined, 'Europe/Berlin') }),
  fc.record({ schedule: fc.record({ every: fc.constantFrom(3_000, 20_000, 600_000) }) }),
  fc.record({ schedule: fc.record({ inMs: fc.constantFrom(-40_000, -500, 1_500, 8_000, 100_000) }) })
)
const retries = { max: fc.nat(3), backoff: fc.constantFrom(300, 4_000, 70_000, 600_000), maxBackoff: fc.constantFrom(2_000, 900_000) }
const options = {
  missed: fc.constantFrom('skip', 'once', 'all'),
  grace: fc.constantFrom(1_000, 300_000),
  overlap: fc.constantFrom('skip', 'queue', 'allow'),
  retries: fc.oneof(someOf(retries), fc.record({ backoff: retries.backoff })),
  maxExpiries: fc.nat(2),
  timeout: fc.constantFrom(1_000, 30_000),
  history: fc.constantFrom(0, 3, 500, 500),
  paused: fc.constantFrom(false, false, true)
}
const removals = someOf({ missed: fc.constant(null), overlap: fc.constant(null), retries: fc.constant(null), timeout: fc.constant(null) })
export const work = fc.record({
  name,
  program: fc.nat(1),
  isJson: fc.boolean(),
  ms: fc.constantFrom(0, 0, 700, 5_000, 40_000),
  failsUpTo: fc.constantFrom(0, 1, 1, 100),
  options: someOf({ concurrency: fc.constantFrom(1, 3), ttl: fc.constantFrom(4_000, 12_000) })
})
export const job = fc.record({ delivery, schedule, options: someOf(options) })
const downMs = fc.constantFrom(0, 20_000, 200_000, 2 * 3_600_000)

type Drawn<A> = A extends fc.Arbitrary<infer T> ? T : never
type DrawnSchedule = Drawn<typeof schedule>
const timed = ({ schedule, ...zone }: DrawnSchedule): { schedule: Schedule } =>
  ({ ...zone, schedule: typeof schedule === 'object' && 'inMs' in schedule ? { at: Math.floor(Date.now()) + schedule.inMs } : schedule })

/** A step for a job that exists. */
function jobStep<T> (
  title: string, drawn: fc.Arbitrary<T>, run: (life: Life, world: World, drawn: T, ledger: Ledger) => Promise<unknown>
): fc.Arbitrary<Step<Ledger>> {
  return step(title, fc.tuple(name, drawn), async (ledger: Ledger, world, [name, value]) => {
    await run(ledger.jobs.get(name) as Life, world, value, ledger)
  }, (ledger, [name]) => ledger.jobs.has(name))
}

/** The time zone changes no tick here, so the ledger leaves it out. */
const withoutZone = <T extends object>({ timeZone: _, ...rest }: T & { timeZone?: unknown }): T => rest as T

async function add (ledger: Ledger, world: World, name: string, given: Options, ifExists?: 'replace' | 'update' | 'keep'): Promise<void> {
  const old = ledger.jobs.get(name)
  const life = old ?? new Life(name, String(ledger.lives.size))
  const call = async (): ReturnType<typeof cron.add> => await cron.add({ ...given, name, data: life.id }, { ifExists })
  const { cron } = world.handle()
  if (old !== undefined && ifExists === undefined) {
    const error = await call().catch((error: unknown) => error)
    return world.check('nothing vanishes', error instanceof world.raftmesh.ConflictError, `a second add of ${name} is not refused`)
  }
  ledger.lives.set(life.id, life)
  ledger.jobs.set(name, life)
  life.hasFaults ||= ledger.cut !== undefined
  const own = withoutZone(given)
  const after = { keep: () => life.options, update: () => changed(life.options, own), replace: () => ({ paused: life.options.paused ?? false, ...own }) }
  checkOptions(world, life, await life.write(old === undefined || ifExists === undefined ? own : after[ifExists](), call))
}

export async function addDrawn (
  ledger: Ledger, world: World, name: string, { delivery, schedule, options }: Drawn<typeof job>, ifExists?: 'replace' | 'update' | 'keep'
): Promise<void> {
  await add(ledger, world, name, { ...options, ...timed(schedule), delivery }, ifExists)
}

async function update (life: Life, world: World, changes: Changes, isGuarded = false): Promise<void> {
  const { cron } = world.handle()
  const guard = isGuarded ? { version: (await cron.get(life.name))?.version } : {}
  checkOptions(world, life, await life.write(changed(life.options, withoutZone(changes)), async () => await cron.update(life.name, changes, guard)))
}

async function remove (life: Life, world: World, ledger: Ledger): Promise<void> {
  await world.handle().cron.remove(life.name)
  ledger.jobs.delete(life.name)
  checkTicksOfRuns(world, life)
}

async function trigger (life: Life, world: World, options: { whilePaused?: boolean }): Promise<void> {
  // The run may begin before the call returns.
  const entry = { tick: NaN, whilePaused: options.whilePaused === true }
  life.triggers.push(entry)
  try {
    entry.tick = (await world.handle().cron.trigger(life.name, options)).tick.getTime()
  } catch (error) {
    if (!(error instanceof world.raftmesh.ConflictError)) throw error
    life.triggers.pop()
  }
}

async function history (life: Life, world: World, options: { limit?: number } = {}): Promise<Run[]> {
  const handled = new Set(life.calls.map(({ tick }) => tick)).size
  const runs = await world.handle().cron.history(life.name, options)
  checkHistory(world, life, runs, handled, options.limit)
  return runs
}

async function resume (life: Life, world: World): Promise<void> {
  await life.write({ ...life.options, paused: false }, async () => await world.handle().cron.resume(life.name))
}

/** Gives a job a worker, ends its pause, and checks that it has decided all its ticks. */
export async function settle (life: Life, world: World, ledger: Ledger): Promise<void> {
  const { cron } = world.handle()
  const worker = await ledger.startWorker({ name: life.name, program: 0, ms: 0, failsUpTo: 0, options: {} })
  await resume(life, world)
  await world.sleep(6 * SLACK)
  // The two calls agree only if the job has decided nothing between them.
  for (let isStill = false; !isStill;) {
    const since = Date.now()
    const [before, runs, job] = [await cron.get(life.name), await history(life, world), await cron.get(life.name)]
    if (job === undefined) return world.check('nothing vanishes', false, `the job ${life.name} is gone`)
    isStill = before?.skipped === job.skipped
    if (isStill) checkAccounts(world, life, job, runs, since)
  }
  checkTicksOfRuns(world, life)
  ledger.workers = ledger.workers.filter(other => other !== worker)
  await worker.subscription?.close()
}

export const steps: Array<fc.Arbitrary<Step<Ledger>>> = [
  ...often(2, step('add', fc.tuple(name, job, fc.constantFrom(undefined, 'replace', 'replace', 'update', 'keep')),
    async (ledger: Ledger, world, drawn) => { await addDrawn(ledger, world, ...drawn) })),
  jobStep('update', fc.tuple(someOf({ ...options, delivery }), fc.boolean()), async (life, world, [changes, isGuarded]) => {
    await update(life, world, changes, isGuarded)
  }),
  jobStep('remove options', removals, async (life, world, changes) => { await update(life, world, changes) }),
  jobStep('reschedule', schedule, async (life, world, drawn) => { await update(life, world, timed(drawn)) }),
  jobStep('pause', fc.constant({}), async (life, world) => {
    await life.write({ ...life.options, paused: true }, async () => await world.handle().cron.pause(life.name))
  }),
  jobStep('resume', fc.constant({}), resume),
  jobStep('rewind', fc.constant({}), async (life, world) => await world.handle().cron.rewind(life.name)),
  ...often(2, jobStep('trigger', someOf({ whilePaused: fc.boolean() }), trigger)),
  jobStep('remove', fc.boolean(), async (life, world, addsAgain, ledger) => {
    await remove(life, world, ledger)
    if (addsAgain) await add(ledger, world, life.name, life.options)
  }),
  jobStep('through the JSON view', fc.constantFrom('add', 'update', 'pause', 'resume', 'rewind', 'get', 'list'), async (life, world, call) => {
    const { cron } = world.handle().json<number>()
    const { name, options } = life
    const data = Number(life.id)
    const job = await life.write({ ...options, ...(call === 'pause' || call === 'resume') && { paused: call === 'pause' } }, {
      add: async () => await cron.add({ ...options, name, data }, { ifExists: 'update' }),
      update: async () => await cron.update(name, { data }),
      pause: async () => await cron.pause(name),
      resume: async () => await cron.resume(name),
      rewind: async () => await cron.rewind(name),
      get: async () => await cron.get(name),
      list: async () => (await cron.list()).find(job => job.name === name)
    }[call])
    checkOptions(world, life, job)
    world.check('same value', job?.data === data, `${name} has the data ${String(job?.data)}, not ${data}`)
  }),
  jobStep('fail and wait', fc.tuple(options.retries, fc.constantFrom(5_000, 75_000)), async (life, world, [retries, ms], ledger) => {
    await update(life, world, { delivery: 'at-least-once', retries })
    await ledger.startWorker({ name: life.name, program: 0, ms: 0, failsUpTo: 1, options: {} })
    await trigger(life, world, { whilePaused: true })
    await world.sleep(ms)
  }),
  jobStep('history', someOf({ limit: fc.constantFrom(1, 30, 10_000) }), history),
  jobStep('settle', fc.constant({}), async (life, world, _, ledger) => { await settle(life, world, ledger) }),
  step('list', fc.constant({}), async (ledger: Ledger, world) => {
    const jobs = await world.handle().cron.list()
    world.check('whole', jobs.length === ledger.jobs.size, `the list has ${jobs.length} of ${ledger.jobs.size} jobs`)
    for (const life of ledger.jobs.values()) checkOptions(world, life, jobs.find(({ name }) => name === life.name))
  }),

  ...often(3, step('run', work, async (ledger: Ledger, _, work) => await ledger.startWorker(work),
    (ledger, { program }) => ledger.workers.length < 3 && (program === 0 || ledger.cut === undefined))),
  step('end a worker', fc.constantFrom('close', 'abort'), async (ledger: Ledger, _, how) => {
    const [worker] = ledger.workers.splice(0, 1)
    if (how === 'close') return void worker.subscription?.close()
    ledger.disturb(other => other === worker)
    worker.abort.abort()
  }, ledger => ledger.workers.length > 0),

  ...often(4, step('wait', fc.constantFrom(300, 2_500, 2_500, 2_500, 9_000, 9_000, 65_000), async (_: Ledger, world, ms) => { await world.sleep(ms) })),
  step('cut off, or reconnect', fc.constant({}), async (ledger: Ledger, world) => {
    if (ledger.cut !== undefined) return ledger.reconnect()
    // The machine may also be the leader, whose loss delays the writes of all workers.
    ledger.disturb(({ work }) => work.program === 1 || world.way !== 'client')
    ledger.cut = world.cutOff(1)
  }),
  step('change the leader', fc.constant({}), async (ledger: Ledger, world) => {
    ledger.disturb(() => false)
    await world.changeLeader()
  }, ledger => ledger.cut === undefined),
  step('restart', downMs, async (ledger: Ledger, world, downMs) => {
    ledger.reconnect()
    ledger.disturb()
    ledger.workers = []
    await world.restart(downMs)
  }),
  step('restore', downMs, async (ledger: Ledger, world, downMs) => {
    // A run after the backup would be repeated.
    await ledger.abortWorkers()
    await world.restore(await world.backup(), downMs)
  })
]
