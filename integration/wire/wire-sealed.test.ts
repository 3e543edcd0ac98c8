import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { introduce, wireNode } from './wire-nodes.js'
import { clusterId, linked, linkNode } from './wire-link-nodes.js'
import { KeyRing, generateEncryptionKey } from '../../src/crypto/index.js'
import { FramedStream } from '../../src/wire/stream/framed-stream.js'
import { CommandConnections, CommandFrame, CommandServer, Consistency, TRANSPORT_PROTOCOL } from '../../src/wire/index.js'
import { COMMAND_MINOR } from '../../src/wire/command/commands.js'
import { decodeLinkFrame, encodeBatches, encodeHello } from '../../src/wire/link/link-frames.js'
import { encodeGroupMessages } from '../../src/wire/link/messages.js'
import { Inbox } from './wire-nodes.js'
import type { LinkNode } from './wire-link-nodes.js'
import type { WireNode } from './wire-nodes.js'
import type { LinkFrame } from '../../src/wire/link/pb/transport.js'
import type { CommandHandler, NamespaceKeys, RequestBody } from '../../src/wire/index.js'
import type { SnapshotManifest, SnapshotStaging } from '../../src/storage/types.js'

const NS = '/raft/sealed'
const other = new Uint8Array(32).fill(8)
const secret = generateEncryptionKey()
const ring = (): KeyRing => new KeyRing(secret)

