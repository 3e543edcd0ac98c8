/**
 * Decides where the copies of a pool's namespaces belong. The same input always gives the same plan.
 *
 * Plans cannot oscillate. Each move takes a copy off a node that must give it up, or spreads a namespace over more zones, or narrows the
 * gap between two nodes without making the spread worse. A node that has given up copies for lack of space asks to be avoided, so the
 * balance does not bring them back.
 */
import { byLoad, countInZone, isFreeOf, isShort, takesCopies, Targets } from './planned-load.js'
import type { Choice, LoadedNode, PlannedNamespace, PlannedNode } from './planned-load.js'

export type { PlannedNamespace, PlannedNode }

export interface Move {
  readonly name: string
  /** Undefined if the namespace gets one copy more. */
  readonly from: string | undefined
  readonly to: string
  readonly why: 'repair' | 'drain' | 'space' | 'zone' | 'balance'
}

export interface PlanInput {
  /** A peer that is not listed counts as lost. */
  readonly nodes: readonly PlannedNode[]
  readonly namespaces: Iterable<PlannedNamespace>
  readonly replicas: number
  /** Maximum number of moves to one node at a time, including those under way. */
  readonly movesPerNode: number
}

export interface Plan {
  /** The most urgent first, and at most one for each namespace. */
  readonly moves: Move[]
  /** Sentences for an operator. */
  readonly alarms: string[]
}

export interface PlaceInput {
  readonly nodes: ReadonlyArray<PlannedNode & { readonly copies: number }>
  readonly replicas: number
  readonly random: () => number
}

/** Returns the nodes for a new namespace, by zone and then by load. Returns fewer than `replicas` if no more nodes take copies. */
export function place ({ nodes, replicas, random }: PlaceInput): string[] {
  const left = nodes.filter(takesCopies).map(node => ({ ...node, lot: random() }))
  const chosen: PlannedNode[] = []
  while (chosen.length < replicas && left.length > 0) {
    left.sort((a, b) => Number(a.avoided === true) - Number(b.avoided === true) ||
      countInZone(chosen, a.zone) - countInZone(chosen, b.zone) || a.copies - b.copies || a.lot - b.lot)
    chosen.push(...left.splice(0, 1))
  }
  return chosen.map(({ peer }) => peer)
}

/** Returns the moves to begin now: repairs, then drains, then relief for short disks, then the spread over zones, then the balance. */
export function plan (input: PlanInput): Plan {
  const survey = new Survey(input)
  const nodes = [...survey.nodes.values()]
  // A node that was lost long ago, and whose copies have been replaced, says nothing about the pool's health.
  const absent = nodes.filter(node => node.state !== 'up' && node.copies > 0).length
  const total = absent + nodes.filter(node => node.state === 'up').length
  const isOutage = absent > 1 && absent * 3 > total

  const planning = new Planning(survey, new Targets(nodes, isOutage ? Math.min(1, input.movesPerNode) : input.movesPerNode))
  const unrepaired = planning.replace(survey.repairs.sort((a, b) => a.live - b.live), 'repair')
  const undrained = planning.replace(survey.drains, 'drain')
  const unrelieved = planning.relieve()
  if (!isOutage) {
    planning.spread()
    planning.balance()
  }

  const remedy = nodes.some(({ trouble }) => trouble !== undefined) ? 'Mend the disks, start the nodes' : 'Start the nodes'
  const alarms = [
    ...alarm(survey.withoutMajority, 'No majority of copies is up', `The pool cannot repair that. ${remedy}. ${LAST_RESORT}`),
    ...isOutage ? [`${absent} of ${total} nodes are down or lost. The pool repairs slowly and does not balance. Check the network.`] : [],
    ...alarm(unrepaired, 'No node can take a missing copy', `Add a node to the pool${nodes.some(isShort) ? ', or free disk space' : ''}.`),
    ...alarm(undrained, 'No node can take the copy of a draining node', 'Add a node to the pool, or cancel the drain.'),
    ...alarm(unrelieved.names, 'Copies wait on a disk that is short of space', avoidanceAdvice(unrelieved.avoided))
  ]
  return { moves: planning.moves, alarms }
}

