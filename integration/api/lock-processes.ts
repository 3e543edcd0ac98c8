import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { afterAll, afterEach, beforeAll } from 'vitest'
import { Mesh } from '../../test/support/mesh.js'
import { programPath } from '../../test/support/program.js'
import { createNode } from '../../src/index.js'
import type { Client, RaftNode } from '../../src/index.js'
import type { ChildProcess } from 'node:child_process'

const CLI = programPath('src/cli/main.js')
export const NS = '/raft/locks'

/** `raftmesh lock` in a process of its own. */
class LockProcess {
  readonly lines: string[] = []
  errors = ''
  readonly exit: Promise<number | null>
  readonly child: ChildProcess
  private readonly waiting = new Set<() => void>()

  constructor (args: readonly string[]) {
    this.child = spawn(process.execPath, [CLI, 'lock', NS, ...args], { stdio: ['ignore', 'pipe', 'pipe'] })
    // Not `close`, because a command that outlives the process keeps the pipe open.
    this.exit = once(this.child, 'exit').then(([code]) => code as number | null)
    this.child.stderr?.on('data', (data: Buffer) => { this.errors += data.toString() })
    createInterface({ input: this.child.stdout as NodeJS.ReadableStream }).on('line', line => {
      this.lines.push(line)
      for (const look of this.waiting) look()
    })
  }

  /** Resolves with the first line that the command prints. */
  async line (): Promise<string> {
    await new Promise<void>((resolve, reject) => {
      const look = (): void => { if (this.lines.length > 0) resolve() }
      this.waiting.add(look)
      look()
      void this.exit.then(code => { reject(new Error(`it ended with ${String(code)}: ${this.errors}`)) })
    })
    return this.lines[0] as string
  }
}

/** A zombie counts as ended: its parent has only not read its exit code yet. */
export async function isAlive (pid: number): Promise<boolean> {
  return await promisify(execFile)('ps', ['-o', 'stat=', '-p', String(pid)]).then(({ stdout }) => !stdout.trim().startsWith('Z'), () => false)
}

export let mesh: Mesh
export let outsider: RaftNode
export let client: Client
const started: LockProcess[] = []
export const orphans: number[] = []

export const run = (...args: string[]): LockProcess => {
  const peers = mesh.nodes.flatMap(node => ['--peer', node.address])
  const at = args.indexOf('--')
  const found = new LockProcess([...args.slice(0, at), ...peers, ...args.slice(at)])
  started.push(found)
  return found
}
export const sh = (script: string): string[] => ['--', 'sh', '-c', script]

/** Starts a group of three and a client, and ends the processes of each test. */
export function useLockProcesses (): void {
  beforeAll(async () => {
    mesh = await Mesh.create({ prefix: 'raftmesh-locks-' })
    await mesh.startAll(['a', 'b', 'c'])
    await mesh.joinAll(NS, { preset: 'local', bootstrap: { mode: 'expect', expect: 3 } })
    await mesh.leader(NS)
    outsider = await createNode({ bootstrap: mesh.nodes.map(node => node.address) })
    client = outsider.raft.client(NS)
  })
  afterAll(async () => {
    await client?.close()
    await outsider?.stop()
    await mesh?.[Symbol.asyncDispose]()
  })
  afterEach(async () => {
    for (const pid of orphans.splice(0)) {
      try { process.kill(pid, 'SIGKILL') } catch { /* It has already ended. */ }
    }
    await Promise.all(started.splice(0).map(async ({ child, exit }) => {
      child.kill('SIGKILL')
      await exit
    }))
  })
}
