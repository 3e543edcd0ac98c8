import { UnsupportedProtocolError } from '@libp2p/interface'
import { asReceived, settleWith } from './sim-messages.js'
import { silentLog } from '../../../src/base/log.js'
import { ConnectionMonitor } from '../../../src/mesh/peers/connection-monitor.js'
import { Redials } from '../../../src/mesh/redials.js'
import { failureOf, mayBypass, requestBytes, responseBytes } from '../../../src/wire/command/commands.js'
import { COMMAND_PROTOCOL, RequestLostError, UnreachableError } from '../../../src/wire/index.js'
import type { SimNode } from './sim-node.js'
import type { Socket, Sockets } from './sockets.js'
import type { PeerSockets } from '../../../src/mesh/command-port.js'
import type { RequestLimits } from '../../../src/wire/command/command-connection.js'
import type { CommandConnection, RequestBody, Response } from '../../../src/wire/index.js'
import type { Connection, PeerId } from '@libp2p/interface'

/** The command streams of a process in a world with sockets. It stands for `CommandConnections`, and has the real monitor. */
export class SocketStreams implements PeerSockets {
  private readonly streams = new Map<string, SocketStream>()
  private readonly opening = new Map<string, Promise<SocketStream>>()
  private readonly connections = new WeakMap<Socket, Connection>()
  private readonly redials: Redials

  constructor (private readonly sockets: Sockets, private readonly node: SimNode) {
    const all = (): Socket[] => sockets.world.nodes.flatMap(other => sockets.of(node, other))
    this.redials = new Redials({
      monitor: new ConnectionMonitor({ clock: node.alive.clock, log: silentLog, signal: new AbortController().signal }),
      connections: peer => (peer === undefined ? all() : this.socketsTo(peer)).map(socket => this.connectionOf(socket)),
      hasStream: peer => this.opened(peer) !== undefined,
      dial: async peer => await sockets.dial(node, sockets.world.nodeOf(peer.toString()))
    })
  }

  readonly received = (peer: PeerId): number => this.socketsTo(peer).reduce((sum, { received }) => sum + received, 0)
  readonly onWait = (peer: PeerId, intervalMs: number): void => { this.redials.watch(peer, intervalMs) }

  opened (peer: string): SocketStream | undefined {
    const stream = this.streams.get(peer)
    return stream?.open === true ? stream : undefined
  }

  async get (peer: string, { signal }: { signal: AbortSignal }): Promise<SocketStream> {
    signal.throwIfAborted()
    const opening = this.opened(peer) ?? this.opening.get(peer) ?? this.open(peer)
    return await new Promise((resolve, reject) => {
      signal.addEventListener('abort', () => { reject(signal.reason) })
      Promise.resolve(opening).then(resolve, reject)
    })
  }

  private open (peer: string): Promise<SocketStream> {
    const { sockets, node } = this
    const connect = async (): Promise<SocketStream> => {
      const socket = this.socketsTo(peer).at(0) ?? await sockets.dial(node, sockets.world.nodeOf(peer))
      // The negotiation of the protocol.
      if (!await socket.probe()) throw new Error('the connection was closed')
      const stream = new SocketStream(sockets, socket)
      this.streams.set(peer, stream)
      return stream
    }
    const opening = connect().finally(() => this.opening.delete(peer)).catch((error: Error) => {
      throw new UnreachableError(`cannot open a command stream to ${peer}: ${error.message}`)
    })
    this.opening.set(peer, opening)
    return opening
  }

  /** Returns a socket in the form of a libp2p connection. */
  private connectionOf (socket: Socket): Connection {
    const { peer, identity } = socket.other.node
    const hasStream = (): boolean => this.opened(peer)?.socket === socket
    const connection = this.connections.get(socket) ?? {
      remotePeer: identity.peerId,
      direct: true,
      timeline: { open: socket.openedAt },
      maConn: { socket: { get bytesRead () { return socket.received } } },
      get status () { return socket.isOpen ? 'open' : 'aborted' },
      get streams () { return hasStream() ? [{ protocol: COMMAND_PROTOCOL, direction: 'outbound' }] : [] },
      newStream: async () => { throw await socket.probe() ? new UnsupportedProtocolError() : new Error('the connection was closed') },
      abort: () => { socket.abort() }
    } as unknown as Connection
    this.connections.set(socket, connection)
    return connection
  }

  private socketsTo (peer: PeerId | string): Socket[] { return this.sockets.of(this.node, this.sockets.world.nodeOf(peer.toString())) }
}

class SocketStream implements Pick<CommandConnection, 'request' | 'roundTripMs' | 'open' | 'bytesReceived'> {
  readonly roundTripMs = 0
  /** The socket counts them. */
  readonly bytesReceived = 0

  constructor (private readonly sockets: Sockets, readonly socket: Socket) {}

  get open (): boolean { return this.socket.isOpen }

  async request (body: RequestBody, { timeout, signal }: RequestLimits = {}): Promise<Response> {
    const { socket, socket: { node, other } } = this
    const lost = (sent: boolean, why: string): Error => new RequestLostError(`${node.name} to ${other.node.name}: ${why}`, sent)
    if (signal?.aborted === true || !this.open) throw lost(false, 'ended before it left')
    const stream = mayBypass(body) ? 'bypass' : 'commands'
    const received = asReceived(body)
    return await new Promise<Response>((resolve, reject) => {
      const end = (): void => {
        timer?.cancel()
        signal?.removeEventListener('abort', onAbort)
        socket.listeners.delete(onClose)
      }
      const lose = (why: string): void => {
        end()
        reject(lost(!takeBack(), why))
      }
      const onAbort = (): void => { lose('given up by its caller') }
      const onClose = (): void => { lose('the connection was closed') }
      const timer = timeout?.deadlines.add(timeout.ms, () => { lose('no answer in time') })
      const respond = (response: Response): void => {
        other.send(`${stream} back`, responseBytes(response), () => {
          end()
          settleWith(response, resolve, reject)
        })
      }
      const takeBack = socket.send(stream, requestBytes({ id: 1, ...body }), () => {
        this.sockets.world.serve(node, other.node, received).then(
          response => { if (response === undefined) other.abort(); else respond({ id: 1, ...response }) },
          (error: unknown) => { respond({ id: 1, failure: failureOf(error) }) })
      })
      signal?.addEventListener('abort', onAbort)
      socket.listeners.add(onClose)
    })
  }
}
