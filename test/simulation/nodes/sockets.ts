import { SEGMENT_BYTES } from '../../../src/mesh/libp2p/signs-of-life.js'
import type { Life } from './life.js'
import type { SimNode } from './sim-node.js'
import type { World } from './world.js'

const PACKET_BYTES = 1_400
/** Streams take turns in pieces of this size. It stands for the smallest send window, in which nothing overtakes. */
const TURN_BYTES = 16_384
/** Size of a sign of life, a probe, or a message of the handshake. */
const SHORT_BYTES = 60
const RETRANSMIT_MS = 200
const SIGN_CHECK_MS = 250
const DIAL = { againMs: 1_000, limitMs: 5_000 }
/** A link closes its connection after this many times its limit for silence. */
const ABANDON_FACTOR = 5

/** The rates of a node's access to the network, in kbit/s. Default: no limit. */
export interface Rates { readonly up?: number, readonly down?: number }

/** One direction of a node's access to the network. All its connections share it. */
class Line {
  kbits = Infinity
  private freeAt = 0

  /** Returns the time at which bytes have passed that come at `at`. */
  pass (bytes: number, at: number): number { return (this.freeAt = Math.max(at, this.freeAt) + 8 * bytes / this.kbits) }
}

class Access {
  readonly up = new Line()
  readonly down = new Line()
  /** Number of changes of the address. */
  address = 0
  /** Others learn a new address only after the node has connected to one of them. */
  isKnown = true
}

/** The TCP connections of a world. Unlike plain messages of the mesh, their bytes take time, and they die with an address. */
export class Sockets {
  private readonly accesses = new Map<SimNode, Access>()
  private readonly ends = new Set<Socket>()

  /** Give it to the mesh before the nodes start. */
  constructor (readonly world: World) {}

  accessOf (node: SimNode): Access { return this.accesses.get(node) ?? this.accesses.set(node, new Access()).get(node) as Access }

  limit (node: SimNode, { up = Infinity, down = Infinity }: Rates): void {
    this.accessOf(node).up.kbits = up
    this.accessOf(node).down.kbits = down
  }

  /** Takes a node off the network for `gapMs`, and gives it a new address. Nobody is told that its connections are dead. */
  move (node: SimNode, gapMs: number): void {
    const { mesh, scheduler, nodes } = this.world
    const access = this.accessOf(node)
    const others = nodes.filter(other => other !== node)
    const ways = others.flatMap(other => [[node, other], [other, node]]).filter(([a, b]) => !mesh.isCut(a, b))
    const linked = others.filter(other => mesh.linked(node, other)).flatMap(other => this.of(node, other))
    this.world.trace(`the address of ${node.name} changes`)
    access.address++
    access.isKnown = false
    for (const [a, b] of ways) mesh.cutWay(a, b, true)
    scheduler.after(gapMs, () => { for (const [a, b] of ways) mesh.healWay(a, b) })
    scheduler.after(mesh.silenceMs, () => { for (const { other, isOpen } of linked) if (isOpen && other.isOpen) mesh.reset(node, other.node) })
    scheduler.after(ABANDON_FACTOR * mesh.silenceMs, () => { for (const end of linked) for (const each of [end, end.other]) each.abort() })
  }

  /** Returns the connections to `peer` that `node` takes for open, the newest first. */
  of (node: SimNode, peer: SimNode | undefined): Socket[] {
    return [...this.ends].filter(end => end.node === node && end.other.node === peer).reverse()
  }

  /** Returns whether a link can come up. It stays on a dead connection until one of its nodes closes that. */
  mayLink (a: SimNode, b: SimNode): boolean {
    if (this.of(a, b).some(({ isDead, other }) => isDead && other.isOpen)) return false
    return this.accessOf(a).isKnown || this.accessOf(b).isKnown
  }

  /** Gives a link that comes up a connection. */
  link (a: SimNode, b: SimNode): void {
    if (!this.of(a, b).some(({ isDead, other }) => !isDead && other.isOpen)) this.add(new Socket(this, a, b))
  }

  async dial (node: SimNode, peer: SimNode | undefined): Promise<Socket> {
    const { mesh, scheduler } = this.world
    const life = node.alive
    const endsAt = scheduler.now + DIAL.limitMs
    if (peer === undefined || mesh.isLoud(node, peer)) throw new Error('the connection was refused')
    while (!mesh.reachable(node, peer) || !this.accessOf(peer).isKnown) {
      await life.sleep(DIAL.againMs)
      if (scheduler.now >= endsAt) throw new Error('no answer to the dial')
    }
    const socket = new Socket(this, node, peer)
    const late = life.sleep(endsAt - scheduler.now).then(() => false)
    if (await Promise.race([socket.probe().then(async () => await socket.probe()), late])) return this.add(socket)
    socket.abort()
    throw new Error('the handshake has failed')
  }

  closed (end: Socket): void {
    if (!this.ends.delete(end)) return
    const [a, b] = [end.node, end.other.node]
    if (!this.of(a, b).some(({ isDead }) => !isDead)) this.world.mesh.reset(a, b)
    else this.world.mesh.refresh(a, b)
  }

  private add (socket: Socket): Socket {
    for (const end of [socket, socket.other]) {
      this.ends.add(end)
      this.accessOf(end.node).isKnown = true
    }
    return socket
  }
}

