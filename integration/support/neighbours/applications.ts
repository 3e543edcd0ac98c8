import { execFileSync, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Child } from '../../../test/support/child.js'
import { programPath } from '../../../test/support/program.js'
import { CLIENT, times } from './application.js'
import type { NodeKind } from './application.js'
import type { ApplicationMethods, QuietReport } from './application-process.js'

export interface Setting {
  readonly kind: NodeKind
  /** Length of a flood. */
  readonly seconds: number
  /** Pins the members, with their children, to one core. See {@link canPin}. */
  readonly oneCore?: boolean
  /** Directory with the compiled programs of another version. */
  readonly root?: string
}

type Process = Child<ApplicationMethods>

export const canPin = (): boolean => spawnSync('taskset', ['--version']).status === 0

/** Threads and children that the process starts later inherit the core. */
function pin (pid: number): void {
  const core = /Cpus_allowed_list:.*?(\d+)$/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0'
  execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', core, String(pid)])
}

/** Three applications with members of the bystander's namespace, and one with a client. Each has a process of its own. */
export class Applications implements AsyncDisposable {
  processes: Process[] = []
  readonly #directory = mkdtempSync(join(tmpdir(), 'raftmesh-neighbours-'))
  readonly #keys = [randomBytes(32).toString('hex'), randomBytes(32).toString('hex')] as const
  #bystanders = 0

  constructor (private readonly name: string, private readonly setting: Setting) {}

  get members (): Process[] { return this.processes.slice(0, CLIENT) }

  /** Starts the processes and their nodes. After a stop, the nodes have their data, and new ports. */
  async start (): Promise<void> {
    const { kind, seconds, oneCore = false, root = programPath('') } = this.setting
    const script = join(root, 'integration/support/neighbours/application-process.js')
    this.processes = times(CLIENT + 1, index => new Child({ name: `${this.name} ${index}`, script }))
    if (oneCore) for (const { pid } of this.members) pin(pid)
    const bootstrap: string[] = []
    for (const [index, each] of this.processes.entries()) {
      bootstrap.push(await each.call('start', { kind, index, directory: this.#directory, bootstrap, keys: this.#keys, seconds }))
    }
  }

  /** Stops all nodes at once, while the bystanders still have their locks and cron jobs. */
  async stop (): Promise<void> {
    await this.processes[CLIENT].kill()
    await Promise.all(this.members.map(async member => {
      await member.call('stop', undefined)
      await member.kill()
    }))
  }

  /** Resolves with the highest number of neighbours that a node has opened before the bystander. */
  async openBystander (): Promise<number> {
    return Math.max(...await Promise.all(this.processes.map(async each => await each.call('openBystander', undefined))))
  }

  /** Starts a bystander on the first member and one on the client. The returned function ends them, and has their reports in that order. */
  async startBystanders (): Promise<() => Promise<QuietReport[]>> {
    const hosts = [this.processes[0], this.processes[CLIENT]]
    await Promise.all(hosts.map(async host => { await host.call('startBystander', `bystander-${this.#bystanders++}`) }))
    return async () => await Promise.all(hosts.map(async host => await host.call('endBystander', undefined)))
  }

  /** Makes the first member the bystander's leader. Each later term is a loss, and no move of the balancer. */
  async chooseLeader (): Promise<void> { await this.processes[0].call('takeLeadership', undefined) }

  /** Returns the highest term of the bystander's group. */
  async term (): Promise<number> { return Math.max(...await Promise.all(this.members.map(async member => await member.call('term', undefined)))) }

  async [Symbol.asyncDispose] (): Promise<void> {
    await Promise.all(this.processes.map(async each => await each.kill()))
    await rm(this.#directory, { recursive: true, force: true, maxRetries: 10 })
  }
}
