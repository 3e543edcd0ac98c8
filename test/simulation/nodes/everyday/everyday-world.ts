import { CommittedVoters } from './committed-voters.js'
import { KnownAddresses } from './known-addresses.js'
import { People } from './people.js'
import { planOf } from './setting.js'
import { WriteCheck } from './write-check.js'
import { hex } from '../oracle.js'
import { judgeByHistory, judgeByLog } from '../verdict.js'
import { World } from '../world.js'
import { memberId } from '../../../../src/wire/index.js'
import { Foundings } from './foundings.js'
import type { Story } from './story.js'
import type { KnownGroup } from './committed-voters.js'
import type { NamespacePlan } from '../plan.js'
import type { SimNode } from '../sim-node.js'
import type { RunOptions, RunResult } from '../world.js'
import type { Cpu } from '../cpu.js'
import type { MemberId } from '../../../../src/raft/types.js'
import type { JoinOptions } from '../../../../src/api/api.js'

const LOOK_MS = 250
/** Time limit for the groups to settle after the end of the story. */
const SETTLE_MS = 120_000
const ANSWER_MS = 60_000
/** Longest duration of a story. The longest one takes a day, and some time until all visitors have left. */
const STORY_MS = 30 * 60 * 60 * 1_000

/**
 * Nodes with default options and only ordinary problems: they start late, restart, and are replaced or overloaded. There are no other
 * faults. A story decides what happens. The promises are checked during the story and at its end.
 */
export class EverydayWorld extends World {
  readonly known: KnownAddresses
  readonly people: People
  /** Processors of machines that have been overloaded. */
  readonly cpus = new Map<SimNode, Cpu>()
  readonly voters: CommittedVoters
  private readonly checks: WriteCheck[] = []
  /** Members whose disk was deleted by a person. */
  private readonly lost = new Set<MemberId>()
  private readonly finders = new Set<{ readonly client: SimNode, readonly found: (server: SimNode) => void }>()
  private over = false
  private used = 0

  constructor (seed: number, readonly story: Story, options: RunOptions = {}) {
    let voters!: CommittedVoters
    super(seed, {
      ...options,
      plan: { ...planOf(story.setting), ...options.plan },
      freeGroups: true,
      oracles: world => [voters = new CommittedVoters(world), new Foundings(world, story.setting), ...options.oracles?.(world) ?? []]
    })
    this.voters = voters
    this.known = new KnownAddresses(this, this.random.fork())
    this.people = new People(this)
    for (const home of story.setting.homes ?? []) this.mesh.routers.homes.add(this.nodes[home])
  }

  override knows (node: SimNode, other: SimNode): boolean { return this.known.has(node, other) }

  override learn (node: SimNode, peer: string): void {
    const other = this.nodeOf(peer)
    if (other !== undefined) this.known.learn(node, other)
  }

  override providers (cid: string, asker: SimNode): SimNode[] {
    const found = super.providers(cid, asker).filter(node => this.inSight(asker).has(node))
    for (const node of found) this.known.learn(asker, node)
    return found
  }

  override serversFor (client: SimNode, plan: NamespacePlan, hasGroup: boolean): SimNode[] {
    // The client of a member finds all nodes of the namespace. Other clients start with the addresses of one group in the plan.
    return super.serversFor(client, plan, hasGroup || !client.isClient)
  }

  override onServer (client: SimNode, found: (server: SimNode) => void): () => void {
    const finder = { client, found }
    this.finders.add(finder)
    return () => { this.finders.delete(finder) }
  }

  override failed (node: SimNode, error: Error): void {
    this.trace(`${node.name} failed: ${error.name}: ${error.message}`)
    if (!this.people.outsiders.has(node)) this.fail('a group goes on for as long as its process runs', `${node.name}: ${error.stack ?? error.message}`)
  }

  override describe (): string { return super.describe() }

  override run (): RunResult {
    const { story } = this
    this.trace(story.name)
    if (this.plan.founded) this.found()
    for (const client of this.clients) client.start()
    this.known.introduce()
    this.watchWrites()
    this.workload.start()
    this.await(story.name, STORY_MS, async () => { await story.run(this.people, this) })
    this.trace('the story has ended')
    this.settleGroups()
    this.over = true
    this.workload.stop()
    this.until('every call is answered', ANSWER_MS, () => this.workload.open === 0)
    this.judge()
    this.check()
    const { installed, elections } = this.count()
    this.close()
    const { acknowledged, reads, unknown } = this.workload
    return { simulatedMs: this.scheduler.now, acknowledged, reads, unknown, events: this.events, faults: new Map(), underFaults: { acknowledged: 0, reads: 0 }, installed, elections }
  }

  startNode (node: SimNode, join: JoinOptions): void {
    if (node.up) return
    const { story: { setting }, plan: { namespaces } } = this
    this.watch.started(node)
    this.known.forget(node)
    if (node.wanted.size === 0 && setting.plain?.includes(node.index) !== true) for (const plan of namespaces) if (!node.wanted.has(plan.name)) node.wanted.set(plan.name, plan)
    node.joinWith = join
    node.start()
    if (node.life !== undefined) node.life.cpu = this.cpus.get(node)
    const beginning = Array.from({ length: setting.nodes }, (_, machine) => machine)
    this.known.dial(node, setting.entries?.(node.machine) ?? beginning)
    for (const { client, found } of this.finders) client.life?.after(100, () => { if (this.mesh.reachable(client, node)) found(node) })
    this.disturbed()
  }

