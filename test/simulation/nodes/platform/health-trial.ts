import { statusOf } from './fleet.js'
import { isMajority } from '../everyday/majority.js'
import { RaftMeshError } from '../../../../src/errors.js'
import type { Cause, Trial } from './deployment.js'
import type { Fleet } from './fleet.js'
import type { EverydayWorld } from '../everyday/everyday-world.js'
import type { SimNode } from '../sim-node.js'
import type { Random } from '../../random.js'

/** Time in which a group must notice a cause. A silent voter may also lose its vote in that time. */
const NOTICE_MS = 16_000
/** Time limit until all members agree, after the last cause has ended. */
const AGREE_MS = 10_000
/** Time limit for a write after the kills: ten election timeouts. */
const WRITE_MS = 15_000
const REQUEST_MS = 2_000
const FOR_EVER_MS = 3_600_000

/** Checks in both directions what the members say about the number of voters that may fail. */
export class HealthTrial {
  private readonly random: Random

  constructor (private readonly world: EverydayWorld, private readonly fleet: Fleet) { this.random = world.random.fork() }

  async run ({ causes, kills }: Trial): Promise<void> {
    const { people } = this.world
    await this.expectAgreement()
    const ends = causes.map(cause => this.begin(cause))
    if (causes.length > 0) {
      // A frozen disk cannot be noticed before something is written to it.
      await this.write()
      await people.sleep(NOTICE_MS)
    }
    if (kills) await this.killAsManyAsMayFail()
    for (const end of ends) end()
    await this.fleet.start(this.fleet.nodes)
    await this.expectAgreement()
  }

  /** Waits until every member names the right number. No fault may be left. */
  async expectAgreement (): Promise<void> {
    const { world, fleet } = this
    const right = (): number => {
      const { voters } = fleet.configuration
      return voters.filter(voter => fleet.nodeOf(voter).up).length - Math.floor(voters.length / 2) - 1
    }
    const endsAt = world.scheduler.now + AGREE_MS
    while (fleet.running.some(node => this.claimOf(node) !== right())) {
      if (world.scheduler.now > endsAt) world.fail('an alarm ends with its cause', `${right()} may fail, but after ${AGREE_MS} ms ${this.claims()}: ${world.describe()}`)
      await world.sleep(250)
    }
  }

  /** Returns a function that ends the cause. */
  private begin (cause: Cause): () => void {
    const { world, world: { people }, random } = this
    const awake = random.shuffle(this.awake)
    const [node] = awake
    const followers = awake.filter(other => other !== people.leader())
    if (awake.length < 2 || (cause === 'cut pair' && followers.length < 2)) return () => {}
    switch (cause) {
      case 'frozen disk':
        world.trace(`the disk of ${node.name} freezes`)
        node.disk.stall(FOR_EVER_MS)
        return () => { node.disk.heal() }
      case 'cut pair':
        people.cut(followers[0], followers[1])
        return () => { people.heal(followers[0], followers[1]) }
      case 'crash':
        void people.kill(node)
        return () => {}
      case 'pause': {
        // Real peers close their links to a process that is silent for so long.
        const others = awake.slice(1)
        people.pause(node)
        for (const other of others) people.cut(node, other)
        return () => {
          people.resume(node)
          for (const other of others) people.heal(node, other)
        }
      }
    }
  }

  private get awake (): SimNode[] { return this.fleet.running.filter(node => node.life?.paused === false) }

  private claimOf (node: SimNode): number | undefined { return this.world.people.handle(node).stats().faultTolerance }

  private claims (): string { return this.awake.map(node => `${node.name} says ${this.claimOf(node) ?? 'nothing'}`).join(', ') }

  /** Believes the member that promises most. */
  private async killAsManyAsMayFail (): Promise<void> {
    const { world } = this
    // A change that is about to commit may be the reason for a number.
    const isChanging = this.awake.some(node => statusOf(node)?.role === 'leader' && statusOf(node)?.configurationPending === true)
    if (isChanging) await world.sleep(AGREE_MS)
    const count = Math.max(-1, ...this.awake.map(node => this.claimOf(node) ?? -1))
    if (count < 0) return
    const claims = this.claims()
    const victims = this.worstVictims(count)
    await Promise.all(victims.map(async node => { await world.people.kill(node) }))
    const endsAt = world.scheduler.now + WRITE_MS
    while (!await this.write()) {
      if (world.scheduler.now <= endsAt) continue
      world.fail('as many may fail as the group says', `${claims}, but nothing commits without [${victims.map(({ name }) => name).join(', ')}]: ${world.describe()}`)
    }
  }

  /** Returns voters whose death leaves no working majority, if there are such. Otherwise it returns any. */
  private worstVictims (count: number): SimNode[] {
    const { fleet, world: { mesh, scheduler } } = this
    const voters = fleet.configuration.voters.map(voter => fleet.nodeOf(voter))
    const works = (node: SimNode): boolean => this.awake.includes(node) && node.disk.stalledUntil <= scheduler.now
    const choices = subsetsOf(voters, count)
    const fatal = choices.filter(dead => !isMajority([voters], node => works(node) && !dead.includes(node), (a, b) => mesh.carries(a, b)))
    return this.random.pick(fatal.length > 0 ? fatal : choices)
  }

  /** Returns whether a new client could write. */
  private async write (): Promise<boolean> {
    const { world } = this
    const servers = this.random.shuffle(this.awake)
    await using client = world.clients[0].client(world.plan.namespaces[0], { timeouts: { request: REQUEST_MS } }, undefined, () => servers)
    try {
      await client.set('probe', world.workload.value())
      return true
    } catch (error) {
      if (!(error instanceof RaftMeshError)) throw error
      world.trace(`the write of the trial failed: ${error.message}`)
      await world.sleep(100)
      return false
    }
  }
}

export function subsetsOf<T> (items: readonly T[], size: number): T[][] {
  return size === 0 ? [[]] : items.flatMap((item, i) => subsetsOf(items.slice(i + 1), size - 1).map(rest => [item, ...rest]))
}
