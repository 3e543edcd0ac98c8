import { RaftMeshError } from '../../../../src/errors.js'
import { Cpu } from '../cpu.js'
import type { Random } from '../../random.js'
import type { EverydayWorld } from './everyday-world.js'
import type { SimNode } from '../sim-node.js'
import type { Cluster, JoinOptions } from '../../../../src/api/api.js'

/** Time limit until a started node is ready. The replacement of a failed voter takes `replaceAfter` and a few seconds. */
const READY_MS = 60_000
const STOP_MS = 30_000

/** The actions of people in a story: they start and stop processes, replace machines, and wait until nodes are ready. */
export class People {
  /** Acknowledged writes of members, with the cluster id that their handles showed. */
  readonly acknowledged: Array<{ readonly value: string, readonly cluster: string }> = []
  /** If true, no action may stop the group for longer than a failover. */
  expectsService = false
  /** Nodes that need not be members at the end. */
  readonly outsiders = new Set<SimNode>()

  readonly random: Random

  constructor (private readonly world: EverydayWorld) { this.random = world.random.fork() }

  /** Returns all nodes that exist at the start. */
  get all (): SimNode[] { return this.world.nodes.slice(0, this.world.story.setting.nodes) }

  node (index: number): SimNode { return this.world.nodes[index] }

  /** Simulated time since the start, in ms. */
  get now (): number { return this.world.scheduler.now }

  /** Adds a line to the trace. */
  note (line: string): void { this.world.trace(line) }

  async sleep (ms: number): Promise<void> { await this.world.sleep(ms) }

  /** Starts processes. Resolves when they run, not when they are ready. */
  async start (nodes: SimNode | readonly SimNode[], join: JoinOptions = this.world.story.setting.join ?? {}): Promise<void> {
    await this.act(() => { for (const node of [nodes].flat()) this.world.startNode(node, join) })
  }

  /** Stops a node gracefully, like Ctrl-C. */
  async stop (node: SimNode): Promise<void> {
    this.world.disturbed()
    await this.inTime(`${node.name} stops`, STOP_MS, async () => { await node.stop() })
    this.world.ended(node)
  }

  /** Leaves all groups permanently, and then stops. */
  async retire (node: SimNode): Promise<void> {
    await this.inTime(`${node.name} leaves`, STOP_MS, async () => { for (const name of [...node.hosts.keys()]) await this.handle(node, name).leave() })
    await this.stop(node)
  }

  async kill (node: SimNode): Promise<void> {
    await this.act(() => {
      node.crash()
      this.world.ended(node)
    })
  }

  pause (node: SimNode): void {
    this.world.trace(`${node.name} is paused`)
    node.life?.pause()
    this.world.disturbed()
  }

  resume (node: SimNode): void {
    this.world.trace(`${node.name} goes on`)
    node.life?.resume(false)
    this.world.disturbed()
  }

  /** Deletes the data of a stopped node. The node keeps its key. */
  async wipe (node: SimNode): Promise<void> {
    await this.act(() => {
      this.world.wiped(node)
      node.disk.wipe()
    })
  }

  /** Changes the addresses of the DNS name. `listed` returns the machines that the resolver of one machine names. */
  setName (listed: (machine: number) => readonly number[]): void {
    this.world.trace('the name has other addresses')
    this.world.known.listed = listed
  }

  /** Moves each of two stopped nodes to the machine of the other. */
  swapMachines (a: SimNode, b: SimNode): void {
    [a.machine, b.machine] = [b.machine, a.machine]
    this.world.trace(`${a.name} and ${b.name} swap their addresses`)
  }

  /** Returns a new node on a machine of its own. */
  newcomer (): SimNode { return this.world.unused() }

  /** Returns a new node, with its own key and disk, that replaces a permanently stopped one on the same machine. */
  successorOf (old: SimNode): SimNode {
    this.world.wiped(old)
    const node = this.newcomer()
    node.machine = old.machine
    this.world.trace(`${node.name} takes the place of ${old.name}`)
    return node
  }

  /** Puts the nodes on one overloaded processor. Each event takes `meanMs`, with occasional long stalls. Returns a function to end this. */
  overload (nodes: readonly SimNode[], meanMs: number, stallMs: number): () => void {
    const random = this.world.random.fork()
    const cpu = new Cpu(() => random.chance(0.002) ? random.exponential(stallMs) : random.exponential(meanMs))
    for (const node of nodes) this.world.cpus.set(node, cpu)
    for (const node of nodes) if (node.life !== undefined) node.life.cpu = cpu
    this.world.trace(`${nodes.map(({ name }) => name).join(', ')}: overloaded`)
    this.world.disturbed()
    return () => {
      cpu.rest(this.now)
      this.world.trace(`${nodes.map(({ name }) => name).join(', ')}: no longer overloaded, with a backlog of ${Math.round(cpu.waitFor(this.now))} ms`)
      this.world.disturbed()
    }
  }