interface Message { left: number, hasBegun: boolean, readonly arrive: () => void }

/** One end of a connection. It has streams, which keep their order and lose nothing while the connection lives. */
export class Socket {
  readonly other: Socket
  readonly openedAt: number
  isOpen = true
  received = 0
  /** Called when this end closes. */
  readonly listeners = new Set<() => void>()
  private readonly life: Life
  private readonly address: number
  /** The streams that have something to send, in the order of their turns. */
  private readonly streams = new Map<string, Message[]>()
  private turnBytes = 0
  private isSending = false
  private lastArrival = 0
  private written = 0
  private sign = { checkAt: 0, written: 0 }

  constructor (private readonly sockets: Sockets, readonly node: SimNode, peer: SimNode, other?: Socket) {
    this.life = node.alive
    this.address = sockets.accessOf(node).address
    this.openedAt = sockets.world.scheduler.now
    this.other = other ?? new Socket(sockets, peer, node, this)
    this.listeners.add(this.life.onDeath(() => { this.abort() }))
  }

  get isDead (): boolean { return [this, this.other].some(({ node, address }) => this.sockets.accessOf(node).address !== address) }

  /** Calls `arrive` in the other process. Returns a function that takes the message back, and tells whether it was in time. */
  send (stream: string, bytes: number, arrive: () => void): () => boolean {
    const message = { left: bytes, hasBegun: false, arrive }
    const waiting = this.streams.get(stream) ?? []
    // The first message of a stream goes to the kernel at once.
    message.hasBegun = waiting.length === 0
    this.streams.set(stream, waiting)
    waiting.push(message)
    this.written++
    if (!this.isSending) this.transmit()
    return () => {
      const isWaiting = !message.hasBegun && waiting.includes(message) && waiting.slice(0, waiting.indexOf(message)).some(({ left }) => left > TURN_BYTES)
      if (isWaiting) waiting.splice(waiting.indexOf(message), 1)
      return isWaiting
    }
  }

  abort (): void {
    if (!this.isOpen) return
    const { other, sockets: { world: { mesh, scheduler } } } = this
    this.isOpen = false
    this.sockets.closed(this)
    for (const listener of this.listeners) listener()
    const reset = (): void => {
      if (this.isDead) return
      if (mesh.isCut(this.node, other.node)) scheduler.after(RETRANSMIT_MS, reset)
      else other.life.deliver(() => { other.abort() })
    }
    scheduler.after(Math.max(mesh.delay(this.node, other.node), this.lastArrival - scheduler.now), reset)
  }

  /** Makes a round trip. Resolves with false if this end closes first. */
  async probe (): Promise<boolean> {
    if (!this.isOpen) return false
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const onClose = (): void => { resolve(false) }
    this.listeners.add(onClose)
    this.send('probe', SHORT_BYTES, () => { this.other.send('probe', SHORT_BYTES, () => { resolve(true) }) })
    return await promise.finally(() => this.listeners.delete(onClose))
  }

  private transmit (): void {
    const { node, other, sockets } = this
    const { mesh, scheduler } = sockets.world
    this.isSending = false
    while (this.streams.size > 0 && this.isOpen && other.isOpen && !this.isDead) {
      if (!mesh.open(node, other.node) && mesh.isLoud(node, other.node)) return this.abort()
      const passedAt = mesh.open(node, other.node) ? this.sendPacket() : scheduler.now + RETRANSMIT_MS
      if (passedAt <= scheduler.now) continue
      this.isSending = true
      scheduler.after(passedAt - scheduler.now, () => { this.transmit() })
      return
    }
  }

  /** Returns the time at which the packet has passed the lines of both nodes. */
  private sendPacket (): number {
    const { node, other, sockets, streams } = this
    const { mesh, scheduler } = sockets.world
    const [[stream, waiting]] = streams
    const [message] = waiting
    const bytes = Math.min(message.left, PACKET_BYTES)
    message.hasBegun = true
    message.left -= bytes
    const isLast = message.left === 0
    if (isLast) waiting.shift()
    this.turnBytes += bytes
    if (waiting.length === 0 || this.turnBytes >= TURN_BYTES) {
      this.turnBytes = 0
      streams.delete(stream)
      if (waiting.length > 0) streams.set(stream, waiting)
    }
    const passedAt = sockets.accessOf(other.node).down.pass(bytes, sockets.accessOf(node).up.pass(bytes, scheduler.now))
    this.lastArrival = Math.max(this.lastArrival + 0.001, passedAt + mesh.delay(node, other.node))
    scheduler.after(this.lastArrival - scheduler.now, () => {
      if (!this.isDead) other.life.deliver(() => { other.receive(bytes, isLast ? message.arrive : undefined) })
    })
    return passedAt
  }

  /** Sends signs of life by the rule of `sendSignsOfLife`, which itself needs a real socket. */
  private receive (bytes: number, arrive: (() => void) | undefined): void {
    if (!this.isOpen) return
    const now = this.life.clock.now()
    this.received += bytes
    if (bytes >= SEGMENT_BYTES && now >= this.sign.checkAt) {
      if (this.written === this.sign.written) this.send('sign', SHORT_BYTES, () => {})
      this.sign = { checkAt: now + SIGN_CHECK_MS, written: this.written }
    }
    arrive?.()
  }
}
