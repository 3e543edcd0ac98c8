import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { CompactedError, ConflictError, InvalidArgumentError, NotFoundError, TooLargeError } from '../../../src/errors.js'
import { followRows, scanThenWatch } from '../../../src/recipes/shared/follow-rows.js'
import { newDefinition } from '../../../src/recipes/cron/job.js'
import { plan } from '../../../src/recipes/cron/plan.js'
import { encode, toDeleteRange } from '../../../src/requests/handle/kv-operations.js'
import { job, led, takes } from './support.js'
import type { Plan, SeenRun } from '../../../src/recipes/cron/plan.js'
import type { NewJob, RunState } from '../../../src/recipes/cron/types.js'
import type { WatchOptions } from '../../../src/recipes/key-value.js'
import type { RecipeContext } from '../../../src/recipes/shared/context.js'
import type { Led } from './support.js'

let { world, leader, scheduler } = {} as Led
beforeEach(() => { ({ world, leader, scheduler } = led()) })
afterEach(async () => {
  await scheduler.stop()
  world.close()
})

const states = async (): Promise<RunState[]> => (await world.run(leader.cron.history('j'))).map(({ state }) => state).reverse()
const steps = (): number[] => world.ticks().map(tick => (tick - start) / 1_000)
let start = 0
async function add (changes: Partial<NewJob> = {}): Promise<void> {
  await world.run(leader.cron.add(job(changes)))
  start = await world.start('j')
}

