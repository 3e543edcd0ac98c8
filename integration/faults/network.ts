import type { Namespace } from './namespace.js'
import type { Shape } from './plan.js'

/** Ends a fault. Other faults that overlap with it continue. A second call does nothing. */
export type Mend = () => Promise<void>

/** Place of a node or a client on the network. */
export interface Place {
  /** The address to dial from. */
  readonly localAddress?: string
  /** Unix socket of a node. A killed process leaves it, and the next one needs it to be deleted. */
  readonly socket?: string
  /** Program that runs Node at this place. Undefined if every process can be there. */
  readonly execPath?: string
}

export interface NodePlace extends Place {
  /** Multiaddr to listen on. */
  readonly listen: string
  /** Multiaddr that others dial. */
  readonly announce: string
  /** The namespace that `execPath` enters, where a test can mount a disk. */
  readonly namespace?: Namespace
}

export interface Way { readonly from: string, readonly to: string }

/** Effects on all packets that a node sends or receives. The delay is for one direction, so a round trip takes two. */
export interface Trouble {
  readonly delayMs?: number
  /** Fraction of lost packets, from 0 to 1. */
  readonly loss?: number
  /** Fraction of packets that are not delayed, and so overtake the others. */
  readonly overtaking?: number
  readonly kbit?: number
}

/** The network between nodes and clients, with its faults. */
export interface Network extends AsyncDisposable {
  readonly name: 'proxy' | 'namespaces'
  /** Partitions that this network supports on this machine. */
  readonly shapes: readonly Shape[]
  node (name: string): Promise<NodePlace>
  client (name: string): Promise<Place>
  /** Stops all data in these directions. The cuts start at about the same time, because the group could elect a leader in between. */
  cut (ways: readonly Way[]): Promise<Mend>
  trouble (name: string, trouble: Trouble): Promise<Mend>
  /** Disconnects a node or client from all others. */
  unplug (name: string): Promise<Mend>
  /** Resets every TCP connection between one node and the others. Resolves with their number. */
  reset (name: string, others: readonly string[]): Promise<number>
}

export function mendOnce (mend: () => void | Promise<void>): Mend {
  let mended: Promise<void> | undefined
  return async () => { await (mended ??= (async () => { await mend() })()) }
}

/** Counts overlapping faults, so that the first one can start the effect and the last one can end it. */
export class Overlaps {
  readonly #counts = new Map<string, number>()

  isFirst (key: string): boolean { return this.#add(key, 1) === 1 }
  wasLast (key: string): boolean { return this.#add(key, -1) === 0 }

  #add (key: string, change: 1 | -1): number {
    const count = (this.#counts.get(key) ?? 0) + change
    this.#counts.set(key, count)
    return count
  }
}
