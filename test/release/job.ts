import { spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync, statSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'

/** One process of a release's proof. Its output may have lines that begin with `SKIPPED:`, and lines that repeat a failure. */
export interface Job {
  readonly part: string
  /** Unique among all jobs. */
  readonly name: string
  readonly command: readonly string[]
  /** Further arguments that differ from run to run, such as a fresh seed. A result outlasts them. */
  readonly runArguments?: readonly string[]
  /** The sources with which it starts. Without them, its result depends on every file. */
  readonly entries?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  /** Nothing runs beside it, because it judges times or prepares the other jobs. */
  readonly isAlone?: boolean
}

export interface Outcome {
  readonly result: 'passed' | 'failed'
  readonly seconds: number
  /** CPU time of the job and of the processes that it has waited for. */
  readonly cpuSeconds: number
  /** The checks that were left out, mostly for a missing tool. */
  readonly skipped: readonly string[]
  /** Commands that repeat the failures. */
  readonly again: readonly string[]
}

/** Time without any output after which a job counts as hanging, in ms. */
const LIMIT_MS = 60 * 60_000
/** Time for a job to clean up after SIGTERM, in ms. */
const GRACE_MS = 10_000
/**
 * A shell around the job. It prints the job's CPU time, which Node cannot tell. Its input closes if this process is killed, and it then ends
 * the job. The trap lets it wait for the job after SIGTERM.
 */
const SHELL = 'exec 3<&0 </dev/null; (read _ <&3; kill 0) & trap : TERM; "$@" 3<&-; status=$?; echo; times; exit $status'
const AGAIN = /^ *(?:Again: )?((?:npm run test:|npx vitest run ).*)$/gm

const commandOf = ({ command, runArguments = [] }: Job): string[] => [...command, ...runArguments]

/** Runs a job in `cwd`, with its output in the file `log`. Resolves with undefined if `signal` has ended it before any failure. */
export async function runJob (job: Job, cwd: string, log: string, signal: AbortSignal): Promise<Outcome | undefined> {
  const began = performance.now()
  const output = openSync(log, 'w')
  const env = { ...process.env, NO_COLOR: '1', ...job.env }
  // In a process group of its own, so that the nodes of a test end with it.
  const child = spawn('sh', ['-c', SHELL, 'sh', ...commandOf(job)], { cwd, env, detached: true, stdio: ['pipe', output, output] })
  closeSync(output)
  let [printed, hasHung] = [0, false]
  const timers = [setInterval(() => {
    const { size } = statSync(log)
    hasHung ||= size === printed
    printed = size
    if (hasHung) end()
  }, LIMIT_MS)]
  function end (): void {
    signalGroup(child.pid, 'SIGTERM')
    timers.push(setTimeout(() => { signalGroup(child.pid, 'SIGKILL') }, GRACE_MS))
  }
  const read = (): string => stripVTControlCharacters(readFileSync(log, 'utf8'))
  // Later failures come from the interruption itself.
  let beforeInterruption: string | undefined
  const interrupt = (): void => {
    beforeInterruption = read()
    end()
  }
  signal.addEventListener('abort', interrupt)
  try {
    const code = await new Promise<number | null>((resolve, reject) => { child.once('exit', resolve).once('error', reject) })
    if (beforeInterruption?.search(AGAIN) === -1) return undefined
    const ms = performance.now() - began
    return judge(job, code === 0 && !hasHung && beforeInterruption === undefined, ms / 1_000, beforeInterruption ?? read())
  } finally {
    signal.removeEventListener('abort', interrupt)
    for (const timer of timers) clearTimeout(timer)
    signalGroup(child.pid, 'SIGKILL')
  }
}

function judge (job: Job, hasPassed: boolean, seconds: number, output: string): Outcome {
  const all = (pattern: RegExp): string[] => [...new Set([...output.matchAll(pattern)].map(match => match[1]))]
  const skipped = all(/SKIPPED: (.*)/g)
  const printed = all(AGAIN)
  const variables = Object.entries(job.env ?? {}).map(([name, value]) => `${name}=${value} `).join('')
  const again = hasPassed ? [] : (printed.length > 0 ? printed : [commandOf(job).join(' ')]).map(line => variables + line)
  const times = [...(output.trimEnd().split('\n').at(-1) ?? '').matchAll(/(\d+)m([\d.]+)s/g)]
  const cpuSeconds = times.reduce((sum, [, minutes, rest]) => sum + 60 * Number(minutes) + Number(rest), 0)
  return { result: hasPassed ? 'passed' : 'failed', seconds, cpuSeconds, skipped, again }
}

function signalGroup (pid: number | undefined, name: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(-pid, name)
  } catch (error) {
    // macOS reports EPERM for a group of which only zombies are left.
    if (!['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
  }
}
