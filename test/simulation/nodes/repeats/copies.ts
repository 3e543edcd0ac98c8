import { QuotaExceededError } from '../../../../src/errors.js'
import { hasHint } from '../../../../src/wire/index.js'
import type { SimNode } from '../sim-node.js'
import type { Answer, World } from '../world.js'
import type { Random } from '../../random.js'
import type { Propose, RequestBody } from '../../../../src/wire/index.js'

export const CASES = [
  'a write is done', 'a write is refused', 'an outcome is unknown', 'a copy is lost', 'a response is lost', 'a copy is overtaken',
  'a repeat meets an open copy', 'a repeat gets the recorded result', 'another leader has the result', 'an own machine has the result',
  'a repeat follows a restart', 'a repeat follows a snapshot', 'the ids are forgotten', 'the result is forgotten',
  'a repeat has lost its right', 'a repeat exceeds the quota', 'a repeat is refused in part', 'two hops refuse parts',
  'copies are refused in different parts', 'a write is open during a recovery'
] as const

export type Case = typeof CASES[number]
/** How often runs have met each case. */
export type Reached = Map<Case, number>

/** The history of an id, from the arrival of its first copy. */
interface Trail {
  readonly lives: ReadonlyArray<SimNode['life']>
  readonly snapshots: readonly number[]
  /** The number of copies that leaders serve now. */
  open: number
  /** The leader that has answered first. */
  doneBy?: SimNode
}

const LOST = 0.04
const LATE = 0.08
const SLOW = 0.08
const UNANSWERED = 0.15
const DELAY_MS = 60

/** Loses and delays the copies of writes and their responses, and counts what the copies meet. */
export class Copies {
  /** A sender that gets no response for now, so that it keeps repeating a write. */
  deaf: SimNode | undefined
  private readonly trails = new Map<string, Trail>()
  private readonly random: Random

  constructor (private readonly world: World, private readonly count: (met: Case) => void) { this.random = world.random.fork() }

  /** Returns the response to a write, or undefined if its sender gets none. */
  async carry (from: SimNode, to: SimNode, body: RequestBody, serve: () => Promise<Answer | undefined>): Promise<Answer | undefined> {
    const { random, world } = this
    const strikes = (chance: number): boolean => !world.mesh.healed && random.chance(chance)
    const arrive = async (): Promise<Answer | undefined> => await this.observe(to, body, serve)
    if (strikes(LOST)) {
      this.count('a copy is lost')
    } else if (strikes(LATE)) {
      this.count('a copy is overtaken')
      to.alive.after(random.exponential(DELAY_MS), () => { void Promise.allSettled([arrive()]) })
    } else if (strikes(UNANSWERED) || from === this.deaf) {
      this.count('a response is lost')
      void Promise.allSettled([arrive()])
      await to.alive.sleep(random.pick([0, random.exponential(DELAY_MS)]))
    } else {
      if (strikes(SLOW)) await to.alive.sleep(random.exponential(DELAY_MS))
      return await arrive()
    }
    return undefined
  }

  private async observe (to: SimNode, body: RequestBody, serve: () => Promise<Answer | undefined>): Promise<Answer | undefined> {
    const propose = body.propose as Propose
    if (propose.once === undefined) return await serve()
    const { id } = propose.once
    const { nodes } = this.world
    const trail = this.trails.get(id) ?? { lives: nodes.map(({ life }) => life), snapshots: nodes.map(snapshotsOf), open: 0 }
    this.trails.set(id, trail)
    const leads = to.hosts.get(body.namespace)?.leading === true
    if (leads && trail.open++ > 0) this.count('a repeat meets an open copy')
    if (leads && trail.lives[to.index] !== to.life) this.count('a repeat follows a restart')
    if (leads && trail.snapshots[to.index] < snapshotsOf(to)) this.count('a repeat follows a snapshot')
    try {
      const answer = await serve()
      this.world.trace(`${to.name} answers ${id} with index ${answer?.proposed?.index}`)
      if (leads && answer?.proposed !== undefined) this.answered(to, trail, propose, answer.proposed)
      return answer
    } catch (error) {
      this.world.trace(`${to.name} answers ${id} with ${String(error)}`)
      this.failed(trail, error as Error)
      if (leads && error instanceof QuotaExceededError) trail.doneBy ??= to
      throw error
    } finally {
      if (leads) trail.open--
    }
  }

  private answered (to: SimNode, trail: Trail, { once, kv }: Propose, { index, refused, isRecorded }: NonNullable<Answer['proposed']>): void {
    const leftOut = once?.leftOut ?? []
    const forbidden = refused.filter(({ failure }) => failure?.name === 'NotAuthorizedError').map(({ position }) => position)
    if (index > 0) trail.doneBy ??= to
    if (isRecorded !== true) {
      if (leftOut.length > 0 && refused.length > 0) this.count('two hops refuse parts')
      return
    }
    this.count('a repeat gets the recorded result')
    if (trail.doneBy !== to) this.count('another leader has the result')
    if (!kv) this.count('an own machine has the result')
    if (forbidden.length > 0) this.count('a repeat is refused in part')
    if (refused.length > forbidden.length) this.count('a repeat exceeds the quota')
    if (leftOut.some(({ position }) => !forbidden.includes(position))) this.count('copies are refused in different parts')
  }

  private failed ({ doneBy }: Trail, error: Error): void {
    if (hasHint(error, 'no-id')) this.count('the ids are forgotten')
    if (hasHint(error, 'no-result')) this.count('the result is forgotten')
    if (doneBy !== undefined && error.name === 'NotAuthorizedError') this.count('a repeat has lost its right')
  }
}

const snapshotsOf = ({ hosts }: SimNode): number => [...hosts.values()][0]?.group?.stats().snapshotsInstalled ?? 0
