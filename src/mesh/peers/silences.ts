import { dropOldest } from '../../base/drop-oldest.js'
import { asError } from '../../errors.js'
import { entryQuorum, MAX_PATIENCE } from '../../formation/index.js'
import { nodeRequest } from '../../requests/protocol/requests.js'
import { peerIdOf } from '../../wire/index.js'
import { peerIdOrNone } from './addresses.js'
import { isOnlyClient } from './peer-exchange.js'
import type { PeerDialer } from './peer-dialer.js'
import type { RaftComponents } from './raft-components.js'
import type { Clock, Timer } from '../../base/async/clock.js'
import type { Log } from '../../base/log.js'
import type { DhtSilence, EntryPoint, PeerSilences } from '../../formation/index.js'
import type { CommandPort } from '../../requests/protocol/requests.js'
import type { RequestBody, Response } from '../../wire/index.js'
import type { PeerId } from '@libp2p/interface'

/** Time between two looks while anything is silent, in ms. */
const LOOK_MS = 1_000
/** A longer time between two looks was a pause of this process, in ms. */
const PAUSE_MS = 3_000
/** Time for which a look stays valid, in ms. A thousand foundings ask at each of their steps. */
const VALID_MS = 100
/** Time between two reads of the bootstrap addresses while no founding asks, in ms. Each read may resolve their names. */
const ENTRIES_MS = 5_000
/** Longest time between two attempts that counts as silence, in ms. It is longer than a query of the DHT, and than any back-off. */
const MAX_GAP_MS = 25_000
/** Time without an attempt after which a silence is forgotten, in ms. */
const FORGET_MS = 10 * 60_000
/** Timeout of a question to a bootstrap node, and the time for which the answers hold, in ms. */
const QUESTION_MS = 5_000
/** Time between two checks that this node is not cut off, in ms. A shorter silence needs none, so a healthy mesh pays nothing. */
const CHECK_MS = 2_000
/** Number of failed checks in a row after which this node is cut off. A single one also fails on a busy machine. */
const MAX_FAILED_CHECKS = 3
/** Number of peers that a node without bootstrap addresses asks in a check. */
const MAX_CHECKED = 3
const MAX_PEERS = 1_024
/** A request that records nothing, and that nodes of all versions answer. */
const PROBE = { meet: { places: [], reports: [], record: new Uint8Array(0) } }

export interface SilencesInit {
  readonly components: Pick<RaftComponents, 'connectionManager' | 'events' | 'peerId'>
  readonly entryPoints: (() => readonly EntryPoint[]) | undefined
  readonly dialer: Pick<PeerDialer, 'isReturning' | 'lastFailure' | 'recheck'> | undefined
  readonly port: CommandPort
  readonly clock: Clock
  readonly log: Log
}

interface Silence {
  /** Time in which the attempts were in vain, in ms. */
  ms: number
  /** The part of `ms` after which other peers have answered this node. Only that counts. */
  confirmedMs: number
  /** Whether the peer had a connection at the last attempt. */
  wasConnected?: boolean
  /** Time of the last attempt, on the clock, and without the pauses of this process. */
  triedAt: number
  triedAwake: number
  /** The last question to the bootstrap nodes about this peer. `isUnseen`: all have said that they are not connected to it. */
  question?: { readonly at: number, isUnseen: boolean }
}

/**
 * Remembers for how long this node has tried a peer, a bootstrap address or the DHT in vain, so that only one founding has to wait for it.
 *
 * A response or a new connection ends the silence of a peer. Pauses of this process do not count. An open connection proves nothing,
 * because it outlasts a cut by minutes. So a silence counts only as far as other peers have answered since. A node that is cut off forgets
 * every silence, because peers may return during the cut.
 */
export class Silences implements PeerSilences {
  readonly #peers = new Map<string, Silence>()
  /** The bootstrap addresses that accept connections, and send nothing. */
  readonly #addresses = new Map<string, Silence>()
  #dht: Silence | undefined
  /** The bootstrap addresses of which a founding has warned since their nodes were last reached. */
  readonly #reported = new Set<string>()
  #entries: readonly EntryPoint[] = []
  #entriesAt = -Infinity
  #lookedAt = -Infinity
  #awake = 0
  #isCutOff = true
  /** Start of the last check. Infinity while one is undecided. */
  #checkedAt = -Infinity
  #failedChecks = 0
  #timer: Timer | undefined
  readonly #stopping = new AbortController()

