import type { Clock } from '../../base/async/clock.js'

/** A shorter readiness may still be part of the program's start. */
const LASTING_MS = 60_000

/** Remembers what the probes of a node have found, and warns once if a `join` takes a serving node out of service. */
export class ReadinessRecord {
  /** Whether a probe has found the node ready since its start. */
  wasReady = false
  /** The time since which all probes have found it ready. */
  #readySince: number | undefined
  #hasWarned = false

  constructor (private readonly clock: Pick<Clock, 'now'>, private readonly warn: (message: string) => void) {}

  /** Read it before a `join`, because probes fail during that. */
  get hasLasted (): boolean { return this.clock.now() - (this.#readySince ?? Infinity) >= LASTING_MS }

  noteProbe (isReady: boolean): void {
    this.wasReady ||= isReady
    this.#readySince = isReady ? this.#readySince ?? this.clock.now() : undefined
  }

  /** Call it after a `join` without `optional` that has ended a lasting readiness. */
  warnOfJoin (namespace: string): void {
    if (this.#hasWarned) return
    this.#hasWarned = true
    this.warn(`This node was ready, but is not while it joins ${namespace}. If all replicas join at once, none of them gets requests. ` +
      'Join namespaces with optional: true while the program serves')
  }

  reset (): void {
    this.wasReady = false
    this.#readySince = undefined
  }
}
