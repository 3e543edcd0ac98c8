import { spawn } from 'node:child_process'
import { createRequire } from 'node:module'
import { setRealTimer } from '../base/async/clock.js'
import { messageOf, UnavailableError } from '../errors.js'
import { Pipe, PIPE_FD } from './pipe.js'
import { HEARTBEAT_MS } from './protocol.js'
import type { Message } from './calls.js'
import type { Timer } from '../base/async/clock.js'
import type { ChildProcess } from 'node:child_process'
import type { Socket } from 'node:net'

/** The variables by which the loaders, agents, inspector, file watcher and `node:cluster` of the application would reach the child. */
const OWN_VARIABLES = ['NODE_OPTIONS', 'NODE_UNIQUE_ID', 'NODE_V8_COVERAGE', 'VSCODE_INSPECTOR_OPTIONS', 'WATCH_REPORT_DEPENDENCIES']
/** Numbers of heartbeats in a row after whose lack the child is not ready, and is killed. */
const MISSED = { silent: 3, dead: 120 }

/** The process of a node, as the application sees it. */
export class Child {
  readonly pipe: Pipe<Message>
  /** Resolves with the first message. Before that, the child is still loading. */
  readonly loaded: Promise<void>
  /** Resolves when the process has ended and its last messages are read, with the reason for people. */
  readonly ended: Promise<string>
  onMessage: (message: Message) => void = () => {}
  /** Called every second while the child is silent, with the time for which it has been, in ms. */
  onSilence: (ms: number) => void = () => {}
  readonly #process: ChildProcess
  readonly #socket: Socket
  #cause: string | undefined
  /** Counts timers and not time, because the application may have been blocked while the messages waited. */
  #missed = 0
  #timer: Timer | undefined

  /** @throws UnavailableError if the program of the child is not found */
  constructor () {
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !OWN_VARIABLES.includes(name)))
    // In a session of its own, so that Ctrl-C and Ctrl-Z reach only the application. That one prints the warnings.
    const child = this.#process = spawn(process.execPath, ['--no-warnings', programPath()], {
      stdio: ['ignore', 'inherit', 'inherit', 'pipe'], detached: true, windowsHide: true, env: { ...env, ELECTRON_RUN_AS_NODE: '1' }
    })
    this.ended = new Promise(resolve => {
      child.on('error', error => { this.#cause ??= messageOf(error) }).on('close', (code, signal) => {
        this.#timer?.cancel()
        resolve(this.#cause ?? (signal === null ? `it has ended with code ${String(code)}` : `it was ended by ${signal}`))
      })
    })
    // Node makes no streams if the process has run out of file descriptors.
    if (child.stdio as unknown === undefined) throw notStarted('this process has too many open files')
    this.#socket = child.stdio[PIPE_FD] as Socket
    this.pipe = new Pipe(this.#socket, false)
    this.pipe.onBroken = ({ message }) => { this.#cause ??= message; void this.kill() }
    this.loaded = new Promise(resolve => {
      this.pipe.onMessage = message => {
        this.#missed = 0
        if (message[0] === 'crash') this.#cause = message[2]
        else if (this.#timer === undefined) resolve(this.#watch())
        else this.onMessage(message)
      }
    })
  }

  get pid (): number { return this.#process.pid as number }
  get isSilent (): boolean { return this.#missed > MISSED.silent }

  /** Ends the process at once, and resolves when its data directory is free. */
  async kill (): Promise<void> {
    this.#process.kill('SIGKILL')
    await this.ended
  }

  #watch (): void {
    this.#timer = setRealTimer(HEARTBEAT_MS, () => {
      if (++this.#missed > MISSED.silent) this.onSilence((this.#missed - 1) * HEARTBEAT_MS)
      if (this.#missed < MISSED.dead) return this.#watch()
      this.#cause = `it has not responded for ${MISSED.dead * HEARTBEAT_MS / 1_000} s, and was killed`
      void this.kill()
    })
  }
}

export const notStarted = (why: string): UnavailableError => new UnavailableError(`The process of the node could not start: ${why}`)

function programPath (): string {
  try {
    return createRequire(import.meta.url).resolve('#member-process')
  } catch {
    throw notStarted('its program was not found. Keep raftmesh out of your bundle, and install it beside it: see docs/guide/installing.md')
  }
}
