/** Draws a run as one SVG page. */
import { percentile } from '../../../test/support/table.js'
import { SHOP_KINDS } from './plan.js'
import type { Request, Span, Timeline, Usage } from './timeline.js'

const [WIDTH, LEFT, RIGHT] = [1_100, 190, 20]
const [ROW, CHART, BUCKETS] = [15, 70, 220]
const COLORS = { blue: '#3572b0', red: '#c0392b', amber: '#d98b1a', grey: '#8a929b', light: '#e4e7ea' }

const escape = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;')
const round = (value: number): number => Math.round(value * 10) / 10

interface Series { readonly name: string, readonly color: string, readonly values: ReadonlyArray<number | undefined> }

/** Rows and charts, one below the other, with the same axis of time. */
class Sheet {
  readonly #parts: string[] = []
  #y = 10

  constructor (private readonly from: number, private readonly to: number) {}

  line (text: string, attributes = ''): void { this.#text(10, this.#y += 18, text, attributes) }

  axis (): void {
    const minutes = (this.to - this.from) / 60_000
    const step = [0.5, 1, 2, 5, 10, 30, 60].find(each => minutes / each < 16) ?? 600
    this.#y += 26
    for (let minute = 0; minute <= minutes; minute += step) this.#text(this.#x(this.from + minute * 60_000), this.#y, `${minute} min`, 'text-anchor="middle"')
    this.#y += 6
  }

  row (title: string, bars: ReadonlyArray<Pick<Span, 'from' | 'to'> & { color: string }>): void {
    this.#text(LEFT - 8, this.#y + ROW - 4, title, 'text-anchor="end"')
    this.#parts.push(`<path d="M${LEFT} ${this.#y + ROW / 2}H${WIDTH - RIGHT}" stroke="${COLORS.light}"/>`)
    for (const { from, to, color } of bars) {
      this.#parts.push(`<rect x="${this.#x(from)}" y="${this.#y + 2}" width="${round(Math.max(2, this.#x(to) - this.#x(from)))}" height="${ROW - 4}" fill="${color}"/>`)
    }
    this.#y += ROW
  }

  /** Returns a figure for each stretch of time that has items. */
  figures<T extends { at: number }> (items: readonly T[], figureOf: (items: T[]) => number): Array<number | undefined> {
    const buckets = Array.from({ length: BUCKETS }, (): T[] => [])
    for (const item of items) buckets[Math.floor((item.at - this.from) / (this.to - this.from) * BUCKETS)]?.push(item)
    return buckets.map(bucket => bucket.length === 0 ? undefined : figureOf(bucket))
  }

  chart (title: string, series: readonly Series[], isLogarithmic = false): void {
    const [top, bottom] = [this.#y + 14, this.#y + 14 + CHART]
    const highest = Math.max(1, ...series.flatMap(({ values }) => values.map(value => value ?? 0)))
    const most = isLogarithmic ? 10 ** Math.ceil(Math.log10(highest + 1)) : Math.ceil(highest)
    const y = (value: number): number => round(bottom - CHART * (isLogarithmic ? Math.log10(Math.max(1, value)) / Math.log10(most) : value / most))
    for (const mark of isLogarithmic ? Array.from({ length: Math.log10(most) + 1 }, (_, i) => 10 ** i) : [0, most]) {
      this.#parts.push(`<path d="M${LEFT} ${y(mark)}H${WIDTH - RIGHT}" stroke="${COLORS.light}"/>`)
      this.#text(LEFT - 8, y(mark) + 4, mark.toLocaleString('en'), `text-anchor="end" fill="${COLORS.grey}"`)
    }
    this.#text(10, top + 14, title, 'font-weight="bold"')
    series.forEach(({ name, color, values }, row) => {
      this.#text(10, top + 30 + 14 * row, name, `fill="${color}"`)
      const points = values.flatMap((value, i) => value === undefined ? [] : [`${round(LEFT + (i + 0.5) * (WIDTH - LEFT - RIGHT) / BUCKETS)},${y(value)}`])
      this.#parts.push(`<polyline points="${points.join(' ')}" fill="none" stroke="${color}"/>`)
    })
    this.#y = bottom + 6
  }

  toString (): string {
    const size = `width="${WIDTH}" height="${this.#y + 14}"`
    return `<svg xmlns="http://www.w3.org/2000/svg" ${size} font-family="sans-serif" font-size="11">\n<rect ${size} fill="white"/>\n${this.#parts.join('\n')}\n</svg>\n`
  }

  #x (at: number): number { return round(LEFT + (Math.min(at, this.to) - this.from) / (this.to - this.from) * (WIDTH - LEFT - RIGHT)) }

  #text (x: number, y: number, text: string, attributes: string): void { this.#parts.push(`<text x="${x}" y="${y}" ${attributes}>${escape(text)}</text>`) }
}

export function drawPage ({ began, faults, alerts, requests, usage, violations }: Timeline, title: string): string {
  const sheet = new Sheet(began, Date.now())
  const done = requests.filter(({ outcome }) => outcome === 'ok')
  sheet.line(`${title}: ${done.length.toLocaleString('en')} orders of customers, ${faults.length} faults, ${violations.length} violations`, 'font-size="15" font-weight="bold"')
  for (const { text } of violations.slice(0, 10)) sheet.line(text.split('\n', 1)[0].slice(0, 180), `fill="${COLORS.red}"`)
  sheet.line('Blue: load or a deploy. Amber: a failure. Grey: until the whole shop serves again. Red: an alert fires.', `fill="${COLORS.grey}"`)
  sheet.axis()
  for (const kind of SHOP_KINDS) {
    const bars = faults.filter(fault => fault.title === kind).flatMap(({ from, to, servedAt, isFailure }) => {
      return [{ from: to, to: servedAt, color: COLORS.grey }, { from, to, color: isFailure ? COLORS.amber : COLORS.blue }]
    })
    if (bars.length > 0) sheet.row(kind, bars)
  }
  for (const name of new Set(alerts.map(alert => alert.title))) {
    sheet.row(name, alerts.filter(alert => alert.title === name).map(alert => ({ ...alert, color: COLORS.red })))
  }
  if (violations.length > 0) sheet.row('violations', violations.map(({ at }) => ({ from: at, to: at, color: COLORS.red })))

  const quantile = (share: number) => (bucket: Request[]): number => percentile(bucket.map(({ ms }) => ms).sort((a, b) => a - b), share)
  sheet.chart('An order, in ms', [
    { name: 'slowest', color: COLORS.amber, values: sheet.figures(done, quantile(1)) },
    { name: 'median', color: COLORS.blue, values: sheet.figures(done, quantile(0.5)) }
  ], true)
  sheet.chart('Errors, in %', ([['refused', COLORS.amber], ['unknown', COLORS.red]] as const).map(([name, color]) => {
    return { name, color, values: sheet.figures(requests, bucket => 100 * bucket.filter(({ outcome }) => outcome === name).length / bucket.length) }
  }))
  for (const [name, what, unit] of [['Memory, in MB', 'memory', 1e6], ['Descriptors', 'descriptors', 1], ['Disk, in MB', 'disk', 1e6]] as const) {
    const of = (pick: (...values: number[]) => number) => (bucket: Usage[]): number => pick(...bucket.map(sample => sample[what])) / unit
    sheet.chart(name, [
      { name: 'largest replica', color: COLORS.amber, values: sheet.figures(usage, of(Math.max)) },
      { name: 'smallest', color: COLORS.blue, values: sheet.figures(usage, of(Math.min)) }
    ])
  }
  return sheet.toString()
}
