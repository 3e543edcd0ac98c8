import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setRealTimer } from '../base/async/clock.js'
import { messageOf } from '../errors.js'
import { childCommand, COPY_EXIT_CODE, notNode, notStarted } from './child-command.js'
import { Pipe, PIPE_FD } from './pipe.js'
import { HEARTBEAT_MS } from './protocol.js'
import type { Message } from './calls.js'
import type { ChildCommand } from './child-command.js'
import type { Lane } from './lanes.js'
import type { Timer } from '../base/async/clock.js'
import type { ChildProcess } from 'node:child_process'
import type { Socket } from 'node:net'

/** Numbers of heartbeats in a row after whose lack the child is not ready, and is killed. */
const MISSED = { silent: 3, dead: 120 }
/** Limits of the second start of a child that has failed: its time, and the length of its error output. */
const RERUN = { limitMs: 10_000, characters: 2_000 }
const OUT_OF_MEMORY = ", most likely from the OOM killer: look for it in the kernel's log, and give the machine or container more memory"

/** The process of a node, as the application sees it. */
export class Child {
  readonly pipe: Pipe<Message>
  /** Resolves with the first message. Before that, the child is still loading. */
  readonly loaded: Promise<void>
  /** Resolves when the process has ended and its last messages are read, with the reason for people. */
  readonly ended: Promise<string>
  onMessage: (message: Message, lane: Lane) => void = () => {}
  /** Called every second while the child is silent, with the time for which it has been, in ms. */
  onSilence: (ms: number) => void = () => {}
  readonly #command = childCommand()
  readonly #process: ChildProcess
  readonly #socket: Socket
  #cause: string | undefined
  /** Counts timers and not time, because the application may have been blocked while the messages waited. */
  #missed = 0
  #timer: Timer | undefined
  #hasLoaded = false

  /** @throws UnavailableError if this runtime cannot start a child, or the program of the child is not found */
  constructor () {
    const child = this.#process = start(this.#command, 'inherit', 'inherit')
    this.ended = new Promise(resolve => {
      child.on('error', error => { this.#cause ??= messageOf(error) }).on('close', (code, signal) => {
        this.#timer?.cancel()
        this.#finishReading()
        // Only this process and the kernel know the pid of the child, unless a person has looked it up.
        const cause = signal === 'SIGKILL' && !child.killed ? OUT_OF_MEMORY : ''
        resolve(this.#cause ?? (signal === null ? `it has ended with code ${String(code)}` : `it was ended by ${signal}${cause}`))
      })
    })
    // Node makes no streams if the process has run out of file descriptors.
    if (child.stdio as unknown === undefined) throw notStarted('this process has too many open files')
    this.#socket = child.stdio[PIPE_FD] as Socket
    this.pipe = new Pipe(this.#socket, false)
    this.pipe.onBroken = ({ message }) => { this.#cause ??= message; void this.kill() }
    this.loaded = new Promise(resolve => {
      this.pipe.onMessage = (message, lane) => {
        this.#missed = 0
        if (message[0] === 'crash') this.#cause = message[2]
        else if (this.#hasLoaded) this.onMessage(message, lane)
        else {
          this.#hasLoaded = true
          resolve()
        }
      }
    })
    // From the start, because a copy of the application may run for ever without a message.
    this.#watch()
  }

  get pid (): number { return this.#process.pid as number }
  get isSilent (): boolean { return this.#missed > MISSED.silent }

  /** Ends the process at once, and resolves when its data directory is free. */
  async kill (): Promise<void> {
    this.#process.kill('SIGKILL')
    await this.ended
  }

  /** Resolves when the process has ended, with the reason for people. It says more than `ended` if the program has never run. */
  async whyNotStarted (): Promise<string> {
    const why = await this.ended
    const { exitCode, killed } = this.#process
    if (this.#hasLoaded) return why
    if (exitCode === COPY_EXIT_CODE) return notNode()
    const mayBeCopy = `${why}. If ${process.execPath} runs your application and not Node, use createNode`
    if (exitCode === 0 || killed) return mayBeCopy
    if (this.#cause !== undefined || exitCode === null) return why
    const output = await errorOutputOf(this.#command).catch((error: unknown) => `A second start failed too: ${messageOf(error)}`)
    return output === '' ? mayBeCopy : `${why}:\n${output}`
  }

  /** There is no pipe if the process could not be started. */
  #finishReading (): void { (this.pipe as Pipe<Message> | undefined)?.finish() }

  #watch (): void {
    this.#timer = setRealTimer(HEARTBEAT_MS, () => {
      if (++this.#missed > MISSED.silent) this.onSilence((this.#missed - 1) * HEARTBEAT_MS)
      if (this.#missed < MISSED.dead) return this.#watch()
      this.#cause = `it has not responded for ${MISSED.dead * HEARTBEAT_MS / 1_000} s, and was killed`
      void this.kill()
    })
  }
}

/** @throws UnavailableError if Node refuses at once, as its permission model does */
function start ({ args, env }: ChildCommand, output: 'inherit' | 'ignore', errors: 'inherit' | 'pipe'): ChildProcess {
  // On Windows, a read that waits on an ordinary pipe blocks the writes of the same process (nodejs/node#43936).
  const duplex = process.platform === 'win32' ? 'overlapped' : 'pipe'
  try {
    // In a session of its own, so that Ctrl-C and Ctrl-Z reach only the application.
    return spawn(process.execPath, args, { stdio: ['ignore', output, errors, duplex], detached: true, windowsHide: true, env })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_ACCESS_DENIED') throw notStarted(messageOf(error))
    throw notStarted("Node's permission model forbids child processes. Start Node with --allow-child-process, or use createNode")
  }
}

/**
 * Starts a child that has failed once more, and resolves with its error output. The first one shares that of the application, because
 * a pipe would block the node whenever the application is too busy to read it.
 */
async function errorOutputOf (command: ChildCommand): Promise<string> {
  const child = start(command, 'ignore', 'pipe')
  let output = ''
  const timer = setRealTimer(RERUN.limitMs, () => { child.kill('SIGKILL') })
  child.stderr?.setEncoding('utf8').on('data', (text: string) => { output = (output + text).slice(-RERUN.characters) })
  // If the program runs this time, it ends when it finds its pipe closed.
  child.on('spawn', () => { child.stdio[PIPE_FD]?.destroy() })
  try {
    await once(child, 'close')
  } finally {
    timer.cancel()
  }
  return output.trim()
}
