import { randomBytes } from 'node:crypto'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { NEEDED_SETS } from '../../../src/base/command-set.js'
import { MAX_BACKUP_STREAMS } from '../../../src/engine/snapshots/backup-stream.js'
import { MAX_KEEPING, OutgoingStream, STREAM_IDLE_MS } from '../../../src/engine/snapshots/outgoing-stream.js'
import { encodeKvCommand, KvMachine } from '../../../src/kv/index.js'
import { CHUNK_BYTES, MAX_CHUNK_WINDOW } from '../../../src/storage/group/chunks.js'
import { CopyOnWriteStore, openGroupStorage, plainVault, UNLIMITED_ROOM } from '../../../src/storage/index.js'
import { useZlibAtOnce } from '../../support/zlib-at-once.js'
import { command, World } from '../support/world.js'
import type { BackupStream } from '../../../src/engine/snapshots/backup-stream.js'
import type { GroupInit } from '../../../src/engine/index.js'
import type { SnapshotChunk } from '../../../src/storage/types.js'
import type { Node } from '../support/world.js'

beforeAll(useZlibAtOnce)

const NS = '/raft/a'
const PEERS = ['a', 'b', 'c']
/** The member has written rows before this chunk arrives. */
const MIDDLE = 8

/** Returns a group whose member `c` has applied nothing, and needs a snapshot of two chunks for each value. */
async function behind ({ values = 6, commandSet = NEEDED_SETS.streamedSnapshots as number, init = {} as Partial<GroupInit>, otherKeepsLog = false, snapshotSends = 3 } = {}) {
  const world = new World()
  world.commandSet = commandSet
  const machines = new Map<string, KvMachine>()
  const views = { opened: 0, closed: 0 }
  const open = async (node: Node) => {
    const machine = new KvMachine({ store: node.store, namespace: NS, clock: world.clock })
    vi.spyOn(machine, 'snapshot').mockImplementation(async () => {
      const view = await KvMachine.prototype.snapshot.call(machine)
      views.opened++
      return { ...view, close: async () => { await view.close(); views.closed++ } }
    })
    machines.set(node.peer, machine)
    return await node.open(NS, node.peer === 'c' ? [] : PEERS, { hosted: machine, ...init })
  }
  const voters = [await open(world.add('a', undefined, { snapshotSends })), await open(world.add('b', undefined, { snapshotSends }))]
  const leader = await world.leader()
  const write = async (key: string, { handle } = leader) => {
    await world.settle(handle.propose([encodeKvCommand({ type: 'put', key: command(key), value: Buffer.alloc(CHUNK_BYTES, key) })]))
  }
  for (let i = 0; i < values; i++) await write(`k${i}`)
  await world.pass(2_000)
  for (const { handle } of otherKeepsLog ? [leader] : voters) await world.settle(handle.shrinkLog({ upTo: handle.status().applied, urgent: true }))
  const machine = (peer: string) => machines.get(peer) as KvMachine
  const sent: number[] = []
  return {
    world, leader, views, sent, write, machine,
    other: voters[1 - voters.indexOf(leader)],
    /** Starts `c`, and calls `act` once, before the first chunk that `isAt` accepts. */
    async join (act: (chunk: SnapshotChunk) => unknown = () => {}, isAt = ({ seq }: SnapshotChunk) => seq === MIDDLE) {
      let hasActed = false
      world.wire.onChunk = async chunk => {
        if (!hasActed && isAt(chunk)) {
          hasActed = true
          await act(chunk)
        }
        sent.push(chunk.seq)
      }
      const member = await open(world.add('c'))
      await world.until(() => hasActed)
      return member
    },
    restart: async () => await open(world.add('c', world.crash('c'))),
    async caughtUp () {
      await world.until(() => machine('c').appliedIndex === machine(leader.node.peer).appliedIndex)
      expect(await machine('c').scrub()).toBe(await machine(leader.node.peer).scrub())
    },
    async generations () {
      await machine('c').cleaned()
      const store = new CopyOnWriteStore(world.node('c').store)
      return await (await store.segments.open({ store, namespace: NS, slot: 0, vault: plainVault })).generations()
    },
    stored: async (peer: string) => (await openGroupStorage(world.crash(peer), NS)).snapshots()
  }
}

