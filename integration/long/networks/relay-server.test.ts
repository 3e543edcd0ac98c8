import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { circuitRelayServer } from '@libp2p/circuit-relay-v2'
import { pbStream } from '@libp2p/utils'
import { describe, expect, it, vi } from 'vitest'
import { createNode, generateEncryptionKey, KeyRing } from '../../../src/index.js'
import { HOP_PROTOCOL, STOP_PROTOCOL } from '../../../src/mesh/relay/circuit.js'
import { HopMessage, Status, StopMessage } from '../../../src/mesh/relay/pb/circuit.js'
import { requestReservation } from '../../../src/mesh/relay/reserve.js'
import { closeAfterTest, temporaryDirectory } from '../../../test/storage/support.js'
import type { CreateNodeOptions, RaftNode } from '../../../src/index.js'
import type { Stream } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'

const NAMESPACE = '/raft/relayed'
const PROTOCOL = '/test/bytes'
const ALONE = { bootstrap: { mode: 'force' } } as const
const MIB = 1 << 20
/** More than the windows of both streams of a circuit hold. */
const BUFFERED = 12 * MIB
const SLOW = 30_000

type Started = RaftNode & { readonly warnings: string[] }

async function start (options: CreateNodeOptions = {}): Promise<Started> {
  const warnings: string[] = []
  const ignore = (): void => {}
  const warn = (line: string): void => { if (/relay/i.test(line.replace(NAMESPACE, ''))) warnings.push(line) }
  const node = await createNode({ name: 'node', logger: { debug: ignore, info: ignore, warn, error: warn }, ...options })
  closeAfterTest(async () => { await node.stop() })
  return Object.assign(node, { warnings })
}

const startRelay = async (options: CreateNodeOptions = {}): Promise<Started> => await start({ listen: ['127.0.0.1:0'], relay: { open: true }, ...options })

/** Starts a node that listens nowhere, so that only a relay leads to it. */
async function startHidden (relay: RaftNode, options: CreateNodeOptions = {}): Promise<Started> {
  return await start({ dataDir: await temporaryDirectory(), listen: [], bootstrap: relay.addresses(), ...options })
}

async function circuitOf (node: RaftNode): Promise<Multiaddr> {
  await expect.poll(() => node.addresses().join(), { timeout: SLOW }).toContain('/p2p-circuit')
  return node.addresses().find(address => String(address).includes('/p2p-circuit')) as Multiaddr
}

/** Sends until the stream stays full, or `most` bytes are sent. Returns the number of bytes. */
async function fill (stream: Stream, most: number, onChunk: (chunk: Uint8Array) => void = () => {}): Promise<number> {
  let sent = 0
  while (sent < most) {
    if (stream.writableNeedsDrain && await Promise.race([once(stream, 'drain'), pause(1_500, 'full')]) === 'full') break
    const chunk = randomBytes(64 * 1_024)
    onChunk(chunk)
    stream.send(chunk)
    sent += chunk.length
  }
  return sent
}

describe('a relay with a key', { timeout: 90_000 }, () => {
  it('serves members and clients that have the key, and tells the others what to do', async () => {
    const encryptionKey = generateEncryptionKey()
    const relay = await startRelay({ relay: { encryptionKey } })
    const [member, stranger] = [await startHidden(relay), await startHidden(relay)]
    await expect.poll(() => relay.raft.stats().relay?.refusedForKey, { timeout: SLOW }).toBeGreaterThanOrEqual(2)
    await member.join(NAMESPACE, { ...ALONE, encryptionKey })
    await stranger.join(NAMESPACE, { ...ALONE, encryptionKey: generateEncryptionKey() })
    const address = await circuitOf(member)

    const client = (await start()).client(NAMESPACE, { peers: [address], encryptionKey })
    await client.set('key', 'value')
    await expect((await start()).libp2p.dial(address)).rejects.toThrow(/refuses this node.*--key-file/)
    await expect(stranger.libp2p.dial(address)).rejects.toThrow(/refuses this node/)
    expect(stranger.warnings).toEqual([expect.stringMatching(/refuses this node.*--key-file/)])
    expect([...stranger.addresses(), ...member.warnings, ...relay.warnings]).toEqual([])
    expect(relay.raft.stats().relay).toMatchObject({ circuits: 1, reservations: 1 })
  })

  it('takes the keys of its namespaces, follows their rotation, and drops peers without one', async () => {
    const [old, next] = [generateEncryptionKey(), generateEncryptionKey()]
    const rings = [new KeyRing(old), new KeyRing(old)]
    const relay = await startRelay({ dataDir: await temporaryDirectory(), relay: true })
    const [member, behind, early] = [await startHidden(relay), await startHidden(relay), await startHidden(relay)]
    await member.join('/raft/a', { ...ALONE, encryptionKey: rings[0] })
    await behind.join('/raft/b', { ...ALONE, encryptionKey: old })
    const reservations = (): number | undefined => relay.raft.stats().relay?.reservations
    await expect.poll(() => relay.warnings, { timeout: SLOW }).toEqual([expect.stringContaining('has no key, so it serves nobody')])
    expect([reservations(), ...member.warnings]).toEqual([0])

    const cluster = await relay.join(NAMESPACE, { ...ALONE, encryptionKey: rings[1], encryptAtRest: false })
    await expect.poll(reservations, { timeout: SLOW }).toBe(2)
    const kept = member.libp2p.getConnections(relay.peerId)
    const { id } = rings[1].current
    for (const ring of rings) ring.use(ring.add(next))
    rings[1].drop(id)
    await expect.poll(reservations, { timeout: SLOW }).toBe(1)
    expect(kept.map(({ status }) => status)).toEqual(['open'])

    await cluster.close()
    await expect(early.libp2p.dial(await circuitOf(member), { force: true })).rejects.toThrow(/refuses this node/)
  })
})

