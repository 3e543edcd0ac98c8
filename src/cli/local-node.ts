import { listFirst } from '../base/list-first.js'
import { connect } from 'node:net'
import { peerIdFromString } from '@libp2p/peer-id'
import { raceSignal } from 'race-signal'
import { systemClock } from '../base/async/clock.js'
import { Deadlines, LinkedSignal, timeLimit } from '../base/async/signals.js'
import { shell } from '../base/shell.js'
import { ClosedError, InvalidArgumentError, UnavailableError, UnknownNamespaceError } from '../errors.js'
import { controlPath } from '../node/control/control-address.js'
import { storeDirectory } from '../storage/directory/store-directory.js'
import { RequestLostError, SocketStream } from '../wire/index.js'
import { requestConnection } from '../requests/client/request-connection.js'
import { commandLogger } from './logger.js'
import { oneNodeClient } from './one-node-client.js'
import { copyPort } from './passed-client.js'
import { NotRunningError } from './reached-node.js'
import { nodeRequest } from '../requests/protocol/requests.js'
import type { Client } from '../api/api.js'
import type { InProcessNode } from '../create-node.js'
import type { ClientInit, OneNode, ReachedNode } from './reached-node.js'
import type { ControlGreeting } from '../node/control/control-address.js'
import type { CommandPort, SendOptions } from '../requests/protocol/requests.js'
import type { AbortOptions } from '../base/async/signals.js'
import type { CommandConnection, RequestBody, Response } from '../wire/index.js'
import type { PeerId } from '@libp2p/interface'
import type { Socket } from 'node:net'

const CONNECT_MS = 5_000
/** Maximum number of namespaces in a message. */
const MAX_NAMED = 10
/** Maximum length of the greeting. It has a line for each namespace of the node. */
const MAX_GREETING = 16 * 1024 * 1024

/**
 * A node on this machine, reached through the socket in its data directory. Requests have the node's own rights. After the node has
 * restarted, the next request connects again.
 */
export class LocalNode implements ReachedNode, CommandPort {
  readonly peerId: PeerId
  readonly #deadlines = new Deadlines(systemClock)
  /** The timers of the clock do not keep the process alive, and there is no socket while the node restarts. */
  readonly #keepAlive = setInterval(() => {}, 3_600_000)
  readonly #closing = new AbortController()
  #connection: Promise<CommandConnection>
  #guest: InProcessNode | undefined

  private constructor (private readonly dataDir: string, readonly greeting: ControlGreeting, socket: Socket) {
    this.peerId = peerIdFromString(greeting.peer)
    this.#connection = Promise.resolve(this.#startRequests(socket))
  }

  /** @throws UnavailableError if no node runs on `dataDir` */
  static async connect (dataDir: string, options: AbortOptions = {}): Promise<LocalNode> {
    const { socket, greeting } = await openSocket(dataDir, options)
    return new LocalNode(dataDir, greeting, socket)
  }

  get namespaces (): readonly string[] { return this.greeting.namespaces }

  get used (): readonly string[] { return this.greeting.used }

  get asOperator (): OneNode { return { peerId: this.peerId, port: this, label: `the node on ${this.dataDir}`, self: this.greeting.peer } }

  mayBeIn (pool: string): boolean { return this.namespaces.includes(pool) || this.used.includes(pool) }

  async client (namespace: string, init: ClientInit): Promise<Client> {
    const { namespaces } = this
    if (!namespaces.includes(namespace)) throw new UnknownNamespaceError(notHosted(`The node on ${this.dataDir}`, namespace, namespaces))
    const pool = namespace.slice(0, namespace.lastIndexOf('/'))
    const port = this.mayBeIn(pool) ? copyPort(this, pool, namespace.slice(pool.length + 1)) : this
    return oneNodeClient({ ...this.asOperator, port }, namespace, init)
  }

