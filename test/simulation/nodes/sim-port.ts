import { asReceived, settleWith } from './sim-messages.js'
import { SocketStreams } from './socket-port.js'
import { serve } from '../../../src/requests/member/command-handlers.js'
import { AddressKeeper } from '../../../src/mesh/peers/address-keeper.js'
import { DhtRouting } from '../../../src/mesh/dht/dht-routing.js'
import { CommandStreams } from '../../../src/mesh/command-port.js'
import { failureOf } from '../../../src/wire/command/commands.js'
import { RequestLostError } from '../../../src/wire/index.js'
import type { SimNode } from './sim-node.js'
import type { World } from './world.js'
import type { Deadlines } from '../../../src/base/async/signals.js'
import type { KeyRing } from '../../../src/crypto/index.js'
import type { RaftComponents } from '../../../src/mesh/peers/raft-components.js'
import type { NodeNetwork } from '../../../src/node/assemble-node.js'
import type { RequestLimits } from '../../../src/wire/command/command-connection.js'
import type { CommandConnection, CommandConnections, RequestBody, Response } from '../../../src/wire/index.js'

/**
 * Returns the network of a process. It has the port of a real node, with its windows for writes. In a world without sockets, its connections
 * count as always open.
 */
export function simulatedNetwork (world: World, node: SimNode, components: RaftComponents, deadlines: Deadlines): NodeNetwork {
  const { network: links, alive: life } = node
  const { routers, sockets } = world.mesh
  const byPeer = new Map<string, SimConnection>()
  const opened = (peer: string): unknown => byPeer.get(peer) ?? byPeer.set(peer, new SimConnection(world, node, peer)).get(peer)
  const streams = sockets === undefined ? undefined : new SocketStreams(sockets, node)
  const connections = (streams ?? { opened }) as unknown as CommandConnections
  const log = components.logger.forComponent('raft')
  const addresses = new AddressKeeper(components, life.clock, log)
  const routing = new DhtRouting({ components, addresses, clock: life.clock, kad: undefined, peers: undefined, bootstrapPeers: () => [], log, warn: () => {} })
  routing.start()
  return {
    links,
    port: new CommandStreams(
      connections, deadlines, node.identity.peerId, async body => await serve(node.hosts, node.shared, body, { peer: node.peer }),
      namespace => node.hosts.get(namespace)?.options.keys, streams
    ),
    addresses,
    routing,
    keyRings: undefined,
    dialer: undefined,
    introductions: undefined,
    lastDialFailure: () => undefined,
    relayTo: peer => routers.relayOf(node, world.nodeOf(peer) ?? node)?.peer,
    ownRelays: () => routers.placesOf(node).map(({ peer }) => peer),
    listen: async () => {},
    closeRequests: async () => {},
    closeLinks: async () => { if (life.alive) links.close() }
  }
}

class SimConnection implements Pick<CommandConnection, 'request' | 'roundTripMs'> {
  /** Each response counts as a byte. */
  bytesReceived = 0
  /** Resets the requests that a silent cut has swallowed. A stream has no gaps, so they end when a later response arrives. */
  private readonly swallowed: Array<(sent: boolean) => void> = []

  /** If requests keep their order, none arrives behind a gap, and all end together with their stream. */
  private stream = { hasGap: false, waits: new Set<() => void>() }

  constructor (private readonly world: World, private readonly node: SimNode, private readonly peer: string) {}

  get roundTripMs (): number {
    const { roundTripMs, ackLagMs } = this.world.plan.network
    return roundTripMs ?? ackLagMs ?? 0
  }

  async request (body: RequestBody, { timeout, signal, keys }: RequestLimits = {}): Promise<Response> {
    const { node, world, peer } = this
    const to = world.nodeOf(peer)
    if (to === undefined) throw new RequestLostError(`${peer} is no node`, false)
    const life = node.alive
    return await new Promise<Response>((resolve, reject) => {
      const { stream } = this
      let over = false
      const end = (settle: () => void): void => {
        if (over) return
        over = true
        timer?.cancel()
        stream.waits.delete(onReset)
        signal?.removeEventListener('abort', onAbort)
        settle()
      }
      const lose = (sent: boolean, why: string): void => { end(() => { reject(new RequestLostError(`${node.name} to ${to.name}: ${why}`, sent)) }) }
      const onReset = (): void => { lose(true, 'the connection was reset') }
      const onAbort = (): void => { lose(true, 'given up by its caller') }
      const timer = timeout === undefined ? undefined : life.clock.setTimer(timeout.ms, () => { lose(true, 'no answer in time') })
      if (signal?.aborted === true) {
        lose(false, 'given up before it left')
        return
      }
      signal?.addEventListener('abort', onAbort)
      if (world.plan.network.ordersRequests === true) stream.waits.add(onReset)
      const reset = (sent: boolean): void => {
        life.after(world.mesh.delay(to, node), () => {
          if (this.stream === stream) this.stream = { hasGap: false, waits: new Set() }
          lose(sent, 'the connection was reset')
          for (const endWait of stream.waits) endWait()
        })
      }
      if (!world.mesh.open(node, to)) {
        stream.hasGap = true
        // In a silent cut, there is never a response.
        if (world.mesh.isLoud(node, to)) reset(false)
        else this.swallowed.push(reset)
        return
      }
      this.deliver(to, asReceived(body), keys, reset, answer => {
        this.bytesReceived++
        for (const resetEarlier of this.swallowed.splice(0)) resetEarlier(true)
        end(() => { settleWith(answer, resolve, reject) })
      })
    })
  }

  private deliver (to: SimNode, body: RequestBody, keys: KeyRing | undefined, reset: (sent: boolean) => void, answered: (answer: Response) => void): void {
    const { node, world, stream } = this
    const there = to.alive
    const back = (answer: Response): void => {
      release()
      if (!there.alive) return
      if (world.mesh.open(to, node)) node.life?.after(world.mesh.requestDelay(to, node), () => { answered(answer) })
      else if (world.mesh.isLoud(to, node)) reset(true)
      else this.swallowed.push(reset)
    }
    // If the other process dies during the request, the connection is reset.
    const release = there.onDeath(() => { reset(true) })
    there.after(world.mesh.requestDelay(node, to), () => {
      if (!world.mesh.open(node, to)) {
        stream.hasGap = true
        release()
        if (world.mesh.isLoud(node, to)) reset(true)
        else this.swallowed.push(reset)
        return
      }
      if (stream.hasGap && world.plan.network.ordersRequests === true) {
        release()
        reset(true)
        return
      }
      const host = to.hosts.get(body.namespace)
      // Nothing is sealed here, so this stands for a box that does not open. Clients have the right key.
      if (host !== undefined && !node.isClient && host.options.keys?.current.id !== keys?.current.id) {
        back({ id: 1, failure: { name: 'EncryptionKeyError', message: `${to.name} has another key`, isBlank: host.isBlank } })
        return
      }
      world.serve(node, to, body).then(
        response => {
          if (response !== undefined) return back({ id: 1, ...response })
          release()
          reset(true)
        },
        (error: unknown) => { back({ id: 1, failure: failureOf(error) }) })
    })
  }
}
