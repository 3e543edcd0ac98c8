/** The planner's books: the load of each node while a plan grows, and the choice of a node for a copy. */

import type { Shortage } from '../../base/group-safety.js'

export interface PlannedNode {
  readonly peer: string
  /** Only alarms use it. */
  readonly name?: string | undefined
  /** A node without a zone shares its zone with no other node. */
  readonly zone: string | undefined
  readonly state: 'up' | 'down' | 'lost'
  readonly draining: boolean
  /** Set if the node is up, but its disk has a fault. Such a node takes no copies. */
  readonly trouble?: Shortage | 'stalled' | undefined
  /** The node gets a copy only for a repair, a drain or a new namespace, and only if no other node can take it. */
  readonly avoided?: boolean | undefined
}

export interface PlannedNamespace {
  readonly name: string
  /** The peers that should have a copy. */
  readonly nodes: readonly string[]
  /** The peers that still have a copy to give up. */
  readonly leaving: readonly string[]
  /** The part of `nodes` that the group has not confirmed as voters yet. A move is under way unless it is empty. */
  readonly arriving: readonly string[]
  /** The part of `leaving` that has never voted. */
  readonly abandoned?: readonly string[] | undefined
  /** An adoption needs the copies where they are, so no move may begin. */
  readonly isHeld?: boolean | undefined
  /** The peers whose copy does not work. */
  readonly failed?: readonly string[] | undefined
  /** The peers whose copy has failed or is arriving, and makes no progress. */
  readonly stuck?: readonly string[] | undefined
}

export interface LoadedNode extends PlannedNode {
  /** Number of namespaces that wish a copy here, after the moves planned so far. */
  copies: number
  /** Number of moves to this node, under way or planned. */
  arrivals: number
  /** Number of copies that this node is giving up. */
  departures: number
}

export const takesCopies = (node: PlannedNode): boolean => node.state === 'up' && !node.draining && node.trouble === undefined

export const isShort = ({ trouble }: PlannedNode): boolean => trouble === 'short' || trouble === 'full'

/** Returns how many of the nodes are in the zone. */
export function countInZone (nodes: readonly PlannedNode[], zone: string | undefined): number {
  let count = 0
  if (zone !== undefined) for (const node of nodes) if (node.zone === zone) count++
  return count
}

export const isFreeOf = ({ nodes, leaving }: PlannedNamespace, { peer }: PlannedNode): boolean =>
  !nodes.includes(peer) && !leaving.includes(peer)

/** Orders nodes by load, the lightest first. The peer id decides a tie, so that the order of the input does not. */
export const byLoad = (a: LoadedNode, b: LoadedNode): number => a.copies - b.copies || (a.peer < b.peer ? -1 : 1)

interface Zone {
  /** Both lists are ordered by load. */
  readonly all: LoadedNode[]
  withRoom: LoadedNode[]
}

export interface Choice {
  /** Number of the namespace's other copies in the best zone that could take it. */
  readonly neighbours: number
  /** The lightest node in such a zone. */
  readonly lightest: LoadedNode
  /** The lightest node in such a zone that has room for one more move. */
  readonly withRoom: LoadedNode | undefined
}

/** The nodes that take copies, by zone, so that a choice does not look at each node. */
export class Targets {
  readonly nodes: readonly LoadedNode[]
  /** The largest difference between the copies of two nodes that counts as even: a tenth of the mean, or one. */
  readonly tolerance: number
  readonly #zones = new Map<string | undefined, Zone>()

  constructor (nodes: readonly LoadedNode[], private readonly movesPerNode: number) {
    this.nodes = nodes.filter(takesCopies).sort(byLoad)
    const copies = this.nodes.reduce((sum, node) => sum + node.copies, 0)
    this.tolerance = Math.max(1, Math.floor(copies / Math.max(1, this.nodes.length) / 10))
    for (const node of this.nodes) {
      const zone = this.#zones.get(node.zone) ?? { all: [], withRoom: [] }
      this.#zones.set(node.zone, zone)
      zone.all.push(node)
      if (this.hasRoom(node)) zone.withRoom.push(node)
    }
  }

  hasRoom (node: LoadedNode): boolean { return node.arrivals < this.movesPerNode }

  /** Returns the best nodes for a copy next to those that `stay`, or undefined if no node can take it. `isNeeded`: avoided ones can. */
  choose (namespace: PlannedNamespace, stay: readonly PlannedNode[], isNeeded = false): Choice | undefined {
    return this.#best(stay, node => node.avoided !== true && isFreeOf(namespace, node)) ??
      (isNeeded ? this.#best(stay, node => isFreeOf(namespace, node)) : undefined)
  }

  #best (stay: readonly PlannedNode[], isFree: (node: LoadedNode) => boolean): Choice | undefined {
    let best: Choice | undefined
    for (const [name, zone] of this.#zones) {
      const neighbours = countInZone(stay, name)
      if (best !== undefined && neighbours > best.neighbours) continue
      const lightest = zone.all.find(isFree)
      if (lightest === undefined) continue
      const withRoom = zone.withRoom.find(isFree)
      best = best === undefined || neighbours < best.neighbours
        ? { neighbours, lightest, withRoom }
        : { neighbours, lightest: lighter(lightest, best.lightest), withRoom: lighter(withRoom, best.withRoom) }
    }
    return best
  }

  /** Books a planned move. */
  book (from: LoadedNode | undefined, to: LoadedNode): void {
    to.copies++
    to.arrivals++
    if (from !== undefined) {
      from.copies--
      from.departures++
    }
    for (const node of from === undefined ? [to] : [from, to]) {
      const zone = this.#zones.get(node.zone)
      if (zone !== undefined) zone.withRoom = zone.all.sort(byLoad).filter(each => this.hasRoom(each))
    }
  }
}

function lighter<A extends LoadedNode | undefined> (a: A, b: A): A {
  return a === undefined || (b !== undefined && byLoad(b, a) < 0) ? b : a
}
