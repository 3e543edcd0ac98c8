import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { describe, expect, it, vi } from 'vitest'
import { PeerWatch } from '../../src/mesh/peer-watch.js'
import { ManualClock } from '../node/support/manual-clock.js'

const peer = peerIdFromPrivateKey(await generateKeyPair('Ed25519'))

class Scene {
  bytes = 100
  readonly clock = new ManualClock()
  readonly probe = vi.fn()
  readonly watch = new PeerWatch({ clock: this.clock, received: () => this.bytes, probe: this.probe })

  get isSilent (): boolean { return this.watch.isSilent(peer, 1_000) }

  /** Resolves with the response, or with the message of the error. */
  async wait (response = new Promise<string>(() => {})): Promise<string> {
    return await this.watch.during(peer, response, () => this.isSilent ? new Error('left') : undefined).catch((error: Error) => error.message)
  }
}

describe('PeerWatch', () => {
  it('ends all waits at a peer that does not answer their one probe', async () => {
    const scene = new Scene()
    const waits = [scene.wait(), scene.wait()]
    await scene.clock.advance(1_250)
    expect(scene.isSilent).toBe(false)
    await scene.clock.advance(250)
    expect(await Promise.all(waits)).toEqual(['left', 'left'])
    expect(scene.probe).toHaveBeenCalledTimes(1)
    expect(scene.watch.isSilent(peer, 5_000)).toBe(false)
  })

  it('stays at a peer that answers its probes, and sends at most one a second', async () => {
    const scene = new Scene()
    const onEnd = vi.fn()
    scene.probe.mockImplementation(() => scene.bytes++)
    void scene.wait().then(onEnd)
    await scene.clock.advance(20_000)
    expect(onEnd).not.toHaveBeenCalled()
    expect(scene.probe.mock.calls.length).toBeLessThanOrEqual(20)
  })

  it('sends no probe and keeps no timer after a response', async () => {
    const scene = new Scene()
    expect(await scene.wait(Promise.resolve('done'))).toBe('done')
    scene.bytes++
    await scene.clock.advance(5_000)
    expect(scene.probe).not.toHaveBeenCalled()
    expect(scene.clock.pending).toBe(0)
  })

  it('learns from an aborted call, and probes until the peer answers', async () => {
    const scene = new Scene()
    await scene.wait(Promise.reject(new Error('aborted')))
    await scene.clock.advance(20_000)
    expect(scene.isSilent).toBe(true)
    scene.probe.mockImplementation(() => scene.bytes++)
    await scene.clock.advance(4_250)
    expect(scene.isSilent).toBe(false)
  })

  it.each([true, false])('probes a peer once before any request waits at it (it answers: %s)', async answers => {
    const scene = new Scene()
    if (answers) scene.probe.mockImplementation(() => scene.bytes++)
    scene.watch.probeSoon(peer)
    scene.watch.probeSoon(peer)
    await scene.clock.advance(750)
    expect(scene.isSilent).toBe(!answers)
    expect(scene.probe).toHaveBeenCalledTimes(1)
  })

  it('does not take a closed connection for a sign of life', async () => {
    const scene = new Scene()
    void scene.wait()
    await scene.clock.advance(2_000)
    scene.bytes = 0
    await scene.clock.advance(250)
    expect(scene.isSilent).toBe(true)
  })

  it('forgets a silent peer that nobody asks about', async () => {
    const scene = new Scene()
    void scene.wait()
    await scene.clock.advance(35_000)
    expect(scene.clock.pending).toBe(0)
  })

  it('sets no timer once it is stopped', () => {
    const scene = new Scene()
    void scene.wait()
    scene.watch.stop()
    void scene.wait()
    expect(scene.clock.pending).toBe(0)
  })
})
