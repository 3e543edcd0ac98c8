import * as fc from 'fast-check'
import type { Election, Leadership, Lease, Lock, Session } from '../../../src/index.js'
import type { Handle, World } from '../support/world.js'

export const PROGRAMS = 3
export const DEFAULT_TTL = 10_000
/** A call that waits for nobody has reached the group after this many ms, and a change has reached its watchers. */
export const SETTLE_MS = 100

export const program = fc.nat(PROGRAMS - 1)
export const ttl = fc.constantFrom(1_000, 3_000)
/** Chooses one of the things that the ledger has. */
export const choice = fc.nat(1_000)
export const chosen = <T>(all: readonly T[], index: number): T => all[index % all.length]

/** A lock, a semaphore or an election. */
export interface Place { readonly kind: 'lock' | 'semaphore' | 'election', readonly name: string, readonly permits: number }

/** A call that may wait, and the means to give it up. */
export interface Call { readonly abort: AbortController, isOver: boolean }

export interface Holder {
  readonly place: Place
  readonly held: Lock | Leadership
  readonly ttl: number
  readonly release: () => Promise<void>
  /** Number of the call that has waited for this turn. Undefined if it may have lost its place in between. */
  readonly arrival: number | undefined
  /** The value of a leader. */
  value: string
  isRevoked?: boolean
}

/** A lease or a session with one key. `own` is absent if the ledger renews it by itself. */
export interface Leased {
  readonly id: number
  readonly key: string
  readonly ttl: number
  readonly own?: Lease | Session
  /** When the last successful renewal was sent. */
  renewedAt: number
  isEnded?: boolean
}

export class Ledger {
  readonly calls: Call[] = []
  /** In the order in which they have begun. */
  readonly holders: Holder[] = []
  /** The leaderships that end when their handler returns. */
  readonly leading = new Set<object>()
  leased: Leased[] = []
  readonly observers: Array<{ readonly call: Call, readonly tokens: Array<number | undefined> }> = []
  /** The keys that calls have shown, and that the program has not written itself. */
  readonly shown: Uint8Array[] = []
  /** Whether the gate is closed, and how often it was opened. */
  gate = { isClosed: false, openings: 0 }
  readonly gateWaits: Call[] = []
  /** Counts of the participants of the double barrier. `gone` have called `leave`, or have failed. */
  rounds = { called: 0, entered: 0, gone: 0, left: 0 }
  inside: Array<() => void> = []
  /** Sum of the increments of sessions that have succeeded, and of those whose outcome is unknown. */
  counter = { certain: 0, unknown: 0 }
  /** Counts the beginnings and the ends of faults. So it is odd during one. */
  faults = 0
  lastFaultAt = -Infinity
  /** Counts the revocations of leases by their ids. */
  revocations = 0
  backup?: { readonly pieces: Uint8Array[], readonly isGateClosed: boolean, readonly counter: Ledger['counter'] }

  constructor (readonly world: World) {}

  get now (): number { return this.world.clock.now() }

  election (handle: Handle): Election { return handle.election('printer') }

  /** Returns the holders that have no reason to stop their work. */
  live (place?: Place): Holder[] {
    return this.holders.filter(each => (place ?? each.place) === each.place && !each.held.signal.aborted && each.isRevoked !== true)
  }

  /** Returns a function that says whether nothing has disturbed the group or a lease since now. */
  calm (): () => boolean {
    const { faults, revocations } = this
    return () => faults % 2 === 0 && faults === this.faults && revocations === this.revocations
  }

  /** Starts a call without waiting for it. It may fail only if it is given up, if a fault meets it, or as `expects` says. */
  start (what: string, run: (signal: AbortSignal) => Promise<unknown>, expects?: (error: Error) => boolean): Call {
    const call: Call = { abort: new AbortController(), isOver: false }
    const isCalm = this.calm()
    this.calls.push(call)
    void run(call.abort.signal).catch((error: Error) => {
      const isExplained = call.abort.signal.aborted || (error instanceof this.world.raftmesh.RaftMeshError && !isCalm())
      this.world.check('nothing vanishes', isExplained || expects?.(error) === true, `${what} has failed without a cause: ${error.stack}`)
    }).finally(() => { call.isOver = true })
    return call
  }

  async fault (run: () => Promise<unknown>): Promise<void> {
    this.faults++
    await run()
    this.faults++
    this.lastFaultAt = this.now
  }

  /** Records that a holder begins. */
  begin (holder: Holder): void {
    const { place, held, arrival } = holder
    const { world } = this
    const others = this.live(place)
    world.check(place.permits === 1 ? 'one holder' : 'limit', held.signal.aborted || others.length < place.permits,
      `token ${held.token} holds the ${place.kind} beside ${others.map(other => other.held.token).join()}`)
    for (const earlier of place.permits === 1 ? this.holders.filter(each => each.place === place && each.isRevoked !== true) : []) {
      world.check('order', earlier.held.token < held.token, `token ${held.token} holds the ${place.kind} after ${earlier.held.token}`)
      world.check('order', (earlier.arrival ?? -Infinity) < (arrival ?? Infinity), `call ${earlier.arrival} has passed call ${arrival}`)
    }
    this.holders.push(holder)
    this.shown.push(held.key)
  }
}
