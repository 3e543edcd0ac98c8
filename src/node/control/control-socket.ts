import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { chmod, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { CommandStream, DEFAULT_MAX_FRAME_BYTES, SALT_BYTES, SocketStream } from '../../wire/index.js'
import { controlPath } from './control-address.js'
import type { ControlGreeting, ControlPath } from './control-address.js'
import type { Clock } from '../../base/async/clock.js'
import type { NamespaceKeys, Request, RequestContext, Response } from '../../wire/index.js'
import type { Log } from '../../base/log.js'
import type { Server, Socket } from 'node:net'

/** Maximum size of the responses that wait because a local program does not read them. */
const MAX_QUEUE_BYTES = 64 * 1024 * 1024

export interface ControlSocketInit {
  readonly dataDir: string
  /** This node's peer id. */
  readonly self: string
  readonly clock: Clock
  readonly log: Log
  readonly keys: NamespaceKeys
  readonly greeting: () => Omit<ControlGreeting, 'control' | 'peer' | 'pid'>
  readonly handle: (request: Request, context: Pick<RequestContext, 'peer' | 'signal'>) => Promise<Omit<Response, 'id'>>
}

/**
 * A local socket in the data directory, through which the command line reaches this node. Only the owner of the directory can open it. That
 * user can also read the node's private key, so requests on the socket have the node's own rights.
 */
export class ControlSocket implements AsyncDisposable {
  readonly #server: Server
  readonly #sockets = new Set<Socket>()

  private constructor (private readonly init: ControlSocketInit, private readonly path: ControlPath) {
    this.#server = createServer(socket => { this.#serve(socket) })
  }

  /** Opens the socket. The node must already have locked the data directory, because a socket that is there is replaced. */
  static async open (init: ControlSocketInit): Promise<ControlSocket> {
    const path = await controlPath(init.dataDir)
    const control = new ControlSocket(init, path)
    try {
      if (path.isFile) await rm(path.path, { force: true })
      // Without `exclusive`, the primary of Node's cluster module would bind the path, which may be valid only in this process.
      control.#server.listen({ path: path.path, exclusive: true })
      await once(control.#server, 'listening')
      control.#server.on('error', error => { init.log.error('the control socket failed: %s', error.message) })
      if (path.isFile) await chmod(path.path, 0o600)
      return control
    } catch (error) {
      // Some mounts refuse `chmod` of a socket. A server that still listened would keep the process alive.
      await (control.#server.listening ? control.close() : path[Symbol.asyncDispose]())
      throw error
    }
  }

  async close (): Promise<void> {
    if (!this.#server.listening) return
    const closed = once(this.#server, 'close')
    // This also removes the socket's file.
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
    await closed
    await this.path[Symbol.asyncDispose]()
  }

  async [Symbol.asyncDispose] (): Promise<void> { await this.close() }

  #serve (socket: Socket): void {
    const { self, clock, log, keys, greeting, handle } = this.init
    this.#sockets.add(socket)
    const hello: ControlGreeting = { control: 1, peer: self, pid: process.pid, ...greeting() }
    socket.write(`${JSON.stringify(hello)}\n`)
    // The stream handles itself. It ends with the socket.
    new CommandStream(new SocketStream(socket), self, {
      clock, self, keys, handle,
      maxFrameBytes: DEFAULT_MAX_FRAME_BYTES,
      maxQueueBytes: MAX_QUEUE_BYTES,
      limit: { enter: () => undefined, leave: () => {} },
      salt: randomBytes(SALT_BYTES),
      onSealRejected: ({ error }) => { log('refused a local request: %s', error.message) },
      onError: text => { log.error('a local request failed: %s', text) },
      onClose: () => { this.#sockets.delete(socket) }
    })
  }
}