describe('jobs', () => {
  it('can be added, read, changed at a version, and removed', async () => {
    const { cron } = world.client()
    const added = await world.run(cron.add(job({ schedule: '*/5 * * * * *', timeZone: 'Europe/Berlin', data: 'x', timeout: 9 })))
    expect(added).toMatchObject({ name: 'j', schedule: '*/5 * * * * *', timeZone: 'Europe/Berlin', missed: 'skip', overlap: 'skip', paused: false, version: 1, timeout: 9 })
    const at = await world.start('j')
    expect(await world.run(cron.get('j'))).toEqual({ ...added, decidedUpTo: new Date(at) })
    await expect(world.run(cron.add(job()))).rejects.toThrow(ConflictError)
    const changed = await world.run(cron.update('j', { missed: 'all', retries: { max: 1 } }, { version: 1 }))
    expect(changed).toMatchObject({ schedule: '*/5 * * * * *', missed: 'all', retries: { max: 1, backoff: 1_000 }, version: 2, data: added.data, timeout: 9 })
    await expect(world.run(cron.update('j', { missed: 'once' }, { version: 1 }))).rejects.toThrow(/version 2, not 1/)
    await expect(world.run(cron.remove('j', { version: 1 }))).rejects.toThrow(ConflictError)
    await world.run(cron.add(job({ name: 'a/b' })))
    expect((await world.run(cron.list())).map(({ name }) => name)).toEqual(['a/b', 'j'])
    await world.run(cron.remove('j'))
    await world.run(cron.remove('a/b', { version: 1 }))
    expect(world.group.keys('\0cron/')).toEqual([])
    expect(await world.run(cron.get('j'))).toBeUndefined()
    for (const gone of [() => cron.remove('j'), () => cron.pause('j'), () => cron.update('j', {})]) await expect(world.run<unknown>(gone())).rejects.toThrow(NotFoundError)
  })

  it('are not changed when several processes add the same definition', async () => {
    const nodes = [world.client(), world.client(), world.client()]
    const declared = job({ schedule: '0 0 3 * * *', data: 'x' })
    const added = await world.run(Promise.all(nodes.map(async ({ cron }) => await cron.add(declared, { ifExists: 'update' }))))
    expect(added.map(({ version }) => version)).toEqual([1, 1, 1])
  })

  it('are updated or kept by add if they exist', async () => {
    const { cron } = world.client()
    await world.run(cron.add(job({ grace: 5_000 })))
    await world.run(cron.pause('j'))
    expect(await world.run(cron.add(job({ missed: 'all' }), { ifExists: 'keep' }))).toMatchObject({ missed: 'skip', version: 2 })
    expect(await world.run(cron.add(job({ missed: 'all' }), { ifExists: 'update' }))).toMatchObject({ missed: 'all', grace: 5_000, paused: true, version: 3 })
    await expect(world.run(cron.add(job(), { ifExists: 'overwrite' as 'keep' }))).rejects.toThrow(/"update" or "keep"/)
  })

  it('are added even if they are removed between the two steps of add', async () => {
    const client = world.client()
    await world.run(client.cron.add(job()))
    await world.run(client.cron.pause('j'))
    const looks: string[] = []
    client.failing = type => {
      if (type === 'row' && looks.push(type) === 1) world.group.apply(encode(toDeleteRange({ prefix: '\0cron/' })))
      return false
    }
    expect(await world.run(client.cron.add(job(), { ifExists: 'keep' }))).toMatchObject({ paused: false, version: 3 })
    expect(looks).not.toEqual([])
  })

  it('are not added over invalid rows', async () => {
    const client = world.client()
    await world.run(client.set('\0cron/job/j', 'not json'))
    await expect(world.run(client.cron.add(job(), { ifExists: 'update' }))).rejects.toThrow(/cannot be read: remove it first/)
  })

  it('are listed without invalid rows, which can be removed', async () => {
    const writer = world.client()
    const { cron } = writer
    await world.run(cron.add(job()))
    const garbage = ['not json', '{}', '{"schedule":{"cron":"often","timeZone":"UTC"}}', '{"schedule":{"every":"x","from":1},"delivery":"at-most-once"}']
    for (const [i, value] of garbage.entries()) {
      await world.run(writer.set(`\0cron/job/bad${i}`, value))
      await world.run(writer.set(`\0cron/progress/bad${i}`, '{"cursor":1,"skipped":0}'))
    }
    await world.run(cron.add(job({ name: 'lost' })))
    await world.run(writer.set('\0cron/progress/lost', '{"cursor":"x"}'))
    expect((await world.run(cron.list())).map(({ name }) => name)).toEqual(['j'])
    for (const name of ['lost', ...garbage.map((_, i) => `bad${i}`)]) {
      expect(await world.run(cron.get(name))).toBeUndefined()
      await world.run(cron.remove(name))
    }
    expect(world.group.keys('\0cron/')).toHaveLength(2)
  })

  it('are refused if an option is invalid', async () => {
    const wrong: unknown[] = [
      { name: '' }, { name: 'a\0b' }, { delivery: undefined }, { delivery: 'twice' }, { schedule: 'often' }, { schedule: { every: 5 } },
      { schedule: { every: 1_000, at: 5 } }, { schedule: { at: NaN } },
      { schedule: '0 0 31 2 *' }, { timeZone: 'Mars/Phobos', schedule: '* * * * *' }, { timeZone: 'Europe/Berlin' }, { timeZone: 'UTC', schedule: { at: 5 } },
      { missed: 'some' }, { overlap: 'no' }, { retries: { tries: 3 } }, { history: -1 }, { grace: 0 }, { data: 7 }, { every: 5 }
    ]
    for (const changes of wrong) await expect(world.run(leader.cron.add(job(changes as NewJob))), JSON.stringify(changes)).rejects.toThrow(InvalidArgumentError)
    await expect(leader.cron.add(job({ data: new Uint8Array(65_537) }))).rejects.toThrow(TooLargeError)
    await expect(leader.cron.run('j', () => {}, { concurrency: 0 })).rejects.toThrow(InvalidArgumentError)
    expect(world.group.keys('\0cron/')).toEqual([])
  })

  it('are not changed if a new option is invalid', async () => {
    await world.run(leader.cron.add(job({ schedule: '* * * * *', timeZone: 'Europe/Berlin' })))
    for (const changes of [{ schedule: '0 0 31 2 *' }, { schedule: { every: 5_000 }, timeZone: 'UTC' }, { timeZone: 'Mars/Phobos' }, { delivery: 'twice' as 'at-most-once' }]) {
      await expect(world.run(leader.cron.update('j', changes))).rejects.toThrow(InvalidArgumentError)
    }
    expect(await world.run(leader.cron.get('j'))).toMatchObject({ schedule: '* * * * *', version: 1 })
    // A time zone belongs to a cron expression, and is removed with it.
    await world.run(leader.cron.update('j', { schedule: { every: 5_000 } }))
    await expect(world.run(leader.cron.update('j', { timeZone: 'Europe/Berlin' }))).rejects.toThrow(InvalidArgumentError)
    expect(await world.run(leader.cron.update('j', { schedule: '@daily', timeZone: 'Asia/Tokyo' }))).toMatchObject({ schedule: '@daily', timeZone: 'Asia/Tokyo' })
  })
})

