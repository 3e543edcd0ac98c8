import { drain } from './drain.js'
import { Mesh } from './mesh.js'
import { bringBack, Nemesis } from './nemesis.js'
import { Violation } from './oracle.js'
import { drawPlan, drawPrograms, drawSegments, withClockAhead, withComebacks, withDamage, withFlushes, withLateAcks, withOlderNodes, withVotes } from './plan.js'
import { programsOf } from './programs/index.js'
import { SimNetwork } from './sim-network.js'
import { SimNode } from './sim-node.js'
import { leftoverOf } from './stored-segments.js'
import { Upgrades } from './upgrades.js'
import { commandSetOf } from '../../../src/base/command-set.js'
import { STREAM_IDLE_MS } from '../../../src/engine/snapshots/outgoing-stream.js'
import { serve } from '../../../src/requests/member/command-handlers.js'
import { judge } from './verdict.js'
import { Watch } from './watch.js'
import { Workload } from './workload.js'
import { drawStepCosts } from './step-costs.js'
import { Random } from '../random.js'
import { Scheduler } from '../scheduler.js'
import type { NodeOracle, OracleWorld } from './oracle.js'
import type { Handle, Program } from './programs/program.js'
import type { BackupFiles } from './sim-storage.js'
import type { NamespacePlan, Plan } from './plan.js'
import type { RecordedBatch } from '../../../src/storage/index.js'
import type { StateMachine } from '../../../src/index.js'
import type { RequestBody } from '../../../src/wire/index.js'

export type Answer = Awaited<ReturnType<typeof serve>>

export interface RunOptions {
  readonly plan?: Partial<Plan>
  /** Whether some nodes begin with an older version. Default: in a share of the seeds, unless `plan` is given. */
  readonly mixed?: boolean
  /** Whether a share of the seeds has small segments. Default: true, unless `plan` is given. */
  readonly smallSegments?: boolean
  readonly trace?: (line: string) => void
  /** Additional oracles for this run. */
  readonly oracles?: (world: OracleWorld) => NodeOracle[]
  /** If true, nodes decide during the run which groups exist and who their members are. By default, the plan decides. */
  readonly freeGroups?: boolean
  /** If true, programs write the same value more than once, so a value does not identify its write. */
  readonly repeatsValues?: boolean
  /** If true, no oracle runs. They are slow with thousands of leases. */
  readonly unchecked?: boolean
}

export interface RunResult {
  readonly simulatedMs: number
  readonly acknowledged: number
  readonly reads: number
  readonly unknown: number
  readonly events: number
  readonly faults: ReadonlyMap<string, number>
  /** Writes and reads that completed before healing. */
  readonly underFaults: { readonly acknowledged: number, readonly reads: number }
  /** Counts of the processes that ran at the end. */
  readonly installed: number
  readonly elections: number
}

/** Time limit for all groups to serve again after healing. */
const RECOVERY_MS = 30_000
/** Time limit for the formation without faults. */
const FORMATION_MS = 20_000
/** How often a person looks for removed nodes, in ms. */
const BRING_BACK_MS = 500
const CLOSE_MS = 30_000
/** Makes the seed of the damage differ from those of the plan and the programs. */
const DAMAGE_SEED = 0x5bd1e995
const VOTES_SEED = 0x707e5
const OLDER_SEED = 0x01de5
const ACKS_SEED = 0x0ffe25
const COMEBACK_SEED = 0xc03eb
const CLOCK_SEED = 0xc10c4
const STEPS_SEED = 0x57e95
const SEGMENTS_SEED = 0x5e93e
const MIXED_SHARE = 0.2
/** Time limit for the leaders to learn that all members are new, in ms. It is shorter than the longest timeout of a request. */
const TELLING_MS = 2_000
/** How long the programs go on after an upgrade that ended only after healing. */
const UPGRADED_MS = 200
/** More events than this at one moment are treated as an endless loop. */
const MAX_AT_ONCE = 100_000

/** Simulates nodes, clients, network and disks with one scheduler. The same seed always gives the same run. */
export class World {
  readonly scheduler = new Scheduler()
  readonly random: Random
  readonly plan: Plan
  readonly mesh: Mesh
  /** The nodes of members come first, then those of clients. */
  readonly nodes: SimNode[] = []
  readonly watch: Watch
  readonly backupFiles: BackupFiles = new Map()
  readonly nemesis: Nemesis
  readonly workload: Workload
  readonly programs: readonly Program[]
  readonly tracing: boolean
  protected readonly upgrades: Upgrades
  private readonly byPeer = new Map<string, SimNode>()
  private readonly provided = new Map<string, Set<SimNode>>()
  private violation: Violation | undefined
  protected events = 0
  private sinceTime = 0

