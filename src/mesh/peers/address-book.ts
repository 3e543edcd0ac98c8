import { peerIdFromString } from '@libp2p/peer-id'
import { nodeKey } from '../../storage/index.js'
import { parseAddresses, peerIdOrNone } from './addresses.js'
import { BackgroundWrites, nodeRows } from './node-rows.js'
import { readRecord } from './peer-record.js'
import { readMembers, recordMembers } from './stored-members.js'
import type { AddressKeeper } from './address-keeper.js'
import type { GroupMembers } from './stored-members.js'
import type { WorkingAddresses } from './working-addresses.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { AbortOptions } from '../../base/async/signals.js'
import type { OrderedStore, StoreOp } from '../../storage/index.js'
import type { Log } from '../../base/log.js'
import type { Libp2pEvents, PeerId, PeerStore, PeerUpdate } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { TypedEventTarget } from 'main-event'

/** Keys of the records in the node's store: this, then the peer id. */
const PREFIX = 'address/'
/** The same for their names. */
const NAME_PREFIX = 'name/'
/** The same for the addresses that have worked last. */
const WORKING_PREFIX = 'working/'
/** Maximum number of peers kept. Beyond it, the oldest that is in no group of this node is deleted. */
const MAX_PEERS = 4_096
/** Time between two looks for former members, in ms. A peer is deleted when two looks in a row have found no use for it. */
const PRUNE_MS = 60 * 60_000

export interface AddressBookInit {
  readonly store: OrderedStore
  readonly peerStore: Pick<PeerStore, 'get'>
  readonly keeper: Pick<AddressKeeper, 'keep' | 'learn'>
  readonly working?: WorkingAddresses | undefined
  /** Returns the namespaces that have a group on this node's disk, open or not. */
  readonly storedNamespaces: () => Promise<readonly string[]>
  /** Returns the nodes of this node's pools, and its bootstrap nodes. Undefined if they are not known now. */
  readonly otherPeers: (options: AbortOptions) => Promise<readonly string[] | undefined>
  readonly events: TypedEventTarget<Libp2pEvents>
  readonly clock: Clock
  readonly self: PeerId
  readonly log: Log
}

interface SignedAddresses {
  /** The addresses as the peer signed them. */
  readonly record: Uint8Array
  readonly addresses: readonly Multiaddr[]
}

/** The members of one group, in the {@link AddressBook}. */
export class BookedMembers {
  #members: readonly string[] = []
  #hasLeft = false

  constructor (
    private readonly replace: (before: readonly string[], after: readonly string[]) => void,
    private readonly record: (group: GroupMembers) => void
  ) {}

