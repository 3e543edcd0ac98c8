import { MINUTE, SECOND } from '../../../support/mesh/clock.js'
import { FOUND, Group } from '../../../support/mesh/groups.js'
import type { CreateNodeOptions } from '../../../../src/index.js'
import type { Random } from '../../../../test/simulation/random.js'
import type { MeshNode } from '../../../support/mesh/mesh-node.js'
import type { Mesh } from '../../../support/mesh/mesh.js'

const FATES = ['leaves', 'stops', 'crashes', 'falls silent'] as const
type Fate = typeof FATES[number]

/** A group with its three regular members. The first one is never replaced, so it grows as old as the mesh. */
interface Tenant { readonly group: Group, readonly members: MeshNode[] }

/** The nodes of an old mesh, and what can happen to them. Each change keeps a majority of every group running. */
export class Population {
  /** The look-ups that went wrong. */
  readonly failures: string[] = []
  lookUps = 0
  /** A fourth member of the first group, which is offline for a while. */
  traveller!: MeshNode
  readonly #entries: MeshNode[] = []
  readonly #tenants: Tenant[] = []

  constructor (private readonly mesh: Mesh, private readonly random: Random, private readonly log: (event: string) => void) {}

  /** The first member of each group. These nodes never stop. */
  get veterans (): MeshNode[] { return this.#tenants.map(({ members }) => members[0]) }

  /** Starts two entry nodes that host nothing, three groups of three, and the traveller. `veteranOptions` can add libp2p services. */
  async start (veteranOptions: CreateNodeOptions = {}): Promise<void> {
    this.#entries.push(await this.mesh.addNode('entry-0'))
    this.#entries.push(await this.#add('entry', this.#entries[0]))
    for (const [i, name] of ['open', 'secret', 'other'].entries()) {
      const members = [await this.#add('member', this.#entries[i % 2], veteranOptions)]
      while (members.length < 3) members.push(await this.#add('member', this.#entries[(i + members.length) % 2]))
      this.#tenants.push({ members, group: await Group.found(this.mesh, `/raft/${name}`, members, this.#keyIf(name === 'secret')) })
    }
    this.traveller = await this.#add('traveller', this.#entries[0])
    this.#note(`${this.traveller.name} joins`, await this.#tenants[0].group.join(this.traveller))
  }

  /** A new client reads from a group, through any node. */
  async sendClient (): Promise<void> {
    const [{ group }, entry] = [this.random.pick(this.#tenants), this.#anyNode()]
    this.#note(`a client reads ${group.namespace} through ${entry.name}`, await group.readThrough(entry))
  }

  /** A new member joins a group through any node. Then it or an older member goes for good. */
  async replaceMember (entry = this.#anyNode()): Promise<void> {
    const { group, members } = this.random.pick(this.#tenants)
    const newcomer = await this.#add('member', entry)
    const outcome = await group.join(newcomer)
    this.#note(`${newcomer.name} joins ${group.namespace} through ${entry.name}`, outcome)
    if (outcome !== FOUND) {
      await this.#end(newcomer, 'crashes')
      return
    }
    // Its read has gone through another member. If that is its only bootstrap node and dies now, the newcomer knows no running node.
    const isMember = await this.mesh.clock.until(() => group.on(newcomer).members().some(({ self }) => self), MINUTE)
    if (!isMember) throw new Error(`${newcomer.name} has found ${group.namespace}, but has not become a member`)
    members.push(newcomer)
    const [leaver] = members.splice(this.random.int(1, 3), 1)
    await this.#untilDispensable(group, leaver)
    await this.#end(leaver, this.random.pick(FATES))
    await this.#untilVotersRun(group, members[0])
  }

  /** Any node founds a new namespace, which a client then looks for through another one. The node closes it again. */
  async foundBriefly (): Promise<void> {
    const online = this.random.shuffle(this.#online())
    // A node founds nothing while its only bootstrap node is down, because a group may be behind that address.
    const founder = online.find(({ bootstrap }) => bootstrap.every(node => online.includes(node)))
    if (founder === undefined) return
    const [entry] = online.filter(node => node !== founder)
    const group = await Group.found(this.mesh, `/raft/brief-${this.lookUps}`, [founder], this.#keyIf(this.random.chance(0.5)))
    await this.mesh.clock.sleep(2 * SECOND)
    this.#note(`a client reads the new ${group.namespace} of ${founder.name} through ${entry.name}`, await group.readThrough(entry))
    await group.on(founder).close()
  }

  /** A member crashes, and starts again. Its bootstrap node may be long gone. */
  async restartMember (): Promise<void> {
    const { group, members } = this.random.pick(this.#tenants)
    const member = this.random.pick(members.slice(1))
    await this.#untilDispensable(group, member)
    await member.crash()
    await this.mesh.clock.sleep(5 * SECOND)
    await member.start()
    this.#note(`${member.name} restarts in ${group.namespace}`, await group.join(member))
  }

  /** A new entry node comes in through any node, and the older one of the two goes for good. */
  async replaceEntry (): Promise<void> {
    const old = this.#entries.shift() as MeshNode
    this.#entries.push(await this.#add('entry', this.random.pick(this.#online().filter(node => node !== old))))
    await this.mesh.clock.sleep(10 * SECOND)
    await this.#end(old, this.random.pick(FATES))
  }

  async disconnectTraveller (): Promise<void> {
    const { group, members } = this.#tenants[0]
    await this.#untilDispensable(group, this.traveller)
    this.log(`${this.traveller.name} goes offline`)
    this.traveller.host.goOffline()
    await this.#untilVotersRun(group, members[0])
  }

  /** The traveller's network returns. Five minutes later, it must be part of the mesh again. */
  async reconnectTraveller (): Promise<void> {
    const { traveller } = this
    traveller.host.goOnline()
    await this.mesh.clock.skip(5 * MINUTE, MINUTE)
    this.#note(`${traveller.name} is back`, await this.#tenants[0].group.join(traveller))
    const { group } = this.#tenants[1]
    this.#note(`a client reads ${group.namespace} through ${traveller.name}`, await group.readThrough(traveller))
    await this.replaceMember(traveller)
  }

  /** Checks that each regular member is still in the first group of its namespace. */
  async checkMembers (): Promise<void> {
    for (const { group, members } of this.#tenants) for (const member of members) this.#note(`${member.name} reads`, await group.join(member))
  }

  #online (): MeshNode[] { return this.mesh.running.filter(({ host }) => host.isOnline) }

  /** Prefers the entry nodes, as users do. */
  #anyNode (): MeshNode { return this.random.pick(this.random.chance(0.3) ? this.#entries : this.#online()) }

  #keyIf (isSecret: boolean): { encryptionKey?: string } { return isSecret ? { encryptionKey: this.mesh.raftmesh.generateEncryptionKey() } : {} }

  async #add (kind: string, entry: MeshNode, options: CreateNodeOptions = {}): Promise<MeshNode> {
    return await this.mesh.addNode(`${kind}-${this.mesh.nodes.length}`, [entry], options)
  }

  async #end (node: MeshNode, fate: Fate): Promise<void> {
    this.log(`${node.name} ${fate}`)
    if (fate === 'crashes') await node.crash()
    else if (fate === 'falls silent') await node.fallSilent()
    else await node.stop({ leave: fate === 'leaves' })
    await node.deleteDisk()
  }

  /** Waits until the group has a majority without a member. */
  async #untilDispensable (group: Group, member: MeshNode): Promise<void> {
    await this.#untilVoters(group, member, (running, all) => 2 * running.filter(id => id !== member.id).length > all)
  }

  /** Waits until a learner has taken over the vote of a node that has gone, if the group needs that to survive the next loss. */
  async #untilVotersRun (group: Group, witness: MeshNode): Promise<void> {
    await this.#untilVoters(group, witness, (running, all) => 2 * (running.length - 1) > all)
  }

  async #untilVoters (group: Group, witness: MeshNode, suffice: (running: string[], all: number) => boolean): Promise<void> {
    const voters = (): string[] => group.on(witness).members().filter(({ voter }) => voter).map(({ peer }) => peer.toString())
    const running = (): string[] => voters().filter(id => this.#online().some(node => node.id === id))
    if (await this.mesh.clock.until(() => suffice(running(), voters().length), 5 * MINUTE)) return
    throw new Error(`${witness.name} sees only ${running().length} of the ${voters().length} voters of ${group.namespace} running`)
  }

  #note (lookUp: string, outcome: string): void {
    this.lookUps++
    this.log(`${lookUp}: ${outcome}`)
    if (outcome !== FOUND) this.failures.push(`${lookUp}: ${outcome}`)
  }
}
