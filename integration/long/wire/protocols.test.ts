import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { generateEncryptionKey, KeyRing } from '../../../src/index.js'
import { requestConnection } from '../../../src/requests/client/request-connection.js'
import { emptyConfiguration } from '../../../src/raft/configuration.js'
import { COMMAND_PROTOCOL, Consistency, memberId, namespaceProtocol, namespaceTransportProtocol, TRANSPORT_PROTOCOL } from '../../../src/wire/index.js'
import { decodeLinkFrame, encodeBatches, encodeHello, encodeOffer } from '../../../src/wire/link/link-frames.js'
import { encodeGroupMessages } from '../../../src/wire/link/messages.js'
import { FramedStream } from '../../../src/wire/stream/framed-stream.js'
import { LocalNodes } from '../../support/local-nodes.js'
import { Stranger } from '../../security/stranger.js'
import { Inbox } from '../../wire/wire-nodes.js'
import type { Cluster, JoinOptions, RaftNode } from '../../../src/index.js'
import type { CommandConnection } from '../../../src/wire/index.js'
import type { Batch, Lane } from '../../../src/wire/link/link-frames.js'
import type { LinkFrame } from '../../../src/wire/link/pb/transport.js'
import type { Connection, IdentifyResult } from '@libp2p/interface'

const NS = '/raft/cron'
const encryptionKey = generateEncryptionKey()
const patience = { timeout: 20_000, interval: 20 }
const alone: JoinOptions = { preset: 'local', bootstrap: { mode: 'force' } }

/** Makes a node open the transport protocol of the namespace in place of the shared one. */
function useOwnTransport (node: RaftNode): void {
  const redirect = (connection: Connection): void => {
    const newStream = connection.newStream.bind(connection)
    connection.newStream = async (protocol, options) =>
      await newStream(protocol === TRANSPORT_PROTOCOL ? namespaceTransportProtocol(NS) : protocol, options)
  }
  node.libp2p.getConnections().forEach(redirect)
  node.libp2p.addEventListener('connection:open', ({ detail }) => { redirect(detail) })
}

describe.each([
  ['plain', {}],
  ['encrypted', { encryptionKey, advertise: true }]
])('a %s group on the transport protocol of its namespace', (kind, more: JoinOptions) => {
  it('elects a leader, replicates writes and sends a snapshot', async () => {
    await using nodes = await LocalNodes.start(['a', 'b', 'c'])
    nodes.all.forEach(useOwnTransport)
    const options: JoinOptions = { ...more, preset: 'local', snapshots: { interval: 50, threshold: 1, trailing: 0 } }
    const [a, b] = await Promise.all(nodes.all.slice(0, 2).map(async node =>
      await node.join(NS, { ...options, bootstrap: { mode: 'expect', expect: 2 } })))
    await a.set('key', 'value')
    expect(await b.getText('key')).toBe('value')
    await vi.waitFor(async () => {
      await a.set('filler', new Uint8Array(4_096))
      for (const cluster of [a, b]) expect(cluster.stats().firstIndex).toBeGreaterThan(2)
    }, patience)

    const c = await nodes.all[2].join(NS, { ...options, bootstrap: { mode: 'join' } })
    await c.ready()
    expect(await c.getText('key', { consistency: 'stale' })).toBe('value')
    await vi.waitFor(() => { expect(nodes.all[2].raft.stats().links.snapshotsIn).toBeGreaterThan(0) }, patience)
    for (const node of nodes.all) {
      const protocols = node.libp2p.getConnections().flatMap(({ streams }) => streams.map(({ protocol }) => protocol))
      expect(protocols).toContain(namespaceTransportProtocol(NS))
      expect(protocols).not.toContain(TRANSPORT_PROTOCOL)
      expect(node.raft.stats().links.sealedIn > 0).toBe(kind === 'encrypted')
    }
  })
})

