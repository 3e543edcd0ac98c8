import { setTimeout as pause } from 'node:timers/promises'
import { transportSymbol } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import { TypedEventEmitter } from 'main-event'
import { SECOND } from './clock.js'
import { MemoryConnection } from './memory-connection.js'
import type { Components, Host, HostConnection, HostListener } from './network.js'
import type {
  Connection, CreateListenerOptions, DialTransportOptions, Listener, ListenerEvents, PeerId, Transport, Upgrader
} from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** The port on which every host listens. */
export const PORT = 4001
/** Linux repeats an unanswered SYN after these times, in seconds, and then gives up. */
const SYN_WAITS = [1, 2, 4, 8, 16, 32, 64]
const ADDRESS = /^\/ip4\/([\d.]+)\/tcp\/(\d+)(?:\/p2p\/(\w+))?$/

/**
 * Returns a libp2p transport for the TCP addresses of a memory network. Without `encrypts`, connections skip the encrypter, and the
 * network tells each end the true peer id of the other.
 */
export function memoryTransport (host: Host, encrypts = false): (components: Components) => Transport {
  return components => new MemoryTransport(host, components, encrypts)
}

class MemoryTransport implements Transport {
  readonly [transportSymbol] = true
  readonly [Symbol.toStringTag] = 'memory-transport'

  constructor (private readonly host: Host, private readonly components: Components, private readonly encrypts: boolean) {}

  listenFilter (addresses: Multiaddr[]): Multiaddr[] { return addresses.filter(address => ADDRESS.test(address.toString())) }
  dialFilter (addresses: Multiaddr[]): Multiaddr[] { return this.listenFilter(addresses) }
  createListener ({ upgrader }: CreateListenerOptions): Listener { return new MemoryListener(this.host, this.components, upgrader) }

  async dial (address: Multiaddr, options: DialTransportOptions): Promise<Connection> {
    const { host, components } = this
    const listener = await this.#reach(address, options.signal)
    const source = multiaddr(`/ip4/${host.ip}/tcp/${32_768 + host.traffic.dials % 28_000}`)
    const [outbound, inbound] = MemoryConnection.pair(
      { host, address: source, log: components.logger.forComponent('memory:connection') },
      { host: listener.host, address, log: listener.components.logger.forComponent('memory:connection') })
    const security = (remotePeer: PeerId): object => this.encrypts ? {} : { skipEncryption: true, remotePeer }
    listener.accept(inbound, security(components.peerId))
    try {
      return await options.upgrader.upgradeOutbound(outbound, { ...options, ...security(listener.components.peerId) })
    } catch (error) {
      outbound.abort(error as Error)
      throw error
    }
  }

  async #reach (address: Multiaddr, signal: AbortSignal): Promise<HostListener> {
    const { host } = this
    const [, ip, port, peer] = ADDRESS.exec(address.toString()) as Array<string | undefined>
    const target = host.network.hostAt(ip ?? '')
    if (host.isKilled) throw new Error('The process was killed')
    host.traffic.dials++
    if (target !== undefined) target.traffic.dialed++
    await new Promise(resolve => { setImmediate(resolve) })
    for (const seconds of SYN_WAITS) {
      signal.throwIfAborted()
      if (host.isOnline && !host.isKilled && target?.isOnline === true && !target.isBehindRouter) {
        const { listener } = target
        if (listener === undefined || Number(port) !== PORT) throw connectError('ECONNREFUSED', address)
        const found = listener.components.peerId.toString()
        if (peer !== undefined && peer !== found && !this.encrypts) throw new Error(`Expected the peer ${peer}, but reached ${found}`)
        return listener
      }
      await pause(seconds * SECOND, undefined, { signal })
    }
    throw connectError('ETIMEDOUT', address)
  }
}

class MemoryListener extends TypedEventEmitter<ListenerEvents> implements Listener, HostListener {
  readonly #closed = new AbortController()

  constructor (readonly host: Host, readonly components: Components, private readonly upgrader: Upgrader) { super() }

  async listen (): Promise<void> {
    this.host.listener = this
    this.safeDispatchEvent('listening')
  }

  getAddrs (): Multiaddr[] { return this.host.listener === this ? [multiaddr(`/ip4/${this.host.ownIp}/tcp/${PORT}`)] : [] }
  updateAnnounceAddrs (): void {}

  accept (connection: HostConnection, security: object): void {
    this.upgrader.upgradeInbound(connection, { signal: this.#closed.signal, ...security }).catch((error: Error) => { connection.abort(error) })
  }

  async close (): Promise<void> {
    if (this.host.listener === this) this.host.listener = undefined
    this.#closed.abort()
    this.safeDispatchEvent('close')
  }
}

function connectError (code: string, address: Multiaddr): Error {
  return Object.assign(new Error(`connect ${code} ${address.toString()}`), { code })
}
