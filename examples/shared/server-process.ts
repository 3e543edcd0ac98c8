import { fork } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import type { ChildProcess } from 'node:child_process'

/** Characters of output to keep for the error message if a server ends too early. */
const TAIL = 8_192

/** A child process that runs `serveUntilStopped`. It ends when this process does. */
export class ServerProcess {
  readonly exited: Promise<{ code: number | null, signal: NodeJS.Signals | null }>
  readonly #process: ChildProcess
  readonly #reported = new Set<string>()
  readonly #reports = new EventEmitter()
  #output = ''

  /** `env` is added to the environment variables of this process. */
  constructor (readonly name: string, program: URL, args: readonly string[] = [], env: Readonly<Record<string, string>> = {}) {
    this.#process = fork(program, args, { stdio: ['ignore', 'pipe', 'pipe', 'ipc'], execArgv: [], env: { ...process.env, ...env } })
    for (const stream of [this.#process.stdout, this.#process.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => { this.#output = (this.#output + text).slice(-TAIL) })
    }
    this.#process.on('message', ({ event }: { event: string }) => {
      this.#reported.add(event)
      this.#reports.emit(event)
    })
    this.#process.on('error', error => { this.#output += String(error) })
    // Not 'exit': it may come before the last output was read.
    this.exited = new Promise(resolve => { this.#process.on('close', (code, signal) => { resolve({ code, signal }) }) })
  }

  get pid (): number | undefined { return this.#process.pid }

  signal (signal: NodeJS.Signals): void { this.#process.kill(signal) }

  /** Resolves when the server has reported this state. Rejects with the server's last output if it ends before. */
  async until (state: 'listening' | 'ready'): Promise<void> {
    if (this.#reported.has(state)) return
    const exit = await Promise.race([once(this.#reports, state).then(() => undefined), this.exited])
    if (exit === undefined) return
    throw new Error(`${this.name} ended (${exit.signal ?? `exit code ${exit.code}`}) before it was ${state}:\n${this.#output}`)
  }
}
