import { memberId } from '../../src/wire/link/member-id.js'
import { FormationCore } from '../../src/formation/pure/core.js'
import { timingsOf } from '../../src/formation/pure/timings.js'
import { decodeRecord, decodeView, encodeRecord, encodeView } from '../../src/formation/codec.js'
import type { CoreOptions, CoreOutcome, Effects } from '../../src/formation/pure/core-types.js'
import type { FormationRecord } from '../../src/formation/pure/proposal.js'

export const NAMESPACE = '/raft/test'

/** Returns the random number generator mulberry32. It is small, seeded, and good enough to choose between events. */
export function generator (seed: number): () => number {
  let state = seed >>> 0
  return () => {
    state = (state + 0x6d2b79f5) >>> 0
    let t = state
    t = Math.imul(t ^ (t >>> 15), t | 1)
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61)
    return ((t ^ (t >>> 14)) >>> 0) / 4_294_967_296
  }
}

export interface NodePlan {
  readonly peer: string
  readonly startAt: number
  readonly policy: string
  readonly expect?: number
  readonly founders?: readonly string[]
  readonly maxFounders?: number
  readonly commandSet?: number
  /** Peers whose addresses the node knows at the start. It finds other peers only through them. By default, all nodes find each other. */
  readonly entries?: readonly string[]
  /** If true, the node does not have the namespace. It only tells peers which other peers have asked. */
  readonly hub?: boolean
}

export interface WorldOptions {
  readonly seed: number
  readonly nodes: readonly NodePlan[]
  readonly timeout?: number
  readonly threshold?: number
  /** Fraction of messages that are lost. */
  readonly loss?: number
  /** Fraction of messages that arrive twice. */
  readonly duplicate?: number
  /** Minimum and maximum latency of a message, in ms. */
  readonly latency?: readonly [number, number]
  /** Minimum and maximum time until two running nodes find each other, in ms. */
  readonly discovery?: readonly [number, number]
  /** Probability of a crash at each write to disk. Half of the crashes come before the write is durable, half after it. */
  readonly crash?: number
  /** Minimum and maximum time that a crashed node stays down, in ms. */
  readonly down?: readonly [number, number]
  /** Minimum and maximum time between two turns of a node's event loop, in ms. Messages wait for the next turn. */
  readonly overload?: readonly [number, number]
  /** Returns false if these two nodes cannot reach each other at this time. */
  readonly reachable?: (now: number, a: string, b: string) => boolean
}

interface Event { readonly at: number, readonly order: number, readonly run: () => void }
function sameId (a: Uint8Array, b: Uint8Array): boolean { return Buffer.compare(a, b) === 0 }
function before (a: Event, b: Event): boolean { return a.at < b.at || (a.at === b.at && a.order < b.order) }

interface SimNode {
  readonly plan: NodePlan
  up: boolean
  /** For a hub: the peers that have asked, and when. */
  readonly asked: Map<string, number>
  readonly inflight: Map<string, { again: boolean }>
  core: FormationCore | undefined
  /** The record on disk, which survives a crash. */
  disk: FormationRecord | undefined
  storage: Uint8Array | undefined
  outcome: CoreOutcome | undefined
  incarnations: number
  life: number
  busy: boolean
  readonly queue: Array<() => Effects>
  readonly afterStep: Array<() => void>
}

/** Simulates nodes that form a group, each with clock, disk and network. The same seed gives exactly the same run. */
export class World {
  now = 0
  readonly nodes = new Map<string, SimNode>()
  readonly random: () => number
  readonly log: string[] = []
  crashes = 0
  readonly #past: Array<{ outcome: CoreOutcome }> = []
  readonly #events: Event[] = []
  #order = 0
  readonly #timeout: number

  constructor (private readonly options: WorldOptions) {
    this.random = generator(options.seed)
    this.#timeout = options.timeout ?? 10_000
    for (const plan of options.nodes) {
      this.nodes.set(plan.peer, {
        plan, up: false, asked: new Map(), inflight: new Map(), core: undefined, disk: undefined, storage: undefined, outcome: undefined, incarnations: 0,
        life: 0, busy: false, queue: [], afterStep: []
      })
      this.at(plan.startAt, () => { this.start(plan.peer) })
    }
  }

