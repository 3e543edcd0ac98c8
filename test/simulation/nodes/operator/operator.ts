import { meet } from './meeting.js'
import { DRILL, SETTLE_MS } from './operator-world.js'
import { unlessDocumented } from './crew.js'
import type { Union } from './meeting.js'
import type { Backup, OperatorWorld } from './operator-world.js'
import type { Act, Event, Founding, Recovery, Restore } from './plan.js'
import type { SimNode } from '../sim-node.js'
import type { Random } from '../../random.js'
import type { SeedResult } from '../../suites.js'

/** Time that an operator needs from the outage to the end of the recovery. A member that runs takes a shorter outage for an election. */
const OPERATOR_MS = 8_000
/** Longer than the minute after which a group has gone on. */
const LONG_WAIT_MS = 80_000
/** A group that had a leader for less than this since a recovery has surely not gone on. */
const SHORT_MS = 40_000

/** Plays the acts of a plan. Each act begins with one group that works, and ends with a meeting of all groups that it has made. */
export class Operator {
  /** Cluster id of the group that the programs use. */
  private group = ''
  /** Stopped nodes with their disks, which somebody may start in a later act. */
  private shelf: SimNode[] = []
  private readonly backups: Backup[] = []
  /** Machines of the present act that the group cannot reach. */
  private apart: SimNode[] = []
  private readonly random: Random

  constructor (private readonly world: OperatorWorld) { this.random = world.random.fork() }

  run (): SeedResult {
    const { world, random } = this
    const { voters, learners, acts } = world.story
    world.trace(JSON.stringify(world.story))
    const first = world.machine()
    world.startAndWait(first, { bootstrap: { mode: 'force' } })
    this.group = world.hostOf(first)?.clusterId as string
    for (let i = 1; i < voters + learners; i++) this.add(this.group, i < voters ? 'voter' : 'learner')
    for (const act of acts) {
      this.resumePrograms()
      world.pass(random.int(3_000, 8_000))
      this.backups.push(world.backUp(this.group))
      world.trace(`act: ${JSON.stringify(act)}`)
      this.apart = []
      const shelved = this.shelf
      const union = this.play(act)
      const latecomers = shelved.filter(() => random.chance(0.6))
      this.shelf = this.shelf.filter(node => !latecomers.includes(node))
      for (const node of latecomers) world.start(node)
      // A latecomer may know none of the present members, or have a group of its own.
      this.group = meet(world, latecomers.length === 0 ? union : undefined)
    }
    world.dismiss(world.crews)
    world.watch.finished()
    world.checkSegments()
    world.close()
    return { simulatedMs: world.scheduler.now, acknowledged: world.history.acknowledged, reads: 0 }
  }

  private play (act: Act): Union | undefined {
    if (act.kind === 'recovery') return this.recover(act)
    if (act.kind === 'founding') return this.found(act)
    if (act.kind === 'restore') this.restore(act)
    if (act.kind === 'routine') for (const event of act.events) this.undergo(event)
    if (act.kind === 'drill') this.drill()
    if (act.kind === 'absence') this.replaceOthers()
    return undefined
  }

  /** Keeps one crew whose clients are all in the group, or starts a new one. */
  private resumePrograms (): void {
    const { world, group } = this
    const kept = world.crews.find(({ clients }) => [...clients.values()].every(({ clusterId }) => clusterId === group))
    world.dismiss(world.crews.filter(crew => crew !== kept))
    if (kept === undefined) world.hire(group)
    world.isWriting = true
  }

  private recover (act: Recovery): Union | undefined {
    const { world, random, group: old } = this
    const { history, scheduler } = world
    if (act.isIdle) {
      world.dismiss(world.crews)
      world.isWriting = false
    }
    const source = this.sourceOf(act)
    const down = this.loseGroup(act, source)
    world.pass(OPERATOR_MS)
    // Members that stop in order may have moved all votes to a survivor.
    const wasDown = history.ledMs(old, scheduler.now - OPERATOR_MS + 1_000, scheduler.now) === 0
    const recoveredAt = scheduler.now
    const groups = [old, world.recover(source)]
    const rival = act.again === 'other-disk' && down.length > 1 ? down.find(node => !node.up) : undefined
    if (rival !== undefined) world.recover(rival)
    if (act.isCutOff || !wasDown) this.separate(source)
    world.pass(random.int(500, 5_000))
    if (act.starts === 'first') this.startRecovered(act, source, groups)
    for (const node of down) {
      if (node.up) this.thaw(node)
      else world.start(node)
      world.pass(act.returnGapMs)
    }
    world.pass(random.int(0, 8_000))
    for (const event of act.meanwhile) this.undergo(event, source)
    if (act.starts === 'late') this.startRecovered(act, source, groups)
    const isShelved = act.starts === 'shelved' && world.leaderOf(old) !== undefined
    if (isShelved) this.shelf = [...this.shelf, source]
    else if (act.starts === 'shelved') this.startRecovered(act, source, groups)

    // With wrong clocks, a member that restarts may take the writes in its log for new ones.
    const hasGoneOn = history.ledMs(old, recoveredAt, scheduler.now) > SHORT_MS && (!act.isIdle || world.story.clocksDiffer)
    // A group does not believe a node that a person has removed. Nor one that it has removed itself, if a crash has cost the time of that.
    const mayCrash = world.story.meetsRoughly || act.meanwhile.some(event => event === 'election' || event.includes('crash'))
    const isRemoved = act.source === 'retired' || act.meanwhile.includes('removal') || (mayCrash && world.story.removesSoon && !this.isMember(source))
    const mustJoin = wasDown && !hasGoneOn && !isRemoved && rival === undefined && groups.length === 2 && world.serves(source)
    return mustJoin ? { promise: 'old nodes and clients join the recovered group by themselves', of: groups } : undefined
  }

