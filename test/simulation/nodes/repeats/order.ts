import { planOf } from '../everyday/setting.js'
import { findingClient } from '../finding-client.js'
import { World } from '../world.js'
import type { Handle } from '../programs/program.js'
import type { SimNode } from '../sim-node.js'
import type { RunOptions } from '../world.js'
import type { Cluster } from '../../../../src/api/api.js'

/** After these, the program on the leader can still reach the group. */
const PASSING = ['is cut off from the client', 'is cut off for a while', 'hands over'] as const
export const FAILURES = ['crashes', 'freezes', 'is cut off from the members', 'stops', ...PASSING] as const
export type Failure = typeof FAILURES[number]

const LIMIT_MS = 60_000
const WRITES = 40
/** Long enough for an election. */
const CUT_MS = 3_000
/** Time for the replay to reach a write whose caller has its response. */
const REPLAY_MS = 200

/** The results of one caller's writes, in the order of its calls. An error stands as its text. */
export type Results = Array<number | string>

/** Three members and a client. They write without waiting for responses, while the leader fails. */
export class OrderWorld extends World {
  private readonly name = this.plan.namespaces[0].name

  constructor (seed: number, options: RunOptions = {}) {
    const plan = planOf({ nodes: 3, founded: [[0, 1, 2]] })
    super(seed, { ...options, plan: { ...plan, network: { ...plan.network, ordersRequests: true } } })
  }

  /** Returns the results by caller. In the right order, they count from 1 on. */
  play (failure: Failure): Record<string, Results> {
    this.found()
    for (const node of this.nodes) node.start()
    this.until('the group takes ids', LIMIT_MS, () => this.nodes.every(({ isClient, hosts }) => {
      return isClient || hosts.get(this.name)?.leader !== undefined
    }))
    const leader = this.nodes.find(({ hosts }) => hosts.get(this.name)?.leading) as SimNode
    const callers = this.nodes.filter(node => node !== leader || PASSING.some(passing => passing === failure))
    const runs = this.await('the callers are ready', LIMIT_MS, async () => await Promise.all(callers.map(async node => {
      return await this.prepare(node, node.isClient ? findingClient(node, node.shared, this.name) : this.clusterOf(node))
    })))
    const gapMs = this.random.pick([0.5, 2, 100])
    this.scheduler.after(this.random.next() * 10 * gapMs, () => { this.strike(leader, failure) })
    const results = this.await('all calls end', LIMIT_MS, async () => await Promise.all(runs.map(async run => await run(gapMs))))
    return Object.fromEntries(callers.map(({ name }, i) => [name, results[i]]))
  }

  private clusterOf (node: SimNode): Cluster { return node.hosts.get(this.name)?.cluster as Cluster }

  /** Takes a lock and an item. Returns a function that writes under the lock's fence, and gives both up without waiting. */
  private async prepare ({ name, alive: life }: SimNode, kv: Handle): Promise<(gapMs: number) => Promise<Results>> {
    const lock = await kv.lock(name)
    const queue = kv.queue(`jobs-${name}`)
    await queue.push('job')
    const [item] = await queue.pop()
    const write = async (): Promise<number | string> => {
      const { results: [result] } = await kv.txn({ compare: [lock.fence()], then: [{ type: 'increment', key: `count-${name}` }] })
      return result?.type === 'increment' ? result.value : 'overtaken by the release'
    }
    return async gapMs => {
      const writes: Array<Promise<number | string>> = []
      for (let i = 0; i < WRITES; i++) {
        writes.push(write().catch(String))
        await life.sleep(this.random.exponential(gapMs))
      }
      await Promise.all([lock.release(), item.ack()])
      const results = await Promise.all(writes)
      await life.sleep(REPLAY_MS)
      return this.lastChange(queue.name) > this.lastChange(`count-${name}`) ? results : [...results, 'overtaken by the acknowledgement']
    }
  }

  /** Returns the place in the history of the last change of a key that contains this text. */
  private lastChange (part: string): number {
    const events = this.watch.replayOf(this.plan.namespaces[0].group).changes.flatMap(({ events }) => events)
    return events.findLastIndex(event => Buffer.from(event.type === 'put' ? event.row.key : event.key).includes(part))
  }

  protected strike (leader: SimNode, failure: Failure): void {
    const ways = (others: readonly SimNode[]): SimNode[][] => others.flatMap(other => [[leader, other], [other, leader]])
    const cut = (others: readonly SimNode[]): void => { for (const [a, b] of ways(others)) this.mesh.cutWay(a, b, true) }
    const members = this.nodes.filter(node => node !== leader && !node.isClient)
    const fail = (error: Error): void => { this.fail(`the leader ${failure}`, error.message) }
    this.trace(`${leader.name} ${failure}`)
    switch (failure) {
      case 'crashes': return leader.crash()
      case 'freezes': return leader.alive.pause()
      case 'is cut off from the members': return cut(members)
      case 'is cut off for a while':
        this.scheduler.after(CUT_MS, () => { for (const [a, b] of ways(members)) this.mesh.healWay(a, b) })
        return cut(members)
      case 'is cut off from the client': return cut(this.clients)
      case 'hands over': return void this.clusterOf(leader).transferLeadership().catch(fail)
      case 'stops': return void leader.stop().catch(fail)
    }
  }
}
