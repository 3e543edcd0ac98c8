import { multiaddr } from '@multiformats/multiaddr'
import { createNode } from 'raftmesh'
import { findFreePorts } from '../examples/shared/free-ports.js'
import { now } from '../test/support/rpc.js'
import { figure, ms, percentile } from '../test/support/table.js'
import { WriteStream } from '../test/support/write-stream.js'
import { promise, soon } from '../test/support/checks.js'
import { dim } from './timeline.js'
import type { Timeline } from './timeline.js'
import type { Mesh } from '../test/support/mesh.js'
import type { NodeProcess } from '../test/support/node.js'
import type { RemoteJoinOptions } from '../test/support/node-api.js'
import type { Client } from 'raftmesh'

export const DEMO = '/raft/demo'
export const CRON = '/raft/cron'
const NAMESPACES = [DEMO, CRON] as const

/** Shorter than the default (10 s), because the three processes start at the same moment. */
const joinOptions: RemoteJoinOptions = { preset: 'local', bootstrap: { timeout: 3_000 } }

const PATIENCE = 20_000

/** Reads from the node's own state, without asking the leader. */
const valueAt = async (node: NodeProcess, namespace: string, key: string): Promise<string | undefined> =>
  await node.call('get', { namespace, key, consistency: 'stale' })

export type Figures = Array<[what: string, figure: string]>

/** The steps of the demo, in order. Each prints what happens, and throws BrokenPromise if a check fails. */
export class Story {
  readonly figures: Figures = []

  constructor (readonly mesh: Mesh, readonly timeline: Timeline) {}

  async run (): Promise<void> {
    await this.#startMesh()
    await this.#formNamespaces()
    await using outsider = await createNode({ bootstrap: this.mesh.nodes.slice(0, 1).map(node => node.address) })
    this.timeline.name(outsider.libp2p.peerId.toString(), 'client')
    await this.#writeAndRead(via => outsider.raft.client(DEMO, { peers: via.map(node => multiaddr(node.address)) }))
    await using cron = outsider.raft.client(CRON)
    await this.#keepApart(cron)
    await using client = outsider.raft.client(DEMO)
    await this.#killTheLeader(client)
  }

  async #startMesh (): Promise<void> {
    this.timeline.heading('Start three node processes, each with a data directory of its own')
    const began = now()
    // One of them starts again on the same port.
    const port = await findFreePorts()
    const listen = (i: number): string[] => [`/ip4/127.0.0.1/tcp/${port + i}`]
    const first = await this.#start('node-1', [], listen(0))
    await Promise.all(['node-2', 'node-3'].map(async (name, i) => await this.#start(name, [first.address], listen(i + 1))))
    this.figures.push(['time to start three processes', ms(now() - began)])
  }

  async #start (name: string, bootstrap: string[], listen: string[]): Promise<NodeProcess> {
    const { timeline } = this
    const node = await soon(`start of ${name}`, PATIENCE, this.mesh.start(name, { bootstrap, listen }))
    const address = node.address.replace(/\/p2p\/.*/, '')
    const knows = bootstrap.length === 0 ? 'knows no other node' : 'knows the address of one node'
    timeline.say(name, `process ${node.pid} listens on ${address}, ${knows} ${dim(`(peer ${node.peer})`)}`)
    timeline.name(node.peer, name)
    node.on('peer:connect', ({ peer }, at) => { timeline.say(name, `connected to ${timeline.nameOf(peer)}`, at) })
    node.on('formation', ({ namespace, phase, detail }, at) => { timeline.say(name, `${namespace} ${phase}: ${detail}`, at) })
    node.on('leader', ({ namespace, leader, term }, at) => {
      if (leader === node.peer) timeline.say(name, `is the leader of ${namespace} in term ${term}`, at)
    })
    node.on('failed', ({ namespace, message }, at) => { timeline.say(name, `${namespace} FAILED: ${message}`, at) })
    return node
  }