describe('runs', () => {
  it('start at their times, once each, with increasing tokens and the data of the job', async () => {
    const seen: string[] = []
    await add({ data: 'hello' })
    await world.run(world.work(world.client(), 'j', ({ data }) => { seen.push(Buffer.from(data).toString()) }))
    await world.run(world.work(world.client(), 'j'))
    await world.advance(61_000)
    expect(steps()).toEqual([10, 20, 30, 40, 50, 60])
    const tokens = world.calls.map(({ token }) => token)
    expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b))
    expect(await states()).toEqual(Array(6).fill('done'))
    expect(new Set(seen)).toEqual(new Set(['hello']))
  })

  it('are distributed over the workers', async () => {
    const counts = [0, 0, 0]
    await add()
    for (const i of counts.keys()) await world.run(world.work(world.client(), 'j', () => { counts[i] = (counts[i] ?? 0) + 1 }))
    await world.advance(600_500)
    expect(counts.reduce((a, b) => a + b)).toBe(60)
    expect(Math.min(...counts)).toBeGreaterThan(5)
  })

  it('of a single time start once, even if that time has just passed', async () => {
    await world.run(world.work(world.client(), 'j'))
    const at = world.clock.wall() - 5_000
    await world.run(leader.cron.add(job({ schedule: { at } })))
    await world.advance(100_000)
    expect(world.ticks()).toEqual([at])
    expect((await world.run(leader.cron.get('j')))?.next).toBeUndefined()
  })

  it('stay in the history up to its limit', async () => {
    await add({ history: 3 })
    await world.run(world.work(world.client(), 'j'))
    await world.advance(300_500)
    // The history is trimmed with the next claim.
    expect(world.group.keys('\0cron/run/')).toHaveLength(4)
    expect((await world.run(leader.cron.history('j', { limit: 2 }))).map(({ tick }) => (tick.getTime() - start) / 1_000)).toEqual([300, 290])
  })

  it('do not start while the job is paused, and are not repeated later', async () => {
    await add({ missed: 'all' })
    await world.run(world.work(world.client(), 'j'))
    await world.advance(20_500)
    expect((await world.run(leader.cron.pause('j'))).next).toBeUndefined()
    await world.advance(100_000)
    await world.run(leader.cron.resume('j'))
    await world.advance(20_000)
    expect(steps()).toEqual([10, 20, 130, 140])
  })

  it('are aborted when their job is removed, and do not appear in a new job of that name', async () => {
    let told: unknown
    await add()
    const client = world.client()
    await world.run(world.work(client, 'j', async ({ signal }) => { await takes(client, 50_000, signal).catch((error: unknown) => { told = error }) }))
    await world.until(() => world.calls.length === 1)
    await world.run(leader.cron.remove('j'))
    await world.until(() => told !== undefined)
    expect(told).toBeInstanceOf(ConflictError)
    await add()
    expect(await states()).toEqual([])
    await world.advance(11_000)
    expect(world.calls).toHaveLength(2)
  })

  it('fail if their handler throws, or are retried after growing pauses', async () => {
    const client = world.client()
    await add({ overlap: 'queue', schedule: { every: 100_000 } })
    await world.run(world.work(client, 'j', () => { throw new Error('no luck') }))
    await world.advance(100_500)
    expect(await world.run(leader.cron.history('j'))).toMatchObject([{ state: 'failed', attempt: 1, error: 'no luck' }])
    await world.run(leader.cron.update('j', { delivery: 'at-least-once', retries: { max: 3, backoff: 2_000, maxBackoff: 5_000 } }))
    world.calls.length = 0
    await world.advance(115_000)
    expect(world.calls.map(({ attempt }) => attempt)).toEqual([1, 2, 3, 4])
    const pauses = world.calls.map(({ beganAt }, i) => beganAt - (world.calls[i - 1]?.beganAt ?? beganAt)).slice(1)
    for (const [i, least] of [2_000, 4_000, 5_000].entries()) {
      expect(pauses[i]).toBeGreaterThanOrEqual(least)
      expect(pauses[i]).toBeLessThan(least + 500)
    }
    expect(await states()).toEqual(['failed', 'failed'])
  })

  it('are aborted and fail after their timeout', async () => {
    const client = world.client()
    await add({ timeout: 3_000 })
    await world.run(world.work(client, 'j', async ({ signal }) => { await takes(client, 60_000, signal) }))
    await world.advance(15_000)
    expect(await world.run(leader.cron.history('j'))).toMatchObject([{ state: 'failed', error: 'it took more than 3000 ms' }])
  })
})

