import { backoffMs } from '../../base/async/backoff.js'
import { equalBytes } from '../../base/bytes.js'
import { listNodes } from '../../mesh/peers/describe-node.js'
import { peerIdOf } from '../../wire/index.js'
import type { NamespacePeers } from './namespace-peers.js'
import type { NodeContext } from '../context/node-context.js'
import type { Timer } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { Gap, WitnessedPeer } from '../../formation/index.js'

/** Pauses between two looks of a node that has a group and no leader. An ordinary election ends before the first one. */
const LOOKS = { minMs: 3_000, maxMs: 15_000 }
/** Pause before the look that confirms a finding, in ms. A peer that has just started may be about to connect. */
const CONFIRM_MS = 1_000
const TIMEOUT_MS = 5_000
const REMEDY = 'Start a node that all can reach with relay: true (--relay), or forward a port to each node, ' +
  'or set announce (--announce) to an address that the others can dial. ' +
  'If a relay runs, each node needs its key, and a version that knows relays'

export interface MissingPathsInit {
  readonly node: NodeContext
  readonly peers: NamespacePeers
  readonly log: Log
  /** Called with the new description when other peers are out of reach, or when more is known about them. */
  readonly onChange: (description: string) => void
}

/**
 * Tells people which running nodes this one cannot reach, and what helps. A node is known to run if it is connected to one of this node's
 * bootstrap nodes. It exists only while the namespace has no leader on this node.
 */
export class MissingPaths {
  #gap: Gap | undefined
  #reported = ''
  #nextLook: Timer | undefined
  #looks = 0
  /** The peers that the last look has found. */
  #suspects: readonly string[] = []
  #isClosed = false

  constructor (private readonly init: MissingPathsInit) {}

  /** The running peers that this node does not reach. */
  get unreached (): string[] {
    return this.#gap !== undefined && 'unreached' in this.#gap ? this.#gap.unreached.map(({ peer }) => peer) : []
  }

  /** Undefined if no path is known to be missing. */
  get description (): string | undefined {
    const gap = this.#gap
    if (gap === undefined) return undefined
    if ('apart' in gap) return `${gap.apart.map(peer => this.#describe(peer)).join(' and ')} cannot reach each other. ${REMEDY}`
    const { unreached } = gap
    const [they, have] = unreached.length === 1 ? ['It is', 'has'] : ['They are', 'have']
    const state = unreached.every(({ clusterId }) => clusterId !== undefined) ? `, and ${have} a group of this namespace` : ''
    return `this node cannot reach ${this.#list(this.unreached)}. ${they} connected to a bootstrap node of this node${state}. ${REMEDY}`
  }

  /** Warns that this node founds a group without these peers, which others have named for the namespace. */
  warnOfFounding (hosts: readonly string[]): void {
    const { node, peers: { namespace } } = this.init
    node.warn(`This node founds a group of ${namespace} without an answer from ${this.#list(hosts)}. Other nodes say that ` +
      `${hosts.length === 1 ? 'it hosts' : 'they host'} the namespace. If such a node still runs, there may be two groups. ` +
      REMEDY, 'dht')
  }

  set (gap: Gap | undefined): void {
    if (this.#isClosed) return
    this.#gap = gap
    const peers = gap !== undefined && 'apart' in gap ? gap.apart : this.unreached
    // The reason of a failed dial may change with each attempt, so only the first one is news.
    const summary = peers.map(peer => `${peer} ${this.#whyDialFailed(peer) === undefined} ${this.#addressesOf(peer).length}`).join()
    if (summary === this.#reported) return
    this.#reported = summary
    const { description } = this
    if (description !== undefined) this.init.onChange(description)
  }

  /** Looks for unreachable nodes of this node's group from now on. While there is no group, formation finds them and calls `set`. */
  watch (): void {
    if (this.#isClosed || this.#nextLook !== undefined) return
    const { deadlines, exchange } = this.init.node
    const pauseMs = this.#suspects.length > this.unreached.length ? CONFIRM_MS : backoffMs(this.#looks++, LOOKS)
    this.#nextLook = deadlines.add(pauseMs, () => {
      this.#nextLook = deadlines.add(exchange.witnessPacer.reserve(), () => {
        void this.#askWitnesses().finally(() => {
          this.#nextLook = undefined
          this.watch()
        })
      })
    })
  }

  close (): void {
    this.#isClosed = true
    this.#nextLook?.cancel()
  }

  async #askWitnesses (): Promise<void> {
    const { node, peers, log } = this.init
    const isApart = (peer: string): boolean => node.components.connectionManager.getConnections(peerIdOf(peer)).length === 0
    const witnesses = [...peers.members(), ...peers.candidates.candidates()].some(isApart)
      ? new Set(node.entryPoints?.().flatMap(({ peer }) => peer === undefined || isApart(peer) ? [] : [peer]))
      : []
    const found = new Map<string, WitnessedPeer>()
    await Promise.all([...witnesses].map(async witness => {
      try {
        for (const one of await node.exchange.witness(witness, peers, { timeoutMs: TIMEOUT_MS })) found.set(one.peer, one)
      } catch (error) {
        log('%s has not said who is connected to it: %s', witness, (error as Error).message)
      }
    }))
    const own = peers.clusterId()
    const apart = [...found.values()]
      .filter(({ peer, clusterId }) => own !== undefined && clusterId !== undefined && equalBytes(own, clusterId) && isApart(peer))
      .sort((a, b) => a.peer < b.peer ? -1 : 1)
    const unreached = apart.filter(({ peer }) => this.#suspects.includes(peer))
    this.#suspects = apart.map(({ peer }) => peer)
    this.set(unreached.length === 0 ? undefined : { unreached })
  }

  #addressesOf (peer: string): string[] {
    const { node: { exchange, addresses }, peers } = this.init
    return exchange.addressesOf(peer) ?? addresses.signedBy(peer) ?? peers.addressesOf(peer).map(String)
  }

  /** A dial that began before any address was known says nothing about the addresses that are known now. */
  #whyDialFailed (peer: string): string | undefined {
    const failure = this.init.node.lastDialFailure(peer)
    return failure !== undefined && failure.addresses.length > 0 ? failure.reason : undefined
  }

  #list (peers: readonly string[]): string { return listNodes(peers, peer => this.#describe(peer)) }

  #describe (peer: string): string {
    const name = this.init.node.names?.lastNameOf(peer)
    const signed = this.#addressesOf(peer).map(address => address.replace(`/p2p/${peer}`, ''))
    const where = this.#whyDialFailed(peer) ?? (signed.length === 0 ? 'no address is known' : `at ${signed.join(', ')}`)
    return `${name === undefined ? '' : `${name} `}${peer} (${where})`
  }
}