  async guest ({ timeoutMs, signal }: ClientInit): Promise<InProcessNode> {
    if (this.#guest !== undefined) return this.#guest
    const [{ startNode }, { multiaddr }] = await Promise.all([import('../create-node.js'), import('@multiformats/multiaddr')])
    const guest = this.#guest = await startNode({ signal, logger: commandLogger() })
    const { addresses } = this.greeting
    try {
      const limit = timeLimit(systemClock, timeoutMs, signal)
      await guest.raft.dial(this.peerId, { addresses: addresses.map(address => multiaddr(address)), signal: limit })
    } catch (cause) {
      throw new UnavailableError(`The node on ${this.dataDir} does not respond at ${addresses.join(', ')}: use --peer`, { cause })
    }
    return guest
  }

  readonly ask: ReachedNode['ask'] = async (body, options) => {
    return await this.request(this.peerId, nodeRequest(options.timeoutMs, body), options)
  }

  async request (_peer: PeerId, body: RequestBody, { timeoutMs, signal, keys }: SendOptions): Promise<Response> {
    using both = new LinkedSignal([this.#deadlines.signal(timeoutMs), signal])
    const connection = await raceSignal(this.#open(), both.signal).catch((cause: unknown) => {
      if (!both.signal.aborted) throw cause
      throw new RequestLostError(`The node on ${this.dataDir} did not respond in time`, false, { cause })
    })
    return await connection.request(body, { signal: both.signal, keys })
  }

  async [Symbol.asyncDispose] (): Promise<void> {
    clearInterval(this.#keepAlive)
    this.#closing.abort(new ClosedError(`The connection to the node on ${this.dataDir} is closed`))
    this.#deadlines.close()
    await this.#guest?.stop()
    await this.#connection.then(async connection => { await connection.close() }, () => { /* there is none to close */ })
  }

  /** Requests share one attempt to connect, so it has none of their signals. */
  async #open (): Promise<CommandConnection> {
    const current = this.#connection
    const connection = await current.catch(() => undefined)
    if (connection?.open === true) return connection
    if (this.#connection === current) this.#connection = this.#connectAgain()
    return await this.#connection
  }

  async #connectAgain (): Promise<CommandConnection> {
    const { socket, greeting } = await openSocket(this.dataDir, { signal: this.#closing.signal })
    if (greeting.peer === this.greeting.peer) return this.#startRequests(socket)
    socket.destroy()
    throw new InvalidArgumentError(`Another node runs on ${this.dataDir} now, peer ${greeting.peer}: start this command again`)
  }

  #startRequests (socket: Socket): CommandConnection {
    const { peer } = this.greeting
    return requestConnection(new SocketStream(socket), peer, peer)
  }
}

/** Returns the message for a namespace that a node does not host, with the names of those that it does. */
export function notHosted (node: string, namespace: string, namespaces: readonly string[]): string {
  const others = namespaces.length === 0 ? 'It has joined no namespace yet' : `It hosts ${listFirst(namespaces, MAX_NAMED)}`
  return `${node} does not host ${namespace}. ${others}`
}

async function openSocket (dataDir: string, { signal }: AbortOptions): Promise<{ socket: Socket, greeting: ControlGreeting }> {
  using limit = new LinkedSignal([signal])
  limit.limit(systemClock, CONNECT_MS, () => new UnavailableError(`The node on ${dataDir} did not respond within ${CONNECT_MS} ms`))
  limit.signal.throwIfAborted()
  let socket: Socket | undefined
  try {
    await using control = await controlPath(storeDirectory(dataDir))
    socket = connect(control.path)
    return { socket, greeting: await readGreeting(socket, limit.signal) }
  } catch (error) {
    socket?.destroy()
    throw limit.signal.aborted ? limit.signal.reason : connectError(dataDir, error as NodeJS.ErrnoException)
  }
}

function connectError (dataDir: string, error: NodeJS.ErrnoException): Error {
  if (error instanceof InvalidArgumentError) return error
  const instead = 'or name a running one with --peer ADDRESS'
  if (error.code === 'ENOENT' || error.code === 'ECONNREFUSED') {
    return new NotRunningError(`No node runs on ${dataDir}: start one with ${shell`raftmesh start --data ${dataDir}`}, ${instead}`)
  }
  return new UnavailableError(`Cannot reach the node on ${dataDir}: run this as the user who owns that directory, ${instead}`, {
    cause: error
  })
}

/** Reads the first line. What follows it stays in the socket. */
async function readGreeting (socket: Socket, signal: AbortSignal): Promise<ControlGreeting> {
  const chunks: Buffer[] = []
  const line = await new Promise<string>((resolve, reject) => {
    const fail = (): void => { done(); reject(signal.reason) }
    const onClose = (): void => { done(); reject(new UnavailableError('the node closed the connection')) }
    const onReadable = (): void => {
      for (;;) {
        const chunk = socket.read() as Buffer | null
        if (chunk === null) return
        const end = chunk.indexOf(0x0a)
        chunks.push(end === -1 ? chunk : chunk.subarray(0, end))
        if (end !== -1) {
          done()
          socket.unshift(chunk.subarray(end + 1))
          resolve(Buffer.concat(chunks).toString())
          return
        }
        if (chunks.reduce((sum, { length }) => sum + length, 0) > MAX_GREETING) return onClose()
      }
    }
    const done = (): void => {
      socket.off('readable', onReadable).off('close', onClose).off('error', reject)
      signal.removeEventListener('abort', fail)
    }
    signal.addEventListener('abort', fail, { once: true })
    socket.on('readable', onReadable).on('close', onClose).on('error', reject)
  })
  const greeting = JSON.parse(line) as ControlGreeting
  if (greeting.control !== 1) throw new UnavailableError('the node runs another version of raftmesh: use the command line of that version')
  return greeting
}