describe('ticks that are due while an earlier run has not ended', () => {
  const slow = async (overlap: NewJob['overlap'], concurrency = 1): Promise<void> => {
    const client = world.client()
    await add({ overlap })
    await world.run(world.work(client, 'j', async () => { await takes(client, 25_000) }, { concurrency }))
    await world.advance(81_000)
  }

  it('skip: are skipped and counted', async () => {
    await slow('skip')
    expect(steps()).toEqual([10, 40, 70])
    expect((await world.run(leader.cron.get('j')))?.skipped).toBe(5)
  })

  it('queue: wait for their turn', async () => {
    await slow('queue', 5)
    expect(steps()).toEqual([10, 20, 30])
    expect((await states()).filter(state => state === 'waiting')).toHaveLength(5)
  })

  it('allow: run at the same time if there is a free worker', async () => {
    await slow('allow', 2)
    expect(steps()).toEqual([10, 20, 30, 40, 50, 60])
    await world.run(leader.cron.remove('j'))
    world.calls.length = 0
    await slow('allow', 5)
    expect(steps()).toEqual([10, 20, 30, 40, 50, 60, 70, 80])
  })
})

describe('missed ticks', () => {
  const outage = async (changes: Partial<NewJob>, ms: number): Promise<number[]> => {
    await add({ overlap: 'queue', ...changes })
    await world.run(world.work(world.client(), 'j'))
    await world.advance(10_500)
    await scheduler.stop()
    await world.advance(ms)
    const next = world.scheduler(world.client())
    next.start()
    await world.advance(3_000)
    await next.stop()
    return steps()
  }

  it('skip: only the last one is run, if it is not too late', async () => { expect(await outage({}, 45_000)).toEqual([10, 50]) })
  it('skip: none is run if the last one is too late', async () => { expect(await outage({ grace: 5_000 }, 45_000)).toEqual([10]) })
  it('once: the last one is run, however late it is', async () => { expect(await outage({ missed: 'once', grace: 1 }, 45_000)).toEqual([10, 50]) })
  it('all: each one is run, in order', async () => { expect(await outage({ missed: 'all' }, 45_000)).toEqual([10, 20, 30, 40, 50]) })
  it('all: only the last 100 are run', async () => {
    await outage({ missed: 'all' }, 3_600_000)
    await world.advance(10_000)
    expect(world.group.keys('\0cron/run/')).toHaveLength(21 + 100 - world.calls.length + 1)
  })
  it('are run when the first worker subscribes', async () => {
    await add({ missed: 'all' })
    await world.advance(35_000)
    expect(world.group.keys('\0cron/run/')).toEqual([])
    await world.run(world.work(world.client(), 'j'))
    await world.advance(3_000)
    expect(steps()).toEqual([10, 20, 30])
  })
})

describe('a wall clock that is changed', () => {
  it('backwards repeats no tick', async () => {
    await add()
    await world.run(world.work(world.client(), 'j'))
    await world.advance(30_500)
    world.wallOffset = -25_000
    await world.advance(60_000)
    expect(steps()).toEqual([10, 20, 30, 40, 50, 60])
  })

  it('forwards has the effect of an outage, within seconds', async () => {
    await add({ schedule: { every: 3_600_000 }, missed: 'all' })
    await world.run(world.work(world.client(), 'j'))
    await world.advance(1_000)
    world.wallOffset = 3 * 3_600_000
    await world.advance(15_000)
    expect(steps()).toEqual([3_600, 7_200, 10_800])
  })
})

