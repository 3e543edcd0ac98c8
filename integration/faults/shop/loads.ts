/** Faults in which nothing fails, and a process or the machine has too much to do. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as pause } from 'node:timers/promises'
import { LEASE_MS } from './app/types.js'
import type { Outcomes } from './app/types.js'
import type { ShopFault } from './plan.js'
import type { Replica } from './replica.js'
import type { ShopWorld } from './world.js'

/** Share of a flood's writes that may have an unknown outcome. */
const MAX_UNKNOWN = 0.01
const ANSWER_MS = 120_000

/** Longer than a ttl, so that a lock which is not renewed meanwhile is lost. */
const drawMs = ({ random }: ShopFault): number => random.int(1.2 * LEASE_MS, 2 * LEASE_MS)

/** Returns the replicas in a random order, often with the leader or the holder of the lock first. */
export function victims ({ platform, monitor, ledger }: ShopWorld, { random }: ShopFault): Replica[] {
  const holder = platform.replicas.find(({ name }) => name === ledger.last('stock')?.replica)
  const first = random.pick([monitor.leader, monitor.leader, holder, undefined])
  const all = random.fork().shuffle(platform.replicas)
  return [...new Set([first, ...all.filter(({ isReady }) => isReady), ...all])].filter(replica => replica !== undefined)
}

/** Gives a replica work. Returns undefined if another fault has stopped that replica, or has made the work fail. */
async function burden<T> (world: ShopWorld, fault: ShopFault, what: string, ask: (replica: Replica) => Promise<T>): Promise<T | undefined> {
  const { timeline, ledger } = world
  const [replica] = victims(world, fault)
  const { pid, isReady } = replica
  const began = Date.now()
  const isDisturbed = (): boolean => !isReady || timeline.hadFailure(began) || ledger.last('closing', entry => entry.pid === pid) !== undefined
  timeline.journal.say(`  ${replica.name}: ${what}`)
  try {
    const answer = await ask(replica)
    if (answer !== undefined) timeline.journal.say(`  ${replica.name}: ${JSON.stringify(answer)}`)
    return isDisturbed() ? undefined : answer
  } catch (error) {
    // Another load may have filled the handle.
    if (isDisturbed() || (error as Error).name === 'BusyError') timeline.journal.say(`  ${replica.name}: ${String(error)}`)
    else timeline.violation(`${what}: ${String(error)}`)
    return undefined
  }
}

export async function block (world: ShopWorld, fault: ShopFault): Promise<void> {
  const [ms, times] = fault.random.pick([[1_000, 10], [2_500, 5], [1.5 * LEASE_MS, 1]])
  await burden(world, fault, `handlers block for ${times} × ${ms} ms`, async replica => {
    for (let i = 0; i < times; i++) {
      await replica.call('block', { ms }, ANSWER_MS)
      await pause(ms + 500)
    }
  })
}

export async function fillThreadPool (world: ShopWorld, fault: ShopFault): Promise<void> {
  const ms = drawMs(fault)
  await burden(world, fault, `passwords are hashed for ${ms} ms`, async replica => { await replica.call('hash', { ms }, ANSWER_MS) })
}

const describe = ({ ok, refused, unknown, errors }: Outcomes): string => `${ok} done, ${refused} refused, ${unknown} unknown\n${JSON.stringify(errors)}`

export async function flood (world: ShopWorld, fault: ShopFault): Promise<void> {
  const args = { count: fault.random.pick([5_000, 30_000, 100_000]), ms: drawMs(fault) }
  const outcomes = await burden(world, fault, `${args.count} writes at a time for ${args.ms} ms`, async replica => await replica.call('flood', args, ANSWER_MS))
  if (outcomes !== undefined && outcomes.unknown > MAX_UNKNOWN * (outcomes.ok + outcomes.refused + outcomes.unknown)) {
    world.timeline.violation(`a flood has left many outcomes unknown: ${describe(outcomes)}`)
  }
}

export async function waiters (world: ShopWorld, fault: ShopFault): Promise<void> {
  const args = { count: fault.random.pick([1_000, 2_500]), ms: drawMs(fault) }
  const outcomes = await burden(world, fault, `${2 * args.count} callers wait for ${args.ms} ms`, async replica => await replica.call('wait', args, ANSWER_MS))
  if (outcomes !== undefined && Object.keys(outcomes.errors).some(name => name !== 'BusyError')) {
    world.timeline.violation(`callers have waited in vain: ${describe(outcomes)}`)
  }
}

export async function busyLoops ({ timeline }: ShopWorld, fault: ShopFault): Promise<void> {
  const [count, ms] = [fault.random.int(2, 6), drawMs(fault)]
  timeline.journal.say(`  ${count} busy loops for ${ms} ms`)
  const loop = `for (const end = Date.now() + ${ms}; Date.now() < end;);`
  await Promise.all(Array.from({ length: count }, async () => await once(spawn(process.execPath, ['--eval', loop], { stdio: 'ignore' }), 'exit')))
}