const breakOff = (): never => { throw new Error('the connection broke') }
const isEachOnce = (sent: number[]) => sent.every((seq, i) => seq === i)

describe('a streamed snapshot', () => {
  it('brings a member up to date and outlasts a power cut, and neither side stores it', async () => {
    const group = await behind()
    await group.join()
    await group.caughtUp()
    group.world.wire.isolate('c')
    await group.restart()
    await group.caughtUp()
    expect(group.views).toEqual({ opened: 1, closed: 1 })
    expect([...await group.stored('c'), ...await group.stored(group.leader.node.peer)]).toEqual([])
  })

  it('releases its view when the node needs the space, and begins again', async () => {
    const group = await behind()
    const { engine } = group.leader.node
    await group.join(async () => {
      expect([await engine.endOldestStream(new Error('no room')), group.views.closed]).toEqual([true, 1])
    })
    await group.caughtUp()
    expect([group.views, await engine.endOldestStream(new Error('no room'))]).toEqual([{ opened: 2, closed: 2 }, false])
  })

  it('makes the transfer of another namespace wait only while that can commit without it', async () => {
    const group = await behind({ snapshotSends: 1 })
    const { world, leader: { node } } = group
    const [other, peers] = ['/raft/b', [node.peer, 'x', 'y']]
    const { handle } = await node.open(other, peers)
    const patient = { timings: { heartbeatMs: 50, electionMs: 5_000, leaseMs: 400 } }
    await world.add('y').open(other, peers, patient)
    await world.leader(other)
    await world.settle(handle.propose([command('early')]))
    await world.pass(2_000)
    await world.settle(handle.snapshot())

    let slowChunks = 0
    const slowly: typeof world.wire.onChunk = async (_, to) => {
      if (to === 'c') await new Promise<void>(resolve => { world.clock.setTimer(1_000, resolve) }).then(() => slowChunks++)
    }
    await group.join(() => { world.wire.onChunk = slowly }, () => true)
    const late = await world.add('x').open(other, peers, patient)
    await world.pass(2_000)
    expect(late.handle.stats().snapshotsInstalled).toBe(0)
    world.crash('y')
    await world.settle(handle.propose([command('late')]))
    expect(slowChunks).toBeLessThan(6)
    await group.caughtUp()
  })

  it('is not used below the command set that has it', async () => {
    const group = await behind({ commandSet: NEEDED_SETS.streamedSnapshots - 1 })
    await group.join()
    await group.caughtUp()
    expect(await group.stored('c')).toHaveLength(1)
  })

  it('shows how far it is', async () => {
    const group = await behind()
    const { handle } = await group.join(async () => { await Promise.withResolvers<void>().promise }, ({ seq }) => seq === 3)
    expect(handle.snapshotProgressOf(handle.self)).toEqual({ phase: 'receiving', done: 3, total: expect.closeTo(14, -0.7) })
  })

  it.each([0, MIDDLE, 'the end'])('resumes after a connection that broke at %s', async at => {
    const group = await behind()
    await group.join(breakOff, ({ seq, end }) => seq === at || end !== undefined)
    await group.caughtUp()
    expect(isEachOnce(group.sent)).toBe(true)
    expect(group.views.opened).toBe(1)
  })

  it('begins anew for a member that has restarted, which deletes its rows first', async () => {
    const group = await behind({ values: MAX_CHUNK_WINDOW / 2 + 2 })
    const held = Promise.withResolvers<void>()
    await group.join(async () => { await held.promise }, ({ seq }) => seq === MAX_CHUNK_WINDOW + 2)
    expect(await group.generations()).toHaveLength(1)
    await group.restart()
    expect(await group.generations()).toEqual([])
    held.reject(new Error('the connection broke'))
    await group.caughtUp()
    expect(group.views.opened).toBe(2)
  })

  it('is given up by both sides if nobody resumes it', async () => {
    const group = await behind()
    await group.join(() => { group.world.wire.isolate('c') })
    await group.world.pass(STREAM_IDLE_MS / 2)
    expect([group.views.closed, (await group.generations()).length]).toEqual([0, 1])
    await group.world.pass(STREAM_IDLE_MS)
    expect([group.views.closed, await group.generations()]).toEqual([1, []])
    group.world.wire.rejoin('c')
    await group.caughtUp()
  })

  it.each([
    ['chunk', ({ seq }: SnapshotChunk) => seq === MIDDLE, { data: Uint8Array.of(3, 0) }],
    ['digest', ({ end }: SnapshotChunk) => end !== undefined, { hash: new Uint8Array(32) }],
    ['tally', ({ end }: SnapshotChunk) => end !== undefined, { end: { count: 6, sum: 1 } }]
  ])('with a wrong %s never takes effect, and leaves no rows', async (_, isAt, wrong) => {
    const group = await behind()
    await group.join(chunk => {
      Object.assign(chunk, wrong)
      group.world.wire.onChunk = breakOff
    }, isAt)
    await group.world.pass(1_000)
    expect([group.machine('c').appliedIndex, await group.generations()]).toEqual([0, []])
    group.world.wire.onChunk = () => {}
    await group.caughtUp()
  })

  it('is not completed by a sender whose state comes into doubt', async () => {
    let isInDoubt = false
    const fingerprints = { own: () => undefined, heard: () => {}, isInDoubt: () => isInDoubt }
    const group = await behind({ init: { fingerprints } })
    await group.join(() => { isInDoubt = true })
    await group.world.pass(2_000)
    expect([group.machine('c').appliedIndex, group.views.closed]).toEqual([0, 1])
    isInDoubt = false
    await group.caughtUp()
  })

  it('goes on after a change of leader, and the new leader does not replace it', async () => {
    const group = await behind()
    const held = Promise.withResolvers<void>()
    await group.join(async () => { await held.promise })
    await group.world.settle(group.leader.handle.transfer(group.other.handle.self))
    await group.world.until(() => group.other.node.network.snapshotsOffered > 0)
    held.resolve()
    await group.caughtUp()
    expect(isEachOnce(group.sent)).toBe(true)
  })

  it('is replaced by that of a new leader if its sender has gone silent', async () => {
    const group = await behind()
    await group.join(async () => { await Promise.withResolvers<void>().promise })
    const silentAt = group.world.clock.now()
    await group.world.settle(group.leader.handle.transfer(group.other.handle.self))
    await group.caughtUp()
    expect(group.world.clock.now() - silentAt).toBeLessThan(STREAM_IDLE_MS / 10)
    expect(await group.generations()).toHaveLength(1)
  })

  it('ends when its member has caught up from the log of a new leader', async () => {
    const group = await behind({ otherKeepsLog: true })
    const held = Promise.withResolvers<void>()
    const { handle } = await group.join(async () => { await held.promise })
    await group.world.settle(group.leader.handle.transfer(group.other.handle.self))
    await group.caughtUp()
    held.resolve()
    await group.world.until(() => group.views.closed === 1)
    expect([group.sent.at(-1), handle.stats().snapshotsInstalled]).toEqual([MIDDLE, 0])
    expect(await group.generations()).toHaveLength(1)
  })

  it('ends when its sender has installed a later one, and does not stop that sender', async () => {
    const group = await behind()
    using reads = vi.spyOn(OutgoingStream.prototype, 'chunks')
    const { world, leader: sender, other } = group
    const held = Promise.withResolvers<void>()
    await group.join(async () => { await held.promise })
    await world.settle(sender.handle.transfer(other.handle.self))
    await group.caughtUp()
    world.wire.isolate(sender.node.peer)
    for (const key of ['x', 'y']) await group.write(key, other)
    await world.pass(2_000)
    await world.settle(other.handle.shrinkLog({ upTo: other.handle.status().applied, urgent: true }))
    world.wire.rejoin(sender.node.peer)
    await world.until(() => sender.handle.stats().snapshotsInstalled === 1)
    const [stream] = reads.mock.contexts as OutgoingStream[]
    await expect(world.settle(stream.chunks(MIDDLE + 1).next())).rejects.toThrow('has got a snapshot of a later leader')
    held.resolve()
    await group.caughtUp()
    expect(sender.handle.failure).toBeUndefined()
  })

  it('ends before it fills the disk, and pauses until there is more room', async () => {
    const group = await behind({ values: 12 })
    const held = Promise.withResolvers<void>()
    const { node: { disk }, handle } = await group.join(async () => { await held.promise })
    await group.world.pass(1_000)
    disk.room = { ...UNLIMITED_ROOM, bytes: () => CHUNK_BYTES }
    held.resolve()
    await group.world.pass(3_000)
    // The next write of rows ends it, and the member reads a few chunks ahead.
    expect(group.sent.length).toBeLessThan(3 * MIDDLE)
    expect([isEachOnce(group.sent), await group.generations()]).toEqual([true, []])
    expect(group.views.closed).toBe(group.views.opened)
    expect(group.views.opened).toBeLessThan(5)
    expect(handle.snapshotProgressOf(handle.self)).toEqual({ phase: 'waiting', done: 0, lacksRoom: true })
    disk.room = UNLIMITED_ROOM
    await group.world.pass(2_000)
    expect(group.machine('c').appliedIndex).toBeGreaterThan(0)
    expect(handle.snapshotProgressOf(handle.self)).toBeUndefined()
  })

  it('ends if the log that it keeps has grown too long', async () => {
    const group = await behind({ init: { limits: { maxLogBytes: CHUNK_BYTES / 8 } } })
    const held = Promise.withResolvers<void>()
    await group.join(async () => { await held.promise })
    for (const key of ['x', 'y']) await group.write(key)
    held.resolve()
    await group.caughtUp()
    expect(group.views.opened).toBe(2)
  })

  it.each([['keeps a short log', 4, 0], ['releases a long log', 1 / 8, 1]])('that nobody reads %s', async (_, chunks, closed) => {
    const group = await behind({ init: { limits: { maxLogBytes: chunks * CHUNK_BYTES } } })
    const { world, leader: { handle } } = group
    await group.join(async () => { await Promise.withResolvers<void>().promise })
    const { applied } = handle.status()
    for (const key of ['x', 'y']) await group.write(key)
    await world.settle(handle.shrinkLog({ upTo: handle.status().applied, urgent: true }))
    expect([group.views.closed, handle.status().firstIndex > applied + 1]).toEqual([closed, closed > 0])
  })

  it('keeps its checkpoint, although the member had begun an older one', async () => {
    const group = await behind()
    const { world, leader } = group
    const { handle } = await group.join()
    await group.caughtUp()
    await group.write('applied')
    await group.caughtUp()
    world.wire.isolate('c')
    const flushed = Promise.withResolvers<void>()
    vi.spyOn(group.machine('c'), 'flush').mockReturnValueOnce(flushed.promise)
    const shrunk = handle.shrinkLog({ upTo: handle.status().applied, urgent: true })
    for (const key of ['x', 'y']) await group.write(key)
    await world.pass(2_000)
    await world.settle(leader.handle.shrinkLog({ upTo: leader.handle.status().applied, urgent: true }))
    world.wire.rejoin('c')
    await world.until(() => handle.stats().snapshotsInstalled === 2)
    flushed.resolve()
    await world.settle(shrunk)
    await group.restart()
    await group.caughtUp()
  })

  it('ends when its member is removed', async () => {
    const group = await behind()
    const held = Promise.withResolvers<void>()
    const { handle } = await group.join(async () => { await held.promise })
    await group.world.settle(group.leader.handle.changeMembers([{ op: 'remove', member: handle.self }]))
    held.resolve()
    await group.world.until(() => group.views.closed === 1)
    expect(group.sent.at(-1)).toBe(MIDDLE)
  })

  it('lets both sides close', async () => {
    const group = await behind()
    const { handle } = await group.join(async () => { await Promise.withResolvers<void>().promise })
    await group.world.settle(Promise.all([handle.close(), group.leader.handle.close()]))
    expect(group.views.closed).toBe(1)
    expect(await group.generations()).toEqual([])
  })

  it('stops a member that has a state machine of its own', async () => {
    const { world } = await behind()
    const { handle, journal } = await world.add('c').open(NS, [])
    expect((await world.until(() => handle.failure)).message).toContain('without the option "machine"')
    expect(journal.calls).not.toContain('restore')
  })
})