  /** Sets the members, by peer id. Their addresses are kept from now on. */
  set (group: GroupMembers): void {
    // The group may change its members once more while it closes.
    if (this.#hasLeft) return
    this.replace(this.#members, group.peers)
    this.#members = group.peers
    // A node that joins has no configuration yet, and still needs the members that it knew.
    if (group.peers.length > 0) this.record(group)
  }

  /** The group is closed on this node. The addresses stay on disk for the next start. */
  leave (): void {
    this.replace(this.#members, [])
    this.#members = []
    this.#hasLeft = true
  }
}

/**
 * Stores the signed addresses of the members of all groups of this node, and the address that has worked last. libp2p's peer store forgets
 * addresses after an hour. But members must find each other after all of them were down for a night, even if no bootstrap address works.
 * It deletes a peer that has left all groups on this disk.
 */
export class AddressBook {
  readonly #known = new Map<string, SignedAddresses>()
  readonly #names = new Map<string, string>()
  readonly #working = new Map<string, string>()
  /** Number of groups on this node that each peer is a member of. */
  readonly #uses = new Map<string, number>()
  /** The peers for which the last look has found no use. */
  #unused = new Set<string>()
  #timer: Timer | undefined
  readonly #stopping = new AbortController()
  #pruning: Promise<void> | undefined
  /** Addresses that a crash loses are found again on the network. */
  readonly #writes: BackgroundWrites
  readonly #onUpdate = (event: CustomEvent<PeerUpdate>): void => {
    const { peer } = event.detail
    // First, because this event comes for each new stream.
    if (this.#uses.size > 0) this.#learn(peer.id.toString(), peer.peerRecordEnvelope)
  }

  readonly #replace = (before: readonly string[], after: readonly string[]): void => {
    for (const peer of after) this.#retain(peer)
    for (const peer of before) this.#release(peer)
  }

  constructor (private readonly init: AddressBookInit) {
    const { store, log } = init
    this.#writes = new BackgroundWrites(store, ({ message }) => { log.error('could not store the addresses of members: %s', message) })
  }

  /** Reads the stored addresses, and adds them to the peer store. */
  async start (): Promise<void> {
    const { store, events, keeper, working } = this.init
    for await (const [peer, record] of nodeRows(store, PREFIX)) this.#keep(peer, record)
    for await (const [peer, name] of nodeRows(store, NAME_PREFIX)) this.#names.set(peer, new TextDecoder().decode(name))
    for await (const [peer, address] of storedWorking(store)) {
      this.#working.set(peer, address.toString())
      working?.set(peer, address)
    }
    if (working !== undefined) working.onChange = peer => { this.#storeWorking(peer) }
    await this.#feed()
    events.addEventListener('peer:update', this.#onUpdate)
    keeper.keep({ peers: () => this.#known.keys(), recordOf: peer => this.recordOf(peer) })
    this.#pruneLater()
  }

  async stop (): Promise<void> {
    this.#timer?.cancel()
    this.#stopping.abort()
    if (this.init.working !== undefined) this.init.working.onChange = undefined
    this.init.events.removeEventListener('peer:update', this.#onUpdate)
    await this.#pruning
    await this.#writes.ended
  }

  /** Adds a group of this node, which has no members yet. */
  enter (namespace: string): BookedMembers {
    const { store, clock } = this.init
    return new BookedMembers(this.#replace, group => {
      this.#writes.add(async () => await recordMembers(store, namespace, group, clock.wall()))
    })
  }

  addressesOf (peer: string): Multiaddr[] { return [...this.#known.get(peer)?.addresses ?? []] }

  recordOf (peer: string): Uint8Array | undefined { return this.#known.get(peer)?.record }

  /** Returns the last name of a member, also from before a restart. Errors name the voters that have not come back. */
  nameOf (peer: string): string | undefined { return this.#names.get(peer) }

  setName (peer: string, name: string): void {
    if (!this.#uses.has(peer) || this.#names.get(peer) === name) return
    this.#names.set(peer, name)
    this.#writes.add(() => [{ type: 'put', key: keyOf(peer, NAME_PREFIX), value: new TextEncoder().encode(name) }])
  }

  #storeWorking (peer: string): void {
    const address = this.init.working?.of(peer)?.toString()
    if (address === undefined || !this.#uses.has(peer) || this.#working.get(peer) === address) return
    this.#working.set(peer, address)
    this.#writes.add(() => [{ type: 'put', key: keyOf(peer, WORKING_PREFIX), value: new TextEncoder().encode(address) }])
  }

  #retain (peer: string): void {
    const uses = this.#uses.get(peer) ?? 0
    this.#uses.set(peer, uses + 1)
    this.#unused.delete(peer)
    if (uses === 0) this.#storeWorking(peer)
    if (uses > 0 || this.#known.has(peer) || peer === this.init.self.toString()) return
    this.init.peerStore.get(peerIdFromString(peer)).then(
      found => { this.#learn(peer, found.peerRecordEnvelope) },
      () => { /* not connected yet: an event will report it */ })
  }

  #release (peer: string): void {
    const uses = (this.#uses.get(peer) ?? 1) - 1
    if (uses === 0) this.#uses.delete(peer)
    else this.#uses.set(peer, uses)
  }

  /** `record` comes from the peer store, which only has records whose signature was checked. */
  #learn (peer: string, record: Uint8Array | undefined): void {
    if (record === undefined || !this.#uses.has(peer) || peer === this.init.self.toString() || !this.#keep(peer, record)) return
    const ops: StoreOp[] = [{ type: 'put', key: keyOf(peer), value: record }, ...this.#surplus().flatMap(gone => this.#forget(gone))]
    this.#writes.add(() => ops)
  }

  /** Returns the writes that delete a peer. */
  #forget (peer: string): StoreOp[] {
    const prefixes = [...this.#known.delete(peer) ? [PREFIX] : [], ...this.#names.delete(peer) ? [NAME_PREFIX] : []]
    if (this.#working.delete(peer)) prefixes.push(WORKING_PREFIX)
    return prefixes.map(prefix => ({ type: 'del', key: keyOf(peer, prefix) }))
  }

  /** Returns false if the record has the same addresses as before, or none. */
  #keep (peer: string, record: Uint8Array): boolean {
    const id = peerIdOrNone(peer)
    const addresses = id === undefined ? [] : readRecord(id, record)?.addresses ?? []
    if (addresses.length === 0 || addresses.join() === this.#known.get(peer)?.addresses.join()) return false
    this.#known.set(peer, { record, addresses })
    return true
  }

  #surplus (): string[] {
    const surplus = this.#known.size - MAX_PEERS
    return surplus <= 0 ? [] : [...this.#known.keys()].filter(peer => !this.#uses.has(peer)).slice(0, surplus)
  }

  #pruneLater (): void {
    this.#timer = this.init.clock.setTimer(PRUNE_MS, () => {
      this.#pruneLater()
      this.#pruning = this.#prune().catch((error: Error) => { this.init.log('former members were not deleted: %s', error.message) })
    })
  }

  async #prune (): Promise<void> {
    const { store, clock, storedNamespaces, otherPeers } = this.init
    const others = await otherPeers({ signal: this.#stopping.signal })
    this.#writes.add(async () => {
      const { peers: members, unused: rows } = await readMembers(store, await storedNamespaces(), clock.wall())
      if (members === undefined || others === undefined) return rows
      const isUnused = (peer: string): boolean => !this.#uses.has(peer) && !members.has(peer) && !others.includes(peer)
      const unused = [...new Set([...this.#known.keys(), ...this.#names.keys(), ...this.#working.keys()])].filter(isUnused)
      const gone = unused.filter(peer => this.#unused.has(peer))
      this.#unused = new Set(unused)
      return [...rows, ...gone.flatMap(peer => this.#forget(peer))]
    })
  }

  /** Adds the addresses to the peer store. A node also starts without them, because they are found again on the network. */
  async #feed (): Promise<void> {
    const { keeper, log } = this.init
    for (const [peer, { record }] of this.#known) {
      await keeper.learn(peerIdFromString(peer), record).catch((error: Error) => {
        log('the addresses of %s could not be added to the peer store: %s', peer, error.message)
      })
    }
  }
}

/** Reads the stored addresses of all peers, for a node that is not running. */
export async function storedAddresses (store: OrderedStore): Promise<Map<string, Multiaddr[]>> {
  const found = new Map<string, Multiaddr[]>()
  for await (const [peer, record] of nodeRows(store, PREFIX)) {
    const id = peerIdOrNone(peer)
    if (id !== undefined) found.set(peer, [...readRecord(id, record)?.addresses ?? []])
  }
  for await (const [peer, address] of storedWorking(store)) {
    found.set(peer, [address, ...found.get(peer)?.filter(other => !other.equals(address)) ?? []])
  }
  return found
}

async function * storedWorking (store: OrderedStore): AsyncGenerator<[peer: string, address: Multiaddr]> {
  for await (const [peer, value] of nodeRows(store, WORKING_PREFIX)) {
    for (const address of parseAddresses([new TextDecoder().decode(value)])) yield [peer, address]
  }
}

function keyOf (peer: string, prefix = PREFIX): Uint8Array { return nodeKey(`${prefix}${peer}`) }
