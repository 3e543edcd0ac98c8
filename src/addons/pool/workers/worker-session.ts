import { ClosedError } from '../../../errors.js'
import { LinkedSignal, whenAborted } from '../../../base/async/signals.js'
import { NODES, PLACEMENTS, unchanged, WORK } from '../directory.js'
import { follow } from '../follow.js'
import { loop } from '../loop.js'
import { Run } from './run.js'
import { spread } from './spread.js'
import type { RunInit } from './run.js'
import type { Client, Lease } from '../../../api/api.js'
import type { Repeater } from '../../../base/async/repeater.js'
import type { Directory, NodeRecord, Placement, Versioned } from '../directory.js'
import type { Follower } from '../follow.js'
import type { Handles } from '../handles.js'
import type { PoolPorts } from '../ports.js'

/** Under the prefix of a work: a row for each node that offers it, and a claim for each name that a node runs it for. */
const OFFERS = 'node/'
const CLAIMS = 'claim/'
/** Number of claims that are written at a time. */
const WRITES = 64

/** The value of an offer or a claim. The row ends with that lease. */
interface Holder { readonly peer: string, readonly lease: number }

export interface WorkerSessionInit extends RunInit {
  readonly ports: Pick<PoolPorts, 'clock' | 'random' | 'log' | 'self' | 'shutdown'>
  readonly directory: Pick<Directory, 'kv' | 'pool'>
  readonly handles: Pick<Handles, 'clientAt'>
  /** Name of the work. */
  readonly work: string
}

/**
 * The work of one node under one lease. The offers decide which node should run a name, and the claims decide which one may. A node starts
 * only when its watch shows its own claim, and gives the claim up only after the function has ended.
 */
export class WorkerSession {
  readonly #prefix: string
  readonly #holder: string
  readonly #placements = new Map<string, Placement>()
  readonly #offers = new Set<string>()
  readonly #draining = new Set<string>()
  readonly #claims = new Map<string, Versioned<Holder>>()
  /** Own claims whose deletion may have been sent. They are never used again, because it could still be applied. */
  readonly #givenUp = new WeakSet<Versioned<Holder>>()
  readonly #runs = new Map<string, Run>()
  /** Names whose claim is to be written or deleted. */
  readonly #pending = new Set<string>()
  readonly #writer: Repeater
  /** The nodes among which the names are spread, as one text. Undefined until all rows are loaded. */
  #peers: string | undefined
  #nodeOf: (name: string) => string | undefined = () => undefined
  #unloaded = 0
  #isOver = false

  constructor (private readonly init: WorkerSessionInit, private readonly lease: Lease) {
    const { ports, work, directory } = init
    this.#prefix = `${WORK}${encodeURIComponent(work)}/`
    this.#holder = JSON.stringify({ peer: ports.self, lease: lease.id } satisfies Holder)
    this.#writer = loop(ports, `a claim for the work "${work}" in ${directory.pool}`, async signal => await this.#writeClaims(signal))
  }

