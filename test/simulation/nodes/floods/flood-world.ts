import { latencyOf, startBystander } from '../../../../integration/support/overload/bystander.js'
import { flood } from '../../../../integration/support/overload/flood.js'
import { WHOLE_TURN_WORK } from '../../../../src/requests/handle/backlog.js'
import { Random } from '../../random.js'
import { planOf } from '../everyday/setting.js'
import { Violation } from '../oracle.js'
import { drawStepCosts } from '../step-costs.js'
import { Thread } from '../thread.js'
import { World } from '../world.js'
import { brokenPromises } from './flood-promise.js'
import { queueLength } from '../../../machine/queue-length.js'
import type { FloodReport, FloodShape } from '../../../../integration/support/overload/flood.js'
import type { ClientOptions } from '../../../../src/api/api.js'
import type { NamespaceHost } from '../../../../src/member/namespace-host.js'
import type { SeedResult } from '../../suites.js'
import type { NamespacePlan } from '../plan.js'
import type { Handle } from '../programs/program.js'
import type { SimNode } from '../sim-node.js'
import type { RunOptions } from '../world.js'
import type { FloodPlan } from './flood-plan.js'

const MEMBERS = 3
/** The first one is for the bystander. */
const CLIENTS = 5
/** Longer than the default timeout of a request, and than the leases of the bystander. */
const LOOP_MS = 15_000
const VISIBILITY_MS = 10_000
const PATIENT_MS = 120_000
/** Time limit of each part of a run. The promises have much shorter ones. */
const PART_MS = 300_000
/** The queue, or the prefix of the keys. */
const FLOOD = 'flood'

/** Three members with the default options and without faults, which need time to apply a command. They get a flood beside a bystander. */
export class FloodWorld extends World {
  private readonly members = this.nodes.slice(0, MEMBERS)
  /** The bystander always uses the first namespace. */
  private readonly flooded = this.plan.namespaces[this.plan.namespaces.length - 1]

  constructor (seed: number, private readonly floodPlan: FloodPlan, options: RunOptions = {}) {
    const { source, syncMs, networkMs } = floodPlan
    const plan = planOf({ nodes: MEMBERS, namespaces: source === 'other namespace' ? 2 : 1 })
    const costs = drawStepCosts(new Random(seed))
    // Steps pause at random, but take no time of their own, which the known capacity would not include.
    const stepCosts = costs && { ...costs, ms: 0 }
    super(seed, { ...options, plan: { ...plan, clients: CLIENTS, tight: false, stepCosts, disk: { ...plan.disk, syncMs }, network: { ...plan.network, meanMs: networkMs } } })
  }

  override failed (node: SimNode, error: Error): void { this.fail('a group goes on under a flood', `${node.name}: ${error.stack ?? error.message}`) }

  runFlood (): SeedResult {
    this.startNodes()
    const [quiet] = this.plan.namespaces
    const node = this.floodPlan.bystander === 'client' ? this.clients[0] : this.followersOf(quiet)[1]
    const endBystander = this.await('the bystander starts', PART_MS, async () => {
      return await startBystander(handleOf(node, quiet), node.alive.clock, { name: 'bystander', visibility: VISIBILITY_MS })
    })
    const terms = this.sumOfTerms()
    const senders = this.senders()
    const shape = this.shapeFor(senders.length)
    const reports = this.await('every call ends', PART_MS, async () => await Promise.all(senders.map(async sender => await this.send(sender, shape))))
    const recoveryMs = this.recover()
    const bystander = this.await('the bystander ends', PART_MS, endBystander)
    this.trace(`quiet writes: median ${latencyOf(bystander.writes, 0.5).toFixed()} ms, longest ${latencyOf(bystander.writes, 1).toFixed()} ms`)
    const stored = this.await('the writes are counted', PART_MS, async () => await this.countStored())
    const deadlineMs = ('ms' in shape ? shape.ms : 0) + (this.senderOptions.timeouts?.request ?? this.plan.requestMs)
    const broken = brokenPromises(this.floodPlan, { reports, bystander, elections: this.sumOfTerms() - terms, stored, deadlineMs, recoveryMs })
    if (broken.length > 0) throw new Violation('a flood only makes a group slower', broken.join('\n  '))
    this.watch.finished()
    this.check()
    this.close()
    return { simulatedMs: this.scheduler.now, acknowledged: reports.reduce((sum, { acknowledged }) => sum + acknowledged, 0), reads: 0 }
  }

