import type { LinkNode } from '../../wire/wire-link-nodes.js'
import { clusterId, linkNode, linked } from '../../wire/wire-link-nodes.js'
import { Inbox, introduce, wireNode } from '../../wire/wire-nodes.js'
import { afterEach, describe, expect, it } from 'vitest'
import { systemClock } from '../../../src/base/async/clock.js'
import { silentLog } from '../../../src/base/log.js'
import { guardMuxers } from '../../../src/mesh/libp2p/guarded-muxers.js'
import { ConnectionMonitor } from '../../../src/mesh/peers/connection-monitor.js'
import { FramedStream } from '../../../src/wire/stream/framed-stream.js'
import { encodeBatches, encodeHello, decodeLinkFrame } from '../../../src/wire/link/link-frames.js'
import { encodeGroupMessages } from '../../../src/wire/link/messages.js'
import type { LinkFrame } from '../../../src/wire/link/pb/transport.js'
import { TRANSPORT_PROTOCOL } from '../../../src/wire/index.js'
import type { RaftComponents } from '../../../src/mesh/peers/raft-components.js'
import type { LinkOptions } from '../../../src/wire/index.js'
import type { WireNode } from '../../wire/wire-nodes.js'

describe('links', () => {
  const nodes: LinkNode[] = []
  const bare: WireNode[] = []

  afterEach(async () => {
    await Promise.all(nodes.map(async n => n.links.close()))
    await Promise.all([...nodes.splice(0).map(n => n.node), ...bare.splice(0)].map(async n => n.stop()))
  })

  async function start (options: LinkOptions = {}): Promise<LinkNode> {
    const node = await linkNode(options)
    nodes.push(node)
    return node
  }

  /** Opens a stream on which the test can send frames that no link would send. */
  async function raw (to: LinkNode, from?: WireNode): Promise<{ framed: FramedStream, replies: Inbox<LinkFrame>, closed: Promise<Error | undefined> }> {
    const node = from ?? await wireNode()
    if (from === undefined) bare.push(node)
    await introduce(node, to.node)
    const stream = await node.components.connectionManager.openStream(to.node.libp2p.peerId, TRANSPORT_PROTOCOL)
    const replies = new Inbox<LinkFrame>()
    let framed!: FramedStream
    const closed = new Promise<Error | undefined>(resolve => {
      framed = new FramedStream(stream, { onFrame: b => { replies.push(decodeLinkFrame(b)) }, onClose: resolve })
    })
    return { framed, replies, closed }
  }

  it('come up on both sides, and carry messages on their lanes', async () => {
    const [a, b] = [await start(), await start()]
    await linked(a, b)
    const message = a.append(b, 100)
    a.send(b, a.heartbeat(b, 9), message)
    const control = await b.frames.find(f => f.messages[0].type === 'heartbeat')
    const log = await b.frames.find(f => f.messages[0].type === 'append')
    expect(control).toEqual({ clusterId, from: a.member, to: b.member, messages: [a.heartbeat(b, 9)] })
    expect(log).toEqual({ clusterId, from: a.member, to: b.member, messages: [message] })
    b.send(a, b.heartbeat(a, 1))
    expect((await a.frames.find(() => true)).from).toBe(b.member)
  })

  it('send all messages of one turn of the event loop in one frame', async () => {
    const [a, b] = [await start(), await start()]
    await linked(a, b)
    const before = a.links.stats()
    for (let i = 0; i < 100; i++) a.send(b, a.heartbeat(b, i))
    const other = new Uint8Array(32).fill(8)
    a.links.send({ clusterId: other, from: a.member, to: b.member, messages: [a.heartbeat(b, 100)] })
    // Nothing is sent before the turn ends.
    expect(a.links.stats().sends).toBe(before.sends)
    const first = await b.frames.find(f => f.messages.length > 0)
    const second = await b.frames.find(f => f.clusterId[0] === 8)
    expect(first.messages.map(m => m.type === 'heartbeat' ? m.read : -1)).toEqual(Array.from({ length: 100 }, (_, i) => i))
    expect(second.messages).toHaveLength(1)
    const after = a.links.stats()
    expect(after.messagesOut - before.messagesOut).toBe(101)
    // One frame, and perhaps a ping that was due at the same time.
    expect(after.sends - before.sends).toBeLessThanOrEqual(2)
  })

  it('send at once after flush()', async () => {
    const [a, b] = [await start(), await start()]
    await linked(a, b)
    const before = a.links.stats().sends
    a.send(b, a.heartbeat(b))
    a.links.flush()
    expect(a.links.stats().sends).toBe(before + 1)
    await b.frames.find(() => true)
  })

  it('drop and count messages without a link, and never throw', async () => {
    const [a, b] = [await start(), await start()]
    a.send(b, a.heartbeat(b), a.append(b, 10))
    expect(a.links.stats()).toMatchObject({ droppedNoLink: 2, messagesOut: 0 })
    expect(a.links.isUp(b.peer)).toBe(false)
    a.links.send({ clusterId, from: a.member, to: 'nobody', messages: [a.heartbeat(b)] })
    expect(a.links.stats().droppedNoLink).toBe(3)
    // One member has an invalid peer id. The links to the others still work.
    await introduce(a.node, b.node)
    a.links.setPeers(new Set(['no peer id', b.peer]))
    await a.up(b)
  })

  it('limit their queues, and drop messages that are too large for a frame', async () => {
    const [a, b] = [await start({ maxFrameBytes: 100_000, maxLogQueueBytes: 200_000 }), await start({ maxFrameBytes: 100_000 })]
    await linked(a, b)
    a.send(b, a.append(b, 100_000))
    expect(a.links.stats()).toMatchObject({ droppedFull: 1, queuedBytes: 0 })
    for (let i = 1; i <= 10; i++) a.send(b, a.append(b, 50_000, i))
    const { droppedFull, queuedBytes } = a.links.stats()
    expect(droppedFull).toBe(1 + 7)
    expect(queuedBytes).toBeLessThanOrEqual(200_000)
    // Each lane has a queue of its own.
    a.send(b, a.heartbeat(b, 5))
    await b.frames.find(f => f.messages.some(m => m.type === 'heartbeat'))
    // The queued messages arrive, in several frames if necessary.
    await b.frames.find(f => f.messages.some(m => m.type === 'append' && m.prevIndex === 2))
    expect(a.links.stats().queuedBytes).toBe(0)
  })

  it('send more than the window of a stream, by waiting for it to drain', async () => {
    const [a, b] = [await start(), await start()]
    await linked(a, b)
    for (let i = 1; i <= 24; i++) a.send(b, a.append(b, 2_000_000, i))
    await b.frames.find(f => f.messages.some(m => m.type === 'append' && m.prevIndex === 23))
    const appends = b.frames.all.flatMap(f => f.messages).map(m => m.type === 'append' ? m.prevIndex : -1)
    expect(appends).toEqual(Array.from({ length: 24 }, (_, i) => i))
    expect(a.links.stats().droppedFull).toBe(0)
  })

  it('report a closed connection at once, and reconnect', async () => {
    // The liveness timeout is much longer than this test.
    const [a, b] = [await start({ livenessMs: 60_000 }), await start({ livenessMs: 60_000 })]
    await linked(a, b)
    const down = Promise.all([a.events.next(e => e === `down ${b.peer}`), b.events.next(e => e === `down ${a.peer}`)])
    const up = Promise.all([a.events.next(e => e === `up ${b.peer}`), b.events.next(e => e === `up ${a.peer}`)])
    for (const c of a.node.libp2p.getConnections()) c.abort(new Error('cut'))
    await down
    await up
    a.send(b, a.heartbeat(b, 77))
    await b.frames.find(f => f.messages.some(m => m.type === 'heartbeat' && m.read === 77))
  })

  it('connect to a peer that was down before, no matter which side dials', async () => {
    const a = await start({ redialMinMs: 60_000, redialMaxMs: 60_000 })
    const b = await start()
    // `a` has no address of `b`, and its next attempt is a minute away. So `b` must dial.
    a.links.setPeers(new Set([b.peer]))
    await introduce(b.node, a.node)
    const up = Promise.all([a.up(b), b.up(a)])
    b.links.setPeers(new Set([a.peer]))
    await up
  })

  it('stay up when two nodes dial each other at the same time', async () => {
    for (let round = 0; round < 5; round++) {
      const [a, b] = [await start(), await start()]
      await linked(a, b)
      // After one more round trip, both links are still up.
      a.send(b, a.heartbeat(b))
      b.send(a, b.heartbeat(a))
      await Promise.all([a.frames.find(() => true), b.frames.find(() => true)])
      expect(a.events.all).toEqual([`up ${b.peer}`])
      expect(b.events.all).toEqual([`up ${a.peer}`])
    }
  })

  it('carry responses if only one side needs the link, and end when no side does', async () => {
    const [a, b] = [await start(), await start()]
    await introduce(a.node, b.node)
    const up = Promise.all([a.up(b), b.up(a)])
    a.links.setPeers(new Set([b.peer]))
    await up
    b.send(a, b.heartbeat(a, 4))
    await a.frames.find(f => f.messages.some(m => m.type === 'heartbeat' && m.read === 4))
    const down = Promise.all([a.down(b), b.down(a)])
    a.links.setPeers(new Set())
    await down
    expect(a.links.stats().links).toBe(0)
    expect(b.links.stats().links).toBe(0)
    // The connection stays open, because others may use it.
    expect(a.node.libp2p.getConnections(b.node.libp2p.peerId)).toHaveLength(1)
  })

  it('report a silent peer as down, and as up when it sends again', async () => {
    const a = await start({ livenessMs: 20, deadMs: 100 })
    const b = await start({ livenessMs: 20, deadMs: 60_000 })
    await linked(a, b)
    // `b` sends nothing any more, but its streams stay open.
    const paused = b.node.libp2p.getConnections().flatMap(c => c.streams).filter(s => s.protocol === TRANSPORT_PROTOCOL && s.direction === 'outbound')
    for (const s of paused) s.send = () => true
    await a.down(b)
    expect(a.links.stats().silences).toBe(1)
    for (const s of paused) Reflect.deleteProperty(s, 'send')
    await a.up(b)
  })

  it('replace a connection that receives nothing', async ({ signal }) => {
    const monitor = new ConnectionMonitor({ clock: systemClock, log: silentLog, signal })
    const a = await start({ livenessMs: 20, deadMs: 60, checkSilent: async (used, holds) => await monitor.check(used, { kind: 'link', holds }) })
    const b = await start({ livenessMs: 20, deadMs: 60_000 })
    // As raft() does. A link reopens its lanes at once, maybe on the connection that is closing.
    for (const { node } of [a, b]) guardMuxers((node.components as unknown as RaftComponents).upgrader.getStreamMuxers().values())
    await linked(a, b)
    for (const s of b.node.libp2p.getConnections().flatMap(c => c.streams)) s.send = () => true
    await a.down(b)
    await a.up(b)
    // A busy machine may replace it more than once.
    expect(a.links.stats().abandoned).toBeGreaterThan(0)
  })

  it.each([[2, 0, 'not 2.0'], [1, 4, 'to 0.8.0 first']])('refuse version %i.%i, with an error that says why', async (major, minor, text) => {
    const a = await start()
    const { framed, replies, closed } = await raw(a)
    framed.send([encodeHello('control', major, minor)])
    const { refusal } = await replies.find(f => f.refusal !== undefined)
    expect(refusal).toMatchObject({ code: 'ProtocolVersionError', message: expect.stringContaining(text) })
    await closed
    expect(a.links.stats()).toMatchObject({ refusalsOut: 1, malformed: 0 })
  })

  it('accept unknown fields and messages of a newer minor version', async () => {
    const a = await start()
    const node = await wireNode()
    bare.push(node)
    const { framed } = await raw(a, node)
    const member = `${node.peer}.abc`
    const body = encodeGroupMessages(member, a.member, [{ type: 'timeout-now', from: member, to: a.member, term: 4 }])
    // This version knows neither the field nor messages of kind 99.
    const unknownField = new Uint8Array([0xfa, 0x3f, 1, 1])
    const unknownKind = new Uint8Array([0x1a, 4, 0x08, 99, 0x10, 4])
    framed.send([encodeHello('control', 1, 7), new Uint8Array([...encodeBatches([{ clusterId, body: new Uint8Array([...body, ...unknownKind]) }]), ...unknownField])])
    const frame = await a.frames.find(() => true)
    expect(frame.messages).toEqual([{ type: 'timeout-now', from: member, to: a.member, term: 4 }])
    expect(a.links.stats()).toMatchObject({ unknownKinds: 1, malformed: 0 })
  })

  it('close only the stream that got a malformed frame', async () => {
    const [a, b] = [await start(), await start()]
    await linked(a, b)
    const before = b.events.all.length
    for (const bad of [
      new Uint8Array([0xff, 0xff, 0xff]), encodeBatches([{ clusterId: new Uint8Array(5), body: new Uint8Array(0) }]),
      encodeBatches([{ clusterId, body: new Uint8Array([1, 2, 3]) }])
    ]) {
      // Once on a separate connection, and once on the connection of the link.
      const { framed, closed } = await raw(b)
      framed.send([encodeHello('log'), bad])
      await closed
    }
    expect(b.links.stats().malformed).toBe(3)
    const { framed, closed } = await raw(b)
    framed.send([bad(), encodeHello('log')])
    await closed
    expect(b.links.stats().malformed).toBe(4)
    a.send(b, a.heartbeat(b, 31))
    await b.frames.find(f => f.messages.some(m => m.type === 'heartbeat' && m.read === 31))
    expect(b.events.all.slice(before).filter(e => e.endsWith(a.peer))).toEqual([])

    function bad (): Uint8Array { return encodeBatches([]).length === 0 ? new Uint8Array([0x22, 0]) : encodeBatches([]) }
  })

  it('close the stream before they read a frame over the limit', async () => {
    const a = await start({ maxFrameBytes: 10_000 })
    const { framed, closed } = await raw(a)
    framed.send([encodeHello('log'), new Uint8Array(10_001)])
    await closed
    expect(a.links.stats().malformed).toBe(1)
  })

  it('replace a lane when the peer opens a new one of the same kind', async () => {
    const a = await start()
    const node = await wireNode()
    bare.push(node)
    const first = await raw(a, node)
    first.framed.send([encodeHello('control')])
    const second = await raw(a, node)
    second.framed.send([encodeHello('control')])
    await first.closed
    expect(second.framed.closed).toBe(false)
    expect(a.links.stats().links).toBe(1)
  })

  it('tell the other side at once when they close', async () => {
    const [a, b] = [await start({ livenessMs: 60_000 }), await start({ livenessMs: 60_000 })]
    await linked(a, b)
    const down = b.down(a)
    await a.links.close()
    await down
    expect(a.links.stats().links).toBe(0)
    // Closing twice and sending after it do nothing.
    await a.links.close()
    a.send(b, a.heartbeat(b))
  })
})
