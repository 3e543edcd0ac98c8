import { setMaxListeners } from 'node:events'
import { backoffMs } from '../../base/async/backoff.js'
import { pause } from '../../base/async/signals.js'
import { Pacer } from '../../scheduling/pacer.js'
import { isError, UnavailableError, UnknownNamespaceError } from '../../errors.js'
import { rendezvousDigests } from '../../formation/index.js'
import { nodeRequest } from '../../requests/protocol/requests.js'
import { COMMAND_PROTOCOL, MAX_DIGESTS, peerIdOf } from '../../wire/index.js'
import { peerIdOrNone } from './addresses.js'
import { decodeReport, encodeReport, MAX_REPORT_BYTES } from './group-report.js'
import { GroupsOnDisk } from './groups-on-disk.js'
import { KnownGroups } from './known-groups.js'
import { PresenceChecks } from './presence-checks.js'
import { KEPT_MS, RendezvousTable } from './rendezvous-table.js'
import { MAX_RECORD_BYTES, readRecord } from './peer-record.js'
import { digestCount, SharedQuestions } from './shared-questions.js'
import type { AddressKeeper } from './address-keeper.js'
import type { RaftComponents } from './raft-components.js'
import type { RendezvousKey } from './rendezvous-table.js'
import type { CommandPort, SendOptions } from '../../requests/protocol/requests.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Absence, QuestionOptions, WitnessedPeer } from '../../formation/index.js'
import type { EncryptionKey, KeyRing } from '../../crypto/index.js'
import type { OrderedStore } from '../../storage/index.js'
import type { Meet, Met, PeerInfo, Place as DigestInfo, Request } from '../../wire/index.js'
import type { Log } from '../../base/log.js'
import type { Connection, PeerId } from '@libp2p/interface'

/** Timeout of one request, in ms. */
const TIMEOUT_MS = 5_000
/** Changes within this time go to a peer in one request, in ms. */
const GATHER_MS = 20
/**
 * While several namespaces have no group, requests wait for more: by `stepMs` for each further namespace or for each peer, whichever are
 * fewer, and for at most `maxSteps`. So a single founding and a small mesh, which have little to save, are hardly delayed.
 */
const FORMING_GATHER = { stepMs: 8, maxSteps: 32 }
const RETRY = { minMs: 500, maxMs: 5_000 }
/** How long a peer that could not be reached is not dialled again because it is named once more, in ms. */
const REDIAL_MS = 15_000
/** Maximum number of peers whose last failure is remembered. */
const MAX_UNREACHABLE = 1_024
const WITNESS_SPACING_MS = 250
const DIGEST_BYTES = 32
/** Maximum number of peers in one response. */
const MAX_NAMED = 1_024
/** Maximum number of peers in a list of those that serve one namespace. */
export const MAX_PEERS_EXCHANGED = 256

/** A namespace of this node, as the exchange of peers sees it. */
export interface Presence {
  readonly namespace: string
  readonly keys: KeyRing | undefined
  /** Whether the namespace serves only this machine. Peers elsewhere do not hear of it, and their reports do not count. */
  readonly isLocalOnly?: boolean
  /** Called if a peer elsewhere hosts a namespace that serves only this machine. */
  readonly onHostElsewhere?: (peer: string) => void
  /** Returns the cluster id of this node's group. Undefined while it has none. */
  readonly clusterId: () => Uint8Array | undefined
  /** Whether the namespace is optional and may be founded. Its group may then consist of new nodes alone. */
  readonly isBeingAdded?: boolean
  /** Whether the namespace looks for any peer that may help it to form a group. */
  readonly isForming: () => boolean
  /** Called for each raftmesh node that connects while the namespace is forming. */
  readonly onContact: (peer: string) => void
  /** A peer hosts the namespace. `clusterId`: its group; empty while it has none. */
  readonly onHost: (peer: string, clusterId: Uint8Array) => void
  /** Another peer names this one. `isNews`: its addresses are new, so it may be possible to dial it now. */
  readonly onNamed: (peer: string, isNews: boolean) => void
}

