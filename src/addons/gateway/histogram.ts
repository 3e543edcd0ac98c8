import type { Metric } from 'prom-client'

/** The number of times in each class, and their sum in ms. */
export interface HistogramSeries { readonly labels: object, readonly counts: readonly number[], readonly sum: number }

/**
 * Returns counted times as a histogram. prom-client measures histograms itself, and has no way to take one that exists. So this is an
 * object with the method of its metrics that its registry calls.
 *
 * @param bounds - upper bounds of all classes but the last, in ms
 * @param unit - unit of the metric in ms
 */
export function histogram (name: string, help: string, bounds: readonly number[], unit: number, all: readonly HistogramSeries[]): Metric {
  const values = all.flatMap(({ labels, counts, sum }) => {
    let count = 0
    const buckets = counts.map((number, i) => {
      count += number
      return { metricName: `${name}_bucket`, labels: { le: i < bounds.length ? bounds[i] / unit : '+Inf', ...labels }, value: count }
    })
    return [...buckets, { metricName: `${name}_sum`, labels, value: sum / unit }, { metricName: `${name}_count`, labels, value: count }]
  })
  return { name, get: async () => ({ name, help, type: 'histogram', values, aggregator: 'sum' }) } as unknown as Metric
}