  async #formNamespaces (): Promise<void> {
    this.timeline.heading(`All three join ${DEMO} and ${CRON}, without a coordinator or a list of members`)
    const began = now()
    await Promise.all(NAMESPACES.map(async namespace => { await this.mesh.joinAll(namespace, joinOptions) }))
    for (const namespace of NAMESPACES) {
      const leader = await soon(`a leader of ${namespace}`, PATIENCE, this.mesh.leader(namespace))
      const members = await soon(`three voters in ${namespace}`, PATIENCE, leader.call('waitForMembers', { namespace, voters: 3 }))
      promise(members.length === 3, `${namespace} has ${members.length} members, not 3`)
      const elected = leader.events.find(({ event, detail }) => {
        const told = detail as { namespace: string, leader?: string }
        return event === 'leader' && told.namespace === namespace && told.leader === leader.peer
      })
      const took = (elected?.at ?? now()) - began
      const wait = dim(`(they wait up to ${joinOptions.bootstrap?.timeout} ms for more nodes)`)
      this.timeline.say('mesh', `${namespace} is one group of three with leader ${leader.name}, ${ms(took)} after they joined ${wait}`)
      this.figures.push([`time to form ${namespace}`, ms(took)])
    }
  }

  async #writeAndRead (connect: (via: NodeProcess[]) => Client): Promise<void> {
    this.timeline.heading('A client outside the group writes and reads')
    const leader = await this.mesh.leader(DEMO)
    const [follower] = this.mesh.followers(leader)
    promise(follower !== undefined, 'there is no follower')

    await using client = connect([follower])
    const { revision } = await soon('a write sent to a follower', PATIENCE, client.set('greeting', 'hello from outside'))
    const atLeader = await valueAt(leader, DEMO, 'greeting')
    promise(atLeader === 'hello from outside', `the leader has the value ${atLeader} after an acknowledged write through a follower`)
    const where = `the leader ${leader.name} has it at revision ${revision}`
    this.timeline.say('client', `wrote greeting through the follower ${follower.name}; ${where}`)

    await follower.call('set', { namespace: DEMO, key: 'forwarded', value: 'by a follower' })
    promise(await valueAt(leader, DEMO, 'forwarded') === 'by a follower', 'a follower\'s own write did not arrive at the leader')
    this.timeline.say(follower.name, 'wrote forwarded; a follower forwards its own writes to the leader')

    for (const node of this.mesh.nodes) {
      await using near = connect([node])
      const index = await near.barrier()
      const value = await near.get('greeting')
      const isThere = value !== undefined && new TextDecoder().decode(value) === 'hello from outside'
      promise(isThere, `a read after a barrier through ${node.name} does not return the write`)
      await node.call('barrier', { namespace: DEMO })
      promise(await valueAt(node, DEMO, 'greeting') === 'hello from outside', `${node.name} lacks the write after a barrier`)
      this.timeline.say('client', `read greeting through ${node.name} after a barrier at index ${index}`)
    }
  }

  async #keepApart (cron: Client): Promise<void> {
    await cron.set('tick', 'every minute')
    promise(await cron.get('greeting') === undefined, `${CRON} contains a key of ${DEMO}`)
    this.timeline.say('client', `${CRON} has its own data: greeting does not exist there`)
  }

  async #killTheLeader (client: Client): Promise<void> {
    const { timeline, mesh } = this
    timeline.heading('Kill the leader (SIGKILL) during continuous writes')
    const victim = await mesh.leader(DEMO)
    const { name, address } = victim
    const survivors = mesh.followers(victim)
    const stream = new WriteStream(async (key, value) => await client.set(key, value), { prefix: 'stream/', concurrency: 32 })
    await soon('1,000 acknowledged writes', PATIENCE, stream.untilAcknowledged(1_000))
    const before = stream.acknowledged.length
    const killedAt = now()
    const exit = await victim.kill('SIGKILL')
    timeline.say(name, `killed (${exit.signal}) after ${figure(before)} acknowledged writes, with 32 in flight`, killedAt)

    const elected = Promise.any(survivors.map(async node => ({
      node,
      event: await node.untilEvent('leader', detail => detail.namespace === DEMO && detail.leader === node.peer, { after: killedAt })
    })))
    const { node: successor, event } = await soon('a new leader', PATIENCE, elected)
    const next = await soon('an acknowledged write after the kill', PATIENCE, stream.firstBegunAfter(killedAt))
    timeline.say('mesh', `${successor.name} is the new leader after ${ms(event.at - killedAt)}`)
    timeline.say('client', `next write acknowledged after ${ms(next.at - killedAt)}`)
    await soon('1,000 writes under the new leader', PATIENCE, stream.untilAcknowledged(stream.acknowledged.length + 1_000))

    timeline.heading(`Start ${name} again with its old data, while the writes continue`)
    const restartedAt = now()
    const back = await this.#start(name, survivors.slice(0, 1).map(node => node.address), [address.replace(/\/p2p\/.*/, '')])
    promise(back.peer === victim.peer, `${name} came back as another peer`)
    await Promise.all(NAMESPACES.map(async namespace => { await back.call('join', { namespace, options: joinOptions }) }))
    await soon(`${name} to catch up`, PATIENCE, back.call('ready', { namespace: DEMO, timeoutMs: PATIENCE }))
    const caughtUpAt = now()
    timeline.say(name, `has caught up ${ms(caughtUpAt - restartedAt)} after its start`)
    await stream.stop()

    await this.#checkEveryNode(stream)
    const latencies = stream.latencies()
    const seconds = ((stream.acknowledged.at(-1)?.at ?? 0) - (stream.acknowledged[0]?.began ?? 0)) / 1_000
    this.figures.push(
      ['writes acknowledged', figure(stream.acknowledged.length)],
      ['writes per second, including kill and restart', figure(stream.acknowledged.length / seconds)],
      ['latency p50 / p99', `${ms(percentile(latencies, 0.5))} / ${ms(percentile(latencies, 0.99))}`],
      ['writes with an unknown outcome', figure(stream.unknown.size)],
      ['time to a new leader after SIGKILL', ms(event.at - killedAt)],
      ['longest time without an acknowledged write', ms(next.at - killedAt)],
      ['time for the killed node to catch up', ms(caughtUpAt - restartedAt)],
      ['acknowledged writes lost', '0 (every one is on all 3 nodes)']
    )
  }

  async #checkEveryNode (stream: WriteStream): Promise<void> {
    this.timeline.heading('Check that every acknowledged write is on every node')
    for (const node of this.mesh.nodes) {
      for (const namespace of NAMESPACES) await soon(`a barrier on ${node.name}`, PATIENCE, node.call('barrier', { namespace }))
      const faults = stream.compare(await node.call('dump', { namespace: DEMO, prefix: 'stream/' }))
      const examples = faults.slice(0, 3).join('; ')
      promise(faults.length === 0, `${node.name}: ${faults.length} errors in ${stream.acknowledged.length} writes: ${examples}`)
      promise(await valueAt(node, DEMO, 'greeting') === 'hello from outside', `${node.name} lost greeting`)
      promise(await valueAt(node, CRON, 'tick') === 'every minute', `${node.name} lost ${CRON}'s tick`)
      promise(await valueAt(node, CRON, 'greeting') === undefined, `${node.name} has a key of ${DEMO} in ${CRON}`)
      this.timeline.say(node.name, `has all ${figure(stream.acknowledged.length)} writes`)
    }
    promise(this.mesh.nodes.length === 3, `${this.mesh.nodes.length} nodes are running, not 3`)
  }
}
