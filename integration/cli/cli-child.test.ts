import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { NOT_FOUND, runCommand } from '../../src/cli/child.js'
import type { Output } from '../../src/cli/output.js'

let directory: string
let pidFile: string
let stop: AbortController
const errors: string[] = []
const output: Output = { out: () => {}, err: line => { errors.push(line) } }

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-child-'))
  pidFile = join(directory, 'pid')
  await writeFile(pidFile, '')
  stop = new AbortController()
  errors.length = 0
})
afterEach(async () => {
  const pid = Number(await readFile(pidFile, 'utf8'))
  try {
    if (pid > 0) process.kill(pid, 'SIGKILL')
  } catch { /* It has already ended. */ }
  await rm(directory, { recursive: true, force: true })
})

const run = async (script: string, { graceMs = 5_000, input }: { graceMs?: number, input?: Uint8Array } = {}): Promise<number> =>
  await runCommand(['sh', '-c', script], { env: { PID_FILE: pidFile, FILE: join(directory, 'file') }, until: [new AbortController().signal, stop.signal], output, graceMs, input })

/** Resolves with the text of the file, once it has a whole line. */
async function written (file: string): Promise<string> {
  for (;;) {
    const text = await readFile(file, 'utf8')
    if (text.endsWith('\n')) return text.trim()
    await new Promise(resolve => { setTimeout(resolve, 10) })
  }
}

/** A zombie counts as ended: its parent has only not read its exit code yet. */
async function isAlive (pid: string): Promise<boolean> {
  return await promisify(execFile)('ps', ['-o', 'stat=', '-p', pid]).then(({ stdout }) => !stdout.trim().startsWith('Z'), () => false)
}

describe('runCommand', () => {
  it('passes the input to the command unchanged, and returns its exit code', async () => {
    const bytes = Uint8Array.of(0xff, 0, 0xef, 0xbb, 0xbf, 0x0a)
    expect(await run('cat > "$FILE"; exit 7', { input: bytes })).toBe(7)
    expect(new Uint8Array(await readFile(join(directory, 'file')))).toEqual(bytes)
    expect(await run('kill -KILL $$')).toBe(128 + 9)
    // This command does not read its input.
    expect(await run('exit 0', { input: new Uint8Array(1_000_000) })).toBe(0)
  })

  it('reports a command that does not exist, and returns a separate exit code', async () => {
    expect(await runCommand([join(directory, 'nothing')], { env: {}, until: [], output, input: bytesOf('x') })).toBe(NOT_FOUND)
    expect(errors.join()).toContain('cannot run')
  })

  it('does not start the command if a signal has already aborted', async () => {
    stop.abort(new Error('lost before'))
    await expect(run('echo here > "$FILE"')).rejects.toThrow('lost before')
    await expect(readFile(join(directory, 'file'))).rejects.toThrow('ENOENT')
  })

  it.each([5_000, 30 * 24 * 3_600_000])('ends the command and its child processes, and waits for them (at most %d ms)', async graceMs => {
    const ran = run('(trap "sleep 0.2; echo ended > \\"$FILE\\"; exit" TERM; sh -c \'echo $PPID > "$PID_FILE"\'; while :; do sleep 0.05; done) 2> /dev/null; true', { graceMs })
    await written(pidFile)
    stop.abort(new Error('enough'))
    expect(await ran).toBe(128 + 15)
    expect(await readFile(join(directory, 'file'), 'utf8')).toBe('ended\n')
  })

  it('kills the command and its child processes after the grace period', async () => {
    const ran = run('(trap "" TERM; sh -c \'echo $PPID > "$PID_FILE"\'; while :; do sleep 0.05; done); true', { graceMs: 300 })
    const grandchild = await written(pidFile)
    stop.abort(new Error('enough'))
    expect(await ran).toBe(128 + 15)
    while (await isAlive(grandchild));
  })

  it('leaves background processes alone that the command left behind', async () => {
    expect(await run('sleep 60 > /dev/null & echo $! > "$PID_FILE"; exit 3')).toBe(3)
    expect(await isAlive(await written(pidFile))).toBe(true)
  })

  it.runIf(process.platform === 'linux')('leaves no watchdog behind', async () => {
    const children = async (): Promise<string> => await readFile(`/proc/self/task/${process.pid}/children`, 'utf8')
    const before = await children()
    await run('true')
    await runCommand([join(directory, 'nothing')], { env: {}, until: [], output })
    expect(await children()).toBe(before)
  })
})

describe('runCommand on Windows', () => {
  afterEach(() => { vi.unstubAllEnvs() })

  /** Starts a command and ends it. The shell script `taskkill` stands in for the program of Windows. */
  async function endWith (taskkill: string): Promise<{ code: number, pid: string }> {
    await mkdir(join(directory, 'System32'))
    await writeFile(join(directory, 'System32/taskkill.exe'), `#!/bin/sh\n${taskkill}\n`, { mode: 0o700 })
    vi.stubEnv('SystemRoot', directory)
    const ran = runCommand(['sh', '-c', 'echo $$ > "$PID_FILE"; exec sleep 60'], { env: { PID_FILE: pidFile }, until: [stop.signal], output, platform: 'win32' })
    const pid = await written(pidFile)
    stop.abort(new Error('enough'))
    return { code: await ran, pid }
  }

  it('ends the tree of processes with taskkill', async () => {
    const { code, pid } = await endWith('echo "$@" > "$SystemRoot/arguments"; kill -KILL "$2"')
    expect(code).toBe(128 + 9)
    expect(await written(join(directory, 'arguments'))).toBe(`/pid ${pid} /t /f`)
    expect(errors).toEqual([])
  })

  it('reports a failure of taskkill, and still kills the command itself', async () => {
    const { code, pid } = await endWith('echo "Access is denied." >&2; exit 1')
    expect(code).toBe(128 + 9)
    expect(errors).toEqual([`raftmesh: cannot end all processes of sh (pid ${pid}): Access is denied.`])
  })
})

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)
