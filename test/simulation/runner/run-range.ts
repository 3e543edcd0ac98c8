import type { Totals } from './totals.js'
import type { WorkerProcess } from './worker-process.js'

/** Maximum number of seeds that a worker gets at a time. It is small, so that all workers are busy until the end. */
const MAX_CHUNK = 10

export interface Range {
  readonly suite: string
  readonly from: number
  /** Maximum number of seeds. */
  readonly seeds: number
  /** Once this returns true, no further seed begins. The first seed always runs. */
  readonly isOver?: () => boolean
  readonly keepGoing: boolean
  /** Time after which a seed counts as hanging, in ms. */
  readonly hangMs: number
}

export type Worker = Pick<WorkerProcess, 'run' | 'end' | 'alive'>

/** One worker for each job. They serve one range after the other, because a new process needs seconds to load and optimize the sources. */
export class Workers {
  private readonly workers = new Map<number, Worker>()

  constructor (readonly jobs: number, private readonly start: () => Worker) {}

  /** Returns the worker of a job. A dead one is replaced: its failure was already reported. */
  of (job: number): Worker {
    let worker = this.workers.get(job)
    if (worker?.alive !== true) this.workers.set(job, worker = this.start())
    return worker
  }

  end (): void {
    for (const worker of this.workers.values()) worker.end()
  }
}

/** Runs the seeds of one suite, until all are done, its time is over, one has failed, or `stop` aborts. */
export async function runRange (range: Range, workers: Workers, totals: Totals, stop: AbortSignal): Promise<void> {
  const { suite, isOver, keepGoing } = range
  const last = range.from + range.seeds - 1
  const chunk = isOver !== undefined ? 1 : Math.max(1, Math.min(MAX_CHUNK, Math.floor(range.seeds / workers.jobs / 4)))
  let next = range.from
  let isEnded = stop.aborted
  const endAll = (): void => {
    isEnded = true
    workers.end()
  }
  stop.addEventListener('abort', endAll)

  const work = async (job: number): Promise<void> => {
    while (next <= last && !isEnded && (next === range.from || isOver?.() !== true)) {
      const from = next
      next = Math.min(next + chunk, last + 1)
      await workers.of(job).run({ suite, from, to: next - 1, stop: !keepGoing }, range.hangMs, {
        passed: (_seed, result) => totals.passed(result),
        failed: failure => {
          totals.failed(failure)
          if (!keepGoing) endAll()
        }
      })
    }
  }

  try {
    await Promise.all(Array.from({ length: workers.jobs }, async (_, job) => { await work(job) }))
  } finally {
    stop.removeEventListener('abort', endAll)
  }
}
