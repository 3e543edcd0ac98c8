import { describe, expect, it } from 'vitest'
import { NO_NODE_FACTS } from '../../src/base/group-safety.js'
import { command, World } from './support/world.js'
import type { NodeFacts } from '../../src/base/group-safety.js'

/**
 * Commits writes that a follower waits for, each followed by one of another caller, while the leader gets no acknowledgement. Returns those
 * that the follower has applied. It has no readers, so it would gather entries.
 */
async function appliedByOffers (trouble: (peer: string) => Partial<NodeFacts>): Promise<number> {
  const world = await World.group(['a', 'b', 'c'], { hasReaders: () => false })
  await world.propose('first')
  await world.pass(100)
  const [{ handle, node }, [follower]] = [await world.leader(), world.followers()]
  node.engine.observer = { facts: { ...NO_NODE_FACTS, ...trouble(follower.node.peer) }, onTurn: () => {}, onLink: () => {} }
  world.wire.loses = ({ messages }) => messages.some(({ type }) => type === 'append-reply')
  const writes: Array<Promise<unknown>> = []
  for (let i = 0; i < 2; i++) {
    writes.push(handle.propose([command('awaited')], { awaitedBy: [follower.node.peer] }), handle.propose([command('other')]))
    await world.pass(4)
  }
  const applied = follower.journal.commands.filter(text => text === 'awaited').length
  world.wire.loses = () => false
  await world.settle(Promise.all(writes))
  return applied
}

describe('a follower whose caller waits for a write', () => {
  it('applies it by an offer, at once', async () => {
    expect(await appliedByOffers(() => ({}))).toBe(2)
  })

  it('gets no offer if its disk is full or stalled', async () => {
    expect(await appliedByOffers(peer => ({ shortages: new Map([[peer, 'full']]) }))).toBe(0)
    expect(await appliedByOffers(peer => ({ stalled: new Set([peer]) }))).toBe(0)
  })
})
