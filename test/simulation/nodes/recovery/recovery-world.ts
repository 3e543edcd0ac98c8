import { planOf } from '../everyday/setting.js'
import { wallTime } from '../life.js'
import { bringBack } from '../nemesis.js'
import { Violation } from '../oracle.js'
import { World } from '../world.js'
import { systemClock } from '../../../../src/base/async/clock.js'
import { hex } from '../../../../src/base/bytes.js'
import { RaftMeshError } from '../../../../src/errors.js'
import { foundFromCopy } from '../../../../src/node/restore/from-copy.js'
import { openSetAside } from '../../../../src/node/restore/set-aside-group.js'
import { readStoredGroup } from '../../../../src/node/restore/stored-group.js'
import { openGroupStorage, Slots } from '../../../../src/storage/index.js'
import type { Event, RecoveryPlan } from './plan.js'
import type { SimNode } from '../sim-node.js'
import type { RunResult } from '../world.js'
import type { Cluster, JoinOptions } from '../../../../src/api/api.js'
import type { NamespaceHost } from '../../../../src/node/member/namespace-host.js'

const NAME = '/raft/n1'
/** Enough for five voters, two learners, a retired node and a replacement. */
const NODES = 9
const SETTLE_MS = 90_000
const WRITE_EVERY_MS = 400
/** Time that an operator needs from the outage to the end of the recovery. A member that runs takes a shorter outage for an election. */
const OPERATOR_MS = 8_000
const REMOVE_AFTER_MS = 120_000
/** The state machine would otherwise yield to the real event loop when it has worked for a while. */
const STANDING_CLOCK = { ...systemClock, now: () => 0 }

/** A group is recovered from one disk, with or without need. The outcome must be the one that the manual predicts. */
export class RecoveryWorld extends World {
  /** Nodes of the old group that run, or that will return. */
  private old: SimNode[] = []
  private used = 0
  private oldId = ''
  private newId = ''
  private readonly roles = new Map<SimNode, 'voter' | 'learner'>()
  private readonly acknowledged: string[] = []
  private isWriting = true
  private calls = 0

  constructor (seed: number, readonly story: RecoveryPlan, trace: (line: string) => void) {
    super(seed, { plan: { ...planOf({ nodes: NODES }), clients: 0 }, freeGroups: true, trace })
    // No rule may compare the clocks of two machines.
    for (const node of this.nodes) node.wallOffset = this.random.int(-3_600_000, 3_600_000)
  }

  override failed (node: SimNode, error: Error): void { this.fail('a group goes on for as long as its process runs', `${node.name}: ${error.stack}`) }

  override run (): RunResult {
    const { story } = this
    this.trace(JSON.stringify(story))
    const source = this.form()
    this.write(0)
    this.pass(this.random.int(2_000, 10_000))
    if (story.source === 'retired') this.retire(source)
    const down = this.loseGroup(source)
    this.pass(OPERATOR_MS)
    // Members that stop in order may have moved all votes to a survivor.
    const isWorking = this.old.some(node => this.hostOf(node)?.leading === true && node.life?.paused === false)
    // The manual predicts that the old group gives way only if it was down while one of its members was recovered.
    const givesWay = !isWorking && story.source !== 'retired'
    this.trace(`the old group is ${isWorking ? 'working' : 'down'}`)
    this.recover(source)
    this.letReturn(down)
    for (const event of story.meanwhile) this.undergo(event, source)
    this.trace('the two groups see each other')
    this.mesh.join()
    if (!givesWay) this.endSplit(source)
    this.until('a recovery ends in one group', SETTLE_MS, () => this.areIn([source, ...this.old], givesWay ? this.newId : this.oldId))
    this.isWriting = false
    this.until('every call is answered', SETTLE_MS, () => this.calls === 0)
    this.checkWrites(source)
    this.watch.finished()
    this.check()
    const simulatedMs = this.scheduler.now
    const none = { reads: 0, unknown: 0, installed: 0, elections: 0, faults: new Map(), underFaults: { acknowledged: 0, reads: 0 } }
    return { ...none, simulatedMs, acknowledged: this.acknowledged.length, events: this.events }
  }

  /** Forms the old group, and returns the node whose disk will be recovered. */
  private form (): SimNode {
    const { voters, learners, source } = this.story
    for (let i = 0; i < voters + learners + (source === 'retired' ? 1 : 0); i++) this.old.push(this.newcomer(i < voters ? 'voter' : 'learner'))
    this.oldId = this.hostOf(this.old[0])?.clusterId as string
    this.until('all voters vote', SETTLE_MS, () => this.votersOf().length === voters)
    const chosen = source === 'voter' ? this.random.pick(this.old.slice(0, voters)) : this.old[this.old.length - 1]
    this.old = this.old.filter(node => node !== chosen)
    return chosen
  }

