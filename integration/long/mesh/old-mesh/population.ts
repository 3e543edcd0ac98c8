import { MINUTE, SECOND } from '../../../support/mesh/clock.js'
import { FOUND, Group } from '../../../support/mesh/groups.js'
import { listenOn } from '../../../support/mesh/mesh-node.js'
import { Deck } from './deck.js'
import type { BootstrapOptions, CreateNodeOptions } from '../../../../src/index.js'
import type { Random } from '../../../../test/simulation/random.js'
import type { MeshNode } from '../../../support/mesh/mesh-node.js'
import type { Mesh } from '../../../support/mesh/mesh.js'
import type { Host } from '../../../support/mesh/network.js'

const FATES = ['leaves', 'stops', 'crashes', 'falls silent'] as const
type Fate = typeof FATES[number]

/** How newcomers join. Those that can found a group only together come as a full set. */
interface Arrival { readonly count: number, readonly bootstrap: (newcomers: readonly MeshNode[]) => BootstrapOptions }

const ARRIVALS: readonly Arrival[] = [
  { count: 1, bootstrap: () => ({ mode: 'auto' }) },
  { count: 1, bootstrap: () => ({ mode: 'join' }) },
  { count: 3, bootstrap: () => ({ mode: 'expect', expect: 3 }) },
  { count: 3, bootstrap: newcomers => ({ mode: 'founders', founders: newcomers.map(({ id }) => id) }) }
]

