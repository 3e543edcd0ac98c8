import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gateway } from '../../src/addons/gateway/index.js'
import { createNode } from '../../src/index.js'
import { spawnNode } from '../../src/spawn/index.js'
import { HttpCaller } from '../support/http-caller.js'
import { listen } from '../support/mounted-gateway.js'
import type { GatewayOptions, Logger, RaftNode } from '../../src/index.js'
import type { SpawnedNode, SpawnNodeOptions } from '../../src/spawn/index.js'
import type { Kind } from '../../test/docs/either-kind.js'

export type AnyNode = RaftNode | SpawnedNode

export const SECRET = 'the secret of the gateway in this test'
export const ALONE = { bootstrap: { mode: 'force' } } as const
export const WAIT = { timeout: 60_000 }

/** Returns a logger that adds its warnings and errors to `lines`. */
export function keepingWarnings (lines: string[]): Logger {
  const keep = (line: string): void => { lines.push(line) }
  return { debug: () => {}, info: () => {}, warn: keep, error: keep }
}

/** Nodes of either kind that know each other, and their gateways. Disposing stops them and deletes their data. */
export class Nodes implements AsyncDisposable {
  readonly #nodes: AnyNode[] = []
  readonly #ends: Array<() => unknown> = []

  private constructor (readonly directory: string) {}

  static async create (): Promise<Nodes> { return new Nodes(await mkdtemp(join(tmpdir(), 'raftmesh-kinds-'))) }

  /** Starts a node whose data directory is `name` in {@link directory}. */
  async add (kind: Kind, name: string, options: SpawnNodeOptions = {}): Promise<AnyNode> {
    const bootstrap = this.#nodes[0]?.addresses() ?? []
    const node = await { createNode, spawnNode }[kind]({ dataDir: join(this.directory, name), bootstrap, ...options })
    this.#nodes.push(node)
    return node
  }

  /** Mounts a gateway in a server of this process, as an application with Express does. */
  async mount (node: AnyNode, options: GatewayOptions = {}): Promise<HttpCaller> {
    const web = gateway(node, { secret: SECRET, ...options })
    const server = await listen(web.listener)
    this.#ends.push(web.close, server[Symbol.asyncDispose])
    return new HttpCaller(() => [server.url], SECRET)
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    for (const end of this.#ends) await end()
    await Promise.all(this.#nodes.map(async node => { await node.stop() }))
    await rm(this.directory, { recursive: true, force: true })
  }
}