describe('a worker', () => {
  it('that closes finishes its runs and takes no more', async () => {
    const client = world.client()
    await add({ overlap: 'allow' })
    const subscription = await world.run(world.work(client, 'j', async () => { await takes(client, 15_000) }))
    await world.until(() => world.calls.length === 1)
    await world.run(subscription.close())
    expect(world.calls[0]?.endedAt).toBeDefined()
    expect(await states()).toContain('done')
    await world.advance(50_000)
    expect(world.calls).toHaveLength(1)
    expect(world.group.keys('\0cron/worker/')).toEqual([])
    expect(world.group.kv.leases().size).toBe(0)
  })

  it('that is killed loses an at-most-once run', async () => {
    const client = world.client()
    await add()
    await world.run(world.work(client, 'j', async () => { await takes(client, 60_000) }))
    await world.until(() => world.calls.length === 1)
    client.process.kill()
    await world.run(world.work(world.client(), 'j'))
    await world.advance(20_000)
    expect((await states())[0]).toBe('lost')
    expect(steps().filter(step => step === 10)).toHaveLength(1)
  })

  it('that is killed has its at-least-once run repeated with a higher token', async () => {
    const client = world.client()
    await add({ delivery: 'at-least-once', schedule: { every: 100_000 } })
    await world.run(world.work(client, 'j', async () => { await takes(client, 60_000) }))
    await world.until(() => world.calls.length === 1)
    client.process.kill()
    await world.run(world.work(world.client(), 'j'))
    await world.advance(20_000)
    expect(world.calls).toMatchObject([{ attempt: 1 }, { attempt: 2 }])
    expect(world.calls[1]?.token).toBeGreaterThan(world.calls[0]?.token ?? Infinity)
    expect(await states()).toEqual(['done'])
  })

  for (const delivery of ['at-most-once', 'at-least-once'] as const) {
    it(`that is paused between the claim and the call leaves the run to another worker: ${delivery}`, async () => {
      const client = world.client()
      await add({ delivery, schedule: { every: 100_000 } })
      await world.run(world.work(client, 'j'))
      // From now on, its writes are lost.
      client.sent.clear()
      client.fate = what => what === 'txn' ? 'lost' : 'done'
      await world.until(() => client.sent.get('txn') === 1)
      client.process.pause()
      await world.run(world.work(world.client(), 'j'))
      await world.advance(20_000)
      expect(world.calls).toMatchObject([{ attempt: 1 }])
      client.fate = () => 'done'
      client.process.resume()
      await world.advance(30_000)
      expect(world.calls).toHaveLength(1)
      expect(await states()).toEqual(['done'])
    })
  }

  it('returns with a new lease after a long pause', async () => {
    const client = world.client()
    await add()
    await world.run(world.work(client, 'j'))
    client.process.pause()
    await world.advance(35_000)
    expect(world.group.keys('\0cron/worker/')).toEqual([])
    client.process.resume()
    await world.advance(30_000)
    expect(world.group.keys('\0cron/worker/')).toHaveLength(1)
    expect(world.calls.length).toBeGreaterThan(1)
  })
})

describe('one of several schedulers', () => {
  it('cannot start a second run if it does not know of the first one', async () => {
    const worker = world.client()
    const deaf = world.client()
    const second = world.scheduler(deaf)
    second.start()
    await add({ overlap: 'skip' })
    await world.run(world.work(worker, 'j', async () => { await takes(worker, 60_000) }, { concurrency: 5 }))
    await world.advance(1_000)
    deaf.failing = type => type === 'changes'
    // Let the running poll end.
    await world.advance(6_000)
    deaf.fate = () => 'refused'
    await world.until(() => world.calls.length === 1)
    await scheduler.stop()
    await world.advance(5_000)
    deaf.fate = () => 'done'
    await world.advance(30_000)
    expect(deaf.sent.get('txn')).toBeGreaterThan(1)
    expect(steps()).toEqual([10])
    await second.stop()
  })

  it('knows all jobs after a restart, even if a read from before the restart ends later', async () => {
    await add()
    await world.run(world.work(world.client(), 'j'))
    await scheduler.stop()
    const scan = leader.scan.bind(leader)
    let looks = 0
    // Ignore the signal, like a member that reads its own state to the end.
    leader.scan = async options => {
      const page = await scan({ ...options, signal: undefined })
      if (looks++ === 0) await takes(leader, 3_000)
      return page
    }
    scheduler.start()
    await world.advance(1_000)
    const stopped = scheduler.stop()
    scheduler.start()
    await world.advance(60_000)
    await world.run(stopped)
    expect(steps()).toEqual([10, 20, 30, 40, 50, 60])
  })

  it('writes nothing for a job that was removed meanwhile', async () => {
    await add()
    await world.run(world.work(world.client(), 'j'))
    leader.fate = what => what === 'txn' ? 'late' : 'done'
    const sent = leader.sent.get('txn') ?? 0
    await world.until(() => (leader.sent.get('txn') ?? 0) > sent)
    await scheduler.stop()
    await world.run(world.client().cron.remove('j'))
    await world.advance(5_000)
    expect(world.group.keys('\0cron/').filter(key => !key.startsWith('\0cron/worker/'))).toEqual([])
  })
})