/** A node stays connected to its 20 nearest peers. So only a mesh of more than 21 nodes has some that are not connected. */
const NODES = 24
/** The shares of nodes that run in a cloud, where they know only a private address. A run has one of them. */
const CLOUD_SHARES = [0.5, 0.2, 0.9]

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
  readonly #cloudShare: number
  readonly #arrivals: Deck<Arrival>
  /** Whether a node that hosts nothing has a disk. */
  readonly #disks: Deck<boolean>
  /** Whether a set of replicas comes with a new entry node. */
  readonly #newEntries: Deck<boolean>
  #machines = 0

  constructor (private readonly mesh: Mesh, private readonly random: Random, private readonly log: (event: string) => void) {
    this.#cloudShare = random.pick(CLOUD_SHARES)
    this.#arrivals = new Deck(ARRIVALS, random.fork())
    this.#disks = new Deck([true, false], random.fork())
    this.#newEntries = new Deck([true, false], random.fork())
  }

  /** The first member of each group. These nodes never stop. */
  get veterans (): MeshNode[] { return this.#tenants.map(({ members }) => members[0]) }

  /** Starts two entry nodes, three groups of three, the traveller, and bystanders. `veteranOptions` can add libp2p services. */
  async start (veteranOptions: CreateNodeOptions = {}): Promise<void> {
    this.log(`${100 * this.#cloudShare} % of the nodes run in a cloud`)
    while (this.#entries.length < 2) this.#entries.push(await this.#addHelper('entry', this.#entries.slice(0, 1)))
    for (const [i, name] of ['open', 'secret', 'other'].entries()) {
      const members = [await this.#addMember('member', this.#entries[i % 2], veteranOptions)]
      while (members.length < 3) members.push(await this.#addMember('member', this.#entries[(i + members.length) % 2]))
      this.#tenants.push({ members, group: await Group.found(this.mesh, `/raft/${name}`, members, this.#keyIf(name === 'secret')) })
    }
    this.traveller = await this.#addMember('traveller', this.#entries[0])
    this.#note(`${this.traveller.name} joins`, await this.#tenants[0].group.join(this.traveller))
    while (this.mesh.running.length < NODES) await this.#addHelper('bystander', [this.random.pick(this.#entries)])
  }

  /** A new client reads from a group, through any node. */
  async sendClient (): Promise<void> {
    const { group, members } = this.random.pick(this.#tenants)
    const entry = this.#entryTo(members)
    this.#note(`a client reads ${group.namespace} through ${entry.name}`, await group.readThrough(entry))
  }

  /** New members join a group through any node. Then one of them or an older member goes for good, and the others leave. */
  async replaceMember (entry?: MeshNode): Promise<void> {
    const { group, members } = this.random.pick(this.#tenants)
    const [newcomer, ...others] = await this.#sendNewcomers(group, members, entry)
    if (newcomer === undefined) return
    for (const other of others) await this.#retire(group, other, 'leaves', members[0])
    members.push(newcomer)
    const [leaver] = members.splice(this.random.int(1, 3), 1)
    await this.#retire(group, leaver, this.random.pick(FATES), members[0])
  }

  /** Any node founds a new namespace, which a client then looks for through another one. The node closes it again. */
  async foundBriefly (): Promise<void> {
    const online = this.random.shuffle(this.#online())
    // A node founds nothing while its only bootstrap node is down, because a group may be behind that address.
    const founder = online.find(({ bootstrap, dataDir }) => dataDir !== undefined && bootstrap.every(node => online.includes(node)))
    if (founder === undefined) return
    const entry = this.#entryTo([founder])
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
    this.#entries.push(await this.#addHelper('entry', [this.random.pick(this.#online().filter(node => node !== old))]))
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

  /** Returns an entry node, as users prefer, or any node, or one of those with the fewest connections to these members. */
  #entryTo (members: readonly MeshNode[]): MeshNode {
    const links = ({ node }: MeshNode): number => members.filter(member => node.libp2p.getConnections(member.node.peerId).length > 0).length
    const nodes = this.random.shuffle(this.#online())
    const [farthest] = nodes.filter(node => !members.includes(node)).sort((a, b) => links(a) - links(b))
    return this.random.pick([this.random.pick(this.#entries), nodes[0], farthest])
  }

  #keyIf (isSecret: boolean): { encryptionKey?: string } { return isSecret ? { encryptionKey: this.mesh.raftmesh.generateEncryptionKey() } : {} }

  async #addMember (kind: string, entry: MeshNode, options: CreateNodeOptions = {}): Promise<MeshNode> {
    const { name, host } = this.#nextMachine(kind)
    return await this.mesh.addNode(name, [entry], options, host)
  }

  /** Starts a node that listens and hosts nothing, with or without a disk. */
  async #addHelper (kind: string, bootstrap: readonly MeshNode[]): Promise<MeshNode> {
    const hasDisk = this.#disks.draw()
    const { name, host } = this.#nextMachine(hasDisk ? kind : `diskless-${kind}`)
    return await (hasDisk ? this.mesh.addNode(name, bootstrap, {}, host) : this.mesh.addClient(name, bootstrap, { listen: listenOn(host) }, host))
  }

  #nextMachine (kind: string): { name: string, host: Host } {
    const isInCloud = this.random.chance(this.#cloudShare)
    return { name: `${isInCloud ? 'cloud-' : ''}${kind}-${this.#machines++}`, host: this.mesh.network.addHost({ isInCloud }) }
  }

  /** Starts nodes that join a group together, while its first member holds a lock. Returns them as members, or none after a failure. */
  async #sendNewcomers (group: Group, members: readonly MeshNode[], given: MeshNode | undefined): Promise<MeshNode[]> {
    const { count, bootstrap } = this.#arrivals.draw()
    const lock = await group.lock(members[0])
    const known = given ?? this.#entryTo(members)
    // An entry node that starts with its replicas has had no time to connect to the members.
    const hasNewEntry = count > 1 ? this.#newEntries.draw() : this.random.chance(0.5)
    const own = hasNewEntry ? await this.#addHelper('new-entry', [known]) : undefined
    const newcomers = await Promise.all(Array.from({ length: count }, async () => await this.#addMember('member', own ?? known)))
    const options = bootstrap(newcomers)
    const outcome = await group.joinWhileLocked(newcomers, options)
    await lock.release()
    const path = own === undefined ? known.name : `${own.name} and ${known.name}`
    this.#note(`${newcomers.map(({ name }) => name).join(', ')} in ${options.mode} to ${group.namespace} through ${path}`, outcome)
    for (const newcomer of newcomers) await (outcome === FOUND ? this.#untilMember(group, newcomer) : this.#end(newcomer, 'crashes'))
    if (own !== undefined) await this.#end(own, 'stops')
    return outcome === FOUND ? newcomers : []
  }

  /** A newcomer's read goes through another member. If its only bootstrap node dies before it is a member, it knows no running node. */
  async #untilMember (group: Group, newcomer: MeshNode): Promise<void> {
    const isMember = await this.mesh.clock.until(() => group.on(newcomer).members().some(({ self }) => self), MINUTE)
    if (!isMember) throw new Error(`${newcomer.name} has found ${group.namespace}, but has not become a member`)
  }

  /** Ends a member, and waits until the group can survive the next loss. */
  async #retire (group: Group, member: MeshNode, fate: Fate, witness: MeshNode): Promise<void> {
    await this.#untilDispensable(group, member)
    await this.#end(member, fate)
    await this.#untilVotersRun(group, witness)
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