const NAMES_IN_ALARM = 3
/** Number of copies that a node which is short of space gives up at a time. The next one may end the shortage. */
const RELIEFS_PER_NODE = 2
const LAST_RESORT = 'If they are lost for good, "raftmesh pool recover" continues from a copy, and "raftmesh pool restore" from a backup.'

/** Returns the sentence for some namespaces with the same trouble, or none if there are none. */
export function alarm (names: readonly string[], what: string, advice: string): string[] {
  if (names.length === 0) return []
  return [`${what} for ${names.length} ${names.length === 1 ? 'namespace' : 'namespaces'} (${examplesOf(names)}). ${advice}`]
}

const examplesOf = (names: readonly string[]): string =>
  names.slice(0, NAMES_IN_ALARM).map(name => `"${name}"`).join(', ') + (names.length > NAMES_IN_ALARM ? ', …' : '')

const avoidanceAdvice = (avoided: readonly PlannedNode[]): string =>
  `Only avoided nodes could take them (${examplesOf(avoided.map(({ peer, name = peer }) => name).sort())}). ` +
  'A node is avoided while it has less than twice its reserve free or a failed copy, and for ten minutes to a day after a shortage or ' +
  'a copy without progress. Wait, add a node with room, or restart an avoided node whose disk is mended.'

/** A copy that needs a new node. */
interface Need {
  readonly namespace: PlannedNamespace
  readonly from: LoadedNode | undefined
  /** Number of the group's voters that are up. */
  readonly live: number
}

/** Reads the namespaces once, counts the load, and sorts them by what they need. */
class Survey {
  readonly nodes = new Map<string, LoadedNode>()
  readonly withoutMajority: string[] = []
  readonly repairs: Need[] = []
  readonly drains: Need[] = []
  /** Copies on nodes that are short of space, but still store. */
  readonly cramped: Array<Need & { readonly from: LoadedNode }> = []
  /** Healthy namespaces with several copies in one zone. */
  readonly crowded: PlannedNamespace[] = []
  /** The healthy namespaces of each node: they have all their copies up, and no move under way. */
  readonly healthy = new Map<LoadedNode, PlannedNamespace[]>()

  constructor ({ nodes, namespaces, replicas }: PlanInput) {
    for (const node of nodes) this.nodes.set(node.peer, unloaded(node))
    for (const node of this.nodes.values()) this.healthy.set(node, [])
    for (const namespace of namespaces) this.#add(namespace, replicas)
  }