  get names (): string[] { return [...this.#runs.keys()].sort() }

  /** Works until the signal aborts, the lease is lost or a watch fails. Rejects with that reason once all functions have ended. */
  async run (stopping: AbortSignal): Promise<void> {
    const { init: { directory: { kv }, ports: { self } }, lease } = this
    const failed = new AbortController()
    using ended = new LinkedSignal([stopping, lease.signal, failed.signal])
    const { signal } = ended
    const stopListening = whenAborted(lease.signal, () => {
      this.#isOver = true
      for (const run of this.#runs.values()) run.cutOff(lease.signal.reason as Error)
    })
    try {
      await kv.txn({ then: [{ type: 'set', key: this.#prefix + OFFERS + self, value: this.#holder, lease: lease.id }] }, { signal })
      await Promise.all([
        follow(kv, PLACEMENTS, this.#follower((name, row) => { this.#onPlacement(name, row?.value as Placement | undefined) }), signal),
        follow(kv, NODES, this.#follower((peer, row) => { this.#onRecord(peer, row?.value as NodeRecord | undefined) }), signal),
        follow(kv, this.#prefix, this.#follower((key, row) => { this.#onOwnRow(key, row as Versioned<Holder> | undefined) }), signal)
      ])
    } finally {
      this.#isOver = true
      failed.abort(new ClosedError('This node has lost track of the directory of the pool, and starts its work again'))
      for (const run of this.#runs.values()) run.stop(signal.reason as Error)
      await Promise.all([this.#writer.stop(), ...[...this.#runs.values()].map(async run => { await run.ended })])
      stopListening()
    }
  }

  #follower (changed: Follower['changed']): Follower {
    this.#unloaded++
    return {
      changed,
      loaded: rows => {
        for (const [name, row] of rows) changed(name, row)
        this.#unloaded--
        this.#respread()
      }
    }
  }

  #onPlacement (name: string, placement: Placement | undefined): void {
    if (placement?.state === 'ready') this.#placements.set(name, placement)
    else this.#placements.delete(name)
    this.#consider(name)
  }

  #onRecord (peer: string, record: NodeRecord | undefined): void {
    if (record?.draining === true) this.#draining.add(peer)
    else this.#draining.delete(peer)
    this.#respread()
  }

  #onOwnRow (key: string, row: Versioned<Holder> | undefined): void {
    if (key.startsWith(OFFERS)) {
      this.#offers[row === undefined ? 'delete' : 'add'](key.slice(OFFERS.length))
      this.#respread()
    } else if (key.startsWith(CLAIMS)) {
      const name = key.slice(CLAIMS.length)
      if (row === undefined) this.#claims.delete(name)
      else this.#claims.set(name, row)
      this.#consider(name)
    }
  }

  #respread (): void {
    if (this.#unloaded > 0) return
    const peers = [...this.#offers].filter(peer => !this.#draining.has(peer)).sort()
    if (peers.join() === this.#peers) return
    this.#peers = peers.join()
    this.#nodeOf = spread(this.init.work, peers)
    for (const name of new Set([...this.#placements.keys(), ...this.#claims.keys()])) this.#consider(name)
  }

  /** Returns the placement of a name, if this node should run it. */
  #wanted (name: string): Placement | undefined {
    return this.#nodeOf(name) === this.init.ports.self ? this.#placements.get(name) : undefined
  }

  #ownClaim (name: string): Versioned<Holder> | undefined {
    const claim = this.#claims.get(name)
    return claim?.value.peer === this.init.ports.self && claim.value.lease === this.lease.id ? claim : undefined
  }

  /** Takes the next step for a name. Called whenever anything about it has changed. */
  #consider (name: string): void {
    if (this.#peers === undefined || this.lease.signal.aborted || this.#isOver) return
    const [wanted, claim, run] = [this.#wanted(name), this.#ownClaim(name), this.#runs.get(name)]
    if (run !== undefined) {
      if (claim === undefined) run.cutOff(new ClosedError(`This node has lost its claim on "${name}"`))
      else if (wanted?.id !== run.clusterId) run.stop(new ClosedError(this.#whyEnded(run)))
    } else if (claim !== undefined && wanted !== undefined && !this.#givenUp.has(claim)) this.#start(name, wanted)
    else if (claim !== undefined || (wanted !== undefined && !this.#claims.has(name))) {
      if (claim !== undefined) this.#givenUp.add(claim)
      this.#pending.add(name)
      this.#writer.kick()
    }
  }

  #whyEnded ({ name, clusterId }: Run): string {
    const id = this.#placements.get(name)?.id
    if (id === clusterId) return `The work for "${name}" moves to another node`
    return id === undefined ? `The namespace "${name}" is being deleted or replaced` : `The name "${name}" has another group now`
  }

  #start (name: string, { id, nodes }: Placement): void {
    const location = { id: id as string, nodes }
    const open = (): Client => this.init.handles.clientAt(name, { ...location, nodes: this.#placements.get(name)?.nodes ?? nodes })
    const run = new Run(this.init, name, location.id, open)
    this.#runs.set(name, run)
    void run.ended.then(() => {
      this.#runs.delete(name)
      this.#consider(name)
    })
  }

  async #writeClaims (signal: AbortSignal): Promise<number> {
    while (this.#pending.size > 0) {
      const names: string[] = []
      for (const name of this.#pending) if (names.push(name) === WRITES) break
      const results = await Promise.allSettled(names.map(async name => {
        this.#pending.delete(name)
        await this.#writeClaim(name, signal).catch((error: unknown) => {
          this.#pending.add(name)
          throw error
        })
      }))
      for (const result of results) if (result.status === 'rejected') throw result.reason
    }
    return Infinity
  }

  /** The outcome does not matter here. Whichever write wins, the watch reports it. */
  async #writeClaim (name: string, signal: AbortSignal): Promise<void> {
    const { kv } = this.init.directory
    const [key, claim] = [this.#prefix + CLAIMS + name, this.#ownClaim(name)]
    if (claim !== undefined && this.#givenUp.has(claim)) {
      await kv.txn({ compare: [unchanged(key, claim)], then: [{ type: 'delete', key }] }, { signal })
    } else if (!this.#claims.has(name) && this.#wanted(name) !== undefined) {
      const set = { type: 'set', key, value: this.#holder, lease: this.lease.id } as const
      await kv.txn({ compare: [unchanged(key, undefined)], then: [set] }, { signal })
    }
  }
}