  protected override afterEvent (): void { for (const { life } of this.members) life?.thread?.endEvent() }

  private get senderOptions (): { timeouts?: { request: number } } {
    return this.floodPlan.shape === 'patient burst' ? { timeouts: { request: PATIENT_MS } } : {}
  }

  private startNodes (): void {
    this.found()
    for (const node of this.members) node.joinWith = this.senderOptions
    for (const node of this.nodes) node.start()
    this.await('the groups are ready', PART_MS, async () => {
      await Promise.all(this.members.flatMap(node => [...node.hosts.values()].map(async ({ cluster }) => { await cluster.ready() })))
    })
    // A node that leads both groups hands one over, also without a flood.
    const leaders = (): SimNode[] => this.members.filter(node => [...node.hosts.values()].some(({ leading }) => leading))
    this.until('the leaders are spread', PART_MS, () => leaders().length === this.plan.namespaces.length)
    for (const node of this.members) {
      const hosts = [...node.hosts.values()]
      // Each command of the flood and of the bystander makes a revision.
      node.alive.thread = new Thread(this.scheduler, () => this.floodPlan.applyMs * hosts.reduce((sum, { kv }) => sum + (kv.revision ?? 0), 0))
    }
  }

  private followersOf (namespace: NamespacePlan): SimNode[] { return this.members.filter(node => !hostOf(node, namespace).leading) }

  private senders (): SimNode[] {
    const clients = this.clients.slice(1)
    switch (this.floodPlan.source) {
      case 'client': case 'other namespace': return [clients[0]]
      case 'clients': return clients
      case 'leader': return this.members.filter(node => hostOf(node, this.flooded).leading)
      case 'follower': return [this.followersOf(this.flooded)[0]]
      case 'everybody': return [...this.members, ...clients]
    }
  }

  private shapeFor (senders: number): FloodShape {
    const { shape, excess, applyMs } = this.floodPlan
    const perMs = excess / applyMs / senders
    if (shape === 'open loop') return { rate: 1_000 * perMs, ms: LOOP_MS }
    // A smaller burst is one bundle, which takes seconds only at the simulated speed. A test with real processes covers it.
    return { count: Math.max(WHOLE_TURN_WORK + 1, Math.round(perMs * this.plan.requestMs)) }
  }

  private async send (node: SimNode, shape: FloodShape): Promise<FloodReport> {
    const handle = handleOf(node, this.flooded, this.senderOptions)
    const queue = handle.queue(FLOOD)
    await handle.barrier()
    const report = await flood(node.alive.clock, shape, n => {
      const value = `${node.name} ${String(n).padStart(6, '0')}`
      return this.floodPlan.operation === 'set' ? handle.set(`${FLOOD}/${value}`, value) : queue.push(value)
    })
    this.trace(`${node.name}: ${JSON.stringify(report)}`)
    return report
  }

  /** Returns the time in ms until all members have applied all entries that any of them has now. */
  private recover (): number {
    const since = this.scheduler.now
    const groups = this.members.map(node => hostOf(node, this.flooded).group)
    const last = Math.max(...groups.map(group => group?.status().lastIndex ?? 0))
    this.until('the members work off the flood', PART_MS, () => groups.every(group => group !== undefined && group.status().applied >= last))
    return this.scheduler.now - since
  }

  private async countStored (): Promise<number> {
    const handle = handleOf(this.members[0], this.flooded)
    return this.floodPlan.operation === 'set' ? (await handle.keys({ prefix: `${FLOOD}/` })).length : (await queueLength(handle, FLOOD)).ready
  }

  private sumOfTerms (): number {
    const termOf = (namespace: NamespacePlan): number => Math.max(...this.members.map(node => hostOf(node, namespace).cluster.stats().term))
    return this.plan.namespaces.reduce((sum, namespace) => sum + termOf(namespace), 0)
  }
}

function hostOf (node: SimNode, { name }: NamespacePlan): NamespaceHost { return node.hosts.get(name) as NamespaceHost }

function handleOf (node: SimNode, namespace: NamespacePlan, options: ClientOptions = {}): Handle {
  return node.isClient ? node.client(namespace, options) : hostOf(node, namespace).cluster
}
