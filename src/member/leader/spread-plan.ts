/**
 * Which leaders move so that they are spread evenly over the nodes. A move only goes from a node to one that leads at least two groups
 * fewer. So each move makes the distribution more even, and moves can never go round in circles, whichever nodes act at the same time.
 */

/** A group that this node leads, and the peers that could lead it instead. */
export interface Movable<G> { readonly group: G, readonly nextLeaders: readonly string[] }

/** The leadership of `group` goes to the peer `to`. */
export interface Move<G> { readonly group: G, readonly to: string }

/** Smallest difference between two nodes at which a leader moves. */
const MIN_DIFFERENCE = 2

/** Returns whether a peer leads so many groups fewer that moves may be worthwhile. A quick check before {@link planMoves}. */
export function isUneven (leads: number, loads: ReadonlyMap<string, number>): boolean {
  return [...loads.values()].some(load => leads - load >= MIN_DIFFERENCE)
}

/**
 * Returns the moves after which this node leads at most one group more than any peer that could take another one of them. Each move goes to
 * the peer that leads least then. Groups that come first in the list move first.
 *
 * `leads`: number of groups that this node leads, with those that cannot move. `loads`: the same number for each peer. A peer without one
 * gets nothing.
 */
export function planMoves<G> (leads: number, groups: ReadonlyArray<Movable<G>>, loads: ReadonlyMap<string, number>): Array<Move<G>> {
  /** Groups that each peer could lead. The next one to hand over is at the end. */
  const offers = new Map<string, G[]>()
  for (const { group, nextLeaders } of groups.toReversed()) {
    for (const peer of nextLeaders) {
      const offer = offers.get(peer)
      if (offer !== undefined) offer.push(group)
      else if (loads.has(peer)) offers.set(peer, [group])
    }
  }
  const counts = new Map(loads)
  const moved = new Set<G>()
  const moves: Array<Move<G>> = []
  for (let left = leads; ; left--) {
    let to: string | undefined
    let least = left - MIN_DIFFERENCE + 1
    for (const [peer, offer] of offers) {
      while (offer.length > 0 && moved.has(offer[offer.length - 1])) offer.pop()
      const count = counts.get(peer) as number
      if (offer.length === 0 || count >= least) continue
      to = peer
      least = count
    }
    if (to === undefined) return moves
    const group = offers.get(to)?.pop() as G
    moved.add(group)
    moves.push({ group, to })
    counts.set(to, least + 1)
  }
}

/**
 * Returns how many of the `offered` groups a node takes from a peer. The peer's plan may be outdated, because another peer may have handed
 * over groups since. So the receiver decides, with both numbers as they are now.
 */
export function acceptedMoves (offered: number, peerLeads: number, ownLeads: number): number {
  return Math.max(0, Math.min(offered, Math.floor((peerLeads - ownLeads) / MIN_DIFFERENCE)))
}
