/** Measures the planner of pools alone, without nodes: the time and memory of one plan, and the number of plans until the pool is at rest. */
import { plan } from '../../src/addons/pool/planner.js'
import { collectGarbage } from '../../test/support/collect-garbage.js'
import { figure, ms, table } from '../../test/support/table.js'
import type { PlannedNamespace, PlannedNode } from '../../src/addons/pool/planner.js'

export interface PlannerSizes { readonly nodes: number, readonly namespaces: number }

export interface PlannerResult {
  readonly event: string
  /** Time of the first plan, in ms. */
  readonly ms: number
  /** Bytes by which the first plan grows the heap, with the garbage that it leaves. */
  readonly memory: number
  /** Number of moves in the first plan. */
  readonly firstMoves: number
  /** Number of plans with moves, if each move ends before the next plan, and the sum of their moves. Absent if only one plan was made. */
  readonly untilRest?: { readonly rounds: number, readonly moves: number }
}

export const PLANNER_SIZES: PlannerSizes = { nodes: 1_000, namespaces: 1_000_000 }
const ZONES = 3
const MOVES_PER_NODE = 8

const nodeAt = (i: number): PlannedNode =>
  ({ peer: `12D3KooW${String(i).padStart(44, '0')}`, zone: `zone-${i % ZONES}`, state: 'up', draining: false })

/** Returns an even pool with one copy of each namespace in each zone. A node shares namespaces with many others. */
function evenPool (nodes: readonly PlannedNode[], count: number): PlannedNamespace[] {
  const zones = Array.from({ length: ZONES }, (_, zone) => nodes.filter((_, i) => i % ZONES === zone))
  return Array.from({ length: count }, (_, i) => {
    const peers = zones.map((zone, z) => zone[(i + z * Math.floor(i / zone.length)) % zone.length].peer)
    return { name: String(i), nodes: peers, leaving: [], arriving: [] }
  })
}

function measureEvent (event: string, nodes: readonly PlannedNode[], before: readonly PlannedNamespace[], toRest: boolean): PlannerResult {
  const namespaces = [...before]
  const input = { nodes, namespaces, replicas: ZONES, movesPerNode: MOVES_PER_NODE }
  collectGarbage()
  const [heap, began] = [process.memoryUsage().heapUsed, performance.now()]
  let { moves } = plan(input)
  const first = { event, ms: performance.now() - began, memory: process.memoryUsage().heapUsed - heap, firstMoves: moves.length }
  if (!toRest) return first
  const untilRest = { rounds: 0, moves: 0 }
  for (; moves.length > 0; { moves } = plan(input)) {
    untilRest.rounds++
    untilRest.moves += moves.length
    for (const { name, from, to } of moves) {
      const namespace = namespaces[Number(name)]
      namespaces[Number(name)] = { ...namespace, nodes: namespace.nodes.map(peer => peer === from ? to : peer) }
    }
  }
  return { ...first, untilRest }
}

export function measurePlanner (sizes: PlannerSizes): PlannerResult[] {
  const nodes = Array.from({ length: sizes.nodes }, (_, i) => nodeAt(i))
  const namespaces = evenPool(nodes, sizes.namespaces)
  return [
    measureEvent('nothing', nodes, namespaces, true),
    measureEvent('a node is lost', nodes.with(0, { ...nodes[0], state: 'lost' }), namespaces, true),
    measureEvent('a node is drained', nodes.with(0, { ...nodes[0], draining: true }), namespaces, true),
    // These two need hundreds of plans.
    measureEvent('a node is added', [...nodes, nodeAt(nodes.length)], namespaces, false),
    measureEvent('a zone is lost', nodes.map((node, i) => i % ZONES === 1 ? { ...node, state: 'lost' } : node), namespaces, false)
  ]
}

export function plannerTable (results: readonly PlannerResult[]): string {
  return table(['what has happened', 'one plan', 'its memory', 'its moves', 'plans until rest', 'all moves'], results.map(result => {
    const rest = result.untilRest === undefined ? ['–', '–'] : [result.untilRest.rounds, result.untilRest.moves].map(figure)
    return [result.event, ms(result.ms), `${figure(result.memory / 1e6)} MB`, figure(result.firstMoves), ...rest]
  }))
}