describe('encrypted groups on a link', () => {
  let a: LinkNode
  let b: LinkNode
  beforeEach(async () => { [a, b] = await Promise.all([linkNode(), linkNode()]) })
  afterEach(async () => {
    await Promise.all([a, b].map(async n => { await n.links.close(); await n.node.stop() }))
  })
  const plainly = (read: number): void => { a.links.send({ clusterId: other, from: a.member, to: b.member, messages: [a.heartbeat(b, read)] }) }
  const arrived = async (read: number): Promise<Uint8Array> => (await b.frames.find(f => f.messages.some(m => m.type === 'heartbeat' && m.read === read))).clusterId

  it('share the link with plain-text groups, and messages of each group stay in order', async () => {
    for (const n of [a, b]) n.links.keyRings.open(clusterId, { namespace: NS, keys: ring() })
    await linked(a, b)
    for (let i = 1; i <= 20; i++) {
      a.send(b, a.heartbeat(b, 2 * i))
      plainly(2 * i + 1)
    }
    await arrived(40)
    await arrived(41)
    const reads = (id: Uint8Array): number[] => b.frames.all.filter(f => f.clusterId[0] === id[0]).flatMap(f => f.messages.map(m => m.type === 'heartbeat' ? m.read : -1))
    expect(reads(clusterId)).toEqual(Array.from({ length: 20 }, (_, i) => 2 * i + 2))
    expect(reads(other)).toEqual(Array.from({ length: 20 }, (_, i) => 2 * i + 3))
    expect(a.links.stats().sealedOut).toBeGreaterThan(0)
    expect(b.links.stats().sealedIn).toBe(a.links.stats().sealedOut)
    expect(b.links.stats().sealRefused).toBe(0)
  })

  it.each<[string, KeyRing | undefined, KeyRing | undefined]>([
    ['plain text for an encrypted group', undefined, ring()], ['encrypted text for a plain-text group', ring(), undefined],
    ['an unknown key', new KeyRing(generateEncryptionKey()), ring()]
  ])('drop and count messages, and keep the lane open: %s', async (_what, ours, theirs) => {
    a.links.keyRings.open(clusterId, { namespace: NS, keys: ours })
    b.links.keyRings.open(clusterId, { namespace: NS, keys: theirs })
    await linked(a, b)
    a.send(b, a.heartbeat(b, 1))
    plainly(2)
    expect(await arrived(2)).toEqual(other)
    // Encrypted messages wait for the hello of the other side. Plain-text ones do not.
    while (b.links.stats().sealRefused === 0) await new Promise(resolve => { setImmediate(resolve) })
    plainly(3)
    await arrived(3)
    expect(b.frames.all.every(f => f.clusterId[0] === other[0])).toBe(true)
    expect(b.links.stats().malformed).toBe(0)
    expect(a.links.stats().lanesLost).toBe(0)
  })

  /** Opens a lane on which the test can send its own frames. */
  async function lane (hello: Uint8Array): Promise<{ framed: FramedStream, frames: Inbox<LinkFrame>, closed: Promise<Error | undefined> }> {
    await introduce(a.node, b.node)
    const connection = await a.node.components.connectionManager.openConnection(b.node.libp2p.peerId)
    const stream = await connection.newStream(TRANSPORT_PROTOCOL)
    const frames = new Inbox<LinkFrame>()
    let framed!: FramedStream
    const closed = new Promise<Error | undefined>(resolve => { framed = new FramedStream(stream, { onFrame: bytes => { frames.push(decodeLinkFrame(bytes)) }, onClose: resolve }) })
    framed.send([hello])
    return { framed, frames, closed }
  }

  it('a message with a known key that cannot be decrypted closes its stream, and is counted', async () => {
    const keys = ring()
    b.links.keyRings.open(clusterId, { namespace: NS, keys })
    const { framed, frames, closed } = await lane(encodeHello('control', 1, 5, new Uint8Array(32)))
    expect((await frames.find(f => f.hello !== undefined)).hello?.salt).toHaveLength(32)
    framed.send([encodeBatches([], [{ clusterId, keyId: keys.current.idBytes, sequence: 0, sealed: new Uint8Array(64) }])])
    await closed
    expect(b.links.stats().sealBroken).toBe(1)
    expect(b.frames.all).toEqual([])
  })

  it('a node of a version without encryption works as before, and gets no salt', async () => {
    const { framed, frames } = await lane(encodeHello('control'))
    const body = encodeGroupMessages(a.member, b.member, [a.heartbeat(b, 5)])
    framed.send([encodeBatches([{ clusterId: other, body }])])
    await arrived(5)
    expect(frames.all).toEqual([])
    framed.abort(new Error('done'))
  })

  describe('snapshots', () => {
    const manifest: SnapshotManifest = {
      id: 'snap-1', chunks: 2, storedBytes: 20, bytes: 20, digest: new Uint8Array(32).fill(1),
      meta: { index: 10, term: 2, time: 7, configuration: { voters: [], outgoing: [], learners: [], learnersNext: [] }, configurationIndex: 1 }
    }
    const said = new TextEncoder().encode('state that is secret')
    async function * chunks (from: number): AsyncGenerator<{ seq: number, hash: Uint8Array, data: Uint8Array }> {
      for (let seq = from; seq < 2; seq++) yield { seq, hash: new Uint8Array(32), data: said }
    }
    const send = async (): Promise<void> => {
      await a.links.sendSnapshot({ clusterId, from: a.member, to: b.member, term: 3, manifest }, chunks, { signal: AbortSignal.timeout(20_000) })
    }
    function staging (): { written: Uint8Array[], staging: SnapshotStaging } {
      const written: Uint8Array[] = []
      const staging = { get next () { return written.length }, write: async ({ data }: { data: Uint8Array }) => { written.push(data.slice()) }, finish: async () => {}, discard: async () => {} }
      return { written, staging: staging as unknown as SnapshotStaging }
    }

    it('are encrypted in both directions', async () => {
      for (const n of [a, b]) n.links.keyRings.open(clusterId, { namespace: NS, keys: ring() })
      await linked(a, b)
      const { written, staging: target } = staging()
      b.staging = () => target
      await send()
      expect(written.map(data => new TextDecoder().decode(data))).toEqual(['state that is secret', 'state that is secret'])
      // One side sends the offer, two chunks and the end, the other one the acceptance, two acknowledgements and the end.
      expect(b.links.stats().sealedIn).toBe(4)
      expect(a.links.stats().sealedIn).toBe(4)
    })

    it.each<[string, KeyRing | undefined, KeyRing | undefined]>([
      ['plain text for an encrypted group', undefined, ring()], ['with another key', new KeyRing(generateEncryptionKey()), ring()],
      ['encrypted text for a plain-text group', ring(), undefined]
    ])('are refused, with an error for the sender: %s', async (_what, ours, theirs) => {
      a.links.keyRings.open(clusterId, { namespace: NS, keys: ours })
      b.links.keyRings.open(clusterId, { namespace: NS, keys: theirs })
      await linked(a, b)
      b.staging = () => { throw new Error('an offer that should not have got here') }
      await expect(send()).rejects.toMatchObject({ name: 'EncryptionKeyError', message: expect.stringContaining(`${NS}`) })
      expect(b.links.stats().sealRefused).toBe(1)
    })
  })
})

