import { MINUTE, realNow, SECOND } from '../../integration/support/mesh/clock.js'
import { ENTRY_NODES } from './api.js'
import { Namespace } from './namespace.js'
import { WITHOUT_PINGS } from './pings.js'
import { Placement } from './placement.js'
import type { EventCost, MeshPlan, MeshResult } from './api.js'
import type { Meter } from './meter.js'
import type { CreateNodeOptions } from '../../src/index.js'
import type { Mesh } from '../../integration/support/mesh/mesh.js'
import type { MeshNode } from '../../integration/support/mesh/mesh-node.js'

/** The nodes start within this time, and then the namespaces. Otherwise all their periodic work would fall into the same moment. */
const SPREAD_MS = MINUTE
/** Time after which a namespace that is not complete counts as a fault. */
const FORMING_LIMIT_MS = 5 * MINUTE
const SETTLE_MINUTES = 3
const IDLE_CLIENTS = 2 * ENTRY_NODES
/** Number of new namespaces, and of new clients. */
const SAMPLES = 6
/** Pause before each sample, in which the work of the last one ends. It is odd, so that a sample does not meet the polls of clients. */
const PAUSE_MS = 10.3 * SECOND

/** Builds a mesh, lets it settle, and measures it: idle, with new clients, and with new namespaces. */
export class Scenario {
  readonly #options: CreateNodeOptions
  readonly #entries: MeshNode[] = []
  readonly #nodes: MeshNode[] = []
  readonly #namespaces: Namespace[] = []
  readonly #faults = new Set<string>()
  #clients = 0

  constructor (
    private readonly mesh: Mesh, private readonly meter: Meter, private readonly plan: MeshPlan, private readonly say: (text: string) => void
  ) {
    this.#options = plan.pings ? {} : WITHOUT_PINGS
  }

  async run (): Promise<MeshResult> {
    const { mesh: { clock }, plan, say } = this
    const began = realNow()
    await this.#startNodes()
    const placement = new Placement(this.#entries.map((_, entry) => this.#nodes.filter((_, i) => i % ENTRY_NODES === entry)))
    const groups = plan.kind === 'replicas' ? [this.#nodes] : Array.from({ length: Math.floor(plan.nodes / 2) }, () => placement.next())
    say(`${plan.nodes} nodes run`)
    const start = await this.#form(groups)
    say(`the namespaces have formed in ${(start.ms / SECOND).toFixed(1)} s of test time`)

    await Promise.all(this.#namespaces.map(async namespace => { await this.#attempt(`A write to ${namespace.name}`, namespace.write()) }))
    const clients: MeshNode[] = []
    while (clients.length < IDLE_CLIENTS) clients.push(await this.#addClient())
    await clock.sleep(SETTLE_MINUTES * MINUTE)
    say('the mesh has settled')
    await this.meter.measureIdle(plan.idleMinutes)
    say(`measured ${plan.idleMinutes} idle minutes`)

    const lookUps = await this.#sample('new clients', async () => await this.#measureLookUp())
    const formings = plan.kind === 'replicas' ? [] : await this.#sample('new namespaces', async () => await this.#form([placement.next()]))
    this.#checkGroups()
    return {
      plan,
      namespaces: groups.length,
      start: { ms: start.ms, mesh: start.mesh },
      splits: this.#namespaces.filter(({ hasSplit }) => hasSplit).length,
      pingBytes: this.meter.pingBytes,
      idle: { node: this.meter.idleCost(this.#nodes), client: this.meter.idleCost(clients), entry: this.meter.idleCost(this.#entries) },
      formings,
      lookUps,
      faults: [...this.#faults],
      realSeconds: (realNow() - began) / SECOND
    }
  }

  /** The entry nodes know each other, and host nothing. Each other node knows one of them. */
  async #startNodes (): Promise<void> {
    const { mesh, plan } = this
    for (let i = 0; i < ENTRY_NODES; i++) this.#entries.push(this.meter.watch(await mesh.addNode(`entry-${i}`, this.#entries, this.#options)))
    const count = plan.nodes - ENTRY_NODES
    for (let i = 0; i < count; i++) {
      if (i === 0 || plan.kind === 'namespaces') await mesh.clock.sleep(SPREAD_MS / count)
      this.#nodes.push(this.meter.watch(await mesh.addNode(`node-${i}`, [this.#entries[i % ENTRY_NODES]], this.#options)))
    }
  }

  /** Forms a new namespace on each list of nodes, and waits until all are complete. */
  async #form (groups: ReadonlyArray<readonly MeshNode[]>): Promise<EventCost> {
    const { clock } = this.mesh
    const added = groups.map((members, i) => new Namespace(`/raft/mesh-${this.#namespaces.length + i}`, members))
    this.#namespaces.push(...added)
    const cost = await this.meter.measureEvent(async () => {
      for (const [i, namespace] of added.entries()) setTimeout(() => { namespace.join() }, i * SPREAD_MS / added.length)
      await clock.until(() => added.filter(namespace => namespace.fault() !== undefined).length === 0, SPREAD_MS + FORMING_LIMIT_MS)
      return [...new Set(groups.flat())]
    })
    this.#checkGroups()
    return cost
  }

  /** Starts a client that knows one entry node, and reads from a namespace. */
  async #addClient (): Promise<MeshNode> {
    const number = this.#clients++
    const namespace = this.#namespaces[number % this.#namespaces.length]
    const client = this.meter.watch(await this.mesh.addClient(`client-${number}`, [this.#entries[number % ENTRY_NODES]], this.#options))
    await this.#attempt(`The look-up of ${namespace.name} by ${client.name}`, namespace.lookUp(client))
    return client
  }

  /** Stops the client afterwards. It has no idle rate, so its polls would count for later samples. */
  async #measureLookUp (): Promise<EventCost> {
    let client: MeshNode | undefined
    const cost = await this.meter.measureEvent(async () => [client = await this.#addClient()])
    await client?.stop()
    return cost
  }

  async #sample (what: string, measure: () => Promise<EventCost>): Promise<EventCost[]> {
    const costs: EventCost[] = []
    while (costs.length < SAMPLES) {
      await this.mesh.clock.sleep(PAUSE_MS)
      costs.push(await measure())
    }
    this.say(`measured ${SAMPLES} ${what}`)
    return costs
  }

  async #attempt (what: string, work: Promise<void>): Promise<void> {
    await work.catch((error: Error) => { this.#addFault(`${what} failed: ${error.message}`) })
  }

  #checkGroups (): void {
    for (const fault of this.#namespaces.flatMap(namespace => namespace.fault() ?? [])) this.#addFault(fault)
  }

  #addFault (fault: string): void {
    if (!this.#faults.has(fault)) this.say(fault)
    this.#faults.add(fault)
  }
}