  private sourceOf ({ source, outage }: Recovery): SimNode {
    const { world, random, group } = this
    const voters = world.votersOf(this.leader()).filter(({ up }) => up)
    if (source === 'voter' && (voters.length > 2 || outage !== 'none')) return random.pick(voters)
    const learner = this.add(group, 'learner')
    world.pass(2_000)
    if (source === 'retired') {
      learner.crash()
      world.pass(3_000)
      this.remove(learner)
      world.pass(2_000)
    }
    return learner
  }

  /** Takes the group down if the act says so, and stops the source. Returns the nodes that will return. */
  private loseGroup ({ outage, hasSurvivors, loses }: Recovery, source: SimNode): SimNode[] {
    const { world, random, group } = this
    const all = world.votersOf(this.leader())
    const others = random.shuffle(world.nodesOf(group).filter(node => node !== source))
    const voters = others.filter(node => all.includes(node))
    const majority = (all.length >> 1) + 1
    // With the source, the survivors are no majority, or the command would refuse.
    const survivors = hasSurvivors ? [...voters.slice(0, Math.max(0, majority - 2)), ...others.filter(node => !voters.includes(node))] : []
    const down = outage === 'none' ? [] : others.filter(node => !survivors.includes(node))
    if (outage === 'stop') world.stop([source, ...down])
    source.crash()
    const count = { none: 0, minority: Math.max(0, voters.length - majority), majority: voters.length }[loses]
    const lost = down.filter(node => voters.includes(node)).slice(0, count)
    for (const node of down) if (outage === 'freeze' && !lost.includes(node)) node.life?.pause(); else node.crash()
    // The simulated network does not notice a frozen process by itself, as real pings would.
    if (outage === 'freeze' && down.length > 0) world.cutOff(down, true)
    return down.filter(node => !lost.includes(node))
  }

  private thaw (node: SimNode): void {
    const { world } = this
    world.trace(`${node.name} goes on`)
    node.life?.resume(false)
    for (const other of world.nodes) if (other !== node && !this.apart.includes(other)) world.connect(node, other)
  }

  /** `groups` ends with the recovered group, and gets that of a further recovery. */
  private startRecovered ({ insists, again, isIdle }: Recovery, node: SimNode, groups: string[]): void {
    const { world, random } = this
    world.startAndWait(node)
    if (world.refused.has(node) && insists) world.startAndWait(node, { clusterId: groups[1] })
    if (world.refused.has(node)) return
    if (again === 'same-disk' && world.nodesOf(groups[1]).length === 1) {
      world.pass(random.int(1_000, 5_000))
      node.crash()
      groups.push(world.recover(node))
      world.startAndWait(node)
    }
    if (!isIdle && world.serves(node) && random.chance(0.4)) this.hire(groups.at(-1) as string)
  }

  private restore ({ backup, original, isCutOff, size }: Restore): void {
    const { world, random } = this
    const chosen = backup === 'new' ? this.backups.at(-1) as Backup : random.pick(this.backups)
    world.pass(random.int(5_000, 12_000))
    const down = original === 'runs' ? [] : world.running
    for (const node of down) node.crash()
    const node = world.machine()
    const group = world.restore(node, chosen)
    if (isCutOff) this.separate(node)
    world.startAndWait(node)
    if (isCutOff || original !== 'runs') for (let i = 1; i < size; i++) this.add(group, 'voter', isCutOff)
    if (random.chance(0.5)) this.hire(group)
    world.pass(random.int(0, 10_000))
    if (original === 'down') for (const old of down) world.start(old)
  }

  private found ({ size, mode, third }: Founding): Union | undefined {
    const { world, random } = this
    const node = world.machine()
    this.separate(node)
    world.startAndWait(node, { bootstrap: { mode } })
    const group = world.hostOf(node)?.clusterId as string
    // The programs make the first writes, as in the first group. So both groups give out the same lease ids.
    this.hire(group)
    for (let i = 1; i < size; i++) this.add(group, 'voter', true)
    world.pass(random.int(4_000, 12_000))
    const groups = [this.group, group]
    if (third !== 'none') groups.push(this.startThird(third === 'restored' ? world.backUp(random.pick(groups)) : undefined))
    const merges = world.story.hasOnSplit || (third === 'none' && world.clusterOf(node).stats().provisional === true)
    return merges && third !== 'restored' ? { promise: 'groups that were founded apart merge', of: groups } : undefined
  }

