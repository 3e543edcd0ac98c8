import { Copies } from './copies.js'
import { effectsIn, Ledger, ListMachine, PREFIXES } from './ledger.js'
import { drawRepeats, NAME } from './plan.js'
import { findingClient } from '../finding-client.js'
import { LeaseFaults } from '../lease-faults.js'
import { wallTime } from '../life.js'
import { unlessDocumented } from '../operator/crew.js'
import { World } from '../world.js'
import { foundFromCopy } from '../../../../src/recovery/restore/from-copy.js'
import { readStoredGroup } from '../../../../src/recovery/restore/stored-group.js'
import { openGroupStorage } from '../../../../src/storage/index.js'
import type { Case, Reached } from './copies.js'
import type { Topic } from './plan.js'
import type { Handle } from '../programs/program.js'
import type { SimNode } from '../sim-node.js'
import type { Answer, RunOptions } from '../world.js'
import type { SeedResult } from '../../suites.js'
import type { Cluster } from '../../../../src/api/api.js'
import type { RequestBody } from '../../../../src/wire/index.js'

const SETTLE_MS = 30_000
const THINK_MS = 70
const HEIR_MS = 250
/** Time for the last delayed copies to arrive. */
const STRAGGLERS_MS = 1_000
const OUTCOMES = { done: 'a write is done', refused: 'a write is refused', unknown: 'an outcome is unknown' } as const

/** One group whose members and clients write all the time, and must repeat many of their writes. */
export class RepeatsWorld extends World {
  private readonly topics: ReadonlySet<Topic>
  private readonly ledger = new Ledger()
  private readonly copies = new Copies(this, met => { this.note(met) })
  private readonly machines = new Map<SimNode, ListMachine>()
  /** The calls that have not ended, each with its process. */
  private readonly calls = new Set<{ readonly life: SimNode['life'] }>()
  private isBusy = true

  constructor (seed: number, private readonly reached: Reached, options: RunOptions) {
    const { topics, plan } = drawRepeats(seed)
    // The oracles read the log as commands of the key-value store.
    super(seed, { ...options, plan, unchecked: topics.has('machine'), freeGroups: topics.has('recovery') })
    this.topics = topics
  }

  private get members (): SimNode[] { return this.nodes.filter(node => !node.isClient) }
  private get leader (): SimNode | undefined { return this.members.find(node => node.hosts.get(NAME)?.leading) }

  override makeMachine (node: SimNode): ListMachine | undefined {
    return this.topics.has('machine') ? this.machines.set(node, new ListMachine()).get(node) : undefined
  }

  override async serve (from: SimNode, to: SimNode, body: RequestBody): Promise<Answer | undefined> {
    return body.propose === undefined ? await super.serve(from, to, body) : await this.serveWrite(from, to, body)
  }

  /** A follower gets the writes that the second client sends to the leader, so that they take two hops. */
  private async serveWrite (from: SimNode, to: SimNode, body: RequestBody): Promise<Answer | undefined> {
    const isFar = from === this.clients[1]
    const server = isFar && to === this.leader ? this.members.find(node => node !== to && node.life?.paused === false) ?? to : to
    return await this.copies.carry(from, server, body, async () => await super.serve(from, server, body))
  }

  play (): SeedResult {
    this.trace(`${[...this.topics].join(', ')}: ${JSON.stringify(this.plan)}`)
    this.found()
    for (const node of this.nodes) node.start()
    this.until('the group forms', SETTLE_MS, () => this.formed())
    this.startCallers()
    this.upgrades.start()
    this.nemesis.start()
    this.pass(this.plan.chaosMs)
    this.isBusy = false
    this.nemesis.heal()
    this.endCalls()
    this.until('all are members again after healing', SETTLE_MS, () => this.formed() && this.leader !== undefined)
    if (this.topics.has('recovery')) this.recover(this.leader as SimNode)
    this.judge()
    this.close()
    const { writes } = this.ledger
    for (const { outcome } of writes) this.note(OUTCOMES[outcome])
    return { simulatedMs: this.scheduler.now, acknowledged: writes.filter(({ outcome }) => outcome === 'done').length, reads: 0 }
  }

  private note (met: Case): void { this.reached.set(met, (this.reached.get(met) ?? 0) + 1) }

  private startCallers (): void {
    const { random, topics, clients, members, plan } = this
    for (const node of clients) {
      const client = findingClient(node, node.shared, NAME, { timeouts: { request: plan.requestMs } })
      this.repeat(node, THINK_MS / 2, async () => { await this.write(node, client) })
    }
    if (topics.has('rights')) this.track(clients[0], this.changeRights())
    if (topics.has('heirs')) this.track(clients[0], this.raiseHeirs())
    for (const node of members.slice(0, 3)) {
      this.repeat(node, 2 * THINK_MS, async () => { await this.write(node, clusterOf(node)) })
      if (topics.has('quota')) this.repeat(node, 5 * THINK_MS, async () => { await clusterOf(node).setQuota({ keys: random.pick([1, 1e6]) }) })
    }
  }

