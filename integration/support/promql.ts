/** Evaluates the part of Prometheus' query language that the shipped alert rules use. Throws for everything else. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../test/compatibility/old-version.js'

export const alertsFile = readFileSync(join(root, 'examples/monitoring/alerts.yml'), 'utf8')
const RULE = /- (alert|record): (\S+)\n +expr: (?:\|\n((?: {10}.*\n)+)|(.+)\n)(?: +#.*\n)*(?: +for: (\d+)([sm])\n)?/g
export const rules = [...alertsFile.matchAll(RULE)].map(([, kind, name, block = '', line = '', count = '0', unit]) => {
  const expression = (block + line).replace(/\s+/g, ' ').trim()
  return { kind, name, expression, forMs: Number(count) * (unit === 'm' ? 60_000 : 1_000) }
})
export const alertRules = rules.filter(({ kind }) => kind === 'alert')

export type Labels = Readonly<Record<string, string>>
export interface Sample { readonly labels: Labels, readonly value: number }
/** The samples of one moment. The label `__name__` has the name of the metric. */
export type Scrape = readonly Sample[]
/** A scrape and the results of the recording rules, by the name of the metric. `at` is in ms. */
export interface Moment { readonly at: number, readonly series: ReadonlyMap<string, Scrape> }

/** A comparison returns undefined to drop the sample. */
const OPERATORS: Readonly<Record<string, (a: number, b: number) => number | undefined>> = {
  '==': (a, b) => a === b ? a : undefined,
  '<': (a, b) => a < b ? a : undefined,
  '>': (a, b) => a > b ? a : undefined,
  '>=': (a, b) => a >= b ? a : undefined,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b
}

const sumOfSteps = (step: (from: number, to: number) => number) => (values: number[]): number =>
  values.slice(1).reduce((sum, value, i) => sum + step(values[i], value), 0)

/** `increase` does not extrapolate. */
const FUNCTIONS: Readonly<Record<string, (values: number[]) => number>> = {
  min: values => Math.min(...values),
  max: values => Math.max(...values),
  max_over_time: values => Math.max(...values),
  last_over_time: values => values[values.length - 1],
  increase: sumOfSteps((from, to) => to < from ? to : to - from),
  resets: sumOfSteps((from, to) => Number(to < from)),
  changes: sumOfSteps((from, to) => Number(to !== from))
}

const labelsOf = (text = ''): Labels => Object.fromEntries([...text.matchAll(/(\w+)="([^"]*)"/g)].map(([, name, value]) => [name, value]))

/** Parses the text format of metrics, and adds the labels of the target. Like Prometheus, it renames a label that the target has too. */
export function parseMetrics (text: string, target: Labels): Sample[] {
  return [...text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/mg)].map(([, name, labels, value]) => {
    const own = Object.entries(labelsOf(labels)).map(([label, text]) => [label in target ? `exported_${label}` : label, text])
    return { labels: { __name__: name, ...Object.fromEntries(own) as Labels, ...target }, value: Number(value) }
  })
}

const recorded = new WeakMap<Scrape, Moment>()

/**
 * Returns each shipped rule whose expression has a result at the last scrape, with the labels of that. It does not wait `for`.
 * All earlier scrapes count as 6 minutes old: the long ranges cover them, and those that bridge an election do not.
 */
export function firingAlerts (scrapes: readonly Scrape[]): string[] {
  let history: Moment[] = []
  for (const scrape of scrapes) {
    history = history.map(({ series }) => ({ at: -360_000, series }))
    const moment = recorded.get(scrape) ?? record(history, 0, scrape)
    recorded.set(scrape, moment)
    history.push(moment)
  }
  return alertRules.flatMap(({ name, expression }) => evaluate(expression, history).map(({ labels }) => {
    return [name, labels['exported_namespace'] ?? labels['namespace'], labels['pool'], labels['queue'], labels['cron_job'], labels['instance']].filter(Boolean).join(' ')
  }))
}

/** Runs the recording rules on a scrape. */
export function record (history: readonly Moment[], at: number, scrape: Scrape): Moment {
  const series = new Map<string, Scrape>(groupBy(scrape, ({ labels }) => labels['__name__']))
  for (const { name, expression } of rules.filter(({ kind }) => kind === 'record')) {
    // A rule may read its own last result.
    series.set(name, history.at(-1)?.series.get(name) ?? [])
    const result = evaluate(expression, [...history, { at, series }])
    series.set(name, result.map(({ labels, value }) => ({ labels: { ...labels, __name__: name }, value })))
  }
  return { at, series }
}

