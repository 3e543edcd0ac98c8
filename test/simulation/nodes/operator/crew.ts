import { fromString } from 'uint8arrays/from-string'
import { short } from './history.js'
import { findingClient } from '../finding-client.js'
import { LeaseNotFoundError, RaftMeshError } from '../../../../src/errors.js'
import { grantForHolder, renewForHolder, writeForHolder } from '../../../../src/requests/handle/outside-holders.js'
import type { OperatorWorld } from './operator-world.js'
import type { SimNode } from '../sim-node.js'
import type { Life } from '../life.js'
import type { Client } from '../../../../src/requests/client/client.js'
import type { Random } from '../../random.js'

export const EVENTS = 'events'
const JOBS = 'jobs'
const THINK_MS = 2_500
const LEASE_MS = 30_000

const text = new TextDecoder()

/** The results that the callers of all crews got for jobs, locks and leases. The keys begin with the cluster id. */
export class Told {
  /** When the acknowledgement of a job returned. */
  readonly finished = new Map<string, number>()
  readonly lockHolders = new Map<string, { readonly name: string, readonly holds: () => boolean }>()
  readonly leaseHolders = new Map<string, string>()
}

/** The programs on one machine of clients. Each has its own client, which begins in the same group. They end when the machine crashes. */
export class Crew {
  readonly clients = new Map<string, Client>()
  private readonly life: Life
  private readonly random: Random

  constructor (private readonly world: OperatorWorld, readonly node: SimNode, private readonly namespace: string, private readonly group: string) {
    node.start()
    this.life = node.alive
    this.random = world.random.fork()
    // Programs take their leases when they start. So groups that were founded apart give out the same ids.
    for (const name of ['first holder', 'second holder']) this.run(name, 0, async (client, who) => { await this.holdBareId(client, who) })
    this.run('writer', THINK_MS, async client => { await this.write(client) })
    this.run('watcher', THINK_MS, async client => { await this.watch(client) })
    this.run('producer', THINK_MS, async client => { await this.produce(client) })
    this.run('consumer', THINK_MS, async client => { await this.consume(client) })
    this.run('locker', THINK_MS, async (client, who) => { await this.lock(client, who) })
  }

  private run (name: string, afterMs: number, step: (client: Client, who: string) => Promise<void>): void {
    const { world, life, node } = this
    const who = `the ${name} on ${node.name}`
    const client = findingClient(node, node.shared, this.namespace, {}, { clusterId: fromString(this.group, 'base16') })
    this.clients.set(who, client)
    const loop = async (): Promise<void> => {
      for (await life.sleep(afterMs); ; await this.think()) await step(client, who).catch(unlessDocumented)
    }
    loop().catch((error: Error) => { if (life.alive) world.fail('a call ends as documented', `${who}: ${error.name}: ${error.message}`) })
  }

  private async think (): Promise<void> { await this.life.sleep(this.random.int(THINK_MS / 2, 2 * THINK_MS)) }

  /** Writes a key, and sometimes deletes it a while later, so that a backup may have it. */
  private async write (client: Client): Promise<void> {
    const key = await this.world.write(client)
    if (this.random.chance(0.5)) return
    await this.think()
    await this.world.write(client, key)
  }

  private async watch (client: Client): Promise<void> {
    await using watch = await client.watch({ prefix: 'key-' })
    for (let batches = 0; batches < 50; batches++) await watch.nextBatch()
  }

  private async produce (client: Client): Promise<void> {
    await client.queue(JOBS).push(this.world.unique('job'))
    await client.eventLog(EVENTS).append(this.world.unique('event'))
  }

  private async consume (client: Client): Promise<void> {
    const { world } = this
    const [group, startedAt] = [client.clusterId, world.scheduler.now]
    for (const item of await client.queue(JOBS).pop({ wait: 20_000, limit: 3 })) {
      const job = text.decode(item.value)
      if (client.clusterId === group && (world.told.finished.get(`${group} ${job}`) ?? Infinity) < startedAt) {
        world.fail('a merge repeats nothing', `${job} was finished in ${short(group)}, and runs there again`)
      }
      await this.life.sleep(this.random.int(0, 1_000))
      await item.ack()
      if (client.clusterId === group) world.told.finished.set(`${group} ${job}`, world.scheduler.now)
    }
  }

  private async lock (client: Client, name: string): Promise<void> {
    const { world, life } = this
    const group = client.clusterId as string
    const lock = await client.lock('leader', { wait: 20_000 })
    let isHeld = client.clusterId === group
    const other = world.told.lockHolders.get(group)
    if (isHeld && other?.holds() === true) world.fail('an id does nothing to another holder', `${name} has got the lock of ${other.name} in ${short(group)}`)
    if (isHeld) world.told.lockHolders.set(group, { name, holds: () => isHeld && life.alive && !lock.signal.aborted })
    await life.sleep(this.random.int(2_000, 20_000))
    isHeld = false
    await lock.release()
  }

  /** Calls as the HTTP gateway does for a holder, who may know only the number of its lease. It also revokes a lease that it has lost. */
  private async holdBareId (client: Client, who: string): Promise<void> {
    const { world } = this
    const { id, clusterId: group } = await grantForHolder(client, { ttl: LEASE_MS })
    const options = this.random.chance(0.25) ? { clusterId: group } : {}
    world.told.leaseHolders.set(`${group} ${id}`, who)
    const use = async (what: string, call: () => Promise<unknown>): Promise<void> => {
      const before = client.clusterId
      await call()
      const holder = world.told.leaseHolders.get(`${before} ${id}`) ?? who
      if (client.clusterId !== before || holder === who) return
      world.fail('an id does nothing to another holder', `${who} has ${what} lease ${id} of ${short(group)}, which ${holder} has in ${short(before)}`)
    }
    for (let renewals = this.random.int(5, 60); renewals > 0; renewals--) {
      await this.think()
      await use('renewed', async () => await renewForHolder(client, id, options)).catch((error: unknown) => {
        if (error instanceof LeaseNotFoundError) renewals = 0
        unlessDocumented(error)
      })
    }
    await writeForHolder(client, options, async ({ handle, hasEnded }) => {
      if (!hasEnded(id)) await use('revoked', async () => { await handle.leases.revoke(id) })
    })
  }
}

/** A program goes on after an error of raftmesh. */
export function unlessDocumented (error: unknown): void {
  if (!(error instanceof RaftMeshError)) throw error
}