  constructor (readonly seed: number, protected readonly options: RunOptions = {}) {
    this.random = new Random(seed)
    const drawn = withVotes(withDamage(drawPlan(this.random), new Random(seed ^ DAMAGE_SEED)), new Random(seed ^ VOTES_SEED))
    const sizes = new Random(seed ^ SEGMENTS_SEED)
    const segments = options.smallSegments ?? options.plan === undefined ? drawSegments(sizes) : undefined
    const whole = { ...drawn, segments, programs: drawPrograms(new Random(~seed)), stepCosts: drawStepCosts(new Random(seed ^ STEPS_SEED)) }
    const plan = options.plan === undefined
      ? withFlushes(withLateAcks(withComebacks(whole, new Random(seed ^ COMEBACK_SEED)), new Random(seed ^ ACKS_SEED)), sizes)
      : { ...whole, ...options.plan }
    const versions = new Random(seed ^ OLDER_SEED)
    const isDrawn = versions.chance(MIXED_SHARE) && options.plan === undefined
    const mixed = (options.mixed ?? isDrawn) && options.plan?.older === undefined ? withOlderNodes(plan, versions) : plan
    this.plan = options.plan === undefined ? withClockAhead(mixed, new Random(seed ^ CLOCK_SEED)) : mixed
    this.tracing = options.trace !== undefined
    const { nodes, clients, network, drift, namespaces } = this.plan
    this.mesh = new Mesh(this.scheduler, this.random.fork(), network, () => this.nodes)
    this.watch = new Watch(this.nodes, namespaces.map(({ name }) => name), (oracle, detail) => { this.fail(oracle, detail) }, () => this.scheduler.now, options)
    for (let i = 0; i < nodes + clients; i++) {
      const node = new SimNode(this, i, 1 + drift * (2 * this.random.next() - 1), i >= nodes)
      this.nodes.push(node)
      this.byPeer.set(node.peer, node)
    }
    if (this.plan.ahead !== undefined) this.nodes[this.plan.ahead.index].wallOffset = this.plan.ahead.ms
    for (const plan of namespaces) for (const i of [...plan.founders, ...plan.late]) this.nodes[i].wanted.set(plan.name, plan)
    if (this.plan.meetAfterMs !== undefined) this.mesh.apart = (a, b) => !a.isClient && !b.isClient && !namespaces.some(({ founders }) => founders.includes(a.index) && founders.includes(b.index))
    this.nemesis = new Nemesis(this)
    this.upgrades = new Upgrades(this)
    this.workload = new Workload(this)
    this.programs = programsOf(this, this.plan.programs)
  }

  get clients (): SimNode[] { return this.nodes.filter(node => node.isClient) }

  nodeOf (peer: string): SimNode | undefined { return this.byPeer.get(peer) }

  provide (cid: string, node: SimNode): void {
    const known = this.provided.get(cid)
    if (known === undefined) this.provided.set(cid, new Set([node]))
    else known.add(node)
  }

  /** Returns the providers that the DHT reports to `asker`. */
  providers (cid: string, _asker: SimNode): SimNode[] { return [...this.provided.get(cid) ?? []].filter(node => node.up) }

  /** Returns whether `node` knows the address of `other`. */
  knows (_node: SimNode, _other: SimNode): boolean { return true }

  /** Called when `node` learns the address of a peer. */
  learn (_node: SimNode, _peer: string): void {}

  /** Returns the nodes that a client can find: first members of its own group, later also those of another group with the same name. */
  serversFor (client: SimNode, { name, group }: NamespacePlan, hasGroup: boolean): SimNode[] {
    return this.nodes.filter(other => other !== client && other.wanted.has(name) && (hasGroup || other.wanted.get(name)?.group === group))
  }

  /** Calls `found` for each member's node that starts and that `client` can reach, until the returned function is called. */
  onServer (_client: SimNode, _found: (server: SimNode) => void): () => void { return () => {} }

  /** Serves a request that has arrived. Undefined resets the request instead of answering it. */
  serve (from: SimNode, to: SimNode, body: RequestBody): Promise<Answer | undefined> {
    return serve(to.hosts, to.shared, body, { peer: from.peer })
  }

  /** Returns the state machine with which a node joins. Undefined: the key-value store. */
  makeMachine (_node: SimNode): StateMachine | undefined { return undefined }

  /** Returns the Raft links for a new process of a node. */
  makeNetwork (node: SimNode): SimNetwork { return new SimNetwork(this, node) }

  /** Called when a write to the disk of a node has returned. */
  landed (node: SimNode, batch: RecordedBatch): void { this.watch.landed(node, batch) }