  private newcomer (role: 'voter' | 'learner'): SimNode {
    const node = this.nodes[this.used++]
    this.roles.set(node, role)
    this.start(node, this.used === 1 ? { bootstrap: { mode: 'force' } } : this.oldId === '' ? {} : { clusterId: this.oldId })
    this.until(`${node.name} joins`, SETTLE_MS, () => this.serves(node))
    return node
  }

  private start (node: SimNode, options: JoinOptions = {}): void {
    const role = this.roles.get(node) as 'voter' | 'learner'
    node.wanted.set(NAME, this.plan.namespaces[0])
    node.joinWith = { bootstrap: { mode: 'join' }, role, minVoters: 1, removeAfter: REMOVE_AFTER_MS, ...options }
    this.watch.started(node)
    node.start()
    this.hostOf(node)?.formationEvents.open()
    this.clusterOf(node).addEventListener('formation', ({ detail: { phase, detail } }) => { if (phase === 'merging') this.trace(`${node.name}: ${detail}`) })
  }

  private stop (node: SimNode): void { this.await(`${node.name} stops`, SETTLE_MS, async () => { await node.stop() }) }

  private retire (source: SimNode): void {
    source.crash()
    this.pass(3_000)
    this.await('the node is removed', SETTLE_MS, async () => { await this.clusterOf(this.leader()).removeServer(source.peer) })
    this.pass(2_000)
  }

  /** Takes the old group down if the plan says so, and stops the source. Returns the nodes that will return. */
  private loseGroup (source: SimNode): SimNode[] {
    const { outage, hasSurvivors, losesDisks, voters, meetsLate } = this.story
    const own = this.shuffled(this.old.filter(node => this.roles.get(node) === 'voter'))
    const minority = (voters - 1) >> 1
    const survivors = hasSurvivors ? [...own.slice(0, Math.max(0, minority - 1)), ...this.old.filter(node => !own.includes(node))] : []
    const down = outage === undefined ? [] : this.old.filter(node => !survivors.includes(node))
    if (outage === 'stop') this.await('all stop', SETTLE_MS, async () => { await Promise.all([source, ...down].map(async node => { await node.stop() })) })
    for (const node of down) if (outage === 'freeze') node.life?.pause(); else node.crash()
    if (outage === 'freeze') this.cutOff(down)
    source.crash()
    if (meetsLate) this.mesh.apart = (a, b) => (a === source) !== (b === source)
    // The others keep a majority without the source.
    const lost = losesDisks && outage !== 'stop' ? down.filter(node => own.includes(node)).slice(0, minority - (this.story.source === 'voter' ? 1 : 0)) : []
    for (const node of lost) node.crash()
    this.old = this.old.filter(node => !lost.includes(node))
    return down.filter(node => !lost.includes(node))
  }

  /** The simulated network does not notice a frozen process by itself, as real pings would. */
  private cutOff (frozen: readonly SimNode[]): void {
    for (const a of frozen) for (const b of this.nodes) if (!frozen.includes(b)) for (const [from, to] of [[a, b], [b, a]]) this.mesh.cutWay(from, to, true)
  }

  private recover (source: SimNode): void {
    this.trace(`${source.name} is recovered`)
    const identity = { clusterId: Uint8Array.from({ length: 32 }, () => this.random.int(0, 255)), incarnation: 'f'.repeat(16) }
    const now = wallTime(this.scheduler.now, source.wallOffset)
    source.disk.offline(async store => {
      const group = await readStoredGroup(await openGroupStorage(store, NAME))
      await foundFromCopy({ store, self: source.peer, identity, now }, group, group.storage.identity?.clusterId)
    })
    this.newId = hex(identity.clusterId)
    this.pass(this.random.int(500, 5_000))
    this.start(source)
    this.until('the new group serves', SETTLE_MS, () => this.serves(source))
  }

  private letReturn (down: readonly SimNode[]): void {
    for (const node of this.shuffled(down)) {
      if (node.up) this.thaw(node)
      else this.start(node)
      this.pass(this.story.returnGapMs)
    }
    if (this.story.meetsLate) this.pass(this.random.int(0, 10_000))
  }

  private thaw (node: SimNode): void {
    this.trace(`${node.name} goes on`)
    node.life?.resume(false)
    for (const other of this.nodes) if (other !== node) for (const [from, to] of [[node, other], [other, node]]) this.mesh.healWay(from, to)
  }