  ended (node: SimNode): void {
    this.known.closed(node)
    this.disturbed()
  }

  /** Records that a person has deleted the data of a stopped node. */
  wiped (node: SimNode): void {
    for (const { name } of this.plan.namespaces) {
      const { identity } = this.watch.imageOf(node, name)
      if (identity !== undefined) this.lost.add(memberId(node.peer, identity.incarnation))
    }
  }

  /** Returns a node that was not used yet. */
  unused (): SimNode {
    const { nodes, later = 0 } = this.story.setting
    const node = this.nodes.at(nodes + this.used)
    if (node === undefined || this.used++ >= later) throw new Error(`the story needs more than ${later} later nodes`)
    return node
  }

  disturbed (): void { for (const check of this.checks) check.disturbed() }

  private watchWrites (): void {
    const { plan: { namespaces }, people } = this
    const [client] = this.clients
    for (const namespace of namespaces) {
      this.checks.push(new WriteCheck(this, client, {
        name: 'ordinary life does not stop the group',
        namespace,
        isOwed: () => people.expectsService && ![...this.cpus.values()].some(cpu => cpu.isOverloaded(this.scheduler.now)),
        servers: () => this.serversFor(client, namespace, false)
      }))
    }
    this.voters.onChange = group => {
      if (group.index > 0 && this.watched.has(group.cluster)) this.disturbed()
      else this.watchMajority(client, group)
    }
    const look = (): void => {
      if (this.over) return
      for (const check of this.checks) check.look()
      this.scheduler.after(LOOK_MS, look)
    }
    look()
  }

  private readonly watched = new Set<string>()

  private watchMajority (client: SimNode, group: KnownGroup): void {
    this.watched.add(group.cluster)
    this.checks.push(new WriteCheck(this, client, {
      name: 'a majority of the voters that is up can always write again',
      namespace: this.plan.namespaces.find(({ name }) => name === group.namespace) as NamespacePlan,
      isOwed: () => this.voters.hasMajority(group, member => this.isWell(member), (a, b) => this.mesh.carries(a, b) && this.mesh.carries(b, a)),
      servers: () => this.nodes.filter(node => node.up && this.clusterOf(node, group.namespace) === group.cluster)
    }))
  }

  /** Returns whether the member's process runs at normal speed, with the disk of its first start, and that disk works. */
  private isWell (member: MemberId): boolean {
    const node = this.nodes.find(({ peer }) => member.startsWith(peer))
    return node?.life !== undefined && !node.life.paused && this.cpus.get(node)?.isOverloaded(this.scheduler.now) !== true && !this.lost.has(member) &&
      node.disk.stalledUntil <= this.scheduler.now
  }

  private clusterOf (node: SimNode, namespace: string): string | undefined {
    const group = node.hosts.get(namespace)?.group
    return group === undefined ? undefined : hex(group.clusterId)
  }

  private inSight (node: SimNode): Set<SimNode> {
    const seen = new Set([node])
    for (const one of seen) for (const other of this.nodes) if (!other.isClient && this.mesh.reachable(one, other)) seen.add(other)
    return seen
  }

  private get namespaceNames (): string[] { return [...new Set(this.plan.namespaces.map(({ name }) => name))] }

  private running (namespace: string): SimNode[] {
    return this.nodes.filter(node => node.up && !node.isClient && node.wanted.has(namespace) && !this.people.outsiders.has(node))
  }

  private clustersOf (namespace: string): Set<string | undefined> { return new Set(this.running(namespace).map(node => this.clusterOf(node, namespace))) }

  private settleGroups (): void {
    const { groupsInTheEnd = 1 } = this.story
    for (const name of this.namespaceNames) {
      this.until(`${groupsInTheEnd === 1 ? 'one group' : `${groupsInTheEnd} groups`} for a namespace in the end`, SETTLE_MS, () => {
        const clusters = this.clustersOf(name)
        return clusters.size === groupsInTheEnd && !clusters.has(undefined)
      })
      this.until('all that run are members in the end', SETTLE_MS, () => this.running(name).every(node => {
        const host = node.hosts.get(name)
        return host?.leader !== undefined && (host.state === 'leader' || host.state === 'follower')
      }))
    }
  }

  private judge (): void {
    for (const name of this.namespaceNames) {
      for (const cluster of this.clustersOf(name)) {
        if (cluster === undefined) continue
        const members = this.running(name).filter(node => this.clusterOf(node, name) === cluster)
        const plan = members[0].wanted.get(name) as NamespacePlan
        // While there are two groups, a client of one does not see what was written to the other. The merge simulation checks such writes.
        if ((this.story.setting.groups ?? 1) === 1) judgeByHistory(this, plan, members)
        judgeByLog(this, plan, members, this.watch.replayOf(cluster))
      }
    }
    for (const { value, cluster } of this.people.acknowledged) {
      const written = this.watch.replayOf(cluster.slice(0, 12)).changesOf('written', 0, Infinity).some(({ row }) => row !== undefined && new TextDecoder().decode(row.value) === value)
      if (!written) this.fail('an acknowledged write is in the group that the handle names', `${value} is not in ${cluster}`)
    }
    this.watch.finished()
  }
}