  /** Handles a permanent failure of a group on this node. */
  failed (node: SimNode, error: Error): void { this.nemesis.failed(node, error) }

  async sleep (ms: number): Promise<void> {
    await new Promise<void>(resolve => { this.scheduler.after(ms, resolve) })
  }

  trace (line: string): void {
    this.options.trace?.(`${this.scheduler.now.toFixed(2).padStart(9)} ${line}`)
  }

  /** Records a violation. `check` throws it after the event, because the code under test could catch an error that is thrown here. */
  fail (oracle: string, detail: string): void {
    if (this.violation !== undefined) return
    this.trace(`VIOLATION ${oracle}: ${detail}`)
    this.violation = new Violation(oracle, detail)
  }

  run (): RunResult {
    this.trace(JSON.stringify(this.plan))
    if (this.plan.founded) this.found()
    for (const node of this.clients) node.start()
    for (const node of this.nodes.filter(node => !node.isClient)) this.scheduler.after(this.random.next() * this.plan.staggerMs, () => { node.start() })
    if (this.plan.faultsFromStart) this.nemesis.start()
    else this.until('the groups form', FORMATION_MS, () => this.formed())
    if (this.plan.meetAfterMs !== undefined) this.scheduler.after(this.plan.meetAfterMs, () => { this.meet() })
    this.workload.start()
    for (const program of this.programs) program.start()
    this.upgrades.start()
    if (!this.plan.faultsFromStart) this.nemesis.start()
    this.pass(this.plan.chaosMs)
    this.trace('all heals')
    const underFaults = { acknowledged: this.workload.acknowledged, reads: this.workload.reads }
    this.nemesis.heal()
    this.settle()
    this.workload.stop()
    this.until('every call is answered', RECOVERY_MS, () => this.workload.open === 0)
    this.endPrograms()
    judge(this)
    this.check()
    const { installed, elections } = this.count()
    this.checkSegments()
    this.close()
    const { acknowledged, reads, unknown } = this.workload
    return { simulatedMs: this.scheduler.now, acknowledged, reads, unknown, events: this.events, faults: this.nemesis.counts, underFaults, installed, elections }
  }

  /** Runs the simulation until `task` has ended, and returns its result. */
  await<T> (what: string, ms: number, task: () => Promise<T>): T {
    let outcome: { value: T } | { error: Error } | undefined
    task().then(value => { outcome = { value } }, (error: Error) => { outcome = { error } })
    this.until(what, ms, () => outcome !== undefined)
    const ended = outcome as { value: T } | { error: Error } | undefined
    if (ended === undefined || 'error' in ended) throw new Violation(what, ended === undefined ? 'it did not' : String(ended.error.stack))
    return ended.value
  }

  found (): void {
    for (const plan of this.plan.namespaces) {
      const nodes = plan.founders.map(i => this.nodes[i])
      for (const node of nodes) {
        void node.found(plan, nodes)
        drain()
        this.watch.started(node)
      }
    }
  }

  private meet (): void {
    this.trace('the two meshes see each other')
    this.mesh.join()
  }

  /** A node that is older than all founders of its group is refused until its upgrade. */
  protected formed (): boolean {
    const isRefused = (node: SimNode, name: string): boolean => this.nodes.some(({ hosts }) => {
      const host = hosts.get(name)
      return host?.leading === true && host.group !== undefined && commandSetOf(host.group.status().configuration) > node.commandSet
    })
    return this.plan.namespaces.every(({ name, founders, late }) => [...founders, ...late].every(i => {
      const host = this.nodes[i].hosts.get(name)
      if (host?.state === 'joining' && isRefused(this.nodes[i], name)) return true
      return host?.leader !== undefined && (host.state === 'leader' || host.state === 'follower')
    }))
  }

  /** Waits after healing until every group serves again and all its nodes are members. */
  protected settle (): void {
    this.until('every removal ends after healing', RECOVERY_MS, () => !this.nemesis.isRemoving)
    this.await('every group serves again after healing', RECOVERY_MS, async () => {
      await Promise.all(this.plan.namespaces.map(async namespace => { await this.workload.proveAlive(namespace) }))
    })
    const wasMixed = !this.upgrades.isDone
    this.upgrades.finish()
    this.until('every upgrade ends after healing', RECOVERY_MS, () => this.upgrades.isDone)
    // Manually removed members stay out until a person brings them back.
    let over = false
    const bring = (): void => {
      if (over) return
      for (const node of this.nodes) bringBack(node)
      this.scheduler.after(BRING_BACK_MS, bring)
    }
    bring()
    this.until('all are members again after healing', RECOVERY_MS, () => this.formed())
    if (this.nemesis.damage.isDone) {
      this.await('the members are equal after damage', RECOVERY_MS, async () => { await this.nemesis.damage.whenEqual() })
      this.until('a repaired node is a member again', RECOVERY_MS, () => this.formed())
    }
    this.until('every leader learns that all members are new', TELLING_MS, () => this.upgrades.isKnown)
    if (wasMixed) this.pass(UPGRADED_MS)
    over = true
  }

