import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import type { Measurement } from './measure.js'

/** Characters of error output to keep for the message if the program ends. */
const TAIL = 4_096

/** A load program of `bench/peers/` in a process of its own. It takes one call at a time, and ends with this process. */
export class GoProgram implements AsyncDisposable {
  readonly #process: ChildProcessWithoutNullStreams
  readonly #lines: AsyncIterator<string, undefined>
  readonly #closed: Promise<unknown>
  #output = ''

  constructor (readonly name: string, command: string) {
    const keep = (text: unknown): void => { this.#output = (this.#output + String(text)).slice(-TAIL) }
    this.#process = spawn(command).on('error', keep)
    this.#process.stdin.on('error', keep)
    this.#process.stderr.on('data', keep)
    this.#lines = createInterface(this.#process.stdout)[Symbol.asyncIterator]()
    this.#closed = new Promise(resolve => this.#process.on('close', resolve))
  }

  get pid (): number { return this.#process.pid ?? -1 }

  async call (method: string, args: unknown): Promise<unknown> {
    this.#process.stdin.write(`${JSON.stringify({ method, args })}\n`)
    const { value } = await this.#lines.next()
    if (value === undefined) {
      await this.#closed
      throw new Error(`${this.name}: ${method} failed: the process is gone\n${this.#output}`)
    }
    const { result, error } = JSON.parse(value) as { result?: unknown, error?: string }
    if (error !== undefined) throw new Error(`${this.name}: ${method} failed: ${error}`)
    return result
  }

  /** Calls a method that returns a measurement. JSON has no NaN, so the latencies are absent if no request succeeded. */
  async measure (options: object, method = 'measure'): Promise<Measurement> {
    return { p50: NaN, p99: NaN, max: NaN, ...await this.call(method, options) as Omit<Measurement, 'p50' | 'p99' | 'max'> }
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    this.#process.kill('SIGKILL')
    await this.#closed
  }
}
