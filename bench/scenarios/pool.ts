/**
 * Takes a pool of real processes through its life: new names, a node that is down, lost, added and drained, and a directory without a
 * majority. Measures each step, and checks the groups and their data. The benchmark and a long test both run it.
 */
import { TaskLimit } from '../../src/scheduling/task-limit.js'
import { figure, ms, percentile, table } from '../../test/support/table.js'
import { WriteStream } from '../../test/support/write-stream.js'
import { describeErrors } from '../support/measure.js'
import { PoolNodes } from './pool-nodes.js'
import type { PoolProcess } from './pool-nodes.js'
import type { PoolStatus } from '../../src/index.js'

export interface PoolSizes {
  /** At least {@link MIN_POOL_SIZES}. */
  readonly nodes: number
  readonly namespaces: number
  /** In ms. */
  readonly repairAfter: number
}

/** Times from `open` of a new name until its first write is acknowledged, in ms. */
export interface Openings { readonly median: number, readonly slowest: number }
/** A step that moves copies: its time in ms, and the copies of each running node afterwards. */
export interface Settled { readonly ms: number, readonly copies: readonly number[] }

export interface PoolResult {
  readonly sizes: PoolSizes
  /** `killed`: right after the kill of a node, while the pool takes it to be up. `down`: once the pool has noticed. */
  readonly opened: { readonly quiet: Openings, readonly killed: Openings, readonly down: Openings }
  /** The time counts from `repairAfter` after the kill, so it includes the time to notice that the node is down. */
  readonly repaired: Settled
  readonly added: Settled
  readonly drained: Settled
  /**
   * Counts namespaces while the directory has no majority. `namespaces` still have their own majority. `served` took a write through a node
   * that kept running, and `servedAfterRestart` through a node that was restarted.
   */
  readonly withoutDirectory: { readonly namespaces: number, readonly served: number, readonly servedAfterRestart: number }
  readonly writes: { readonly acknowledged: number, readonly slowest: number, readonly errors: Record<string, number> }
  /** Lost writes, names with two groups, copies in the wrong place, and opened namespaces that did not work. */
  readonly faults: readonly string[]
}

export const POOL_SIZES: PoolSizes = { nodes: 7, namespaces: 300, repairAfter: 10_000 }
export const MIN_POOL_SIZES = { nodes: 5, namespaces: 10 }
const REPLICAS = 3
/** Maximum number of names in each measurement of `open`. */
const SAMPLES = 15
/** Number of namespaces that are created or checked at a time, and of concurrent writes. */
const AT_A_TIME = 8
const WRITE_PAUSE_MS = 50
const STREAM = 'write/'

export async function measurePool (sizes: PoolSizes, say: (text: string) => void): Promise<PoolResult> {
  await using nodes = await PoolNodes.create(sizes.repairAfter)
  return await new PoolRun(nodes, sizes, say).run()
}

async function forEach<T> (items: Iterable<T>, task: (item: T) => Promise<unknown>): Promise<void> {
  const limit = new TaskLimit(AT_A_TIME)
  await Promise.all([...items].map(async item => await limit.run(async () => await task(item))))
}

const isWhole = ({ lackingCount, moveCount }: PoolStatus): boolean => lackingCount === 0 && moveCount === 0
const sameSet = (a: readonly string[], b: readonly string[]): boolean => a.toSorted().join() === b.toSorted().join()

class PoolRun {
  /** The cluster id of the group that acknowledged the first write, by name. */
  readonly #groups = new Map<string, string | undefined>()
  /** Acknowledged keys outside the stream of writes, each with its namespace's name in front. */
  readonly #marks = new Set<string>()
  readonly #faults: string[] = []
  #created = 0

  constructor (private readonly nodes: PoolNodes, private readonly sizes: PoolSizes, private readonly say: (text: string) => void) {}

