import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { styleText } from 'node:util'
import { findFreePorts, isFree } from './free-ports.js'
import { ServerProcess } from './server-process.js'

/** One of the nodes, as its program needs to know it. */
export interface NodePlan {
  /** From 1 to 3. */
  readonly number: number
  /** `host:port` for HTTP. */
  readonly http: string
  /** `host:port` for the other nodes. */
  readonly raft: string
  readonly dataDir: string
  /** What to open in a browser. */
  readonly url: string
}

export interface ThreeNodes {
  /** Compiled program of a node. It uses `serveUntilStopped`. */
  readonly program: URL
  /** Called before the nodes start. */
  readonly prepare?: (nodes: readonly NodePlan[]) => Promise<void>
  /** Returns the environment variables of one node. */
  readonly settings?: (node: NodePlan, all: readonly NodePlan[]) => Record<string, string>
  /** Returns the command-line arguments of one node. */
  readonly args?: (node: NodePlan) => string[]
  /** Makes the nodes a cluster, if they do not become one by themselves. Called when all of them serve HTTP. */
  readonly form?: (nodes: readonly NodePlan[]) => Promise<void>
  /** Shows something, when all nodes are ready. `signal` aborts at Ctrl-C. */
  readonly show: (nodes: readonly NodePlan[], signal: AbortSignal) => Promise<void>
}

/** How long a node that died stays down, in ms. The others have usually elected a new leader by then. */
const RESTART_MS = 2_000
/** How long a node may take to stop before it is killed, in ms. */
const STOP_MS = 15_000
const DEFAULT_PORT = 8_080
/** Distance between the HTTP port of a node and its port for the other nodes. */
export const RAFT_PORTS = 10

/**
 * Runs a program as three nodes on this machine until Ctrl-C, with data in a temporary directory. Starts a node again if it dies, as a
 * supervisor would.
 *
 * The nodes serve HTTP on the ports 8081 to 8083. `PORT=9000` moves them to 9001 to 9003, and `PORT=0` to free ones.
 */
export async function runThreeNodes ({ program, prepare, settings, args, form, show }: ThreeNodes): Promise<void> {
  const port = Number(process.env['PORT'] ?? DEFAULT_PORT) || await findFreePorts()
  for (const used of [1, 2, 3].flatMap(number => [port + number, port + number + RAFT_PORTS])) {
    if (await isFree(used)) continue
    console.error(`Port ${used} is in use. Stop the program that uses it, or choose other ports: PORT=9000 npm run example -- …`)
    process.exit(1)
  }
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-example-'))
  const plans = [1, 2, 3].map((number): NodePlan => ({
    number,
    http: `127.0.0.1:${port + number}`,
    raft: `127.0.0.1:${port + number + RAFT_PORTS}`,
    dataDir: join(directory, `node${number}`),
    url: `http://localhost:${port + number}`
  }))

  const stopping = new AbortController()
  const { signal } = stopping
  const children = new Set<ServerProcess>()
  const stop = (): void => {
    stopping.abort()
    for (const child of children) child.signal('SIGTERM')
  }
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(name, stop)

  const start = async (plan: NodePlan): Promise<ServerProcess> => {
    const child = new ServerProcess(`node ${plan.number}`, program, args?.(plan), settings?.(plan, plans))
    children.add(child)
    void child.exited.then(() => { children.delete(child) })
    await child.until('listening')
    console.log(`node ${plan.number}  ${plan.url}  pid ${child.pid}`)
    return child
  }
  const keepRunning = async (plan: NodePlan, first: ServerProcess): Promise<void> => {
    for (let child = first; ; child = await start(plan)) {
      const exit = await child.exited
      if (!signal.aborted) {
        console.log(`node ${plan.number} ended (${exit.signal ?? `exit code ${exit.code}`}) and starts again in ${RESTART_MS / 1_000} seconds`)
        await pause(RESTART_MS, undefined, { signal }).catch(() => {})
      }
      if (signal.aborted) return
    }
  }

  console.log('Starting three nodes')
  try {
    await prepare?.(plans)
    signal.throwIfAborted()
    const first = await Promise.all(plans.map(start))
    const running = Promise.all(first.map(async (child, i) => { await keepRunning(plans[i], child) }))
    await form?.(plans)
    await Promise.race([running, Promise.all(first.map(async child => { await child.until('ready') }))])
    if (!signal.aborted) {
      await show(plans, signal)
      console.log('\nCtrl-C stops the nodes and deletes their data.')
    }
    await running
  } catch (error) {
    // While the nodes stop, requests to them fail.
    if (!signal.aborted) throw error
  } finally {
    stop()
    const late = setTimeout(() => { for (const child of children) child.signal('SIGKILL') }, STOP_MS)
    await Promise.all([...children].map(async child => await child.exited))
    clearTimeout(late)
    await rm(directory, { recursive: true, force: true })
  }
}

/** Sends a request, and prints it with its response. */
export async function showRequest (method: string, url: string, body?: unknown, headers: Record<string, string> = {}): Promise<void> {
  const text = JSON.stringify(body)
  const json: Record<string, string> = body === undefined ? {} : { 'Content-Type': 'application/json' }
  const response = await fetch(url, { method, headers: { ...json, ...headers }, body: text })
  console.log(`\n${colour('blue', `${method} ${url}`)} ${colour('gray', text ?? '')}`.trimEnd())
  console.log(`${colour(response.ok ? 'green' : 'yellow', String(response.status))} ${await response.text()}`)
}

function colour (name: 'blue' | 'gray' | 'green' | 'yellow', text: string): string { return process.stdout.isTTY ? styleText(name, text) : text }