  /** Cuts two nodes off from each other. Neither of them is notified. */
  cut (a: SimNode, b: SimNode): void {
    this.world.trace(`${a.name} and ${b.name} are cut off from each other`)
    this.world.mesh.cutWay(a, b, true)
    this.world.mesh.cutWay(b, a, true)
    this.world.disturbed()
  }

  heal (a: SimNode, b: SimNode): void {
    this.world.trace(`${a.name} and ${b.name} reach each other again`)
    this.world.mesh.healWay(a, b)
    this.world.mesh.healWay(b, a)
    this.world.disturbed()
  }

  /** Tells two nodes each other's address. */
  introduce (a: SimNode, b: SimNode): void {
    this.world.trace(`${a.name} and ${b.name} meet`)
    this.world.known.learn(a, b)
    this.world.known.learn(b, a)
  }

  /** Waits until the nodes report that they are ready, as deployment scripts do. */
  async ready (...nodes: readonly SimNode[]): Promise<void> {
    await Promise.all(nodes.map(async node => {
      await this.inTime(`${node.name} is ready`, READY_MS, async () => {
        for (const name of node.hosts.keys()) await this.handle(node, name).ready()
      })
      this.world.trace(`${node.name} is ready`)
    }))
  }

  /** Writes through the handle of a member's own program. The first attempt must succeed. */
  async write (node: SimNode, withinMs: number): Promise<void> {
    await this.inTime(`${node.name} writes`, withinMs, async () => { await this.writeOnce(node) })
  }

  /** Repeats a write until it succeeds, because the group may have lost its majority for a while. */
  async writeAtLast (node: SimNode, withinMs: number): Promise<void> {
    await this.inTime(`${node.name} writes at last`, withinMs, async () => {
      for (;;) {
        try {
          await this.writeOnce(node)
          return
        } catch (error) {
          if (!(error instanceof RaftMeshError)) throw error
          this.note(`${node.name} could not write: ${error.message}`)
          await this.sleep(100)
        }
      }
    })
  }

  /** Writes through the handle of a member's own program, and rejects if that fails. */
  async writeOnce (node: SimNode): Promise<void> {
    const cluster = this.handle(node)
    const value = this.world.workload.value()
    await cluster.set('written', value)
    const { clusterId = 'none' } = cluster
    this.acknowledged.push({ value, cluster: clusterId })
    this.note(`${node.name} wrote ${value} to ${clusterId}`)
  }

  /** Returns the handle that the program on this node got from `join`. */
  handle (node: SimNode, namespace = this.world.plan.namespaces[0].name): Cluster {
    const host = node.hosts.get(namespace)
    if (host === undefined) throw new Error(`${node.name} does not host ${namespace}`)
    return host.cluster
  }

  leader (): SimNode | undefined { return this.world.nodes.find(node => node.up && [...node.hosts.values()].some(host => host.leading)) }

  isVoter (node: SimNode): boolean {
    const group = this.leader()?.hosts.values().next().value?.group
    return group?.status().configuration.voters.some(member => member.startsWith(node.peer)) === true
  }

  async until (what: string, ms: number, done: () => boolean): Promise<void> {
    await this.inTime(what, ms, async () => { while (!done()) await this.world.sleep(100) })
  }

  /** Runs an action as a separate event. It can access disks synchronously, which is impossible inside the promises of a story. */
  private async act (run: () => void): Promise<void> {
    await new Promise<void>(resolve => {
      this.world.scheduler.after(0, () => {
        run()
        resolve()
      })
    })
  }

  /** Fails the run if the task takes too long or throws. */
  async inTime (what: string, ms: number, task: () => Promise<void>): Promise<void> {
    const { world } = this
    let done = false
    await new Promise<void>(resolve => {
      world.scheduler.after(ms, () => { if (!done) world.fail(what, `not within ${ms} ms: ${world.describe()}`) })
      // A violation ends the run, so a story never continues after it.
      task().then(resolve, (error: Error) => { world.fail(what, `${error.name}: ${error.message}`) })
    })
    done = true
  }
}
