import { systemClock } from '../base/async/clock.js'
import { untilSettled } from '../base/async/signals.js'
import { Twins } from '../mesh/peers/twins.js'
import type { StoreIdentityError } from '../errors.js'
import type { Libp2pPatches } from '../mesh/libp2p/patches.js'
import type { RaftComponents } from '../mesh/peers/raft-components.js'
import type { NodeContext } from '../member/context/node-context.js'
import type { NamespaceHost } from '../member/namespace-host.js'

/** Longest wait of the first `join` for bootstrap addresses that do not answer, in ms. A node must also start while the others are down. */
const SEARCH_MS = 1_000

export interface TwinGuardInit {
  readonly components: Pick<RaftComponents, 'connectionManager' | 'events' | 'peerId' | 'upgrader'>
  readonly patches: Libp2pPatches
  readonly hosts: ReadonlyMap<string, Pick<NamespaceHost, 'endForming'>>
  /** False on a libp2p node of the program's own, whose connections raftmesh never closes. */
  readonly ownsConnections: boolean
  /** Returns undefined before the start of the node, and once its stop has begun. */
  readonly running: () => { readonly node: NodeContext } | undefined
}

/** Stops a node that hosts namespaces while an earlier process with the same key does so too. See {@link Twins}. */
export class TwinGuard {
  #search: Promise<void> | undefined
  #failure: Error | undefined

  constructor (private readonly init: TwinGuardInit) {
    const { components, patches, hosts, running } = init
    const isMember = (): boolean => hosts.size > 0 && running() !== undefined && running()?.node.engine?.failure === undefined
    const twins = new Twins({ self: components.peerId, clock: systemClock, isMember, onLater: failure => { this.#stop(failure) } })
    patches.onOwnKey?.(components, twins.meet)
  }

  /**
   * Call it when this node hosts a namespace, and before it opens that. If two twins call it at once, one finds the other as a member.
   *
   * @throws StoreIdentityError if this node has stopped for a twin
   */
  async check (): Promise<void> {
    await (this.#search ??= this.#searchTwins())
    if (this.#failure !== undefined) throw this.#failure
  }

  async #searchTwins (): Promise<void> {
    const node = this.init.running()?.node
    const bootstrap = node?.bootstrap?.()
    if (node === undefined || bootstrap === undefined) return
    const dials = Promise.all([bootstrap.identify(), ...bootstrap.ownAddresses.map(async address => await node.dialer?.dialOwn(address))])
    await untilSettled(systemClock, SEARCH_MS, dials)
  }

  #stop (failure: StoreIdentityError): void {
    const { components: { connectionManager, events }, hosts, ownsConnections, running } = this.init
    this.#failure = failure
    const node = running()?.node
    node?.engine?.halt(failure)
    for (const host of hosts.values()) host.endForming(failure)
    if (!ownsConnections) return
    // Peers would send this process a part of what is meant for its twin.
    node?.bootstrap?.()?.stop()
    node?.dialer?.stop()
    events.addEventListener('connection:open', ({ detail }) => { detail.abort(failure) })
    for (const connection of connectionManager.getConnections()) connection.abort(failure)
  }
}
