import { setTimeout as sleep } from 'node:timers/promises'
import { SLACK } from './life.js'
import { checkStart } from './oracle.js'
import type { Call, Life } from './life.js'
import type { RunContext, Subscription } from '../../../src/index.js'
import type { World } from '../support/world.js'

/** The options of a worker, and the behaviour of its handler. */
export interface Work {
  readonly name: string
  readonly program: number
  readonly isJson?: boolean
  readonly ms: number
  /** Its handler throws in the attempts up to this one. */
  readonly failsUpTo: number
  readonly options: { readonly concurrency?: number, readonly ttl?: number }
}

export interface Worker {
  readonly work: Work
  readonly abort: AbortController
  readonly calls: Call[]
  subscription?: Subscription
  isDisturbed: boolean
}

/** The jobs and the workers of a run. */
export class Ledger {
  /** The jobs that exist, by name. */
  readonly jobs = new Map<string, Life>()
  /** All jobs so far, by the id in their data. */
  readonly lives = new Map<string, Life>()
  /** The workers that take runs. */
  workers: Worker[] = []
  /** Set while program 1 is cut off. Program 0 makes the calls. */
  cut: Disposable | undefined
  readonly #all: Worker[] = []

  constructor (private readonly world: World) {}

  async startWorker (work: Work): Promise<Worker> {
    const worker: Worker = { work, abort: new AbortController(), calls: [], isDisturbed: false }
    this.#all.push(worker)
    const options = { ...work.options, signal: worker.abort.signal }
    const handle = this.world.handle(work.program)
    worker.subscription = work.isJson === true
      ? await handle.json().cron.run(work.name, async run => { await this.#handle(worker, run, JSON.stringify(run.data)) }, options)
      : await handle.cron.run(work.name, async run => { await this.#handle(worker, run, Buffer.from(run.data).toString()) }, options)
    this.workers.push(worker)
    return worker
  }

  /** Notes that workers fail from now on. */
  disturb (isHit: (worker: Worker) => boolean = () => true): void {
    for (const life of this.jobs.values()) life.hasFaults = true
    for (const worker of this.#all.filter(worker => isHit(worker) && !worker.isDisturbed)) {
      worker.isDisturbed = true
      for (const call of worker.calls) call.isDisturbed ||= (call.endedAt ?? Infinity) > Date.now() - SLACK
      const life = this.jobs.get(worker.work.name)
      if (life?.optionsIn(0).some(({ history = 20 }) => history < 20) === true) life.unseen += worker.work.options.concurrency ?? 1
    }
  }

  reconnect (): void {
    this.cut?.[Symbol.dispose]()
    this.cut = undefined
  }

  /** Ends all workers by their signals. */
  async abortWorkers (): Promise<void> {
    this.reconnect()
    this.disturb()
    this.workers = []
    for (const { abort } of this.#all) abort.abort()
    await Promise.all(this.#all.splice(0).map(async ({ subscription }) => { await subscription?.closed }))
  }

  async #handle (worker: Worker, run: Omit<RunContext, 'data'>, id: string): Promise<void> {
    const { world } = this
    const { work, isDisturbed } = worker
    const life = this.lives.get(id)
    if (life === undefined) return world.check('same value', false, `a run of ${run.job} has data that no job has had`)
    const activeIn = ({ calls }: Worker): Call[] => calls.filter(({ endedAt }) => endedAt === undefined)
    life.hasFaults ||= isDisturbed
    checkStart(world, life, run, this.#all.filter(other => other.work.name === run.job).flatMap(activeIn), isDisturbed)
    world.check('limit', activeIn(worker).length < (work.options.concurrency ?? 1), `a worker of ${run.job} exceeds its concurrency`)
    const call: Call = { tick: run.tick.getTime(), signal: run.signal, isDisturbed }
    const timeout = Math.max(...life.optionsIn(Date.now() - SLACK).map(({ timeout }) => timeout ?? Infinity))
    life.calls.push(call)
    worker.calls.push(call)
    try {
      if (work.ms > 0) await sleep(work.ms, undefined, { signal: run.signal })
      world.check('limit', isDisturbed || work.ms <= timeout + SLACK, `a run of ${run.job} is not aborted after its timeout of ${timeout} ms`)
      call.hasThrown = run.attempt <= work.failsUpTo
      if (call.hasThrown) throw new Error('The handler fails')
    } finally {
      call.endedAt = Date.now()
    }
  }
}
