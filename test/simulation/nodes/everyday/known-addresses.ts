import { multiaddr } from '@multiformats/multiaddr'
import { BootstrapDialer } from '../../../../src/mesh/bootstrap/bootstrap-dialer.js'
import { ACCEPTED } from '../../../../src/mesh/bootstrap/bootstrap-target.js'
import { addresses, recordOf } from '../sim-components.js'
import type { SimNode } from '../sim-node.js'
import type { EverydayWorld } from './everyday-world.js'
import type { Random } from '../../random.js'
import type { Libp2pEvents, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

/** How often the DHT introduces the peers of a peer, in ms. */
const INTRODUCE_MS = 1_500
/** A dial fails if the other process has not completed the handshake after this time. */
const DIAL_MS = 10_000
const NAME = multiaddr('/dns4/all/tcp/4001')
const RESOLVE_MS = 2

/**
 * Tracks which nodes know each other's addresses. A process starts with its entry addresses, dials them like a real node, and learns other
 * addresses from the peers that it reaches. Two nodes can only communicate if one of them knows the address of the other.
 */
export class KnownAddresses {
  /** Returns the machines whose addresses the DNS name has now, as one machine sees it. Default: the entries of that machine. */
  listed: ((machine: number) => readonly number[]) | undefined
  private readonly known = new Map<SimNode, Set<SimNode>>()

  constructor (private readonly world: EverydayWorld, private readonly random: Random) {
    world.mesh.apart = (a, b) => !a.isClient && !b.isClient && !this.has(a, b) && !this.has(b, a)
  }

  has (node: SimNode, other: SimNode): boolean { return node.isClient || other.isClient || this.known.get(node)?.has(other) === true }

  /** Deletes the addresses that a stopped process knew. Other nodes keep its address. */
  forget (node: SimNode): void { this.known.delete(node) }

  learn (node: SimNode, other: SimNode): void {
    if (node === other || this.has(node, other)) return
    const wereApart = !this.has(other, node)
    const own = this.known.get(node)
    if (own === undefined) this.known.set(node, new Set([other]))
    else own.add(other)
    if (wereApart) this.world.mesh.refresh(node, other)
    tell(node, 'peer:identify', { peerId: other.identity.peerId, connection: {}, protocols: [] })
    tell(node, 'peer:update', { peer: { id: other.identity.peerId, addresses: [{ multiaddr: addresses[other.machine] }], peerRecordEnvelope: recordOf(other) } })
  }

  /** Dials the entry addresses while the process runs. */
  dial (node: SimNode, machines: readonly number[]): void {
    const { alive } = node
    const { clock } = alive
    const byName = this.world.story.setting.byName === true && machines.length > 0
    const dialer = new BootstrapDialer(byName ? [NAME] : machines.map(machine => addresses[machine]), {
      resolve: async () => {
        await alive.sleep(RESOLVE_MS)
        const listed = this.listed?.(node.machine) ?? machines
        if (listed.length === 0) throw new Error('getaddrinfo ENOTFOUND all')
        return listed.toSorted((a, b) => Number(b === node.machine) - Number(a === node.machine)).map(machine => addresses[machine])
      },
      connectionManager: {
        openConnection: async (target, options) => await this.connect(node, target as Multiaddr, () => { options?.onProgress?.({ type: ACCEPTED } as never) }) as never,
        getConnections: peer => this.world.nodes.filter(other => peer?.equals(other.identity.peerId) === true && this.world.mesh.reachable(node, other)) as never
      },
      events: node.components.events,
      self: node.identity.peerId,
      clock,
      random: this.random.next,
      log: node.components.logger.forComponent('node'),
      onChange: () => {}
    })
    node.entryPoints = () => dialer.entryPoints()
    dialer.start()
  }

  /** Reports closed connections, because the process has ended or the network is cut. */
  closed (node: SimNode, others: readonly SimNode[] = this.world.nodes): void {
    for (const other of others) if (other !== node && this.has(other, node)) tell(other, 'peer:disconnect', node.identity.peerId)
  }

  /** Introduces peers of peers to each other, until the end of the run. */
  introduce (): void {
    this.world.scheduler.after(INTRODUCE_MS * (0.5 + this.random.next()), () => {
      const up = this.world.nodes.filter(node => node.up && !node.isClient)
      const peersOf = new Map(up.map(node => [node, up.filter(other => other !== node && this.world.mesh.reachable(node, other))]))
      for (const [node, peers] of peersOf) for (const peer of peers) for (const third of peersOf.get(peer) ?? []) this.learn(node, third)
      this.introduce()
    })
  }

  private async connect (node: SimNode, address: Multiaddr, onAccepted: () => void): Promise<{ remotePeer: PeerId }> {
    const { mesh, nodes } = this.world
    const { life } = node
    await node.alive.sleep(1 + mesh.delay(node, node))
    const other = nodes.find(({ up, machine, isClient }) => up && !isClient && addresses[machine].equals(address))
    if (other === node) throw new Error('Tried to dial self')
    if (other === undefined || mesh.routers.homes.has(other) || !mesh.carries(node, other) || !mesh.carries(other, node)) throw new Error(`nobody answers at ${address.toString()}`)
    onAccepted()
    await new Promise<void>((resolve, reject) => {
      // The handshake needs both processes. A paused process accepts the connection but never responds.
      other.alive.after(mesh.delay(node, other), () => { node.life?.after(mesh.delay(other, node), resolve) })
      life?.after(DIAL_MS, () => { reject(new Error(`no handshake with ${address.toString()} within ${DIAL_MS} ms`)) })
    })
    this.learn(node, other)
    this.learn(other, node)
    return { remotePeer: other.identity.peerId }
  }
}

function tell (node: SimNode, type: keyof Libp2pEvents, detail: unknown): void {
  node.life?.after(1, () => { node.components.events.dispatchEvent(new CustomEvent(type, { detail })) })
}
