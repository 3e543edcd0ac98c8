/** A backup of the key-value store reads a view of the state, and stores nothing on the member. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { verifyBackup } from '../../src/backup/store/verify.js'
import { NEEDED_SETS } from '../../src/base/command-set.js'
import { MAX_BACKUP_STREAMS } from '../../src/engine/snapshots/backup-stream.js'
import { BackupError, restoreGroup } from '../../src/index.js'
import { KvMachine } from '../../src/kv/index.js'
import { SnapshotReads } from '../../src/requests/member/snapshot-reads.js'
import { ALONE, Nodes, WAIT } from '../kinds/kinds.js'
import type { Client, Cluster, RaftNode } from '../../src/index.js'
import type { OpenGroup } from '../../src/member/open-group.js'

const NS = '/raft/shop'
const VALUES = Array.from({ length: 10 }, () => randomBytes(100_000))
let nodes: Nodes
let member: Cluster
let client: Client
let openViews = 0

beforeEach(async () => {
  nodes = await Nodes.create()
  const node = await nodes.add('createNode', 'member') as RaftNode
  member = await node.join(NS, ALONE)
  const outside = await nodes.add('createNode', 'client') as RaftNode
  await member.setRole(outside.peerId, 'admin')
  client = outside.client(NS, { peers: node.addresses(), timeouts: { request: '2s' } })
  for (const [i, value] of VALUES.entries()) await member.set(`k${i}`, value)
  const { snapshot } = KvMachine.prototype
  vi.spyOn(KvMachine.prototype, 'snapshot').mockImplementation(async function (this: KvMachine) {
    const view = await snapshot.call(this)
    openViews++
    return { ...view, close: async () => { await view.close().then(() => openViews--) } }
  })
})
afterEach(async () => {
  await nodes[Symbol.asyncDispose]()
  vi.restoreAllMocks()
  expect(openViews).toBe(0)
})

const stored = (cluster: Cluster): unknown[] => (cluster as unknown as { host: { openGroup: OpenGroup } }).host.openGroup.storage.snapshots()
const versionOf = async (file: Uint8Array): Promise<number> => (await verifyBackup(Readable.from([file]), undefined)).version
const viewsAreClosed = async (): Promise<void> => { await expect.poll(() => openViews, { timeout: 10_000 }).toBe(0) }

describe.each([['a member', () => member], ['a client', () => client]])('the backup of %s', (_, handle) => {
  it('has the state at its beginning, and neither it nor its restore stores a snapshot', async () => {
    const pieces: Uint8Array[] = []
    for await (const piece of handle().backup()) {
      pieces.push(piece)
      await member.set('k9', 'later')
    }
    expect([await versionOf(Buffer.concat(pieces)), stored(member)]).toEqual([3, []])
    await viewsAreClosed()

    const target = { dataDir: join(nodes.directory, 'restored'), namespace: '/raft/copy' }
    for (const broken of [pieces.slice(0, -1), pieces.slice(0, -2), [...pieces, Uint8Array.of(0)]]) {
      await expect(restoreGroup(Readable.from(broken), target)).rejects.toThrow(BackupError)
    }
    await restoreGroup(Readable.from(pieces), target)
    const copy = await (await nodes.add('createNode', 'restored') as RaftNode).join('/raft/copy')
    for (const [i, value] of VALUES.entries()) expect(value.equals(await copy.get(`k${i}`) as Uint8Array)).toBe(true)
    expect(stored(copy)).toEqual([])
  })

  it('closes its view when the consumer leaves, or aborts without reading on', async () => {
    const abort = new AbortController()
    const [left, aborted] = [handle().backup(), handle().backup({ signal: abort.signal })].map(stream => stream[Symbol.asyncIterator]())
    await Promise.all([left.next(), aborted.next()])
    expect(openViews).toBe(2)
    await left.return?.()
    abort.abort(new Error('enough'))
    await viewsAreClosed()
    await expect(buffer({ [Symbol.asyncIterator]: () => aborted })).rejects.toThrow('enough')
  })

  it('fails if the member stops', async () => {
    const pieces = handle().backup()[Symbol.asyncIterator]()
    await pieces.next()
    await member.close()
    expect(openViews).toBe(0)
    await expect(buffer({ [Symbol.asyncIterator]: () => pieces })).rejects.toThrow()
  })

  it('has format 1 in a group with an older command set', async () => {
    vi.spyOn(NEEDED_SETS, 'streamedBackups', 'get').mockReturnValue(Infinity as never)
    expect(await versionOf(await buffer(handle().backup()))).toBe(1)
  })
})

it('gives format 1 to a client that does not ask for a stream', async () => {
  const { take } = SnapshotReads.prototype
  const old = client as unknown as { passOn: (action: object, options: object) => Promise<{ response: { snapshotPart: { manifest: string } } }> }
  const { response } = await old.passOn({ readSnapshot: { chunk: 0 } }, {})
  expect(JSON.parse(response.snapshotPart.manifest)).toMatchObject({ chunks: 8 })
  // An older member ignores what a client asks for.
  vi.spyOn(SnapshotReads.prototype, 'take').mockImplementation(async function (this: SnapshotReads, options) {
    return await take.call(this, options, { mayStream: false })
  })
  expect(await versionOf(await buffer(client.backup()))).toBe(1)
})

it('stores a snapshot for the backups that find no free stream', WAIT, async () => {
  const streams = Array.from({ length: MAX_BACKUP_STREAMS + 2 }, () => member.backup()[Symbol.asyncIterator]())
  const lines = await Promise.all(streams.map(async pieces => (await pieces.next()).value as Uint8Array))
  const versions = await Promise.all(streams.map(async (pieces, i) => {
    return await versionOf(Buffer.concat([lines[i], await buffer({ [Symbol.asyncIterator]: () => pieces })]))
  }))
  expect(versions.filter(version => version === 3)).toHaveLength(MAX_BACKUP_STREAMS)
})
