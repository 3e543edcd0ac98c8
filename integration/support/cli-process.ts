import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { programPath } from '../../test/support/program.js'
import type { ChildProcess } from 'node:child_process'

export interface CliPlace {
  /** Id of the user and of the group. */
  readonly user?: number
  /** Program that runs Node, for example in another network namespace. */
  readonly execPath?: string
  readonly cwd?: string
  /** Path of the command's script, for example that of an earlier release. */
  readonly main?: string
}

export interface CliResult { code: number | null, out: string, err: string }

export type CliEvent = { event: string } & Record<string, unknown>

export function launchCli (args: readonly string[], { execPath = process.execPath, cwd, user, main = programPath('src/cli/main.js') }: CliPlace = {}): ChildProcess {
  return spawn(execPath, [main, ...args], { stdio: ['ignore', 'pipe', 'pipe'], cwd, uid: user, gid: user })
}

/** Runs `raftmesh` to its end. */
export async function runCli (args: readonly string[], place?: CliPlace): Promise<CliResult> {
  const child = launchCli(args, place)
  let out = ''
  let err = ''
  child.stdout?.on('data', (data: Buffer) => { out += data.toString() })
  child.stderr?.on('data', (data: Buffer) => { err += data.toString() })
  const [code] = await once(child, 'close') as [number | null]
  return { code, out: out.trim(), err: err.trim() }
}

/** `raftmesh start --json` in a process of its own. */
export class CliNode {
  readonly told: CliEvent[] = []
  readonly exit: Promise<number | null>
  /** Everything that it has written to the standard error. */
  errors = ''
  readonly #child: ChildProcess
  readonly #waiting = new Set<() => void>()

  constructor (readonly dataDir: string, args: readonly string[], readonly place?: CliPlace) {
    this.#child = launchCli(['start', '--json', '--data', dataDir, ...args], place)
    this.exit = once(this.#child, 'close').then(([code]) => code as number | null)
    this.#child.stderr?.on('data', (data: Buffer) => { this.errors += data.toString() })
    createInterface({ input: this.#child.stdout as NodeJS.ReadableStream }).on('line', line => {
      this.told.push(JSON.parse(line) as CliEvent)
      for (const look of [...this.#waiting]) look()
    })
  }

  /** Resolves with the first event, past or future, that passes the test. Rejects if the process ends first. */
  async until (what: (told: CliEvent) => boolean): Promise<CliEvent> {
    const found = this.told.find(what)
    if (found !== undefined) return found
    return await new Promise<CliEvent>((resolve, reject) => {
      const end = (): void => { this.#waiting.delete(look) }
      const look = (): void => {
        const event = this.told.find(what)
        if (event !== undefined) { end(); resolve(event) }
      }
      this.#waiting.add(look)
      this.exit.then(code => { end(); reject(new Error(`the node ended with ${String(code)} before ${what.toString()}: ${this.errors}`)) }, reject)
    })
  }

  async addresses (): Promise<string[]> {
    return (await this.until(({ event }) => event === 'node')).addresses as string[]
  }

  /** Runs a command against this node, through its data directory. */
  async run (...args: string[]): Promise<CliResult> { return await runCli([...args, '--data', this.dataDir], this.place) }

  signal (name: NodeJS.Signals): void { this.#child.kill(name) }

  async kill (): Promise<void> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) this.#child.kill('SIGKILL')
    await this.exit
  }
}