  private endPrograms (): void {
    const { programs, plan, clients } = this
    const inEach = (what: string, ask: (program: Program, kv: Handle, namespace: NamespacePlan) => Promise<void>): void => {
      for (const namespace of plan.namespaces) {
        for (const program of programs) {
          this.await(`${program.name}: ${what}`, RECOVERY_MS, async () => {
            await using client = clients[0].client(namespace, { timeouts: { request: RECOVERY_MS } })
            await ask(program, client, namespace)
          })
        }
      }
    }
    inEach('its last wishes are heard', async (program, kv, namespace) => { await program.lastWish(kv, namespace) })
    for (const program of programs) program.stop()
    for (const program of programs) this.until(`${program.name}: all come to an end`, RECOVERY_MS, () => program.open === 0)
    inEach('all is possible again', async (program, kv, namespace) => { await program.prove(kv, namespace) })
  }

  protected count (): { installed: number, elections: number } {
    const stats = this.nodes.flatMap(node => [...node.hosts.values()].flatMap(({ group }) => group === undefined ? [] : [group.stats()]))
    return { installed: stats.reduce((sum, { snapshotsInstalled }) => sum + snapshotsInstalled, 0), elections: stats.reduce((sum, { elections }) => sum + elections, 0) }
  }

  /** Waits until no running node has a segment that its records do not list. Damage may leave some until the next start. */
  checkSegments (): void {
    const giveUpAt = this.scheduler.now + STREAM_IDLE_MS + RECOVERY_MS
    const leftOn = ({ up, damaged, disk }: SimNode): string | undefined => up && !damaged && disk.store.failure === undefined ? leftoverOf(disk) : undefined
    for (const node of this.nodes) {
      for (let left = leftOn(node), ms = 10; left !== undefined; left = leftOn(node), ms *= 1.5) {
        if (this.scheduler.now > giveUpAt) throw new Violation('no segment is left over', `${node.name} has ${left}`)
        this.pass(ms)
      }
    }
  }

  close (): void {
    this.nemesis.end()
    // If a restart is stopping a node already, the process may end before the second call does.
    for (const node of this.nodes) node.stop().catch((error: Error) => { this.fail('a stop ends', String(error.stack)) })
    this.until('all stop', CLOSE_MS, () => this.nodes.every(node => !node.up))
  }

  protected pass (ms: number): void {
    const end = this.scheduler.now + ms
    let over = false
    this.scheduler.after(ms, () => { over = true })
    while (!over && this.scheduler.now <= end) this.step()
  }

  protected until (what: string, ms: number, done: () => boolean): void {
    const end = this.scheduler.now + ms
    drain()
    while (!done()) {
      if (this.scheduler.now > end) throw new Violation(what, `not within ${ms} ms: ${this.describe()}`)
      this.step()
    }
  }

  private step (): void {
    const before = this.scheduler.now
    if (!this.scheduler.step()) throw new Violation('something is always going on', this.describe())
    drain()
    this.afterEvent()
    this.events++
    this.sinceTime = this.scheduler.now > before ? 0 : this.sinceTime + 1
    if (this.sinceTime > MAX_AT_ONCE) throw new Violation('time goes on', `${MAX_AT_ONCE} events at the same moment: ${this.describe()}`)
    this.check()
  }

  /** Called when an event and its promise reactions have run. */
  protected afterEvent (): void {}

  check (): void {
    if (this.violation !== undefined) throw this.violation
  }

  protected describe (): string {
    return this.nodes.filter(node => !node.isClient).map(node => `${node.name} ${node.up ? '' : 'down '}${[...node.hosts.values()].map(host => {
      const status = host.group?.status()
      const leader = host.leader === undefined ? 'nobody' : this.nodeOf(host.leader.toString())?.name ?? 'a stranger'
      const state = `${host.namespace}: ${host.state} of ${leader}`
      if (status === undefined) return state
      return `${state} term ${status.term} ${status.role} last ${status.lastIndex} commit ${status.commit} applied ${status.applied} ` +
        `voters ${status.configuration.voters.length} learners ${status.configuration.learners.length}`
    }).join(', ')}`).join('; ')
  }
}