describe('the protocols of one namespace', () => {
  const [OTHER, SEALED, HIDDEN, CHILD] = ['/raft/other', '/raft/sealed', '/raft/hidden', `${NS}/transport`]
  const clusters = new Map<string, Cluster>()
  let nodes: LocalNodes
  let node: RaftNode
  let stranger: Stranger

  beforeAll(async () => {
    nodes = await LocalNodes.start(['a'])
    node = nodes.all[0]
    stranger = await Stranger.create()
    const all: Array<[string, JoinOptions]> = [
      [CHILD, {}], [NS, {}], [OTHER, {}], [SEALED, { encryptionKey, advertise: true }], [HIDDEN, { encryptionKey }],
      ['/raft/quiet', { advertise: false }]
    ]
    for (const [namespace, more] of all) {
      const cluster = await node.join(namespace, { ...alone, ...more })
      await cluster.set('name', namespace)
      clusters.set(namespace, cluster)
    }
  })

  afterAll(async () => {
    await stranger[Symbol.asyncDispose]()
    await nodes[Symbol.asyncDispose]()
  })

  const idOf = (namespace: string): Uint8Array => Buffer.from(clusters.get(namespace)?.clusterId ?? '', 'hex')
  const links = (): ReturnType<RaftNode['raft']['stats']>['links'] => node.raft.stats().links
  const ends = (namespace: string): { from: string, to: string } => ({
    from: memberId(stranger.libp2p.peerId.toString(), '0000000000000001'),
    to: memberId(node.peerId.toString(), clusters.get(namespace)?.members()[0].incarnation ?? '')
  })

  function vote (namespace: string): Batch {
    const { from, to } = ends(namespace)
    const body = encodeGroupMessages(from, to, [{ type: 'vote', from, to, term: 1_000, lastIndex: 1e6, lastTerm: 999, transfer: true }])
    return { clusterId: idOf(namespace), body }
  }

  async function openLane (protocol: string, lane: Lane): Promise<{ framed: FramedStream, replies: Inbox<LinkFrame> }> {
    const replies = new Inbox<LinkFrame>()
    const stream = await stranger.open(String(node.addresses()[0]), protocol)
    const framed = new FramedStream(stream, { onFrame: bytes => { replies.push(decodeLinkFrame(bytes)) } })
    framed.send([encodeHello(lane, 1, 5, new Uint8Array(32))])
    await replies.find(frame => frame.hello !== undefined)
    return { framed, replies }
  }

  async function openCommands (namespace: string): Promise<CommandConnection> {
    const stream = await stranger.open(String(node.addresses()[0]), namespaceProtocol(namespace))
    return requestConnection(stream, node.peerId.toString(), stranger.libp2p.peerId.toString())
  }

  async function nameIn (connection: CommandConnection, namespace: string, keys?: KeyRing, clusterId = idOf(namespace)): Promise<string> {
    const get = { key: new TextEncoder().encode('name'), consistency: Consistency.LINEARIZABLE }
    const { got } = await connection.request({ namespace, clusterId, forwarded: false, timeoutMs: 5_000, get }, { keys })
    return new TextDecoder().decode(got?.value)
  }

  it('are shown by identify for the advertised namespaces only', async () => {
    const identified = new Promise<IdentifyResult>(resolve => {
      stranger.libp2p.addEventListener('peer:identify', ({ detail }) => { resolve(detail) }, { once: true })
    })
    await stranger.libp2p.dial(node.addresses()[0])
    const { protocols } = await identified
    expect(protocols.filter(name => name.startsWith(COMMAND_PROTOCOL)).sort()).toEqual([
      '/raft/v1', '/raft/v1/raft/cron', '/raft/v1/raft/cron/transport', '/raft/v1/raft/other', '/raft/v1/raft/other/transport',
      '/raft/v1/raft/sealed', '/raft/v1/raft/sealed/transport', '/raft/v1/transport'
    ])
  })

  it('leave a namespace that ends in /transport to the shared protocols', async () => {
    const guest = await nodes.add('guest')
    await using client = guest.client(CHILD)
    expect(await client.getText('name')).toBe(CHILD)
  })

  it('serve commands for that namespace and its group only', async () => {
    await using connection = await openCommands(NS)
    expect(await nameIn(connection, NS)).toBe(NS)
    await expect(nameIn(connection, OTHER)).rejects.toThrow(`a request for ${OTHER} arrived on the protocol of ${NS}`)
    await expect(nameIn(connection, SEALED, new KeyRing(encryptionKey))).rejects.toThrow(`arrived on the protocol of ${NS}`)
    await expect(nameIn(connection, NS, undefined, idOf(OTHER))).rejects.toMatchObject({ name: 'ForeignClusterError' })
    for (const action of [{ leaderLoad: { leads: 0, groups: [], chosen: [] } }, { meet: { places: [], record: new Uint8Array(), reports: [] } }]) {
      const request = { namespace: NS, forwarded: false, timeoutMs: 5_000, ...action }
      await expect(connection.request(request, {})).rejects.toThrow('a request for the whole node')
    }
  })

  it('serve commands of an encrypted namespace only with its key', async () => {
    await using connection = await openCommands(SEALED)
    expect(await nameIn(connection, SEALED, new KeyRing(encryptionKey))).toBe(SEALED)
    for (const keys of [undefined, new KeyRing(generateEncryptionKey())]) {
      await expect(nameIn(connection, SEALED, keys)).rejects.toMatchObject({ name: 'EncryptionKeyError' })
    }
  })

  it.each<[string, Lane, () => Uint8Array]>([
    ['messages', 'control', () => encodeBatches([vote(NS), vote(OTHER)])],
    ['a sealed box', 'log', () => encodeBatches([], [
      { clusterId: idOf(SEALED), keyId: Buffer.from(new KeyRing(encryptionKey).current.id, 'hex'), sequence: 0, sealed: new Uint8Array(32) }
    ])],
    ['a snapshot', 'snapshot', () => encodeOffer({
      clusterId: idOf(OTHER), ...ends(OTHER), term: 1_000,
      manifest: {
        id: 'one', chunks: 1, storedBytes: 1, bytes: 1, digest: new Uint8Array(32),
        meta: { index: 1_000, term: 1_000, time: 0, configuration: emptyConfiguration, configurationIndex: 0 }
      }
    })]
  ])('refuse %s of another namespace, and all that follows', async (_what, lane, frame) => {
    const { messagesIn, sealBroken } = links()
    const { framed, replies } = await openLane(namespaceTransportProtocol(NS), lane)
    framed.send([frame(), encodeBatches([vote(NS)])])
    const { refusal } = await replies.find(reply => reply.refusal !== undefined)
    expect(refusal).toMatchObject({ code: 'ForeignClusterError', message: expect.stringContaining(`group of ${NS}`) })
    expect(links()).toMatchObject({ messagesIn, sealBroken, snapshotsIn: 0 })
    framed.abort(new Error('done'))
  })

  it('drop plain messages of an encrypted namespace', async () => {
    const { messagesIn, sealRefused } = links()
    const { framed } = await openLane(namespaceTransportProtocol(SEALED), 'control')
    framed.send([encodeBatches([vote(SEALED)])])
    await vi.waitFor(() => { expect(links()).toMatchObject({ messagesIn, sealRefused: sealRefused + 1 }) }, patience)
    framed.abort(new Error('done'))
  })

  it('have lanes beside the shared ones, and ignore the vote of a peer that is no member', async () => {
    const { messagesIn } = links()
    const lanes = [await openLane(TRANSPORT_PROTOCOL, 'control'), await openLane(namespaceTransportProtocol(NS), 'control')]
    for (const { framed } of lanes) framed.send([encodeBatches([vote(NS)])])
    await vi.waitFor(() => { expect(links().messagesIn).toBe(messagesIn + 2) }, patience)
    await clusters.get(NS)?.set('after', 'the votes')
    expect(clusters.get(NS)?.stats().term).toBeLessThan(1_000)
    for (const { framed } of lanes) framed.abort(new Error('done'))
  })

  it('end when the namespace is closed', async () => {
    await clusters.get(OTHER)?.close()
    await vi.waitFor(() => { expect(node.libp2p.getProtocols().filter(name => name.includes(OTHER))).toEqual([]) }, patience)
  })
})