describe('a relay', { timeout: 90_000 }, () => {
  it('limits its reservations and circuits, and frees their places', async () => {
    // More than libp2p's default limits for the streams of one protocol.
    const maxCircuits = 66
    const relay = await startRelay({ relay: { open: true, maxCircuits, maxReservations: 1 } })
    const first = await startHidden(relay)
    const address = await circuitOf(first)
    const second = await startHidden(relay)
    await expect.poll(() => second.warnings, { timeout: SLOW }).toEqual([expect.stringContaining('--relay-reservations')])
    const { libp2p } = await start()
    const circuits = (): number | undefined => relay.raft.stats().relay?.circuits
    while ((circuits() ?? 0) < maxCircuits) await libp2p.dial(address, { force: true })
    await expect(libp2p.dial(address, { force: true })).rejects.toThrow('--relay-circuits')
    await libp2p.hangUp(first.peerId)
    await expect.poll(circuits, { timeout: SLOW }).toBeLessThanOrEqual(1)
    await first.stop()
    await circuitOf(second)
    await expect.poll(circuits, { timeout: SLOW }).toBe(0)
  })

  it('is not used if it limits its connections', async () => {
    const startStock = async (applyDefaultLimit: boolean): Promise<RaftNode> => {
      return await startRelay({ relay: false, libp2p: { services: { relay: circuitRelayServer({ reservations: { applyDefaultLimit } }) } } })
    }
    const relays = [await startStock(true), await startStock(true), await startStock(false)]
    const node = await startHidden(relays[0], { bootstrap: relays.flatMap(relay => relay.addresses()) })
    await expect.poll(() => node.warnings, { timeout: SLOW }).toEqual([expect.stringContaining('limits the time or the bytes')])
    await (await start()).libp2p.dial(await circuitOf(node))
    expect(node.addresses().map(String)).toEqual([`${String(relays[2].addresses()[0])}/p2p-circuit/p2p/${node.peerId.toString()}`])
  })

  it('is named by the address at which a node reached it, also by a node with addresses to announce', async () => {
    const relay = await startRelay({ libp2p: { addresses: { announceFilter: () => [] } } })
    const [reached] = (relay.libp2p as unknown as { components: { transportManager: { getAddrs: () => Multiaddr[] } } })
      .components.transportManager.getAddrs()
    const node = await startHidden(relay, { bootstrap: [reached], announce: ['127.0.0.1:1'] })
    expect(String(await circuitOf(node))).toBe(`${String(reached)}/p2p/${relay.peerId.toString()}/p2p-circuit/p2p/${node.peerId.toString()}`)
  })

  it('cannot read what it carries, and a byte that it changes ends the connection', async () => {
    const relay = await startRelay()
    const carried: Buffer[] = []
    let flips = 0
    relay.libp2p.addEventListener('connection:open', ({ detail: connection }) => {
      const newStream = connection.newStream.bind(connection)
      connection.newStream = async (protocol, options) => {
        const stream = await newStream(protocol, options)
        const send = stream.send.bind(stream)
        if (protocol !== STOP_PROTOCOL) return stream
        stream.send = data => {
          const bytes = Buffer.from(data.subarray())
          carried.push(bytes)
          if (bytes.length > 2_000 && flips > 0 && flips--) bytes[1_000] ^= 1
          return send(bytes)
        }
        return stream
      }
    })
    const member = await startHidden(relay)
    const cluster = await member.join(NAMESPACE, { ...ALONE, admission: 'open' })
    const visitor = await start()
    const client = visitor.client(NAMESPACE, { peers: [await circuitOf(member)] })
    const value = 'a secret value, '.repeat(500)
    const { revision } = await client.set('first', value)
    const [connection] = visitor.libp2p.getConnections(member.peerId)

    flips = 1
    // The client sends the write again on a new connection, and only that copy is applied.
    expect(await client.set('second', value)).toEqual({ revision: revision + 1 })
    expect(flips).toBe(0)
    await expect.poll(() => connection.status).not.toBe('open')
    expect(Buffer.from(await cluster.get('second') ?? []).toString()).toBe(value)
    const seen = Buffer.concat(carried)
    expect(seen.length).toBeGreaterThan(3 * value.length)
    expect([seen.includes('secret'), seen.includes(NAMESPACE)]).toEqual([false, false])
  })

  it.each([true, false])('holds little data for a side that reads slowly or not at all, and loses none (patches: %s)', async patchLibp2p => {
    const relay = await startRelay({ patchLibp2p })
    const [source, destination] = [await start({ patchLibp2p }), await start({ patchLibp2p })]
    const arrived = Promise.withResolvers<Stream>()
    await destination.libp2p.handle(STOP_PROTOCOL, async stream => {
      const messages = pbStream(stream)
      await messages.read(StopMessage)
      await messages.write({ type: StopMessage.Type.STATUS, status: Status.OK }, StopMessage)
      messages.unwrap().pause()
      arrived.resolve(stream)
    })
    await requestReservation(await destination.libp2p.dial(relay.addresses()), AbortSignal.timeout(SLOW))
    const near = await source.libp2p.dialProtocol(relay.addresses(), HOP_PROTOCOL)
    const messages = pbStream(near)
    await messages.write({ type: HopMessage.Type.CONNECT, peer: { id: destination.peerId.toMultihash().bytes } }, HopMessage)
    expect((await messages.read(HopMessage)).status).toBe(Status.OK)
    messages.unwrap()
    const far = await arrived.promise

    const [written, read] = [createHash('sha256'), createHash('sha256')]
    let [sent, received, mostAhead] = [0, 0, 0]
    const onChunk = (chunk: Uint8Array): void => {
      written.update(chunk)
      mostAhead = Math.max(mostAhead, (sent += chunk.length) - received)
    }
    expect(await fill(near, 64 * MIB, onChunk)).toBeLessThan(BUFFERED)
    far.addEventListener('message', ({ data }) => {
      received += data.byteLength
      read.update(data.subarray())
    })
    const reading = setInterval(() => {
      if (far.readStatus !== 'paused') return
      far.resume()
      if (far.readStatus as string === 'readable' && far.remoteWriteStatus === 'writable') far.pause()
    }, 20)
    closeAfterTest(async () => { clearInterval(reading) })
    while (sent < 2 * BUFFERED) await fill(near, MIB, onChunk)
    await near.close()
    await vi.waitFor(() => { expect(far.readableEnded).toBe(true) }, SLOW)
    expect(read.digest('hex')).toBe(written.digest('hex'))
    expect(mostAhead).toBeLessThan(BUFFERED)
    await far.close()
    await expect.poll(() => relay.raft.stats().relay?.circuits).toBe(0)
  })

  it('keeps the backpressure of a stream inside a circuit', async () => {
    const relay = await startRelay()
    const node = await startHidden(relay)
    const arrived = Promise.withResolvers<Stream>()
    await node.libp2p.handle(PROTOCOL, stream => {
      stream.pause()
      arrived.resolve(stream)
    })
    const near = await (await start()).libp2p.dialProtocol(await circuitOf(node), PROTOCOL)
    const [written, read] = [createHash('sha256'), createHash('sha256')]
    const onChunk = (chunk: Uint8Array): void => { written.update(chunk) }
    expect(await fill(near, 64 * MIB, onChunk)).toBeLessThan(BUFFERED)
    const far = await arrived.promise
    far.addEventListener('message', ({ data }) => { read.update(data.subarray()) })
    far.resume()
    for (let sent = 0; sent < 16 * MIB;) sent += await fill(near, MIB, onChunk)
    await Promise.all([once(far, 'end'), near.close()])
    expect(read.digest('hex')).toBe(written.digest('hex'))
  })
})
