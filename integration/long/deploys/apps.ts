import { fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, vi } from 'vitest'
import { findFreePorts } from '../../../examples/shared/free-ports.js'
import { programPath } from '../../../test/support/program.js'
import type { AppCalls, AppInit } from './app-process.js'
import type { ChildProcess } from 'node:child_process'

export const WAIT = { timeout: 90_000, interval: 25 }

/** One process of app-process.ts. */
export class App {
  /** Everything that it has written to the standard error. */
  errors = ''
  readonly exit: Promise<number | null>
  /** Resolves when it has joined, and rejects if it ends before. */
  readonly joined: Promise<unknown>
  readonly #child: ChildProcess
  readonly #answers = new Map<number, (answer: { result?: unknown, error?: string }) => void>()
  #lastId = 0

  constructor (readonly init: AppInit) {
    const child = this.#child = fork(programPath('integration/long/deploys/app-process.js'), [JSON.stringify(init)], { stdio: ['ignore', 'ignore', 'pipe', 'ipc'], execArgv: [] })
    child.stderr?.on('data', (data: Buffer) => { this.errors += data.toString() })
    child.on('message', (answer: { id: number }) => this.#answers.get(answer.id)?.(answer as never))
    this.exit = once(child, 'close').then(([code]) => code as number | null)
    this.joined = this.#answer(0)
    // Some tests expect the end, and look at `exit`.
    this.joined.catch(() => {})
  }

  get hasEnded (): boolean { return this.#child.exitCode !== null || this.#child.signalCode !== null }

  async call<K extends keyof AppCalls> (name: K, ...args: Parameters<AppCalls[K]>): Promise<Awaited<ReturnType<AppCalls[K]>>> {
    await this.joined
    const id = ++this.#lastId
    this.#child.send({ id, name, args }, () => {})
    return await this.#answer(id) as Awaited<ReturnType<AppCalls[K]>>
  }

  async untilReady (): Promise<void> { await vi.waitFor(async () => { expect(await this.call('isReady'), this.errors).toBe(true) }, WAIT) }
  async untilPrinted (text: RegExp): Promise<void> { await vi.waitFor(() => { expect(this.errors).toMatch(text) }, WAIT) }

  signal (name: NodeJS.Signals): void { this.#child.kill(name) }

  async end (name: 'SIGTERM' | 'SIGKILL'): Promise<number | null> {
    this.signal(name)
    return await this.exit
  }

  async #answer (id: number): Promise<unknown> {
    return await new Promise((resolve, reject) => {
      this.#answers.set(id, ({ result, error }) => { if (error === undefined) resolve(result); else reject(new Error(error)) })
      void this.exit.then(code => { reject(new Error(`the process has ended with ${code}: ${this.errors}`)) })
    })
  }
}

/** The machines of a test, each with a port and a directory. */
export class Machines implements AsyncDisposable {
  readonly apps: App[] = []

  private constructor (readonly directory: string, private readonly firstPort: number) {}

  static async open (): Promise<Machines> { return new Machines(await mkdtemp(join(tmpdir(), 'raftmesh-deploys-')), await findFreePorts()) }

  port (machine: number): number { return this.firstPort + 1 + machine }
  dataDir (machine: number): string { return join(this.directory, String(machine)) }

  /** `listed`: the machines in the list of addresses. */
  start (machine: number, listed: readonly number[], options: AppInit['join'], more: Partial<AppInit> = {}): App {
    const app = new App({ dataDir: this.dataDir(machine), port: this.port(machine), peers: listed.map(each => this.port(each)), join: options, ...more })
    this.apps.push(app)
    return app
  }

  /** Starts the machines, and waits until their probes pass. */
  async launch (machines: readonly number[], listed: readonly number[], options: AppInit['join'], more?: Partial<AppInit>): Promise<App[]> {
    const apps = machines.map(machine => this.start(machine, listed, options, more))
    await Promise.all(apps.map(async app => { await app.untilReady() }))
    return apps
  }

  /** Ends the processes at the same time, and deletes their disks. */
  async discard (apps: readonly App[], signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    await Promise.all(apps.map(async app => {
      await app.end(signal)
      await rm(app.init.dataDir, { recursive: true })
    }))
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    await Promise.all(this.apps.map(async app => await app.end('SIGKILL')))
    await rm(this.directory, { recursive: true, force: true })
    expect(this.apps.map(({ errors }) => errors).join('')).not.toContain('MaxListenersExceededWarning')
  }
}
