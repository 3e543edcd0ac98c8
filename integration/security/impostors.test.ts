import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { multiaddr } from '@multiformats/multiaddr'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { createNode, generateEncryptionKey } from '../../src/index.js'
import { signRecord } from '../../src/mesh/peers/peer-record.js'
import { encodeCommandHello } from '../../src/wire/command/commands.js'
import { joinFrames } from '../../src/wire/stream/frames.js'
import { COMMAND_PROTOCOL } from '../../src/wire/index.js'
import { DeadPorts } from '../support/dead-ports.js'
import { Stranger } from './stranger.js'
import type { Client, Cluster, RaftNode } from '../../src/index.js'
import type { Multiaddr } from '@multiformats/multiaddr'

const LISTED = '/raft/listed'
const OPEN = '/raft/open'
const encryptionKey = generateEncryptionKey()
const soon = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(30_000) })
const text = (value: Uint8Array | undefined): string | undefined => value === undefined ? undefined : new TextDecoder().decode(value)

let directory: string
/** Nodes a, b and c are the members of both groups. */
const nodes: RaftNode[] = []
let members: Cluster[]
/** Held until the nodes have stopped, because they keep the addresses. */
let dead: DeadPorts

async function start (name: string, bootstrap: readonly RaftNode[] = nodes): Promise<RaftNode> {
  return await createNode({ dataDir: join(directory, name), listen: ['/ip4/127.0.0.1/tcp/0'], bootstrap: bootstrap.flatMap(node => node.addresses()) })
}

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'raftmesh-impostors-'))
  dead = await DeadPorts.open(200)
  for (const name of ['a', 'b', 'c']) nodes.push(await start(name))
  const founding = { bootstrap: { mode: 'founders', founders: nodes.map(node => node.peerId) } } as const
  members = await Promise.all(nodes.map(async node => await node.join(LISTED, { ...founding, encryptionKey, admission: 'allow-list' })))
  await Promise.all(nodes.map(async node => { await (await node.join(OPEN, founding)).waitForLeader(soon()) }))
  await members[0].set('k', 'genuine', soon())
}, 60_000)

afterAll(async () => {
  await Promise.all(nodes.map(async node => { await node.stop() }))
  await dead[Symbol.asyncDispose]()
  await rm(directory, { recursive: true, force: true })
})

describe('a false group of the same name, whose founder has the key but is not on the allow-list', () => {
  let impostor: RaftNode
  let outside: RaftNode

  beforeAll(async () => {
    impostor = await start('impostor')
    const forged = await impostor.join(LISTED, { encryptionKey, bootstrap: { mode: 'force' } })
    await forged.set('k', 'forged', soon())
    // The client connects to the impostor first.
    outside = await createNode({ bootstrap: impostor.addresses() })
    await vi.waitFor(() => { expect(outside.libp2p.getConnections(impostor.peerId)).not.toHaveLength(0) }, { timeout: 30_000 })
    for (const member of members) await member.authorize(outside.peerId)
  }, 60_000)

  afterAll(async () => { await Promise.all([outside, impostor].map(async node => { await node?.stop() })) })

  const clientOf = (named: readonly RaftNode[]): Client => outside.client(LISTED, { peers: named.flatMap(node => node.addresses()), encryptionKey })

  it('cannot serve a client that names a member', async () => {
    for (let i = 0; i < 6; i++) {
      await using client = clientOf([nodes[i % 3]])
      expect(text(await client.get('k', soon()))).toBe('genuine')
      await client.set(`written ${i}`, 'x', soon())
      expect(text(await members[0].get(`written ${i}`))).toBe('x')
      await client.members()
      await client.exchangePeers()
      expect(client.peers().map(String)).not.toContain(impostor.peerId.toString())
    }
  })

  it('cannot take over a client whose peer is gone: the client continues with the members that it learned from that peer', async () => {
    const gone = await start('gone')
    await members[0].authorize(gone.peerId)
    const joined = await gone.join(LISTED, { encryptionKey, role: 'learner', bootstrap: { mode: 'join' } })
    await joined.ready(soon())
    await using client = clientOf([gone])
    expect(text(await client.get('k', soon()))).toBe('genuine')
    await vi.waitFor(async () => { for (const { peerId } of nodes) expect((await outside.libp2p.peerStore.get(peerId)).addresses).not.toHaveLength(0) }, { timeout: 30_000 })
    await gone.stop()
    for (let i = 0; i < 6; i++) expect(text(await client.get('k', soon()))).toBe('genuine')
  })
})

describe('false addresses that a stranger publishes for a member', () => {
  /** Encodes a protobuf field with bytes or text. */
  const field = (number: number, value: Uint8Array | string): Buffer => {
    const bytes = Buffer.from(value as string)
    return Buffer.concat([varint(number * 8 + 2), varint(bytes.length), bytes])
  }
  const varint = (n: number): Buffer => n < 128 ? Buffer.of(n) : Buffer.concat([Buffer.of(n % 128 + 128), varint(Math.floor(n / 128))])
  let planted: Multiaddr[]
  // A connection to 0.0.0.0 arrives at 127.0.0.1, but libp2p's own order has these addresses before those of the loopback interface.
  beforeAll(() => { planted = dead.ports.map(port => multiaddr(`/ip4/0.0.0.0/tcp/${port}`)) })

  const known = async (): Promise<string[]> => (await nodes[0].libp2p.peerStore.get(nodes[1].peerId)).addresses.map(({ multiaddr }) => String(multiaddr))

  it('are not accepted from the peer exchange, neither unsigned nor signed by another peer', async () => {
    const before = await known()
    const [a, b] = nodes
    const key = await generateKeyPair('Ed25519')
    await using stranger = await Stranger.create()
    const stream = await stranger.open(String(a.addresses()[0]), COMMAND_PROTOCOL)
    const heard: Uint8Array[] = []
    stream.addEventListener('message', ({ data }) => { heard.push(data.subarray()) })
    const info = Buffer.concat([field(1, b.peerId.toString()), ...planted.map(address => field(2, String(address))), field(4, await signRecord(key, planted.slice(0, 20), BigInt(Date.now()) * 2n))])
    const exchange = Buffer.concat([field(1, info), Buffer.of(0x10, 1)])
    const request = Buffer.concat([Buffer.of(0x08, 1), field(2, OPEN), Buffer.of(0x20, ...varint(5_000)), field(19, exchange)])
    stream.send(joinFrames([encodeCommandHello(), field(1, request)]))
    // The response names the members. It arrives after the node has stored all addresses.
    await vi.waitFor(() => { expect(Buffer.concat(heard).includes(b.peerId.toString())).toBe(true) }, { timeout: 30_000 })
    expect(new Set(await known())).toEqual(new Set(before))
  })

  it('from the DHT do not keep members from connecting', async () => {
    const [a, b] = nodes
    // libp2p stores addresses from DHT responses like this.
    await a.libp2p.peerStore.merge(b.peerId, { multiaddrs: planted })
    // libp2p stores 100 addresses of a peer at most, and dials 25 of them.
    expect((await known()).length).toBe(100)
    const dialled: string[] = []
    const connection = await a.libp2p.dial(b.peerId, { force: true, ...soon(), onProgress: event => {
      if (event.type === 'dial-queue:calculated-addresses') dialled.push(...(event.detail as Array<{ multiaddr: unknown }>).map(({ multiaddr }) => String(multiaddr)))
    } })
    expect(String(connection.remoteAddr)).toBe(dialled[0])
  })
})
