import { faults, moves } from './faults.js'
import { GroupStage, PoolStage } from './stage.js'
import { calls, uses } from './uses.js'
import { inMacrotask } from '../drain.js'
import { timeLimit } from '../../../../src/base/async/signals.js'
import type { Stage } from './stage.js'
import type { Step, UseName } from './uses.js'
import type { Rates } from '../sockets.js'
import type { SimNode } from '../sim-node.js'

const MAX_PAUSE_MS = 4_000
/** Longest further round of an election. */
const ROUND_MS = 3_000
/** Time from a tick to its run. A cron job that is served again within the limit may have its next tick exactly at the limit. */
const TICK_TO_RUN_MS = 100
const DEADLINE_MS = 2_000
/** Mean time between two steps of a caller. */
const THINK_MS = 400
/** How long the callers go on after the fault. Holders must outlast their ttl. */
const OBSERVED_MS = { usual: 8_000, holder: 14_000 }

export interface Cell { readonly use: UseName, readonly place: 'member' | 'client', readonly hasDeadline: boolean }

export const cells: readonly Cell[] = (['member', 'client'] as const).flatMap(place => (Object.keys(uses) as UseName[])
  .flatMap(use => (use in calls ? [false, true] : [false]).map(hasDeadline => ({ use, place, hasDeadline }))))

export interface Trial {
  readonly seed: number
  readonly fault: string
  readonly cells: readonly Cell[]
  /** True: the callers rest until the fault. */
  readonly isQuiet?: boolean
  readonly isPool?: boolean
  /** Gives the stage sockets, and the callers' nodes these rates. */
  readonly rates?: Rates
}

export interface Finding { readonly cell: string, readonly pauseMs: number, readonly rounds: number, readonly problems: readonly string[] }

/** Runs the uses through one fault. Each client has a node of its own, so that it learns nothing from the others. */
export function runTrial ({ seed, fault, cells, isQuiet = false, isPool = false, rates }: Trial): Finding[] {
  const clients = cells.filter(({ place }) => place === 'client')
  const { prepare, strike, gapMs = 0 } = faults[fault] ?? moves[fault]
  const options = { clients: clients.length, hasMachine: cells[0].use === 'apply', hasSockets: rates !== undefined }
  const stage: Stage = isPool ? new PoolStage(seed) : new GroupStage(seed, options)
  const { leader, followers: [caller, other], outsiders, world: { random } } = stage
  const roles = { leader, caller, other }
  const loops = cells.map(cell => new Loop(stage, cell, cell.place === 'member' ? caller : outsiders[clients.indexOf(cell) % outsiders.length]))
  if (rates !== undefined) for (const node of [caller, ...outsiders]) stage.sockets.limit(node, rates)
  prepare?.(stage, roles)
  stage.await('the uses begin', async () => await Promise.all(loops.map(async loop => { await loop.prepare(caller) })))
  stage.pass(isQuiet ? random.int(4_000, 7_000) : 0)
  const faultInMs = isQuiet ? 0 : random.int(1_000, 3_000)
  const term = stage.term(leader)
  const ended = Promise.all(loops.map(async loop => { await loop.run(stage.now + faultInMs) }))
  stage.pass(faultInMs)
  strike(stage, roles)
  stage.await(`${loops[0].name} ends`, async () => await ended)
  const rounds = stage.term(stage.leader) - term
  return loops.map(({ name, pauseMs, problems }, i) => {
    const limitMs = gapMs + MAX_PAUSE_MS + Math.max(0, rounds - 1) * ROUND_MS + (cells[i].use === 'cron' ? TICK_TO_RUN_MS : 0)
    if (pauseMs > limitMs) problems.add(`paused for ${Math.round(pauseMs)} ms`)
    return { cell: name, pauseMs, rounds, problems: [...problems].map(problem => `${name}, seed ${seed}: ${problem}`) }
  })
}

/** Repeats one use, and measures the longest time until a step succeeds. */
class Loop {
  readonly name: string
  readonly problems = new Set<string>()
  pauseMs = 0
  private step: Step = async () => {}
  private applied = 0
  /** Number of writes that were given up, and have not shown in a count. */
  private unknown = 0

