import type { Mesh } from './mesh.js'
import type { SimNode } from './sim-node.js'

/** Time from the start of a process until its places on relays are reserved, in ms. */
const RESERVE_MS = 300

/**
 * The nodes that can dial but cannot be dialed, and the relays that connect them. A path between two homes needs a running relay that
 * both reach. It breaks when that relay dies, even if another one can take over.
 */
export class Routers {
  readonly homes = new Set<SimNode>()
  /** Nodes whose next process is a relay. */
  readonly relays = new Set<SimNode>()
  /** The relays at which each home has a place, the oldest first. */
  private readonly places = new Map<SimNode, SimNode[]>()
  private readonly running = new Set<SimNode>()

  constructor (private readonly mesh: Mesh) {}

  hasPath (a: SimNode, b: SimNode): boolean { return !this.areHomes(a, b) || this.relayOf(a, b) !== undefined }

  /** Returns the relay that carries the connection of two nodes. Undefined if they need none, or have none. */
  relayOf (a: SimNode, b: SimNode): SimNode | undefined {
    if (!this.areHomes(a, b)) return undefined
    const [first, second] = a.index < b.index ? [a, b] : [b, a]
    return this.placesOf(first).find(relay => this.placesOf(second).includes(relay))
  }

  placesOf (node: SimNode): readonly SimNode[] { return this.places.get(node) ?? [] }

  /** Returns whether two nodes would still have a path after the death of others. */
  survives (a: SimNode, b: SimNode, dead: readonly SimNode[]): boolean {
    return !this.areHomes(a, b) || this.placesOf(a).some(relay => !dead.includes(relay) && this.placesOf(b).includes(relay))
  }

  started (node: SimNode): void { if (this.relays.has(node)) this.running.add(node) }

  /** Call it when two nodes have a connection. A home then reserves a place if the other one is a relay. */
  connected (a: SimNode, b: SimNode): void {
    const [home, relay] = this.homes.has(a) ? [a, b] : [b, a]
    if (!this.homes.has(home) || !this.running.has(relay)) return
    home.life?.after(RESERVE_MS, () => {
      if (!this.running.has(relay) || !this.mesh.reachable(home, relay) || this.placesOf(home).includes(relay)) return
      this.places.set(home, [...this.placesOf(home), relay])
      home.shared.health?.onConnection()
      for (const other of this.homes) if (other !== home && this.relayOf(home, other) === relay) this.mesh.refresh(home, other)
    })
  }

  died (node: SimNode): void {
    this.places.delete(node)
    if (!this.running.delete(node)) return
    const homes = [...this.homes]
    const carried = homes.flatMap((a, i) => homes.slice(i + 1).filter(b => this.relayOf(a, b) === node).map(b => [a, b] as const))
    for (const home of homes) {
      this.places.set(home, this.placesOf(home).filter(relay => relay !== node))
      home.life?.deliver(() => { home.shared.health?.onConnection() })
    }
    for (const [a, b] of carried) this.mesh.reset(a, b)
  }

  private areHomes (a: SimNode, b: SimNode): boolean { return a !== b && this.homes.has(a) && this.homes.has(b) }
}