  at (at: number, run: () => void): void {
    const event = { at, order: this.#order++, run }
    const heap = this.#events
    let i = heap.push(event) - 1
    while (i > 0 && before(event, heap[(i - 1) >> 1])) {
      heap[i] = heap[(i - 1) >> 1]
      i = (i - 1) >> 1
    }
    heap[i] = event
  }

  /** Runs until `done` returns true, or until the time is reached. Returns whether `done` returned true. */
  run (until: number, done: () => boolean = () => false): boolean {
    while (!done()) {
      if (this.#events.length === 0 || this.#events[0].at > until) {
        this.now = until
        return false
      }
      const next = this.#pop()
      this.now = next.at
      next.run()
    }
    return true
  }

  #pop (): Event {
    const heap = this.#events
    const first = heap[0]
    const last = heap.pop()!
    if (heap.length === 0) return first
    let i = 0
    for (;;) {
      let child = 2 * i + 1
      if (child >= heap.length) break
      if (child + 1 < heap.length && before(heap[child + 1], heap[child])) child++
      if (!before(heap[child], last)) break
      heap[i] = heap[child]
      i = child
    }
    heap[i] = last
    return first
  }

  start (peer: string): void {
    const node = this.#node(peer)
    const life = ++node.life
    node.busy = false
    node.queue.length = 0
    node.afterStep.length = 0
    if (node.disk === undefined) node.disk = { incarnation: `i${++node.incarnations}`, floor: 0 } // saved before the first message
    node.up = true
    if (node.plan.hub === true) return
    const timings = timingsOf(this.#timeout)
    const { policy, expect, founders, maxFounders, commandSet } = node.plan
    const entries = (node.plan.entries ?? []).map(entry => ({ address: `/at/${entry}`, peer: entry, tried: true }))
    const options: CoreOptions = {
      namespace: NAMESPACE, self: peer, record: node.disk, policy, expect, founders, maxFounders, commandSet, timeout: this.#timeout, threshold: this.options.threshold ?? 0.8, ...timings,
      entries: () => entries, random: this.random, load: () => 1
    }
    node.core = new FormationCore(options, this.now)
    if (node.storage !== undefined) this.#enqueue(node, () => node.core!.setFormed(this.now, node.storage!))
    else this.#enqueue(node, () => node.core!.activate(this.now))
    const ticker = (): void => {
      if (node.life !== life || node.core === undefined || node.storage !== undefined) return
      this.#enqueue(node, () => node.core!.tick(this.now))
      this.at(this.now + timings.interval / 2, ticker)
    }
    this.at(this.now + this.random() * timings.interval / 2, ticker)
    for (const other of this.nodes.values()) {
      if (other === node || !other.up) continue
      if (node.plan.entries?.includes(other.plan.peer) ?? true) this.#discover(peer, other.plan.peer)
      if (other.plan.entries?.includes(peer) ?? true) this.#discover(other.plan.peer, peer)
    }
  }

  stop (peer: string): void {
    const node = this.#node(peer)
    node.life++
    node.up = false
    node.core = undefined
    node.asked.clear()
    node.inflight.clear()
    node.queue.length = 0
    // An outcome that was only in memory is lost.
    if (node.storage === undefined) node.outcome = undefined
  }

  /** Pauses a node: messages wait, its timers fire late, and its connections stay open. */
  pause (peer: string, ms: number): void { this.#turns.set(this.#node(peer), this.now + ms) }

  wipe (peer: string): void {
    this.stop(peer)
    const node = this.#node(peer)
    node.disk = undefined
    node.storage = undefined
    node.outcome = undefined
  }

  /** Returns the cluster ids, in hex, of all groups that a node has founded, in memory or on disk. */
  founded (): Set<string> {
    const ids = new Set<string>()
    for (const { outcome } of [...this.nodes.values(), ...this.#past]) if (outcome?.kind === 'founded') ids.add(Buffer.from(outcome.clusterId).toString('hex'))
    return ids
  }

  /** Returns whether all nodes are members, and have stored it. */
  settled (): boolean { return [...this.nodes.values()].every(node => node.plan.hub === true || node.storage !== undefined) }

  outcomes (): Record<string, string> {
    return Object.fromEntries([...this.nodes].map(([peer, { outcome }]) => [
      peer, outcome === undefined ? 'none' : outcome.kind === 'refused' ? 'refused' : `${outcome.kind} ${Buffer.from(outcome.clusterId).toString('hex', 0, 4)}`
    ]))
  }

  foundersOf (peer: string): string[] {
    const { outcome } = this.#node(peer)
    return outcome?.kind === 'founded' ? outcome.founders.map(m => m.split('.')[0]) : []
  }

  core (peer: string): FormationCore | undefined { return this.#node(peer).core }
  outcome (peer: string): CoreOutcome | undefined { return this.#node(peer).outcome }
  member (peer: string): string { return memberId(peer, this.#node(peer).disk!.incarnation) }

  #node (peer: string): SimNode {
    const node = this.nodes.get(peer)
    if (node === undefined) throw new Error(`no node ${peer}`)
    return node
  }

  #between ([low, high]: readonly [number, number]): number { return low + this.random() * (high - low) }

  #discover (who: string, whom: string): void {
    this.at(this.now + this.#between(this.options.discovery ?? [20, 1_500]), () => {
      const node = this.#node(who)
      if (node.core !== undefined) this.#enqueue(node, () => node.core!.candidate(this.now, whom))
    })
  }

  #reachable (a: string, b: string): boolean { return this.options.reachable?.(this.now, a, b) ?? true }

  /** A small version of the driver in Formation: it runs one step at a time, and saves before it sends. */
  #enqueue (node: SimNode, step: () => Effects, after?: () => void): void {
    const life = node.life
    this.at(this.#turn(node), () => {
      if (node.life !== life) return
      node.queue.push(step)
      node.afterStep.push(after ?? (() => {}))
      if (!node.busy) this.#pump(node)
    })
  }

  readonly #turns = new Map<SimNode, number>()

  /** Returns when the node's event loop next runs. */
  #turn (node: SimNode): number {
    const { overload } = this.options
    if (overload === undefined) return this.now
    let next = this.#turns.get(node) ?? 0
    if (next <= this.now) this.#turns.set(node, next = this.now + this.#between(overload))
    return next
  }

  #pump (node: SimNode): void {
    const step = node.queue.shift()
    const after = node.afterStep.shift()
    if (step === undefined || node.core === undefined) return
    node.busy = true
    const effects = step()
    for (const [phase, detail] of effects.progress) this.log.push(`${Math.round(this.now)} ${node.plan.peer} ${phase}: ${detail}`)
    const life = node.life
    const finish = (): void => {
      if (node.life !== life || node.core === undefined) return
      this.#finish(node, effects)
      after?.()
      node.busy = false
      this.#pump(node)
    }
    if (!effects.save) {
      finish()
      return
    }
    const record = decodeRecord(encodeRecord(node.core.record), NAMESPACE)
    const fate = this.random()
    const crash = this.options.crash ?? 0
    this.at(this.now + this.random() * 5, () => {
      if (node.life !== life) return
      if (fate >= crash / 2) node.disk = record
      if (fate < crash) this.crash(node.plan.peer)
      else finish()
    })
  }

  everFounded (outcome: CoreOutcome): void { this.#past.push({ outcome }) }

  crash (peer: string): void {
    this.crashes++
    this.log.push(`${Math.round(this.now)} ${peer} crashes`)
    this.stop(peer)
    this.at(this.now + this.#between(this.options.down ?? [10, 3_000]), () => { this.start(peer) })
  }

  #finish (node: SimNode, effects: Effects): void {
    if (effects.send.length > 0) {
      const view = encodeView(node.core!.view(this.now))
      for (const to of effects.send) this.#request(node, to, view, node.core!.question)
    }
    for (const to of effects.witnesses ?? []) this.#askWitness(node, to, node.core!.question)
    const { outcome } = effects
    if (outcome === undefined || node.outcome !== undefined) return
    node.outcome = outcome
    this.everFounded(outcome)
    if (outcome.kind === 'refused') {
      this.log.push(`${Math.round(this.now)} ${node.plan.peer} refused by ${outcome.by.join(', ')}`)
      return
    }
    this.log.push(`${Math.round(this.now)} ${node.plan.peer} ${outcome.kind} ${Buffer.from(outcome.clusterId).toString('hex', 0, 4)}`)
    // Storage is created a little later. A crash in between loses the outcome, so the node must find it again.
    // A joiner waits for a first member.
    const life = node.life
    const { clusterId } = outcome
    const create = (): void => {
      if (node.life !== life) return
      if (outcome.kind === 'join' && ![...this.nodes.values()].some(other => other.storage !== undefined && sameId(other.storage, clusterId))) {
        this.at(this.now + 500, create)
        return
      }
      if (this.random() < (this.options.crash ?? 0)) {
        this.crash(node.plan.peer)
        return
      }
      node.storage = clusterId
      this.#enqueue(node, () => node.core!.setFormed(this.now, clusterId))
    }
    this.at(this.now + this.random() * 10, create)
  }

  /** Sends one request to a peer at a time, with the same time limit as the driver. */
  #request (from: SimNode, peer: string, message: Uint8Array, question: number): void {
    const { life } = from
    const running = from.inflight.get(peer)
    if (running !== undefined) {
      running.again = true
      return
    }
    const state = { again: false }
    from.inflight.set(peer, state)
    const end = (step: (core: FormationCore) => Effects): void => {
      if (from.inflight.get(peer) !== state) return
      from.inflight.delete(peer)
      this.#enqueue(from, () => step(from.core!))
      if (state.again) this.#enqueue(from, () => ({ save: false, send: [peer], progress: [] }))
    }
    const failed = (): void => { end(core => core.failed(this.now, peer)) }
    const { answer: limit } = timingsOf(this.#timeout)
    this.at(this.now + limit, failed)
    const lost = (): void => { this.at(this.now + Math.min(limit, this.#timeout / 2), failed) }
    const to = this.#node(peer)
    const copies = this.random() < (this.options.duplicate ?? 0) ? 2 : 1
    for (let copy = 0; copy < copies; copy++) {
      if (this.#lost(from.plan.peer, peer)) {
        lost()
        continue
      }
      this.at(this.now + this.#latency(), () => {
        const back = (step: (core: FormationCore) => Effects): void => {
          if (this.#lost(peer, from.plan.peer)) lost()
          else this.at(this.now + this.#latency(), () => { if (from.life === life) end(step) })
        }
        if (!to.up) back(core => core.failed(this.now, peer)) // the connection is refused at once
        else if (to.plan.hub === true) this.at(this.#turn(to), () => {
          this.#answerAsHub(to, from.plan.peer, peers => { back(core => core.absent(this.now, peer, question, { dormant: false, peers })) })
        })
        else {
          this.#enqueue(to, () => to.core!.receive(this.now, from.plan.peer, decodeView(message)), () => {
            const view = decodeView(encodeView(to.core!.view(this.now)))
            back(core => core.receive(this.now, peer, view, question))
          })
        }
      })
    }
  }

  /** Entry peers name nobody, like those of older versions. So these runs show what the roll call achieves by itself. */
  #askWitness (node: SimNode, to: string, question: number): void {
    const { life } = node
    this.at(this.now + 1, () => { if (node.life === life) this.#enqueue(node, () => node.core!.witnessed(this.now, to, question, [])) })
  }

  #answerAsHub (hub: SimNode, asker: string, answer: (peers: string[]) => void): void {
    if (!hub.up) return
    hub.asked.set(asker, this.now)
    answer([...hub.asked].filter(([peer, at]) => peer !== asker && this.now - at < 120_000).map(([peer]) => peer))
  }

  #lost (a: string, b: string): boolean { return !this.#reachable(a, b) || this.random() < (this.options.loss ?? 0) }
  #latency (): number { return this.#between(this.options.latency ?? [1, 30]) }
}
