import type { ComponentLogger, MultiaddrConnection, PeerId } from '@libp2p/interface'

export interface Components { readonly peerId: PeerId, readonly logger: ComponentLogger }

/** A host's end of a connection. */
export interface HostConnection extends MultiaddrConnection {
  retransmit: () => void
  imitatePing: () => void
}

/** Accepts the dials of a host. */
export interface HostListener {
  readonly host: Host
  readonly components: Components
  accept: (connection: HostConnection, security: object) => void
}

/** Counters of one host, since it was added. */
export interface Traffic {
  /** Dials by this host, also those that failed. */
  dials: number
  /** Dials of this host by others, also those that failed. */
  dialed: number
  /** Connections that were opened, in either direction. */
  connections: number
  bytesSent: number
  bytesReceived: number
}

/** A machine. Its addresses are only names: no socket is opened to them. */
export class Host {
  readonly traffic: Traffic = { dials: 0, dialed: 0, connections: 0, bytesSent: 0, bytesReceived: 0 }
  readonly connections = new Set<HostConnection>()
  /** An online host without a listener refuses dials. */
  listener: HostListener | undefined
  /** Whether the host's process has died. Its node may still be stopping, but can no longer dial. */
  isKilled = false
  /** Whether a router drops all dials of this host, as in a home. */
  isBehindRouter = false
  #isOnline = true

  /** Other hosts see and reach this one at `ip`. It knows only `ownIp`. */
  constructor (readonly network: MemoryNetwork, readonly ip: string, readonly ownIp: string) {}

  get isOnline (): boolean { return this.#isOnline }

  /** Drops all packets from and to this host. Dials hang, and open connections carry nothing until TCP gives them up. */
  goOffline (): void { this.#isOnline = false }

  goOnline (): void {
    this.#isOnline = true
    for (const connection of this.connections) connection.retransmit()
  }

  /** Does what the kernel does when a process dies: it resets all connections, and refuses new ones. */
  kill (): void {
    this.isKilled = true
    this.listener = undefined
    for (const connection of [...this.connections]) connection.abort(new Error('The process was killed'))
  }
}

/** A private network in memory, in which all online hosts reach each other. */
export class MemoryNetwork {
  readonly #hosts = new Map<string, Host>()

  /** Adds a host with an address that no other has had. A host in a cloud knows only a private address, at which all dials hang. */
  addHost ({ isInCloud = false } = {}): Host {
    const count = this.#hosts.size
    const suffix = `${Math.floor(count / 250)}.${count % 250 + 1}`
    const host = new Host(this, `10.0.${suffix}`, `${isInCloud ? '192.168' : '10.0'}.${suffix}`)
    this.#hosts.set(host.ip, host)
    return host
  }

  hostAt (ip: string): Host | undefined { return this.#hosts.get(ip) }
}