it('a node keeps the chunks of only a few streams, and not at the cost of one that flows', async () => {
  const [{ clock }, keeping, ended] = [new World(), new Set<OutgoingStream>(), [] as number[]]
  const open = (number: number) => new OutgoingStream({
    clock, keeping, id: String(number), meta: undefined as never, check: () => {}, onEnd: () => { ended.push(number) },
    view: { index: 1, close: async () => {}, source: (async function * () { for (;;) yield new Uint8Array(CHUNK_BYTES) })() }
  }).chunks(0)
  const flowing = open(0)
  for (let number = 1; number <= MAX_KEEPING + 1; number++) {
    await flowing.next()
    await open(number).next()
  }
  expect(ended).toEqual([1, 2])
})

it('a stream frees a chunk only when no transfer can resume at it', async () => {
  const piece = randomBytes(CHUNK_BYTES)
  const stream = new OutgoingStream({
    clock: new World().clock, keeping: new Set(), id: 'a', meta: undefined as never, check: () => {}, onEnd: () => {},
    view: { index: 1, close: async () => {}, source: (async function * () { for (;;) yield piece })() }
  })
  const read: SnapshotChunk[] = []
  for await (const chunk of stream.chunks(0)) if (read.push(chunk) === MAX_CHUNK_WINDOW + 3) break
  expect((await stream.chunks(2).next()).value).toBe(read[2])
  await expect(stream.chunks(1).next()).rejects.toThrow('no longer in memory')
  // The stream is closed now, and a transfer may still hold its last chunks.
  expect(read.filter(({ data }) => data.length === 0).map(({ seq }) => seq)).toEqual([0, 1])
})

