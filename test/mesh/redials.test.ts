import { raceSignal } from 'race-signal'
import { describe, expect, it } from 'vitest'
import { UnsupportedProtocolError } from '@libp2p/interface'
import { pause } from '../../src/base/async/signals.js'
import { silentLog } from '../../src/base/log.js'
import { ConnectionMonitor } from '../../src/mesh/peers/connection-monitor.js'
import { Redials } from '../../src/mesh/redials.js'
import { COMMAND_PROTOCOL } from '../../src/wire/index.js'
import { ManualClock } from '../node/support/manual-clock.js'
import { newPeer } from './support/dial-world.js'
import type { Connection } from '@libp2p/interface'

const LOOK_MS = 250
const [peer, stranger] = [await newPeer(), await newPeer()]

class FakeStream {
  readonly direction = 'outbound'
  isAborted = false
  constructor (readonly protocol: string) {}
  abort (): void { this.isAborted = true }
}

class FakeConnection {
  readonly direct = true
  readonly timeline = { open: 0 }
  readonly streams: FakeStream[] = []
  maConn: { socket?: { bytesRead: number } } = { socket: { bytesRead: 0 } }
  status = 'open'
  isDead = false

  constructor (private readonly scene: Scene, readonly remotePeer = peer) {}

  async newStream (): Promise<never> {
    await (this.isDead ? new Promise(() => {}) : this.scene.running)
    this.receive()
    throw new UnsupportedProtocolError()
  }

  receive (): void { if (this.maConn.socket !== undefined) this.maConn.socket.bytesRead++ }
  abort (): void { this.status = 'aborted' }
}

/** A caller that waits on the first connection to a peer. */
class Scene {
  running = Promise.resolve()
  isOnline = true
  dials = 0
  strangerDials = 0
  readonly clock = new ManualClock()
  readonly first = new FakeConnection(this)
  readonly connections = [this.first]
  hasStream = true
  readonly redials = new Redials({
    monitor: new ConnectionMonitor({ clock: this.clock, log: silentLog, signal: new AbortController().signal }),
    connections: to => this.connections.filter(({ remotePeer }) => to?.equals(remotePeer) !== false) as unknown as Connection[],
    hasStream: () => this.hasStream,
    dial: async (to, signal) => { await (to.equals(peer) ? this.#dial(signal) : this.#dialStranger()) }
  })

  constructor () { this.first.streams.push(new FakeStream(COMMAND_PROTOCOL)) }

  get states (): string[] { return this.connections.map(({ status }) => status) }

  async wait (ms: number, onLook?: () => void): Promise<void> {
    for (let left = ms; left > 0; left -= LOOK_MS) {
      await this.clock.advance(LOOK_MS)
      onLook?.()
      this.redials.watch(peer, LOOK_MS)
    }
  }

  async #dialStranger (): Promise<never> {
    this.strangerDials++
    return await Promise.reject(new Error('the peer is behind a router'))
  }

  async #dial (signal: AbortSignal): Promise<void> {
    this.dials++
    if (!this.isOnline) throw new Error('the network is unreachable')
    await raceSignal(this.running, signal)
    // The handshake takes longer than a probe.
    await pause(this.clock, 1, signal)
    this.connections.push(new FakeConnection(this))
  }
}

describe('Redials', () => {
  it('ends a silent connection once the peer responds on a new one', async () => {
    const scene = new Scene()
    scene.first.isDead = true
    await scene.wait(3_500)
    expect(scene.states).toEqual(['aborted', 'open'])
  })

  it('ends a silent connection on which the command stream is still being opened', async () => {
    const scene = new Scene()
    scene.first.isDead = true
    scene.first.timeline.open = -1
    scene.hasStream = false
    await scene.wait(3_500)
    expect(scene.states).toEqual(['aborted', 'open'])
  })

  it('uses a connection that the peer has opened, and ends all that are dead', async () => {
    const scene = new Scene()
    scene.connections.push(new FakeConnection(scene), new FakeConnection(scene))
    scene.first.isDead = scene.connections[1].isDead = true
    await scene.wait(3_500)
    expect([scene.dials, scene.states]).toEqual([0, ['aborted', 'aborted', 'open']])
  })

  it('dials with a back-off, and only while a caller waits', async () => {
    const scene = new Scene()
    scene.first.isDead = true
    scene.isOnline = false
    await scene.wait(20_000)
    expect(scene.dials).toBeLessThan(15)
    await scene.clock.advance(10_000)
    expect([scene.clock.pending, scene.states]).toEqual([0, ['open']])
    scene.isOnline = true
    await scene.wait(2_500)
    expect(scene.states).toEqual(['aborted', 'open'])
  })

  it('dials another silent peer only once, if no caller waits there', async () => {
    const scene = new Scene()
    const other = new FakeConnection(scene, stranger)
    other.streams.push(new FakeStream(COMMAND_PROTOCOL))
    scene.connections.push(other)
    scene.first.isDead = other.isDead = true
    await scene.wait(10_000)
    expect([scene.strangerDials, scene.states]).toEqual([1, ['aborted', 'open', 'open']])
  })

  it('dials no more once the connection has shown life', async () => {
    const scene = new Scene()
    scene.first.isDead = true
    scene.isOnline = false
    while (scene.dials === 0) await scene.wait(LOOK_MS)
    const { dials } = scene
    scene.first.receive()
    await scene.wait(3_000, () => { scene.first.receive() })
    expect(scene.dials).toBe(dials)
  })

  it('keeps the connection to a peer that pauses, and opens no second one', async () => {
    const scene = new Scene()
    const { promise, resolve } = Promise.withResolvers<void>()
    scene.running = promise
    await scene.wait(8_000)
    resolve()
    await scene.wait(8_000)
    expect([scene.dials, scene.states]).toEqual([1, ['open']])
  })

  it('does not dial a peer that sends signs of life', async () => {
    const scene = new Scene()
    scene.first.isDead = true
    await scene.wait(10_000, () => { scene.first.receive() })
    expect([scene.dials, scene.states]).toEqual([0, ['open']])
  })

  it('does not judge a connection without a socket', async () => {
    const scene = new Scene()
    scene.first.maConn = {}
    scene.first.isDead = true
    await scene.wait(10_000)
    expect([scene.dials, scene.states]).toEqual([0, ['open']])
  })

  it('leaves the streams of the program open', async () => {
    const scene = new Scene()
    scene.first.streams.push(new FakeStream('/chat/1.0.0'))
    scene.first.isDead = true
    await scene.wait(3_500)
    expect([scene.first.status, ...scene.first.streams.map(({ isAborted }) => isAborted)]).toEqual(['open', true, false])
  })
})
