import { Adapter, ClusterAdapterWithHeartbeat, MessageType } from 'socket.io-adapter'
import { checkOptions, describe } from '../../base/arguments.js'
import { InvalidArgumentError } from '../../errors.js'
import { checkHandle } from '../../recipes/shared/check-handle.js'
import { checkName } from '../../recipes/shared/names.js'
import { Channel } from './channel.js'
import type { BroadcastOptions, ClusterMessage, ClusterResponse, Room } from 'socket.io-adapter'
import type { KeyValue } from '../../recipes/key-value.js'
import type { Receiver } from './channel.js'

/** Options of {@link createAdapter}. */
export interface SocketIoAdapterOptions {
  /** The topic on which the replicas talk. Each application in a namespace needs its own. Default `socket.io`. */
  readonly topic?: string | undefined
  /**
   * Called for each message that may not have reached the other replicas or cannot be handled, and when this replica may have missed
   * some. Default: the warning `RAFTMESH_SOCKET_IO`, at most once a minute for each of these.
   */
  readonly onError?: ((error: Error) => void) | undefined
}

/** The parts of a namespace of Socket.IO that the adapter uses. */
interface Namespace {
  readonly name: string
  readonly server: { readonly _opts?: { readonly connectionStateRecovery?: unknown } }
}

type Outgoing = Parameters<ClusterAdapterWithHeartbeat['publish']>[0]

/** Socket.IO does not count a sender with this id as a server. */
const NO_SERVER = 'emitter'

/**
 * Returns an adapter for Socket.IO on a member or a client: `new Server(http, { adapter: createAdapter(cluster) })`. The sockets of this
 * replica are served at once, even without a leader. `io.close()` ends the adapter, which never closes the handle.
 */
export function createAdapter (handle: KeyValue, options: SocketIoAdapterOptions = {}): (namespace: object) => Adapter {
  checkOptions(options, ['topic', 'onError'], 'the options of createAdapter')
  const { onError } = options
  if (onError !== undefined && typeof onError !== 'function') {
    throw new InvalidArgumentError(`onError must be a function, got ${describe(onError)}`)
  }
  const init = { handle: checkHandle(handle, 'createAdapter'), topic: checkName(options.topic ?? 'socket.io', 'topic'), onError }
  const channels = new WeakMap<object, Channel>()
  // Socket.IO calls it with `new`, which an arrow function does not allow.
  return function (namespace) {
    const { server } = namespace as Namespace
    if (server._opts?.connectionStateRecovery) {
      throw new InvalidArgumentError('The adapter of raftmesh stores no packets, so it cannot recover the state of a connection: ' +
        'remove the option connectionStateRecovery of Socket.IO')
    }
    let channel = channels.get(server)
    if (channel === undefined || channel.isClosed) channels.set(server, channel = new Channel(init))
    return new RaftmeshAdapter(namespace as Namespace, channel)
  }
}

/**
 * The base class serves the local sockets only after it has published a message. They would then wait in an outage, and `socket.emit` would
 * overtake an earlier broadcast. So this class sends the message, and serves them in the same call.
 */
class RaftmeshAdapter extends ClusterAdapterWithHeartbeat {
  readonly #name: string
  readonly #channel: Channel
  readonly #receiver: Receiver = {
    id: this.uid,
    receive: message => { this.onMessage(message as ClusterMessage) },
    greet: () => { this.publish({ type: MessageType.INITIAL_HEARTBEAT }) }
  }

  #closing: Promise<void> | undefined

  constructor (namespace: Namespace, channel: Channel) {
    super(namespace, {})
    this.#name = namespace.name
    this.#channel = channel
    channel.add(this.#name, this.#receiver)
  }

  /** The channel greets the other replicas, once it can hear their answers. */
  override init (): void {}

  // oxlint-disable-next-line typescript/no-misused-promises -- Socket.IO awaits it, as `Adapter` declares
  override close (): Promise<void> {
    if (this.#closing === undefined) super.close()
    return this.#closing ??= this.#channel.remove(this.#name, this.#receiver)
  }

  override publish (message: Outgoing): void {
    // Socket.IO closes an empty dynamic namespace before the `disconnect` handlers of its last socket run. Their broadcasts must arrive,
    // but must not bring back the heartbeat, or make the other replicas wait for this adapter.
    if (this.#closing === undefined) super.publish(message)
    else this.#channel.send({ ...message, nsp: this.#name, uid: NO_SERVER })
  }

  override broadcast (packet: unknown, opts: BroadcastOptions): Promise<void> {
    this.#share(opts, { type: MessageType.BROADCAST, data: { packet, opts: toLists(opts) } })
    return Promise.resolve(Adapter.prototype.broadcast.call(this, packet, opts))
  }

  override addSockets (opts: BroadcastOptions, rooms: Room[]): Promise<void> {
    this.#share(opts, { type: MessageType.SOCKETS_JOIN, data: { rooms, opts: toLists(opts) } })
    return Promise.resolve(Adapter.prototype.addSockets.call(this, opts, rooms))
  }

  override delSockets (opts: BroadcastOptions, rooms: Room[]): Promise<void> {
    this.#share(opts, { type: MessageType.SOCKETS_LEAVE, data: { rooms, opts: toLists(opts) } })
    return Promise.resolve(Adapter.prototype.delSockets.call(this, opts, rooms))
  }

  override disconnectSockets (opts: BroadcastOptions, close: boolean): Promise<void> {
    this.#share(opts, { type: MessageType.DISCONNECT_SOCKETS, data: { close, opts: toLists(opts) } })
    return Promise.resolve(Adapter.prototype.disconnectSockets.call(this, opts, close))
  }

  /** Resolves with no offset, which only the recovery of connections needs. */
  protected async doPublish (message: ClusterMessage): Promise<string> {
    this.#channel.send(message)
    return ''
  }

  protected async doPublishResponse (requester: string, response: ClusterResponse): Promise<void> {
    this.#channel.send(response, requester)
  }

  #share ({ flags }: BroadcastOptions, message: Outgoing): void { if (flags?.local !== true) this.publish(message) }
}

function toLists ({ rooms, except = new Set(), flags = {} }: BroadcastOptions): { rooms: Room[], except: Room[], flags: typeof flags } {
  return { rooms: [...rooms], except: [...except], flags }
}
