import { alertRules, evaluate, record } from '../../support/promql.js'
import type { Moment, Scrape } from '../../support/promql.js'

/** The longest range in a rule that may fire. */
export const RANGE_MS = 15 * 60_000

/** Evaluates the shipped rules as Prometheus does: an alert fires when its expression has had a result at every scrape of the time `for`. */
export class Alerts {
  #history: Moment[] = []
  #pendingSince = new Map<string, number>()

  /** Returns the names of the alerts that fire after this scrape. */
  add (at: number, scrape: Scrape): Set<string> {
    this.#history = [...this.#history.filter(earlier => earlier.at > at - RANGE_MS), record(this.#history, at, scrape)]
    const [pendingSince, firing] = [new Map<string, number>(), new Set<string>()]
    for (const { name, expression, forMs } of alertRules) {
      for (const { labels } of evaluate(expression, this.#history)) {
        const series = `${name} ${JSON.stringify({ ...labels, __name__: undefined })}`
        const since = this.#pendingSince.get(series) ?? at
        pendingSince.set(series, since)
        if (at - since >= forMs) firing.add(name)
      }
    }
    this.#pendingSince = pendingSince
    return firing
  }
}
