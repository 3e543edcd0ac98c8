import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { Child } from '../../test/support/child.js'
import { programPath } from '../../test/support/program.js'
import type { PoolMethods } from './pool-api.js'
import type { PoolStatus } from '../../src/index.js'

export type PoolProcess = Child<PoolMethods>

const FOUNDERS = 3
const POLL_MS = 500
/** A wait fails if the status of the pool has not changed for this long, in addition to `repairAfter`. */
const STALLED_MS = 60_000

/** The nodes of a pool in processes of their own, by number, with data in a temporary directory. Node 0 is the one that is asked. */
export class PoolNodes implements AsyncDisposable {
  readonly processes: PoolProcess[] = []
  readonly #addresses: string[] = []

  private constructor (private readonly directory: string, private readonly repairAfter: number) {}

  static async create (repairAfter: number): Promise<PoolNodes> {
    return new PoolNodes(await mkdtemp(join(tmpdir(), 'raftmesh-pool-')), repairAfter)
  }

  get first (): PoolProcess { return this.processes[0] }

  /** The numbers of the nodes that run. */
  get running (): number[] { return [...this.processes.keys()].filter(i => this.processes[i].running) }

  peer (i: number): string { return this.#addresses[i].split('/').at(-1) as string }

  /** Starts a node. If it ran before, it continues with its data, on another port. */
  async start (i: number): Promise<void> {
    const node = this.processes[i] = new Child<PoolMethods>({ name: `node ${i}`, script: programPath('bench/scenarios/pool-process.js') })
    this.#addresses[i] = await node.call('start', {
      dataDir: join(this.directory, String(i)),
      bootstrap: this.#addresses.slice(0, 1),
      repairAfter: this.repairAfter,
      founders: i < FOUNDERS ? FOUNDERS : undefined
    })
  }

  /** Asks for the status until it passes the test. No event says that a pool is at rest. */
  async until (what: string, test: (status: PoolStatus) => boolean): Promise<PoolStatus> {
    let [last, changedAt] = ['', performance.now()]
    for (;; await pause(POLL_MS)) {
      const status = await this.first.call('status', null).catch((error: Error) => {
        // The directory may be electing a leader.
        if (error.name === 'UnavailableError' || error.name === 'TimeoutError') return error.message
        throw error
      })
      if (typeof status !== 'string' && test(status)) return status
      const text = JSON.stringify(status)
      if (text !== last) [last, changedAt] = [text, performance.now()]
      else if (performance.now() - changedAt > STALLED_MS + this.repairAfter) throw new Error(`The pool has stalled before ${what}: ${text}`)
    }
  }

  /** Returns the cluster ids of a node's copies. Waits for the `wished` ones, because a restarted node is up before it has opened them. */
  async openCopies (index: number, wished: readonly string[]): Promise<Map<string, string | undefined>> {
    for (const endsAt = performance.now() + STALLED_MS; ; await pause(POLL_MS)) {
      const ids = await this.processes[index].call('copies', null)
      if ([...wished, ...ids.keys()].every(name => ids.get(name) !== undefined) || performance.now() > endsAt) return ids
    }
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    await Promise.all(this.processes.map(async node => await node.kill()))
    await rm(this.directory, { recursive: true, force: true })
  }
}