  holders ({ nodes }: PlannedNamespace): LoadedNode[] { return nodes.map(peer => this.#node(peer)) }

  #node (peer: string): LoadedNode {
    let node = this.nodes.get(peer)
    if (node === undefined) this.nodes.set(peer, node = unloaded({ peer, zone: undefined, state: 'lost', draining: false }))
    return node
  }

  #add (namespace: PlannedNamespace, replicas: number): void {
    const holders = this.holders(namespace)
    for (const node of holders) node.copies++
    const { failed, stuck } = namespace
    const { voters, live } = this.#votes(namespace, holders)
    if (voters > 0 && live * 2 <= voters) {
      // Its move cannot end, so it must not use up the room of its target.
      this.withoutMajority.push(namespace.name)
      return
    }
    if (namespace.isHeld === true) return
    for (const peer of namespace.leaving) this.#node(peer).departures++
    if (namespace.arriving.length > 0) {
      const arriving = namespace.arriving.map(peer => this.#node(peer))
      for (const node of arriving) node.arrivals++
      const from = arriving.find(node => node.state !== 'up' || isShort(node) || stuck?.includes(node.peer) === true)
      // A namespace without voters is still being created, and has no group that could move.
      if (from !== undefined && voters > 0) this.repairs.push({ namespace, from, live })
      return
    }
    if (voters === 0) return
    const lost = holders.find(node => node.state === 'lost') ??
      holders.find(({ peer, trouble }) => trouble === 'full' || (failed?.includes(peer) === true && stuck?.includes(peer) === true))
    const short = holders.find(isShort)
    const draining = holders.find(node => node.draining && node.state === 'down') ?? holders.find(node => node.draining)
    if (lost !== undefined || holders.length < replicas) {
      this.repairs.push({ namespace, from: lost, live })
    } else if (draining !== undefined) {
      this.drains.push({ namespace, from: draining, live })
    } else if (short !== undefined) {
      if (live === voters) this.cramped.push({ namespace, from: short, live })
    } else if (live === voters) {
      if (holders.some(node => countInZone(holders, node.zone) > 1)) this.crowded.push(namespace)
      for (const node of holders) this.healthy.get(node)?.push(namespace)
    }
  }

  /** Counts the group's voters. A leaving node votes until the node that replaces it has arrived. */
  #votes (namespace: PlannedNamespace, holders: readonly LoadedNode[]): { voters: number, live: number } {
    const { arriving } = namespace
    if (arriving.length === 0) return { voters: holders.length, live: countWorking(namespace, holders) }
    const givers = giversOf(namespace).map(peer => this.#node(peer))
    const confirmed = holders.filter(({ peer }) => !arriving.includes(peer))
    return {
      voters: confirmed.length + Math.min(arriving.length, givers.length),
      live: countWorking(namespace, confirmed) + Math.min(arriving.length, countWorking(namespace, givers))
    }
  }
}

/** Returns the leaving nodes that may still vote. */
export const giversOf = ({ leaving, abandoned }: Pick<PlannedNamespace, 'leaving' | 'abandoned'>): readonly string[] =>
  abandoned === undefined ? leaving : leaving.filter(peer => !abandoned.includes(peer))

const unloaded = ({ peer, name, zone, state, draining, trouble, avoided }: PlannedNode): LoadedNode =>
  ({ peer, name, zone, state, draining, trouble, avoided, copies: 0, arrivals: 0, departures: 0 })

/** Returns whether a node's copy stores the entries of its group. On a full disk, only a leader does. */
const works = ({ nodes, failed }: PlannedNamespace, { peer, state, trouble }: PlannedNode): boolean =>
  state === 'up' && trouble !== 'stalled' && (trouble !== 'full' || nodes.length === 1) && failed?.includes(peer) !== true

const countWorking = (namespace: PlannedNamespace, nodes: readonly PlannedNode[]): number =>
  nodes.reduce((count, node) => count + (works(namespace, node) ? 1 : 0), 0)

/** Collects the moves of one plan. */
class Planning {
  readonly moves: Move[] = []
  readonly #moved = new Set<PlannedNamespace>()
  /** For each node, the zones to which none of its namespaces can move. Saves a search for each node of such a zone. */
  readonly #closedZones = new Map<LoadedNode, Set<string | undefined>>()
  /** Whether a move that is more urgent than the balance waits for room. */
  #isBehind = false

  constructor (private readonly survey: Survey, private readonly targets: Targets) {}

  /** Finds new nodes for the copies. Returns the names of the namespaces that no node can take, however long they wait. */
  replace (needs: readonly Need[], why: 'repair' | 'drain'): string[] {
    const stuck: string[] = []
    for (const { namespace, from } of needs) {
      const stay = this.survey.holders(namespace).filter(node => node !== from && node.state !== 'lost' && !node.draining)
      const choice = this.targets.choose(namespace, stay, true)
      const back = choice === undefined ? this.#wayBack(namespace, from) : undefined
      if (choice !== undefined) this.#moveOrWait(namespace, from, choice, why)
      else if (back !== undefined) this.#move(namespace, from, back, why)
      else stuck.push(namespace.name)
    }
    return stuck
  }

  /**
   * Returns a leaving node that can keep its copy, if the target of the move is lost or cannot take it. The move would wait for that target
   * forever. A node that still votes needs no room for this. An earlier target gets another try only if there is no such node.
   */
  #wayBack (namespace: PlannedNamespace, from: LoadedNode | undefined): LoadedNode | undefined {
    if (from === undefined || from.state === 'down' || !namespace.arriving.includes(from.peer)) return undefined
    const fit = (peers: readonly string[]): LoadedNode[] =>
      peers.flatMap(peer => this.survey.nodes.get(peer) ?? []).filter(node => !node.draining && works(namespace, node))
    return fit(giversOf(namespace)).at(-1) ??
      fit(namespace.leaving).find(node => takesCopies(node) && (from.state === 'lost' || !node.avoided))
  }

