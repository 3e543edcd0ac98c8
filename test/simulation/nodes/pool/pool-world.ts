import { Ledger } from './ledger.js'
import { simulatedPorts } from './ports.js'
import { planOf } from '../everyday/setting.js'
import { namespaceOf } from '../image.js'
import { Violation } from '../oracle.js'
import { hasFiles } from '../stored-segments.js'
import { World } from '../world.js'
import { byteString } from '../../../../src/base/bytes.js'
import { RaftMeshError } from '../../../../src/errors.js'
import { DIRECTORY_SIZE } from '../../../../src/addons/pool/options.js'
import { createPool } from '../../../../src/addons/pool/pool.js'
import { decodeConfiguration } from '../../../../src/raft/configuration.js'
import type { NodePools } from '../../../../src/node/pools/node-pools.js'
import type { Plan } from '../plan.js'
import type { SimNode } from '../sim-node.js'
import type { RunOptions } from '../world.js'
import type { SeedResult } from '../../suites.js'
import type { Client, PoolOptions, PoolPlacement } from '../../../../src/api/api.js'
import type { NamespaceHost } from '../../../../src/member/namespace-host.js'
import type { Pool } from '../../../../src/addons/pool/pool.js'
import type { RecordedBatch } from '../../../../src/storage/index.js'

export const POOL = '/raft/pool'
export const NAMES = ['a', 'b', 'c'] as const
const REPLICAS = 3
/** The first nodes found the directory. */
const FOUNDERS = 3
const REPAIR_MS = 2_000
/** Time limit for the pool to have all copies again after healing. */
const SETTLE_MS = 120_000
const LOOK_MS = 500

export interface PoolSetting {
  /** Number of nodes, including those that are added later. */
  readonly nodes: number
  readonly zones?: number
  readonly plan?: Partial<Plan>
  /** Returns options of a node that replace the usual ones. */
  readonly optionsOf?: (node: SimNode) => PoolOptions
}

/** Nodes that each run a pool. A story starts them, uses the pool and causes faults. Then `finish` checks the result. */
export class PoolWorld extends World {
  readonly ledger = new Ledger(() => this.scheduler.now, (oracle, detail) => { this.fail(oracle, detail) })
  /** The pools of the running processes, once they are open. */
  readonly pools = new Map<SimNode, Pool>()
  /** Nodes that never start again. */
  readonly lost = new Set<SimNode>()
  /** Called after each synced write. */
  onSync: (node: SimNode) => void = () => {}
  private readonly used = new Set<SimNode>()
  private readonly handles: Array<{ readonly pool: Pool, readonly client: Client }> = []
  private writes = 0

  constructor (seed: number, private readonly setting: PoolSetting, options: RunOptions = {}) {
    const calm = planOf({ nodes: setting.nodes })
    const namespaces = [POOL, ...NAMES.map(name => `${POOL}/${name}`)].map(name => ({ ...calm.namespaces[0], name, group: name, founders: [] }))
    super(seed, { ...options, smallSegments: true, freeGroups: true, repeatsValues: true, plan: { ...calm, clients: 0, meetAfterMs: undefined, namespaces, ...setting.plan } })
  }

  override landed (node: SimNode, batch: RecordedBatch): void {
    super.landed(node, batch)
    if (batch.sync) this.onSync(node)
  }

  override failed (node: SimNode, error: Error): void { this.fail('nothing fails on an intact node', `${node.name}: ${error.stack ?? error.message}`) }

  override pass (ms: number): void { super.pass(ms) }

  override describe (): string { return super.describe() }

  /** Starts a node and its pool, unless it runs or is lost. `opensAfterMs`: the time that its program takes until it opens the pool. */
  start (node: SimNode, opensAfterMs = 0): void {
    if (node.up || this.lost.has(node)) return
    this.used.add(node)
    this.watch.started(node)
    node.start()
    const { alive: life, index } = node
    const { zones } = this.setting
    const founders = this.nodes.slice(0, FOUNDERS).map(({ peer }) => peer)
    const ports = simulatedPorts(this, node, POOL, host => { this.follow(node, host) })
    const { byName } = node.shared.pools as NodePools
    const opening = (): void => { byName.set(POOL, undefined) }
    if (opensAfterMs === 0) opening()
    const due = opensAfterMs === 0 ? node.started : life.sleep(opensAfterMs).then(opening)
    due.then(async () => await createPool(ports, POOL, {
      repairAfter: REPAIR_MS,
      zone: zones === undefined ? undefined : `z${index % zones}`,
      directory: { preset: 'local', bootstrap: index < FOUNDERS ? { mode: 'founders', founders } : { mode: 'join' } },
      namespaces: { preset: 'local', snapshots: { interval: 500, threshold: 8, trailing: 2 } },
      ...this.setting.optionsOf?.(node)
    })).then(pool => {
      byName.set(POOL, pool)
      if (life.alive) this.pools.set(node, pool)
    }, (error: Error) => { if (life.alive) this.failed(node, error) })
  }

