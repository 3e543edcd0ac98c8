import { raceSignal } from 'race-signal'
import { describe, expect, it } from 'vitest'
import { UnsupportedProtocolError } from '@libp2p/interface'
import { defer } from '../../src/base/async/deferred.js'
import { pause } from '../../src/base/async/signals.js'
import { redialsOf } from '../../src/net/libp2p-redials.js'
import { COMMAND_PROTOCOL } from '../../src/wire/index.js'
import { ManualClock } from '../node/support/manual-clock.js'
import { newPeer } from './support/dial-world.js'
import type { Libp2pRedialsInit } from '../../src/net/libp2p-redials.js'

const LOOK_MS = 250
const peer = await newPeer()

class FakeStream {
  readonly direction = 'outbound'
  isAborted = false
  constructor (readonly protocol: string) {}
  abort (): void { this.isAborted = true }
}

class FakeConnection {
  readonly remotePeer = peer
  readonly direct = true
  readonly timeline = { open: 0 }
  readonly streams: FakeStream[] = []
  maConn: { socket?: { bytesRead: number } } = { socket: { bytesRead: 0 } }
  status = 'open'
  isDead = false

  constructor (private readonly scene: Scene) {}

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
  readonly clock = new ManualClock()
  readonly first = new FakeConnection(this)
  readonly connections = [this.first]
  stream: { unconfirmedBytes: number } | undefined = { unconfirmedBytes: 0 }
  readonly redials = redialsOf({
    clock: this.clock, log: () => {}, streams: { opened: () => this.stream }, connectionManager: { getConnections: () => this.connections },
    dialer: { getConnections: () => this.connections, openAnother: async (_: unknown, { signal }: { signal: AbortSignal }) => { await this.#dial(signal) } }
  } as unknown as Libp2pRedialsInit)

  constructor () { this.first.streams.push(new FakeStream(COMMAND_PROTOCOL)) }

  get states (): string[] { return this.connections.map(({ status }) => status) }

  async wait (ms: number, onLook?: () => void): Promise<void> {
    for (let left = ms; left > 0; left -= LOOK_MS) {
      await this.clock.advance(LOOK_MS)
      onLook?.()
      this.redials.watch(peer, LOOK_MS)
    }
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
    scene.stream = undefined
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

  it('keeps the connection to a peer that pauses, and opens no second one', async () => {
    const scene = new Scene()
    const { promise, resolve } = defer<void>()
    scene.running = promise
    await scene.wait(8_000)
    resolve()
    await scene.wait(8_000)
    expect([scene.dials, scene.states]).toEqual([1, ['open']])
  })

  it.each([
    ['sends signs of life', (scene: Scene) => { scene.first.receive() }],
    ['is too old for them, and gets an upload', (scene: Scene) => { scene.stream = { unconfirmedBytes: 200_000 } }]
  ])('does not dial a peer that %s', async (_, onLook) => {
    const scene = new Scene()
    scene.first.isDead = true
    await scene.wait(10_000, () => { onLook(scene) })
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