describe('encrypted commands', () => {
  const said = new TextEncoder().encode('nobody reads this')
  const get = (namespace = NS): RequestBody => ({ namespace, forwarded: false, timeoutMs: 1_000, get: { key: said, consistency: Consistency.LINEARIZABLE } })
  const echo: CommandHandler = async request => ({ got: { found: true, value: request.get?.key ?? new Uint8Array(0) } })
  let server: WireNode
  let client: WireNode
  let connections: CommandConnections
  let served: CommandServer
  let hosted: KeyRing | undefined

  beforeEach(async () => {
    [server, client] = await Promise.all([wireNode(), wireNode()])
    await introduce(client, server)
    hosted = ring()
    const keys: NamespaceKeys = { ringOf: namespace => namespace === NS ? hosted : undefined, hosts: namespace => namespace !== '/raft/elsewhere' }
    served = new CommandServer(server.components, echo, { keys })
    await served.start()
    connections = new CommandConnections(client.components)
  })
  afterEach(async () => {
    await connections.close()
    await served.close()
    await Promise.all([server.stop(), client.stop()])
  })

  it('share a stream with plain-text ones', async () => {
    const c = await connections.get(server.peer)
    const answers = await Promise.all(Array.from({ length: 200 }, async (_, i) => await (i % 2 === 0 ? c.request(get(), { keys: ring() }) : c.request(get('/raft/plain')))))
    expect(answers.every(answer => answer.got?.found === true && Buffer.compare(answer.got.value, said) === 0)).toBe(true)
    expect(c.inflight).toBe(0)
    expect(served.stats()).toMatchObject({ requests: 200, sealRefused: 0, streams: 1 })
  })

  it('that cannot be decrypted are refused without any effect, and the stream stays open', async () => {
    const c = await connections.get(server.peer)
    const wrong = new KeyRing(generateEncryptionKey())
    await expect(c.request(get(), { keys: wrong })).rejects.toMatchObject({
      name: 'EncryptionKeyError', outcome: 'refused', message: expect.stringContaining(`request was sealed with key ${wrong.current.id}`)
    })
    await expect(c.request(get())).rejects.toMatchObject({ name: 'EncryptionKeyError', message: expect.stringContaining('request was not sealed') })
    await expect(c.request(get('/raft/plain'), { keys: wrong })).rejects.toMatchObject({ name: 'EncryptionKeyError', message: expect.stringContaining('/raft/plain is not sealed') })
    await expect(c.request(get('/raft/elsewhere'), { keys: wrong })).rejects.toMatchObject({ name: 'UnknownNamespaceError' })
    expect((await c.request(get('/raft/plain'))).got?.found).toBe(true)
    expect(served.stats()).toMatchObject({ requests: 1, sealRefused: 3, streams: 1 })
  })

  it('get responses with the same key, so that a client without the new key can continue', async () => {
    const next = generateEncryptionKey()
    hosted = new KeyRing({ keys: [secret, next] })
    hosted.use(new KeyRing(next).current.id)
    const c = await connections.get(server.peer)
    expect((await c.request(get(), { keys: ring() })).got?.found).toBe(true)
    hosted.drop(ring().current.id)
    await expect(c.request(get(), { keys: ring() })).rejects.toMatchObject({ name: 'EncryptionKeyError' })
  })

  it('accept no plain-text response', async () => {
    await served.close()
    await server.libp2p.handle('/raft/v1', stream => {
      const framed: FramedStream = new FramedStream(stream, {
        onFrame: bytes => {
          const sealed = CommandFrame.decode(bytes).sealed?.boxes[0]
          if (sealed === undefined) return
          const got = { found: true, value: new TextEncoder().encode('forged') }
          framed.send([CommandFrame.encode({ requests: [], responses: [{ id: 1, got }], cancels: [] }), CommandFrame.encode({
            requests: [], responses: [], cancels: [],
            sealed: { boxes: [], refusals: [{ namespace: sealed.namespace, keyId: sealed.keyId, sequence: sealed.sequence, failure: { name: 'BusyError', message: 'no key' } }] }
          })])
        }
      })
      framed.send([CommandFrame.encode({ requests: [], responses: [], cancels: [], hello: { major: 1, minor: COMMAND_MINOR, salt: new Uint8Array(32) } })])
    })
    const c = await connections.get(server.peer)
    await expect(c.request(get(), { keys: ring() })).rejects.toMatchObject({ name: 'EncryptionKeyError', message: 'no key' })
    expect(connections.dropped).toBe(1)
  })

  it('are not sent to a version without encryption', async () => {
    await served.close()
    const heard: number[] = []
    await server.libp2p.handle('/raft/v1', stream => {
      const framed: FramedStream = new FramedStream(stream, { onFrame: bytes => {
        const { requests, sealed } = CommandFrame.decode(bytes)
        heard.push(requests.length + (sealed?.boxes.length ?? 0))
      } })
      framed.send([CommandFrame.encode({ requests: [], responses: [], cancels: [], hello: { major: 1, minor: COMMAND_MINOR } })])
    })
    const c = await connections.get(server.peer)
    await expect(c.request(get(), { keys: ring() })).rejects.toMatchObject({ name: 'EncryptionKeyError', message: expect.stringContaining('without encryption'), outcome: 'refused' })
    expect(heard.every(count => count === 0)).toBe(true)
  })
})
