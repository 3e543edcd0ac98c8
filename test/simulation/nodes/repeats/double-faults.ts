import { planOf } from '../everyday/setting.js'
import { findingClient } from '../finding-client.js'
import { World } from '../world.js'
import type { Handle } from '../programs/program.js'
import type { SimNode } from '../sim-node.js'

const LIMIT_MS = 120_000
const STRIKES = 4
const VOTERS = 5

/**
 * Five voters and a client, on links with a delay. Each writes without waiting for responses, while the leader and another member are
 * cut off or frozen at about the same time.
 */
export class DoubleFaultWorld extends World {
  private readonly name = this.plan.namespaces[0].name
  private isOver = false

  constructor (seed: number) {
    const plan = planOf({ nodes: VOTERS, founded: [Array.from({ length: VOTERS }, (_, i) => i)] })
    super(seed, { plan: { ...plan, network: { ...plan.network, meanMs: 20, roundTripMs: 40, ordersRequests: true } } })
  }

  /** Returns the results of the writes that were done, by caller and in the order of the calls. */
  play (): Record<string, number[]> {
    this.found()
    for (const node of this.nodes) node.start()
    this.until('the group serves', LIMIT_MS, () => this.members.every(({ hosts }) => hosts.get(this.name)?.leader !== undefined))
    const [results] = this.await('all calls end', LIMIT_MS, async () => await Promise.all([
      Promise.all(this.nodes.map(async node => [node.name, await this.write(node)] as const)),
      this.strike()
    ]))
    return Object.fromEntries(results)
  }

  private get members (): SimNode[] { return this.nodes.filter(({ isClient }) => !isClient) }

  private async write (node: SimNode): Promise<number[]> {
    const kv = node.isClient ? findingClient(node, node.shared, this.name) : node.hosts.get(this.name)?.cluster as Handle
    const writes: Array<Promise<number[]>> = []
    while (!this.isOver) {
      // The order is a promise about the writes of clients and followers that are done.
      const write = kv.txn({ then: [{ type: 'increment', key: node.name }] }).then(({ revision }) => [revision], () => [])
      if (node.hosts.get(this.name)?.leading !== true) writes.push(write)
      await node.alive.sleep(this.random.exponential(node.isClient ? 15 : 60))
    }
    return (await Promise.all(writes)).flat()
  }

  private async strike (): Promise<void> {
    for (let i = 0; i < STRIKES; i++) {
      const leader = this.members.find(({ hosts }) => hosts.get(this.name)?.leading) ?? this.members[0]
      await Promise.all([leader, this.random.pick(this.members.filter(node => node !== leader))].map(async node => { await this.hit(node) }))
      await this.sleep(1_000)
    }
    this.isOver = true
  }

  private async hit (node: SimNode): Promise<void> {
    await this.sleep(this.random.next() * 1_500)
    const others = this.random.pick([this.nodes, this.members, this.members.slice(2), []]).filter(other => other !== node)
    const ways = others.flatMap(other => [[node, other], [other, node]])
    const isQuiet = this.random.chance(0.5)
    this.trace(`${node.name} ${others.length === 0 ? 'freezes' : `is cut off from ${others.map(({ name }) => name).join()}`}`)
    if (others.length === 0) node.alive.pause()
    for (const [a, b] of ways) this.mesh.cutWay(a, b, isQuiet)
    await this.sleep(300 + this.random.next() * 3_000)
    this.trace(`${node.name} is back`)
    if (others.length === 0) node.alive.resume(false)
    for (const [a, b] of ways) this.mesh.healWay(a, b)
  }
}
