import { checkWrites, contentsOf, shows } from './data-promises.js'
import { LOOK_MS, short } from './history.js'
import { unlessDocumented } from './crew.js'
import { SETTLE_MS } from './operator-world.js'
import { bringBack } from '../nemesis.js'
import { timeLimit } from '../../../../src/base/async/signals.js'
import { Violation } from '../oracle.js'
import type { OperatorWorld } from './operator-world.js'
import type { SimNode } from '../sim-node.js'

/** The operator decides once no node has changed its group for this long. */
const PATIENCE_MS = 15_000
const ROUGH_MS = 8_000
const ALARM_MS = 45_000
const CLIENTS_MS = 40_000
/** A group may still wait for one that has just gone. */
const WAIT_ENDS_MS = 80_000
const PROBE_MS = 3_000

/** The claim that all nodes, and the clients of the groups `of`, end in one group without help. */
export interface Union { readonly promise: string, readonly of: readonly string[] }

/**
 * Connects all machines, and judges what the groups do by themselves. If several are left, the operator chooses one, and moves the other
 * nodes with `clusterId`. Returns the group that is left.
 */
export function meet (world: OperatorWorld, union?: Union): string {
  const { history, random } = world
  if (world.story.meetsRoughly) connectOneByOne(world)
  world.trace('all machines reach each other')
  world.mesh.healAll()
  world.pass(2_000)
  world.until('every node knows its group', SETTLE_MS, () => world.running.every(node => world.hostOf(node)?.clusterId !== undefined))
  if (union !== undefined) world.until(union.promise, SETTLE_MS, () => groupsOf(world).length === 1)
  awaitOneOrAlarm(world)
  const working = (): string[] => groupsOf(world).filter(group => world.leaderOf(group) !== undefined)
  world.until('some group works', SETTLE_MS, () => working().length > 0)
  awaitOneServing(world, working)
  checkWrites(world, new Map(working().map(group => [group, contentsOf(world, group)])))

  const chosen = random.pick(working())
  const others = world.running.filter(node => world.hostOf(node)?.clusterId !== chosen)
  if (others.length > 0) world.trace(`the operator chooses ${short(chosen)}`)
  world.stop(others)
  for (const node of [...others, ...world.refused]) world.start(node, { clusterId: chosen })
  awaitMembers(world, chosen)
  awaitOneServing(world, () => [chosen])
  if (union !== undefined) awaitClients(world, union, chosen)

  const contents = contentsOf(world, chosen)
  const inherited = [...history.owed].flatMap(([group, writes]) => writes.filter(write => group === chosen || shows(contents, write)))
  history.owed = new Map([[chosen, inherited]])
  history.moves = []
  return chosen
}

function connectOneByOne (world: OperatorWorld): void {
  const { random, scheduler } = world
  const machines = world.nodes.filter(({ up }) => up)
  world.trace('the machines begin to find each other')
  for (const [i, a] of machines.entries()) for (const b of machines.slice(i + 1)) scheduler.after(random.int(0, ROUGH_MS), () => { world.connect(a, b) })
  world.pass(random.int(0, ROUGH_MS / 2))
  const victim = random.chance(0.5) ? random.pick(world.running) : undefined
  victim?.crash()
  world.pass(ROUGH_MS / 2)
  if (victim !== undefined) world.start(victim)
}

const groupsOf = (world: OperatorWorld): string[] => [...new Set(world.running.flatMap(node => world.hostOf(node)?.clusterId ?? []))]

function awaitOneOrAlarm (world: OperatorWorld): void {
  const { scheduler } = world
  const places = (): string => world.running.map(node => world.hostOf(node)?.clusterId).join()
  const isSilent = (node: SimNode): boolean => world.clusterOf(node).stats().otherGroups.length === 0
  const endsAt = scheduler.now + 3 * SETTLE_MS
  for (let [seen, since] = [places(), scheduler.now]; groupsOf(world).length > 1; world.pass(LOOK_MS)) {
    if (places() !== seen) [seen, since] = [places(), scheduler.now]
    if (scheduler.now > endsAt) throw new Violation('nodes come to rest', world.describe())
    if (scheduler.now - since < PATIENCE_MS) continue
    const silent = world.running.find(isSilent)
    if (silent === undefined) return
    if (scheduler.now - since > ALARM_MS) throw new Violation('two groups are never silent', `${silent.name} names no other group: ${world.describe()}`)
  }
}

/** Writes to all groups at once. Two must never take the write, and one must soon. */
function awaitOneServing (world: OperatorWorld, groups: () => string[]): void {
  for (const endsAt = world.scheduler.now + WAIT_ENDS_MS; ; world.pass(LOOK_MS)) {
    const served: string[] = []
    world.await('a call ends', SETTLE_MS, async () => {
      await Promise.all(groups().map(async group => {
        const leader = world.leaderOf(group)
        if (leader?.life === undefined) return
        const signal = timeLimit(leader.life.clock, PROBE_MS)
        await world.clusterOf(leader).delete('probe', { signal }).then(() => { served.push(short(group)) }, (error: Error) => {
          if (!signal.aborted) unlessDocumented(error)
        })
      }))
    })
    if (served.length > 1) throw new Violation('of two groups that have met, one waits', `${served.join(' and ')} take writes: ${world.describe()}`)
    if (served.length === 1) return
    if (world.scheduler.now > endsAt) throw new Violation('one group serves', world.describe())
  }
}

/** Waits until all nodes serve. The operator brings back removed nodes, and replaces those that ask for a person. */
function awaitMembers (world: OperatorWorld, group: string): void {
  const endsAt = world.scheduler.now + SETTLE_MS
  const isIn = (node: SimNode): boolean => world.serves(node) && world.hostOf(node)?.clusterId === group
  for (; !world.running.every(isIn) || world.leaderOf(group) === undefined; world.pass(LOOK_MS)) {
    if (world.scheduler.now > endsAt) throw new Violation('all nodes join the group that is left', `${short(group)}: ${world.describe()}`)
    for (const node of world.running) {
      bringBack(node)
      const { needsDecision } = world.clusterOf(node).stats()
      if (needsDecision === undefined || isIn(node) || world.leaderOf(group) === undefined) continue
      world.trace(`${node.name} is given up: ${needsDecision}`)
      node.crash()
    }
  }
}

function awaitClients (world: OperatorWorld, { promise, of }: Union, group: string): void {
  const left = (): string[] => world.crews.flatMap(({ clients }) => {
    return [...clients].filter(([, { clusterId }]) => clusterId !== group && of.includes(clusterId as string)).map(([who]) => who)
  })
  for (const endsAt = world.scheduler.now + CLIENTS_MS; left().length > 0; world.pass(LOOK_MS)) {
    if (world.scheduler.now > endsAt) throw new Violation(promise, `not in ${short(group)}: ${left().join(', ')}`)
  }
}