/** Returns the result at the last moment. The series `ALERTS` is always empty. */
export function evaluate (expression: string, history: readonly Moment[]): Sample[] {
  const of = (part: string): Sample[] => evaluate(part.trim(), history)
  const ago = (minutes: number): number => (history.at(-1)?.at ?? 0) - minutes * 60_000
  const until = (offset = '0'): Moment[] => history.filter(({ at }) => at <= ago(Number(offset)))
  const withNumber = (left: string, operator: string, number: string): Sample[] => of(left).flatMap(({ labels, value }) => {
    const result = OPERATORS[operator](value, Number(number))
    return result === undefined ? [] : { labels, value: result }
  })
  // From the operator that binds least.
  const forms: ReadonlyArray<[RegExp, (...parts: string[]) => Sample[]]> = [
    [/^(.+) or (.+)$/d, (left, right) => {
      const first = of(left)
      return [...first, ...of(right).filter(isAmong(first, false))]
    }],
    [/^(.+) (and|unless) (?:(on|ignoring) \((_+)\) )?(.+)$/d, (left, operator, how, names, right) => {
      const first = of(left)
      return first.length === 0 ? [] : first.filter(isAmong(of(right), operator === 'and', names, how === 'on'))
    }],
    [/^(.+) (==|<|>|>=) (-?[\d.]+)$/d, withNumber],
    [/^(.+) > (.+)$/d, (left, right) => {
      const others = groupBy(of(right), other => keyOf(other))
      return of(left).filter(one => others.get(keyOf(one))?.some(({ value }) => one.value > value))
    }],
    [/^(.+) \+ time\(\)$/d, left => of(left).map(({ labels, value }) => ({ labels, value: value + ago(0) / 1_000 }))],
    [/^(.+) - ignoring \((_+)\) group_right \(\) (.+)$/d, (left, names, right) => {
      const ones = groupBy(of(left), one => keyOf(one, names))
      return of(right).flatMap(each => ones.get(keyOf(each, names))?.map(one => ({ ...each, value: one.value - each.value })) ?? [])
    }],
    [/^(.+) ([-*]) (\d+)$/d, withNumber],
    [/^\((_+)\)$/d, of],
    [/^(min|max) without \((_+)\) \((_+)\)$/d, (name, names, inner) => aggregate(of(inner), name, names)],
    [/^timestamp\((_+)\)$/d, inner => of(inner).map(({ labels }) => ({ labels, value: ago(0) / 1_000 }))],
    [/^label_replace\((_+)\)$/d, inner => {
      const [, selector, to, from, pattern] = /^(.+), "(\w+)", "\$1", "(\w+)", "(.+)"$/.exec(inner) ?? refuse(expression)
      return of(selector).map(({ labels, value }) => ({ labels: { ...labels, [to]: labels[from].replace(new RegExp(pattern), '$1') }, value }))
    }],
    [/^(\w+)\((_+)\)$/d, (name, inner) => {
      const [, selector, range, offset = '0'] = /^(.+)\[(\d+)m\](?: offset (\d+)m)?$/.exec(inner) ?? refuse(expression)
      return aggregate(select(until(offset).filter(({ at }) => at > ago(Number(offset) + Number(range))), selector), name)
    }],
    [/^(\S+)(?: offset (\d+)m)?$/d, (selector, offset) => select(until(offset).slice(-1), selector)]
  ]
  const outline = outlineOf(expression)
  for (const [form, run] of forms) {
    const spans: Array<[number, number] | undefined> | undefined = form.exec(outline)?.indices
    if (spans !== undefined) return run(...spans.slice(1).map(span => span === undefined ? '' : expression.slice(...span)))
  }
  return refuse(expression)
}

function refuse (expression: string): never {
  throw new SyntaxError(`Cannot evaluate "${expression}": add its form to integration/support/promql.ts`)
}

/** Replaces each character between brackets with `_`, so that a pattern sees only the outermost operators. */
function outlineOf (expression: string): string {
  let depth = 0
  return expression.replace(/./g, character => {
    if (')}'.includes(character)) depth--
    const shown = depth > 0 ? '_' : character
    if ('({'.includes(character)) depth++
    return shown
  })
}

function select (moments: readonly Moment[], selector: string): Sample[] {
  const [, metric, inner = ''] = /^([\w:]*)(?:\{((?:\w+=~?"[^"]*"(?:, )?)+)\})?$/.exec(selector) ?? refuse(selector)
  const matchers = [...inner.matchAll(/(\w+)=~?"([^"]*)"/g)].map(([, name, value]) => ({ name, pattern: new RegExp(`^(?:${value})$`) }))
  return moments.flatMap(({ series }) => (metric === '' ? [...series.values()].flat() : series.get(metric) ?? [])
    .filter(({ labels }) => matchers.every(({ name, pattern }) => pattern.test(labels[name] ?? ''))))
}

const lists: Record<string, Set<string> | undefined> = {}

/** Returns the labels of a sample without those in a list such as `a, b`, or with `only`, just those. */
function labelsFor ({ labels }: Sample, names = '', only = false): Array<[string, string]> {
  const list = lists[names] ??= new Set(names.trim().split(', '))
  return Object.entries(labels).filter(label => label[0] !== '__name__' && list.has(label[0]) === only)
}

const keyOf = (sample: Sample, names?: string, only?: boolean): string =>
  labelsFor(sample, names, only).map(([name, value]) => `${name}=${value}`).sort().join('\n')

/** Returns a filter for the samples whose labels are among those of `others`, or with `wanted` false, for those whose labels are not. */
function isAmong (others: Scrape, wanted: boolean, names?: string, only?: boolean): (sample: Sample) => boolean {
  const keys = new Set(others.map(other => keyOf(other, names, only)))
  return sample => keys.has(keyOf(sample, names, only)) === wanted
}

function aggregate (samples: Scrape, name: string, without?: string): Sample[] {
  const combine = FUNCTIONS[name] ?? refuse(name)
  return [...groupBy(samples, sample => keyOf(sample, without)).values()].map(group => {
    return { labels: Object.fromEntries(labelsFor(group[0], without)), value: combine(group.map(({ value }) => value)) }
  })
}

function groupBy (samples: Scrape, groupOf: (sample: Sample) => string): Map<string, Sample[]> {
  const groups = new Map<string, Sample[]>()
  for (const sample of samples) {
    const key = groupOf(sample)
    const group = groups.get(key) ?? []
    group.push(sample)
    groups.set(key, group)
  }
  return groups
}
