import { isMajority } from '../everyday/majority.js'
import { subsetsOf } from '../platform/health-trial.js'
import type { EverydayWorld } from '../everyday/everyday-world.js'
import type { SimNode } from '../sim-node.js'

/** Time limit until all members name the right number. A lost relay may cause an election and a change of voters first. */
const AGREE_MS = 45_000
const WRITE_MS = 30_000

/** Checks in both directions what the members say about the number of nodes that may fail, where some of those nodes are relays. */
export class RelayTrial {
  constructor (private readonly world: EverydayWorld, private readonly members: readonly SimNode[]) {}

  /** Kills as many nodes as may fail, or one relay if none may, and starts them again. */
  async run (): Promise<void> {
    const { people, mesh: { routers } } = this.world
    const mayFail = await this.expectAgreement()
    const relays = [...routers.relays]
    const choices = mayFail > 0 && people.random.chance(0.4) ? subsetsOf(this.mortal, mayFail) : relays.map(relay => [relay])
    const victims = people.random.pick(choices)
    const survivors = this.voters.filter(node => !victims.includes(node))
    for (const node of victims) await people.kill(node)
    if (mayFail > 0) {
      await people.writeAtLast(survivors[0], WRITE_MS)
      await this.expectAgreement()
    } else await people.sleep(people.random.pick([100, 5_000]))
    await people.start(victims)
    await people.until('a relay that restarts is used again', AGREE_MS, () => {
      return [...routers.homes].every(home => routers.placesOf(home).length === relays.length)
    })
  }

  /** Waits until every voter that reaches the leader names the right number, and returns it. */
  async expectAgreement (): Promise<number> {
    const { world, world: { people } } = this
    const claimOf = (node: SimNode): number | undefined => people.handle(node).stats().faultTolerance
    for (const endsAt = people.now + AGREE_MS; ; await people.sleep(250)) {
      const leader = people.leader()
      const led = this.voters.filter(node => leader !== undefined && (node === leader || world.mesh.reachable(node, leader)))
      const right = this.mayFail()
      if (led.length > 0 && led.every(node => claimOf(node) === right)) return right
      if (people.now <= endsAt) continue
      const claims = led.map(node => `${node.name} says ${claimOf(node) ?? 'nothing'}`).join(', ')
      world.fail('a path through a relay dies with it', `${right} may fail, but ${claims}: ${world.describe()}`)
    }
  }

  private get voters (): SimNode[] { return this.members.filter(node => this.world.people.isVoter(node)) }

  private get mortal (): SimNode[] { return [...new Set([...this.voters, ...this.world.mesh.routers.relays])].filter(node => node.up) }

  /** Returns the largest number of nodes whose death always leaves a majority of voters that reach each other. */
  private mayFail (): number {
    const { voters, mortal, world: { mesh: { routers } } } = this
    const survives = (dead: readonly SimNode[]): boolean =>
      isMajority([voters], node => node.up && !dead.includes(node), (a, b) => routers.survives(a, b, dead))
    let count = 0
    while (count <= mortal.length && subsetsOf(mortal, count).every(survives)) count++
    return count - 1
  }
}
