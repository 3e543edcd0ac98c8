/** Rolling updates that add an optional namespace and drop it, each with a rollback. */
import { setTimeout as pause } from 'node:timers/promises'
import { restart } from './deploys.js'
import { judgeReviews } from './judge.js'
import { namesOf, PLAIN } from './replica.js'
import { until } from './until.js'
import { SERVICE_MS } from './world.js'
import type { Version } from './app/types.js'
import type { ShopFault } from './plan.js'
import type { Replica } from './replica.js'
import type { ShopWorld } from './world.js'
import type { Random } from '../../../test/simulation/random.js'

/** Longest time without a ready replica, if the deploy is the only fault. It allows for an election. */
const UNREADY_MS = 5_000

/** Writes reviews at the replicas that have their namespace, and remembers the acknowledged ones. */
class Reviewer {
  readonly #acknowledged: string[] = []
  #count = 0

  constructor (private readonly world: ShopWorld, private readonly random: Random) {}

  /** Failures are normal, because the namespace has no majority during a part of each deploy. */
  async writeUntil (end: AbortSignal): Promise<void> {
    const { platform, timeline } = this.world
    while (!end.aborted) {
      const replicas = platform.ready.filter(({ version }) => version.reviews !== undefined)
      if (replicas.length > 0) await this.#write(this.random.pick(replicas)).catch((error: unknown) => { timeline.journal.note('customers', `review: ${String(error)}`) })
      await pause(200)
    }
  }

  /** Checks that each replica takes a review, and has all acknowledged ones. */
  async audit (): Promise<void> {
    const { platform, timeline } = this.world
    await Promise.all(platform.replicas.map(async replica => {
      await timeline.expect(`${replica.name} takes a review and lists all`, SERVICE_MS, async () => {
        await this.#write(replica)
        // Before the list, which must have every review that is acknowledged.
        const acknowledged = [...this.#acknowledged]
        for (const text of judgeReviews(await replica.call('reviews', {}), acknowledged)) timeline.violation(`at ${replica.name}, ${text}`)
        return true
      })
    }))
    timeline.journal.say(`  audited ${this.#acknowledged.length} reviews`)
  }

  async #write (replica: Replica): Promise<void> {
    const id = String(++this.#count)
    await replica.call('review', { id })
    this.#acknowledged.push(id)
  }
}

/** Another fault can take the probes of both replicas that the deploy leaves running. */
async function watchProbes ({ platform, timeline }: ShopWorld, end: AbortSignal): Promise<void> {
  const hasCompany = (): boolean => timeline.faults.filter(({ servedAt }) => servedAt === Infinity).length > 1
  while (!end.aborted) {
    await until('a replica is ready during the deploy', UNREADY_MS, () => platform.ready.length > 0 || hasCompany())
      .catch((error: Error) => { timeline.violation(error.message) })
    await pause(200)
  }
}

/** Adds the namespace of reviews, and drops it. The first attempt at each is rolled back after one, two or all three replicas. */
export async function newNamespace (world: ShopWorld, { random }: ShopFault): Promise<void> {
  const { platform, release, timeline } = world
  // Other deploys replace disks. A replica with an empty one would wait for the dropped data of an earlier episode.
  const reviews = `/raft/reviews-${timeline.faults.filter(({ title }) => title === 'new-namespace').length}`
  const [adding, added]: Version[] = [{ found: [reviews], reviews }, { found: [], reviews }]
  const replicas = random.shuffle(platform.replicas)
  const [firstAdded, firstDropped] = [replicas.slice(0, random.int(1, 3)), replicas.slice(0, random.int(1, 3))]
  // Kubernetes rolls back in the order of the update, and other platforms in the opposite order.
  const isReversed = random.chance(0.5)
  const back = (updated: readonly Replica[]): readonly Replica[] => isReversed ? updated.toReversed() : updated
  const reviewer = new Reviewer(world, random.fork())

  const roll = async (what: string, updated: readonly Replica[], version: Version): Promise<void> => {
    timeline.journal.say(`  ${what} ${reviews}: ${namesOf(updated)}`)
    for (const replica of updated) await restart(world, replica, release, version)
    await world.untilServing()
    if (replicas.every(replica => replica.version.reviews !== undefined)) await reviewer.audit()
  }

  const end = new AbortController()
  const watching = Promise.all([reviewer.writeUntil(end.signal), watchProbes(world, end.signal)])
  try {
    await roll('adding', firstAdded, adding)
    await roll('rolling back the addition of', back(firstAdded), PLAIN)
    await roll('adding', replicas, adding)
    await roll('dropping', firstDropped, PLAIN)
    await roll('rolling back the drop of', back(firstDropped), added)
    await roll('dropping', replicas, PLAIN)
  } finally {
    end.abort()
    await watching
  }
}