  /**
   * Moves copies off nodes that are short of space, to nodes with ample room. Returns the namespaces that only avoided nodes could take,
   * and those nodes. Such a copy waits, because it may be the cause of the shortage, and would go back and forth between two nodes.
   */
  relieve (): { names: string[], avoided: LoadedNode[] } {
    const avoided = this.targets.nodes.filter(node => node.avoided === true)
    const waiting: PlannedNamespace[] = []
    for (const { namespace, from } of this.survey.cramped) {
      if (from.departures >= RELIEFS_PER_NODE) continue
      const choice = this.targets.choose(namespace, this.survey.holders(namespace).filter(node => node !== from))
      if (choice !== undefined) this.#moveOrWait(namespace, from, choice, 'space')
      else if (avoided.some(node => isFreeOf(namespace, node))) waiting.push(namespace)
    }
    return { names: waiting.map(({ name }) => name), avoided: avoided.filter(node => waiting.some(each => isFreeOf(each, node))) }
  }

  spread (): void {
    for (const namespace of this.survey.crowded) {
      const holders = this.survey.holders(namespace)
      const [from, ...stay] = holders.toSorted((a, b) => countInZone(holders, b.zone) - countInZone(holders, a.zone) || byLoad(b, a))
      const choice = this.targets.choose(namespace, stay)
      if (choice !== undefined && choice.neighbours < countInZone(stay, from.zone)) this.#moveOrWait(namespace, from, choice, 'zone')
    }
  }

  /** Moves copies from the heaviest node to the lightest, again and again. No other order needs fewer moves. */
  balance (): void {
    // The moves that wait will change the load.
    if (this.#isBehind) return
    const sources = [...this.targets.nodes]
    const takers = this.targets.nodes.filter(({ avoided }) => avoided !== true)
    // The load of the lightest node without room. A copy for a heavier node might have to move again.
    let ceiling = Infinity
    while (takers.length > 0) {
      const [to] = takers.sort(byLoad)
      if (to.copies > ceiling) return
      if (!this.targets.hasRoom(to)) ceiling = to.copies
      else if (this.#fill(to, sources.sort((a, b) => byLoad(b, a)))) continue
      takers.shift()
    }
  }

  /** Moves one copy to the node, from the first of the sources that has one for it. Returns whether it did. */
  #fill (to: LoadedNode, sources: readonly LoadedNode[]): boolean {
    for (const from of sources) {
      if (from.copies - to.copies <= this.targets.tolerance) break
      const namespace = this.#findMovable(from, to)
      if (namespace === undefined) continue
      this.#move(namespace, from, to, 'balance')
      return true
    }
    return false
  }

  #findMovable (from: LoadedNode, to: LoadedNode): PlannedNamespace | undefined {
    const closed = this.#closedZones.get(from) ?? new Set()
    if (closed.has(to.zone)) return undefined
    let isClosed = true
    for (const namespace of this.survey.healthy.get(from) ?? []) {
      if (this.#moved.has(namespace)) continue
      const stay = this.survey.holders(namespace).filter(node => node !== from)
      if (countInZone(stay, to.zone) > countInZone(stay, from.zone)) continue
      if (isFreeOf(namespace, to)) return namespace
      isClosed = false
    }
    if (isClosed) this.#closedZones.set(from, closed.add(to.zone))
    return undefined
  }

  /** A repair or a relief takes any node with room. Other moves wait for a light node, so that the balance need not move the copy again. */
  #moveOrWait (namespace: PlannedNamespace, from: LoadedNode | undefined, { lightest, withRoom }: Choice, why: Move['why']): void {
    if (withRoom !== undefined && (why === 'repair' || why === 'space' || withRoom.copies - lightest.copies < this.targets.tolerance)) {
      this.#move(namespace, from, withRoom, why)
    } else {
      this.#isBehind = true
    }
  }

  #move (namespace: PlannedNamespace, from: LoadedNode | undefined, to: LoadedNode, why: Move['why']): void {
    this.moves.push({ name: namespace.name, from: from?.peer, to: to.peer, why })
    this.#moved.add(namespace)
    this.targets.book(from, to)
  }
}
