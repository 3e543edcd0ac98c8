import { fileURLToPath } from 'node:url'
import { Child } from '../../test/support/child.js'
import { figure } from '../../test/support/table.js'
import { TIMEOUTS } from './bench.js'
import { RaftmeshSystem } from '../systems/raftmesh-system.js'
import { countErrors } from '../support/measure.js'
import { watchUsage } from '../support/usage.js'
import type { LoadMethods, LoadOptions } from '../support/load-api.js'
import type { Secrets } from '../support/secrets.js'

export interface WriteCost {
  readonly perSecond: number
  readonly p99: number
  /** Number of writes that failed, by error. */
  readonly errors: Record<string, number>
  /** CPU time of all processes together for each write, in µs. */
  readonly cpu: number
  /** Resident memory of the largest node at the end, in bytes. */
  readonly rss: number
  /** Peak memory of the largest node, without the pages of files, in bytes. */
  readonly peak: number
}

export const WRITE_CONCURRENCY = 64
/** Number of keys between two reports of progress. */
const FILL_STEP = 500_000

export const COST_COLUMNS = ['writes/s', 'failed', 'p99 ms', 'CPU µs / write', 'largest node MB', 'peak without files']

export function costCells ({ perSecond, errors, p99, cpu, rss, peak }: WriteCost): string[] {
  return [perSecond, countErrors(errors), p99, cpu, rss / 1e6, peak / 1e6].map(figure)
}

/** A raftmesh group, and a process that writes to it. */
export class WriteLoad implements AsyncDisposable {
  readonly #load = new Child<LoadMethods>({ name: 'load', script: fileURLToPath(new URL('../support/load-process.js', import.meta.url)) })

  private constructor (private readonly system: RaftmeshSystem) {}

  static async start (members: number, secrets: Secrets | undefined): Promise<WriteLoad> {
    const started = new WriteLoad(await RaftmeshSystem.start(TIMEOUTS, { members, secrets }))
    await started.#load.call('open', await started.system.target())
    return started
  }

  /** Writes every key once. */
  async fill ({ keys, valueBytes }: { keys: number, valueBytes: number }, say: (text: string) => void): Promise<void> {
    for (let from = 0; from < keys; from += FILL_STEP) {
      const end = Math.min(keys, from + FILL_STEP)
      await this.#load.call('fill', { from, keys: end, valueBytes })
      say(`${figure(end)} of ${figure(keys)} keys are written`)
    }
  }

  async measure (what: Pick<LoadOptions, 'keys' | 'valueBytes' | 'measureMs'>): Promise<WriteCost> {
    const nodes = this.system.processes()
    const endUsage = await watchUsage([...nodes, this.#load], { peaks: true })
    const { perSecond, p99, errors } = await this.#load.call('measure', { operation: 'write', concurrency: WRITE_CONCURRENCY, warmupMs: 500, ...what })
    const usage = await endUsage()
    const cpu = Object.values(usage).reduce((sum, each) => sum + each.cpu, 0) / perSecond * 1e6
    const largest = (kind: 'rss' | 'peak'): number => Math.max(...nodes.map(({ name }) => usage[name]?.[kind] ?? NaN))
    return { perSecond, p99, errors, cpu, rss: largest('rss'), peak: largest('peak') }
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    await this.#load.kill()
    await this.system[Symbol.asyncDispose]()
  }
}
