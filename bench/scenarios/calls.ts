/** Counts the work that one call from a follower causes on three members. Counts show gains that the noise of times would hide. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Child } from '../../test/support/child.js'
import { programPath } from '../../test/support/program.js'
import { figure, table } from '../../test/support/table.js'
import { programsForBaseline } from '../support/baseline.js'
import { median } from '../support/measure.js'
import { secretsFor } from '../support/secrets.js'
import type { BenchOptions } from '../support/options.js'
import type { Call, MeteredMethods, Work } from '../systems/metered-process.js'

const PROGRAM = 'bench/systems/metered-process.js'
const CALLS: readonly Call[] = ['write', 'read', 'lock', 'job']
const COUNTED_CALLS = 300
/** The systems take short turns, so that a change in the machine's speed hits both. */
const TIMED = { turns: 10, calls: 30 }
const DELAYS = ['watch', 'hand-over', 'read after write'] as const
/** Pause before each measured delay, so that the follower waits, and no earlier message brings it the news. */
const QUIET_MS = 30

type DelayKind = typeof DELAYS[number]
type Cost = Work & { ms: number }
interface GroupOptions { readonly countsFunctions: boolean, readonly encryptionKey: string | undefined }
export interface CallCost extends Cost { readonly call: Call, readonly system: string }

class MeteredGroup {
  readonly #members: Array<Child<MeteredMethods>>
  #leader = 0
  #follower = 0

  constructor (readonly system: string, script: string) { this.#members = ['a', 'b', 'c'].map(name => new Child({ name, script })) }

  async start (directory: string, { countsFunctions, encryptionKey }: GroupOptions): Promise<void> {
    const bootstrap: string[] = []
    for (const member of this.#members) {
      bootstrap.push(await member.call('start', { dataDir: join(directory, this.system, member.name), bootstrap, countsFunctions }))
    }
    const leads = await Promise.all(this.#members.map(async member => await member.call('join', encryptionKey)))
    this.#leader = leads.indexOf(true)
    this.#follower = leads.indexOf(false)
  }

  /** Returns the average cost of a call, summed over the members. */
  async measure (call: Call, times: number, countsResources = false): Promise<Cost> {
    const totals = async (): Promise<Work[]> => await Promise.all(this.#members.map(async member => await member.call('work', undefined)))
    for (const member of this.#members) await member.call('countResources', countsResources)
    const [before, began] = [await totals(), performance.now()]
    await this.#members[this.#follower].call('run', { call, times })
    const [ms, after] = [(performance.now() - began) / times, await totals()]
    const perCall = (name: keyof Work): number => after.reduce((sum, work, i) => sum + work[name] - before[i][name], 0) / times
    return { ms, ...Object.fromEntries(Object.keys(after[0]).map(name => [name, perCall(name as keyof Work)])) as Work }
  }

  /** Returns the ms from the start of a change on the leader until the follower has seen it. */
  async delay (kind: DelayKind): Promise<number> {
    const [leader, follower] = [this.#members[this.#leader], this.#members[this.#follower]]
    if (kind === 'hand-over') await leader.call('hold', undefined)
    if (kind === 'watch') await follower.call('watch', undefined)
    const waiting = kind === 'read after write' ? undefined : follower.call(kind === 'watch' ? 'hear' : 'hold', undefined)
    await sleep(QUIET_MS)
    const began = performance.now()
    await (kind === 'hand-over' ? leader.call('release', undefined) : leader.call('run', { call: 'write', times: 1 }))
    await (waiting ?? follower.call('run', { call: 'read', times: 1 }))
    const ms = performance.now() - began
    if (kind === 'hand-over') await follower.call('release', undefined)
    return ms
  }

  async kill (): Promise<void> { await Promise.all(this.#members.map(async member => await member.kill())) }
}

async function withGroups (scripts: Record<string, string>, options: GroupOptions, use: (groups: MeteredGroup[]) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'raftmesh-calls-'))
  const groups = Object.entries(scripts).map(([system, script]) => new MeteredGroup(system, script))
  try {
    await Promise.all(groups.map(async group => { await group.start(directory, options) }))
    await use(groups)
  } finally {
    await Promise.all(groups.map(async group => { await group.kill() }))
    await rm(directory, { recursive: true, force: true })
  }
}

export async function measureCalls ({ baseline, key, loads, rounds }: BenchOptions, say: (text: string) => void): Promise<CallCost[]> {
  await using other = baseline === undefined ? undefined : await programsForBaseline(baseline)
  await using secrets = await secretsFor({ key })
  const encryptionKey = secrets?.encryptionKey
  const scripts = { raftmesh: programPath(PROGRAM), ...other && { baseline: join(other.root, PROGRAM) } }
  const calls = CALLS.filter(call => loads.test(call))
  const costs = new Map<string, CallCost>()
  await withGroups(scripts, { countsFunctions: true, encryptionKey }, async groups => {
    for (const call of calls) {
      for (const group of groups) {
        const { timers, promises } = await group.measure(call, COUNTED_CALLS, true)
        const cost = { ...await group.measure(call, COUNTED_CALLS), call, system: group.system, timers, promises, cpuMs: 0, ms: 0 }
        costs.set(`${call} ${group.system}`, cost)
        say(`${call}, ${group.system}: ${figure(cost.functions)} functions`)
      }
    }
  })
  await withGroups(scripts, { countsFunctions: false, encryptionKey }, async groups => {
    const turns = TIMED.turns * rounds
    for (const call of calls) {
      say(`timing ${turns * TIMED.calls} times a ${call}`)
      for (let turn = 0; turn < turns; turn++) {
        for (const group of groups.reverse()) {
          const [cost, { cpuMs, ms }] = [costs.get(`${call} ${group.system}`) as CallCost, await group.measure(call, TIMED.calls)]
          cost.cpuMs += cpuMs / turns
          cost.ms += ms / turns
        }
      }
    }
    for (const kind of DELAYS.filter(name => loads.test(name))) {
      const delays = groups.map((): number[] => [])
      for (let turn = 0; turn < turns; turn++) for (const [i, group] of groups.entries()) delays[i].push(await group.delay(kind))
      say(`median delay on a follower, ${kind}: ${groups.map(({ system }, i) => `${system} ${figure(median(delays[i], ms => ms))} ms`).join(', ')}`)
    }
  })
  return [...costs.values()]
}

export function callsTable (costs: readonly CallCost[]): string {
  const columns: Record<keyof Cost, string> = {
    functions: 'functions', ownFunctions: 'in src/', messages: 'Raft messages', systemCalls: 'reads and writes', timers: 'timers',
    promises: 'promises', cpuMs: 'cold CPU ms', ms: 'cold ms'
  }
  const rows = costs.map(cost => [cost.call, cost.system, ...Object.keys(columns).map(name => figure(cost[name as keyof Cost]))])
  return table(['call', 'system', ...Object.values(columns)], rows)
}
