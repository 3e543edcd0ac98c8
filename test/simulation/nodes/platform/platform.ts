import { fewestOf, isMistake, newNodesOf } from './deployment.js'
import { Faults } from './faults.js'
import { Fleet, statusOf } from './fleet.js'
import { HealthTrial } from './health-trial.js'
import { MajorityCheck } from './majority-check.js'
import { KEY, Mistakes } from './mistakes.js'
import { simulatedTarget } from '../sim-storage.js'
import { BackupStore } from '../../../../src/backup/store/index.js'
import { UnknownOutcomeError } from '../../../../src/errors.js'
import type { Deployment, Step } from './deployment.js'
import type { Routine } from './mistakes.js'
import type { EverydayWorld } from '../everyday/everyday-world.js'
import type { Story } from '../everyday/story.js'
import type { SimNode } from '../sim-node.js'
import type { RaftStatus } from '../../../../src/raft/types.js'

/** Time limit for an orderly stop without faults. */
const STOP_MS = 6_000
/** Time limit until the probe of a started node passes. */
const PROBE_MS = 30_000
/** Time after which an operator ends the faults and helps a deploy that is stuck. */
const STUCK_MS = 15_000
/** Time after which no member follows a leader without a majority any more. */
const STEP_DOWN_MS = 7_000
const BACKUPS = { to: '/backups', every: 10_000, keep: { count: 2 } }
/** Time limit until a write is in a backup. */
const BACKUP_MS = 4 * BACKUPS.every

export function storyOfDeployment (deployment: Deployment): Story {
  const { nodes, thinkMs, faultMs } = deployment
  const faults = { outageMs: 1_500, network: { meanMs: 2, loss: 0.01, duplicate: 0.01, reorder: 0.02, quiet: 0.5 } }
  return {
    name: 'a platform deploys',
    setting: { nodes, later: newNodesOf(deployment), byName: true, thinkMs, faults: faultMs === undefined ? undefined : faults },
    run: async (_people, world) => { await new Platform(world, deployment).run() }
  }
}

/** Starts and stops nodes like a container platform. It knows nothing of Raft: it has only a readiness probe and a signal. */
class Platform implements Routine {
  private readonly fleet: Fleet
  private readonly majority: MajorityCheck
  private readonly health: HealthTrial
  private readonly faults: Faults | undefined
  /** Nodes that were stopped for good, and that an operator has started again because their votes were missing. */
  private readonly rescued: SimNode[] = []
  /** Nodes that were stopped to scale down, each with the members that it knew. */
  private readonly spare = new Map<SimNode, readonly SimNode[]>()

  constructor (private readonly world: EverydayWorld, private readonly deployment: Deployment) {
    const { faultMs } = deployment
    const fleet = this.fleet = new Fleet(world, (node, ms) => {
      if (faultMs === undefined && !this.fleet.hasSlowLinks && ms > STOP_MS) world.fail('a stop ends in time', `${node.name} took ${Math.round(ms)} ms`)
    })
    this.majority = new MajorityCheck(world, fleet, fewestOf(deployment))
    this.health = new HealthTrial(world, fleet)
    this.faults = faultMs === undefined ? undefined : new Faults(world, fleet, faultMs)
  }

  async run (): Promise<void> {
    const { world: { people }, deployment: { nodes, minVoters, backups, key, expects, pace, steps }, fleet, faults, majority } = this
    fleet.join = {
      minVoters, ...key === true ? KEY : {},
      backups: backups === true ? BACKUPS : undefined,
      bootstrap: expects === true ? { mode: 'expect', expect: Math.min(3, nodes) } : undefined,
      // A member that is behind then needs many round trips.
      limits: steps.some(({ what }) => what === 'rollback') ? { append: 1_024 } : undefined
    }
    await this.launch(people.all)
    // New nodes that find no sign of the old ones could found a group of their own.
    if (faults?.hidesNodes === true) fleet.join = { ...fleet.join, bootstrap: { mode: 'join' } }
    majority.start()
    for (const step of steps) {
      people.note(JSON.stringify(step))
      const isUsual = step.what !== 'trial' && !isMistake(step)
      if (isMistake(step)) await this.settle()
      majority.isOn = faults === undefined && (isUsual || step.what === 'wrong key')
      if (isUsual) faults?.start()
      await this.take(step)
      if (this.rescued.length > 0) await this.settle()
      await people.sleep(pace.restMs)
    }
    await this.settle()
    await this.health.expectAgreement()
    if (backups === true) await this.expectBackup()
    majority.isOn = false
  }