/** A namespace under one of its rendezvous keys. `key`: the encryption key that the rendezvous key is derived from. */
interface Stand { readonly presence: Presence, readonly key: EncryptionKey | undefined }
interface StandWithDigest extends Stand { readonly digest: Uint8Array }

/** One peer, with the changes that it has not been sent yet. */
interface Contact {
  readonly id: PeerId
  readonly untold: Set<Presence>
  isRunning: boolean
  isInvited: boolean
}

/** A peer that another one has named. `isNews`: its addresses are new. */
interface Named { readonly peer: string, readonly isNews: boolean }

export interface PeerExchangeInit {
  readonly components: Pick<RaftComponents, 'connectionManager' | 'events' | 'peerId' | 'peerStore' | 'registrar'>
  readonly addresses: Pick<AddressKeeper, 'learn' | 'own'>
  readonly port: CommandPort
  readonly clock: Clock
  /** Undefined on a node without a data directory. */
  readonly store: OrderedStore | undefined
  readonly log: Log
  /** Returns whether a peer is connected, but only from another machine or through a relay. */
  readonly isElsewhere?: ((peer: string) => boolean) | undefined
}

/**
 * Tells the connected nodes which namespaces this node hosts, and learns from them who else does. There is one exchange between two nodes
 * for all their namespaces: everything when they connect, and later only what has changed. Between nodes that have nothing new, nothing is
 * sent.
 *
 * In a new mesh, the DHT alone takes seconds to find peers, and it may name a peer without an address.
 */
