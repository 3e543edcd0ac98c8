import { expect, it, vi } from 'vitest'
import { moves } from './faults.js'
import { GroupStage } from './stage.js'
import { groups, problemsOf, share, withSockets } from './trial.js'
import { inMacrotask } from '../drain.js'
import { PROBE } from '../../../../src/requests/protocol/requests.js'
import type { Handle } from './stage.js'

const GAP_MS = 2_000
const MAX_PAUSE_MS = 4_000

it.each(Object.keys(moves).map((fault, turn) => [fault, turn] as const))('callers go on soon if %s', async (fault, turn) => {
  expect(await problemsOf(withSockets(share(groups.busy(fault, turn + 1), 5, turn)))).toEqual([])
}, 120_000)

/** Opens a client that has a connection to each member. */
function connect (stage: GroupStage): Handle {
  return stage.await('the client uses all members', async () => {
    const handle = await stage.open(stage.outsiders[0])
    for (const { peer } of stage.members) await handle.get('k', { consistency: 'stale', peer })
    await handle.increment('k')
    return handle
  })
}

it('a client that has moved does not try the dead connections to five members one after another', async () => {
  await inMacrotask(() => {
    const stage = new GroupStage(1, { nodes: 5, hasSockets: true })
    const handle = connect(stage)
    stage.sockets.move(stage.outsiders[0], GAP_MS)
    const { now } = stage
    expect(stage.await('the write', async () => await handle.increment('k')).value).toBe(2)
    expect(stage.now - now).toBeLessThan(GAP_MS + MAX_PAUSE_MS)
  })
})

it('a client keeps its other connections if only one is dead', async () => {
  await inMacrotask(() => {
    const stage = new GroupStage(1, { hasSockets: true })
    const handle = connect(stage)
    const { leader, outsiders: [node], sockets } = stage
    const dial = vi.spyOn(sockets, 'dial')
    vi.spyOn(sockets.of(node, leader)[0], 'isDead', 'get').mockReturnValue(true)
    stage.await('the write', async () => await handle.increment('k'))
    stage.pass(10_000)
    expect(dial.mock.calls.map(([from, to]) => [from.name, to?.name])).toEqual([[node.name, leader.name]])
  })
})

it('a node that has moved does not wait for a stream that it opens on a dead connection', async () => {
  await inMacrotask(() => {
    const stage = new GroupStage(1, { hasSockets: true })
    const { leader: { identity: { peerId } }, outsiders: [node] } = stage
    const { port } = node.shared
    stage.await('the dial', async () => await stage.sockets.dial(node, stage.leader))
    stage.sockets.move(node, 0)
    const { now } = stage
    const asking = port.request(peerId, PROBE, { timeoutMs: 10_000 })
    stage.await('the request ends', async () => await port.watch?.during(peerId, asking, () => undefined).catch(() => undefined))
    expect(stage.now - now).toBeLessThan(MAX_PAUSE_MS)
  })
})

it('the read of a quiet member that has moved dials the leader before Raft has lost it', async () => {
  await inMacrotask(() => {
    const stage = new GroupStage(1, { hasSockets: true })
    const [node] = stage.followers
    const handle = stage.await('the handle opens', async () => await stage.open(node))
    stage.pass(10_000)
    stage.sockets.move(node, GAP_MS)
    const { now } = stage
    stage.await('the read', async () => await handle.get('k'))
    expect(stage.now - now).toBeLessThan(GAP_MS + 0.75 * MAX_PAUSE_MS)
  })
})
