import type { SimNode } from '../sim-node.js'

/** A write or a deletion that was acknowledged. Times are in simulated ms. */
export interface Write {
  readonly key: string
  readonly isDeletion: boolean
  readonly revision: number
  readonly startedAt: number
  readonly endedAt: number
  /** Cluster id of the group that has acknowledged it. */
  readonly group: string
}

/** A node has changed its group, and nobody has told it to. */
export interface Move {
  readonly node: SimNode
  readonly from: string
  readonly to: string
  /** The last time at which it followed a leader of the old group, and the highest revision that it had there. */
  readonly servedAt: number
  readonly revision: number
}

export interface RecoveryRecord { readonly from: string, readonly to: string, readonly at: number }

/** Time between two looks at the nodes, in ms. */
export const LOOK_MS = 500

/** Records what callers were told, what the operator did, and what the nodes showed. Groups are named by their cluster ids. */
export class History {
  acknowledged = 0
  /** The writes that the promises still cover, by the group that must have them. */
  owed = new Map<string, Write[]>()
  /** The moves since the last meeting. */
  moves: Move[] = []
  readonly recoveries: RecoveryRecord[] = []
  readonly allMoves: Move[] = []
  private readonly writes: Write[] = []
  /** The looks at which a group had a leader that reached a majority. */
  private readonly led = new Map<string, number[]>()
  private readonly places = new Map<SimNode, { group: string, servedAt: number, revision: number }>()

  written (write: Write): void {
    this.acknowledged++
    this.writes.push(write)
    const others = (this.owed.get(write.group) ?? []).filter(({ key }) => key !== write.key)
    this.owed.set(write.group, [...others, write])
  }

  /** A deletion has begun, so the key may be there or not. */
  deleting (key: string): void {
    for (const [group, writes] of this.owed) this.owed.set(group, writes.filter(write => write.key !== key))
  }

  sawLeader (group: string, now: number): void {
    const looks = this.led.get(group) ?? []
    if (looks.at(-1) !== now) looks.push(now)
    this.led.set(group, looks)
  }

  /** The operator has put a node into a group. */
  placed (node: SimNode, group: string): void {
    if (this.places.get(node)?.group !== group) this.places.set(node, { group, servedAt: -Infinity, revision: 0 })
  }

  /** `served`: the time and its revision, if it follows a leader. */
  sawNode (node: SimNode, group: string, served?: { servedAt: number, revision: number }): void {
    const before = this.places.get(node)
    if (before !== undefined && before.group !== group) {
      const move = { node, from: before.group, to: group, servedAt: before.servedAt, revision: before.revision }
      this.moves.push(move)
      this.allMoves.push(move)
    }
    this.placed(node, group)
    if (served !== undefined) this.places.set(node, { group, ...served })
  }

  groupOf (node: SimNode): string | undefined { return this.places.get(node)?.group }

  /** Returns for how long a group had a leader between two times. */
  ledMs (group: string, from: number, to: number): number {
    return (this.led.get(group) ?? []).filter(at => at > from && at <= to).length * LOOK_MS
  }

  /** Returns whether a group has acknowledged a write that began and ended between two times. */
  hasWritten (group: string, from: number, to = Infinity): boolean {
    return this.writes.some(write => write.group === group && write.startedAt > from && write.endedAt <= to)
  }

  /** Returns the last recovery of the group `from` that has led to the group `to`, also through further recoveries and merges. */
  recoveryBetween (from: string, to: string): RecoveryRecord | undefined {
    const steps = [...this.recoveries, ...this.allMoves].filter(step => step.from !== from)
    return this.recoveries.findLast(recovery => {
      const reached = new Set([recovery.to])
      for (const group of reached) for (const step of steps) if (step.from === group) reached.add(step.to)
      return recovery.from === from && reached.has(to)
    })
  }
}

export const short = (clusterId: string | undefined): string => clusterId?.slice(0, 6) ?? 'no group'