export class PeerExchange {
  /** Spreads the calls of `witness` that only serve messages. A node may have thousands of groups without a leader. */
  readonly witnessPacer: Pacer
  readonly known: KnownGroups
  readonly onDisk: GroupsOnDisk
  readonly #table: RendezvousTable
  readonly #checks: PresenceChecks
  readonly #questions: SharedQuestions<Presence>
  /** The namespaces that have no group. */
  readonly #groupless = new Set<Presence>()
  /** The rendezvous keys of each namespace. */
  readonly #presences = new Map<Presence, readonly RendezvousKey[]>()
  readonly #stands = new Map<RendezvousKey, Stand>()
  /** The connected raftmesh nodes, and those that are being dialled. */
  readonly #contacts = new Map<string, Contact>()
  /** Connections whose peers were told everything, or will be. */
  readonly #greeted = new WeakSet<Connection>()
  /** Times of the last failures to reach a peer. */
  readonly #unreachable = new Map<string, number>()
  /** The keys of namespaces that were closed since the last notice. */
  #left = new Set<RendezvousKey>()
  #leftTimer: Timer | undefined
  readonly #stopping = new AbortController()
  #topology: string | undefined
  /** The addresses of this node that its peers know. */
  #record: Uint8Array | undefined
  readonly #onSelfUpdate = (): void => {
    this.#tellAddresses().catch((error: Error) => { this.init.log.error('could not sign the addresses of this node: %s', error.message) })
  }

  constructor (private readonly init: PeerExchangeInit) {
    this.#table = new RendezvousTable(init.clock, init.components.connectionManager)
    this.known = new KnownGroups(init.components.peerId.toString(), init.port, init.store)
    this.onDisk = new GroupsOnDisk(init.store, init.log)
    this.witnessPacer = new Pacer(init.clock, WITNESS_SPACING_MS)
    this.#checks = new PresenceChecks({
      clock: init.clock,
      log: init.log,
      signal: this.#stopping.signal,
      isConnected: peer => this.#isConnected({ id: peerIdOf(peer) }),
      ask: async (peer, keys) => await this.#hostedBy(peer, keys),
      onLeft: (peer, key) => { this.#table.forget(key, peer) }
    })
    this.#questions = new SharedQuestions({
      clock: init.clock,
      gatherMs: () => this.#formingGatherMs,
      send: async (peer, presences, timeoutMs) => await this.#askAbout(peer, presences, timeoutMs)
    })
    // Each running exchange adds a listener.
    setMaxListeners(0, this.#stopping.signal)
  }

  async start (): Promise<void> {
    const { events, registrar, connectionManager, peerStore } = this.init.components
    events.addEventListener('self:peer:update', this.#onSelfUpdate)
    this.#topology = await registrar.register(COMMAND_PROTOCOL, {
      onConnect: (_peer, connection) => { this.#connected(connection) },
      onDisconnect: peer => { this.#disconnected(peer.toString()) }
    })
    // A topology only reports later connections, so check the existing ones here.
    for (const connection of connectionManager.getConnections()) {
      // The topology reports a peer that is not identified yet.
      const { protocols } = await peerStore.get(connection.remotePeer).catch(() => ({ protocols: [] as string[] }))
      if (protocols.includes(COMMAND_PROTOCOL)) this.#connected(connection)
    }
  }

  async stop (): Promise<void> {
    this.#stopping.abort()
    this.#leftTimer?.cancel()
    this.#questions.stop()
    this.init.components.events.removeEventListener('self:peer:update', this.#onSelfUpdate)
    if (this.#topology !== undefined) this.init.components.registrar.unregister(this.#topology)
    await this.onDisk.close()
  }

  /** Adds a namespace. */
  enter (presence: Presence): void {
    this.#presences.set(presence, [])
    this.changed(presence)
    if (presence.isForming()) for (const peer of this.peers()) presence.onContact(peer)
  }

  /** Call it when a namespace has another group or other encryption keys. */
  changed (presence: Presence): void {
    if (!this.#presences.has(presence)) return
    this.#forgetStands(presence)
    const stands = standsOf(presence)
    this.#presences.set(presence, stands.map(({ digest }) => rendezvousKeyOf(digest)))
    for (const { digest, key } of stands) this.#stands.set(rendezvousKeyOf(digest), { presence, key })
    if (presence.clusterId() === undefined) this.#groupless.add(presence)
    else this.#groupless.delete(presence)
    const { namespace, keys } = presence
    if (keys !== undefined && presence.clusterId() !== undefined) this.onDisk.record(namespace, stands.map(({ digest }) => digest))
    for (const peer of this.#contacts.keys()) this.tell(peer, presence)
  }

  leave (presence: Presence): void {
    for (const key of this.#presences.get(presence) ?? []) this.#left.add(key)
    this.#tellLeftLater()
    this.#forgetStands(presence)
    this.#presences.delete(presence)
    this.#groupless.delete(presence)
    for (const { untold } of this.#contacts.values()) untold.delete(presence)
  }

  #forgetStands (presence: Presence): void { for (const key of this.#presences.get(presence) ?? []) this.#stands.delete(key) }

  /**
   * Tells the connected peers of closed namespaces, or they would name this node there for as long as the connection lasts. It waits as
   * long as they do for a node that has stopped, because the namespace may be opened again.
   */
  #tellLeftLater (): void {
    this.#leftTimer ??= this.init.clock.setTimer(KEPT_MS, () => {
      const keys = [...this.#left]
      this.#left = new Set()
      this.#leftTimer = undefined
      this.onDisk.prune(digest => this.#stands.has(rendezvousKeyOf(digest)))
      for (const peer of this.peers()) {
        this.#tellLeft(peer, keys).catch((error: Error) => {
          this.init.log('%s was not told of closed namespaces: %s', peer, error.message)
        })
      }
    })
  }

  async #tellLeft (peer: string, keys: readonly RendezvousKey[]): Promise<void> {
    for (let i = 0; i < keys.length; i += MAX_DIGESTS) {
      const stopHosting = { places: keys.slice(i, i + MAX_DIGESTS).filter(key => !this.#stands.has(key)).map(digestOf) }
      const options = { timeoutMs: TIMEOUT_MS, signal: this.#stopping.signal }
      if (stopHosting.places.length > 0) await this.init.port.request(peerIdOf(peer), nodeRequest(TIMEOUT_MS, { stopHosting }), options)
    }
  }

  /** Returns the connected raftmesh nodes. */
  peers (): string[] { return [...this.#contacts].filter(([, contact]) => this.#isConnected(contact)).map(([peer]) => peer) }

  isConnected (peer: string): boolean {
    const contact = this.#contacts.get(peer)
    return contact !== undefined && this.#isConnected(contact)
  }

  /** Returns whether a namespace serves only this machine, and the peer is elsewhere. */
  excludes (peer: string, { isLocalOnly }: Pick<Presence, 'isLocalOnly'>): boolean {
    return isLocalOnly === true && this.init.isElsewhere?.(peer) === true
  }

  /** Returns whether a peer hosts or looks for a namespace of this node, in whichever group. */
  sharesNamespace (peer: string): boolean { return this.#table.hasReported(peer, this.#stands) }

  /** Whether this node is in a group of any namespace that is not being added, or knows the directory of a pool. */
  get hasAnyGroup (): boolean {
    for (const presence of this.#presences.keys()) if (presence.clusterId() !== undefined && presence.isBeingAdded !== true) return true
    return this.known.namespaces().length > 0
  }

  /** Returns the addresses that a peer has sent in its last request, for messages. */
  addressesOf (peer: string): string[] | undefined {
    const record = this.#table.recordOf(peer)
    return record === undefined ? undefined : readRecord(peerIdOf(peer), record)?.addresses.map(String)
  }

  /** Whether a peer that is named once more should be told again: it is not connected, and there was no failure a moment ago. */
  isApart (peer: string): boolean {
    return !this.#contacts.has(peer) && this.init.clock.now() - (this.#unreachable.get(peer) ?? -Infinity) >= REDIAL_MS
  }

  /** Tells a peer about a namespace, and asks it who else is there. Dials the peer if there is no connection. */
  tell (peer: string, presence: Presence): void {
    if (peer === this.init.components.peerId.toString() || this.#stopping.signal.aborted || this.excludes(peer, presence)) return
    const contact = this.#contactOf(peer)
    contact.untold.add(presence)
    if (contact.isRunning) return
    contact.isRunning = true
    this.#run(peer, contact).catch((error: Error) => {
      if (!this.#stopping.signal.aborted) this.init.log.error('the exchange of peers with %s failed: %s', peer, error.message)
    })
  }

  /** Tells a peer about a namespace, and has it ask this node who else is there. */
  invite (peer: string, presence: Presence): void {
    this.#contactOf(peer).isInvited = true
    this.tell(peer, presence)
  }

  /** Asks a peer that does not host a namespace which other nodes look for it. Adds their addresses to the peer store. */
  async meet (
    peer: string, { namespace, keys }: Pick<Presence, 'namespace' | 'keys'>, options: SendOptions
  ): Promise<Absence> {
    // With the report, the peer is a witness of this node as soon as it has responded.
    const reporter = { namespace, peer: this.init.components.peerId.toString() }
    const reports = (keys?.keys ?? [undefined]).map(key => encodeReport(undefined, key, reporter))
    const meet: Meet = { places: rendezvousDigests(namespace, keys), reports, record: await this.init.addresses.own() }
    // With a key, the name of the namespace is secret.
    const met = await this.#ask(peer, meet, keys === undefined ? namespace : '', options)
    const peers = await this.#learn(met?.peers ?? [])
    return { dormant: met?.dormant === true, peers: peers.flatMap(named => named === undefined ? [] : [named.peer]) }
  }

  /** See `FormationPorts.askTogether`. A peer that must be dialled first is asked alone, because the dial decides whether it is gone. */
  askTogether (peer: string, presence: Presence, options: QuestionOptions): Promise<Absence | undefined> | undefined {
    if (this.excludes(peer, presence)) return Promise.resolve({ dormant: false, peers: [] })
    const mayHost = this.#presences.get(presence)?.some(key => this.#table.reportOf(key, peer) !== undefined) !== false
    if (mayHost || !this.isConnected(peer) || this.#stopping.signal.aborted) return undefined
    return this.#questions.ask(peer, presence, options)
  }

  /**
   * Asks a peer which other nodes are connected to it now and want a namespace. Adds their addresses to the peer store. With an encryption
   * key, it returns only nodes whose report proves that they hold it. The peer itself needs no key.
   */
  async witness (peer: string, presence: Presence, options: SendOptions): Promise<WitnessedPeer[]> {
    if (this.excludes(peer, presence)) return []
    const stands = standsOf(presence)
    const met = await this.#ask(peer, { ...await this.#meetAt(stands), witness: true }, '', options)
    const present = (met?.peers ?? []).slice(0, MAX_PEERS_EXCHANGED).flatMap(info => {
      const { report } = info
      if (report === undefined) return []
      const reporter = { namespace: presence.namespace, peer: info.peer }
      const clusterId = stands.map(({ key }) => decodeReport(report, key, reporter)).find(id => id !== undefined)
      return clusterId === undefined ? [] : [{ info, clusterId: clusterId.length === 0 ? undefined : Uint8Array.from(clusterId) }]
    })
    const named = await this.#learn(present.map(({ info }) => info))
    return present.flatMap(({ info, clusterId }, i) => named[i] === undefined ? [] : [{ peer: info.peer, clusterId }])
  }

  /** Asks a peer whether its disk has a group of a namespace, whether it runs that group or not. */
  async isStoredAt (peer: string, presence: Presence, options: SendOptions): Promise<boolean> {
    if (this.excludes(peer, presence)) return false
    const [{ namespace, keys }, stands] = [presence, standsOf(presence)]
    const met = await this.#ask(peer, await this.#meetAt(stands), keys === undefined ? namespace : '', options)
    return met?.dormant === true || stands.some(({ key }, i) => {
      const report = met?.places.at(i)?.report
      return report !== undefined && (decodeReport(report, key, { namespace, peer })?.length ?? 0) > 0
    })
  }

  /** Responds to the request of a peer: remembers where it was, and names the others that were there. The caller adds `hosted`. */
  async answer (from: string, { namespace, meet }: Pick<Request, 'namespace'> & { readonly meet: Meet }): Promise<Met> {
    /** The places that have room for all their peers. */
    const complete = new Map<DigestInfo, Uint8Array>()
    // Copied, so that the rest of the frame can be freed. The peers that receive the record check its signature.
    const visit = { record: meet.record.slice(0, MAX_RECORD_BYTES), at: this.init.clock.now() }
    const peers = new Map<string, { readonly position: number, readonly info: PeerInfo }>()
    const infos = meet.places.map((digest, i): DigestInfo => {
      if (digest.length !== DIGEST_BYTES) return { peers: [] }
      const key = rendezvousKeyOf(digest)
      const presence = this.#stands.get(key)?.presence
      if (presence !== undefined && this.excludes(from, presence)) {
        if (meet.reports.at(i) !== undefined) presence.onHostElsewhere?.(from)
        return { peers: [] }
      }
      const report = meet.reports.at(i)?.subarray(0, MAX_REPORT_BYTES)
      const others = this.#table.enter(key, from, visit, report)
      if (report !== undefined) this.#checks.renewed(from, key)
      for (const { peer, record, at } of others) {
        if (peers.has(peer) || peers.size >= MAX_NAMED) continue
        peers.set(peer, { position: peers.size, info: { peer, record, ageMs: Math.round(visit.at - at), member: false } })
      }
      if (meet.witness === true) for (const { peer } of others) this.#testify(key, peers.get(peer)?.info)
      const stand = this.#stands.get(key)
      this.#heard(stand, from, meet.reports[i])
      if (stand !== undefined && meet.askBack === true) this.tell(from, stand.presence)
      const info = {
        peers: others.flatMap(({ peer }) => peers.get(peer)?.position ?? []),
        ...(stand === undefined ? {} : { report: this.#report(stand) })
      }
      if (meet.forming !== undefined && stand === undefined && info.peers.length === others.length) complete.set(info, digest)
      return info
    })
    // A node that restarts dials before it listens. identify then has no addresses of it, and brings them only seconds later.
    if (infos.some(({ report }) => report !== undefined)) void this.#learn([{ peer: from, record: visit.record }])
    if (meet.forming !== undefined) await this.#noteDormant(complete, meet.forming.names)
    const closed = meet.places.filter((_, i) => infos[i].report === undefined)
    const dormant = await this.#isDormant(namespace, meet.places, closed)
    return { peers: [...peers.values()].map(({ info }) => info), places: infos, dormant }
  }

  /** Sets `dormant` of each place. As in a single question, the disk is searched by name only for a namespace without a key. */
  async #noteDormant (places: ReadonlyMap<DigestInfo, Uint8Array>, names: readonly string[]): Promise<void> {
    const unkeyed = new Map(names.map(name => [rendezvousKeyOf(rendezvousDigests(name)[0]), name]))
    // A digest that is repeated costs no further read.
    const reads = new Map<RendezvousKey, Promise<boolean>>()
    await Promise.all([...places].map(async ([info, digest]) => {
      const key = rendezvousKeyOf(digest)
      if (!reads.has(key)) reads.set(key, this.#isDormant(unkeyed.get(key) ?? '', [digest], [digest]))
      info.dormant = await reads.get(key)
    }))
  }

  /** `closed`: those of the digests at which this node hosts nothing. */
  async #isDormant (namespace: string, digests: readonly Uint8Array[], closed: readonly Uint8Array[]): Promise<boolean> {
    return this.known.reportAt(digests) !== undefined || await this.onDisk.has(namespace, closed)
  }

  /** A peer has closed the namespaces with these digests. */
  stoppedHosting (from: string, digests: readonly Uint8Array[]): void {
    for (const digest of digests) this.#table.forget(rendezvousKeyOf(digest), from)
  }

  /** Names the peers that have looked for these digests, to a client. It records nothing, or founders would wait for that client. */
  hostsAt (from: string, digests: readonly Uint8Array[]): PeerInfo[] {
    const now = this.init.clock.now()
    const visitors = digests.flatMap(digest => this.#table.at(rendezvousKeyOf(digest))).filter(({ peer }) => peer !== from)
    const infos = visitors.map(({ peer, record, at }) => [peer, { peer, record, ageMs: Math.round(now - at), member: false }] as const)
    return [...new Map(infos).values()].slice(0, MAX_PEERS_EXCHANGED)
  }

  /** Adds the peer's report if it is connected now. The peer is asked again meanwhile, so a later response shows whether it has left. */
  #testify (key: RendezvousKey, info: PeerInfo | undefined): void {
    if (info === undefined || info.report !== undefined || this.#checks.isSilent(info.peer)) return
    info.report = this.#table.reportOf(key, info.peer)
    if (info.report !== undefined) this.#checks.check(info.peer, key)
  }

  async #hostedBy (peer: string, keys: readonly RendezvousKey[]): Promise<boolean[]> {
    const meet = { places: keys.map(digestOf), reports: [], record: await this.init.addresses.own() }
    const met = await this.#ask(peer, meet, '', { timeoutMs: TIMEOUT_MS, signal: this.#stopping.signal })
    return keys.map((_key, i) => met?.places.at(i)?.report !== undefined)
  }

  /**
   * A raftmesh node has connected. It may have restarted, so it is told everything. libp2p also reports a connection again each time that
   * the peer's addresses or protocols change, for example because it has joined a namespace.
   */
  #connected (connection: Connection): void {
    if (this.#greeted.has(connection)) return
    this.#greeted.add(connection)
    const peer = connection.remotePeer.toString()
    this.#contactOf(peer)
    for (const presence of this.#presences.keys()) {
      this.tell(peer, presence)
      if (presence.isForming()) presence.onContact(peer)
    }
  }

  /** Peers name this node to others with these addresses. They keep one record for all its namespaces, so a request for one is enough. */
  async #tellAddresses (): Promise<void> {
    const record = await this.init.addresses.own()
    const [presence] = this.#presences.keys()
    if (presence === undefined || record === this.#record) return
    this.#record = record
    for (const peer of this.#contacts.keys()) this.tell(peer, presence)
  }

  #disconnected (peer: string): void {
    const contact = this.#contacts.get(peer)
    if (contact?.isRunning === false && !this.#isConnected(contact)) this.#contacts.delete(peer)
  }

  async #run (peer: string, contact: Contact): Promise<void> {
    const { untold } = contact
    const { signal } = this.#stopping
    let failures = 0
    await pause(this.init.clock, Math.max(GATHER_MS, this.#formingGatherMs), signal)
    while (untold.size > 0) {
      const batch = take(untold, MAX_DIGESTS)
      const isAll = untold.size === 0
      const { isInvited } = contact
      contact.isInvited = false
      try {
        await this.#exchange(peer, batch, isInvited)
        failures = 0
        if (isAll && untold.size > 0 && this.#formingGatherMs > 0) await pause(this.init.clock, this.#formingGatherMs, signal)
      } catch (error) {
        signal.throwIfAborted()
        this.init.log('%s could not be told about %d namespaces: %s', peer, batch.length, (error as Error).message)
        // It will be told everything when it connects again.
        if (!this.#isConnected(contact)) {
          if (this.#unreachable.size >= MAX_UNREACHABLE) this.#unreachable.clear()
          this.#unreachable.set(peer, this.init.clock.now())
          break
        }
        for (const presence of batch) if (this.#presences.has(presence)) untold.add(presence)
        contact.isInvited ||= isInvited
        await pause(this.init.clock, backoffMs(failures++, RETRY), signal)
      }
    }
    contact.isRunning = false
    if (!this.#isConnected(contact)) this.#contacts.delete(peer)
  }

  async #exchange (peer: string, batch: readonly Presence[], askBack: boolean): Promise<void> {
    const stands = batch.flatMap(standsOf)
    const meet = { ...await this.#meetAt(stands), ...(askBack ? { askBack } : {}) }
    const met = await this.#ask(peer, meet, '', { timeoutMs: TIMEOUT_MS, signal: this.#stopping.signal })
    if (met !== undefined) await this.#takeIn(peer, stands, met)
  }

  get #formingGatherMs (): number {
    const { stepMs, maxSteps } = FORMING_GATHER
    return stepMs * Math.max(0, Math.min(this.#groupless.size - 1, this.#contacts.size, maxSteps))
  }

  /**
   * Asks a peer about forming namespaces. The answer for one is undefined unless the peer says that it does not host it. The request also
   * has the changes that the peer has not been sent yet, as far as they fit.
   */
  async #askAbout (peer: string, presences: readonly Presence[], timeoutMs: number): Promise<Array<Absence | undefined>> {
    const asked = [...new Set(presences)].filter(presence => this.#presences.has(presence))
    const contact = this.#contacts.get(peer)
    if (contact === undefined || asked.length === 0) return []
    // An invitation needs a request of its own.
    const untold = contact.isInvited ? new Set<Presence>() : contact.untold
    const told = asked.filter(presence => untold.delete(presence))
    const room = MAX_DIGESTS - asked.reduce((sum, presence) => sum + digestCount(presence), 0)
    const others = take(untold, room)
    const stands = [...asked, ...others].flatMap(standsOf)
    try {
      const meet = { ...await this.#meetAt(stands), forming: { names: asked.map(({ namespace }) => namespace) } }
      const met = await this.#ask(peer, meet, '', { timeoutMs, signal: this.#stopping.signal })
      const named = met === undefined ? [] : await this.#takeIn(peer, stands, met)
      if (met === undefined) return []
      return presences.map(presence => {
        const places = stands.flatMap((stand, i) => stand.presence === presence ? [met.places.at(i)] : [])
        return met.hosted?.[asked.indexOf(presence)] === 0 ? absenceAt(places, named) : undefined
      })
    } catch (error) {
      for (const presence of [...told, ...others]) if (this.#presences.has(presence)) this.tell(peer, presence)
      throw error
    }
  }

  /** Passes a response on to the namespaces. Returns the peers of `met`, as `#learn` does. */
  async #takeIn (peer: string, stands: readonly Stand[], met: Met): Promise<Array<Named | undefined>> {
    const infos = met.places.slice(0, stands.length)
    const isHere = (i: number): boolean => this.#presences.has(stands[i].presence) && !this.excludes(peer, stands[i].presence)
    // Before anything asynchronous, so that a newer report of the peer is not processed first.
    for (const [i, { report }] of infos.entries()) if (isHere(i)) this.#heard(stands[i], peer, report)
    const named = await this.#learn(met.peers)
    for (const [i, { peers }] of infos.entries()) {
      if (!isHere(i)) continue
      const { presence } = stands[i]
      for (const position of peers) if (named[position] !== undefined) presence.onNamed(named[position].peer, named[position].isNews)
    }
    return named
  }

  async #meetAt (stands: readonly StandWithDigest[]): Promise<Meet> {
    const reports = stands.map(stand => this.#report(stand))
    return { places: stands.map(({ digest }) => digest), reports, record: await this.init.addresses.own() }
  }

  #report ({ presence, key }: Stand): Uint8Array {
    return encodeReport(presence.clusterId(), key, { namespace: presence.namespace, peer: this.init.components.peerId.toString() })
  }

  #heard (stand: Stand | undefined, peer: string, report: Uint8Array | undefined): void {
    if (stand === undefined || report === undefined) return
    const clusterId = decodeReport(report, stand.key, { namespace: stand.presence.namespace, peer })
    if (clusterId !== undefined) stand.presence.onHost(peer, clusterId)
  }

  /** Resolves with undefined if the peer hosts no namespaces at all. */
  async #ask (
    peer: string, meet: Meet, namespace: string, options: SendOptions
  ): Promise<Met | undefined> {
    try {
      const request = { namespace, forwarded: false, timeoutMs: options.timeoutMs, meet }
      return (await this.init.port.request(peerIdOf(peer), request, options)).met
    } catch (error) {
      if (isOnlyClient(error) || error instanceof UnknownNamespaceError) return undefined
      throw error
    }
  }

  /** Takes in the addresses of peers. Entries that are not valid become undefined. Never rejects. */
  async #learn (infos: ReadonlyArray<Pick<PeerInfo, 'peer' | 'record'>>): Promise<Array<Named | undefined>> {
    const { addresses, components, log } = this.init
    return await Promise.all(infos.slice(0, MAX_NAMED).map(async ({ peer, record }) => {
      const id = peerIdOrNone(peer)
      if (id === undefined || id.equals(components.peerId)) return undefined
      // One record that cannot be stored must not keep this node from hearing about the rest.
      const isNews = await addresses.learn(id, record).catch((error: Error) => {
        log('the addresses of %s could not be stored: %s', peer, error.message)
        return false
      })
      return { peer, isNews }
    }))
  }

  #contactOf (peer: string): Contact {
    const contact = this.#contacts.get(peer) ?? { id: peerIdOf(peer), untold: new Set(), isRunning: false, isInvited: false }
    this.#contacts.set(peer, contact)
    return contact
  }

  #isConnected ({ id }: Pick<Contact, 'id'>): boolean { return this.init.components.connectionManager.getConnections(id).length > 0 }
}

/** Whether the error means that the peer serves no requests. It has no disk, and does not listen. */
export function isOnlyClient (error: unknown): boolean {
  return error instanceof UnavailableError && isError(error.cause) && error.cause.name === 'UnsupportedProtocolError'
}

function standsOf (presence: Presence): StandWithDigest[] {
  const { namespace, keys } = presence
  const ring = keys?.keys
  return rendezvousDigests(namespace, keys).map((digest, i) => ({ presence, digest, key: ring?.[i] }))
}

function rendezvousKeyOf (digest: Uint8Array): RendezvousKey {
  return Buffer.from(digest.buffer, digest.byteOffset, digest.byteLength).toString('latin1')
}

const digestOf = (key: RendezvousKey): Uint8Array => Buffer.from(key, 'latin1')

/** Returns what the places of one namespace say together. Undefined if the peer has not answered in full for one of them. */
function absenceAt (places: ReadonlyArray<DigestInfo | undefined>, named: ReadonlyArray<Named | undefined>): Absence | undefined {
  if (places.some(place => place?.dormant === undefined)) return undefined
  const peers = places.flatMap(place => place?.peers ?? []).flatMap(position => named.at(position)?.peer ?? [])
  return { dormant: places.some(place => place?.dormant === true), peers: [...new Set(peers)] }
}

/** Removes as many entries as have `room` digests together. An empty request takes one in any case. */
function take (untold: Set<Presence>, room: number): Presence[] {
  const batch: Presence[] = []
  let digests = 0
  for (const presence of untold) {
    digests += digestCount(presence)
    if (digests > room && (batch.length > 0 || room < MAX_DIGESTS)) break
    untold.delete(presence)
    batch.push(presence)
  }
  return batch
}
