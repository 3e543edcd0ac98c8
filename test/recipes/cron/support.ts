import { CronScheduler } from '../../../src/recipes/cron/scheduler.js'
import { progressKey } from '../../../src/recipes/cron/rows.js'
import { World } from '../support/world.js'
import { silentLog } from '../../../src/base/log.js'
import { CallOrder } from '../../../src/recipes/shared/call-order.js'
import type { Share } from '../../../src/scheduling/scheduler.js'
import type { Log } from '../../../src/base/log.js'
import type { Answer, Query, QueryType } from '../../../src/requests/protocol/queries.js'
import type { NodePresence } from '../../../src/recipes/cron/scheduler.js'
import type { RecipeContext } from '../../../src/recipes/shared/context.js'
import type { JobProgress, NewJob, RunContext, RunHandler, RunOptions, Subscription } from '../../../src/recipes/cron/types.js'
import type { SimClient } from '../support/client.js'

/** One call of a handler. */
export interface Call { readonly job: string, readonly tick: number, readonly attempt: number, readonly token: number, readonly beganAt: number, endedAt?: number }

/** Resolves after `ms`. Rejects when the signal aborts. */
export async function takes (client: SimClient, ms: number, signal?: AbortSignal): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    const timer = client.process.setTimer(ms, resolve)
    signal?.addEventListener('abort', () => { timer.cancel(); reject(signal.reason) }, { once: true })
  })
}

/** The common start of the tests: a leader with a running scheduler. */
export interface Led { readonly world: CronWorld, readonly leader: SimClient, readonly scheduler: CronScheduler }

export function led (): Led {
  const world = new CronWorld()
  const leader = world.client()
  const scheduler = world.scheduler(leader)
  scheduler.start()
  return { world, leader, scheduler }
}

export const job = (changes: Partial<NewJob> = {}): NewJob => ({ name: 'j', schedule: { every: 10_000 }, delivery: 'at-most-once', ...changes })

/** A {@link World} with cron jobs. Each client is a process of its own, which may have a scheduler and workers. */
export class CronWorld extends World {
  readonly calls: Call[] = []
  /** Changes the wall clock by this many ms. */
  wallOffset = 0
  private readonly schedulers: CronScheduler[] = []

  constructor (seed?: number) {
    super(seed)
    const wall = this.clock.wall.bind(this.clock)
    this.clock.wall = () => wall() + this.wallOffset
    const answer = this.group.answer.bind(this.group)
    // A real leader reports keep-alives to its scheduler.
    this.group.answer = async <K extends QueryType>(query: Query<K>, signal?: AbortSignal): Promise<Answer<K>> => {
      if (query.type === 'keepAlive') for (const scheduler of this.schedulers) scheduler.onLeasesRenewed((query as Query<'keepAlive'>).leases, this.clock.now())
      return await answer(query, signal)
    }
  }

  scheduler (client: SimClient, sight?: NodePresence, log: Log = silentLog, share?: Share): CronScheduler {
    const signal = new AbortController().signal
    const context: RecipeContext = {
      order: new CallOrder({ clock: client.process, requestMs: 10_000, signal }),
      leaseWithGrace: () => { throw new Error('not for a scheduler') },
      waitsOf: () => { throw new Error('not for cron') }, countTickets: () => { throw new Error('not for cron') },
      pagesOf: () => { throw new Error('not for cron') },
      jumpsUpTo: () => { throw new Error('not for cron') },
      renew: () => { throw new Error('not used') }, keepRenewing: () => { throw new Error('Cron gets its leases from kv') },
      kv: client, live: client, clock: client.process, requestMs: 10_000, random: () => this.random.next(), log, signal, newId: () => '0'.repeat(16), keepLease: async () => {
        throw new Error('not for a scheduler')
      }, run: async () => { throw new Error('not for cron') }, waitForItems: async () => { throw new Error('not for cron') } }
    const scheduler = new CronScheduler(context, sight, share)
    this.schedulers.push(scheduler)
    return scheduler
  }

  /** Subscribes a worker, and records each call of its handler. */
  async work (client: SimClient, job: string, handler: RunHandler = () => {}, options?: RunOptions): Promise<Subscription> {
    return await client.cron.run(job, async run => {
      const call = this.note(run)
      try {
        return await handler(run)
      } finally {
        call.endedAt = this.clock.now()
      }
    }, options)
  }

  /** Waits until a scheduler has set the start of the job's ticks, and returns it. */
  async start (job: string): Promise<number> {
    const progress = (): JobProgress => JSON.parse(Buffer.from(this.group.kv.row(Buffer.from(progressKey(job)))?.value ?? []).toString()) as JobProgress
    await this.until(() => progress().restart === undefined)
    return progress().cursor
  }

  ticks (): number[] { return this.calls.map(({ tick }) => tick) }

  private note ({ job, tick, attempt, token }: RunContext): Call {
    const call: Call = { job, tick: tick.getTime(), attempt, token, beganAt: this.clock.now() }
    this.calls.push(call)
    return call
  }
}
