import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { afterEach, beforeEach } from 'vitest'
import { programPath } from '../../test/support/program.js'
import type { ChildProcess } from 'node:child_process'

export const CLI = programPath('src/cli/main.js')
export const SECRET = 'a secret of more than thirty-two characters'
export const wait = { timeout: 30_000 }
export const run = promisify(execFile)

export let directory: string
const running: ChildProcess[] = []
/** Starts a command, and resolves with the first match in a line of its output. */
export async function start (args: readonly string[], what: RegExp, nodeOptions: readonly string[] = []): Promise<{ child: ChildProcess, found: string }> {
  const child = spawn(process.execPath, [...nodeOptions, CLI, ...args], { stdio: ['ignore', 'pipe', 'pipe'], cwd: directory, env: { ...process.env, TMPDIR: directory } })
  running.push(child)
  let errors = ''
  child.stderr.on('data', (data: Buffer) => { errors += data.toString() })
  for await (const line of createInterface({ input: child.stdout })) {
    const found = what.exec(line)
    if (found !== null) {
      child.stdout.resume()
      return { child, found: found[1] ?? '' }
    }
  }
  throw new Error(`"${args.join(' ')}" ended before ${what.source}: ${errors}`)
}

export const node = ['start', '--namespace', '/raft/demo', '--data', 'data', '--listen', '/ip4/127.0.0.1/tcp/0', '--preset', 'local', '--bootstrap-mode', 'force', '--json']

/** Gives each test a directory, and ends its processes. */
export function useGatewayProcesses (): void {
  beforeEach(async () => { directory = await mkdtemp(join(tmpdir(), 'raftmesh-http-')) })
  afterEach(async () => {
    await Promise.all(running.splice(0).map(async child => {
      if (child.exitCode !== null || child.signalCode !== null) return
      child.kill('SIGKILL')
      await once(child, 'exit')
    }))
    await rm(directory, { recursive: true, force: true })
  })
}
