import { RemoteError, now } from './rpc.js'
import { spareProcess, takeProcess } from './spare-processes.js'
import type { MethodArgs, MethodResult, RpcAnswer, RpcCall, RpcEvent } from './rpc.js'
import type { ProcessOptions } from './spare-processes.js'
import type { ChildProcess } from 'node:child_process'

export interface ChildOptions extends ProcessOptions {
  /** Name of the process in error messages. */
  readonly name: string
  readonly script: string
}

export interface UntilOptions {
  /** Ignore events before this time, as {@link RpcEvent.at} has it. */
  readonly after?: number
  readonly signal?: AbortSignal
}

export interface Exit { readonly code: number | null, readonly signal: NodeJS.Signals | null }

interface Pending { readonly method: string, readonly resolve: (result: unknown) => void, readonly reject: (error: Error) => void }

/** Characters of output to keep for the error message if a child dies unexpectedly. */
const TAIL = 8_192

const living = new Set<ChildProcess>()
// Children exit when the IPC channel closes, but one that is paused (SIGSTOP) or in an endless loop would not notice.
process.on('exit', () => { for (const child of living) child.kill('SIGKILL') })

/** A child process with typed calls and events. */
export class Child<Methods> {
  readonly name: string
  readonly startedAt = now()
  /** All of its events, in order, so that a wait for a past event resolves at once. */
  readonly events: RpcEvent[] = []
  readonly exited: Promise<Exit>
  readonly #process: ChildProcess
  readonly #script: string
  #resolveExited: (exit: Exit) => void = () => {}
  readonly #pending = new Map<number, Pending>()
  readonly #watchers = new Set<(event: RpcEvent | undefined) => void>()
  #nextId = 1
  #output = ''
  #exit: Exit | undefined

  constructor (options: ChildOptions) {
    this.name = options.name
    this.#script = options.script
    this.#process = takeProcess(options.script, options)
    living.add(this.#process)
    for (const stream of [this.#process.stdout, this.#process.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => { this.#output = (this.#output + text).slice(-TAIL) })
    }
    this.#process.on('message', message => { this.#receive(message as RpcAnswer | RpcEvent) })
    this.exited = new Promise(resolve => { this.#resolveExited = resolve })
    // Not 'exit': it may come before the last output was read.
    this.#process.on('close', (code, signal) => {
      living.delete(this.#process)
      this.#ended({ code, signal })
    })
    this.#process.on('error', error => {
      this.#output += String(error)
      this.#ended({ code: null, signal: null })
    })
  }

  get pid (): number { return this.#process.pid ?? -1 }
  get running (): boolean { return this.#exit === undefined }
  /** The last part of its output. */
  get output (): string { return this.#output }

  async call<K extends keyof Methods & string> (method: K, args: MethodArgs<Methods[K]>): Promise<MethodResult<Methods[K]>> {
    if (this.#exit !== undefined) throw this.#deadError(method)
    const id = this.#nextId++
    return await new Promise((resolve, reject) => {
      this.#pending.set(id, { method, resolve: resolve as (result: unknown) => void, reject })
      this.#process.send({ id, method, args } satisfies RpcCall, error => {
        if (error !== null && this.#pending.delete(id)) reject(this.#deadError(method))
      })
    })
  }

  onEvent (listener: (event: RpcEvent) => void): void {
    this.#watchers.add(event => { if (event !== undefined) listener(event) })
  }

  /** Resolves with the first event, past or future, that passes the test. Rejects if the process ends first. */
  async until (what: string, test: (event: RpcEvent) => boolean, options: UntilOptions = {}): Promise<RpcEvent> {
    const matches = (event: RpcEvent): boolean => event.at >= (options.after ?? 0) && test(event)
    const past = this.events.find(matches)
    if (past !== undefined) return past
    if (this.#exit !== undefined) throw this.#deadError(`wait for ${what}`)
    return await new Promise((resolve, reject) => {
      const finish = (): void => { this.#watchers.delete(watch); options.signal?.removeEventListener('abort', onAbort) }
      const watch = (event: RpcEvent | undefined): void => {
        if (event !== undefined && !matches(event)) return
        finish()
        if (event === undefined) reject(this.#deadError(`wait for ${what}`))
        else resolve(event)
      }
      const onAbort = (): void => {
        finish()
        reject(new Error(`${this.name}: ${what} did not happen in time`, { cause: options.signal?.reason }))
      }
      this.#watchers.add(watch)
      if (options.signal?.aborted === true) onAbort()
      else options.signal?.addEventListener('abort', onAbort)
    })
  }

  /** Sends a signal and waits until the process has ended. */
  async kill (signal: NodeJS.Signals = 'SIGKILL'): Promise<Exit> {
    this.#process.kill(signal)
    return await this.exited
  }

  signal (signal: NodeJS.Signals): void { this.#process.kill(signal) }

  /** Gives up this process, which has nothing to do any more, for the next child with the same script. For this child, it has ended. */
  protected handOver (): void {
    for (const event of ['message', 'close', 'error']) this.#process.removeAllListeners(event)
    for (const stream of [this.#process.stdout, this.#process.stderr]) stream?.removeAllListeners('data')
    spareProcess(this.#script, this.#process)
    this.#ended({ code: 0, signal: null })
  }

  #receive (message: RpcAnswer | RpcEvent): void {
    if ('event' in message) {
      this.events.push(message)
      for (const watch of [...this.#watchers]) watch(message)
      return
    }
    const pending = this.#pending.get(message.id)
    this.#pending.delete(message.id)
    if (message.error !== undefined) pending?.reject(new RemoteError(message.error, this.name))
    else pending?.resolve(message.result)
  }

  #ended (exit: Exit): void {
    if (this.#exit !== undefined) return
    this.#exit = exit
    this.#resolveExited(exit)
    for (const { method, reject } of this.#pending.values()) reject(this.#deadError(method))
    this.#pending.clear()
    for (const watch of [...this.#watchers]) watch(undefined)
  }

  #deadError (doing: string): Error {
    const how = this.#exit?.signal ?? `exit code ${this.#exit?.code}`
    return new Error(`${this.name}: ${doing} failed: the process is gone (${how})${this.#output === '' ? '' : `\n${this.#output}`}`)
  }
}