  /** Whichever members have made the backups so far, a write reaches one. */
  private async expectBackup (): Promise<void> {
    const { people, backupFiles } = this.world
    const [node] = this.fleet.nodes
    await people.writeAtLast(node, PROBE_MS)
    const { commit } = statusOf(node) as RaftStatus
    const place = new BackupStore(simulatedTarget(backupFiles, BACKUPS.to))
    await people.inTime('a write reaches a backup', BACKUP_MS, async () => {
      while (((await place.newest(people.handle(node).namespace))?.index ?? 0) < commit) await people.sleep(1_000)
    })
  }

  private async take (step: Step): Promise<void> {
    const { world: { people }, fleet, majority } = this
    const old = people.random.shuffle(fleet.nodes)
    const dispensable = old.length - fewestOf(this.deployment)
    // If a restart of the last nodes overlaps earlier stops, the group cannot know which of them will return.
    if (step.what === 'restart of all' || (step.what === 'rolling restart' && dispensable === 0)) await fleet.whenStopped()
    switch (step.what) {
      case 'scale': {
        const surplus = old.slice(step.to)
        const missing = Math.max(0, step.to - old.length)
        const returning = step.reuses ? this.takeSpares(missing) : []
        for (const node of surplus) this.spare.set(node, fleet.membersIn(statusOf(node)?.configuration))
        await this.signal(surplus)
        await this.launch(returning, missing - returning.length)
        break
      }
      case 'rolling restart': await this.restartInTurn(batchesOf(old, Math.min(step.batch, Math.max(1, dispensable)))); break
      case 'rolling replacement': {
        const surge = step.surge || dispensable === 0
        for (const batch of batchesOf(old, surge ? step.batch : Math.min(step.batch, dispensable))) {
          if (!surge) await this.signal(batch)
          await this.launch([], batch.length)
          if (surge) await this.signal(batch)
        }
        break
      }
      case 'blue-green':
        await this.launch([], old.length)
        await this.signal(old)
        break
      case 'restart of all': {
        const { isOn } = majority
        await this.signal(old)
        majority.isOn = false
        await this.whenDown()
        majority.awaitsVoters = true
        majority.isOn = isOn
        for (const node of people.random.shuffle(old)) {
          await fleet.start([node])
          await people.sleep(step.startGapMs)
        }
        majority.awaitsVoters = false
        await this.whenReady(old)
        break
      }
      case 'trial':
        await this.settle()
        await this.health.run(step)
        await this.whenReady(fleet.nodes)
        break
      default: await new Mistakes(this.world, fleet, this, this.deployment.pace).make(step)
    }
  }

  /** Without a key, a node believes only the members that it knows. So it can return only while one of those runs. */
  private takeSpares (count: number): SimNode[] {
    const { wanted } = this.fleet
    const able = [...this.spare].filter(([, known]) => this.deployment.key === true || known.some(node => wanted.has(node))).map(([node]) => node).slice(0, count)
    for (const node of able) this.spare.delete(node)
    return able
  }

  /** Restarts nodes with their disks. Three or five voters that restart one by one must keep their configuration. */
  private async restartInTurn (batches: ReadonlyArray<readonly SimNode[]>): Promise<void> {
    const { world, fleet } = this
    const votersNow = (): string => [fleet.configuration.voters, fleet.configuration.outgoing].flat().map(voter => fleet.nodeOf(voter).name).sort().join()
    const before = fleet.nodes.map(({ name }) => name).sort().join()
    const isQuiet = world.nodes.every(node => node.isClient || node.up === fleet.wanted.has(node))
    const mustKeep = this.faults === undefined && isQuiet && [3, 5].includes(batches.length) && batches.length === fleet.wanted.size && votersNow() === before
    const { onChange } = world.voters
    world.voters.onChange = group => {
      onChange(group)
      if (mustKeep && votersNow() !== before) world.fail('a rolling restart changes no configuration', `the voters were ${before}, and are ${votersNow()}`)
    }
    for (const batch of batches) {
      await this.signal(batch)
      await this.whenDown()
      await this.launch(batch)
    }
    world.voters.onChange = onChange
  }

