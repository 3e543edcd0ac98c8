import { rmSync } from 'node:fs'
import { soon } from '../../test/support/checks.js'
import { CLOSING_FAILED } from './node-api.js'
import { startChild } from './spawn.js'
import type { Child, Exit } from '../../test/support/child.js'
import type { RemoteJoinOptions } from '../../test/support/node-api.js'
import type { RpcEvent } from '../../test/support/rpc.js'
import type { NodePlace } from './network.js'
import type { FaultNodeMethods } from './node-api.js'

/** Long, because a node reads its whole log at the start, and the machine may be busy. */
const START_MS = 60_000
const STOP_MS = 30_000

export interface MemberInit {
  readonly place: NodePlace
  readonly dataDir: string
  readonly bootstrap: readonly string[]
  /** Whether the node runs in a child of its process. */
  readonly isSpawned: boolean
  readonly namespace: string
  readonly options: RemoteJoinOptions
  readonly onStep: (member: Member, text: string) => void
  readonly onEvent: (member: Member, event: RpcEvent) => void
  /** Called when its process has ended. `asked` is true if this class killed or stopped it. */
  readonly onExit: (member: Member, exit: Exit, asked: boolean, output: string) => void
}

/** A node with one data directory and one process after the other. */
export class Member {
  /** True while a fault uses this node. No other fault may kill, stop or start it then. */
  taken = false
  peer = ''
  /** True while the process hosts the namespace, so that it can serve calls. */
  hosting = false
  #child: Child<FaultNodeMethods> | undefined
  #run = { asked: false }
  #pid = -1

  constructor (readonly name: string, private readonly init: MemberInit) {}

  /** The process that has the data directory. */
  get pid (): number { return this.init.isSpawned ? this.#pid : this.#child?.pid ?? -1 }
  get dataDir (): string { return this.init.dataDir }
  get running (): boolean { return this.#child?.running === true }

  /** The current process. Calls to it fail after it has ended. */
  get child (): Child<FaultNodeMethods> {
    if (this.#child === undefined) throw new Error(`${this.name} has not been started`)
    return this.#child
  }

  /** Starts a process with the existing data. Resolves when it hosts the namespace. */
  async start (): Promise<void> {
    if (this.running) throw new Error(`${this.name} is running`)
    // A killed process leaves its socket. Everything up to the start of the new process is synchronous, so that a kill() right after this
    // call finds that process.
    const { dataDir, bootstrap, isSpawned, place: { socket, execPath, listen, announce, localAddress } } = this.init
    if (socket !== undefined) rmSync(socket, { force: true })
    const child = startChild<FaultNodeMethods>({ name: this.name, script: 'node-process', execPath })
    this.#child = child
    this.hosting = false
    const run = this.#run = { asked: false }
    child.onEvent(event => { this.init.onEvent(this, event) })
    void child.exited.then(exit => { if (this.#child === child) this.hosting = false; this.init.onExit(this, exit, run.asked, child.output) })
    const began = performance.now()
    await soon(`the start of ${this.name}`, START_MS, (async () => {
      const { peer, pid } = await child.call('start', { dataDir, listen, announce, localAddress, bootstrap, isSpawned })
      this.peer = peer
      this.#pid = pid
      await child.call('join', { namespace: this.init.namespace, options: this.init.options })
    })())
    this.hosting = true
    this.init.onStep(this, `started in ${Math.round(performance.now() - began)} ms`)
  }

  async kill (): Promise<void> {
    this.#run.asked = true
    await this.#child?.kill('SIGKILL')
  }

  /**
   * Stops the node cleanly: it hands leadership over and closes everything, and then the process must end by itself. With a full disk,
   * closing may fail with CLOSING_FAILED.
   */
  async stop (diskFull = false): Promise<void> {
    const child = this.child
    this.#run.asked = true
    const began = performance.now()
    const exit = await soon(`the end of ${this.name} after SIGTERM`, STOP_MS, child.kill('SIGTERM'))
    if (exit.code !== 0 && !(diskFull && exit.code === CLOSING_FAILED)) throw new Error(`${this.name} ended with ${exit.signal ?? `exit code ${exit.code}`} after SIGTERM\n${child.output}`)
    this.init.onStep(this, `closed in ${Math.round(performance.now() - began)} ms`)
  }

  /** Pauses the process, but not its child. Returns a function that resumes it, which has no effect on a later process. */
  pause (): () => void {
    const child = this.child
    child.signal('SIGSTOP')
    return () => { child.signal('SIGCONT') }
  }
}