  async run (): Promise<PoolResult> {
    const { nodes, sizes } = this
    for (let i = 0; i < sizes.nodes; i++) await nodes.start(i)
    await this.#untilAtRest('all nodes are up')
    const opened = await this.#create()

    const write = async (key: string, value: string): Promise<void> => {
      await this.#write(nodes.first, `tenant-${Number(key.slice(STREAM.length)) % sizes.namespaces}`, key, value)
    }
    const stream = new WriteStream(write, { prefix: STREAM, concurrency: AT_A_TIME, pauseMs: WRITE_PAUSE_MS })
    const moved = await this.#changeNodes().finally(async () => { await stream.stop() })
    const withoutDirectory = await this.#loseDirectory()
    await this.#checkData(stream)

    const slowest = percentile(stream.latencies(), 1)
    const writes = { acknowledged: stream.acknowledged.length, slowest, errors: Object.fromEntries(stream.errors) }
    return { sizes, opened, ...moved, withoutDirectory, writes, faults: this.#faults }
  }

  async #create (): Promise<PoolResult['opened']> {
    const { nodes, sizes } = this
    const samples = Math.min(SAMPLES, Math.floor(sizes.namespaces / 5))
    const create = async (): Promise<number> => await this.#mark(nodes.first, `tenant-${this.#created++}`, 'first', true)
    const sample = async (when: string): Promise<Openings> => {
      const times: number[] = []
      while (times.length < samples) times.push(await create())
      this.say(`new names ${when}: ${times.map(Math.round).join(', ')} ms`)
      times.sort((a, b) => a - b)
      return { median: percentile(times, 0.5), slowest: percentile(times, 1) }
    }
    await forEach(Array(sizes.namespaces - 3 * samples), create)
    await this.#untilAtRest(`${this.#created} namespaces are created`)
    const quiet = await sample('on a quiet pool')

    await nodes.processes[2].kill()
    const killed = await sample('right after a kill')
    await nodes.until('the node is down', status => status.nodes.some(({ state }) => state !== 'up'))
    const down = await sample('with a node down')
    await nodes.start(2)
    await this.#untilAtRest('the node is back')
    return { quiet, killed, down }
  }

  /** Loses node 1, adds a node, and drains node 2. The first three nodes are members of the directory. */
  async #changeNodes (): Promise<Pick<PoolResult, 'repaired' | 'added' | 'drained'>> {
    const { nodes, sizes } = this
    await nodes.processes[1].kill()
    const lostAt = performance.now() + sizes.repairAfter
    await nodes.until('the lost node is replaced', status => {
      return status.lackingCount === 0 && status.nodes.some(({ peer, copies }) => peer === nodes.peer(1) && copies === 0)
    })
    const repairMs = performance.now() - lostAt
    this.say('each namespace has three copies again')
    const repaired = { ...await this.#untilAtRest('the load is even after the repair'), ms: repairMs }

    await nodes.start(sizes.nodes)
    const added = await this.#untilAtRest('a new node has its share')
    await nodes.first.call('drain', { peer: nodes.peer(2) })
    return { repaired, added, drained: await this.#untilAtRest('a node is drained') }
  }

  /** Kills just enough members of the directory, writes to each namespace that still has a majority, and starts the nodes again. */
  async #loseDirectory (): Promise<PoolResult['withoutDirectory']> {
    const { nodes } = this
    await forEach(this.#groups.keys(), async name => await this.#mark(nodes.processes[2], name, 'before the outage'))
    const placements = await nodes.first.call('placements', null)
    const voters = await nodes.first.call('directoryVoters', null)
    const alive = nodes.running.filter(i => voters.includes(nodes.peer(i)))
    const victims = alive.filter(i => i !== 0 && i !== 2).slice(0, alive.length - Math.floor(voters.length / 2))
    await Promise.all(victims.map(async i => await nodes.processes[i].kill()))
    const gone = victims.map(i => nodes.peer(i))
    const names = placements.filter(({ nodes }) => nodes.filter(peer => gone.includes(peer)).length * 2 < REPLICAS).map(({ name }) => name)
    const countServed = async (node: PoolProcess, key: string): Promise<number> => {
      let served = 0
      await forEach(names, async name => await this.#mark(node, name, key).then(() => served++, (error: Error) => {
        this.#faults.push(`${name} took no write ${key}: ${error.name}: ${error.message}`)
      }))
      this.say(`${served} of ${names.length} namespaces took a write ${key}`)
      return served
    }
    const silent = nodes.first.call('status', null).then(() => false, () => true)
    const served = await countServed(nodes.first, 'without the directory')
    await nodes.processes[2].kill()
    await nodes.start(2)
    const servedAfterRestart = await countServed(nodes.processes[2], 'without the directory, after a restart')
    if (!await silent) this.#faults.push('The directory has responded without a majority')

