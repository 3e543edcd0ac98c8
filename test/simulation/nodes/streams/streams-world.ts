import { NEEDED_SETS } from '../../../../src/base/command-set.js'
import { STREAM_IDLE_MS } from '../../../../src/engine/snapshots/outgoing-stream.js'
import { AimedFaults } from './aimed-faults.js'
import { drawStreamsPlan, firstAim, isStored, NAME } from './plan.js'
import { WindowedNetwork } from './windowed-network.js'
import { explained } from '../explained.js'
import { leftoverOf } from '../stored-segments.js'
import { judge } from '../verdict.js'
import { World } from '../world.js'
import { Random } from '../../random.js'
import type { SimNode } from '../sim-node.js'
import type { RunOptions } from '../world.js'
import type { SeedResult } from '../../suites.js'
import type { GroupHandle } from '../../../../src/engine/index.js'

const LIMIT_MS = 30_000
/** The first chunk has this many rows, which the receiver writes as one batch. */
const SMALL_ROWS = 1_000
const ROWS_AT_ONCE = 100
const LARGE_BYTES = 64 << 10
/** Numbers of large values. With their history, they make five chunks, or more than a sender keeps. */
const LARGE_ROWS = { usual: 8, many: 72 }

export function runStreams (seed: number): SeedResult {
  return explained(`--suite streams --seed ${seed}`, options => new StreamsWorld(seed, options).play())
}

/** One group whose member needs a snapshot of several chunks, while clients write and faults hit the transfer. */
export class StreamsWorld extends World {
  readonly faults = new AimedFaults(this, this.random.fork())
  private readonly members = this.nodes.filter(node => !node.isClient)

  constructor (seed: number, options: RunOptions) { super(seed, { ...options, plan: drawStreamsPlan(new Random(~seed)) }) }

  override makeNetwork (node: SimNode): WindowedNetwork {
    return new WindowedNetwork(this, node, async (transfer, step, take) => await this.faults.around(transfer, step, take))
  }

  play (): SeedResult {
    const { streamedSnapshots } = NEEDED_SETS
    // A program's own machine always has stored snapshots. The oracles need the key-value store, so that gets them here.
    if (isStored(this.seed)) Object.assign(NEEDED_SETS, { streamedSnapshots: Infinity })
    try {
      return this.transfer()
    } finally {
      Object.assign(NEEDED_SETS, { streamedSnapshots })
    }
  }

  private transfer (): SeedResult {
    const { workload } = this
    for (const node of this.nodes) node.start()
    this.until('the group forms', LIMIT_MS, () => this.formed())
    this.leaveBehind(this.random.pick(this.members.filter(node => node.hosts.get(NAME)?.leading === false)))
    workload.start()
    this.causeFaults()
    this.settle()
    workload.stop()
    this.until('every call is answered', LIMIT_MS, () => workload.open === 0)
    judge(this)
    this.checkLeftovers()
    for (const node of this.members) this.nemesis.crash(node)
    this.until('every member opens after a power cut', LIMIT_MS, () => this.formed())
    judge(this)
    this.check()
    this.checkSegments()
    this.close()
    return { simulatedMs: this.scheduler.now, acknowledged: workload.acknowledged, reads: workload.reads }
  }

  /** Starts a member again, with its disk or as a new one, after the others have deleted the entries that it lacks. */
  private leaveBehind (absent: SimNode): void {
    const client = this.clients[0].client(this.plan.namespaces[0], { timeouts: { request: LIMIT_MS } })
    this.await('the group takes writes', LIMIT_MS, async () => await client.set('deleted', 'soon'))
    this.until('all members vote', LIMIT_MS, () => this.members.every(node => {
      const { configuration, configurationPending } = groupOf(node).status()
      return !configurationPending && configuration.voters.length === this.members.length
    }))
    absent.crash()
    if (this.random.chance(0.4)) absent.disk.wipe()
    const large = this.random.chance(0.05) ? LARGE_ROWS.many : LARGE_ROWS.usual
    this.await('the group takes writes', LIMIT_MS, async () => {
      await client.delete('deleted')
      for (let from = 0; from < SMALL_ROWS; from += ROWS_AT_ONCE) {
        await client.batch(Array.from({ length: ROWS_AT_ONCE }, (_, i) => ({ type: 'set', key: `a${from + i}`, value: 'small' })))
      }
      for (let i = 0; i < large; i++) await client.set(`b${i}`, `${i}`.padEnd(LARGE_BYTES, '.'))
      await client.close()
    })
    // A leader keeps the log for a member that it has heard recently.
    this.pass(3 * this.plan.namespaces[0].election)
    for (const group of this.members.filter(node => node.up).map(groupOf)) {
      this.await('the log shrinks', LIMIT_MS, async () => { await group.shrinkLog({ upTo: group.status().applied, urgent: true }) })
    }
    this.watch.started(absent)
    absent.start()
  }

  private causeFaults (): void {
    const { faults, nemesis, seed } = this
    const { fault, step } = faults.aim = firstAim(seed)
    this.until(`the fault hits its step (${step}: ${fault})`, LIMIT_MS, () => faults.hits.length > 0)
    const [{ isStreamed }] = faults.hits
    if (isStreamed === isStored(seed)) this.fail('the snapshot has the planned kind', `streamed: ${isStreamed}`)
    nemesis.start()
    this.pass(this.plan.chaosMs)
    faults.aim = undefined
    this.until('the aimed faults end', LIMIT_MS, () => faults.isIdle)
    this.trace('all heals')
    nemesis.heal()
  }

  private checkLeftovers (): void {
    const giveUpAt = this.scheduler.now + STREAM_IDLE_MS + LIMIT_MS
    for (const node of this.members) {
      for (let left = this.leftoversOf(node); left !== undefined; left = this.leftoversOf(node)) {
        if (this.scheduler.now > giveUpAt) this.fail('a transfer leaves nothing behind', `${node.name} has ${left}`)
        this.pass(1_000)
      }
    }
  }

  private leftoversOf (node: SimNode): string | undefined {
    const { openViews } = node.disk
    return openViews.size > 0 ? `${openViews.size} open views` : leftoverOf(node.disk)
  }
}

const groupOf = (node: SimNode): GroupHandle => node.hosts.get(NAME)?.group as GroupHandle
