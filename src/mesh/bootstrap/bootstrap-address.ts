import { backoffMs } from '../../base/async/backoff.js'
import { namedPeer } from '../peers/addresses.js'
import { hasName } from '../peers/dns-names.js'
import { BootstrapTarget, Failures, RETRY } from './bootstrap-target.js'
import type { TargetInit } from './bootstrap-target.js'
import type { BootstrapStatus } from '../../api/api.js'
import type { ResolveName } from '../peers/dns-names.js'
import type { Timer } from '../../base/async/clock.js'
import type { EntryPoint } from '../../formation/index.js'
import type { PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** Time after which a name is resolved again, in ms. */
const RESOLVE_MS = 5_000
/** The same while a group forms. */
const FORMING_MS = 1_000
/** The same while a group forms and the name has no other node, because this node is then about to found a group alone. */
const ALONE_MS = 100
/**
 * After a failed lookup, a connected node waits this many times as long as the lookup took. A lookup at a silent name server takes many
 * seconds, and delays the exit of the process. A name that does not exist yet fails at once, and is tried again soon.
 */
const REST_FACTOR = 10
const MAX_REST_MS = 120_000

export interface AddressInit extends TargetInit {
  readonly resolve: ResolveName
  readonly onChange: (status: BootstrapStatus) => void
}

/** One address of the option `bootstrap`. If it has a DNS name, it stands for all addresses that the name has now. */
export class BootstrapAddress {
  readonly #targets = new Map<string, BootstrapTarget>()
  /** Failures to resolve the name. */
  readonly #failures: Failures
  /** Time at which the name was resolved. Undefined while the resolver works, and after it has failed. */
  #resolvedAt: number | undefined
  #timer: Timer | undefined
  /** The present lookup, or else the last one. It never rejects. */
  #resolving: Promise<void> | undefined
  /** A node that has a connection does not resolve the name before this time. */
  #restsUntil = 0
  readonly #stopping = new AbortController()
  #reported: BootstrapStatus | undefined

  constructor (private readonly address: Multiaddr, private readonly init: AddressInit) { this.#failures = new Failures(init.log) }

  start (): void {
    if (hasName(this.address)) this.#resolve()
    else this.#setTargets([this.address])
  }

  stop (): void {
    this.#stopping.abort()
    this.#timer?.cancel()
    for (const target of this.#targets.values()) target.stop()
  }

  onDisconnect (peer: PeerId): void { for (const target of this.#targets.values()) target.onDisconnect(peer) }

  /** Returns undefined if the address leads only to this node itself. A name is connected if one of its addresses is. */
  status (): BootstrapStatus | undefined {
    const targets = this.#otherNodes()
    if (targets.length === 0 && this.#targets.size > 0) return undefined
    const connected = targets.some(target => target.isConnected)
    const failures = connected ? [] : [this.#failures, ...targets.map(target => target.failures)]
    const { count = 0, error } = failures.sort((a, b) => b.count - a.count).at(0) ?? {}
    return { address: this.address.toString(), connected, failures: count, ...(error === undefined ? {} : { error }) }
  }

  /** Returns an entry point for each other node. A name whose addresses are not known counts as one node that was not reached. */
  entryPoints (): EntryPoint[] {
    if (this.#targets.size > 0) return this.#otherNodes().map(target => target.entryPoint())
    const peer = namedPeer(this.address)?.toString()
    return [{ address: this.address.toString(), ...(peer === undefined ? {} : { peer }), tried: this.#failures.count > 0 }]
  }

  /** Resolves the name again, unless that was done a moment ago. */
  refresh (): void {
    if (this.#resolvedAt === undefined || this.#stopping.signal.aborted) return
    if (this.init.clock.now() - this.#resolvedAt >= (this.#otherNodes().length === 0 ? ALONE_MS : FORMING_MS)) this.#resolve()
  }

  /** See `BootstrapDialer.identify`. A name server that is silent gets no extra lookup. */
  async identify (): Promise<void> {
    await this.#resolving
    const isDue = this.#failures.count > 0 && this.#restsUntil - this.init.clock.now() < RETRY.maxMs
    if (isDue && !this.#stopping.signal.aborted) this.#resolve()
    await this.#resolving
    await Promise.all([...this.#targets.values()].map(async target => { await target.identify() }))
  }

  /**
   * Returns the targets that stand for other nodes. A host may have an IPv4 and an IPv6 address, and its node may listen on only one. So
   * silent addresses count in only one IP version, or the nodes could never reach a majority of them.
   */
  #otherNodes (): BootstrapTarget[] {
    const all = [...this.#targets.values()]
    const ip6 = all.filter(({ address }) => address.getComponents()[0]?.name === 'ip6')
    const rest = all.filter(target => !ip6.includes(target))
    const answers = (targets: readonly BootstrapTarget[]): number => targets.filter(target => target.hasAnswered).length
    const counted = (answers(ip6) - answers(rest) || ip6.length - rest.length) > 0 ? ip6 : rest
    return all.filter(target => !target.isOwn && (target.hasAnswered || target.peer !== undefined || counted.includes(target)))
  }

  #resolve (): void {
    const { resolve, clock } = this.init
    const { signal } = this.#stopping
    const beganAt = clock.now()
    this.#timer?.cancel()
    this.#resolvedAt = undefined
    this.#resolving = resolve(this.address, signal).then(addresses => {
      if (signal.aborted) return
      this.#resolvedAt = clock.now()
      this.#timer = clock.setTimer(RESOLVE_MS, () => { this.#resolve() })
      this.#failures.clear()
      this.#setTargets(addresses)
    }, (cause: Error) => {
      if (signal.aborted) return
      // The last known addresses stay, because their nodes may be well while the name server is down.
      this.#failures.add(`Cannot dial bootstrap address ${this.address.toString()} (${cause.message}): will try again, check the name`,
        cause)
      this.#restsUntil = clock.now() + Math.min(MAX_REST_MS, REST_FACTOR * (clock.now() - beganAt))
      this.#retryLater()
      this.#report()
    })
  }

  #retryLater (): void {
    const { clock, random, connectionManager } = this.init
    this.#timer = clock.setTimer(backoffMs(this.#failures.count, RETRY, random), () => {
      if (clock.now() < this.#restsUntil && connectionManager.getConnections().length > 0) this.#retryLater()
      else this.#resolve()
    })
  }

  #setTargets (addresses: readonly Multiaddr[]): void {
    const wanted = new Map(addresses.map(address => [address.toString(), address]))
    for (const [key, target] of this.#targets) {
      if (wanted.has(key)) continue
      target.stop()
      this.#targets.delete(key)
    }
    for (const [key, address] of wanted) {
      if (this.#targets.has(key)) continue
      const target = new BootstrapTarget(address, this.address, this.init, () => { this.#report() })
      this.#targets.set(key, target)
      target.start()
    }
  }

  #report (): void {
    const status = this.status()
    if (status === undefined || (status.connected === this.#reported?.connected && status.error === this.#reported.error)) return
    this.#reported = status
    this.init.onChange(status)
  }
}