  readonly dht: DhtSilence = {
    tried: () => {
      this.#refresh()
      if (!this.#isCutOff) this.#dht = this.#extend(this.#dht)
    },
    worked: () => { this.#dht = undefined },
    ms: () => {
      this.#refresh()
      return this.#lengthOf(this.#dht)
    }
  }

  readonly #onConnect = ({ detail: peer }: CustomEvent<PeerId>): void => { this.#end(peer.toString()) }
  readonly #onDisconnect = (): void => { this.#lookLater() }

  constructor (private readonly init: SilencesInit) {}

  /** Follows the bootstrap addresses from now on. The node dials those all the time, also while it founds nothing. */
  start (): void {
    this.init.components.events.addEventListener('peer:connect', this.#onConnect)
    this.init.components.events.addEventListener('peer:disconnect', this.#onDisconnect)
    this.#lookLater()
  }

  stop (): void {
    this.init.components.events.removeEventListener('peer:connect', this.#onConnect)
    this.init.components.events.removeEventListener('peer:disconnect', this.#onDisconnect)
    this.#stopping.abort()
    this.#timer?.cancel()
  }

  tried (peer: string, isRollCall: boolean): void {
    if (isRollCall) this.init.dialer?.recheck(peer)
    this.#refresh()
    if (!this.#isCutOff) this.#tried(peer)
  }

  answered (peer: string): void { this.#end(peer) }

  ofPeer (peer: string): number { return this.#lengthOf(this.#silenceOf(peer)) }

  ofAddress (address: string): number {
    this.#refresh()
    return this.#lengthOf(this.#addresses.get(address))
  }

  isReplaced (peer: string): boolean {
    const { clock, dialer } = this.init
    const silence = this.#silenceOf(peer)
    if (silence === undefined || dialer?.lastFailure(peer)?.isTaken !== true || this.#isConnected(peer)) return false
    if (this.#entries.some(({ tried }) => !tried)) return false
    if (silence.question !== undefined && clock.now() - silence.question.at < QUESTION_MS) return silence.question.isUnseen
    const question = silence.question = { at: clock.now(), isUnseen: false as boolean }
    void this.#isUnseen(peer).then(isUnseen => { question.isUnseen = isUnseen })
    return false
  }

  /** Returns those of these bootstrap addresses that no earlier call has returned since their nodes were last reached. */
  takeUnreported (addresses: readonly string[]): string[] {
    const news = addresses.filter(address => !this.#reported.has(address))
    for (const address of news) this.#reported.add(address)
    return news
  }

  /** Private addresses repeat, so a peer may run in another network at an address that is taken here. Never rejects. */
  async #isUnseen (peer: string): Promise<boolean> {
    const answers = await Promise.all(this.#connectedEntries().map(async witness => {
      try {
        return (await this.#send(witness, { introduce: { peer } })).introduction?.connected === false
      } catch (error) {
        this.init.log('%s has not said whether it is connected to %s: %s', witness, peer, asError(error).message)
        return false
      }
    }))
    return !answers.includes(false)
  }

  /** Confirms the silences if enough peers answer, and drops their new part otherwise. Also asks silent peers that are connected. */
  #check (now: number): void {
    const { connectionManager, peerId } = this.init.components
    const all = this.#all()
    const claims = all.filter(({ ms, confirmedMs }) => ms >= confirmedMs + CHECK_MS / 2 && ms >= CHECK_MS && confirmedMs < MAX_PATIENCE)
      .map(silence => [silence, silence.ms] as const)
    const lingering = [...this.#peers].flatMap(([peer, { ms }]) => ms >= CHECK_MS && this.#isConnected(peer) ? [peer] : [])
    if (claims.length + lingering.length === 0) return
    const entries = this.#entries
    const others = new Set(connectionManager.getConnections().map(({ remotePeer }) => remotePeer.toString()))
    for (const peer of lingering) others.delete(peer)
    const asked = entries.length > 0 ? this.#connectedEntries() : [...others].slice(0, MAX_CHECKED)
    const answered = new Set<string>()
    let isConfirmed = false
    this.#checkedAt = Infinity
    for (const peer of lingering) this.#tried(peer)
    void Promise.all([...new Set([...asked, ...lingering])].map(async peer => {
      if (!await this.#answers(peer) || isConfirmed) return
      answered.add(peer)
      if (!entryQuorum(peerId.toString(), entries, entry => answered.has(entry)).reached) return
      isConfirmed = true
      this.#failedChecks = 0
      this.#checkedAt = now
      for (const [silence, ms] of claims) silence.confirmedMs = ms
    })).then(() => {
      if (isConfirmed) return
      this.#checkedAt = now
      for (const silence of this.#all()) [silence.ms, silence.triedAwake] = [silence.confirmedMs, this.#awake]
      if (++this.#failedChecks >= MAX_FAILED_CHECKS) this.#forgetAll()
    })
  }

  /** Never rejects. */
  async #answers (peer: string): Promise<boolean> {
    try {
      await this.#send(peer, PROBE)
    } catch (error) {
      if (!isOnlyClient(error)) {
        this.init.log('%s has not answered a probe: %s', peer, asError(error).message)
        return false
      }
    }
    this.#end(peer)
    return true
  }

  async #send (peer: string, body: Pick<RequestBody, 'introduce' | 'meet'>): Promise<Response> {
    const options = { timeoutMs: QUESTION_MS, signal: this.#stopping.signal }
    return await this.init.port.request(peerIdOf(peer), nodeRequest(QUESTION_MS, body), options)
  }

  #connectedEntries (): string[] {
    return [...new Set(this.#entries.flatMap(({ peer }) => peer !== undefined && this.#isConnected(peer) ? [peer] : []))]
  }

  #silenceOf (peer: string): Silence | undefined {
    this.#refresh()
    if (this.#isBack(peer)) this.#end(peer)
    return this.#peers.get(peer)
  }

  /** An old silence counts again only with a new attempt. */
  #lengthOf (silence: Silence | undefined): number {
    return silence === undefined || this.init.clock.now() - silence.triedAt > MAX_GAP_MS ? 0 : silence.confirmedMs
  }

  #tried (peer: string): void {
    if (this.#isBack(peer)) this.#end(peer)
    const silence = this.#extend(this.#peers.get(peer))
    silence.wasConnected = this.#isConnected(peer)
    dropOldest(this.#peers.set(peer, silence), MAX_PEERS)
  }

  /** Records an attempt. */
  #extend (silence: Silence = { ms: 0, confirmedMs: 0, triedAt: 0, triedAwake: this.#awake }): Silence {
    const gap = this.#awake - silence.triedAwake
    if (gap <= MAX_GAP_MS) silence.ms += gap
    silence.triedAt = this.init.clock.now()
    silence.triedAwake = this.#awake
    this.#lookLater()
    return silence
  }

  #end (peer: string): void {
    // A peer that is back may be the one that the DHT has lacked.
    if ((this.#peers.get(peer)?.confirmedMs ?? 0) > 0) this.#dht = undefined
    this.#peers.delete(peer)
  }

  #all (): Silence[] { return [...this.#peers.values(), ...this.#addresses.values(), ...this.#dht === undefined ? [] : [this.#dht]] }

  #forgetAll (): void {
    this.#peers.clear()
    this.#addresses.clear()
    this.#dht = undefined
  }

  #refresh (): void { if (this.init.clock.now() - this.#entriesAt >= VALID_MS) this.#look(0) }

  #lookLater (): void {
    if (this.#stopping.signal.aborted) return
    this.#timer ??= this.init.clock.setTimer(LOOK_MS, () => {
      this.#timer = undefined
      this.#look(ENTRIES_MS)
    })
  }

  #look (maxEntriesAgeMs: number): void {
    const { clock, entryPoints, components: { connectionManager, peerId } } = this.init
    const [now, self] = [clock.now(), peerId.toString()]
    if (now - this.#lookedAt <= PAUSE_MS) this.#awake += now - this.#lookedAt
    this.#lookedAt = now
    if (now - this.#entriesAt >= maxEntriesAgeMs) [this.#entries, this.#entriesAt] = [entryPoints?.().map(withValidPeer) ?? [], now]
    const down = this.#entries.filter(({ peer }) => peer !== self && (peer === undefined || !this.#isConnected(peer)))
    this.#isCutOff = connectionManager.getConnections().length === 0 ||
      !entryQuorum(self, this.#entries, peer => this.#isConnected(peer)).reached
    this.#forget(now, down)
    if (down.length > 0 || this.#peers.size > 0 || this.#dht !== undefined) this.#lookLater()
    if (this.#isCutOff) return
    for (const { address, peer, tried, isSilent } of down) {
      if (tried && peer !== undefined) this.#tried(peer)
      if (isSilent === true) this.#addresses.set(address, this.#extend(this.#addresses.get(address)))
    }
    if (now - this.#checkedAt >= CHECK_MS && !this.#stopping.signal.aborted) this.#check(now)
  }

  /** `down`: the bootstrap addresses without a connection. */
  #forget (now: number, down: readonly EntryPoint[]): void {
    if (this.#isCutOff) this.#forgetAll()
    const isOver = ({ triedAt }: Silence): boolean => now - triedAt >= FORGET_MS
    if (this.#dht !== undefined && isOver(this.#dht)) this.#dht = undefined
    for (const [peer, silence] of this.#peers) {
      if (isOver(silence)) this.#peers.delete(peer)
      else if (this.#isBack(peer)) this.#end(peer)
    }
    for (const [address, silence] of this.#addresses) {
      if (isOver(silence) || !down.some(entry => entry.address === address && entry.isSilent === true)) this.#addresses.delete(address)
    }
    const missing = [...down, ...this.#entries.filter(({ peer = '' }) => (this.#peers.get(peer)?.confirmedMs ?? 0) > 0)]
    for (const address of this.#reported) if (!missing.some(entry => entry.address === address)) this.#reported.delete(address)
  }

  #isBack (peer: string): boolean {
    const silence = this.#peers.get(peer)
    if (silence === undefined) return false
    return (silence.wasConnected === false && this.#isConnected(peer)) || this.init.dialer?.isReturning(peer) === true
  }

  #isConnected (peer: string): boolean { return this.init.components.connectionManager.getConnections(peerIdOf(peer)).length > 0 }
}

/** A program may give its own entry points. A wrong peer id in one must not throw in a timer. */
function withValidPeer (entry: EntryPoint): EntryPoint {
  return entry.peer === undefined || peerIdOrNone(entry.peer) !== undefined ? entry : { ...entry, peer: undefined }
}