describe('the stream of a backup', () => {
  async function opened (options: Parameters<typeof behind>[0] = {}) {
    const group = await behind({ commandSet: NEEDED_SETS.streamedBackups, ...options })
    const { world, leader: { handle } } = group
    const open = async () => await world.settle(handle.streamBackup())
    const stream = await open() as BackupStream
    return { ...group, open, stream, chunk: async (position: number) => await world.settle(stream.chunk(position)) }
  }

  it('serves requests in any order and again, and outlasts those that are out of turn', async () => {
    const { world, stream, chunk } = await opened({ values: 20 })
    const [third, first] = await world.settle(Promise.all([stream.chunk(2), stream.chunk(0)]))
    await expect(chunk(4 + MAX_CHUNK_WINDOW)).rejects.toThrow('out of turn')
    await chunk(MAX_CHUNK_WINDOW - 1)
    expect([await chunk(2), await chunk(0)]).toEqual([third, first])
    expect(await chunk(50)).toMatchObject({ chunks: 41 })
    await expect(chunk(0)).rejects.toThrow('out of turn')
    expect(await chunk(40)).toBeInstanceOf(Uint8Array)
    expect(await chunk(41)).toMatchObject({ chunks: 41 })
  })

  it('is not opened below its command set, or beyond the limit of the node', async () => {
    const old = await opened({ commandSet: NEEDED_SETS.streamedBackups - 1 })
    expect([old.stream, old.views]).toEqual([undefined, { opened: 1, closed: 1 }])
    const { world, leader: { handle }, stream, open } = await opened()
    const more = await world.settle(Promise.all(Array.from({ length: MAX_BACKUP_STREAMS }, async () => await handle.streamBackup())))
    expect(more.filter(each => each === undefined)).toHaveLength(1)
    stream.close()
    expect(await open()).toBeDefined()
  })

  it.each(['is idle', 'needs space', 'closes'])('releases its view if the group %s', async cause => {
    const { world, leader: { handle, node }, views, chunk } = await opened()
    await chunk(0)
    if (cause === 'is idle') await world.pass(STREAM_IDLE_MS + 1_000)
    else await world.settle<unknown>(cause === 'closes' ? handle.close() : node.engine.endOldestStream(new Error('no room')))
    expect(views).toEqual({ opened: 1, closed: 1 })
    await expect(chunk(1)).rejects.toThrow()
  })

  it.each([['room', true], ['no room', false], ['a quota', false]])('with %s, outlasts a log that grows too fast for a member: %s', async (kind, lasts) => {
    const retention = kind === 'a quota' ? () => ({ retain: 1 }) : undefined
    const { world, leader: { handle }, chunk, write } = await opened({ init: { limits: { maxLogBytes: 1_000 }, retention } })
    await chunk(0)
    await write('later')
    using room = vi.spyOn(UNLIMITED_ROOM, 'bytes')
    if (kind === 'no room') room.mockReturnValue(1_000)
    await world.settle(handle.shrinkLog({ upTo: handle.status().applied, urgent: true }))
    if (lasts) expect(await chunk(20)).toMatchObject({ chunks: 13 })
    else await expect(chunk(20)).rejects.toThrow('grows too fast')
  })
})