  crash (node: SimNode): void {
    this.pools.delete(node)
    node.crash()
  }

  /** Returns whether a group may be unable to go on without this node, because earlier faults have left it with two voters. */
  isNeeded (node: SimNode): boolean {
    return this.nodes.some(other => this.plan.namespaces.some(({ name }) => {
      const entry = [...this.watch.imageOf(other, name).configurations.values()].at(-1)
      const halves = [entry === undefined ? undefined : decodeConfiguration(entry.data), other.hosts.get(name)?.group?.status().committedConfiguration]
        .flatMap(configuration => configuration === undefined ? [] : [configuration.voters, configuration.outgoing])
      return halves.some(voters => voters.length === 2 && voters.some(voter => voter.startsWith(node.peer)))
    }))
  }

  /** Starts nodes, and waits until the pool has them all. */
  begin (nodes: readonly SimNode[]): void {
    for (const node of nodes) this.start(node)
    this.whenWhole()
  }

  /** Waits until all seats of the directory have their votes. */
  whenDirectoryIsFull (): void {
    this.until('the directory has all its voters', SETTLE_MS, () => this.nodes.some(node => {
      const configuration = node.hosts.get(POOL)?.group?.status().committedConfiguration
      return configuration?.voters.length === DIRECTORY_SIZE && configuration.outgoing.length === 0
    }))
  }

  /** Makes a call of a user. Resolves with undefined if the pool refuses it, or if the node is down or crashes. */
  async call<T> (node: SimNode, what: string, use: (pool: Pool) => Promise<T>): Promise<T | undefined> {
    const pool = this.pools.get(node)
    if (pool === undefined) return undefined
    const life = node.alive
    this.trace(`${node.name} calls ${what}`)
    return await new Promise(resolve => {
      const release = life.onDeath(() => { resolve(undefined) })
      use(pool).then(result => {
        this.trace(`${node.name} has done ${what}`)
        resolve(result)
      }, (error: Error) => {
        this.trace(`${node.name} could not ${what}: ${error.name}: ${error.message}`)
        if (!(error instanceof RaftMeshError) && life.alive) this.fail('a pool throws only its own errors', `${what}: ${error.stack ?? error.message}`)
        resolve(undefined)
      }).finally(release)
    })
  }

  /** Opens a name, which creates it if needed, and writes a new key. `kept`: an earlier handle to use. Resolves with the handle. */
  async write (node: SimNode, name: string, kept?: Client): Promise<Client | undefined> {
    const key = `k${++this.writes}`
    return await this.call(node, `write ${key} to ${name}`, async pool => {
      const dead = this.handles.filter(each => each.pool === pool && each.client.deleted).map(({ client }) => client.clusterId)
      const client = kept ?? await pool.open(name)
      if (kept === undefined && dead.includes(client.clusterId)) this.fail('a name that was deleted can be opened again', `${node.name} got the old group of ${name}`)
      if (!this.handles.some(each => each.client === client)) this.handles.push({ pool, client })
      const id = client.clusterId as string
      const [earlier, startedAt] = [this.ledger.keysOf(id).at(-1), this.scheduler.now]
      if (earlier !== undefined) this.ledger.read(id, earlier, await client.get(earlier) !== undefined, startedAt)
      const writtenAt = this.scheduler.now
      await client.set(key, name)
      this.ledger.written(id, key, writtenAt)
      return client
    })
  }

  async delete (node: SimNode, name: string): Promise<void> {
    await this.call(node, `delete ${name}`, async pool => {
      const done = this.ledger.deleting(name)
      await pool.delete(name)
      done()
    })
  }

  /** Ends all faults, and checks that the pool becomes whole, that every name can be used, and that no write is lost. */
  finish (): SeedResult {
    this.trace('all heals')
    this.onSync = () => {}
    this.mesh.healAll()
    for (const node of this.used) {
      node.life?.resume(false)
      node.disk.heal()
      this.start(node)
    }
    this.checkWrites(this.whenWhole())
    const [user] = this.pools.keys()
    for (const name of NAMES) {
      // The first handle may be one that the node remembers, of a group that has been deleted since.
      const write = async (): Promise<Client | undefined> => await this.write(user, name) ?? await this.write(user, name)
      if (this.await(`${name} is written after healing`, SETTLE_MS, write) !== undefined) continue
      throw new Violation('every name can be used after healing', `${name}: ${this.describe()}`)
    }
    this.watch.finished()
    this.check()
    this.await('the pools close', SETTLE_MS, async () => { await Promise.all([...this.pools.values()].map(async pool => { await pool.close() })) })
    const { acknowledged, reads } = this.ledger
    return { simulatedMs: this.scheduler.now, acknowledged, reads }
  }

