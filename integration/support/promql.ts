/** Evaluates the part of Prometheus' query language that the shipped alert rules use. Throws for everything else. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../test/compatibility/old-version.js'

export const alertsFile = readFileSync(join(root, 'examples/monitoring/alerts.yml'), 'utf8')
export const alertRules = [...alertsFile.matchAll(/- alert: (\w+)\n +expr: (.+)\n(?: +#.*\n)*(?: +for: (\d+)([sm])\n)?/g)].map(match => {
  const [, name, expression, count = '0', unit] = match
  return { name, expression, forMs: Number(count) * (unit === 'm' ? 60_000 : 1_000) }
})

export type Labels = Readonly<Record<string, string>>
export interface Sample { readonly labels: Labels, readonly value: number }
/** The samples of one moment. The label `__name__` has the name of the metric. */
export type Scrape = readonly Sample[]

const COMPARISONS: Readonly<Record<string, (a: number, b: number) => boolean>> = {
  '==': (a, b) => a === b, '<': (a, b) => a < b, '>': (a, b) => a > b, '>=': (a, b) => a >= b
}

const labelsOf = (text = ''): Labels => Object.fromEntries([...text.matchAll(/(\w+)="([^"]*)"/g)].map(([, name, value]) => [name, value]))
const keyOf = ({ labels }: Sample): string => JSON.stringify(Object.entries(labels).sort())

/** Parses the text format of metrics, and adds the labels of the target. Like Prometheus, it renames a label that the target has too. */
export function parseMetrics (text: string, target: Labels): Sample[] {
  return [...text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/mg)].map(([, name, labels, value]) => {
    const own = Object.entries(labelsOf(labels)).map(([label, text]) => [label in target ? `exported_${label}` : label, text])
    return { labels: { __name__: name, ...Object.fromEntries(own) as Labels, ...target }, value: Number(value) }
  })
}

/** Returns each shipped rule whose expression has a result, with the labels of that. It does not wait `for`. */
export function firingAlerts (scrapes: readonly Scrape[]): string[] {
  return alertRules.flatMap(({ name, expression }) => evaluate(expression, scrapes).map(({ labels }) => {
    return [name, labels['exported_namespace'] ?? labels['namespace'], labels['pool'], labels['queue'], labels['cron_job'], labels['instance']].filter(Boolean).join(' ')
  }))
}

/** Returns the result at the last scrape. A range covers all scrapes, and `increase` does not extrapolate. */
export function evaluate (expression: string, scrapes: readonly Scrape[]): Sample[] {
  const of = (part: string): Sample[] => evaluate(part, scrapes)
  // From the operator that binds least.
  const forms: ReadonlyArray<[RegExp, (...parts: string[]) => Sample[]]> = [
    [/^(.+) or (.+)$/, (left, right) => [...of(left), ...of(right).filter(isAmong(of(left), false))]],
    [/^(.+) unless (.+)$/, (left, right) => of(left).filter(isAmong(of(right), false))],
    [/^(.+) and (.+)$/, (left, right) => of(left).filter(isAmong(of(right), true))],
    [/^(.+) (==|<|>|>=) (-?[\d.]+)$/, (left, operator, limit) => of(left).filter(({ value }) => COMPARISONS[operator](value, Number(limit)))],
    [/^(.+) - on \(([\w, ]+)\) group_right \(\) (.+)$/, (left, names, right) => {
      const ones = new Map(of(left).map(one => [keyOf(keep(one, names)), one.value]))
      return of(right).flatMap(sample => {
        const one = ones.get(keyOf(keep(sample, names)))
        return one === undefined ? [] : [{ labels: sample.labels, value: one - sample.value }]
      })
    }],
    [/^(min|max) by \(([\w, ]+)\) \((.+)\)$/, (name, names, inner) => aggregate(of(inner), names, name === 'min' ? Math.min : Math.max)],
    [/^max_over_time\((\w+)\[\d+m\]\)$/, name => highest(scrapes.flatMap(scrape => select(scrape, { __name__: name })))],
    [/^increase\((\w+)\[\d+m\]\)$/, name => increase(scrapes.flatMap(scrape => select(scrape, { __name__: name })))],
    [/^(\w+)(?:\{(\w+="[^"]*")\})?$/, (name, labels) => select(scrapes.at(-1) ?? [], { __name__: name, ...labelsOf(labels) })]
  ]
  for (const [form, run] of forms) {
    const found = form.exec(expression)
    if (found !== null) return run(...found.slice(1))
  }
  throw new SyntaxError(`Cannot evaluate "${expression}": add its form to integration/support/promql.ts`)
}

/** Returns a filter for the samples whose labels are among those of `others`, or with `wanted` false, for those whose labels are not. */
function isAmong (others: readonly Sample[], wanted: boolean): (sample: Sample) => boolean {
  const keys = new Set(others.map(keyOf))
  return sample => keys.has(keyOf(sample)) === wanted
}

function select (scrape: Scrape, wanted: Labels): Sample[] {
  return scrape.filter(({ labels }) => Object.entries(wanted).every(([name, value]) => labels[name] === value))
    .map(({ labels: { __name__: _name, ...labels }, value }) => ({ labels, value }))
}

/** Returns a sample with only the labels in a list such as `a, b`. */
function keep ({ labels, value }: Sample, names: string): Sample {
  return { labels: Object.fromEntries(Object.entries(labels).filter(([name]) => names.split(', ').includes(name))), value }
}

function aggregate (samples: readonly Sample[], names: string, combine: (...values: number[]) => number): Sample[] {
  const groups = new Map<string, Sample>()
  for (const sample of samples.map(each => keep(each, names))) {
    groups.set(keyOf(sample), { labels: sample.labels, value: combine(sample.value, (groups.get(keyOf(sample)) ?? sample).value) })
  }
  return [...groups.values()]
}

/** Returns the highest sample of each series. */
function highest (samples: readonly Sample[]): Sample[] {
  return [...new Map(samples.toSorted((a, b) => a.value - b.value).map(sample => [keyOf(sample), sample])).values()]
}

/** `samples`: oldest first. A counter that falls has started again at 0. */
function increase (samples: readonly Sample[]): Sample[] {
  const series = new Map<string, Sample & { last: number }>()
  for (const sample of samples) {
    const { value = 0, last = sample.value } = series.get(keyOf(sample)) ?? {}
    const gain = sample.value < last ? sample.value : sample.value - last
    series.set(keyOf(sample), { labels: sample.labels, value: value + gain, last: sample.value })
  }
  return [...series.values()].map(({ labels, value }) => ({ labels, value }))
}
