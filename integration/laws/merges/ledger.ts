import type { Cluster, LogEvent } from '../../../src/index.js'
import type { World } from '../support/world.js'

/** Time that a few messages take, in ms. */
const MESSAGES_MS = 100

export const RULES = ['keep-both', 'winner', 'last-writer', 'function'] as const
/** The option `onSplit`. The function joins the two values. */
export type Rule = typeof RULES[number] | undefined

/** A value that a group has acknowledged. */
export interface Entry {
  readonly value: string
  /** Number of writes since its creation, including that one. */
  readonly writes: number
}

/** One of the two groups, with the writes that it has acknowledged. */
export class Side {
  readonly keys = new Map<string, Entry>()
  readonly configs = new Map<string, string>()
  /** The time at which each key with a name of its own expires. */
  readonly ends = new Map<string, number>()
  hasTrimmed = false
  readonly appended: string[] = []
  readonly items: string[] = []
  readonly events: string[] = []
  /** The data of each job, by its name. */
  readonly jobs = new Map<string, string>()

  constructor (readonly cluster: Cluster, readonly dial: () => Promise<unknown>) {}

  wrote (key: string, value: string): void { this.keys.set(key, { value, writes: 1 + (this.keys.get(key)?.writes ?? 0) }) }
}

export interface Ledger { readonly sides: readonly Side[], readonly rule: Rule, serial: number }

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

/** Returns whether each group has counted something in a key. A first write cannot be told from a seed. */
const haveCounted = (entries: readonly Entry[]): boolean =>
  entries.length === 2 && entries.every(({ value, writes }) => writes > 1 && /^-?\d+$/.test(value))

const valuesOf = <T>(sides: readonly Side[], table: (side: Side) => Map<string, T>): Array<[string, T[]]> =>
  [...new Set(sides.flatMap(side => [...table(side).keys()]))].map(key => [key, sides.flatMap(side => table(side).get(key) ?? [])])

/** Returns whether the program has written anything that one state cannot hold. */
export function hasConflict ({ sides }: Ledger): boolean {
  return valuesOf(sides, side => side.keys).some(([, entries]) => haveCounted(entries) || new Set(entries.map(({ value }) => value)).size > 1) ||
    valuesOf(sides, side => side.configs).some(([, values]) => new Set(values).size > 1) ||
    sides.every(({ appended }) => appended.length > 0)
}

/** Checks that a group has all that these sides have acknowledged, or shows it in its quarantine, or has dropped it as `onSplit` says. */
export async function checkWrites (world: World, cluster: Cluster, sides: readonly Side[], rule: Rule): Promise<void> {
  const quarantine = (await Array.fromAsync(cluster.rows({ prefix: '\0merged/' }))).map(({ key, value }) => ({ key: text(key), value: text(value) }))
  const isSetAside = (name: string): boolean => quarantine.some(({ key }) => key.endsWith(name))
  const isSettled = (name: string, found: string | undefined, values: readonly string[]): boolean => found !== undefined && (
    rule === 'function' ? found !== values[0] && found !== values[1]
      : values.includes(found) && (isSetAside(name) || rule === 'winner' || rule === 'last-writer'))
  const checkValue = (name: string, found: string | undefined, values: readonly string[], isTwo = new Set(values).size > 1): void => {
    world.check('nothing vanishes', isTwo ? isSettled(name, found, values) : found === values[0] && !isSetAside(name),
      `${name} is ${String(found)} after the groups have written ${values.join(' and ')}, and is ${isSetAside(name) ? '' : 'not '}in quarantine`)
  }

  for (const [key, entries] of valuesOf(sides, side => side.keys)) {
    checkValue(key, await cluster.getText(key), entries.map(({ value }) => value), haveCounted(entries) || undefined)
    const [{ ttl }] = (await cluster.scan({ key, ttls: true })).rows
    world.check('time', (ttl !== undefined) === key.startsWith('expiring'), `${key} has the ttl ${String(ttl)}`)
  }
  for (const [key, values] of valuesOf(sides, side => side.configs)) {
    const entry = await cluster.config('project').get(key)
    const found = entry === undefined ? undefined : text(entry.value)
    // Its older versions go to quarantine in any case.
    world.check('nothing vanishes', found !== undefined && values.includes(found) &&
      (new Set(values).size === 1 || isSetAside(key) || (rule !== undefined && rule !== 'keep-both')), `the configuration ${key} is ${String(found)}`)
  }
  for (const [name, values] of valuesOf(sides, side => side.jobs)) {
    const job = await cluster.cron.get(name)
    world.check('nothing vanishes', job !== undefined && values.includes(text(job.data)) &&
      (new Set(values).size === 1 || isSetAside(name) || (rule !== undefined && rule !== 'keep-both')), `the job ${name} is lost`)
  }

  const checkList = (what: string, found: readonly Uint8Array[], list: (side: Side) => readonly string[], isOrdered: boolean): void => {
    const values = found.map(text)
    world.check('nothing vanishes', values.toSorted().join() === sides.flatMap(list).toSorted().join(),
      `there are ${values.length} ${what}, which are not the ${sides.flatMap(list).length} that were acknowledged`)
    for (const own of isOrdered ? sides.map(list) : []) {
      world.check('order', values.filter(value => own.includes(value)).join() === own.join(), `the ${what} of a group have changed their order`)
    }
  }
  checkList('appended keys', (await Array.fromAsync(cluster.rows({ prefix: 'appended/' }))).map(({ value }) => value), side => side.appended, true)
  const events: LogEvent[] = []
  for (let count = -1; count < events.length;) {
    count = events.length
    events.push(...await cluster.eventLog('log').read({ after: events.at(-1)?.index, limit: 7 }))
  }
  checkList('events', events.map(({ value }) => value), side => side.events, true)
  for (const [key, endsAt] of sides.flatMap(({ ends }) => [...ends])) {
    const [{ ttl = Infinity }] = (await cluster.scan({ key, ttls: true })).rows
    world.check('time', Math.abs(Date.now() + ttl - endsAt) <= MESSAGES_MS, `${key} ends ${Date.now() + ttl - endsAt} ms after its time`)
  }
  const isWhole = await cluster.eventLog('short').read({ after: 0 }).then(() => true, (error: unknown) => {
    if (error instanceof world.raftmesh.CompactedError) return false
    throw error
  })
  world.check('whole', isWhole !== sides.some(({ hasTrimmed }) => hasTrimmed), `a replay of a log ${isWhole ? 'succeeds after' : 'fails without'} a trim`)
  const items = await Promise.all((['ready', 'taken', 'delayed'] as const).map(async state => await cluster.queue('queue').list(state, { limit: 1_000 })))
  checkList('items', items.flat().map(({ value }) => value), side => side.items, false)
}
