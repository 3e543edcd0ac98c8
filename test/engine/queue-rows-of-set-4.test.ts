import { beforeAll, describe, expect, it, vi } from 'vitest'
import { NEEDED_SETS } from '../../src/base/command-set.js'
import { decodeKvResult, encodeKvCommand, KvMachine } from '../../src/kv/index.js'
import { encodeExtras, encodeLimits, encodeNotes, NO_NOTES } from '../../src/kv/rules/queue-extras.js'
import { QUEUE_LIMITS, QUEUE_SETTINGS } from '../../src/kv/commands/queue-options.js'
import { queueKeys } from '../../src/kv/rules/queue-rows.js'
import { openGroupStorage } from '../../src/storage/index.js'
import { stateOf } from '../machine/support.js'
import { useZlibAtOnce } from '../support/zlib-at-once.js'
import { command, World } from './support/world.js'
import type { KvCommand, KvResult } from '../../src/kv/index.js'
import type { Member, Node } from './support/world.js'

beforeAll(useZlibAtOnce)

const NAMESPACE = '/raft/a'
const snapshots = { intervalMs: 1_000, threshold: 1, trailing: 0, retain: 2 }
const keys = queueKeys('q')
/** Rows that say that the queue is paused and full, and that its first item has a priority. */
const rows = [
  { key: keys.limits, value: encodeLimits({ ...QUEUE_LIMITS.defaults, paused: 1 }) },
  { key: keys.extras, value: encodeExtras({ delayed: QUEUE_SETTINGS.defaults.maxLength, notes: 1, levels: [], takes: [], isFollowed: false }) as Uint8Array },
  { key: keys.notes(1), value: encodeNotes({ ...NO_NOTES, priority: 9 }) as Uint8Array }
]
const writeRows: KvCommand = { type: 'batch', ops: rows.map(row => ({ type: 'put', ...row })) }
const push: KvCommand = { type: 'queue-push', queue: 'q', value: command('item') }
const take: KvCommand = { type: 'queue-take', queue: 'q', limit: 1, visibility: 1_000 }

async function open (node: Node, founders = ['a']): Promise<Member & { machine: KvMachine }> {
  const machine = new KvMachine({ store: node.store, namespace: NAMESPACE, clock: node.world.clock, flushDelay: 1e9 })
  return { ...await node.open(NAMESPACE, founders, { hosted: machine, snapshots }), machine }
}

async function run (world: World, what: KvCommand): Promise<KvResult> {
  const [{ result }] = await world.settle((await world.leader()).handle.propose([encodeKvCommand(what)]))
  return decodeKvResult(result)
}

async function raiseSet (world: World): Promise<void> {
  await world.settle((await world.leader()).handle.changeMembers([], { commandSet: NEEDED_SETS.kvCommands }))
}

const checkpoint = async (world: World): Promise<void> => { await world.pass(3 * snapshots.intervalMs) }

describe('rows of command set 4 that a program has written into a queue', () => {
  it('are ignored and left alone while the group has an older set, also after a restart', async () => {
    const world = new World()
    await open(world.add('a'))
    await run(world, writeRows)
    expect(await run(world, push)).toMatchObject({ sequence: 1 })
    await checkpoint(world)
    const { machine } = await open(world.add('a', world.crash('a')))
    expect(await machine.get(keys.priority(9, 1))).toBeUndefined()
    expect(await run(world, take)).toMatchObject({ items: [{ sequence: 1 }] })
    expect(await run(world, { type: 'queue-ack', queue: 'q', lease: machine.revision, items: [1] })).toMatchObject({ count: 1 })
    for (const { key, value } of rows) expect(await machine.row(key)).toMatchObject({ value, version: 1 })
  })

  it.each(['from the log', 'from a checkpoint', 'after a crash behind a snapshot'])('count from the entry that raises the set, also in a restart %s', async how => {
    const world = new World()
    const first = await open(world.add('a'))
    await run(world, writeRows)
    await first.machine.flush()
    expect(await run(world, push)).toMatchObject({ ok: true })
    await raiseSet(world)
    expect(await run(world, push)).toEqual({ ok: false, reason: 'queue-full' })
    if (how === 'from a checkpoint') await checkpoint(world)
    if (how === 'after a crash behind a snapshot') {
      // The crash comes before the flush that follows a snapshot.
      const flush = first.machine.flush.bind(first.machine)
      vi.spyOn(first.machine, 'flush').mockImplementation(async () => {
        if ((await openGroupStorage(first.node.store, NAMESPACE)).snapshots().length === 0) await flush()
      })
      await world.settle(first.handle.snapshot())
    }
    const before = await stateOf(first.machine)
    const { machine } = await open(world.add('a', world.crash('a')))
    expect(await run(world, take)).toMatchObject({ items: [] })
    expect(await stateOf(machine)).toBe(before)
  })

  it('count for a member that learns the set from a snapshot', async () => {
    const [world, three] = [new World(), ['a', 'b', 'c']]
    await Promise.all(three.map(async peer => await open(world.add(peer), three)))
    await run(world, push)
    const { peer } = world.followers()[0].node
    const store = world.crash(peer)
    await world.pass(1_000)
    await raiseSet(world)
    await run(world, writeRows)
    await checkpoint(world)
    const { handle, machine } = await open(world.add(peer, store), three)
    await world.until(() => handle.stats().snapshotsInstalled === 1)
    const { revision } = machine
    await run(world, take)
    const { commit } = (await world.leader()).handle.status()
    await world.until(() => machine.appliedIndex >= commit)
    expect(machine.revision).toBe(revision)
  })
})
