import { EVENTS } from './crew.js'
import { short } from './history.js'
import { NAME, SETTLE_MS } from './operator-world.js'
import { Violation } from '../oracle.js'
import { systemClock } from '../../../../src/base/async/clock.js'
import { openSetAside } from '../../../../src/recovery/restore/set-aside-group.js'
import { Slots } from '../../../../src/storage/index.js'
import type { Move, Write } from './history.js'
import type { OperatorWorld } from './operator-world.js'

/** The minute of the promise, and some seconds for members to store and exchange what they know. */
const GONE_ON_MS = 60_000 + 15_000
const STORE_MS = 10_000
const KEEPS_WORK = 'no automatic step drops the work of a group that has gone on'
/** The state machine would otherwise yield to the real event loop when it has worked for a while. */
const STANDING_CLOCK = { ...systemClock, now: () => 0 }

const text = new TextDecoder()

/** The keys of a group. It has all writes that had ended at the time `at`. */
export interface Contents { readonly keys: ReadonlySet<string>, readonly at: number }

/** Reads a group that works, and checks that no event is there twice. */
export function contentsOf (world: OperatorWorld, group: string): Contents {
  const [cluster, at] = [world.clusterOf(world.leaderOf(group)), world.scheduler.now]
  const [keys, events] = world.await('a group with a leader can be read', SETTLE_MS, async () => {
    // A group that waits takes no writes, so its leader has them all.
    const consistency = cluster.stats().waitsFor === undefined ? 'linearizable' : 'stale'
    const events = consistency === 'stale'
      ? cluster.scan({ prefix: `\0log/${EVENTS}\0e`, limit: 10_000, consistency }).then(({ rows }) => rows)
      : cluster.eventLog(EVENTS).read({ limit: 10_000 })
    return await Promise.all([cluster.keys({ prefix: 'key-', consistency }), events])
  })
  const values = events.map(({ value }) => text.decode(value))
  const doubled = values.find((value, i) => values.indexOf(value) !== i)
  if (doubled !== undefined) throw new Violation('a merge repeats nothing', `${short(group)} has ${doubled} twice`)
  return { keys: new Set(keys), at }
}

export const shows = ({ keys }: Contents, { key, isDeletion }: Write): boolean => keys.has(key) !== isDeletion

/** Compares the acknowledged writes with the groups that work, and with the data that nodes have set aside. */
export function checkWrites (world: OperatorWorld, working: ReadonlyMap<string, Contents>): void {
  const { owed, moves } = world.history
  for (const [group, writes] of owed) {
    const own = working.get(group)
    const wrong = own && writes.find(write => write.endedAt < own.at && !shows(own, write))
    if (wrong?.isDeletion === true) throw new Violation('a merge repeats nothing', `${wrong.key} was deleted in ${short(group)}, and is back`)
    if (wrong !== undefined) throw new Violation('a group keeps its writes', `${short(group)} lacks ${wrong.key}`)
    if (own !== undefined) continue
    const lost = writes.filter(write => !write.isDeletion && ![...working.values()].some(contents => shows(contents, write)))
    if (lost.length > 0) for (const move of moves.filter(({ from }) => from === group)) checkMove(world, move, lost)
  }
}

/** A node has left its group by itself, and no group that works has the writes `lost`. */
function checkMove (world: OperatorWorld, move: Move, lost: readonly Write[]): void {
  const { history } = world
  const { node, from, to, servedAt } = move
  const what = `${node.name} has left ${short(from)} for ${short(to)}, and ${lost.length} writes are gone, such as ${lost[0].key}`
  const recovery = history.recoveryBetween(from, to)
  if (recovery === undefined) throw new Violation(KEEPS_WORK, `${what}. Nobody has recovered that group`)
  const ledMs = history.ledMs(from, recovery.at, servedAt)
  // After a second recovery, only wall clocks tell the time of the first one, and the promise needs them to be right.
  const isTimeKnown = recovery.to === to || !world.story.clocksDiffer
  if (isTimeKnown && ledMs >= GONE_ON_MS && history.hasWritten(from, recovery.at, servedAt - STORE_MS)) {
    throw new Violation(KEEPS_WORK, `${what}. The group had a leader for ${ledMs} ms since the recovery`)
  }
  const missing = lackedAside(move, lost.filter(write => write.group === from && write.revision <= move.revision))
  if (missing !== undefined) throw new Violation('lost writes can be read from the data that is set aside', `${node.name} had ${missing.key} of ${short(from)}`)
}

/** Returns a write that is not in the data which a node has set aside. A node erases such data when it has newer ones. */
function lackedAside ({ node, from }: Move, writes: readonly Write[]): Write | undefined {
  if (writes.length === 0) return undefined
  return node.disk.offline(async store => {
    const slots = await new Slots(store, NAME).old()
    const kept = slots.filter(({ clusterId, isDropped }) => clusterId === from && !isDropped)
    if (kept.length === 0 && slots.some(({ clusterId }) => clusterId !== from)) return undefined
    const missing = new Set(writes)
    for (const { incarnation } of kept) {
      await using aside = await openSetAside(store, NAME, { incarnation, clock: STANDING_CLOCK })
      for (const write of missing) if (await aside.kv?.row(Buffer.from(write.key)) !== undefined) missing.delete(write)
    }
    return [...missing][0]
  })
}