    await Promise.all(victims.map(async i => { await nodes.start(i) }))
    await this.#untilAtRest('the directory is back')
    return { namespaces: names.length, served, servedAfterRestart }
  }

  /** Waits until all running nodes are up and evenly loaded, and nothing moves. Then checks their copies. */
  async #untilAtRest (what: string): Promise<Settled> {
    const began = performance.now()
    const peers = this.nodes.running.map(i => this.nodes.peer(i))
    const up = ({ nodes }: PoolStatus): PoolStatus['nodes'] => nodes.filter(({ state }) => state === 'up')
    const status = await this.nodes.until(what, status => {
      const loads = up(status).filter(({ draining }) => !draining).map(({ copies }) => copies)
      const total = REPLICAS * this.#created
      return isWhole(status) && sameSet(up(status).map(({ peer }) => peer), peers) &&
        up(status).every(({ draining, copies }) => !draining || copies === 0) &&
        loads.reduce((sum, load) => sum + load, 0) === total &&
        Math.max(...loads) - Math.min(...loads) <= Math.max(1, total / loads.length / 10)
    })
    const settled = { ms: performance.now() - began, copies: up(status).map(({ copies }) => copies) }
    this.say(`${what}: ${settled.copies.join(', ')} copies`)
    await this.#checkCopies(what)
    return settled
  }

  /** Compares the groups that the processes have joined with the directory. */
  async #checkCopies (when: string): Promise<void> {
    const { nodes } = this
    const placements = await nodes.first.call('placements', null)
    const held = await Promise.all(nodes.running.map(async i => {
      const peer = nodes.peer(i)
      return { peer, ids: await nodes.openCopies(i, placements.filter(({ nodes }) => nodes.includes(peer)).map(({ name }) => name)) }
    }))
    for (const { name, clusterId, nodes: wished } of placements) {
      const holders = held.filter(({ ids }) => ids.has(name))
      const groups = new Set([this.#groups.get(name), clusterId, ...holders.map(({ ids }) => ids.get(name))])
      if (groups.size > 1) this.#faults.push(`${name} has the groups ${[...groups].join(', ')} when ${when}`)
      const peers = holders.map(({ peer }) => peer)
      if (!sameSet(peers, wished)) this.#faults.push(`${name} is on ${peers.join(', ')} and not on ${wished.join(', ')} when ${when}`)
    }
  }

  async #checkData (stream: WriteStream): Promise<void> {
    const { first } = this.nodes
    const streamed: Array<[string, string]> = []
    const missing = new Set(this.#marks)
    await forEach(await first.call('placements', null), async ({ name, nodes }) => {
      const { rows, voters } = await first.call('read', { name })
      if (!sameSet(voters, nodes)) this.#faults.push(`${name} has the voters ${voters.join(', ')} and not ${nodes.join(', ')}`)
      streamed.push(...rows.filter(([key]) => key.startsWith(STREAM)))
      for (const [key, value] of rows) if (value === name) missing.delete(`${name}: ${key}`)
    })
    this.#faults.push(...stream.compare(streamed), ...[...missing].map(mark => `${mark} was acknowledged, but is missing`))
  }

  /** Writes a key that must be there at the end. Returns the ms for `open` and the write. */
  async #mark (node: PoolProcess, name: string, key: string, create = false): Promise<number> {
    const time = await this.#write(node, name, key, name, create)
    this.#marks.add(`${name}: ${key}`)
    return time
  }

  async #write (node: PoolProcess, name: string, key: string, value: string, create = false): Promise<number> {
    const { ms, clusterId } = await node.call('write', { name, key, value, create })
    if (create) this.#groups.set(name, clusterId)
    else if (clusterId !== this.#groups.get(name)) this.#faults.push(`Another group of ${name} has acknowledged ${key}`)
    return ms
  }
}

export function poolTable ({ opened, repaired, added, drained, withoutDirectory, writes, faults }: PoolResult): string {
  const openings = ({ median, slowest }: Openings): string => `median ${ms(median)}, slowest ${ms(slowest)}`
  const settled = ({ ms, copies }: Settled): string => `${figure(ms / 1_000)} s, then ${copies.join(', ')} copies`
  const { namespaces, served, servedAfterRestart } = withoutDirectory
  const rows = table(['', 'result'], [
    ['open of a new name and its first write', openings(opened.quiet)],
    ['the same, right after the kill of a node', openings(opened.killed)],
    ['the same, with a node known to be down', openings(opened.down)],
    ['a node is lost: three copies again, after repairAfter', settled(repaired)],
    ['a node is added: even within a tenth', settled(added)],
    ['a node is drained: empty, and the others even', settled(drained)],
    ['the directory has no majority: namespaces that work', `${served} of ${namespaces}, on a restarted node ${servedAfterRestart}`],
    ['writes during the moves', `${figure(writes.acknowledged)} acknowledged, slowest ${ms(writes.slowest)}`],
    ['writes that failed', describeErrors(writes.errors).join(', ') || '0'],
    ['lost writes, names with two groups, other faults', String(faults.length)]
  ])
  return [rows, ...faults].join('\n')
}