describe('following rows', () => {
  it('starts at the lowest revision of all pages, because they may come from different members', async () => {
    const stop = new AbortController()
    const pages = [{ rows: [], revision: 100, age: 0, next: Uint8Array.of(1) }, { rows: [], revision: 50, age: 0, next: Uint8Array.of(2) }, { rows: [], revision: 70, age: 0, next: undefined }]
    const asked: unknown[] = []
    const kv = {
      scan: async () => pages.shift(),
      watch: async ({ revision }: WatchOptions) => {
        asked.push(revision)
        stop.abort(new Error('enough'))
        throw stop.signal.reason
      }
    }
    const followed = followRows({ kv, clock: world.clock } as unknown as RecipeContext, 'p', stop.signal, { onReset: () => {}, onChange: () => {}, onCaughtUp: () => {} })
    await expect(followed).rejects.toThrow('enough')
    expect(asked).toEqual([51])
  })

  it('reads the newest rows after a gap, because its own member may stay behind', async () => {
    const kv = {
      scan: async ({ consistency }: { consistency: string }) => ({ rows: [], revision: consistency === 'stale' ? 5 : 90 }),
      watch: async ({ revision = 0 }: WatchOptions) => { throw revision <= 50 ? new CompactedError('gone', 50) : new Error(`watches from ${revision}`) }
    }
    const followed = followRows({ kv, clock: world.clock } as unknown as RecipeContext, 'p', new AbortController().signal, { onChange: () => {} })
    await expect(world.run(followed)).rejects.toThrow('watches from 91')
  })

  it('does not take a row of a later page back to an older value', async () => {
    const key = Uint8Array.of(2)
    const pages = [{ rows: [], revision: 5, next: Uint8Array.of(1) }, { rows: [{ key, modRevision: 7 }], revision: 7 }]
    const batches = [[6, 7, 8].map(revision => ({ key, revision }))]
    const watch = { nextBatch: async () => batches.shift() ?? await Promise.reject(new Error('enough')), [Symbol.asyncDispose]: async () => {} }
    const kv = { scan: async () => pages.shift(), watch: async () => watch } as unknown as RecipeContext['kv']
    const seen: number[] = []
    const followed = scanThenWatch(kv, { prefix: 'p', signal: new AbortController().signal }, { onChange: (_key, _row, revision) => { seen.push(revision) } })
    await expect(followed).rejects.toThrow('enough')
    expect(seen).toEqual([7, 8])
  })
})

describe('a plan', () => {
  it('moves the claims of a leaving worker to another one, but not its running handlers', () => {
    const at = <T>(record: T): { record: T, revision: number, version: number } => ({ record, revision: 1, version: 1 })
    const run = (tick: number, state: RunState): [number, SeenRun] => [tick, { ...at({ state, failures: 0, losses: 0, worker: 7, job: 1, claimedAt: 0 }), seenAt: 0 }]
    const definition = newDefinition({ name: 'j', schedule: { at: 5 }, delivery: 'at-most-once', overlap: 'allow' }, 0)
    const of = (concurrency: number): Plan => plan({
      job: at(definition), ticks: { next: () => undefined }, progress: at({ cursor: 10, skipped: 0 }), runs: new Map([run(1, 'running'), run(2, 'claimed')]),
      workers: new Map([[7, at({ concurrency })], [8, at({ concurrency: 1 })]])
    }, { wall: 20, now: 20, random: () => 0 })
    expect([...of(0).runs]).toEqual([[2, expect.objectContaining({ state: 'claimed', worker: 8 })]])
    expect([...of(0).gone]).toEqual([])
    expect([...of(2).runs]).toEqual([])
  })
})
