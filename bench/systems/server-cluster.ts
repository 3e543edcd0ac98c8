import { mkdtemp, rm } from 'node:fs/promises'
import { request } from 'node:http'
import { request as requestWithTls } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { findFreePorts } from '../../examples/shared/free-ports.js'
import { ServerProcess } from './server-process.js'
import type { IncomingMessage } from 'node:http'
import type { Tls } from '../support/secrets.js'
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
  /** For a server that serves HTTP at a separate address. */
  readonly monitor: string
  readonly data: string
}

/** Another project's server, and how to use it. */
export interface ServerKind extends Pick<System, 'sync'> {
  readonly name: ServerTarget['system']
  readonly program: PeerProgram
  /** Undefined if the servers do not use TLS. */
  readonly tls?: Tls
  readonly argumentsOf: (plan: ServerPlan, all: readonly ServerPlan[]) => string[]
  /** Returns the member that leads, or undefined if there is none yet. `all`: only if all members have caught up. */
  readonly findLeader: (members: readonly ServerMember[], all: boolean) => Promise<ServerMember | undefined>
}

const MEMBERS = 3
const STATUS_TIMEOUT_MS = 2_000

/** `ca` is the certificate to trust. */
export interface ServerRequest { readonly method?: string, readonly body?: string, readonly ca?: string, readonly signal?: AbortSignal }

/** Returns the body of the response. Throws unless the status is 2xx. `fetch` has no option for a certificate to trust. */
export async function callServer (url: string, { body, ...options }: ServerRequest = {}): Promise<string> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    (url.startsWith('https:') ? requestWithTls : request)(url, options, resolve).on('error', reject).end(body)
  })
  const received = await text(response)
  if (Number(response.statusCode) >= 300) throw new Error(`${url} has responded with ${response.statusCode}: ${received}`)
  return received
}

/** Returns the JSON with which a server responds. Undefined if it is not ready yet, or was killed. */
export async function askServer<T> (url: string, options: ServerRequest = {}): Promise<T | undefined> {
  try {
    return JSON.parse(await callServer(url, { ...options, signal: AbortSignal.timeout(STATUS_TIMEOUT_MS) })) as T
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
      await system.leader()
      return system
    } catch (error) {
      await system[Symbol.asyncDispose]()
      throw error
    }
  }

  get members (): readonly ServerMember[] { return this.#members }

  processes (): ServerProcess[] { return this.#members.map(({ process }) => process).filter(({ running }) => running) }

  async target (): Promise<ServerTarget> {
    const endpoints = this.#members.map(({ client }) => client)
    return { system: this.name, endpoints, leader: (await this.leader()).client, certFile: this.kind.tls?.certFile }
  }

  async leaderName (): Promise<string> { return (await this.leader()).process.name }

  async killLeader (): Promise<number> { return await (await this.leader()).process.kill() }

  async heal (): Promise<void> {
    for (const { process } of this.#members) process.restart()
    await this.leader(true)
  }

  /** Asks the members which of them leads, until one does. These servers do not report that they are ready. */
  async leader (all = false): Promise<ServerMember> {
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