  /** Founds or restores a group on a machine that reaches only its own clients, and returns its cluster id. */
  private startThird (backup: Backup | undefined): string {
    const { world } = this
    const node = world.machine()
    if (backup !== undefined) world.restore(node, backup)
    world.cutOff([node])
    world.startAndWait(node, { bootstrap: { mode: 'force' } })
    const group = world.hostOf(node)?.clusterId as string
    world.cutOff([node, world.hire(group)])
    world.pass(this.random.int(4_000, 12_000))
    return group
  }

  /** Restores a backup under another name, uses it, and keeps a backup of the result. */
  private drill (): void {
    const { world, random } = this
    const node = world.machine('voter', DRILL)
    const group = world.restore(node, random.pick(this.backups))
    world.startAndWait(node)
    world.await('a drill takes writes', SETTLE_MS, async () => await world.clusterOf(node).set('drill', 'x'))
    world.pass(random.int(2_000, 8_000))
    this.backups.push(world.backUp(group))
    world.stop([node])
  }

  /** Replaces up to three members while one is away. That one returns at the meeting, or in a later act. */
  private replaceOthers (): void {
    const { world, random, group } = this
    for (let voters = world.votersOf(this.leader()).length; voters < 3; voters++) this.add(group)
    const [absent, ...others] = random.shuffle(world.nodesOf(group))
    world.stop([absent])
    for (const node of others.slice(0, 3)) this.replace(node)
    if (random.chance(0.5)) this.shelf = [...this.shelf, absent]
    else world.start(absent)
  }

  /** Does nothing if the group does not work, or gives way meanwhile. `absent`: a member that may be removed. */
  private undergo (event: Event, absent?: SimNode): void {
    const { world, random, group } = this
    const members = (): SimNode[] => world.nodesOf(group).filter(node => !this.apart.includes(node))
    const works = (): boolean => {
      for (let waited = 0; waited < 10_000 && world.leaderOf(group) === undefined; waited += 500) world.pass(500)
      return world.leaderOf(group) !== undefined && world.running.every(node => this.apart.includes(node) || world.hostOf(node)?.clusterId === group)
    }
    const restart = (nodes: readonly SimNode[], isOrderly: boolean): void => {
      if (isOrderly) world.stop(nodes)
      for (const node of nodes) node.crash()
      world.pass(random.int(100, 5_000))
      for (const node of nodes) world.start(node)
      // As a deploy does, which waits for the probe.
      world.pass(2_000)
    }
    if (!works()) return
    world.trace(event)
    if (event === 'election') restart([this.leader()], false)
    if (event === 'rolling-restart' || event === 'rolling-crash') for (const node of random.shuffle(members())) if (works()) restart([node], event === 'rolling-restart')
    if (event === 'restart-of-all' || event === 'crash-of-all') restart(members(), event === 'restart-of-all')
    if (event === 'replacement') this.replace(random.pick(members()))
    if (event === 'removal' && absent !== undefined) this.remove(absent)
    if (event === 'long-wait') world.pass(LONG_WAIT_MS)
    if (event === 'partition') {
      const node = random.pick(members())
      world.cutOff([node])
      world.pass(random.int(1_000, 10_000))
      this.thaw(node)
    }
  }

  private replace (node: SimNode): void {
    this.add(this.group)
    this.world.stop([node])
    this.remove(node)
  }

  /** The group may refuse that, or may have removed the node by itself. */
  private remove (node: SimNode): void {
    const { world } = this
    const leader = world.leaderOf(this.group)
    if (leader === undefined) return
    world.trace(`${node.name} is removed`)
    world.await('a removal ends', SETTLE_MS, async () => { await world.clusterOf(leader).removeServer(node.peer).catch(unlessDocumented) })
  }

  private add (clusterId: string, role: 'voter' | 'learner' = 'voter', isApart = false): SimNode {
    const { world } = this
    const node = world.machine(role)
    if (isApart) this.separate(node)
    world.startAndWait(node, { clusterId })
    // A new member gets its vote a moment later.
    world.pass(1_000)
    return node
  }

  /** Starts programs beside a new group. */
  private hire (group: string): void {
    const node = this.world.hire(group)
    if (this.apart.length > 0) this.separate(node)
  }

  private separate (node: SimNode): void {
    this.apart.push(node)
    this.world.cutOff(this.apart)
  }

  /** Whether a running node of the group lists this node as a member. */
  private isMember (node: SimNode): boolean {
    const { world } = this
    return world.nodesOf(this.group).some(other => world.clusterOf(other).members().some(({ peer }) => peer.toString() === node.peer))
  }

  private leader (): SimNode {
    const { world, group } = this
    world.until('the group has a leader', SETTLE_MS, () => world.leaderOf(group) !== undefined)
    return world.leaderOf(group) as SimNode
  }
}
