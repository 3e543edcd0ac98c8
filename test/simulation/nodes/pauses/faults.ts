import type { Stage } from './stage.js'
import type { SimNode } from '../sim-node.js'

/** The members before the fault. `caller` is the follower on which the program runs. */
export interface Roles { readonly leader: SimNode, readonly caller: SimNode, readonly other: SimNode }

export interface Fault {
  /** Runs before the clients are opened. */
  readonly prepare?: (stage: Stage, roles: Roles) => void
  /** Time in ms for which the callers have no network. They may pause for that much longer. */
  readonly gapMs?: number
  readonly strike: (stage: Stage, roles: Roles) => void
}

/** Only a cut ends a simulated link. A real one ends by the silence of a frozen peer too. */
function freeze (stage: Stage, node: SimNode): void {
  node.alive.pause()
  stage.cut(node, stage.world.nodes.filter(({ isClient }) => !isClient))
}

/** The clients never reach the leader, and use the member that `end` then ends. */
function whileForwarding (end: (stage: Stage, node: SimNode) => void): Fault {
  return {
    prepare: (stage, { leader, caller }) => { for (const node of [leader, caller]) stage.cut(node, stage.outsiders) },
    strike: (stage, { caller, other }) => {
      for (const node of stage.outsiders) {
        stage.world.mesh.healWay(node, caller)
        stage.world.mesh.healWay(caller, node)
      }
      end(stage, other)
    }
  }
}

export const faults: Record<string, Fault> = {
  'the leader is killed': { strike: (_, { leader }) => { leader.crash() } },
  'the leader freezes': { strike: (stage, { leader }) => { freeze(stage, leader) } },
  'the leader is cut off from the members': { strike: (stage, { leader }) => { stage.cut(leader, stage.members) } },
  'the leader is cut off from the clients': { strike: (stage, { leader }) => { stage.cut(leader, stage.outsiders) } },
  'the leader cannot send': { strike: (stage, { leader }) => { stage.drop([leader], stage.world.nodes) } },
  'the leader cannot receive': { strike: (stage, { leader }) => { stage.drop(stage.world.nodes, [leader]) } },
  'the leader cannot send to the callers': { strike: (stage, { leader, caller }) => { stage.drop([leader], [caller, ...stage.outsiders]) } },
  'the disk of the leader stalls': { strike: (_, { leader }) => { leader.disk.stall(600_000) } },
  'a follower freezes': { strike: (stage, { other }) => { freeze(stage, other) } },
  'a follower is cut off from the members': { strike: (stage, { other }) => { stage.cut(other, stage.members) } },
  'a member is killed while it forwards': whileForwarding((_, node) => { node.crash() }),
  'a member freezes while it forwards': whileForwarding(freeze)
}

const GAP_MS = 2_000

function moving (choose: (stage: Stage, roles: Roles) => readonly SimNode[], gapMs: number): Fault {
  return { gapMs, strike: (stage, roles) => { for (const node of choose(stage, roles)) stage.sockets.move(node, gapMs) } }
}

/** The faults that need a stage with sockets. */
export const moves: Record<string, Fault> = {
  'the addresses of the clients change': moving(stage => stage.outsiders, GAP_MS),
  'the addresses of the clients change without a gap': moving(stage => stage.outsiders, 0),
  'the address of the calling member changes': moving((_, { caller }) => [caller], GAP_MS),
  'the address of another follower changes': { ...moving((_, { other }) => [other], GAP_MS), gapMs: 0 },
  'the address of the leader changes': { ...moving((_, { leader }) => [leader], GAP_MS), gapMs: 0 }
}