  /** Takes a right of a client away, or gives it back, while that client repeats its writes. */
  private async changeRights (): Promise<void> {
    const { random, copies } = this
    const [, client] = this.clients
    const denied = new Set<string | undefined>()
    for (; this.isBusy; await this.sleep(2 * THINK_MS)) {
      const prefix = this.topics.has('machine') ? undefined : random.pick(PREFIXES)
      if (!denied.delete(prefix)) denied.add(prefix)
      copies.deaf = random.chance(0.7) ? client : undefined
      await this.sleep(THINK_MS)
      const { leader } = this
      const role = denied.has(prefix) ? 'read' : 'write'
      const scope = prefix === undefined ? {} : { prefix }
      if (leader?.life?.paused === false) this.track(leader, clusterOf(leader).setRole(client.peer, role, scope))
      await this.sleep(THINK_MS / 2)
      copies.deaf = undefined
    }
  }

  /** While a client repeats a write, a member misses its entry, or restarts after it. That member then becomes the leader. */
  private async raiseHeirs (): Promise<void> {
    const { random, copies } = this
    const faults = new LeaseFaults(this, random)
    for (await this.sleep(HEIR_MS); this.isBusy; await this.sleep(HEIR_MS)) {
      const heir = random.pick(this.members.filter(node => node !== this.leader))
      const restarts = random.chance(0.4)
      copies.deaf = this.clients[0]
      if (!restarts) faults.strand(heir, HEIR_MS)
      await this.sleep(HEIR_MS)
      // A disk cannot be read in a promise reaction.
      if (restarts) this.scheduler.after(0, () => { this.restart(heir) })
      await this.sleep(HEIR_MS / 2)
      const { leader } = this
      if (leader?.life?.paused === false) this.track(leader, clusterOf(leader).transferLeadership(heir.peer))
      await this.sleep(HEIR_MS / 2)
      copies.deaf = undefined
    }
  }

  private restart (node: SimNode): void {
    node.crash()
    this.watch.started(node)
    node.start()
  }

  /** Makes calls at random times, without waiting for earlier ones. */
  private repeat (node: SimNode, meanMs: number, call: () => Promise<void>): void {
    this.scheduler.after(this.random.exponential(meanMs), () => {
      if (!this.isBusy) return
      if (node.life?.paused === false && (node.isClient || node.hosts.has(NAME))) this.track(node, call())
      this.repeat(node, meanMs, call)
    })
  }

  private track ({ name, life }: SimNode, called: Promise<unknown>): void {
    const call = { life }
    this.calls.add(call)
    called.catch(unlessDocumented).then(() => this.calls.delete(call), (error: Error) => {
      this.fail('a call ends as documented', `${name}: ${error.stack}`)
    })
  }

  /** Makes one write, or several that share a bundle. Some callers give up early. */
  private async write (node: SimNode, kv: Handle): Promise<void> {
    const { random, ledger } = this
    const patience = random.chance(0.1) ? new AbortController() : undefined
    if (patience !== undefined) node.alive.after(random.exponential(THINK_MS), () => { patience.abort() })
    if (this.topics.has('machine')) return await ledger.apply(kv, patience?.signal)
    await Promise.all(Array.from({ length: random.pick([1, 1, 3, 5]) }, async () => {
      await (random.chance(0.2) ? ledger.push(kv, patience?.signal) : ledger.increment(kv, random.pick(PREFIXES), patience?.signal))
    }))
  }

  private endCalls (): void {
    this.until('every call is answered', 2 * SETTLE_MS, () => [...this.calls].every(({ life }) => life?.alive !== true))
    this.pass(STRAGGLERS_MS)
  }

  /** Loses the group while a client repeats a write that is done, and recovers the leader's disk. The new group knows no id. */
  private recover (survivor: SimNode): void {
    const [node] = this.clients
    const client = findingClient(node, node.shared, NAME, { timeouts: { request: SETTLE_MS } })
    this.await('a client may write', SETTLE_MS, async () => {
      await clusterOf(survivor).setQuota({ keys: 1e6 })
      await client.get('key')
    })
    const lost = client.clusterId
    this.copies.deaf = node
    this.track(node, this.ledger.push(client).then(() => { if (client.clusterId !== lost) this.note('a write is open during a recovery') }))
    this.pass(200)
    this.nemesis.end()
    for (const member of this.members) member.crash()
    this.copies.deaf = undefined
    const identity = { clusterId: new Uint8Array(32).fill(1), incarnation: 'f'.repeat(16) }
    survivor.disk.offline(async store => {
      const group = await readStoredGroup(await openGroupStorage(store, NAME))
      const founding = { store, self: survivor.peer, identity, now: wallTime(this.scheduler.now, 0) }
      await foundFromCopy(founding, group, group.storage.identity?.clusterId)
    })
    this.restart(survivor)
    this.endCalls()
  }

  private judge (): void {
    this.until('the group has a leader', SETTLE_MS, () => this.leader !== undefined)
    const leader = this.leader as SimNode
    this.ledger.judge(this.await('the state can be read', SETTLE_MS, async () => {
      await clusterOf(leader).barrier()
      return this.machines.get(leader)?.effects ?? await effectsIn(clusterOf(leader))
    }))
    this.watch.finished()
    this.check()
  }
}

const clusterOf = (node: SimNode): Cluster => node.hosts.get(NAME)?.cluster as Cluster