  private undergo (event: Event, source: SimNode): void {
    // A learner cannot go on without its only voter.
    if (this.story.voters === 1 && this.story.source === 'voter') return
    const settle = (): void => { this.until('the old group works', SETTLE_MS, () => this.areIn(this.old, this.oldId) && this.leader() !== undefined) }
    const restart = (nodes: readonly SimNode[], isOrderly: boolean): void => {
      if (isOrderly) this.await('they stop', SETTLE_MS, async () => { await Promise.all(nodes.map(async node => { await node.stop() })) })
      for (const node of nodes) node.crash()
      this.pass(this.random.int(100, 8_000))
      for (const node of nodes) this.start(node)
      settle()
      // As a deploy does, which waits for the probe.
      this.pass(1_000)
    }
    settle()
    this.trace(event)
    // With one node, a crash is one of all members.
    const mayCrash = this.old.length > 1
    if (event === 'election') restart([this.leader() as SimNode], !mayCrash)
    if (event === 'rolling-restart' || event === 'rolling-crash') for (const node of this.shuffled(this.old)) restart([node], event === 'rolling-restart' || !mayCrash)
    if (event === 'restart-of-all') restart(this.old, true)
    if (event === 'crash-of-all') {
      // Members store the uptime some seconds after a write.
      this.await('the old group takes a write', SETTLE_MS, async () => { await this.clusterOf(this.leader()).set('before-crash', 'x') })
      this.pass(6_000)
      restart(this.old, false)
    }
    if (event === 'replacement') this.old.push(this.newcomer('voter'))
    if (event === 'removal') {
      const isOut = (): boolean => this.leader() !== undefined && !this.clusterOf(this.leader()).members().some(({ peer }) => peer.toString() === source.peer)
      // An absent voter stays while its vote cannot move.
      for (let waited = 0; waited < 3 * REMOVE_AFTER_MS && !isOut(); waited += 10_000) this.pass(10_000)
    }
  }

  /** Both groups must keep their nodes, and say that there are two. The operator then does what the warning says. */
  private endSplit (source: SimNode): void {
    const isLoud = (node: SimNode): boolean => (this.hostOf(node)?.cluster.stats().otherGroups ?? []).length > 0
    this.until('a split is loud', SETTLE_MS, () => [source, ...this.old].every(isLoud))
    this.pass(20_000)
    if (!this.areIn(this.old, this.oldId) || !this.areIn([source], this.newId)) throw new Violation('a group that was at work keeps its data', this.describe())
    this.stop(source)
    this.start(source, { clusterId: this.oldId })
    if (this.story.source !== 'retired') return
    this.until('the node learns of its removal', SETTLE_MS, () => this.hostOf(source)?.state === 'removed')
    bringBack(source)
  }

  private write (n: number): void {
    if (!this.isWriting) return
    const node = this.random.pick(this.nodes.slice(0, this.used))
    const { life } = node
    if (life?.paused === false && this.serves(node)) {
      this.calls++
      let isOver = false
      const end = (): void => {
        if (!isOver) this.calls--
        isOver = true
      }
      const forget = life.onDeath(end)
      void this.clusterOf(node).set(`key-${n}`, 'x').then(() => { this.acknowledged.push(`key-${n}`) }, (error: Error) => {
        if (!(error instanceof RaftMeshError)) this.fail('a call ends as documented', String(error.stack))
      }).finally(() => {
        forget()
        end()
      })
    }
    this.scheduler.after(WRITE_EVERY_MS, () => { this.write(n + 1) })
  }

  /** Only a minority of the disks is ever lost, so every acknowledged write is on one that has survived. */
  private checkWrites (source: SimNode): void {
    const found = new Set(this.await('all is read', SETTLE_MS, async () => await this.clusterOf(source).keys()))
    this.close()
    for (const node of [source, ...this.old]) {
      node.disk.offline(async store => {
        if ((await new Slots(store, NAME).old()).length === 0) return
        await using aside = await openSetAside(store, NAME, { clock: STANDING_CLOCK })
        for (const key of this.acknowledged) if (!found.has(key) && await aside.kv?.row(Buffer.from(key)) !== undefined) found.add(key)
      })
    }
    const missing = this.acknowledged.filter(key => !found.has(key))
    if (missing.length > 0) throw new Violation('every acknowledged write is in the group or in what was set aside last', `${missing.join(', ')} are in neither`)
  }

  private shuffled (nodes: readonly SimNode[]): SimNode[] {
    return nodes.map(node => [this.random.next(), node] as const).sort(([a], [b]) => a - b).map(([, node]) => node)
  }

  private hostOf (node: SimNode): NamespaceHost | undefined { return node.hosts.get(NAME) }
  private clusterOf (node: SimNode | undefined): Cluster { return (node?.hosts.get(NAME) as NamespaceHost).cluster }
  private leader (): SimNode | undefined { return this.old.find(node => this.hostOf(node)?.leading === true) }
  private votersOf (): readonly string[] { return this.hostOf(this.old[0])?.group?.status().committedConfiguration.voters ?? [] }

  private serves (node: SimNode): boolean {
    const host = this.hostOf(node)
    return !node.isStopping && host?.leader !== undefined && (host.state === 'leader' || host.state === 'follower')
  }

  private areIn (nodes: readonly SimNode[], clusterId: string): boolean { return nodes.every(node => this.serves(node) && this.hostOf(node)?.clusterId === clusterId) }
}