  /** Waits until every namespace has its copies, and no node has another one. */
  whenWhole (): PoolPlacement[] {
    const endsAt = this.scheduler.now + SETTLE_MS
    for (;;) {
      this.pass(LOOK_MS)
      const [asked] = this.pools.keys()
      const seen = asked === undefined
        ? undefined
        : this.await('the pool tells its status', SETTLE_MS, async () => {
          return await this.call(asked, 'status', async pool => ({ status: await pool.status(), placements: await pool.list() }))
        })
      const up = this.nodes.filter(node => node.up)
      const usable = seen?.status.nodes.filter(({ state, draining }) => state === 'up' && !draining).map(({ peer }) => peer) ?? []
      const absent = up.find(node => !this.pools.has(node) || seen?.status.nodes.find(({ peer }) => peer === node.peer)?.state !== 'up')
      const missing = seen === undefined || absent !== undefined
        ? `${absent?.name ?? 'a node'} is not in the pool`
        : NAMES.map(name => this.missingOf(name, seen.placements.find(placement => placement.name === name), usable)).find(why => why !== undefined)
      if (missing === undefined) return seen?.placements ?? []
      if (this.scheduler.now < endsAt) continue
      const state = this.nodes.reduce((text, { peer, name }) => text.replaceAll(peer, name), JSON.stringify(seen ?? null))
      throw new Violation('every namespace has its copies, and no node a stray one', `${missing}: ${state}: ${this.describe()}`)
    }
  }

  /** Says what is not in order for a name. `usable`: the peers that take copies. */
  private missingOf (name: string, placement: PoolPlacement | undefined, usable: readonly string[]): string | undefined {
    const namespace = `${POOL}/${name}`
    const { state = 'ready', moving = false, nodes = [], leaving = [], clusterId } = placement ?? {}
    if (state !== 'ready' || moving) return `${name} is ${moving ? 'moving' : state}`
    const isPlaced = nodes.length === REPLICAS && nodes.every(peer => usable.includes(peer) && this.nodeOf(peer)?.up === true)
    if (placement !== undefined && !isPlaced) return `${name} is not on ${REPLICAS} nodes that take copies`
    for (const node of this.nodes.filter(({ up }) => up)) {
      const host = node.hosts.get(namespace)
      if (nodes.includes(node.peer)) {
        const members = host?.cluster.members().map(({ peer, voter }) => voter ? peer.toString() : 'a learner').sort()
        if (host?.clusterId !== clusterId || host?.leader === undefined || String(members) !== String([...nodes].sort())) return `${node.name} is no voter of the wished group of ${name}`
      } else if (host !== undefined || leaving.includes(node.peer)) return `${node.name} has not given up ${name}`
      else if (node.disk.rows().some(([key]) => namespaceOf(key) === namespace || byteString(key).endsWith(` hosted/${name}`))) return `${node.name} has data of ${name}`
      else if (hasFiles(node.disk, namespace)) return `${node.name} has files of ${name}`
    }
    return undefined
  }

  /** Checks that each copy has all acknowledged writes. */
  private checkWrites (placements: readonly PoolPlacement[]): void {
    for (const name of NAMES) {
      const [live, placement] = [this.ledger.live(name), placements.find(each => each.name === name)]
      if (this.ledger.isDeleted(placement?.clusterId ?? '')) this.fail('a deleted group never serves again', `${name} is still ${placement?.clusterId}`)
      if (live === undefined) continue
      if (placement?.clusterId !== live) throw new Violation('no acknowledged write is lost', `${name} was ${live}, and is ${placement?.clusterId ?? 'gone'}`)
      for (const peer of placement.nodes) {
        this.await(`a copy of ${name} is read`, SETTLE_MS, async () => {
          const { cluster } = this.nodeOf(peer)?.hosts.get(placement.namespace) as NamespaceHost
          const [keys, startedAt] = [[...this.ledger.keysOf(live)], this.scheduler.now]
          await cluster.barrier()
          for (const key of keys) this.ledger.read(live, key, await cluster.get(key, { consistency: 'stale' }) !== undefined, startedAt)
        })
      }
    }
  }

  private follow (node: SimNode, host: NamespaceHost): void {
    const { alive: life } = node
    const { cluster, namespace, member } = host
    cluster.addEventListener('failed', ({ detail }) => { if (life.alive) this.failed(node, detail) })
    cluster.addEventListener('state', ({ detail: { state } }) => { this.trace(`${node.name} is ${state} in ${namespace} ${host.clusterId?.slice(0, 6)}`) })
    cluster.addEventListener('formation', ({ detail }) => { this.trace(`${node.name} in ${namespace}: ${detail.detail}`) })
    if (namespace === POOL) {
      cluster.addEventListener('leader', () => { if (host.leading) this.ledger.directory(host.clusterId as string) })
      return
    }
    const look = (): void => {
      if (host.clusterId === undefined) return
      this.ledger.seen(namespace.slice(POOL.length + 1), host.clusterId)
      if (member.isDeleted) this.ledger.destroyed(host.clusterId)
    }
    cluster.addEventListener('state', look)
    // The member closes with the commit, and may crash before its state says so.
    member.signal.addEventListener('abort', look)
  }
}
