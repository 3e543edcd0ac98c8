import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { findFreePorts } from '../../examples/shared/free-ports.js'
import { ServerProcess } from './server-process.js'
import type { PeerProgram } from './peers.js'
import type { System } from './system.js'
import type { ServerTarget } from './driver.js'

/** A server with its process. */
export interface ServerMember extends ServerPlan { readonly process: ServerProcess }

/** Name, addresses and data directory of a server. */
export interface ServerPlan {
  readonly name: string
  readonly client: string
  readonly peer: string
  /** For a server that reports its status at a separate address. */
  readonly monitor: string
  readonly data: string
}

/** Another project's server, and how to use it. */
export interface ServerKind extends Pick<System, 'sync'> {
  readonly name: ServerTarget['system']
  readonly program: PeerProgram
  readonly argumentsOf: (plan: ServerPlan, all: readonly ServerPlan[]) => string[]
  /** Returns the member that leads, or undefined if there is none yet. `all`: only if all members have caught up. */
  readonly findLeader: (members: readonly ServerMember[], all: boolean) => Promise<ServerMember | undefined>
}

const MEMBERS = 3
const STATUS_TIMEOUT_MS = 2_000

/** Returns the JSON with which a server responds. Undefined if it is not ready yet, or was killed. */
export async function askServer<T> (url: string, request: RequestInit = {}): Promise<T | undefined> {
  try {
    const response = await fetch(url, { ...request, signal: AbortSignal.timeout(STATUS_TIMEOUT_MS) })
    const body = await response.json() as T
    return response.ok ? body : undefined
  } catch {
    return undefined
  }
}

/** Three servers of another project on the loopback interface, each in a process of its own. */
export class ServerCluster implements System {
  readonly name: ServerKind['name']
  readonly sync: string
  readonly version: string
  readonly #members: ServerMember[]

  private constructor (private readonly kind: ServerKind, private readonly directory: string, port: number) {
    const { name, sync, program: { command, version }, argumentsOf } = kind
    this.name = name
    this.sync = sync
    this.version = version
    const plans = Array.from({ length: MEMBERS }, (_, i): ServerPlan => {
      const server = `${name}-${i + 1}`
      const [client, peer, monitor] = [0, 1, 2].map(kind => `127.0.0.1:${port + kind * MEMBERS + i}`)
      return { name: server, client, peer, monitor, data: join(directory, server) }
    })
    this.#members = plans.map(plan => ({ ...plan, process: new ServerProcess(plan.name, command, argumentsOf(plan, plans)) }))
  }

  static async start (kind: ServerKind): Promise<ServerCluster> {
    const system = new ServerCluster(kind, await mkdtemp(join(tmpdir(), `raftmesh-bench-${kind.name}-`)), await findFreePorts())
    try {
      await system.#leader()
      return system
    } catch (error) {
      await system[Symbol.asyncDispose]()
      throw error
    }
  }

  get members (): readonly ServerMember[] { return this.#members }

  processes (): ServerProcess[] { return this.#members.map(({ process }) => process).filter(({ running }) => running) }

  async target (): Promise<ServerTarget> {
    return { system: this.name, endpoints: this.#members.map(({ client }) => client), leader: (await this.#leader()).client }
  }

  async leaderName (): Promise<string> { return (await this.#leader()).process.name }

  async killLeader (): Promise<number> { return await (await this.#leader()).process.kill() }

  async heal (): Promise<void> {
    for (const { process } of this.#members) process.restart()
    await this.#leader(true)
  }

  /** Asks the members which of them leads, until one does. These servers do not report that they are ready. */
  async #leader (all = false): Promise<ServerMember> {
    for (let attempt = 0; attempt < 300; attempt++) {
      const leader = await this.kind.findLeader(this.#members, all)
      if (leader !== undefined) return leader
      await pause(100)
    }
    throw new Error(`${this.name} has no leader after 30 s\n${this.#members.map(({ process }) => process.output).join('\n')}`)
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    await Promise.all(this.#members.map(async ({ process }) => await process.kill()))
    await rm(this.directory, { recursive: true, force: true })
  }
}