  constructor (private readonly stage: Stage, private readonly cell: Cell, private readonly node: SimNode) {
    this.name = `${cell.place} ${cell.use}${cell.hasDeadline ? ' with deadline' : ''}`
  }

  async prepare (partner: SimNode): Promise<void> {
    const { stage, cell, node, problems } = this
    const fail = (why: unknown): void => { problems.add(String(why)) }
    this.step = await uses[cell.use]({ handle: await stage.open(node), partner: await stage.open(partner), name: this.name.replaceAll(' ', '-'), fail })
    this.count(await this.step({}))
  }

  async run (faultAt: number): Promise<void> {
    const { stage, cell } = this
    const endsAt = faultAt + (cell.use === 'holder' ? OBSERVED_MS.holder : OBSERVED_MS.usual)
    while (stage.now < endsAt) {
      // One step begins just before the fault, which then finds it at any point of its way.
      const untilLast = faultAt - stage.now - stage.world.random.next() * 10
      await stage.world.sleep(Math.min(untilLast > 0 ? untilLast : Infinity, stage.world.random.next() * 2 * THINK_MS))
      // A cron worker has nothing to do before the next whole second.
      const beganAt = cell.use === 'cron' ? Math.ceil(stage.now / 1_000) * 1_000 : stage.now
      while (await this.missesDeadline() && stage.now < endsAt + MAX_PAUSE_MS);
      this.pauseMs = Math.max(this.pauseMs, stage.now - beganAt)
    }
  }

  private async missesDeadline (): Promise<boolean> {
    const signal = this.cell.hasDeadline ? timeLimit(this.node.alive.clock, DEADLINE_MS) : undefined
    try {
      this.count(await this.step({ signal }))
    } catch (error) {
      if ((error as { outcome?: string }).outcome === 'unknown') this.unknown++
      if (signal?.aborted === true) return true
      this.problems.add(String(error))
    }
    return false
  }

  private count (applied: number | void): void {
    if (applied === undefined) return
    const extra = applied - this.applied - 1
    if (extra < 0 || extra > this.unknown) this.problems.add(`the count of its writes went from ${this.applied} to ${applied}`)
    else this.unknown -= extra
    this.applied = applied
  }
}

const ofStore = cells.filter(({ use }) => use !== 'apply')

/** The trials for one fault and seed, by the kind of group. A quiet group has one caller, because a second one would wake it. */
export const groups: Record<string, (fault: string, seed: number) => Trial[]> = {
  busy: (fault, seed) => [ofStore, cells.filter(({ use }) => use === 'apply')].map(cells => ({ seed, fault, cells })),
  quiet: (fault, seed) => cells.map((cell, i) => ({ seed: seed * 100 + i, fault, cells: [cell], isQuiet: true })),
  // A node that reaches only one other is no healthy part of a pool.
  pool: (fault, seed) => faults[fault].prepare === undefined ? [{ seed, fault, cells: ofStore, isPool: true }] : []
}

/** Keeps every nth cell, and other ones in each turn. The long test runs them all. */
export function share (trials: readonly Trial[], every: number, turn: number): Trial[] {
  return trials.map(trial => ({ ...trial, cells: trial.cells.filter(cell => (cells.indexOf(cell) + turn) % every === 0) }))
    .filter(trial => trial.cells.length > 0)
}

const RATES: readonly Rates[] = [{}, { up: 500, down: 8_000 }, { up: 1_000, down: 1_000 }, { up: 8_000, down: 500 }]

/** Returns the trials on a stage with sockets. The seed chooses the rates. */
export function withSockets (trials: readonly Trial[]): Trial[] {
  return trials.map(trial => ({ ...trial, rates: RATES[trial.seed % RATES.length] }))
}

export async function problemsOf (trials: readonly Trial[]): Promise<string[]> {
  const findings: Finding[] = []
  for (const trial of trials) findings.push(...await inMacrotask(() => runTrial(trial)))
  return findings.flatMap(({ problems }) => problems)
}