  async launch (known: readonly SimNode[], count = 0): Promise<void> {
    const fresh = Array.from({ length: count }, () => this.world.people.newcomer())
    await this.fleet.start([...known, ...fresh])
    for (const node of fresh) this.writeFirst(node)
    await this.whenReady([...known, ...fresh])
  }

  /** The program of a new node writes as soon as it has its handle. */
  private writeFirst (node: SimNode): void {
    const { world, fleet, majority } = this
    const { life } = node
    const since = world.scheduler.now
    const others = world.nodes.filter(other => other !== node && other.up && !other.isClient).map(other => ({ other, process: other.alive }))
    world.people.writeOnce(node).catch((error: Error) => {
      const isOwed = node.life === life && fleet.wanted.has(node) && majority.isOn && majority.excusedAt <= since
      // The member that got the write may stop before it responds.
      const hasStopped = others.some(({ other, process }) => !process.alive || other.isStopping)
      const isCutShort = hasStopped && error instanceof UnknownOutcomeError && world.scheduler.now - since < world.plan.requestMs
      if (isOwed && !isCutShort) world.fail('the first write of a new node succeeds', `${node.name}: ${error.name}: ${error.message}`)
    })
  }

  async signal (nodes: readonly SimNode[]): Promise<void> {
    const { gapMs } = this.deployment.pace
    for (const [i, node] of nodes.entries()) {
      if (i > 0 && gapMs > 0) await this.world.sleep(gapMs)
      this.fleet.signal(node)
    }
  }

  private async whenDown (): Promise<void> {
    await this.fleet.whenStopped()
    await this.world.sleep(this.deployment.pace.downMs)
  }

  /** Waits until the probe of each node has passed once. */
  async whenReady (nodes: readonly SimNode[]): Promise<void> {
    const { world, fleet, faults } = this
    const since = world.scheduler.now
    const limit = faults === undefined ? PROBE_MS : STUCK_MS + 2 * PROBE_MS
    let helpAt = since + STUCK_MS
    for (let waiting = nodes; waiting.length > 0;) {
      await world.sleep(this.deployment.pace.probeMs)
      waiting = waiting.filter(node => fleet.probe(node) !== undefined)
      const { now } = world.scheduler
      if (now - since > limit) world.fail('a started node gets ready', `${waiting.map(node => `${node.name}: ${fleet.probe(node)}`).join(', ')}: ${world.describe()}`)
      if (now < helpAt) continue
      helpAt = now + STUCK_MS
      await this.rescue()
    }
  }

  /** Ends the faults. A stop during a fault may have cost the majority, so an operator also starts the voters that are missing. */
  private async rescue (): Promise<void> {
    const { fleet, faults } = this
    if (faults === undefined) return
    await faults.heal()
    await fleet.whenStopped()
    const configurations = [fleet.configuration, ...fleet.running.flatMap(node => statusOf(node)?.configuration ?? [])]
    const voters = new Set(configurations.flatMap(({ voters, outgoing }) => [...voters, ...outgoing]).map(voter => fleet.nodeOf(voter)))
    const missing = [...voters].filter(node => !fleet.wanted.has(node))
    this.rescued.push(...missing)
    await fleet.start(missing)
  }

  /** Ends the faults, and waits until only the platform's own nodes run and their group works. */
  private async settle (): Promise<void> {
    const { world: { people }, fleet } = this
    await this.faults?.heal()
    await fleet.whenStopped()
    // A leader that has lost its majority in a fault passes the probe for a moment.
    if (this.faults !== undefined) await people.sleep(STEP_DOWN_MS)
    await this.whenReady(fleet.nodes)
    while (this.rescued.length > 0) {
      await this.signal(this.rescued.splice(0))
      await fleet.whenStopped()
      await this.whenReady(fleet.nodes)
    }
    // Two running voters of three are never ready, because none of them may fail.
    if (fleet.wanted.size >= 3) await people.ready(...fleet.nodes)
  }
}

function batchesOf<T> (items: readonly T[], size: number): T[][] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, i) => items.slice(i * size, (i + 1) * size))
}
