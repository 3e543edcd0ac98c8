import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { ChildProcess } from 'node:child_process'

const running = new Set<ChildProcess>()
process.on('exit', () => { for (const child of running) child.kill('SIGKILL') })

/** Characters of output to keep for error messages. */
const TAIL = 4_096

/** A server of another project in a process of its own. It can be killed and started again. */
export class ServerProcess {
  #process: ChildProcess
  /** The last part of what it wrote to its output and its error output. */
  output = ''

  constructor (readonly name: string, readonly command: string, readonly args: readonly string[]) {
    this.#process = this.#launch()
  }

  get pid (): number { return this.#process.pid ?? -1 }
  get running (): boolean { return this.#process.exitCode === null && this.#process.signalCode === null }

  /** Kills the process. Returns the wall time of the kill in ms. */
  async kill (): Promise<number> {
    const at = performance.timeOrigin + performance.now()
    if (!this.running) return at
    this.#process.kill('SIGKILL')
    await once(this.#process, 'exit')
    return at
  }

  restart (): void {
    if (!this.running) this.#process = this.#launch()
  }

  #launch (): ChildProcess {
    const child = spawn(this.command, this.args, { stdio: ['ignore', 'pipe', 'pipe'] })
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => { this.output = (this.output + text).slice(-TAIL) })
    }
    running.add(child)
    child.on('exit', () => { running.delete(child) })
    return child
  }
}
