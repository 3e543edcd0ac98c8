/** One node with its three interfaces: the library, HTTP and the command line. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { HttpCaller } from '../../support/http-caller.js'
import { loadModule, loadRaftmesh } from '../../support/mesh/checkout.js'
import type { Parsed } from '../../../src/cli/command.js'
import type { Cluster, RaftNode } from '../../../src/index.js'
import type { Init } from '../../support/http-caller.js'
import type { Writable } from 'node:stream'

const SECRET = 'the secret of the gateway and the operator in this test'

/** The output of a command. `isOk` is false if it has failed, or has lost output. */
export interface Ran { readonly isOk: boolean, readonly out: Buffer, readonly err: string }

const raftmesh = await loadRaftmesh()
const { execute, parseCommand } = await loadModule('cli/args', async () => await import('../../../src/cli/args.js'))
const { streamOutput } = await loadModule('cli/stream-output', async () => await import('../../../src/cli/stream-output.js'))

export class Interfaces implements AsyncDisposable {
  #names = 0

  private constructor (private readonly directory: string, private readonly node: RaftNode, private readonly caller: HttpCaller) {}

  static async start (): Promise<Interfaces> {
    const directory = await mkdtemp(join(tmpdir(), 'raftmesh-interfaces-'))
    const node = await raftmesh.createNode({ dataDir: join(directory, 'data'), operatorToken: SECRET })
    await writeFile(join(directory, 'token'), SECRET, { mode: 0o600 })
    const { url } = await node.serveHttp({ secret: SECRET })
    return new Interfaces(directory, node, new HttpCaller(() => [url], SECRET))
  }

  /** Returns a path that is not in use. */
  path (): string { return join(this.directory, `path-${++this.#names}`) }

  async found (): Promise<Cluster> {
    const cluster = await this.node.join(`/raft/group-${++this.#names}`, { bootstrap: { mode: 'force' } })
    await cluster.ready()
    return cluster
  }

  async http ({ namespace }: Cluster, path: string, query: Record<string, string> = {}, init?: Init): Promise<Response> {
    return await this.caller.call(`/v1/${path}?${String(new URLSearchParams({ ...query, ns: namespace }))}`, init)
  }

  /** Runs a command in this process. `stdout` replaces the pipe that collects its output. */
  async cli (command: string, { namespace }: Cluster, args: readonly string[], flags: readonly string[] = [], stdout?: Writable): Promise<Ran> {
    const streams = { stdout: new PassThrough(), stderr: new PassThrough() }
    const printed = Promise.all([buffer(streams.stdout), buffer(streams.stderr)])
    let isOk = true
    const output = streamOutput({ ...streams, ...stdout && { stdout } }, () => { isOk = false })
    const env = { RAFTMESH_DATA: join(this.directory, 'data'), RAFTMESH_TOKEN_FILE: join(this.directory, 'token') }
    try {
      const parsed = parseCommand([...command.split(' '), ...flags, '--allow-fffd', '--', namespace, ...args], env) as Parsed
      if (await execute(parsed, { signal: new AbortController().signal, output }) !== 0) isOk = false
    } catch (error) {
      isOk = false
      output.err(String(error))
    }
    await output.flush()
    for (const stream of Object.values(streams)) stream.end()
    const [out, err] = await printed
    return { isOk, out, err: err.toString() }
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    await this.node.stop()
    await rm(this.directory, { recursive: true, force: true })
  }
}
