/** Evaluates the part of Prometheus' query language that the shipped alert rules use. Throws for everything else. */

export type Labels = Readonly<Record<string, string>>
export interface Sample { readonly labels: Labels, readonly value: number }
/** The samples of one moment. The label `__name__` has the name of the metric. */
export type Scrape = readonly Sample[]

const COMPARISONS: Readonly<Record<string, (a: number, b: number) => boolean>> = {
  '==': (a, b) => a === b, '<': (a, b) => a < b, '>': (a, b) => a > b
}

const labelsOf = (text = ''): Labels => Object.fromEntries([...text.matchAll(/(\w+)="([^"]*)"/g)].map(([, name, value]) => [name, value]))
const keyOf = ({ labels }: Sample): string => JSON.stringify(Object.entries(labels).sort())

/** Parses the text format of metrics, and adds the labels of the target. */
export function parseMetrics (text: string, target: Labels): Sample[] {
  return [...text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/mg)].map(([, name, labels, value]) => {
    return { labels: { __name__: name, ...labelsOf(labels), ...target }, value: Number(value) }
  })
}

/** Returns the result at the last scrape. A range covers all scrapes, and `increase` does not extrapolate. */
export function evaluate (expression: string, scrapes: readonly Scrape[]): Sample[] {
  const of = (part: string): Sample[] => evaluate(part, scrapes)
  // From the operator that binds least.
  const forms: ReadonlyArray<[RegExp, (...parts: string[]) => Sample[]]> = [
    [/^(.+) and (.+)$/, (left, right) => of(left).filter(sample => of(right).map(keyOf).includes(keyOf(sample)))],
    [/^(.+) (==|<|>) (-?[\d.]+)$/, (left, operator, limit) => of(left).filter(({ value }) => COMPARISONS[operator](value, Number(limit)))],
    [/^(.+) - on \((\w+)\) group_right \(\) (.+)$/, (left, label, right) => of(right).flatMap(({ labels, value }) => {
      return of(left).filter(one => one.labels[label] === labels[label]).map(one => ({ labels, value: one.value - value }))
    })],
    [/^(min|max) by \((\w+)\) \((.+)\)$/, (name, label, inner) => aggregate(of(inner), label, name === 'min' ? Math.min : Math.max)],
    [/^increase\((\w+)\[\d+m\]\)$/, name => increase(scrapes.flatMap(scrape => select(scrape, { __name__: name })))],
    [/^(\w+)(?:\{(\w+="[^"]*")\})?$/, (name, labels) => select(scrapes.at(-1) ?? [], { __name__: name, ...labelsOf(labels) })]
  ]
  for (const [form, run] of forms) {
    const found = form.exec(expression)
    if (found !== null) return run(...found.slice(1))
  }
  throw new SyntaxError(`Cannot evaluate "${expression}": add its form to integration/support/promql.ts`)
}

function select (scrape: Scrape, wanted: Labels): Sample[] {
  return scrape.filter(({ labels }) => Object.entries(wanted).every(([name, value]) => labels[name] === value))
    .map(({ labels: { __name__: _name, ...labels }, value }) => ({ labels, value }))
}

function aggregate (samples: readonly Sample[], label: string, combine: (...values: number[]) => number): Sample[] {
  return [...new Set(samples.map(({ labels }) => labels[label]))].map(key => {
    return { labels: { [label]: key }, value: combine(...samples.filter(({ labels }) => labels[label] === key).map(({ value }) => value)) }
  })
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
